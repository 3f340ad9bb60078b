package dev.tidemark.simulation;

import static dev.tidemark.simulation.Plan.Kind.SERVER;
import static dev.tidemark.simulation.ShardScene.FOLDERS;
import static dev.tidemark.simulation.ShardScene.play;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.event.Event;
import dev.tidemark.event.chunk.Slice;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.Problem;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.ingest.AppendResult;
import dev.tidemark.ingest.ProducerHeaders;
import dev.tidemark.keeper.KeeperStream;
import dev.tidemark.read.ReadRequest;
import dev.tidemark.read.Reads;
import dev.tidemark.read.TailAnswer;
import dev.tidemark.read.View;
import dev.tidemark.stream.FoldStatus;
import io.vertx.core.Future;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.IntPredicate;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A fast path has all duties of the slow one. The same scenario takes each path, and all state must be equal. */
class FastPathsTest {
    private static final String YOUNG = "archive.young_bytes=64KiB";
    private static final String ENVELOPES = "application/vnd.tidemark.events+ndjson";
    /** Enough folds for several checkpoints of the producers. */
    private static final int STEPS = 30;

    /** For each stream, the steps that leave their fold to a joint job. */
    private static final Map<String, IntPredicate> IS_JOINT = new TreeMap<>(Map.<String, IntPredicate>of(
            "own", step -> false,
            "joint", step -> true,
            "once", step -> step == 2,
            "alternating", step -> step % 2 == 1,
            "late", step -> step > STEPS / 2));

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aJointFoldLeavesTheStateOfAStreamsOwnCycle(boolean losesRedis) throws Exception {
        play(SERVER, YOUNG + " fold_max_lag=3s", s -> {
            Map<String, List<Position>> ids = new TreeMap<>();
            for (String stream : IS_JOINT.keySet()) {
                s.create(stream, Map.of("live_max_events", 4));
                ids.put(stream, new ArrayList<>());
            }
            for (int step = 0; step < STEPS; step++) {
                for (String stream : IS_JOINT.keySet()) {
                    ids.get(stream).add(append(s, stream, step).ids().get(0).position());
                    if (!IS_JOINT.get(stream).test(step)) {
                        s.fold(stream);
                    }
                }
                s.run(4_000);
                for (String stream : IS_JOINT.keySet()) {
                    assertEquals(foldState(s, "own"), foldState(s, stream), stream + " at step " + step);
                }
            }
            assertTrue(s.world.redis.seamBatches.stream().anyMatch(size -> size > 1), "some folds were joint");

            if (losesRedis) {
                s.loseRedisWithTheOwner();
            } else {
                s.killAndStart();
            }

            for (String stream : IS_JOINT.keySet()) {
                assertEquals(withoutIds(all(s, "own")), withoutIds(all(s, stream)), stream);
                s.assertAuditAddsUp(stream);
                for (int step = 0; step < STEPS; step++) {
                    AppendResult retry = append(s, stream, step);
                    assertTrue(retry.duplicate(), stream + " has forgotten the request of step " + step);
                    assertEquals(ids.get(stream).get(step), retry.ids().get(0).position());
                }
            }
        });
    }

    /** Keys and producers take turns. Events have each optional part. */
    private static AppendResult append(ShardScene s, String stream, int step) {
        ProducerHeaders writer = step % 3 == 0
                ? new ProducerHeaders("writer-" + step / 9, "0", "" + step % 9 / 3, null)
                : new ProducerHeaders(null, null, null, "key-" + step);
        return s.call(s.appending(stream, ENVELOPES, envelopes(step), writer));
    }

    private static String envelopes(int step) {
        return """
                {"data":{"step":%1$d},"headers":{"kind":"h%1$d"}}
                {"text":"t%1$d","time":"2020-01-01T00:00:00Z"}
                """.formatted(step);
    }

    private static List<Object> foldState(ShardScene s, String name) {
        KeeperStream stream = s.kept(name);
        FoldStatus status = s.figures().fold().status(stream);
        Position newest = stream.newest();
        return List.of(
                "W is at the end: " + status.watermark().equals(newest),
                "the keeper knows W: " + stream.published(0).folded.equals(newest),
                "Redis knows W: "
                        + String.valueOf(s.world.redis.seam(stream.name())).contains(newest.entryId()),
                "archived: " + status.archivedOrdinal(),
                "over-retained: " + status.overRetained(),
                "failure: " + status.reason(),
                "in Redis: " + s.world.redis.events(stream.stripe(0)).size(),
                s.call(backend -> backend.reads().audit(stream.name())).stripes());
    }

    /**
     * Tails come from memory, the live log, an idle stream's cache or plain reads of a file, whichever has the events. A rising range takes
     * none of these shortcuts.
     */
    @ParameterizedTest
    @ValueSource(strings = {YOUNG, FOLDERS})
    void eachShortcutOfAReadShowsWhatARangeShows(String archive) throws Exception {
        play(SERVER, archive + " memory.idle_after=5s", s -> {
            List<String> streams = List.of("plain", "blank", "horizon");
            Map<String, List<Position>> ids = new TreeMap<>();
            for (String stream : streams) {
                s.create(stream, Map.of());
                ids.put(stream, new ArrayList<>());
                for (int step = 0; step < 6; step++) {
                    append(s, stream, step).ids().forEach(id -> ids.get(stream).add(id.position()));
                    s.fold(stream);
                }
            }
            List<ShardScene.Script> changes = List.of(
                    none -> {},
                    ShardScene::killAndStart,
                    // Only young streams become idle.
                    scene -> streams.stream()
                            .filter(stream -> archive.equals(YOUNG))
                            .forEach(scene::awaitIdle),
                    ShardScene::stopAndStart,
                    ShardScene::loseRedisWithTheOwner);
            for (int round = 0; round < changes.size(); round++) {
                changes.get(round).run(s);
                streams.forEach(stream -> assertShortcutsAgree(s, stream));

                // The reads have filled the caches, which must not outlive an erasure.
                String blank = ErasingClient.text(ids.get("blank").get(11 - 2 * round));
                String bound = ErasingClient.text(ids.get("horizon").get(2 + 2 * round));
                s.call(backend -> backend.erasures().event(new StreamName("blank"), blank));
                s.call(backend -> backend.erasures().before(new StreamName("horizon"), bound));
                streams.forEach(stream -> assertShortcutsAgree(s, stream));
                assertFalse(withoutIds(all(s, "blank")).toString().contains("t" + (5 - round) + ">"));
                assertEquals(10 - 2 * round, all(s, "horizon").size());
            }
        });
    }

    private static void assertShortcutsAgree(ShardScene s, String stream) {
        StreamName name = new StreamName(stream);
        List<Integer> counts = List.of(1, 3, 100);
        // Peeks come first, because any other read wakes the stream.
        List<TailAnswer> tails = new ArrayList<>();
        counts.forEach(n -> tails.add(s.call(backend -> backend.reads().peek(name, n, View.LIVE, 1 << 20))));
        counts.forEach(n -> tails.add(s.call(backend -> backend.reads().peek(name, n, View.LIVE, 1 << 20))));
        counts.forEach(n -> tails.add(s.call(backend -> backend.reads().tail(name, n, View.LIVE, 1 << 20))));

        List<Event> all = all(s, stream);
        for (int at = 0; at < tails.size(); at++) {
            List<Event> newest = all.subList(Math.max(0, all.size() - counts.get(at % counts.size())), all.size());
            assertEquals(withIds(newest), withIds(eventsOf(tails.get(at).events())), stream + ", read " + at);
            assertEquals(all.get(all.size() - 1).id(), tails.get(at).cursor().position());
        }
        assertEquals(s.read(stream).byId(), s.read(stream, true).byId());
        for (Event event : all) {
            Supplier<Event> single =
                    () -> s.call(backend -> backend.reads().event(name, ErasingClient.text(event.id())));
            if (withoutIds(List.of(event)).toString().contains("erased")) {
                assertThrows(Problem.class, single::get);
            } else {
                assertEquals(withIds(List.of(event)), withIds(List.of(single.get())));
            }
        }
    }

    private static List<Event> all(ShardScene s, String stream) {
        ReadRequest whole = new ReadRequest(null, null, null, null, Long.MAX_VALUE, false, View.LIVE, true);
        List<Event> events = new ArrayList<>();
        return s.call(
                backend -> backend.reads().scan(new StreamName(stream), whole).compose(scan -> pull(scan, events)));
    }

    private static Future<List<Event>> pull(Reads.Scan scan, List<Event> events) {
        return scan.next(1_000, 1 << 20).compose(page -> {
            events.addAll(eventsOf(page.events()));
            return page.end() ? Future.succeededFuture(events) : pull(scan, events);
        });
    }

    private static List<Event> eventsOf(List<Slice> slices) {
        return slices.stream()
                .flatMap(slice -> IntStream.range(slice.from(), slice.to()).mapToObj(slice.chunk()::event))
                .toList();
    }

    private static List<String> withoutIds(List<Event> events) {
        return events.stream()
                .map(event -> "<%d %d %s %s>"
                        .formatted(
                                event.ordinal(),
                                event.time(),
                                event.type(),
                                new String(event.payload(), StandardCharsets.UTF_8)))
                .toList();
    }

    private static List<Object> withIds(List<Event> events) {
        return List.of(events.stream().map(Event::id).toList(), withoutIds(events));
    }
}
