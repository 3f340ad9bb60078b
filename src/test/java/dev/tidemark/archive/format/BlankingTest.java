package dev.tidemark.archive.format;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import dev.tidemark.archive.ArchiveException;
import dev.tidemark.block.BlockWriter;
import dev.tidemark.event.Erasure;
import dev.tidemark.event.Event;
import dev.tidemark.event.EventExtras;
import dev.tidemark.event.Producer;
import dev.tidemark.event.id.EventId;
import dev.tidemark.event.id.Position;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.NavigableMap;
import java.util.Random;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

class BlankingTest {
    /** Empty payloads, short types and wild numbers, so that blanks outgrow their events as much as they can. */
    private static Event after(Position last, Random random) {
        Position id = new Position(last.ms() + 1 + random.nextInt(1 << 24), random.nextInt(1 << 22));
        byte[] payload = new byte[random.nextInt(50) == 0 ? random.nextInt(99) : 0];
        random.nextBytes(payload);
        return new Event(
                id,
                new Position(id.ms() + random.nextInt(1 << 26), random.nextInt(1 << 22)),
                1 + random.nextLong(1L << 48),
                random.nextBoolean() ? Event.NO_TIME : random.nextLong(1L << 45),
                random.nextBoolean(),
                "a/" + random.nextInt(2),
                random.nextInt(50) == 0
                        ? new EventExtras(new Producer("p", 1, random.nextInt(9)), null, List.of(), "s")
                        : null,
                payload);
    }

    private static List<?> facts(Event event) {
        return Arrays.asList(event.id(), event.entry(), event.ordinal(), event.time(), event.late(), event.extras());
    }

    @Test
    void aFullBlockKeepsAllButTheErasedPayloads() {
        for (int seed = 0; seed < 6; seed++) {
            Random random = new Random(seed);
            List<Event> events = new ArrayList<>();
            ExcerptCodec codec = new ExcerptCodec();
            try (BlockWriter writer = BlockWriter.borrow()) {
                for (Position last = new Position(EventId.EPOCH_MS, 0); events.size() < 6_000; ) {
                    Event next = after(last, random);
                    writer.add(random.nextInt(64), next);
                    events.add(next);
                    last = next.id();
                }
                Position end = events.get(events.size() - 1).id().next();
                Event large = new Event(end, end, 1, 0, false, "a/b", null, new byte[(256 << 10) - 200]);
                writer.add(0, large);
                events.add(large);
                codec.block(writer.finish());
            }
            int old = random.nextInt(1 << (2 * seed));
            NavigableMap<Position, Long> singles = new TreeMap<>();
            for (int i = old + 2; i < events.size() - 1; i += 2) {
                singles.put(events.get(i).id(), 1L);
            }
            Erasure erasure = new Erasure(
                    new Erasure.Horizon(events.get(old).id(), 0, Position.ZERO, 1), singles, new TreeMap<>(), 0, 1);
            byte[] bytes = Blanking.of(Arrays.copyOf(codec.bytes(), codec.length()), erasure);
            Excerpt blanked = new Excerpt();
            assertEquals(bytes.length, blanked.load(bytes, 0));
            List<Event> found = new ArrayList<>();
            blanked.eachPart(part -> found.add(part.event()));
            assertEquals(events.size(), found.size());
            for (int i = 0; i < events.size(); i++) {
                Event event = events.get(i);
                assertEquals(facts(event), facts(found.get(i)));
                assertEquals(
                        ByteBuffer.wrap(
                                i <= old || singles.containsKey(event.id())
                                        ? "{\"erased\":true}".getBytes(StandardCharsets.US_ASCII)
                                        : event.payload()),
                        ByteBuffer.wrap(found.get(i).payload()));
            }
            Excerpt original = new Excerpt();
            var unused = original.load(codec.bytes(), 0);
            assertThrows(
                    ArchiveException.class,
                    () -> new Blanking(erasure.with(events.get(old + 1).id(), 2)).compare(original, blanked));
        }
    }
}
