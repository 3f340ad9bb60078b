package dev.tidemark.archive.store;

import dev.tidemark.archive.Archive;
import dev.tidemark.archive.ArchiveException;
import dev.tidemark.archive.data.DiskReserve;
import dev.tidemark.archive.format.ArchiveTotals;
import dev.tidemark.archive.format.ExcerptCodec;
import dev.tidemark.archive.format.ProducerCheckpoint;
import dev.tidemark.archive.format.RollFileHeader;
import dev.tidemark.archive.format.RollFiles;
import dev.tidemark.archive.queue.ArchiveFolder;
import dev.tidemark.archive.queue.FrameRepair;
import dev.tidemark.archive.queue.OpenQueue;
import dev.tidemark.archive.store.SliceBlocks.Piece;
import dev.tidemark.block.Block;
import dev.tidemark.event.Limits;
import dev.tidemark.event.StoredRequest;
import dev.tidemark.event.chunk.Chunk;
import dev.tidemark.event.chunk.Slice;
import dev.tidemark.event.id.OrdinalRange;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.settings.FileBounds;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;

/**
 * Appends to one archive's files, and fsyncs them. One thread at a time.
 *
 * <ol>
 *   <li>{@link #append}, {@link #missing}, {@link #hole} and {@link #producers} write excerpts. Each first calls
 *       {@link #prepare}, which reserves disk space, and begins a new file or writes a waypoint if one is due.
 *   <li>{@link #force} fsyncs them. <i>Forced</i> means fsynced.
 *   <li>The {@link StreamArchive} publishes the totals from {@link #forced()}, so that readers see the events.
 * </ol>
 *
 * <p>After any exception, nothing since the last publication can be trusted: the {@link StreamArchive} repairs the
 * files and calls {@link #startAt}.
 *
 * <p>The files are written through the <i>queue library</i>, Chronicle Queue. A file is known by its <i>cycle</i>, the
 * number of its first day or hour. Its <i>index</i> has the offset of every 256th excerpt, or of every 16th in a file
 * for blocks. The <i>totals</i> ({@link ArchiveTotals}) describe one point in the files: the cycle, the number of
 * excerpts and the end offset of that file, the last event, and the counts of everything before.
 */
final class SliceWriter {
    /**
     * Number of excerpts that one page of the queue library's index covers: 4,096 index entries, at the finer of the
     * two spacings.
     */
    private static final long EXCERPTS_PER_INDEX_PAGE = RollFileHeader.SPACING_OF_BLOCKS * 4_096L;
    /**
     * Greatest number of excerpts up to which a long file takes slices of later days. {@link FrameRepair} can rebuild
     * only an index of one page. The last 4,096 excerpts of that page are left for excerpts without events.
     */
    private static final long LONG_FILE_EXCERPTS_MAX = EXCERPTS_PER_INDEX_PAGE - 4_096;

    /** Half of the excerpts that the finer index can hold. */
    private static final long FILLING_EXCERPTS =
            RollFileHeader.INDEX_ENTRIES_MAX * RollFileHeader.SPACING_OF_BLOCKS / 2;

    private final OpenFiles files;
    private final Archive archive;
    private final ArchiveFolder folder;
    // The totals after the last excerpt that was written, and after the last that was fsynced.
    private ArchiveTotals appended = new ArchiveTotals();
    private ArchiveTotals forced = new ArchiveTotals();

    /** Cycles of the files that were written since the last fsync. */
    private final TreeSet<Integer> touched = new TreeSet<>();

    /** True if a file was created since the last fsync, so that the directory needs an fsync too. */
    private boolean directoryTouched;
    /** Number of events appended since the last fsync. An excerpt without events counts as one. */
    private long unforced;
    /** The cache of {@link #isForBlocks}: the last cycle for which it was true, or {@link RollFiles#NONE}. */
    private int knownForBlocks = RollFiles.NONE;

    SliceWriter(OpenFiles files, Archive archive, ArchiveFolder folder) {
        this.files = files;
        this.archive = archive;
        this.folder = folder;
    }

    /** Resets the writer to continue after an end up to which everything is fsynced. */
    void startAt(ArchiveTotals end) {
        appended = end.copy();
        forced = end.copy();
        knownForBlocks = RollFiles.NONE;
        touched.clear();
        directoryTouched = false;
        unforced = 0;
    }

    /** Id of the last event that is fsynced. */
    Position forcedThrough() {
        return forced.last;
    }

    /** The totals at the end of the fsynced part. */
    ArchiveTotals forced() {
        return forced.copy();
    }

    /** Appends events with rising ids, all of one day or hour. Nothing is fsynced yet. */
    void append(List<Slice> slices) throws IOException {
        int events = 0;
        Position first = Position.ZERO;
        for (Slice slice : slices) {
            if (events == 0 && slice.count() > 0) {
                first = slice.first();
            }
            events += slice.count();
        }
        if (events == 0) {
            return;
        }
        int cycle = cycleFor(first);
        check(slices, events, cycle);
        // A piece is here a run of events that becomes one block, or one excerpt for each event.
        List<Piece> pieces = archive.writesBlocks()
                ? blocksAfter(cycle == appended.cycle ? appended.count : 0, slices)
                : List.of(new Piece(slices, null));
        long bytes = pieces.stream().mapToLong(Piece::bytesMax).sum();
        // A slice of a later day usually begins a new file. But if it fits into the newest file, it is appended there,
        // which makes that a long file.
        if (cycle != appended.cycle && fitsIntoNewestFile(first, events, bytes)) {
            cycle = appended.cycle;
        }
        prepare(cycle, first, events, bytes, files.reserveBytes());
        try (FileLease lease = files.lease()) {
            OpenQueue into = lease.queue();
            pieces.forEach(piece -> write(piece, into));
            into.codec().trim();
            into.checkAddress(appended);
        }
    }

    /** Cuts a slice into blocks for a file that has this many excerpts. A file that fills up gets as few as possible. */
    static List<Piece> blocksAfter(long excerpts, List<Slice> slices) {
        return excerpts < FILLING_EXCERPTS ? SliceBlocks.of(slices) : SliceBlocks.full(slices);
    }

    /**
     * True if a slice of a later day may be appended to the newest file, which is then a long file. That needs the
     * index for blocks, because {@link FrameRepair} can repair only such files.
     */
    private boolean fitsIntoNewestFile(Position first, int events, long bytes) throws IOException {
        if (appended.cycle == RollFiles.NONE || appended.cycle != files.newestCycle()) {
            return false;
        }
        FileBounds bounds = archive.fileBounds(files.stream());
        // Long files must be allowed, and the slice must fit the file's limits of days, bytes and excerpts.
        return bounds.allowsLongFiles()
                && first.ms() < bounds.spanEndMs(folder.files().startMs(appended.cycle))
                && appended.end - RollFileHeader.FIRST_EXCERPT_AT + bytes <= bounds.bytes()
                && appended.count + events <= LONG_FILE_EXCERPTS_MAX
                && isForBlocks(appended.cycle);
    }

    /**
     * True if a file has the index spacing for blocks. The result is cached, because each fold into a long file needs
     * it.
     */
    private boolean isForBlocks(int cycle) throws IOException {
        if (cycle != knownForBlocks && FileRewrite.spacingOf(folder.file(cycle)) == RollFileHeader.SPACING_OF_BLOCKS) {
            knownForBlocks = cycle;
        }
        return cycle == knownForBlocks;
    }

    /** Writes a piece as one block, or as one excerpt for each event. Either way, counts each event in the totals. */
    private void write(Piece piece, OpenQueue into) {
        ExcerptCodec codec = into.codec();
        Block block = piece.block();
        if (block != null) {
            codec.block(block);
            appended.wrote(into.write(appended.cycle, codec.bytes(), codec.length()), block.count());
        }
        for (Slice slice : piece.events()) {
            if (block == null) {
                for (int i = slice.from(); i < slice.to(); i++) {
                    codec.event(slice.chunk(), i);
                    appended.wrote(into.write(appended.cycle, codec.bytes(), codec.length()));
                }
            }
            appended.events(slice);
        }
    }

    /**
     * Throws if a slice or one of its events is too large, if its ids don't rise, or if it reaches beyond the day or
     * hour of {@code cycle}.
     */
    private void check(List<Slice> slices, int events, int cycle) {
        if (events > Limits.SLICE_EVENTS_MAX) {
            throw refused("a slice of " + events + " events is too large; allowed are " + Limits.SLICE_EVENTS_MAX);
        }
        if (!Slice.rises(slices, appended.last)) {
            throw refused("ids must rise, from above " + appended.last);
        }
        Position last = appended.last;
        for (Slice slice : slices) {
            Chunk chunk = slice.chunk();
            last = slice.count() == 0 ? last : slice.last();
            for (int i = slice.from(); i < slice.to(); i++) {
                int bytes = ExcerptCodec.bytesMax(chunk, i);
                if (bytes > archive.excerptBytesMax()) {
                    throw refused("event " + chunk.position(i) + " takes up to " + bytes + " bytes; allowed are "
                            + archive.excerptBytesMax());
                }
            }
        }
        if (last.isAfter(folder.rule().last(cycle))) {
            throw refused(last + " isn't in the same roll file as the slice's first event");
        }
    }

    private static ArchiveException refused(String message) {
        return new ArchiveException(ArchiveException.Kind.SLICE_REFUSED, message);
    }

    /** Appends a record for ordinals without events: lost ones, whose gap is given, or void ones. */
    void missing(int stripe, OrdinalRange ordinals, boolean lost, Position after, Position through) throws IOException {
        Position at = appended.last;
        // The record goes into the file of the last event. If there is no event yet, the gap's own range chooses the
        // file: its end, or its start if the end is open.
        Position time = at.equals(Position.ZERO) ? Position.max(after, firstTime(through)) : at;
        prepare(cycleWithoutEvent(time), at, 1, ExcerptCodec.MISSING_BYTES, files.reserveBytes());
        try (FileLease lease = files.lease()) {
            lease.queue().codec().missing(stripe, ordinals, lost, after, through, at);
            write(lease.queue());
        }
        appended.missing(stripe, ordinals, lost);
    }

    /**
     * Appends a hole marker: a special waypoint that says that the events up to a position were unreadable. Used when
     * an archive is rebuilt from a copy of a damaged one.
     */
    void hole(Position through) throws IOException {
        prepare(
                cycleWithoutEvent(appended.last.equals(Position.ZERO) ? through : appended.last),
                through,
                1,
                ExcerptCodec.waypointBytes(appended.stripes().size()),
                files.reserveBytes());
        try (FileLease lease = files.lease()) {
            lease.queue().codec().hole(folder.generation(), appended, through);
            write(lease.queue());
        }
        appended.last = through;
        appended.sinceWaypoint = 0;
    }

    /** Appends a checkpoint with all remembered requests of producers, and leaves {@code reserveBytes} free. */
    void producers(Map<Integer, List<StoredRequest>> requests, long reserveBytes) throws IOException {
        List<ProducerCheckpoint.Part> parts = ProducerCheckpoint.parts(requests);
        // The queue library adds up to 8 bytes to each excerpt, for its length and padding.
        long bytes = parts.stream().mapToLong(part -> part.bytesMax() + 8).sum();
        Position at = appended.last;
        prepare(cycleWithoutEvent(at), at, parts.size(), bytes, reserveBytes);
        try (FileLease lease = files.lease()) {
            for (ProducerCheckpoint.Part part : parts) {
                lease.queue().codec().producers(part, at);
                write(lease.queue());
                appended.producers.part(part.number(), part.of(), at);
            }
            lease.queue().codec().trim();
        }
    }

    /** The end of a gap as a time that can choose a file; {@link Position#ZERO} if that end is open. */
    private static Position firstTime(Position through) {
        return through.equals(Position.MAX) ? Position.ZERO : through;
    }

    /**
     * Cycle of the file for an excerpt without an event. If the newest file is long, the excerpt goes there. The day of
     * {@code time} is then later than that file's cycle, and would begin a new file.
     */
    private int cycleWithoutEvent(Position time) {
        boolean isLong = appended.cycle != RollFiles.NONE && folder.rule().isLong(appended.cycle, appended.last);
        return isLong ? files.newestCycle() : cycleFor(time);
    }

    /** Cycle of an event's day or hour, never one below the newest file's. */
    private int cycleFor(Position id) {
        return Math.max(folder.rule().cycleFor(id, archive.wallMs()), files.newestCycle());
    }

    /** The last position that may be in the same slice as {@code first}: the end of its day or hour. */
    Position sliceEnd(Position first) {
        return folder.rule().last(cycleFor(first));
    }

    private void throwIfFull(long bytes, long reserveBytes) {
        if (archive.disk().usableBytes(folder.path()) < bytes + reserveBytes) {
            throw DiskReserve.refusal(reserveBytes, folder.toString());
        }
    }

    /**
     * Reserves space for the next excerpts in the file of {@code cycle}, and creates the file if it is new. In a long
     * file, each day begins like a new file: with an fsync of all earlier days, on which {@link Recovery} relies, and
     * with a waypoint.
     *
     * @param key the id of the next event, or the position of the next excerpt if that has no event
     * @param excerpts the greatest number of excerpts that will follow; a block counts as its number of events
     * @param bytes their greatest size
     * @param reserveBytes the disk space that must stay free after the write
     */
    private void prepare(int cycle, Position key, int excerpts, long bytes, long reserveBytes) throws IOException {
        throwIfFull(bytes, reserveBytes);
        // The queue library uses the newest file's header also when it ends that file.
        if (appended.cycle != RollFiles.NONE && !folder.hasSafeOffsets(appended.cycle)) {
            throw new ArchiveException(
                    ArchiveException.Kind.DAMAGED, folder.file(appended.cycle) + " has a damaged header or index");
        }
        boolean rolls = cycle != appended.cycle;
        if (rolls) {
            archive.faults().rolled(files.stream());
        } else {
            checkIndex(cycle, appended.count + excerpts + 1);
        }
        // beginsDay is true if the next excerpt is of a later day than the last event, but stays in the same file.
        boolean beginsDay = !rolls && folder.rule().isLong(folder.rule().lastCycleOf(cycle, appended.last), key);
        // Recovery examines only the end of the newest file, and trusts a long file's earlier days. So fsync before a
        // new file or day, and before the unsynced part would exceed what recovery reads.
        if (rolls || beginsDay || unforced + excerpts > Recovery.UNFORCED_MAX) {
            force();
        }
        // The argument asks for the finer index in a new file, which both blocks and long files need.
        files.reopenForWriting(
                archive.writesBlocks() || archive.fileBounds(files.stream()).allowsLongFiles());
        try (FileLease lease = files.lease()) {
            OpenQueue into = lease.queue();
            if (into.isReadOnly()) {
                throw new ArchiveException(
                        into.isDiskFull() ? ArchiveException.Kind.DISK_FULL : ArchiveException.Kind.IO,
                        folder + " can't be written");
            }
            touched.add(cycle);
            if (rolls) {
                // The queue library writes an end-of-file marker into the previous file, so that file needs an fsync
                // too.
                if (appended.cycle != RollFiles.NONE) {
                    touched.add(appended.cycle);
                }
                directoryTouched = true;
                files.add(cycle);
                appended.roll(cycle);
                writeWaypoint(into);
            }
            long waypoint = 8L + ExcerptCodec.waypointBytes(appended.stripes().size());
            into.space(cycle).reserve(appended.end, bytes + waypoint, indexPages(appended.count, excerpts));
            if (beginsDay || appended.sinceWaypoint >= Recovery.WAYPOINT_EVERY) {
                writeWaypoint(into);
            }
            unforced += excerpts;
        }
    }

    /**
     * Warns when a file's index is half full. Refuses the write before the index overflows, because a failed write
     * causes a rewrite of the whole file.
     */
    private void checkIndex(int cycle, long excerpts) throws IOException {
        // The file is far below the limit even with the finer index, so its header needn't be read.
        if (excerpts < FILLING_EXCERPTS) {
            return;
        }
        long excerptsMax = RollFileHeader.INDEX_ENTRIES_MAX * FileRewrite.spacingOf(folder.file(cycle));
        if (excerpts >= excerptsMax / 2) {
            String warning = "the file " + files.name(cycle) + " of "
                    + files.stream().name() + " has " + appended.count + " of at most " + excerptsMax
                    + " blocks or single events, so its folds make larger blocks; a stream with roll: hourly avoids that";
            archive.faults().fillsUp(files.stream(), warning);
            if (excerpts > excerptsMax) {
                throw refused(warning);
            }
        }
    }

    /** Number of index pages that a file with {@code count} excerpts gains when {@code more} are appended. */
    static int indexPages(long count, long more) {
        return (int) ((count + more + 1) / EXCERPTS_PER_INDEX_PAGE - count / EXCERPTS_PER_INDEX_PAGE);
    }

    private void writeWaypoint(OpenQueue into) {
        into.codec().waypoint(folder.generation(), appended);
        write(into);
        appended.sinceWaypoint = 0;
        unforced++;
    }

    private void write(OpenQueue into) {
        appended.wrote(
                into.write(appended.cycle, into.codec().bytes(), into.codec().length()));
        into.checkAddress(appended);
    }

    /**
     * Fsyncs every file written since the last fsync, and the directory if a file is new. Then reads the last excerpt
     * back.
     */
    void force() throws IOException {
        if (touched.isEmpty()) {
            return;
        }
        for (int cycle : touched) {
            archive.disk().force(folder.file(cycle));
        }
        if (directoryTouched) {
            archive.disk().forceDirectory(folder.path());
        }
        try (FileLease lease = files.lease()) {
            // Read the last excerpt through the file's path, not through the open file. If another disk was mounted
            // over the folder, or a copy has replaced it, the writes went to files that no later start would find.
            if (!EndMark.of(lease, appended).isIn(folder)) {
                throw new ArchiveException(
                        ArchiveException.Kind.DAMAGED, "what was just forced isn't in " + folder + ", but elsewhere");
            }
        }
        touched.clear();
        directoryTouched = false;
        unforced = 0;
        forced = appended.copy();
        // Update the newest event of all archives. That is compared as a time, so leave out adopted streams and the
        // shared queue, whose ids may not be times.
        if (folder.rule().idsTellTime() && !files.isShared()) {
            archive.reached(forced.last);
        }
    }
}
