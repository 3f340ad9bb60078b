package dev.tidemark.event.settings;

import static dev.tidemark.event.settings.FileBounds.DAY_MS;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.event.id.EventId;
import dev.tidemark.event.id.Generation;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.event.id.StreamName;
import java.util.Map;
import org.junit.jupiter.api.Test;

class FileBoundsTest {
    private static final StreamId DEVICE = new StreamId(new StreamName("devices/1"), new Generation(7));

    private static FileBounds of(Map<Setting, Object> settings) {
        return FileBounds.of(4 << 20, DEVICE, StreamSettings.DEFAULT.with(settings));
    }

    @Test
    void aFileHasATenthOfTheSmallestLimit() {
        assertEquals(new FileBounds(4 << 20, 36), of(Map.of(Setting.ARCHIVE_MAX_AGE, 365 * DAY_MS)));
        assertEquals(
                new FileBounds(100_000, 3),
                of(Map.of(
                        Setting.ARCHIVE_MAX_AGE, 365 * DAY_MS,
                        Setting.EVENT_MAX_AGE, 30 * DAY_MS,
                        Setting.ARCHIVE_MAX_BYTES, 1_000_000L)));
        assertTrue(of(Map.of()).spanEndMs(0) > EventId.LAST_MS);
    }

    @Test
    void someStreamsKeepDailyFiles() {
        assertEquals(FileBounds.DAILY, of(Map.of(Setting.EVENT_MAX_AGE, 20 * DAY_MS - 1)));
        assertEquals(FileBounds.DAILY, of(Map.of(Setting.ROLL, Setting.ROLL.parse("hourly"))));
        assertEquals(FileBounds.DAILY, of(Map.of(Setting.SPREAD, 2L)));
        assertEquals(FileBounds.DAILY, FileBounds.of(0, DEVICE, StreamSettings.DEFAULT));
        StreamId checkpoints = new StreamId(DEVICE.name().checkpoints(), DEVICE.generation());
        assertEquals(FileBounds.DAILY, FileBounds.of(4 << 20, checkpoints, StreamSettings.DEFAULT));
    }
}
