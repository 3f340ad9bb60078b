package dev.tidemark.collect;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.event.ContentType;
import dev.tidemark.event.CopyHead;
import dev.tidemark.event.Event;
import dev.tidemark.event.chunk.Chunk;
import dev.tidemark.event.chunk.ChunkBuilder;
import dev.tidemark.event.id.EventId;
import dev.tidemark.event.id.Generation;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.read.ReadPage;
import dev.tidemark.support.Seed;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.json.JsonObject;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class CollectPropertyTest {
    private final Random random = new Random(Seed.value());

    private Position anyPosition() {
        return new Position(1 + random.nextInt(50), random.nextInt(3));
    }

    @Test
    void positionsBehaveLikeAMap() {
        List<Generation> sources = Stream.generate(
                        () -> random.nextBoolean() ? Generation.random(random) : Generation.adopted(random))
                .limit(300)
                .toList();
        Positions table = new Positions();
        Map<Generation, Position> expected = new HashMap<>();
        for (int step = 1; step < 30_000; step++) {
            Generation source = sources.get(random.nextInt(1 + step / 100));
            assertEquals(expected.getOrDefault(source, Position.ZERO), table.of(source));
            if (random.nextInt(3) == 0) {
                table.remove(source);
                expected.remove(source);
            } else {
                Position to = anyPosition();
                table.raise(source, to);
                expected.merge(source, to, Position::max);
            }
            assertEquals(expected.size(), table.size());
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1, 1_024, 3_000})
    void theNewestWholeCheckpointIsFound(int size) {
        Generation collection = Generation.random(random);
        Map<Generation, Position> expected = new HashMap<>();
        while (expected.size() < size) {
            expected.put(Generation.random(random), anyPosition());
        }
        Positions table = new Positions();
        expected.forEach(table::raise);
        Checkpoint whole = new Checkpoint(collection, anyPosition(), 9, table.copy());
        IntStream.range(0, 2_500).forEach(i -> table.raise(Generation.random(random), anyPosition()));
        Checkpoint.Search search = new Checkpoint.Search(collection);
        for (int lost = 0; lost < 3; lost++) {
            Checkpoint torn = new Checkpoint(collection, whole.through(), lost, table.copy());
            for (int part = torn.parts() - 1; part >= 0; part--) {
                search.take(part == lost ? new byte[3] : torn.part(part).payload());
            }
        }
        for (int part = whole.parts() - 1; part >= 0; part--) {
            assertFalse(search.isWhole);
            search.take(whole.part(part).payload());
        }
        assertTrue(search.isWhole);
        assertEquals(size, search.positions.size());
        expected.forEach((source, position) -> assertEquals(position, search.positions.of(source)));
    }

    @Test
    void eachCopyIsItsEventAndProvesItsCursor() {
        List<String> pieces = List.of("\"", "\\", "é", "😀", "\"cursor\":\"1", "/");
        List<String> payloads = List.of(
                "{\"cursor\":\"x\"}",
                "[\n1]",
                "[".repeat(499) + "]".repeat(499),
                "[".repeat(500) + "]".repeat(500),
                '"' + "x".repeat(3_000) + '"');
        for (int round = 0; round < 300; round++) {
            boolean isAdopted = random.nextInt(4) == 0;
            StreamId source = new StreamId(
                    new StreamName(random.ints(6, 0, pieces.size())
                            .mapToObj(pieces::get)
                            .collect(Collectors.joining())),
                    isAdopted ? Generation.adopted(random) : Generation.random(random));
            Position id = isAdopted
                    ? new Position(random.nextLong() >>> 1, random.nextLong() >>> 1)
                    : new Position(EventId.EPOCH_MS + 1 + random.nextInt(1 << 30), 7);
            String type = isAdopted || random.nextBoolean()
                    ? ContentType.JSON
                    : random.nextBoolean() ? "text/plain" : "image/png";
            int payload = random.nextInt(payloads.size());
            ChunkBuilder events = new ChunkBuilder(source.generation(), 0);
            events.add(new Event(
                    id,
                    id,
                    1,
                    Event.NO_TIME,
                    false,
                    type,
                    null,
                    payloads.get(payload).getBytes(StandardCharsets.UTF_8)));
            Chunk chunk = events.view();
            CopyFormat format = new CopyFormat(source);
            byte[] copy = format.of(
                            new ReadPage(List.of(chunk.slice()), List.of(), chunk.cursor(0), true, true, true),
                            Position.ZERO,
                            2_000)
                    .get(0)
                    .payload();
            JsonObject expected = new JsonObject(
                            new String(chunk.slab(), chunk.jsonStart(0), chunk.jsonLength(0), StandardCharsets.UTF_8))
                    .put("stream", source.name().value())
                    .put("generation", source.generation().toString());
            if (payload == 4 || (payload == 3 && type.equals(ContentType.JSON))) {
                expected.put("omitted", true).fieldNames().removeAll(List.of("data", "text", "base64"));
            }
            assertEquals(expected.getMap(), new JsonObject(Buffer.buffer(copy)).getMap());
            assertEquals(chunk.cursor(0), CopyHead.cursorOf(copy, 0, copy.length));
            byte[] notice = format.ofDeletion(Position.ZERO, id).payload();
            assertNull(CopyHead.cursorOf(notice, 0, notice.length));
        }
    }
}
