package dev.tidemark.simulation;

import static dev.tidemark.simulation.Plan.Kind.CLUSTER;
import static dev.tidemark.simulation.Plan.Kind.SERVER_WITH_TIER;
import static dev.tidemark.simulation.ShardScene.FOLDERS;
import static dev.tidemark.simulation.ShardScene.YOUNG;
import static dev.tidemark.simulation.ShardScene.play;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.archive.Trees;
import dev.tidemark.archive.data.Disk;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.group.GroupId;
import dev.tidemark.group.Groups;
import dev.tidemark.group.Start;
import dev.tidemark.livelog.FakeLiveLog;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Nothing in the tier is deleted because a directory or a listing lacks it. */
class KeptInTierTest {
    /** Longer than any pause before a deletion. */
    private static final long SETTLED_MS = 700_000;

    /** Stops a server whose tier has two events of {@code orders}, and returns the names of that stream's objects. */
    private static List<String> stopWithOrders(ShardScene s) throws IOException {
        s.append("orders", "1");
        s.append("orders", "2");
        s.stop();
        s.world.redis.restore(new FakeLiveLog().image());
        List<String> objects = List.copyOf(s.objects("s/orders/").keySet());
        assertFalse(objects.isEmpty());
        return objects;
    }

    private static void assertKept(ShardScene s, List<String> objects) throws IOException {
        s.run(SETTLED_MS);
        assertEquals(
                List.of(),
                objects.stream()
                        .filter(name -> !s.world.bucket.containsKey(name))
                        .toList());
    }

    @Test
    void damageAtTheEndOfAFolderThatTheQueueContinuesIsAGap() throws Exception {
        play(SERVER_WITH_TIER, ShardScene.YOUNG + " fold_max_lag=1s tier.max_lag=2s", s -> {
            // A large fold goes to the folder alone.
            s.archive("s", "first");
            s.flood("s", 2_000);
            s.fold("s");
            for (int left = 100; left > 0 && !s.kept("s").isYoung(); left--) {
                s.archive("s", "small");
                s.run(2_000);
            }
            assertTrue(s.kept("s").isYoung());
            s.archive("s", "in the queue");
            Set<Position> all = s.read("s").byId().keySet();
            s.stop();
            String last = s.objects("s/s/").descendingKeySet().stream()
                    .filter(name -> name.endsWith(".seg"))
                    .findFirst()
                    .orElseThrow();
            byte[] segment = s.world.bucket.get(last);
            segment[segment.length / 2] ^= 1;

            s.startFromTier();

            ScriptedClient.Read read = s.read("s");
            assertTrue(read.events().contains("in the queue") && read.events().size() < all.size(), read::toString);
            all.forEach(event -> assertTrue(
                    read.byId().containsKey(event) || History.liesIn(read.gaps(), event),
                    () -> event + " " + read.gaps()));
        });
    }

    @Test
    void aStreamWhoseFolderWasMissingStaysThoughItsNameIsUsedAgain() throws Exception {
        play(SERVER_WITH_TIER, FOLDERS, s -> {
            List<String> objects = stopWithOrders(s);
            Trees.delete(s.directory().resolve("archive/orders"));
            s.start();
            s.append("orders", "new");
            s.stop();
            s.startFromTier();
            assertKept(s, objects);
        });
    }

    @Test
    void aFreshVolumeIsFilledFromTheTier() throws Exception {
        play(SERVER_WITH_TIER, FOLDERS, s -> {
            var unused = stopWithOrders(s);
            Trees.delete(s.directory());
            Files.createDirectories(s.directory().resolve("archive/lost+found"));
            s.start();
            s.assertWhole("orders", "1", "2");
        });
    }

    /** Stops a server that has run once on a new directory, without the tier. */
    private static void startOnceWithoutTier(ShardScene s) throws IOException {
        String url = s.settings.remove("tier.url");
        s.startFromTier();
        s.run(2_000);
        s.stop();
        s.settings.put("tier.url", url);
    }

    @ParameterizedTest
    @CsvSource({"false, false", "false, true", "true, false", "true, true"})
    void aDirectoryThatNeverHadTheStreamsOfItsTierLeavesThatAlone(boolean isYoung, boolean isReachedLate)
            throws Exception {
        play(SERVER_WITH_TIER, isYoung ? YOUNG : FOLDERS, s -> {
            s.append("orders", "1");
            s.stop();
            startOnceWithoutTier(s);
            List<String> objects = List.copyOf(s.world.bucket.keySet());

            if (isReachedLate) {
                s.world.failingRequestsPercent = 100;
                s.start();
                s.append("orders", "new");
                s.world.failingRequestsPercent = 0;
                s.run(60_000);
                assertTrue(s.figures().tier().warning().contains("empty data directory"));
                s.kill();
            } else {
                String refusal = s.site.tryStart();
                assertTrue(refusal.contains("empty data directory"), refusal);
            }

            assertEquals(objects, List.copyOf(s.world.bucket.keySet()));
            s.startFromTier();
            s.assertWhole("orders", "1");
        });
    }

    @Test
    void aUsedDirectoryMayTakeATierWithoutStreams() throws Exception {
        play(SERVER_WITH_TIER, FOLDERS, s -> {
            s.stop();
            startOnceWithoutTier(s);
            s.start();
            s.append("orders", "1");
            s.stop();
            s.startFromTier();
            s.assertWhole("orders", "1");
        });
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aFolderThatComesBackAfterItsNameWasUsedAgainStays(boolean isNextYoung) throws Exception {
        play(SERVER_WITH_TIER, FOLDERS, s -> {
            List<String> objects = stopWithOrders(s);
            Path folder = Disk.entries(s.directory().resolve("archive/orders")).get(0);
            Path inData = s.directory().relativize(folder);
            Path away = Files.move(folder, s.directory().resolveSibling("away"));
            s.settings.put("archive.young_bytes", isNextYoung ? "2KiB" : "none");
            s.start();
            s.run(2_000);
            s.append("orders", "new");
            s.stop();
            Files.createDirectories(s.directory().resolve("archive/orders"));
            Files.move(away, s.directory().resolve(inData));
            s.start();
            assertKept(s, objects);
            s.assertWhole("orders", "new");
        });
    }

    /** Kills a shard's owner after Redis was trimmed, and takes the newest objects out of the bucket's listings. */
    private static Map<String, byte[]> killWithStaleListing(ShardScene s) throws IOException {
        s.archive("orders", "<<s1>>");
        s.awaitTrim("orders");
        Map<String, byte[]> older = new TreeMap<>(s.objects("s/"));
        s.archive("orders", "<<s2>>", "<<s3>>");
        s.awaitTrim("orders");
        s.run(2_000);
        s.kill();
        Map<String, byte[]> unlisted = new TreeMap<>(s.objects("s/"));
        unlisted.keySet().removeAll(older.keySet());
        assertFalse(unlisted.isEmpty());
        s.world.bucket.keySet().removeAll(unlisted.keySet());
        s.world.bucket.putAll(older);
        return unlisted;
    }

    @ParameterizedTest
    @ValueSource(strings = {FOLDERS, "archive.young_bytes=2KiB"})
    void aTakeOverWaitsForAListingThatLagsBehindRedis(String settings) throws Exception {
        play(CLUSTER, settings, s -> {
            Map<String, byte[]> unlisted = killWithStaleListing(s);
            s.world.time.after(15_000, () -> s.world.bucket.putAll(unlisted));
            s.start();
            s.assertWhole("orders", "<<s1>>", "<<s2>>", "<<s3>>");
        });
    }

    /** Leaves a third owner, whose tier has segments that the second one has reported as lost. Returns their names. */
    private static List<String> loseInAStaleListing(ShardScene s, boolean appendsMore) throws IOException {
        Map<String, byte[]> unlisted = killWithStaleListing(s);
        s.start();
        assertEquals(List.of("<<s1>>"), s.read("orders").events());
        if (appendsMore) {
            s.archive("orders", "4");
            s.awaitTrim("orders");
        }
        s.world.bucket.putAll(unlisted);
        s.killAndStart();
        return unlisted.keySet().stream().filter(name -> name.endsWith(".seg")).toList();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void lateSegmentsInsideAGapStayAndAreNamed(boolean appendsMore) throws Exception {
        play(CLUSTER, FOLDERS, s -> {
            List<String> late = loseInAStaleListing(s, appendsMore);
            for (String next : List.of("5", "6")) {
                assertKept(s, late);
                String warning = s.figures().tier().warning();
                assertTrue(late.stream().anyMatch(warning::contains), warning);
                s.archive("orders", next);
                s.awaitTrim("orders");
                s.killAndStart();
            }
            assertEquals(
                    appendsMore ? List.of("<<s1>>", "4", "5", "6") : List.of("<<s1>>", "5", "6"),
                    s.read("orders").events());
            assertEquals(1, s.read("orders").gaps().size());

            s.world.bucket.keySet().removeAll(late);
            s.run(70_000);
            assertEquals("", s.figures().tier().warning());
        });
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aRecordThatAListingLackedStaysOnlyIfItHasMore(boolean hasMore) throws Exception {
        play(SERVER_WITH_TIER, FOLDERS, s -> {
            s.archive("orders", "1");
            s.stopAndStart();
            Map<String, byte[]> older = new TreeMap<>(s.objects("s/"));
            s.create("orders", Map.of("live_max_events", 7));
            if (hasMore) {
                s.call(backend -> backend.erasures().before(new StreamName("orders"), s.world.time.wallMs()));
            }
            s.stop();
            Map<String, byte[]> unlisted = new TreeMap<>(s.objects("s/"));
            unlisted.keySet().removeIf(name -> older.containsKey(name) || !name.endsWith(".json"));
            s.world.bucket.keySet().removeAll(unlisted.keySet());
            s.world.bucket.putAll(older);
            s.objects("contents/").clear();
            s.startFromTier();
            for (int events = 8; events < 12; events++) {
                s.create("orders", Map.of("live_max_events", events));
            }
            s.stop();
            s.world.bucket.putAll(unlisted);
            s.start();
            s.run(10_000);
            assertEquals(hasMore, s.world.bucket.containsKey(Collections.max(unlisted.keySet())));
        });
    }

    private static boolean tierHas(ShardScene s, String payload) throws IOException {
        return Remains.placesOf(payload, s.world, s.site).stream().anyMatch(place -> place.endsWith(".seg"));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void anErasureReachesTheLateSegmentsThatStay(boolean coversThem) throws Exception {
        play(CLUSTER, FOLDERS + " erase_within=1m", s -> {
            var unused = loseInAStaleListing(s, true);
            List<Position> ids = List.copyOf(s.read("orders").byId().keySet());
            StreamName name = new StreamName("orders");
            Position last = s.append("orders", "5");

            s.call(backend -> coversThem
                    ? backend.erasures().before(name, ErasingClient.text(last))
                    : backend.erasures().event(name, ErasingClient.text(ids.get(0))));
            s.run(120_000);

            assertEquals("", s.figures().sweeper().warning());
            assertFalse(tierHas(s, "<<s1>>"));
            assertEquals(!coversThem, tierHas(s, "<<s3>>"));
            assertEquals(coversThem, s.figures().tier().warning().isEmpty());
        });
    }

    @Test
    void theGroupsOfAStreamWhoseFolderIsMissingStay() throws Exception {
        play(SERVER_WITH_TIER, FOLDERS, s -> {
            s.append("orders", "1");
            GroupId group = new GroupId(new StreamName("orders"), "mail");
            s.call(backend -> backend.groups().put(group, Start.EARLIEST, Map.of(), Groups.Existing.KEEP));
            var unused = stopWithOrders(s);
            List<String> objects = List.copyOf(s.objects("s/").keySet());
            Trees.delete(s.directory().resolve("archive/orders"));
            s.start();
            assertKept(s, objects);
        });
    }

    @Test
    void aLateSegmentKeepsNoPayloadThatWasErasedBeforeItsArrival() throws Exception {
        play(CLUSTER, FOLDERS + " erase_within=1m", s -> {
            Map<String, byte[]> unlisted = killWithStaleListing(s);
            s.start();
            Position first = s.read("orders").byId().firstKey();
            s.call(backend -> backend.erasures().event(new StreamName("orders"), ErasingClient.text(first)));
            s.run(120_000);
            s.world.bucket.putAll(unlisted);
            assertTrue(tierHas(s, "<<s1>>"));

            s.killAndStart();
            s.run(5_000);

            assertFalse(tierHas(s, "<<s1>>"));
            assertTrue(tierHas(s, "<<s3>>"));
        });
    }

    @ParameterizedTest
    @ValueSource(strings = {"a", "b", "c"})
    void oneReadableRecordShowsThatATierIsAnotherServers(String readable) throws Exception {
        play(SERVER_WITH_TIER, FOLDERS, s -> {
            List.of("a", "b", "c").forEach(name -> s.append(name, "1"));
            s.stop();
            startOnceWithoutTier(s);
            s.world.bucket.replaceAll(
                    (name, content) -> name.matches("s/[abc]/.*/stream/.*") && !name.startsWith("s/" + readable)
                            ? new byte[] {'?'}
                            : content);

            String refusal = s.site.tryStart();

            assertTrue(refusal.contains("another server's streams"), refusal);
        });
    }
}
