package dev.tidemark.read.audit;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.tidemark.archive.ArchiveCount;
import dev.tidemark.archive.StripeCount;
import dev.tidemark.event.Event;
import dev.tidemark.event.id.OrdinalRange;
import dev.tidemark.event.id.Position;
import dev.tidemark.keeper.Snapshots;
import dev.tidemark.read.StreamAudit;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class StripeTallyTest {
    private static final long BLOCK = 1L << 32;

    private static Event event(long ordinal) {
        Position id = new Position(ordinal, 1);
        return new Event(id, id, ordinal, Event.NO_TIME, false, "application/json", null, new byte[0]);
    }

    @Test
    void anAdoptedStreamAddsUpWithLossesOfKnownAndUnknownNumber() {
        StripeCount archived = StripeCount.NONE
                .missing(new OrdinalRange(1, 4_000_000), false)
                .events(10, 4_000_010)
                .missing(new OrdinalRange(4_000_011, BLOCK + 6), true)
                .events(1, BLOCK + 7);
        assertEquals(new StripeCount(BLOCK + 7, 0, 11, 1, BLOCK - 5), archived);
        ArchiveCount count = new ArchiveCount(new Position(BLOCK + 7, 1), Map.of(0, archived), 0);
        StripeTally tally = new StripeTally(
                0, Snapshots.of(List.of(), 0, Position.ZERO, Position.ZERO, Position.ZERO, 3 * BLOCK + 20), count);
        // 2 were missed, then 3 are void, then nobody knows how many were missed.
        List.of(BLOCK + 8, BLOCK + 11, BLOCK + 15, 3 * BLOCK + 20).forEach(ordinal -> tally.entry(event(ordinal)));
        tally.refused(List.of(new OrdinalRange(BLOCK + 12, BLOCK + 14)));
        tally.countRestAsLost();
        StreamAudit.Stripe sum = tally.result();
        assertEquals(15, sum.archived() + sum.live());
        assertEquals(1 + 2 + 1, sum.lost());
        assertEquals(0, sum.mismatches());
        assertEquals(sum.appended(), sum.archived() + sum.live() + sum.lost() + sum.voided());
    }
}
