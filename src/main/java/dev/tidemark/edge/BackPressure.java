package dev.tidemark.edge;

import dev.tidemark.event.id.Problem;
import dev.tidemark.runtime.ClientMemory;
import dev.tidemark.runtime.Lease;
import dev.tidemark.runtime.MemoryUse;
import dev.tidemark.runtime.TimingWheel;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.AdaptiveRecvByteBufAllocator;
import io.netty.channel.Channel;
import io.netty.channel.ChannelConfig;
import io.netty.channel.ChannelDuplexHandler;
import io.netty.channel.ChannelException;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOption;
import io.netty.channel.ChannelOutboundBuffer;
import io.netty.channel.ChannelPipeline;
import io.netty.channel.ChannelPromise;
import io.netty.channel.WriteBufferWaterMark;
import io.netty.channel.epoll.EpollChannelOption;
import io.netty.channel.socket.ChannelInputShutdownEvent;
import io.netty.channel.unix.UnixChannel;
import io.netty.handler.ssl.SslHandler;
import io.vertx.core.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Applies back-pressure to a connection by one rule: while a client doesn't read its responses, none of its new
 * requests begins. That bounds the output, because all output is caused by the client's input: responses to requests,
 * pongs, errors about messages.
 *
 * <p>The decoders ask this class before each request or frame. If refused, the bytes stay undecoded, and reading stops.
 * Both resume when the client has read enough, or when the request in progress has its response. This handler comes
 * before the decoder in the pipeline, also on a WebSocket.
 *
 * <p>This class also bounds a client's time slice on the event loop. After one request, or after {@link #STEPS_PER_SLICE}
 * frames or pieces of a body, the other clients come first. A time slice has only one request, because the size of a
 * response says nothing about the work that it takes.
 */
public final class BackPressure extends ChannelDuplexHandler {
    /**
     * Steps of decoding in one time slice. Ordinary clients need fewer for one read; the smallest possible pieces would
     * need thousands.
     */
    static final int STEPS_PER_SLICE = 64;
    /**
     * Number of bytes that are read of a body that waits for room. They show that the body is being sent, and isn't
     * only announced.
     */
    private static final int BODY_PREFIX_BYTES = 256 << 10;

    /** Limit for bytes that the operating system holds for a client and can't send yet. */
    private static final long UNSENT_BYTES_MAX = 256 << 10;

    /** Largest response that needs no room of its own, because it soon lies in the socket. */
    private static final int SMALL_BYTES_MAX = 64 << 10;

    final Channel channel;
    private Runnable afterInput;
    private final ConnectionMemory memory;
    private final ConnectionMemory.Share share;
    private final Lease response;
    private final StallWatch stall;
    private @Nullable ChannelHandlerContext context;
    /** True if a TLS handler encrypts the output. That handler accepts only byte buffers. */
    private boolean encrypts;

    /** True if the decoder has left bytes to decode later. */
    private boolean held;
    /** True if reading was switched off here, and not by Vert.x. */
    private boolean stopped;
    /** True if the client sends nothing more. */
    public boolean inputEnded;
    /** Writes in place of Netty after the input has ended, where that is necessary. */
    private @Nullable HalfClosedOutput halfClosed;

    /**
     * Number of changes of writability. Shows that a client reads its output, even if the buffer is refilled at once.
     */
    int writabilityChanges;

    /** Number of flushes. Shows that the client may have bytes to acknowledge. */
    int flushes;

    private TimingWheel.@Nullable Alarm alarm;
    private boolean isResumeScheduled;
    private boolean requestBegun;
    /** Steps of decoding in this time slice. */
    private int steps;
    /** True if there is no room yet for the body of the request under way. */
    private boolean bodyWaits;
    /** Bytes that have come of the body that waits. */
    private int bodyPrefixBytes;

    private int undecodedBytes;
    /** Bytes of events on the heap that the response in progress keeps. */
    private long keptBytes;
    /** Time for which the request under way has waited for room. It may need many pages before its first byte. */
    private long waitedNs;
    /** Written output that waits on the heap. */
    private long heapBytes;

    /** @param afterInput called after the client has closed its sending side and all complete requests have begun */
    public BackPressure(Channel channel, Connections connections, Runnable afterInput) {
        this.channel = channel;
        this.afterInput = afterInput;
        memory = connections.memory;
        share = memory.share(this::cut);
        response = memory.clients.lease(MemoryUse.RESPONSES);
        stall = new StallWatch(channel, memory.clock);
        channel.config().setMessageSizeEstimator(HeapOutput.ESTIMATOR);
    }

    /**
     * Inserts this handler before the decoders. From now on, nothing new begins for a client that doesn't read its
     * responses.
     */
    public void install() {
        ChannelConfig config = channel.config();
        // After each piece, a connection that sends without end yields to the others.
        config.setRecvByteBufAllocator(new AdaptiveRecvByteBufAllocator().maxMessagesPerRead(1));
        ChannelPipeline pipeline = channel.pipeline();
        SslHandler tls = pipeline.get(SslHandler.class);
        // A client may close its sending side and still wait for a response. TLS can't do that.
        config.setOption(ChannelOption.ALLOW_HALF_CLOSURE, tls == null);
        // Bytes that a client doesn't take should wait here, where they are counted, and not in the kernel.
        config.setOption(EpollChannelOption.TCP_NOTSENT_LOWAT, UNSENT_BYTES_MAX);
        if (tls == null) {
            pipeline.addFirst(this);
        } else {
            pipeline.addAfter(pipeline.context(tls).name(), null, this);
        }
    }

    /** Stops reporting the end of the input. That releases the HTTP connection and its last request after an upgrade. */
    public void forgetRequests() {
        afterInput = () -> {};
    }

    /** Leaves the connection to a protocol that bounds its own memory. */
    public void uninstall() {
        share.holds(0);
        response.release();
        channel.pipeline().remove(this);
        channel.config().setAutoRead(true);
    }

    @Override
    public void handlerAdded(ChannelHandlerContext added) {
        context = added;
        encrypts = channel.pipeline().get(SslHandler.class) != null;
    }

    /**
     * Cuts the connection off, and leaves none of its bytes to the operating system either. Closes from this handler, because Vert.x would
     * first wait until the client has taken everything. Any thread.
     */
    private void cut() {
        memory.clients.disconnects.increment();
        try {
            channel.config().setOption(ChannelOption.SO_LINGER, 0);
        } catch (ChannelException alreadyClosed) {
            // Nothing is left to discard.
        }
        ChannelHandlerContext known = context;
        var unused = known == null ? channel.close() : known.close();
    }

    // ---- output

    /**
     * Passes on all output, without asking for memory that may not be there. A large piece stays on the heap, and is counted before it
     * waits. If there is no room even for a small piece, the connection ends, because the client must not miss a part.
     */
    @Override
    public void write(ChannelHandlerContext here, Object message, ChannelPromise promise) {
        Object passed = message;
        if (message instanceof ByteBuf bytes && !bytes.isDirect() && bytes.isReadable()) {
            int length = bytes.readableBytes();
            if (length > 2 * memory.pieceBytes() && !encrypts) {
                waitsOnHeap(length);
                passed = new HeapOutput(bytes, here.alloc(), () -> waitsOnHeap(-length));
            } else {
                try {
                    passed = here.alloc().directBuffer(length).writeBytes(bytes);
                } catch (OutOfMemoryError full) {
                    promise.tryFailure(full);
                    cut();
                    return;
                } finally {
                    bytes.release();
                }
            }
        }
        var unused = here.write(passed, promise);
    }

    @Override
    public void flush(ChannelHandlerContext here) {
        flushes++;
        if (halfClosed == null) {
            here.flush();
        } else {
            halfClosed.flush();
        }
        count();
    }

    @Override
    public void channelWritabilityChanged(ChannelHandlerContext here) {
        writabilityChanges++;
        count();
        here.fireChannelWritabilityChanged();
        if (channel.isWritable()) {
            resumeDecoding();
        }
    }

    // ---- memory

    /** Bytes that were written but not yet taken by the operating system. */
    public long waitingBytes() {
        ChannelOutboundBuffer waiting = channel.unsafe().outboundBuffer();
        return waiting == null ? 0 : waiting.totalPendingWriteBytes();
    }

    /** Counts the bytes that the response in progress keeps on the heap until the client reads them. */
    public void keepsEvents(long bytes) {
        keptBytes = bytes;
        waitsOnHeap(0);
    }

    /** Wakes this alarm whenever output has to wait. Its visits must call {@link #count}. */
    public void wakes(TimingWheel.Alarm watcher) {
        alarm = watcher;
    }

    /** The budget of the process. */
    public ClientMemory clients() {
        return memory.clients;
    }

    /**
     * Reads a page of the response once memory has room. The caller must count the events that it keeps, with {@link
     * #keepsEvents}.
     *
     * @param begun true if the client has got a part of the response, so that it can't be refused
     */
    public <T> Future<T> withRoom(long bytes, boolean begun, Supplier<Future<T>> read) {
        if (!begun && waitedNs >= ClientMemory.WAIT_MS_MAX * 1_000_000) {
            waitedNs = 0;
            return Future.failedFuture(memory.clients.refusal(MemoryUse.READS));
        }
        long askedNs = memory.clock.monotonicNs();
        return memory.clients.with(new ClientMemory.Demand(MemoryUse.READS, bytes, keptBytes, begun), room -> {
            waitedNs += memory.clock.monotonicNs() - askedNs;
            return channel.isActive()
                    ? read.get()
                    : Future.failedFuture(new Problem(Problem.Kind.UNAVAILABLE, "the client has gone"));
        });
    }

    /** False if a response of this size must be refused, because it has reserved nothing and there is no room. */
    public boolean admitsResponse(long bytes) {
        return bytes <= SMALL_BYTES_MAX || !memory.clients.isOverdrawn();
    }

    private void waitsOnHeap(long more) {
        heapBytes += more;
        response.hold(channel.isActive() ? keptBytes + heapBytes : 0);
    }

    /**
     * Counts the bytes that wait now. Called periodically too, because nothing reports when the client reads a part.
     */
    public void count() {
        long waiting = waitingBytes();
        if (waiting > 0 && alarm != null) {
            alarm.wake();
        }
        share.holds(channel.isActive() ? Math.max(0, waiting - heapBytes) + undecodedBytes : 0);
        int most = memory.waitingBytesMax();
        if (waiting > 0 && memory.isScarce() && channel.config().getWriteBufferHighWaterMark() > most) {
            channel.config().setWriteBufferWaterMark(new WriteBufferWaterMark(most / 2, most));
        }
        if (stall.isStalled() && (memory.isNearlyFull() || memory.clients.isUnderPressure()) && !stall.systemSends()) {
            cut();
        }
    }

    @Override
    public void channelInactive(ChannelHandlerContext here) {
        share.holds(0);
        response.release();
        here.fireChannelInactive();
    }

    // ---- questions of the decoders

    /**
     * True if a request may begin. If not, the decoder must leave the bytes, and is called again when the request may begin.
     *
     * @param free true if no other request is under way
     * @param in the bytes that the decoder has
     */
    public boolean admitsRequest(boolean free, ByteBuf in) {
        boolean admitted = admits(free && channel.isWritable(), requestBegun, in);
        requestBegun |= admitted;
        waitedNs = admitted ? 0 : waitedNs;
        return admitted;
    }

    /** True if a piece of a body may be decoded. A body yields to other clients, and waits for room. */
    public boolean admitsBody(ByteBuf in) {
        bodyPrefixBytes = in.readableBytes();
        return admits(!bodyWaits, steps >= STEPS_PER_SLICE, in);
    }

    /** @param hasRoom true if a response may be written although the buffer is full */
    public boolean admitsFrame(boolean hasRoom, ByteBuf in) {
        return admits(hasRoom || channel.isWritable(), steps >= STEPS_PER_SLICE, in);
    }

    private boolean admits(boolean allowed, boolean turnIsOver, ByteBuf in) {
        steps++;
        held = !allowed || turnIsOver;
        undecodedBytes = held ? in.capacity() : 0;
        if (allowed && turnIsOver) {
            resumeDecoding();
        }
        return !held;
    }

    /** Holds back the body of the request under way, or lets it come. All but the beginning of such a body stays with the client. */
    public void bodyWaits(boolean waits) {
        bodyWaits = waits;
        bodyPrefixBytes = 0;
        if (!waits) {
            resumeDecoding();
        }
    }

    /** True if enough of the waiting body has arrived to show that the client sends it. */
    public boolean bodyIsArriving(long length) {
        return bodyPrefixBytes >= Math.min(length, BODY_PREFIX_BYTES);
    }

    // ---- time slices

    /**
     * Lets the decoder continue with the bytes that it has left, if any. This happens in a later iteration of the event
     * loop, so that a client with thousands of pipelined requests shares the loop with the others.
     */
    public void resumeDecoding() {
        ChannelHandlerContext known = context;
        if (held && !isResumeScheduled && known != null) {
            isResumeScheduled = true;
            var unused = known.executor().schedule(() -> decodeAgain(known), 0, TimeUnit.NANOSECONDS);
        }
    }

    private void decodeAgain(ChannelHandlerContext known) {
        isResumeScheduled = false;
        if (!channel.isActive()) {
            return;
        }
        held = false;
        known.fireChannelRead(Unpooled.EMPTY_BUFFER);
        if (!held) {
            // Switch reading on before Vert.x is notified of the end of this read, because Vert.x may want to stop
            // reading for reasons of its own.
            if (stopped) {
                stopped = false;
                channel.config().setAutoRead(true);
            }
            if (channel.config().isAutoRead()) {
                read(known);
            }
        }
        channelReadComplete(known);
        reportInputEnd(known);
    }

    @Override
    public void channelReadComplete(ChannelHandlerContext here) {
        steps = 0;
        requestBegun = false;
        here.fireChannelReadComplete();
        if (hasEnough() && channel.config().isAutoRead()) {
            stopped = true;
            channel.config().setAutoRead(false);
        }
        count();
    }

    /** Reads more for a decoder that got no whole request. Doesn't read while the decoder holds enough back, or when no more can come. */
    @Override
    public void read(ChannelHandlerContext here) {
        if (!hasEnough() && !inputEnded) {
            here.read();
        }
    }

    /** True if nothing more should be read for now. */
    private boolean hasEnough() {
        return held && !(bodyWaits && bodyPrefixBytes < BODY_PREFIX_BYTES);
    }

    // ---- the end of the input

    @Override
    public void userEventTriggered(ChannelHandlerContext here, Object event) {
        if (event != ChannelInputShutdownEvent.INSTANCE) {
            here.fireUserEventTriggered(event);
            return;
        }
        inputEnded = true;
        if (channel instanceof UnixChannel unix) {
            halfClosed = new HalfClosedOutput(channel, unix.fd());
        }
        reportInputEnd(here);
    }

    /**
     * Reports the end of the input when the decoder has nothing left. Before that, the decoder would discard its
     * remaining bytes.
     */
    private void reportInputEnd(ChannelHandlerContext here) {
        if (inputEnded && !held) {
            here.fireUserEventTriggered(ChannelInputShutdownEvent.INSTANCE);
            afterInput.run();
        }
    }
}
