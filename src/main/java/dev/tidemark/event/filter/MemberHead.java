package dev.tidemark.event.filter;

import dev.tidemark.event.chunk.ByteScan;
import org.jspecify.annotations.Nullable;

/**
 * The bytes before the value of an object's member, such as {@code ,"name":}, as they were in the last payload. The next
 * payload usually has the same, and comparing them is much cheaper than parsing the name. One thread.
 */
final class MemberHead {
    private static final int BYTES_MAX = 2 * Long.BYTES;

    /** The step that the name selects; null for none. */
    @Nullable
    PathTree step;

    int length;

    // Without a head, these match no bytes.
    private long first = 1;
    private long firstMask;
    private long second;
    private long secondMask;

    /** True if the head stands at an offset, with at least one byte after it. */
    boolean isAt(byte[] json, int at, int to) {
        return at <= json.length - BYTES_MAX
                && at + length < to
                && (((ByteScan.word(json, at) & firstMask) ^ first)
                                | ((ByteScan.word(json, at + Long.BYTES) & secondMask) ^ second))
                        == 0;
    }

    /** Takes another head, unless that is too long. It must include the quote that ends the name. */
    void remember(byte[] json, int from, int to, @Nullable PathTree selected) {
        if (to - from <= BYTES_MAX && from <= json.length - BYTES_MAX) {
            step = selected;
            length = to - from;
            firstMask = maskOf(length);
            secondMask = maskOf(length - Long.BYTES);
            first = ByteScan.word(json, from) & firstMask;
            second = ByteScan.word(json, from + Long.BYTES) & secondMask;
        }
    }

    private static long maskOf(int bytes) {
        return bytes >= Long.BYTES ? -1 : (1L << (Byte.SIZE * Math.max(0, bytes))) - 1;
    }
}
