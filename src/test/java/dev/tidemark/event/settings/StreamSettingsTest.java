package dev.tidemark.event.settings;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.util.EnumMap;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.Test;

class StreamSettingsTest {
    /** The four durations that depend on each other, without a contradiction. */
    private static Map<Setting, Long> durations(Random random) {
        long chunkMs = 10 + random.nextInt(120_000);
        long windowMs = random.nextInt(2) * random.nextInt(600_000);
        long liveMs = chunkMs + windowMs + random.nextInt(2) * random.nextInt(600_000);
        return new EnumMap<>(Map.of(
                Setting.CHUNK_DURATION, chunkMs,
                Setting.ACCEPTANCE_WINDOW, windowMs,
                Setting.LIVE_MAX_AGE, liveMs,
                Setting.ARCHIVE_MAX_AGE, liveMs + random.nextInt(2) * random.nextInt(600_000)));
    }

    @Test
    void anyDefaultsGiveWayToSettingsThatAStreamCouldOnceChoose() {
        for (int seed = 0; seed < 2_000; seed++) {
            Random random = new Random(seed);
            Map<Setting, Long> chosen = durations(random);
            chosen.keySet().removeIf(setting -> random.nextBoolean());
            StreamSettings defaults = StreamSettings.DEFAULT.with(durations(random));
            StreamSettings fitting = assertDoesNotThrow(() -> defaults.givingWayTo(chosen), "seed " + seed);
            chosen.forEach((setting, value) -> assertEquals(value, fitting.value(setting)));
        }
    }

    @Test
    void aChoiceThatIsNoWordIsToldTheWords() {
        assertEquals(
                "late: '1' isn't one of rescue, refuse",
                assertThrows(IllegalArgumentException.class, () -> Setting.LATE.parse(1))
                        .getMessage());
    }
}
