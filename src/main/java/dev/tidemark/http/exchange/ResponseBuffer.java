package dev.tidemark.http.exchange;

import dev.tidemark.http.json.JsonOut;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.Unpooled;
import java.util.Arrays;

/**
 * The array in which the responses of one event loop are built, one after the other. A new array for each response would have to be zeroed and collected. The
 * content is copied when it is written, so a response borrows the array for only one step of the loop.
 */
public final class ResponseBuffer {
    /** Largest piece that is built here. The array never shrinks. */
    static final int LENT_BYTES_MAX = 320 << 10;
    /** Largest piece that is copied on the heap. For so few bytes, a copy outside the heap costs more than it saves. */
    static final int HEAP_COPY_BYTES_MAX = 8 << 10;

    private final JsonOut reused = new JsonOut(HEAP_COPY_BYTES_MAX);

    /** Returns an empty buffer for about this many bytes. */
    JsonOut lend(long bytes) {
        if (bytes > LENT_BYTES_MAX) {
            return new JsonOut(Math.toIntExact(bytes));
        }
        reused.clear();
        return reused;
    }

    /** Returns an array that begins with the bytes of a piece, and that later responses don't change. */
    byte[] detached(JsonOut piece) {
        return piece == reused ? Arrays.copyOf(piece.array(), piece.length()) : piece.array();
    }

    /** Returns a piece's bytes for a socket, safe from later responses. A large copy is in pooled memory outside the heap, and the caller must release it. */
    ByteBuf detached(JsonOut piece, ByteBufAllocator allocator) {
        if (piece == reused && piece.length() > HEAP_COPY_BYTES_MAX) {
            try {
                return allocator.directBuffer(piece.length()).writeBytes(piece.array(), 0, piece.length());
            } catch (OutOfMemoryError full) {
                // Fall back to the heap. BackPressure handles output for which there is no room.
            }
        }
        return Unpooled.wrappedBuffer(detached(piece), 0, piece.length());
    }
}
