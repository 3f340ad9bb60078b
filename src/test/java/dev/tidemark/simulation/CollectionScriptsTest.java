package dev.tidemark.simulation;

import static dev.tidemark.simulation.Plan.Kind.CLUSTER;
import static dev.tidemark.simulation.Plan.Kind.SERVER;
import static dev.tidemark.simulation.Plan.Kind.SERVER_WITH_TIER;
import static dev.tidemark.simulation.ShardScene.FOLDERS;
import static dev.tidemark.simulation.ShardScene.YOUNG;
import static dev.tidemark.simulation.ShardScene.play;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.event.id.EventId;
import dev.tidemark.event.id.Gap;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.Problem;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.group.GroupId;
import dev.tidemark.group.Groups;
import dev.tidemark.group.Start;
import dev.tidemark.group.Take;
import dev.tidemark.group.Taken;
import dev.tidemark.ingest.ProducerHeaders;
import dev.tidemark.livelog.FakeLiveLog;
import dev.tidemark.read.TailAnswer;
import dev.tidemark.read.Unread;
import dev.tidemark.read.View;
import dev.tidemark.simulation.machine.World;
import io.vertx.core.Future;
import java.io.IOException;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A collection has each event of its sources once and in order, or says what is missing. */
class CollectionScriptsTest {
    private static final StreamName ALL = new StreamName("all");
    private static final long HOUR_MS = 3_600_000;

    private static void collect(ShardScene s) {
        s.create("all", Map.of("collect", "o/", "roll", "hourly", "live_max_age", "1s"));
    }

    private static CollectionClient.Content content(ShardScene s) {
        return s.call(backend -> CollectionClient.Content.read(backend, ALL));
    }

    /** The payloads, and the reasons of notices in brackets. */
    private static List<String> copies(ShardScene s) {
        CollectionClient.Content content = content(s);
        assertTrue(content.isComplete);
        return content.events.stream()
                .map(event -> event.containsKey("gap")
                        ? "[" + event.getJsonObject("gap").getString("reason") + "]"
                        : event.containsKey("deleted") ? "[gone]" : String.valueOf(event.getValue("data")))
                .toList();
    }

    private static void assertCopies(ShardScene s, String expected) {
        assertEquals(expected, String.join(" ", copies(s)));
    }

    private static void fillDisk(ShardScene s, boolean isFull) throws IOException {
        s.world.freeBytes = isFull ? 70 << 20 : World.ROOMY_BYTES;
        s.run(3_000);
    }

    /** Gives the source o/1 events that only the tier has. */
    private static void leaveInTheTier(ShardScene s) throws IOException {
        s.create("o/1", Map.of("roll", "hourly"));
        for (int file = 0; file < 3; file++) {
            s.archive("o/1", "far");
            s.world.time.stepClock(2 * HOUR_MS);
            s.run(120_000);
        }
    }

    private static void awaitCheckpoint(ShardScene s) {
        s.runUntil(
                "a checkpoint has all copies",
                () -> s.kept("all").prunableThrough().equals(s.kept("all").newest()));
    }

    @ParameterizedTest
    @ValueSource(strings = {YOUNG, FOLDERS})
    void oldAndNewEventsAreCopiedOnceAcrossKills(String settings) throws Exception {
        play(SERVER, settings, s -> {
            s.archive("o/1", "old");
            s.append("other", "no");
            s.run(10_000);
            s.stopAndStart();
            collect(s);
            assertCopies(s, "old");
            assertEquals(settings.equals(YOUNG), s.kept("o/1").isIdle());
            awaitCheckpoint(s);
            s.append("o/2", "new");
            assertCopies(s, "old new");
            s.append("o/1", "last");
            s.killAndStart();
            assertCopies(s, "old new last");
            s.delete("o/1");
            s.append("o/1", "again");
            s.stopAndStart();
            assertCopies(s, "old new last [gone] again");
            s.delete("all");
            assertFalse(s.has(ALL.checkpoints().value()));
        });
    }

    @ParameterizedTest
    @EnumSource(Plan.Kind.class)
    void moreSourcesAndEventsThanAnyInnerLimitKeepTheirOrder(Plan.Kind kind) throws Exception {
        play(kind, YOUNG, s -> {
            collect(s);
            fillDisk(s, true);
            s.world.freeBytes = World.ROOMY_BYTES;
            List<String> many = s.flood("o/many", 4_500);
            int few = kind == SERVER ? 300 : 12;
            IntStream.range(0, few).forEach(i -> s.append("o/" + i, "few"));
            s.killAndStart();
            s.run(10_000);
            List<String> copies = copies(s);
            assertEquals(
                    many, copies.stream().filter(copy -> !copy.equals("few")).toList());
            assertEquals(few, Collections.frequency(copies, "few"));
        });
    }

    @Test
    void aPausedCollectorFailsNoAppendAndLetsOnlyCopiedSourcesGo() throws Exception {
        play(SERVER, YOUNG, s -> {
            collect(s);
            s.append("o/copied", "a");
            s.create("o/expiring", Map.of("expire_after", "5s"));
            assertCopies(s, "a");
            fillDisk(s, true);
            s.append("o/expiring", "b");
            assertFalse(content(s).isComplete);
            assertFalse(s.call(backend -> backend.reads().tail(ALL, 1, View.LIVE, 1 << 20))
                    .complete());
            s.delete("o/copied");
            assertEquals(
                    Problem.Kind.UNAVAILABLE,
                    assertThrows(Problem.class, () -> s.delete("o/expiring")).kind());
            s.run(60_000);
            assertTrue(s.figures().collections().warnings().get(0).contains("MiB are free"));
            fillDisk(s, false);
            s.runUntil("the source expires", () -> !s.has("o/expiring"));
            assertCopies(s, "a [gone] b");
        });
    }

    @Test
    void theEventOfADeletionOnAFullDiskOutlastsAKill() throws Exception {
        play(SERVER, YOUNG, s -> {
            collect(s);
            s.append("o/1", "a");
            assertCopies(s, "a");
            fillDisk(s, true);
            s.delete("o/1");
            s.killAndStart();
            fillDisk(s, false);
            assertCopies(s, "a [gone]");
        });
    }

    @Test
    void aDeletionAwaitsTheAppendsUnderWay() throws Exception {
        play(SERVER, "", s -> {
            collect(s);
            s.append("o/1", "a");
            assertCopies(s, "a");
            s.world.redis.holdReplies(FakeLiveLog.Command.APPEND);
            Future<?> late = s.site.owner.send(s.appending("o/1", "application/json", "\"b\"", ProducerHeaders.NONE));
            s.run(100);
            s.beginToDelete("o/1");
            s.run(300);
            s.world.redis.deliver();
            s.await(late);
            s.run(1_000);
            assertFalse(s.has("o/1"));
            assertCopies(s, "a b [gone]");
        });
    }

    @Test
    void anUnreadableSourceHoldsUpNoOtherAndItsDeletionLeavesANotice() throws Exception {
        play(SERVER_WITH_TIER, FOLDERS + " tier.local_max_age=1h", s -> {
            leaveInTheTier(s);
            s.archive("o/2", "good");
            s.stopAndStart();
            s.world.refusedReads = ".*seg";
            collect(s);
            assertFalse(content(s).isComplete);
            s.delete("o/1");
            s.run(2_000);
            assertCopies(s, "good [deleted] [gone]");
        });
    }

    @Test
    void anUnreadableSourceKeepsItsPositionAndHoldsUpNoErasure() throws Exception {
        play(SERVER_WITH_TIER, FOLDERS + " tier.local_max_age=1h", s -> {
            s.create("o/1", Map.of("roll", "hourly"));
            s.archive("o/1", "copied");
            collect(s);
            assertCopies(s, "copied");
            fillDisk(s, true);
            s.archive("o/1", "far");
            for (int file = 0; file < 3; file++) {
                s.world.time.stepClock(2 * HOUR_MS);
                s.run(120_000);
                s.archive("o/1", "far");
            }
            s.stop();
            s.world.freeBytes = World.ROOMY_BYTES;
            s.start();
            s.world.refusedReads = "s/o.*seg";
            s.append("o/2", "secret");
            s.run(5_000);
            assertFalse(content(s).isComplete);

            Position copy = s.kept("all").newest();
            s.call(backend -> backend.erasures().event(ALL, ErasingClient.text(copy)));
            s.world.refusedReads = "";
            s.stopAndStart();
            s.run(5_000);
            assertCopies(s, "copied null far far far far");
        });
    }

    @Test
    void anUnreadableSourceHoldsUpNoLaterWalk() throws Exception {
        play(SERVER_WITH_TIER, FOLDERS + " tier.local_max_age=1h", s -> {
            leaveInTheTier(s);
            s.stopAndStart();
            s.world.refusedReads = "s/o.*seg";
            collect(s);
            s.run(2_000);
            fillDisk(s, true);
            IntStream.range(0, 30).forEach(i -> s.append("o/more" + i, "more"));
            fillDisk(s, false);
            assertEquals(30, content(s).events.size());
        });
    }

    @Test
    void withoutACheckpointNoErasedCopyReturnsAndALaterImportIsCopied() throws Exception {
        play(SERVER, FOLDERS, s -> {
            importAt(s, "o/old", EventId.EPOCH_MS + 1, "old");
            collect(s);
            assertCopies(s, "old");
            s.append("o/last", "kept");
            assertCopies(s, "old kept");
            s.call(backend -> backend.erasures()
                    .before(ALL, ErasingClient.text(s.kept("all").newest())));
            s.delete(ALL.checkpoints().value());
            s.stop();
            s.world.freeBytes = 70 << 20;
            s.start();
            importAt(s, "o/old", EventId.EPOCH_MS + 2, "later");
            s.fold("o/old");
            fillDisk(s, false);
            assertCopies(s, "kept [expired] later");
        });
    }

    private static void importAt(ShardScene s, String stream, long ms, String event) {
        s.create(stream, Map.of());
        String line = "{\"id\":\"" + EventId.of(new Position(ms, 0)) + "\",\"data\":\"" + event + "\"}";
        s.call(s.appending(stream, "application/vnd.tidemark.events+ndjson", line, ProducerHeaders.NONE));
    }

    @Test
    void aBatchThatArrivesAfterItsFailureIsNotCopiedAgain() throws Exception {
        play(SERVER, "", s -> {
            collect(s);
            s.append("o/1", "a");
            awaitCheckpoint(s);
            fillDisk(s, true);
            s.append("o/1", "b");
            s.world.redis.holdReplies(FakeLiveLog.Command.APPEND);
            fillDisk(s, false);
            s.run(40_000);
            s.world.redis.deliver();
            s.run(5_000);
            assertCopies(s, "a b");
        });
    }

    @Test
    void noCopyHidesThoseThatRedisHasLostUnderALivingOwner() throws Exception {
        play(Plan.Kind.CLUSTER, FOLDERS, s -> {
            s.create("all", Map.of("collect", "o/"));
            s.archive("o/1", "a");
            awaitCheckpoint(s);
            s.archive("o/1", "b");
            assertCopies(s, "a b");
            s.world.refusedWrites = "put s/all/.*seg";
            s.emptyRedis();
            s.run(1_000);
            s.append("o/1", "c");
            s.run(1_000);
            s.kill();
            s.world.refusedWrites = "";
            s.start();
            // An owner that dies so soon after a loss is doubted.
            assertCopies(s, "a b c [lost]");
        });
    }

    @Test
    void lostCopiesReturnAfterAGap() throws Exception {
        play(SERVER, FOLDERS, s -> {
            s.create("all", Map.of("collect", "o/"));
            s.archive("o/1", "a");
            awaitCheckpoint(s);
            s.archive("o/1", "b");
            assertCopies(s, "a b");
            s.loseRedisWithTheOwner();
            assertCopies(s, "a b");
            assertEquals(1, content(s).gaps.size());
        });
    }

    /** A copy of a backup that is made during a run may have the collection of the run before. */
    @Test
    void aCheckpointBeyondTheEndOfARestoredCollectionIsIgnored() throws Exception {
        play(SERVER, FOLDERS, s -> {
            collect(s);
            s.append("o/1", "a");
            awaitCheckpoint(s);
            Backups backups = new Backups(s.world, s.site, s.model, s.writers);
            backups.complete();
            Predicate<String> isOlder = name -> name.startsWith("s/all/") || name.startsWith("contents/");
            Map<String, byte[]> older = new TreeMap<>(backups.objects());
            older.keySet().removeIf(isOlder.negate());
            s.append("o/1", "b");
            assertCopies(s, "a b");
            s.stopAndStart();
            awaitCheckpoint(s);
            backups.complete();
            backups.objects().keySet().removeIf(isOlder);
            backups.objects().putAll(older);

            backups.restore(true);
            s.start();
            assertCopies(s, "a b");
            s.append("o/1", "c");
            assertCopies(s, "a b c");
            s.killAndStart();
            assertCopies(s, "a b c");
        });
    }

    @Test
    void noCheckpointIsWrittenBeforeTheTierHasItsCopies() throws Exception {
        play(SERVER_WITH_TIER, FOLDERS + " tier.max_lag=6s", s -> {
            collect(s);
            s.world.refusedWrites = "put s/all/.*seg";
            s.append("o/1", "a");
            s.run(120_000);
            s.kill();
            s.world.refusedWrites = "";
            s.startFromTier();
            s.run(5_000);
            assertCopies(s, "a [lost]");
        });
    }

    @Test
    void retentionWaitsForACheckpointAndWithoutOneANoticeStandsForThePrunedTime() throws Exception {
        play(SERVER, FOLDERS, s -> {
            collect(s);
            s.append("o/1", "a");
            awaitCheckpoint(s);
            s.world.time.stepClock(HOUR_MS);
            s.run(90_000);
            s.append("o/2", "b");
            s.run(5_000);
            s.world.time.stepClock(HOUR_MS);
            s.run(90_000);
            s.append("o/3", "c");
            s.create("all", Map.of("archive_max_age", "1m"));
            s.run(90_000);
            assertCopies(s, "b c");
            s.killAndStart();
            s.run(90_000);
            assertCopies(s, "c");
            s.delete(ALL.checkpoints().value());
            s.stopAndStart();
            s.append("o/1", "d");
            assertCopies(s, "c [expired] d");
        });
    }

    @Test
    void anErasedCopyStaysErasedWithoutACheckpoint() throws Exception {
        play(SERVER, FOLDERS + " erase_within=1m", s -> {
            collect(s);
            s.append("o/1", "a");
            s.append("o/1", "secret");
            assertCopies(s, "a secret");
            s.call(backend -> backend.erasures()
                    .event(ALL, ErasingClient.text(s.kept("all").newest())));
            s.run(60_000);
            s.delete(ALL.checkpoints().value());
            s.stopAndStart();
            s.append("o/1", "b");
            assertCopies(s, "a null b");
        });
    }

    @Test
    void aNewGenerationIsCopiedFromItsBeginningAlsoWithOlderIds() throws Exception {
        play(SERVER, "", s -> {
            collect(s);
            s.append("o/1", "a");
            assertCopies(s, "a");
            s.delete("o/1");
            s.create("o/1", Map.of());
            String old = "{\"id\":\"" + EventId.of(new Position(EventId.EPOCH_MS + 1, 0)) + "\",\"data\":\"b\"}";
            s.call(s.appending("o/1", "application/vnd.tidemark.events+ndjson", old, ProducerHeaders.NONE));
            assertCopies(s, "a [gone] b");
            s.killAndStart();
            assertCopies(s, "a [gone] b");
        });
    }

    @Test
    void anInterimOwnerCopiesNothingAndDeletesNoSource() throws Exception {
        play(CLUSTER, YOUNG, s -> {
            collect(s);
            s.append("o/1", "a");
            s.run(20_000);
            s.killAndStartInterim();
            s.append("o/1", "b");
            assertFalse(s.call(backend -> backend.reads().tail(ALL, 0, View.LIVE, 1 << 20))
                    .complete());
            assertThrows(Problem.class, () -> s.delete("o/1"));
            s.world.failingRequestsPercent = 0;
            s.run(30_000);
            assertCopies(s, "a b");
        });
    }

    // ---- notices

    @Test
    void aGroupSchedulesCopiesByTheirData() throws Exception {
        play(SERVER, "", s -> {
            s.appendAll("o/1", List.of("{\"send_at\":3700000000}", "{\"send_at\":0}"), ProducerHeaders.NONE);
            collect(s);
            s.run(5_000);
            GroupId group = new GroupId(ALL, "g");
            s.call(backend -> backend.groups()
                    .put(group, Start.EARLIEST, Map.of("due_at", "@.data.send_at"), Groups.Existing.KEEP));
            Take take = new Take("c", 9, 1 << 20, 0, List.of(), Take.Mode.PLAIN, 1);
            assertEquals(
                    List.of(1),
                    s.call(backend -> backend.groups().take(group, take)).deliveries());
            assertEquals(1, s.call(backend -> backend.groups().show(group)).scheduledCount());
        });
    }

    private static void collectALoss(ShardScene s) throws IOException {
        s.archive("o/1", "a");
        s.append("o/1", "lost");
        s.loseRedisWithTheOwner();
        s.append("o/1", "b");
        collect(s);
        assertCopies(s, "a [lost] b");
    }

    @ParameterizedTest
    @CsvSource({"stop,", "continue,", "stop,@.stream", "continue,@.stream"})
    void aNoticePassesTheFilterOfAGroupOrStopsIt(String onGap, String key) throws Exception {
        play(SERVER, "", s -> {
            collectALoss(s);
            GroupId group = new GroupId(ALL, "g");
            Map<String, Object> settings = new TreeMap<>(Map.of("filter", "@.data == 'none'", "on_gap", onGap));
            settings.put("order_key", key);
            s.call(backend -> backend.groups().put(group, Start.EARLIEST, settings, Groups.Existing.KEEP));
            Supplier<Taken> take = () -> s.call(backend ->
                    backend.groups().take(group, new Take("c", 9, 1 << 20, 0, List.of(), Take.Mode.PLAIN, 1)));
            String told = onGap.equals("stop")
                    ? assertThrows(Problem.class, take::get).detail()
                    : ScriptedClient.texts(take.get().events()).toString();
            assertTrue(told.contains("o/1") && told.contains("lost"), told);
        });
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aPageWithANoticeHasItsGap(boolean descending) throws Exception {
        play(SERVER, "", s -> {
            collectALoss(s);
            ScriptedClient.Read read = s.read("all", descending);
            Position notice = List.copyOf(read.byId().keySet()).get(1);
            assertEquals(List.of(new Gap(EventId.lastBelow(notice), notice, Gap.Reason.LOST)), read.gaps());
        });
    }

    @ParameterizedTest
    @CsvSource({"1,true", "2,false", "9,false"})
    void aTailWithANoticeIsIncomplete(int n, boolean complete) throws Exception {
        play(SERVER, "", s -> {
            collectALoss(s);
            TailAnswer tail = s.call(backend -> backend.reads().tail(ALL, n, View.LIVE, 1 << 16));
            TailAnswer peeked = s.call(backend -> backend.reads().peek(ALL, n, View.LIVE, 1 << 16));
            assertEquals(List.of(complete, complete), List.of(tail.complete(), peeked.complete()));
        });
    }

    @Test
    void aFollowerGetsAGapBeforeANotice() throws Exception {
        play(SERVER, "", s -> {
            collectALoss(s);
            List<String> got = new ManyFollowsTest.Client(s).follow("all", "earliest", false).all;
            s.run(500);
            assertEquals("lost", got.get(2));
            assertTrue(
                    got.size() == 6
                            && got.get(1).endsWith("data:a}")
                            && got.get(3).contains("gap:")
                            && got.get(4).endsWith("data:b}"),
                    got::toString);
        });
    }

    @Test
    void anUnreadCountAcrossANoticeIsNotComplete() throws Exception {
        play(SERVER, "", s -> {
            collectALoss(s);
            assertEquals(
                    new Unread(3, false),
                    s.call(backend -> backend.reads().unread(ALL, null, Position.MAX, View.LIVE)));
        });
    }

    @Test
    void aSubscriptionThatClosesAtGapsEndsWithANotice() throws Exception {
        play(SERVER, "", s -> {
            collectALoss(s);
            List<String> got = new ManyFollowsTest.Client(s).follow("all", "earliest", true).all;
            s.run(500);
            assertEquals(List.of("EXPIRED"), got.subList(3, got.size()));
        });
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 3})
    void aSubscriptionIsCaughtUpOnlyWithAllCopies(int shards) throws Exception {
        play(CLUSTER, "cluster.shards=" + shards, s -> {
            s.run(10_000);
            History source = s.create(StreamKind.PLAIN);
            s.await(s.site.send(ALL, "a collection", backend -> backend.ingest().put(ALL, Map.of("collect", "p"))));
            s.run(2_000);
            fillDisk(s, true);
            s.append(source);
            List<String> got =
                    new ManyFollowsTest.Client(s, s.site.ownerOf(s.site.shardOf(ALL, 1))).follow("all", "earliest").all;
            s.run(3_000);
            assertEquals(3, got.size(), got::toString);
            fillDisk(s, false);
            s.run(10_000);
            assertEquals(List.of("caught_up"), got.subList(4, got.size()));
        });
    }

    // ---- refusals

    @Test
    void eachRefusalNamesItsCause() throws Exception {
        play(SERVER, "", s -> {
            Map.of(
                            "stripes",
                            2,
                            "spread",
                            2,
                            "acceptance_window",
                            "1s",
                            "expire_after",
                            "1h",
                            "finish_after_idle",
                            "1h")
                    .forEach((setting, value) ->
                            assertRefused(setting, () -> s.create("all", Map.of("collect", "o/", setting, value))));
            List.of("", "o/*", "\u001f", "x".repeat(201))
                    .forEach(prefix -> assertRefused("allowed", () -> s.create("all", Map.of("collect", prefix))));
            collect(s);
            assertRefused("can't be changed", () -> s.create("all", Map.of("collect", "p/")));
            assertRefused("is a collection", () -> s.append("all", "x"));
            IntStream.range(1, 16).forEach(i -> s.create("o/c" + i, Map.of("collect", "o/")));
            assertRefused("16 collections", () -> s.create("more", Map.of("collect", "o/")));
            s.append("o/1", "once");
            s.run(1_000);
            assertCopies(s, "once");
        });
    }

    private static void assertRefused(String cause, Runnable call) {
        String detail = assertThrows(Problem.class, call::run).detail();
        assertTrue(detail.contains(cause), detail);
    }
}
