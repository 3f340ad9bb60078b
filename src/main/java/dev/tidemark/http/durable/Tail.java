package dev.tidemark.http.durable;

import dev.tidemark.event.Finish;
import dev.tidemark.event.chunk.Slice;
import dev.tidemark.event.id.Gap;
import dev.tidemark.event.id.Generation;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.Problem;
import dev.tidemark.read.ReadRequest;
import dev.tidemark.read.Reads;
import dev.tidemark.read.View;
import dev.tidemark.stream.LiveStream;
import io.vertx.core.Future;
import io.vertx.core.MultiMap;
import java.util.List;

/**
 * The end of a stream, as the protocol names it.
 *
 * @param offset the position after the last data. A finish isn't data, so it doesn't move the offset. A reader from here passes the gaps that the stream has
 *     now
 */
record Tail(Offset offset, boolean closed) {
    private static final ReadRequest NEWEST_TWO = ReadRequest.newest(2, View.SEALED);

    /** Reads the end. Fails with unavailable if that can't be known now. */
    static Future<Tail> of(LiveStream stream, Reads reads) {
        return reads.scan(stream.name(), NEWEST_TWO)
                .compose(scan -> find(stream, scan, false))
                .compose(last -> {
                    ReadRequest rest = ReadRequest.oldest(1, View.SEALED)
                            .startingAfter(last.offset.cursor().toString());
                    return reads.scan(stream.name(), rest).compose(last::pastGaps);
                });
    }

    private Future<Tail> pastGaps(Reads.Scan rest) {
        return rest.next(1, 1).compose(page -> {
            Tail past = page.gaps().stream()
                    .map(Gap::to)
                    .reduce(Position::max)
                    .map(end -> new Tail(new Offset(offset.cursor(), end), closed))
                    .orElse(this);
            return page.end() || !page.events().isEmpty() ? Future.succeededFuture(past) : past.pastGaps(rest);
        });
    }

    private static Future<Tail> find(LiveStream stream, Reads.Scan scan, boolean afterFinish) {
        Generation generation = stream.id().generation();
        return scan.next(1, 1).compose(page -> {
            if (!page.cursor().generation().equals(generation)) {
                throw Problem.noStream(stream.name());
            }
            if (!page.complete()) {
                throw unreachable(stream);
            }
            List<Slice> events = page.events();
            boolean isFinish = Finish.atEnd(events) != null;
            boolean closed = afterFinish || isFinish;
            if (!events.isEmpty() && !isFinish) {
                return Future.succeededFuture(new Tail(
                        Offset.at(generation, events.get(events.size() - 1).last()), closed));
            }
            return page.end()
                    ? Future.succeededFuture(new Tail(Offset.at(generation, Position.ZERO), closed))
                    : find(stream, scan, closed);
        });
    }

    static Problem unreachable(LiveStream stream) {
        return new Problem(
                Problem.Kind.UNAVAILABLE, "a part of stream '" + stream.name() + "' is unreachable; try again");
    }

    void write(MultiMap headers) {
        headers.set(DurableHeaders.NEXT_OFFSET, offset.toString());
        if (closed) {
            headers.set(DurableHeaders.CLOSED, "true");
        }
    }
}
