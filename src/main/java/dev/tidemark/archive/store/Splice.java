package dev.tidemark.archive.store;

import dev.tidemark.archive.format.ArchiveTotals;
import dev.tidemark.archive.format.Excerpt;
import dev.tidemark.block.Block;
import dev.tidemark.block.Pool;
import dev.tidemark.event.chunk.Chunk;
import dev.tidemark.event.chunk.ChunkBuilder;
import dev.tidemark.event.id.Generation;
import dev.tidemark.event.id.OrdinalRange;
import dev.tidemark.event.id.Position;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Concatenates parts of a stream's archive, such as a body and its pieces, into one {@link SmallArchive}. Each part
 * begins with a waypoint, which has the totals before the part. So parts may overlap, and a missing part is noticed:
 * its ordinals are recorded as lost. One thread.
 *
 * <p>For example, three parts have the ordinals 1 to 50, 41 to 70, and 76 to 90. The result has 1 to 70 once each, a
 * record that 71 to 75 are lost, and 76 to 90.
 *
 * <p>A part is a sequence of <i>excerpts</i>: waypoints, events or blocks, records of missing ordinals, and checkpoints
 * of producers. An excerpt's <i>key</i> is the id of its last event, or else that of the event before it. These
 * archives have one stripe, so a 0 in calls such as {@code lastOrdinal(0)} is that stripe.
 */
public final class Splice {
    /** Blocks with fewer events and bytes than these are compressed anew with their neighbours. */
    private static final int SMALL_EVENTS = 64;

    private static final int SMALL_BYTES = 16 << 10;

    private static final int BUILDER_BYTES = 64 << 10;

    /**
     * Builders for {@link #waiting} of managed streams. A compaction would otherwise grow a new one for each stream.
     * Their generation is in no excerpt.
     */
    private static final Pool<ChunkBuilder> BUILDERS =
            new Pool<>(() -> new ChunkBuilder(new Generation(1), 0, SMALL_EVENTS, BUILDER_BYTES), dropped -> {});

    private static final Pool<Excerpt> EXCERPTS = new Pool<>(Excerpt::new, dropped -> {});

    private final Generation generation;
    private final SmallArchive.Appender archive;

    /** The last event before the result. */
    private final Position start;

    /** The excerpt that {@link #add} has just read. The object is reused. */
    private final Excerpt excerpt = EXCERPTS.take();

    /** True after {@link #forReaders}. */
    private boolean repeatsLosses;
    /**
     * Has two purposes, both set by {@link #packing}. If it isn't null, small blocks are compressed anew. And
     * checkpoints of producers with a lower key are dropped, because the one at this key replaces them.
     */
    private @Nullable Position checkpointsFrom;

    /** Events that were unpacked, and wait to be compressed together by {@link #flush}; null if there are none. */
    private @Nullable ChunkBuilder waiting;

    /** The number of the day or hour of the roll file in which a folder would store the current excerpts. */
    private int cycle;
    /**
     * The result's last event before the current part. Events of the part up to there are an overlap, and are skipped.
     */
    private Position known = Position.ZERO;

    /** The result's last ordinal before the current part. Records of missing ordinals are compared with this. */
    private long knownOrdinal;

    /** @param before the totals after which the result begins; events that they count are skipped */
    public Splice(Generation generation, ArchiveTotals before) {
        this.generation = generation;
        archive = SmallArchive.after(generation, before.copy());
        start = before.last;
    }

    /** The totals before a part; null if the part has another form, or belongs to another stream. */
    public static @Nullable ArchiveTotals before(Generation generation, byte[] part) {
        Excerpt first = EXCERPTS.take();
        try {
            if (!loadsWaypoint(generation, part, first)) {
                return null;
            }
            ArchiveTotals before = new ArchiveTotals();
            before.read(first, 0);
            before.cycle = first.cycle();
            return before;
        } finally {
            giveBack(first);
        }
    }

    /** The last ordinal in {@link #before}; -1 if that is null. */
    public static long ordinalBefore(Generation generation, byte[] part) {
        Excerpt first = EXCERPTS.take();
        long ordinal = loadsWaypoint(generation, part, first) ? first.lastOrdinalBefore() : -1;
        giveBack(first);
        return ordinal;
    }

    private static boolean loadsWaypoint(Generation generation, byte[] part, Excerpt into) {
        return SmallArchive.load(part, 0, into) > 0 && into.isWaypoint() && into.generation() == generation.number();
    }

    private static void giveBack(Excerpt used) {
        used.trim();
        EXCERPTS.giveBack(used);
    }

    /**
     * Makes the result repeat the records of losses that directly follow its start, although the starting totals count
     * them. For example, the result begins after event 70, and the ordinals 71 to 75 are recorded as lost. That record
     * has event 70 as its key, so it looks like an overlap. But a reader of event 76 needs the record to get its gap.
     */
    public Splice forReaders() {
        repeatsLosses = true;
        return this;
    }

    /** Compresses single events and small blocks together, and leaves out the checkpoints of producers below a position. */
    public Splice packing(Position newestCheckpoint) {
        checkpointsFrom = newestCheckpoint;
        return this;
    }

    /** Adds the next part, up to its first damaged excerpt. */
    public void add(byte[] part) {
        Chunk unpacked = waiting == null ? null : waiting.view();
        known = unpacked == null ? archive.totals().last : unpacked.last();
        knownOrdinal = unpacked == null ? archive.totals().lastOrdinal(0) : unpacked.ordinal(unpacked.count() - 1);
        for (int at = 0, length; (length = SmallArchive.load(part, at, excerpt)) > 0; at += length) {
            if (excerpt.isWaypoint()) {
                waypoint(at == 0);
            } else if (excerpt.hasEvents()) {
                events();
            } else if (excerpt.isMissing()) {
                missing();
            } else if (excerpt.isProducers() && isWantedCheckpoint()) {
                flush();
                archive.copy(cycle, excerpt, true);
            }
        }
    }

    /** Returns the result. Call this only once. */
    public SmallArchive end() {
        flush();
        giveBack(excerpt);
        return archive.end();
    }

    /** Handles a waypoint. If it begins a part and counts ordinals that haven't come, records these as lost. */
    private void waypoint(boolean beginsPart) {
        if (excerpt.cycle() > cycle) {
            flush();
            cycle = excerpt.cycle();
        }
        long before = excerpt.lastOrdinalBefore();
        // For example, the result ends with ordinal 70, and this part begins after 75. The part with 71 to 75 is
        // missing. Its gap reaches to the event that the waypoint names, and is never empty.
        if (beginsPart && before > knownOrdinal) {
            flush();
            Position through = Position.max(excerpt.key(), known.next());
            archive.missing(cycle, new OrdinalRange(knownOrdinal + 1, before), true, known, through);
            knownOrdinal = before;
        }
    }

    private void events() {
        // The result has all of these events already.
        if (excerpt.compareKey(known) <= 0) {
            return;
        }
        Block block = excerpt.lentBlock();
        boolean isSmall = block == null || (block.count() < SMALL_EVENTS && block.inflatedBytes() < SMALL_BYTES);
        // Copy the excerpt as it is, if all its events are new and it needn't be packed. Otherwise unpack its new
        // events, to be compressed again.
        if ((checkpointsFrom == null || !isSmall) && excerpt.firstKey().isAfter(known)) {
            flush();
            archive.copy(cycle, excerpt, true);
        } else {
            unpack(block);
        }
    }

    /** Adds the new events of the current excerpt to {@link #waiting}. */
    private void unpack(@Nullable Block block) {
        if (waiting == null) {
            waiting = generation.isAdopted() ? new ChunkBuilder(generation, 0) : BUILDERS.take();
        }
        ChunkBuilder to = waiting;
        if (block == null) {
            excerpt.addTo(to);
            return;
        }
        Excerpt.inflate(block, rows -> {
            for (int i = rows.firstAfter(known); i < rows.count(); i++) {
                rows.addTo(to, i);
            }
        });
    }

    /** Copies a record of lost or void ordinals, as far as the result doesn't account for them yet. */
    private void missing() {
        OrdinalRange ordinals = excerpt.ordinals();
        boolean isNew = excerpt.compareKey(known) > 0 || ordinals.first() > knownOrdinal;
        flush();
        // There is one branch for each of three cases:
        // 1. The record is new, and is copied.
        // 2. The result has some of its ordinals. Only the others are recorded.
        // 3. The result counts all of its ordinals, but readers need the record; see forReaders(). `false` copies it
        // without counting it again.
        // In any other case, the record is skipped.
        if (isNew) {
            archive.copy(cycle, excerpt, true);
        } else if (ordinals.last() > knownOrdinal) {
            Position after = Position.max(excerpt.missingAfter(), known);
            archive.missing(
                    cycle,
                    new OrdinalRange(knownOrdinal + 1, ordinals.last()),
                    excerpt.isLost(),
                    after,
                    Position.max(excerpt.missingThrough(), after.next()));
        } else if (repeatsLosses && excerpt.isLost() && excerpt.compareKey(start) == 0 && known.equals(start)) {
            archive.copy(cycle, excerpt, false);
        }
    }

    /**
     * True if the current excerpt, a part of a checkpoint, is neither an overlap nor replaced by a newer checkpoint.
     */
    private boolean isWantedCheckpoint() {
        Position from = checkpointsFrom;
        return excerpt.compareKey(known) > 0 && (from == null || excerpt.compareKey(from) >= 0);
    }

    private void flush() {
        ChunkBuilder unpacked = waiting;
        if (unpacked != null) {
            archive.events(cycle, List.of(unpacked.view().slice()));
            waiting = null;
            if (!generation.isAdopted() && unpacked.heapBytes() <= 4 * BUILDER_BYTES) {
                unpacked.clear();
                BUILDERS.giveBack(unpacked);
            }
        }
    }
}
