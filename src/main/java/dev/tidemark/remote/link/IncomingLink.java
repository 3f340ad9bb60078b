package dev.tidemark.remote.link;

import dev.tidemark.event.id.Problem;
import dev.tidemark.remote.LinkMetrics;
import dev.tidemark.remote.LinkSocket;
import dev.tidemark.remote.ServedShard;
import dev.tidemark.remote.wire.Frames;
import dev.tidemark.remote.wire.Operations;
import dev.tidemark.remote.wire.WireOut;
import dev.tidemark.runtime.ClientMemory;
import dev.tidemark.runtime.Lease;
import dev.tidemark.runtime.MemoryUse;
import io.vertx.core.AsyncResult;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The serving end of a link. While the other node doesn't read its responses, no further call begins, and nothing more
 * is read. Owned by the socket's event loop.
 */
public final class IncomingLink {
    private static final Logger LOG = LoggerFactory.getLogger(IncomingLink.class);

    /** Waiting output above which no call begins. */
    private static final long WAITING_BYTES = 1 << 20;

    /** A response up to this size, such as an acknowledgement, is sent however much output waits. */
    private static final int SMALL_BYTES = 4 << 10;

    private final Context context;
    private final FrameSocket socket;
    private final Operations operations;
    private final Function<Frames.Call, Future<?>> shards;
    private final Queue<byte[]> calls = new ArrayDeque<>();
    private final Promise<Void> closed = Promise.promise();

    private final ClientMemory memory;
    private final Lease unsent;
    private int running;
    private boolean paused;
    private boolean isBatchScheduled;

    /** @param shards runs a call, on this context; fails with {@link ServedShard#NOT_HERE} if the shard isn't here */
    public IncomingLink(
            Context context,
            LinkSocket socket,
            Operations operations,
            Function<Frames.Call, Future<?>> shards,
            LinkMetrics metrics,
            ClientMemory memory) {
        this.memory = memory;
        unsent = memory.lease(MemoryUse.LINKS);
        this.context = context;
        this.socket = new FrameSocket(socket, metrics);
        this.operations = operations;
        this.shards = shards;
    }

    /** Serves calls until the connection ends, or {@code stop} completes. The result completes then. */
    public Future<Void> run(Future<?> stop) {
        socket.start(Frames.CALL_BYTES_MAX, this::arrived, this::scheduleBatch, closed::tryComplete);
        stop.onComplete(stopped -> socket.cut());
        return unsent.until(closed.future());
    }

    private void arrived(byte[] frame) {
        calls.add(frame);
        scheduleBatch();
    }

    private void scheduleBatch() {
        if (!isBatchScheduled) {
            isBatchScheduled = true;
            context.runOnContext(later -> serveBatch());
        }
    }

    /** Begins the calls that have arrived, then writes all responses that are ready together. */
    private void serveBatch() {
        while (!calls.isEmpty() && hasRoom()) {
            begin(calls.remove());
        }
        isBatchScheduled = false;
        socket.flush();
        unsent.hold(socket.waitingBytes());
        if (!calls.isEmpty() && hasRoom()) {
            scheduleBatch();
        }
        if (paused == calls.isEmpty()) {
            paused = !paused;
            if (paused) {
                socket.pause();
            } else {
                socket.resume();
            }
        }
    }

    private boolean hasRoom() {
        return socket.isOpen() && socket.waitingBytes() < WAITING_BYTES && running <= OutgoingLink.CALLS_MAX;
    }

    private void begin(byte[] frame) {
        if (Frames.isPing(frame)) {
            socket.add(Frames.ping());
            return;
        }
        int id = Frames.id(frame);
        Frames.Call call;
        try {
            call = Frames.readCall(frame, operations);
        } catch (Problem unknown) {
            socket.add(Frames.failure(id, unknown));
            return;
        }
        running++;
        shards.apply(call).onComplete(done -> {
            running--;
            if (socket.isOpen()) {
                socket.add(responseFrame(id, call, done));
                scheduleBatch();
            }
        });
    }

    private WireOut responseFrame(int id, Frames.Call call, AsyncResult<?> done) {
        if (done.cause() instanceof ServedShard.NotHere) {
            return Frames.notHere(id);
        }
        WireOut frame = encoded(id, call, done);
        // The other node has reserved room for the pages that it asks for, so only one that has stopped reading gets
        // here. The call has run, and may have stored events.
        if (frame.length() > SMALL_BYTES && socket.waitingBytes() > memory.quota(MemoryUse.LINKS)) {
            return Frames.failure(
                    id,
                    Problem.overloaded("too many responses wait for the node that asks")
                            .with("stored", Problem.Stored.UNKNOWN.text()));
        }
        return frame;
    }

    private static WireOut encoded(int id, Frames.Call call, AsyncResult<?> done) {
        try {
            return done.succeeded()
                    ? Frames.result(id, call.operation(), done.result())
                    : Frames.failure(id, problem(call, done.cause()));
        } catch (RuntimeException | OutOfMemoryError unsendable) {
            return Frames.failure(id, problem(call, unsendable));
        }
    }

    /** Converts a failure to a problem. Causes aren't sent, so this node logs the cause of a serious one. */
    private static Problem problem(Frames.Call call, Throwable failure) {
        Problem problem = ServedShard.problem(failure);
        boolean grave = problem.kind() == Problem.Kind.INTERNAL || problem.kind() == Problem.Kind.DAMAGED;
        if (grave && problem.getCause() != null) {
            LOG.error("{} failed in shard {}", call.operation().name(), call.shard(), problem.getCause());
        }
        return problem;
    }
}
