package dev.tidemark.http.durable;

import dev.tidemark.event.chunk.Chunk;
import dev.tidemark.http.json.JsonOut;
import java.util.ArrayDeque;
import java.util.Deque;

/**
 * The payloads of some events as the protocol delivers them: as one JSON array, or concatenated. The bytes are stored in pieces, so that growing copies little.
 */
final class Payloads {
    private static final int PIECE_BYTES = 128 << 10;
    private static final byte[] OPEN = {'['};
    private static final byte[] COMMA = {','};
    private static final byte[] CLOSE = {']'};

    private final boolean isJson;
    private final Deque<JsonOut> pieces = new ArrayDeque<>(1);
    private long length;
    private int events;

    Payloads(boolean isJson) {
        this.isJson = isJson;
        punctuate(OPEN);
    }

    void add(Chunk chunk, int i) {
        if (events > 0) {
            punctuate(COMMA);
        }
        write(chunk.slab(), chunk.payloadStart(i), chunk.payloadLength(i));
        events++;
    }

    /** Closes the JSON array, if there is one. Add nothing afterwards. */
    void end() {
        punctuate(CLOSE);
    }

    private void punctuate(byte[] mark) {
        if (isJson) {
            write(mark, 0, 1);
        }
    }

    private void write(byte[] source, int from, int count) {
        for (int done = 0; done < count; ) {
            if (pieces.isEmpty() || pieces.getLast().length() == PIECE_BYTES) {
                pieces.add(new JsonOut(pieces.isEmpty() ? 256 : PIECE_BYTES));
            }
            int part = Math.min(count - done, PIECE_BYTES - pieces.getLast().length());
            pieces.getLast().raw(source, from + done, part);
            done += part;
        }
        length += count;
    }

    int events() {
        return events;
    }

    /** Number of bytes that weren't taken yet. */
    long length() {
        return length;
    }

    /** Removes the first piece, which is empty if nothing is left. */
    JsonOut take() {
        JsonOut piece = pieces.isEmpty() ? new JsonOut(0) : pieces.remove();
        length -= piece.length();
        return piece;
    }
}
