package dev.tidemark.tier;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import dev.tidemark.archive.store.StreamArchive;
import dev.tidemark.catalog.RecordText;
import dev.tidemark.catalog.StreamRecord;
import dev.tidemark.cluster.ClusterIdentity;
import dev.tidemark.cluster.DefaultLimits;
import dev.tidemark.cluster.init.ClusterInit;
import dev.tidemark.cluster.init.InitMarker;
import dev.tidemark.cluster.init.InitMarker.State;
import dev.tidemark.event.id.Generation;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.event.settings.StreamSettings;
import dev.tidemark.remote.Shards;
import dev.tidemark.support.Seed;
import dev.tidemark.tier.backup.Backup;
import dev.tidemark.tier.backup.Restore;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;

/** A single server's tier in a directory becomes a cluster's in memory. */
class ClusterInitTest {
    private static final int SHARDS = 4;
    private static final long SEED = Seed.value();

    @TempDir
    Path dir;

    private final MemoryStore target = new MemoryStore();
    private String url;
    private ObjectStore source;
    private TierScene server;
    private StreamArchive first;

    @BeforeEach
    void runAServer() throws IOException {
        url = dir.resolve("single").toUri().toString();
        source = StoreUrl.parse(url).open();
        server = new TierScene(source, Files.createDirectory(dir.resolve("data")), 1_000);
        first = server.stream("a");
        server.stream("b/c");
        server.stream("e");
        work();
    }

    @AfterEach
    void closeTheServer() {
        server.close();
    }

    private void work() {
        server.foldAll();
        server.upload();
    }

    private void stop() throws IOException {
        server.tier.upload.finish();
        server.tier.upload.leave(StopMark.of(server.ends(), "the reservation"));
    }

    private void put(ObjectStore store, String name, String text) throws IOException {
        store.putText(name, text, dir.resolve("text"));
    }

    private ClusterInit.Options plain() {
        return new ClusterInit.Options(url, "events", SHARDS, false, false);
    }

    @CanIgnoreReturnValue
    private ClusterInit.Outcome init() throws IOException {
        return init(source, target, plain());
    }

    @CanIgnoreReturnValue
    private ClusterInit.Outcome init(ObjectStore from, ObjectStore to, ClusterInit.Options options) throws IOException {
        return new ClusterInit(from, to, options, dir, progress -> {}).run();
    }

    @CanIgnoreReturnValue
    private static ClusterIdentity node(ObjectStore tier, int shards) throws IOException {
        return new ClusterIdentity(tier, new ClusterIdentity.Claim("", "events", shards, "here"), true);
    }

    private static void assertRefused(String why, Executable step) {
        String message = String.valueOf(assertThrows(Exception.class, step).getMessage());
        assertTrue(message.contains(why), message);
    }

    /** The content of all objects but the note, which is another one in each run. */
    private static Map<String, Integer> contents(ObjectStore store) throws IOException {
        Map<String, Integer> all = new TreeMap<>();
        for (ObjectStore.Stored object : store.list("")) {
            all.put(object.name(), Arrays.hashCode(store.get(object.name(), 0, (int) object.bytes())));
        }
        all.remove(InitMarker.NAME);
        return all;
    }

    private MemoryStore shard(int number) {
        String folder = "shard-" + number + "/";
        MemoryStore shard = new MemoryStore();
        target.list(folder)
                .forEach(object ->
                        shard.objects.put(object.name().substring(folder.length()), target.objects.get(object.name())));
        return shard;
    }

    /** Restores each shard as its first owner does. */
    private void assertShardsAreWhole() throws IOException {
        Map<StreamId, Position> found = new HashMap<>();
        for (int number = 0; number < SHARDS; number++) {
            MemoryStore shard = shard(number);
            TierOwner owner = new TierOwner(shard, "node", 1, dir);
            owner.claimAfter(owner.listNewestClaim());
            Restore restore = new Restore(shard, stream -> found.put(stream.stream(), stream.last()));
            var unused = restore.run(Files.createTempDirectory(dir, "shard"), record -> 0);
            StopMark mark = owner.newestMark(restore::hasAllOf);
            assertNotNull(mark);
            assertEquals("the reservation", mark.reservation());
            for (StreamRecord record : restore.watermarks().keySet()) {
                assertEquals(number, Shards.home(record.id().name(), SHARDS));
            }
        }
        Map<StreamId, Position> ends = new HashMap<>();
        server.ends().forEach((stream, count) -> ends.put(stream, count.watermark()));
        assertEquals(ends, found);
    }

    @Test
    void aSecondRunFollowsWhatHappenedMeanwhileAndOnlyThenNodesStart() throws IOException {
        assertEquals(State.COPYING, init().state());
        assertRefused("isn't finished", () -> node(target, SHARDS));

        server.delete(first);
        server.tier.upload.bury(List.of(first.id()));
        work();
        server.stream("empty");
        stop();
        Map<String, Integer> before = contents(source);
        ClusterInit.Outcome outcome = init();
        assertEquals(State.WHOLE, outcome.state());
        assertEquals(4, outcome.removed(), "the deleted stream's record and segment, and two replaced segments");
        assertShardsAreWhole();
        assertEquals(0, init().copied());
        assertEquals(before, contents(source));

        assertRefused("with 4 shards", () -> node(target, 12));
        assertFalse(node(target, SHARDS)
                .store(dir, DefaultLimits.of(0, StreamSettings.DEFAULT))
                .isEmpty());
        assertEquals(List.of(), target.list(InitMarker.NAME));
        assertRefused("a cluster has used this tier", this::init);
    }

    @Test
    void aLaterRunFollowsRetentionSettingsAndANewGeneration() throws IOException {
        init();
        StreamObjects old = StreamObjects.of(first.id());
        StreamId again = new StreamId(new StreamName("e"), new Generation(99));
        put(source, old.pruned(first.watermark()), "{}\n");
        put(source, old.record(1, 1), RecordText.file(new StreamRecord(first.id(), Map.of(), 7, false)));
        put(
                source,
                StreamObjects.of(again).record(1, 0),
                RecordText.file(new StreamRecord(again, Map.of(), Long.MAX_VALUE, false)));
        init();
        assertEquals(
                List.of(
                        old.pruned(first.watermark()),
                        old.record(1, 1),
                        StreamObjects.of(again).record(1, 0)),
                shard(Shards.home(again.name(), SHARDS)).list("").stream()
                        .map(ObjectStore.Stored::name)
                        .toList());
    }

    @Test
    void afterAFailureAtAnyStepNodesStayAwayAndTheNextRunEndsTheSame() throws IOException {
        init();
        Map<String, byte[]> begun = Map.copyOf(target.objects);
        work();
        stop();
        init();
        assertShardsAreWhole();
        Map<String, Integer> whole = contents(target);
        for (Map<String, byte[]> start : List.of(Map.<String, byte[]>of(), begun, Map.copyOf(target.objects))) {
            for (int call = 1, calls = 1; call <= calls; call++) {
                MemoryStore tier = new MemoryStore();
                tier.objects.putAll(start);
                FaultyStore faulty = new FaultyStore(tier, new Random(SEED));
                faulty.failingCall = call;
                try {
                    init(source, faulty, plain());
                } catch (IOException killed) {
                    calls = call + 1;
                    assertTrue(tier.objects.isEmpty() || !admits(tier) || whole.equals(contents(tier)), "call " + call);
                    init(source, tier, plain());
                }
                assertEquals(whole, contents(tier), "call " + call);
                assertTrue(admits(tier), "call " + call);
            }
        }
    }

    @Test
    void runsOverFailingStoresEndTheSame() throws IOException {
        stop();
        init();
        for (long seed = SEED; seed < SEED + 20; seed++) {
            MemoryStore tier = new MemoryStore();
            FaultyStore from = new FaultyStore(source, new Random(seed));
            FaultyStore to = new FaultyStore(tier, new Random(-seed));
            from.failing = 4;
            to.failing = 4;
            for (int run = 0; tier.objects.isEmpty() || !admits(tier); run++) {
                try {
                    assertEquals(State.WHOLE, init(from, to, plain()).state(), "seed " + seed);
                } catch (IOException away) {
                    assertTrue(run < 1_000, "seed " + seed);
                }
            }
            assertEquals(contents(target), contents(tier), "seed " + seed);
        }
    }

    private static boolean admits(ObjectStore tier) throws IOException {
        try {
            node(tier, SHARDS);
            return true;
        } catch (IllegalStateException refused) {
            return false;
        }
    }

    @Test
    void aServerThatRanAgainKeepsNodesAway() throws IOException {
        stop();
        init();
        TierOwner again = new TierOwner(source, "data", 0, dir);
        again.claimAfter(again.listNewestClaim());
        assertRefused("has run since", () -> node(target, SHARDS));
        assertEquals(State.COPYING, init().state());
        assertTrue(shard(0).list("owner/").stream().allMatch(object -> FormatMark.isMark(object.name())));
    }

    @Test
    void aServerThatStartsDuringTheLastRunIsNoticed() throws IOException {
        stop();
        FaultyStore watched = new FaultyStore(target, new Random(SEED));
        watched.duringPut = () -> {
            try {
                source.putText("owner/0000000003_data", "{}\n", dir.resolve("claim"));
                watched.duringPut = () -> {};
            } catch (IOException e) {
                throw new IllegalStateException(e);
            }
        };
        assertRefused("during this run", () -> init(source, watched, plain()));
        assertFalse(admits(target));
    }

    @Test
    void aSourceThatNodesDoNotSeeNeedsTheOperatorsWord() throws IOException {
        stop();
        String elsewhere = dir.resolve("other-machine").toUri().toString();
        init(source, target, new ClusterInit.Options(elsewhere, "events", SHARDS, false, false));
        assertRefused("--trust-stop", () -> node(target, SHARDS));
        init(source, target, new ClusterInit.Options(elsewhere, "events", SHARDS, false, true));
        assertTrue(admits(target));
    }

    @Test
    void aSourceThatLacksWhatItsMarkPromisesIsOnlyTakenWithAGap() throws IOException {
        stop();
        source.delete(source.list(StreamObjects.of(first.id()).folder() + "log/")
                .get(0)
                .name());
        assertRefused("--accept-loss", this::init);
        assertEquals(
                State.WITH_GAP,
                init(source, target, new ClusterInit.Options(url, "events", SHARDS, true, false))
                        .state());
        assertTrue(admits(target));
        for (int number = 0; number < SHARDS; number++) {
            assertNull(TierContents.of(shard(number)).mark(shard(number)));
        }
    }

    @Test
    void unfitSourcesAreRefusedBeforeAnythingIsCopied() throws IOException {
        assertRefused("has no tier", () -> init(new MemoryStore(), target, plain()));
        MemoryStore other = new MemoryStore();
        Backup.open(other, hole -> {})
                .record(first.id(), RecordText.file(new StreamRecord(first.id(), Map.of(), 1, false)));
        assertRefused("is a backup", () -> init(other, target, plain()));
        new TierOwner(other, "node", 1, dir).claimAfter("");
        assertRefused("belongs to a cluster", () -> init(other, target, plain()));

        StreamId adopted = new StreamId(new StreamName("theirs"), Generation.adopted(new Random(SEED)));
        put(
                source,
                StreamObjects.of(adopted).record(1, 0),
                RecordText.file(new StreamRecord(adopted, Map.of(), 1, false)));
        assertRefused("delete these first: theirs", this::init);
        FormatMark.write(source, "", 99, dir.resolve("text"));
        assertRefused("format 99", this::init);
        assertEquals(Map.of(), target.objects);
    }

    @Test
    void aTargetWithSomethingElseIsRefused() throws IOException {
        assertRefused("isn't empty", () -> init(source, source, plain()));
        assertRefused("tier of a single server", () -> node(source, SHARDS));
        init();
        assertRefused(
                "has a copy of " + url,
                () -> init(source, target, new ClusterInit.Options("file:///other", "events", SHARDS, false, false)));
        assertRefused(
                "with 4 shards", () -> init(source, target, new ClusterInit.Options(url, "events", 5, false, false)));
        MemoryStore replaced = new MemoryStore();
        new TierOwner(replaced, "stranger", 0, dir).claimAfter("");
        assertRefused("another tier", () -> init(replaced, target, plain()));
    }

    @Test
    void toAnOlderNodeTheNoteIsTheClaimOfAnotherCluster() throws IOException {
        init();
        JsonObject claim = Buffer.buffer(target.objects.get(InitMarker.NAME)).toJsonObject();
        assertEquals(0, claim.getInteger("shards"));
        assertTrue(List.of("id", "name", "redis").stream().allMatch(field -> claim.getValue(field) instanceof String));
    }

    @Test
    void storesOverlapIfOneLiesInTheOther() throws IOException {
        Path link = Files.createSymbolicLink(dir.resolve("link"), dir.resolve("single"));
        assertTrue(overlap(url, link.resolve("new").toUri().toString()));
        assertFalse(overlap(url, dir.resolve("single-2").toUri().toString()));
        assertTrue(overlap("s3://b/one/two", "s3://b/one/?region=x"));
        assertFalse(overlap("s3://b/one", "s3://b/one-2"));
        assertFalse(overlap("s3://b/one", "s3://b/one?endpoint=http://127.0.0.1:1"));
        assertEquals(
                "s3://b/one?region=x&path_style=true",
                StoreUrl.parse("s3://b/one/?path_style=true&region=x").normalized());
    }

    private static boolean overlap(String one, String other) throws IOException {
        return StoreUrl.parse(one).overlaps(StoreUrl.parse(other));
    }
}
