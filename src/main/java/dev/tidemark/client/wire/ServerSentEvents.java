package dev.tidemark.client.wire;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * Reads the messages of an event stream, as defined by the WHATWG's HTML standard. Each line is a field, and an empty line ends a message. A message that isn't
 * ended when the stream ends is dropped. Lines end at LF or CRLF. The fields {@code id} and {@code retry} and comments are skipped. Not thread-safe.
 */
public final class ServerSentEvents {
    /** Type of a message that doesn't name its type. */
    public static final String UNNAMED = "message";

    private final LineReader lines;
    private final int messageBytesMax;

    // The message so far.
    private String type = UNNAMED;
    private byte @Nullable [] data;

    /** One message. Its data belong to the caller of {@link #next}. */
    @SuppressWarnings("ArrayRecordComponent") // nobody compares messages
    public record Message(String type, byte[] data) {}

    /** @param messageBytesMax greatest length of a message's data; a longer message is an {@link IOException} */
    public ServerSentEvents(InputStream in, int messageBytesMax) {
        lines = new LineReader(in, messageBytesMax);
        this.messageBytesMax = messageBytesMax;
    }

    /** Waits for the next message; null at the end of the stream. */
    public @Nullable Message next() throws IOException {
        return next(true);
    }

    /** The next message if it has arrived whole; otherwise null. */
    public @Nullable Message poll() throws IOException {
        return next(false);
    }

    private @Nullable Message next(boolean waits) throws IOException {
        byte[] line;
        while ((waits || lines.ready()) && (line = lines.next()) != null) {
            if (line.length == 0) {
                Message whole = data == null ? null : new Message(type, data);
                type = UNNAMED;
                data = null;
                if (whole != null) {
                    return whole;
                }
                continue;
            }
            int colon = colon(line);
            switch (new String(line, 0, colon, StandardCharsets.UTF_8)) {
                case "data" -> data = data == null ? value(line, colon) : joined(data, value(line, colon));
                case "event" -> {
                    String named = new String(value(line, colon), StandardCharsets.UTF_8);
                    type = named.isEmpty() ? UNNAMED : named;
                }
                default -> {
                    // a field that isn't needed here
                }
            }
        }
        return null;
    }

    /** Index at which the field's name ends. */
    private static int colon(byte[] line) {
        int at = 0;
        while (at < line.length && line[at] != ':') {
            at++;
        }
        return at;
    }

    /** The field's value: the bytes after the colon and one space. */
    private static byte[] value(byte[] line, int colon) {
        int from = Math.min(colon + 1, line.length);
        return Arrays.copyOfRange(line, from < line.length && line[from] == ' ' ? from + 1 : from, line.length);
    }

    private byte[] joined(byte[] data, byte[] more) throws IOException {
        if (data.length + 1L + more.length > messageBytesMax) {
            throw new IOException("a message is longer than " + messageBytesMax + " bytes");
        }
        ByteArrayOutputStream both = new ByteArrayOutputStream(data.length + 1 + more.length);
        both.writeBytes(data);
        both.write('\n');
        both.writeBytes(more);
        return both.toByteArray();
    }
}
