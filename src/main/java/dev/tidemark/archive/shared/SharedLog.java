package dev.tidemark.archive.shared;

import dev.tidemark.archive.ArchiveAppender;
import dev.tidemark.archive.ArchiveCopy;
import dev.tidemark.archive.ArchiveException;
import dev.tidemark.archive.ArchivePage;
import dev.tidemark.archive.ArchiveReader;
import dev.tidemark.archive.QueueCopy;
import dev.tidemark.archive.data.Disk;
import dev.tidemark.archive.format.RollFiles;
import dev.tidemark.archive.store.PayloadRead;
import dev.tidemark.archive.store.StreamArchive;
import dev.tidemark.event.Event;
import dev.tidemark.event.chunk.Chunk;
import dev.tidemark.event.chunk.ChunkBuilder;
import dev.tidemark.event.id.EventId;
import dev.tidemark.event.id.Gap;
import dev.tidemark.event.id.Generation;
import dev.tidemark.event.id.OrdinalRange;
import dev.tidemark.event.id.Position;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.ObjLongConsumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Stores the shared queue on disk. The queue is a log of numbered <i>entries</i>. An entry consists of a header with
 * the state of one young stream ({@link EntryHeader}), and perhaps of excerpts with events of that stream.
 *
 * <p>Each entry is stored as one event of an ordinary archive, so crash recovery, checks and uploads need no code of
 * their own. Entry n gets an id with n as its milliseconds, although n is no time. The archive begins a file for each
 * "hour", so a file covers 3,600,000 numbers. To begin a new file earlier, this class skips the remaining numbers.
 *
 * <p>A second archive, the <i>index</i>, has only the headers, under the same numbers. It also shows which streams a
 * damaged entry held. The life of an entry is:
 *
 * <ol>
 *   <li>{@link #assignNumbers} and {@link #write} append and fsync it.
 *   <li>{@link #extendIndex} copies its header to the index, a little later. A lost index is rebuilt in the same way.
 *   <li>{@link #excerpts} reads its events. At a start, {@link #load} reads its header, from the index if possible.
 *   <li>{@link #prune} removes its file, after a compaction has written all streams into newer files.
 * </ol>
 *
 * <p>An entry that the disk lacks is read from the {@link QueueCopy} in the tier, called <i>the copy</i> here. The
 * entry counts as lost only if the copy is known to lack it too. A handler then receives a placeholder header of the
 * kind {@code DOUBT}, one for each run of lost entries.
 *
 * <p>A range from {@code after} to {@code through} excludes the first number, and includes the second. All calls block.
 * One thread at a time, except for {@link #excerpts} and the methods that return numbers and sizes.
 */
final class SharedLog {
    private static final String TYPE = "application/octet-stream";
    /** A page is the result of one read. It is limited by this number of entries, and by {@link #PAGE_BYTES}. */
    static final int PAGE_ENTRIES = 2_048;

    private static final int PAGE_BYTES = 1 << 20;
    /** Number of newest entries that are compared to decide if the tier's copy comes from this queue. */
    static final int COMPARED_ENTRIES = 256;

    /** Maximum size of {@link #unindexed}. */
    private static final int UNINDEXED_MAX = 2 * SharedWriter.ROUND_ENTRIES;

    // Larger buffers than these are dropped after their write.
    private static final int ENTRY_BYTES_KEPT = 64 << 10;
    private static final long SLAB_BYTES_KEPT =
            Math.min(2 << 20, Runtime.getRuntime().maxMemory() / 1_024);

    private static final byte[] NO_EXCERPTS = new byte[0];

    /** Receives entries in order. */
    interface EntryHandler {
        /** @param excerpts the rest of the entry; valid during the call */
        void take(long entry, EntryHeader header, ByteBuffer excerpts);
    }

    private final Generation generation;
    private final ArchiveAppender entries;
    private final ArchiveAppender index;
    private final long fileBytes;

    // Buffers that each write uses again: for one entry, and for all. An archive keeps no chunk after its append.
    private BinaryFields encoded = new BinaryFields();
    private byte[] slab = new byte[0];

    /**
     * The highest entry number that was assigned. Numbers of failed writes aren't reused, and the numbers at the end of
     * a full file are skipped. So normally {@code end() == written <= assigned}.
     */
    private long assigned;
    /** The highest number that was written and fsynced. It lies above {@link #end} if files were lost since. */
    private volatile long written;
    /**
     * The highest entry number that a loss of files has affected, as {@link #write} last found it; otherwise 0. Suppose
     * that 80 entries were written, and the files now end at 75. {@link #end} reveals that loss only until entry 81 is
     * written. From then on this field is 80, and {@link #mayLack} reports each entry up to 80.
     */
    private volatile long lostThrough;
    /** The headers of the entries after {@link #unindexedAfter}, so that the index needn't read them back. */
    private final Deque<Map.Entry<Long, EntryHeader>> unindexed = new ArrayDeque<>();

    private long unindexedAfter;

    /** Null without a tier. */
    volatile @Nullable QueueCopy copy;
    /** Set whenever an entry has come from the copy, so that a compaction brings it back to the disk. */
    final AtomicBoolean usedCopy = new AtomicBoolean();

    /** Finds older entries with the same events, if a stream's body is unreadable. */
    final OutdatedParts outdated = new OutdatedParts(this);
    /** Caches decompressed blocks of entries for readers. */
    final RecentBlocks recent = new RecentBlocks();

    /** @param fileBytes a new file begins once the newest file and its index file together have this size */
    SharedLog(Generation generation, ArchiveAppender entries, ArchiveAppender index, long fileBytes) {
        this.generation = generation;
        this.entries = entries;
        this.index = index;
        this.fileBytes = fileBytes;
    }

    /** The id under which an entry is stored. */
    static Position at(long entry) {
        return new Position(entry, 0);
    }

    ArchiveReader entries() {
        return entries;
    }

    /** The newest entry that can be read. */
    long end() {
        return entries.readableThrough().ms();
    }

    /** The newest entry that the index has. */
    long indexed() {
        return index.readableThrough().ms();
    }

    /** The newest entry that a compaction has removed; 0 if there is none. */
    long pruned() {
        return pruned(entries);
    }

    /** True if a kill has come between the two removals of {@link #prune}. */
    boolean isHalfPruned() {
        return pruned(index) > pruned(entries);
    }

    private static long pruned(ArchiveReader archive) {
        return archive.removed().stream()
                .filter(gap -> gap.reason() == Gap.Reason.EXPIRED)
                .mapToLong(gap -> gap.to().ms())
                .max()
                .orElse(0);
    }

    long bytes() {
        return entries.bytes() + index.bytes();
    }

    long freeBytes() {
        return entries.freeBytes();
    }

    /** The number just below the range that the file of {@code entry} covers; 0 if no older file is left. */
    long beforeFileOf(long entry) {
        long last = RollFiles.HOURLY.startMs(RollFiles.HOURLY.cycleOf(at(entry))) - 1;
        return last < entries.earliest().ms() ? 0 : last;
    }

    /** The last number of the oldest file that has entries above a number; {@link Long#MAX_VALUE} if there is none. */
    long endOfFileAfter(long entry) {
        Chunk next = entries.read(at(entry), Position.MAX, 1, 1).events();
        return next.count() == 0
                ? Long.MAX_VALUE
                : RollFiles.HOURLY.last(RollFiles.HOURLY.cycleOf(next.first())).ms();
    }

    // ---- reading

    /**
     * Opens both archives, and delivers the headers of all entries to a handler, in order. Entries that can't be read
     * anywhere are delivered as {@link EntryHeader.Kind#DOUBT}.
     */
    void load(EntryHandler to) {
        entries.open();
        index.open();
        // The index may have entries that the queue's files have lost. Their numbers must not be used again.
        written = Math.max(entries.verifiedThrough().ms(), indexed());
        // The numbers are stored as the milliseconds of ids, so they begin at the earliest time that an id can have.
        assigned = Math.max(EventId.EPOCH_MS, written);
        readHeaders(0, written, to);
    }

    /** The newest entry that was written, also if it is lost by now. */
    long written() {
        return written;
    }

    /** Delivers the headers of a range of entries, from the index where possible. Any thread. */
    void readHeaders(long after, long through, EntryHandler to) {
        long done = Math.max(after, Math.max(pruned(entries), pruned(index)));
        long indexed = Math.min(through, indexed());
        while (done < indexed) {
            // If the index has a hole, read that range from the entries themselves.
            done = page(index, done, indexed, to, (from, last) -> replay(from, last, to));
        }
        // The index lags, so the newest headers come from the entries too.
        replay(done, through, to);
    }

    /** Delivers each entry that a file has, whatever the index and the markers of pruning say. */
    void readFiles(EntryHandler to) {
        for (long done = 0, end = end(); done < end; ) {
            done = deliver(
                    entries.read(at(done), at(end), PAGE_ENTRIES, PAGE_BYTES), done, end, to, (from, last) -> {});
        }
    }

    /** True if the copy has all entries that were written up to a number. */
    boolean isCopied(long through) {
        QueueCopy uploaded = copy;
        return uploaded != null && uploaded.through().ms() >= Math.min(through, written);
    }

    /**
     * True if the copy in the tier has all entries of a missing file.
     *
     * @param cycle the number of that file's "hour"
     */
    boolean isAbsentFileCopied(int cycle) {
        Position before = at(RollFiles.HOURLY.startMs(cycle) - 1);
        long fileEnd = RollFiles.HOURLY.last(cycle).ms();
        ArchivePage later = entries.read(before, Position.MAX, 1, 1);
        // A file rarely uses all of its numbers, so the copy may be complete without reaching fileEnd. If a later file
        // exists, its first waypoint names the missing file's real last entry, and the read reports a gap up to there.
        // Otherwise assume that the file used all its numbers.
        long last = Stream.concat(entries.removed().stream(), later.gaps().stream())
                .mapToLong(gap -> gap.to().ms())
                .filter(end -> end > before.ms() && later.events().count() > 0)
                .max()
                .orElse(fileEnd);
        return isCopied(Math.min(last, fileEnd));
    }

    /**
     * False if the newest entries of the tier's copy weren't written by this queue, as after a start from an older copy
     * of the data directory. Each number would then stand for two different entries. Compares only the headers of the
     * copy's last {@link #COMPARED_ENTRIES} numbers. Any thread.
     */
    boolean continuesCopy() {
        QueueCopy uploaded = copy;
        long last = uploaded == null ? 0 : uploaded.through().ms();
        if (last > written) {
            return false;
        }
        long after = Math.max(last - COMPARED_ENTRIES, Math.max(pruned(entries), pruned(index)));
        NavigableMap<Long, EntryHeader> here = new TreeMap<>();
        readHeaders(after, last, (entry, header, excerpts) -> here.put(entry, header));
        Map<Long, EntryHeader> there = new HashMap<>();
        readCopy(after, last, (entry, header, excerpts) -> there.put(entry, header), (from, through) -> {});
        return there.entrySet().stream().allMatch(copied -> {
            // Each header of the copy must equal the local one. A run of locally unreadable entries appears as one
            // DOUBT header, under the run's last number, so look up the next local number at or above the copy's. Such
            // an entry can't be compared, and counts as equal.
            Map.Entry<Long, EntryHeader> own = here.ceilingEntry(copied.getKey());
            return own != null
                    && (own.getValue().kind() == EntryHeader.Kind.DOUBT
                            || Arrays.equals(
                                    own.getValue().entry(NO_EXCERPTS),
                                    copied.getValue().entry(NO_EXCERPTS)));
        });
    }

    /** Delivers a range of entries, page by page, without using the index. */
    private void replay(long after, long through, EntryHandler to) {
        for (long done = after; done < through; ) {
            done = read(done, through, to);
        }
    }

    /**
     * Delivers the first page of a range of entries, and returns the number after which the next page begins. Entries
     * that the disk lacks are read from the tier. A run that the tier lacks too is delivered as one
     * {@link EntryHeader.Kind#DOUBT} header.
     */
    long read(long after, long through, EntryHandler to) {
        HoleHandler doubt =
                (from, last) -> to.take(last, EntryHeader.of(EntryHeader.Kind.DOUBT), ByteBuffer.wrap(NO_EXCERPTS));
        return page(entries, after, through, to, (from, last) -> readCopy(from, last, recordingUse(to), doubt));
    }

    /** Wraps a handler so that each entry sets {@link #usedCopy}. */
    private EntryHandler recordingUse(EntryHandler to) {
        return (entry, header, excerpts) -> {
            usedCopy.set(true);
            to.take(entry, header, excerpts);
        };
    }

    /** Delivers a range of entries from the tier. Without a tier, the whole range is a hole. */
    private void readCopy(long after, long through, EntryHandler to, HoleHandler onHole) {
        QueueCopy uploaded = copy;
        if (uploaded == null) {
            onHole.between(after, through);
            return;
        }
        for (long done = after; done < through; ) {
            done = deliver(uploaded.read(at(done), at(through), PAGE_ENTRIES, PAGE_BYTES), done, through, to, onHole);
        }
    }

    /** Handles a range of entries that can't be read. */
    private interface HoleHandler {
        void between(long after, long through);
    }

    /**
     * Delivers the first page of a range from {@link #entries} or {@link #index}. Returns the number after which the
     * next page begins.
     */
    private long page(ArchiveReader from, long after, long through, EntryHandler to, HoleHandler onHole) {
        // The range may begin before the oldest file. removed() lists the ranges that are gone there. A compaction has
        // pruned the EXPIRED ones on purpose, so they are skipped. Any other range is lost, and is a hole.
        for (Gap removed : from.removed()) {
            long last = Math.min(through, removed.to().ms());
            if (last > after) {
                if (removed.reason() != Gap.Reason.EXPIRED) {
                    onHole.between(after, last);
                }
                return last;
            }
        }
        long limit = Math.min(through, from.readableThrough().ms());
        // The archive ends before the range does, so the rest of the range is a hole.
        if (limit <= after) {
            onHole.between(after, through);
            return through;
        }
        // PayloadRead is a fast read that returns only intact entries. If it returns none, an ordinary read follows,
        // which crosses the damage and reports it as gaps.
        List<PayloadRead.Payload> plain = from instanceof ArchiveCopy.Source files
                ? files.read(List::of, lease -> PayloadRead.of(lease, at(after), at(limit), PAGE_ENTRIES, PAGE_BYTES))
                : List.of();
        long done = after;
        for (PayloadRead.Payload entry : plain) {
            deliver(done, entry.id().ms(), entry.bytes(), to, onHole);
            done = entry.id().ms();
        }
        return done > after
                ? done
                : deliver(from.read(at(after), at(limit), PAGE_ENTRIES, PAGE_BYTES), after, limit, to, onHole);
    }

    /**
     * Delivers one entry. If its header can't be parsed, reports a hole from {@code before}, the last number that was
     * handled, through this entry.
     */
    private static void deliver(long before, long entry, ByteBuffer bytes, EntryHandler to, HoleHandler onHole) {
        EntryHeader header = EntryHeader.read(bytes);
        if (header == null) {
            onHole.between(before, entry);
        } else {
            to.take(entry, header, bytes);
        }
    }

    /**
     * Delivers a page's entries, and reports its gaps as holes, in the order of their numbers. Returns the number after
     * which the next page begins.
     */
    private static long deliver(ArchivePage page, long after, long limit, EntryHandler to, HoleHandler onHole) {
        Chunk events = page.events();
        Deque<Gap> gaps = new ArrayDeque<>(page.gaps());
        long done = after;
        // The loop runs once more than there are entries, for the gaps after the last one.
        for (int i = 0; i <= events.count(); i++) {
            long next = i < events.count() ? events.ms(i) : Long.MAX_VALUE;
            while (!gaps.isEmpty() && gaps.getFirst().to().ms() < next) {
                long last = gaps.removeFirst().to().ms();
                if (last > done) {
                    onHole.between(done, last);
                    done = last;
                }
            }
            if (i < events.count()) {
                ByteBuffer entry = ByteBuffer.wrap(events.slab(), events.payloadStart(i), events.payloadLength(i));
                deliver(done, next, entry, to, onHole);
                done = next;
            }
        }
        return page.more() ? done : limit;
    }

    /**
     * Reads the excerpts of several entries. Entries in the same block share one read. Any thread.
     *
     * @param rising the entry numbers, ascending
     * @return the excerpts by entry number; damaged and missing entries are left out
     */
    Map<Long, byte[]> excerpts(long[] rising) {
        Map<Long, byte[]> found = new HashMap<>();
        ObjLongConsumer<ByteBuffer> keep = (bytes, entry) -> {
            if (EntryHeader.skip(bytes)) {
                found.put(entry, rest(bytes));
            }
        };
        for (int next = 0; next < rising.length; ) {
            int from = next;
            next = entries instanceof ArchiveCopy.Source files && rising[from] <= end()
                    ? files.read(() -> from, lease -> PayloadRead.scan(lease, rising, from, keep))
                    : from;
            // The fast read didn't deliver the entry, perhaps because of damage before it. Try an ordinary read. A null
            // result adds nothing to the map.
            if (next == from) {
                found.compute(rising[next++], (same, none) -> excerptsWithGaps(rising[from]));
            }
        }
        // Read the remaining entries from the tier, unless a compaction has removed them.
        for (long entry : rising) {
            if (!found.containsKey(entry) && entry > pruned()) {
                readCopy(
                        entry - 1,
                        entry,
                        recordingUse((same, header, excerpts) -> found.put(entry, rest(excerpts))),
                        (from, last) -> {});
            }
        }
        return found;
    }

    /** The excerpts in an entry; null if that is damaged or gone. Any thread. */
    byte @Nullable [] excerpts(long entry) {
        // Read the block that has the entry, and cache it for readers. If that fails, use the method above, which
        // crosses damage and reads from the tier.
        ByteBuffer bytes = entries instanceof ArchiveCopy.Source files
                ? files.read(
                                Optional::<ByteBuffer>empty,
                                lease -> Optional.ofNullable(PayloadRead.around(lease, at(entry)))
                                        .map(excerpt -> recent.add(excerpt, entry)))
                        .orElse(null)
                : null;
        return bytes != null && EntryHeader.skip(bytes)
                ? rest(bytes)
                : excerpts(new long[] {entry}).get(entry);
    }

    /**
     * Like {@link #excerpts(long)}, but may use the cache. So a result doesn't show that the disk still has the entry.
     */
    byte @Nullable [] excerptsForReaders(long entry) {
        ByteBuffer bytes = recent.find(entry);
        return bytes != null && EntryHeader.skip(bytes) ? rest(bytes) : excerpts(entry);
    }

    /** Reads an entry's excerpts with an ordinary read, which can cross damage; null if the entry is unreadable. */
    private byte @Nullable [] excerptsWithGaps(long entry) {
        Chunk events = entries.read(at(entry).previous(), at(entry), 1, 1).events();
        if (events.count() == 0) {
            return null;
        }
        ByteBuffer bytes = ByteBuffer.wrap(events.slab(), events.payloadStart(0), events.payloadLength(0));
        return EntryHeader.read(bytes) == null ? null : rest(bytes);
    }

    /** A copy of the buffer's remaining bytes. After an entry's header, these are its excerpts. */
    static byte[] rest(ByteBuffer entry) {
        byte[] rest = new byte[entry.remaining()];
        entry.get(rest);
        return rest;
    }

    /** Verifies that the files are still those that were written, and returns their {@link #end}. Any thread. */
    long verify() {
        return entries.verify().ms();
    }

    /** True if an entry may be lost, judging by the last verification. No I/O; any thread. */
    boolean mayLack(long entry) {
        return entry > end() || (entry > 0 && entry <= lostThrough);
    }

    // ---- writing

    /** Makes the next entry begin a new file. Returns the highest number before that file. */
    long roll() {
        assigned = fileEnd(assigned);
        return assigned;
    }

    /** The last number in the file of an entry. Fails if no file can follow. */
    private long fileEnd(long entry) {
        Position end = entries.sliceEnd(at(entry));
        if (end.equals(Position.MAX)) {
            throw new ArchiveException(
                    ArchiveException.Kind.IO,
                    "the shared queue has used the names of all its files; back up, and restore to a new data directory");
        }
        return end.ms();
    }

    /** Assigns {@code count} consecutive entry numbers within one file, and returns the first. */
    long assignNumbers(int count) {
        // The index's newest file counts only if it belongs to the same range of numbers as the newest file of entries.
        long indexBytes = indexed() > beforeFileOf(end()) ? index.newestFileBytes() : 0;
        // `full` is true if the newest file has reached its size, and the next number would still go into that file.
        boolean full = entries.newestFileBytes() + indexBytes >= fileBytes
                && entries.sliceEnd(at(end())).ms() > assigned;
        // Skip the file's remaining numbers if it is full, or if too few are left. The entries then begin a new file.
        if (full || entries.sliceEnd(at(assigned + 1)).ms() < assigned + count) {
            assigned = fileEnd(assigned + 1);
        }
        assigned += count;
        return assigned - count + 1;
    }

    /** Writes and fsyncs entries under numbers from {@link #assignNumbers}. Both lists have an item for each entry. */
    void write(long first, List<EntryHeader> headers, List<byte[]> excerpts) {
        long end = verify();
        long ordinal = entries.lastOrdinal(0);
        if (end < written) {
            // The files have lost the entries after `end`. Archive that range as a loss, so that a start notices it
            // even without the index. The number of lost entries is unknown, so the loss takes a single ordinal.
            lostThrough = written;
            ordinal++;
            entries.appendMissing(0, new OrdinalRange(ordinal, ordinal), true, at(end), at(written));
        }
        ChunkBuilder events = ChunkBuilder.over(slab, generation, headers.size());
        for (int i = 0; i < headers.size(); i++) {
            add(events, first + i, ++ordinal, headers.get(i), excerpts.get(i));
        }
        boolean isInSeries = end == written && unindexed.size() + headers.size() <= UNINDEXED_MAX;
        force(entries, events);
        if (isInSeries) {
            unindexedAfter = unindexed.isEmpty() ? written : unindexedAfter;
            for (int i = 0; i < headers.size(); i++) {
                unindexed.add(Map.entry(first + i, headers.get(i)));
            }
        } else {
            unindexed.clear();
        }
        written = first + headers.size() - 1;
    }

    /** Adds an entry as an event without a JSON object, because an archive stores only the payload. */
    private void add(ChunkBuilder events, long entry, long ordinal, EntryHeader header, byte[] excerpts) {
        header.writeEntry(excerpts, encoded);
        Position id = at(entry);
        var row = new ChunkBuilder.Row(
                0,
                id,
                id,
                ordinal,
                Event.NO_TIME,
                TYPE,
                null,
                /* late= */ false,
                /* provisional= */ false,
                /* lineBreaks= */ false);
        events.addCopied(row, encoded.buffer(), 0, encoded.size(), encoded.size(), 0);
    }

    private void force(ArchiveAppender to, ChunkBuilder events) {
        Chunk chunk = events.view();
        if (chunk.slab().length <= SLAB_BYTES_KEPT) {
            slab = chunk.slab();
        }
        if (encoded.buffer().length > ENTRY_BYTES_KEPT) {
            encoded = new BinaryFields();
        }
        to.append(List.of(chunk.slice()));
        to.force();
        to.publish(chunk.last());
    }

    /**
     * Appends the headers of the next page of entries to the index. Reads them from the entries unless memory has them.
     *
     * @return false if some of these entries can't be read
     */
    boolean extendIndex() {
        long done = index.verify().ms();
        while (!unindexed.isEmpty() && unindexed.element().getKey() <= done) {
            unindexedAfter = unindexed.remove().getKey();
        }
        List<Map.Entry<Long, EntryHeader>> headers = new ArrayList<>();
        if (done == unindexedAfter && end() == written) {
            unindexed.stream().limit(PAGE_ENTRIES).forEach(headers::add);
        }
        // A page may be empty because its range was pruned, so read on until there are headers.
        while (headers.isEmpty() && done < end()) {
            done = read(done, end(), (entry, header, excerpts) -> headers.add(Map.entry(entry, header)));
        }
        if (headers.isEmpty()) {
            return true;
        }
        // One append can't span two files. The remaining headers wait for the next call.
        long fileEnd = index.sliceEnd(at(headers.get(0).getKey())).ms();
        headers.removeIf(header -> header.getKey() > fileEnd);
        long ordinal = index.lastOrdinal(0);
        ChunkBuilder events = ChunkBuilder.over(slab, generation, headers.size());
        for (Map.Entry<Long, EntryHeader> header : headers) {
            add(events, header.getKey(), ++ordinal, header.getValue(), NO_EXCERPTS);
        }
        force(index, events);
        if (indexed() == written) {
            unindexed.clear();
        }
        return headers.stream().noneMatch(header -> header.getValue().kind() == EntryHeader.Kind.DOUBT);
    }

    /** The damaged files of both archives that were <i>put aside</i>: renamed, so that they are kept but not read. */
    List<Path> aside() {
        List<Path> all = new ArrayList<>();
        for (ArchiveAppender archive : List.of(index, entries)) {
            if (archive instanceof StreamArchive folder) {
                try {
                    all.addAll(SharedFiles.aside(folder.path()));
                } catch (IOException e) {
                    throw Disk.failed("the shared queue can't be listed", e);
                }
            }
        }
        return all;
    }

    /**
     * Removes the files up to an entry number that ends a file. The index is pruned before the entries, so that a start
     * after a kill notices the unfinished removal.
     *
     * @return false if some files stay, such as one that ends with the record of a loss
     */
    boolean prune(long through) {
        for (ArchiveAppender archive : List.of(index, entries)) {
            // Prune by position alone: no limit of bytes, no time that must be kept, and no later bound.
            Position unused = archive.prune(at(through + 1), Long.MAX_VALUE, 0, Position.MAX);
        }
        // The headers in the index have the names and records of deleted streams.
        boolean keepsHeaders =
                !index.earliest().equals(Position.ZERO) && index.earliest().ms() <= through;
        return entries.earliest().ms() > through && !keepsHeaders && !isHalfPruned();
    }
}
