package dev.tidemark.http.follow;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.tidemark.edge.BackPressure;
import dev.tidemark.edge.TcpLiveness;
import dev.tidemark.event.chunk.Slice;
import dev.tidemark.event.id.Cursor;
import dev.tidemark.event.id.Problem;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.http.HttpOptions;
import dev.tidemark.http.exchange.ProblemJson;
import dev.tidemark.http.json.JsonOut;
import dev.tidemark.runtime.TimingWheel;
import dev.tidemark.runtime.VertxNetwork;
import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOption;
import io.netty.handler.codec.http.websocketx.Utf8FrameValidator;
import io.netty.handler.codec.http.websocketx.WebSocketFrameAggregator;
import io.netty.handler.codec.http.websocketx.WebSocketFrameDecoder;
import io.netty.handler.codec.http.websocketx.extensions.WebSocketExtensionDecoder;
import io.netty.handler.flush.FlushConsolidationHandler;
import io.vertx.core.http.ServerWebSocket;
import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ThreadLocalRandom;
import org.jspecify.annotations.Nullable;

/**
 * The WebSocket of a follower or a consumer. Text frames are encoded by us and go to the channel as bytes, so that one write carries the frames of many events,
 * and followers share them. Vert.x does everything else: handshake, responses to pings, close.
 *
 * <p>Bytes that the client hasn't read wait in the channel. Above the configured bound {@link #writable} turns false. A peer that doesn't respond to a ping in
 * time is cut off. But a client that reads events slowly may be far from reading the ping. Then {@link TcpLiveness} alone decides whether the client is alive.
 */
final class WebSocketOutput implements ConnectionOutput {
    private static final int REASON_BYTES_MAX = 123;
    /** Bytes of unsent responses above which a shared socket stops reading messages. */
    private static final int RESPONSE_BYTES_MAX = 256 << 10;

    /** Size of the operating system's send buffer. Small, so that a slow client's bytes wait here, and not in front of every ping. */
    private static final int SEND_BUFFER_BYTES = 128 << 10;

    private final ServerWebSocket socket;
    private final ChannelHandlerContext channel;
    private final EncodingCache encodings;
    private final HttpOptions.Timeouts timeouts;
    private final boolean compression;
    private final TcpLiveness pulse;
    private final BackPressure backPressure;

    private final Set<WebSocketOutput> closingSockets;
    private final FrameDecoder decoder;
    private final FollowMetrics metrics;
    private final TimingWheel.Alarm alarm;
    private TimingWheel.Timed session = nowNs -> TimingWheel.DONE;
    /** This socket's part of {@link FollowMetrics#waitingBytes}. */
    private long countedBytes;
    /** True during a visit whose first message takes a ping along. */
    private boolean offersPing;

    private boolean closing;
    /** Bytes that waited after the last events of a shared socket. */
    private long eventBytes;

    /** While closing: the time since which the client has read nothing. */
    private long stillSinceNs;
    /** Bytes that waited for the client at {@link #stillSinceNs}. */
    private long stillWaiting;

    private long pingedNs;
    private boolean pongDue;
    /** True if output has had to wait since the client's last pong. The next ping may then be queued after many events. */
    private boolean slow;

    WebSocketOutput(ServerWebSocket socket, FollowRoutes routes) {
        HttpOptions options = routes.options;
        metrics = routes.metrics;
        closingSockets = routes.closingSockets;
        this.socket = socket;
        encodings = routes.encodings;
        timeouts = options.timeouts();
        compression = options.webSocketCompression();
        channel = VertxNetwork.handlerContext(socket);
        pingedNs = routes.clock.monotonicNs();
        channel.channel().config().setOption(ChannelOption.SO_SNDBUF, SEND_BUFFER_BYTES);
        socket.setWriteQueueMaxSize(options.subscriberBufferBytes());

        var pipeline = channel.pipeline();
        backPressure = pipeline.get(BackPressure.class);
        pulse = TcpLiveness.of(backPressure, timeouts.pingMs(), timeouts.pongMs(), pingedNs);
        // A crowd connects at once after a restart. Its pings must not stay together.
        pingedNs -= ThreadLocalRandom.current().nextLong(timeouts.pingMs() * 600_000);
        decoder = new FrameDecoder(compression, backPressure);
        socket.pongHandler(pong -> decoder.hasPong = true);
        pipeline.replace(WebSocketFrameDecoder.class, "wsdecoder", decoder);
        alarm = routes.wheel.add(this::visit);
        backPressure.wakes(alarm);
        routes.sockets.add(this);
        var unused = channel.channel().closeFuture().addListener(closed -> {
            routes.sockets.remove(this);
            closingSockets.remove(this);
            alarm.cancel();
            countWaiting(0);
        });
        backPressure.forgetRequests();
        VertxNetwork.releaseHandshake(socket);
        backPressure.resumeDecoding();
        // A WebSocket ends with a close frame, so a client that just closes its sending side is gone.
        channel.channel().config().setOption(ChannelOption.ALLOW_HALF_CLOSURE, false);
        if (backPressure.inputEnded) {
            kill();
        }
    }

    /** Passes the client's messages to {@code messages}, whole and in valid UTF-8. */
    void listen(ClientMessages messages) {
        int bytesMax = HttpOptions.CLIENT_MESSAGE_BYTES_MAX;
        channel.pipeline().addBefore(channel.name(), "joining", new WebSocketFrameAggregator(bytesMax));
        channel.pipeline().addBefore(channel.name(), "utf8", new Utf8FrameValidator(false));
        channel.pipeline().addBefore(channel.name(), "tidemark", messages);
    }

    /** Prepares the socket for many streams. Their writes share flushes, and the client's messages are read even while the buffer is full. */
    void share() {
        channel.pipeline().addBefore(channel.name(), "flushes", new FlushConsolidationHandler(256, true));
        decoder.tolerate(() -> waitingBytes()
                < Math.max(eventBytes, channel.channel().config().getWriteBufferHighWaterMark()) + RESPONSE_BYTES_MAX);
    }

    // ---- output

    @Override
    public void events(List<Slice> events, boolean batch) {
        try {
            write(encodings.frames(events, batch, isCompressed(), channel.alloc()));
        } catch (OutOfMemoryError full) {
            kill();
        }
    }

    @Override
    public void eventsOf(StreamName stream, List<Slice> events) {
        try {
            write(encodings.namedFrames(stream, events, isCompressed(), channel.alloc()));
        } catch (OutOfMemoryError full) {
            kill();
        }
        eventBytes = waitingBytes();
    }

    private boolean isCompressed() {
        return compression && channel.pipeline().get(WebSocketExtensionDecoder.class) != null;
    }

    @Override
    public void message(String type, JsonOut message, @Nullable Cursor cursor) {
        write(offersPing ? withPing(frameOf(message)) : frameOf(message));
    }

    private ByteBuf frameOf(JsonOut message) {
        ByteBuf frame =
                channel.alloc().ioBuffer((int) WebSocketFrames.bytes(message.length()) + WebSocketFrames.PING_BYTES);
        WebSocketFrames.writeTextHead(frame, message.length());
        return frame.writeBytes(message.array(), 0, message.length());
    }

    /** Writes whole frames, and releases them. */
    void write(ByteBuf frames) {
        if (closing) {
            frames.release();
        } else {
            // Unlike the channel's own void promise, this one ignores a failure. The channel closes then anyway.
            var unused =
                    channel.writeAndFlush(frames, channel.channel().unsafe().voidPromise());
        }
    }

    @Override
    public boolean writable() {
        return channel.channel().isWritable();
    }

    @Override
    public boolean isOpen() {
        return channel.channel().isActive();
    }

    /** See {@link BackPressure#admitsResponse}. */
    boolean admits(long bytes) {
        return backPressure.admitsResponse(bytes);
    }

    /** Bytes that the client hasn't read yet, not counting those that the operating system holds. */
    long waitingBytes() {
        return backPressure.waitingBytes();
    }

    // ---- the end

    @Override
    public void fail(ProblemJson problem, @Nullable Cursor cursor) {
        if (!closing) {
            // The close frame flushes both.
            var unused = channel.write(frameOf(problem.message(cursor)));
        }
        close(problem.closeCode(), problem.detail());
    }

    @Override
    public void failForNow(ProblemJson problem) {
        fail(problem, null);
    }

    @Override
    public void finished() {
        close(ProblemJson.closeCode(Problem.Kind.FINISHED), "the stream is finished");
    }

    /** Reports a problem with a message of the client. The socket stays open. */
    void complain(String detail) {
        message("error", ProblemJson.of(Problem.badRequest(detail)).message(null), null);
    }

    /** Sends a close frame. The client has time to read what is queued before the frame, and is cut off if it doesn't close then. */
    void close(short code, String reason) {
        if (closing) {
            return;
        }
        closing = true;
        stillWaiting = Long.MAX_VALUE;
        if (isOpen()) {
            closingSockets.add(this);
        }
        wake();
        if (!socket.isClosed()) {
            socket.close(code, fit(reason));
        }
    }

    /** As much of a reason as fits into a control frame. */
    private static String fit(String reason) {
        ByteBuffer utf8 = ByteBuffer.allocate(REASON_BYTES_MAX);
        var unused = UTF_8.newEncoder().encode(CharBuffer.wrap(reason), utf8, true);
        return new String(utf8.array(), 0, utf8.position(), UTF_8);
    }

    /** Cuts the connection without a close frame, because the time for that is over. */
    void kill() {
        closing = true;
        var unused = channel.close();
    }

    // ---- time

    @Override
    public void watch(TimingWheel.Timed watched) {
        session = watched;
    }

    @Override
    public void wake() {
        alarm.wake();
    }

    private long visit(long nowNs) {
        backPressure.count();
        countWaiting(waitingBytes());
        if (closing) {
            killIfStill(nowNs);
            return TimingWheel.POLL_NS;
        }
        if (isLost(nowNs)) {
            kill();
            return TimingWheel.POLL_NS;
        }
        long checkNs = TcpLiveness.checkMs(timeouts.pingMs()) * 1_000_000;
        // TCP is first asked one check after a ping, and that must be within the interval of pings.
        long pingNs = timeouts.pingMs() * 1_000_000 - checkNs;
        boolean mayPing = !pongDue && nowNs - pingedNs >= pingNs / 2;
        offersPing = mayPing;
        long waitNs = session.visit(nowNs);
        if (offersPing && nowNs - pingedNs >= pingNs) {
            write(withPing(channel.alloc().ioBuffer(WebSocketFrames.PING_BYTES)));
        }
        offersPing = false;
        if (mayPing && pongDue) {
            pingedNs = nowNs;
            return Math.min(waitNs, checkNs);
        }
        return Math.min(waitNs, pongDue || slow ? TimingWheel.POLL_NS : pingedNs + pingNs - nowNs);
    }

    /** True if the peer is gone. A peer whose pong has come needs no question to TCP. */
    private boolean isLost(long nowNs) {
        if (pongDue && decoder.hasPong) {
            pongDue = false;
            slow = false;
            pulse.responded();
        }
        if (countedBytes > 0) {
            slow = true;
            pingedNs = nowNs;
        }
        return ((pongDue || slow) && pulse.isLost(nowNs))
                || (pongDue && !slow && nowNs - pingedNs >= timeouts.pongMs() * 1_000_000);
    }

    private ByteBuf withPing(ByteBuf frames) {
        offersPing = false;
        pongDue = true;
        decoder.hasPong = false;
        return WebSocketFrames.writePing(frames);
    }

    private void countWaiting(long bytes) {
        if (bytes != countedBytes) {
            metrics.waitingBytes.add(bytes - countedBytes);
            countedBytes = bytes;
        }
    }

    private void killIfStill(long nowNs) {
        long waiting = waitingBytes();
        if (waiting < stillWaiting) {
            stillWaiting = waiting;
            stillSinceNs = nowNs;
        } else if (nowNs - stillSinceNs >= timeouts.closeMs() * 1_000_000) {
            kill();
        }
    }
}
