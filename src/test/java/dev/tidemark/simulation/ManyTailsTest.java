package dev.tidemark.simulation;

import static dev.tidemark.simulation.Plan.Kind.SERVER;
import static dev.tidemark.simulation.ShardScene.YOUNG;
import static dev.tidemark.simulation.ShardScene.play;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.event.id.Problem;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.livelog.FakeLiveLog;
import dev.tidemark.read.ManyStreamPorts;
import dev.tidemark.read.ManyTails;
import dev.tidemark.read.TailEntry;
import dev.tidemark.read.Unread;
import dev.tidemark.read.View;
import dev.tidemark.runtime.ClientMemory;
import dev.tidemark.runtime.VertxLoops;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Each entry of a page of tails is whole, or says that it isn't. */
class ManyTailsTest {
    private static List<TailEntry> page(Owner via, Collection<String> names, Map<StreamName, String> cursors) {
        ManyTails.Query query = new ManyTails.Query(
                names.stream().sorted().map(StreamName::new).toList(),
                cursors,
                1,
                View.LIVE,
                1 << 20,
                name -> true,
                via instanceof Owner.OfNode);
        ClientMemory memory = via.machine.memory().clients;
        Future<List<TailEntry>> page = via.send(
                backend -> new ManyTails(backend.reads(), query, memory, VertxLoops.of(Vertx.currentContext())).read());
        assertTrue(via.await("a page", page), page::toString);
        return page.result();
    }

    static TailEntry entry(Owner via, String name, String cursor) {
        return page(via, List.of(name), Map.of(new StreamName(name), cursor)).get(0);
    }

    private static String cursor(Owner via, String name) {
        return page(via, List.of(name), Map.of()).get(0).tail().cursor().toString();
    }

    @ParameterizedTest
    @EnumSource(Plan.Kind.class)
    void unreadEventsAreCountedWithoutWakingTheStream(Plan.Kind kind) throws Exception {
        play(kind, YOUNG, s -> {
            Owner via = s.site.owner;
            s.flood("s", 1_001);
            String seen = cursor(via, "s");
            s.archive("s", "a", "b", "c");
            assertEquals(new Unread(3, true), entry(via, "s", seen).unread());
            s.awaitIdle("s");
            assertEquals(new Unread(3, true), entry(via, "s", seen).unread());
            assertEquals(new Unread(1_000, true), entry(via, "s", "earliest").unread());
            assertEquals(new Unread(0, true), entry(via, "s", cursor(via, "s")).unread());
            assertTrue(s.kept("s").isIdle());
            s.delete("s");
            s.append("s", "again");
            assertEquals(new Unread(1, false), entry(via, "s", seen).unread());
        });
    }

    @Test
    void aLossAmongTheUnreadEventsMakesTheEntryIncomplete() throws Exception {
        play(SERVER, YOUNG, s -> {
            s.archive("s", "seen");
            String seen = cursor(s.site.owner, "s");
            s.append("s", "lost");
            s.loseRedisWithTheOwner();
            s.archive("s", "a", "b");
            for (int look = 0; look < 2; look++) {
                TailEntry entry = entry(s.site.owner, "s", seen);
                assertTrue(entry.tail().complete());
                assertEquals(new Unread(2, false), entry.unread());
                assertFalse(entry.isComplete());
                s.awaitIdle("s");
            }
        });
    }

    @Test
    void eachKindOfStreamHasItsCountAtAnotherNode() throws Exception {
        NodeScene.play(scene -> {
            for (StreamKind kind :
                    List.of(StreamKind.STRIPED, StreamKind.WINDOWED, StreamKind.SPREAD, StreamKind.SPREAD_WINDOWED)) {
                History stream = scene.create(kind);
                scene.appendToEach(stream, 1);
                String seen = cursor(scene.owner(kind, 2), kind.stream.value());
                scene.appendToEach(stream, 2);
                assertEquals(
                        new Unread(2 * kind.members(), true),
                        entry(scene.owner(kind, 1), kind.stream.value(), seen).unread(),
                        kind::name);
            }
        });
    }

    @Test
    void anUnreachableShardFailsOnlyItsOwnEntries() throws Exception {
        NodeScene.play(scene -> {
            scene.create(StreamKind.PLAIN);
            Owner via = scene.owner(StreamKind.PLAIN, 0);
            int cut = scene.site().shardOf(StreamKind.PLAIN.stream, 1);
            scene.isolate(scene.owner(StreamKind.PLAIN, 1));
            ManyStreamPorts.Listed listed =
                    scene.await(via.send(backend -> backend.manyReads().names().list(List.of(""), "", 9)));
            assertEquals(new ManyStreamPorts.Listed(List.of("plain"), List.of(cut)), listed);
            List<TailEntry> page = page(
                    via,
                    IntStream.range(0, 200)
                            .mapToObj(i -> i == 0 ? "plain" : "absent" + i)
                            .toList(),
                    Map.of());
            assertTrue(page.get(199).isComplete());
            for (TailEntry entry : page.subList(0, 199)) {
                assertEquals(
                        scene.site().shardOf(entry.name(), 0) == cut
                                ? Problem.Kind.UNAVAILABLE
                                : Problem.Kind.NOT_FOUND,
                        ((Problem) entry.failure()).kind());
            }
        });
    }

    /** After a kill, each stream that was in use must be opened first. */
    @Test
    void aBusyServerFailsNoEntry() throws Exception {
        ShardScene.play(Plan.Kind.SERVER, ShardScene.FOLDERS + " redis.command_timeout=1m", s -> {
            List<String> names = List.of("a", "b", "c");
            names.forEach(name -> s.append(name, "one"));
            s.killAndStart();
            s.site.trouble(60_000);
            s.world.redis.holdReplies(FakeLiveLog.Command.FENCE);
            s.world.time.after(8_000, s.world.redis::deliver);

            TailEntry first = page(s.site.owner, names, Map.of()).get(0);

            assertNull(first.failure());
        });
    }
}
