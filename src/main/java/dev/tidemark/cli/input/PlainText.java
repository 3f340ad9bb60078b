package dev.tidemark.cli.input;

import dev.tidemark.event.text.TextEncoding;
import java.io.IOException;
import java.io.InputStream;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * A stream of text as UTF-8, by the rules of {@link TextEncoding}. Never waits for more bytes than the next character needs, so the lines of a sender that
 * pauses arrive at once. Not thread-safe.
 */
public final class PlainText extends BlockInput {
    private static final int BUFFER_BYTES = 64 << 10;

    private final byte[] raw = new byte[BUFFER_BYTES];
    private int from;
    private int to;
    private boolean ended;
    private @Nullable TextEncoding encoding;
    private boolean atLineStart = true;
    private byte[] decoded = new byte[0];
    private int given;

    public PlainText(InputStream in) {
        super(in);
    }

    @Override
    public int read(byte[] into, int at, int length) throws IOException {
        Objects.checkFromIndexSize(at, length, into.length);
        int count = 0;
        while (count < length) {
            if (given < decoded.length || decodeNext()) {
                int piece = Math.min(length - count, decoded.length - given);
                System.arraycopy(decoded, given, into, at + count, piece);
                given += piece;
                count += piece;
            } else if (count > 0) {
                break;
            } else if (ended) {
                return -1;
            } else {
                fill();
            }
        }
        return count;
    }

    /** Decodes up to the end of the next line, or of the bytes at hand. Returns false if more bytes are needed first. */
    private boolean decodeNext() {
        if (encoding == null) {
            if (!ended && TextEncoding.isUndecided(raw, to)) {
                return false;
            }
            encoding = TextEncoding.of(raw, to);
        }
        if (atLineStart) {
            from = encoding.lineStart(raw, from, to);
            if (!ended && encoding.beginsMark(raw, from, to)) {
                return false;
            }
        }
        int lineEnd = encoding.lineEnd(raw, from, to);
        int end = lineEnd >= 0 ? lineEnd : ended ? to : encoding.decodableEnd(raw, from, to);
        if (end == from) {
            return false;
        }
        decoded = encoding.decode(raw, from, end);
        given = 0;
        from = end;
        atLineStart = lineEnd >= 0;
        return true;
    }

    private void fill() throws IOException {
        System.arraycopy(raw, from, raw, 0, to - from);
        to -= from;
        from = 0;
        int count = in.read(raw, to, raw.length - to);
        ended = count < 0;
        to += Math.max(0, count);
    }
}
