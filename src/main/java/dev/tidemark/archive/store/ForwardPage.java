package dev.tidemark.archive.store;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import dev.tidemark.archive.ArchivePage;
import dev.tidemark.archive.format.Excerpt;
import dev.tidemark.block.Block;
import dev.tidemark.block.BlockRows;
import dev.tidemark.event.chunk.ChunkBuilder;
import dev.tidemark.event.filter.Sieve;
import dev.tidemark.event.filter.Skipped;
import dev.tidemark.event.id.Gap;
import dev.tidemark.event.id.Position;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Builds one page of events and gaps from excerpts in ascending order, which may come from roll files or from the tier.
 * One thread.
 *
 * <p>The caller passes each readable excerpt to {@link #take}, and calls {@link #passedHole} for each unreadable one.
 * It stops when {@link #isDone} is true or the excerpts end, and gets the page from {@link #end}.
 *
 * <p>A page has two kinds of gaps. A <i>lost</i> gap comes from a record of lost events. A <i>damaged</i> gap stands
 * for a <i>hole</i>, a run of unreadable or missing excerpts. For example, event 40 is followed by an unreadable
 * excerpt, and then by event 61. The page gets a gap from after 40 to just before 61.
 *
 * <p>An excerpt's <i>key</i> is the id of its last event, or, if it has no event, the id of the event before it. So a
 * waypoint shows which event should have come last, and reveals a missing file.
 */
public final class ForwardPage {
    private final Position after;
    private final Position limit;
    private final int eventsMax;
    private final int bytesMax;
    private final Function<Excerpt, Gap> losses;

    private final @Nullable Sieve sieve;
    private final ChunkBuilder events;
    private final List<Gap> gaps = new ArrayList<>();
    private long bytes;
    // `done` is true once nothing more belongs to the page. `more` is true if the reason is that the page is full, so
    // that the range continues after it.
    private boolean done;
    private boolean more;

    /** All events up to this position were returned, or are known to be missing. */
    private Position seen;
    /**
     * True if an unreadable excerpt was skipped after {@link #seen}. The gap is reported with the next readable event
     * or waypoint, which shows where it ends.
     */
    private boolean hole;
    /**
     * The key of the archive's first waypoint: events up to here were removed, and aren't damage. If the first file has
     * no event, the next file's waypoint has the same key.
     */
    private Position removed = Position.ZERO;

    /**
     * @param events receives the events with {@code after < id <= limit}
     * @param limit at most W
     * @param losses converts a record of lost events into its gap
     * @param sieve filters the events of blocks before they are rendered as JSON; null to return all
     */
    public ForwardPage(
            ChunkBuilder events,
            Position after,
            Position limit,
            int eventsMax,
            int bytesMax,
            Function<Excerpt, Gap> losses,
            @Nullable Sieve sieve) {
        this.events = events;
        this.after = after;
        this.limit = limit;
        this.eventsMax = eventsMax;
        this.bytesMax = bytesMax;
        this.losses = losses;
        this.sieve = sieve;
        seen = after;
        if (sieve != null) {
            // An earlier attempt at this page may have failed.
            sieve.discardPage();
        }
    }

    /** True if nothing more belongs to the page. */
    public boolean isDone() {
        return done;
    }

    Position seen() {
        return seen;
    }

    boolean isAfterHole() {
        return hole;
    }

    /** Records that an unreadable excerpt was skipped. */
    public void passedHole() {
        hole = true;
    }

    /**
     * Adds a readable excerpt. If its key isn't above {@link #seen}, a hole before it lies in a range that the reader
     * already has, and isn't reported.
     *
     * @param oldest true for the archive's first excerpt: earlier events were removed, and aren't a hole
     * @return true if an event was added to the page
     */
    @CanIgnoreReturnValue
    public boolean take(Excerpt excerpt, boolean oldest) {
        int before = events.count();
        Block block = excerpt.lentBlock();
        if (block != null) {
            if (block.last().isAfter(seen)) {
                if (hole) {
                    damagedUpTo(block.first().previous());
                }
                events(excerpt, block);
            }
            hole = false;
        } else if (excerpt.hasEvents()) {
            if (excerpt.compareKey(seen) > 0) {
                Position id = excerpt.key();
                if (hole) {
                    damagedUpTo(id.previous());
                }
                event(excerpt, id);
            }
            hole = false;
        } else if (excerpt.isWaypoint()) {
            // A waypoint's key is the id of the event before it. If that event hasn't come, and wasn't removed,
            // excerpts or whole files are missing.
            if (oldest) {
                removed = excerpt.key();
            } else if (excerpt.compareKey(seen) > 0 && excerpt.compareKey(removed) > 0) {
                damagedUpTo(excerpt.key());
            }
            hole = false;
        } else if (excerpt.isLost()) {
            lost(excerpt);
        }
        return events.count() > before;
    }

    private void event(Excerpt excerpt, Position id) {
        if (done || id.isAfter(limit)) {
            done = true;
        } else if (hasRoom()) {
            excerpt.addTo(events);
            bytes += excerpt.weight();
            seen = id;
        }
    }

    private void events(Excerpt excerpt, Block block) {
        done |= block.first().isAfter(limit);
        // If the page is full, don't decompress a block that lies wholly after it.
        if (done || (block.first().isAfter(seen) && !hasRoom())) {
            return;
        }
        if (sieve != null) {
            if (!passesOver(block, sieve)) {
                Excerpt.inflate(block, rows -> sift(rows, sieve));
            }
            return;
        }
        BlockRows rows = excerpt.rows(Objects.requireNonNull(excerpt.block()));
        for (int i = rows.firstAfter(seen); i < rows.count() && !done; i++) {
            Position id = rows.id(i);
            if (id.isAfter(limit)) {
                done = true;
            } else if (hasRoom()) {
                rows.addTo(events, i);
                bytes += ArchivePage.weight(rows.type(i), rows.payloadLength(i));
                seen = id;
            }
        }
    }

    /**
     * Leaves out a block without decompressing it, if none of its events is wanted. A page must still begin and end with
     * an event. Such a block costs little, so it counts as a fraction of its size.
     */
    private boolean passesOver(Block block, Sieve by) {
        long weight = block.inflatedBytes() / Skipped.DISCOUNT;
        long discounted = weight / Skipped.DISCOUNT;
        if (events.isEmpty()
                || bytes + discounted >= bytesMax
                || !block.first().isAfter(seen)
                || !block.last().isBefore(limit)
                || by.mayPass(block.first(), block.last())) {
            return false;
        }
        bytes += discounted;
        by.skip(block.count(), weight);
        seen = block.last();
        return true;
    }

    /**
     * Adds the events of a block that pass the filter. Also adds the page's first event and the last one examined, even
     * if they don't pass, so that the caller knows which range the page covers.
     */
    private void sift(BlockRows rows, Sieve by) {
        int end = rows.block().last().isAfter(limit) ? rows.firstAfter(limit) : rows.count();
        int last = -1;
        for (int i = rows.firstAfter(seen); i < end && hasRoom(); i++) {
            long weight = ArchivePage.weight(rows.type(i), rows.payloadLength(i));
            long discounted = weight / Skipped.DISCOUNT;
            // Include an event that passes the filter. Also include the page's first event, and any that may be its
            // last: the last one of this block's range, or the one that fills the page. A skipped event counts towards
            // the page's size with only a fraction of its weight, so a page covers more but still ends.
            if (i == end - 1
                    || bytes + discounted >= bytesMax
                    || events.isEmpty()
                    || rows.passes(by, events.generation(), i)) {
                bytes += weight;
                rows.addTo(events, i);
                last = i;
            } else {
                bytes += discounted;
                by.skip(1, weight);
            }
        }
        seen = last < 0 ? seen : rows.id(last);
        done |= end < rows.count();
    }

    /** Returns false if the page is full, and then ends the page and marks that more follows. */
    private boolean hasRoom() {
        boolean full = !events.isEmpty() && (events.count() >= eventsMax || bytes >= bytesMax);
        done |= full;
        more |= full;
        return !full;
    }

    /** Adds the gap for a record of lost events, if that gap belongs to this page. */
    private void lost(Excerpt excerpt) {
        // There are two cases. Usually the gap lies after the event that precedes its record. The page then reports the
        // share of the gap that lies in its own range.
        //
        // But the gap may also begin before that event, and then `among` is true. That happens if the stream has an
        // acceptance window or several stripes, or if the loss was found late. For example, the gap reaches from id 10
        // to 30, and its record follows event 25. Nobody knows where the lost events lay among the others. So the whole
        // gap is reported once, by the page whose range includes `end`: the later of the gap's end and that event, here
        // 30. `isPassed` is false for all other pages.
        Gap loss = losses.apply(excerpt);
        boolean among = excerpt.compareKey(loss.from()) > 0;
        Position end = Position.max(loss.to(), excerpt.key());
        Optional<Gap> reported = among ? Optional.of(loss) : loss.within(after, limit);
        boolean isPassed = !among || (end.isAfter(after) && !end.isAfter(limit));
        // A full page normally leaves the gap to the next page. But the next page begins after `seen`, and would miss a
        // gap that ends at or below `seen` (`isBelow`). So this page takes such a gap even if it is full. The exception
        // is a gap whose two ends are equal: that belongs to the page with the next event.
        boolean isBelow = !end.isAfter(seen) && loss.from().isBefore(loss.to());
        if (reported.isPresent() && isPassed && (isBelow || hasRoom())) {
            gaps.add(reported.get());
        }
    }

    /** Reports the range from {@link #seen} to {@code through} as damaged, unless it is empty. */
    private void damagedUpTo(Position through) {
        Position to = Position.min(through, limit);
        if (!done && to.isAfter(seen) && hasRoom()) {
            gaps.add(new Gap(seen, to, Gap.Reason.DAMAGED));
            seen = to;
        }
        hole = false;
    }

    /**
     * Returns the page. Call this when the page is done, or when no excerpt follows.
     *
     * @param last id of the last event that the archive should have; if the read ended before it, the rest is reported
     *     as damaged
     */
    public ArchivePage end(Position last) {
        damagedUpTo(last);
        return new ArchivePage(events.view(), gaps, more);
    }
}
