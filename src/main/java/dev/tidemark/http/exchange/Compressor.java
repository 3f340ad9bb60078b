package dev.tidemark.http.exchange;

import io.vertx.core.buffer.Buffer;
import java.util.Locale;
import java.util.zip.Deflater;
import org.jspecify.annotations.Nullable;

/**
 * Compresses for all responses of one event loop. Each slice is compressed by itself, so a response that waits for a slow client holds no dictionary, and one
 * that is broken off leaves nothing to free.
 */
public final class Compressor {
    /** Largest response that isn't compressed. Up to this size, compression costs more time than it saves. */
    static final int PLAIN_BYTES_MAX = 8 << 10;
    /** Bytes that are compressed in one task of the event loop, which takes about a millisecond. */
    static final int SLICE_BYTES = 64 << 10;
    /** Most bytes that may wait for compression. Above this, new responses aren't compressed. */
    private static final long WAITING_BYTES_MAX = 8 << 20;

    private final Deflater deflater = new Deflater(Deflater.BEST_SPEED, true);
    private final byte[] scratch = new byte[16 << 10];

    /** Bytes of all responses that wait for compression. */
    long waitingBytes;

    boolean hasRoom() {
        return waitingBytes <= WAITING_BYTES_MAX;
    }

    /** Compresses bytes into deflate blocks that end at a byte boundary, so that further blocks can follow. */
    Buffer deflate(byte[] bytes, int from, int length) {
        deflater.setInput(bytes, from, length);
        Buffer blocks = Buffer.buffer(length / 4);
        int written;
        do {
            written = deflater.deflate(scratch, 0, scratch.length, Deflater.SYNC_FLUSH);
            blocks.appendBytes(scratch, 0, written);
        } while (written == scratch.length);
        deflater.reset();
        return blocks;
    }

    /** True if the value of an {@code Accept-Encoding} header allows gzip, and doesn't prefer {@code identity}. */
    static boolean isWanted(@Nullable String header) {
        if (header == null) {
            return false;
        }
        double gzip = -1;
        double identity = 0;
        double any = 0;
        for (String coding : header.split(",", -1)) {
            switch (coding.split(";", 2)[0].trim().toLowerCase(Locale.ROOT)) {
                case "gzip", "x-gzip" -> gzip = Accept.quality(coding);
                case "identity" -> identity = Accept.quality(coding);
                case "*" -> any = Accept.quality(coding);
                default -> {}
            }
        }
        double quality = gzip < 0 ? any : gzip;
        return quality > 0 && quality >= identity;
    }
}
