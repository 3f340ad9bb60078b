package dev.tidemark.stream;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.tidemark.archive.Sample;
import dev.tidemark.event.chunk.Chunk;
import dev.tidemark.event.chunk.Slice;
import dev.tidemark.keeper.Snapshots;
import java.util.List;
import org.junit.jupiter.api.Test;

/** The memory of several stripes, as one stream. */
class StreamSnapshotTest {
    private static StripeSnapshot threeEventsFrom(long ms) {
        Chunk chunk = Sample.chunk(Sample.run(ms, 5, 3));
        return Snapshots.of(List.of(chunk), 1, chunk.first().previous(), chunk.last(), Sample.at(99, 0), 7);
    }

    /** A tail reads on from that floor, and would repeat the older events. */
    @Test
    void theNewestEventsEndAtTheHighestFloor() {
        List<Slice> newest = new StreamSnapshot(List.of(threeEventsFrom(10), threeEventsFrom(20))).newest(9);
        assertEquals(3, Slice.count(newest));
        assertEquals(Sample.at(20, 0), newest.get(0).first());
    }
}
