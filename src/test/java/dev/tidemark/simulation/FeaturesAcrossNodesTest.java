package dev.tidemark.simulation;

import static dev.tidemark.simulation.StreamKind.SPREAD;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import dev.tidemark.event.id.EventId;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.group.GroupId;
import dev.tidemark.group.Groups;
import dev.tidemark.group.Settle;
import dev.tidemark.group.Start;
import dev.tidemark.group.Take;
import dev.tidemark.ingest.AppendResult;
import dev.tidemark.ingest.BodyMemory;
import dev.tidemark.ingest.ManyRequest;
import dev.tidemark.ingest.PartOutcome;
import dev.tidemark.ingest.ProducerHeaders;
import dev.tidemark.ingest.Sender;
import dev.tidemark.ingest.body.FramedPart;
import dev.tidemark.read.Backfill;
import dev.tidemark.read.ManyStreamPorts;
import dev.tidemark.read.TailAnswer;
import dev.tidemark.read.Unread;
import dev.tidemark.read.View;
import dev.tidemark.runtime.VertxLoops;
import dev.tidemark.shard.Shard;
import dev.tidemark.spread.Spread;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Collections, erasures, groups and reads of many streams keep their promises when their parts lie on several nodes. */
class FeaturesAcrossNodesTest {
    /** The stream under test. Nodes are numbered by its members. */
    private static final StreamName NAME = SPREAD.stream;

    private static final GroupId GROUP = new GroupId(NAME, "g");
    private static final Map<String, Object> COLLECTION = Map.of("collect", "o/");

    private static Owner node(NodeScene scene, int member) {
        return scene.owner(SPREAD, member);
    }

    private static void put(NodeScene scene, StreamName name, Map<String, Object> settings) {
        scene.await(scene.site()
                .send(name, "create " + name, backend -> backend.ingest().put(name, settings)));
    }

    /** Names of sources in the shard of a member. */
    private static List<StreamName> sourcesAt(NodeScene scene, int member) {
        return IntStream.range(10, 40)
                .mapToObj(number -> new StreamName("o/" + number))
                .filter(name -> scene.site().shardOf(name, 0) == scene.site().shardOf(NAME, member))
                .toList();
    }

    @CanIgnoreReturnValue
    private static Position append(NodeScene scene, StreamName name, String lines) {
        if (scene.site().find(name) == null) {
            put(scene, name, Map.of());
        }
        var request = scene.shards().appending(name.value(), "application/x-ndjson", lines, ProducerHeaders.NONE);
        return scene.await(scene.site().send(name, "append to " + name, request))
                .ids()
                .get(0)
                .position();
    }

    @CanIgnoreReturnValue
    private static Position appendToMember(NodeScene scene, int member, String event) {
        var request = scene.shards().appending(NAME.value(), "application/json", event, ProducerHeaders.NONE, member);
        return scene.await(node(scene, member).send(backend -> request.apply(backend.of(NAME, member))))
                .ids()
                .get(0)
                .position();
    }

    private static Future<TailAnswer> tail(Owner via) {
        return via.send(backend -> backend.reads().tail(NAME, 10, View.LIVE, 1 << 20));
    }

    private static Future<?> erase(NodeScene scene, Position id) {
        return scene.site()
                .send(NAME, "erase " + id, backend -> backend.erasures().event(NAME, ErasingClient.text(id)));
    }

    private static void createGroup(NodeScene scene, Map<String, Object> settings) {
        scene.await(node(scene, 0)
                .send(backend -> backend.groups().put(GROUP, Start.EARLIEST, settings, Groups.Existing.KEEP)));
    }

    private static List<String> take(NodeScene scene) {
        Take take = new Take(
                "c",
                1,
                1 << 20,
                0,
                List.of(),
                Take.Mode.PLAIN,
                scene.world().random.nextLong() | 1);
        return ScriptedClient.texts(scene.await(
                        node(scene, 2).send(backend -> backend.groups().take(GROUP, take)))
                .events());
    }

    private static void postpone(NodeScene scene, Position id) {
        Settle settle = new Settle(Settle.Verb.POSTPONE, "c", List.of(id), 3_600_000L, "");
        assertEquals(
                1,
                scene.await(node(scene, 2).send(backend -> backend.groups().settle(GROUP, settle)))
                        .count());
    }

    /** Pauses the node of a member until another has its shard. It won't learn that from the cluster's table. */
    private static Owner pauseUntilOusted(NodeScene scene, int member) {
        Owner old = node(scene, member);
        scene.site().trouble(30_000);
        old.machine.cutsFromTable++;
        old.machine.pause();
        scene.runUntil("another node has the shard", () -> node(scene, member) != old);
        return old;
    }

    /** No collection copies from now on. */
    private static void fillDisks(NodeScene scene) {
        scene.world().freeBytes = 70 << 20;
        scene.world().time.run(3_000);
    }

    // ---- collections

    @Test
    void aCollectionIsNotCompleteIfAShardReturnsAfterTheWaitForCopies() throws Exception {
        NodeScene.play(scene -> {
            StreamName source = sourcesAt(scene, 1).get(0);
            append(scene, source, "1");
            put(scene, NAME, COLLECTION);
            assertTrue(scene.await(tail(node(scene, 0))).complete());
            fillDisks(scene);
            append(scene, source, "2");
            scene.isolate(node(scene, 1));
            var read = node(scene, 0).send(backend -> CollectionClient.Content.read(backend, NAME));
            scene.world().time.run(3_100);
            scene.world().links.rejoin(node(scene, 1).machine);
            assertEquals(1, scene.await(read).events.size());
            assertFalse(read.result().isComplete);
        });
    }

    @Test
    void theFirstReadAtANodeWaitsForABackfillOfSeveralBatches() throws Exception {
        NodeScene.play(scene -> {
            StreamName source = sourcesAt(scene, 1).get(0);
            append(scene, source, "1\n".repeat(9_000));
            put(scene, NAME, COLLECTION);
            var read = scene.await(node(scene, 2).send(backend -> CollectionClient.Content.read(backend, NAME)));
            assertTrue(read.isComplete);
            assertEquals(9_000, read.events.size());
        });
    }

    @Test
    void aRangeByTimeFindsOldCopiesBehindManyNewOnesOfAnotherMember() throws Exception {
        NodeScene.play(scene -> {
            put(scene, NAME, COLLECTION);
            long newMs = append(scene, sourcesAt(scene, 1).get(0), "1\n".repeat(3_000))
                    .ms();
            assertFalse(isSpoiled(scene, newMs - 30_000));

            String old = "{\"id\":\"" + EventId.of(new Position(newMs - 60_000, 0)) + "\",\"data\":1}";
            StreamName source = sourcesAt(scene, 2).get(0);
            put(scene, source, Map.of());
            var request = scene.shards()
                    .appending(source.value(), "application/vnd.tidemark.events+ndjson", old, ProducerHeaders.NONE);
            scene.await(scene.site().send(source, "import", request));
            assertTrue(isSpoiled(scene, newMs - 30_000));
        });
    }

    private static boolean isSpoiled(NodeScene scene, long toMs) {
        assertTrue(scene.await(tail(node(scene, 0))).complete());
        return scene.await(node(scene, 0)
                .send(backend -> backend.reads()
                        .seam(NAME)
                        .compose(seam -> Backfill.spoils(backend.reads(), NAME, seam, null, toMs))));
    }

    @Test
    void unreadCopiesOfExpiredSourcesAreCountedOverSeveralPages() throws Exception {
        NodeScene.play(scene -> {
            put(scene, NAME, COLLECTION);
            for (int member = 0; member < 3; member++) {
                StreamName source = sourcesAt(scene, member).get(0);
                put(scene, source, Map.of("expire_after", "1s"));
                append(scene, source, ('"' + "x".repeat(4_000) + "\"\n").repeat(50));
            }
            scene.kill(node(scene, 2));
            scene.settle();
            assertEquals(List.of(), scene.await(list(node(scene, 1), "", 9)).names());
            assertEquals(
                    new Unread(150, true),
                    ManyTailsTest.entry(node(scene, 1), NAME.value(), "earliest")
                            .unread());
        });
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2})
    void aStreamWithTheNameOfADeletedCollectionIsCompleteAtOnce(int members) throws Exception {
        NodeScene.play(scene -> {
            put(scene, NAME, COLLECTION);
            assertTrue(scene.await(tail(node(scene, 1))).complete());
            scene.await(node(scene, 0).send(backend -> backend.ingest().delete(NAME)));
            put(scene, NAME, members == 1 ? Map.of() : Map.of("spread", members));
            assertTrue(scene.await(tail(node(scene, 1))).complete());
        });
    }

    @Test
    void aNodeForgetsADeletedCollectionWhenItReadsANewOne() throws Exception {
        NodeScene.play(scene -> {
            Owner via = node(scene, 0);
            put(scene, NAME, COLLECTION);
            scene.await(tail(via));
            scene.await(via.send(backend -> backend.ingest().delete(NAME)));
            StreamName next = new StreamName("next");
            put(scene, next, COLLECTION);
            scene.await(via.send(backend -> CollectionClient.Content.read(backend, next)));
            scene.site().run(1_000);
            boolean waitsForCopies = scene.await(
                    via.send(backend -> Future.succeededFuture(backend.reads().collected(NAME, 0) != null)));
            assertFalse(waitsForCopies);
        });
    }

    @Test
    void anOustedOwnerDoesNotVouchForTheCopies() throws Exception {
        NodeScene.play(scene -> {
            StreamName source = sourcesAt(scene, 1).get(0);
            append(scene, source, "1");
            put(scene, NAME, COLLECTION);
            assertTrue(scene.await(tail(node(scene, 1))).complete());
            Owner old = pauseUntilOusted(scene, 1);
            fillDisks(scene);
            append(scene, source, "2");
            Shard ousted = old.serving(scene.site().shardOf(NAME, 1));
            old.machine.wake();
            var read = old.send(backend -> CollectionClient.Content.read(backend, NAME));
            // The read meets the ousted shard only in some orders of the tasks, so this asks the shard itself.
            scene.runUntil("the old owner meets the new claim", ousted::isFenced);
            var copies = old.send(node -> ousted.backend(node.health()).reads().collected(NAME, 0));
            old.machine.cutsFromTable--;
            assertFalse(scene.await(copies).isWhole());
            assertFalse(scene.await(read).isComplete, read.result().events::toString);
        });
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aSubscriberWaitsForCopiesAfterTheHeadHasLeftOrTheHintsOverflow(boolean headLeaves) throws Exception {
        NodeScene.play(scene -> {
            StreamName source = sourcesAt(scene, 1).get(0);
            append(scene, source, "1");
            put(scene, NAME, COLLECTION);
            Owner via = node(scene, headLeaves ? 0 : 2);
            var generation = scene.site().find(source).id().generation();
            // The node has known an earlier stream of that name.
            via.backend().spreading().map().learn(new Spread(new StreamId(NAME, generation), 2, false));
            assertTrue(scene.await(tail(via)).complete());
            var client = new ManyFollowsTest.Client(scene.shards(), via);
            var got = client.follow(NAME.value(), "earliest");
            client.connection.loop.post(() -> got.subscription.pause());
            got.are("hello");
            scene.site().run(1_000);
            if (headLeaves) {
                scene.drain(via);
            } else {
                IntStream.range(0, 10_000)
                        .mapToObj(
                                number -> new Spread(new StreamId(new StreamName("s" + number), generation), 2, false))
                        .forEach(via.backend().spreading().map()::learn);
            }
            long freeBytes = scene.world().freeBytes;
            fillDisks(scene);
            append(scene, source, "2");
            client.connection.loop.post(got.subscription::resume);
            scene.site().run(3_000);
            scene.world().freeBytes = freeBytes;
            scene.runUntil("both copies are there", () -> got.all.size() == 4);
            assertEquals("caught_up", got.all.get(3));
        });
    }

    // ---- many streams

    /** Sends a producer's first event in a shared request. */
    private static AppendResult share(NodeScene scene, Owner via, String producer) {
        String part = """
                {"stream":"%s","producer":"%s","epoch":0,"seq":0,"content_type":"text/plain","bytes":1}
                x
                """.formatted(NAME, producer);
        ManyRequest request = new ManyRequest(
                FramedPart.TYPE,
                null,
                null,
                Buffer.buffer(part),
                new BodyMemory(1 << 30, scene.world().time).share(() -> {}),
                true,
                ProducerHeaders.NONE,
                "client",
                Map.of(),
                name -> {},
                () -> false,
                name -> Sender.UNNAMED);
        List<PartOutcome> outcomes = scene.await(
                via.send(backend -> backend.many().appendShared(request, VertxLoops.of(Vertx.currentContext()), 500)));
        return assertInstanceOf(PartOutcome.Stored.class, outcomes.get(0)).result();
    }

    @Test
    void aSharedPartIsStoredOnceInAStreamThatIsBackWithMoreMembers() throws Exception {
        NodeScene.play(scene -> {
            // Only some producers change their member.
            for (String producer : List.of("a", "b", "c")) {
                for (int members = 2; members <= 3; members++) {
                    put(scene, NAME, Map.of("spread", members));
                    assertFalse(share(scene, node(scene, 1), producer).duplicate());
                    assertTrue(share(scene, node(scene, 0), producer).duplicate());
                    scene.await(node(scene, 0).send(backend -> backend.ingest().delete(NAME)));
                }
            }
        });
    }

    private static Future<ManyStreamPorts.Listed> list(Owner via, String after, int limit) {
        return via.send(backend -> backend.manyReads().names().list(List.of("o/"), after, limit));
    }

    @Test
    void aPageOfAPrefixHasTheFirstNamesOfAllReachableShards() throws Exception {
        NodeScene.play(scene -> {
            List<StreamName> names = IntStream.range(10, 28)
                    .mapToObj(number -> new StreamName("o/" + number))
                    .toList();
            names.forEach(name -> put(scene, name, Map.of("spread", 2)));
            scene.isolate(scene.site().ownerOf(2));
            List<String> reachable = names.stream()
                    .filter(name -> scene.site().shardOf(name, 0) != 2)
                    .map(StreamName::value)
                    .toList();
            assertEquals(
                    new ManyStreamPorts.Listed(reachable.subList(1, 6), List.of(2)),
                    scene.await(list(scene.site().ownerOf(0), reachable.get(0), 5)));
        });
    }

    @Test
    void anOustedOwnerListsNoPrefix() throws Exception {
        NodeScene.play(scene -> {
            append(scene, sourcesAt(scene, 1).get(0), "1");
            Owner old = pauseUntilOusted(scene, 1);
            append(scene, sourcesAt(scene, 1).get(1), "1");
            old.machine.wake();
            assertEquals(
                    List.of(scene.site().shardOf(NAME, 1)),
                    scene.await(list(old, "", 9)).missingShards());
        });
    }

    // ---- erasures

    @Test
    void aNewSubscriberGetsTheBlanksOfEachMember() throws Exception {
        NodeScene.play(scene -> {
            put(scene, NAME, SPREAD.settings);
            var client = new ManyFollowsTest.Client(scene.shards(), node(scene, 0));
            var first = client.follow(NAME.value(), "earliest");
            first.are("hello caught_up");
            Position older = appendToMember(scene, 1, "1");
            scene.site().run(1_000);
            Position newer = appendToMember(scene, 2, "2");
            first.are("hello caught_up 1 2");
            scene.await(erase(scene, older));
            scene.await(erase(scene, newer));
            scene.kill(node(scene, 2));
            client.follow(NAME.value(), ErasingClient.text(older)).are("hello " + ErasingClient.BLANK + " caught_up");
        });
    }

    @Test
    void aTakeDuringAnErasureInAnotherMemberKeepsNoPayload() throws Exception {
        NodeScene.play(scene -> {
            put(scene, NAME, SPREAD.settings);
            createGroup(scene, Map.of("order_key", "@.k"));
            appendToMember(scene, 1, "{\"k\":1}");
            Position id = appendToMember(scene, 1, "{\"k\":2}");
            appendToMember(scene, 1, "{\"k\":3}");
            scene.site().run(1_000);
            Future<?> erasure = erase(scene, id);
            scene.world().time.run(2);
            assertEquals(List.of("{k:1}"), take(scene));
            assertFalse(erasure.isComplete());
            scene.await(erasure);
            assertEquals(List.of("{k:3}"), take(scene));
        });
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aPostponedJobThatAnotherMemberErasesByAgeFreesItsKey(boolean isCutOff) throws Exception {
        NodeScene.play(scene -> {
            put(scene, NAME, Map.of("spread", 3, "event_max_age", "30s"));
            createGroup(scene, Map.of("order_key", "@.k"));
            Position id = appendToMember(scene, 1, "{\"k\":1}");
            assertEquals(List.of("{k:1}"), take(scene));
            postpone(scene, id);
            scene.site().run(28_000);
            appendToMember(scene, 1, "{\"k\":1,\"last\":true}");
            assertEquals(List.of(), take(scene));
            if (isCutOff) {
                scene.isolate(node(scene, 1));
                // A call waits on a silent link, and fails only if its links keep breaking.
                for (int second = 0; second < 15; second++) {
                    scene.site().run(1_000);
                    scene.world().links.cut(node(scene, 1).machine);
                }
            }
            scene.world().links.rejoin(node(scene, 1).machine);
            scene.site().run(8_000);
            assertEquals(
                    List.of("{k:1,last:true}"),
                    ScriptedClient.texts(scene.await(tail(node(scene, 0))).events()));
            assertEquals(List.of("{k:1,last:true}"), take(scene));
        });
    }
}
