package dev.tidemark.resp.protocol;

import io.netty.buffer.ByteBuf;
import io.netty.util.ByteProcessor;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Parses requests, however the bytes are cut into buffers. A request is an array of byte strings, or a line of words:
 *
 * <pre>
 *   *2 CRLF  $4 CRLF XLEN CRLF  $6 CRLF orders CRLF
 *   XLEN orders LF
 * </pre>
 *
 * Consumes each byte string as soon as it is complete. An incomplete one stays in the buffer, so a length that is announced takes no
 * memory. Owned by one connection.
 */
public final class RequestParser {
    /** Greatest size of a request. Only an {@code XADD} may be larger. */
    public static final int BYTES_MAX = 1 << 20;
    /** Greatest size of a request from a client that hasn't presented a token yet. */
    static final int UNKNOWN_BYTES_MAX = 16 << 10;
    /** Longest line. */
    static final int LINE_BYTES_MAX = 64 << 10;

    private static final int NONE = -1;
    /** Most digits that always fit an int. */
    private static final int PLAIN_DIGITS_MAX = 9;

    private List<byte[]> words = new ArrayList<>();
    private int bytes;
    /** Number of byte strings that the request under way still lacks. */
    private int missing;
    /** Length of the next byte string; {@link #NONE} if that hasn't come. */
    private int length = NONE;

    /** Heap of the current request's words that are parsed so far. */
    public int bytes() {
        return bytes;
    }

    /** Parses the next request of a client that may not write. */
    public @Nullable Request parse(ByteBuf in, boolean known) {
        return parse(in, known, BYTES_MAX);
    }

    /**
     * Parses the next request from the buffer.
     *
     * @param known true if the client may read, so that its requests may be large
     * @param addBytesMax greatest size of an {@code XADD} of such a client; at least {@link #BYTES_MAX}
     * @return null if the request isn't whole yet
     * @throws ErrorReply if the bytes aren't a request; nothing can be parsed after that
     */
    public @Nullable Request parse(ByteBuf in, boolean known, int addBytesMax) {
        int bytesMax = known ? BYTES_MAX : UNKNOWN_BYTES_MAX;
        while (missing == 0) {
            if (!in.isReadable()) {
                return null;
            }
            boolean isArray = in.getByte(in.readerIndex()) == '*';
            if (isArray ? !beginArray(in, bytesMax) : !takeLine(in)) {
                return null;
            }
            if (!isArray && !words.isEmpty()) {
                bytes = new Request(words).bytes();
                return taken();
            }
        }
        while (missing > 0) {
            boolean adds = known && !words.isEmpty() && Request.is(words.get(0), "xadd");
            if (!takeWord(in, adds ? addBytesMax : bytesMax)) {
                return null;
            }
        }
        return taken();
    }

    private Request taken() {
        Request request = new Request(words, bytes);
        words = new ArrayList<>();
        bytes = 0;
        return request;
    }

    // ---- refusals begin with the words of Redis, which clients know

    private static ErrorReply tooLarge(String what, int bytesMax) {
        return ErrorReply.protocol(
                (bytesMax >= BYTES_MAX ? "invalid " : "unauthenticated ") + what + "; a request may have " + bytesMax
                        + " bytes, with " + Request.WORD_BYTES + " more counted for each argument");
    }

    private static ErrorReply lineTooLong(String what) {
        return ErrorReply.protocol(what + "; a line may have " + LINE_BYTES_MAX + " bytes");
    }

    // ---- lines

    /** Parses a line of words. An empty line has none. */
    private boolean takeLine(ByteBuf in) {
        int end = in.forEachByte(ByteProcessor.FIND_LF);
        if ((end < 0 ? in.writerIndex() : end) - in.readerIndex() > LINE_BYTES_MAX) {
            throw lineTooLong("too big inline request");
        }
        if (end < 0) {
            return false;
        }
        byte[] line = new byte[end - in.readerIndex()];
        in.readBytes(line).skipBytes(1);
        words = LineWords.split(line);
        return true;
    }

    // ---- arrays

    /** Parses the number of byte strings. An array without any is skipped, as in Redis. */
    private boolean beginArray(ByteBuf in, int bytesMax) {
        Long count = takeNumber(in, "too big mbulk count string", "invalid multibulk length");
        if (count == null) {
            return false;
        }
        if (count > bytesMax / Request.WORD_BYTES) {
            throw tooLarge("multibulk length", bytesMax);
        }
        missing = (int) Math.max(0, count);
        return true;
    }

    private boolean takeWord(ByteBuf in, int bytesMax) {
        if (length == NONE) {
            if (!in.isReadable()) {
                return false;
            }
            byte first = in.getByte(in.readerIndex());
            if (first != '$') {
                throw ErrorReply.protocol("expected '$', got '" + (char) (first & 0xff) + "'");
            }
            Long announced = takeNumber(in, "too big bulk count string", "invalid bulk length");
            if (announced == null) {
                return false;
            }
            if (announced < 0) {
                throw ErrorReply.protocol("invalid bulk length");
            }
            if (announced > bytesMax - bytes) {
                throw tooLarge("bulk length", announced > BYTES_MAX - bytes ? Math.max(BYTES_MAX, bytesMax) : bytesMax);
            }
            length = announced.intValue();
        }
        if (in.readableBytes() < length + 2) {
            return false;
        }
        byte[] word = new byte[length];
        in.readBytes(word).skipBytes(2);
        words.add(word);
        bytes += length + Request.WORD_BYTES;
        length = NONE;
        missing--;
        return true;
    }

    /** Parses the number after a type byte, up to the end of its line; null if the line isn't complete yet. */
    private static @Nullable Long takeNumber(ByteBuf in, String tooLong, String invalid) {
        int from = in.readerIndex() + 1;
        Long plain = takePlainNumber(in, from);
        if (plain != null) {
            return plain;
        }
        int end = in.forEachByte(ByteProcessor.FIND_CR);
        if ((end < 0 ? in.writerIndex() : end) - from > LINE_BYTES_MAX) {
            throw lineTooLong(tooLong);
        }
        if (end < 0 || end + 1 >= in.writerIndex()) {
            return null;
        }
        byte[] digits = new byte[end - from];
        in.getBytes(from, digits);
        in.readerIndex(end + 2);
        Long number = Request.numberOrNull(digits);
        if (number == null) {
            throw ErrorReply.protocol(invalid);
        }
        return number;
    }

    /** The fast path for a small positive number whose line is complete; null for anything else. */
    private static @Nullable Long takePlainNumber(ByteBuf in, int from) {
        int last = Math.min(from + PLAIN_DIGITS_MAX, in.writerIndex() - 2);
        long number = 0;
        for (int at = from; at <= last; at++) {
            byte b = in.getByte(at);
            if (b == '\r' && number > 0) {
                in.readerIndex(at + 2);
                return number;
            }
            if (b < (number == 0 ? '1' : '0') || b > '9') {
                break;
            }
            number = 10 * number + b - '0';
        }
        return null;
    }
}
