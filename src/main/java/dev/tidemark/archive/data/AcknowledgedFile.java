package dev.tidemark.archive.data;

import dev.tidemark.event.id.EventId;
import dev.tidemark.event.id.Generation;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.StripeId;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.MappedByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Arrays;
import java.util.BitSet;
import java.util.HashMap;
import java.util.Map;

/**
 * The newest acknowledged entry of each stripe, in a file of the data directory. Every acknowledgement is written there through a mapping.
 * A killed process loses nothing of that; a machine that stops loses what came since the last {@link #force}.
 *
 * <pre>
 *   slot 0:  format (8 bytes)            boot of the machine that writes (8)     newest entry beside the slots (8)     unused (8)
 *   slot n:  stripe (8), 0 if free       number of the entry id (8)       1 + its ordinal (8), 0 if unknown       1 if later ones may be missing (8)
 * </pre>
 *
 * Any thread may ask for a slot; after that only the stripe's keeper uses it.
 */
public final class AcknowledgedFile implements AutoCloseable {
    private static final long FORMAT = 0x7469_6465_6163_6b31L;
    private static final int SLOT = 32;
    /** Slots in a block, which is here the part of the file that one mapping covers. */
    private static final int SLOTS = 4_096;

    private static final int BLOCK = SLOTS * SLOT;
    private static final int NEWEST_AT = 2 * Long.BYTES;

    private final FileChannel channel;
    private final boolean known;
    private final boolean exact;
    private final Position newest;

    /** Set by any keeper. */
    private volatile boolean hasChanged;

    // Guarded by this object.
    private MappedByteBuffer[] blocks = {};
    private final Map<Long, Integer> slots = new HashMap<>();
    private final BitSet taken = new BitSet();

    private AcknowledgedFile(FileChannel channel, long boot) throws IOException {
        this.channel = channel;
        long size = channel.size();
        for (long at = 0; at < size || at == 0; at += BLOCK) {
            grow();
        }
        MappedByteBuffer first = blocks[0];
        // `known`: the file was written by an earlier process. `exact`: that process ran since the machine's last boot,
        // so even its unsynced writes are still in the page cache.
        known = first.getLong(0) == FORMAT;
        exact = known && boot != 0 && first.getLong(Long.BYTES) == boot;
        long highest = known ? first.getLong(NEWEST_AT) : 0;
        taken.set(0);
        for (int slot = 1; known && slot < blocks.length * SLOTS; slot++) {
            long stripe = block(slot).getLong(at(slot));
            if (stripe != 0) {
                highest = Math.max(highest, block(slot).getLong(at(slot) + Long.BYTES));
                slots.put(stripe, slot);
                taken.set(slot);
            }
        }
        newest = position(highest);
        first.putLong(0, FORMAT);
        first.putLong(Long.BYTES, boot);
        force();
    }

    /**
     * Opens or creates the file.
     *
     * @param boot changes at each boot of the machine; 0 if unknown
     */
    static AcknowledgedFile open(Path file, long boot) {
        try {
            return new AcknowledgedFile(
                    FileChannel.open(
                            file, StandardOpenOption.CREATE, StandardOpenOption.READ, StandardOpenOption.WRITE),
                    boot);
        } catch (IOException e) {
            throw Disk.failed("what was acknowledged last can't be read from " + file, e);
        }
    }

    /** True if the file has all acknowledgements of the previous process, because the machine hasn't stopped since. */
    public boolean isExact() {
        return exact;
    }

    /** True if there was a usable file when this one was opened. */
    public boolean isKnown() {
        return known;
    }

    /** The newest entry of all stripes, of deleted ones too, when the file was opened; {@link Position#ZERO} if there was none. */
    public Position newest() {
        return newest;
    }

    /** Makes sure that {@link #newest} isn't below {@code entry} after the next opening, even if no stripe has that entry. */
    public synchronized void reached(Position entry) {
        if (EventId.fits(entry)) {
            reached(EventId.of(entry).number());
        }
    }

    private void reached(long number) {
        if (number > blocks[0].getLong(NEWEST_AT)) {
            blocks[0].putLong(NEWEST_AT, number);
        }
    }

    private static Position position(long number) {
        return number == 0 ? Position.ZERO : new EventId(number).position();
    }

    /**
     * Marks in all slots that later acknowledgements may be missing. The mark is stored, because the next process must
     * know that too.
     */
    public synchronized void markAllUncertain() {
        slots.forEach((key, slot) -> new Slot(slot, key).setCertain(false));
    }

    /** True if later acknowledgements may be missing in a slot. */
    public synchronized boolean hasUncertainSlots() {
        return slots.entrySet().stream().anyMatch(slot -> !new Slot(slot.getValue(), slot.getKey()).isCertain());
    }

    /** True if a slot has got an acknowledgement since {@link #forgetChanges}. Doesn't block. */
    public boolean hasChanged() {
        return hasChanged;
    }

    public void forgetChanges() {
        hasChanged = false;
    }

    /** True if the first stripe of a stream has a slot. */
    public synchronized boolean has(Generation stream) {
        return slots.containsKey(stream.number());
    }

    /** The slot of a stripe. Rarely blocks, because {@link #force} makes room ahead. */
    public synchronized Slot slot(StripeId stripe) {
        // A slot's key is the generation's number plus the stripe's index.
        long key = stripe.stream().generation().number() + stripe.index();
        Integer known = slots.get(key);
        if (known != null) {
            return new Slot(known, key);
        }
        int slot = taken.nextClearBit(0);
        taken.set(slot);
        if (slot >= blocks.length * SLOTS) {
            grow();
        }
        slots.put(key, slot);
        block(slot).putLong(at(slot), key);
        return new Slot(slot, key);
    }

    /** The slot of one stripe, only for its keeper. */
    public final class Slot {
        private final int slot;
        private final long key;
        private final MappedByteBuffer block;
        private final int entryAt;
        private final int ordinalAt;

        private Slot(int slot, long key) {
            this.slot = slot;
            this.key = key;
            block = block(slot);
            entryAt = at(slot) + Long.BYTES;
            ordinalAt = entryAt + Long.BYTES;
        }

        /** The newest entry known to be acknowledged; {@link Position#ZERO} if there is none. */
        public Position entry() {
            return position(block.getLong(entryAt));
        }

        /** Ordinal of that entry; negative if none was ever recorded for the stripe. */
        public long ordinal() {
            return block.getLong(ordinalAt) - 1;
        }

        /** Records that everything up to {@code entry} is acknowledged. */
        public void acknowledged(Position entry, long ordinal) {
            block.putLong(entryAt, EventId.fits(entry) ? EventId.of(entry).number() : 0);
            block.putLong(ordinalAt, ordinal + 1);
            if (!hasChanged) {
                hasChanged = true;
            }
        }

        /** False if later acknowledgements may be missing. */
        public boolean isCertain() {
            return block.getLong(ordinalAt + Long.BYTES) == 0;
        }

        public void setCertain(boolean is) {
            block.putLong(ordinalAt + Long.BYTES, is ? 0 : 1);
        }

        /** Frees the slot of a deleted stream. */
        public void free() {
            synchronized (AcknowledgedFile.this) {
                if (slots.remove(key) != null) {
                    // Keep the stripe's newest entry in slot 0, so that newest() still covers the deleted stream.
                    reached(block.getLong(entryAt));
                    setCertain(true);
                    block.putLong(ordinalAt, 0);
                    block.putLong(entryAt, 0);
                    block.putLong(at(slot), 0);
                    taken.clear(slot);
                }
            }
        }
    }

    /** Fsyncs the file, and first grows it if few slots are free. Blocks. */
    public void force() {
        MappedByteBuffer[] all;
        synchronized (this) {
            // Grow once the first free slot lies in the second half of the last block.
            if (taken.nextClearBit(0) > (blocks.length - 1) * SLOTS + SLOTS / 2) {
                grow();
            }
            all = blocks;
        }
        for (MappedByteBuffer block : all) {
            block.force();
        }
    }

    /** Adds a block. Its zeros are written first, because a mapping without room on the disk would end the process. */
    private void grow() {
        long start = (long) blocks.length * BLOCK;
        try {
            long size = channel.size();
            ByteBuffer zeros = ByteBuffer.allocate((int) Math.max(0, start + BLOCK - size));
            while (zeros.hasRemaining()) {
                if (channel.write(zeros, size + zeros.position()) == 0) {
                    throw new IOException("nothing could be written");
                }
            }
            MappedByteBuffer[] more = Arrays.copyOf(blocks, blocks.length + 1);
            more[blocks.length] = channel.map(FileChannel.MapMode.READ_WRITE, start, BLOCK);
            blocks = more;
        } catch (IOException e) {
            throw Disk.failed("what is acknowledged last can't be written down", e);
        }
    }

    private MappedByteBuffer block(int slot) {
        return blocks[slot / SLOTS];
    }

    private static int at(int slot) {
        return slot % SLOTS * SLOT;
    }

    @Override
    public void close() {
        force();
        try {
            channel.close();
        } catch (IOException e) {
            throw Disk.failed("what was acknowledged last can't be closed", e);
        }
    }
}
