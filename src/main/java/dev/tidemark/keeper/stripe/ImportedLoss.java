package dev.tidemark.keeper.stripe;

import dev.tidemark.event.id.EventId;
import dev.tidemark.event.id.OrdinalRange;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.Problem;
import dev.tidemark.stream.Loss;
import dev.tidemark.stream.Losses;
import org.jspecify.annotations.Nullable;

/**
 * Turns the gap of an export into a loss at the end of the copy. That is the loss that an opening finds after a
 * restore: it takes a free ordinal, lies in the stream's record, and is archived with the next event.
 */
final class ImportedLoss {
    private ImportedLoss() {}

    /**
     * The loss with which the stripe ends from now on; null if it needs none, because it has a later event, or ends
     * with that loss already.
     *
     * @param from the position before the gap; null for the last event
     * @param to the last position that may be missing; null for the one after the last event
     * @throws Problem unavailable, while an earlier loss depends on the record, which holds only one
     */
    static @Nullable Loss of(StripeMemory memory, @Nullable Position from, @Nullable Position to) {
        Position last = Position.max(memory.lastEvent(), memory.watermark());
        Position next = EventId.firstAbove(Position.max(last, EventId.BEGINNING));
        Position through = to == null ? next : Position.max(to, next);
        Losses known = memory.losses();
        if ((to != null && last.isAfter(to)) || !through.isAfter(known.through())) {
            return null;
        }
        Position after = from == null ? last : Position.min(from, last);
        long ordinal = memory.lastOrdinal() + 1;
        for (Loss earlier : known.all()) {
            if (earlier.kind() == Loss.Kind.END && earlier.ordinals().last() == ordinal) {
                // No event follows this loss, so it grows.
                return end(memory, Position.min(after, earlier.from()), through, earlier.ordinals());
            }
            if (earlier.state() != Loss.State.ARCHIVED) {
                throw Problem.unavailable(Problem.Stored.NO, "the gap before this one isn't archived yet");
            }
        }
        return end(memory, after, through, new OrdinalRange(ordinal, ordinal));
    }

    private static Loss end(StripeMemory memory, Position from, Position through, OrdinalRange ordinals) {
        return new Loss(0, from, through, ordinals, Loss.Kind.END, Loss.State.FOUND, memory.watermark());
    }
}
