package dev.tidemark.http.durable;

import dev.tidemark.event.Limits;
import dev.tidemark.event.id.EventId;

/**
 * Finds the boundaries between appends, at which a response may end. Boundaries aren't stored, but the ids of one append are consecutive. The ids of several
 * appends may be consecutive too, for example while ids are ahead of the clock. Such a run is cut once it is longer than a body can be, between two events that
 * aren't pieces of one body.
 */
final class AppendEnds {
    private static final long SEQUENCE_MASK = (1 << EventId.SEQUENCE_BITS) - 1;

    /** Text is cut between characters, so a full piece may be this many bytes short. */
    private static final int PIECE_SLACK_BYTES = 3;

    private final Limits limits;
    private long lastMs = -1;
    private long lastSeq;
    private int lastBytes;
    private long runBytes;

    AppendEnds(Limits limits) {
        this.limits = limits;
    }

    /** True if a response may end between the events so far and the one at this position. */
    boolean liesBefore(long ms, long seq) {
        // The last sequence of a millisecond is reserved for fences.
        boolean follows = ms == lastMs
                ? seq == lastSeq + 1
                : ms == lastMs + 1 && (seq & SEQUENCE_MASK) == 0 && (lastSeq & SEQUENCE_MASK) == SEQUENCE_MASK - 1;
        return !follows || runBytes >= (isAfterFullPiece() ? 2L : 1L) * limits.bodyBytesMax();
    }

    /** True if the last event has the size at which bodies are cut. */
    boolean isAfterFullPiece() {
        return lastBytes >= limits.eventBytesMax() - PIECE_SLACK_BYTES;
    }

    /** Records the next event. */
    void pass(long ms, long seq, int payloadBytes) {
        runBytes = (liesBefore(ms, seq) ? 0 : runBytes) + payloadBytes;
        lastMs = ms;
        lastSeq = seq;
        lastBytes = payloadBytes;
    }
}
