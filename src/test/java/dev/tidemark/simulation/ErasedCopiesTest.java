package dev.tidemark.simulation;

import static dev.tidemark.simulation.ErasingClient.text;
import static dev.tidemark.simulation.ErasingScriptsTest.play;
import static dev.tidemark.simulation.Plan.Kind.SERVER;
import static dev.tidemark.simulation.ShardScene.FOLDERS;
import static dev.tidemark.simulation.ShardScene.YOUNG;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.event.ErasedCopies;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.Problem;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.group.GroupId;
import dev.tidemark.group.Groups;
import dev.tidemark.group.Start;
import dev.tidemark.group.Take;
import dev.tidemark.ingest.ProducerHeaders;
import dev.tidemark.keeper.JournalDirectory;
import dev.tidemark.keeper.KeeperStream;
import dev.tidemark.keeper.StreamDirectory;
import dev.tidemark.livelog.FakeLiveLog;
import dev.tidemark.read.View;
import io.vertx.core.Future;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A requested erasure in a source covers the copies in its collections. A deletion and retention keep them. */
class ErasedCopiesTest {
    private static final StreamName SOURCE = new StreamName("o/1");
    private static final StreamName ALL = new StreamName("all");

    private static void collect(ShardScene s) {
        s.create("all", Map.of("collect", "o/"));
    }

    /** The copies' payloads, with {@code _} for a blank, and the kinds of notices in brackets. */
    private static String shown(List<JsonObject> events) {
        return events.stream()
                .map(event -> event.containsKey("gap")
                        ? "[" + event.getJsonObject("gap").getString("reason") + "]"
                        : event.containsKey("deleted")
                                ? "[" + event.getString("stream") + " deleted]"
                                : event.containsKey("erased")
                                        ? "_"
                                        : event.getString("data").replaceAll("[<>]", ""))
                .collect(Collectors.joining(" "));
    }

    private static String copies(ShardScene s) {
        CollectionClient.Content content = s.call(backend -> CollectionClient.Content.read(backend, ALL));
        assertTrue(content.isComplete);
        return shown(content.events);
    }

    private static List<Position> append(ShardScene s, String stream, String names) {
        return s.appendAll(stream, ErasingScriptsTest.marked(names), ProducerHeaders.NONE);
    }

    private static String copies(NodeScene scene) {
        return shown(scene.await(scene.site().send(ALL, "read", backend -> CollectionClient.Content.read(backend, ALL)))
                .events);
    }

    /** Appends to the three members of the source in turn. */
    private static List<Position> appendToMembers(NodeScene scene, List<String> names) throws IOException {
        List<Position> ids = new ArrayList<>();
        for (String name : names) {
            int member = ids.size() % 3;
            var request = scene.shards()
                    .appending("o/1", "application/json", "\"<<" + name + ">>\"", ProducerHeaders.NONE, member);
            ids.add(scene.await(scene.site()
                            .send(
                                    scene.site().shardOf(SOURCE, member),
                                    "append",
                                    backend -> request.apply(backend.of(SOURCE, member))))
                    .ids()
                    .get(0)
                    .position());
            scene.site().run(2_000);
        }
        return ids;
    }

    private static void erase(ShardScene s, Position id) {
        s.call(backend -> backend.erasures().event(SOURCE, text(id)));
    }

    private static void assertRemains(ShardScene s, String names) throws IOException {
        s.run(120_000);
        assertEquals(
                Set.copyOf(ErasingScriptsTest.marked(names)),
                Remains.in(s.world, s.site).keySet());
    }

    @ParameterizedTest
    @CsvSource({"SERVER," + FOLDERS, "SERVER," + YOUNG, "SERVER_WITH_TIER," + YOUNG, "CLUSTER," + FOLDERS})
    void anErasureCoversTheCopiesBeforeItsResponse(Plan.Kind kind, String settings) throws Exception {
        play(kind, settings, s -> {
            collect(s);
            s.create("second", Map.of("collect", "o/1"));
            List<Position> ids = append(s, "o/1", "a b c d");
            assertEquals("a b c d", copies(s));
            append(s, "o/2", "other");
            assertEquals("a b c d other", copies(s));
            erase(s, ids.get(2));
            assertEquals("a b _ d other", copies(s));
            s.call(backend -> backend.erasures().before(SOURCE, text(ids.get(1))));
            s.killAndStart();
            s.run(3_000);
            assertEquals("_ b _ d other", copies(s));
            assertFalse(ScriptedClient.texts(s.call(backend -> backend.reads().tail(ALL, 9, View.LIVE, 1 << 20))
                            .events())
                    .toString()
                    .contains("<<c>>"));
            Position blank = s.read("all").byId().firstKey();
            assertEquals(
                    Problem.Kind.EXPIRED,
                    assertThrows(
                                    Problem.class,
                                    () -> s.call(backend -> backend.reads().event(ALL, text(blank))))
                            .kind());
            assertRemains(s, "b d other");
            assertTrue(s.kept("all").erasure().isSwept());
            s.assertAuditAddsUp("all");
        });
    }

    @Test
    void aBoundInTheFutureSparesLaterEvents() throws Exception {
        play(SERVER, "", s -> {
            collect(s);
            append(s, "o/1", "a");
            assertEquals("a", copies(s));
            s.call(backend -> backend.erasures().before(SOURCE, s.world.time.wallMs() + 86_400_000));
            List<Position> later = append(s, "o/1", "b c");
            assertEquals("_ b c", copies(s));
            erase(s, later.get(1));
            assertEquals("_ b _", copies(s));
        });
    }

    @Test
    void oneRequestCoversMoreCopiesThanAStreamMayHaveBlanks() throws Exception {
        play(SERVER, "", s -> {
            collect(s);
            s.flood("o/1", 12_000);
            Position last = append(s, "o/1", "last").get(0);
            s.run(5_000);
            s.call(backend -> backend.erasures().before(SOURCE, text(last)));
            assertEquals("_ ".repeat(12_000) + "last", copies(s));
        });
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aFullRecordRefusesUntilItsCopiesAreGone(boolean byAge) throws Exception {
        play(SERVER, "", s -> {
            collect(s);
            append(s, "o/2", "old");
            assertEquals("old", copies(s));
            NavigableSet<Position> many = LongStream.rangeClosed(1, 10_000)
                    .mapToObj(seq -> new Position(1, seq))
                    .collect(Collectors.toCollection(TreeSet::new));
            ErasedCopies full = ErasedCopies.of(
                    s.kept("o/2").id().generation(),
                    new ErasedCopies.Source(Position.ZERO, many, s.kept("all").newest()));
            s.call(backend -> ((StreamDirectory) s.site.owner.shard().streams())
                    .revise(s.kept("all"), erasure -> erasure.with(full, s.world.time.wallMs())));
            s.run(600_000);
            Position id = append(s, "o/1", "a").get(0);
            assertEquals("old a", copies(s));

            assertEquals(
                    Problem.Kind.CONFLICT,
                    assertThrows(Problem.class, () -> erase(s, id)).kind());
            assertEquals(List.of("<<a>>"), s.read("o/1").events());

            if (byAge) {
                s.create("all", Map.of("event_max_age", "5m"));
                s.run(60_000);
            } else {
                String second = text(s.read("all").byId().lastKey());
                s.call(backend -> backend.erasures().before(ALL, second));
            }
            erase(s, id);
            assertEquals("_", copies(s));
        });
    }

    @Test
    void retentionKeepsTheCopiesUntilTheirErasureIsRequested() throws Exception {
        play(SERVER, "", s -> {
            collect(s);
            s.create("o/1", Map.of("event_max_age", "1m"));
            List<Position> ids = append(s, "o/1", "a b c");
            s.run(120_000);
            assertEquals(List.of(), s.read("o/1").events());
            assertEquals("a b c", copies(s));
            erase(s, ids.get(2));
            assertEquals("a b _", copies(s));
            s.call(backend -> backend.erasures().before(SOURCE, text(ids.get(1))));
            assertEquals("_ b _", copies(s));
            assertRemains(s, "b");
        });
    }

    @Test
    void anEventThatItsSourceHasLostIsErasedByItsId() throws Exception {
        play(SERVER, FOLDERS + " fold_max_lag=1h", s -> {
            collect(s);
            s.create("o/1", Map.of());
            List<Position> ids = append(s, "o/1", "a b");
            assertEquals("a b", copies(s));
            s.fold("all");
            s.loseRedisWithTheOwner();
            assertEquals(List.of(), s.read("o/1").events());
            erase(s, ids.get(0));
            assertTrue(copies(s).startsWith("_ b"), copies(s));
            assertRemains(s, "b");
        });
    }

    @Test
    void blanksKeepTheirSourcesPositionWithoutACheckpoint() throws Exception {
        play(SERVER, FOLDERS, s -> {
            collect(s);
            List<Position> ids = append(s, "o/1", "a b");
            assertEquals("a b", copies(s));
            erase(s, ids.get(1));
            assertRemains(s, "a");
            s.await(s.site.owner.send(backend -> new JournalDirectory(
                            (StreamDirectory) s.site.owner.shard().streams())
                    .delete((KeeperStream) s.site.find(ALL.checkpoints()))));
            s.stopAndStart();
            assertEquals("a _", copies(s));
        });
    }

    @Test
    void aCopyThatIsOnItsWayIsErasedToo() throws Exception {
        for (int ms = 0; ms < 30; ms += 3) {
            int lagMs = ms;
            play(SERVER, FOLDERS, s -> {
                Position id = append(s, "o/1", "a").get(0);
                s.fold("o/1");
                s.world.redis.holdReplies(FakeLiveLog.Command.APPEND);
                Future<?> created =
                        s.site.owner.send(backend -> backend.ingest().put(ALL, Map.of("collect", "o/")));
                s.world.time.run(lagMs);
                Future<?> erased =
                        s.site.owner.send(backend -> backend.erasures().event(SOURCE, text(id)));
                s.world.time.run(100);
                s.world.redis.deliver();
                s.await(created);
                s.await(erased);
                assertEquals("_", copies(s));
                assertRemains(s, "");
            });
        }
    }

    @Test
    void aKillNeverLeavesTheCopyOfAnEventThatItsSourceHides() throws Exception {
        for (int ms = 0; ms < 40; ms += 2) {
            int killMs = ms;
            play(SERVER, FOLDERS, s -> {
                collect(s);
                Position id = append(s, "o/1", "a").get(0);
                assertEquals("a", copies(s));
                var unused = s.site.owner.send(backend -> backend.erasures().event(SOURCE, text(id)));
                s.world.time.run(killMs);
                s.killAndStart();
                assertTrue(copies(s).equals("_") || s.read("o/1").events().equals(List.of("<<a>>")));
                erase(s, id);
                assertEquals("_", copies(s));
            });
        }
    }

    @Test
    void anErasureIsConfirmedOnlyWhenTheTierHasTheCollectionsRecord() throws Exception {
        play(Plan.Kind.SERVER_WITH_TIER, FOLDERS + " tier.max_lag=1s", s -> {
            collect(s);
            Position id = append(s, "o/1", "a b").get(0);
            s.run(30_000);
            s.world.refusedWrites = "put .*s/all/.*";
            assertThrows(Problem.class, () -> erase(s, id));
            assertEquals("_ b", copies(s));
            s.world.refusedWrites = "";
            erase(s, id);
            s.kill();
            s.startFromTier();
            assertTrue(copies(s).startsWith("_ b"), copies(s));
        });
    }

    @Test
    void aRequestInASpreadSourceSparesTheLaterCopiesOfEventsThatHaveAged() throws Exception {
        NodeScene.play("", scene -> {
            scene.await(scene.site()
                    .send(ALL, "create", backend -> backend.ingest().put(ALL, Map.of("collect", "o/"))));
            scene.await(scene.site()
                    .send(
                            SOURCE,
                            "create",
                            backend -> backend.ingest().put(SOURCE, Map.of("spread", 3, "event_max_age", "1m"))));
            List<Position> ids = appendToMembers(scene, List.of("a", "b", "c"));
            scene.site().run(240_000);
            assertEquals("a b c", copies(scene));
            scene.await(scene.site()
                    .send(SOURCE, "erase", backend -> backend.erasures().before(SOURCE, text(ids.get(1)))));
            assertEquals("_ b c", copies(scene));
        });
    }

    @Test
    void theMembersOfASpreadSourceEraseTheirCopiesInAllShards() throws Exception {
        NodeScene.play("erase_within=2m", scene -> {
            ShardScene s = scene.shards();
            scene.await(scene.site()
                    .send(ALL, "create", backend -> backend.ingest().put(ALL, Map.of("collect", "o/"))));
            scene.await(scene.site()
                    .send(SOURCE, "create", backend -> backend.ingest().put(SOURCE, Map.of("spread", 3))));
            List<Position> ids = appendToMembers(scene, List.of("a", "b", "c", "d", "e"));
            GroupId group = new GroupId(ALL, "g");
            Function<Integer, List<String>> take = count -> ScriptedClient.texts(scene.await(scene.site()
                            .send(
                                    ALL,
                                    "take",
                                    backend -> backend.groups()
                                            .put(group, Start.EARLIEST, Map.of(), Groups.Existing.KEEP)
                                            .compose(there -> backend.groups()
                                                    .take(
                                                            group,
                                                            new Take(
                                                                    "w",
                                                                    count,
                                                                    1 << 20,
                                                                    0,
                                                                    List.of(),
                                                                    Take.Mode.PLAIN,
                                                                    count)))))
                    .events());
            assertEquals("a b c d e", copies(scene));
            assertEquals(1, take.apply(1).size());
            scene.await(scene.site()
                    .send(SOURCE, "erase", backend -> backend.erasures().before(SOURCE, text(ids.get(3)))));
            scene.await(scene.site()
                    .send(SOURCE, "erase", backend -> backend.erasures().event(SOURCE, text(ids.get(4)))));
            assertEquals("_ _ _ d _", copies(scene));
            List<String> rest = take.apply(9);
            assertTrue(rest.size() == 1 && rest.get(0).contains("<<d>>"), rest::toString);
            scene.await(scene.site()
                    .send(SOURCE, "delete", backend -> backend.ingest().delete(SOURCE)));
            assertEquals("_ _ _ d _ [o/1 deleted]", copies(scene));
            assertRemains(s, "d");
        });
    }

    @ParameterizedTest
    @EnumSource(names = {"SERVER", "CLUSTER"})
    void aDeletionKeepsTheCopiesAndAddsANotice(Plan.Kind kind) throws Exception {
        play(kind, YOUNG, s -> {
            collect(s);
            s.create("o/2", Map.of("expire_after", "2s"));
            append(s, "o/2", "expires");
            s.run(10_000);
            append(s, "o/1", "a");
            s.delete("o/1");
            s.killAndStart();
            s.run(3_000);
            assertEquals("expires a [o/1 deleted]", copies(s));
        });
    }
}
