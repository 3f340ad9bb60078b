package dev.tidemark.http.durable;

import dev.tidemark.event.chunk.ByteScan;
import dev.tidemark.http.json.JsonOut;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Base64;

/** Writes one data event of an event stream, piece by piece. No data can end its event, or begin another one. */
final class DataEventWriter {
    private final boolean isText;

    /** The last byte of text that was added. */
    private byte last = '\n';

    /** Up to two bytes that wait to complete a group of three for Base64. */
    private byte[] rest = {};

    /** @param isText false to write the bytes in Base64 */
    DataEventWriter(boolean isText, JsonOut to) {
        this.isText = isText;
        to.ascii("event: data\ndata:");
    }

    void add(byte[] bytes, int length, JsonOut to) {
        if (isText) {
            lines(bytes, length, to);
            return;
        }
        byte[] all = Arrays.copyOf(rest, rest.length + length);
        System.arraycopy(bytes, 0, all, rest.length, length);
        int whole = all.length - all.length % 3;
        ByteBuffer encoded = Base64.getEncoder().encode(ByteBuffer.wrap(all, 0, whole));
        to.raw(encoded.array(), 0, encoded.limit());
        rest = Arrays.copyOfRange(all, whole, all.length);
    }

    /** Writes text as data lines. CR, LF and CR LF each end a line. A client drops one space after the colon, so a line's own leading space is doubled. */
    private void lines(byte[] text, int length, JsonOut to) {
        int from = 0;
        while (from < length) {
            int end = ByteScan.either((byte) '\r', (byte) '\n', text, from, length);
            if (end > from) {
                to.ascii(text[from] == ' ' && (last == '\r' || last == '\n') ? " " : "")
                        .raw(text, from, end - from);
            } else if (last != '\r' || text[from] != '\n') {
                to.ascii("\ndata:");
            }
            from = Math.max(end, from + 1);
            last = text[from - 1];
        }
    }

    void end(String id, JsonOut to) {
        to.ascii(Base64.getEncoder().encodeToString(rest))
                .ascii("\nid:")
                .ascii(id)
                .ascii("\n\n");
    }

    /** Ends an event that can't be completed, by renaming it. An event's last name counts, and clients ignore the name {@code withdrawn}. */
    void withdraw(JsonOut to) {
        to.ascii("\nevent: withdrawn\n\n");
    }
}
