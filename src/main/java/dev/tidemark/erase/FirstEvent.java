package dev.tidemark.erase;

import dev.tidemark.event.Finish;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.Problem;
import dev.tidemark.read.Reads;
import io.vertx.core.Future;

/** Finds the event with which a read begins. */
final class FirstEvent {
    private FirstEvent() {}

    /** The first event of a scan; {@link Position#ZERO} if there is none. A falling read skips a finish. */
    static Future<Position> event(Reads.Scan scan, boolean isFalling) {
        return scan.next(1, 1).compose(page -> {
            if (!page.complete()) {
                throw Problem.unavailable(Problem.Stored.NO, "a part of the stream can't be read now; try again");
            }
            if (!page.events().isEmpty() && !(isFalling && Finish.atEnd(page.events()) != null)) {
                return Future.succeededFuture(page.events().get(0).first());
            }
            return page.end() ? Future.succeededFuture(Position.ZERO) : event(scan, isFalling);
        });
    }
}
