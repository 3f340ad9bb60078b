package dev.tidemark.ingest.body;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.event.Limits;
import dev.tidemark.event.id.Problem;
import dev.tidemark.support.Seed;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.json.JsonObject;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.Test;

class FramedPartTest {
    private final Random random = new Random(Seed.value());

    private static Buffer framed(String stream, byte[] body) {
        return JsonObject.of("bytes", body.length, "stream", stream)
                .toBuffer()
                .appendString("\n")
                .appendBytes(body)
                .appendString("\n");
    }

    @Test
    void anyBytesComeOutAsTheyWentIn() {
        Buffer whole = Buffer.buffer();
        List<byte[]> bodies = new ArrayList<>();
        for (int i = 0; i < Limits.PARTS_MAX; i++) {
            bodies.add(new byte[random.nextInt(200)]);
            random.nextBytes(bodies.get(i));
            whole.appendBuffer(framed("é\"\n" + i, bodies.get(i)));
        }
        List<FramedPart> parts = FramedPart.all(whole.getBytes());
        for (int i = 0; i < Limits.PARTS_MAX; i++) {
            assertEquals("é\"\n" + i, parts.get(i).stream());
            assertArrayEquals(
                    bodies.get(i),
                    whole.getBytes(parts.get(i).from(), parts.get(i).to()));
        }
        byte[] tooMany = whole.appendBuffer(framed("s", new byte[1])).getBytes();
        assertEquals(
                Problem.Kind.TOO_LARGE,
                assertThrows(Problem.class, () -> FramedPart.all(tooMany)).kind());
    }

    @Test
    void aSpoiledBodyIsRefusedOrHasPartsWithinIt() {
        byte[] good =
                framed("a", new byte[12]).appendBuffer(framed("b", new byte[3])).getBytes();
        String signs = "{}[]\",:\\\n -.e09é";
        for (int round = 0; round < 20_000; round++) {
            byte[] body = Arrays.copyOf(good, 1 + random.nextInt(good.length));
            body[random.nextInt(body.length)] = (byte) signs.charAt(random.nextInt(signs.length()));
            try {
                FramedPart.all(body).forEach(part -> assertTrue(part.from() <= part.to() && part.to() <= body.length));
            } catch (Problem refusal) {
                assertEquals(Problem.Kind.BAD_BODY, refusal.kind());
            }
        }
    }

    @Test
    void brokenFramingIsNamed() {
        Map.of(
                        "",
                        "a part begins with a line",
                        "{'stream':'" + "a".repeat(FramedPart.HEAD_BYTES_MAX) + "','bytes':1}\n1",
                        "of at most 8192 bytes",
                        "{'bytes':1}\n1",
                        "needs 'stream'",
                        "{'stream':'a','bytes':-1}\n1",
                        "the length of its part",
                        "{'stream':'a','bytes':2147483647}\n1",
                        "no line ends",
                        "{'stream':'a','bytes':1}\né\n",
                        "no line ends",
                        "{'stream':'a','stream':'b','bytes':1}\n1",
                        "each once",
                        "{'stream':'a','bytes':1}\n1\n{'stream':'a','ack':'live','bytes':1}\n1",
                        "part 2, at byte 41")
                .forEach((body, reason) -> {
                    byte[] bytes = body.replace('\'', '"').getBytes(StandardCharsets.UTF_8);
                    String detail = assertThrows(Problem.class, () -> FramedPart.all(bytes))
                            .detail();
                    assertTrue(detail.contains(reason), detail);
                });
    }
}
