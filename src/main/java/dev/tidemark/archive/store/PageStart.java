package dev.tidemark.archive.store;

import dev.tidemark.archive.ArchivePage;
import dev.tidemark.archive.format.Excerpt;
import dev.tidemark.block.Block;
import dev.tidemark.block.BlockRows;
import dev.tidemark.event.ContentType;
import dev.tidemark.event.filter.Sieve;
import dev.tidemark.event.filter.Skipped;
import dev.tidemark.event.id.Position;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Finds the oldest event of a reverse page, so that the page can then be read forward. The caller supplies groups of
 * excerpts, the newest group first, until the page is full. One thread.
 *
 * <p>Excerpts can only be read forward, so each group is passed to {@link #add} in rising order. {@link #takeGroup}
 * then counts its events from the newest down. For example, a page may have 20 events. The first group has the events
 * 91 to 100, and the second 75 to 90. The page then begins with event 81.
 */
public final class PageStart {
    private final Position before;
    private final Position from;
    private final int eventsMax;
    private final long bytesMax;
    private final boolean takesWholeBlocks;
    private final List<Candidate> group = new ArrayList<>();

    /** The size of the page so far. */
    int events;

    long bytes;
    private Position first;

    /** True if events of the range lie before the page. */
    private boolean more;

    /**
     * An event, a block or a hole that the search may reach. The weight is an event's size, and 0 for the others. A
     * block is decompressed only if the search reaches it.
     */
    private record Candidate(
            Position id, long weight, @Nullable Block block) {}

    /** Reads the events of an archive or its copy upwards, as {@link ArchiveReader#read} does. */
    @FunctionalInterface
    public interface Forward {
        ArchivePage read(PageStart start, int eventsMax, int bytesMax);
    }

    /**
     * Reads a reverse page: searches for its start, and reads forward from there.
     *
     * <p>A sieve usually leaves out most events. So its page first tries to cover as much as a rising one, in whole
     * blocks, which the search needn't decompress. Only if too many events pass is the page read again.
     *
     * @param before end of the range, exclusive
     * @param from start of the range, inclusive
     * @param search supplies the groups of excerpts
     */
    public static ArchivePage page(
            Position before,
            Position from,
            int eventsMax,
            int bytesMax,
            @Nullable Sieve sieve,
            Consumer<PageStart> search,
            Forward forward) {
        if (sieve != null && bytesMax >= Block.KEPT_BYTES_MIN && sieve.wasSparse()) {
            PageStart wide = new PageStart(before, from, Integer.MAX_VALUE, (long) bytesMax * Skipped.DISCOUNT, true);
            search.accept(wide);
            ArchivePage page = forward.read(wide, eventsMax, (int) Math.min(Integer.MAX_VALUE, 2L * bytesMax));
            if (!page.more()) {
                return new ArchivePage(page.events(), page.gaps(), wide.more);
            }
        }
        PageStart start = new PageStart(before, from, eventsMax, bytesMax, false);
        search.accept(start);
        ArchivePage page = forward.read(start, Integer.MAX_VALUE, Integer.MAX_VALUE);
        return new ArchivePage(page.events(), page.gaps(), start.more);
    }

    private PageStart(Position before, Position from, int eventsMax, long bytesMax, boolean takesWholeBlocks) {
        this.before = before;
        this.from = from;
        this.eventsMax = eventsMax;
        this.bytesMax = bytesMax;
        this.takesWholeBlocks = takesWholeBlocks;
        first = from;
    }

    private boolean isFull() {
        return events > 0 && (events >= eventsMax || bytes >= bytesMax);
    }

    /**
     * The position at which the page begins: its oldest event if the page is full, and otherwise the start of the
     * range.
     */
    public Position first() {
        return isFull() ? first : from;
    }

    /** Adds the next excerpt of the present group, in rising order. */
    public void add(Excerpt excerpt) {
        if (excerpt.block() != null) {
            group.add(new Candidate(excerpt.key(), 0, excerpt.block()));
        } else if (excerpt.hasEvents()) {
            group.add(new Candidate(excerpt.key(), excerpt.weight(), null));
        } else if (excerpt.marksHole()) {
            group.add(new Candidate(excerpt.key(), 0, null));
        } else if (excerpt.isLost()) {
            group.add(new Candidate(Position.max(excerpt.missingThrough(), excerpt.key()), 0, null));
        }
    }

    /** Adds something that can't be read. */
    public void addHole() {
        // Its ids are unknown, so it counts as lying within the range.
        group.add(new Candidate(before.previous(), 0, null));
    }

    /**
     * Counts the current group's events, newest first. Returns true if the search is over. Otherwise the caller
     * continues with the preceding group.
     */
    public boolean takeGroup() {
        for (int i = group.size() - 1; i >= 0; i--) {
            Candidate candidate = group.get(i);
            if (candidate.block == null ? take(candidate.id, candidate.weight) : take(candidate.block)) {
                return true;
            }
        }
        group.clear();
        return false;
    }

    private boolean take(Block block) {
        // No event of this block can join the page. Its last id is enough to decide if more follows, so the block isn't
        // decompressed. The weight 1 only says that this is an event.
        if (isFull() || block.last().isBefore(from)) {
            return take(block.last(), 1);
        }
        if (takesWholeBlocks && !block.first().isBefore(from)) {
            return take(block.first(), block.inflatedBytes() + block.count() * ArchivePage.weight(ContentType.JSON, 0));
        }
        BlockRows rows = Excerpt.inflate(block);
        for (int i = rows.count() - 1; i >= 0; i--) {
            if (take(rows.id(i), ArchivePage.weight(rows.type(i), rows.payloadLength(i)))) {
                return true;
            }
        }
        return false;
    }

    /** Counts an event, or a hole if the weight is 0. Returns true if the search is over. */
    private boolean take(Position id, long weight) {
        boolean inRange = id.compareTo(from) >= 0;
        // The page is full, and the range has something older, so another page is needed.
        if (isFull() && inRange) {
            more = true;
            return true;
        }
        if (weight > 0 && inRange && id.isBefore(before)) {
            events++;
            bytes += weight;
            first = id;
        }
        // An event below the range ends the search. A hole there doesn't, because its position is uncertain.
        return weight > 0 && !inRange;
    }
}
