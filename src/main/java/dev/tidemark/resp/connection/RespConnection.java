package dev.tidemark.resp.connection;

import dev.tidemark.edge.ClientLimits;
import dev.tidemark.edge.ConnectionMemory;
import dev.tidemark.edge.Connections;
import dev.tidemark.edge.Intake;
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
import dev.tidemark.runtime.VertxLoops;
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
import io.vertx.core.internal.ContextInternal;
import io.vertx.core.internal.net.NetSocketInternal;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One connection of a Redis client. Answers requests one after the other: the next one stays undecoded until the client has taken enough of
 * the last answer. Owned by its event loop.
 */
public final class RespConnection implements Connections.Peer, RequestDecoder.Receiver {
    private static final Logger LOG = LoggerFactory.getLogger(RespConnection.class);
    /** Most bytes of one read from a client that may write. The requests of a read share one append. */
    private static final int READ_BYTES_MAX = 256 << 10;

    /** Silence after which a client loses its large transaction or unfinished request, if others need the memory. */
    private static final long SILENT_NS = 10_000_000_000L;

    public final Client client;
    final ConnectionMemory memory;
    final Intake intake;
    private final Lease commands;
    private final Channel channel;
    private final ChannelHandlerContext output;
    private final OutputWatch watch;
    private final OfEdge ofEdge;
    private final LargeRequest large;
    private final Context context = Vertx.currentContext();
    private final Thread eventLoop = Thread.currentThread();

    /** The answer under way. */
    private @Nullable Answer answer;
    /** The next step of an answer whose client must take more first. */
    private @Nullable Runnable next;
    /** Time since when a request is awaited. */
    private long sinceNs;
    /** Time since when the connection closes; 0 if it doesn't. */
    private long closingNs;
    /** True if the client sends nothing more, and its last request has begun. */
    private boolean inputIsOver;
    /** Bytes that were sent of the answer under way. */
    private long sentBytes;

    /**
     * Things that all connections of an event loop share.
     *
     * @param commands runs a command; the answer has ended when the future completes
     * @param writing the limits of appends; null if no client may write
     * @param bodies counts the requests that only writers may send
     * @param pingMs time without any answer after which a client's machine is lost
     * @param closeMs time that a client has to take the last answer
     */
    public record OfEdge(
            Function<Answer, Future<Void>> commands,
            Connections connections,
            ClientLimits limits,
            @Nullable Limits writing,
            BodyMemory bodies,
            long pingMs,
            long closeMs,
            Clock clock) {}

    /** A connection that was just made. */
    public RespConnection(NetSocketInternal socket, Client client, OfEdge ofEdge) {
        this.client = client;
        this.ofEdge = ofEdge;
        memory = ofEdge.connections.memory;
        output = socket.channelHandlerContext();
        channel = output.channel();
        intake = new Intake(channel, ofEdge.connections, this::inputEnded);
        watch = new OutputWatch(intake, ofEdge.pingMs, ofEdge.pingMs);
        commands = memory.clients.lease(MemoryUse.COMMANDS);
        large = new LargeRequest(
                ofEdge.bodies, ofEdge.clock, () -> context.runOnContext(here -> take(LargeRequest.noRoom())));
        sinceNs = ofEdge.clock.monotonicNs();
        socket.messageHandler(this::take);
        socket.closeHandler(v -> leave());
    }

    /** Begins to take requests. */
    public void begin() {
        int waitingMax = memory.waitingBytesMax();
        channel.config().setWriteBufferWaterMark(new WriteBufferWaterMark(waitingMax / 2, waitingMax));
        intake.install();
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
        return intake.admitsRequest(answer == null, in);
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

    /** Takes room for one more request of the open transaction. */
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
            // Of a connection that was never begun, these are bytes.
            ReferenceCountUtil.release(message);
        } else if (message instanceof Pipeline pipeline) {
            if (isWriter() ? large.isKept(pipeline.bytes()) : hasRoom(pipeline.bytes())) {
                begin(new Answer(this, client, pipeline, null));
            } else {
                refuse(LargeRequest.noRoom());
            }
        } else if (message instanceof ErrorReply wrong) {
            refuse(wrong);
        }
    }

    /** Tells why nothing more is taken from this client, and closes. */
    public void refuse(ErrorReply why) {
        ReplyWriter last = new ReplyWriter(client.protocol);
        last.error(why);
        send(last.take());
        close();
    }

    private void begin(Answer begun) {
        answer = begun;
        run(begun).onComplete(result -> here(begun, () -> end(begun, result)));
    }

    /** Runs the command of an answer, or of a part of a transaction's answer. */
    Future<Void> run(Answer begun) {
        begun.keeps(0);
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
    boolean finish(Answer ended, AsyncResult<Void> result) {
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
            ofEdge.limits.used(client.identity(), (ended == answer ? ended.requestBytes : 0) + sentBytes);
        }
        sentBytes = 0;
        return true;
    }

    private void end(Answer ended, AsyncResult<Void> result) {
        if (!finish(ended, result)) {
            return;
        }
        answer = null;
        sinceNs = ofEdge.clock.monotonicNs();
        large.release();
        commands.hold(Math.min(commands.bytes(), client.queuedBytes()));
        intake.keepsEvents(0);
        if (ended.isLast || inputIsOver) {
            close();
        } else {
            intake.goOn();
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

    /** Notes that the client sends nothing more. A request under way is still answered, unless it waits for events. */
    private void inputEnded() {
        inputIsOver = true;
        Answer last = answer;
        if (last == null || last.isBlocked) {
            close();
        }
    }

    /** Ends a wait that has begun after the client had left, or after the server began to stop. */
    void closeIfWaitIsInVain() {
        Answer current = answer;
        if (current != null && current.isBlocked && (inputIsOver || current.isLast)) {
            close();
        }
    }

    // ---- output

    void send(ByteBuf bytes) {
        sentBytes += bytes.readableBytes();
        var unused = output.writeAndFlush(bytes);
    }

    /** Runs a step of the answer under way when the client can take more. */
    void whenWritable(Runnable step) {
        next = step;
        writabilityChanged();
    }

    @Override
    public void writabilityChanged() {
        Runnable step = next;
        Answer current = answer;
        if (step != null && current != null && channel.isWritable()) {
            next = null;
            later(current, step);
        }
    }

    // ---- steps of an answer

    /** Runs a step in turn with the work of other clients, unless the answer is over then. */
    void later(Answer of, Runnable step) {
        VertxLoops.inTurn(context, () -> {
            if (answer == of) {
                step.run();
            }
        });
    }

    /** Runs a step on the connection's event loop, whatever thread a result comes on, unless the answer is over. */
    void here(Answer of, Runnable step) {
        if (Thread.currentThread() != eventLoop) {
            context.runOnContext(v -> here(of, step));
        } else if (answer == of) {
            step.run();
        }
    }

    // ---- the end

    /** Closes when the client has taken what was written. */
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

    /** Drops the answer under way, and takes no further request. */
    private void leave() {
        if (closingNs == 0) {
            closingNs = Math.max(1, ofEdge.clock.monotonicNs());
        }
        Answer left = answer;
        answer = null;
        next = null;
        large.release();
        commands.release();
        client.transaction = null;
        if (left != null && left.whenGone != null) {
            // Netty reports the end of the input outside the context, which calls to groups need.
            ((ContextInternal) context).dispatch(left.whenGone);
        }
    }

    /** Ends the connection because the server stops: now if nothing is under way, otherwise with the answer. */
    public void stop() {
        Answer current = answer;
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
        Answer current = answer;
        if (closingNs != 0 || (current != null && !current.isBlocked)) {
            return 0;
        }
        return current == null ? Math.max(1, nowNs - sinceNs) : 1;
    }

    /** Cuts the client off if it takes nothing, or is gone. */
    public void tick(long nowNs) {
        intake.count();
        boolean late = closingNs != 0 && nowNs - closingNs >= ofEdge.closeMs * 1_000_000;
        if (late || watch.isStuck(answer != null, true, nowNs)) {
            abort();
        } else if (answer == null
                && commands.bytes() > 0
                && nowNs - sinceNs >= SILENT_NS
                && memory.clients.isWanted()) {
            refuse(
                    new ErrorReply(
                            "TRYAGAIN other clients need the memory of this unfinished request or transaction; nothing was stored"));
        }
    }
}
