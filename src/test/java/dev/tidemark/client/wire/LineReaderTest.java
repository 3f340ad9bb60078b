package dev.tidemark.client.wire;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class LineReaderTest {
    private static final int MAX = 1 << 20;

    private static LineReader reader(int lineBytes, String end) {
        byte[] text = ("a\n" + "x".repeat(lineBytes) + end).getBytes(StandardCharsets.US_ASCII);
        return new LineReader(new ByteArrayInputStream(text), MAX);
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "\n", "\r\n"})
    void aLineAtTheLimitIsRead(String end) throws IOException {
        LineReader lines = reader(MAX, end);
        assertEquals(1, lines.next().length);
        assertEquals(MAX, lines.next().length);
    }

    @Test
    void linesFollowAVeryLongOne() throws IOException {
        byte[] text = ("x".repeat(17 << 20) + "\nab\nc").getBytes(StandardCharsets.US_ASCII);
        LineReader lines = new LineReader(new ByteArrayInputStream(text), 18 << 20);
        assertEquals(17 << 20, lines.next().length);
        assertEquals("ab", new String(lines.next(), StandardCharsets.US_ASCII));
        assertEquals("c", new String(lines.next(), StandardCharsets.US_ASCII));
    }

    @ParameterizedTest
    @ValueSource(ints = {MAX + 1, MAX + 2, MAX + 1_000, 3 * MAX})
    void aLongerLineIsRefusedBeforeItIsBuffered(int lineBytes) throws IOException {
        LineReader lines = reader(lineBytes, "\n");
        assertEquals(1, lines.next().length);
        assertEquals(
                "line 2 is longer than " + MAX + " bytes",
                assertThrows(IOException.class, lines::next).getMessage());
        assertTrue(lines.bytesRead() <= MAX + 4);
    }
}
