package dev.tidemark.relay;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.event.ContentType;
import dev.tidemark.event.Event;
import dev.tidemark.event.Seeds;
import dev.tidemark.event.chunk.Chunk;
import dev.tidemark.event.chunk.ChunkBuilder;
import dev.tidemark.event.id.Cursor;
import dev.tidemark.event.id.EventId;
import dev.tidemark.event.id.Gap;
import dev.tidemark.event.id.Generation;
import dev.tidemark.event.id.Position;
import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Cursors with floors for members, and with a second row of them. */
class CursorRulesTest {
    private static final Generation GENERATION = new Generation(7);
    private static final int PARTS = 3;

    private final CursorRules places = new CursorRules(PARTS);

    private static Position at(int ms, int part) {
        return new Position(EventId.EPOCH_MS + ms, (long) part << EventId.SEQUENCE_BITS);
    }

    private static Cursor any(Random random) {
        List<Position> floors = IntStream.range(0, PARTS * random.nextInt(3))
                .mapToObj(i -> at(random.nextInt(8), i % PARTS))
                .toList();
        return new Cursor(GENERATION, at(random.nextInt(6), random.nextInt(PARTS)), floors);
    }

    /** Every pair of id and entry id in a few milliseconds. */
    private static Chunk allEvents() {
        ChunkBuilder events = ChunkBuilder.inGivenOrder(GENERATION, 16, 1 << 10);
        for (int part = 0; part < PARTS; part++) {
            for (int entry = 0; entry < 9; entry++) {
                for (int id = 0; id <= entry; id++) {
                    events.add(new Event(
                            at(id, part), at(entry, part), 1, Event.NO_TIME, false, ContentType.JSON, null, new byte[] {
                                '1'
                            }));
                }
            }
        }
        return events.view();
    }

    @Test
    void aUnionHasExactlyTheEventsOfBothAndACoveringCursorLacksNone() {
        Chunk events = allEvents();
        int covering = 0;
        for (long seed = 0; seed < 2_000; seed++) {
            Random random = Seeds.random(seed);
            Cursor one = any(random);
            Cursor other = any(random);
            Cursor union = places.union(one, other);
            covering += places.covers(one, other) ? 1 : 0;
            assertTrue(places.covers(union, one) && places.covers(union, other), "seed " + seed);
            for (int i = 0; i < events.count(); i++) {
                boolean inOne = places.has(one, events, i);
                boolean inOther = places.has(other, events, i);
                assertEquals(inOne || inOther, places.has(union, events, i), "seed " + seed);
                assertTrue(inOne || !inOther || !places.covers(one, other), "seed " + seed);
            }
        }
        assertTrue(covering > 100);
    }

    @Test
    void theGapOfAMemberMovesOnlyItsFloor() {
        Gap gap = new Gap(at(2, 1), at(5, 1), Gap.Reason.LOST).of(1);
        Cursor before = new Cursor(GENERATION, at(1, 0));
        Cursor later = new Cursor(GENERATION, at(1, 0), List.of(at(7, 0), at(6, 1), at(1, 0)));

        Cursor past = places.past(before, gap, later);

        assertEquals(new Cursor(GENERATION, at(1, 0), List.of(Position.ZERO, at(5, 1), Position.ZERO)), past);
        assertTrue(CursorRules.hasPassed(gap, places.gapsReportedThrough(past, gap)));
        assertFalse(CursorRules.hasPassed(gap, places.gapsReportedThrough(past, gap.of(2))));
    }
}
