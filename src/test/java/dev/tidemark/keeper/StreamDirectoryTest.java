package dev.tidemark.keeper;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.tidemark.catalog.CatalogEntry;
import dev.tidemark.catalog.StreamRecord;
import dev.tidemark.event.FakeClock;
import dev.tidemark.event.id.Generation;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.event.settings.StreamSettings;
import io.vertx.core.Promise;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class StreamDirectoryTest {
    @Test
    void listsStreamsInPagesByTheBeginningsOfTheirNames() {
        FakeClock clock = FakeClock.atStart();
        KeeperGroup noKeepers = new KeeperGroup(
                null, clock, 0, null, null, null, KeeperLimits.of(256 << 20, 64 << 20, 60_000), new MemoryPool());
        StreamDirectory directory =
                new StreamDirectory(null, noKeepers, null, NoSources.NONE, true, 1_000, 1_000, clock, Promise::promise);
        for (String name : List.of("b", "a/1", "é", "a", "c")) {
            StreamId id = new StreamId(new StreamName(name), new Generation(1));
            directory.found(new CatalogEntry(new StreamRecord(id, Map.of(), 0, false), StreamSettings.DEFAULT));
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
}
