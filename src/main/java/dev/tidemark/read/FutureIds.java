package dev.tidemark.read;

import dev.tidemark.event.Limits;
import dev.tidemark.event.id.StreamName;
import io.vertx.core.Future;
import org.jspecify.annotations.Nullable;

/**
 * Finds the ranges by time that a wrong clock has spoiled. Ids never go back, so after an append under a clock that was far ahead, a stream's
 * new events get ids of the future. A range with an end then lacks the events that came within it. Stateless.
 */
public final class FutureIds {
    /** The end of a response that lacks events for this reason. */
    public static final String HINT =
            "this stream's newest ids are ahead of the clock, so a range with 'to' may lack events; read without 'to'";

    private FutureIds() {}

    /**
     * Returns the time from which a range may lack events; {@link Long#MAX_VALUE} if it lacks none. Reads nothing unless ids are ahead.
     *
     * @param toMs the end of the range, exclusive; null if it has none
     */
    public static Future<Long> hideFromMs(Reads reads, StreamName name, Seam seam, @Nullable Long toMs, long nowMs) {
        long lastRightMs = nowMs + Limits.IDS_AHEAD_MS_MAX;
        if (toMs == null || seam.generation().isAdopted() || seam.tail().ms() < Math.max(toMs, lastRightMs + 1)) {
            return Future.succeededFuture(Long.MAX_VALUE);
        }
        // The events with wrong ids came after the newest one with a right id.
        return reads.scan(name, ReadRequest.newest(1, View.LIVE).between(null, lastRightMs + 1))
                .compose(FutureIds::newestMs)
                .map(rightMs -> rightMs < toMs ? rightMs : Long.MAX_VALUE);
    }

    /** The time of the first event of a falling read; 0 if there is none. */
    private static Future<Long> newestMs(Reads.Scan scan) {
        return scan.next(1, 1)
                .compose(page -> !page.events().isEmpty()
                        ? Future.succeededFuture(page.events().get(0).last().ms())
                        : page.end() ? Future.succeededFuture(0L) : newestMs(scan));
    }
}
