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
    final List<MemberBuffer> buffers;
    private final Spread spread;
    private final SpreadPosition readerPosition;

    /**
     * The highest event or end of a gap that has been delivered. The position stays at or below this one, so that
     * cursors are event ids where possible.
     */
    private Position newest = Position.ZERO;

    RisingMerge(Spread spread, SpreadPosition start) {
        this.spread = spread;
        readerPosition = start;
        buffers = IntStream.range(0, spread.members())
                .mapToObj(member -> new MemberBuffer(member, start.in(member)))
                .toList();
        buffers.forEach(buffer -> newest = Position.max(newest, buffer.fetched.position()));
    }

    /** Events, or gaps; never both, so that their order is clear. */
    record Taken(List<Slice> events, List<Gap> gaps) {
        boolean isEmpty() {
            return events.isEmpty() && gaps.isEmpty();
        }
    }

    /** Heap of the events in the lanes. */
    long keptBytes() {
        return buffers.stream().mapToLong(buffer -> buffer.events.keptBytes()).sum();
    }

    Cursor cursor() {
        return readerPosition.cursor();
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
            MemberBuffer buffer = next(passable);
            if (buffer == null || (buffer.gapIsNext() ? !events.isEmpty() : !gaps.isEmpty())) {
                break;
            }
            if (buffer.gapIsNext()) {
                gaps.add(takeGap(buffer));
            } else {
                takeEvent(buffer, events);
            }
        }
        movePosition();
        return new Taken(events.isEmpty() ? List.of() : List.of(events.view().slice()), gaps);
    }

    /** The lane whose event or gap comes next; null if nothing can be delivered now. */
    private @Nullable MemberBuffer next(@Nullable Predicate<MemberBuffer> passable) {
        MemberBuffer lowest = null;
        Position key = Position.MAX;
        for (MemberBuffer buffer : buffers) {
            // A gap comes before the first event that it may hide.
            if (!buffer.isEmpty() && buffer.next().compareTo(key) < (buffer.gapIsNext() ? 1 : 0)) {
                lowest = buffer;
                key = buffer.next();
            }
        }
        Position below = key.previous();
        for (MemberBuffer buffer : buffers) {
            if (lowest != null
                    && buffer.isEmpty()
                    && buffer.through.isBefore(lowest.gapIsNext() ? below : key)
                    && (passable == null || !passable.test(buffer))) {
                return null;
            }
        }
        return lowest;
    }

    private Gap takeGap(MemberBuffer buffer) {
        Gap gap = buffer.gaps.remove();
        boolean isDone = !gap.to().isAfter(buffer.fetched.position())
                && (buffer.isEmpty() || buffer.next().isAfter(gap.to()));
        if (isDone) {
            readerPosition.advance(buffer.member, gap.to());
            newest = Position.max(newest, gap.to());
        }
        return gap.of(buffer.member);
    }

    private void takeEvent(MemberBuffer buffer, ChunkBuilder to) {
        Chunk chunk = buffer.events.chunk();
        int i = buffer.events.index();
        Position id = chunk.position(i);
        buffer.events.advance();
        if (spread.windowed()) {
            readerPosition.advance(buffer.member, chunk.cursor(i));
        } else {
            readerPosition.advance(buffer.member, id);
        }
        newest = Position.max(newest, id);
        movePosition();
        to.addForReader(chunk, i, readerPosition.cursor().bytes(), id.isAfter(readerPosition.position()));
    }

    private void movePosition() {
        Position given = newest;
        for (MemberBuffer buffer : buffers) {
            given = Position.min(given, buffer.deliveredThrough());
        }
        readerPosition.advance(given);
    }

    /** The position that the frontiers must reach, so that everything that has been fetched is final. */
    Position wanted() {
        Position wanted = Position.ZERO;
        for (MemberBuffer buffer : buffers) {
            wanted = Position.max(
                    wanted, buffer.isEmpty() ? Position.ZERO : Position.max(buffer.next(), buffer.fetched.position()));
        }
        return Position.max(wanted, newest);
    }
}
