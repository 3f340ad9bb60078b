package dev.tidemark.archive.format;

/**
 * The 4 bytes that Chronicle Queue writes before a file's header, each page of its index, and each excerpt.
 *
 * <pre>
 * bit 31         bit 30      bits 29 to 0
 * NOT_COMPLETE   META_DATA   length
 * </pre>
 *
 * {@code RollFileScan} has constants of its own, because it checks the other readers.
 */
public final class LengthWord {
    /** Set while the write is unfinished. */
    public static final int NOT_COMPLETE = 0x8000_0000;
    /** Set before the header and the pages of the index. */
    public static final int META_DATA = 0x4000_0000;
    /** The word after the last excerpt of a finished file. */
    public static final int END_OF_FILE = NOT_COMPLETE | META_DATA;

    private LengthWord() {}

    /** The number of bytes that follow the word. */
    public static int length(int word) {
        return word & ~(NOT_COMPLETE | META_DATA);
    }

    /** The first offset from this one on at which a word can stand: a multiple of 4. */
    public static long aligned(long offset) {
        return (offset + 3) & ~3L;
    }
}
