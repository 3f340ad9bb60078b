package dev.tidemark.http.forward;

import dev.tidemark.runtime.Lease;
import io.vertx.core.buffer.Buffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.function.Consumer;

/**
 * Forwards an event stream of the Durable Streams protocol in whole steps. A step is a data event together with the control event that names its offset. So the
 * response can end in order whenever the owner breaks off, and its client reconnects. A step that doesn't fit into memory is forwarded as it arrives.
 */
final class WholeEvents {
    private static final byte[] DATA = "event: data".getBytes(StandardCharsets.US_ASCII);

    private final Lease room;
    private final Deque<Buffer> held = new ArrayDeque<>(1);
    private long heldBytes;
    private boolean passedAPart;

    // The event that is being read.
    private int column;
    private boolean isData = true;
    private byte last;

    WholeEvents(Lease room) {
        this.room = room;
    }

    /** Receives the owner's next bytes, and passes on those that the client may get. */
    void add(Buffer piece, Consumer<Buffer> client) {
        int whole = endOfLastStep(piece);
        if (whole > 0) {
            pass(piece.slice(0, whole), client);
            passedAPart = false;
        }
        if (whole == piece.length()) {
            return;
        }
        Buffer rest = piece.slice(whole, piece.length());
        if (!passedAPart && room.tryHold(heldBytes + piece.length())) {
            held.add(rest);
            heldBytes += piece.length();
        } else {
            pass(rest, client);
            passedAPart = true;
        }
    }

    private void pass(Buffer next, Consumer<Buffer> client) {
        while (!held.isEmpty()) {
            client.accept(held.remove());
        }
        client.accept(next);
        heldBytes = 0;
        room.release();
    }

    private int endOfLastStep(Buffer piece) {
        byte[] bytes = piece.getBytes();
        int end = 0;
        for (int i = 0; i < bytes.length; i++) {
            if (bytes[i] == '\n' && last == '\n') {
                end = isData ? end : i + 1;
                isData = true;
                column = 0;
            } else if (column < DATA.length) {
                isData &= bytes[i] == DATA[column++];
            }
            last = bytes[i];
        }
        return end;
    }

    /** True if the client hasn't received an incomplete step. */
    boolean mayEnd() {
        return !passedAPart;
    }
}
