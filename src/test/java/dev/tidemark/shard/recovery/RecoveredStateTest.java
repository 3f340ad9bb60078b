package dev.tidemark.shard.recovery;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.archive.data.ReservationFile;
import dev.tidemark.archive.data.ReservationFile.Reservation;
import dev.tidemark.event.id.Position;
import dev.tidemark.runtime.CheckedClock;
import dev.tidemark.shard.recovery.Evidence.Acknowledged;
import dev.tidemark.shard.recovery.Evidence.Claims;
import dev.tidemark.shard.recovery.Evidence.Redis;
import dev.tidemark.shard.recovery.Evidence.Reserved;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The rules of recovery as a table. {@link RecoveredStateIT} gathers the evidence from real files. */
class RecoveredStateTest {
    private static final long NOW_MS = 1_780_000_000_000L;
    private static final long HIGH_MS = NOW_MS - 3_600_000;
    private static final Position LAST = new Position(HIGH_MS - 4_000, 9);

    private static final Reservation KILLED = Reservation.running(HIGH_MS, "then");
    private static final Reservation STOPPED = new Reservation(HIGH_MS, true, "then", HIGH_MS, 0, 0, Map.of());

    private static final Map<String, Reserved> RESERVATIONS = Map.of(
            "none", new Reserved(null, 0, false),
            "killed", new Reserved(KILLED, HIGH_MS, false),
            "stopped", new Reserved(STOPPED, HIGH_MS, false),
            "old version", new Reserved(KILLED, 0, false),
            "was higher", new Reserved(STOPPED, HIGH_MS + 1, false),
            "had a loss", new Reserved(Reservation.running(HIGH_MS, 0, "then", HIGH_MS), HIGH_MS, false),
            "loss in 2090", new Reserved(Reservation.running(HIGH_MS, 0, "then", CheckedClock.END_MS), HIGH_MS, false),
            "node killed", new Reserved(KILLED, HIGH_MS, true),
            "handed over", new Reserved(STOPPED, HIGH_MS, true),
            "replicated", new Reserved(Reservation.running(HIGH_MS, ReservationFile.REPLICATED), HIGH_MS, true));

    private static final Map<String, Acknowledged> ACKNOWLEDGEMENTS = Map.of(
            "exact", new Acknowledged(true, true, LAST, false),
            "rebooted", new Acknowledged(true, false, LAST, false),
            "in doubt", new Acknowledged(true, true, LAST, true),
            "none", new Acknowledged(false, false, Position.ZERO, false));

    private static final Map<String, Position> ARCHIVES = Map.of(
            "empty",
            Position.ZERO,
            "last",
            LAST,
            "last+1",
            LAST.next(),
            "H-1",
            new Position(HIGH_MS - 1, 0),
            "H",
            new Position(HIGH_MS, 0));

    /** All but the first were restarted. */
    private static final Map<String, Redis> REDIS = Map.of(
            "same", new Redis("then", false, false),
            "syncs", new Redis("now", false, true),
            "lazy", new Redis("now", false, false),
            "replica", new Redis("now", true, true));

    /** All but the first have streams in the tier. */
    private static final Map<String, Claims> TIERS = Map.of(
            "none", Claims.NONE,
            "agrees", new Claims(7, 7, false, false),
            "behind", new Claims(7, 6, false, false),
            "ahead", new Claims(7, 8, false, false),
            "doubted", new Claims(7, 7, true, false),
            "whole", new Claims(7, 8, true, true));

    private static final Map<String, Long> TIMES =
            Map.of("0", 0L, "H", HIGH_MS, "ahead", NOW_MS + 8_000, "now", NOW_MS + 5_000);

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            # reservation | acks    | archive | Redis   | tier    | start | lost below | clean | last known | doubt
            none         | none     | empty   | syncs   | none    | 0     | 0     | true  | false |
            # A killed server leaves no doubt, whatever Redis did since.
            killed       | exact    | last    | syncs   | none    | H     | 0     | false | true  |
            killed       | exact    | last    | replica | none    | H     | 0     | false | true  |
            # After a restart of the machine, Redis decides.
            killed       | rebooted | H-1     | syncs   | none    | H     | 0     | false | false |
            killed       | rebooted | last    | same    | none    | H     | 0     | false | false |
            killed       | rebooted | last    | lazy    | none    | H     | H     | false | false | doesn't sync always
            killed       | rebooted | last    | replica | none    | H     | H     | false | false | was a replica
            stopped      | rebooted | last    | lazy    | none    | H     | 0     | true  | false |
            # The archive proves that the rest is older.
            killed       | exact    | last+1  | syncs   | none    | ahead | ahead | false | false | archive is newer
            killed       | exact    | last+1  | same    | none    | ahead | 0     | false | false |
            killed       | rebooted | H       | syncs   | none    | ahead | ahead | false | false | archive is newer
            stopped      | rebooted | H       | syncs   | none    | ahead | ahead | false | false | archive is newer
            was higher   | rebooted | H       | syncs   | none    | H     | 0     | true  | false |
            none         | none     | last    | syncs   | none    | ahead | ahead | false | false | archive is newer
            none         | none     | empty   | syncs   | agrees  | ahead | ahead | false | false | archive is newer
            # The file of acknowledgements is missing.
            killed       | none     | last    | syncs   | none    | H     | H     | false | false | is missing
            stopped      | none     | last    | syncs   | none    | H     | 0     | true  | false |
            old version  | none     | empty   | syncs   | none    | H     | 0     | false | false |
            # An earlier loss is passed on, without a new doubt.
            had a loss   | exact    | last    | syncs   | none    | H     | H     | false | true  |
            loss in 2090 | exact    | last    | syncs   | none    | H     | now   | false | true  |
            # The next owner of a shard.
            node killed  | none     | last    | syncs   | agrees  | H     | 0     | false | false |
            node killed  | none     | last    | same    | behind  | H     | 0     | false | false |
            node killed  | none     | last    | replica | agrees  | ahead | ahead | false | false | was a replica
            replicated   | none     | last    | replica | agrees  | H     | 0     | false | false |
            handed over  | none     | last    | same    | agrees  | H     | 0     | true  | false |
            handed over  | none     | last    | lazy    | agrees  | ahead | ahead | false | false | doesn't sync always
            handed over  | none     | last    | same    | ahead   | ahead | ahead | false | false | lacks writes of an earlier owner
            replicated   | none     | last    | same    | doubted | ahead | ahead | false | false | lacks writes of an earlier owner
            stopped      | none     | last    | lazy    | whole   | H     | 0     | true  | false |
            """)
    void evidenceDecidesWhereIdsGoOnAndWhatMayBeLost(
            String reservation,
            String acknowledgements,
            String archive,
            String redis,
            String tier,
            String start,
            String lostBelow,
            boolean clean,
            boolean lastIsKnown,
            String doubt) {
        Reserved reserved = RESERVATIONS.get(reservation);
        RecoveredState found = RecoveredState.of(new Evidence(
                reserved,
                ACKNOWLEDGEMENTS.get(acknowledgements),
                ARCHIVES.get(archive),
                REDIS.get(redis),
                !tier.equals("none"),
                TIERS.get(tier),
                Evidence.Copies.NONE,
                NOW_MS));
        assertEquals(
                List.of(TIMES.get(start), TIMES.get(lostBelow), clean, lastIsKnown),
                List.of(found.startMs(), found.lostBelowMs(), found.clean(), found.lastIsKnown()));
        assertTrue(doubt == null ? found.doubt().isEmpty() : found.doubt().contains(doubt), found::toString);
        assertEquals(!reserved.isRestored(), found.stop().folded(), "a shard's newest events may be only in Redis");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            # reservation | acks    | older     | start | lost below | last known | doubt
            killed       | exact    | Redis     | H     | 0     | true  |
            killed       | in doubt | Redis     | H     | 0     | true  |
            killed       | rebooted | Redis     | H     | H     | false | Redis has gone back
            replicated   | rebooted | Redis     | ahead | ahead | false | Redis has gone back
            stopped      | rebooted | Redis     | H     | 0     | false |
            killed       | exact    | directory | ahead | ahead | false | is an older copy
            stopped      | rebooted | directory | ahead | ahead | false | is an older copy
            """)
    void anOlderCopyRaisesADoubtUnlessTheAcknowledgementsExposeItsLosses(
            String reservation,
            String acknowledgements,
            String older,
            String start,
            String lostBelow,
            boolean lastIsKnown,
            String doubt) {
        Evidence evidence = new Evidence(
                RESERVATIONS.get(reservation),
                ACKNOWLEDGEMENTS.get(acknowledgements),
                LAST,
                REDIS.get("same"),
                false,
                Claims.NONE,
                new Evidence.Copies(older.equals("Redis"), older.equals("directory"), 0),
                NOW_MS);
        RecoveredState found = RecoveredState.of(evidence);
        assertEquals(acknowledgements.equals("in doubt"), RecoveredState.suspectsUncertainStripes(evidence));
        assertEquals(
                List.of(TIMES.get(start), TIMES.get(lostBelow), lastIsKnown),
                List.of(found.startMs(), found.lostBelowMs(), found.lastIsKnown()));
        assertTrue(doubt == null ? found.doubt().isEmpty() : found.doubt().contains(doubt), found::toString);
    }

    @Test
    void theGapOfAnOlderDirectoryCoversIdsThatWereAheadOfTheClock() {
        Evidence.Copies older = new Evidence.Copies(false, true, NOW_MS + 60_000);
        RecoveredState found = RecoveredState.of(new Evidence(
                RESERVATIONS.get("stopped"),
                new Acknowledged(false, false, Position.ZERO, false),
                LAST,
                REDIS.get("same"),
                false,
                Claims.NONE,
                older,
                NOW_MS));
        assertTrue(found.lostBelowMs() >= older.laterHighMs(), found::toString);
    }
}
