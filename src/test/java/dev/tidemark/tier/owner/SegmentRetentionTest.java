package dev.tidemark.tier.owner;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.tidemark.archive.CopiedPages;
import dev.tidemark.archive.Sample;
import dev.tidemark.event.FakeClock;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.event.settings.Setting;
import dev.tidemark.event.settings.StreamSettings;
import dev.tidemark.tier.MemoryStore;
import dev.tidemark.tier.ObjectStore;
import dev.tidemark.tier.StreamObjects;
import dev.tidemark.tier.segment.SegmentChain;
import java.util.EnumMap;
import java.util.Map;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A stream has ten segments of 100 bytes, one for each of the last ten days at noon. It is now noon of day 10. */
class SegmentRetentionTest {

    private static final long DAY_MS = 86_400_000;
    private static final long FIRST_MS = 20_500 * DAY_MS + DAY_MS / 2;

    private final FakeClock clock = new FakeClock(day(10).ms());

    private static Position day(int number) {
        return number < 0 ? Position.ZERO : new Position(FIRST_MS + number * DAY_MS, 0);
    }

    private static TierIndex.Copied segments(IntFunction<Position> ends) {
        return new TierIndex.Copied(
                new SegmentChain(
                        IntStream.range(0, 10)
                                .mapToObj(n -> new SegmentChain.Part(
                                        new ObjectStore.Stored("segment-" + n, 100),
                                        new StreamObjects.Range(
                                                n == 0 ? Position.ZERO : ends.apply(n - 1), ends.apply(n), 0)))
                                .toList(),
                        Position.ZERO),
                null);
    }

    private int expired(
            StreamName name,
            Map<Setting, Object> limits,
            TierIndex.Copied copy,
            int localBegin,
            int prunable,
            int cut,
            int erased) {
        var source = new TierUpload.Source(
                new StreamId(name, Sample.GENERATION),
                StreamSettings.DEFAULT.with(limits),
                () -> null,
                0,
                day(cut),
                Position.ZERO,
                day(prunable),
                day(erased),
                TierUpload.Spare.NONE);
        return new SegmentRetention(new MemoryStore(), clock).expired(source, copy, day(localBegin), Position.ZERO);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            # days | bytes | gone from the disk through | prunable through | cut | erased | removed
                   |       | 9  | 9 | -1 | -1 | 0
            5      |       | 9  | 9 | -1 | -1 | 5
            1      |       | 9  | 9 | -1 | -1 | 9
            20     |       | 9  | 9 | -1 | -1 | 0
            5      |       | 2  | 9 | -1 | -1 | 3
            5      |       | -1 | 9 | -1 | -1 | 0
            5      |       | 9  | 1 | -1 | -1 | 2
                   | 1000  | 9  | 9 | -1 | -1 | 0
                   | 999   | 9  | 9 | -1 | -1 | 1
                   | 500   | 9  | 9 | -1 | -1 | 5
                   | 550   | 9  | 9 | -1 | -1 | 5
                   | 590   | 9  | 9 | -1 | -1 | 4
                   |       | 9  | 9 | 3  | -1 | 4
                   |       | 9  | 9 | -1 | 3  | 4
                   |       | 1  | 9 | -1 | 3  | 2
                   |       | 9  | 9 | 9  | 9  | 9
            """)
    void onlyWhatALimitRemovesAndNothingNeedsIsRemoved(
            Long days, Long bytes, int localBegin, int prunable, int cut, int erased, int removed) {
        Map<Setting, Object> limits = new EnumMap<>(Setting.class);
        if (days != null) {
            limits.put(Setting.ARCHIVE_MAX_AGE, days * DAY_MS);
        }
        if (bytes != null) {
            limits.put(Setting.ARCHIVE_MAX_BYTES, bytes);
        }
        assertEquals(
                removed,
                expired(
                        new StreamName("s"),
                        limits,
                        segments(SegmentRetentionTest::day),
                        localBegin,
                        prunable,
                        cut,
                        erased));
    }

    @Test
    void theSegmentsOfTheNewestDayStay() {
        TierIndex.Copied copy = segments(n -> n < 4 ? day(n) : new Position(day(4).ms() + n * 600_000L, 0));
        assertEquals(4, expired(new StreamName("s"), Map.of(Setting.ARCHIVE_MAX_AGE, DAY_MS), copy, 9, 9, -1, -1));
    }

    @Test
    void aJournalFollowsItsCutAlone() {
        StreamName journal = new StreamName("s").journal();
        assertEquals(
                0,
                expired(
                        journal,
                        Map.of(Setting.ARCHIVE_MAX_AGE, DAY_MS),
                        segments(SegmentRetentionTest::day),
                        9,
                        9,
                        -1,
                        -1));
        assertEquals(3, expired(journal, Map.of(), segments(SegmentRetentionTest::day), -1, -1, 2, -1));
    }

    @Test
    void theSegmentsThatAStartNeedsForItsWindowStay() {
        TierIndex.Copied copy = segments(n -> n < 9
                ? new Position(day(0).ms() + DAY_MS / 2 - (9 - n) * 600_000L, 0)
                : new Position(day(0).ms() + DAY_MS / 2, 0));
        assertEquals(9, expired(new StreamName("s"), Map.of(), copy, 9, 9, -1, 9));
        assertEquals(6, expired(new StreamName("s"), Map.of(Setting.ACCEPTANCE_WINDOW, 1_800_000L), copy, 9, 9, -1, 9));
    }

    /** Segments of one hour go together with their file. Of a longer file, each goes as the limit demands. */
    @ParameterizedTest
    @CsvSource({"hourly, 5", "daily, 1"})
    void aSizeLimitRemovesAnHoursSegmentsTogether(String roll, int removed) {
        TierIndex.Copied copy = segments(n -> new Position(day(n / 5).ms() + 1 + n, 0));
        copy = new TierIndex.Copied(copy.segments(), new CopiedPages.Start(Position.ZERO, 0, day(0)));
        assertEquals(
                removed,
                expired(
                        new StreamName("s"),
                        Map.of(Setting.ARCHIVE_MAX_BYTES, 999L, Setting.ROLL, roll),
                        copy,
                        9,
                        9,
                        -1,
                        -1));
    }

    @Test
    void nothingIsRemovedWhileTheClockCannotBeTrusted() {
        Map<Setting, Object> limits = Map.of(Setting.ARCHIVE_MAX_AGE, 5 * DAY_MS);
        TierIndex.Copied copy = segments(SegmentRetentionTest::day);
        assertEquals(5, expired(new StreamName("s"), limits, copy, 9, 9, -1, -1));

        clock.trouble = "the clock has jumped";
        assertEquals(0, expired(new StreamName("s"), limits, copy, 9, 9, -1, -1));
    }
}
