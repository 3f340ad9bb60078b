package dev.tidemark.simulation;

import static dev.tidemark.simulation.Plan.Kind.CLUSTER;
import static dev.tidemark.simulation.ShardScene.FOLDERS;
import static dev.tidemark.simulation.ShardScene.YOUNG;
import static dev.tidemark.simulation.ShardScene.play;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.backend.Backend;
import dev.tidemark.event.ExpectedEnd;
import dev.tidemark.event.id.EventId;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.Problem;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.group.GroupId;
import dev.tidemark.group.Groups;
import dev.tidemark.group.Start;
import dev.tidemark.group.Take;
import dev.tidemark.ingest.AppendRequest;
import dev.tidemark.ingest.ProducerHeaders;
import dev.tidemark.livelog.FakeLiveLog;
import dev.tidemark.livelog.LiveLog;
import dev.tidemark.read.ReadRequest;
import dev.tidemark.read.View;
import dev.tidemark.simulation.ManyFollowsTest.Client;
import dev.tidemark.simulation.ManyFollowsTest.Messages;
import dev.tidemark.stream.LiveStream;
import io.vertx.core.Future;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Function;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** An owner that hears nothing of a take-over stops trusting its memory before another node has the shard. */
class LeaseScriptsTest {
    @Test
    void aLateResponseToABeatRenewsNoLease() throws Exception {
        play(CLUSTER, FOLDERS, s -> {
            LiveLog liveLog = s.site.shard(0).metrics().live().liveLog();
            s.world.runUntil("beat", 5_000);
            s.site.owner.machine.pause();
            assertFalse(liveLog.isTaken());
            s.world.time.run(5_000);
            // The response to that beat has waited, and no later beat arrives.
            s.world.redis.holdBytes(FakeLiveLog.Command.OTHER);
            s.site.owner.machine.wake();
            s.world.time.run(500);
            assertTrue(liveLog.isTaken());
            s.world.redis.arrive();
            s.runUntil("a new beat renews the lease", () -> !liveLog.isTaken());
        });
    }

    @ParameterizedTest
    @CsvSource({
        "500ms,500ms,false",
        "1s,1s,false",
        "2500ms,2500ms,false",
        "2500ms,500ms,false",
        "500ms,2500ms,false",
        "2500ms,2500ms,true",
        "30s,30s,true",
        "1s,30s,true"
    })
    void theLeaseHasEndedWhenAnotherNodeTakesTheShard(String own, String others, boolean firewallRejects)
            throws Exception {
        play(CLUSTER, FOLDERS + " cluster.dead_after=" + own, s -> {
            s.append("s", "one");
            LiveStream stale = s.kept("s");
            Owner old = s.site.owner;
            s.settings.put("cluster.dead_after", others);
            s.site.add();
            s.run(3_000);
            s.world.runUntil("beat", 5_000);
            s.runUntil("the lease holds", stale::isOurs);
            old.machine.pause();
            if (firewallRejects) {
                s.world.links.close(old.machine);
            }
            s.runUntil("the other node has the shard", () -> s.site.owner != old);
            assertFalse(stale.isOurs());
        });
    }

    /** A successor may have later events, and among them another try of a producer's request. */
    @ParameterizedTest
    @CsvSource({
        "     , true,  PRECONDITION_FAILED, no",
        "1    , true,  PRECONDITION_FAILED, unknown",
        "5    , false, SEQ_GAP,             unknown"
    })
    void anOwnerWithoutALeaseRefusesNothingBecauseOfTheStreamsEnd(
            String seq, boolean expectsEmpty, Problem.Kind withLease, String stored) throws Exception {
        play(CLUSTER, FOLDERS, s -> {
            s.appendAll("s", List.of("one"), new ProducerHeaders("p", "0", "0", null));
            LiveStream stream = s.kept("s");
            var request = s.appending(
                    "s",
                    "application/json",
                    "2",
                    seq == null ? ProducerHeaders.NONE : new ProducerHeaders("p", "0", seq, null),
                    AppendRequest.WHOLE,
                    expectsEmpty ? new ExpectedEnd(null, Position.ZERO) : null);
            assertEquals(
                    withLease,
                    assertThrows(Problem.class, () -> s.call(request)).kind());

            s.world.redis.holdBytes(FakeLiveLog.Command.OTHER);
            s.runUntil("the lease ends", () -> !stream.isOurs());

            Problem refusal = assertThrows(Problem.class, () -> s.call(request));
            assertEquals(Problem.Kind.UNAVAILABLE, refusal.kind(), refusal::detail);
            assertEquals(stored, refusal.fields().get("stored"), refusal::detail);
            s.world.redis.arrive();
        });
    }

    /** Another owner may have erased any event meanwhile. */
    @ParameterizedTest
    @CsvSource({FOLDERS + ",1", FOLDERS + ",3", YOUNG + ",1"})
    void anOwnerWithoutALeaseServesNoPayload(String settings, int stripes) throws Exception {
        play(CLUSTER, settings, s -> {
            StreamName name = new StreamName("s");
            GroupId group = new GroupId(name, "g");
            s.create("s", Map.of("stripes", stripes));
            String id = EventId.of(s.append("s", "one")).toString();
            s.run(2_000);
            s.fold("s");
            s.call(backend ->
                    backend.groups().put(group, Start.EARLIEST, Map.of("ack_wait", "1s"), Groups.Existing.KEEP));
            Function<Backend, Future<?>> take = backend -> backend.groups()
                    .take(
                            group,
                            new Take("w", 1, 1 << 20, 0, List.of(), Take.Mode.PLAIN, s.world.random.nextLong() | 1))
                    .map(taken -> taken.events().get(0));
            Map<String, Function<Backend, Future<?>>> reads = new TreeMap<>(Map.of(
                    "tail", backend -> backend.reads().tail(name, 1, View.LIVE, 1 << 20),
                    "peek", backend -> backend.reads().peek(name, 1, View.LIVE, 1 << 20),
                    "event", backend -> backend.reads().event(name, id),
                    "copy", backend -> backend.reads().copy(name, Position.ZERO).compose(copy -> copy.next()),
                    "rising",
                            backend -> backend.reads()
                                    .scan(name, ReadRequest.oldest(1, View.LIVE))
                                    .compose(scan -> scan.next(1, 1 << 20)),
                    "falling",
                            backend -> backend.reads()
                                    .scan(name, ReadRequest.newest(1, View.LIVE))
                                    .compose(scan -> scan.next(1, 1 << 20)),
                    "take", take));
            reads.values().forEach(read -> s.call(read::apply));
            s.run(5_000);
            LiveStream stream = s.kept("s");

            s.world.redis.holdBytes(FakeLiveLog.Command.OTHER);
            s.runUntil("the lease ends", s.figures().live().liveLog()::isTaken);

            reads.forEach((what, read) -> {
                Problem refusal = assertThrows(Problem.class, () -> s.call(read::apply), what);
                assertEquals(Problem.Kind.UNAVAILABLE, refusal.kind(), what);
            });
            s.world.redis.arrive();
            s.runUntil("the lease holds again", stream::isOurs);
            s.assertWhole("s", "one");
        });
    }

    /** The relay of the first follower still has the event in its ring. */
    @Test
    void aNewSubscriberGetsNoPayloadFromAnOwnerWithoutALease() throws Exception {
        play(CLUSTER, FOLDERS, s -> {
            Client client = new Client(s, s.site.owner);
            String first = EventId.of(s.append("s", "one")).toString();
            Messages present = client.follow("s", "latest");
            s.run(1_000);
            s.append("s", "two");
            s.run(1_000);
            s.world.redis.holdBytes(FakeLiveLog.Command.OTHER);
            s.runUntil("the lease ends", () -> !s.kept("s").isOurs());

            Messages fromCursor = client.follow("s", first);
            Messages fromEarliest = client.follow("s", "earliest");
            s.world.time.run(1_000);
            fromCursor.are("hello");
            fromEarliest.are("hello");

            s.world.redis.arrive();
            s.runUntil("the lease holds again", s.kept("s")::isOurs);
            s.run(2_000);
            s.append("s", "three");
            s.run(2_000);
            fromCursor.are("hello two caught_up three");
            fromEarliest.are("hello one two caught_up three");
            present.are("hello caught_up two three");
        });
    }
}
