package dev.tidemark.fold;

import dev.tidemark.event.Event;
import dev.tidemark.event.EventExtras;
import dev.tidemark.event.chunk.Chunk;
import dev.tidemark.event.chunk.Slice;
import dev.tidemark.event.id.OrdinalRange;
import dev.tidemark.event.id.OrdinalSet;
import dev.tidemark.event.id.Position;
import dev.tidemark.stream.Loss;
import dev.tidemark.stream.StripeSnapshot;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.stream.IntStream;

/**
 * Step 2 of a fold: checks a slice before it is written. Ids must rise and lie above W, and no ordinal may be left out
 * without explanation. The constructor does the work, and changes nothing outside this object.
 *
 * <p>The archive <i>accounts for</i> an ordinal if it has the event, or a <i>record</i> that the ordinal is void or
 * lost. An ordinal is <i>due</i> if the archive must account for it once this slice is written. The check yields a
 * record for each run of due ordinals that has no event. Each record is a {@link Loss}, of the kind {@code VOID} if the
 * append was refused, and usually of the kind {@code HOLE} if the events are lost.
 *
 * <p>Example for one stripe: the archive accounts for the ordinals up to 4, and the slice has 5, 6 and 9. Then 7 and 8
 * are due. If event 9 marks 7 as void, the check yields two records: 7 is void, and 8 is lost.
 *
 * <p>With an acceptance window, event 9 may have been sorted before 7 and 8, which then come in a later slice. So 7 and
 * 8 are due only if the entry id of 9, its arrival, lies at or below the slice's end. They arrived even earlier, and an
 * event's id is never above its entry id. So they can't lie after the slice.
 *
 * <p>The <i>free ordinal</i> is one that a stripe skips when it opens, to stand for an unknown number of events that
 * are lost at its end. The fold is <i>refolding</i> while it archives the events of lost archive files again. A
 * <i>known loss</i> is one that the keeper already lists in the stripe's snapshot, so that readers may have its gap.
 */
final class SliceCheck {
    private static final Comparator<Loss> ARCHIVE_ORDER = Comparator.comparing(SliceCheck::recordedAfter)
            .thenComparing(one -> one.ordinals().first());

    private final StreamFold fold;
    private final List<Slice> slices;
    private final Position last;

    /**
     * The ordinals that are accounted for, by stripe. At first these are the archive's. The check adds those of the
     * slice's events, and of its records.
     */
    private final List<OrdinalSet> accounted = new ArrayList<>(1);

    /**
     * The void ordinals that are known outside the slice, by stripe. Those that the slice's own events mark as void are
     * in {@code carried}.
     */
    private final List<OrdinalSet> refused = new ArrayList<>(1);

    /** The ordinals that the slice's own events mark as void, by stripe. */
    private final List<OrdinalSet> carried = new ArrayList<>(1);

    /** By stripe, the highest ordinal up to which all must be accounted for once the slice is written. */
    private final long[] dueThrough;

    /** The records to write with the slice. */
    private final List<Loss> missing = new ArrayList<>();

    /**
     * @param slices the slice to fold next; not empty
     * @param ahead further known ordinals of refused appends, by stripe; empty for none
     * @throws IllegalStateException if ids don't rise: the slice is wrong, and nothing of it may be written
     */
    SliceCheck(StreamFold fold, List<Slice> slices, List<OrdinalSet> ahead) {
        this.fold = fold;
        this.slices = slices;
        dueThrough = new long[fold.stream.stripes()];
        for (int s = 0; s < dueThrough.length; s++) {
            accounted.add(fold.accounted().get(s).copy());
            refused.add(OrdinalSet.of(fold.stream.voided(s)));
            if (!ahead.isEmpty()) {
                refused.get(s).addAll(ahead.get(s).ranges());
            }
            carried.add(new OrdinalSet());
        }
        last = take();
        for (int s = 0; s < dueThrough.length; s++) {
            account(s);
        }
        // Records at the same position are sorted by ordinal. A kill may keep only the first of them, and the archive
        // must not have a higher ordinal without the lower ones.
        missing.sort(ARCHIVE_ORDER);
    }

    /**
     * True if the events just continue the archive of a stream with one stripe: their ids rise above W, and their
     * ordinals follow the archive's without a hole. Such a slice needs no record.
     */
    static boolean continuesArchive(StreamFold fold, List<Slice> slices) {
        OrdinalSet archived = fold.accounted().get(0);
        long ordinal = archived.through();
        boolean continues = fold.stream.stripes() == 1 && archived.count() == ordinal;
        for (int s = 0; s < slices.size(); s++) {
            Slice slice = slices.get(s);
            for (int i = slice.from(); i < slice.to(); i++) {
                continues &= slice.chunk().ordinal(i) == ++ordinal
                        && slice.chunk().voided(i).isEmpty();
            }
        }
        return continues && Slice.rises(slices, fold.archive.readableThrough());
    }

    List<Slice> slices() {
        return slices;
    }

    /** Id of the slice's last event. */
    Position last() {
        return last;
    }

    /** The ordinals that the archive accounts for once the slice is written, by stripe. */
    List<OrdinalSet> accounted() {
        return accounted;
    }

    /** The void and lost ordinals, in the order in which their records are written. */
    List<Loss> missing() {
        return missing;
    }

    /** True if any missing ordinal is lost, rather than void. */
    boolean hasLost() {
        return !missing.isEmpty() && missing.stream().anyMatch(loss -> loss.kind() != Loss.Kind.VOID);
    }

    /**
     * The holes that lost archive files have left, which must be reported to the stripe's owner. Other holes need no
     * report: they lie before the events in memory, where readers notice the missing ordinals or the archive's record.
     */
    List<Loss> lostWithFiles() {
        return missing.stream()
                .filter(loss -> fold.isRefolding() && loss.kind() == Loss.Kind.HOLE)
                .toList();
    }

    /**
     * Finds lost ordinals between a stripe's last event in the slice and its next event. They aren't due yet, so this
     * slice gets no record of them. But events of other stripes can move W past the lost events. The caller therefore
     * reports these holes to the keeper, so that readers get their gap.
     *
     * @param memory the stripe's snapshot, taken before {@code ahead} was read
     * @param ahead the stripe's entries after the slice
     */
    List<Loss> holesAhead(int stripe, StripeSnapshot memory, List<Event> ahead) {
        // Find the stripe's next event after the slice: the first one in Redis, unless memory begins earlier. Say that
        // it has ordinal 9. Then lastOrdinal is 8, and `through` is the position just before event 9. `from` is the
        // stripe's newest event in archive or slice. If that is event 6, then 7 and 8 are missing between `from` and
        // `through`.
        boolean isInMemory = ahead.isEmpty() || ahead.get(0).id().isAfter(memory.floor());
        long lastOrdinal = isInMemory ? memory.floorOrdinal() : ahead.get(0).ordinal() - 1;
        Position through = isInMemory ? memory.floor() : ahead.get(0).id().previous();
        Position from = slices.stream()
                .flatMap(slice -> IntStream.range(slice.from(), slice.to())
                        .filter(i -> slice.chunk().stripe(i) == stripe)
                        .mapToObj(slice.chunk()::position))
                .reduce(fold.lastArchived(stripe), Position::max);
        OrdinalSet explained = accounted.get(stripe).copy();
        explained.addAll(refused.get(stripe).ranges());
        // Skip empty ranges, holes that are reported already, and the free ordinal.
        return explained.missingThrough(lastOrdinal).stream()
                .filter(hole -> {
                    Loss known = memory.losses().withAnyOf(hole);
                    return through.isAfter(from)
                            && (known == null || known.from().isAfter(from))
                            && hole.first() != memory.losses().freeOrdinal();
                })
                .map(hole -> new Loss(stripe, from, through, hole, Loss.Kind.HOLE))
                .toList();
    }

    /** Checks the order of the slice's ids, and collects its ordinals. Returns the id of the last event. */
    private Position take() {
        Position end = slices.get(slices.size() - 1).last();
        if (!Slice.rises(slices, fold.archive.readableThrough())) {
            throw new IllegalStateException(
                    "the ids through " + end + " don't rise from above " + fold.archive.readableThrough());
        }
        for (Slice slice : slices) {
            Chunk chunk = slice.chunk();
            // Collect runs of consecutive ordinals of one stripe, from `first` to before `next`, and add each at once.
            int stripe = chunk.stripe(slice.from());
            long first = chunk.ordinal(slice.from());
            long next = first;
            for (int i = slice.from(); i < slice.to(); i++) {
                if (chunk.ordinal(i) != next || chunk.stripe(i) != stripe) {
                    accounted.get(stripe).add(new OrdinalRange(first, next - 1));
                    stripe = chunk.stripe(i);
                    first = chunk.ordinal(i);
                    next = first;
                }
                next++;
                // If this event arrived before the slice's end, all lower ordinals of its stripe are due; see the class
                // comment.
                if (next - 1 > dueThrough[stripe]
                        && !(chunk.hasOwnEntry(i) && chunk.entry(i).isAfter(end))) {
                    dueThrough[stripe] = next - 1;
                }
                EventExtras extras = chunk.extras(i);
                if (extras != null) {
                    carried.get(stripe).addAll(extras.voided());
                }
            }
            accounted.get(stripe).add(new OrdinalRange(first, next - 1));
        }
        return end;
    }

    /** Adds a record to {@link #missing} for each ordinal of a stripe that is due and has no event. */
    private void account(int stripe) {
        List<Loss> known = fold.stream.snapshot(stripe).losses().all();
        for (Loss loss : known) {
            if (!fold.isRefolding()
                    && last.isAfter(loss.through())
                    && !accounted.get(stripe).contains(loss.ordinals().last())) {
                // The slice passes the end of a known loss that isn't archived yet. So all ordinals up to the loss's
                // last one are due now, even if the slice has no later event of this stripe.
                dueThrough[stripe] =
                        Math.max(dueThrough[stripe], loss.ordinals().last());
            }
        }
        // Void ordinals are archived together with the events that mark them, because a later start couldn't find them
        // otherwise.
        for (OrdinalRange range : carried.get(stripe).ranges()) {
            account(stripe, accounted.get(stripe).missing(range), Loss.Kind.VOID);
        }
        missing.addAll(unread(fold, known, dueThrough[stripe], accounted.get(stripe)));
        // Each remaining run of due ordinals may be partly lost and partly void. The first call records the ordinals
        // that aren't known as refused, as lost. It also adds them to `accounted`, so the second call gets only the
        // refused ones.
        for (OrdinalRange hole : accounted.get(stripe).missingThrough(dueThrough[stripe])) {
            account(stripe, refused.get(stripe).missing(hole), Loss.Kind.HOLE);
            account(stripe, accounted.get(stripe).missing(hole), Loss.Kind.VOID);
        }
    }

    /**
     * Returns the records to archive for entries of an adopted stream that vanished unread, and for the void ordinals
     * before them. Covers the losses up to {@code lastOrdinal}. Skips ordinals that are in {@code accounted}, and adds
     * the others to that set.
     */
    static List<Loss> unread(StreamFold fold, List<Loss> known, long lastOrdinal, OrdinalSet accounted) {
        List<Loss> records = new ArrayList<>();
        for (Loss loss : known) {
            if (loss.isUnread() && loss.ordinals().last() <= lastOrdinal) {
                // An adopted stream's events stay in memory until they are archived. So an unaccounted ordinal before
                // the loss never had an event, and is void. The exceptions are ordinals up to `verified`, whose archive
                // files were lost.
                // Example: the archive accounts for 1 to 5, and the loss has 8 to 9. The records say that 6 to 7 are
                // void, and 8 to 9 lost.
                long verified = fold.archive.verifiedOrdinal(0);
                long first = loss.ordinals().first();
                for (OrdinalRange range : accounted.missing(new OrdinalRange(
                        Math.min(verified + 1, first), loss.ordinals().last()))) {
                    if (range.first() < first) {
                        OrdinalRange before = new OrdinalRange(range.first(), Math.min(range.last(), first - 1));
                        records.add(new Loss(0, loss.from(), loss.through(), before, Loss.Kind.VOID));
                    }
                    if (range.last() >= first) {
                        OrdinalRange lost = new OrdinalRange(Math.max(range.first(), first), range.last());
                        records.add(new Loss(0, loss.from(), loss.through(), lost, loss.kind()));
                    }
                    accounted.add(range);
                }
            }
        }
        return records;
    }

    /** Adds a record of this kind for each range, and counts the ranges as accounted for. */
    private void account(int stripe, List<OrdinalRange> ranges, Loss.Kind kind) {
        for (OrdinalRange range : ranges) {
            missing.add(missing(stripe, range, kind));
            accounted.get(stripe).add(range);
        }
    }

    /**
     * The position after which the record of a loss is written: just before the end of the loss. So a reader that
     * passes the end gets the gap.
     */
    static Position recordedAfter(Loss loss) {
        return Position.max(loss.from(), loss.through().previous());
    }

    /**
     * Builds the record for missing ordinals. The work is to find its two positions, between which readers get the gap.
     * Usually these come from the neighbouring events: if 7 and 8 are missing, the range begins at event 6, and ends
     * just before event 9. For a known loss, the range stays within the ends that readers already have.
     */
    private Loss missing(int stripe, OrdinalRange ordinals, Loss.Kind kind) {
        StripeSnapshot memory = fold.stream.snapshot(stripe);
        boolean isLost = kind == Loss.Kind.HOLE;
        Loss known = isLost && !fold.isRefolding() ? memory.losses().withAnyOf(ordinals) : null;
        // `from` is the earliest possible start: that of the known loss, or the archive's end at this stream's first
        // fold.
        Position from = known == null ? fold.startWatermark() : memory.losses().startOf(ordinals);
        // `end` is an end that readers may already have, so that the record must not go beyond it; MAX if there is
        // none. That is the end of the known loss. Or, without a window, it is memory's floor if the hole ends just
        // before memory's first event, because readers of the live log were given that end.
        Position end = isLost && !memory.hasWindow() && memory.floorOrdinal() == ordinals.last()
                ? memory.floor()
                : Position.MAX;
        if (known != null) {
            end = known.ordinals().contains(ordinals.last()) ? known.through() : Position.MAX;
        }
        // `below` will be the stripe's last event before the hole. It begins as the stripe's last archived event. If
        // this process hasn't archived one yet, lastArchived() is only the W of the whole stream at the first fold.
        // Another stripe may have moved that W past the hole's start, so prefer a known loss's earlier start then.
        Position below = fold.lastArchived(stripe);
        below = below.equals(fold.startWatermark()) ? Position.min(below, from) : below;
        // Search the slice for the stripe's events before and after the hole. With a window, skip this: ids don't rise
        // with ordinals there, so these events don't show where the hole lies.
        for (Slice slice : memory.hasWindow() ? List.<Slice>of() : slices) {
            for (int i = slice.from(); i < slice.to(); i++) {
                if (slice.chunk().stripe(i) == stripe) {
                    Position id = slice.chunk().position(i);
                    if (slice.chunk().ordinal(i) > ordinals.last()) {
                        Position above = end.isAfter(below) ? Position.min(end, id.previous()) : id.previous();
                        return new Loss(stripe, below, above, ordinals, kind);
                    }
                    below = id;
                }
            }
        }
        // The slice has no later event of the stripe, or the stripe has a window. End the range at the slice's last
        // event at the latest. The record is then written before that event, so a W that covers the event also covers
        // the record.
        Position through = Position.min(end, last);
        return new Loss(stripe, Position.min(from, through.previous()), through, ordinals, kind);
    }
}
