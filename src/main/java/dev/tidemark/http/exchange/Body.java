package dev.tidemark.http.exchange;

import dev.tidemark.edge.BackPressure;
import dev.tidemark.event.id.Problem;
import dev.tidemark.http.Parameters;
import dev.tidemark.ingest.BodyMemory;
import dev.tidemark.runtime.HeapRoom;
import io.vertx.core.Handler;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpClosedException;
import io.vertx.core.http.HttpHeaders;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.core.http.HttpVersion;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * The body of one request. A route collects the whole body, within a limit and within a share of the memory for all bodies. An unwanted body is read and
 * discarded. Used on the connection's event loop.
 */
public final class Body {
    /** Largest unwanted body that is read and discarded. A larger one closes the connection. */
    private static final long DRAINED_BYTES_MAX = 256 << 10;
    /** Largest body that may come with a request that needs none. */
    private static final int DISCARDED_BYTES_MAX = 64 << 10;
    /** Least speed of a body. A slower body lags its schedule more and more, until it is refused. */
    private static final long BYTES_A_SECOND = 64 << 10;

    private final Exchange exchange;
    private final HttpServerRequest request;
    private final BodyMemory memory;
    private final long declaredLength;
    private final boolean announced;

    private BodyMemory.@Nullable Share share;
    private boolean continueSent;
    private boolean over;
    /** True if the client has closed its sending side before the body was complete. */
    private boolean cutShort;
    /** The bytes that have come so far. The first piece, which usually is the whole body, isn't copied. */
    private @Nullable Buffer collected;

    private boolean hasFinalArray;
    private @Nullable Buffer kept;
    /** Bytes that {@link #onTimeNs} has taken into account, whether they were collected or not. */
    private long counted;
    /** Time up to which the body is on schedule. Each arriving byte advances this time, but never beyond the present. */
    private long onTimeNs;
    /** Time at which the body began to wait for room; 0 if it doesn't wait. */
    private long waitsSinceNs;

    Body(Exchange exchange, BodyMemory memory, long beginNs) {
        this.exchange = exchange;
        this.memory = memory;
        onTimeNs = beginNs;
        request = exchange.request;
        String length = request.getHeader(HttpHeaders.CONTENT_LENGTH);
        declaredLength = length == null ? -1 : Parameters.parseClamped(length);
        announced = declaredLength > 0 || request.headers().contains(HttpHeaders.TRANSFER_ENCODING);
    }

    /** True if a part of the body may still come. */
    public boolean isUnderWay() {
        return announced && !cutShort && !request.isEnded();
    }

    /** True if the client waits for {@code 100 Continue} before it sends the body. */
    public boolean expectsContinue() {
        return request.version() == HttpVersion.HTTP_1_1 && request.headers().contains(HttpHeaders.EXPECT);
    }

    /** True if the connection can't be used again because of what is left of the body. */
    boolean preventsReuse() {
        boolean notSent = expectsContinue() && !continueSent;
        return isUnderWay() && (notSent || declaredLength < 0 || declaredLength > DRAINED_BYTES_MAX);
    }

    // ---- a wanted body

    /**
     * Collects the whole body and passes it to {@code then}. A body that is too large, too slow or broken is refused here.
     *
     * @param limit name of the limit
     * @param then gets the body, and the share that counts everything made from it; calls {@link #release} when the body isn't needed any more
     */
    public void collect(String limit, long bytesMax, BiConsumer<Buffer, BodyMemory.Share> then) {
        BodyMemory.Share own = memory.share(() -> exchange.later(this::refuseForOthers));
        share = own;
        if (!announced) {
            then.accept(Buffer.buffer(), own);
            return;
        }
        if (declaredLength > bytesMax) {
            refuse(tooLarge(limit, bytesMax));
            return;
        }
        request.handler(piece -> take(piece, own, limit, bytesMax));
        request.endHandler(v -> whole(own, then));
        request.exceptionHandler(this::broken);
        if (!own.mayBegin(declaredLength)) {
            waitsSinceNs = exchange.nowNs();
            exchange.peer.backPressure.bodyWaits(true);
        }
        if (expectsContinue()) {
            continueSent = true;
            exchange.response.writeContinue();
        }
    }

    /** Reads and drops the body of a request that needs none, and then runs {@code then}. */
    public void discard(Runnable then) {
        collect("body", DISCARDED_BYTES_MAX, (body, own) -> {
            release();
            then.run();
        });
    }

    private void take(Buffer piece, BodyMemory.Share own, String limit, long bytesMax) {
        if (over || exchange.hasEnded()) {
            return;
        }
        Buffer before = collected;
        if (piece.length() + (before == null ? 0L : before.length()) > bytesMax) {
            refuse(tooLarge(limit, bytesMax));
        } else if (!own.arrived(piece.length(), onTimeSince(exchange.nowNs())) || !tryAppend(piece)) {
            refuseForOthers();
        }
    }

    /** Appends a piece to the collected bytes. Returns false if the heap has no room for the result. */
    private boolean tryAppend(Buffer piece) {
        Buffer before = collected;
        try {
            collected =
                    before == null ? piece : withRoom(before, piece.length()).appendBuffer(piece);
            return true;
        } catch (OutOfMemoryError noRoom) {
            HeapRoom.throwUnlessLarge(noRoom, before == null ? 0 : before.length());
            return false;
        }
    }

    /**
     * Moves the collected bytes into an array of the declared length, once half of the body has arrived. After that they are copied neither for further pieces
     * nor for the parser. Waiting for the half keeps a client from reserving memory by only declaring a length.
     */
    private Buffer withRoom(Buffer before, int more) {
        long needed = (long) before.length() + more;
        if (hasFinalArray || needed > declaredLength || needed < declaredLength / 2) {
            return before;
        }
        hasFinalArray = true;
        return Buffer.buffer((int) declaredLength).appendBuffer(before);
    }

    private void whole(BodyMemory.Share own, BiConsumer<Buffer, BodyMemory.Share> then) {
        // If the share was lost just now, refuseForOthers sends the response.
        if (over || !own.complete()) {
            return;
        }
        over = true;
        if (exchange.hasEnded()) {
            release();
        } else {
            Buffer all = collected == null ? Buffer.buffer() : collected;
            collected = null;
            kept = exchange.detour == null ? null : all;
            exchange.guard(() -> then.accept(all, own));
        }
    }

    /** The whole body, for the exchange's detour; null if it wasn't collected. */
    public @Nullable Buffer kept() {
        return announced ? kept : Buffer.buffer();
    }

    /** Releases the memory of the body. Called when the body isn't needed any more. */
    public void release() {
        if (share != null) {
            share.release();
        }
        collected = null;
    }

    // ---- a refused or unwanted body

    private static Problem tooLarge(String limit, long bytesMax) {
        String setting = limit.startsWith("limits.") ? " (" + limit + ")" : "";
        return Problem.tooLarge(
                        limit,
                        bytesMax,
                        "the body is larger than " + bytesMax + " bytes" + setting + "; nothing was stored")
                .with("stored", Problem.Stored.NO.text());
    }

    /** Refuses this body because the memory for bodies is full, and this body is the first to be evicted. */
    private void refuseForOthers() {
        refuse(Problem.overloaded("request bodies take all the memory that there is for them, and this one is among the"
                + " largest or slowest; try again"));
    }

    private void refuse(Problem problem) {
        forget();
        exchange.logFailure(problem);
        exchange.refuseAndClose(ProblemJson.of(problem));
    }

    private void forget() {
        over = true;
        release();
        waitNoMore();
    }

    /** Records that the client has closed its sending side. Refuses a wanted body that isn't complete. */
    void inputEnded() {
        if (isUnderWay()) {
            cutShort = true;
            if (share != null && !over) {
                refuse(Problem.badRequest(
                        "the client closed its side of the connection before the whole body had come; nothing"
                                + " was stored"));
            }
        }
    }

    /**
     * Ends a body whose connection is gone or whose framing is broken. After broken framing Vert.x closes the connection as soon as this returns, so the
     * response is flushed at once.
     */
    private void broken(Throwable cause) {
        if (over) {
            return;
        }
        forget();
        if (!(cause instanceof HttpClosedException) && !exchange.hasEnded()) {
            exchange.refuseAndClose(
                    ProblemJson.of(HttpProblem.MALFORMED, "the body's chunks are malformed; nothing was stored"));
            exchange.peer.channel.flush();
        }
    }

    /** Reads and discards the rest of the body. */
    void discardRest(Handler<Void> ended) {
        forget();
        request.handler(null);
        request.exceptionHandler(e -> {});
        request.endHandler(ended);
    }

    // ---- time

    /**
     * Refuses a body that arrives too slowly, and checks again for room if the body waits for that. A body that is only declared asks for no room, so it keeps
     * no others waiting.
     *
     * @param msMax time that the body may lag its schedule, or wait
     */
    void tick(long nowNs, long msMax) {
        BodyMemory.Share own = share;
        if (waitsSinceNs == 0 || own == null) {
            if (lagNs(nowNs) >= msMax * 1_000_000) {
                exchange.refuseAndClose(ProblemJson.of(
                        HttpProblem.REQUEST_TIMEOUT,
                        "the body is " + msMax + " ms behind what it may take; nothing was stored"));
            }
            return;
        }
        onTimeNs = nowNs;
        BackPressure backPressure = exchange.peer.backPressure;
        boolean mayGoOn =
                backPressure.bodyIsArriving(declaredLength) ? own.mayBegin(declaredLength) : backPressure.inputEnded;
        if (over || exchange.hasEnded() || mayGoOn) {
            waitNoMore();
        } else if (nowNs - waitsSinceNs >= msMax * 1_000_000) {
            refuseForOthers();
        }
    }

    private void waitNoMore() {
        if (waitsSinceNs != 0) {
            waitsSinceNs = 0;
            exchange.peer.backPressure.bodyWaits(false);
        }
    }

    private long onTimeSince(long nowNs) {
        long more = request.bytesRead() - counted;
        counted += more;
        onTimeNs = Math.min(nowNs, onTimeNs + more * 1_000_000_000 / BYTES_A_SECOND);
        return onTimeNs;
    }

    /** Time by which the body lags its schedule, because it has stalled or arrives too slowly; 0 if nothing is to come, or if the body waits for room. */
    long lagNs(long nowNs) {
        return isUnderWay() && waitsSinceNs == 0 ? nowNs - onTimeSince(nowNs) : 0;
    }
}
