package dev.tidemark.spread.merge;

import dev.tidemark.event.chunk.Chunk;
import dev.tidemark.event.chunk.ChunkBuilder;
import dev.tidemark.event.chunk.Slice;
import dev.tidemark.event.id.Cursor;
import dev.tidemark.event.id.Gap;
import dev.tidemark.event.id.Position;
import dev.tidemark.spread.Spread;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Merges the pages of a spread stream's members, from older to newer events. An event is final once every other member
 * is known to have none below it. Other events can be delivered as provisional ones, and the cursor then has the
 * position in each member. The caller fetches the pages. One event loop.
 */
final class RisingMerge {
    final List<MemberBuffer> lanes;
    private final Spread spread;
    private final SpreadPosition place;

    /**
     * The highest event or end of a gap that has been delivered. The position stays at or below this one, so that
     * cursors are event ids where possible.
     */
    private Position newest = Position.ZERO;

    RisingMerge(Spread spread, SpreadPosition start) {
        this.spread = spread;
        place = start;
        lanes = IntStream.range(0, spread.members())
                .mapToObj(member -> new MemberBuffer(member, start.in(member)))
                .toList();
        lanes.forEach(lane -> newest = Position.max(newest, lane.fetched.position()));
    }

    /** Events, or gaps; never both, so that their order is clear. */
    record Taken(List<Slice> events, List<Gap> gaps) {
        boolean isEmpty() {
            return events.isEmpty() && gaps.isEmpty();
        }
    }

    /** Heap of the events in the lanes. */
    long keptBytes() {
        return lanes.stream().mapToLong(lane -> lane.events.keptBytes()).sum();
    }

    Cursor cursor() {
        return place.cursor();
    }

    /** The position up to which everything has been delivered, in an order that is final. */
    Position position() {
        return place.position();
    }

    /**
     * Removes and returns the events or gaps that can be delivered now.
     *
     * @param passable true for an empty lane that provisional events may pass, although the lane may still get lower
     *     ones; null to deliver only final events
     */
    Taken take(PageSize size, @Nullable Predicate<MemberBuffer> passable) {
        ChunkBuilder events = ChunkBuilder.inGivenOrder(spread.generation(), 0, 0);
        List<Gap> gaps = new ArrayList<>();
        while (events.count() < size.events() && events.slabLength() < size.bytes()) {
            MemberBuffer lane = next(passable);
            if (lane == null || (lane.gapIsNext() ? !events.isEmpty() : !gaps.isEmpty())) {
                break;
            }
            if (lane.gapIsNext()) {
                gaps.add(takeGap(lane));
            } else {
                takeEvent(lane, events);
            }
        }
        movePosition();
        return new Taken(events.isEmpty() ? List.of() : List.of(events.view().slice()), gaps);
    }

    /** The lane whose event or gap comes next; null if nothing can be delivered now. */
    private @Nullable MemberBuffer next(@Nullable Predicate<MemberBuffer> passable) {
        MemberBuffer lowest = null;
        Position key = Position.MAX;
        for (MemberBuffer lane : lanes) {
            // A gap comes before the first event that it may hide.
            if (!lane.isEmpty() && lane.next().compareTo(key) < (lane.gapIsNext() ? 1 : 0)) {
                lowest = lane;
                key = lane.next();
            }
        }
        Position below = key.previous();
        for (MemberBuffer lane : lanes) {
            if (lowest != null
                    && lane.isEmpty()
                    && lane.through.isBefore(lowest.gapIsNext() ? below : key)
                    && (passable == null || !passable.test(lane))) {
                return null;
            }
        }
        return lowest;
    }

    private Gap takeGap(MemberBuffer lane) {
        Gap gap = lane.gaps.remove();
        boolean isDone = !gap.to().isAfter(lane.fetched.position())
                && (lane.isEmpty() || lane.next().isAfter(gap.to()));
        if (isDone) {
            place.advance(lane.member, gap.to());
            newest = Position.max(newest, gap.to());
        }
        return gap.of(lane.member);
    }

    private void takeEvent(MemberBuffer lane, ChunkBuilder to) {
        Chunk chunk = lane.events.chunk();
        int i = lane.events.index();
        Position id = chunk.position(i);
        lane.events.advance();
        if (spread.windowed()) {
            place.advance(lane.member, chunk.cursor(i));
        } else {
            place.advance(lane.member, id);
        }
        newest = Position.max(newest, id);
        movePosition();
        to.addForReader(chunk, i, place.cursor().bytes(), id.isAfter(place.position()));
    }

    private void movePosition() {
        Position given = newest;
        for (MemberBuffer lane : lanes) {
            given = Position.min(given, lane.deliveredThrough());
        }
        place.advance(given);
    }

    /** The position that the frontiers must reach, so that everything that has been fetched is final. */
    Position wanted() {
        Position wanted = Position.ZERO;
        for (MemberBuffer lane : lanes) {
            wanted = Position.max(
                    wanted, lane.isEmpty() ? Position.ZERO : Position.max(lane.next(), lane.fetched.position()));
        }
        return Position.max(wanted, newest);
    }
}
