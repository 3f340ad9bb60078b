package dev.tidemark.read;

import dev.tidemark.archive.ArchiveCopy;
import dev.tidemark.event.Erasure;
import dev.tidemark.event.StoredFormat;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.Problem;
import dev.tidemark.read.merge.StreamSource;
import dev.tidemark.tier.FormatMark;
import dev.tidemark.tier.SegmentPacker;
import io.vertx.core.Future;
import java.io.IOException;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Copies a stream's archived events after a position as one segment, for the backup command, which is the <i>client</i>
 * here. The caller pulls the segment's bytes with {@link #next}, and a worker reads each portion on demand. This class
 * calls such a portion a <i>piece</i>; it has nothing to do with the pieces of the shared queue.
 *
 * <p>Usually the segment is packed from the local archive's files. If the first wanted event has left the local disk,
 * the bytes come from the tier's segment instead. The client may be of an older version, so the copy is made in a
 * stored format that the client can read ({@link #inFormat}).
 */
public final class StreamCopy {
    private final StreamSource source;
    private final ArchiveCopy copy;
    private final Position after;
    private int format = 1;
    /** The source of the next pieces; null before the first piece. */
    private @Nullable Supplier<byte[]> pieces;

    private StreamCopy(StreamSource source, Position after) {
        this.source = source;
        this.after = after;
        copy = source.archive().copy(after);
    }

    static Future<StreamCopy> begin(StreamSource source, Position after) {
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
            return new StreamCopy(source, after);
        });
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

    /**
     * Sets the newest {@link StoredFormat} that the client can read. Call this before the first piece. The default is
     * 1.
     */
    public StreamCopy inFormat(int newest) {
        format = newest;
        return this;
    }

    /** Chooses the source of the bytes, the tier or the local disk, and returns the first piece. */
    private byte[] first() throws IOException {
        boolean isJournal = source.stream().name().isJournal();
        // The stream's record shows which stored format its data needs. Refuse a client that is too old for that
        // format. No client is refused for a format up to PIECES (8), or up to GROUPS (4) if the stream is a journal.
        int needed = FormatMark.neededFor(copy.record());
        if (needed > Math.max(format, isJournal ? StoredFormat.GROUPS : StoredFormat.PIECES)) {
            // Such a client wouldn't mark the backup with the format, so an older server would misread the events.
            throw new Problem(
                    Problem.Kind.CONFLICT,
                    (isJournal ? "the groups of this stream have" : "this stream has") + " format " + needed
                            + ", and this backup command reads formats up to " + format
                            + "; use the command of the server's version");
        }
        Erasure erasure = source.stream().erasure();
        // Erased payloads may still be in the files. Copy these events as blanks.
        copy.blank(erasure);
        // A client older than the format BLOCKS can't read compressed blocks, so it gets single events.
        if (format < StoredFormat.BLOCKS) {
            copy.withoutBlocks();
        }
        Supplier<byte[]> copied = ofTier(erasure);
        if (copied == null) {
            SegmentPacker local = new SegmentPacker(copy);
            byte[] piece = local.next();
            // Check the tier again. The local file may have been pruned between the first check and the read, and the
            // piece would then lack its events.
            copied = ofTier(erasure);
            if (copied == null) {
                pieces = local::next;
                return piece;
            }
        }
        pieces = copied;
        return copied.get();
    }

    /** Returns the pieces of the tier's segment, or null if the local disk has the next event. */
    private @Nullable Supplier<byte[]> ofTier(Erasure erasure) {
        return format < StoredFormat.BLOCKS
                ? source.archive().copiedPlainSegment(after)
                : source.archive().copiedBlankedSegment(after, erasure);
    }
}
