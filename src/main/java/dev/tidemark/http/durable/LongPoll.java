package dev.tidemark.http.durable;

import dev.tidemark.event.Finish;
import dev.tidemark.event.chunk.Slice;
import dev.tidemark.event.id.Cursor;
import dev.tidemark.event.id.Gap;
import dev.tidemark.event.id.Position;
import dev.tidemark.http.follow.FollowMetrics.Closed;
import java.util.List;

/** {@code live=long-poll}: a read that waits if it finds nothing. The subscription only ends the wait, and a second read makes the response. */
final class LongPoll extends LiveRead {
    LongPoll(Request asked, LiveReads all) {
        super(asked, all);
    }

    void start() {
        CatchUp.read(request, CatchUp.PORTION_BYTES, read -> {
            if (read.hasData() || reader.isClosed()) {
                respond(read);
            } else if (!exchange.hasEnded()) {
                follow(all.timeouts.longPollMs());
            }
        });
    }

    @Override
    void end() {
        CatchUp.read(request, CatchUp.PORTION_BYTES, this::respond);
    }

    private void respond(CatchUp read) {
        if (!reader.isClosed()) {
            exchange.response.headers().set(DurableHeaders.CURSOR, cacheCursor());
        }
        if (read.hasData()) {
            read.respond();
            all.metrics.countDelivered(read.events());
        } else {
            read.respondWithout();
        }
    }

    @Override
    public void events(List<Slice> events) {
        endFor(Finish.atEnd(events) == null ? Closed.CLIENT : Closed.FINISHED);
    }

    @Override
    public void gap(Gap gap, Position earliest) {
        if (reader.stopsAt(gap)) {
            endFor(Closed.EXPIRED);
        }
    }

    @Override
    public void caughtUp(Cursor cursor) {
        // The wait continues.
    }

    @Override
    public void fellBehind(Cursor cursor) {
        // Events follow.
    }

    @Override
    public boolean writable() {
        return true;
    }
}
