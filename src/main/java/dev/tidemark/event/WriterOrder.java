package dev.tidemark.event;

import dev.tidemark.event.id.Problem;
import org.jspecify.annotations.Nullable;

/**
 * A writer's demands on the order of its requests.
 *
 * @param countsFromZero true if a producer begins with number 0. So every number up to its newest is stored, and each repeat fails with
 *     {@link Problem.Kind#SEQ_EXPIRED}, whatever its body is
 * @param sequence a text that must be above every earlier one of the stream, with a character for each byte; null for none
 */
public record WriterOrder(boolean countsFromZero, @Nullable String sequence) {
    public static final WriterOrder ANY = new WriterOrder(false, null);
    public static final int SEQUENCE_BYTES_MAX = 256;

    /** The higher one of two sequences; null if both are. */
    public static @Nullable String higher(@Nullable String one, @Nullable String other) {
        return one == null || (other != null && other.compareTo(one) > 0) ? other : one;
    }

    /** The problem if the sequence isn't above the stream's highest one; else null. */
    public @Nullable Problem refusalAfter(@Nullable String highest) {
        return sequence == null || highest == null || sequence.compareTo(highest) > 0
                ? null
                : new Problem(
                        Problem.Kind.CONFLICT,
                        "Stream-Seq '" + Problem.quote(sequence) + "' isn't above '" + Problem.quote(highest)
                                + "', the last one of the stream; they are compared byte by byte");
    }
}
