package dev.tidemark.simulation;

import static dev.tidemark.simulation.ShardScene.FOLDERS;
import static dev.tidemark.simulation.ShardScene.YOUNG;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.event.id.Position;
import dev.tidemark.support.build.Slow;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/** Redis comes back empty, and later with a backup that has the lost events. Their ordinals may have been given again by then. */
class ReturningEventsTest {
    private static final int LOST = 4;

    /** The time at which the backup returns. */
    enum Return {
        WHILE_SERVED,
        /** Also, but the owner is killed soon after its next append. */
        BEFORE_A_KILL,
        WITH_A_KILL,
        /** Also, but once its events are archived, the Redis from in between returns too. */
        AND_BACK,
        AFTER_A_STOP
    }

    /** A stream for each kind, for each number of events that follow the loss, and for archived and unarchived ones. */
    private record Case(
            StreamKind kind, int following, boolean isArchived, Map<Position, String> sent, List<Position> kept) {
        String name() {
            return kind.stream.value() + "-" + following + (isArchived ? "-archived" : "");
        }

        Position append(ShardScene s) {
            String event = "e" + sent.size();
            Position id = s.append(name(), event);
            sent.put(id, event);
            return id;
        }
    }

    static Stream<Arguments> ways() {
        return Stream.of(Plan.Kind.SERVER, Plan.Kind.CLUSTER)
                .flatMap(kind -> Stream.of(YOUNG, FOLDERS)
                        .flatMap(settings ->
                                Stream.of(Return.values()).map(time -> Arguments.of(kind, time, settings))));
    }

    private static List<Case> cases() {
        List<Case> all = new ArrayList<>();
        for (StreamKind kind : List.of(StreamKind.PLAIN, StreamKind.STRIPED, StreamKind.WINDOWED)) {
            // The loss takes an ordinal, so the last ordinals of both histories are equal with one event less.
            for (int following : List.of(0, 1, LOST - 1, LOST + 1)) {
                for (boolean isArchived : following == 0 ? List.of(false) : List.of(false, true)) {
                    all.add(new Case(kind, following, isArchived, new TreeMap<>(), new ArrayList<>()));
                }
            }
        }
        return all;
    }

    @Test
    void aStartMeetsTheBackup() throws Exception {
        archivingGoesOnAndNoLossIsHidden(Plan.Kind.SERVER, Return.AND_BACK, FOLDERS);
    }

    @Test
    void aRunningServerMeetsTheBackup() throws Exception {
        archivingGoesOnAndNoLossIsHidden(Plan.Kind.SERVER, Return.BEFORE_A_KILL, FOLDERS);
    }

    @Slow
    @ParameterizedTest
    @MethodSource("ways")
    void archivingGoesOnAndNoLossIsHidden(Plan.Kind kind, Return time, String settings) throws Exception {
        ShardScene.play(kind, settings + " fold_max_lag=1h", s -> {
            List<Case> cases = cases();
            for (Case one : cases) {
                s.create(one.name(), one.kind.settings);
                one.kept.add(one.append(s));
            }
            archive(s, cases);
            cases.forEach(
                    one -> Stream.generate(() -> one.append(s)).limit(LOST).toList());
            Runnable backup = s.world.saveRedis();
            s.loseRedisWithTheOwner();
            for (Case one : cases) {
                s.read(one.name());
                List<Position> ids = Stream.generate(() -> one.append(s))
                        .limit(one.following)
                        .toList();
                one.kept.addAll(one.isArchived ? ids : List.of());
            }
            archive(s, cases.stream().filter(Case::isArchived).toList());

            Runnable inBetween = s.world.saveRedis();
            restore(s, time, backup);
            if (time == Return.AND_BACK) {
                archive(s, cases);
                restore(s, time, inBetween);
            }
            assertEquals(List.of(), faults(s, cases));
            cases.forEach(one -> one.kept.add(one.append(s)));
            if (time == Return.BEFORE_A_KILL) {
                s.killAndStart();
                assertEquals(List.of(), faults(s, cases));
            }
            archive(s, cases);
            assertEquals(List.of(), faults(s, cases));
            s.killAndStart();
            assertEquals(List.of(), faults(s, cases));
            cases.forEach(one -> s.assertAuditAddsUp(one.name()));
            s.loseRedisWithTheOwner();
            assertEquals(List.of(), faults(s, cases));
        });
    }

    private static void restore(ShardScene s, Return time, Runnable backup) throws IOException {
        if (time == Return.WITH_A_KILL || time == Return.AND_BACK) {
            s.kill();
        } else if (time == Return.AFTER_A_STOP) {
            s.stop();
        }
        backup.run();
        s.site.trouble(0);
        s.site.start();
        s.run(time == Return.BEFORE_A_KILL ? 1_000 : 15_000);
    }

    private static void archive(ShardScene s, List<Case> cases) throws IOException {
        // Windows close, also for ids that are ahead of the clock after a start.
        s.run(12_000);
        for (Case one : cases) {
            s.fold(one.name());
            Position watermark =
                    s.site.owner.shard().archive(s.kept(one.name()).id()).watermark();
            assertFalse(watermark.isBefore(one.kept.get(one.kept.size() - 1)), one.name() + " isn't archived");
        }
    }

    private static List<String> faults(ShardScene s, List<Case> cases) {
        List<String> faults = new ArrayList<>();
        for (Case one : cases) {
            for (boolean descending : List.of(false, true)) {
                ScriptedClient.Read read = s.read(one.name(), descending);
                assertTrue(one.sent.entrySet().containsAll(read.byId().entrySet()), one.name());
                one.sent.keySet().stream()
                        .filter(id -> !read.byId().containsKey(id))
                        .filter(id -> one.kept.contains(id) || !History.liesIn(read.gaps(), id))
                        .forEach(id -> faults.add(one.name() + " lacks " + one.sent.get(id)));
            }
        }
        return faults.stream().distinct().toList();
    }
}
