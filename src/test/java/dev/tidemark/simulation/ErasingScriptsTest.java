package dev.tidemark.simulation;

import static dev.tidemark.simulation.ErasingClient.BLANK;
import static dev.tidemark.simulation.ErasingClient.text;
import static dev.tidemark.simulation.Plan.Kind.CLUSTER;
import static dev.tidemark.simulation.Plan.Kind.SERVER;
import static dev.tidemark.simulation.Plan.Kind.SERVER_WITH_TIER;
import static dev.tidemark.simulation.ShardScene.FOLDERS;
import static dev.tidemark.simulation.ShardScene.YOUNG;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.event.Erasure;
import dev.tidemark.event.Event;
import dev.tidemark.event.Finding;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.Problem;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.event.id.StripeId;
import dev.tidemark.group.GroupId;
import dev.tidemark.group.Groups;
import dev.tidemark.group.Settle;
import dev.tidemark.group.Start;
import dev.tidemark.group.Take;
import dev.tidemark.ingest.ProducerHeaders;
import dev.tidemark.read.Seam;
import dev.tidemark.read.StreamCopy;
import dev.tidemark.read.TailAnswer;
import dev.tidemark.read.Verification;
import dev.tidemark.read.View;
import dev.tidemark.simulation.machine.DiskImage;
import dev.tidemark.simulation.machine.SimulatedMachine;
import dev.tidemark.simulation.machine.World;
import io.vertx.core.Future;
import io.vertx.core.buffer.Buffer;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** No read after an erasure has its payloads, a sweep removes their bytes, and no other event changes. */
class ErasingScriptsTest {
    static final StreamName S = new StreamName("s");
    private static final long HOUR_MS = 3_600_000;

    static void play(Plan.Kind kind, String settings, ShardScene.Script script) throws Exception {
        ShardScene.play(kind, "erase_within=2m " + settings, script);
    }

    static List<String> marked(String names) {
        return Stream.of(names.split(" "))
                .filter(name -> !name.isEmpty())
                .map(name -> name.equals("_") ? BLANK : "<<" + name + ">>")
                .toList();
    }

    /** The names are their own idempotency key. */
    static List<Position> append(ShardScene s, String names) {
        s.create("s", Map.of());
        return s.appendAll("s", marked(names), new ProducerHeaders(null, null, null, names.replace(' ', '-')));
    }

    static void erase(ShardScene s, Position id) {
        s.call(backend -> backend.erasures().event(S, text(id)));
    }

    static void eraseBefore(ShardScene s, Position id) {
        s.call(backend -> backend.erasures().before(S, text(id)));
    }

    static Seam seam(ShardScene s) {
        return s.call(backend -> backend.reads().seam(S));
    }

    static void assertReads(ShardScene s, String names) {
        TailAnswer tail = s.call(backend -> backend.reads().tail(S, 99, View.LIVE, 1 << 20));
        assertEquals(marked(names), ScriptedClient.texts(tail.events()));
        assertTrue(tail.complete());
        s.assertWhole("s", marked(names));
        assertEquals(s.read("s"), s.read("s", true));
        assertEquals(
                marked(names).size(), (long) s.call(backend -> backend.reads().length(S)));
        assertEquals(List.of(), s.call(backend -> backend.reads().verify(S).compose(ErasingScriptsTest::findings)));
    }

    private static Future<List<?>> findings(Verification check) {
        return check.next()
                .compose(step -> step.findings().stream().anyMatch(found -> found.kind() != Finding.Kind.NOTE)
                        ? Future.succeededFuture(step.findings())
                        : step.end() ? Future.succeededFuture(List.of()) : findings(check));
    }

    static void assertSwept(ShardScene s, String left) throws IOException {
        for (int seconds = 0; seam(s).erased().isSweeping(); seconds++) {
            assertTrue(seconds < 120, s.figures().sweeper().warning());
            s.run(1_000);
        }
        Map<String, String> found = Remains.in(s.world, s.site);
        assertEquals(new TreeSet<>(marked(left.replace("_", ""))), found.keySet(), found::toString);
        assertReads(s, left);
    }

    static void nextFile(ShardScene s) throws IOException {
        s.fold("s");
        s.world.time.stepClock(2 * HOUR_MS);
        s.run(100_000);
    }

    @ParameterizedTest
    @CsvSource({
        "SERVER," + YOUNG,
        "SERVER," + FOLDERS,
        "SERVER_WITH_TIER," + YOUNG,
        "SERVER_WITH_TIER," + FOLDERS,
        "SERVER_WITH_TIER," + FOLDERS + " tier.local_max_age=1h",
        "CLUSTER," + YOUNG,
        "CLUSTER," + FOLDERS
    })
    void erasedEventsAreHiddenAtOnceAndSweptLater(Plan.Kind kind, String settings) throws Exception {
        play(kind, settings, s -> {
            s.create("s", Map.of("roll", "hourly"));
            append(s, "a");
            nextFile(s);
            List<Position> old = append(s, "b c d e");
            nextFile(s);
            List<Position> young = append(s, "f g h");
            eraseBefore(s, old.get(1));
            assertReads(s, "c d e f g h");
            erase(s, old.get(2));
            erase(s, young.get(0));
            erase(s, young.get(0));
            assertReads(s, "c _ e _ g h");
            assertEquals(old.get(1), seam(s).earliest());
            assertEquals(
                    Problem.Kind.EXPIRED,
                    assertThrows(
                                    Problem.class,
                                    () -> s.call(backend -> backend.reads().event(S, text(young.get(0)))))
                            .kind());
            Remains backup = new Remains();
            backup.searchSegment(
                    s.call(backend ->
                            backend.reads().copy(S, Position.ZERO).compose(copy -> all(copy, Buffer.buffer()))),
                    "the backup");
            assertTrue(marked("c e g h").containsAll(backup.found.keySet()), backup.found::toString);
            s.killAndStart();
            assertReads(s, "c _ e _ g h");
            assertSwept(s, "c _ e _ g h");
            Position last = append(s, "i").get(0);
            s.stopAndStart();
            assertEquals(young, append(s, "f g h"));
            erase(s, last);
            assertSwept(s, "c _ e _ g h _");
            if (kind == SERVER_WITH_TIER) {
                s.stop();
                s.startFromTier();
                assertSwept(s, "c _ e _ g h _");
            }
        });
    }

    private static Future<byte[]> all(StreamCopy copy, Buffer bytes) {
        return copy.next()
                .compose(piece -> piece.length == 0
                        ? Future.succeededFuture(bytes.getBytes())
                        : all(copy, bytes.appendBytes(piece)));
    }

    @ParameterizedTest
    @EnumSource(names = {"SERVER", "CLUSTER"})
    void onlyACursorBelowTheHorizonGetsAGap(Plan.Kind kind) throws Exception {
        play(kind, "", s -> {
            append(s, "a");
            ManyFollowsTest.Client client = new ManyFollowsTest.Client(s);
            var early = client.follow("s", "latest");
            early.are("hello caught_up");
            List<Position> ids = append(s, "b c");
            s.run(500);
            ids = Stream.concat(ids.stream(), append(s, "d e").stream()).toList();
            s.run(500);
            eraseBefore(s, ids.get(2));
            erase(s, ids.get(3));
            client.follow("s", text(ids.get(1))).are("hello <<d>> " + BLANK + " caught_up");
            client.follow("s", text(ids.get(0))).are("hello expired <<d>> " + BLANK + " caught_up");
        });
    }

    @ParameterizedTest
    @ValueSource(strings = {YOUNG, FOLDERS})
    void aQuietStreamForgetsByAge(String settings) throws Exception {
        play(SERVER, settings + " streams.rules=prefix=s;event_max_age=1m;live_max_age=1s", s -> {
            append(s, "a");
            s.run(30_000);
            append(s, "b");
            s.run(25_000);
            assertReads(s, "a b");
            s.run(9_000);
            assertReads(s, "b");
            s.run(10_000);
            s.stopAndStart();
            s.run(120_000);
            assertEquals(Map.of(), Remains.in(s.world, s.site));
            assertEquals(settings.equals(YOUNG), s.kept("s").isIdle());
            assertReads(s, "");
            Position next = append(s, "c").get(0);
            assertEquals(next, seam(s).earliest());
            s.run(30_000);
            assertEquals(next, seam(s).earliest());
            assertReads(s, "c");
            s.run(40_000);
            assertSwept(s, "");
        });
    }

    private static List<String> take(ShardScene s, GroupId group) {
        Take one = new Take("c", 1, 1 << 20, 0, List.of(), Take.Mode.PLAIN, s.world.random.nextLong() | 1);
        return ScriptedClient.texts(
                s.call(backend -> backend.groups().take(group, one)).events());
    }

    private static void postpone(ShardScene s, GroupId group, Position id) {
        Settle settle = new Settle(Settle.Verb.POSTPONE, "c", List.of(id), HOUR_MS, "");
        assertEquals(
                1, s.call(backend -> backend.groups().settle(group, settle)).count());
    }

    @ParameterizedTest
    @ValueSource(strings = {"erase take postpone", "erase kill take postpone", "postpone erase kill"})
    void anErasedJobThatIsPostponedFreesItsKey(String steps) throws Exception {
        play(SERVER, "", s -> {
            s.create("s", Map.of());
            List<String> jobs = List.of("{\"k\":1}", "{\"k\":2}", "{\"k\":2,\"last\":true}");
            jobs.forEach(job -> s.call(s.appending("s", "application/json", job, ProducerHeaders.NONE)));
            List<Position> ids = List.copyOf(s.read("s").byId().keySet());
            GroupId group = new GroupId(S, "g");
            s.call(backend -> backend.groups()
                    .put(group, Start.EARLIEST, Map.of("order_key", "@.k", "ack_wait", "1h"), Groups.Existing.KEEP));
            assertEquals(List.of("{k:1}"), take(s, group));
            postpone(s, group, ids.get(0));
            assertEquals(List.of("{k:2}"), take(s, group));
            for (String step : List.of(steps.split(" "))) {
                switch (step) {
                    case "erase" -> erase(s, ids.get(1));
                    case "postpone" -> postpone(s, group, ids.get(1));
                    case "kill" -> s.killAndStart();
                    default -> assertEquals(List.of(), take(s, group));
                }
            }
            assertEquals(List.of("{k:2,last:true}"), take(s, group));
            assertEquals(List.of(), take(s, group));
        });
    }

    @Test
    void aGroupGetsNoErasedEventThatItHasReadAheadOrHolds() throws Exception {
        play(SERVER, "", s -> {
            List<Position> ids = append(s, "a b c");
            GroupId group = new GroupId(S, "g");
            s.call(backend ->
                    backend.groups().put(group, Start.EARLIEST, Map.of("ack_wait", "1s"), Groups.Existing.KEEP));
            assertEquals(marked("a"), take(s, group));
            erase(s, ids.get(0));
            erase(s, ids.get(1));
            s.run(2_500);
            assertEquals(marked("c"), take(s, group));
            assertEquals(
                    1,
                    s.call(backend -> backend.groups().pending(group, KeyedWork.ALL))
                            .events()
                            .size());
        });
    }

    @ParameterizedTest
    @CsvSource({"SERVER_WITH_TIER," + FOLDERS, "SERVER_WITH_TIER," + YOUNG, "CLUSTER," + FOLDERS})
    void aKillAtEachWriteOfASweepLosesNothing(Plan.Kind kind, String settings) throws Exception {
        play(kind, settings + " erase_within=8s", s -> {
            List<String> names = new ArrayList<>(
                    IntStream.range(0, 24).mapToObj(i -> "e" + i).toList());
            List<Position> ids = append(s, String.join(" ", names));
            for (int writes = 0; writes < ids.size(); writes++) {
                erase(s, ids.get(writes));
                names.set(writes, "_");
                SimulatedMachine victim = s.site.owner.machine;
                victim.killAfterWrites(writes + 1);
                s.run(6_000);
                victim.killAfterWrites(Integer.MAX_VALUE);
                assertSwept(s, String.join(" ", names));
                if (victim.isAlive()) {
                    break;
                }
            }
        });
    }

    @ParameterizedTest
    @ValueSource(strings = {"disk", "forces", "uploads", "reads"})
    void aSweepWaitsForTheEndOfAFault(String fault) throws Exception {
        play(SERVER_WITH_TIER, FOLDERS, s -> {
            Position id = append(s, "a b c").get(1);
            s.stopAndStart();
            erase(s, id);
            s.run(2_000);
            Set<String> segments = Set.copyOf(s.objects("s/s/").keySet().stream()
                    .filter(name -> name.endsWith("seg"))
                    .toList());
            s.world.freeBytes = fault.equals("disk") ? 1 << 20 : World.ROOMY_BYTES;
            s.world.failingForcesPercent = fault.equals("forces") ? 100 : 0;
            s.world.refusedWrites = fault.equals("uploads") ? "put .*seg" : "";
            s.world.refusedReads = fault.equals("reads") ? ".*_\\d{13}\\.seg" : "";
            s.run(50_000);
            assertTrue(seam(s).erased().isSweeping());
            assertTrue(s.figures().sweeper().warning().contains("stream 's'"));
            assertEquals(
                    fault.equals("uploads") || fault.equals("reads"),
                    s.world.bucket.keySet().containsAll(segments));
            s.world.freeBytes = World.ROOMY_BYTES;
            s.world.failingForcesPercent = 0;
            s.world.refusedWrites = "";
            s.world.refusedReads = "";
            assertSwept(s, "a _ c");
        });
    }

    @Test
    void aDamagedFileStaysAsItIs() throws Exception {
        play(SERVER, FOLDERS, s -> {
            s.create("s", Map.of("roll", "hourly"));
            Position id = append(s, "a").get(0);
            s.archive("s", "the-damaged");
            nextFile(s);
            Position later = append(s, "b").get(0);
            s.stop();
            assertTrue(DiskImage.damage(SpoiledCopiesTest.oldestFile(s, "s"), "the-damaged"));
            s.start();
            erase(s, id);
            erase(s, later);
            s.run(60_000);
            assertTrue(seam(s).erased().isSweeping());
            assertTrue(
                    s.figures().sweeper().warning().contains("damaged files"),
                    s.figures().sweeper().warning());
            assertEquals(Set.of("<<a>>"), Remains.in(s.world, s.site).keySet());
            assertEquals(marked("_ _"), s.read("s").events());
        });
    }

    @Test
    void laterSegmentsOfTheHorizonsFileStayInTheTier() throws Exception {
        play(Plan.Kind.SERVER_WITH_TIER, ShardScene.FOLDERS + " tier.max_lag=6s tier.local_max_age=1h", s -> {
            s.run(60_000);
            s.create("s", Map.of("roll", "hourly", "live_max_age", "2s"));
            append(s, "old");
            s.run(1_000);
            append(s, "a");
            // An owner with all events would replace the small segment by a longer one.
            s.stop();
            s.startFromTier();
            Position kept = append(s, "b").get(0);
            s.stop();
            s.world.time.run(24 * HOUR_MS);
            s.start();
            append(s, "c");
            s.run(100_000);
            assertEquals(
                    3,
                    s.objects("s/s/").keySet().stream()
                            .filter(name -> name.endsWith(".seg"))
                            .count());
            s.stop();
            s.startFromTier();
            eraseBefore(s, kept);
            assertSwept(s, "b c");
            s.run(700_000);
            assertReads(s, "b c");
        });
    }

    @Test
    void aReplacedSegmentHidesNoLaterOne() throws Exception {
        play(SERVER_WITH_TIER, FOLDERS + " tier.local_max_age=1h", s -> {
            s.create("s", Map.of("roll", "hourly", "archive_max_age", "30d"));
            List<Position> ids = append(s, "a b c d");
            nextFile(s);
            s.world.time.stepClock(24 * HOUR_MS);
            s.run(100_000);
            append(s, "e");
            nextFile(s);
            s.stop();
            s.startFromTier();
            Map<String, byte[]> before = new TreeMap<>(s.objects("s/s/"));
            eraseBefore(s, ids.get(1));
            erase(s, ids.get(2));
            assertSwept(s, "b _ d e");
            s.stop();
            s.world.bucket.putAll(before);
            s.startFromTier();
            s.run(700_000);
            assertSwept(s, "b _ d e");
        });
    }

    @ParameterizedTest
    @ValueSource(strings = {"", FOLDERS})
    void anInterimOwnerHidesAndErasesNothingMore(String settings) throws Exception {
        play(CLUSTER, settings + " erase_within=1d", s -> {
            List<Position> ids = append(s, "a b c");
            eraseBefore(s, ids.get(1));
            erase(s, ids.get(1));
            s.run(10_000);
            s.killAndStartInterim();
            assertEquals(
                    marked("_ c"),
                    ScriptedClient.texts(s.call(backend -> backend.reads().tail(S, 9, View.LIVE, 1 << 20))
                            .events()));
            assertEquals(
                    Problem.Kind.UNAVAILABLE,
                    assertThrows(Problem.class, () -> erase(s, ids.get(2))).kind());
        });
    }

    @Test
    void anErasureIsRefusedUnlessItsEventsAndItsRecordAreStored() throws Exception {
        play(CLUSTER, FOLDERS, s -> {
            Position id = append(s, "a b").get(0);
            s.world.refusedWrites = "put .*seg";
            assertEquals(
                    Problem.Kind.UNAVAILABLE,
                    assertThrows(Problem.class, () -> erase(s, id)).kind());
            s.world.refusedWrites = "";
            erase(s, id);
            s.killAndStart();
            assertReads(s, "_ b");
        });
    }

    @ParameterizedTest
    @EnumSource(names = {"SERVER_WITH_TIER", "CLUSTER"})
    void aCollectionDoesNotCopyAgainWhatItHasErased(Plan.Kind kind) throws Exception {
        play(kind, "", s -> {
            s.create("s", Map.of("collect", "o/"));
            s.append("o/1", "first");
            s.run(100_000);
            Position secret = s.append("o/1", "<<a>>");
            Position copy = s.read("s").byId().lastKey();
            erase(s, copy);
            s.run(60_000);
            s.killAndStart();
            s.run(3_000);
            assertEquals(Map.entry(copy, BLANK), s.read("s").byId().lastEntry());
            s.call(backend -> backend.erasures().event(new StreamName("o/1"), text(secret)));
            s.run(60_000);
            assertEquals(Map.of(), Remains.in(s.world, s.site));
        });
    }

    @Test
    void aCollectionDoesNotCopyAgainWhatLiesBelowItsHorizon() throws Exception {
        play(SERVER, "", s -> {
            s.create("s", Map.of("collect", "o/"));
            s.append("o/1", "first");
            s.run(100_000);
            s.append("o/1", "secret");
            s.run(1_000);
            s.append("o/2", "kept");
            Position kept = s.read("s").byId().lastKey();
            eraseBefore(s, kept);
            s.killAndStart();
            s.run(3_000);
            assertEquals(Set.of(kept), s.read("s").byId().keySet());
        });
    }

    @Test
    void anErasureThatPassesALostCopyLeavesTheSecondCopy() throws Exception {
        play(SERVER, FOLDERS, s -> {
            s.create("s", Map.of("collect", "o/"));
            // The first checkpoint archives the copies so far.
            s.append("o/1", "first");
            s.run(3_000);
            s.append("o/1", "<<a>>");
            s.append("o/1", "<<b>>");
            s.fold("o/1");
            List<Position> lost = watchCopies(s);
            s.loseRedisWithTheOwner();
            s.run(3_000);
            List<Position> second = watchCopies(s);
            assertTrue(second.get(0).isAfter(lost.get(1)));

            eraseBefore(s, second.get(1));
            s.runUntil("the sweep ends", () -> s.kept("s").erasure().isSwept());
            s.run(1_000);
            assertEquals(List.of(second.get(1)), watchCopies(s));
            assertEquals(Set.of(new Remains.Mark("<<a>>", true)), s.model.payloads.erasedNow());
        });
    }

    @Test
    void theModelAllowsNoSecondCopyAfterAnErasure() throws Exception {
        play(SERVER, "", s -> {
            s.loseRedisWithTheOwner();
            s.create("s", Map.of("collect", "o/"));
            s.append("o/1", "<<a>>");
            Position id = watchCopies(s).get(0);
            StripeId stripe = s.kept("s").stripe(0);
            Event copy = s.world.redis.events(stripe).get(0);
            erase(s, id);
            Position later = new Position(id.ms() + 1, 0);
            Event again = new Event(later, later, 2, copy.time(), false, copy.type(), copy.extras(), copy.payload());
            s.model.payloads.copies.appended(stripe, List.of(again));
            assertEquals(Set.of(new Remains.Mark("<<a>>", true)), s.model.payloads.erasedNow());
        });
    }

    /** Lets {@link ErasedPayloads} watch the copies with a mark, and returns their ids. */
    private static List<Position> watchCopies(ShardScene s) {
        List<Position> ids = new ArrayList<>();
        s.read("s").byId().forEach((id, text) -> {
            Remains.Mark mark = Remains.Mark.in(text, true);
            if (mark != null) {
                s.model.payloads.stored(s.kept("s").id(), id, mark);
                ids.add(id);
            }
        });
        return ids;
    }

    @Test
    void aBlankOfACollectionCountsTwice() throws Exception {
        play(SERVER, "", s -> {
            s.create("s", Map.of("collect", "o/"));
            s.append("o/1", "a");
            s.append("o/1", "b");
            List<Position> copies = List.copyOf(s.read("s").byId().keySet());
            TreeMap<Position, Long> singles = new TreeMap<>();
            IntStream.range(0, 9_997)
                    .forEach(n -> singles.put(new Position(copies.get(0).ms() - 1, n), 1L));
            Erasure nearlyFull = new Erasure(Erasure.NONE.horizon(), singles, Erasure.NONE.proofs(), 1, 0);
            s.call(backend -> s.figures().streams().revise(s.kept("s"), none -> nearlyFull));
            erase(s, copies.get(0));
            s.killAndStart();
            assertEquals(
                    Problem.Kind.CONFLICT,
                    assertThrows(Problem.class, () -> erase(s, copies.get(1))).kind());
            eraseBefore(s, copies.get(1));
            erase(s, copies.get(1));
            assertEquals(Set.of(copies.get(1)), s.kept("s").erasure().proofs().keySet());
        });
    }

    @Test
    void aProvisionalEventAndAnUnknownIdAreRefused() throws Exception {
        play(SERVER, "", s -> {
            s.create("s", Map.of("acceptance_window", "10s"));
            List<Position> ids = append(s, "a b");
            assertEquals(
                    Problem.Kind.CONFLICT,
                    assertThrows(Problem.class, () -> erase(s, ids.get(0))).kind());
            assertEquals(
                    Problem.Kind.CONFLICT,
                    assertThrows(Problem.class, () -> eraseBefore(s, ids.get(1)))
                            .kind());
            assertEquals(
                    Problem.Kind.NOT_FOUND,
                    assertThrows(Problem.class, () -> erase(s, ids.get(1).next()))
                            .kind());
            assertNull(seam(s).erased());
            s.run(12_000);
            erase(s, ids.get(0));
            assertSwept(s, "_ b");
        });
    }
}
