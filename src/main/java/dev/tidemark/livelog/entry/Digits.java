package dev.tidemark.livelog.entry;

import dev.tidemark.event.id.Position;
import io.vertx.core.buffer.Buffer;

/** Writes and reads numbers and entry ids in Redis's form, without a detour over text. */
public final class Digits {
    /** The result of {@link #parse} for bytes that aren't a number in its only allowed form. */
    static final long NONE = Long.MIN_VALUE;
    /** The result of {@link #parse(Buffer, int, int)} for a number above 2^63 - 1. */
    static final long TOO_LARGE = NONE + 1;

    private Digits() {}

    public static byte[] of(long number) {
        if (number == Long.MIN_VALUE) {
            throw new IllegalArgumentException("stands for no number");
        }
        int sign = number < 0 ? 1 : 0;
        byte[] digits = new byte[sign + length(Math.abs(number))];
        digits[0] = '-';
        int unused = writeBackwards(Math.abs(number), digits, digits.length);
        return digits;
    }

    private static int length(long number) {
        int length = 1;
        for (long rest = number; rest >= 10; rest /= 10) {
            length++;
        }
        return length;
    }

    /** An entry id as {@code ms-seq}. */
    public static byte[] ofEntryId(Position position) {
        if (position.ms() > Position.PLAIN_MAX || position.seq() > Position.PLAIN_MAX) {
            return EntryCodec.ascii(position.entryId());
        }
        byte[] digits = new byte[length(position.ms()) + 1 + length(position.seq())];
        int start = writeBackwards(position.seq(), digits, digits.length);
        digits[--start] = '-';
        int unused = writeBackwards(position.ms(), digits, start);
        return digits;
    }

    private static int writeBackwards(long number, byte[] target, int end) {
        int at = end;
        long rest = number;
        do {
            target[--at] = (byte) ('0' + rest % 10);
            rest /= 10;
        } while (rest > 0);
        return at;
    }

    /** Parses a number without a plus sign, leading zeros or anything else; {@link #NONE} if it isn't one, or too large. */
    public static long parse(Buffer text) {
        boolean negative = text.length() > 0 && text.getByte(0) == '-';
        long number = parse(text, negative ? 1 : 0, text.length());
        return number < 0 || (negative && number == 0) ? NONE : negative ? -number : number;
    }

    /** Parses the digits of {@code text} from {@code from} to {@code to}, without leading zeros. */
    public static long parse(Buffer text, int from, int to) {
        if (to <= from || (to > from + 1 && text.getByte(from) == '0')) {
            return NONE;
        }
        long number = 0;
        for (int i = from; i < to; i++) {
            int digit = text.getByte(i) - '0';
            if (digit < 0 || digit > 9) {
                return NONE;
            }
            boolean fits = number >= 0 && number <= (Long.MAX_VALUE - digit) / 10;
            number = fits ? number * 10 + digit : TOO_LARGE;
        }
        return number;
    }
}
