package dev.tidemark.erase;

import dev.tidemark.event.Finish;
import dev.tidemark.event.id.Gap;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.Problem;
import dev.tidemark.read.Reads;
import io.vertx.core.Future;

/** Finds the event with which a read begins. */
final class FirstEvent {
    private FirstEvent() {}

    /**
     * The beginning of a read.
     *
     * @param event {@link Position#ZERO} if there is none
     * @param missingThrough the highest end of the damaged or lost ranges that the read has passed; {@link Position#ZERO} if none
     */
    record Found(Position event, Position missingThrough) {
        static final Found NOTHING = new Found(Position.ZERO, Position.ZERO);

        /** The newest event that a falling read has found, or that it may have passed in such a range. */
        Position newest() {
            return Position.max(event, missingThrough);
        }
    }

    /** Finds the first event of a scan, and the missing ranges before it. A falling read skips a finish. */
    static Future<Found> find(Reads.Scan scan, boolean isFalling) {
        return find(scan, isFalling, Position.ZERO);
    }

    private static Future<Found> find(Reads.Scan scan, boolean isFalling, Position missingBefore) {
        return scan.next(1, 1).compose(page -> {
            if (!page.complete()) {
                throw Problem.unavailable(Problem.Stored.NO, "a part of the stream can't be read now; try again");
            }
            Position missing = page.gaps().stream()
                    .filter(gap -> gap.reason() == Gap.Reason.DAMAGED || gap.reason() == Gap.Reason.LOST)
                    .map(Gap::to)
                    .reduce(missingBefore, Position::max);
            if (!page.events().isEmpty() && !(isFalling && Finish.atEnd(page.events()) != null)) {
                return Future.succeededFuture(new Found(page.events().get(0).first(), missing));
            }
            return page.end()
                    ? Future.succeededFuture(new Found(Position.ZERO, missing))
                    : find(scan, isFalling, missing);
        });
    }
}
