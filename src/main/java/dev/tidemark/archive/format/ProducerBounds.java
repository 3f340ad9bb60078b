package dev.tidemark.archive.format;

import dev.tidemark.event.id.Position;

/**
 * The range of an archive that must be read to restore the requests of producers. It begins with the last checkpoint,
 * or with the first event that has a producer if there is no checkpoint. It ends with the last such event. The bounds
 * advance as excerpts are counted. Both are {@link Position#ZERO} in a stream that never had a producer, so such a
 * stream reads nothing.
 */
public final class ProducerBounds {
    private Position from = Position.ZERO;
    private Position through = Position.ZERO;
    /** Number of parts of a checkpoint that have come one after the other. */
    private int parts;

    /** Key of the first excerpt that is needed. */
    public Position from() {
        return from;
    }

    /** Key of the last excerpt that is needed. */
    public Position through() {
        return through;
    }

    public void set(Position newFrom, Position newThrough) {
        from = newFrom;
        through = newThrough;
        parts = 0;
    }

    /** Extends the range to an event with a producer. */
    public void event(Position id) {
        from = from.equals(Position.ZERO) ? id : from;
        through = id;
    }

    /** Counts a part of a checkpoint. After the last part, nothing before the checkpoint is needed. */
    public void part(int number, int of, Position key) {
        // Part 0 begins a checkpoint, and each further part must be the next in order. Otherwise a crash has cut the
        // checkpoint short, and the count starts over.
        parts = number == 0 ? 1 : number == parts ? parts + 1 : 0;
        if (parts == of) {
            set(key, key);
        }
    }
}
