package dev.tidemark.client.wire;

import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.net.ProtocolException;
import java.net.http.HttpHeaders;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** Reads one HTTP/1 response. A read that times out loses nothing. One thread at a time. */
final class ResponseReader {
    /** Largest head of a response, as in the JDK's client. */
    private static final int HEAD_BYTES_MAX = 384 << 10;

    private static final int PIECE_BYTES = 64 << 10;

    private enum State {
        STATUS,
        HEADERS,
        SIZED,
        UNTIL_CLOSE,
        CHUNK_SIZE,
        CHUNK,
        CHUNK_END,
        TRAILERS,
        DONE
    }

    private final InputStream in;
    private final boolean wantsBody;
    private final Map<String, List<String>> fields = new TreeMap<>(String.CASE_INSENSITIVE_ORDER);
    private State state = State.STATUS;
    private byte[] bytes = new byte[2 << 10];
    private int from;
    private int to;
    /** Bytes of lines since the last piece of the body. */
    private int lineBytes;
    /** Bytes that the body or the chunk still lacks. */
    private long left;

    private int status;
    private boolean keepsAlive;

    /** @param wantsBody false for the method HEAD */
    ResponseReader(InputStream in, boolean wantsBody) {
        this.in = in;
        this.wantsBody = wantsBody;
    }

    /** Reads the head, if that isn't done yet. */
    int status() throws IOException {
        while (state == State.STATUS || state == State.HEADERS) {
            state = after(line());
        }
        return status;
    }

    HttpHeaders headers() {
        return HttpHeaders.of(fields, (name, value) -> true);
    }

    /** The next piece of the body, valid until the next call; null at the end. */
    @Nullable
    ByteBuffer next() throws IOException {
        while (state != State.SIZED && state != State.CHUNK && state != State.UNTIL_CLOSE) {
            if (state == State.DONE) {
                return null;
            }
            state = after(line());
        }
        if (from == to && !fill()) {
            return null;
        }
        ByteBuffer piece = ByteBuffer.wrap(bytes, from, (int) Math.min(left, to - from));
        from += piece.remaining();
        left -= piece.remaining();
        lineBytes = 0;
        state = left > 0 ? state : state == State.CHUNK ? State.CHUNK_END : State.DONE;
        return piece;
    }

    boolean hasBegun() {
        return to > 0 || status > 0;
    }

    /** True if the connection can take another request. */
    boolean keepsAlive() {
        return state == State.DONE && keepsAlive && from == to;
    }

    private State after(String line) throws ProtocolException {
        return switch (state) {
            case STATUS -> {
                boolean isHttp = line.startsWith("HTTP/1.") && line.length() >= 12;
                status = (int) number(isHttp ? line.substring(9, 12) : "", 10, "status line");
                keepsAlive = line.startsWith("HTTP/1.1");
                fields.clear();
                yield State.HEADERS;
            }
            case HEADERS -> line.isEmpty() ? framing() : header(line);
            case CHUNK_SIZE -> {
                left = number(line.split(";", 2)[0].strip(), 16, "chunk size");
                yield left > 0 ? State.CHUNK : State.TRAILERS;
            }
            case CHUNK_END -> {
                if (!line.isEmpty()) {
                    throw new ProtocolException("a chunk of the response is longer than its size");
                }
                yield State.CHUNK_SIZE;
            }
            default -> line.isEmpty() ? State.DONE : State.TRAILERS;
        };
    }

    /** Parses a header. Skips lines without a name, and continuation lines, because Tidemark never wraps a header. */
    private State header(String line) {
        int colon = line.indexOf(':');
        if (colon > 0 && line.charAt(0) > ' ') {
            fields.computeIfAbsent(line.substring(0, colon).trim(), name -> new ArrayList<>(1))
                    .add(line.substring(colon + 1).trim());
        }
        return State.HEADERS;
    }

    private State framing() throws ProtocolException {
        keepsAlive &= !values("Connection").contains("close");
        if (status < 200) {
            return State.STATUS;
        }
        if (!wantsBody || status == 204 || status == 304) {
            return State.DONE;
        }
        if (values("Transfer-Encoding").endsWith("chunked")) {
            return State.CHUNK_SIZE;
        }
        List<String> lengths = fields.get("Content-Length");
        if (lengths == null) {
            left = Long.MAX_VALUE;
            return State.UNTIL_CLOSE;
        }
        left = number(lengths.stream().allMatch(lengths.get(0)::equals) ? lengths.get(0) : "", 10, "Content-Length");
        return left > 0 ? State.SIZED : State.DONE;
    }

    private String values(String name) {
        return String.join(",", fields.getOrDefault(name, List.of())).toLowerCase(Locale.ROOT);
    }

    private static long number(String text, int radix, String what) throws ProtocolException {
        boolean isNumber = !text.isEmpty() && text.length() <= 15;
        for (int i = 0; isNumber && i < text.length(); i++) {
            isNumber = Character.digit(text.charAt(i), radix) >= 0;
        }
        if (!isNumber) {
            throw new ProtocolException("the response has an invalid " + what);
        }
        return Long.parseLong(text, radix);
    }

    private String line() throws IOException {
        for (int length = 0; lineBytes + length < HEAD_BYTES_MAX; length++) {
            if (from + length == to) {
                boolean unused = fill();
            }
            if (bytes[from + length] == '\n') {
                int text = length > 0 && bytes[from + length - 1] == '\r' ? length - 1 : length;
                String line = new String(bytes, from, text, StandardCharsets.ISO_8859_1);
                from += length + 1;
                lineBytes += length + 1;
                return line;
            }
        }
        throw new ProtocolException("the head of the response is too long");
    }

    /** Reads once. False at the end of a body that ends with its connection. */
    private boolean fill() throws IOException {
        boolean grows = to == bytes.length && (from == 0 || to < PIECE_BYTES);
        byte[] next = grows ? new byte[bytes.length * 4] : bytes;
        System.arraycopy(bytes, from, next, 0, to - from);
        bytes = next;
        to -= from;
        from = 0;
        int count = in.read(bytes, to, Math.min(PIECE_BYTES, bytes.length - to));
        if (count < 0 && state != State.UNTIL_CLOSE) {
            throw new EOFException("it ended " + (hasBegun() ? "within" : "without") + " a response");
        }
        to += Math.max(0, count);
        return count >= 0;
    }
}
