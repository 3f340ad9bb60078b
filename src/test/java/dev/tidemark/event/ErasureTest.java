package dev.tidemark.event;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.archive.Sample;
import dev.tidemark.event.chunk.Slice;
import dev.tidemark.event.id.Generation;
import dev.tidemark.event.id.Position;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class ErasureTest {
    private static Position at(long ms) {
        return new Position(ms, 0);
    }

    private static Erasure changed(Erasure erasure, Random random, long nowMs) {
        Position event = at(1 + random.nextInt(40));
        return switch (random.nextInt(6)) {
            case 0 -> erasure.raised(event, event.ms(), event.next(), nowMs, Aged.Cause.values()[random.nextInt(3)]);
            case 1 -> erasure.requestedThrough(event, event);
            case 2 -> erasure.requested(event);
            default -> erasure.with(event, nowMs);
        };
    }

    /** Otherwise the uploader would hold a record back for good. */
    @Test
    void laterAndMergedErasuresLackNoRequest() {
        Random random = new Random(1);
        for (int run = 0; run < 5_000; run++) {
            Erasure own = Erasure.NONE;
            Erasure other = Erasure.NONE;
            for (int step = 1; step <= 4; step++) {
                Erasure before = own;
                own = changed(own, random, step);
                other = changed(other, random, step);
                assertFalse(own.lacksRequestsOf(before), own + " after " + before);
                Erasure both = own.withRequestsOf(other, step);
                assertFalse(both.lacksRequestsOf(other) || both.lacksRequestsOf(own), own + " with " + other);
            }
        }
    }

    @Test
    void agedEventsThatARestoreHasBroughtBackStay() {
        Erasure aged = Erasure.NONE.with(at(3), 100).raised(at(9), 9, at(10), 200, Aged.Cause.EVENT_MAX_AGE);
        Erasure both = Erasure.NONE.withRequestsOf(aged, 50);
        assertEquals(Position.ZERO, both.through());
        assertEquals(Map.of(at(3), 201L), both.singles());
        assertFalse(aged.lowered(Position.ZERO, 0, Position.ZERO).lacksRequestsOf(aged));
    }

    /** A source's history and one later event, with copies up to a position. */
    private static ErasedCopies copiesThrough(Position lastCopy) {
        return ErasedCopies.of(
                new Generation(1), new ErasedCopies.Source(at(1), new TreeSet<>(Set.of(at(3))), lastCopy));
    }

    @Test
    void aRequestForPrunedEventsNeedsARecordToo() {
        assertFalse(Erasure.NONE.needsRecord());
        assertTrue(Erasure.NONE.with(at(1), 1).needsRecord());
        Erasure ofPruned = Erasure.NONE.requested(at(1));
        assertTrue(ofPruned.isEmpty() && ofPruned.needsRecord());
    }

    /** Readers cache events by that number. */
    @Test
    void eachErasureAboveTheHorizonMakesANewRevision() {
        Random random = new Random(2);
        for (int run = 0; run < 1_000; run++) {
            Erasure erasure = Erasure.NONE;
            Set<Long> revisions = new HashSet<>(List.of(0L, erasure.revision()));
            for (int step = 1; step <= 8; step++) {
                Erasure before = erasure;
                erasure = before.raised(at(step * random.nextInt(2)), step, Position.ZERO, 1);
                erasure = random.nextBoolean()
                        ? erasure.with(at(step + 1), 1)
                        : erasure.with(copiesThrough(at(step + 1)), 1);
                assertTrue(revisions.add(erasure.revision()), erasure + " after " + before);
            }
        }
    }

    @Test
    void aRepeatedErasureChangesNothing() {
        Erasure erasure = Erasure.NONE.raised(at(2), 2, at(3), 1).with(at(5), 2);
        assertSame(erasure, erasure.with(List.of(at(1), at(5)), 9));
    }

    @Test
    void onlyARequestedHorizonReplacesTheErasuresInSources() {
        Erasure erasure = Erasure.NONE.with(copiesThrough(at(4)), 1);
        assertTrue(erasure.raised(at(5), 5, at(6), 2).copies().isEmpty());
        assertEquals(
                erasure.copies(),
                erasure.raised(at(5), 5, at(6), 2, Aged.Cause.EVENT_MAX_AGE).copies());
    }

    private static String covered(Erasure erasure) {
        return LongStream.rangeClosed(1, 9)
                .mapToObj(ms -> erasure.covers(at(ms)) ? "x" : ".")
                .collect(Collectors.joining());
    }

    /** The clock stands still, or has gone back. */
    @Test
    void eachNewErasureHasAStampThatNoSweepHasReached() {
        Erasure other = Erasure.NONE.with(at(8), 1).withProof(at(8), "cursor");
        Erasure erasure = Erasure.NONE.with(at(5), 100);
        List<UnaryOperator<Erasure>> changes = List.of(
                before -> before.with(at(7), 100),
                before -> before.raised(at(2), 2, at(3), 1),
                before -> before.with(copiesThrough(at(9)), 1),
                before -> before.recounted(at(2), 3, 1),
                before -> before.restamped(1),
                before -> before.withRequestsOf(other, 1));
        for (UnaryOperator<Erasure> change : changes) {
            Erasure swept = erasure.sweptThrough(erasure.stamp(), 50);
            assertTrue(swept.isSwept());

            erasure = change.apply(swept);

            assertEquals(swept.stamp() + 1, erasure.stamp());
            assertFalse(erasure.isSwept());
            assertFalse(erasure.sweptThrough(swept.stamp(), 50).isSwept());
        }
        assertEquals("xx..x.xx.", covered(erasure));
        assertEquals(Map.of(at(8), "cursor"), erasure.proofs());
        assertEquals(List.of(6, at(9)), List.of(erasure.entries(), erasure.highest()));
    }

    @Test
    void theEventAfterAHorizonIsRecordedOnlyForThatHorizon() {
        Erasure erasure = Erasure.NONE.raised(at(2), 2, Position.ZERO, 1);

        assertEquals(at(2), erasure.highest());
        assertEquals(at(3), erasure.followedBy(at(2), at(3)).horizon().next());
        assertEquals(erasure, erasure.followedBy(at(1), at(2)));
    }

    @Test
    void theMembersOfASpreadStreamKeepAllTheirErasures() {
        Erasure one = Erasure.NONE.raised(at(1), 1, at(3), 1).with(at(5), 2);
        Erasure other = Erasure.NONE.raised(at(2), 2, at(4), 1).with(at(8), 3);

        assertEquals("xx..x..x.", covered(one.and(other)));
        assertEquals(3, one.and(other).horizon().events());
        assertFalse(one.and(other).isSwept());
        assertEquals("x...x....", covered(one.and(Erasure.NONE)));
        assertEquals("x...x....", covered(Erasure.NONE.and(one)));
        assertSame(Erasure.NONE, Erasure.NONE.and(Erasure.NONE));
    }

    /** Two slices have three events each, and each pattern of erased events is tried. */
    @Test
    void exactlyTheErasedEventsBecomeBlanks() {
        List<Event> events = Sample.run(0, 1, 6);
        List<Slice> slices = List.of(
                Sample.chunk(events.subList(0, 3)).slice(),
                Sample.chunk(events.subList(3, 6)).slice());
        for (int pattern = 0; pattern < 64; pattern++) {
            Erasure erasure = Erasure.NONE.with(events.get(5).id().next(), 1);
            List<String> expected = new ArrayList<>();
            for (int i = 0; i < 6; i++) {
                boolean isErased = (pattern >> i & 1) == 1;
                erasure = isErased ? erasure.with(events.get(i).id(), 1) : erasure;
                expected.add(events.get(i).id() + " "
                        + (isErased
                                ? "{\"erased\":true}"
                                : new String(events.get(i).payload(), UTF_8)));
            }
            for (List<Slice> shown : List.of(erasure.forReader(slices), erasure.forArchive(slices))) {
                assertEquals(
                        expected, shown.stream().flatMap(ErasureTest::texts).toList());
                assertEquals(pattern == 0, shown.equals(slices));
                assertTrue(shown.stream().noneMatch(Slice::isEmpty));
            }
        }
        assertSame(slices, Erasure.NONE.forReader(slices));
    }

    private static Stream<String> texts(Slice slice) {
        return IntStream.range(slice.from(), slice.to())
                .mapToObj(slice.chunk()::event)
                .map(event -> event.id() + " " + new String(event.payload(), UTF_8));
    }
}
