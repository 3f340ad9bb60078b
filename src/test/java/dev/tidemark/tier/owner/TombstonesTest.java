package dev.tidemark.tier.owner;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.archive.Sample;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.tier.MemoryStore;
import java.io.IOException;
import java.util.Map;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A member that is made anew keeps its generation, so one folder may get several tombstones. */
class TombstonesTest {
    private static final StreamId STREAM = new StreamId(new StreamName("s"), Sample.GENERATION);

    private final MemoryStore store = new MemoryStore();

    /** A tombstone of an older release has no time, and always counts. */
    @ParameterizedTest
    @CsvSource({
        "tombstone-20, 20",
        "tombstone-20 tombstone-30, 30",
        "tombstone-100 tombstone-20 tombstone-30, 100",
        "tombstone tombstone-20, " + Long.MAX_VALUE
    })
    void theNewestDeletionCounts(String names, long newestMs) throws IOException {
        for (String name : names.split(" ", -1)) {
            store.objects.put(Tombstones.folderOf(STREAM) + name, new byte[1]);
        }

        assertEquals(Map.of(Tombstones.folderOf(STREAM), newestMs), Tombstones.all(store));
        assertTrue(Tombstones.has(store, STREAM, newestMs));
        assertEquals(newestMs > 100, Tombstones.has(store, STREAM, 101));
        assertFalse(Tombstones.has(store, new StreamId(new StreamName("other"), Sample.GENERATION), 0));
    }
}
