package dev.tidemark.resp.connection;

import dev.tidemark.edge.BackPressure;
import dev.tidemark.edge.ClientLimits;
import dev.tidemark.edge.ConnectionMemory;
import dev.tidemark.edge.Connections;
import dev.tidemark.edge.OutputWatch;
import dev.tidemark.event.Limits;
import dev.tidemark.event.id.Problem;
import dev.tidemark.ingest.BodyMemory;
import dev.tidemark.resp.protocol.ErrorReply;
import dev.tidemark.resp.protocol.Pipeline;
import dev.tidemark.resp.protocol.ReplyWriter;
import dev.tidemark.resp.protocol.RequestDecoder;
import dev.tidemark.resp.protocol.RequestParser;
import dev.tidemark.runtime.Clock;
import dev.tidemark.runtime.Lease;
import dev.tidemark.runtime.MemoryUse;
import dev.tidemark.runtime.VertxContexts;
import dev.tidemark.runtime.VertxLoops;
import dev.tidemark.runtime.VertxNetwork;
import io.netty.buffer.ByteBuf;
import io.netty.channel.AdaptiveRecvByteBufAllocator;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.WriteBufferWaterMark;
import io.netty.util.ReferenceCountUtil;
import io.vertx.core.AsyncResult;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.net.NetSocket;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One connection of a Redis client. Handles requests one after the other: the next one stays undecoded until the client has read enough of the last reply.
 * Owned by its event loop.
 */
public final class RespConnection implements Connections.Peer, RequestDecoder.Receiver {
    private static final Logger LOG = LoggerFactory.getLogger(RespConnection.class);
    /** Most bytes of one read from a client that may write. The requests of a read share one append. */
    private static final int READ_BYTES_MAX = 256 << 10;

    /** Silence after which a client loses its large transaction or unfinished request, if others need the memory. */
    private static final long SILENT_NS = 10_000_000_000L;

    public final Client client;
    final ConnectionMemory memory;
    final BackPressure backPressure;
    private final Lease commands;
    private final Channel channel;
    private final ChannelHandlerContext output;
    private final OutputWatch watch;
    private final OfEdge ofEdge;
    private final LargeRequest large;
    private final Context context = Vertx.currentContext();
    private final Thread eventLoop = Thread.currentThread();

    /** The running reply; null between requests. */
    private @Nullable Reply reply;
    /** The next step of a reply that waits until the client has read more. */
    private @Nullable Runnable next;
    /** Time since which a request is awaited. */
    private long sinceNs;
    /** Time at which the connection began to close; 0 while it is open. */
    private long closingNs;
    /** True if the client sends nothing more, and its last request has begun. */
    private boolean inputIsOver;
    /** Bytes of the running reply that were sent. */
    private long sentBytes;

    /**
     * The services and settings that all connections of an event loop share.
     *
     * @param commands runs a command; the reply has ended when the future completes
     * @param writing the limits of appends; null if no client may write
     * @param bodies counts the requests that only writers may send
     * @param pingMs time without any response after which a client's machine counts as lost
     * @param closeMs time that a client has to read the last reply
     */
    public record OfEdge(
            Function<Reply, Future<Void>> commands,
            Connections connections,
            ClientLimits limits,
            @Nullable Limits writing,
            BodyMemory bodies,
            long pingMs,
            long closeMs,
            Clock clock) {}

    /** Wraps a newly accepted socket. */
    public RespConnection(NetSocket socket, Client client, OfEdge ofEdge) {
        this.client = client;
        this.ofEdge = ofEdge;
        memory = ofEdge.connections.memory;
        output = VertxNetwork.handlerContext(socket);
        channel = output.channel();
        backPressure = new BackPressure(channel, ofEdge.connections, this::inputEnded);
        watch = new OutputWatch(backPressure, ofEdge.pingMs, ofEdge.pingMs);
        commands = memory.clients.lease(MemoryUse.COMMANDS);
        large = new LargeRequest(
                ofEdge.bodies, ofEdge.clock, () -> context.runOnContext(here -> take(LargeRequest.noRoom())));
        sinceNs = ofEdge.clock.monotonicNs();
        VertxNetwork.onMessage(socket, this::take);
        socket.closeHandler(v -> leave());
    }

    /** Starts reading requests. */
    public void begin() {
        int waitingMax = memory.waitingBytesMax();
        channel.config().setWriteBufferWaterMark(new WriteBufferWaterMark(waitingMax / 2, waitingMax));
        backPressure.install();
        if (ofEdge.writing != null) {
            channel.config()
                    .setRecvByteBufAllocator(
                            new AdaptiveRecvByteBufAllocator(2_048, 2_048, READ_BYTES_MAX).maxMessagesPerRead(1));
        }
        channel.pipeline().addBefore(output.name(), null, new RequestDecoder(this));
    }

    // ---- requests

    @Override
    public boolean admits(ByteBuf in) {
        return backPressure.admitsRequest(reply == null, in);
    }

    @Override
    public boolean isKnown() {
        return client.isKnown();
    }

    @Override
    public int addBytesMax() {
        Limits writing = ofEdge.writing;
        return Math.max(RequestParser.BYTES_MAX, writing != null && client.isWriter() ? writing.bodyBytesMax() : 0);
    }

    @Override
    public int joinedMax() {
        return ofEdge.writing != null && client.isKnown() ? ofEdge.writing.batchEventsMax() : 1;
    }

    @Override
    public void waits(long bytes) {
        if (closingNs != 0) {
            return;
        }
        long before = commands.bytes() + large.bytes();
        if (isWriter()) {
            large.grows(bytes);
        }
        if (!hasRoom(bytes - large.bytes())) {
            throw noRoom();
        }
        if (commands.bytes() + large.bytes() > before) {
            sinceNs = ofEdge.clock.monotonicNs();
        }
    }

    private boolean isWriter() {
        return ofEdge.writing != null && client.isWriter();
    }

    /** Counts a request beside the open transaction. A small one always has room, so that a transaction can end. */
    private boolean hasRoom(long requestBytes) {
        return requestBytes <= LargeRequest.SMALL_BYTES_MAX || commands.tryHold(requestBytes + client.queuedBytes());
    }

    /** Reserves room for one more request of the open transaction. */
    void queues(long requestBytes) {
        long bytes = client.queuedBytes() + requestBytes;
        if (bytes > LargeRequest.SMALL_BYTES_MAX && !commands.tryHold(bytes)) {
            throw noRoom();
        }
    }

    private ErrorReply noRoom() {
        return ErrorReply.of(memory.clients.refusal(MemoryUse.COMMANDS));
    }

    private void take(Object message) {
        if (closingNs != 0) {
            // If begin() was never called, there is no decoder, and the message is a buffer that must be released.
            ReferenceCountUtil.release(message);
        } else if (message instanceof Pipeline pipeline) {
            if (isWriter() ? large.tryComplete(pipeline.bytes()) : hasRoom(pipeline.bytes())) {
                begin(new Reply(this, client, pipeline, null));
            } else {
                refuse(LargeRequest.noRoom());
            }
        } else if (message instanceof ErrorReply wrong) {
            refuse(wrong);
        }
    }

    /** Sends an error, and closes the connection. */
    public void refuse(ErrorReply why) {
        ReplyWriter last = new ReplyWriter(client.protocol);
        last.error(why);
        send(last.take());
        close();
    }

    private void begin(Reply begun) {
        reply = begun;
        run(begun).onComplete(result -> here(begun, () -> end(begun, result)));
    }

    /** Runs the command of a reply, or of a part of a transaction's reply. */
    Future<Void> run(Reply begun) {
        begun.countRetained(0);
        try {
            if (ofEdge.limits.countsBytes() && !begun.addsInTransaction()) {
                ofEdge.limits.checkBytes(client.identity());
            }
            return ofEdge.commands.apply(begun);
        } catch (RuntimeException e) {
            return Future.failedFuture(e);
        }
    }

    /** Sends the rest of what {@link #run} began, or its failure. False if the connection had to be cut instead. */
    boolean finish(Reply ended, AsyncResult<Void> result) {
        if (result.failed()) {
            ErrorReply error = error(result.cause());
            if (ended.hasBegun()) {
                LOG.debug("an answer was cut off: {}", error.text());
                abort();
                return false;
            }
            client.refused(ended.request);
            ended.out.clear();
            ended.requests.forEach(each -> ended.out.error(error));
        }
        if (ended.out.length() > 0) {
            send(ended.out.take());
        }
        if (ofEdge.limits.countsBytes()) {
            // The bytes of a queued request were counted when it came.
            ofEdge.limits.used(client.identity(), (ended == reply ? ended.requestBytes : 0) + sentBytes);
        }
        sentBytes = 0;
        return true;
    }

    private void end(Reply ended, AsyncResult<Void> result) {
        if (!finish(ended, result)) {
            return;
        }
        reply = null;
        sinceNs = ofEdge.clock.monotonicNs();
        large.release();
        commands.hold(Math.min(commands.bytes(), client.queuedBytes()));
        backPressure.keepsEvents(0);
        if (ended.isLast || inputIsOver) {
            close();
        } else {
            backPressure.resumeDecoding();
        }
    }

    /** The reply for the failure of a command. */
    public static ErrorReply error(Throwable failure) {
        if (failure instanceof ErrorReply error) {
            return error;
        }
        if (failure instanceof Problem problem) {
            return ErrorReply.of(problem);
        }
        LOG.error("a command failed", failure);
        return ErrorReply.error("internal error; the server's log has the cause");
    }

    /** Records that the client sends nothing more. A running request still gets its reply, unless it waits for events. */
    private void inputEnded() {
        inputIsOver = true;
        Reply last = reply;
        if (last == null || last.isBlocked) {
            close();
        }
    }

    /** Ends a wait that has begun after the client had left, or after the server began to stop. */
    void closeIfWaitIsInVain() {
        Reply current = reply;
        if (current != null && current.isBlocked && (inputIsOver || current.isLast)) {
            close();
        }
    }

    // ---- output

    void send(ByteBuf bytes) {
        sentBytes += bytes.readableBytes();
        var unused = output.writeAndFlush(bytes);
    }

    /** Runs a step of the running reply when the client is ready for more. */
    void whenWritable(Runnable step) {
        next = step;
        writabilityChanged();
    }

    @Override
    public void writabilityChanged() {
        Runnable step = next;
        Reply current = reply;
        if (step != null && current != null && channel.isWritable()) {
            next = null;
            later(current, step);
        }
    }

    // ---- steps of a reply

    /** Runs a step after the other waiting work of the event loop, unless the reply has ended by then. */
    void later(Reply of, Runnable step) {
        VertxLoops.runSlice(context, () -> {
            if (reply == of) {
                step.run();
            }
        });
    }

    /** Runs a step on the connection's event loop, whatever thread a result comes on, unless the reply is over. */
    void here(Reply of, Runnable step) {
        if (Thread.currentThread() != eventLoop) {
            context.runOnContext(v -> here(of, step));
        } else if (reply == of) {
            step.run();
        }
    }

    // ---- the end

    /** Closes when the client has read what was written. */
    public void close() {
        if (closingNs == 0) {
            leave();
            ChannelFuture taken = output.writeAndFlush(output.alloc().buffer(0));
            var unused = taken.addListener(ChannelFutureListener.CLOSE);
        }
    }

    @Override
    public void abort() {
        leave();
        var unused = output.close();
    }

    /** Drops the running reply, and accepts no further request. */
    private void leave() {
        if (closingNs == 0) {
            closingNs = Math.max(1, ofEdge.clock.monotonicNs());
        }
        Reply left = reply;
        reply = null;
        next = null;
        large.release();
        commands.release();
        client.transaction = null;
        if (left != null && left.whenGone != null) {
            // Netty reports the end of the input outside the context, which calls to groups need.
            VertxContexts.dispatch(context, left.whenGone);
        }
    }

    /** Ends the connection because the server stops: now if it is idle or blocked, otherwise after the running reply. */
    public void stop() {
        Reply current = reply;
        if (current == null || current.isBlocked) {
            close();
        } else {
            current.isLast = true;
        }
    }

    @Override
    public Channel channel() {
        return channel;
    }

    @Override
    public long unusedNs(long nowNs) {
        Reply current = reply;
        if (closingNs != 0 || (current != null && !current.isBlocked)) {
            return 0;
        }
        return current == null ? Math.max(1, nowNs - sinceNs) : 1;
    }

    /** Cuts the client off if it reads nothing, or is gone. */
    public void tick(long nowNs) {
        backPressure.count();
        boolean late = closingNs != 0 && nowNs - closingNs >= ofEdge.closeMs * 1_000_000;
        if (late || watch.isStuck(reply != null, true, nowNs)) {
            abort();
        } else if (reply == null
                && commands.bytes() > 0
                && nowNs - sinceNs >= SILENT_NS
                && memory.clients.isUnderPressure()) {
            refuse(
                    new ErrorReply(
                            "TRYAGAIN other clients need the memory of this unfinished request or transaction; nothing was stored"));
        }
    }
}
