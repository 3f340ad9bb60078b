package dev.tidemark.http.exchange;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotSame;
import static org.junit.jupiter.api.Assertions.assertSame;

import dev.tidemark.http.json.JsonOut;
import io.netty.buffer.AbstractByteBufAllocator;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.buffer.UnpooledByteBufAllocator;
import java.nio.charset.StandardCharsets;
import org.junit.jupiter.api.Test;

/** The array that the answers of one event loop share. */
class ResponseBufferTest {
    private final ResponseBuffer answers = new ResponseBuffer();

    @Test
    void writtenBytesOutliveTheNextAnswer() {
        for (int length : new int[] {0, 1, ResponseBuffer.HEAP_COPY_BYTES_MAX + 1, ResponseBuffer.LENT_BYTES_MAX + 1}) {
            String text = "a".repeat(length);
            JsonOut piece = answers.lend(length).ascii(text);
            byte[] array = answers.detached(piece);
            ByteBuf forSocket = answers.detached(piece, UnpooledByteBufAllocator.DEFAULT);
            answers.lend(length).ascii("b".repeat(length));
            assertEquals(text, new String(array, 0, length, StandardCharsets.US_ASCII));
            assertEquals(text, forSocket.toString(StandardCharsets.US_ASCII));
            forSocket.release();
        }
    }

    @Test
    void aVeryLargePieceHasAnArrayOfItsOwnAndIsNotCopied() {
        JsonOut shared = answers.lend(1);
        assertSame(shared, answers.lend(ResponseBuffer.LENT_BYTES_MAX));
        JsonOut large = answers.lend(ResponseBuffer.LENT_BYTES_MAX + 1);
        assertNotSame(shared, large);
        assertSame(large.array(), answers.detached(large));
    }

    @Test
    void aPieceStaysOnTheHeapIfThereIsNoRoomOutside() {
        String text = "a".repeat(ResponseBuffer.HEAP_COPY_BYTES_MAX + 1);
        ByteBuf bytes = answers.detached(answers.lend(text.length()).ascii(text), new Exhausted());
        answers.lend(1).ascii("b");
        assertFalse(bytes.isDirect());
        assertEquals(text, bytes.toString(StandardCharsets.US_ASCII));
    }

    private static final class Exhausted extends AbstractByteBufAllocator {
        @Override
        protected ByteBuf newHeapBuffer(int initialCapacity, int maxCapacity) {
            return Unpooled.buffer(initialCapacity, maxCapacity);
        }

        @Override
        protected ByteBuf newDirectBuffer(int initialCapacity, int maxCapacity) {
            throw new OutOfMemoryError("no direct memory is left");
        }

        @Override
        public boolean isDirectBufferPooled() {
            return false;
        }
    }
}
