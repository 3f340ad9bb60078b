package dev.tidemark.http.exchange;

import dev.tidemark.http.json.JsonOut;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.Unpooled;
import java.util.Arrays;

/**
 * The array in which the answers of one event loop are built, one after the other. A new array for each answer would have to be zeroed
 * and collected. The content is copied when it is written, so the array is lent for one step of the loop only.
 */
public final class AnswerBuffer {
    /** Largest piece that is built here. The array never shrinks. */
    static final int LENT_BYTES_MAX = 320 << 10;
    /** Largest piece that is copied on the heap. For so few bytes, a copy outside the heap costs more than it saves. */
    static final int HEAP_COPY_BYTES_MAX = 8 << 10;

    private final JsonOut reused = new JsonOut(HEAP_COPY_BYTES_MAX);

    /** An empty buffer for about so many bytes. */
    JsonOut lend(long bytes) {
        if (bytes > LENT_BYTES_MAX) {
            return new JsonOut(Math.toIntExact(bytes));
        }
        reused.clear();
        return reused;
    }

    /** An array that begins with the bytes of a piece, and that later answers don't change. */
    byte[] lasting(JsonOut piece) {
        return piece == reused ? Arrays.copyOf(piece.array(), piece.length()) : piece.array();
    }

    /** The same bytes for a socket. A large copy lies in pooled memory outside the heap, and the caller must release it. */
    ByteBuf lasting(JsonOut piece, ByteBufAllocator allocator) {
        if (piece == reused && piece.length() > HEAP_COPY_BYTES_MAX) {
            try {
                return allocator.directBuffer(piece.length()).writeBytes(piece.array(), 0, piece.length());
            } catch (OutOfMemoryError full) {
                // Intake decides what becomes of output for which there is no room.
            }
        }
        return Unpooled.wrappedBuffer(lasting(piece), 0, piece.length());
    }
}
