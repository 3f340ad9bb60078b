package dev.tidemark.keeper.stripe;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.tidemark.archive.Sample;
import dev.tidemark.block.Block;
import dev.tidemark.event.Event;
import dev.tidemark.event.chunk.Chunk;
import dev.tidemark.event.chunk.ChunkBuilder;
import dev.tidemark.livelog.NewEntries;
import dev.tidemark.support.Seed;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class PackedChunksTest {
    @Test
    void aPackedChunkHasTheBytesOfAPlainOne() {
        Random random = new Random(Seed.value());
        PackedChunks chunks = new PackedChunks();
        Map<Chunk, Chunk> plainOf = new LinkedHashMap<>();
        for (int round = 0; round < 50; round++) {
            List<Event> events = IntStream.range(1, 3 + random.nextInt(60))
                    .mapToObj(i -> Sample.random(Sample.at(i, 0), i, random))
                    .toList();
            ChunkBuilder plain = new ChunkBuilder(Sample.GENERATION, 0);
            events.forEach(plain::add);
            Block pack =
                    NewEntries.packed(0, events, 0, Integer.MAX_VALUE).packs().get(0);
            plainOf.put(chunks.chunk(Sample.GENERATION, pack, events), plain.seal());
        }
        plainOf.forEach((packed, plain) -> {
            assertArrayEquals(
                    Arrays.copyOf(plain.slab(), plain.slabLength()), Arrays.copyOf(packed.slab(), packed.slabLength()));
            for (int i = 0; i < plain.count(); i++) {
                assertArrayEquals(plain.payload(i), packed.payload(i));
                assertEquals(plain.cursor(i), packed.cursor(i));
            }
        });
    }
}
