package dev.tidemark.simulation;

import static dev.tidemark.simulation.Plan.Kind.CLUSTER;
import static dev.tidemark.simulation.ShardScene.FOLDERS;
import static dev.tidemark.simulation.ShardScene.play;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.backend.Backend;
import dev.tidemark.event.ExpectedEnd;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.Problem;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.ingest.AppendRequest;
import dev.tidemark.ingest.AppendResult;
import dev.tidemark.ingest.ProducerHeaders;
import dev.tidemark.livelog.FakeLiveLog;
import dev.tidemark.read.ReadPage;
import dev.tidemark.read.ReadRequest;
import dev.tidemark.read.View;
import dev.tidemark.simulation.machine.World;
import dev.tidemark.support.Seed;
import io.vertx.core.Future;
import java.util.List;
import java.util.function.Function;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Rare orders of steps around the end of a term, as the {@link JoinedFaults} and the model {@code Succession.pml} make them. */
class TermEndsTest {
    private static Function<Backend, Future<AppendResult>> numbered(ShardScene s, int seq) {
        return s.appending("s", "application/json", "1", new ProducerHeaders("p", "0", Integer.toString(seq), null));
    }

    @Test
    void anOustedOwnerRefusesNoAppendForGoodThatItsSuccessorWouldTake() throws Exception {
        play(CLUSTER, FOLDERS, s -> {
            s.append("s", "one");
            s.call(numbered(s, 0));
            Owner old = s.site.owner;
            old.machine.pause();
            var unused = s.world.redis.holdClosings();
            Owner successor = s.site.add();
            s.runUntil("the new node has the shard", () -> s.site.owner == successor && s.site.isServed());
            Position last = s.call(numbered(s, 1)).ids().get(0).position();

            ExpectedEnd end = new ExpectedEnd(s.kept("s").id().generation(), last);
            ExpectedEnd ofNew = new ExpectedEnd(null, s.append("new", "one"));
            List<Future<AppendResult>> appends = List.of(
                    old.send(numbered(s, 2)),
                    old.send(s.appending("s", "application/json", "2", ProducerHeaders.NONE, AppendRequest.WHOLE, end)),
                    old.send(s.appending(
                            "new", "application/json", "3", ProducerHeaders.NONE, AppendRequest.WHOLE, ofNew)));
            FakeLiveLog unreachable = s.world.redis.fork();
            unreachable.away();
            old.machine.usePrimary(List.of(unreachable));
            old.machine.wake();
            for (Future<AppendResult> append : appends) {
                old.await("an append", append);
                assertEquals(Problem.Kind.UNAVAILABLE, ((Problem) append.cause()).kind(), append::toString);
            }
        });
    }

    /** Such a read ends at its limit, before the end of its range. */
    private static boolean hasCompleteNewest(NodeScene scene, StreamName name) {
        ReadRequest request = new ReadRequest(null, null, null, null, 1, true, View.LIVE, true);
        Future<ReadPage> page = scene.end(scene.site()
                .send(
                        name,
                        "the newest event",
                        backend -> backend.reads().scan(name, request).compose(scan -> scan.next(1, 1 << 16))));
        return page.succeeded() && page.result().complete();
    }

    private static boolean hasLength(NodeScene scene, StreamName name) {
        return scene.end(scene.site()
                        .send(name, "the length", backend -> backend.reads().length(name)))
                .succeeded();
    }

    @ParameterizedTest
    @EnumSource(names = {"PLAIN", "SPREAD"})
    void anOwnerThatWaitsForTheTierKnowsNeitherTheNewestEventNorTheLength(StreamKind kind) throws Exception {
        NodeScene.play(scene -> {
            scene.create(kind);
            assertTrue(hasCompleteNewest(scene, kind.stream) && hasLength(scene, kind.stream));
            scene.site().trouble(60_000);
            scene.world().failingRequestsPercent = 100;
            // An owner can't tell this restart from a Redis that has forgotten a successor.
            scene.world().saveRedis().run();
            scene.world().time.run(3_000);
            assertEquals(
                    List.of(false, false),
                    List.of(hasCompleteNewest(scene, kind.stream), hasLength(scene, kind.stream)));
        });
    }

    @ParameterizedTest
    @CsvSource({"true,3", "true,9", "true,15", "false,3", "false,9", "false,15"})
    void aLossOfRedisDuringAStartIsReported(boolean isInterim, int writes) throws Exception {
        play(CLUSTER, FOLDERS, s -> {
            s.archive("s", "one");
            s.run(10_000);
            Position lost = s.append("s", "two");
            s.kill();
            s.world.failingRequestsPercent = isInterim ? 100 : 0;
            s.site.add();
            s.world.runUntil("confirm", 10_000);
            for (int i = 0; i < writes; i++) {
                s.world.runUntil("", 100);
            }
            s.emptyRedis();
            s.world.failingRequestsPercent = 0;
            s.run(15_000);
            s.append("s", "three");
            ScriptedClient.Read read = s.read("s");
            assertTrue(read.events().contains("two") || History.liesIn(read.gaps(), lost), read::toString);
        });
    }

    @Test
    void aClaimThatIsRepeatedAfterALostResponseAddsNoGap() throws Exception {
        Runnable[] afterClaim = {() -> {}};
        World world = new World(Seed.value(), line -> {
            if (line.contains("tier put owner")) {
                afterClaim[0].run();
            }
        });
        play(world, CLUSTER, FOLDERS, s -> {
            s.archive("s", "one");
            s.run(10_000);
            s.site.owner.machine.pause();
            afterClaim[0] = () -> {
                afterClaim[0] = () -> {};
                world.failingRequestsPercent = 100;
            };
            Owner successor = s.site.add();
            s.runUntil("the response to the claim is lost", () -> world.failingRequestsPercent > 0);
            world.failingRequestsPercent = 0;
            s.runUntil("the new node has the shard", () -> s.site.owner == successor && s.site.isServed());
            s.append("s", "two");
            s.assertWhole("s", "one", "two");
        });
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void anOwnerWithoutAClaimReportsThatRedisHasForgottenIt(boolean hasOtherNode) throws Exception {
        play(CLUSTER, FOLDERS, s -> {
            s.archive("s", "one");
            s.run(10_000);
            Runnable older = s.world.saveRedis();
            s.killAndStartInterim();
            Position lost = s.append("s", "two");
            if (hasOtherNode) {
                s.site.add();
            }
            older.run();
            s.model.lose(false);
            s.world.time.run(5_000);
            s.world.failingRequestsPercent = 0;
            s.run(30_000);
            s.append("s", "three");
            ScriptedClient.Read read = s.read("s");
            assertEquals(List.of("one", "three"), read.events());
            assertTrue(History.liesIn(read.gaps(), lost), read::toString);

            s.killAndStart();
            s.append("s", "four");
            assertEquals(read.gaps(), s.read("s").gaps());
        });
    }
}
