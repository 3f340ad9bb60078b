package dev.tidemark.cli.input;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.event.chunk.ByteScan;
import dev.tidemark.event.text.TextEncoding;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.Charset;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;

/** The JDK's encoders are the oracle. */
class PlainTextTest {
    /** Among them characters that have the byte of a line feed in UTF-16. */
    private static final int[] CHARACTERS =
            "a{\" \té\u010a\u0a0a\u0d0a€\ufffd😀\udbff\udfff".codePoints().toArray();

    @Test
    void everyEncodingGivesTheSameLinesHoweverTheBytesArrive() throws IOException {
        for (int seed = 0; seed < 3_000; seed++) {
            Random random = new Random(seed);
            TextEncoding encoding = TextEncoding.values()[random.nextInt(TextEncoding.values().length)];
            List<String> lines = new ArrayList<>();
            StringBuilder saved = new StringBuilder(encoding != TextEncoding.UTF_8 ? "\ufeff\ufeff" : "");
            StringBuilder clean = new StringBuilder();
            for (int n = random.nextInt(6); n > 0; n--) {
                String line = line(random);
                String end = random.nextBoolean() ? "\n" : "\r\n";
                lines.add(line);
                saved.append("\ufeff".repeat(random.nextInt(2)) + "\0".repeat(random.nextInt(3)) + line + end);
                clean.append(line).append(end);
            }
            byte[] raw =
                    saved.toString().getBytes(Charset.forName(encoding.name().replace('_', '-')));

            assertEquals(lines, lines(raw), "seed " + seed);
            assertEquals(
                    clean.toString(),
                    new String(new PlainText(inPieces(raw, random)).readAllBytes(), UTF_8),
                    "seed " + seed);
        }
    }

    @Test
    void anyBytesGiveTheSameInPiecesAsAtOnce() throws IOException {
        byte[] alphabet = HexFormat.of().parseHex("000a0d41efbbbffffed8dc");
        for (int seed = 0; seed < 10_000; seed++) {
            Random random = new Random(seed);
            byte[] raw = new byte[random.nextInt(14)];
            for (int i = 0; i < raw.length; i++) {
                raw[i] = alphabet[random.nextInt(alphabet.length)];
            }
            assertArrayEquals(
                    new PlainText(new ByteArrayInputStream(raw)).readAllBytes(),
                    new PlainText(inPieces(raw, random)).readAllBytes(),
                    "seed " + seed);
        }
    }

    @Test
    void whatIsNoCharacterStaysVisibleAsBrokenUtf8() {
        for (String hex : List.of("fffe410000d84100", "fffe410041", "fffe000000001100")) {
            byte[] text = TextEncoding.toUtf8(HexFormat.of().parseHex(hex));
            assertTrue(ByteScan.invalidUtf8(text, 0, text.length) >= 0, hex);
        }
    }

    @Test
    void textWithoutAMarkKeepsItsBytes() {
        byte[] latin1 = HexFormat.of().parseHex("636166e9000a");
        assertSame(latin1, TextEncoding.toUtf8(latin1));
    }

    @Test
    void aLineArrivesBeforeTheNextByteIsAskedFor() throws IOException {
        InputStream pausing = new ByteArrayInputStream("\n".getBytes(UTF_8)) {
            @Override
            public synchronized int read(byte[] into, int at, int length) {
                assertTrue(available() > 0, "waits for the sender");
                return super.read(into, at, length);
            }
        };
        assertEquals(1, new PlainText(pausing).read(new byte[100]));
    }

    private static String line(Random random) {
        StringBuilder line = new StringBuilder();
        random.ints(random.nextInt(8), 0, CHARACTERS.length).forEach(i -> line.appendCodePoint(CHARACTERS[i]));
        return line.toString();
    }

    private static List<String> lines(byte[] raw) {
        TextEncoding encoding = TextEncoding.of(raw, raw.length);
        List<String> lines = new ArrayList<>();
        for (int from = 0, end; (end = encoding.lineEnd(raw, from, raw.length)) >= 0; from = end) {
            lines.add(new String(encoding.line(raw, from, end), UTF_8));
        }
        return lines;
    }

    private static InputStream inPieces(byte[] raw, Random random) {
        return new ByteArrayInputStream(raw) {
            @Override
            public synchronized int read(byte[] into, int at, int length) {
                return super.read(into, at, Math.min(length, 1 + random.nextInt(5)));
            }
        };
    }
}
