package dev.tidemark.event.chunk;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.event.Event;
import dev.tidemark.event.id.EventId;
import dev.tidemark.event.id.Generation;
import dev.tidemark.event.id.Position;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class PinnedTest {
    @Test
    void aCompactCopyHasTheSameEventsAndPinsLittleElse() {
        for (int seed = 0; seed < 100; seed++) {
            Random random = new Random(seed);
            ChunkBuilder builder = new ChunkBuilder(new Generation(1), 0);
            for (int i = 0; i < 100; i++) {
                Position id = new Position(EventId.EPOCH_MS + 1 + i, 0);
                byte[] payload = ("[" + i + (random.nextBoolean() ? "\n" : "") + " ".repeat(random.nextInt(4_000))
                                + "]")
                        .getBytes(StandardCharsets.UTF_8);
                String type =
                        List.of("application/json", "text/plain", "image/png").get(random.nextInt(3));
                builder.add(
                        random.nextInt(3), new Event(id, id.next(), i, i, random.nextBoolean(), type, null, payload));
            }
            Chunk page = builder.view();
            List<Slice> some = IntStream.range(0, 5)
                    .mapToObj(i -> new Slice(page, 20 * i, 20 * i + 1 + random.nextInt(3)))
                    .toList();
            List<Slice> copy = Pinned.compact(some);
            assertEquals(page.heapBytes(), Pinned.bytes(some));
            assertTrue(Pinned.bytes(copy) < 2 * Slice.jsonBytes(some) + 2_000, "seed " + seed);
            assertEquals(described(some), described(copy), "seed " + seed);
            assertSame(copy, Pinned.compact(copy));
        }
    }

    private static List<?> described(List<Slice> slices) {
        return slices.stream()
                .map(slice -> IntStream.range(slice.from(), slice.to())
                        .mapToObj(i -> described(slice.chunk(), i))
                        .toList())
                .toList();
    }

    private static List<?> described(Chunk chunk, int i) {
        return List.of(
                chunk.position(i),
                chunk.entry(i),
                chunk.stripe(i),
                chunk.ordinal(i),
                chunk.time(i),
                chunk.type(i),
                chunk.late(i),
                chunk.hasLineBreaks(i),
                Arrays.toString(chunk.payload(i)),
                new String(chunk.slab(), chunk.jsonStart(i), chunk.jsonLength(i), StandardCharsets.UTF_8));
    }
}
