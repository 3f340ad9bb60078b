package dev.tidemark.archive.format;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;

/**
 * Reads a roll file's header and index without the queue library. A file with a bad header must be kept from the
 * library: it waits for a file that seems unfinished, and with a damaged one it fails, or replaces the file with an
 * empty one. The index has the offset of every 256th excerpt, or of every 16th in a file that was made for blocks. The
 * queue library is Chronicle Queue.
 *
 * <pre>
 *   0x40 position of the last excerpt     0xf0 first level: positions of pages, 8 bytes each
 *   page: length word of 4 bytes, name and type; at a multiple of 8 capacity and count, then {@value #PAGE_ENTRIES} offsets of 8 bytes
 * </pre>
 */
public final class RollFileHeader {
    /** Verdicts on the start of a file. */
    public enum Verdict {
        /** The start is as this version of the library writes it. */
        GOOD,
        /** The header may be of another version, so the file must be opened alone as a trial. */
        UNKNOWN,
        /** The file was never finished, or is no roll file at all. */
        BAD
    }

    /** Number of excerpts from one index entry to the next. */
    public static final int SPACING = 256;
    /**
     * The spacing in a file for blocks. A read scans from an index entry on, so damage can hide all excerpts up to the
     * next entry.
     */
    public static final int SPACING_OF_BLOCKS = 16;

    private static final int PAGE_ENTRIES = 4 << 10;
    /** Greatest number of pages. */
    private static final int PAGES_MAX = 4 << 10;

    /** Number of entries in a full index. The library accepts no excerpt beyond them. */
    public static final long INDEX_ENTRIES_MAX = (long) PAGES_MAX * PAGE_ENTRIES;

    private static final int PAGES_AT = 0xf0;
    /** No excerpt begins below this position: the first level of the index and its first page come before. */
    private static final int EXCERPTS_FROM = PAGES_AT + 8 * PAGES_MAX + 8 * PAGE_ENTRIES;

    /** The offset of the first excerpt. */
    public static final int FIRST_EXCERPT_AT = EXCERPTS_FROM + 32;

    private static final int PAGE_NAME_BYTES = 4 + 7 + 1;

    private static final ByteBuffer NO_OFFSETS = ByteBuffer.allocate(0);

    private static final int NOT_COMPLETE = 0x8000_0000;
    private static final int META_DATA = 0x4000_0000;
    private static final int LENGTH_MIN = 64;
    private static final int LENGTH_MAX = 4 << 10;
    private static final byte[] TYPE = "SCQStore".getBytes(StandardCharsets.US_ASCII);

    /** The start as version 2026.4 writes it: the store with write position, index count 4,096, spacing 256, and data format 1. */
    private static final byte[] KNOWN = HexFormat.of()
            .parseHex("c1000040b906686561646572b608534351"
                    + "53746f726582aa000000cd7772697465506f736974696f6e8e01000000008d"
                    + "02000000000000000200000000000000" + "00000000000000000000000000000000"
                    + "c8696e646578696e67b60c53435153496e646578696e67824c000000ca696e646578436f756e74a50010"
                    + "cc696e64657853706163696e67a50001cb696e64657832496e6465788fa7c800000000000000"
                    + "c96c617374496e6465788e00000000a70000000000000000ca64617461466f726d6174a101000000");

    /** The bytes from {@link #SPACING_AT} on in which the start of a file for blocks differs. */
    private static final byte[] FOR_BLOCKS = HexFormat.of().parseHex("a110cb696e64657832496e6465788f8f");

    // The fixed bytes that begin the index's first level and its pages (their heads), up to capacity and count.
    private static final byte[] FIRST_LEVEL_HEAD =
            HexFormat.of().parseHex("24800040b90b696e64657832696e6465788e01000000008d");
    private static final byte[] PAGE_HEAD = HexFormat.of().parseHex("18800040b905696e6465788d");
    private static final byte[] PADDED_PAGE_HEAD = HexFormat.of().parseHex("1c800040b905696e6465788f8f8f8f8d");

    private static final int SPACING_AT = 0x87;
    private static final int WRITE_POSITION_AT = 0x40;
    private static final int WRITE_POSITION_END = 0x50;
    private static final int LAST_INDEX_AT = 0xb0;
    private static final int LAST_INDEX_END = 0xb8;

    private final FileChannel channel;
    private final long size;
    private final ByteBuffer start;
    private final long[] pages;
    private final int spacing;
    private ByteBuffer offsets = NO_OFFSETS;
    private int offsetsPage = -1;

    public RollFileHeader(FileChannel channel) throws IOException {
        this.channel = channel;
        size = channel.size();
        ByteBuffer first = read(0, LENGTH_MAX);
        // Read the whole first level of the index only if it is in use beyond the first bytes.
        boolean goesOn = first.limit() == LENGTH_MAX && first.getLong(LENGTH_MAX - 8) != 0;
        start = goesOn ? read(0, PAGES_AT + 8 * PAGES_MAX) : first;
        pages = new long[Math.max(0, start.limit() - PAGES_AT) / 8];
        Arrays.setAll(pages, i -> start.getLong(PAGES_AT + 8 * i));
        boolean forBlocks = start.limit() >= SPACING_AT + FOR_BLOCKS.length
                && start.slice(SPACING_AT, FOR_BLOCKS.length).equals(ByteBuffer.wrap(FOR_BLOCKS));
        spacing = forBlocks ? SPACING_OF_BLOCKS : SPACING;
    }

    /** Number of excerpts from one entry of this file's index to the next. */
    public int spacing() {
        return spacing;
    }

    public static Verdict check(Path file) throws IOException {
        try (FileChannel channel = FileChannel.open(file, StandardOpenOption.READ)) {
            return new RollFileHeader(channel).verdict();
        }
    }

    /** False if a file has only zeros where excerpts can be, as after a kill while the file was made. Its start may be damaged. */
    public static boolean isFollowedByData(Path file) throws IOException {
        ByteBuffer zeros = ByteBuffer.allocate(LENGTH_MAX);
        try (FileChannel channel = FileChannel.open(file, StandardOpenOption.READ)) {
            RollFileHeader header = new RollFileHeader(channel);
            for (long at = EXCERPTS_FROM; at < header.size; at += LENGTH_MAX) {
                ByteBuffer bytes = header.read(at, LENGTH_MAX);
                if (!bytes.equals(zeros.slice(0, bytes.limit()))) {
                    return true;
                }
            }
            return false;
        }
    }

    /**
     * Builds the bytes before the first excerpt, as the library writes them in a file for blocks.
     *
     * @param excerpts the offset of each excerpt; not empty, and no more than one page of the index covers
     */
    public static ByteBuffer image(List<Integer> excerpts) {
        int last = excerpts.size() - 1;
        long lastAt = excerpts.get(last);
        int slots = last / SPACING_OF_BLOCKS + 1;
        int page = PAGES_AT + 8 * PAGES_MAX;
        ByteBuffer image = ByteBuffer.allocate(FIRST_EXCERPT_AT).order(ByteOrder.nativeOrder());
        image.put(KNOWN).put(SPACING_AT, FOR_BLOCKS);
        // The header has the last excerpt twice: as an offset, and as that offset (high 32 bits) with its number.
        image.putLong(WRITE_POSITION_AT, lastAt).putLong(WRITE_POSITION_AT + 8, lastAt << 32 | last);
        image.putLong(LAST_INDEX_AT, (long) slots * SPACING_OF_BLOCKS);
        image.put(FIRST_LEVEL_HEAD).putLong(PAGES_MAX).putLong(1).putLong(page);
        image.position(page).put(PADDED_PAGE_HEAD).putLong(PAGE_ENTRIES).putLong(slots);
        for (int slot = 0; slot < slots; slot++) {
            image.putLong(excerpts.get(slot * SPACING_OF_BLOCKS));
        }
        return image.clear();
    }

    /** True if {@link #image} can describe so many excerpts. */
    public static boolean fitsOnePage(long excerpts) {
        return excerpts <= (long) PAGE_ENTRIES * SPACING_OF_BLOCKS;
    }

    /** Number of excerpts, by the header; 0 if its two fields about the last one disagree. */
    public long count() {
        long last = lastOffset();
        long offsetAndNumber = start.limit() < WRITE_POSITION_END ? 0 : start.getLong(WRITE_POSITION_AT + 8);
        return last >= FIRST_EXCERPT_AT && offsetAndNumber >>> 32 == last ? (offsetAndNumber & 0xffff_ffffL) + 1 : 0;
    }

    public Verdict verdict() throws IOException {
        if (start.limit() < LENGTH_MIN) {
            return Verdict.BAD;
        }
        int word = start.getInt(0);
        int length = word & ~(NOT_COMPLETE | META_DATA);
        boolean ready = (word & NOT_COMPLETE) == 0 && (word & META_DATA) != 0;
        if (!ready || length < LENGTH_MIN || length > Math.min(start.limit(), LENGTH_MAX) - 4 || !hasType()) {
            return Verdict.BAD;
        }
        // Compare everything but the fields that change: write position, spacing and last index.
        if (!isKnown(0, WRITE_POSITION_AT)
                || !isKnown(WRITE_POSITION_END, SPACING_AT)
                || !isKnown(SPACING_AT + (spacing == SPACING ? 0 : FOR_BLOCKS.length), LAST_INDEX_AT)
                || !isKnown(LAST_INDEX_END, KNOWN.length)) {
            return Verdict.UNKNOWN;
        }
        return isInside(start.getLong(WRITE_POSITION_AT)) && isIndexSound() ? Verdict.GOOD : Verdict.BAD;
    }

    private boolean hasType() {
        for (int i = 4; i + TYPE.length <= LENGTH_MIN; i++) {
            if (start.slice(i, TYPE.length).equals(ByteBuffer.wrap(TYPE))) {
                return true;
            }
        }
        return false;
    }

    /** Compares a part that doesn't change as excerpts are added. */
    private boolean isKnown(int from, int to) {
        return to <= start.limit() && start.slice(from, to - from).equals(ByteBuffer.wrap(KNOWN, from, to - from));
    }

    /** Checks the index's addresses. The library follows them unchecked, and a wild one makes it believe that the file is that large. */
    private boolean isIndexSound() throws IOException {
        for (int page = 0; page < pages.length; page++) {
            if (!isInside(pages[page])) {
                return false;
            }
            ByteBuffer ofPage = offsets(page);
            for (int at = 0; at + 8 <= ofPage.limit(); at += 8) {
                if (!isInside(ofPage.getLong(at))) {
                    return false;
                }
            }
        }
        return true;
    }

    private boolean isInside(long address) {
        return address >= 0 && address < size;
    }

    /** The offset of the last excerpt; 0 if the header's value lies outside the file. */
    public long lastOffset() {
        long last = start.limit() >= WRITE_POSITION_AT + 8 ? start.getLong(WRITE_POSITION_AT) : 0;
        return isInside(last) ? last : 0;
    }

    /**
     * True if header and index name this excerpt as the file's last one, and the library can append with that index.
     */
    public boolean endsWith(long number, long offset) throws IOException {
        // `indexed` is the last excerpt that should have an index entry. The header stores the number at which the next
        // entry is due.
        long indexed = number - number % spacing;
        return lastOffset() == offset
                && start.limit() >= LAST_INDEX_END
                && start.getLong(WRITE_POSITION_AT + 8) == (offset << 32 | number)
                && start.getLong(LAST_INDEX_AT) == indexed + spacing
                && lastKnown() == indexed
                && hasHeadsFor(indexed / spacing);
    }

    /** Compares the heads of the first level and of the last page. Only the library reads them. */
    private boolean hasHeadsFor(long lastSlot) throws IOException {
        int page = (int) (lastSlot / PAGE_ENTRIES);
        return isHead(KNOWN.length, FIRST_LEVEL_HEAD, page + 1)
                && isHead(
                        pages[page], pages[page] % 8 == 0 ? PADDED_PAGE_HEAD : PAGE_HEAD, lastSlot % PAGE_ENTRIES + 1);
    }

    private boolean isHead(long at, byte[] head, long count) throws IOException {
        ByteBuffer wanted = ByteBuffer.allocate(head.length + 16).order(ByteOrder.nativeOrder());
        return read(at, wanted.capacity())
                .equals(wanted.put(head).putLong(PAGE_ENTRIES).putLong(count).flip());
    }

    /** True if a page of the index begins at this offset. */
    public boolean isPage(long at) {
        for (long address : pages) {
            if (address == at && at != 0) {
                return true;
            }
        }
        return false;
    }

    /** The offset of an excerpt whose number is a multiple of {@link #spacing}; 0 if the index lacks it. */
    public long offsetOf(long number) throws IOException {
        long slot = number / spacing;
        int at = (int) (slot % PAGE_ENTRIES) * 8;
        ByteBuffer ofPage = slot / PAGE_ENTRIES < pages.length ? offsets((int) (slot / PAGE_ENTRIES)) : NO_OFFSETS;
        long offset = at + 8 <= ofPage.limit() ? ofPage.getLong(at) : 0;
        return isInside(offset) ? offset : 0;
    }

    /** The number of the last excerpt in the index, a multiple of {@link #spacing}; 0 if there is none. */
    public long lastKnown() throws IOException {
        for (int page = pages.length - 1; page >= 0; page--) {
            ByteBuffer ofPage = offsets(page);
            for (int at = ofPage.limit() / 8 * 8 - 8; at >= 0; at -= 8) {
                long offset = ofPage.getLong(at);
                if (offset != 0 && isInside(offset)) {
                    return ((long) page * PAGE_ENTRIES + at / 8) * spacing;
                }
            }
        }
        return 0;
    }

    /** The offsets in an index page; empty if there is no such page. */
    private ByteBuffer offsets(int page) throws IOException {
        if (pages[page] == 0 || !isInside(pages[page])) {
            return NO_OFFSETS;
        }
        if (offsetsPage != page) {
            // The offsets follow the page's name, padding up to a multiple of 8, and 16 bytes for capacity and count.
            offsets = read((pages[page] + PAGE_NAME_BYTES + 7 & ~7L) + 16, 8 * PAGE_ENTRIES);
            offsetsPage = page;
        }
        return offsets;
    }

    private ByteBuffer read(long at, int length) throws IOException {
        ByteBuffer bytes = ByteBuffer.allocate(length).order(ByteOrder.nativeOrder());
        int read;
        do {
            read = channel.read(bytes, at + bytes.position());
        } while (read > 0 && bytes.hasRemaining());
        return bytes.flip();
    }
}
