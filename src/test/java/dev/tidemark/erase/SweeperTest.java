package dev.tidemark.erase;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.catalog.Catalog;
import dev.tidemark.catalog.CatalogEntry;
import dev.tidemark.catalog.RecordStore;
import dev.tidemark.catalog.StreamRecord;
import dev.tidemark.event.Event;
import dev.tidemark.event.ReservedType;
import dev.tidemark.event.id.Generation;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.event.settings.Setting;
import dev.tidemark.event.settings.StreamSettings;
import dev.tidemark.keeper.KeeperGroup;
import dev.tidemark.keeper.KeeperLimits;
import dev.tidemark.keeper.KeeperStream;
import dev.tidemark.keeper.NoSources;
import dev.tidemark.keeper.StreamDirectory;
import dev.tidemark.keeper.memory.MemoryPool;
import dev.tidemark.livelog.FakeLiveLog;
import dev.tidemark.livelog.LiveLogException;
import dev.tidemark.livelog.ManagedLiveLog;
import dev.tidemark.livelog.NewEntries;
import dev.tidemark.read.World;
import dev.tidemark.stream.LiveStream;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.lang.reflect.Proxy;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A record shows an erasure as swept only after each step of each storage has succeeded for it. */
class SweeperTest {

    private static final long WITHIN_MS = 16_000;
    private static final List<String> NAMES = List.of("a", "b", "c");

    private final World world = new World();
    private final FakeLiveLog redis = new FakeLiveLog();
    /** Each step is named by its method, and then by its stream if it has one. */
    private final List<String> steps = new ArrayList<>();

    private final Map<String, Future<?>> outcomes = new HashMap<>();
    private final Set<String> holding = new HashSet<>(Set.of("knowsSegments"));
    private final Map<Supplier<Future<?>>, Future<?>> jobs = new LinkedHashMap<>();
    private int erased;

    private final StreamDirectory streams = new StreamDirectory(
            new Catalog(
                    scripted(RecordStore.class),
                    StreamSettings.DEFAULT,
                    List.of(),
                    0,
                    world,
                    new Random(1),
                    Promise::promise),
            new KeeperGroup(null, world, 0, null, null, KeeperLimits.of(256 << 20, 64 << 20, 60_000), new MemoryPool()),
            null,
            NoSources.NONE,
            true,
            1_000,
            1_000,
            world,
            Promise::promise);

    private final Sweeper sweeper = new Sweeper(new ErasePorts(
            streams,
            world.reads(),
            new ManagedLiveLog(redis, (stream, watermark) -> {}),
            null,
            scripted(ErasureTargets.class),
            WITHIN_MS,
            () -> false,
            () -> world,
            world));

    private <T> T scripted(Class<T> type) {
        return type.cast(Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, (proxy, method, with) -> {
            Object first = with == null ? null : with[0];
            Object id = first instanceof LiveStream stream
                    ? stream.id()
                    : first instanceof StreamRecord record ? record.id() : first;
            String step = method.getName() + (id instanceof StreamId stream ? " " + stream.name() : "");
            if (method.getReturnType() == boolean.class) {
                return holding.contains(step);
            }
            steps.add(step);
            return outcomes.getOrDefault(step, Future.succeededFuture());
        }));
    }

    @BeforeEach
    void createStreams() {
        for (String name : NAMES) {
            StreamId id = new StreamId(new StreamName(name), new Generation(1));
            var unused = redis.create(id, 1, "{}");
            streams.found(new CatalogEntry(new StreamRecord(id, Map.of(), 0, false), StreamSettings.DEFAULT));
        }
        sweeper.periodicJobs().forEach(job -> jobs.put(job, Future.succeededFuture()));
    }

    private KeeperStream stream(String name) {
        return streams.find(new StreamName(name));
    }

    private void erase(String name) {
        Position event = new Position(World.START_MS, ++erased);
        assertTrue(streams.revise(stream(name), before -> before.with(event, world.wallMs()))
                .succeeded());
        sweeper.changed(stream(name));
        steps.clear();
    }

    private void fillLiveLog(String name, int stripe, int count, int bytesEach) {
        byte[] payload = new byte[bytesEach];
        List<Event> events = IntStream.rangeClosed(1, count)
                .mapToObj(n -> new Position(World.START_MS, n))
                .map(id -> new Event(id, id, id.seq(), Event.NO_TIME, false, "text/plain", null, payload))
                .toList();
        assertTrue(redis.connect(() -> {})
                .compose(appender -> appender.append(stream(name).stripe(stripe), NewEntries.plain(events)))
                .succeeded());
    }

    private void pass(long ms) {
        for (long left = ms; left > 0; left -= 100) {
            world.elapse(100);
            jobs.replaceAll((job, last) -> last.isComplete() ? job.get() : last);
            world.drain();
        }
    }

    private String unswept() {
        return NAMES.stream().filter(name -> !stream(name).erasure().isSwept()).collect(Collectors.joining(" "));
    }

    @Test
    void aRoundBeginsAfterAQuarterOfTheTimeAndServesAllStreams() {
        erase("a");
        pass(2_000);
        erase("c");
        erase("c");
        pass(2_000);
        assertEquals(List.of(), steps);
        assertEquals(List.of(4_000L, 3L), List.of(sweeper.lagMs(), sweeper.singles()));
        pass(100);
        assertEquals("", unswept() + sweeper.warning());
        assertEquals(1, Collections.frequency(steps, "rewriteRedisFile"));
        assertEquals(1, Collections.frequency(steps, "sweepQueue"));
        steps.clear();
        pass(WITHIN_MS);
        assertEquals(List.of(), steps);
        assertEquals(0, sweeper.lagMs());
    }

    @ParameterizedTest
    @CsvSource({
        "rewriteRedisFile, a b c",
        "sweepQueue, a b c",
        "sweepFolder a, a",
        "sweepFolder b, b",
        "sweepFolder c, c",
        "sweepSegments a, a",
        "sweepSegments b, b",
        "sweepSegments c, c",
        "replace a, a",
        "replace b, b",
        "replace c, c"
    })
    void aStepThatFailsKeepsOnlyItsStreamsUnsweptUntilItIsRepeated(String step, String affected) {
        NAMES.forEach(this::erase);
        outcomes.put(step, Future.failedFuture("no room"));
        pass(4_100);
        assertEquals(affected, unswept());
        assertTrue(sweeper.warning().endsWith("no room"), sweeper::warning);
        outcomes.clear();
        pass(900);
        assertEquals(affected, unswept());
        pass(100);
        assertEquals("", unswept() + sweeper.warning());
    }

    @Test
    void aRedisThatCannotBeReadIsNotSwept() {
        erase("b");
        redis.refuseNext(FakeLiveLog.Command.RANGE, LiveLogException.Kind.NOT_NOW, 1);
        pass(4_100);
        assertEquals("b", unswept());
        pass(1_000);
        assertEquals("", unswept());
    }

    @ParameterizedTest
    @ValueSource(strings = {"rewriteRedisFile", "sweepQueue", "sweepFolder b", "sweepSegments b"})
    void anErasureDuringAStepNeedsThatStepAgain(String step) {
        erase("b");
        Promise<Void> running = Promise.promise();
        outcomes.put(step, running.future());
        pass(4_100);
        erase("b");
        pass(WITHIN_MS);
        assertEquals("erased events have been in the files for longer than erase_within", sweeper.warning());
        outcomes.put(step, Future.failedFuture("no room"));
        running.complete();
        pass(WITHIN_MS);
        assertEquals("b", unswept());
        outcomes.clear();
        pass(1_000);
        assertEquals("", unswept());
    }

    @Test
    void theQueueIsNotSweptOfAStreamWhoseRecordItLacks() {
        erase("b");
        holding.add("isLeavingQueue b");
        pass(4_100);
        assertFalse(steps.contains("sweepQueue"));
        erase("c");
        pass(WITHIN_MS / 2);
        assertEquals("b", unswept());
        holding.remove("isLeavingQueue b");
        pass(1_000);
        assertEquals("", unswept());
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aSegmentThatIsFoundAfterTheSweepIsSweptToo(boolean isListed) {
        erase("b");
        pass(4_100);
        holding.add("hasUnsweptSegment b");
        holding.removeIf(fact -> !isListed && fact.equals("knowsSegments"));
        steps.clear();
        sweeper.track(stream("b").record());
        pass(4_100);
        assertEquals(isListed, steps.contains("sweepSegments b"));
        holding.add("knowsSegments");
        pass(4_200);
        assertTrue(steps.contains("sweepSegments b"));
        assertFalse(steps.contains("sweepFolder b"));

        steps.clear();
        pass(WITHIN_MS);
        assertEquals(List.of(), steps);
    }

    @Test
    void theOldestErasureOfTheStreamsThatAreLeftCounts() {
        erase("a");
        pass(4_100);
        erase("b");
        pass(1_000);
        assertEquals(1_000, sweeper.lagMs());
    }

    /** A page has 128 entries. */
    @ParameterizedTest
    @ValueSource(ints = {1, 128, 129, 300})
    void anErasedEntryIsFoundOnAnyPageOfTheLiveLog(int erasedAt) {
        erased = erasedAt - 1;
        fillLiveLog("b", 0, 300, 1);
        erase("b");
        outcomes.put("trim b", Future.failedFuture("no fold"));
        pass(4_100);
        assertEquals("b", unswept());
        assertEquals(new Position(World.START_MS, erasedAt).next(), stream("b").sweepsBelow());
    }

    /** No fold trims these entries. */
    @ParameterizedTest
    @CsvSource({"1, 1", "10001, 1", "9, 1048576"})
    void anEntryAboveTheWatermarkIsBlankedInALiveLogOfAnySize(int events, int bytesEach) {
        fillLiveLog("b", 0, events, bytesEach);
        erase("b");

        pass(9_100);

        assertEquals("", unswept());
        assertEquals(1, Collections.frequency(steps, "trim b"));
        assertTrue(
                ReservedType.isErased(redis.events(stream("b").stripe(0)).get(0).type()));
        assertEquals("", sweeper.warning());
    }

    @ParameterizedTest
    @CsvSource({"a, true", "b, true", "c, true", "a, false", "b, false", "c, false"})
    void aDeletedStreamIsNotSweptAndCountsNoLonger(String name, boolean isReported) {
        NAMES.forEach(this::erase);
        KeeperStream deleted = stream(name);
        var unused = streams.delete(deleted.name());
        if (isReported) {
            sweeper.changed(deleted);
            assertEquals(2, sweeper.singles());
        }

        pass(4_100);

        assertEquals(0, sweeper.lagMs());
        assertEquals(
                NAMES.stream().filter(other -> !other.equals(name)).toList(),
                NAMES.stream()
                        .filter(any -> steps.contains("sweepFolder " + any))
                        .toList());
    }

    @Test
    void theErasureOfADeletedStreamIsNeverOverdue() {
        erase("b");
        pass(1_000);
        KeeperStream deleted = stream("b");
        var unused = streams.delete(deleted.name());

        sweeper.changed(deleted);

        assertEquals(0, sweeper.lagMs());
    }

    @Test
    void aSweepIsOverdueOnlyAfterItsTime() {
        erase("b");
        holding.add("isLeavingQueue b");

        pass(WITHIN_MS);
        assertEquals("", sweeper.warning());
        pass(100);
        assertFalse(sweeper.warning().isEmpty());
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1, 2})
    void anyStripeThatFailsKeepsItsStreamUnswept(int failing) {
        StreamId id = new StreamId(new StreamName("striped"), new Generation(1));
        Map<Setting, Long> stripes = Map.of(Setting.STRIPES, 3L);
        var unused = redis.create(id, 3, "{}");
        streams.found(new CatalogEntry(new StreamRecord(id, stripes, 0, false), StreamSettings.DEFAULT.with(stripes)));
        fillLiveLog("striped", failing, 1, 1);
        erase("striped");
        outcomes.put("trim striped", Future.failedFuture("no fold"));

        pass(4_100);
        assertFalse(stream("striped").erasure().isSwept());

        outcomes.clear();
        pass(1_000);
        assertTrue(stream("striped").erasure().isSwept());
    }
}
