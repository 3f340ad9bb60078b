package dev.tidemark.server.health;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.List;
import org.junit.jupiter.api.Test;

class DirectMemoryTest {
    @Test
    void aJvmWithoutHotSpotsOptionsGetsTheSizeOfItsHeap() {
        long heap = Runtime.getRuntime().maxMemory();
        assertEquals(heap, DirectMemory.bytesMax(() -> null));
        for (RuntimeException refusal : List.of(new IllegalArgumentException(), new UnsupportedOperationException())) {
            assertEquals(heap, DirectMemory.bytesMax(() -> {
                throw refusal;
            }));
        }
    }
}
