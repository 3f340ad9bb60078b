package dev.tidemark.event;

import dev.tidemark.event.id.Cursor;
import dev.tidemark.event.id.EventId;
import dev.tidemark.event.id.Generation;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.Problem;
import dev.tidemark.event.id.StreamId;
import org.jspecify.annotations.Nullable;

/**
 * A writer's condition for an append: the event that must be the stream's last one.
 *
 * @param generation the stream's generation; null if any will do
 * @param last the last event; {@link Position#ZERO} if the stream must have none
 */
public record ExpectedEnd(@Nullable Generation generation, Position last) {
    public static final String IF_MATCH = "If-Match";
    public static final String IF_NONE_MATCH = "If-None-Match";

    /** Reads both headers; null if neither is there. */
    public static @Nullable ExpectedEnd of(@Nullable String ifMatch, @Nullable String ifNoneMatch) {
        if (ifNoneMatch != null) {
            if (ifMatch != null || !ifNoneMatch.strip().equals("*")) {
                throw Problem.badParameter(
                        IF_NONE_MATCH, "header " + IF_NONE_MATCH + " may only be *, without " + IF_MATCH);
            }
            return new ExpectedEnd(null, Position.ZERO);
        }
        if (ifMatch == null) {
            return null;
        }
        String text = ifMatch.strip().replaceFirst("^\"(.*)\"$", "$1");
        EventId id = EventId.parseOrNull(text);
        if (id != null) {
            return new ExpectedEnd(null, id.position());
        }
        Cursor cursor = Cursor.parseOrNull(text);
        if (cursor == null) {
            throw Problem.badParameter(
                    IF_MATCH,
                    "header " + IF_MATCH + " is '" + Problem.quote(ifMatch)
                            + "'; allowed is the cursor or the id of the stream's last event, in quotes");
        }
        return new ExpectedEnd(cursor.generation(), cursor.position());
    }

    /** True if the stream must have no events. */
    public boolean isStart() {
        return last.equals(Position.ZERO);
    }

    /**
     * The problem if the stream ends elsewhere; null if it ends where the writer thinks.
     *
     * @param isGap true if {@code end} is that of a gap, which follows the last event
     */
    public @Nullable Problem refusal(StreamId stream, Position end, boolean isGap) {
        if (end.equals(last) && (generation == null || generation.equals(stream.generation()))) {
            return null;
        }
        return new Problem(
                        Problem.Kind.PRECONDITION_FAILED,
                        "stream '" + stream.name() + "' " + describe(end, isGap) + "; nothing was stored")
                .with("cursor", new Cursor(stream.generation(), end).toString());
    }

    private static String describe(Position end, boolean isGap) {
        if (end.equals(Position.ZERO)) {
            return "has no events";
        }
        return "ends with " + EventId.of(end)
                + (isGap ? ", the end of a gap: events may be lost. To append after the gap, expect that id" : "");
    }
}
