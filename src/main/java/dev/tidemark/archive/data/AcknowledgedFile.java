package dev.tidemark.archive.data;

import dev.tidemark.event.id.EventId;
import dev.tidemark.event.id.Generation;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.StripeId;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.MappedByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Arrays;
import java.util.BitSet;
import java.util.HashMap;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;

/**
 * The file of the data directory with each stripe's newest acknowledged entry. Redis may lose its newest entries
 * without a trace, for example in a restart. When a stripe opens, this file shows which entry Redis or the archive must
 * have.
 *
 * <p>Each stripe has a <i>slot</i> of 32 bytes. The file is memory-mapped, so a keeper records each acknowledgement
 * without a system call. A kill of the process loses none of these writes. A crash of the machine may lose those since
 * the last {@link #force}. The file therefore names the machine's boot, and the next start compares it
 * ({@link #isExact}). A slot that may lack later acknowledgements is flagged as <i>uncertain</i>.
 *
 * <pre>
 *   offset   slot 0, the header                        every other slot
 *    0       the constant FORMAT                       the stripe's key; 0 if the slot is free
 *    8       the boot of the machine that wrote last   the entry id, as one number
 *   16       the newest entry id that has no slot      the entry's ordinal plus 1; 0 if unknown
 *   24       unused                                    bit 0: uncertain; the others: the end of a suspected loss
 * </pre>
 *
 * <p>Any thread may ask for a slot. After that, only the stripe's keeper uses it.
 */
public final class AcknowledgedFile implements AutoCloseable {
    /** The text "tideack1", which identifies the file and its layout. */
    private static final long FORMAT = 0x7469_6465_6163_6b31L;

    private static final int SLOT_BYTES = 32;
    /** The file grows by this many slots at a time, and each such part is mapped on its own. */
    private static final int SLOTS_PER_MAPPING = 4_096;

    private static final int MAPPING_BYTES = SLOTS_PER_MAPPING * SLOT_BYTES;
    /** Offset of the header's entry id; see {@link #reached(Position)}. */
    private static final int NEWEST_AT = 2 * Long.BYTES;

    private final FileChannel channel;
    // The state of the file when it was opened; see isKnown(), isExact() and newest().
    private final boolean known;
    private final boolean exact;
    private final Position newest;

    /** Set by any keeper. */
    private volatile boolean hasChanged;

    // Guarded by this object.
    private MappedByteBuffer[] mappings = {};
    /** The number of each stripe's slot, by the stripe's key; see {@link #slot}. */
    private final Map<Long, Integer> slots = new HashMap<>();
    /** The numbers of the slots in use, with 0 for the header. */
    private final BitSet taken = new BitSet();

    private AcknowledgedFile(FileChannel channel, long boot) throws IOException {
        this.channel = channel;
        long size = channel.size();
        for (long at = 0; at < size || at == 0; at += MAPPING_BYTES) {
            grow();
        }
        MappedByteBuffer first = mappings[0];
        // `known`: the file was written by an earlier process. `exact`: that process ran since the machine's last boot,
        // so even its unsynced writes are still in the page cache.
        known = first.getLong(0) == FORMAT;
        exact = known && boot != 0 && first.getLong(Long.BYTES) == boot;
        long highest = known ? first.getLong(NEWEST_AT) : 0;
        taken.set(0);
        for (int slot = 1; known && slot < mappings.length * SLOTS_PER_MAPPING; slot++) {
            long stripe = mapping(slot).getLong(at(slot));
            if (stripe != 0) {
                highest = Math.max(highest, mapping(slot).getLong(at(slot) + Long.BYTES));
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

    /**
     * Reads the newest entry of each stripe that has a slot, by the stripe's key; see {@link #slot}. Changes nothing.
     * Empty if there is no usable file.
     */
    static NavigableMap<Long, Position> read(Path file) throws IOException {
        NavigableMap<Long, Position> entries = new TreeMap<>();
        ByteBuffer bytes = ByteBuffer.wrap(Files.exists(file) ? Files.readAllBytes(file) : new byte[0]);
        if (bytes.limit() >= SLOT_BYTES && bytes.getLong(0) == FORMAT) {
            for (int at = SLOT_BYTES; at + SLOT_BYTES <= bytes.limit(); at += SLOT_BYTES) {
                if (bytes.getLong(at) != 0) {
                    entries.put(bytes.getLong(at), position(Math.max(0, bytes.getLong(at + Long.BYTES))));
                }
            }
        }
        return entries;
    }

    /** True if the file has all acknowledgements of the previous process, because the machine hasn't stopped since. */
    public boolean isExact() {
        return exact;
    }

    /** True if there was a usable file when this one was opened. */
    public boolean isKnown() {
        return known;
    }

    /**
     * The newest entry of all stripes, deleted ones included, when the file was opened; {@link Position#ZERO} if there
     * was none. Every archived event was acknowledged. So if the file is exact, a newer event in an archive shows that
     * the file was replaced by an older copy.
     */
    public Position newest() {
        return newest;
    }

    /**
     * Stores an entry in the header, so that {@link #newest} is at least that entry at the next start. A start calls
     * this with the newest archived event. After a restore no slot has that event, and the next start would suspect a
     * loss.
     */
    public synchronized void reached(Position entry) {
        if (EventId.fits(entry)) {
            reached(EventId.of(entry).number());
        }
    }

    private void reached(long number) {
        if (number > mappings[0].getLong(NEWEST_AT)) {
            mappings[0].putLong(NEWEST_AT, number);
        }
    }

    private static Position position(long number) {
        return number == 0 ? Position.ZERO : new EventId(number).position();
    }

    /**
     * Flags all slots as uncertain. A start calls this if the file may lack its newest writes, as after a crash of the
     * machine. The header then already names the new boot. So without stored flags, a start after another kill would
     * trust slots that are outdated.
     */
    public synchronized void markAllUncertain() {
        slots.forEach((key, slot) -> new Slot(slot, key).setCertain(false));
    }

    /** Records in each uncertain slot that its stripe may have lost its newest events before this time. Blocking I/O. */
    public void suspectUncertain(long lostBelowMs) {
        synchronized (this) {
            slots.forEach((key, number) -> {
                Slot slot = new Slot(number, key);
                if (!slot.isCertain()) {
                    slot.setDoubt(Math.max(slot.lostBelowMs(), lostBelowMs), false);
                }
            });
        }
        force();
    }

    /** True if later acknowledgements may be missing in a slot. */
    public synchronized boolean hasUncertainSlots() {
        return slots.entrySet().stream().anyMatch(slot -> !new Slot(slot.getValue(), slot.getKey()).isCertain());
    }

    /**
     * True if a slot has got an acknowledgement since {@link #forgetChanges}. A single server then advances its
     * progress marks, so that an earlier copy of the directory can be recognized as older. Doesn't block.
     */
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

    /**
     * Returns a stripe's slot, and assigns one if necessary. Rarely blocks, because {@link #force} grows the file
     * early.
     */
    public synchronized Slot slot(StripeId stripe) {
        // A stripe's key is the number of its stream's generation, which is random, plus the stripe's index.
        long key = stripe.stream().generation().number() + stripe.index();
        Integer known = slots.get(key);
        if (known != null) {
            return new Slot(known, key);
        }
        int slot = taken.nextClearBit(0);
        taken.set(slot);
        if (slot >= mappings.length * SLOTS_PER_MAPPING) {
            grow();
        }
        slots.put(key, slot);
        mapping(slot).putLong(at(slot), key);
        return new Slot(slot, key);
    }

    /** The slot of one stripe, only for its keeper. */
    public final class Slot {
        private final int slot;
        private final long key;
        private final MappedByteBuffer mapping;
        private final int entryAt;
        private final int ordinalAt;

        private Slot(int slot, long key) {
            this.slot = slot;
            this.key = key;
            mapping = mapping(slot);
            entryAt = at(slot) + Long.BYTES;
            ordinalAt = entryAt + Long.BYTES;
        }

        /** The newest entry known to be acknowledged; {@link Position#ZERO} if there is none. */
        public Position entry() {
            return position(mapping.getLong(entryAt));
        }

        /** Ordinal of that entry; negative if none was ever recorded for the stripe. */
        public long ordinal() {
            return mapping.getLong(ordinalAt) - 1;
        }

        /** Records that everything up to {@code entry} is acknowledged. */
        public void acknowledged(Position entry, long ordinal) {
            mapping.putLong(entryAt, EventId.fits(entry) ? EventId.of(entry).number() : 0);
            mapping.putLong(ordinalAt, ordinal + 1);
            if (!hasChanged) {
                hasChanged = true;
            }
        }

        /** False if the slot is uncertain: later entries than {@link #entry} may have been acknowledged. */
        public boolean isCertain() {
            return (mapping.getLong(ordinalAt + Long.BYTES) & 1) == 0;
        }

        public void setCertain(boolean is) {
            setDoubt(lostBelowMs(), is);
        }

        /** The time before which the stripe may have lost its newest events; 0 if no start has suspected that. */
        public long lostBelowMs() {
            return mapping.getLong(ordinalAt + Long.BYTES) >>> 1;
        }

        private void setDoubt(long lostBelowMs, boolean isCertain) {
            mapping.putLong(ordinalAt + Long.BYTES, lostBelowMs << 1 | (isCertain ? 0 : 1));
        }

        /** Frees the slot of a stream that is deleted or has become idle. */
        public void free() {
            synchronized (AcknowledgedFile.this) {
                if (slots.remove(key) != null) {
                    // Keep the stripe's newest entry in slot 0, so that newest() still covers this stream.
                    reached(mapping.getLong(entryAt));
                    setDoubt(0, true);
                    mapping.putLong(ordinalAt, 0);
                    mapping.putLong(entryAt, 0);
                    mapping.putLong(at(slot), 0);
                    taken.clear(slot);
                }
            }
        }
    }

    /** Fsyncs the file, and first grows it if few slots are free. Blocking I/O. */
    public void force() {
        MappedByteBuffer[] all;
        synchronized (this) {
            // Grow once the first free slot lies in the second half of the last mapping.
            if (taken.nextClearBit(0) > (mappings.length - 1) * SLOTS_PER_MAPPING + SLOTS_PER_MAPPING / 2) {
                grow();
            }
            all = mappings;
        }
        for (MappedByteBuffer mapping : all) {
            mapping.force();
        }
    }

    /**
     * Extends the file by one mapping. Zeros are written first, so that a full disk fails here with an exception. A
     * write to a mapping for which the disk has no room would end the process.
     */
    private void grow() {
        long start = (long) mappings.length * MAPPING_BYTES;
        try {
            long size = channel.size();
            ByteBuffer zeros = ByteBuffer.allocate((int) Math.max(0, start + MAPPING_BYTES - size));
            while (zeros.hasRemaining()) {
                if (channel.write(zeros, size + zeros.position()) == 0) {
                    throw new IOException("nothing could be written");
                }
            }
            MappedByteBuffer[] more = Arrays.copyOf(mappings, mappings.length + 1);
            more[mappings.length] = channel.map(FileChannel.MapMode.READ_WRITE, start, MAPPING_BYTES);
            mappings = more;
        } catch (IOException e) {
            throw Disk.failed("what is acknowledged last can't be written down", e);
        }
    }

    private MappedByteBuffer mapping(int slot) {
        return mappings[slot / SLOTS_PER_MAPPING];
    }

    private static int at(int slot) {
        return slot % SLOTS_PER_MAPPING * SLOT_BYTES;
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
