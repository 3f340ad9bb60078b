package dev.tidemark.read.audit;

import dev.tidemark.archive.ArchiveCount;
import dev.tidemark.archive.StripeCount;
import dev.tidemark.event.Event;
import dev.tidemark.event.chunk.Chunk;
import dev.tidemark.event.chunk.Slice;
import dev.tidemark.event.id.OrdinalRange;
import dev.tidemark.event.id.OrdinalSet;
import dev.tidemark.event.id.Position;
import dev.tidemark.read.StreamAudit;
import dev.tidemark.stream.StripeSnapshot;
import java.util.List;

/**
 * Counts the events that one stripe holds above the watermark W, and compares the result with the keeper's last ordinal
 * and the archive's count. Ordinals that are acknowledged after the audit's start are left to the next audit. No I/O.
 *
 * <p>Every ordinal from 1 to the last acknowledged one must be in exactly one category: archived, live, lost, void (its
 * append was refused), or pending. <i>Pending</i> ordinals belong to a known loss that the archive hasn't recorded yet.
 * Any other ordinal is a mismatch. For example, with 100 ordinals appended, 90 in the archive, 7 in Redis and 2 void,
 * one is a mismatch.
 *
 * <p>Call {@link #entry} for each entry of the live log, then {@link #memory}, {@link #refused}, for an adopted stream
 * {@link #countRestAsLost}, and last {@link #result}.
 */
final class StripeTally {
    /** The last acknowledged ordinal when the audit began. */
    private final long appended;

    /**
     * The ordinal that the keeper has skipped to mark a loss; 0 if there is none. If a stripe opens and its newest
     * events may be lost, the keeper gives one ordinal to no event, so that the loss shows as a hole.
     */
    private final long freeOrdinal;
    /**
     * True if the stream has an acceptance window. Events are archived in id order, but get their ordinals in the order
     * of arrival. So with a window, ordinal 12 may be archived while 11 is still live. Without a window, the archive
     * accounts for all ordinals up to {@link #archivedOrdinal}.
     */
    private final boolean windowed;

    private final Position watermark;
    /** The archive's counts for this stripe at {@link #watermark}: events, lost ordinals and void ones. */
    private final StripeCount archived;

    /** The highest ordinal in the archive. */
    private final long archivedOrdinal;

    /** The ordinals that this tally has accounted for so far, so that none is counted twice. */
    private final OrdinalSet unfolded = new OrdinalSet();

    /** Number of events above W, in Redis or in memory. */
    private long live;
    /** Number of entries of an adopted stream that vanished unread; 0 in any other stream. */
    private long lost;
    /** Number of void ordinals in {@link #unfolded}. */
    private long voided;

    /** Number of ordinals in {@link #unfolded} above {@link #freeOrdinal}; see {@link #isFreeOrdinalPending}. */
    private long afterFreeOrdinal;

    /** Number of entries whose ordinal was already accounted for. Each is a mismatch. */
    private long surplus;

    /**
     * With a window, the highest ordinal of the known losses that end at or above W; otherwise 0. Readers get the gap
     * for such a loss at once. The archive counts the loss only with a later event, which may never come. Until then,
     * the loss's ordinals are pending, and no mismatch.
     */
    private final long lostThrough;

    /**
     * Begins a tally.
     *
     * @param count the archive's count. It must be taken before {@code memory}, or it may include ordinals that the
     *     snapshot doesn't know yet
     */
    StripeTally(int stripe, StripeSnapshot memory, ArchiveCount count) {
        appended = memory.lastOrdinal();
        freeOrdinal = memory.losses().freeOrdinal();
        windowed = memory.hasWindow();
        lostThrough = memory.losses().all().stream()
                .filter(loss -> windowed && !count.watermark().isAfter(loss.through()))
                .mapToLong(loss -> loss.ordinals().last())
                .reduce(0, Math::max);
        watermark = count.watermark();
        archived = count.of(stripe);
        archivedOrdinal = count.lastOrdinal(stripe);
    }

    /** Counts an entry of the live log. A second entry with the same ordinal is a mismatch. */
    void entry(Event event) {
        // Skip an event that came after the audit began, and a folded one that isn't trimmed yet.
        if (event.ordinal() > appended || !event.id().isAfter(watermark)) {
            return;
        }
        if (isArchived(event.ordinal()) || !markAccounted(event.ordinal())) {
            surplus++;
        } else {
            live++;
        }
    }

    /**
     * Counts the events in memory that the live log lacked. Redis has lost these, but they will be folded from memory.
     */
    void memory(List<Slice> slices) {
        for (Slice slice : slices) {
            Chunk chunk = slice.chunk();
            for (int i = slice.from(); i < slice.to(); i++) {
                long ordinal = chunk.ordinal(i);
                if (ordinal <= appended && !isArchived(ordinal) && markAccounted(ordinal)) {
                    live++;
                }
            }
        }
    }

    /**
     * Counts the ordinals of refused appends as void. The keeper lists such ordinals, and so does an event that was
     * stored after them. Call this after all events were counted.
     */
    void refused(List<OrdinalRange> ranges) {
        for (OrdinalRange range : ranges) {
            for (OrdinalRange one : markAccounted(range.first(), range.last())) {
                voided += one.count();
            }
        }
    }

    /**
     * Counts all remaining ordinals as lost. Use this only for adopted streams, where a missing ordinal is a Redis
     * entry that vanished unread. Call this last.
     */
    void countRestAsLost() {
        // markAccounted() returns the runs of ordinals that nothing has accounted for. A loss of unknown size spans
        // many ordinals, but counts as one lost event. Its other ordinals count as void.
        for (OrdinalRange one : markAccounted(1, appended)) {
            lost += one.lostEvents();
            voided += one.count() - one.lostEvents();
        }
    }

    /**
     * Marks a range as accounted for, up to the last acknowledged ordinal. Returns the parts that weren't accounted for
     * before.
     */
    private List<OrdinalRange> markAccounted(long first, long last) {
        long from = windowed ? first : Math.max(first, archivedOrdinal + 1);
        long to = Math.min(last, appended);
        List<OrdinalRange> taken = from > to ? List.of() : unfolded.missing(new OrdinalRange(from, to));
        for (OrdinalRange one : taken) {
            unfolded.add(one);
            afterFreeOrdinal += Math.max(0, one.last() - Math.max(one.first() - 1, freeOrdinal));
        }
        return taken;
    }

    /** True if the archive certainly accounts for an ordinal. With a window, the ordinal alone doesn't show that. */
    private boolean isArchived(long ordinal) {
        return !windowed && ordinal <= archivedOrdinal;
    }

    /** Marks one ordinal as accounted for. Returns false if it was marked before. */
    private boolean markAccounted(long ordinal) {
        boolean isNew = unfolded.add(ordinal);
        if (isNew && ordinal > freeOrdinal) {
            afterFreeOrdinal++;
        }
        return isNew;
    }

    StreamAudit.Stripe result() {
        // "rest" is the number of ordinals that are neither in the archive's counts, nor live, nor lost. The void and
        // the pending ones are subtracted below, and any remainder is a mismatch.
        long rest = appended - archived.total() - live - lost;
        // With a window, a void ordinal may be counted twice: by the archive, and by refused(). The archive has only a
        // total of its void ordinals, which doesn't show which ones they are. So accept at most "rest" of them here.
        long voidNow = windowed ? Math.max(0, Math.min(rest, voided)) : voided;
        rest -= voidNow;
        // Ordinals of a known loss that the archive hasn't recorded yet are no mismatch.
        // Without a window, these are the free ordinal and the missing ones between the archive's end and it. If the
        // archive ends at 90, Redis has 91 to 93, and 96 is free, then 94, 95 and 96 are pending.
        // With a window, lost ordinals may lie below archived ones, so they can only be counted, not named. Take the
        // larger of two counts: 1 for the free ordinal, or all unexplained ordinals that the loss may cover.
        long pending = windowed
                ? Math.max(isFreeOrdinalPending() && rest > 0 ? 1 : 0, lostAmong(rest))
                : isFreeOrdinalPending() ? 1 + missing(archivedOrdinal + 1, freeOrdinal - 1) : 0;
        return new StreamAudit.Stripe(
                appended,
                archived.uncounted() + archived.events(),
                live,
                archived.lost() + lost,
                archived.voided() + voidNow,
                pending,
                Math.abs(rest - pending) + surplus);
    }

    /** Counts how many of the {@code rest} unaccounted ordinals belong to a known loss. */
    private long lostAmong(long rest) {
        if (lostThrough == 0) {
            return 0;
        }
        // Say that the loss ends at ordinal 95, the archive at 97, and 99 is missing. Ordinal 99 lies above both, so it
        // can't belong to the loss, and stays a mismatch. All other unexplained ordinals may belong to the loss.
        return rest - missing(Math.max(lostThrough, archivedOrdinal) + 1, appended);
    }

    /** Counts the unaccounted ordinals in a range above W. */
    private long missing(long first, long last) {
        return first > last
                ? 0
                : unfolded.missing(new OrdinalRange(first, last)).stream()
                        .mapToLong(OrdinalRange::count)
                        .sum();
    }

    /**
     * True if the keeper has skipped an ordinal to mark a loss, and the archive doesn't count that ordinal yet. The
     * archive records the loss only together with a later event.
     */
    private boolean isFreeOrdinalPending() {
        boolean isWithin = freeOrdinal > 0 && freeOrdinal <= appended;
        // Say that 96 is the free ordinal, and 100 the last. If the archive ends below 96, the loss isn't recorded.
        // With a window, the archive's highest ordinal doesn't settle that. So 96 also counts as pending if this tally
        // has accounted for all of 97 to 100 itself.
        return isWithin && (archivedOrdinal < freeOrdinal || (windowed && afterFreeOrdinal == appended - freeOrdinal));
    }
}
