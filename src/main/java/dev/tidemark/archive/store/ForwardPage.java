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
import java.util.Optional;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Collects one page of an archive from excerpts in rising order, wherever they were read. Each hole is told as a gap: waypoints and the end
 * of the archive tell what should have come. One thread.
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
    private boolean done;
    private boolean more;

    /** Everything up to here was given, or is known to be missing. */
    private Position seen;
    /** True if something unreadable was passed since then. */
    private boolean hole;
    /** The key of the oldest waypoint. If its file has no event, the next waypoint has that key too. */
    private Position removed = Position.ZERO;

    /**
     * @param events takes the events with {@code after < id <= limit}
     * @param limit at most W
     * @param losses gives the gap that a record of lost events tells
     * @param sieve leaves out events of blocks before they are rendered; null to give all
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
    }

    /** True if nothing more belongs to the page. */
    public boolean isDone() {
        return done;
    }

    Position seen() {
        return seen;
    }

    boolean isBehindHole() {
        return hole;
    }

    /** Notes that something unreadable was passed. */
    public void passedHole() {
        hole = true;
    }

    /**
     * Takes a good excerpt. If its key isn't above {@link #seen}, a hole before it lies below what the reader already has.
     *
     * @param oldest true for the first excerpt of the archive: what lies before it was removed, and is no hole
     * @return true if the page got an event
     */
    @CanIgnoreReturnValue
    public boolean take(Excerpt excerpt, boolean oldest) {
        int before = events.count();
        Block block = excerpt.block();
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
        if (done || (block.first().isAfter(seen) && !hasRoom())) {
            return;
        }
        BlockRows rows = excerpt.rows(block);
        if (sieve != null) {
            sift(rows, sieve);
            return;
        }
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

    /** Takes the events of a block that pass, the page's first one, and the last one that was looked at. */
    private void sift(BlockRows rows, Sieve by) {
        int end = rows.block().last().isAfter(limit) ? rows.firstAfter(limit) : rows.count();
        int last = -1;
        for (int i = rows.firstAfter(seen); i < end && hasRoom(); i++) {
            long weight = ArchivePage.weight(rows.type(i), rows.payloadLength(i));
            long discounted = weight / Skipped.DISCOUNT;
            if (i == end - 1 || bytes + discounted >= bytesMax || events.isEmpty() || rows.passes(by, i)) {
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

    /** False if the page is full. Then it ends here, and the range goes on behind it. */
    private boolean hasRoom() {
        boolean full = !events.isEmpty() && (events.count() >= eventsMax || bytes >= bytesMax);
        done |= full;
        more |= full;
        return !full;
    }

    private void lost(Excerpt excerpt) {
        // A loss may reach below the event before it, if order isn't final on arrival or the loss was found late.
        // Nobody
        // knows where among these events the lost ones were. So the reader that passes its end, and that event, is told
        // of the whole loss.
        Gap loss = losses.apply(excerpt);
        boolean among = excerpt.compareKey(loss.from()) > 0;
        Position end = Position.max(loss.to(), excerpt.key());
        Optional<Gap> told = among ? Optional.of(loss) : loss.within(after, limit);
        boolean isPassed = !among || (end.isAfter(after) && !end.isAfter(limit));
        // A loss between two ids without room for others belongs to the page with the next event.
        boolean isBelow = !end.isAfter(seen) && loss.from().isBefore(loss.to());
        if (told.isPresent() && isPassed && (isBelow || hasRoom())) {
            gaps.add(told.get());
        }
    }

    /** Tells that everything between {@link #seen} and {@code through} is missing, if anything is. */
    private void damagedUpTo(Position through) {
        Position to = Position.min(through, limit);
        if (!done && to.isAfter(seen) && hasRoom()) {
            gaps.add(new Gap(seen, to, Gap.Reason.DAMAGED));
            seen = to;
        }
        hole = false;
    }

    /**
     * The page, once it is done or nothing follows.
     *
     * @param last id of the last event that there should be: if the read ended without that event, something is missing
     */
    public ArchivePage end(Position last) {
        damagedUpTo(last);
        return new ArchivePage(events.view(), gaps, more);
    }
}
