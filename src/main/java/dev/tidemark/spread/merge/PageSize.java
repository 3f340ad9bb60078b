package dev.tidemark.spread.merge;

/** The most events of a page, and the bytes of JSON at which it ends. */
public record PageSize(int events, long bytes) {
    /** Bytes that one merge holds for all its members together, besides an event for each. */
    private static final long HELD_BYTES = 1 << 20;

    /** The size of each member's page, when {@code members} members are asked. */
    PageSize among(int members) {
        int parts = Math.max(1, members);
        return new PageSize(Math.min(events, Math.max(32, events / parts * 2)), Math.min(bytes, HELD_BYTES / parts));
    }
}
