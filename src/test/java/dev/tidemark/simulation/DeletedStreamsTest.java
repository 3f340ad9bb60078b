package dev.tidemark.simulation;

import static dev.tidemark.simulation.Plan.Kind.SERVER;
import static dev.tidemark.simulation.ShardScene.FOLDERS;
import static dev.tidemark.simulation.ShardScene.YOUNG;
import static dev.tidemark.simulation.ShardScene.play;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.archive.Trees;
import dev.tidemark.event.id.Problem;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.event.id.StripeId;
import dev.tidemark.livelog.FakeLiveLog;
import dev.tidemark.shard.BackgroundWork;
import dev.tidemark.simulation.machine.Holds;
import dev.tidemark.simulation.machine.JobKind;
import java.io.IOException;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A stream that a single server has deleted is erased and leaves no trouble, and no older copy of Redis brings it back. */
class DeletedStreamsTest {
    private static void startWith(ShardScene s, Runnable olderRedis, boolean losesPower) throws IOException {
        s.site.kill(losesPower);
        olderRedis.run();
        s.start();
        s.run(2_000);
    }

    private static void assertNoTrouble(ShardScene s) {
        assertEquals(List.of(), List.copyOf(s.figures().archive().faults().all()));
    }

    @ParameterizedTest
    @CsvSource({"SERVER, true", "SERVER, false", "SERVER_WITH_TIER, true", "SERVER_WITH_TIER, false"})
    void aDeletedStreamStaysGoneAndLeavesRedisAgain(Plan.Kind kind, boolean isYoung) throws Exception {
        play(kind, isYoung ? YOUNG : FOLDERS, s -> {
            s.append("s", "one");
            StripeId key = s.kept("s").stripe(0);
            Runnable older = s.world.saveRedis();
            s.delete("s");
            s.run(5_000);
            startWith(s, older, true);
            assertFalse(s.has("s"));
            assertFalse(s.world.redis.exists(key));
            assertFalse(s.world.redis.registry().containsKey(new StreamName("s")));
            assertNoTrouble(s);
            s.archive("s", "new");
            s.assertWhole("s", "new");
        });
    }

    @ParameterizedTest
    @ValueSource(strings = {YOUNG, FOLDERS})
    void deletedGroupsStayGone(String settings) throws Exception {
        play(SERVER, settings, s -> {
            History stream = s.create(StreamKind.PLAIN);
            StreamName name = stream.kind.stream;
            Consumers consumers = new Consumers(s.world, s.site, s.model);
            while (!s.has(name.journal().value())) {
                s.site.owner.await("a request", consumers.use(stream));
            }
            Runnable older = s.world.saveRedis();
            s.call(backend -> backend.groups().deleteAll(name));
            startWith(s, older, false);
            assertFalse(s.has(name.journal().value()));
            assertNoTrouble(s);
        });
    }

    @ParameterizedTest
    @ValueSource(strings = {YOUNG, FOLDERS})
    void aDeletedStreamHidesNoNewerOneAfterTheClockWasSetBack(String settings) throws Exception {
        play(SERVER, settings, s -> {
            s.append("s", "old");
            Runnable older = s.world.saveRedis();
            s.delete("s");
            s.stop();
            s.world.time.stepClock(-3_600_000);
            s.start();
            s.archive("s", "new");
            startWith(s, older, false);
            s.assertWhole("s", "new");
        });
    }

    @Test
    void aDeletionThatAKillHasCutShortCountsToo() throws Exception {
        play(SERVER, FOLDERS, s -> {
            s.append("s", "one");
            Runnable older = s.world.saveRedis();
            s.world.redis.holdBytes(FakeLiveLog.Command.DELETE_STREAM);
            s.beginToDelete("s");
            s.world.time.run(500);
            startWith(s, () -> {}, false);
            startWith(s, older, false);
            assertFalse(s.has("s"));
        });
    }

    @Test
    void aStreamThatOnlyLacksItsFolderKeepsItsLiveLog() throws Exception {
        play(SERVER, FOLDERS, s -> {
            s.append("deleted", "one");
            s.delete("deleted");
            s.append("s", "one");
            StripeId key = s.kept("s").stripe(0);
            s.kill();
            Trees.delete(s.directory().resolve("archive/s"));
            s.start();
            s.run(2_000);
            assertEquals(
                    Problem.Kind.UNAVAILABLE,
                    assertThrows(Problem.class, () -> s.read("s")).kind());
            assertTrue(s.world.redis.exists(key));
        });
    }

    @Test
    void aLookThatADeletionOvertakesMissesNoFile() throws Exception {
        play(SERVER, FOLDERS, s -> {
            int point = 0;
            for (; ; point++) {
                s.archive("s", "one");
                Holds.Trap trap = s.world.holds.trap(JobKind.LOOK, point);
                if (!s.world.time.runUntil(trap::hasCaught, 2 * BackgroundWork.SELDOM_MS)) {
                    break;
                }
                s.beginToDelete("s");
                s.run(1_000);
                trap.open();
                s.run(1_000);
                assertFalse(s.has("s"));
                assertNoTrouble(s);
            }
            assertTrue(point > 0, "no look is held");
        });
    }

    /** The first compaction of a process comes early. The second waits for as long as it may. */
    @Test
    void aDeletedStreamLeavesTheDefaultQueueAndItsCopyWithinAnHour() throws Exception {
        play(Plan.Kind.SERVER_WITH_TIER, "memory.idle_after=1s", s -> {
            for (String stream : List.of("a", "b", "c", "d", "e", "first", "second")) {
                s.archive(stream, "<<" + stream + ">>");
                s.run(2_000);
            }
            s.delete("first");
            s.run(16 * 60_000);
            assertEquals(Set.of(), Remains.placesOf("<<first>>", s.world, s.site));
            s.delete("second");
            s.run(45 * 60_000);
            assertTrue(
                    Remains.placesOf("<<second>>", s.world, s.site).stream().anyMatch(place -> place.endsWith(".seg")));
            s.run(7 * 60_000);
            assertEquals(Set.of(), Remains.placesOf("<<second>>", s.world, s.site));
            s.assertWhole("e", "<<e>>");
        });
    }
}
