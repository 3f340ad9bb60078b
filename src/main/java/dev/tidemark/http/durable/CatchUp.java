package dev.tidemark.http.durable;

import dev.tidemark.event.ContentType;
import dev.tidemark.event.Limits;
import dev.tidemark.event.ReservedType;
import dev.tidemark.event.chunk.Slice;
import dev.tidemark.event.id.Problem;
import dev.tidemark.http.exchange.Accept;
import dev.tidemark.http.exchange.Exchange;
import dev.tidemark.http.exchange.RequestHeader;
import dev.tidemark.http.json.JsonOut;
import dev.tidemark.read.ReadRequest;
import dev.tidemark.read.Reads;
import dev.tidemark.read.View;
import dev.tidemark.runtime.ClientMemory;
import dev.tidemark.runtime.Lease;
import dev.tidemark.runtime.MemoryUse;
import io.vertx.core.Future;
import io.vertx.core.MultiMap;
import io.vertx.core.Promise;
import io.vertx.core.http.HttpHeaders;
import java.util.List;
import java.util.function.Consumer;

/**
 * One response with the data after a reader's offset, up to the stream's end, a {@link Reader.Obstacle} or a size limit. The response's head names the last
 * offset, so all data is collected first, within the memory for clients. Used on the connection's event loop.
 */
final class CatchUp {
    /** Size at which a response may end, for a client that will request more. */
    static final int PORTION_BYTES = 1 << 20;

    /**
     * Number of values after which a JSON response of at least {@link #PORTION_BYTES} ends with its current page, even inside an append. The official client
     * passes all values as the arguments of one call, which overflows the stack of Node.js at about 125,000.
     */
    private static final int VALUES_MAX = 110_000;

    private static final int PAGE_BYTES = 256 << 10;

    /** Clients must revalidate a cached copy at each use, because a stream may be deleted. With a token, they keep none. */
    private static final CharSequence REVALIDATE = HttpHeaders.createOptimized("private, no-cache");

    private final Exchange exchange;
    private final Reader reader;
    private final CharSequence caching;
    private final long enoughBytes;
    private final Lease room;
    private final Offset start;
    private final Payloads data;
    private final Promise<CatchUp> collected = Promise.promise();
    private boolean upToDate;
    private boolean lacksRestOfBody;
    /** Number of erased events. The ETag includes it, so that an erasure changes the tag of the same offsets. */
    private long erased;

    private CatchUp(LiveRead.Request asked, long enoughBytes, Lease room) {
        exchange = asked.exchange();
        reader = asked.reader();
        caching = exchange.request.headers().contains(HttpHeaders.AUTHORIZATION) ? "no-store" : REVALIDATE;
        this.enoughBytes = enoughBytes;
        this.room = room;
        start = reader.offset();
        data = reader.data();
    }

    /**
     * Reads the data, and passes it to {@code then}. A read that can make no progress is refused here.
     *
     * @param wantedBytes the response ends with the append that reaches this size
     */
    static void read(LiveRead.Request asked, long wantedBytes, Consumer<CatchUp> then) {
        ClientMemory memory = asked.exchange().peer.backPressure.clients();
        long enoughBytes = Math.max(PORTION_BYTES, Math.min(wantedBytes, memory.bytesMax() / 2));
        long mostBytes = enoughBytes + asked.options().limits().bodyBytesMax() + memory.pageBytes(PAGE_BYTES);
        Runnable rewind = asked.reader().mark();
        Future<CatchUp> read = memory.collect(MemoryUse.READS, mostBytes, room -> {
            rewind.run();
            return new CatchUp(asked, enoughBytes, room).collect(asked.reads());
        });
        asked.exchange().on(read, whole -> whole.end(then));
    }

    /** Responds to a reader that begins at the stream's end. */
    static void atTail(Exchange exchange, Reader reader, Tail tail) {
        tail.write(exchange.response.headers());
        exchange.response.headers().set(DurableHeaders.UP_TO_DATE, "true");
        Payloads none = reader.data();
        none.end();
        exchange.respondWith(
                200, DurableHeaders.present(exchange, reader.type), none.take().buffer());
    }

    private Future<CatchUp> collect(Reads reads) {
        ReadRequest request = ReadRequest.all(View.SEALED).startingAfter(reader.after());
        step(reads.scan(reader.stream.name(), request), this::next);
        return collected.future();
    }

    /** Runs the next step of the read. Any failure fails {@link #collected}, which releases the reserved memory. */
    private <T> void step(Future<T> awaited, Consumer<T> then) {
        exchange.onResult(awaited, result -> {
            if (result.failed()) {
                collected.tryFail(Reader.inProtocol(result.cause()));
                return;
            }
            try {
                then.accept(result.result());
            } catch (RuntimeException failure) {
                collected.tryFail(failure);
            }
        });
    }

    private void next(Reads.Scan scan) {
        if (exchange.hasEnded()) {
            throw new Problem(Problem.Kind.UNAVAILABLE, "the client has gone");
        }
        room.need(data.length() + exchange.peer.backPressure.clients().pageBytes(PAGE_BYTES));
        step(scan.next(Limits.READ_JSON_MAX, PAGE_BYTES), page -> {
            if (!page.cursor().generation().equals(start.cursor().generation())) {
                throw Problem.noStream(reader.stream.name());
            }
            countErased(page.events());
            if (reader.take(page.events(), page.gaps(), data, enoughBytes) || reader.obstacle() != null) {
                collected.complete(this);
            } else if (page.end()) {
                upToDate = page.bounded() && page.complete();
                lacksRestOfBody = !upToDate && reader.mayBeInsideBody();
                collected.complete(this);
            } else if (data.events() >= VALUES_MAX
                    && data.length() >= PORTION_BYTES
                    && reader.type.equals(ContentType.JSON)) {
                collected.complete(this);
            } else {
                exchange.later(() -> step(Future.succeededFuture(scan), this::next));
            }
        });
    }

    private void countErased(List<Slice> events) {
        if (!events.isEmpty() && data.events() == 0 && reader.after() == null) {
            erased += events.get(0).chunk().ordinal(events.get(0).from()) - 1;
        }
        for (Slice slice : events) {
            for (int i = slice.from(); i < slice.to(); i++) {
                erased += ReservedType.isErased(slice.chunk().type(i)) ? 1 : 0;
            }
        }
    }

    private void end(Consumer<CatchUp> then) {
        Reader.Obstacle obstacle = reader.obstacle();
        if (upToDate) {
            reader.caughtUp();
        }
        upToDate |= reader.isClosed();
        if (upToDate || (hasData() && !lacksRestOfBody)) {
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
        if (!exchange.peer.backPressure.admitsResponse(data.length())) {
            throw exchange.peer.backPressure.clients().refusal(MemoryUse.RESPONSES);
        }
        String tag = "\"" + start + ":" + reader.offset() + (reader.isClosed() ? ":c" : "") + (upToDate ? ":u" : "")
                + (erased == 0 ? "" : ":e" + erased + "-" + data.events()) + "\"";
        writeOffset().set(HttpHeaders.ETAG, tag);
        String known = RequestHeader.joined(exchange.request.headers(), RequestHeader.IF_NONE_MATCH);
        if (known != null && known.contains(tag)) {
            exchange.unchanged(caching);
            return;
        }
        data.end();
        String type = DurableHeaders.present(exchange, reader.type);
        if (Exchange.isSmall(data.length())) {
            exchange.document(200, type, caching, data.take().buffer());
        } else if (exchange.begin(Accept.JSON, data.length())) {
            exchange.response.headers().set(HttpHeaders.CONTENT_TYPE, type).set(HttpHeaders.CACHE_CONTROL, caching);
            writeOn();
        }
    }

    private void writeOn() {
        JsonOut piece = data.take();
        exchange.countRetained(data.length());
        if (data.length() == 0) {
            exchange.last(Accept.JSON, piece);
        } else {
            exchange.piece(Accept.JSON, piece, this::writeOn);
        }
    }

    /** Responds to a long poll that has found no data. */
    void respondWithout() {
        var unused = writeOffset();
        exchange.empty(204);
    }

    private MultiMap writeOffset() {
        MultiMap headers = exchange.response.headers();
        new Tail(reader.offset(), reader.isClosed()).write(headers);
        return upToDate ? headers.set(DurableHeaders.UP_TO_DATE, "true") : headers;
    }
}
