package dev.tidemark.tier.sync;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.tidemark.archive.ArchiveCount;
import dev.tidemark.archive.Sample;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.event.id.StreamName;
import java.lang.reflect.Proxy;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class TierStopTest {
    private static final List<String> NAMES = List.of("a", "b", "c");

    /** A shard whose streams are all idle, each with a folder. */
    private static TierSync.Ports idleShard() {
        Map<StreamId, ArchiveCount> folders = new LinkedHashMap<>();
        NAMES.forEach(name -> folders.put(
                new StreamId(new StreamName(name), Sample.GENERATION), new ArchiveCount(Sample.at(1, 0), Map.of(), 0)));
        Map<String, Object> results =
                Map.of("idleFolders", folders, "streams", List.of(), "sharedQueue", Optional.empty());
        return (TierSync.Ports) Proxy.newProxyInstance(
                TierSync.Ports.class.getClassLoader(),
                new Class<?>[] {TierSync.Ports.class},
                (proxy, method, arguments) -> results.get(method.getName()));
    }

    @ParameterizedTest
    @ValueSource(strings = {"a", "b", "c", "none"})
    void anIdleFolderThatTheTierLacksPreventsTheMark(String lacking) {
        var marks = new TierStop.Marks(
                idleShard(), (stream, through) -> !stream.name().value().equals(lacking));

        assertEquals(!NAMES.contains(lacking), marks.afterRescue("{}").isPresent());
    }
}
