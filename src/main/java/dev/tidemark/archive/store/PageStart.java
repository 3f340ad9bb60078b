package dev.tidemark.archive.store;

import dev.tidemark.archive.ArchivePage;
import dev.tidemark.archive.format.Excerpt;
import dev.tidemark.block.Block;
import dev.tidemark.block.BlockRows;
import dev.tidemark.event.id.Position;
import java.util.ArrayList;
import java.util.List;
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
    private final int bytesMax;
    private final List<Candidate> group = new ArrayList<>();

    /** The size of the page so far. */
    int events;

    long bytes;
    private Position first;
    private boolean more;

    /**
     * An event, a block or a hole that the search may reach. The weight is an event's size, and 0 for the others. A
     * block is decompressed only if the search reaches it.
     */
    private record Candidate(
            Position id, long weight, @Nullable Block block) {}

    /**
     * @param before end of the range, exclusive
     * @param from start of the range, inclusive
     */
    public PageStart(Position before, Position from, int eventsMax, int bytesMax) {
        this.before = before;
        this.from = from;
        this.eventsMax = eventsMax;
        this.bytesMax = bytesMax;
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

    /** True if events of the range lie before the page. */
    public boolean hasMore() {
        return more;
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
