package dev.tidemark.simulation;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.event.chunk.Slice;
import dev.tidemark.event.filter.KeyPath;
import dev.tidemark.event.filter.Measure;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.Problem;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.ingest.ProducerHeaders;
import dev.tidemark.read.ReadRequest;
import dev.tidemark.read.TailAnswer;
import dev.tidemark.read.View;
import dev.tidemark.runtime.ClientMemory;
import dev.tidemark.runtime.Clock;
import dev.tidemark.runtime.MemoryUse;
import dev.tidemark.search.KeyIndexes;
import dev.tidemark.search.ScanCount;
import dev.tidemark.search.Search;
import dev.tidemark.simulation.machine.DiskImage;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.function.BiFunction;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Key indexes and counts at their limits. */
class SummariesScriptsTest {
    private static final ReadRequest ALL = ReadRequest.all(View.LIVE);
    private static final ReadRequest FALLING = ReadRequest.newest(Long.MAX_VALUE, View.LIVE);

    private static List<Position> append(ShardScene s, int count, IntFunction<Object> key) {
        List<Position> ids = new ArrayList<>();
        for (int from = 0; from < count; from += 5_000) {
            ids.addAll(s.appendAll(
                    "s",
                    IntStream.range(from, Math.min(count, from + 5_000))
                            .mapToObj(n ->
                                    "{\"k\":" + key.apply(n) + ",\"n\":" + n + ",\"pad\":\"" + "x".repeat(60) + "\"}")
                            .toList(),
                    ProducerHeaders.NONE));
        }
        return ids;
    }

    private static List<Position> reversed(List<Position> ids) {
        return ids.stream().sorted(Comparator.reverseOrder()).toList();
    }

    private static ClientMemory withMemory(ShardScene s, long bytes) {
        Owner owner = s.site.owner;
        ClientMemory memory = new ClientMemory(bytes, 1_000, () -> null, owner.machine.clock());
        owner.keyIndexes = KeyIndexes.of(owner.machine.vertx(), memory, owner.machine.clock());
        return memory;
    }

    @Test
    void moreKeysThanOneWindowComeOnceInBothDirectionsAndAsOfAnEarlierEnd() throws Exception {
        ShardScene.play(Plan.Kind.SERVER, ShardScene.FOLDERS, s -> {
            Summaries summaries = new Summaries(s, "s");
            List<Position> ids = append(s, 27_000, n -> n % 9_000);
            s.fold("s");
            List<Position> newest = ids.subList(18_000, 27_000);
            Summaries.Pages cold = summaries.inRequests("@.k", ALL, 5_000, () -> {});
            assertEquals(newest, cold.ids());
            assertTrue(
                    cold.all().get(0).events().isEmpty()
                            && cold.all().get(0).skipped().events() > 0,
                    "a page reports progress");
            assertEquals(
                    reversed(newest), summaries.newest("@.k", null, FALLING).ids());

            List<Position> later = append(s, 12_000, n -> n % 9_000);
            assertEquals(
                    later.subList(3_000, 12_000),
                    summaries.newest("@.k", null, ALL).ids());
            assertEquals(
                    newest,
                    summaries
                            .newest("@.k", null, ALL.endingBefore(ErasingClient.text(later.get(0))))
                            .ids());
            summaries.forgetIndexes();
            assertEquals(
                    reversed(later.subList(3_000, 12_000)),
                    summaries.inRequests("@.k", FALLING, 5_000, () -> {}).ids());
        });
    }

    @Test
    void aWarmReadPassesOverBlocksAndAnErasureBringsBackTheEventBefore() throws Exception {
        ShardScene.play(Plan.Kind.SERVER, ShardScene.FOLDERS, s -> {
            Summaries summaries = new Summaries(s, "s");
            List<Position> ids = append(s, 20_000, n -> n == 7_000 ? "null" : n < 3 ? "1" : "2");
            s.fold("s");
            s.stopAndStart();
            Summaries.Pages cold = summaries.newest("@.k", null, ALL);
            Summaries.Pages warm = summaries.newest("@.k", null, ALL);
            assertEquals(List.of(ids.get(2), ids.get(7_000), ids.get(19_999)), warm.ids());
            assertTrue(
                    warm.searchedBytes() < cold.searchedBytes() / 4,
                    () -> warm.searchedBytes() + " of " + cold.searchedBytes());

            for (int erased : List.of(19_999, 2)) {
                s.call(backend -> backend.erasures().event(new StreamName("s"), ErasingClient.text(ids.get(erased))));
                s.run(20_000);
                assertTrue(summaries.newest("@.k", null, ALL).ids().containsAll(ids.subList(erased - 1, erased + 1)));
            }
            assertEquals(ids, summaries.newest("@.mistyped", null, ALL).ids());
        });
    }

    @Test
    void aWarmReadFollowsDamageAndItsRepairAtOnce() throws Exception {
        ShardScene.play(Plan.Kind.SERVER, ShardScene.FOLDERS, s -> {
            Summaries summaries = new Summaries(s, "s");
            List<Position> ids = append(s, 20_000, n -> n % 5_000);
            s.fold("s");
            s.awaitTrim("s");
            s.stop();
            String name = SpoiledCopiesTest.rollFiles(s, "s").get(0);
            s.start();
            Path file = s.site.owner.machine.directory().resolve(name);
            long place = usedBytes(file) * 4 / 5;
            assertEquals(
                    ids.subList(15_000, 20_000),
                    summaries.newest("@.k", null, FALLING).ids().stream()
                            .sorted()
                            .toList());

            DiskImage.flip(file, place, 0);
            Summaries.Pages damaged = summaries.newest("@.k", null, FALLING);
            assertEquals(1, damaged.gaps().size());
            assertEquals(5_000, damaged.ids().size());
            assertEquals(summaries.newest("@.k", null, FALLING).ids(), damaged.ids());

            DiskImage.flip(file, place, 0);
            assertEquals(
                    reversed(ids.subList(15_000, 20_000)),
                    summaries.newest("@.k", null, FALLING).ids());
        });
    }

    private static long usedBytes(Path file) throws IOException {
        byte[] bytes = Files.readAllBytes(file);
        return IntStream.range(0, bytes.length).filter(i -> bytes[i] != 0).max().orElseThrow();
    }

    @Test
    void aTailFindsAQuietKeyWithoutAnIndexToo() throws Exception {
        ShardScene.play(Plan.Kind.SERVER, ShardScene.FOLDERS, s -> {
            append(s, 20_000, n -> n == 0 ? 0 : 1 + n % 3);
            s.fold("s");
            TailAnswer tail = s.call(backend -> s.site.owner
                            .search(new StreamName("s"), null, "@.k")
                            .tail(10, View.LIVE, 10_000))
                    .tail();
            assertEquals(4, Slice.count(tail.events()));
            assertTrue(tail.complete());
        });
    }

    @Test
    void aTailCountsEachKeyOnce() throws Exception {
        ShardScene.play(Plan.Kind.SERVER, ShardScene.FOLDERS, s -> {
            s.create("s", Map.of("acceptance_window", "1s"));
            append(s, 4, n -> n);
            s.run(5_000);
            append(s, 2, n -> 3);
            TailAnswer tail = s.call(backend -> s.site.owner
                            .search(new StreamName("s"), null, "@.k")
                            .tail(3, View.LIVE, 1 << 20))
                    .tail();
            KeyPath path = KeyPath.parse("@.k");
            assertEquals(
                    List.of("1", "2", "3"),
                    tail.events().stream()
                            .map(one -> path.value(one.chunk(), one.from(), 9))
                            .toList());
        });
    }

    @Test
    void anIndexIsNoLargerForTenTimesTheChanges() throws Exception {
        List<Long> bytes = new ArrayList<>();
        for (int changes : List.of(24_000, 240_000)) {
            ShardScene.play(Plan.Kind.SERVER, ShardScene.FOLDERS, s -> {
                ClientMemory memory = withMemory(s, 64 << 20);
                append(s, changes, n -> n % 3_000);

                assertEquals(
                        3_000,
                        new Summaries(s, "s").newest("@.k", null, ALL).ids().size());
                bytes.add(memory.bytes(MemoryUse.KEY_INDEXES));
            });
        }
        assertTrue(bytes.get(0) > 0 && bytes.get(0) < 3_000 * 64, bytes::toString);
        assertEquals(bytes.get(0), bytes.get(1));
    }

    @Test
    void tooManyKeysAreRefusedAndAShorterRangeIsServed() throws Exception {
        ShardScene.play(Plan.Kind.SERVER, ShardScene.FOLDERS, s -> {
            Summaries summaries = new Summaries(s, "s");
            List<Position> ids = append(s, 30_000, n -> n);
            s.fold("s");
            withMemory(s, 3 << 20);
            Problem refused = assertThrows(Problem.class, () -> summaries.newest("@.k", null, ALL));
            assertEquals(Problem.Kind.BAD_REQUEST, refused.kind());
            assertTrue(refused.detail().matches(".*more than \\d+ different keys.*shorter range.*"), refused::detail);
            // Each of these indexes needs the room of the one before.
            ReadRequest half = ALL.startingAfter(ErasingClient.text(ids.get(14_999)));
            for (String path : List.of("@.k", "@.n", "@['k']")) {
                assertEquals(
                        ids.subList(15_000, 30_000),
                        summaries.newest(path, null, half).ids());
            }
        });
    }

    @Test
    void countsRefuseTooManyKeysAndGroups() throws Exception {
        ShardScene.play(Plan.Kind.SERVER, ShardScene.FOLDERS, s -> {
            Summaries summaries = new Summaries(s, "s");
            for (int round = 0; round < 52; round++) {
                append(s, 1_001, n -> n % 1_000);
                s.run(1_000);
            }
            BiFunction<String, Integer, ScanCount.Counted> count = (by, buckets) ->
                    summaries.count(new ScanCount.Request(new Measure(null, null, by), null, null, buckets, null));
            assertEquals(1_000, count.apply("@.k", 1).tally().groups(0).size());
            assertTrue(assertThrows(Problem.class, () -> count.apply("@.n", 1))
                    .detail()
                    .contains("more than 1000 different keys"));
            assertTrue(assertThrows(Problem.class, () -> count.apply("@.k", 200))
                    .detail()
                    .contains("fewer buckets"));
            s.append("s", "{\"long\":\"" + "x".repeat(1_025) + "\"}");
            assertTrue(assertThrows(Problem.class, () -> count.apply("@.long", 1))
                    .detail()
                    .contains("more than 1024 bytes"));
        });
    }

    @Test
    void aCountThatTakesLongIsContinuedInsideABucket() throws Exception {
        ShardScene.play(Plan.Kind.SERVER, ShardScene.FOLDERS, s -> {
            append(s, 30_000, n -> 1);
            s.fold("s");
            Clock slow = new Clock() {
                private long nowNs;

                @Override
                public long wallMs() {
                    return s.site.owner.machine.clock().wallMs();
                }

                @Override
                public long monotonicNs() {
                    nowNs += 3_000_000_000L;
                    return nowNs;
                }
            };
            List<ScanCount.Counted> responses = new ArrayList<>();
            String next = null;
            do {
                var request = new ScanCount.Request(new Measure(null, "@.n", null), null, null, 1, next);
                responses.add(s.call(backend -> {
                    Search search = s.site.owner.search(new StreamName("s"), null, null);
                    return ScanCount.of(search.reads(), search.name(), request, search.client(), search.memory(), slow);
                }));
                next = responses.get(responses.size() - 1).next();
                s.run(10);
                s.append("s", "{\"n\":1}");
            } while (next != null);
            assertTrue(responses.size() > 1);
            assertFalse(responses.get(0).isFinished(responses.get(0).buckets().fromMs()));
            assertEquals(
                    29_999L * 30_000 / 2,
                    responses.stream()
                            .mapToLong(one -> one.tally().of(0).sum().longValueExact())
                            .sum());
        });
    }
}
