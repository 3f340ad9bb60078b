package dev.tidemark.http.json;

import dev.tidemark.event.chunk.Pinned;
import dev.tidemark.event.chunk.Slice;
import dev.tidemark.http.exchange.Accept;
import dev.tidemark.http.exchange.Exchange;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;

/**
 * Writes a tail that may be large, piece by piece as the client reads, so that a slow client costs one piece and not the whole. Other clients of the event loop
 * are served between two pieces. The length is known, and is sent in the head.
 */
public final class TailPieces {
    /** Size at which a piece is closed. A request on the same event loop waits for one piece. */
    private static final int PIECE_BYTES = 64 << 10;

    /** Number of written bytes after which the memory of the remaining events is counted again. */
    private static final int COUNT_BYTES = 1 << 20;

    private final Exchange exchange;
    /** The slices that are left, the one under way first. Those that are written can be freed. */
    private final Deque<Slice> left;

    private int index;
    private long uncountedBytes;

    private final Accept form;
    private final JsonOut end;

    /**
     * @param end written after the events
     */
    public TailPieces(Exchange exchange, List<Slice> events, Accept form, JsonOut end) {
        this.exchange = exchange;
        left = new ArrayDeque<>(events);
        left.removeIf(Slice::isEmpty);
        index = left.isEmpty() ? 0 : left.element().from();
        this.form = form;
        this.end = end;
    }

    /**
     * Begins the response.
     *
     * @param start written before the events
     * @param eventBytes bytes of the events, and of the separators between them
     */
    public void start(JsonOut start, long eventBytes) {

        if (exchange.begin(form, start.length() + eventBytes + end.length())) {
            write(start);
        }
    }

    /** Writes a piece, and continues when the client is ready for more. */
    private void write(JsonOut start) {
        // A piece holds at least one event, however large.
        int bytesMax = Math.max(Math.min(PIECE_BYTES, exchange.pieceBytes() / 2), start.length() + nextBytes());
        JsonOut piece = exchange.buffer((long) bytesMax + end.length()).raw(start.array(), 0, start.length());
        while (!left.isEmpty() && piece.length() + nextBytes() <= bytesMax) {
            addNext(piece);
        }

        uncountedBytes += piece.length();
        if (uncountedBytes >= COUNT_BYTES) {
            uncountedBytes = 0;
            exchange.countRetained(Pinned.bytes(List.copyOf(left)));
        }
        if (left.isEmpty()) {
            exchange.last(form, piece.raw(end.array(), 0, end.length()));
        } else {
            exchange.piece(form, piece, () -> write(new JsonOut(0)));
        }
    }

    /** Size of the next event with its comma or line feed; 0 if there is none. */
    private int nextBytes() {
        return left.isEmpty() ? 0 : left.element().chunk().jsonLength(index) + 1;
    }

    private void addNext(JsonOut piece) {
        if (form == Accept.NDJSON) {
            EventWriter.line(left.element().chunk(), index, piece);
            advance();
        } else {
            EventWriter.object(left.element().chunk(), index, piece);
            advance();
            piece.ascii(left.isEmpty() ? "" : ",");
        }
    }

    private void advance() {
        if (++index == left.element().to()) {
            left.remove();
            index = left.isEmpty() ? 0 : left.element().from();
        }
    }
}
