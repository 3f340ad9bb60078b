package dev.tidemark.http.durable;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.event.id.Cursor;
import dev.tidemark.event.id.EventId;
import dev.tidemark.event.id.Gap;
import dev.tidemark.event.id.Generation;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.Problem;
import dev.tidemark.http.json.JsonOut;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;
import java.util.Random;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Seeded properties of offsets and of data events. */
class ProtocolTextsTest {
    private static final int SEEDS = 2_000;

    private static Position position(Random random) {
        return new Position(EventId.EPOCH_MS + 1 + random.nextInt(50), random.nextInt(50));
    }

    @Test
    void offsetsComeBackAndSortAsTheirPositions() {
        for (int seed = 0; seed < SEEDS; seed++) {
            Random random = new Random(seed);
            Generation generation = Generation.random(random);
            List<Position> three = Stream.generate(() -> position(random))
                    .distinct()
                    .limit(3)
                    .sorted()
                    .toList();
            Offset plain = Offset.at(generation, three.get(0));
            Gap gap = new Gap(three.get(0), three.get(1), Gap.Reason.LOST);
            Offset passing =
                    Offset.parse(Offset.passing(generation, Position.ZERO, gap).toString());

            assertEquals(plain, Offset.parse(plain.toString()), "seed " + seed);
            assertTrue(passing.passes(gap) && !plain.passes(gap), "seed " + seed);
            assertFalse(passing.passes(new Gap(three.get(0), three.get(2), Gap.Reason.LOST)), "seed " + seed);
            assertEquals(Offset.at(generation, three.get(2)), passing.movedTo(three.get(2)), "seed " + seed);
            List<String> texts = Stream.of(plain, passing, plain.movedTo(three.get(1)))
                    .map(Offset::toString)
                    .toList();
            assertEquals(texts, texts.stream().distinct().sorted().toList(), "seed " + seed);

            String cut =
                    passing.toString().substring(0, passing.toString().length() - 1 - random.nextInt(Cursor.LENGTH));
            assertThrows(Problem.class, () -> Offset.parse(cut), cut);
        }
    }

    /** Reads one event as the HTML standard does. */
    private static String read(byte[] bytes, boolean isText, Random cuts) {
        JsonOut out = new JsonOut(16);
        DataEventWriter event = new DataEventWriter(isText, out);
        for (int at = 0; at < bytes.length; ) {
            int length = cuts.nextInt(bytes.length - at + 1);
            event.add(Arrays.copyOfRange(bytes, at, bytes.length), length, out);
            at += length;
        }
        event.end("7", out);
        List<String> lines = List.of(out.toString().split("\r\n|\r|\n", -1));
        assertEquals("event: data", lines.get(0));
        assertEquals(List.of("id:7", "", ""), lines.subList(lines.size() - 3, lines.size()));
        List<String> data = lines.subList(1, lines.size() - 3);
        assertTrue(data.stream().allMatch(line -> line.startsWith("data:")), data::toString);
        return data.stream().map(line -> line.replaceFirst("^data: ?", "")).collect(Collectors.joining("\n"));
    }

    @Test
    void noDataLeavesItsEvent() {
        List<String> pieces = List.of("\n", "\r", "\r\n", " ", "é", "😀", "data:", "event: control", ":", "x");
        for (int seed = 0; seed < SEEDS; seed++) {
            Random random = new Random(seed);
            String text = random.ints(random.nextInt(12), 0, pieces.size())
                    .mapToObj(pieces::get)
                    .collect(Collectors.joining());
            byte[] bytes = new byte[random.nextInt(200)];
            random.nextBytes(bytes);

            assertEquals(
                    text.replaceAll("\r\n?", "\n"),
                    read(text.getBytes(StandardCharsets.UTF_8), true, random),
                    "seed " + seed);
            assertArrayEquals(bytes, Base64.getDecoder().decode(read(bytes, false, random)), "seed " + seed);
        }
    }
}
