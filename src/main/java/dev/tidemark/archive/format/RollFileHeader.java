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
 * Reads the header and the index of a roll file without the queue library, Chronicle Queue, which writes them.
 *
 * <p>The library must never open a file with a bad header. It would wait for a file that seems unfinished. With a
 * damaged file, it would fail, or replace the file with an empty one. So {@link #check} judges a file first. The other
 * methods locate excerpts, and help to verify and rebuild a header.
 *
 * <pre>
 *   0x00      header: a length word with two flags, then named fields
 *     0x40      offset of the last excerpt
 *     0x48      that offset again (high 32 bits), with the excerpt's number (low 32 bits)
 *     0x87      index spacing
 *     0x98      offset of the index's first level
 *     0xb0      number of the excerpt that gets the next index entry
 *   0xc8      first level of the index: head, capacity, count
 *     0xf0      the offsets of up to 4,096 pages, 8 bytes each; 0 for a page that doesn't exist
 *   0x80f0    first page of the index: head, capacity, count, and the offsets of up to 4,096 excerpts
 *   0x10110   the excerpts; further pages lie among them
 * </pre>
 *
 * <p>Excerpts are numbered from 0. The index has an entry, or <i>slot</i>, for every 256th excerpt, or for every 16th
 * in a file that was made for blocks. For example, with a spacing of 256, a search for excerpt 600 takes the offset of
 * excerpt 512 from slot 2 of the first page, and scans on from there. A <i>head</i> is the fixed bytes with which the
 * library begins a part of the index: a length word, a name and a type.
 */
public final class RollFileHeader {
    /** Verdicts on the start of a file. */
    public enum Verdict {
        /** The start is as this version of the library writes it. */
        GOOD,
        /**
         * The header may be from another version of the library. Only a trial opening shows if the file can be used.
         */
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

    /** Number of slots in a page of the index. */
    private static final int PAGE_ENTRIES = 4 << 10;
    /** Greatest number of pages. */
    private static final int PAGES_MAX = 4 << 10;

    /** Number of entries in a full index. The library accepts no excerpt beyond them. */
    public static final long INDEX_ENTRIES_MAX = (long) PAGES_MAX * PAGE_ENTRIES;

    /** The header's field with the offset of the index's first level. */
    private static final int FIRST_LEVEL_AT = 0x98;
    /** Offset of the list of pages in the index's first level. */
    private static final int PAGES_AT = 0xf0;
    /** No excerpt begins below this position: the first level of the index and its first page come before. */
    private static final int EXCERPTS_FROM = PAGES_AT + 8 * PAGES_MAX + 8 * PAGE_ENTRIES;

    /** The offset of the first excerpt. */
    public static final int FIRST_EXCERPT_AT = EXCERPTS_FROM + 32;

    /** Size of a page's head without padding: length word, name and type. */
    private static final int PAGE_NAME_BYTES = 4 + 7 + 1;

    private static final ByteBuffer NO_OFFSETS = ByteBuffer.allocate(0);

    // The range of plausible lengths of a header. LENGTH_MAX is also the size of the first read.
    private static final int LENGTH_MIN = 64;
    private static final int LENGTH_MAX = 4 << 10;
    /** The name of the library's class for a file. A header without this name isn't that of a roll file. */
    private static final byte[] TYPE = "SCQStore".getBytes(StandardCharsets.US_ASCII);

    /**
     * The header of an empty file, as version 2026.4 of the library writes it: 4,096 slots in a page, spacing 256, and
     * data format 1.
     */
    private static final byte[] KNOWN = HexFormat.of()
            .parseHex("c1000040b906686561646572b608534351"
                    + "53746f726582aa000000cd7772697465506f736974696f6e8e01000000008d"
                    + "02000000000000000200000000000000" + "00000000000000000000000000000000"
                    + "c8696e646578696e67b60c53435153496e646578696e67824c000000ca696e646578436f756e74a50010"
                    + "cc696e64657853706163696e67a50001cb696e64657832496e6465788fa7c800000000000000"
                    + "c96c617374496e6465788e00000000a70000000000000000ca64617461466f726d6174a101000000");

    /** In a file for blocks, these bytes replace those of {@link #KNOWN} from {@link #SPACING_AT} on. */
    private static final byte[] FOR_BLOCKS = HexFormat.of().parseHex("a110cb696e64657832496e6465788f8f");

    // The heads of the index's first level and of its pages. Capacity and count follow a head, at a multiple of 8. So a
    // page that itself begins at a multiple of 8 has 4 bytes of padding in its head.
    private static final byte[] FIRST_LEVEL_HEAD =
            HexFormat.of().parseHex("24800040b90b696e64657832696e6465788e01000000008d");
    private static final byte[] PAGE_HEAD = HexFormat.of().parseHex("18800040b905696e6465788d");
    private static final byte[] PADDED_PAGE_HEAD = HexFormat.of().parseHex("1c800040b905696e6465788f8f8f8f8d");

    // The header's fields that differ between files. The "write position" is the two fields about the last excerpt. The
    // "last index" is the number of the excerpt that gets the next slot.
    private static final int SPACING_AT = 0x87;
    private static final int WRITE_POSITION_AT = 0x40;
    private static final int WRITE_POSITION_END = 0x50;
    private static final int LAST_INDEX_AT = 0xb0;
    private static final int LAST_INDEX_END = 0xb8;

    private final FileChannel channel;
    private final long size;
    /** The file's first bytes: the header, and at least the used part of the index's first level. */
    private final ByteBuffer start;
    /** The offset of each page of the index; 0 for a page that doesn't exist. */
    private final long[] pages;

    private final int spacing;
    // The slots of the page that was read last, and that page's number.
    private ByteBuffer offsets = NO_OFFSETS;
    private int offsetsPage = -1;

    public RollFileHeader(FileChannel channel) throws IOException {
        this.channel = channel;
        size = channel.size();
        ByteBuffer first = read(0, LENGTH_MAX);
        // The first read covers the offsets of several hundred pages, which is usually enough. If the last of these
        // offsets is in use, more may follow, so read the whole first level.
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

    /**
     * True if the file has any byte other than zero where excerpts can be. The header may be damaged. A file whose
     * creation was interrupted by a kill has only zeros there, and so no events.
     */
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
     * Builds header and index, all bytes before the first excerpt, as the library writes them in a file for blocks. A
     * repair compares a damaged file with this image.
     *
     * @param excerpts the offset of each excerpt; not empty, and few enough for {@link #fitsOnePage}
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
        int length = LengthWord.length(word);
        boolean ready = (word & LengthWord.NOT_COMPLETE) == 0 && (word & LengthWord.META_DATA) != 0;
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
        return pointsOutside() ? Verdict.BAD : Verdict.GOOD;
    }

    private boolean hasType() {
        for (int i = 4; i + TYPE.length <= LENGTH_MIN; i++) {
            if (start.slice(i, TYPE.length).equals(ByteBuffer.wrap(TYPE))) {
                return true;
            }
        }
        return false;
    }

    /** True if the header equals {@link #KNOWN} between two offsets. */
    private boolean isKnown(int from, int to) {
        return to <= start.limit() && start.slice(from, to - from).equals(ByteBuffer.wrap(KNOWN, from, to - from));
    }

    /**
     * True if an offset in the header or the index lies outside the file. The library follows them unchecked, and takes
     * an offset beyond the end as a sign that the file is that large. That may exhaust the heap.
     */
    public boolean pointsOutside() throws IOException {
        // Another version of the library may have its fields elsewhere.
        if (!isKnown(0, WRITE_POSITION_AT) || !isKnown(FIRST_LEVEL_AT + 8, LAST_INDEX_AT)) {
            return false;
        }
        if (!isInside(start.getLong(WRITE_POSITION_AT)) || !isInside(start.getLong(FIRST_LEVEL_AT))) {
            return true;
        }
        for (int page = 0; page < pages.length; page++) {
            if (!isInside(pages[page])) {
                return true;
            }
            ByteBuffer ofPage = offsets(page);
            for (int at = 0; at + 8 <= ofPage.limit(); at += 8) {
                if (!isInside(ofPage.getLong(at))) {
                    return true;
                }
            }
        }
        return false;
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
     * True if header and index agree that the file ends with the excerpt of this number and offset, and if the library
     * can go on appending to that index.
     */
    public boolean endsWith(long number, long offset) throws IOException {
        // "indexed" is the last excerpt that should have a slot. For excerpt 600 and a spacing of 256, that is 512. The
        // header must then name 768 as the excerpt that gets the next slot.
        long indexed = number - number % spacing;
        return lastOffset() == offset
                && start.limit() >= LAST_INDEX_END
                && start.getLong(WRITE_POSITION_AT + 8) == (offset << 32 | number)
                && start.getLong(LAST_INDEX_AT) == indexed + spacing
                && lastKnown() == indexed
                && hasHeadsFor(indexed / spacing);
    }

    /**
     * True if the first level and the last page have the right head, capacity and count for an index that ends with
     * this slot. This class finds excerpts without those bytes, but the library needs them.
     */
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
