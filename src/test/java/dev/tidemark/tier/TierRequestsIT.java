package dev.tidemark.tier;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.archive.store.StreamArchive;
import dev.tidemark.tier.backup.Restore;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The requests that the tier makes for many small streams, and what happens when some of them fail. */
@Tag("failure-17")
class TierRequestsIT {
    private final WatchedStore store = new WatchedStore();

    @TempDir
    Path dir;

    private static List<StreamArchive> streams(TierScene scene, int count) {
        return IntStream.range(0, count).mapToObj(i -> scene.stream("s" + i)).toList();
    }

    @Test
    void anUploadIsOnePutAndARestoreTwoGets() throws IOException {
        try (TierScene scene = new TierScene(store, dir, 1_000)) {
            List<StreamArchive> streams = streams(scene, 10);
            scene.upload();
            for (int upload = 0; upload < 2; upload++) {
                scene.foldAll();
                var unused = store.takeRequests();
                scene.upload();
                assertEquals(
                        Map.of("PUT", 11, "LIST", 2, "DELETE", 1),
                        store.takeRequests(),
                        "one look before, one after, and a new list of the content");
                assertTrue(streams.stream().allMatch(scene::isCopied));
            }

            List<String> progress = new ArrayList<>();
            store.fails = (kind, name) -> {
                scene.clock.advanceMs(5_000);
                return false;
            };
            new Restore(store, restored -> {}, scene.clock, progress::add).run(dir.resolve("new"));
            assertEquals(Map.of("GET", 21, "LIST", 4), store.takeRequests());
            assertTrue(progress.toString().contains(" of 10 streams are restored"), progress::toString);
        }
    }

    @Test
    void beatsThatFollowEachOtherLookAtTheOwnerOnceEach() {
        try (TierScene scene = new TierScene(store, dir, 1_000)) {
            scene.stream("early");
            scene.foldAll();
            scene.tier.upload.runRound(false);
            scene.clock.advanceMs(1_000);
            scene.stream("late");
            scene.foldAll();
            scene.tier.upload.runRound(false);
            scene.clock.advanceMs(TierScene.LAG_MS - 999);
            scene.tier.upload.runRound(false);

            var unused = store.takeRequests();
            scene.clock.advanceMs(1_000);
            scene.tier.upload.runRound(false);
            assertEquals(
                    Map.of("PUT", 2, "LIST", 1, "DELETE", 1),
                    store.takeRequests(),
                    "a segment, and a new list of the content");
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2 * TierOwner.CLAIMS_KEPT})
    void anOldDataDirectoryWritesNothingBehindItsSuccessor(int starts) throws IOException {
        Path next = Files.createDirectory(dir.resolve("next"));
        for (int start = 0; start <= starts; start++) {
            try (TierScene scene = start == 0 ? new TierScene(store, dir, 1) : new TierScene(store, next, 1)) {
                scene.upload();
            }
        }
        List<ObjectStore.Stored> before = store.list("");
        try (TierScene old = new TierScene(store, dir, 1)) {
            old.stream("s");
            old.foldAll();
            old.upload();
            assertTrue(old.tier.metrics.warning().startsWith("another server has used the tier since"));
        }
        assertEquals(before, store.list(""));
    }

    @Test
    void aChangeIsTakenAtOnceAndUploadedAfterAnOutageWithoutAnotherVisit() {
        try (TierScene scene = new TierScene(store, dir, 1_000)) {
            List<StreamArchive> streams = streams(scene, 2);
            scene.foldAll();
            scene.changed = streams.subList(0, 1);
            store.fails = (kind, name) -> true;
            scene.upload();
            assertEquals(List.of(), scene.changed, "changes don't pile up before the first listing");

            store.fails = (kind, name) -> name.endsWith(".seg");
            scene.clock.advanceMs(TierScene.LAG_MS);
            scene.upload();
            store.fails = (kind, name) -> false;
            scene.upload();
            assertEquals(
                    List.of(true, false), streams.stream().map(scene::isCopied).toList());
        }
    }

    @Test
    void streamsThatFailHoldUpNoOthers() {
        try (TierScene scene = new TierScene(store, dir, 1_000)) {
            scene.stream("bad");
            scene.foldAll();
            store.fails = (kind, name) -> name.startsWith("s/bad/") && name.endsWith(".seg");
            scene.upload();
            StreamArchive good = scene.stream("good");
            scene.foldAll();
            scene.upload();
            scene.upload();
            assertTrue(scene.isCopied(good));
            assertTrue(scene.tier.metrics.warning().matches("no PUT of s/bad/.*; 1 stream is behind.*"));
        }
    }

    @Test
    void aFailedDeletionIsAWarningAndIsTriedAgain() throws IOException {
        try (TierScene scene = new TierScene(store, dir, 1_000)) {
            List<StreamArchive> streams = streams(scene, 2);
            scene.foldAll();
            scene.upload();
            store.fails = (kind, name) -> kind.equals("DELETE") && name.startsWith("s/s0/");
            streams.forEach(scene::delete);
            scene.upload();
            scene.upload();
            assertTrue(scene.tier.metrics.isReached());
            assertTrue(scene.tier.metrics.warning().startsWith("needless objects stay in the tier: no DELETE"));
            assertEquals(List.of(), store.list("s/s1/"));

            store.fails = (kind, name) -> false;
            scene.upload();
            assertEquals(List.of(), store.list("s/s"));
            assertEquals("", scene.tier.metrics.warning());
        }
    }

    @Test
    void uploadsThatTheLimitHoldsBackAreAWarning() {
        try (TierScene scene = new TierScene(store, dir, 1)) {
            List<StreamArchive> streams = streams(scene, 4);
            scene.foldAll();
            scene.upload();
            assertEquals("", scene.tier.metrics.warning());
            scene.upload();
            assertFalse(streams.stream().allMatch(scene::isCopied));
            assertEquals(
                    "the tier lags: 2 streams are behind, by up to 120 s; tier.uploads_per_minute or"
                            + " cluster.uploads_per_minute holds them back",
                    scene.tier.metrics.warning());
        }
    }
}
