package dev.tidemark.retention;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.event.FakeClock;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.settings.StreamSettings;
import dev.tidemark.fold.TrimBounds;
import dev.tidemark.retention.MemoryPressure.Usage;
import org.junit.jupiter.api.Test;

class MemoryPressureTest {
    private static final long MAX = 1_000 << 20;
    private static final long HOUR_MS = 3_600_000;

    private final FakeClock clock = FakeClock.atStart();
    private long provisionalMax;
    private final TrimBounds windows = new Windows();
    private final MemoryPressure pressure = new MemoryPressure(
            windows, 80, MAX / 10, clock, (leftBytes, provisionalBytesMax) -> provisionalMax = provisionalBytesMax);

    private long keepFromMs() {
        return pressure.of(StreamSettings.DEFAULT, clock.wallMs()).keepFrom().ms();
    }

    private long windowMs() {
        return windows.of(StreamSettings.DEFAULT, clock.wallMs()).keepFrom().ms();
    }

    private void look(Usage usage, long oldestMs) {
        pressure.update(usage, () -> oldestMs);
    }

    private static Usage used(int percent) {
        return new Usage(MAX / 100 * percent, MAX, 0);
    }

    @Test
    void belowTheMarkWindowsDecideAlone() {
        look(used(79), clock.wallMs() - HOUR_MS);
        assertFalse(pressure.isOn());
        assertEquals("", pressure.trouble());
        assertEquals(windowMs(), keepFromMs());
    }

    @Test
    void aboveTheMarkTheOldestGoFirstAndMoreWithEveryLook() {
        long oldest = clock.wallMs() - HOUR_MS / 2;
        look(used(81), oldest);
        assertTrue(pressure.isOn());
        long first = keepFromMs();
        assertTrue(first > oldest && first < clock.wallMs() - HOUR_MS / 4, "the first step is " + (first - oldest));
        look(used(81), first);
        assertTrue(keepFromMs() > first);
        assertTrue(pressure.trouble().contains("redis.memory_high is 80%"), pressure.trouble());
    }

    @Test
    void itEndsBelowTheMarkAndNotAtIt() {
        look(used(81), clock.wallMs() - 1_000);
        look(used(79), clock.wallMs() - 500);
        assertTrue(pressure.isOn());
        look(used(74), clock.wallMs() - 250);
        assertFalse(pressure.isOn());
        assertEquals(windowMs(), keepFromMs());
    }

    @Test
    void aRefusalIsPressureWhateverTheFiguresSay() {
        look(new Usage(1, 0, 0), clock.wallMs() - 1_000);
        assertFalse(pressure.isOn());
        look(new Usage(1, 0, 3), clock.wallMs() - 1_000);
        assertTrue(pressure.isOn());
        assertTrue(pressure.trouble().contains("refuses appends"), pressure.trouble());
        assertTrue(keepFromMs() >= clock.wallMs() - 500);
        look(new Usage(1, 0, 3), clock.wallMs() - 1_000);
        assertFalse(pressure.isOn());
    }

    @Test
    void manyLooksReachTheNewestEvents() {
        long oldest = clock.wallMs() - HOUR_MS;
        for (int i = 0; i < 25; i++) {
            look(used(99), oldest);
        }
        assertTrue(clock.wallMs() - keepFromMs() < 1_000, "still kept: " + (clock.wallMs() - keepFromMs()) + " ms");
        assertTrue(keepFromMs() <= clock.wallMs());
    }

    @Test
    void whenNothingOldIsLeftToTrimWindowsEndEarly() {
        look(used(79), Long.MAX_VALUE);
        assertEquals(Long.MAX_VALUE, provisionalMax);
        look(used(81), clock.wallMs() - HOUR_MS);
        assertEquals(Long.MAX_VALUE, provisionalMax, "there is much to trim");
        look(used(81), Long.MAX_VALUE);
        assertTrue(provisionalMax < MAX / 20, provisionalMax + " bytes may be provisional");
        look(used(96), clock.wallMs() - HOUR_MS);
        assertEquals(0, provisionalMax, "trimming would take too long");
        look(used(70), Long.MAX_VALUE);
        assertEquals(Long.MAX_VALUE, provisionalMax);
    }

    @Test
    void withNothingFoldedTheBoundStays() {
        look(used(99), Long.MAX_VALUE);
        assertTrue(pressure.isOn());
        assertEquals(windowMs(), keepFromMs());
        assertEquals(
                Position.ZERO.seq(),
                pressure.of(StreamSettings.DEFAULT, clock.wallMs()).keepFrom().seq());
    }

    @Test
    void aShortDiskTrimsAllThatIsFoldedAndHurriesFoldsOnlyWhileAppendsAreRefused() {
        pressure.diskIs(DiskPressure.SHORT);
        look(used(10), clock.wallMs() - HOUR_MS);
        assertEquals(clock.wallMs(), keepFromMs());
        assertFalse(pressure.isOn());
        assertEquals(Long.MAX_VALUE, provisionalMax);
        pressure.diskIs(DiskPressure.REFUSING);
        assertTrue(pressure.isOn());
        pressure.diskIs(DiskPressure.NONE);
        assertEquals(windowMs(), keepFromMs());
    }
}
