package dev.tidemark.edge;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.http.HttpOptions;
import dev.tidemark.http.exchange.ClientConnection;
import dev.tidemark.http.exchange.RequestDecoder;
import dev.tidemark.http.follow.FrameDecoder;
import dev.tidemark.runtime.ClientMemory;
import dev.tidemark.runtime.Clock;
import dev.tidemark.runtime.MemoryUse;
import dev.tidemark.runtime.TimingWheel;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelOutboundHandlerAdapter;
import io.netty.channel.ChannelPromise;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.util.ReferenceCountUtil;
import io.vertx.core.http.impl.HttpServerConnection;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.lang.reflect.Proxy;
import java.nio.ByteBuffer;
import java.nio.channels.WritableByteChannel;
import java.nio.charset.StandardCharsets;
import java.util.Random;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** A client's requests are decoded only while the client takes its answers. */
class BackPressureTest {
    private final EmbeddedChannel channel = new EmbeddedChannel();
    private final ConnectionMemory memory =
            new ConnectionMemory(1 << 20, () -> Long.MAX_VALUE, ClientMemory.unlimited(), Clock.system());
    private final Connections connections =
            new Connections(1, memory, new RefusalLog(Clock.system(), (ms, task) -> {}));
    private final TurnWatch turns = new TurnWatch();

    BackPressureTest() {
        BackPressure intake = new BackPressure(channel, connections, () -> {});
        channel.pipeline().addLast(intake, new FrameDecoder(false, intake), turns);
    }

    @Test
    void aClientWhoseOutputIsRefilledBetweenTwoLooksIsStuckOnlyOnceItStopsReading() {
        OutputWatch watch = new OutputWatch(channel.pipeline().get(BackPressure.class), 1_000, 1_000);
        long stallNs = OutputWatch.stallMs(1_000) * 1_000_000;
        for (int look = 1; look <= 3; look++) {
            channel.flush();
            var unused = channel.write(Unpooled.wrappedBuffer(new byte[100_000]));
            assertFalse(watch.isStuck(true, true, look * stallNs));
            assertTrue(watch.isFull());
        }
        assertFalse(watch.isStuck(true, true, 4 * stallNs - 1));
        assertTrue(watch.isStuck(true, true, 4 * stallNs));
    }

    /** Counts what is decoded in one turn of the event loop. */
    private static final class TurnWatch extends ChannelInboundHandlerAdapter {
        private int inThisTurn;
        private int most;

        @Override
        public void channelRead(ChannelHandlerContext context, Object message) {
            inThisTurn++;
            most = Math.max(most, inThisTurn);
            context.fireChannelRead(message);
        }

        @Override
        public void channelReadComplete(ChannelHandlerContext context) {
            inThisTurn = 0;
            context.fireChannelReadComplete();
        }
    }

    @AfterEach
    void close() {
        channel.finishAndReleaseAll();
    }

    private static ByteBuf pings(int count) {
        ByteBuf pings = Unpooled.buffer();
        for (int i = 0; i < count; i++) {
            pings.writeByte(0x89).writeByte(0x80).writeInt(0);
        }
        return pings;
    }

    private void clientTakesItsAnswers(boolean takes) {
        channel.unsafe().outboundBuffer().setUserDefinedWritability(1, takes);
        takeTurns();
    }

    private void takeTurns() {
        for (long next = 0; next >= 0; next = channel.runScheduledPendingTasks()) {
            channel.runPendingTasks();
        }
    }

    private int decoded() {
        int count = 0;
        for (Object frame = channel.readInbound(); frame != null; frame = channel.readInbound()) {
            ReferenceCountUtil.release(frame);
            count++;
        }
        return count;
    }

    @Test
    void framesOfAClientThatTakesNothingWaitUndecodedAndNothingMoreIsRead() {
        clientTakesItsAnswers(false);
        channel.writeInbound(pings(100));
        assertEquals(0, decoded());
        assertFalse(channel.config().isAutoRead());
        clientTakesItsAnswers(true);
        assertEquals(100, decoded());
        assertTrue(channel.config().isAutoRead());
        channel.writeInbound(pings(1));
        assertEquals(1, decoded());
    }

    @Test
    void readingThatVertxHasStoppedStaysStopped() {
        clientTakesItsAnswers(false);
        channel.config().setAutoRead(false);
        channel.writeInbound(pings(3));
        clientTakesItsAnswers(true);
        assertEquals(3, decoded());
        assertFalse(channel.config().isAutoRead());
    }

    @Test
    void thousandsOfFramesInOneReadAreDecodedInManyTurns() {
        channel.writeInbound(pings(5_000));
        takeTurns();
        assertEquals(5_000, decoded());
        assertEquals(BackPressure.STEPS_PER_SLICE, turns.most);
        assertTrue(channel.config().isAutoRead());
    }

    private void speakHttp() {
        ClientConnection peer = new ClientConnection(
                connection(), connections, HttpOptions.Timeouts.DEFAULT, new TimingWheel(0), Clock.system());
        channel.pipeline().removeFirst();
        channel.pipeline().replace(FrameDecoder.class, null, new RequestDecoder(8192, peer));
        channel.pipeline().addFirst(peer.backPressure);
    }

    @Test
    void eachRequestTakesATurnOfItsOwnHoweverSmallItsAnswerIs() {
        speakHttp();
        String request = "HEAD /metrics HTTP/1.1\r\nHost: localhost\r\n\r\n";
        channel.writeInbound(Unpooled.copiedBuffer(request.repeat(100), StandardCharsets.US_ASCII));
        takeTurns();
        assertEquals(200, decoded(), "a head and an end each");
        assertEquals(2, turns.most);
        assertTrue(channel.config().isAutoRead());
    }

    @Test
    void aLargePieceWaitsOnTheHeapAndGoesToTheSocketAsFarAsThatTakesIt() throws IOException {
        byte[] sent = new byte[1 << 20];
        new Random(1).nextBytes(sent);
        channel.write(Unpooled.wrappedBuffer(sent));
        assertTrue(channel.pipeline().get(BackPressure.class).waitingBytes() >= sent.length);
        assertEquals(sent.length, memory.clients.bytes(MemoryUse.RESPONSES));
        channel.flush();
        HeapOutput output = channel.readOutbound();
        ByteArrayOutputStream taken = new ByteArrayOutputStream();
        try (SlowSocket socket = new SlowSocket(taken)) {
            while (output.transferred() < output.count()) {
                assertTrue(output.transferTo(socket, output.transferred()) > 0);
            }
        }
        output.release();
        assertArrayEquals(sent, taken.toByteArray());
        assertEquals(0, memory.clients.bytes(MemoryUse.RESPONSES));
    }

    /** Takes at most 50,000 bytes at a time, and only what lies outside the heap. */
    private record SlowSocket(ByteArrayOutputStream taken) implements WritableByteChannel {
        @Override
        public int write(ByteBuffer bytes) {
            assertTrue(bytes.isDirect());
            byte[] some = new byte[Math.min(50_000, bytes.remaining())];
            bytes.get(some);
            taken.writeBytes(some);
            return some.length;
        }

        @Override
        public boolean isOpen() {
            return true;
        }

        @Override
        public void close() {}
    }

    @Test
    void aClientThatIsCutOffLeavesNothingWaiting() {
        channel.pipeline().addLast(new ChannelOutboundHandlerAdapter() {
            @Override
            public void close(ChannelHandlerContext context, ChannelPromise promise) {
                // Vert.x waits here until everything is written.
            }
        });
        ConnectionMemory.Share other = memory.share(() -> {});
        var unused = channel.write(Unpooled.directBuffer(600 << 10).writeZero(600 << 10));
        channel.pipeline().get(BackPressure.class).count();
        other.holds(600 << 10);
        channel.runPendingTasks();
        assertFalse(channel.isOpen());
    }

    @Test
    void aBodyInOneByteChunksIsDecodedInManyTurns() {
        speakHttp();
        String head = "POST / HTTP/1.1\r\nHost: localhost\r\nTransfer-Encoding: chunked\r\n\r\n";
        String request = head + "1\r\nx\r\n".repeat(5_000) + "0\r\n\r\n";
        channel.writeInbound(Unpooled.copiedBuffer(request, StandardCharsets.US_ASCII));
        takeTurns();
        assertEquals(1 + 5_000 + 1, decoded());
        assertTrue(turns.most <= BackPressure.STEPS_PER_SLICE, "in one turn: " + turns.most);
        assertTrue(channel.config().isAutoRead());
    }

    /** A connection that knows its channel, and nothing else. */
    private HttpServerConnection connection() {
        return (HttpServerConnection) Proxy.newProxyInstance(
                getClass().getClassLoader(),
                new Class<?>[] {HttpServerConnection.class},
                (proxy, method, arguments) -> method.getName().equals("channelHandlerContext")
                        ? channel.pipeline().firstContext()
                        : null);
    }
}
