package dev.tidemark.group.journal;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.event.id.Gap;
import dev.tidemark.event.id.Generation;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.settings.Units;
import dev.tidemark.group.GroupSettings;
import dev.tidemark.group.State;
import dev.tidemark.group.Tally;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class JournalCodecTest {

    private static final int SEEDS = Integer.getInteger("tidemark.seeds", 500);

    private static Position position(Random random) {
        long[] parts = {
            0, 1, 1_718_000_000_123L, random.nextLong(Position.PLAIN_MAX), Position.PLAIN_MAX, Long.MAX_VALUE
        };
        return new Position(parts[random.nextInt(parts.length)], parts[random.nextInt(parts.length)]);
    }

    private static List<Position> ids(Random random) {
        List<Position> ids = new ArrayList<>();
        for (int i = random.nextInt(12); i > 0; i--) {
            ids.add(
                    ids.isEmpty() || random.nextBoolean()
                            ? position(random)
                            : ids.get(ids.size() - 1).next());
        }
        return ids;
    }

    private static String text(Random random) {
        return List.of("a", "w \"1\"", "größe/\uD83D\uDE00", "\\", "+ -").get(random.nextInt(5));
    }

    private static GroupSettings settings(Random random) {
        int order = random.nextInt(3);
        return new GroupSettings(
                random.nextBoolean() ? Units.NONE : 1 + random.nextInt(100_000),
                random.nextBoolean() ? Units.NONE : 1 + random.nextInt(100),
                1 + random.nextInt(100_000),
                order == 0,
                random.nextBoolean() ? null : "@.a == \"b\"",
                random.nextBoolean(),
                order == 1 ? "@['a b'][0]" : null,
                order == 1 ? random.nextInt(3) * 50_000 : 0,
                random.nextInt(3) * 90_001L,
                null,
                order == 2);
    }

    private static Change hold(Random random) {
        List<Position> ids = ids(random);
        return new Change.SetState(
                new DeliveryState(
                        text(random),
                        State.values()[random.nextInt(State.values().length)],
                        random.nextLong(),
                        random.nextLong(),
                        random.nextLong(),
                        random.nextLong(),
                        text(random),
                        random.nextBoolean() ? "" : text(random)),
                ids,
                random.longs(random.nextBoolean() ? 0 : ids.size()).boxed().toList(),
                random.longs(random.nextBoolean() ? 0 : ids.size()).boxed().toList());
    }

    private static Change change(Random random) {
        return switch (random.nextInt(9)) {
            case 0 -> new Change.Define(settings(random));
            case 1 -> new Change.Drop();
            case 2 ->
                new Change.SetPosition(
                        random.nextBoolean() ? null : position(random),
                        position(random),
                        random.nextLong(),
                        random.nextBoolean());
            case 3 -> new Change.Count(new Tally(random.nextLong(), random.nextInt(), 0, random.nextLong()));
            case 4 -> hold(random);
            case 5 -> new Change.Forget(ids(random));
            case 6 -> new Change.Join(text(random));
            case 7 ->
                new Change.SetKnownGaps(ids(random).stream()
                        .map(to -> new KnownGap(
                                to,
                                Gap.Reason.values()[random.nextInt(Gap.Reason.values().length)],
                                random.nextInt(9) - 1))
                        .toList());
            default -> new Change.Leave(text(random));
        };
    }

    private static JournalRecord record(Random random) {
        return new JournalRecord(
                text(random),
                Stream.generate(() -> change(random)).limit(random.nextInt(6)).toList(),
                random.nextBoolean()
                        ? null
                        : new JournalRecord.Part(
                                random.nextInt(9),
                                9,
                                random.nextLong(),
                                new Generation(random.nextLong() | 1),
                                position(random)));
    }

    @Test
    void aRecordIsReadAsItWasWritten() {
        for (int seed = 0; seed < SEEDS; seed++) {
            JournalRecord record = record(new Random(seed));
            assertEquals(record, JournalCodec.readOrNull(JournalCodec.write(record)), "seed " + seed);
        }
    }

    @Test
    void damagedBytesAreARecordOrNone() {
        int refused = 0;
        for (int seed = 0; seed < 10 * SEEDS; seed++) {
            Random random = new Random(seed);
            byte[] bytes = JournalCodec.write(record(random));
            bytes[random.nextInt(bytes.length)] = (byte) "0-+9[]{},\" n".charAt(random.nextInt(12));
            JournalRecord read = JournalCodec.readOrNull(bytes);
            refused += read == null ? 1 : 0;
            if (read != null) {
                assertEquals(read, JournalCodec.readOrNull(JournalCodec.write(read)), "seed " + seed);
            }
        }
        assertTrue(refused > SEEDS);
    }

    @Test
    void theFormatIsTheDocumentedOne() {
        String text = """
                {"group":"mail","changes":[["hold","1718000000123-4+2 1718000000124-0","a","held",1,5,0,7,""],\
                ["place","0-0","1718000000124-0",4,false]]}""";
        JournalRecord record = JournalCodec.readOrNull(text.getBytes(StandardCharsets.UTF_8));
        assertEquals(
                "[1718000000123-4, 1718000000123-5, 1718000000123-6, 1718000000124-0]",
                ((Change.SetState) record.changes().get(0)).ids().toString());
        assertEquals(text, new String(JournalCodec.write(record), StandardCharsets.UTF_8));
    }

    @Test
    void aRunOfIdsHasALimit() {
        String text = "{\"group\":\"g\",\"changes\":[[\"forget\",\"1-0+2000000000\"]]}";
        assertNull(JournalCodec.readOrNull(text.getBytes(StandardCharsets.UTF_8)));
    }
}
