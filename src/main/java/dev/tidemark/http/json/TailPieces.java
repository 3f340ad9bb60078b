package dev.tidemark.http.json;

import dev.tidemark.event.chunk.Slice;
import dev.tidemark.http.exchange.Accept;
import dev.tidemark.http.exchange.Exchange;
import java.util.List;

/**
 * A tail that may be large. It is written piece by piece as the client takes it, so that a slow client costs one piece and not the whole.
 * Other clients of the event loop have their turn between two pieces. The length is known and sent.
 */
public final class TailPieces {
    /** Size at which a piece is closed. A request on the same event loop waits for one piece. */
    private static final int PIECE_BYTES = 64 << 10;

    private final Exchange exchange;
    private final EventIterator run;
    private final Accept form;
    private final JsonOut end;

    /** @param end written behind the events */
    public TailPieces(Exchange exchange, List<Slice> events, Accept form, JsonOut end) {
        this.exchange = exchange;
        this.run = new EventIterator(events, false);
        this.form = form;
        this.end = end;
    }

    /**
     * Begins the answer.
     *
     * @param start written before the events
     * @param eventBytes bytes of the events, and of what stands between them
     */
    public void start(JsonOut start, long eventBytes) {

        if (exchange.begin(form, start.length() + eventBytes + end.length())) {
            write(start);
        }
    }

    /** Writes a piece. Goes on when the client can take more. */
    private void write(JsonOut start) {
        // A piece holds at least one event, however large.
        int bytesMax = Math.max(Math.min(PIECE_BYTES, exchange.pieceBytes() / 2), start.length() + nextBytes());
        JsonOut piece = exchange.buffer((long) bytesMax + end.length()).raw(start.array(), 0, start.length());
        while (!run.atEnd() && piece.length() + nextBytes() <= bytesMax) {
            addNext(piece);
        }

        if (run.atEnd()) {
            exchange.last(form, piece.raw(end.array(), 0, end.length()));
        } else {
            exchange.piece(form, piece, () -> write(new JsonOut(0)));
        }
    }

    /** Size of the next event with its comma or line feed; 0 if there is none. */
    private int nextBytes() {
        return run.atEnd() ? 0 : run.chunk().jsonLength(run.index()) + 1;
    }

    private void addNext(JsonOut piece) {
        if (form == Accept.NDJSON) {
            EventWriter.line(run.chunk(), run.index(), piece);
            run.advance();
        } else {
            EventWriter.object(run.chunk(), run.index(), piece);
            run.advance();
            piece.ascii(run.atEnd() ? "" : ",");
        }
    }
}
