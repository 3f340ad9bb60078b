package dev.tidemark.keeper.stripe;

import dev.tidemark.block.Block;
import dev.tidemark.block.BlockRows;
import dev.tidemark.event.ContentType;
import dev.tidemark.event.Event;
import dev.tidemark.event.chunk.Chunk;
import dev.tidemark.event.chunk.ChunkBuilder;
import dev.tidemark.event.id.Generation;
import dev.tidemark.event.settings.StreamSettings;
import dev.tidemark.livelog.NewEntries;
import java.util.List;
import java.util.Objects;

/**
 * Makes chunks that hold their events only as a pack, the compressed block that Redis got. One for each keeper, on its
 * event loop.
 *
 * <p>An ordinary chunk has the JSON of all its events in one byte array, the <i>slab</i>. These chunks drop the slab,
 * and keep about nine bytes of each event beside the block. The slab is rebuilt from the block if somebody reads the events. The fold
 * writes a large block as it is, so the events of a stream without readers are never decompressed.
 */
public final class PackedChunks {
    /** With fewer events, a chunk of their own saves too little. */
    private static final int EVENTS_MIN = 20;

    private static final byte[] NO_SLAB = {};

    /** A buffer to which single events are written, to learn their lengths. */
    private byte[] scratch = new byte[0];

    /** True if each pack of an append can be a chunk. */
    static boolean suits(NewEntries entries, StreamSettings settings) {
        return !entries.packs().isEmpty()
                && entries.events().size() >= EVENTS_MIN
                && entries.packs().stream()
                        .allMatch(pack -> pack.count() <= settings.chunkMaxEvents()
                                && pack.inflatedBytes() <= settings.chunkMaxBytes());
    }

    /**
     * Builds the chunk of a pack.
     *
     * @param events the pack's events
     */
    Chunk chunk(Generation generation, Block pack, List<Event> events) {
        ChunkBuilder builder = ChunkBuilder.over(NO_SLAB, generation, events.size());
        Event measured = events.get(0);
        int bytesBesidePayload = slabBytes(generation, measured) - measured.payload().length;
        for (Event event : events) {
            if (!hasFormOf(measured, event)) {
                measured = event;
                bytesBesidePayload = slabBytes(generation, event) - event.payload().length;
            }
            builder.addUnwritten(event, bytesBesidePayload + event.payload().length);
        }
        byte[] block = pack.bytes();
        // The second argument is true if the block is large enough for the fold to write it unchanged.
        return builder.sealWithoutSlab(
                block, pack.inflatedBytes() >= Block.KEPT_BYTES_MIN, chunk -> slab(chunk, block));
    }

    /** True if the JSON of two events differs in length only by their payloads. Ids have a fixed length, except in adopted streams, which have no packs. */
    private static boolean hasFormOf(Event one, Event other) {
        return one.type().equals(other.type())
                && ContentType.isJson(one.type())
                && one.time() == other.time()
                && one.late() == other.late();
    }

    private int slabBytes(Generation generation, Event event) {
        ChunkBuilder trial = ChunkBuilder.over(scratch, generation, 1);
        trial.add(event);
        scratch = trial.view().slab();
        return trial.slabLength();
    }

    /** Decompresses the block, and builds the chunk's slab again. */
    private static byte[] slab(Chunk chunk, byte[] block) {
        BlockRows rows =
                Objects.requireNonNull(Objects.requireNonNull(Block.of(block)).rows());
        ChunkBuilder builder =
                new ChunkBuilder(chunk.generation(), 0, chunk.count(), chunk.slabLength() + chunk.slabLength() / 8);
        for (int i = 0; i < rows.count(); i++) {
            rows.addTo(builder, i);
        }
        return builder.view().slab();
    }
}
