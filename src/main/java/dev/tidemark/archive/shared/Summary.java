package dev.tidemark.archive.shared;

import dev.tidemark.archive.StripeCount;
import dev.tidemark.archive.format.ArchiveTotals;
import dev.tidemark.archive.format.RollFiles;
import dev.tidemark.archive.format.RollRule;
import dev.tidemark.block.Pool;
import dev.tidemark.catalog.StreamRecord;
import dev.tidemark.catalog.YoungStreams;
import dev.tidemark.event.Finish;
import dev.tidemark.event.id.Position;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * Describes a young stream's archive, so that nobody has to read its events to know its end. Each entry of the shared
 * queue stores the summary of its stream. For example, a stream has 80 events:
 *
 * <pre>
 *   events         1 ......... 40 | 41 ... 70 | 71 ... 75 | 76 ... 80
 *   folder         roll files     |           |           |
 *   shared queue                  | body      | piece     | piece
 *                                 | entry 12  | entry 31  | entry 58
 * </pre>
 *
 * <p>Here {@code base} is at event 40, {@code parts} names the entries 12 and 58, and {@code end} has the totals of all
 * 80 events. The <i>parts</i> are the stream's body and its pieces. The <i>folder</i> is the directory with the
 * stream's own roll files, and a <i>cycle</i> is the number of a roll file's day or hour. A young stream has only one
 * stripe, so the 0 in calls such as {@code lastOrdinal(0)} is that stripe.
 *
 * <p><b>Losses.</b> Normally {@code mayReachThrough} is {@link Position#ZERO} and {@code ordinalBeforeLoss} is 0.
 * Suppose that entry 58 becomes unreadable. Then {@code end} goes back to event 75, {@code mayReachThrough} becomes the
 * id of event 80, and {@code ordinalBeforeLoss} becomes 80 ({@link #cutTo}). If a loss is only suspected,
 * {@code mayReachThrough} alone is set ({@link #withSuspectedLoss}). Later folds reset each of the two once they reach
 * it ({@link #folded}).
 *
 * <p><b>Stored form.</b> The fields are {@link BinaryFields}, in the order below. A 0 or 1 before {@code finish} and
 * before {@code base} says if that field is present. The second group was added by version 8 of the stored format. It
 * is written only if the stream has had a piece, or has a base.
 *
 * <pre>
 *   1. body | bodyBytes | folds | firstCycle + 1 | lastCycle + 1 | first | last | count | has producers | finish
 *      | mayReachThrough | ordinalBeforeLoss
 *   2. covered | newestPiece | pieceBytes | producersFrom | producersThrough | base
 * </pre>
 *
 * @param end the totals of the whole archive, folder and recent part together
 * @param base the point at which the recent part begins; null if the stream has no folder
 * @param mayReachThrough events up to here existed, or may have existed
 * @param ordinalBeforeLoss the highest ordinal that was archived before a loss; 0 once all are accounted for
 */
record Summary(Parts parts, End end, @Nullable Base base, Position mayReachThrough, long ordinalBeforeLoss) {
    static final Summary EMPTY = new Summary(Parts.NONE, End.NONE, null, Position.ZERO, 0);

    private static final Pool<BinaryFields> ENCODERS = new Pool<>(BinaryFields::new, dropped -> {});

    /**
     * The entries of the shared queue that hold the recent part: one body, and the pieces after it. Only the newest
     * piece is named here. {@link RowState} collects the numbers of the others as it applies the entries.
     *
     * <p>For example, a stream has body 12 and pieces 31 and 58. A compaction reads these three. Meanwhile a fold adds
     * piece 60. The compaction then writes its new body as entry 61. Now {@code body} is 61, {@code covered} is 58, and
     * {@code newestPiece} is 60.
     *
     * @param body number of the entry with the oldest excerpts; 0 if there is none
     * @param covered number of the last piece that a body has replaced; pieces up to here are outdated
     * @param newestPiece number of the newest piece that no body has replaced; 0 if there is none
     * @param pieceBytes total size of the pieces that no body has replaced
     */
    record Parts(long body, int bodyBytes, long covered, long newestPiece, int pieceBytes) {
        static final Parts NONE = new Parts(0, 0, 0, 0, 0);

        /** The entry with the newest excerpts; 0 if there is none. */
        long newest() {
            return newestPiece > 0 ? newestPiece : body;
        }

        int bytes() {
            return bodyBytes + pieceBytes;
        }

        Parts withPiece(long entry, int bytes) {
            return new Parts(body, bodyBytes, covered, entry, pieceBytes + bytes);
        }

        /**
         * The parts after a new body was written. Pieces that were added since {@code joined} stay.
         *
         * @param entry number of the entry with the new body
         * @param bytes size of the new body; 0 if no body remains
         * @param joined the parts from which the new body was made
         */
        Parts withBody(long entry, int bytes, Parts joined) {
            return new Parts(
                    bytes == 0 ? 0 : entry,
                    bytes,
                    Math.max(covered, joined.newestPiece),
                    newestPiece == joined.newestPiece ? 0 : newestPiece,
                    pieceBytes - joined.pieceBytes);
        }
    }

    /**
     * The end of the whole archive, folder and recent part together. The two cycles name the roll files that a folder
     * would use, although the excerpts may lie in the shared queue. Retention needs them to expire a young stream's
     * events as it would in a folder.
     *
     * @param folds number of folds since the stream entered the queue
     * @param firstCycle the roll file of the first excerpt
     * @param lastCycle the roll file of the last excerpt
     * @param first id of the first event; {@link Position#ZERO} if there is none
     * @param last id of the last event
     * @param producersFrom with {@code producersThrough}, the range that must be read to restore the requests of
     *     producers ({@link ProducerBounds})
     * @param finish the reason with which the stream was finished; null unless the last event is a finish
     */
    record End(
            int folds,
            int firstCycle,
            int lastCycle,
            Position first,
            Position last,
            StripeCount count,
            Position producersFrom,
            Position producersThrough,
            @Nullable String finish) {
        static final End NONE = of(0, RollFiles.NONE, Position.ZERO, new ArchiveTotals(), null);

        static End of(int folds, int firstCycle, Position first, ArchiveTotals totals, @Nullable String finish) {
            return new End(
                    folds,
                    firstCycle,
                    totals.cycle,
                    first,
                    totals.last,
                    totals.of(0),
                    totals.producers.from(),
                    totals.producers.through(),
                    finish);
        }

        /**
         * Returns this end with other totals, such as those that remain after a loss. There are three special cases. If
         * no ordinal remains, the result is {@link #NONE}. If only records of missing ordinals remain, {@code first}
         * becomes zero. And if the last event changes, the finish is dropped, because the finish was that event.
         */
        End with(ArchiveTotals totals) {
            return totals.lastOrdinal(0) == 0
                    ? NONE
                    : of(
                            folds,
                            firstCycle,
                            totals.last.equals(Position.ZERO) ? Position.ZERO : first,
                            totals,
                            totals.last.equals(last) ? finish : null);
        }

        /**
         * The day or hour in which the last excerpt lies. That is usually {@link #lastCycle}. But a long file is named
         * after its first day, so there the result comes from the last event's id.
         */
        int lastCycle(StreamRecord record) {
            return RollRule.of(RollFiles.of(record.fixed().roll()), record.id().generation())
                    .lastCycleOf(lastCycle, last);
        }

        ArchiveTotals totals() {
            ArchiveTotals totals = ArchiveTotals.of(last, count);
            totals.cycle = lastCycle;
            totals.producers.set(producersFrom, producersThrough);
            return totals;
        }
    }

    Position last() {
        return end.last;
    }

    StripeCount count() {
        return end.count;
    }

    boolean hasProducers() {
        return !end.producersThrough.equals(Position.ZERO);
    }

    /** Bytes of the folder, as the base has them. */
    long folderBytes() {
        return base == null ? 0 : base.size().bytes();
    }

    /** The totals where the recent part begins. */
    ArchiveTotals start() {
        return base == null ? new ArchiveTotals() : base.totals();
    }

    Summary with(Parts next) {
        return new Summary(next, end, base, mayReachThrough, ordinalBeforeLoss);
    }

    Summary with(Base next) {
        return new Summary(parts, end, next, mayReachThrough, ordinalBeforeLoss);
    }

    Summary with(End next) {
        return new Summary(parts, next, base, mayReachThrough, ordinalBeforeLoss);
    }

    /** True if this archive has events or ordinals beyond the given totals. */
    boolean isBeyond(ArchiveTotals totals) {
        return totals.last.isBefore(end.last) || totals.lastOrdinal(0) < end.count.lastOrdinal();
    }

    /**
     * The summary after the newest excerpts turned out to be unreadable. The end goes back to the readable part. The
     * old end is remembered in {@link #mayReachThrough} and {@link #ordinalBeforeLoss}, so that the fold can search the
     * live log for the lost events, and no ordinal is assigned twice.
     *
     * @param left the totals of everything that can still be read
     */
    Summary cutTo(ArchiveTotals left) {
        // First argument: if nothing is left, withBody(0, 0, parts) drops the body and all pieces.
        // Third argument: the folder may have lost events too, so that the readable events end below the base. The base
        // is then lowered to their end, because it must not lie beyond the archive's end.
        return new Summary(
                left.lastOrdinal(0) == 0 ? parts.withBody(0, 0, parts) : parts,
                end.with(left),
                base != null && left.lastOrdinal(0) < base.count().lastOrdinal() ? Base.at(left, base.size()) : base,
                Position.max(end.last, mayReachThrough),
                Math.max(end.count.lastOrdinal(), ordinalBeforeLoss));
    }

    /**
     * Returns this summary with the suspicion that events after the last one are lost, up to {@code through}. That
     * happens, for example, when an entry of an unknown stream is unreadable. A finished stream is unchanged, because
     * nothing follows a finish.
     */
    Summary withSuspectedLoss(Position through) {
        // The position must lie after the last event, even if `through` doesn't. Otherwise isCertain() wouldn't notice
        // the suspicion.
        Position reachThrough = Position.max(Position.max(through, end.last.next()), mayReachThrough);
        return end.finish != null ? this : new Summary(parts, end, base, reachThrough, ordinalBeforeLoss);
    }

    /**
     * True if no loss after the last event is known or suspected. A folder has no field for such a loss, so a stream's
     * events are normally moved to its folder only while this is true.
     */
    boolean isCertain() {
        return ordinalBeforeLoss == 0 && !mayReachThrough.isAfter(end.last);
    }

    /**
     * The summary after a fold. Its parts are unchanged, because the number of the fold's entry isn't known yet.
     *
     * @param totals the archive's totals including the fold
     * @param began the fold's first event; {@link Position#ZERO} if it had none
     * @param beganCycle cycle of the fold's first excerpt
     * @param lostThrough end of the losses that the fold has archived; {@link Position#ZERO} if there were none
     * @param finished the reason of the finish, if the fold's last event is one; otherwise null
     */
    Summary folded(
            ArchiveTotals totals, Position began, int beganCycle, Position lostThrough, @Nullable String finished) {
        // A fold may end with a loss, without an event after it. The excerpt that records this loss could be damaged
        // later, so mayReachThrough keeps the loss's end too. The last two arguments below reset mayReachThrough and
        // ordinalBeforeLoss, each as soon as the archive has reached it.
        Position reachThrough = Position.max(mayReachThrough, lostThrough);
        return new Summary(
                parts,
                End.of(
                        end.folds + 1,
                        end.firstCycle == RollFiles.NONE ? beganCycle : end.firstCycle,
                        end.first.equals(Position.ZERO) ? began : end.first,
                        totals,
                        finished == null ? end.finish : finished),
                base,
                reachThrough.isAfter(totals.last) ? reachThrough : Position.ZERO,
                totals.lastOrdinal(0) >= ordinalBeforeLoss ? 0 : ordinalBeforeLoss);
    }

    /** Describes the stream for callers that don't open its archive, such as listings and retention. */
    YoungStreams.Young describe(StreamRecord record) {
        RollFiles files = RollFiles.of(record.fixed().roll());
        Base.Size folder = base == null ? Base.Size.NONE : base.size();
        // `oldest` is the cycle of the oldest roll file, which retention would remove first. If no events are in a
        // folder, it is the cycle of the file with which a folder would begin.
        int oldest = folder.earliest().equals(Position.ZERO) ? end.firstCycle : files.cycleOf(folder.earliest());
        return new YoungStreams.Young(
                record,
                Position.max(end.first, folder.earliest()),
                end.last,
                end.finish == null ? null : new Finish(end.last, end.finish),
                // True if events are lost, or may be.
                !isCertain() || end.count.lost() > 0,
                folder.bytes() + parts.bytes(),
                // The time at which the oldest file ends. MAX_VALUE if that file is also the newest, which is never
                // removed.
                oldest >= end.lastCycle(record) ? Long.MAX_VALUE : files.startMs(oldest + 1),
                // The same time for the oldest file on this disk. The tier may have older files.
                folder.earliestOnDisk().equals(Position.ZERO)
                        ? Long.MAX_VALUE
                        : files.startMs(files.cycleOf(folder.earliestOnDisk()) + 1));
    }

    byte[] encode() {
        BinaryFields to = ENCODERS.take().clear();
        to.number(parts.body).number(parts.bodyBytes).number(end.folds);
        // A cycle is -1 if there is none, and the stored numbers are unsigned, so add 1.
        to.number(end.firstCycle + 1L).number(end.lastCycle + 1L);
        to.position(end.first).position(end.last);
        to.number(end.count.lastOrdinal()).number(end.count.events());
        to.number(end.count.lost()).number(end.count.voided());
        to.number(hasProducers() ? 1 : 0).number(end.finish == null ? 0 : 1);
        if (end.finish != null) {
            to.text(end.finish);
        }
        to.position(mayReachThrough).number(ordinalBeforeLoss);
        // The second group of fields. It is left out if the stream doesn't need it, so that releases before format 8
        // can read the summary.
        if (base != null || parts.covered > 0 || parts.newestPiece > 0) {
            to.number(parts.covered).number(parts.newestPiece).number(parts.pieceBytes);
            to.position(end.producersFrom).position(end.producersThrough);
            to.number(base == null ? 0 : 1);
        }
        if (base != null) {
            base.write(to);
        }
        byte[] encoded = to.end();
        ENCODERS.giveBack(to);
        return encoded;
    }

    static Summary decode(byte[] encoded) {
        ByteBuffer from = ByteBuffer.wrap(encoded);
        long body = BinaryFields.number(from);
        int bodyBytes = (int) BinaryFields.number(from);
        int folds = (int) BinaryFields.number(from);
        int firstCycle = (int) BinaryFields.number(from) - 1;
        int lastCycle = (int) BinaryFields.number(from) - 1;
        Position first = BinaryFields.position(from);
        Position last = BinaryFields.position(from);
        long lastOrdinal = BinaryFields.number(from);
        long events = BinaryFields.number(from);
        long lost = BinaryFields.number(from);
        long voided = BinaryFields.number(from);
        boolean hasProducers = BinaryFields.number(from) == 1;
        String finish = BinaryFields.number(from) == 1 ? BinaryFields.text(from) : null;
        Position mayReachThrough = BinaryFields.position(from);
        long ordinalBeforeLoss = BinaryFields.number(from);

        boolean hasSecondGroup = from.hasRemaining();
        Parts parts = hasSecondGroup
                ? new Parts(body, bodyBytes, BinaryFields.number(from), BinaryFields.number(from), (int)
                        BinaryFields.number(from))
                : new Parts(body, bodyBytes, 0, 0, 0);
        // Without the second group, only a flag says whether the stream has producers. Their requests must then be read
        // from the whole archive, from its first event to its last.
        Position producersFrom = hasSecondGroup ? BinaryFields.position(from) : hasProducers ? first : Position.ZERO;
        Position producersThrough = hasSecondGroup ? BinaryFields.position(from) : hasProducers ? last : Position.ZERO;
        Base base = hasSecondGroup && BinaryFields.number(from) == 1 ? Base.read(from) : null;
        // `uncounted` is the number of ordinals from an old format without counts. Only a folder can have those, so the
        // number is stored in the base alone.
        StripeCount count =
                new StripeCount(lastOrdinal, base == null ? 0 : base.count().uncounted(), events, lost, voided);
        return new Summary(
                parts,
                new End(folds, firstCycle, lastCycle, first, last, count, producersFrom, producersThrough, finish),
                base,
                mayReachThrough,
                ordinalBeforeLoss);
    }

    /** The bytes of the body in an encoded summary. */
    static long bodyBytesOf(byte[] encoded) {
        ByteBuffer from = ByteBuffer.wrap(encoded);
        // Skip the first field, the body's entry number.
        long unusedBody = BinaryFields.number(from);
        return BinaryFields.number(from);
    }
}
