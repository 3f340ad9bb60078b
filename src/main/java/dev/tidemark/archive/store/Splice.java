package dev.tidemark.archive.store;

import dev.tidemark.archive.StripeCount;
import dev.tidemark.archive.format.ArchiveTotals;
import dev.tidemark.archive.format.Excerpt;
import dev.tidemark.block.Block;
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
 */
public final class Splice {
    /** Blocks with fewer events and bytes than these are compressed anew with their neighbours. */
    private static final int SMALL_EVENTS = 64;

    private static final int SMALL_BYTES = 16 << 10;

    private final Generation generation;
    private final SmallArchive.Appender archive;
    private final Position start;
    private final Excerpt excerpt = new Excerpt();
    private boolean repeatsLosses;
    /** The position below which checkpoints are dropped; null unless {@link #packing} was called. */
    private @Nullable Position checkpointsFrom;

    /** Events that wait for their block. */
    private ChunkBuilder waiting;

    private int cycle;
    /** The end of the archive before the present part. */
    private Position known = Position.ZERO;

    private long knownOrdinal;

    /** @param before the totals after which the result begins; events that they count are skipped */
    public Splice(Generation generation, ArchiveTotals before) {
        this.generation = generation;
        archive = SmallArchive.after(generation, before);
        start = before.last;
        waiting = new ChunkBuilder(generation, 0);
    }

    /** The totals before a part; null if the part has another form, or belongs to another stream. */
    public static @Nullable ArchiveTotals before(Generation generation, byte[] part) {
        Excerpt first = new Excerpt();
        if (SmallArchive.load(part, 0, first) == 0
                || !first.isWaypoint()
                || first.generation() != generation.number()) {
            return null;
        }
        ArchiveTotals before = new ArchiveTotals();
        before.read(first, 0);
        before.cycle = first.cycle();
        return before;
    }

    /**
     * Makes the result repeat the records of losses that directly follow its start, although the starting totals count
     * them. Readers need those records, because they get a gap together with the next event.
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
        known = last();
        knownOrdinal = ordinal();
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
        return archive.end();
    }

    private Position last() {
        return waiting.isEmpty() ? archive.totals().last : waiting.view().last();
    }

    private long ordinal() {
        return waiting.isEmpty()
                ? archive.totals().lastOrdinal(0)
                : waiting.view().ordinal(waiting.count() - 1);
    }

    /** Handles a waypoint. If it begins a part and counts ordinals that haven't come, records these as lost. */
    private void waypoint(boolean beginsPart) {
        if (excerpt.cycle() > cycle) {
            flush();
            cycle = excerpt.cycle();
        }
        long before = excerpt.stripesBefore().getOrDefault(0, StripeCount.NONE).lastOrdinal();
        if (beginsPart && before > knownOrdinal) {
            flush();
            Position through = Position.max(excerpt.key(), known.next());
            archive.missing(cycle, new OrdinalRange(knownOrdinal + 1, before), true, known, through);
            knownOrdinal = before;
        }
    }

    private void events() {
        if (excerpt.compareKey(known) <= 0) {
            return;
        }
        Block block = excerpt.block();
        boolean isSmall = block == null || (block.count() < SMALL_EVENTS && block.inflatedBytes() < SMALL_BYTES);
        if (excerpt.firstKey().isAfter(known) && (checkpointsFrom == null || !isSmall)) {
            flush();
            archive.copy(cycle, excerpt, true);
        } else {
            excerpt.eachPart(event -> {
                if (event.hasEvents() && event.compareKey(known) > 0) {
                    event.addTo(waiting);
                }
            });
        }
    }

    /** Copies a record of lost or void ordinals, as far as the result doesn't account for them yet. */
    private void missing() {
        OrdinalRange ordinals = excerpt.ordinals();
        boolean isNew = excerpt.compareKey(known) > 0 || ordinals.first() > knownOrdinal;
        flush();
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

    private boolean isWantedCheckpoint() {
        Position from = checkpointsFrom;
        return excerpt.compareKey(known) > 0 && (from == null || excerpt.compareKey(from) >= 0);
    }

    private void flush() {
        if (!waiting.isEmpty()) {
            archive.events(cycle, List.of(waiting.seal().slice()));
            waiting = new ChunkBuilder(generation, 0);
        }
    }
}
