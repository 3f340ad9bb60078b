package dev.tidemark.cli.append;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import dev.tidemark.support.Waiting;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.PipedInputStream;
import java.io.PipedOutputStream;
import java.nio.charset.StandardCharsets;
import java.util.Random;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

class InputBufferTest {
    private final AtomicInteger full = new AtomicInteger();

    private InputBuffer buffer(InputStream in, int bytesMax) {
        return new InputBuffer(in, bytesMax, full::incrementAndGet).start();
    }

    @Test
    void givesEveryByteInOrderWhateverItsSize() throws IOException {
        byte[] input = new byte[300_000];
        new Random(1).nextBytes(input);
        for (int bytesMax : new int[] {1, 1_000, 100_000, 1_000_000}) {
            byte[] some = java.util.Arrays.copyOf(input, Math.min(input.length, bytesMax * 300));
            assertArrayEquals(
                    some, buffer(new ByteArrayInputStream(some), bytesMax).readAllBytes());
        }
        assertEquals(0, full.get());
    }

    @Test
    void aFullBufferTakesNothingMoreAndSaysSoOnce() throws IOException {
        ByteArrayInputStream input =
                new ByteArrayInputStream("0123456789".repeat(20_000).getBytes(StandardCharsets.US_ASCII));
        InputBuffer buffer = buffer(input, 100);
        Waiting.await().until(() -> full.get() == 1);
        assertEquals(100, buffer.available());
        assertEquals(200_000 - (64 << 10), input.available());
        assertEquals(200_000, buffer.readAllBytes().length);
        assertEquals(1, full.get());
    }

    @Test
    void aStopEndsBehindWhatWasTakenIn() throws IOException {
        PipedOutputStream front = new PipedOutputStream();
        InputBuffer buffer = buffer(new PipedInputStream(front), 1_000);
        front.write("1\n2".getBytes(StandardCharsets.US_ASCII));
        front.flush();
        Waiting.await().until(() -> buffer.available() == 3);
        assertEquals(1, buffer.lines());
        buffer.stop();
        assertArrayEquals(new byte[] {'1', '\n', '2'}, buffer.readNBytes(3));
        assertThrows(InputBuffer.Stopped.class, buffer::read);
    }
}
