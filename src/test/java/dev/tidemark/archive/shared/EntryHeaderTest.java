package dev.tidemark.archive.shared;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;

import dev.tidemark.archive.StripeCount;
import dev.tidemark.catalog.StoredLoss;
import dev.tidemark.catalog.StreamRecord;
import dev.tidemark.event.Erasure;
import dev.tidemark.event.Seeds;
import dev.tidemark.event.id.Generation;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.event.settings.Adoption;
import dev.tidemark.event.settings.Setting;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

/** The codec of the shared queue's entries, with random values from seeds. */
class EntryHeaderTest {
    private static long number(Random random) {
        return random.nextLong() >>> (1 + random.nextInt(63));
    }

    private static Position position(Random random) {
        return new Position(number(random), number(random));
    }

    private static String text(Random random) {
        return random.ints(1 + random.nextInt(40), 0, 4)
                .mapToObj(List.of("a", "/x", "\u00e4", "\ud83c\udf0a")::get)
                .collect(Collectors.joining());
    }

    private static Summary summary(Random random) {
        boolean hasPieces = random.nextBoolean();
        Base base = !hasPieces || random.nextBoolean()
                ? null
                : new Base(
                        position(random),
                        count(random, number(random)),
                        random.nextBoolean(),
                        new Base.Size(number(random), position(random), position(random)));
        Position first = position(random);
        Position last = position(random).next();
        boolean hasProducers = random.nextBoolean();
        return new Summary(
                new Summary.Parts(
                        number(random),
                        random.nextInt(1 << 20),
                        hasPieces ? number(random) : 0,
                        hasPieces ? 1 + number(random) / 2 : 0,
                        hasPieces ? random.nextInt(1 << 20) : 0),
                new Summary.End(
                        random.nextInt(65),
                        random.nextInt(1 << 20) - 1,
                        random.nextInt(1 << 20) - 1,
                        first,
                        last,
                        count(random, base == null ? 0 : base.count().uncounted()),
                        !hasProducers ? Position.ZERO : hasPieces ? position(random) : first,
                        !hasProducers ? Position.ZERO : hasPieces ? position(random) : last,
                        random.nextBoolean() ? null : text(random)),
                base,
                position(random),
                number(random));
    }

    private static StripeCount count(Random random, long uncounted) {
        return new StripeCount(number(random), uncounted, number(random), number(random), number(random));
    }

    private static StreamRecord record(Random random) {
        boolean adopted = random.nextBoolean();
        return new StreamRecord(
                new StreamId(
                        new StreamName(text(random)), adopted ? Generation.adopted(random) : Generation.random(random)),
                Map.of(Setting.STRIPES, 1L, Setting.LIVE_MAX_EVENTS, 1L + random.nextInt(1_000)),
                number(random),
                false,
                adopted ? new Adoption("source", text(random), false, true, List.of(text(random)), 0) : null,
                random.nextInt(3),
                adopted ? new StreamRecord.KeyEnds(number(random), position(random)) : null,
                null,
                random.nextBoolean() ? null : new StreamRecord.Life(number(random), number(random), number(random)),
                number(random),
                0,
                adopted
                        ? List.of()
                        : List.of(new StoredLoss(0, Position.ZERO, new Position(random.nextInt(9), 1), 1, true)),
                random.nextBoolean()
                        ? Erasure.NONE
                        : Erasure.NONE
                                .raised(
                                        new Position(random.nextInt(99), 1),
                                        random.nextInt(99),
                                        new Position(100, 0),
                                        7)
                                .with(new Position(100, random.nextInt(99)), random.nextInt(99)),
                false,
                null);
    }

    @Test
    void anEntryGivesBackWhatItGotAndNoPartOfItsHeadIsTakenForOne() {
        for (int seed = 0; seed < 500; seed++) {
            Random random = Seeds.random(seed);
            StreamRecord record = record(random);
            Summary summary = summary(random);
            String note = text(random);
            byte[] excerpts = new byte[random.nextInt(100)];
            random.nextBytes(excerpts);
            byte[] entry =
                    EntryHeader.of(record).with(summary).withKeyState(note).entry(excerpts);

            ByteBuffer from = ByteBuffer.wrap(entry);
            EntryHeader read = EntryHeader.read(from);
            assertEquals(
                    List.of(record, summary, note),
                    List.of(new Rows().record(read), Summary.decode(read.summary()), read.keyState()),
                    "seed " + seed);
            assertArrayEquals(excerpts, SharedLog.rest(from), "seed " + seed);
            assertNull(
                    EntryHeader.read(ByteBuffer.wrap(entry, 0, random.nextInt(entry.length - excerpts.length))),
                    "seed " + seed);
        }
    }
}
