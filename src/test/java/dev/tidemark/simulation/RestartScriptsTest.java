package dev.tidemark.simulation;

import static dev.tidemark.simulation.Plan.Kind.CLUSTER;
import static dev.tidemark.simulation.Plan.Kind.SERVER;
import static dev.tidemark.simulation.Plan.Kind.SERVER_WITH_TIER;
import static dev.tidemark.simulation.ShardScene.FOLDERS;
import static dev.tidemark.simulation.ShardScene.play;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.archive.data.Disk;
import dev.tidemark.catalog.RecordText;
import dev.tidemark.catalog.StreamRecord;
import dev.tidemark.event.id.Gap;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.Problem;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.livelog.FakeLiveLog;
import dev.tidemark.tier.FormatMark;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** A single server goes on with an older Redis, with none, or on a new disk. */
class RestartScriptsTest {
    private static final String LAZY = FOLDERS + " fold_max_lag=1h";

    private static void create(ShardScene s, String... streams) {
        Stream.of(streams).forEach(stream -> s.create(stream, Map.of()));
    }

    @Test
    void memoryIsFoldedAtOnceIfRedisComesBackOlder() throws Exception {
        play(SERVER, LAZY, s -> {
            History stream = s.create(StreamKind.QUIET);
            Follower follower = new Follower(s.world, s.site, stream);
            follower.follow(60_000);
            s.append(stream);
            FakeLiveLog.Image older = s.world.redis.image();
            s.append(stream);
            // The model isn't told of a loss, and so accepts no gap.
            s.world.redis.restore(older);
            s.run(5_000);
            assertEquals(
                    stream.events.lastKey(),
                    s.call(backend -> backend.reads().seam(stream.kind.stream)).watermark());
            s.append(stream);
            s.run(5_000);
            follower.pass(stream.events.lastKey());
            s.checkWhole(stream);
            s.await(s.writers.fold(stream));
            s.checkWhole(stream);
            assertEquals(List.of(), s.gaps(stream.kind));
        });
    }

    @Test
    void eachStreamHasOneGapAfterItsArchiveIfAllElseComesBackOlder() throws Exception {
        play(SERVER, LAZY, s -> {
            create(s, "s", "quiet");
            s.append("s", "1");
            s.archive("quiet", "1");
            s.run(1_500);
            FakeLiveLog.Image older = s.world.redis.image();
            byte[] acknowledged = Files.readAllBytes(s.site.data.resolve("acknowledged"));
            byte[] reservation = Files.readAllBytes(s.site.data.resolve("reservation"));
            s.archive("s", "2");
            Position lost = s.append("s", "lost");
            Position lostOfQuiet = s.append("quiet", "lost");
            s.kill();
            s.world.redis.restore(older);
            Files.write(s.directory().resolve("acknowledged"), acknowledged);
            Files.write(s.directory().resolve("reservation"), reservation);
            s.start();
            assertOneGap(s, "s", lost, "1", "2");
            assertOneGap(s, "quiet", lostOfQuiet, "1");
            assertTrue(s.append("s", "3").isAfter(lost), "an id is given twice");
            s.fold("s");
            assertOneGap(s, "s", lost, "1", "2", "3");
        });
    }

    private static void assertOneGap(ShardScene s, String stream, Position lost, String... others) {
        for (boolean descending : List.of(false, true)) {
            ScriptedClient.Read read = s.read(stream, descending);
            assertEquals(List.of(others), read.events());
            assertEquals(
                    List.of(Gap.Reason.LOST),
                    read.gaps().stream().map(Gap::reason).toList());
            assertTrue(History.liesIn(read.gaps(), lost));
            assertTrue(read.byId().keySet().stream().noneMatch(id -> History.liesIn(read.gaps(), id)));
        }
    }

    @Test
    void aKillBetweenRecordAndKeysLeavesNoGap() throws Exception {
        play(SERVER, FOLDERS, s -> {
            s.create("sorted", Map.of("acceptance_window", "10m"));
            Position lost = s.append("sorted", "lost");
            s.world.redis.holdBytes();
            for (int stripes : List.of(1, 3)) {
                var unused = s.site.owner.send(
                        backend -> backend.ingest().put(new StreamName("cut" + stripes), Map.of("stripes", stripes)));
            }
            s.run(500);
            s.kill();
            s.world.redis.arrive();
            s.emptyRedis();
            s.start();
            for (String stream : List.of("cut1", "cut3")) {
                assertTrue(s.has(stream));
                s.archive(stream, "1");
                s.assertWhole(stream, "1");
            }
            s.assertLacks("sorted", lost);
        });
    }

    /** An empty Redis makes each open stream suspect a loss. Nothing can be lost after an archived finish. */
    @Test
    void anArchivedFinishOutlivesAnOwnerAndItsRedis() throws Exception {
        play(CLUSTER, "", s -> {
            s.create("done", Map.of("finish_after_idle", "2s"));
            s.append("done", "1");
            s.run(6_000);
            List<String> finished = s.read("done").events();
            s.fold("done");
            s.loseRedisWithTheOwner();
            assertEquals(
                    Problem.Kind.FINISHED,
                    assertThrows(Problem.class, () -> s.append("done", "2")).kind());
            s.assertWhole("done", finished);
        });
    }

    @Test
    void aFinishAndADeadlineOutliveAKillAndALossOfRedis() throws Exception {
        play(SERVER, "", s -> {
            s.create("short", Map.of("expire_after", "1h"));
            s.create("long", Map.of("expire_after", "3h"));
            s.create("done", Map.of("finish_after_idle", "2s"));
            s.append("done", "1");
            s.run(6_000);
            List<String> finished = s.read("done").events();
            assertEquals(2, finished.size());
            s.world.redis.deleteByOthers(s.kept("done").stripe(0));
            s.kill();
            s.world.time.run(7_200_000);
            s.start();
            assertTrue(Problem.isNotFound(assertThrows(Problem.class, () -> s.read("short"))));
            s.assertWhole("long");
            assertEquals(
                    Problem.Kind.FINISHED,
                    assertThrows(Problem.class, () -> s.append("done", "2")).kind());
            s.assertWhole("done", finished);
        });
    }

    @Test
    void aStopCopiesEverythingAndLeavesNoGapUntilTheNextServerRuns() throws Exception {
        play(SERVER_WITH_TIER, LAZY, s -> {
            s.create("striped", Map.of("stripes", 3));
            create(s, "s");
            s.append("striped", "1");
            s.append("s", "1");
            s.killAndStart();
            s.stop();
            Path outdated = Files.move(s.directory(), s.directory().resolveSibling("outdated"));

            s.startFromTier();
            s.assertWhole("striped", "1");
            Position lost = s.append("s", "2");
            s.assertWhole("s", "1", "2");
            s.kill();

            Disk.deleteTree(s.directory());
            Files.move(outdated, s.directory());
            String refusal = s.site.tryStart();
            assertTrue(refusal.contains("another server has used the tier since this data directory did"), refusal);
            s.startFromTier();
            assertOneGap(s, "s", lost, "1");
        });
    }

    @Test
    void aNewDiskFinishesTheDeletionsThatWereLostWithTheOldOne() throws Exception {
        play(SERVER_WITH_TIER, FOLDERS, s -> {
            s.append("buried", "1");
            s.append("replaced", "1");
            StreamRecord buried = s.kept("buried").record();
            s.runUntil(
                    "the tier has both streams",
                    () -> s.objects("s/").keySet().stream()
                                    .filter(name -> name.endsWith(".seg"))
                                    .count()
                            == 2);
            Map<String, byte[]> old = new TreeMap<>(s.objects("s/"));
            old.keySet().removeIf(FormatMark::isMark);
            BooleanSupplier areGone = () -> old.keySet().stream().noneMatch(s.world.bucket::containsKey);
            s.delete("buried");
            s.delete("replaced");
            s.append("replaced", "2");
            s.runUntil("the objects are gone", areGone);
            s.stop();

            // One removal got as far as its tombstone, and the other never began.
            byte[] tombstone = RecordText.file(buried.tombstone()).getBytes(StandardCharsets.UTF_8);
            old.forEach((name, bytes) -> s.world.bucket.put(name, name.matches("s/buried/.*json") ? tombstone : bytes));
            s.startFromTier();
            s.runUntil("the objects are gone again", areGone);
            s.assertWhole("replaced", "2");
            assertFalse(s.has("buried"));
        });
    }
}
