package dev.tidemark.resp.protocol;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.sun.management.ThreadMXBean;
import dev.tidemark.resp.RespSocket;
import dev.tidemark.support.Seed;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.embedded.EmbeddedChannel;
import java.lang.management.ManagementFactory;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.function.Supplier;
import org.junit.jupiter.api.Test;

/** Damaged requests, cut into random pieces, as the decoder of a connection gets them. */
class DamagedRequestsTest {
    private static final int WRITER_BYTES_MAX = 16 << 20;
    private static final List<String> GOOD = List.of(
            RespSocket.request("XADD", "k", "*", "field", "value"),
            RespSocket.request("xadd", "k", "MAXLEN", "~", "100", "*", "", "x".repeat(300)),
            RespSocket.request("XACK", "k", "g", "1764440000123-4", "1-1"),
            RespSocket.request("XREADGROUP", "GROUP", "g", "c", "STREAMS", "k", ">"),
            "XADD k * \"a\\x41\\n\" 'b\\''\r\n");
    private static final List<String> PARTS = List.of(
            "*",
            "$",
            "\r",
            "\n",
            "\r\n",
            "-",
            "0",
            "-1",
            "\"",
            "'",
            "\\",
            "\\x",
            "32768",
            "1048000",
            "16777000",
            "2147483647",
            "4294967301",
            "9223372036854775807",
            "99999999999999999999");

    private final ThreadMXBean threads = (ThreadMXBean) ManagementFactory.getThreadMXBean();

    /** A connection that takes everything, and notes the most that it was asked to keep. */
    private static final class Connection implements RequestDecoder.Receiver {
        private final int kind;
        private final int joinedMax;
        private final EmbeddedChannel channel = new EmbeddedChannel(new RequestDecoder(this));
        private long keptMax;

        /** @param kind 0 for a stranger, 1 for a reader, and 2 for a writer */
        Connection(int kind, int joinedMax) {
            this.kind = kind;
            this.joinedMax = joinedMax;
        }

        void send(byte[] bytes, int from, int to) {
            channel.writeInbound(Unpooled.wrappedBuffer(bytes, from, to - from));
        }

        /** The requests, and the error if there was one. Anything else that is thrown fails the test. */
        List<String> end() {
            List<String> got = new ArrayList<>();
            for (Object message : channel.inboundMessages()) {
                if (message instanceof Pipeline pipeline) {
                    assertTrue(pipeline.requests().size() <= joinedMax);
                    pipeline.requests()
                            .forEach(request -> got.add(request.words().stream()
                                    .map(word -> new String(word, StandardCharsets.ISO_8859_1))
                                    .toList()
                                    .toString()));
                } else {
                    got.add(((ErrorReply) message).text());
                }
            }
            channel.finishAndReleaseAll();
            return got;
        }

        @Override
        public boolean admits(ByteBuf in) {
            return true;
        }

        @Override
        public boolean isKnown() {
            return kind > 0;
        }

        @Override
        public int addBytesMax() {
            return kind == 2 ? WRITER_BYTES_MAX : RequestParser.BYTES_MAX;
        }

        @Override
        public int joinedMax() {
            return joinedMax;
        }

        @Override
        public void waits(long bytes) {
            keptMax = Math.max(keptMax, bytes);
        }

        @Override
        public void writabilityChanged() {}
    }

    private static byte[] damaged(Random random) {
        StringBuilder text = new StringBuilder();
        for (int i = random.nextInt(3); i >= 0; i--) {
            text.append(GOOD.get(random.nextInt(GOOD.size())));
        }
        for (int i = random.nextInt(3); i >= 0; i--) {
            int at = random.nextInt(text.length());
            int length = text.indexOf(random.nextBoolean() ? "$" : "*", at) + 1;
            String part = PARTS.get(random.nextInt(PARTS.size()));
            switch (random.nextInt(4)) {
                case 0 -> text.setCharAt(at, (char) random.nextInt(256));
                case 1 -> text.insert(at, part);
                case 2 -> text.replace(length, length + 1, part);
                default -> text.replace(at, at + random.nextInt(20), "\n".repeat(at == 0 ? 1 : 0));
            }
        }
        return text.toString().getBytes(StandardCharsets.ISO_8859_1);
    }

    /** A length that is only announced takes no memory. Neither cutting nor joining changes what is found. */
    @Test
    void damagedRequestsEndInRequestsOrOneErrorAndTakeLittleMemory() {
        long seed = Seed.value();
        int count = Integer.getInteger("tidemark.damaged", 20_000);
        Random random = new Random(seed);
        long refused = 0;
        long allocatedMax = 0;
        for (int round = 0; round < count; round++) {
            byte[] bytes = damaged(random);
            Supplier<String> what = () -> "seed " + seed + ": " + new String(bytes, StandardCharsets.ISO_8859_1);
            int kind = Math.min(2, random.nextInt(4));
            Connection alone = new Connection(kind, 1);
            alone.send(bytes, 0, bytes.length);
            List<String> expected = alone.end();

            Connection cut = new Connection(kind, kind == 0 ? 1 : 2 + random.nextInt(2));
            long before = threads.getCurrentThreadAllocatedBytes();
            for (int at = 0, end; at < bytes.length; at = end) {
                end = Math.min(bytes.length, at + 1 + random.nextInt(bytes.length));
                cut.send(bytes, at, end);
            }
            // The first rounds load classes.
            allocatedMax =
                    Math.max(allocatedMax, round < 2_000 ? 0 : threads.getCurrentThreadAllocatedBytes() - before);
            assertTrue(allocatedMax < 512 << 10, what);
            assertTrue(cut.keptMax <= 8L * bytes.length, what);
            assertEquals(expected, cut.end(), what);
            long errors = expected.stream()
                    .filter(got -> got.startsWith("ERR Protocol error: "))
                    .count();
            assertTrue(errors == 0 || expected.get(expected.size() - 1).startsWith("ERR "), what);
            refused += errors;
        }
        assertTrue(refused > count / 4 && refused < count);
        System.out.println(count + " damaged requests from seed " + seed + ", " + refused + " refused; at most "
                + allocatedMax + " bytes allocated for one");
    }

    @Test
    void aRequestWithoutEndIsRefusedAtItsLimit() {
        byte[] word = ("$60000\r\n" + "x".repeat(60_000) + "\r\n").getBytes(StandardCharsets.US_ASCII);
        for (String command : List.of("XADD", "XACK")) {
            for (int kind = 1; kind <= 2; kind++) {
                int limit = kind == 2 && command.equals("XADD") ? WRITER_BYTES_MAX : RequestParser.BYTES_MAX;
                Connection connection = new Connection(kind, 10);
                byte[] head = ("*30000\r\n$4\r\n" + command + "\r\n").getBytes(StandardCharsets.US_ASCII);
                connection.send(head, 0, head.length);
                for (int i = 0; i < 400; i++) {
                    connection.send(word, 0, word.length);
                }
                assertTrue(connection.keptMax <= limit && connection.keptMax > limit - 2 * word.length);
                List<String> got = connection.end();
                assertEquals(1, got.size());
                assertTrue(got.get(0).contains("a request may have " + limit + " bytes"), got::toString);
            }
        }
    }
}
