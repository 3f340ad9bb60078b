package dev.tidemark.keeper.memory;

/** The temporary reasons for which keepers refuse appends. {@code /metrics} counts refusals by these reasons. */
public enum RefusalReason {
    MEMORY("memory", "memory.max is reached"),
    REDIS_MEMORY("redis_memory", "Redis is out of memory"),
    DISK("disk", "the disk is nearly full"),
    IN_FLIGHT("in_flight", "too much is in flight"),
    PRODUCERS("producers", "too many producers or idempotency keys are remembered");

    private final String label;
    private final String text;

    RefusalReason(String label, String text) {
        this.label = label;
        this.text = text;
    }

    public String label() {
        return label;
    }

    /** The reason as text, for messages. */
    public String text() {
        return text;
    }

    /** True if health should report the refusal. The other reasons concern only the client that sends too much. */
    public boolean concernsAll() {
        return this == MEMORY || this == REDIS_MEMORY || this == DISK;
    }
}
