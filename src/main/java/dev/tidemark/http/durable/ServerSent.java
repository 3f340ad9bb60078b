package dev.tidemark.http.durable;

import dev.tidemark.event.chunk.ByteScan;
import dev.tidemark.http.json.JsonOut;
import java.util.Arrays;
import java.util.Base64;

/** Writes the data events of an event stream. No data can end its event, or begin another one. */
final class ServerSent {
    private ServerSent() {}

    /** @param isText false to write the bytes in Base64 */
    static void data(boolean isText, byte[] bytes, int length, JsonOut to) {
        to.ascii("event: data\n");
        if (isText) {
            lines(bytes, length, to);
        } else {
            byte[] encoded = Base64.getEncoder().encode(Arrays.copyOf(bytes, length));
            to.ascii("data:").raw(encoded, 0, encoded.length).ascii("\n");
        }
        to.ascii("\n");
    }

    /** CR, LF and CR LF each end a line. A client drops one space after the colon, so a line's own first space gets another. */
    private static void lines(byte[] text, int length, JsonOut to) {
        int from = 0;
        while (from <= length) {
            int end = ByteScan.either((byte) '\r', (byte) '\n', text, from, length);
            to.ascii(from < end && text[from] == ' ' ? "data: " : "data:")
                    .raw(text, from, end - from)
                    .ascii("\n");
            from = end + (end + 1 < length && text[end] == '\r' && text[end + 1] == '\n' ? 2 : 1);
        }
    }
}
