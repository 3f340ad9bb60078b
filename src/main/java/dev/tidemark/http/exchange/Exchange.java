package dev.tidemark.http.exchange;

import dev.tidemark.access.Caller;
import dev.tidemark.access.Right;
import dev.tidemark.edge.ClientLimits;
import dev.tidemark.edge.ConnectionMemory;
import dev.tidemark.edge.FollowerPlaces;
import dev.tidemark.edge.RefusalLog;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.http.HttpEdge;
import dev.tidemark.http.json.JsonOut;
import dev.tidemark.ingest.Sender;
import dev.tidemark.runtime.MemoryUse;
import dev.tidemark.runtime.VertxBuffers;
import dev.tidemark.runtime.VertxLoops;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelOption;
import io.netty.handler.codec.http.websocketx.extensions.WebSocketServerExtensionHandler;
import io.vertx.core.AsyncResult;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Handler;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpHeaders;
import io.vertx.core.http.HttpMethod;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.core.http.HttpServerResponse;
import io.vertx.core.http.HttpVersion;
import io.vertx.core.net.NetSocket;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * One request and its response. All routes respond through this class, so that HEAD, problems, unread bodies and disconnected clients are handled in one place.
 * Used on the connection's event loop.
 */
public final class Exchange {
    private static final CharSequence PROBLEM = HttpHeaders.createOptimized(ProblemJson.MEDIA_TYPE);
    private static final CharSequence NO_STORE = HttpHeaders.createOptimized("no-store");
    private static final CharSequence NOSNIFF_NAME = HttpHeaders.createOptimized("x-content-type-options");
    private static final CharSequence NOSNIFF = HttpHeaders.createOptimized("nosniff");
    /** Largest part of a response that is written at once. Thousands of clients may ask at the same moment. */
    private static final int SMALL_BYTES_MAX = 32 << 10;

    public final HttpServerRequest request;
    public final HttpServerResponse response;
    public final ClientConnection peer;
    public final Body body;
    public RequestTarget target = RequestTarget.HOME;
    /** Name of the route that handles the request, for {@code /metrics}. */
    public String route = HttpMetrics.NO_ROUTE;

    /** Called if the client closes its sending side before the response has ended. Set only for responses that would never end. */
    @Nullable
    public Runnable onInputEnd;

    /** Set in a cluster, where the stream may leave this node before the request has its response. */
    public @Nullable Detour detour;

    /** The member of a spread stream that a node has chosen for an append; negative for a whole stream. */
    public int member = -1;

    /** True if the response is compressed for a client that accepts that, unless the response is small or a subscription. */
    public boolean compressible;

    /** Time after which a page of a list must go out with what it has, because another node waits for it; 0 for no limit. */
    public long pageWithinMs;

    final HttpEdge edge;
    private final Thread eventLoop = Thread.currentThread();
    private final Context context = Vertx.currentContext();

    /** True if the response is written in pieces. */
    private boolean begun;

    private @Nullable GzipResponse gzip;

    /** A fallback that can respond in another way, such as by forwarding the request. */
    public interface Detour {
        /** Returns true if the detour responds instead of this refusal. Called at most once. */
        boolean takes(ProblemJson refusal);

        /** Called periodically until the response has ended. */
        void tick(long nowNs);
    }

    public Exchange(HttpEdge edge, ClientConnection peer, HttpServerRequest request) {
        this.edge = edge;
        this.peer = peer;
        this.request = request;
        response = request.response();
        body = new Body(this, edge.bodies(), nowNs());
    }

    public boolean isHead() {
        return request.method().equals(HttpMethod.HEAD);
    }

    /** True if the request changes nothing. */
    public boolean onlyReads() {
        return isHead() || request.method().equals(HttpMethod.GET);
    }

    /** The caller, identified by the request's token. */
    public Caller caller() {
        return edge.access.isOpen() ? edge.access.caller(null) : peer.caller(edge.access, requestToken());
    }

    /** The caller, identified by a token that the client has sent later on the same connection. */
    public Caller caller(String token) {
        return edge.access.caller(token);
    }

    private @Nullable String requestToken() {
        return RequestToken.of(
                onlyHeader(RequestHeader.AUTHORIZATION), request.getHeader(RequestHeader.WEBSOCKET_PROTOCOL));
    }

    /**
     * Checks that the client has a right to a stream and is within its limits, before anything about the stream is looked up.
     *
     * @return the stream's name
     */
    public StreamName permitted(Right needed) {
        StreamName name = target.stream();
        caller().require(needed, name);
        checkTraffic();
        return name;
    }

    /**
     * Returns the client as the sender for a stream, by its rights of now. Any thread may use the result. The rights may change, so check a sender with {@link
     * #permit} after this call.
     */
    public Function<StreamName, Sender> senders() {
        String name = caller().sender();
        Predicate<StreamName> onlyAppends = caller().onlyAppends();
        return stream -> new Sender(name, onlyAppends.test(stream));
    }

    /** Checks that the client has the right for an append as this sender. */
    public void permit(Sender sender, StreamName stream) {
        caller().require(sender.onlyAppends() ? Right.APPEND : Right.WRITE, stream);
    }

    /** The sender of this request's append, with its right checked. */
    public Sender sender(StreamName stream) {
        Sender sender = senders().apply(stream);
        permit(sender, stream);
        return sender;
    }

    /** Checks that the client is within its limit of bytes per second. */
    public void checkTraffic() {
        if (countsBytes()) {
            edge.limits.checkBytes(client());
        }
    }

    /** The client for {@link ClientLimits}: its token, or its address where there is none. */
    public String client() {
        return edge.access.isOpen() ? peer.address : "token " + caller().name();
    }

    /**
     * Takes one of the {@link FollowerPlaces}. False if there is none.
     *
     * @param end gets the reason and a wait in milliseconds, if the follower is refused now or loses its place later
     */
    public boolean takesPlace(BiConsumer<String, Long> end) {
        if (findsPlace(end)) {
            return true;
        }
        FollowerPlaces places = edge.connections.places;
        edge.connections.refusals.followerRefused(places.refusal());
        end.accept(places.refusal(), places.retryMsWhenFull());
        return false;
    }

    /** Like {@link #takesPlace}, but refuses nobody. {@code end} is called only if the place is lost later. */
    public boolean findsPlace(BiConsumer<String, Long> end) {
        // The place outlives an upgrade, so it must not refer to this exchange.
        FollowerPlaces places = edge.connections.places;
        Context own = context;
        Handler<Void> refuse = v -> end.accept(places.refusal(), places.retryMsWhenFull());
        return !peer.channel.isOpen() || peer.place(places).take(client(), () -> own.runOnContext(refuse));
    }

    boolean countsBytes() {
        return edge.limits.countsBytes();
    }

    void countBytes() {
        edge.limits.used(client(), request.bytesRead() + response.bytesWritten());
    }

    /** The value of a header that may come only once; null if the header is absent. */
    @Nullable
    public String onlyHeader(CharSequence name) {
        return RequestHeader.only(request.headers(), name);
    }

    void tick(long nowNs, long bodyMsMax) {
        body.tick(nowNs, bodyMsMax);
        if (detour != null && !hasEnded()) {
            detour.tick(nowNs);
        }
    }

    public long wallMs() {
        return edge.clock.wallMs();
    }

    public long nowNs() {
        return edge.clock.monotonicNs();
    }

    // ---- the state of the response

    /** True if the response has ended, or the client has disconnected. */
    public boolean hasEnded() {
        return response.ended() || response.closed();
    }

    /** True if the response has begun and not ended. */
    public boolean isResponding() {
        return response.headWritten() && !hasEnded();
    }

    /** True if the response goes to a follower, which may read as slowly as it likes. */
    boolean isFollowed() {
        return isResponding() && onInputEnd != null;
    }

    /** True for a follower's request that has no deadline of its own. */
    boolean onlyAwaitsEvents() {
        return onInputEnd != null && detour == null && !hasEnded() && !body.isUnderWay();
    }

    /** True if neither the response nor the request's body is under way any more. */
    boolean done() {
        return hasEnded() && (!body.isUnderWay() || response.closed());
    }

    /** Runs {@code then} if the client leaves before the response has ended. */
    public void onAbandoned(Runnable then) {
        response.closeHandler(v -> {
            if (!response.ended()) {
                then.run();
            }
        });
    }

    void inputEnded() {
        body.inputEnded();
        if (onInputEnd != null && !hasEnded()) {
            guard(onInputEnd);
        }
    }

    // ---- whole responses

    /** Responds with JSON. Like all JSON responses, it ends with a line feed, for people who use a terminal. */
    public void json(int status, JsonOut json) {
        if (status == 200 && onlyReads() && !peer.backPressure.admitsResponse(json.length())) {
            refuse(peer.backPressure.clients().refusal(MemoryUse.RESPONSES));
            return;
        }
        byte[] bytes = edge.responseBuffer.detached(json.ascii("\n"));
        respondWith(status, Accept.JSON.mediaType, VertxBuffers.wrap(Unpooled.wrappedBuffer(bytes, 0, json.length())));
    }

    public void respondWith(int status, CharSequence contentType, Buffer content) {
        if (!hasEnded()) {
            head(status, contentType);
            GzipResponse packed = compressible && status == 200 && GzipResponse.suits(contentType)
                    ? compress(content.length())
                    : null;
            if (packed == null) {
                var unused = end(content);
            } else {
                packed.end(content.getBytes(), content.length());
            }
        }
    }

    /** Responds with content that is the same for everybody. Clients may keep a copy, as {@code caching} says. */
    public void document(int status, CharSequence contentType, CharSequence caching, byte[] content) {
        document(status, contentType, caching, VertxBuffers.wrap(Unpooled.wrappedBuffer(content)));
    }

    /** Responds with content of which clients may keep a copy, as {@code caching} says. */
    public void document(int status, CharSequence contentType, CharSequence caching, Buffer content) {
        if (!hasEnded()) {
            head(status, contentType);
            response.headers().set(HttpHeaders.CACHE_CONTROL, caching);
            var unused = end(content);
        }
    }

    /** Responds with 304: the client's copy is current. */
    public void unchanged(CharSequence caching) {
        empty(304, caching);
    }

    /**
     * Returns an empty buffer for about this many bytes. Other responses reuse the buffer, so pass it to {@link #json}, {@link #piece} or {@link #last} in this step of the
     * event loop.
     */
    public JsonOut buffer(long bytes) {
        return edge.responseBuffer.lend(bytes);
    }

    /** Sends a response without content. */
    public void empty(int status) {
        empty(status, NO_STORE);
    }

    private void empty(int status, CharSequence caching) {
        if (!hasEnded()) {
            head(status, Accept.JSON.mediaType);
            response.headers().remove(HttpHeaders.CONTENT_TYPE).set(HttpHeaders.CACHE_CONTROL, caching);
            closeIfMust();
            response.end();
        }
    }

    /** Sets the status, and the headers that every response has. */
    private void head(int status, CharSequence contentType) {
        edge.metrics.countResponse(route, status);
        recordStatus(status);
        response.setStatusCode(status);
        var headers = response.headers();
        headers.set(HttpHeaders.CONTENT_TYPE, contentType);
        headers.set(HttpHeaders.CACHE_CONTROL, NO_STORE);
        headers.set(NOSNIFF_NAME, NOSNIFF);
    }

    /** Begins to compress, if the route and the client want that. Decides once. */
    private @Nullable GzipResponse compress(long length) {
        boolean may = compressible;
        compressible = false;
        return may ? GzipResponse.begin(this, edge.compressor, length) : null;
    }

    private Future<Void> end(Buffer content) {
        if (isHead()) {
            response.headers().set(HttpHeaders.CONTENT_LENGTH, Integer.toString(content.length()));
        }
        closeIfMust();
        return isHead() ? response.end() : response.end(content);
    }

    // ---- responses in pieces

    /**
     * Begins a response that is written in pieces. Limits how much of it waits for the client.
     *
     * @param length number of bytes; negative if that isn't known
     * @return false if there is nothing to write, because the client is gone or asked for the head only
     */
    public boolean begin(Accept form, long length) {
        if (hasEnded()) {
            return false;
        }
        begun = true;
        head(200, form.mediaType);
        if (form == Accept.EVENT_STREAM) {
            // A proxy that compresses the response would hold its events back.
            response.headers().set(HttpHeaders.CACHE_CONTROL, "no-store, no-transform");
        }
        gzip = form == Accept.EVENT_STREAM ? null : compress(length);
        if (gzip == null) {
            if (length >= 0) {
                response.headers().set(HttpHeaders.CONTENT_LENGTH, Long.toString(length));
            }
            frame(length < 0 && !isHead());
        }
        if (isHead()) {
            response.end();
            return false;
        }
        int waitingMax = edge.connections.memory.waitingBytesMax();
        response.setWriteQueueMaxSize(Math.min(edge.options.subscriberBufferBytes(), waitingMax));
        return true;
    }

    /** Decides how the client will find the end of the response, and whether the connection stays open. */
    public void frame(boolean chunked) {
        if (chunked) {
            if (request.version() == HttpVersion.HTTP_1_0) {
                peer.closeSoon();
            }
            response.setChunked(true);
        }
        closeIfMust();
    }

    /** The memory for the output of all connections. */
    public ConnectionMemory outputMemory() {
        return edge.connections.memory;
    }

    /** Size that a piece of a response may have now. */
    public int pieceBytes() {
        return edge.connections.memory.pieceBytes();
    }

    /** Counts the heap that the response keeps from now on, until its end at the latest. */
    public void countRetained(long bytes) {
        if (!hasEnded()) {
            peer.backPressure.keepsEvents(bytes);
        }
    }

    /** Reads a page of about this many bytes of JSON, when there is room for it. The result's handler must count what it {@link #countRetained}. */
    public <T> Future<T> page(long jsonBytes, int members, Supplier<Future<T>> read) {
        return peer.backPressure.withRoom(
                peer.backPressure.clients().pageBytes(jsonBytes, members), isResponding(), read);
    }

    /** Writes a piece, and runs {@code next} when the client is ready for more. The first piece begins the response, if that wasn't done. */
    public void piece(Accept form, JsonOut piece, Runnable next) {
        if (hasEnded() || (!begun && !begin(form, -1))) {
            return;
        }
        write(piece, () -> whenWritable(next));
    }

    private void write(JsonOut piece, Runnable then) {
        if (gzip != null) {
            gzip.write(edge.responseBuffer.detached(piece), piece.length(), then);
            return;
        }
        if (piece.length() > 0) {
            write(edge.responseBuffer.detached(piece, peer.channel.alloc()));
        }
        then.run();
    }

    private void whenWritable(Runnable next) {
        if (response.writeQueueFull()) {
            response.drainHandler(v -> {
                response.drainHandler(null);
                guard(next);
            });
        } else {
            later(next);
        }
    }

    /** Ends a response with its last piece, which may be its only one. */
    public void last(Accept form, JsonOut piece) {
        if (hasEnded()) {
            return;
        }
        if (!begun) {
            head(200, form.mediaType);
            gzip = compress(piece.length());
        }
        if (gzip == null) {
            send(edge.responseBuffer.detached(piece, peer.channel.alloc()), isResponding() ? response::end : this::end);
        } else {
            gzip.end(edge.responseBuffer.detached(piece), piece.length());
        }
    }

    /** Writes a last piece, and closes the connection without ending the response. So the client sees that the response is incomplete. */
    public void breakOff(JsonOut piece) {
        write(piece, peer::close);
    }

    /** Writes a piece that may lie outside the heap. The piece is released once it is written to the socket. */
    public void write(ByteBuf piece) {
        send(piece, response::write);
    }

    /** Passes bytes to Vert.x and releases them afterwards, because Vert.x doesn't release buffers that it didn't allocate. */
    private static void send(ByteBuf bytes, Function<Buffer, Future<Void>> writing) {
        Future<Void> sent;
        try {
            sent = writing.apply(VertxBuffers.wrap(bytes));
        } catch (RuntimeException e) {
            bytes.release();
            throw e;
        }
        sent.onComplete(done -> bytes.release());
    }

    // ---- problems

    /** Responds with a problem that describes the failure. */
    public void refuse(Throwable failure) {
        refuse(ProblemJson.of(failure), failure);
    }

    /** Logs a failure, if the request is an append and begins an episode of refusals. */
    public void logFailure(Throwable failure) {
        if (isAppend()) {
            edge.connections.refusals.appendFailed(failure);
        }
    }

    /** Ends the logged episodes of refusals, if this status is that of a stored append. */
    public void recordStatus(int status) {
        RefusalLog refusals = edge.connections.refusals;
        if (refusals.awaitsSuccess() && status >= 200 && status <= 204 && isAppend()) {
            refusals.appendSucceeded();
        }
    }

    private boolean isAppend() {
        return request.method().equals(HttpMethod.POST)
                && (target.isBelowStream("/events") || target.path().equals("/v1/events") || target.isDurable());
    }

    /** Responds with a problem. A response that has begun is broken off instead, so that the client sees that it is incomplete. */
    public void refuse(ProblemJson problem) {
        refuse(problem, null);
    }

    private void refuse(ProblemJson problem, @Nullable Throwable failure) {
        if (isResponding()) {
            peer.close();
            return;
        }
        Detour other = detour;
        detour = null;
        if (hasEnded() || (other != null && other.takes(problem))) {
            return;
        }
        if (failure != null) {
            logFailure(failure);
        }
        if (EventStreamRetry.applies(this, problem)) {
            EventStreamRetry.respond(this, problem);
            return;
        }
        problem.writeHeaders(response.headers());
        Runnable respond = () -> respondWith(problem.status(), PROBLEM, problem.body());
        if (ForbiddenProducers.mustWait(this, problem)) {
            VertxLoops.of(context).schedule(ForbiddenProducers.PAUSE_MS, respond);
        } else {
            respond.run();
        }
    }

    /** Responds with a problem and then closes the connection, even if the client has sent more requests. */
    public void refuseAndClose(ProblemJson problem) {
        peer.closeSoon();
        refuse(problem);
    }

    /** Records that the connection is a WebSocket now. */
    public void upgraded() {
        edge.metrics.countResponse(route, 101);
        edge.forget(peer);
    }

    /**
     * Switches protocols, and returns the bare connection. Another node speaks WebSocket with the client.
     *
     * @param early gets the bytes that the client has sent ahead, which Vert.x would drop
     */
    public Future<NetSocket> toTunnel(Consumer<Buffer> early) {
        if (peer.backPressure.inputEnded) {
            return Future.failedFuture("the client has gone");
        }
        if (peer.channel.pipeline().get(WebSocketServerExtensionHandler.class) != null) {
            peer.channel.pipeline().remove(WebSocketServerExtensionHandler.class);
        }
        peer.channel.config().setOption(ChannelOption.ALLOW_HALF_CLOSURE, false);
        edge.forget(peer);
        early.accept(peer.channel.pipeline().get(RequestDecoder.class).takeRest());
        return request.toNetSocket().onSuccess(bare -> peer.backPressure.resumeDecoding());
    }

    /** Closes the connection after this response, if the connection can't be used again. */
    private void closeIfMust() {
        if (!peer.ending() && !body.preventsReuse()) {
            return;
        }
        response.headers().set(HttpHeaders.CONNECTION, HttpHeaders.CLOSE);
        peer.closeSoon();
        if (body.isUnderWay()) {
            body.discardRest(peer.onResponseEnd);
        }
    }

    // ---- steps of a route

    /** Passes the result to {@code then}. The client gets any failure as its response, also a failure of {@code then}. */
    public <T> void on(Future<T> future, Consumer<T> then) {
        onResult(future, result -> {
            if (result.succeeded()) {
                guard(() -> then.accept(result.result()));
            } else {
                refuse(result.cause());
            }
        });
    }

    /** Passes a result to {@code then}, on the connection's event loop, whatever thread the result comes on. */
    public <T> void onResult(Future<T> future, Handler<AsyncResult<T>> then) {
        future.onComplete(result -> {
            if (Thread.currentThread() == eventLoop) {
                then.handle(result);
            } else {
                context.runOnContext(v -> then.handle(result));
            }
        });
    }

    /** True if {@link #inTurn} writes this many bytes at once. */
    public static boolean isSmall(long bytes) {
        return bytes <= SMALL_BYTES_MAX;
    }

    /** Runs a step that writes this many bytes: at once if they are few, otherwise after the other waiting work of this event loop. */
    public void inTurn(long bytes, Runnable step) {
        if (isSmall(bytes)) {
            guard(step);
        } else {
            later(step);
        }
    }

    /** Runs a step after the other waiting work of this event loop. */
    public void later(Runnable step) {
        VertxLoops.runSlice(context, () -> guard(step));
    }

    /** Runs a step of a route. The client gets an exception of the step as its response. */
    public void guard(Runnable step) {
        try {
            step.run();
        } catch (RuntimeException | StackOverflowError e) {
            refuse(e);
        }
    }
}
