package dev.tidemark.tier;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.archive.store.StreamArchive;
import dev.tidemark.tier.backup.Restore;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** The tier works on every kind of bucket: uploads, fencing, restore and removal. */
abstract class TierStoreContract extends ObjectStoreContract {
    @Test
    void theTrialFindsNothingMissingAndLeavesNothing() throws IOException {
        ObjectStore store = create();
        assertEquals(new StoreProbe(List.of(), true), StoreProbe.of(store, "id", dir));
        assertEquals(List.of(), store.list(""));
    }

    @Test
    void eachOwnerFencesTheOneBefore() throws IOException {
        ObjectStore store = create();
        TierOwner before = null;
        for (int epoch = 1; epoch <= 4; epoch++) {
            TierOwner owner = new TierOwner(store, "server", epoch, dir);
            owner.claimAfter(owner.listNewestClaim());
            owner.check();
            if (before != null) {
                assertThrows(IOException.class, before::check);
                assertTrue(before.isFenced());
            }
            before = owner;
        }
    }

    @Test
    void streamsAreUploadedRestoredAndRemoved() throws IOException {
        ObjectStore store = create();
        try (TierScene scene = new TierScene(store, dir, 1_000)) {
            StreamArchive gone = scene.stream("gone");
            List<StreamArchive> kept = List.of(scene.stream("a/b ä"), scene.stream("a"), scene.stream("a!"));
            for (int upload = 0; upload < 3; upload++) {
                scene.foldAll();
                scene.upload();
            }
            scene.delete(gone);
            scene.upload();
            // The replaced segments of the deleted stream are deleted a second time.
            scene.clock.advanceMs(600_000);
            scene.upload();
            assertEquals("", scene.tier.metrics.warning());
            assertEquals(0, scene.tier.metrics.failures());
            assertEquals(
                    2 * kept.size(),
                    store.list("s/").stream()
                            .filter(object -> !FormatMark.isMark(object.name()))
                            .count(),
                    "a record and a segment of each stream");

            scene.tier.upload.leave(StopMark.of(scene.ends(), "ids"));
            List<Restore.Restored> restored = new ArrayList<>();
            Restore restore = new Restore(store, restored::add);
            restore.run(dir.resolve("new"));
            assertEquals(
                    List.of(3L, 3L, 3L),
                    restored.stream().map(Restore.Restored::events).toList());
            TierOwner next = new TierOwner(store, "next", 0, dir);
            assertFalse(next.listNewestClaim().isEmpty());
            StopMark mark = next.newestMark(any -> true);
            assertNotNull(mark);
            assertTrue(restore.hasAllOf(mark));
            assertFalse(restore.hasAllOf(StopMark.of(Map.of(), "ids")));
        }
    }
}
