package dev.tidemark.archive.shared;

import dev.tidemark.archive.StripeCount;
import dev.tidemark.archive.format.ArchiveTotals;
import dev.tidemark.event.id.Position;
import java.nio.ByteBuffer;
import java.util.Map;

/**
 * The point at which a young stream's recent part begins. The folder has all events up to here. It may have more: after
 * events were moved there from the shared queue, the base rises only once the tier has the moved events too. Stored as
 * {@link BinaryFields} in this order.
 *
 * @param isDirect true if folds may have gone to the folder since, so that only the folder knows the stream's end
 * @param size the folder's size when the base was last written
 */
record Base(Position last, StripeCount count, boolean isDirect, Size size) {
    static final Base EMPTY = new Base(Position.ZERO, StripeCount.NONE, false, Size.NONE);

    /**
     * The facts that retention and metrics need of a folder that isn't open.
     *
     * @param earliest the oldest event, also in the tier
     * @param earliestOnDisk an event of the oldest file's last day or hour on this disk; {@link Position#ZERO} if no file can leave
     */
    record Size(long bytes, Position earliest, Position earliestOnDisk) {
        static final Size NONE = new Size(0, Position.ZERO, Position.ZERO);
    }

    static Base at(ArchiveTotals folder, Size size) {
        return new Base(folder.last, folder.of(0), false, size);
    }

    Base direct() {
        return new Base(last, count, true, size);
    }

    Base with(Size next) {
        return new Base(last, count, isDirect, next);
    }

    ArchiveTotals totals() {
        return ArchiveTotals.of(last, Map.of(0, count));
    }

    void write(BinaryFields to) {
        to.position(last).number(count.lastOrdinal()).number(count.uncounted());
        to.number(count.events()).number(count.lost()).number(count.voided());
        to.number(isDirect ? 1 : 0).number(size.bytes).position(size.earliest).position(size.earliestOnDisk);
    }

    static Base read(ByteBuffer from) {
        return new Base(
                BinaryFields.position(from),
                new StripeCount(
                        BinaryFields.number(from),
                        BinaryFields.number(from),
                        BinaryFields.number(from),
                        BinaryFields.number(from),
                        BinaryFields.number(from)),
                BinaryFields.number(from) == 1,
                new Size(BinaryFields.number(from), BinaryFields.position(from), BinaryFields.position(from)));
    }
}
