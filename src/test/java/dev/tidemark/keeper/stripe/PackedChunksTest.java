package dev.tidemark.keeper.stripe;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.archive.Sample;
import dev.tidemark.block.Block;
import dev.tidemark.event.ContentType;
import dev.tidemark.event.Event;
import dev.tidemark.event.chunk.Chunk;
import dev.tidemark.event.chunk.ChunkBuilder;
import dev.tidemark.livelog.NewEntries;
import dev.tidemark.support.Seed;
import io.vertx.core.json.JsonObject;
import java.nio.charset.StandardCharsets;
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

    @Test
    void aBatchTakesLittleMoreThanItsBlock() {
        List<Event> events = IntStream.range(1, 1_001)
                .mapToObj(i -> new Event(
                        Sample.at(5, i),
                        Sample.at(5, i),
                        70 + i,
                        Event.NO_TIME,
                        false,
                        ContentType.JSON,
                        null,
                        ("{\"n\":" + i + ",\"text\":\"the same words\"}").getBytes(StandardCharsets.UTF_8)))
                .toList();
        Block pack = NewEntries.packed(0, events, 0, Integer.MAX_VALUE).packs().get(0);
        Chunk packed = new PackedChunks().chunk(Sample.GENERATION, pack, events);
        assertTrue(packed.heapBytes() < pack.bytes().length + 10L * events.size());
        for (int i = 0; i < events.size(); i++) {
            assertEquals(events.get(i).id(), packed.position(i));
            assertEquals(events.get(i).ordinal(), packed.ordinal(i));
            assertArrayEquals(events.get(i).payload(), packed.payload(i));
            JsonObject json = new JsonObject(
                    new String(packed.slab(), packed.jsonStart(i), packed.jsonLength(i), StandardCharsets.UTF_8));
            assertEquals(i + 1, json.getJsonObject("data").getInteger("n"));
        }
    }
}
