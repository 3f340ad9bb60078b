package dev.tidemark.read;

import dev.tidemark.archive.ArchiveCopy;
import dev.tidemark.event.Erasure;
import dev.tidemark.event.id.Generation;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.Problem;
import dev.tidemark.read.merge.StreamSource;
import dev.tidemark.tier.SegmentPacker;
import io.vertx.core.Future;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Copies a stream's archived events after a position as one segment, for the backup command.
 * The caller pulls the segment's bytes with {@link #next}, and a worker reads each portion on demand. This class
 * calls such a portion a <i>piece</i>; it has nothing to do with the pieces of the shared queue.
 *
 * <p>Usually the segment is packed from the local archive's files. If the first wanted event has left the local disk,
 * the bytes come from the tier's segment instead.
 */
public final class StreamCopy {
    private final StreamSource source;
    private final ArchiveCopy copy;
    private final Position after;
    private final @Nullable Position end;
    /** The source of the next pieces; null before the first piece. */
    private @Nullable Supplier<byte[]> pieces;

    private StreamCopy(StreamSource source, Position after, @Nullable Position end) {
        this.end = end;
        this.source = source;
        this.after = after;
        copy = source.archive().copy(after);
    }

    /** @param end see {@link #end} */
    static Future<StreamCopy> begin(StreamSource source, Position after, @Nullable Position end) {
        if (after.equals(Position.ZERO)) {
            return Future.succeededFuture(new StreamCopy(source, after, end));
        }
        return source.onWorker(() -> {
            source.archive().open();
            Position watermark = source.archive().watermark();
            if (after.isAfter(watermark)) {
                throw new Problem(
                        Problem.Kind.POSITION_AHEAD,
                        "the archive of '" + source.stream().name() + "' ends at "
                                + (watermark.equals(Position.ZERO)
                                        ? "its beginning"
                                        : source.generation().idText(watermark))
                                + ", before the position that was asked for");
            }
            return new StreamCopy(source, after, end);
        });
    }

    public Generation generation() {
        return source.generation();
    }

    /** The stream's last event, if the archive had all its events when the copy began; otherwise null. */
    public @Nullable Position end() {
        return end;
    }

    /** The stream's record, a JSON object. */
    public Future<String> record() {
        return source.onWorker(copy::record);
    }

    /**
     * Reads the next bytes of the segment, or an empty array at its end. Don't call this before the last call has
     * completed.
     */
    public Future<byte[]> next() {
        return source.onWorker(() -> {
            source.requireLease();
            return pieces == null ? first() : pieces.get();
        });
    }

    /** Chooses the source of the bytes, the tier or the local disk, and returns the first piece. */
    private byte[] first() {
        source.archive().open();
        Erasure erasure = source.stream().erasure();
        // Erased payloads may still be in the files. Copy these events as blanks.
        copy.blank(erasure);
        Supplier<byte[]> copied = source.archive().copiedBlankedSegment(after, erasure);
        if (copied == null) {
            SegmentPacker local = new SegmentPacker(copy);
            byte[] piece = local.next();
            // Check the tier again. The local file may have been pruned between the first check and the read, and the
            // piece would then lack its events.
            copied = source.archive().copiedBlankedSegment(after, erasure);
            if (copied == null) {
                pieces = local::next;
                return piece;
            }
        }
        pieces = copied;
        return copied.get();
    }
}
