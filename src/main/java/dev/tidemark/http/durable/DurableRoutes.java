package dev.tidemark.http.durable;

import dev.tidemark.access.Right;
import dev.tidemark.backend.Backend;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.Problem;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.event.settings.Units;
import dev.tidemark.http.HttpOptions;
import dev.tidemark.http.Parameters;
import dev.tidemark.http.exchange.Exchange;
import dev.tidemark.http.exchange.HttpMetrics;
import dev.tidemark.http.exchange.LifetimeRight;
import dev.tidemark.http.exchange.RequestHeader;
import dev.tidemark.ingest.AppendResult;
import dev.tidemark.ingest.DurableRequest;
import dev.tidemark.ingest.DurableWrites;
import dev.tidemark.ingest.Ingest;
import dev.tidemark.ingest.ProducerHeaders;
import dev.tidemark.ingest.Sender;
import dev.tidemark.read.DeletedEnds;
import dev.tidemark.read.ReadRequest;
import dev.tidemark.read.Reads;
import dev.tidemark.read.View;
import dev.tidemark.stream.LiveStream;
import dev.tidemark.stream.Streams;
import io.vertx.core.Future;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpHeaders;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** The routes of the Durable Streams protocol, at {@code /v1/stream/{name}}. In a cluster they run on the stream's owner. */
public final class DurableRoutes {

    private static final List<String> PARAMETERS = List.of("offset", "live", "cursor", "on_gap");
    private static final List<String> FORK_HEADERS =
            List.of("Stream-Forked-From", "Stream-Fork-Offset", "Stream-Fork-Sub-Offset");
    private static final String SUBSCRIPTIONS = "__ds/";
    private static final String SSE = "sse";
    private static final String NOW = "now";

    private final Ingest ingest;
    private final Reads reads;
    private final LiveReads live;
    private final HttpOptions options;
    private final HttpMetrics metrics;

    public DurableRoutes(Backend backend, LiveReads live, HttpOptions options, HttpMetrics metrics) {
        ingest = backend.ingest();
        reads = backend.reads().asStored();
        this.live = live;
        this.options = options;
        this.metrics = metrics;
    }

    /** True for a long poll or an event stream of the protocol. */
    public static boolean isLiveRead(Exchange exchange) {
        String query = exchange.target.query();
        return exchange.target.isDurable() && exchange.onlyReads() && query != null && ("&" + query).contains("&live=");
    }

    /** Handles {@code PUT}, {@code POST}, {@code DELETE}, {@code HEAD} and {@code GET}. */
    public void handle(Exchange exchange) {
        exchange.response.headers().set(DurableHeaders.RESOURCE_POLICY, "same-origin");
        switch (exchange.request.method().name()) {
            case "PUT" -> create(exchange, permitted(exchange, "durable_put", Right.WRITE));
            case "POST" -> append(exchange, permitted(exchange, "durable_append", Right.APPEND));
            case "DELETE" -> delete(exchange, permitted(exchange, "durable_delete", Right.MANAGE));
            case "HEAD" -> head(exchange, permitted(exchange, "durable_head", Right.READ));
            default -> read(exchange, permitted(exchange, "durable_read", Right.READ));
        }
    }

    private static StreamName permitted(Exchange exchange, String route, Right needed) {
        exchange.route = route;
        StreamName name = exchange.permitted(needed);
        if (name.value().startsWith(SUBSCRIPTIONS)) {
            // Not a 501, because the protocol's client retries that forever.
            throw Problem.badRequest(
                    "the protocol's subscriptions (" + SUBSCRIPTIONS + ") aren't supported; use a consumer group");
        }
        return name;
    }

    // ---- writes

    private void withBody(Exchange exchange, StreamName name, Consumer<DurableRequest> then) {
        String type = exchange.onlyHeader(RequestHeader.CONTENT_TYPE);
        String encoding = RequestHeader.joined(exchange.request.headers(), HttpHeaders.CONTENT_ENCODING);
        boolean closes = DurableHeaders.closes(exchange);
        Sender sender = exchange.sender(name);
        exchange.body.collect(
                "limits.body_bytes",
                options.limits().bodyBytesMax(),
                (body, share) -> then.accept(new DurableRequest(
                        name, type, encoding, body, share, closes, sender, exchange.peer.identity())));
    }

    /** Runs a write, and releases the body's memory before either callback runs. */
    private static <T> void write(
            Exchange exchange, Supplier<Future<T>> write, Consumer<T> then, Consumer<Throwable> otherwise) {
        Future<T> written;
        try {
            written = write.get();
        } catch (RuntimeException refused) {
            written = Future.failedFuture(refused);
        }
        exchange.onResult(written, result -> {
            exchange.body.release();
            if (result.succeeded()) {
                exchange.guard(() -> then.accept(result.result()));
            } else {
                exchange.guard(() -> otherwise.accept(allowing(exchange, result.cause())));
            }
        });
    }

    private static Throwable allowing(Exchange exchange, Throwable failure) {
        if (failure instanceof Problem problem && problem.kind() == Problem.Kind.METHOD_NOT_ALLOWED) {
            exchange.response.putHeader("allow", "GET, HEAD, DELETE, OPTIONS");
        }
        return failure;
    }

    private void create(Exchange exchange, StreamName name) {
        for (String header : FORK_HEADERS) {
            if (exchange.request.headers().contains(header)) {
                throw Problem.badParameter(
                        header, "forks (" + header + ") aren't supported; read the stream, and write a new one");
            }
        }
        DurableWrites.Lifetime lifetime = DurableHeaders.lifetime(
                exchange.onlyHeader(DurableHeaders.TTL), exchange.onlyHeader(DurableHeaders.EXPIRES_AT));
        LifetimeRight.of(exchange, lifetime.atMs() == Units.NONE ? lifetime.unusedMs() : 0)
                .accept(name);
        boolean byManager = exchange.caller().mayManage(name);
        withBody(
                exchange,
                name,
                request -> write(
                        exchange,
                        () -> ingest.durable(name).create(request, lifetime, byManager),
                        there -> created(exchange, there, request),
                        exchange::refuse));
    }

    private void created(Exchange exchange, Streams.Created there, DurableRequest request) {
        LiveStream stream = there.stream();
        boolean isEmpty = there.created() && request.body().length() == 0;
        Future<Tail> tail = isEmpty
                ? Future.succeededFuture(new Tail(Offset.at(stream.id().generation(), Position.ZERO), request.closes()))
                : Tail.of(stream, reads);
        exchange.on(tail, end -> {
            if (there.created()) {
                DurableHeaders.location(exchange);
            }
            describe(exchange, there.created() ? 201 : 200, stream, end);
        });
    }

    private void append(Exchange exchange, StreamName name) {
        ProducerHeaders producer = new ProducerHeaders(
                exchange.onlyHeader(RequestHeader.PRODUCER_ID),
                exchange.onlyHeader(RequestHeader.PRODUCER_EPOCH),
                exchange.onlyHeader(RequestHeader.PRODUCER_SEQ),
                null);
        String sequence = DurableHeaders.sequence(exchange);
        withBody(exchange, name, request -> {
            long beganNs = exchange.nowNs();
            Future<LiveStream> found =
                    Future.succeededFuture().compose(now -> ingest.durable(name).find(request));
            exchange.on(found.onFailure(failure -> exchange.later(exchange.body::release)), stream -> {
                AppendResponse response = new AppendResponse(exchange, stream, reads, producer);
                Consumer<AppendResult> stored = result -> {
                    metrics.liveAcks.add(exchange.nowNs() - beganNs);
                    response.stored(result);
                };
                write(
                        exchange,
                        () -> ingest.durable(name).append(stream, request, producer, sequence),
                        stored,
                        response::failed);
            });
        });
    }

    private void delete(Exchange exchange, StreamName name) {
        // Also without a stream, because its deletion may be unconfirmed.
        exchange.on(
                ingest.durable(name)
                        .find(name)
                        .transform(found -> found.succeeded() || Problem.isNotFound(found.cause())
                                ? ingest.delete(name)
                                : Future.failedFuture(found.cause())),
                left -> exchange.empty(204));
    }

    // ---- reads

    private void head(Exchange exchange, StreamName name) {
        exchange.on(
                ingest.durable(name).find(name),
                stream -> exchange.on(Tail.of(stream, reads), tail -> describe(exchange, 200, stream, tail)));
    }

    private static void describe(Exchange exchange, int status, LiveStream stream, Tail tail) {
        tail.write(exchange.response.headers());
        DurableHeaders.write(DurableWrites.Lifetime.of(stream.settings()), exchange.response.headers());
        exchange.respondWith(status, DurableWrites.typeOf(stream), Buffer.buffer(0));
    }

    private void read(Exchange exchange, StreamName name) {
        Parameters parameters = Parameters.among(exchange.target.query(), PARAMETERS);
        String mode = parameters.choice("live", "", "long-poll", SSE);
        // An EventSource reconnects to its first URL.
        String resumed = mode.equals(SSE) ? exchange.onlyHeader(DurableHeaders.LAST_EVENT_ID) : null;
        String offset = resumed == null || resumed.isEmpty() ? parameters.text("offset") : resumed;
        boolean passesGaps =
                parameters.choice("on_gap", "fail", "fail", "continue").equals("continue");
        if (offset == null && !mode.isEmpty()) {
            throw Problem.badParameter(
                    "offset", "a live read needs an offset; allowed are -1, now, and a Stream-Next-Offset");
        }
        Offset start = offset == null || offset.equals("-1") || offset.equals(NOW) ? null : Offset.parse(offset);
        // A stream may be a web page, and browsers must run nothing in it.
        exchange.response.headers().set("content-security-policy", "default-src 'none'; sandbox");
        DurableWrites writes = ingest.durable(name);
        Consumer<Reader> begin = reader ->
                begin(mode, new LiveRead.Request(exchange, reader, parameters.text("cursor"), reads, writes, options));
        Future<LiveStream> found = writes.find(name)
                .map(stream -> Reader.ofOffset(stream, start))
                .recover(failure -> explained(failure, name, start));
        exchange.on(found.compose(stream -> writes.renew(stream).map(stream)), stream -> {
            if (!NOW.equals(offset)) {
                begin.accept(new Reader(stream, start, passesGaps, options.limits()));
                return;
            }
            exchange.on(Tail.of(stream, reads), tail -> {
                Reader reader = new Reader(stream, tail.offset(), passesGaps, options.limits());
                if (mode.isEmpty()) {
                    CatchUp.atTail(exchange, reader, tail);
                } else {
                    begin.accept(reader);
                }
            });
        });
    }

    /** Fails like a read of {@code /v1/streams} if the offset's stream is gone, because that error says whether events followed. */
    private Future<LiveStream> explained(Throwable failure, StreamName name, @Nullable Offset start) {
        if (start == null || !(failure instanceof Problem problem) || !DeletedEnds.isOfDeletion(problem)) {
            return Future.failedFuture(failure);
        }
        String after = start.cursor().toString();
        return reads.scan(name, ReadRequest.all(View.LIVE).startingAfter(after))
                .transform(read -> Future.failedFuture(
                        read.cause() instanceof Problem same && same.kind() == problem.kind()
                                ? DeletedEnds.forReaderAt(same.saying(problem.detail()), after)
                                : problem));
    }

    private void begin(String mode, LiveRead.Request asked) {
        if (mode.isEmpty()) {
            // Return as much as a page may hold: with live: false, the official client makes no second request.
            CatchUp.read(asked, options.limits().pageBytesMax(), CatchUp::respond);
        } else if (mode.equals(SSE)) {
            new EventStream(asked, live).start();
        } else {
            new LongPoll(asked, live).start();
        }
    }
}
