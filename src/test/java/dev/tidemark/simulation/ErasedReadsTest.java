package dev.tidemark.simulation;

import static dev.tidemark.simulation.ErasingScriptsTest.S;
import static dev.tidemark.simulation.ErasingScriptsTest.append;
import static dev.tidemark.simulation.ErasingScriptsTest.erase;
import static dev.tidemark.simulation.ErasingScriptsTest.marked;
import static dev.tidemark.simulation.ErasingScriptsTest.play;
import static dev.tidemark.simulation.ErasingScriptsTest.seam;
import static dev.tidemark.simulation.Plan.Kind.SERVER;
import static dev.tidemark.simulation.ShardScene.FOLDERS;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.event.id.Cursor;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.Problem;
import dev.tidemark.ingest.ProducerHeaders;
import dev.tidemark.livelog.FakeLiveLog;
import dev.tidemark.livelog.LiveLogException;
import dev.tidemark.read.ReadRequest;
import dev.tidemark.read.Reads;
import dev.tidemark.read.View;
import io.vertx.core.Future;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Erasures beside readers that have cursors, or that are under way. */
class ErasedReadsTest {
    private static List<String> after(ShardScene s, Cursor cursor) {
        ReadRequest request = new ReadRequest(cursor.toString(), null, null, null, 99, false, View.LIVE, false);
        return ScriptedClient.texts(s.call(
                        backend -> backend.reads().scan(S, request).compose(scan -> scan.next(99, 1 << 20)))
                .events());
    }

    @ParameterizedTest
    @CsvSource({"append, 1", "tail, 1", "event, 1", "append, 3", "tail, 3", "event, 3"})
    void erasingBeforeACursorTakesNoEventAfterIt(String origin, int stripes) throws Exception {
        play(SERVER, "", s -> {
            s.create("s", Map.of("acceptance_window", "4s", "stripes", stripes));
            append(s, "old");
            s.run(500);
            append(s, "last-final");
            s.run(6_000);
            long nowMs = s.world.time.wallMs();
            s.eventTimeMs = nowMs - 3_000;
            Cursor ofAppend = s.call(s.appending("s", "application/json", "\"<<a>>\"", ProducerHeaders.NONE))
                    .cursor();
            var tail = s.call(backend -> backend.reads().tail(S, 1, View.LIVE, 1 << 20));
            Cursor cursor = switch (origin) {
                case "append" -> ofAppend;
                case "tail" -> tail.cursor();
                default ->
                    tail.events().get(0).chunk().cursor(tail.events().get(0).from());
            };
            s.eventTimeMs = nowMs - 2_000;
            append(s, "b c");
            s.run(8_000);
            List<String> unread = after(s, cursor);
            assertTrue(unread.containsAll(marked("b c")), unread::toString);

            s.call(backend -> backend.erasures().before(S, cursor.toString()));
            assertEquals(unread, after(s, cursor));
            assertFalse(s.read("s").events().contains("<<old>>"));
        });
    }

    private static Future<List<String>> pull(Reads.Scan scan, List<String> got) {
        return scan.next(99, 1 << 20).compose(page -> {
            got.addAll(ScriptedClient.texts(page.events()));
            return page.end() ? Future.succeededFuture(got) : pull(scan, got);
        });
    }

    /** A read, or a subscription, begins in each millisecond of the second erasure. */
    @ParameterizedTest
    @CsvSource({"1, rising", "1, falling", "1, subscription", "2, rising", "2, falling"})
    void aReadThatTheHorizonOvertakesGetsNoErasedPayload(int stripes, String way) throws Exception {
        play(SERVER, FOLDERS, s -> {
            s.create("s", Map.of("tail_capacity", 1, "stripes", stripes, "roll", "hourly"));
            List<Position> ids = new ArrayList<>();
            for (int round = 0; round < 6; round++) {
                ids.addAll(append(s, "a" + round + " secret" + round + " b" + round));
                ErasingScriptsTest.nextFile(s);
            }
            for (int round = 0; round < 6; round++) {
                erase(s, ids.get(3 * round + 1));
            }
            s.stopAndStart();
            for (int round = 1; round < 6; round++) {
                ids.addAll(append(s, "new" + round));
                String bound = ErasingClient.text(ids.get(3 * round));
                Future<?> erasing =
                        s.site.owner.send(backend -> backend.erasures().before(S, bound));
                List<Future<List<String>>> pages = new ArrayList<>();
                List<ManyFollowsTest.Messages> followers = new ArrayList<>();
                while (!erasing.isComplete()) {
                    if (way.equals("subscription")) {
                        followers.add(new ManyFollowsTest.Client(s).follow("s", "earliest"));
                    } else {
                        ReadRequest all =
                                new ReadRequest(null, null, null, null, 99, way.equals("falling"), View.LIVE, true);
                        pages.add(s.site.owner.send(backend ->
                                backend.reads().scan(S, all).compose(scan -> pull(scan, new ArrayList<>()))));
                    }
                    s.world.time.run(1);
                }
                s.await(erasing);
                s.run(1_000);
                pages.forEach(s::await);
                List<List<String>> got = Stream.concat(
                                pages.stream().map(Future::result),
                                followers.stream().map(follower -> follower.all))
                        .toList();
                for (List<String> events : got) {
                    assertTrue(events.contains("<<b5>>"), events::toString);
                    assertFalse(events.toString().contains("secret"), events::toString);
                }
                followers.forEach(follower -> follower.client.connection.loop.post(follower.subscription::close));
            }
        });
    }

    @Test
    void aCursorOfAStreamWithoutEventsGetsNoEarliestId() throws Exception {
        play(SERVER, "", s -> {
            Position first = append(s, "a b").get(0);
            s.call(backend -> backend.erasures().before(S, s.world.time.wallMs() + 1_000));
            Problem gone = assertThrows(Problem.class, () -> after(s, new Cursor(seam(s).generation(), first)));
            assertEquals(Problem.Kind.EXPIRED, gone.kind());
            assertEquals("events behind the position were removed by retention; none is left", gone.getMessage());
        });
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void erasuresThatComeTogetherShareWritesAndEachGetsItsOwnResult(boolean firstFails) throws Exception {
        // Only a cluster stores its records in Redis, where a write can be refused.
        play(firstFails ? Plan.Kind.CLUSTER : SERVER, FOLDERS, s -> {
            s.create("s", Map.of());
            var unused = s.flood("s", 40);
            List<Position> ids = List.copyOf(s.read("s").byId().keySet());
            erase(s, ids.get(0));
            long revision = s.kept("s").record().revision();
            if (firstFails) {
                s.world.redis.refuse(LiveLogException.Kind.NOT_SENT, FakeLiveLog.Command.OTHER);
            }
            List<Future<?>> calls = new ArrayList<>();
            for (Position id : ids.subList(1, ids.size())) {
                calls.add(s.site.owner.send(backend -> backend.erasures().event(S, ErasingClient.text(id))));
            }
            s.runUntil("a call ends", () -> calls.stream().anyMatch(Future::isComplete));
            s.world.redis.accept();
            s.runUntil("all calls end", () -> calls.stream().allMatch(Future::isComplete));
            assertTrue(firstFails || s.kept("s").record().revision() - revision < calls.size() / 2);
            s.killAndStart();
            List<String> events = s.read("s").events();
            for (int i = 0; i < calls.size(); i++) {
                assertTrue(calls.get(i).failed() || events.get(i + 1).equals(ErasingClient.BLANK), events::toString);
            }
            assertEquals(firstFails, calls.stream().anyMatch(Future::failed));
            assertTrue(calls.stream().anyMatch(Future::succeeded));
        });
    }
}
