package dev.tidemark.archive.queue;

import dev.tidemark.archive.format.ExcerptCodec;
import dev.tidemark.archive.format.RollFileHeader;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Decides when a long file needs a {@link FrameRepair}, while an archive's files are open. A repair reads the whole file. So it runs once
 * before a reader relies on the file's index, and again where a read fails. Appends and reads at the file's end need none. Any thread.
 *
 * <p>That repair rebuilds the header, the index and the length words (frames) by which the queue library, Chronicle
 * Queue, finds a file's excerpts. A <i>cycle</i> is the number of a file's first day.
 */
final class FrameChecks {
    /** The result of {@link #excerptsOfLong} for a file that is clearly not long. */
    static final long NOT_LONG = 0;
    /** The result of {@link #excerptsOfLong} if the header or the last excerpt is damaged. */
    static final long UNCLEAR = Long.MAX_VALUE;

    /** Number of excerpts from one entry of a long file's index to the next. Such a run is called a group here. */
    private static final int GROUP = RollFileHeader.SPACING_OF_BLOCKS;

    private final ArchiveFolder folder;
    /**
     * For each file, the result of {@link #excerptsOfLong} at its first use. It becomes {@link #NOT_LONG} once a repair
     * has run, so that the file needs no further one in advance.
     */
    private final Map<Integer, Long> uncheckedBelow = new ConcurrentHashMap<>();
    /** The groups of excerpts for which a failed read has already caused a repair. */
    private final Set<ExcerptAddress> tried = ConcurrentHashMap.newKeySet();

    FrameChecks(ArchiveFolder folder) {
        this.folder = folder;
    }

    /** Repairs the file if that is due. Call this before the library seeks an excerpt through the index. */
    void beforeMove(int cycle, long number) {
        long unchecked = unchecked(cycle);
        // A read in the file's first group, or in its last two, needs no repair first.
        if (unchecked == UNCLEAR || (number >= GROUP && number < unchecked - 2 * GROUP)) {
            var unused = repair(cycle);
        }
    }

    /** Repairs the file if that is due. Call this before the library counts a file's excerpts. */
    void beforeCount(int cycle) {
        if (unchecked(cycle) != NOT_LONG) {
            var unused = repair(cycle);
        }
    }

    /** Tries a repair after a failed read. Returns true if the read may succeed now. */
    boolean afterFailure(int cycle, long number) {
        if (!folder.rule().allowsLongFiles()) {
            return false;
        }
        long excerpts = excerptsOfLong(folder, cycle);
        // Repair once for each group of excerpts, so that damage which can't be repaired doesn't cause a scan at every
        // read. With a damaged header, all groups count as one. A read beyond the last excerpt is no failure.
        ExcerptAddress group = new ExcerptAddress(cycle, excerpts == UNCLEAR ? -1 : number / GROUP);
        return number < excerpts && tried.add(group) && repair(cycle);
    }

    private long unchecked(int cycle) {
        return folder.rule().allowsLongFiles()
                ? uncheckedBelow.computeIfAbsent(cycle, same -> excerptsOfLong(folder, cycle))
                : NOT_LONG;
    }

    private boolean repair(int cycle) {
        boolean hasChanged = folder.repairFrames(cycle);
        uncheckedBelow.put(cycle, NOT_LONG);
        return hasChanged;
    }

    /** The number of excerpts in a long file, by its header and its last key; else {@link #NOT_LONG} or {@link #UNCLEAR}. */
    static long excerptsOfLong(ArchiveFolder folder, int cycle) {
        Path path = folder.file(cycle);
        try (FileChannel file = FileChannel.open(path)) {
            RollFileHeader header = new RollFileHeader(file);
            // The file is larger than any long file can be.
            if (header.count() > 0 && header.lastOffset() > FrameRepair.FILE_BYTES_MAX) {
                return NOT_LONG;
            }
            if (header.count() == 0 || header.verdict() != RollFileHeader.Verdict.GOOD) {
                return UNCLEAR;
            }
            // Read the time of the last excerpt's key. If that lies after the file's first day, the file is long.
            ByteBuffer key = ByteBuffer.allocate(Long.BYTES).order(ByteOrder.LITTLE_ENDIAN);
            file.read(key, header.lastOffset() + Integer.BYTES + ExcerptCodec.KEY_AT);
            long lastMs = key.getLong(0);
            if (lastMs >= folder.files().startMs(cycle + 1)) {
                return header.count();
            }
            // A key within the file's own day means a daily file. An earlier key is right only if the file has nothing
            // but its first waypoint, whose key is the event before the file. Otherwise the key is damaged.
            return lastMs >= folder.files().startMs(cycle) || header.count() == 1 ? NOT_LONG : UNCLEAR;
        } catch (IOException e) {
            // The read itself reports that.
            return NOT_LONG;
        }
    }
}
