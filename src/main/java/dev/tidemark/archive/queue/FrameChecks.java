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
 * Decides when a long file needs a {@link FrameRepair}, while an archive's files are open. The repair rebuilds the
 * header, the index and the length words (<i>frames</i>) by which the queue library, Chronicle Queue, finds a file's
 * excerpts. It changes nothing in an intact file, so it also serves as the check. But it reads the whole file, so it
 * runs only on two occasions:
 *
 * <ul>
 *   <li>In advance, once for each file: before the library seeks to the middle of the file, or counts its excerpts.
 *       Both rely on the index. Appends, and reads at the file's start or end, cause no repair in advance.
 *   <li>After a read has failed.
 * </ul>
 *
 * <p>A <i>cycle</i> is the number of a file's first day. Any thread.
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
        // `unchecked` is the file's number of excerpts at its first use. With 100, a seek to one of the excerpts 16 to
        // 67 causes the repair. A seek to the first group or to the last two doesn't; if that read fails,
        // afterFailure() repairs the file. NOT_LONG is 0, so no number lies in the range then.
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

    /**
     * Finds out cheaply if a file is long, from its header and the key of its last excerpt. Returns the number of
     * excerpts for a long file, and otherwise {@link #NOT_LONG} or {@link #UNCLEAR}.
     */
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
            // The caller's own read of the file will report this error.
            return NOT_LONG;
        }
    }
}
