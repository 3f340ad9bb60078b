package dev.tidemark.livelog.redis;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.support.Seed;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.embedded.EmbeddedChannel;
import io.vertx.redis.client.Response;
import io.vertx.redis.client.ResponseType;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;

class ShortResponsesTest {
    private static final List<String> OTHERS = List.of(
            "$-1\r\n", ":12\r\n", "+NO\r\n", "-OK\r\n", "+OKAY\r\n", "*1\r\n+OK\r\n", "*10\r\n" + "+OK\r\n".repeat(10));

    /** All bytes in the order in which they were parsed or passed on. */
    private final StringBuilder seen = new StringBuilder();

    private int parsed;
    private final ShortResponses handler = new ShortResponses(Runnable::run, this::encode, () -> {});
    private final EmbeddedChannel channel = new EmbeddedChannel(handler);

    private void encode(Response response) {
        boolean isBulk = response.type() == ResponseType.BULK;
        seen.append(isBulk ? bulk(new String(response.toBytes(), ISO_8859_1)) : "+" + response + "\r\n");
        parsed++;
    }

    private static String bulk(String text) {
        return "$" + text.length() + "\r\n" + text + "\r\n";
    }

    private static String response(Random random) {
        return switch (random.nextInt(6)) {
            case 0 -> OTHERS.get(random.nextInt(OTHERS.size()));
            case 1, 2 -> "+OK\r\n";
            default -> bulk("+OK\r\n$10\r\n\u00ff".repeat(12).substring(0, random.nextInt(120)));
        };
    }

    /** Returns true if bytes were passed on. */
    private boolean read(String bytes) {
        channel.writeInbound(Unpooled.copiedBuffer(bytes, ISO_8859_1));
        ByteBuf passed = channel.readInbound();
        if (passed != null) {
            seen.append(passed.toString(ISO_8859_1));
            passed.release();
        }
        return passed != null;
    }

    @Test
    void eachByteIsParsedOrPassedOnInOrderHoweverTheReadsAreCut() {
        Random random = new Random(Seed.value());
        for (int round = 0; round < 3_000; round++) {
            StringBuilder sent = new StringBuilder();
            for (int left = 1 + random.nextInt(4); left > 0; left--) {
                sent.append(response(random));
            }
            boolean hasPassed = false;
            for (int at = 0, end; at < sent.length(); at = end) {
                end = Math.min(sent.length(), at + 1 + random.nextInt(random.nextBoolean() ? 8 : 400));
                int before = parsed;
                boolean passes = read(sent.substring(at, end));
                assertTrue(!hasPassed || parsed == before, () -> "parsed in the middle of " + sent);
                hasPassed |= passes;
            }
            assertEquals(sent.toString(), seen.toString());
            seen.setLength(0);
            handler.allResponded();
        }
        assertTrue(parsed > 1_000, parsed + " parsed");
    }

    @Test
    void eachWholeShortResponseIsParsedHereAndEachReadIsReported() {
        int[] reads = {0};
        EmbeddedChannel own = new EmbeddedChannel(new ShortResponses(Runnable::run, this::encode, () -> reads[0]++));
        for (int length = 10; length < 100; length++) {
            assertFalse(own.writeInbound(Unpooled.copiedBuffer(bulk("x".repeat(length)), ISO_8859_1)));
        }
        assertFalse(own.writeInbound(Unpooled.copiedBuffer("+OK\r\n", ISO_8859_1)));
        assertEquals(List.of(91, 91), List.of(parsed, reads[0]));
    }
}
