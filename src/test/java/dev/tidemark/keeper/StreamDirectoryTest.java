package dev.tidemark.keeper;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.event.FakeClock;
import dev.tidemark.event.id.Generation;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.event.settings.Setting;
import dev.tidemark.event.settings.StreamSettings;
import io.vertx.core.Promise;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.Test;

class StreamDirectoryTest {
    private static final long HOUR_MS = 3_600_000;

    private static StreamDirectory directory(Map<Setting, Long> defaults) {
        FakeClock clock = FakeClock.atStart();
        KeeperGroup noKeepers = new KeeperGroup(
                null, clock, 0, null, null, null, KeeperLimits.of(256 << 20, 64 << 20, 60_000), new MemoryPool());
        return new StreamDirectory(
                noKeepers,
                null,
                NoSources.NONE,
                StreamSettings.DEFAULT.with(defaults),
                true,
                1_000,
                1_000,
                clock,
                new Random(1),
                Promise::promise);
    }

    private static StreamSettings found(Map<Setting, Long> defaults, Map<Setting, Long> chosen, int conflicts) {
        StreamDirectory directory = directory(defaults);
        StreamName name = new StreamName("old");
        directory.found(new StreamId(name, new Generation(1)), chosen, 0, null);
        assertEquals(
                conflicts,
                directory.conflicts().size(),
                () -> directory.conflicts().toString());
        return directory.view().iterator().next().settings();
    }

    @Test
    void listsStreamsInPagesByTheBeginningsOfTheirNames() {
        StreamDirectory directory = directory(Map.of());
        for (String name : List.of("b", "a/1", "é", "a", "c")) {
            directory.found(new StreamId(new StreamName(name), new Generation(1)), Map.of(), 0, null);
        }
        List<String> all = List.of("");
        assertEquals(List.of("a", "a/1"), names(directory, all, "", 2));
        assertEquals(List.of("b", "c"), names(directory, all, "a/1", 2));
        assertEquals(List.of("é"), names(directory, all, "c", 2));
        assertEquals(List.of(), names(directory, all, "é", 2));
        assertEquals(List.of("b"), names(directory, all, "aaa", 1));

        List<String> some = List.of("é", "c", "a/", "a/1");
        assertEquals(List.of("a/1", "c", "é"), names(directory, some, "", 9));
        assertEquals(List.of("a/1", "c"), names(directory, some, "a", 2));
        assertEquals(List.of("é"), names(directory, some, "c", 9));
        assertEquals(List.of(), names(directory, List.of(), "", 9));
    }

    private static List<String> names(StreamDirectory directory, List<String> prefixes, String after, int limit) {
        return directory.list(prefixes, after, limit).stream()
                .map(stream -> stream.name().value())
                .toList();
    }

    @Test
    void defaultsThatContradictWhatAStreamChoseDontHoldForItAndStopNothing() {
        Map<Setting, Long> shortLived = Map.of(Setting.LIVE_MAX_AGE, 60_000L);
        StreamSettings window = found(shortLived, Map.of(Setting.ACCEPTANCE_WINDOW, HOUR_MS), 1);
        assertEquals(HOUR_MS, window.acceptanceWindowMs());
        assertTrue(window.liveMaxAgeMs() >= HOUR_MS + window.chunkDurationMs());

        Map<Setting, Long> longWindow = Map.of(Setting.ACCEPTANCE_WINDOW, HOUR_MS / 2);
        StreamSettings young = found(longWindow, Map.of(Setting.LIVE_MAX_AGE, 10_000L), 1);
        assertEquals(10_000, young.liveMaxAgeMs());
        assertEquals(9_000, young.acceptanceWindowMs());

        StreamSettings archived = found(Map.of(), Map.of(Setting.ARCHIVE_MAX_AGE, HOUR_MS / 2), 1);
        assertEquals(HOUR_MS / 2, archived.archiveMaxAgeMs());
        assertEquals(HOUR_MS / 2, archived.liveMaxAgeMs());
    }

    @Test
    void settingsThatAgreeWithTheDefaultsHoldAsTheyAre() {
        StreamSettings settings = found(Map.of(), Map.of(Setting.LIVE_MAX_AGE, 10_000L), 0);
        assertEquals(StreamSettings.DEFAULT.with(Map.of(Setting.LIVE_MAX_AGE, 10_000L)), settings);
    }
}
