package dev.tidemark.cli.input;

import static java.nio.charset.StandardCharsets.UTF_16;
import static java.nio.charset.StandardCharsets.UTF_16LE;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.event.Event;
import dev.tidemark.event.Limits;
import dev.tidemark.event.id.Problem;
import dev.tidemark.event.text.OtherFormat;
import dev.tidemark.ingest.body.BodyFormat;
import dev.tidemark.ingest.body.BodyParser;
import io.vertx.core.json.Json;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.Arrays;
import java.util.Random;
import java.util.stream.Collectors;
import java.util.zip.GZIPOutputStream;
import org.junit.jupiter.api.Test;

class TextInputTest {
    private static final String REFUSED = "refused";

    @Test
    void gzipIsReadThroughAllItsMembersAlsoFromASlowPipe() throws IOException {
        byte[] packed = gzip("1\n".getBytes(UTF_8), "2\n".getBytes(UTF_8), "3".getBytes(UTF_8));
        assertEquals("1\n2\n3", read(packed, false));
        assertEquals("1\n2\n3", read(Arrays.copyOf(packed, packed.length + 512), false));
        for (int size : new int[] {0, 255, 256, 65_537}) {
            assertEquals(
                    size, read(gzip("x".repeat(size).getBytes(UTF_8)), false).length());
        }
        assertEquals("é\n", read(gzip("é\n".getBytes(UTF_16)), false));
    }

    @Test
    void gzipThatIsCutAnywhereButBetweenMembersIsRefused() throws IOException {
        int first = gzip("1\n".getBytes(UTF_8)).length;
        byte[] packed = gzip("1\n".getBytes(UTF_8), "2\n".getBytes(UTF_8));
        for (int length = 2; length < packed.length; length++) {
            byte[] cut = Arrays.copyOf(packed, length);
            if (length != first) {
                String why = assertThrows(IOException.class, () -> read(cut, false), "cut at " + length)
                        .getMessage();
                assertTrue(why.startsWith("the gzip is"), why);
            }
        }
    }

    @Test
    void formatsWithoutLinesAreNamed() {
        byte[] tar = ("a.log" + "\0".repeat(252) + "ustar\0").getBytes(UTF_8);
        assertTrue(OtherFormat.binary(tar, tar.length).contains("tar -xOf"));
        byte[] zstd = {0x28, (byte) 0xb5, 0x2f, (byte) 0xfd, 0, 0};
        assertTrue(assertThrows(IOException.class, () -> read(zstd, false))
                .getMessage()
                .contains("zstdcat"));
        assertTrue(assertThrows(IOException.class, () -> read("{\"a\":1}\n".getBytes(UTF_16LE), false))
                .getMessage()
                .contains("iconv -f UTF-16LE"));
    }

    @Test
    void theLayoutOfAnArrayMakesNoDifferenceToItsElements() throws IOException {
        for (int seed = 0; seed < 500; seed++) {
            JsonArray array = array(new Random(seed), 0);
            String lines = array.stream().map(e -> Json.encode(e) + "\n").collect(Collectors.joining());
            assertEquals(lines, read(array.encode().getBytes(UTF_8), true), "seed " + seed);
            String pretty = array.encodePrettily().replace("\n", "\r\n");
            assertEquals(
                    lines.replace(" ", ""), read(pretty.getBytes(UTF_16), true).replace(" ", ""), "seed " + seed);
        }
    }

    @Test
    void theCommandAndTheServerSplitAlikeAlsoWhatIsDamaged() {
        int refused = 0;
        for (int seed = 0; seed < 20_000; seed++) {
            Random random = new Random(seed);
            StringBuilder text = new StringBuilder(
                    random.nextBoolean()
                            ? array(random, 0).encodePrettily()
                            : array(random, 0).encode() + Json.encode(value(random, 0)));
            for (int n = random.nextInt(3); n > 0 && text.length() > 1; n--) {
                int at = random.nextInt(text.length());
                char c = "[]{},\"\\ \n1-".charAt(random.nextInt(11));
                text.replace(at, at + random.nextInt(2), random.nextBoolean() ? "" : String.valueOf(c));
            }
            byte[] input = text.toString().getBytes(UTF_8);
            String byServer = byServer(input);
            refused += byServer.equals(REFUSED) ? 1 : 0;
            assertEquals(byServer, byCommand(input), "seed " + seed + ": " + text);
        }
        assertTrue(refused > 1_000 && refused < 19_000, "refused " + refused);
    }

    @Test
    void wrongJsonIsNamedByElementAndLine() {
        assertEquals(
                "element 2, in line 4: expected a value, not 'x'",
                assertThrows(IOException.class, () -> read("[\n1,\n{\"a\":\nx}]".getBytes(UTF_8), true))
                        .getMessage());
    }

    private static String byCommand(byte[] input) {
        try {
            String lines = read(input, true);
            return lines.isEmpty() ? REFUSED : lines;
        } catch (IOException e) {
            return REFUSED;
        }
    }

    private static String byServer(byte[] input) {
        try {
            return new BodyParser(Limits.DEFAULT)
                    .parse(BodyFormat.splitOf(null), input, Event.NO_TIME).stream()
                            .map(event -> new String(event.payload(), UTF_8) + "\n")
                            .collect(Collectors.joining());
        } catch (Problem e) {
            return REFUSED;
        }
    }

    private static JsonArray array(Random random, int depth) {
        JsonArray array = new JsonArray();
        for (int n = random.nextInt(4); n > 0; n--) {
            array.add(value(random, depth + 1));
        }
        return array;
    }

    private static Object value(Random random, int depth) {
        return switch (random.nextInt(depth > 2 ? 3 : 5)) {
            case 0 -> random.nextInt(-5, 50);
            case 1 -> random.nextBoolean();
            case 2 -> "a \"],{\\\né".substring(random.nextInt(8));
            case 3 -> array(random, depth);
            default -> new JsonObject().put("k", value(random, depth + 1));
        };
    }

    /** Reads from a pipe that gives three bytes at a time, and never says that more is there. */
    private static String read(byte[] raw, boolean split) throws IOException {
        InputStream pipe = new ByteArrayInputStream(raw) {
            @Override
            public synchronized int read(byte[] into, int at, int length) {
                return super.read(into, at, Math.min(length, 3));
            }

            @Override
            public synchronized int available() {
                return 0;
            }
        };
        return new String(new TextInput(pipe, split, true).readAllBytes(), UTF_8);
    }

    private static byte[] gzip(byte[]... members) throws IOException {
        ByteArrayOutputStream packed = new ByteArrayOutputStream();
        for (byte[] member : members) {
            try (GZIPOutputStream out = new GZIPOutputStream(packed)) {
                out.write(member);
            }
        }
        return packed.toByteArray();
    }
}
