package dev.tidemark.archive.store;

import dev.tidemark.archive.ArchivePage;
import dev.tidemark.archive.ArchiveReader;
import dev.tidemark.archive.format.Excerpt;
import dev.tidemark.archive.format.RollFileHeader;
import dev.tidemark.archive.queue.ExcerptAddress;
import dev.tidemark.archive.queue.ExcerptReader;
import dev.tidemark.archive.queue.ExcerptReader.Found;
import dev.tidemark.event.chunk.Chunk;
import dev.tidemark.event.chunk.ChunkBuilder;
import dev.tidemark.event.filter.Sieve;
import dev.tidemark.event.id.Gap;
import dev.tidemark.event.id.Generation;
import dev.tidemark.event.id.Position;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Reads one page of events from an archive, forward or in reverse. One thread.
 *
 * <p>The {@link ReaderLease} is this read's access to the files. A file is known by its index in the lease's list, or
 * by its <i>cycle</i>, the number of its day or hour. A {@link Sieve} is a search's filter.
 */
final class ArchiveRead {
    private static final int EVENTS_AT_FIRST = 1_024;
    private static final int SLAB_AT_FIRST = 64 << 10;

    private final ReaderLease lease;
    private final Generation generation;
    private final int stripe;

    /** The number of events for which a page's buffers are first allocated. */
    private int eventsAtFirst = EVENTS_AT_FIRST;

    /** The initial size in bytes of a page's <i>slab</i>, the one array that holds the JSON of all its events. */
    private int slabAtFirst = SLAB_AT_FIRST;

    /** @param stripe stripe of the page's chunk; -1 if the stream has several */
    ArchiveRead(ReaderLease lease, Generation generation, int stripe) {
        this.lease = lease;
        this.generation = generation;
        this.stripe = stripe;
    }

    private static ArchivePage empty(Generation generation, int stripe) {
        return new ArchivePage(new ChunkBuilder(generation, stripe).view(), List.of(), false);
    }

    /**
     * The page of an archive without files. It is empty if nothing was archived yet. If events up to {@code limit} were
     * archived, their files have vanished, and the page reports a gap.
     */
    static ArchivePage withoutFiles(Generation generation, int stripe, Position after, Position limit) {
        ArchivePage empty = empty(generation, stripe);
        return limit.isAfter(after)
                ? new ArchivePage(empty.events(), List.of(new Gap(after, limit, Gap.Reason.DAMAGED)), false)
                : empty;
    }

    /** Reads the oldest events with {@code after < id <= through}, within the limits of a page. */
    ArchivePage forward(Position after, Position through, int eventsMax, int bytesMax, @Nullable Sieve sieve) {
        Position limit = Position.min(through, lease.view().readableThrough());
        if (!limit.isAfter(after)) {
            return empty(generation, stripe);
        }
        // Size the buffers for a full page, unless a filter may drop most events.
        ChunkBuilder events = sieve != null
                ? new ChunkBuilder(generation, stripe)
                : new ChunkBuilder(
                        generation,
                        stripe,
                        Math.max(1, Math.min(eventsMax, eventsAtFirst)),
                        Math.max(1, Math.min(bytesMax, slabAtFirst)));
        ForwardPage page = new ForwardPage(events, after, limit, eventsMax, bytesMax, lease::loss, sieve);
        return new ForwardRead(lease, page, after).page();
    }

    /**
     * Reads in reverse, see {@link ArchiveReader#readReverse}: searches backwards for the oldest event of the page, then reads the page
     * forward.
     */
    ArchivePage reverse(Position before, Position from, int eventsMax, int bytesMax, @Nullable Sieve sieve) {
        Position end = Position.min(before, lease.view().readableThrough().next());
        if (!end.isAfter(from)) {
            return empty(generation, stripe);
        }
        return PageStart.page(
                end, from, eventsMax, bytesMax, sieve, start -> search(start, end), (start, events, bytes) -> {
                    // The search has counted the page's events and bytes, so the forward read can size its buffers.
                    eventsAtFirst = start.events;
                    slabAtFirst = (int) Math.min(SLAB_AT_FIRST, start.bytes + start.bytes / 4);
                    return forward(start.first().previous(), end.previous(), events, bytes, sieve);
                });
    }

    /**
     * Widens each damaged range up to the readable events on both sides, because a page reports only its own share of a
     * hole. Omits ranges before the newest file, because only that file is repaired.
     */
    List<Gap> widened(List<Gap> damaged) {
        Position fileStart = lease.lastBefore(lease.files() - 1);
        List<Gap> widened = new ArrayList<>();
        for (Gap gap : damaged) {
            if (fileStart != null && gap.to().isAfter(fileStart)) {
                Chunk before =
                        reverse(gap.from().next(), Position.ZERO, 1, 1, null).events();
                Chunk following = forward(gap.to(), Position.MAX, 1, 1, null).events();
                widened.add(new Gap(
                        before.count() == 0 ? Position.ZERO : before.last(),
                        following.count() == 0
                                ? lease.view().readableThrough()
                                : following.first().previous(),
                        gap.reason()));
            }
        }
        return widened.stream().distinct().toList();
    }

    /**
     * Searches backwards, file by file, for the oldest event of a page. Excerpts can only be read forward, from an
     * entry of the file's index. So the search goes back in groups that begin at such entries, and reads each group
     * forward. {@code start} collects the groups until the page is full.
     */
    private void search(PageStart start, Position before) {
        ExcerptReader reader = lease.reader();
        ExcerptAddress following = new ArchiveSearch(lease).firstAbove(before.previous());
        long count = lease.count(lease.fileOf(following.cycle()));
        // `following` is the first excerpt beyond the range. But the search sorts a block by its last id, so the next
        // block may still begin inside the range. The first group must then include that block. `high` is the number
        // after the group's last excerpt.
        boolean straddles = reader.find(following.cycle(), following.index(), count, Excerpt::hasEvents)
                && reader.excerpt().firstKey().isBefore(before);
        long high = straddles ? reader.number() + 1 : following.index();
        // The first group is small. After that, a group has 256 excerpts, or 16 if the previous group had blocks, which
        // hold many events each.
        int group = RollFileHeader.SPACING_OF_BLOCKS;
        for (int file = lease.fileOf(following.cycle()); file >= 0; file--) {
            for (long low; high > 0; high = low) {
                low = (high - 1) / group * group;
                group = RollFileHeader.SPACING;
                for (long i = low; i >= 0 && i < high; ) {
                    Found found = reader.read(lease.cycle(file), i);
                    if (found == Found.EXCERPT) {
                        start.add(reader.excerpt());
                        group = reader.excerpt().block() == null ? group : RollFileHeader.SPACING_OF_BLOCKS;
                    } else {
                        start.addHole();
                    }
                    i = found == Found.NOTHING ? reader.jump(lease.cycle(file), i, high) : i + 1;
                }
                if (start.takeGroup()) {
                    return;
                }
            }
            if (file > 0) {
                high = lease.count(file - 1);
            }
        }
    }
}
