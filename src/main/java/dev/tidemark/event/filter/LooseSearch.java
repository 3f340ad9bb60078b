package dev.tidemark.event.filter;

import dev.tidemark.event.chunk.ByteScan;

/** Finds a text however JSON has escaped it, and optionally in any case. Takes linear time. Immutable. */
final class LooseSearch {
    /** The second level is for JSON inside a JSON string, which is usual in fields from Redis. */
    private static final int ESCAPE_LEVELS = 2;

    private final TextSearch search;
    private final boolean anyCase;

    LooseSearch(Value literal, boolean anyCase) {
        this.anyCase = anyCase;
        if (anyCase) {
            Scratch scratch = new Scratch();
            Value folded = new Value();
            int length = scratch.foldCase(literal.bytes, literal.from, literal.to);
            folded.setText(scratch.folded, 0, length);
            search = folded.search();
        } else {
            search = literal.search();
        }
    }

    boolean isIn(Value value, Scratch scratch) {
        byte[] text = value.bytes;
        int from = value.from;
        int to = value.to;
        for (int level = 0; !isWrittenIn(text, from, to, scratch); level++) {
            if (level == ESCAPE_LEVELS || ByteScan.either((byte) '\\', (byte) '\\', text, from, to) == to) {
                return false;
            }
            to = scratch.unescape(text, from, to);
            from = 0;
            text = scratch.unescaped;
        }
        return true;
    }

    private boolean isWrittenIn(byte[] text, int from, int to, Scratch scratch) {
        if (!anyCase) {
            return search.isIn(text, from, to);
        }
        int length = scratch.foldCase(text, from, to);
        return search.isIn(scratch.folded, 0, length);
    }

    /** Buffers for the other spellings of a text, reused for the next one. One thread. */
    static final class Scratch {
        private static final byte[] EMPTY = {};
        private static final int KEPT_BYTES_MAX = 4 << 10;

        private byte[] unescaped = EMPTY;
        private byte[] folded = EMPTY;

        /** Lets go of large buffers. */
        void shrink() {
            if (unescaped.length > KEPT_BYTES_MAX || folded.length > KEPT_BYTES_MAX) {
                unescaped = EMPTY;
                folded = EMPTY;
            }
        }

        /** Fills {@link #unescaped}, and returns the length. The text may be that buffer, because it only gets shorter. */
        private int unescape(byte[] text, int from, int to) {
            unescaped = unescaped.length < to - from ? new byte[to - from] : unescaped;
            return JsonBytes.unescape(text, from, to, unescaped);
        }

        /** Fills {@link #folded} with one case of each letter, and returns the length. Bytes that aren't UTF-8 stay. */
        private int foldCase(byte[] text, int from, int to) {
            // A few letters of two bytes have three in the other case.
            int room = to - from + (to - from) / 2;
            folded = folded.length < room ? new byte[room] : folded;
            int length = 0;
            int at = from;
            while (at < to) {
                byte first = text[at];
                int size = first >= 0 ? 1 : Integer.numberOfLeadingZeros(~first << 24);
                if (size == 1 || size > 4 || at + size > to || !ByteScan.isUtf8(text, at, at + size)) {
                    folded[length++] = first >= 'A' && first <= 'Z' ? (byte) (first + 'a' - 'A') : first;
                    at++;
                } else {
                    int point = first & (0x7f >> size);
                    for (int i = 1; i < size; i++) {
                        point = (point << 6) | (text[at + i] & 0x3f);
                    }
                    length = ByteScan.putUtf8(Character.toLowerCase(Character.toUpperCase(point)), folded, length);
                    at += size;
                }
            }
            return length;
        }
    }
}
