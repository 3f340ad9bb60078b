package dev.tidemark.edge;

import dev.tidemark.event.id.Problem;
import dev.tidemark.event.id.Problem.Kind;
import java.util.List;
import java.util.regex.Pattern;

/**
 * The causes of refused appends, as the log names them. A problem may come from another node, so only its kind
 * and its text can show the cause. The first cause that has one of its phrases in the text counts.
 */
public enum RefusalCause {
    DISK("disk", "the disk of", "No space left", "when the server started"),
    REDIS_FULL("Redis is full", "OOM"),
    REPLICAS("replicas", "replicas"),
    OWNER("owner", "no node serves", "another owner;", "another owner by now", "shard was taken"),
    TIER("object storage", "object storage", "the tier"),
    REDIS("Redis", "live log", "Redis"),
    STREAMS("streams", "limits.streams", "streams that are there"),
    MEMORY("memory", "memory", "heap", "no room now"),
    STOPPING("stop", "is stopping", "node stops"),
    CLOCK("clock"),
    PRODUCERS("producers"),
    CLIENT_LIMIT("client limit"),
    IN_FLIGHT("in flight"),
    CONNECTIONS("connections"),
    OTHER("other");

    private static final Pattern STREAM_NAME = Pattern.compile("[Ss]tream '.*?'(?=[ :;,]|$)");

    final String label;
    private final List<String> phrases;

    RefusalCause(String label, String... phrases) {
        this.label = label;
        this.phrases = List.of(phrases);
    }

    /** The cause of a retryable problem. */
    public static RefusalCause of(Problem problem) {
        Kind kind = problem.kind();
        if (kind == Kind.CLOCK) {
            return CLOCK;
        }
        if (kind == Kind.TOO_MANY_KEYS || kind == Kind.TOO_MANY_PRODUCERS) {
            return PRODUCERS;
        }
        String text = STREAM_NAME.matcher(problem.detail()).replaceAll("");
        for (RefusalCause cause : values()) {
            if (cause.phrases.stream().anyMatch(text::contains)) {
                return cause;
            }
        }
        return switch (kind) {
            case LIMIT_REACHED -> CLIENT_LIMIT;
            case OVERLOADED -> IN_FLIGHT;
            default -> text.contains("shard") || text.contains("node") ? OWNER : OTHER;
        };
    }
}
