package dev.tidemark.archive;

import dev.tidemark.archive.format.Excerpt;
import dev.tidemark.archive.format.ExcerptCodec;
import dev.tidemark.archive.store.ForwardPage;
import dev.tidemark.archive.store.PageStart;
import dev.tidemark.event.chunk.ChunkBuilder;
import dev.tidemark.event.filter.Sieve;
import dev.tidemark.event.id.Gap;
import dev.tidemark.event.id.Generation;
import dev.tidemark.event.id.Position;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Reads pages from a copy of an archive, such as the tier's: the same events and gaps that the archive itself would
 * return. The calls block; one thread.
 *
 * <p>A <i>block</i> is here a block of a segment: a run of excerpts that is stored and read as one
 * ({@link CopiedBlocks}).
 */
public final class CopiedPages {
    private final CopiedBlocks blocks;
    private final Generation generation;
    private final int stripe;
    private final Position end;
    private final Excerpt excerpt = new Excerpt();
    /** Number of excerpts of the present block that were read. */
    private int count;

    /**
     * @param stripe stripe of the pages' chunks; -1 if the stream has several
     * @param end id of the last event in the copy
     */
    public CopiedPages(CopiedBlocks blocks, Generation generation, int stripe, Position end) {
        this.blocks = blocks;
        this.generation = generation;
        this.stripe = stripe;
        this.end = end;
    }

    /** Id of the last event in the copy. */
    public Position end() {
        return end;
    }

    /**
     * The beginning of a copy.
     *
     * @param after everything up to here was removed before
     * @param eventsBefore number of those events
     * @param earliest id of the first event; {@link Position#ZERO} if the first block has none
     */
    public record Start(Position after, long eventsBefore, Position earliest) {}

    /** Reads the beginning of a copy from its first block; null if that doesn't begin as a copy does. */
    public static @Nullable Start start(byte[] block) {
        Excerpt excerpt = new Excerpt();
        int at = load(excerpt, block, 0);
        if (at < 0 || !excerpt.isWaypoint()) {
            return null;
        }
        Position after = excerpt.key();
        long eventsBefore = excerpt.eventsBefore();
        while (at >= 0 && at < block.length && !excerpt.hasEvents()) {
            at = load(excerpt, block, at);
        }
        return new Start(after, eventsBefore, at >= 0 && excerpt.hasEvents() ? excerpt.firstKey() : Position.ZERO);
    }

    /** True if a block names another generation. Old waypoints name none. */
    public static boolean isForeign(byte[] block, Generation own) {
        Excerpt first = new Excerpt();
        return load(first, block, 0) >= 0
                && first.isWaypoint()
                && first.generation() != 0
                && first.generation() != own.number();
    }

    /** Loads the excerpt at an offset. Returns the offset after it, or -1 if there is no valid excerpt. */
    static int load(Excerpt excerpt, byte[] block, int at) {
        int left = block.length - at;
        int claimed = left < ExcerptCodec.HEAD_BYTES ? -1 : ExcerptCodec.intAt(block, at + ExcerptCodec.LENGTH_AT);
        if (claimed < ExcerptCodec.HEAD_BYTES || claimed > left) {
            return -1;
        }
        System.arraycopy(block, at, excerpt.room(claimed), 0, claimed);
        return excerpt.check(claimed) ? at + claimed : -1;
    }

    /**
     * Passes the excerpts from an offset on to {@code taker}, until that returns false. Returns false if the block is
     * damaged.
     */
    private boolean each(byte[] block, int from, Predicate<Excerpt> taker) {
        int at = from;
        count = 0;
        while (at < block.length) {
            at = load(excerpt, block, at);
            if (at < 0) {
                return false;
            }
            count++;
            if (!taker.test(excerpt)) {
                return true;
            }
        }
        return true;
    }

    /**
     * The offset in a block at which a read above {@code after} begins: just after the last event at or below that
     * position. The records that follow this event belong to the next event, so they are included.
     */
    private int offsetAfter(byte[] block, Position after) {
        int afterEvent = 0;
        int at = load(excerpt, block, 0);
        while (at >= 0 && excerpt.compareKey(after) <= 0) {
            afterEvent = excerpt.hasEvents() ? at : afterEvent;
            at = at < block.length ? load(excerpt, block, at) : -1;
        }
        // The loop has stopped at the first excerpt with a higher key. If that is a compressed block which begins at or
        // below `after`, start with that excerpt.
        return at >= 0 && !excerpt.firstKey().isAfter(after) ? at - excerpt.length() : afterEvent;
    }

    /** Reads the oldest events with {@code after < id <= through}, within the limits of a page. */
    public ArchivePage read(Position after, Position through, int eventsMax, int bytesMax, @Nullable Sieve sieve) {
        ChunkBuilder events = new ChunkBuilder(generation, stripe);
        ForwardPage page =
                new ForwardPage(events, after, Position.min(through, end), eventsMax, bytesMax, this::loss, sieve);
        CopiedBlocks.Address address = blocks.addressAfter(after);
        boolean begun = false;
        while (address != null && !page.isDone()) {
            byte[] block = blocks.read(address);
            // Only the first block can have excerpts before the range. Later blocks are read from their start.
            int from = block == null || begun ? 0 : offsetAfter(block, after);
            // The copy's very first excerpt is a waypoint that names the pruned events. The page must not report those
            // as missing.
            boolean oldest = address.isFirst() && from == 0;
            boolean good = block != null
                    && each(block, from, one -> {
                        page.take(one, oldest && count == 1);
                        return !page.isDone();
                    });
            if (!good) {
                page.passedHole();
            }
            begun = true;
            address = page.isDone() ? null : blocks.next(address);
        }
        return page.end(end);
    }

    /**
     * Converts a record of lost events into a gap. Only adopted streams get a count; in other streams, one ordinal can
     * stand for a loss of unknown size.
     */
    private Gap loss(Excerpt lost) {
        return generation.isAdopted()
                ? Gap.lost(lost.missingAfter(), lost.missingThrough(), lost.ordinals())
                : new Gap(lost.missingAfter(), lost.missingThrough(), Gap.Reason.LOST);
    }

    /**
     * Reads the newest events with {@code from <= id < before}. First goes backwards, block by block, to find the
     * page's oldest event, and then reads forward from there.
     */
    public ArchivePage readReverse(Position before, Position from, int eventsMax, int bytesMax, @Nullable Sieve sieve) {
        Position top = Position.min(before, end.next());
        return PageStart.page(
                top,
                from,
                eventsMax,
                bytesMax,
                sieve,
                start -> search(start, top),
                (start, events, bytes) -> read(start.first().previous(), top.previous(), events, bytes, sieve));
    }

    private void search(PageStart start, Position top) {
        // Begin with the block that may have the highest wanted position, top.previous(). addressAfter() finds the
        // first block that ends above its argument, so step back once more.
        CopiedBlocks.Address address = blocks.addressAfter(top.previous().previous());
        boolean found = false;
        while (address != null && !found) {
            byte[] block = blocks.read(address);
            boolean good = block != null
                    && each(block, 0, one -> {
                        if (one.firstKey().isBefore(top)) {
                            start.add(one);
                        }
                        return true;
                    });
            if (!good) {
                start.addHole();
            }
            found = start.takeGroup();
            address = blocks.previous(address);
        }
    }
}
