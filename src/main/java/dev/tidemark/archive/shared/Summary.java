package dev.tidemark.archive.shared;

import dev.tidemark.archive.StripeCount;
import dev.tidemark.archive.format.ArchiveTotals;
import dev.tidemark.archive.format.RollFiles;
import dev.tidemark.catalog.StreamRecord;
import dev.tidemark.catalog.YoungStreams;
import dev.tidemark.event.Finish;
import dev.tidemark.event.id.Position;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * The figures of a young stream's archive. Stored as {@link Fields} in this order; a text that may be missing has a 0 or 1 before it.
 *
 * @param body number of the entry that has the archive's excerpts; 0 if there are none
 * @param folds number of folds that have written them
 * @param firstCycle roll file that a folder would have for the first excerpt
 * @param lastCycle the same for the last one
 * @param finish reason of the finish; null unless the last event is one
 * @param provenThrough events up to here existed, or may have; beyond {@code last} only after a loss
 * @param provenOrdinal the same for ordinals; 0 unless some aren't accounted for
 */
record Summary(
        long body,
        int bytes,
        int folds,
        int firstCycle,
        int lastCycle,
        Position first,
        Position last,
        StripeCount count,
        boolean hasProducers,
        @Nullable String finish,
        Position provenThrough,
        long provenOrdinal) {

    static final Summary EMPTY = without(Position.ZERO, 0);

    private static Summary without(Position provenThrough, long provenOrdinal) {
        return new Summary(
                0,
                0,
                0,
                RollFiles.NONE,
                RollFiles.NONE,
                Position.ZERO,
                Position.ZERO,
                StripeCount.NONE,
                false,
                null,
                provenThrough,
                provenOrdinal);
    }

    /** The same archive, with its excerpts in another entry. */
    Summary in(long entry) {
        return new Summary(
                entry,
                bytes,
                folds,
                firstCycle,
                lastCycle,
                first,
                last,
                count,
                hasProducers,
                finish,
                provenThrough,
                provenOrdinal);
    }

    /** The archive after its excerpts are lost. */
    Summary lost() {
        return without(Position.max(last, provenThrough), Math.max(count.lastOrdinal(), provenOrdinal));
    }

    /** The same archive, if more events up to a position may be lost. Nothing follows a finish. */
    Summary doubted(Position through) {
        return finish != null
                ? this
                : new Summary(
                        body,
                        bytes,
                        folds,
                        firstCycle,
                        lastCycle,
                        first,
                        last,
                        count,
                        hasProducers,
                        null,
                        Position.max(Position.max(through, last.next()), provenThrough),
                        provenOrdinal);
    }

    /** True unless events may be lost behind the last one. A folder couldn't tell that. */
    boolean isCertain() {
        return provenOrdinal == 0 && !provenThrough.isAfter(last);
    }

    /**
     * The archive after a fold.
     *
     * @param began the first event of that fold; {@link Position#ZERO} if it had none
     * @param beganCycle cycle of its first excerpt
     * @param lostThrough end of the losses that it has recorded; {@link Position#ZERO} if there were none
     */
    Summary folded(
            ArchiveTotals totals, Position began, int beganCycle, Position lostThrough, @Nullable String finished) {
        StripeCount counted = totals.stripes().getOrDefault(0, StripeCount.NONE);
        boolean accounted = counted.lastOrdinal() >= provenOrdinal;
        // The bound of a loss outlasts damage of the excerpt that records it.
        Position proven = Position.max(provenThrough, lostThrough);
        return new Summary(
                body,
                (int) totals.end,
                folds + 1,
                bytes == 0 ? beganCycle : firstCycle,
                totals.cycle,
                first.equals(Position.ZERO) ? began : first,
                totals.last,
                counted,
                !totals.producers.through().equals(Position.ZERO),
                finished == null ? finish : finished,
                proven.isAfter(totals.last) ? proven : Position.ZERO,
                accounted ? 0 : provenOrdinal);
    }

    /** The stream with this archive, as others see it without an opening. */
    YoungStreams.Young of(StreamRecord record) {
        return new YoungStreams.Young(
                record,
                last,
                finish == null ? null : new Finish(last, finish),
                !isCertain() || count.lost() > 0,
                bytes,
                firstCycle == lastCycle
                        ? Long.MAX_VALUE
                        : RollFiles.of(record.fixed().roll()).startMs(firstCycle + 1));
    }

    byte[] encode() {
        Fields to = new Fields().number(body).number(bytes).number(folds);
        to.number(firstCycle + 1L).number(lastCycle + 1L).position(first).position(last);
        to.number(count.lastOrdinal())
                .number(count.events())
                .number(count.lost())
                .number(count.voided());
        to.number(hasProducers ? 1 : 0).number(finish == null ? 0 : 1);
        if (finish != null) {
            to.text(finish);
        }
        return to.position(provenThrough).number(provenOrdinal).end();
    }

    static Summary decode(byte[] encoded) {
        ByteBuffer from = ByteBuffer.wrap(encoded);
        return new Summary(
                Fields.number(from),
                (int) Fields.number(from),
                (int) Fields.number(from),
                (int) Fields.number(from) - 1,
                (int) Fields.number(from) - 1,
                Fields.position(from),
                Fields.position(from),
                new StripeCount(Fields.number(from), 0, Fields.number(from), Fields.number(from), Fields.number(from)),
                Fields.number(from) == 1,
                Fields.number(from) == 1 ? Fields.text(from) : null,
                Fields.position(from),
                Fields.number(from));
    }

    /** The {@link #bytes} of an encoded summary. */
    static long bytesOf(byte[] encoded) {
        ByteBuffer from = ByteBuffer.wrap(encoded);
        long unusedBody = Fields.number(from);
        return Fields.number(from);
    }
}
