package dev.tidemark.resp.command;

import dev.tidemark.event.id.Position;
import dev.tidemark.event.time.PlausibleTimes;
import dev.tidemark.resp.protocol.ErrorReply;
import java.nio.charset.StandardCharsets;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * An id as it is written in a command: {@code 1764440000123-4}, {@code 1764440000123}, {@code -} or {@code +}.
 *
 * @param ms unsigned
 * @param seq unsigned
 */
public record EntryId(long ms, long seq) {
    /** The greatest unsigned number. */
    private static final long MAX = -1L;

    private static final EntryId FIRST = new EntryId(0, 0);
    private static final EntryId LAST = new EntryId(MAX, MAX);
    private static final Pattern FORM = Pattern.compile("\\+?(\\d+)(?:-\\+?(\\d+))?");
    private static final Pattern BARE_TIME = Pattern.compile("[1-9]\\d{12,19}");
    private static final int LENGTH_MAX = 127;

    /** Most digits that always fit a long. */
    private static final int PLAIN_DIGITS_MAX = 18;

    /** Parses an id, {@code -} or {@code +}. */
    public static EntryId orSign(byte[] word) {
        return parse(word, 0, true);
    }

    /** Parses the start of a range, and returns its first id. {@code (} before an id excludes that id. */
    public static EntryId rangeStart(byte[] word) {
        if (!isExclusive(word)) {
            return parse(word, 0, true);
        }
        EntryId id = parse(afterBracket(word), 0, false);
        if (id.equals(LAST)) {
            throw ErrorReply.error("invalid start ID for the interval");
        }
        return id.seq == MAX ? new EntryId(id.ms + 1, 0) : new EntryId(id.ms, id.seq + 1);
    }

    /** Parses the end of a range, and returns its last id. {@code (} before an id excludes that id. */
    public static EntryId rangeEnd(byte[] word) {
        if (!isExclusive(word)) {
            return parse(word, MAX, true);
        }
        EntryId id = parse(afterBracket(word), MAX, false);
        if (id.equals(FIRST)) {
            throw ErrorReply.error("invalid end ID for the interval");
        }
        return id.seq == 0 ? new EntryId(id.ms - 1, MAX) : new EntryId(id.ms, id.seq - 1);
    }

    /** Parses an id, and refuses {@code -} and {@code +}. */
    public static EntryId exact(byte[] word) {
        EntryId plain = plainOrNull(word);
        return plain == null ? parse(word, 0, false) : plain;
    }

    /**
     * Checks the id after which a group shall continue. A bare number is a time in milliseconds, and one that lies
     * years ahead would make the group skip all events. A shorter number skips none.
     */
    public static byte[] plausibleStart(byte[] word, long nowMs) {
        String text = new String(word, StandardCharsets.ISO_8859_1);
        String doubt = BARE_TIME.matcher(text).matches()
                ? PlausibleTimes.ofCutoff(nowMs).doubt(text)
                : null;
        if (doubt != null) {
            throw ErrorReply.error("the id " + text + " lies years ahead, so the group would skip all entries."
                    + " If that is meant, write " + text + "-0");
        }
        return word;
    }

    /** The fast path for ids as the server writes them; null for any other form. */
    private static @Nullable EntryId plainOrNull(byte[] word) {
        long ms = -1;
        long number = 0;
        int digits = 0;
        for (byte b : word) {
            if (b == '-' && ms < 0 && digits > 0) {
                ms = number;
                number = 0;
                digits = 0;
            } else if (b >= '0' && b <= '9' && digits < PLAIN_DIGITS_MAX) {
                number = 10 * number + b - '0';
                digits++;
            } else {
                return null;
            }
        }
        return ms < 0 || digits == 0 ? null : new EntryId(ms, number);
    }

    /** True if a bound of a range excludes its id. */
    public static boolean isExclusive(byte[] word) {
        return word.length > 1 && word[0] == '(';
    }

    private static byte[] afterBracket(byte[] word) {
        return java.util.Arrays.copyOfRange(word, 1, word.length);
    }

    /** @param missingSeq second part of an id that has none */
    private static EntryId parse(byte[] word, long missingSeq, boolean takesSigns) {
        String text = new String(word, StandardCharsets.ISO_8859_1);
        if (takesSigns && text.equals("-")) {
            return FIRST;
        }
        if (takesSigns && text.equals("+")) {
            return LAST;
        }
        Matcher form = FORM.matcher(text);
        if (text.length() > LENGTH_MAX || !form.matches()) {
            throw invalid();
        }
        try {
            return new EntryId(
                    Long.parseUnsignedLong(form.group(1)),
                    form.group(2) == null ? missingSeq : Long.parseUnsignedLong(form.group(2)));
        } catch (NumberFormatException outOfRange) {
            throw invalid();
        }
    }

    private static ErrorReply invalid() {
        return ErrorReply.error("Invalid stream ID specified as stream command argument");
    }

    /** This id as a position. */
    public Position position() {
        return new Position(Position.held(ms), Position.held(seq));
    }

    /** The position just before this id, from which a read includes the id. */
    Position before() {
        return position().previous();
    }
}
