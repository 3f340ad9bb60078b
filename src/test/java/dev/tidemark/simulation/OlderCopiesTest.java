package dev.tidemark.simulation;

import static dev.tidemark.simulation.Plan.Kind.SERVER;
import static dev.tidemark.simulation.ShardScene.FOLDERS;
import static dev.tidemark.simulation.ShardScene.YOUNG;
import static dev.tidemark.simulation.ShardScene.play;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.event.id.Position;
import dev.tidemark.simulation.machine.DiskImage;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A single server's data directory and its external Redis each expose an older copy of the other. */
class OlderCopiesTest {
    /** Only a request archives an event, also after a start. */
    private static final String LAZY = " fold_max_lag=1h";

    /** Appends an event, and lets the machine stop before its acknowledgement is on disk. */
    private static Position appendAndLosePower(ShardScene s) throws IOException {
        byte[] forced = Files.readAllBytes(s.site.data.resolve("acknowledged"));
        Position id = s.append("s", "newest");
        s.site.kill(true);
        Files.write(s.directory().resolve("acknowledged"), forced);
        return id;
    }

    /** Archives an event, and returns a copy of Redis from some seconds after it. */
    private static Runnable archiveAndCopyRedis(ShardScene s) throws IOException {
        s.archive("s", "one");
        s.run(10_000);
        return s.world.saveRedis();
    }

    /** Starts a server that gets no time to open a stream by itself. */
    private static void startAndReplaceRedis(ShardScene s, Runnable replace) throws IOException {
        var unused = s.site.newProcess().start();
        s.runUntil("the server listens", () -> s.site.owner.backend() != null);
        replace.run();
        s.run(2_000);
    }

    // ---- Redis is older

    @ParameterizedTest
    @ValueSource(strings = {YOUNG, FOLDERS})
    void aStartAfterAPowerLossNoticesABackupOfRedis(String settings) throws Exception {
        play(SERVER, settings, s -> {
            Runnable older = archiveAndCopyRedis(s);
            s.run(3_000);
            Position lost = appendAndLosePower(s);
            older.run();
            s.start();
            s.killAndStart();
            s.assertLacks("s", lost, "one");
        });
    }

    @ParameterizedTest
    @ValueSource(strings = {YOUNG, FOLDERS})
    void aServerThatHasRestartedNoticesACopyFromJustBeforeThePowerLoss(String settings) throws Exception {
        play(SERVER, settings + LAZY, s -> {
            Runnable older = archiveAndCopyRedis(s);
            Position lost = appendAndLosePower(s);
            startAndReplaceRedis(s, older);
            s.run(5_000);
            s.assertLacks("s", lost, "one");
        });
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void theNextStartNoticesThatCopyToo(boolean stopsInOrder) throws Exception {
        play(SERVER, FOLDERS + LAZY, s -> {
            Runnable older = archiveAndCopyRedis(s);
            Position lost = appendAndLosePower(s);
            startAndReplaceRedis(s, older);
            s.archive("other", "one");
            s.run(10_000);
            if (stopsInOrder) {
                s.stopAndStart();
            } else {
                s.killAndStart();
            }
            s.assertLacks("s", lost, "one");
        });
    }

    @Test
    void aStreamWhoseWholeNoteIsLostGetsItsGapToo() throws Exception {
        play(SERVER, FOLDERS + LAZY, s -> {
            byte[] forced = Files.readAllBytes(s.site.data.resolve("acknowledged"));
            s.create("s", Map.of());
            Runnable older = s.world.saveRedis();
            Position lost = appendAndLosePower(s);
            Files.write(s.directory().resolve("acknowledged"), forced);
            startAndReplaceRedis(s, older);
            s.run(2_000);
            s.assertLacks("s", lost);
        });
    }

    @ParameterizedTest
    @ValueSource(strings = {YOUNG, FOLDERS})
    void restartsOfRedisWithItsFilesAroundAPowerLossAddNoGap(String settings) throws Exception {
        play(SERVER, settings + LAZY, s -> {
            s.archive("quiet", "one");
            s.archive("s", "one");
            appendAndLosePower(s);
            s.world.saveRedis().run();
            startAndReplaceRedis(s, () -> s.world.saveRedis().run());
            s.run(5_000);
            s.assertWhole("s", "one", "newest");
            s.kill();
            s.world.saveRedis().run();
            s.start();
            s.stopAndStart();
            s.assertWhole("quiet", "one");
            s.assertWhole("s", "one", "newest");
        });
    }

    // ---- the directory is older

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aSnapshotOfTheWholeDirectoryGetsAGap(boolean wasRunning) throws Exception {
        play(SERVER, YOUNG, s -> {
            s.archive("s", "one");
            if (!wasRunning) {
                s.stop();
            }
            DiskImage snapshot = new DiskImage(wasRunning ? s.site.data : s.directory());
            if (!wasRunning) {
                s.start();
            }
            Position lost = s.append("s", "lost");
            s.awaitIdle("s");
            s.run(7_000);
            s.kill();
            snapshot.putBack(s.directory());
            s.start();
            s.killAndStart();
            s.assertLacks("s", lost, "one");
            s.archive("s", "two");
            s.create("newer", Map.of());
            s.stopAndStart();
            s.assertLacks("s", lost, "one", "two");
            s.assertWhole("newer");
        });
    }

    @ParameterizedTest
    @CsvSource({
        FOLDERS + ",id",
        FOLDERS + ",before",
        FOLDERS + ",deletion",
        YOUNG + ",id",
        YOUNG + ",before",
        YOUNG + ",deletion"
    })
    void aSnapshotFromBeforeAnErasureOrADeletionIsRefused(String settings, String removal) throws Exception {
        play(SERVER, settings, s -> {
            s.archive("earlier", "one");
            s.delete("earlier");
            List<Position> ids = ErasingScriptsTest.append(s, "a b");
            s.run(30_000);
            DiskImage before = new DiskImage(s.site.data);
            switch (removal) {
                case "id" -> ErasingScriptsTest.erase(s, ids.get(0));
                case "before" -> ErasingScriptsTest.eraseBefore(s, ids.get(1));
                default -> s.delete("s");
            }
            s.kill();
            DiskImage after = new DiskImage(s.directory());

            before.putBack(s.directory());
            for (int tries = 0; tries < 2; tries++) {
                assertTrue(s.site.tryStart().contains("would come back"));
            }

            after.putBack(s.directory());
            s.start();
            assertFalse(s.has("s") && s.read("s").events().contains("<<a>>"));

            s.kill();
            before.putBack(s.directory());
            s.acceptOlderCopy();
            s.start();
            assertEquals(ErasingScriptsTest.marked("a b"), s.read("s").events());
        });
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void redisLearnsOfAnErasureAgainAfterItHasLostTheMarker(boolean restarts) throws Exception {
        play(SERVER, FOLDERS, s -> {
            List<Position> ids = ErasingScriptsTest.append(s, "a b");
            s.run(30_000);
            DiskImage before = new DiskImage(s.site.data);
            ErasingScriptsTest.erase(s, ids.get(0));
            if (restarts) {
                s.kill();
            }
            s.acceptOlderCopy();
            s.run(10_000);
            s.kill();

            before.putBack(s.directory());
            assertTrue(s.site.tryStart().contains("would come back"));
        });
    }

    @Test
    void aSnapshotGetsAGapAlthoughAFenceHidesTheTrimmedEvents() throws Exception {
        play(SERVER, FOLDERS, s -> {
            s.archive("s", "one");
            s.stop();
            DiskImage snapshot = new DiskImage(s.directory());
            s.start();
            Position lost = s.append("s", "lost");
            s.awaitTrim("s");
            s.killAndStart();
            s.assertWhole("s", "one", "lost");
            s.stop();
            snapshot.putBack(s.directory());
            s.start();
            s.assertLacks("s", lost, "one");
        });
    }

    @Test
    void aReservationThatAnOlderReleaseHasWrittenProvesNothing() throws Exception {
        play(SERVER, YOUNG, s -> {
            s.archive("s", "one");
            s.run(10_000);
            s.site.kill(true);
            Path file = s.directory().resolve("reservation");
            JsonObject reservation = new JsonObject(Files.readString(file));
            reservation.remove("progress");
            Files.writeString(file, reservation.encode());
            s.start();
            s.killAndStart();
            s.assertWhole("s", "one");
        });
    }
}
