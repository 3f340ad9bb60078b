package dev.tidemark.simulation;

import static dev.tidemark.simulation.Plan.Kind.CLUSTER;
import static dev.tidemark.simulation.Plan.Kind.SERVER_WITH_TIER;
import static dev.tidemark.simulation.ShardScene.YOUNG;
import static dev.tidemark.simulation.ShardScene.play;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.Problem;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.support.build.Slow;
import dev.tidemark.tier.ContentList;
import dev.tidemark.tier.StreamObjects;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A segment of the shared queue that an owner's listing lacked stays for as long as it has something that the shard lacks. */
class UnseenQueueSegmentsTest {
    private static final String SETTINGS = YOUNG + " erase_within=1m tier.max_lag=1s";
    private static final String QUEUE = StreamObjects.folderOf(StreamName.SHARED_QUEUE);

    /** Longer than any pause before a deletion. */
    private static final long SETTLED_MS = 700_000;

    private static NavigableMap<String, byte[]> segments(ShardScene s) {
        NavigableMap<String, byte[]> all = new TreeMap<>(s.objects(QUEUE));
        all.keySet().removeIf(name -> !name.endsWith(".seg"));
        return all;
    }

    private static void upload(ShardScene s, String stream, String... events) throws IOException {
        s.archive(stream, events);
        s.run(4_000);
    }

    /** Kills the owner after some steps, and takes the segments of these steps out of the bucket's listings. */
    private static Map<String, byte[]> hide(ShardScene s, ShardScene.Script steps) throws IOException {
        Set<String> older = segments(s).keySet();
        steps.run(s);
        s.kill();
        Map<String, byte[]> unlisted = segments(s);
        unlisted.keySet().removeAll(older);
        assertFalse(unlisted.isEmpty());
        s.world.bucket.keySet().removeAll(unlisted.keySet());
        // The list of the content is as new as the segments.
        s.objects(ContentList.ROOT).clear();
        return unlisted;
    }

    /** Starts an owner that has only the tier. */
    private static void move(ShardScene s) throws IOException {
        if (s.site.plan.inCluster()) {
            s.emptyRedis();
            s.start();
        } else {
            s.startFromTier();
        }
    }

    /** Starts an owner that lacks the stream {@code lost}, and the second event of {@code known}. */
    private static Map<String, byte[]> loseInAStaleListing(ShardScene s) throws IOException {
        upload(s, "known", "<<k1>>");
        Map<String, byte[]> unlisted = hide(s, same -> {
            s.archive("known", "<<k2>>");
            upload(s, "lost", "<<l1>>");
        });
        move(s);
        assertFalse(s.has("lost"));
        return unlisted;
    }

    /** Deletes a stream, and waits until a compaction has removed it from the tier. */
    private static void compact(ShardScene s) throws IOException {
        upload(s, "passing", "<<passing>>");
        assertTrue(tierHas(s, "<<passing>>"));
        s.delete("passing");
        s.run(60_000);
        assertFalse(tierHas(s, "<<passing>>"));
    }

    private static boolean tierHas(ShardScene s, String payload) throws IOException {
        return Remains.placesOf(payload, s.world, s.site).stream().anyMatch(place -> place.endsWith(".seg"));
    }

    private static void assertNamed(ShardScene s) {
        String warning = s.figures().tier().warning();
        assertTrue(warning.contains("no reader uses " + QUEUE), warning);
    }

    private static void assertGone(ShardScene s, Map<String, byte[]> segments) {
        assertEquals(
                List.of(),
                segments.keySet().stream().filter(s.world.bucket::containsKey).toList());
        assertEquals("", s.figures().tier().warning());
    }

    @Test
    void theOnlyCopyStaysAlsoIfItAppearsAfterACompaction() throws Exception {
        theOnlyCopyStaysAndIsNamed(Plan.Kind.CLUSTER, true);
    }

    @Slow
    @ParameterizedTest
    @CsvSource({"CLUSTER, false", "CLUSTER, true", "SERVER_WITH_TIER, false", "SERVER_WITH_TIER, true"})
    void theOnlyCopyStaysAndIsNamed(Plan.Kind kind, boolean appearsAfterACompaction) throws Exception {
        play(kind, SETTINGS, s -> {
            Map<String, byte[]> unlisted = loseInAStaleListing(s);
            if (appearsAfterACompaction) {
                compact(s);
            }
            s.world.bucket.putAll(unlisted);
            s.run(SETTLED_MS);
            assertNamed(s);

            for (int owner = 0; owner < 3; owner++) {
                compact(s);
                s.kill();
                if (owner == 0) {
                    s.start();
                } else {
                    move(s);
                }
                s.run(SETTLED_MS);
                assertTrue(tierHas(s, "<<l1>>") && tierHas(s, "<<k2>>"));
                assertNamed(s);
                assertEquals(List.of("<<k1>>"), s.read("known").events());
            }
            assertTrue(s.world.bucket.containsKey(new TreeMap<>(unlisted).lastKey()));

            s.world.bucket.keySet().removeAll(unlisted.keySet());
            s.run(70_000);
            assertEquals("", s.figures().tier().warning());
        });
    }

    @ParameterizedTest
    @CsvSource({"CLUSTER, false", "CLUSTER, true", "SERVER_WITH_TIER, false", "SERVER_WITH_TIER, true"})
    void aDeletedStreamLeavesASegmentThatStays(Plan.Kind kind, boolean appearsAfterwards) throws Exception {
        play(kind, SETTINGS, s -> {
            Map<String, byte[]> unlisted = loseInAStaleListing(s);
            if (!appearsAfterwards) {
                s.world.bucket.putAll(unlisted);
            }
            s.delete("known");
            s.run(60_000);
            if (appearsAfterwards) {
                s.world.bucket.putAll(unlisted);
                s.run(SETTLED_MS);
            }

            assertFalse(tierHas(s, "<<k1>>") || tierHas(s, "<<k2>>"));
            s.killAndStart();
            compact(s);
            assertTrue(tierHas(s, "<<l1>>"));
            assertNamed(s);
        });
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void theNextStartFinishesADeletionInASegmentThatStays(boolean isDirect) throws Exception {
        play(SERVER_WITH_TIER, SETTINGS + " memory.idle_after=1h", s -> {
            s.world.bucket.putAll(loseInAStaleListing(s));
            if (isDirect) {
                s.flood("known", 2_000);
                s.fold("known");
            }
            assertEquals(isDirect, !s.kept("known").isYoung());
            compact(s);
            s.world.refusedWrites = "put .*_\\d{10}_\\d+\\.seg";
            s.delete("known");
            s.run(5_000);
            assertTrue(tierHas(s, "<<k2>>"));
            s.kill();
            s.world.refusedWrites = "";

            s.start();
            s.run(60_000);

            assertFalse(tierHas(s, "<<k2>>"));
            assertTrue(tierHas(s, "<<l1>>"));
        });
    }

    @ParameterizedTest
    @CsvSource({"CLUSTER, false", "CLUSTER, true", "SERVER_WITH_TIER, false", "SERVER_WITH_TIER, true"})
    void anErasureReachesASegmentThatStays(Plan.Kind kind, boolean coversTheLost) throws Exception {
        play(kind, SETTINGS, s -> {
            s.world.bucket.putAll(loseInAStaleListing(s));
            Position first = s.read("known").byId().firstKey();
            s.append("known", "3");
            Position last = s.append("known", "4");
            StreamName name = new StreamName("known");

            s.call(backend -> coversTheLost
                    ? backend.erasures().before(name, ErasingClient.text(last))
                    : backend.erasures().event(name, ErasingClient.text(first)));
            s.runUntil("the erasure is swept", () -> s.kept("known").erasure().isSwept());

            assertFalse(tierHas(s, "<<k1>>"));
            assertEquals(!coversTheLost, tierHas(s, "<<k2>>"));
            assertTrue(tierHas(s, "<<l1>>"));
            assertEquals("", s.figures().sweeper().warning());
            assertNamed(s);
        });
    }

    @Test
    void aStreamThatIsDeletedWhileTheTierIsUnreachableLeavesASegmentThatAppearsLater() throws Exception {
        play(SERVER_WITH_TIER, SETTINGS, s -> {
            Map<String, byte[]> unlisted = loseInAStaleListing(s);
            s.world.failingRequestsPercent = 100;
            upload(s, "other", "1");
            s.run(30_000);
            assertEquals(
                    Problem.Kind.UNAVAILABLE,
                    assertThrows(Problem.class, () -> s.delete("known")).kind());
            s.world.failingRequestsPercent = 0;
            s.run(120_000);

            s.world.bucket.putAll(unlisted);
            s.run(SETTLED_MS);

            assertFalse(tierHas(s, "<<k2>>"));
            assertTrue(tierHas(s, "<<l1>>"));
        });
    }

    @Test
    void aStreamThatWasDeletedInTheUnseenSegmentsLeavesThem() throws Exception {
        play(SERVER_WITH_TIER, YOUNG + " tier.max_lag=1s", s -> {
            upload(s, "known", "1");
            Map<String, byte[]> unlisted = hide(s, same -> {
                upload(s, "brief", "<<brief>>");
                s.delete("brief");
                s.run(4_000);
            });
            move(s);
            upload(s, "known", "2");

            s.world.bucket.putAll(unlisted);
            s.run(SETTLED_MS);

            assertGone(s, unlisted);
        });
    }

    @Test
    void aDeletionThatAStaleListingHasUndoneIsNamed() throws Exception {
        play(SERVER_WITH_TIER, YOUNG + " tier.max_lag=1s", s -> {
            upload(s, "known", "1");
            Map<String, byte[]> unlisted = hide(s, same -> {
                s.delete("known");
                s.run(4_000);
            });
            move(s);
            upload(s, "known", "2");

            s.world.bucket.putAll(unlisted);
            s.run(SETTLED_MS);
            assertNamed(s);

            s.delete("known");
            s.run(SETTLED_MS);
            assertEquals("", s.figures().tier().warning());
        });
    }

    @ParameterizedTest
    @CsvSource({"CLUSTER, false", "CLUSTER, true", "SERVER_WITH_TIER, false", "SERVER_WITH_TIER, true"})
    void aLateUploadGoesWithoutAnAlarmIfNothingIsLost(Plan.Kind kind, boolean restartsAgain) throws Exception {
        play(kind, YOUNG + " tier.max_lag=1s fold_max_lag=1s", s -> {
            upload(s, "known", "1");
            s.world.uploadsLateByMs = 20_000;
            s.append("known", "2");
            s.append("new", "1");
            s.append("brief", "<<brief>>");
            s.run(8_000);
            s.kill();
            s.world.uploadsLateByMs = 0;
            Map<String, byte[]> late = new TreeMap<>();
            s.world.lateUploads.forEach(name -> late.put(name, new byte[0]));
            s.start();
            s.delete("brief");
            s.runUntil("the uploads arrive", () -> s.world.bucket.keySet().containsAll(late.keySet()));
            if (restartsAgain) {
                s.killAndStart();
            }

            for (int second = 0; second < 130; second++) {
                s.run(1_000);
                assertEquals("", s.figures().tier().warning());
            }

            assertFalse(late.isEmpty());
            assertGone(s, late);
            s.assertWhole("known", "1", "2");
            s.assertWhole("new", "1");
        });
    }

    private static Position end(Map<String, byte[]> segments) {
        return StreamObjects.Range.of(new TreeMap<>(segments).lastKey()).through();
    }

    /** Two owners in a row write the same numbers of entries. The third continues the first, and then the second's arrive. */
    @ParameterizedTest
    @EnumSource(names = {"CLUSTER", "SERVER_WITH_TIER"})
    void aLateSegmentNeverReplacesTheOneThatAnOwnerHasContinued(Plan.Kind kind) throws Exception {
        play(kind, SETTINGS, s -> {
            upload(s, "known", "1");
            s.kill();
            Map<String, byte[]> continued = hide(s, same -> {
                move(s);
                upload(s, "kept", "<<kept>>");
            });
            Map<String, byte[]> late = hide(s, same -> {
                move(s);
                upload(s, "late", "<<late>>");
            });
            assertEquals(end(continued), end(late));
            s.world.bucket.putAll(continued);
            move(s);
            upload(s, "newer", "1");
            s.kill();

            s.world.bucket.putAll(late);
            move(s);

            assertEquals(
                    List.of(true, true, true, false),
                    List.of(s.has("known"), s.has("kept"), s.has("newer"), s.has("late")));
            assertTrue(s.objects(QUEUE).keySet().stream().anyMatch(name -> name.contains("/follows/")));
            upload(s, "newest", "1");
            compact(s);
            s.run(SETTLED_MS);
            assertFalse(s.objects(QUEUE).keySet().stream().anyMatch(name -> name.contains("/follows/")));
        });
    }

    /** The next owner has no tombstone, and so learns only from the marker that these segments are outdated. */
    @ParameterizedTest
    @ValueSource(ints = {1, 2})
    void theNextOwnerDeletesTheSegmentsThatACompactionHasLeft(int compactions) throws Exception {
        play(SERVER_WITH_TIER, SETTINGS, s -> {
            Map<String, byte[]> left = new TreeMap<>();
            for (int i = 0; i < compactions; i++) {
                upload(s, "passing", "<<passing" + i + ">>");
                s.killAndStart();
                upload(s, "known", "event");
                left.putAll(segments(s));
                s.delete("passing");
                s.run(60_000);
            }
            s.kill();
            s.world.bucket.putAll(left);
            assertTrue(tierHas(s, "<<passing0>>"));

            move(s);
            s.run(5_000);

            assertGone(s, left);
        });
    }

    @ParameterizedTest
    @EnumSource(names = {"CLUSTER", "SERVER_WITH_TIER"})
    void theNextOwnerDeletesReplacedSegments(Plan.Kind kind) throws Exception {
        play(kind, SETTINGS, s -> {
            upload(s, "known", "1");
            upload(s, "known", "2");
            s.kill();
            NavigableMap<String, byte[]> replaced = segments(s);
            replaced.pollLastEntry();
            assertFalse(replaced.isEmpty());

            s.start();
            s.run(SETTLED_MS);

            assertGone(s, replaced);
        });
    }

    @Test
    void aDamagedSegmentIsNamedUntilACompactionRemovesIt() throws Exception {
        play(CLUSTER, SETTINGS, s -> {
            Map<String, byte[]> unlisted = loseInAStaleListing(s);
            unlisted.values().forEach(segment -> segment[segment.length - 20] ^= 1);
            s.world.bucket.putAll(unlisted);
            s.run(SETTLED_MS);
            assertNamed(s);

            s.delete("known");
            s.run(60_000);

            assertGone(s, unlisted);
        });
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1})
    void aDamagedSegmentStaysBesideAnIntactOne(int damaged) throws Exception {
        play(CLUSTER, SETTINGS, s -> {
            upload(s, "known", "1");
            Map<String, byte[]> unlisted = hide(s, same -> {
                upload(s, "lost", "1");
                upload(s, "lost", "2");
            });
            move(s);
            String name = List.copyOf(unlisted.keySet()).get(damaged * (unlisted.size() - 1));
            assertTrue(unlisted.size() > 1);
            unlisted.get(name)[unlisted.get(name).length - 20] ^= 1;

            s.world.bucket.putAll(unlisted);
            s.run(SETTLED_MS);

            assertTrue(s.world.bucket.containsKey(name));
            assertNamed(s);
        });
    }

    /** The lost streams fill more than a block. */
    @Test
    void aDeletedStreamLeavesAnEarlierBlockOfASegmentThatStays() throws Exception {
        play(SERVER_WITH_TIER, SETTINGS + " memory.idle_after=1h", s -> {
            upload(s, "known", "<<k1>>");
            Map<String, byte[]> older = new TreeMap<>(s.objects(QUEUE));
            Map<String, byte[]> unlisted = hide(s, same -> {
                s.world.refusedWrites = "put .*seg";
                s.archive("known", "<<k2>>");
                for (int i = 0; i < 300; i++) {
                    s.archive(
                            "lost" + i,
                            "<<l" + i + ">>" + s.world.random.longs(75).boxed().toList());
                }
                s.world.refusedWrites = "";
                s.run(40_000);
            });
            s.objects(QUEUE).clear();
            s.world.bucket.putAll(older);
            move(s);
            s.world.bucket.putAll(unlisted);
            assertTrue(tierHas(s, "<<k2>>"));

            s.delete("known");
            s.run(120_000);

            assertFalse(tierHas(s, "<<k1>>") || tierHas(s, "<<k2>>"));
            assertTrue(tierHas(s, "<<l0>>") && tierHas(s, "<<l299>>"));
        });
    }
}
