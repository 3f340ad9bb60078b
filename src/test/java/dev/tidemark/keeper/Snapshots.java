package dev.tidemark.keeper;

import dev.tidemark.event.chunk.Chunk;
import dev.tidemark.event.id.Position;
import dev.tidemark.stream.ChunkView;
import dev.tidemark.stream.Losses;
import dev.tidemark.stream.SealClock;
import dev.tidemark.stream.SliceMerge;
import dev.tidemark.stream.StripeSnapshot;
import java.util.List;

/** Makes snapshots of stripes that no keeper has. */
public final class Snapshots {
    private Snapshots() {}

    /**
     * The snapshot of an open stripe.
     *
     * @param chunks in id order, none empty; all but the last one must be sealed
     * @param sealed number of sealed chunks, from the front
     * @param floor position above which memory is complete
     * @param tail id of the newest acknowledged event
     * @param frontier position up to which order is final
     * @param lastOrdinal ordinal of the newest acknowledged event
     */
    public static StripeSnapshot of(
            List<Chunk> chunks, int sealed, Position floor, Position tail, Position frontier, long lastOrdinal) {
        return of(chunks, sealed, floor, tail, frontier, lastOrdinal, Losses.NONE);
    }

    public static StripeSnapshot of(
            List<Chunk> chunks,
            int sealed,
            Position floor,
            Position tail,
            Position frontier,
            long lastOrdinal,
            Losses losses) {
        Chunk[] array = chunks.toArray(new Chunk[0]);
        Chunk active = sealed < array.length ? array[sealed] : null;
        long count = chunks.stream().mapToLong(Chunk::count).sum();
        long floorOrdinal = chunks.isEmpty() ? lastOrdinal : chunks.get(0).ordinal(0) - 1;
        ChunkView view = new ChunkView(array, 0, sealed, active, SliceMerge.Order.ID, 0, 0, 0, SealClock.NEVER);
        return new StripeSnapshot(view, null, count, floor, floorOrdinal, tail, frontier, lastOrdinal, losses, true);
    }
}
