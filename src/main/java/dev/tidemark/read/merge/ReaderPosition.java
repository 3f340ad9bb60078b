package dev.tidemark.read.merge;

import dev.tidemark.event.chunk.Chunk;
import dev.tidemark.event.chunk.ChunkBuilder;
import dev.tidemark.event.chunk.Slice;
import dev.tidemark.event.id.Cursor;
import dev.tidemark.event.id.Generation;
import dev.tidemark.event.id.Position;
import dev.tidemark.stream.StreamSnapshot;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;

/**
 * The position of a reader that may have received provisional events. The reader has all events up to one position. In
 * each stripe, it also has all events that arrived up to an entry id, the <i>arrival floor</i>. Immutable.
 *
 * <p>For example, with {@code through} at 100 and a floor at 130, the reader has every event with an id up to 100. It
 * also has a late event with the id 110 and the entry id 125, but not one with the id 105 and the entry id 140.
 *
 * @param through position up to which everything has been delivered
 * @param floors arrival floors by stripe; empty for a reader that got no provisional events
 */
public record ReaderPosition(Position through, List<Position> floors) {
    public ReaderPosition {
        floors = List.copyOf(floors);
    }

    /** The position of a reader that got no provisional events. */
    public static ReaderPosition at(Position through) {
        return new ReaderPosition(through, List.of());
    }

    public static ReaderPosition at(Cursor cursor) {
        return new ReaderPosition(cursor.position(), cursor.floors());
    }

    /** The position of a reader that has everything in {@code snapshot}. */
    public static ReaderPosition after(StreamSnapshot snapshot) {
        return new ReaderPosition(snapshot.frontier(), snapshot.arrived());
    }

    /** Returns another position with the same arrival floors. */
    ReaderPosition moved(Position to) {
        return new ReaderPosition(to, floors);
    }

    /**
     * Returns this position with one floor for each stripe of {@code snapshot}. The floors are zero if their number
     * didn't match.
     */
    public ReaderPosition withFloorsFor(StreamSnapshot snapshot) {
        int stripes = snapshot.stripes().size();
        return floors.size() == stripes
                ? this
                : new ReaderPosition(through, Collections.nCopies(stripes, Position.ZERO));
    }

    public Cursor cursor(Generation generation) {
        return cursor(generation, through);
    }

    /** A cursor needs no floors if none lies above its position, because an event's id is never above its entry id. */
    private Cursor cursor(Generation generation, Position position) {
        return position.compareTo(highestFloor()) >= 0
                ? new Cursor(generation, position)
                : new Cursor(generation, position, floors);
    }

    private Position highestFloor() {
        Position highest = Position.ZERO;
        for (Position floor : floors) {
            highest = Position.max(highest, floor);
        }
        return highest;
    }

    /**
     * Marks events as provisional, and adds a cursor to each. An event's cursor covers all arrivals, except for the
     * later events in the list. So a reader that resumes there misses nothing. It may get an event again that arrived
     * after one of those later events.
     *
     * @param events all events above {@code through} that the reader gets on its way to this position, each in a slice
     *     of its own, in id order; none may be missing at the end
     */
    public List<Slice> marked(Generation generation, List<Slice> events) {
        if (events.isEmpty()) {
            return List.of();
        }
        byte[][] cursors = new byte[events.size()][];
        // Go from the last event to the first. The last event's cursor has the full floors. After each event, lower its
        // stripe's floor to just before its arrival, so that the cursors of earlier events don't cover it.
        List<Position> left = new ArrayList<>(floors);
        for (int i = events.size() - 1; i >= 0; i--) {
            cursors[i] = new Cursor(generation, through, left).bytes();
            Chunk chunk = events.get(i).chunk();
            int at = events.get(i).from();
            int stripe = chunk.stripe(at);
            left.set(stripe, Position.min(left.get(stripe), chunk.entry(at).previous()));
        }
        ChunkBuilder marked = ChunkBuilder.inGivenOrder(generation, events.size(), 4 << 10);
        for (int i = 0; i < events.size(); i++) {
            marked.addForReader(events.get(i).chunk(), events.get(i).from(), cursors[i], true);
        }
        return List.of(marked.view().slice());
    }

    /**
     * Removes the events that the reader has already received in the order of arrival. The cursors of the others keep
     * the arrival floors.
     */
    List<Slice> unseen(List<Slice> slices) {
        if (floors.isEmpty()) {
            return slices;
        }
        Position highest = highestFloor();
        List<Slice> unseen = new ArrayList<>();
        for (Slice slice : slices) {
            boolean mayBeSeen = !slice.isEmpty() && !slice.first().isAfter(highest);
            Slice kept = mayBeSeen ? unseen(slice) : slice;
            if (!kept.isEmpty()) {
                unseen.add(kept);
            }
        }
        return unseen;
    }

    private Slice unseen(Slice slice) {
        Chunk chunk = slice.chunk();
        ChunkBuilder kept = ChunkBuilder.inGivenOrder(chunk.generation(), slice.count(), 4 << 10);
        for (int i = slice.from(); i < slice.to(); i++) {
            int stripe = chunk.stripe(i);
            boolean seen = stripe < floors.size() && !chunk.entry(i).isAfter(floors.get(stripe));
            if (!seen) {
                kept.addForReader(
                        chunk, i, cursor(chunk.generation(), chunk.position(i)).bytes(), false);
            }
        }
        return kept.view().slice();
    }
}
