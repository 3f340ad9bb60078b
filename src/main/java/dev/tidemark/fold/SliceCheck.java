package dev.tidemark.fold;

import dev.tidemark.event.EventExtras;
import dev.tidemark.event.chunk.Chunk;
import dev.tidemark.event.chunk.Slice;
import dev.tidemark.event.id.OrdinalRange;
import dev.tidemark.event.id.OrdinalSet;
import dev.tidemark.event.id.Position;
import dev.tidemark.stream.KnownLoss;
import dev.tidemark.stream.StartLoss;
import dev.tidemark.stream.StripeSnapshot;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Step 2 of a fold. Checks that ids rise and lie above W. Also checks that each ordinal that should be archived with the slice is accounted
 * for: by an event, as refused, or as lost.
 *
 * <p>An event's id is never above its entry id. So if an entry id lies at or below the end of the slice, all earlier arrivals of the stripe
 * have ids at or below that end, too. They must be in this slice or an earlier one, or they are missing.
 */
final class SliceCheck {
    /**
     * Ordinals that no event has.
     *
     * @param lost true if they were acknowledged; otherwise they belong to refused appends
     * @param after position below the missing events
     * @param at the record of them is written after the events up to this position
     * @param through position at or above the missing events
     */
    record Missing(int stripe, OrdinalRange ordinals, boolean lost, Position after, Position at, Position through) {}

    private final StreamFold fold;
    private final List<Slice> slices;
    private final Position last;
    private final List<OrdinalSet> accounted = new ArrayList<>();
    /** Known ordinals of refused appends, and those that the slice itself carries. */
    private final List<OrdinalSet> refused = new ArrayList<>();

    private final List<OrdinalSet> carried = new ArrayList<>();
    private final long[] arrived;
    private final List<Missing> missing = new ArrayList<>();

    /**
     * @param slices the slice to fold next; not empty
     * @param ahead further known ordinals of refused appends, by stripe; empty for none
     * @throws IllegalStateException if ids don't rise: the slice is wrong, and nothing of it may be written
     */
    SliceCheck(StreamFold fold, List<Slice> slices, List<OrdinalSet> ahead) {
        this.fold = fold;
        this.slices = slices;
        arrived = new long[fold.stream.stripes()];
        for (int s = 0; s < arrived.length; s++) {
            accounted.add(fold.accounted.get(s).copy());
            refused.add(OrdinalSet.of(fold.stream.voided(s)));
            if (!ahead.isEmpty()) {
                refused.get(s).addAll(ahead.get(s).ranges());
            }
            carried.add(new OrdinalSet());
        }
        last = take();
        for (int s = 0; s < arrived.length; s++) {
            account(s);
        }
        // Of records at one place, a kill may leave only the first ones: then none may stand before an unwritten lower
        // one.
        missing.sort(Comparator.comparing(Missing::at)
                .thenComparing(one -> one.ordinals().first()));
    }

    /** Id of the slice's last event. */
    Position last() {
        return last;
    }

    /** The ordinals that the archive accounts for once the slice is written, by stripe. */
    List<OrdinalSet> accounted() {
        return accounted;
    }

    /** The ordinals that no event has, in the order in which they are written. */
    List<Missing> missing() {
        return missing;
    }

    /** True if nothing explains some of these ordinals. */
    boolean hasLost() {
        return missing.stream().anyMatch(Missing::lost);
    }

    /** Goes through the events once; returns the id of the last one. */
    private Position take() {
        Position end = slices.get(slices.size() - 1).last();
        Position before = fold.archive.readableThrough();
        for (Slice slice : slices) {
            Chunk chunk = slice.chunk();
            // Neighbouring ordinals of one stripe are added together.
            int stripe = chunk.stripe(slice.from());
            long first = chunk.ordinal(slice.from());
            long next = first;
            for (int i = slice.from(); i < slice.to(); i++) {
                Position id = chunk.position(i);
                if (!id.isAfter(before)) {
                    throw new IllegalStateException("event " + id + " can't follow " + before);
                }
                before = id;
                if (chunk.ordinal(i) != next || chunk.stripe(i) != stripe) {
                    accounted.get(stripe).add(new OrdinalRange(first, next - 1));
                    stripe = chunk.stripe(i);
                    first = chunk.ordinal(i);
                    next = first;
                }
                next++;
                if (next - 1 > arrived[stripe] && !chunk.entry(i).isAfter(end)) {
                    arrived[stripe] = next - 1;
                }
                EventExtras extras = chunk.extras(i);
                if (extras != null) {
                    carried.get(stripe).addAll(extras.voided());
                }
            }
            accounted.get(stripe).add(new OrdinalRange(first, next - 1));
        }
        return before;
    }

    private void account(int stripe) {
        StartLoss start = fold.stream.lossAtStart(stripe);
        if (start != null && last.isAfter(start.newest())) {
            // All events that the start found are in this slice or an earlier one.
            arrived[stripe] = Math.max(arrived[stripe], start.lastOrdinal());
        }
        for (KnownLoss loss : fold.stream.losses()) {
            if (loss.ordinals().last() < arrived[stripe]) {
                missing.addAll(account(loss, accounted.get(stripe)));
            }
        }
        // Ordinals of refused appends are archived with the events that carry them, because a later start couldn't
        // find them.
        for (OrdinalRange range : carried.get(stripe).ranges()) {
            account(stripe, accounted.get(stripe).missing(range), false);
        }
        for (OrdinalRange hole : accounted.get(stripe).missingThrough(arrived[stripe])) {
            account(stripe, refused.get(stripe).missing(hole), true);
            account(stripe, accounted.get(stripe).missing(hole), false);
        }
    }

    /** The records for a loss of an adopted stream and the void ordinals before it, as far as {@code accounted} lacks them. Adds them there. */
    static List<Missing> account(KnownLoss loss, OrdinalSet accounted) {
        Missing lost =
                missing(0, loss.ordinals(), true, loss.gap().from(), loss.gap().to());
        List<Missing> records = new ArrayList<>();
        for (OrdinalRange range : accounted.missing(
                new OrdinalRange(loss.ordinalBefore() + 1, loss.ordinals().last()))) {
            long firstLost = Math.max(range.first(), loss.ordinals().first());
            if (range.first() < firstLost) {
                records.add(new Missing(
                        0,
                        new OrdinalRange(range.first(), Math.min(range.last(), firstLost - 1)),
                        false,
                        lost.after,
                        lost.at,
                        lost.through));
            }
            if (firstLost <= range.last()) {
                records.add(new Missing(
                        0, new OrdinalRange(firstLost, range.last()), true, lost.after, lost.at, lost.through));
            }
            accounted.add(range);
        }
        return records;
    }

    private void account(int stripe, List<OrdinalRange> ranges, boolean lost) {
        for (OrdinalRange range : ranges) {
            missing.add(missing(stripe, range, lost));
            accounted.get(stripe).add(range);
        }
    }

    private Missing missing(int stripe, OrdinalRange ordinals, boolean lost) {
        // What was archived went with files of the archive, not at the start.
        boolean wasArchived = ordinals.last() <= fold.archive.provenOrdinal(stripe);
        StartLoss known = wasArchived ? null : fold.stream.lossAtStart(stripe);
        StartLoss start = lost && known != null && ordinals.first() <= known.lastOrdinal() ? known : null;
        Missing between = fold.stream.snapshot(stripe).hasWindow() ? null : between(stripe, ordinals, lost, start);
        if (between != null) {
            return between;
        }
        // The record comes before the last event, so W proves the record, too.
        Position through = start == null ? last : Position.min(start.through(), last);
        Position after = known == null ? fold.startWatermark : known.from();
        return missing(stripe, ordinals, lost, Position.min(after, through.previous()), through);
    }

    /** The record comes just before the end of the place where the events may have been. A reader that passes the end is told. */
    private static Missing missing(int stripe, OrdinalRange ordinals, boolean lost, Position after, Position through) {
        Position at = Position.max(after, through.previous());
        return new Missing(stripe, ordinals, lost, after, at, through);
    }

    /** Places missing ordinals between their neighbours, where ids rise with ordinals. Null if the next event isn't in the slice. */
    private @Nullable Missing between(int stripe, OrdinalRange ordinals, boolean lost, @Nullable StartLoss start) {
        Position below = fold.lastArchived.get(stripe);
        if (start != null && below.equals(fold.startWatermark)) {
            // Another stripe may have moved W past the loss.
            below = Position.min(below, start.from());
        }
        for (Slice slice : slices) {
            for (int i = slice.from(); i < slice.to(); i++) {
                if (slice.chunk().stripe(i) != stripe) {
                    continue;
                }
                Position id = slice.chunk().position(i);
                if (slice.chunk().ordinal(i) > ordinals.last()) {
                    Position above = id.previous();
                    if (start != null && start.through().isAfter(below) && ordinals.last() <= start.lastOrdinal()) {
                        above = Position.min(above, start.through());
                    }
                    StripeSnapshot memory = fold.stream.snapshot(stripe);
                    if (lost
                            && start == null
                            && memory.floorOrdinal() == ordinals.last()
                            && memory.floor().isAfter(below)) {
                        // Readers of the live log have been told this end.
                        above = Position.min(above, memory.floor());
                    }
                    return missing(stripe, ordinals, lost, below, above);
                }
                below = id;
            }
        }
        return null;
    }
}
