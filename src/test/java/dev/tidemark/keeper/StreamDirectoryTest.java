package dev.tidemark.keeper;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.tidemark.catalog.CatalogEntry;
import dev.tidemark.catalog.StreamRecord;
import dev.tidemark.catalog.YoungStreams;
import dev.tidemark.event.FakeClock;
import dev.tidemark.event.id.Generation;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.event.settings.StreamSettings;
import dev.tidemark.keeper.memory.MemoryPool;
import dev.tidemark.remote.LocalReads;
import dev.tidemark.resp.ServerKeyspace;
import io.vertx.core.Promise;
import java.lang.reflect.Proxy;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class StreamDirectoryTest {
    private final FakeClock clock = FakeClock.atStart();
    private final KeeperGroup noKeepers =
            new KeeperGroup(null, clock, 0, null, null, KeeperLimits.of(256 << 20, 64 << 20, 60_000), new MemoryPool());

    @Test
    void listsStreamsInPagesByTheBeginningsOfTheirNames() {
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

    /** Only {@link YoungStreams#find} gives the record that a {@link KeeperStream} is made of. */
    @Test
    void dbsizeAndScanMakeNoObjectOfAnIdleStream() {
        TreeSet<String> names = new TreeSet<>();
        IntStream.range(100_000, 200_000).forEach(i -> names.add("s" + i));
        YoungStreams onlyNames = (YoungStreams) Proxy.newProxyInstance(
                getClass().getClassLoader(),
                new Class<?>[] {YoungStreams.class},
                (proxy, method, arguments) -> switch (method.getName()) {
                    case "count" -> names.size();
                    case "namesFrom" -> names.tailSet((String) arguments[0]).iterator();
                    default -> throw new AssertionError(method.getName() + " " + arguments[0]);
                });
        StreamDirectory directory =
                new StreamDirectory(null, noKeepers, null, NoSources.NONE, true, 1_000, 1_000, clock, Promise::promise);
        assertEquals(100_000, IdleStreams.of(directory, onlyNames, null, null).count());
        List<String> all = List.of("");

        ServerKeyspace ofServer = new ServerKeyspace(directory, null);
        assertEquals(100_000, ofServer.count(all).result());
        assertEquals(
                List.copyOf(names), ofServer.list(all, "", Integer.MAX_VALUE).result());

        LocalReads ofNode = new LocalReads(directory, null, null);
        assertEquals(10_000, ofNode.count(List.of("s15")).result());
        assertEquals(
                List.of("s150001", "s150002"), ofNode.names(all, "s150000", 2).result());
    }

    private static List<String> names(StreamDirectory directory, List<String> prefixes, String after, int limit) {
        return directory.list(prefixes, after, limit).stream()
                .map(stream -> stream.name().value())
                .toList();
    }
}
