package dev.tidemark.archive.shared;

import dev.tidemark.archive.StripeCount;
import dev.tidemark.archive.format.ArchiveTotals;
import dev.tidemark.archive.format.RollFiles;
import dev.tidemark.archive.format.RollRule;
import dev.tidemark.catalog.StreamRecord;
import dev.tidemark.catalog.YoungStreams;
import dev.tidemark.event.Finish;
import dev.tidemark.event.id.Position;
import java.nio.ByteBuffer;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The totals of a young stream's archive, and the entries that hold its recent part. Stored as {@link BinaryFields}, where an
 * optional field follows a 0 or 1. The second line belongs to format 8, and is present only if the stream has had a
 * piece or has a base.
 *
 * <pre>
 *   body | its bytes | folds | first cycle + 1 | last cycle + 1 | first | last | count | has producers | finish | verified through | verified ordinal
 *   covered | newest piece | bytes of pieces | producers from | producers through | base
 * </pre>
 *
 * <p>A <i>cycle</i> is the number of a roll file's day or hour. The <i>parts</i> are the stream's body and its pieces.
 *
 * @param base null if the stream has no folder
 * @param verifiedThrough events up to here existed, or may have; lies beyond the last event only after a loss
 * @param verifiedOrdinal the highest ordinal that was archived before a loss; 0 once all are accounted for
 */
record Summary(Parts parts, End end, @Nullable Base base, Position verifiedThrough, long verifiedOrdinal) {
    static final Summary EMPTY = new Summary(Parts.NONE, End.NONE, null, Position.ZERO, 0);

    /**
     * The entries of the recent part. {@link RowState} lists the pieces.
     *
     * @param body number of the entry with the oldest excerpts; 0 if there is none
     * @param covered pieces up to this entry are outdated
     * @param newestPiece 0 if there is none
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
         * The parts after a new body.
         *
         * @param joined the earlier state of these parts that the body replaces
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
     * The end of the whole archive.
     *
     * @param folds number of folds since the stream entered the queue
     * @param firstCycle the roll file in which a folder would store the first excerpt
     * @param lastCycle the roll file in which a folder would store the last excerpt
     * @param producersFrom with {@code producersThrough}, the {@link ProducerBounds}
     * @param finish reason of the finish; null unless the last event is one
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

        /** This end with other totals. The finish is kept only if the last event is unchanged. */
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

        /** The cycle of the last excerpt's day or hour. {@link #lastCycle} is earlier if it names a long file. */
        int lastCycle(StreamRecord record) {
            return RollRule.of(RollFiles.of(record.fixed().roll()), record.id().generation())
                    .lastCycleOf(lastCycle, last);
        }

        ArchiveTotals totals() {
            ArchiveTotals totals = ArchiveTotals.of(last, Map.of(0, count));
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
        return new Summary(next, end, base, verifiedThrough, verifiedOrdinal);
    }

    Summary with(Base next) {
        return new Summary(parts, end, next, verifiedThrough, verifiedOrdinal);
    }

    Summary with(End next) {
        return new Summary(parts, next, base, verifiedThrough, verifiedOrdinal);
    }

    /** True if this archive has events or ordinals beyond the given totals. */
    boolean isBeyond(ArchiveTotals totals) {
        return totals.last.isBefore(end.last) || totals.lastOrdinal(0) < end.count.lastOrdinal();
    }

    /** The archive after the excerpts beyond some totals are lost. */
    Summary cutTo(ArchiveTotals left) {
        return new Summary(
                left.lastOrdinal(0) == 0 ? parts.withBody(0, 0, parts) : parts,
                end.with(left),
                base != null && left.lastOrdinal(0) < base.count().lastOrdinal() ? Base.at(left, base.size()) : base,
                Position.max(end.last, verifiedThrough),
                Math.max(end.count.lastOrdinal(), verifiedOrdinal));
    }

    /**
     * Returns this summary with a possible loss of later events, up to a position. A finished stream is unchanged,
     * because nothing follows a finish.
     */
    Summary doubted(Position through) {
        Position verified = Position.max(Position.max(through, end.last.next()), verifiedThrough);
        return end.finish != null ? this : new Summary(parts, end, base, verified, verifiedOrdinal);
    }

    /** True unless events after the last one may be lost. A folder has no way to record such a suspicion. */
    boolean isCertain() {
        return verifiedOrdinal == 0 && !verifiedThrough.isAfter(end.last);
    }

    /**
     * The summary after a fold. Its parts are unchanged.
     *
     * @param began the first event of that fold; {@link Position#ZERO} if it had none
     * @param beganCycle cycle of its first excerpt
     * @param lostThrough end of the losses that it has recorded; {@link Position#ZERO} if there were none
     */
    Summary folded(
            ArchiveTotals totals, Position began, int beganCycle, Position lostThrough, @Nullable String finished) {
        // Keep the end of a loss in the summary, in case the excerpt that records it is damaged later.
        Position verified = Position.max(verifiedThrough, lostThrough);
        return new Summary(
                parts,
                End.of(
                        end.folds + 1,
                        end.firstCycle == RollFiles.NONE ? beganCycle : end.firstCycle,
                        end.first.equals(Position.ZERO) ? began : end.first,
                        totals,
                        finished == null ? end.finish : finished),
                base,
                verified.isAfter(totals.last) ? verified : Position.ZERO,
                totals.lastOrdinal(0) >= verifiedOrdinal ? 0 : verifiedOrdinal);
    }

    /** Describes the stream for callers that don't open its archive. */
    YoungStreams.Young of(StreamRecord record) {
        RollFiles files = RollFiles.of(record.fixed().roll());
        Base.Size folder = base == null ? Base.Size.NONE : base.size();
        int oldest = folder.earliest().equals(Position.ZERO) ? end.firstCycle : files.cycleOf(folder.earliest());
        return new YoungStreams.Young(
                record,
                Position.max(end.first, folder.earliest()),
                end.last,
                end.finish == null ? null : new Finish(end.last, end.finish),
                !isCertain() || end.count.lost() > 0,
                folder.bytes() + parts.bytes(),
                oldest >= end.lastCycle(record) ? Long.MAX_VALUE : files.startMs(oldest + 1),
                folder.earliestOnDisk().equals(Position.ZERO)
                        ? Long.MAX_VALUE
                        : files.startMs(files.cycleOf(folder.earliestOnDisk()) + 1));
    }

    byte[] encode() {
        BinaryFields to =
                new BinaryFields().number(parts.body).number(parts.bodyBytes).number(end.folds);
        to.number(end.firstCycle + 1L).number(end.lastCycle + 1L);
        to.position(end.first).position(end.last);
        to.number(end.count.lastOrdinal()).number(end.count.events());
        to.number(end.count.lost()).number(end.count.voided());
        to.number(hasProducers() ? 1 : 0).number(end.finish == null ? 0 : 1);
        if (end.finish != null) {
            to.text(end.finish);
        }
        to.position(verifiedThrough).number(verifiedOrdinal);
        if (base != null || parts.covered > 0 || parts.newestPiece > 0) {
            to.number(parts.covered).number(parts.newestPiece).number(parts.pieceBytes);
            to.position(end.producersFrom).position(end.producersThrough);
            to.number(base == null ? 0 : 1);
        }
        if (base != null) {
            base.write(to);
        }
        return to.end();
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
        Position verifiedThrough = BinaryFields.position(from);
        long verifiedOrdinal = BinaryFields.number(from);

        boolean hasSecondLine = from.hasRemaining();
        Parts parts = hasSecondLine
                ? new Parts(body, bodyBytes, BinaryFields.number(from), BinaryFields.number(from), (int)
                        BinaryFields.number(from))
                : new Parts(body, bodyBytes, 0, 0, 0);
        Position producersFrom = hasSecondLine ? BinaryFields.position(from) : hasProducers ? first : Position.ZERO;
        Position producersThrough = hasSecondLine ? BinaryFields.position(from) : hasProducers ? last : Position.ZERO;
        Base base = hasSecondLine && BinaryFields.number(from) == 1 ? Base.read(from) : null;
        StripeCount count =
                new StripeCount(lastOrdinal, base == null ? 0 : base.count().uncounted(), events, lost, voided);
        return new Summary(
                parts,
                new End(folds, firstCycle, lastCycle, first, last, count, producersFrom, producersThrough, finish),
                base,
                verifiedThrough,
                verifiedOrdinal);
    }

    /** The bytes of the body in an encoded summary. */
    static long bodyBytesOf(byte[] encoded) {
        ByteBuffer from = ByteBuffer.wrap(encoded);
        // Skip the first field, the body's entry number.
        long unusedBody = BinaryFields.number(from);
        return BinaryFields.number(from);
    }
}
