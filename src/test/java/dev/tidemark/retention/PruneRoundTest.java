package dev.tidemark.retention;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.tidemark.event.FakeClock;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.settings.Setting;
import dev.tidemark.event.settings.Units;
import dev.tidemark.keeper.FixedStream;
import dev.tidemark.keeper.KeeperWorld;
import dev.tidemark.stream.FoldStatus;
import dev.tidemark.stream.Folds;
import dev.tidemark.stream.LiveStream;
import dev.tidemark.stream.SafeMark;
import io.vertx.core.Future;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** An archive is looked at when its stream has changed or its oldest file has become too old, also if the stream is closed. */
class PruneRoundTest {
    private static final long HOUR_MS = 3_600_000;

    private final FakeClock clock = FakeClock.atStart();
    private final List<String> prunes = new ArrayList<>();
    private Future<Position> answer = Future.succeededFuture(Position.MAX);
    private Position watermark = Position.ZERO;
    private Position copied = Position.ZERO;
    private Position prunable = Position.MAX;
    private long localMaxAgeMs = Units.NONE;

    private final Folds folds = new Folds() {
        @Override
        public Future<Position> prune(LiveStream stream, Position olderThan, long bytesMax) {
            String age = olderThan.equals(Position.ZERO) ? "any" : clock.wallMs() - olderThan.ms() + " ms";
            prunes.add(age + ", " + (bytesMax == Long.MAX_VALUE ? "any" : bytesMax + " bytes"));

            return answer;
        }

        @Override
        public FoldStatus status(LiveStream stream) {
            return new FoldStatus(watermark, Position.ZERO, 0, null, 0, "ok", 1, "", 0, 0, 0, 0);
        }

        @Override
        public Future<Position> fold(LiveStream stream) {
            throw new UnsupportedOperationException();
        }

        @Override
        public Future<Position> foldAll(LiveStream stream) {
            throw new UnsupportedOperationException();
        }
    };
    private long overdueMs = Long.MAX_VALUE;
    private PruneRound round = round();

    private PruneRound round() {
        return new PruneRound(
                folds,
                new TierRules(SafeMark.NOT_NEEDED, stream -> prunable, stream -> copied, localMaxAgeMs),
                stream -> Future.succeededFuture(overdueMs),
                clock);
    }

    /** Rounds every five seconds for a while; gives what was pruned. */
    private List<String> rounds(long ms, Map<Setting, Long> chosen) {
        prunes.clear();
        for (long passed = 0; passed < ms; passed += 5_000) {
            round.run(List.of(new FixedStream(KeeperWorld.STREAM, chosen)));
            clock.advanceMs(5_000);
        }
        return List.copyOf(prunes);
    }

    @Test
    void anArchiveWithALimitIsLookedAtOnceUntilSomethingChanges() {
        Map<Setting, Long> bytes = Map.of(Setting.ARCHIVE_MAX_BYTES, 1_000L);
        assertEquals(List.of(), rounds(60_000, Map.of()));
        assertEquals(List.of("any, 1000 bytes"), rounds(60_000, bytes));
        assertEquals(List.of(), rounds(60_000, bytes));
        watermark = new Position(clock.wallMs(), 0);
        assertEquals(List.of("any, 1000 bytes"), rounds(60_000, bytes));
        assertEquals(List.of("any, 2000 bytes"), rounds(60_000, Map.of(Setting.ARCHIVE_MAX_BYTES, 2_000L)));
    }

    @Test
    void anIdleArchiveIsPrunedWhenItsOldestFileHasBecomeTooOld() {
        Map<Setting, Long> age = Map.of(Setting.ARCHIVE_MAX_AGE, 10 * HOUR_MS);
        answer = Future.succeededFuture(new Position(clock.wallMs() - 8 * HOUR_MS, 0));
        assertEquals(1, rounds(2 * HOUR_MS, age).size());
        answer = Future.succeededFuture(Position.MAX);
        assertEquals(List.of(10 * HOUR_MS + " ms, any"), rounds(20 * HOUR_MS, age));
    }

    @Test
    void anArchiveWithOneLongFileIsLookedAtWhenMoreOfItIsOverdue() {
        Map<Setting, Long> age = Map.of(Setting.ARCHIVE_MAX_AGE, 10 * HOUR_MS);
        overdueMs = clock.wallMs() + HOUR_MS;
        assertEquals(1, rounds(HOUR_MS, age).size());
        overdueMs = Long.MAX_VALUE;
        assertEquals(1, rounds(20 * HOUR_MS, age).size());
    }

    @Test
    void filesThatWaitedForTheTierGoWhenItHasThem() {
        Map<Setting, Long> bytes = Map.of(Setting.ARCHIVE_MAX_BYTES, 1_000L);
        prunable = Position.ZERO;
        assertEquals(1, rounds(60_000, bytes).size());
        prunable = new Position(clock.wallMs(), 0);
        assertEquals(1, rounds(60_000, bytes).size());
    }

    @Test
    void afterAFailureTheNextLookComesLater() {
        answer = Future.failedFuture("the disk is away");
        assertEquals(
                2, rounds(60_000, Map.of(Setting.ARCHIVE_MAX_BYTES, 1_000L)).size());
    }

    @Test
    void filesLeaveTheDiskOnceTheyAreOldAndTheTierHasThem() {
        localMaxAgeMs = HOUR_MS;
        round = round();
        answer = Future.succeededFuture(new Position(clock.wallMs() - 2 * HOUR_MS, 0));
        assertEquals(List.of(clock.wallMs() + " ms, any"), rounds(5_000, Map.of()), "the tier has nothing yet");
        copied = new Position(clock.wallMs() - 3 * HOUR_MS, 0);
        assertEquals(List.of(), rounds(25_000, Map.of()));
        assertEquals(List.of(3 * HOUR_MS + 25_000 + " ms, any"), rounds(5_000, Map.of()));
        copied = new Position(clock.wallMs(), 0);
        assertEquals(List.of(HOUR_MS + " ms, any"), rounds(30_000, Map.of()));
        answer = Future.succeededFuture(Position.MAX);
        assertEquals(List.of(HOUR_MS + " ms, any"), rounds(60_000, Map.of()));
        assertEquals(
                List.of(HOUR_MS + " ms, 1000 bytes"),
                rounds(5_000, Map.of(Setting.ARCHIVE_MAX_BYTES, 1_000L)),
                "retention goes on");
    }
}
