package dev.tidemark.tier.owner;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.client.TidemarkException.Stored;
import dev.tidemark.event.FakeClock;
import dev.tidemark.tier.MemoryStore;
import dev.tidemark.tier.ObjectStore;
import dev.tidemark.tier.TierOwner;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class TierDeletionsTest {

    private final FakeClock clock = FakeClock.atStart();
    private final MemoryStore objects = new MemoryStore();
    private final TierMetrics metrics = new TierMetrics(clock, 1_000);
    private final Set<String> refused = new HashSet<>();
    private final List<String> deleted = new ArrayList<>();
    private long deletionMs;
    private TierDeletions deletions;

    @TempDir
    Path dir;

    private final ObjectStore store = new ObjectStore() {
        @Override
        public void put(String name, Path content) throws IOException {
            objects.put(name, content);
        }

        @Override
        public byte[] get(String name, long from, int length) throws IOException {
            return objects.get(name, from, length);
        }

        @Override
        public List<Stored> list(String prefix) {
            return objects.list(prefix);
        }

        @Override
        public void delete(String name) throws IOException {
            clock.advanceMs(deletionMs);
            if (refused.contains(name)) {
                throw new IOException("refused");
            }
            deleted.add(name);
        }
    };

    private TierOwner claim(String server) throws IOException {
        TierOwner owner = new TierOwner(objects, server, 0, dir);
        owner.claimAfter(owner.listNewestClaim());
        return owner;
    }

    @BeforeEach
    void own() throws IOException {
        deletions = new TierDeletions(store, new OwnershipCheck(claim("first"), clock), clock, metrics);
    }

    private void turnAfter(long ms) throws IOException {
        clock.advanceMs(ms);
        assertFalse(deletions.turn());
    }

    @ParameterizedTest
    @ValueSource(strings = {"a", "b", "c"})
    void theLastObjectWaitsForOneThatIsRefused(String stuck) throws IOException {
        refused.add(stuck);
        deletions.inOrder(List.of("a", "b", "c"), "tombstone", () -> deleted.add("done"));
        turnAfter(0);
        turnAfter(0);
        assertEquals(2, deleted.size());
        assertTrue(metrics.warning().contains("refused"), metrics::warning);

        refused.clear();
        turnAfter(29_999);
        assertEquals(2, deleted.size());
        turnAfter(1);
        assertEquals(List.of(stuck, "tombstone", "done"), deleted.subList(2, deleted.size()));
        assertEquals("", metrics.warning());
    }

    @Test
    void aReplacedSegmentStaysForItsReaders() throws IOException {
        deletions.afterReaders("replaced");
        refused.add("retried");
        deletions.soon("retried");
        turnAfter(0);
        refused.clear();
        turnAfter(599_999);
        assertEquals(List.of("retried"), deleted);
        turnAfter(1);
        assertEquals(List.of("retried", "replaced"), deleted);
    }

    @Test
    void aTurnEndsAfterHalfASecondOrWhenTheStoreRefusesAWholeBatch() throws IOException {
        IntStream.range(0, 10).forEach(n -> deletions.soon("object " + n));
        refused.add("object 0");
        turnAfter(0);
        assertEquals(List.of(), deleted);
        deletionMs = 100;
        assertTrue(deletions.turn());
        assertEquals(1 + 2 + 4, deleted.size());
    }

    @Test
    void aReplacedOwnerDeletesNothing() throws IOException {
        deletions.now("own");
        var unused = claim("second");
        clock.advanceMs(2_001);
        deletions.soon("foreign");
        assertThrows(IOException.class, deletions::turn);
        assertThrows(IOException.class, () -> deletions.now("foreign"));
        assertEquals(List.of("own"), deleted);
    }

    @Test
    void theWarningStaysUntilTheLastRefusedObjectIsGone() throws IOException {
        refused.addAll(List.of("a", "b"));
        List.of("a", "b").forEach(deletions::soon);
        turnAfter(0);
        turnAfter(0);

        refused.remove("a");
        deletions.soon("other");
        turnAfter(0);
        assertTrue(metrics.warning().contains("refused"), metrics::warning);

        refused.clear();
        turnAfter(30_000);
        assertEquals("", metrics.warning());
    }
}
