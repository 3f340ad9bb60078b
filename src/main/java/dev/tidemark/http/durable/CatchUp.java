package dev.tidemark.http.durable;

import dev.tidemark.event.Limits;
import dev.tidemark.event.id.Problem;
import dev.tidemark.http.exchange.Exchange;
import dev.tidemark.http.exchange.RequestHeader;
import dev.tidemark.read.ReadPage;
import dev.tidemark.read.ReadRequest;
import dev.tidemark.read.Reads;
import dev.tidemark.read.View;
import dev.tidemark.runtime.MemoryUse;
import io.vertx.core.Future;
import io.vertx.core.MultiMap;
import io.vertx.core.http.HttpHeaders;
import java.util.function.Consumer;

/** One response with the data after a reader's offset, up to the stream's end, an obstacle or a size. Used on the connection's event loop. */
final class CatchUp {
    /** A response ends with the page that reaches this size. */
    private static final int DATA_BYTES = 1 << 20;

    private static final int PAGE_BYTES = 256 << 10;

    private final Exchange exchange;
    private final Reader reader;
    private final Offset start;
    private final Data data;
    private boolean upToDate;

    private CatchUp(Exchange exchange, Reader reader) {
        this.exchange = exchange;
        this.reader = reader;
        start = reader.offset();
        data = reader.data();
    }

    /** Reads the data, and hands it to {@code then}. A read that can't move is refused here. */
    static void read(Exchange exchange, Reads reads, Reader reader, Consumer<CatchUp> then) {
        ReadRequest request =
                new ReadRequest(reader.after(), null, null, null, Long.MAX_VALUE, false, View.SEALED, true);
        exchange.on(
                reads.scan(reader.stream.name(), request)
                        .recover(failure -> Future.failedFuture(Reader.inProtocol(failure))),
                scan -> new CatchUp(exchange, reader).next(scan, then));
    }

    /** The response to a reader that begins at the stream's end. */
    static void atTail(Exchange exchange, Reader reader, Tail tail) {
        tail.write(exchange.response.headers());
        exchange.response.headers().set(DurableHeaders.UP_TO_DATE, "true");
        exchange.answer(200, reader.type, reader.data().end().buffer());
    }

    private void next(Reads.Scan scan, Consumer<CatchUp> then) {
        exchange.on(exchange.page(PAGE_BYTES, 1, () -> scan.next(Limits.READ_JSON_MAX, PAGE_BYTES)), page -> {
            if (!page.cursor().generation().equals(start.cursor().generation())) {
                throw Problem.noStream(reader.stream.name());
            }
            reader.take(page.events(), page.gaps(), data);
            exchange.keeps(data.length());
            if (page.end() || reader.obstacle() != null || data.length() >= DATA_BYTES) {
                end(page, then);
            } else if (!exchange.answered()) {
                exchange.later(() -> next(scan, then));
            }
        });
    }

    private void end(ReadPage last, Consumer<CatchUp> then) {
        Reader.Obstacle obstacle = reader.obstacle();
        upToDate = obstacle == null && last.bounded() && last.complete();
        if (upToDate) {
            reader.caughtUp();
        }
        upToDate |= reader.isClosed();
        if (upToDate || hasData()) {
            then.accept(this);
        } else if (obstacle != null) {
            obstacle.refuse(exchange);
        } else {
            exchange.refuse(Tail.unreachable(reader.stream));
        }
    }

    boolean hasData() {
        return data.events() > 0;
    }

    int events() {
        return data.events();
    }

    /** Responds with the data, or with 304 if the client has the same response. */
    void respond() {
        if (!exchange.peer.intake.admitsResponse(data.length())) {
            throw exchange.peer.intake.clients().refusal(MemoryUse.RESPONSES);
        }
        String tag =
                "\"" + start + ":" + reader.offset() + (reader.isClosed() ? ":c" : "") + (upToDate ? ":u" : "") + "\"";
        writePlace().set(HttpHeaders.ETAG, tag);
        String known = RequestHeader.joined(exchange.request.headers(), RequestHeader.IF_NONE_MATCH);
        if (known != null && known.contains(tag)) {
            exchange.unchanged(DurableRoutes.REVALIDATE);
        } else {
            exchange.document(
                    200, reader.type, DurableRoutes.REVALIDATE, data.end().buffer());
        }
    }

    /** Tells a long poll that there is no data. */
    void respondWithout() {
        var unused = writePlace();
        exchange.empty(204);
    }

    private MultiMap writePlace() {
        MultiMap headers = exchange.response.headers();
        new Tail(reader.offset(), reader.isClosed()).write(headers);
        return upToDate ? headers.set(DurableHeaders.UP_TO_DATE, "true") : headers;
    }
}
