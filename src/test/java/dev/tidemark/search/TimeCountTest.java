package dev.tidemark.search;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.event.ContentType;
import dev.tidemark.event.Event;
import dev.tidemark.event.ReservedType;
import dev.tidemark.event.chunk.ChunkBuilder;
import dev.tidemark.event.chunk.Slice;
import dev.tidemark.event.id.Cursor;
import dev.tidemark.event.id.EventId;
import dev.tidemark.event.id.Gap;
import dev.tidemark.event.id.Generation;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.read.PositionRange;
import dev.tidemark.read.ReadPage;
import dev.tidemark.read.ReadRequest;
import dev.tidemark.read.Reads;
import dev.tidemark.read.Seam;
import dev.tidemark.search.Buckets.Bucket;
import io.vertx.core.Future;
import java.lang.reflect.Proxy;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Counts of a stream that lies in one chunk. Its reads give pages of at most 300 events. */
class TimeCountTest implements Search.Client {
    private static final long START = 1_800_000_000_000L;

    private final Queue<Runnable> turns = new ArrayDeque<>();
    private final long[] ordinals = new long[64];
    private final List<Gap> gaps = new ArrayList<>();
    private Generation generation = new Generation(7);
    private ChunkBuilder stream = new ChunkBuilder(generation, 0);
    private Position frontier = Position.MAX;
    private Position awayAfter = Position.MAX;
    private boolean there = true;
    private boolean fromEarliest;
    private boolean knowsLosses = true;
    private int eventsRead;

    @Override
    public void later(Runnable step) {
        turns.add(step);
    }

    @Override
    public boolean isConnected() {
        return there;
    }

    @Override
    public void skipped(long bytes) {}

    private void append(long ms, int stripe, int events) {
        for (int i = 0; i < events; i++) {
            Position id = new Position(START + ms, ((long) stripe << EventId.SEQUENCE_BITS) + i);
            stream.add(new Event(
                    id, id, ++ordinals[stripe], Event.NO_TIME, false, ContentType.JSON, null, new byte[] {'1'}));
        }
    }

    private Reads.Scan scan(Position after, Position through, boolean descending) {
        boolean whole = !through.isAfter(awayAfter);
        Slice[] left = {stream.view().slice().after(after).through(Position.min(through, awayAfter))};
        return (eventsMax, bytesMax) -> {
            Slice all = left[0];
            int n = Math.min(Math.min(eventsMax, 300), all.count());
            int cut = descending ? all.to() - n : all.from() + n;
            Slice low = new Slice(all.chunk(), all.from(), cut);
            Slice high = new Slice(all.chunk(), cut, all.to());
            left[0] = descending ? low : high;
            eventsRead += n;
            boolean end = left[0].isEmpty();
            Position from = descending && !end ? high.first() : after;
            Position to = descending || end ? through : low.last();
            List<Gap> met =
                    gaps.stream().flatMap(gap -> gap.within(from, to).stream()).toList();
            List<Slice> page = n == 0 ? List.of() : List.of(descending ? high : low);
            return Future.succeededFuture(
                    new ReadPage(page, met, new Cursor(generation, after), end, end && whole, whole || !end));
        };
    }

    private Future<?> answer(Object[] arguments) {
        if (arguments.length == 1) {
            Slice all = stream.view().slice();
            Position zero = Position.ZERO;
            return Future.succeededFuture(new Seam(
                    all.first(),
                    zero,
                    zero,
                    zero,
                    all.last(),
                    0,
                    0,
                    0,
                    0,
                    0,
                    0,
                    0,
                    Seam.UNKNOWN.lastFold(),
                    0,
                    List.of(),
                    generation,
                    List.of(),
                    null,
                    null));
        }
        if (arguments[1] instanceof Position) {
            return knowsLosses ? Future.succeededFuture(gaps) : Future.failedFuture("a member is unreachable");
        }
        if (arguments[1] instanceof PositionRange range) {
            return Future.succeededFuture(
                    scan(range.after(), Position.min(range.through(), frontier), range.descending()));
        }
        ReadRequest.Bounds bounds = ((ReadRequest) arguments[1]).bounds(generation);
        return Future.succeededFuture(scan(bounds.after().position(), bounds.through(), false));
    }

    private Future<Buckets> started(long fromMs, long toMs, int most) {
        Reads reads = (Reads) Proxy.newProxyInstance(
                Reads.class.getClassLoader(),
                new Class<?>[] {Reads.class},
                (proxy, method, arguments) -> method.getName().equals("collected") ? null : answer(arguments));
        return TimeCount.of(
                reads,
                new StreamName("counted"),
                this,
                fromEarliest ? null : START + fromMs,
                START + toMs,
                most,
                Long.MAX_VALUE / 2);
    }

    private void runTurns() {
        while (!turns.isEmpty()) {
            turns.remove().run();
        }
    }

    private List<Bucket> count(long fromMs, long toMs, int most) {
        Future<Buckets> counted = started(fromMs, toMs, most);
        runTurns();
        if (counted.failed()) {
            throw new AssertionError(counted.cause());
        }
        return counted.result().all();
    }

    /** The counts as text: {@code ~} marks an estimate, {@code ?} a bucket that isn't complete. */
    private String shown(long toMs, int most) {
        return String.join(
                " ",
                count(0, toMs, most).stream()
                        .map(bucket -> bucket.events() + (bucket.exact() ? "" : bucket.complete() ? "~" : "?"))
                        .toList());
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12})
    void oneStripeIsCountedRightAndSeveralAreWhereTheAnswerSaysExact(int seed) {
        Random random = new Random(seed);
        int stripes = seed % 2 == 0 ? 1 : 4;
        for (long ms = 0; ms < 20_000; ms += 1 + random.nextInt(random.nextInt(20) == 0 ? 2_000 : 10)) {
            append(ms, random.nextInt(stripes), 1 + random.nextInt(random.nextInt(10) == 0 ? 4_000 : 20));
        }
        Slice all = stream.view().slice();
        for (int round = 0; round < 20; round++) {
            long fromMs = random.nextInt(15_000);
            long toMs = fromMs + 1 + random.nextInt(10_000);
            int most = 1 + random.nextInt(TimeCount.BUCKETS_MAX);
            List<Bucket> buckets = count(fromMs, toMs, most);
            assertTrue(buckets.size() <= most);
            assertEquals(START + fromMs, buckets.get(0).fromMs());
            for (int i = 0; i < buckets.size(); i++) {
                Bucket bucket = buckets.get(i);
                long endMs = i + 1 < buckets.size() ? buckets.get(i + 1).fromMs() : START + toMs;
                int events = all.after(Position.before(bucket.fromMs()))
                        .through(Position.before(endMs))
                        .count();
                assertTrue(bucket.complete() && (bucket.exact() || events >= TimeCount.PROBE_EVENTS), bucket::toString);
                if (bucket.exact() || stripes == 1) {
                    assertEquals(events, bucket.events(), "seed " + seed + ", " + bucket);
                }
            }
        }
    }

    @Test
    void aBurstOfSeveralStripesIsEstimatedFromFewOfItsEvents() {
        Random random = new Random(1);
        for (int ms = 0; ms < 600; ms++) {
            append(ms, random.nextInt(4), 1_000);
        }
        append(50_000, 0, 1);
        List<Bucket> buckets = count(0, 60_000, 60);
        assertFalse(buckets.get(0).exact());
        assertEquals(600_000, (double) buckets.get(0).events(), 120_000);
        assertEquals(new Bucket(START + 50_000, 1, true, true), buckets.get(50));
        assertTrue(eventsRead <= (3 + TimeCount.HALVINGS) * TimeCount.PROBE_EVENTS, eventsRead + " events");
    }

    @Test
    void aLossOfUnknownSizeInAnAdoptedStreamAddsNoBillions() {
        generation = new Generation(-7);
        stream = new ChunkBuilder(generation, 0);
        append(0, 0, 3_000);
        ordinals[0] += 1L << 32;
        append(1, 0, 3_000);
        assertEquals("2000~", shown(2, 1));
    }

    @Test
    void lostEventsAndAPartThatIsAwayAreToldButExpiredOnesAreNot() {
        for (int ms = 15; ms < 60; ms += 10) {
            append(ms, 0, 3);
        }
        gaps.add(new Gap(Position.ZERO, new Position(START + 9, 0), Gap.Reason.EXPIRED));
        gaps.add(new Gap(new Position(START + 26, 0), new Position(START + 28, 0), Gap.Reason.LOST));
        assertEquals("0 3 3? 3 3 3", shown(60, 6));
        awayAfter = new Position(START + 47, 0);
        assertEquals("0 3 3? 3 3? 0?", shown(60, 6));
    }

    @Test
    void aLossAmongUnreadEventsMakesItsBucketIncomplete() {
        for (int ms = 0; ms < 3; ms++) {
            append(ms, 0, 4_000);
        }
        append(3, 0, 1);
        assertEquals("4000~ 4000~ 4000~ 1", shown(4, 4));
        gaps.add(new Gap(new Position(START + 1, 2_000), new Position(START + 1, 2_001), Gap.Reason.LOST));
        assertEquals("4000~ 4000? 4000~ 1", shown(4, 4));
        knowsLosses = false;
        assertEquals("4000? 4000? 4000? 1", shown(4, 4));
    }

    @Test
    void aCollectionsNoticeMakesItsBucketIncomplete() {
        append(0, 0, 3);
        Position id = new Position(START + 1, 0);
        stream.add(new Event(id, id, ++ordinals[0], Event.NO_TIME, false, ReservedType.NOTICE, null, new byte[] {'1'}));
        append(2, 0, 3);
        assertEquals("3 1? 3", shown(3, 3));
    }

    @Test
    void aLossBeforeTheEarliestEventIsToldForTheWholeStream() {
        append(20, 0, 3);
        append(35, 0, 3);
        fromEarliest = true;
        assertEquals("3 3", shown(40, 2));
        gaps.add(new Gap(Position.ZERO, new Position(START + 9, 0), Gap.Reason.LOST));
        assertEquals("3? 3", shown(40, 2));
    }

    @Test
    void provisionalEventsAreCountedUpToALimit() {
        append(0, 0, 5);
        frontier = new Position(START + 5, 0);
        append(100, 0, 4_000);
        assertEquals("5 4000", shown(200, 2));
        for (int ms = 101; ms < 130; ms++) {
            append(ms, 0, 4_000);
        }
        assertEquals("5? " + TimeCount.PROVISIONAL_EVENTS_MAX + "?", shown(200, 2));
    }

    @Test
    void nothingIsReadForAClientThatHasLeft() {
        append(0, 0, 5);
        Future<Buckets> counted = started(0, 10, 2);
        there = false;
        runTurns();
        assertTrue(counted.failed());
        assertEquals(0, eventsRead);
    }
}
