package dev.tidemark.simulation;

import static dev.tidemark.simulation.Plan.Kind.CLUSTER;
import static dev.tidemark.simulation.Plan.Kind.SERVER;
import static dev.tidemark.simulation.ShardScene.FOLDERS;
import static dev.tidemark.simulation.ShardScene.play;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;

import dev.tidemark.event.Event;
import dev.tidemark.event.chunk.Slice;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.Problem;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.event.id.StripeId;
import dev.tidemark.group.Claim;
import dev.tidemark.group.GroupId;
import dev.tidemark.group.Groups;
import dev.tidemark.group.PendingPage;
import dev.tidemark.group.PendingQuery;
import dev.tidemark.group.Settle;
import dev.tidemark.group.Start;
import dev.tidemark.group.Take;
import dev.tidemark.group.Taken;
import dev.tidemark.ingest.ProducerHeaders;
import dev.tidemark.livelog.FakeLiveLog;
import io.vertx.core.Future;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Groups keep their state and the order of keys through kills and losses. */
class GroupScriptsTest {
    private static final GroupId GROUP = new GroupId(new StreamName("s"), "g");
    private static final Map<String, Object> KEYED = Map.of("order_key", "@.key");

    /** Appends one batch whose events have the same key, and creates the group. */
    private static List<Position> begin(ShardScene s, int events, Map<String, Object> settings) {
        List<Position> ids = s.appendAll("s", Collections.nCopies(events, "{\"key\":1}"), ProducerHeaders.NONE);
        Map<String, Object> all = new TreeMap<>(settings);
        all.put("ack_wait", "1h");
        s.call(backend -> backend.groups().put(GROUP, Start.EARLIEST, all, Groups.Existing.KEEP));
        return ids;
    }

    private static List<Position> take(ShardScene s, int max) {
        Take take = new Take("w", max, 1 << 20, 0, List.of(), Take.Mode.PLAIN, s.world.random.nextLong() | 1);
        return ids(s.call(backend -> backend.groups().take(GROUP, take)).events());
    }

    private static List<Position> ids(List<Slice> events) {
        return events.stream()
                .flatMap(slice -> IntStream.range(slice.from(), slice.to()).mapToObj(slice.chunk()::position))
                .toList();
    }

    private static void settle(ShardScene s, Settle.Verb verb, List<Position> ids) {
        s.call(backend -> backend.groups().settle(GROUP, Settle.of(verb, "w", ids)));
    }

    private static void release(ShardScene s, List<Position> ids, long delayMs) {
        s.call(backend -> backend.groups().settle(GROUP, new Settle(Settle.Verb.RELEASE, "w", ids, delayMs, "")));
    }

    private static List<Position> pending(ShardScene s, boolean dead) {
        PendingQuery all = new PendingQuery(dead, Position.ZERO, Position.MAX, null, 0, 5_000, true);
        return s.call(backend -> backend.groups().pending(GROUP, all)).events().stream()
                .map(PendingPage.Event::id)
                .toList();
    }

    @Test
    void aTakeThatANodeRepeatsHasItsGapAgain() throws Exception {
        ShardScene.play(Plan.Kind.SERVER, ShardScene.FOLDERS, s -> {
            s.append("s", "lost");
            s.loseRedisWithTheOwner();
            List<Position> ids = begin(s, 1, Map.of());
            Take take = new Take("w", 9, 1 << 20, 0, List.of(), Take.Mode.PLAIN, 7);
            for (int tries = 0; tries < 3; tries++) {
                Taken taken = s.call(backend -> backend.groups().take(GROUP, take));
                assertEquals(ids, ids(taken.events()));
                assertEquals(1, taken.gaps().size());
            }
        });
    }

    @Test
    void takesWithOneTicketGetPastAGapThatNoEventFollows() throws Exception {
        ShardScene.play(Plan.Kind.SERVER, ShardScene.FOLDERS, s -> {
            s.append("s", "lost");
            s.loseRedisWithTheOwner();
            s.run(20_000);
            s.call(backend -> backend.groups().put(GROUP, Start.EARLIEST, Map.of(), Groups.Existing.KEEP));
            Take take = new Take("w", 9, 1 << 20, 0, List.of(), Take.Mode.PLAIN, 7);
            assertEquals(
                    List.of(1, 1, 1, 0, 0),
                    IntStream.range(0, 5)
                            .mapToObj(
                                    tries -> s.call(backend -> backend.groups().take(GROUP, take))
                                            .gaps()
                                            .size())
                            .toList());
        });
    }

    private static StripeId journal(ShardScene s) {
        return s.world.redis.image().keys().keySet().stream()
                .filter(key -> key.stream().name().isJournal())
                .findFirst()
                .orElseThrow();
    }

    @Test
    void aDelayAndALongQueueOutliveATakeOver() throws Exception {
        play(CLUSTER, "", s -> {
            List<Position> ids =
                    begin(s, 5, Map.of("delay", "60s", "order_key", "@.key", "max_pending", 2, "max_waiting", 9));
            s.run(2_000);
            List<Position> other = s.appendAll("s", List.of("{\"key\":2}"), ProducerHeaders.NONE);
            assertEquals(List.of(), take(s, 9));
            s.killAndStart();
            assertEquals(List.of(), take(s, 9));
            assertEquals(1, s.call(backend -> backend.groups().show(GROUP)).behindMs());
            s.run(35_000);
            assertComesAt(s, ids.get(0), ids.get(0).ms() + 60_000);
            assertComesAt(s, other.get(0), other.get(0).ms() + 60_000);
        });
    }

    @Test
    void dueTimesOutliveATakeOver() throws Exception {
        play(CLUSTER, "", s -> {
            List<Position> now = begin(s, 1, Map.of("due_at", "@.at"));
            long dueMs = now.get(0).ms() + 60_000;
            List<Position> ids = s.appendAll(
                    "s", List.of("{\"at\":" + (dueMs + 3_000) + "}", "{\"at\":" + dueMs + "}"), ProducerHeaders.NONE);
            assertEquals(now, take(s, 9));
            s.killAndStart();
            assertEquals(2, s.call(backend -> backend.groups().show(GROUP)).scheduledCount());
            s.run(35_000);
            assertComesAt(s, ids.get(1), dueMs);
            assertComesAt(s, ids.get(0), dueMs + 3_000);
        });
    }

    @Test
    void aLeaveDoesNotOvertakeTheFirstPostponementWhichOutlivesATakeOver() throws Exception {
        play(CLUSTER, "", s -> {
            List<Position> ids = begin(s, 2, KEYED);
            Settle postpone = new Settle(Settle.Verb.POSTPONE, "w", take(s, 9), 60_000L, "");
            long dueMs = s.world.time.wallMs() + 60_000;
            s.call(backend -> Future.all(
                    backend.groups().settle(GROUP, postpone),
                    backend.groups().settle(GROUP, Settle.untried("w", List.of(), Settle.Rest.LEAVES))));
            s.killAndStart();
            assertEquals(List.of(), take(s, 9));
            s.run(35_000);
            assertComesAt(s, ids.get(0), dueMs);
        });
    }

    /** A take that waits gets this event alone, on time, as its first delivery. */
    private static void assertComesAt(ShardScene s, Position id, long dueMs) {
        Take take = new Take("w", 9, 1 << 20, 30_000, List.of(), Take.Mode.PLAIN, s.world.random.nextLong() | 1);
        assertEquals(
                List.of(id),
                ids(s.call(backend -> backend.groups().take(GROUP, take)).events()));
        PendingQuery one = new PendingQuery(false, id, id, null, 0, 1, true);
        PendingPage.Event held =
                s.call(backend -> backend.groups().pending(GROUP, one)).events().get(0);
        assertEquals(1, held.deliveries());
        assertEquals(0, Math.floorDiv(held.givenMs() - dueMs, 1_000), "seconds after the due time");
    }

    @Test
    void anAcknowledgementIsStoredBeforeItsResponse() throws Exception {
        play(SERVER, "", s -> {
            List<Position> ids = begin(s, 3, Map.of());
            assertEquals(ids, take(s, 3));
            s.world.redis.holdBytes(FakeLiveLog.Command.APPEND);
            Settle outer = Settle.of(Settle.Verb.ACK, "w", List.of(ids.get(0), ids.get(2)));
            Future<?> ack = s.site.send("ack", backend -> backend.groups().settle(GROUP, outer));
            s.run(500);
            assertFalse(ack.isComplete());
            s.world.redis.arrive();
            s.await(ack);
            s.killAndStart();
            assertEquals(List.of(ids.get(1)), pending(s, false));
        });
    }

    @Test
    void anEventWaitsWhileAnotherOfItsKeyIsHeldOrDelayed() throws Exception {
        play(SERVER, "", s -> {
            List<Position> ids = begin(s, 2, KEYED);
            List<Position> first = take(s, 9);
            assertEquals(ids.subList(0, 1), first);
            release(s, first, 5_000);
            assertEquals(List.of(), take(s, 9), "after a release");
            s.run(6_000);
            settle(s, Settle.Verb.REJECT, take(s, 9));
            assertEquals(ids.subList(1, 2), take(s, 9));
            settle(s, Settle.Verb.RETRY, first);
            assertEquals(List.of(), take(s, 9), "after a retry");
            Claim any = new Claim(Claim.Kind.ANY, "w", List.of(), Position.ZERO, 5, 1 << 16, 0, true, null, null, null);
            assertEquals(
                    ids.subList(1, 2),
                    ids(s.call(backend -> backend.groups().claim(GROUP, any)).events()));
            s.call(backend -> backend.groups().move(GROUP, Start.EARLIEST));
            assertEquals(List.of(), take(s, 9), "after a move");
        });
    }

    @Test
    void aSnapshotKeepsKeysAndDeadLetters() throws Exception {
        play(SERVER, "", s -> {
            List<Position> ids = begin(s, 3, KEYED);
            settle(s, Settle.Verb.REJECT, take(s, 9));
            s.stop();
            // The first change after an hour writes a snapshot.
            s.world.time.run(3_700_000);
            s.start();
            assertEquals(ids.subList(1, 2), take(s, 9));
            s.killAndStart();
            assertEquals(ids.subList(0, 1), pending(s, true));
            assertEquals(ids.subList(1, 3), pending(s, false));
            assertEquals(List.of(), take(s, 9));
        });
    }

    @Test
    void theDeletionOfAGroupOutlivesRedis() throws Exception {
        play(SERVER, "", s -> {
            begin(s, 1, Map.of());
            s.call(backend -> backend.groups().delete(GROUP));
            s.loseRedisWithTheOwner();
            assertEquals(List.of(), s.call(backend -> backend.groups().list(GROUP.stream())));
        });
    }

    @Test
    void aGroupThatStopsAtGapsStopsAtALostPendingEvent() throws Exception {
        play(SERVER, "", s -> {
            s.create("s", Map.of());
            List<Position> ids = begin(s, 2, Map.of("on_gap", "stop"));
            release(s, take(s, 2), 0);
            StripeId key = s.kept("s").stripe(0);
            s.kill();
            s.world.redis.removeByOthers(key, ids.get(0));
            s.start();
            assertEquals(
                    Problem.Kind.EXPIRED,
                    assertThrows(Problem.class, () -> take(s, 2)).kind());
        });
    }

    @Test
    void theEventsOfALostRecordComeAgain() throws Exception {
        play(SERVER, "", s -> {
            begin(s, 2, Map.of());
            List<Position> first = take(s, 1);
            List<Event> records = s.world.redis.events(journal(s));
            take(s, 1);
            s.kill();
            s.world.redis.removeByOthers(
                    journal(s), records.get(records.size() - 1).entry());
            s.start();
            assertEquals(first, take(s, 1));
        });
    }

    @Test
    void anInterimOwnerLoadsAJournalOfSeveralPagesAfterRedisWasFull() throws Exception {
        play(CLUSTER, "", s -> {
            List<Position> ids = begin(s, 300, Map.of());
            ids.forEach(id -> assertEquals(List.of(id), take(s, 1)));
            s.world.redisReports.isFull = true;
            s.run(30_000);
            s.world.redisReports.isFull = false;
            s.killAndStartInterim();
            assertEquals(ids, pending(s, false));
        });
    }

    @Test
    void aFilterFindsAnEventBehindMorePagesThanOneTakeSearches() throws Exception {
        play(SERVER, "", s -> {
            begin(s, 1, Map.of("filter", "@.key == 2"));
            s.flood("s", 18_000);
            Position wanted = s.append("s", "{\"key\":2}");
            s.stopAndStart();
            assertEquals(
                    List.of(wanted),
                    Stream.generate(() -> take(s, 9))
                            .limit(4)
                            .flatMap(List::stream)
                            .toList());
        });
    }

    @Test
    void aStartRemovesTheJournalOfAStreamWhoseDeletionWasCutShort() throws Exception {
        play(SERVER, FOLDERS, s -> {
            begin(s, 1, Map.of());
            StripeId journal = journal(s);
            s.world.redis.holdBytes(FakeLiveLog.Command.DELETE_STREAM);
            s.beginToDelete("s");
            s.runUntil("s is gone", () -> !s.has("s"));
            s.killAndStart();
            s.run(25_000);
            assertFalse(s.world.redis.exists(journal));
        });
    }

    @Test
    void aTakeOfSeveralPagesOutlivesASnapshotOfSeveralParts() throws Exception {
        play(SERVER, "", s -> {
            List<Position> ids = begin(s, 2_100, Map.of("max_pending", 5_000));
            assertEquals(ids, take(s, ids.size()));
            // Neighbours in different states need a change each.
            List<Position> due = IntStream.range(0, ids.size() / 2)
                    .mapToObj(i -> ids.get(2 * i))
                    .toList();
            s.stop();
            s.world.time.run(3_700_000);
            s.start();
            release(s, due, 0);
            s.killAndStart();
            assertEquals(ids, pending(s, false));
            assertEquals(due, take(s, ids.size()));
        });
    }

    @ParameterizedTest
    @ValueSource(strings = {FOLDERS, ShardScene.YOUNG})
    void aPauseAndADiscardOutliveATakeOver(String settings) throws Exception {
        play(CLUSTER, settings, s -> {
            List<Position> ids = begin(s, 3, Map.of());
            assertEquals(ids.subList(0, 2), take(s, 2));
            pause(s, true);
            settle(s, Settle.Verb.ACK, pending(s, false));
            s.killAndStart();
            assertEquals(List.of(), take(s, 9));
            assertEquals(List.of(), pending(s, false));
            s.site.handOver(() -> {});
            assertEquals(List.of(), take(s, 9));
            pause(s, false);
            assertEquals(ids.subList(2, 3), take(s, 9));
        });
    }

    private static void pause(ShardScene s, boolean pauses) {
        s.call(backend ->
                backend.groups().put(GROUP, Start.EARLIEST, Map.of("paused", pauses), Groups.Existing.CHANGE));
    }
}
