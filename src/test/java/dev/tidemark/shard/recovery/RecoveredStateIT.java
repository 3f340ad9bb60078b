package dev.tidemark.shard.recovery;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.archive.data.AcknowledgedFile;
import dev.tidemark.archive.data.DataDirectory;
import dev.tidemark.archive.data.ReservationFile;
import dev.tidemark.archive.data.ReservationFile.Reservation;
import dev.tidemark.event.id.Generation;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.event.id.StripeId;
import dev.tidemark.livelog.redis.RedisFacts;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What a start makes of the files in a data directory, some of which may be older than others, or missing. */
class RecoveredStateIT {
    private static final long NOW_MS = 1_780_000_000_000L;
    private static final long HIGH_MS = NOW_MS - 3_600_000;
    private static final Position ACKNOWLEDGED = new Position(HIGH_MS - 4_000, 9);
    private static final Reservation RUNNING = Reservation.running(HIGH_MS, "then");
    private static final StripeId STRIPE =
            new StripeId(new StreamId(new StreamName("flights"), new Generation(1_000)), 0);

    @TempDir
    Path root;

    /** A server acknowledged an event and was killed. */
    @BeforeEach
    void leave() {
        try (DataDirectory data = DataDirectory.open(root);
                AcknowledgedFile acknowledged = data.acknowledged(DataDirectory.boot())) {
            data.reservation().write(RUNNING, before -> ReservationFile.Progress.NONE);
            acknowledged.slot(STRIPE).acknowledged(ACKNOWLEDGED, 10);
        }
    }

    private RecoveredState find(Position archived, String redisRunId) {
        RedisFacts redis = new RedisFacts(
                "Redis 7.0.15", "7.0.15", redisRunId, true, "always", "noeviction", 0, 0, false, false, List.of());
        try (DataDirectory data = DataDirectory.open(root);
                AcknowledgedFile acknowledged = data.acknowledged(DataDirectory.boot())) {
            return recover(data, acknowledged, archived, redis);
        }
    }

    private static RecoveredState recover(
            DataDirectory data, AcknowledgedFile acknowledged, Position archived, RedisFacts redis) {
        return RecoveredState.of(new Evidence(
                Evidence.Reserved.in(data.reservation()),
                Evidence.Acknowledged.in(acknowledged),
                archived,
                Evidence.Redis.of(redis),
                false,
                Evidence.Claims.NONE,
                Evidence.Copies.NONE,
                NOW_MS));
    }

    private void write(Reservation reservation) {
        try (DataDirectory data = DataDirectory.open(root)) {
            data.reservation().write(reservation, before -> ReservationFile.Progress.NONE);
        }
    }

    private void restartMachine() throws IOException {
        try (FileChannel file = FileChannel.open(root.resolve("acknowledged"), StandardOpenOption.WRITE)) {
            assertEquals(8, file.write(ByteBuffer.allocate(8).putLong(0, 1), 8));
        }
    }

    private static void assertNoDoubt(RecoveredState found) {
        assertEquals(0, found.lostBelowMs(), found::toString);
        assertEquals(HIGH_MS, found.startMs());
    }

    private static void assertDoubt(RecoveredState found) {
        assertTrue(found.lostBelowMs() > NOW_MS, found::toString);
        assertEquals(found.lostBelowMs(), found.startMs(), "no id is given twice");
        assertFalse(found.clean());
        assertFalse(found.lastIsKnown());
    }

    @Test
    void aKilledServerLeavesNoDoubtWhateverRedisDidSince() throws IOException {
        assertNoDoubt(find(ACKNOWLEDGED, "now"));
        assertTrue(find(ACKNOWLEDGED, "now").lastIsKnown());
        restartMachine();
        assertNoDoubt(find(new Position(HIGH_MS - 1, 0), "now"));
    }

    @Test
    void anArchiveAheadOfWhatWasAcknowledgedProvesThatTheRestIsOlder() {
        Position archived = new Position(ACKNOWLEDGED.ms(), ACKNOWLEDGED.seq() + 1);
        assertDoubt(find(archived, "now"));
        assertEquals(0, find(archived, "then").lostBelowMs(), "a Redis that still runs has lost nothing");
    }

    @Test
    void anArchiveAheadOfTheReservationProvesItEvenAfterTheMachineWasRestarted() throws IOException {
        restartMachine();
        assertDoubt(find(new Position(HIGH_MS, 0), "now"));
        write(new Reservation(HIGH_MS, true, "then", HIGH_MS, 0, 0, Map.of()));
        assertDoubt(find(new Position(HIGH_MS, 0), "now"));
    }

    @Test
    void anArchiveWithoutTheRestOfItsDirectoryIsInDoubt() throws IOException {
        Files.delete(root.resolve("acknowledged"));
        Files.delete(root.resolve("reservation"));
        assertDoubt(find(ACKNOWLEDGED, "now"));
        assertEquals(0, find(Position.ZERO, "now").lostBelowMs(), "a new directory");
    }

    @Test
    void theNextOwnerOfAShardDoesNotMissTheFilesOfTheLastOne() throws IOException {
        String text = Files.readString(root.resolve("reservation"));
        Files.delete(root.resolve("acknowledged"));
        Files.delete(root.resolve("reservation"));
        RedisFacts redis = new RedisFacts(
                "Redis 7.0.15", "7.0.15", "now", true, "always", "noeviction", 0, 0, false, false, List.of());
        try (DataDirectory data = DataDirectory.open(root);
                AcknowledgedFile acknowledged = data.acknowledged(DataDirectory.boot())) {
            data.reservation().restore(text);
            assertNoDoubt(recover(data, acknowledged, ACKNOWLEDGED, redis));
        }
    }

    @Test
    void aMissingFileOfAcknowledgementsIsDoubtUnlessItsVersionHadNoneOrAllWasFolded() throws IOException {
        Files.delete(root.resolve("acknowledged"));
        RecoveredState found = find(ACKNOWLEDGED, "now");
        assertEquals(HIGH_MS, found.lostBelowMs());
        assertFalse(found.lastIsKnown());

        Files.delete(root.resolve("acknowledged"));
        write(new Reservation(HIGH_MS, true, "then", HIGH_MS, 0, 0, Map.of()));
        assertNoDoubt(find(ACKNOWLEDGED, "now"));

        Files.delete(root.resolve("acknowledged"));
        Files.writeString(
                root.resolve("reservation"),
                "{\"format\":1,\"high_ms\":" + HIGH_MS + ",\"clean\":false,\"redis_run_id\":\"then\"}");
        assertNoDoubt(find(Position.ZERO, "now"));
    }

    @Test
    void theDoubtEndsWithTheStartThatFoundIt() {
        Position archived = new Position(ACKNOWLEDGED.ms() + 1, 0);
        RecoveredState found = find(archived, "now");
        write(Reservation.running(found.startMs() + 5_000, found.startMs(), "now", found.lostBelowMs()));
        try (DataDirectory data = DataDirectory.open(root);
                AcknowledgedFile acknowledged = data.acknowledged(DataDirectory.boot())) {
            acknowledged.reached(archived);
        }
        RecoveredState next = find(archived, "later");
        assertEquals(found.lostBelowMs(), next.lostBelowMs(), "for streams that weren't opened since");
        assertEquals(found.startMs() + 5_000, next.startMs());
        assertTrue(next.lastIsKnown());
    }
}
