package dev.tidemark.archive.shared;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.archive.shared.QueueScene.Device;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Deletions share as few compactions as the promised time of erasure allows. The clock is simulated. */
class CompactionPaceTest {
    private static final long MINUTE_MS = 60_000;
    private static final long HOUR_MS = 60 * MINUTE_MS;
    private static final long DAY_MS = 24 * HOUR_MS;
    private static final int DELETIONS = 1_000;
    private static final long BEAT_MS = DAY_MS / DELETIONS / 4;

    private record Deletion(long entry, long atMs) {}

    private QueueScene scene;
    private final Deque<Device> streams = new ArrayDeque<>();
    private final Deque<Deletion> unerased = new ArrayDeque<>();
    /** The end of the queue at each beat. */
    private final TreeMap<Long, Long> ends = new TreeMap<>();

    /** Unlike the scene's clock, this time is never set back. */
    private long elapsedMs;

    private long uploadMs;
    private long slowestMs;
    private int compactions;

    private void begin(boolean isAuto, long eraseWithinMs, int count) {
        scene = new QueueScene(
                new Medium.InMemory(),
                new Race(),
                new QueueOptions(64 << 10, isAuto, eraseWithinMs, 16 << 20, name -> true));
        streams.addAll(scene.create(count));
        scene.foldAll(20);
        ends.put(Long.MIN_VALUE, 0L);
    }

    private void delete() {
        streams.remove().delete();
        unerased.add(new Deletion(scene.queue.log().end(), elapsedMs));
    }

    private void run(long ms) {
        SharedLog log = scene.queue.log();
        for (long endMs = elapsedMs + ms; elapsedMs < endMs; ) {
            elapsedMs += BEAT_MS;
            scene.nowMs += BEAT_MS;
            long pruned = log.pruned();
            long uploaded = ends.floorEntry(elapsedMs - uploadMs).getValue();
            for (boolean more = true; more; ) {
                more = scene.queue.upkeep().tend(folder -> SharedLog.at(0), SharedLog.at(uploaded), Long.MAX_VALUE);
            }
            ends.put(elapsedMs, log.end());
            compactions += log.pruned() > pruned ? 1 : 0;
            while (!unerased.isEmpty() && unerased.peek().entry <= log.pruned()) {
                slowestMs = Math.max(slowestMs, elapsedMs - unerased.remove().atMs);
            }
        }
    }

    private void assertErasedWithin(long ms) {
        run(ms);
        assertEquals(List.of(), List.copyOf(unerased));
        assertTrue(slowestMs <= ms, "an erasure took " + slowestMs + " ms");
    }

    private long entriesWritten() {
        return scene.queue.log().entries().count().of(0).events();
    }

    @ParameterizedTest
    @CsvSource({
        // True for auto, hours of erase_within, minutes of an upload; the promised hours, and the most compactions a
        // day.
        "true, 48, 0, 1, 30",
        "true, 48, 2, 1, 35",
        "true, 48, 20, 1, 96",
        "false, 48, 2, 48, 2",
        "false, 24, 2, 24, 4"
    })
    void theDeletionsOfADayShareFewCompactionsAndAreErasedInTime(
            boolean isAuto, int eraseWithinHours, int uploadMinutes, int promisedHours, int compactionsMax) {
        int count = 20;
        begin(isAuto, eraseWithinHours * HOUR_MS, count);
        uploadMs = uploadMinutes * MINUTE_MS;
        long before = entriesWritten();
        for (int i = 0; i < DELETIONS; i++) {
            streams.addAll(scene.create(1));
            delete();
            run(DAY_MS / DELETIONS);
        }
        assertTrue(compactions <= compactionsMax, compactions + " compactions");
        // A creation writes one entry and a deletion two. A compaction writes one for each stream, and a mark.
        assertTrue(entriesWritten() - before <= 3L * DELETIONS + compactionsMax * (count + 1L));
        assertErasedWithin(promisedHours * HOUR_MS);
        scene.check();
    }

    @ParameterizedTest
    @ValueSource(ints = {20, 40, 80, 600})
    void aClockThatIsSetBackPutsNoErasureOff(int minutes) {
        begin(true, 2 * DAY_MS, 10);
        delete();
        assertErasedWithin(HOUR_MS);
        delete();
        run(40 * MINUTE_MS);
        scene.nowMs -= minutes * MINUTE_MS;
        assertErasedWithin(HOUR_MS);
    }

    @Test
    void aQueueThatHasGrownSinceItsLastCompactionLeavesTimeForALongOne() {
        begin(true, 2 * DAY_MS, 10);
        delete();
        assertErasedWithin(HOUR_MS);
        var unused = scene.create(100);
        uploadMs = 40 * MINUTE_MS;
        delete();
        assertErasedWithin(HOUR_MS);
    }
}
