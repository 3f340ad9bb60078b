package dev.tidemark.resp.command;

import dev.tidemark.event.BodyHash;
import dev.tidemark.resp.protocol.ErrorReply;
import dev.tidemark.resp.protocol.Request;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;

/**
 * The option {@code IDMP producer id} or {@code IDMPAUTO producer} of {@code XADD}, which becomes an idempotency key.
 *
 * @param words the option's arguments
 */
record Idempotence(List<byte[]> words) {
    static boolean isAt(Request request, int at) {
        int more = request.count() - at - 1;
        return (more > 1 && request.is(at, "idmp")) || (more > 0 && request.is(at, "idmpauto"));
    }

    static Idempotence at(Request request, int at) {
        List<byte[]> words = request.words().subList(at + 1, at + (request.is(at, "idmp") ? 3 : 2));
        for (int i = 0; i < words.size(); i++) {
            if (words.get(i).length == 0) {
                throw ErrorReply.error("syntax error, " + request.text(at).toUpperCase(Locale.ROOT)
                        + " requires a non-empty " + (i == 0 ? "producer" : "idempotent") + " ID");
            }
        }
        return new Idempotence(words);
    }

    /**
     * Builds the idempotency key. It is a hash, because the words may be binary and long. Without an id, the entry's fields are hashed, regardless of their
     * order.
     */
    String key(List<byte[]> fields) {
        return "idmp:" + BodyHash.of(pair(words.get(0), words.size() > 1 ? words.get(1) : content(fields)));
    }

    private static byte[] content(List<byte[]> fields) {
        byte[][] pairs = new byte[fields.size() / 2][];
        Arrays.setAll(pairs, i -> pair(fields.get(2 * i), fields.get(2 * i + 1)));
        Arrays.sort(pairs, Arrays::compare);
        return BodyHash.sha256(pairs);
    }

    private static byte[] pair(byte[] first, byte[] second) {
        return BodyHash.sha256(
                ByteBuffer.allocate(Integer.BYTES).putInt(first.length).array(), first, second);
    }
}
