package dev.tidemark.archive.store;

import dev.tidemark.archive.format.Excerpt;
import dev.tidemark.archive.queue.ExcerptAddress;
import dev.tidemark.archive.queue.ExcerptReader;
import dev.tidemark.archive.queue.ExcerptReader.Found;
import dev.tidemark.block.Block;
import dev.tidemark.block.BlockRows;
import dev.tidemark.event.id.Position;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.function.ObjLongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * A fast path that reads only payloads, without rendering each event as JSON. It handles only intact events within one
 * file. The caller needs a {@link ForwardRead} for damage, losses, and the step to the next file. The calls block.
 *
 * <p>A {@link ReaderLease} is one reader's access to the archive's files.
 */
public final class PayloadRead {
    /** The payload of an event. Its bytes must not be modified. */
    public record Payload(Position id, ByteBuffer bytes) {}

    /** Greatest distance between two ids that {@link #scan} crosses by reading. */
    private static final int SCANNED_MAX = 512;

    private PayloadRead() {}

    /**
     * Reads the events that directly follow {@code after}, up to {@code through}. The result may be empty even if such
     * events exist. The last block may exceed the limits.
     */
    public static List<Payload> of(ReaderLease lease, Position after, Position through, int eventsMax, int bytesMax) {
        List<Payload> read = new ArrayList<>();
        Position limit = Position.min(through, lease.view().readableThrough());
        if (!limit.isAfter(after)) {
            return read;
        }
        ExcerptAddress start = new ArchiveSearch(lease).startAfter(after);
        ExcerptReader reader = lease.reader();
        Position seen = after;
        long bytes = 0;
        long index = start.index();
        while (read.size() < eventsMax
                && bytes < bytesMax
                && seen.isBefore(limit)
                && reader.read(start.cycle(), index) == Found.EXCERPT) {
            Excerpt excerpt = reader.excerpt();
            boolean isNew = excerpt.compareKey(seen) > 0;
            // Stop at events that reach beyond the limit. Of the other excerpts, only a waypoint may be passed, and
            // only if its key is no later than the last event seen; a later key means that events are missing.
            if (excerpt.hasEvents() ? excerpt.compareKey(limit) > 0 : isNew || !excerpt.isWaypoint()) {
                break;
            }
            index++;
            if (isNew) {
                bytes += add(excerpt, seen, read);
                seen = excerpt.key();
                lease.marks().readThrough(seen, new ExcerptAddress(start.cycle(), index));
            }
        }
        return read;
    }

    /**
     * Reads the excerpt that contains an id. The result is valid until the lease's next read. It may lack that id, or
     * be null, even if the archive has the event.
     */
    public static @Nullable Excerpt around(ReaderLease lease, Position id) {
        ExcerptAddress address = new ArchiveSearch(lease).firstAbove(id.previous(), true);
        ExcerptReader reader = lease.reader();
        boolean isFound = address.index() < lease.count(lease.fileOf(address.cycle()))
                && reader.read(address.cycle(), address.index()) == Found.EXCERPT
                && reader.excerpt().hasEvents();
        return isFound ? reader.excerpt() : null;
    }

    /**
     * Reads many events in one pass over a file, and inflates only their blocks. Ends early at damage, at the file's end,
     * or before an event that a search finds faster.
     *
     * @param risingMs the events' ids, whose sequences are 0
     * @param to gets each payload that is found, which is valid only during the call, and the time of its id
     * @return the index of the first id that wasn't found
     */
    public static int scan(ReaderLease lease, long[] risingMs, int from, ObjLongConsumer<ByteBuffer> to) {
        ExcerptAddress start = new ArchiveSearch(lease).firstAbove(new Position(risingMs[from], 0).previous(), true);
        ExcerptReader reader = lease.reader();
        long count = lease.count(lease.fileOf(start.cycle()));
        Scan scan = new Scan(risingMs, from, to);
        for (long index = start.index(); index < count && reader.read(start.cycle(), index) == Found.EXCERPT; index++) {
            Excerpt excerpt = reader.excerpt();
            long lastMs = excerpt.key().ms();
            if (excerpt.hasEvents() && lastMs >= risingMs[scan.next]) {
                scan.take(excerpt);
            }
            int next = scan.next;
            if (next == risingMs.length || risingMs[next] <= lastMs || risingMs[next] > lastMs + SCANNED_MAX) {
                break;
            }
        }
        return scan.next;
    }

    /** Picks the wanted events from the excerpts that it gets. */
    private static final class Scan {
        private final long[] risingMs;
        private final ObjLongConsumer<ByteBuffer> to;
        private int next;

        Scan(long[] risingMs, int next, ObjLongConsumer<ByteBuffer> to) {
            this.risingMs = risingMs;
            this.next = next;
            this.to = to;
        }

        void take(Excerpt excerpt) {
            Block block = excerpt.lentBlock();
            if (block != null) {
                Excerpt.inflate(block, this::take);
            } else if (excerpt.key().ms() == risingMs[next]) {
                to.accept(ByteBuffer.wrap(excerpt.payload()), risingMs[next++]);
            }
        }

        private void take(BlockRows rows) {
            for (int i = 0; i < rows.count() && next < risingMs.length; i++) {
                if (rows.ms(i) == risingMs[next]) {
                    to.accept(rows.payload(i), risingMs[next++]);
                }
            }
        }
    }

    /** All payloads of an excerpt that has events. */
    public static List<Payload> of(Excerpt excerpt) {
        List<Payload> read = new ArrayList<>();
        int unused = add(excerpt, Position.ZERO, read);
        return read;
    }

    /** Adds an excerpt's events above a position to the list, and returns their approximate size in bytes. */
    private static int add(Excerpt excerpt, Position after, List<Payload> to) {
        Block block = excerpt.block();
        if (block == null) {
            to.add(new Payload(excerpt.key(), ByteBuffer.wrap(excerpt.payload())));
            return excerpt.length();
        }
        BlockRows rows = Excerpt.inflate(block);
        for (int i = rows.firstAfter(after); i < rows.count(); i++) {
            to.add(new Payload(rows.id(i), rows.payload(i)));
        }
        return block.inflatedBytes();
    }
}
