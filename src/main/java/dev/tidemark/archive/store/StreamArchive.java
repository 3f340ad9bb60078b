package dev.tidemark.archive.store;

import dev.tidemark.archive.Archive;
import dev.tidemark.archive.ArchiveAppender;
import dev.tidemark.archive.ArchiveCopy;
import dev.tidemark.archive.ArchiveCount;
import dev.tidemark.archive.ArchiveException;
import dev.tidemark.archive.ArchivePage;
import dev.tidemark.archive.ArchivedOrdinals;
import dev.tidemark.archive.LongFile;
import dev.tidemark.archive.Removal;
import dev.tidemark.archive.StreamRecords;
import dev.tidemark.archive.StripeCount;
import dev.tidemark.archive.check.ArchiveCheck;
import dev.tidemark.archive.check.HeadBudget;
import dev.tidemark.archive.check.QuickCheck;
import dev.tidemark.archive.check.VerifiedEnd;
import dev.tidemark.archive.data.Disk;
import dev.tidemark.archive.data.DiskReserve;
import dev.tidemark.archive.data.KnownDirectory;
import dev.tidemark.archive.format.ArchiveTotals;
import dev.tidemark.archive.format.RollFiles;
import dev.tidemark.archive.queue.ArchiveFolder;
import dev.tidemark.catalog.StreamRecord;
import dev.tidemark.event.Erasure;
import dev.tidemark.event.RetentionRules;
import dev.tidemark.event.StoredRequest;
import dev.tidemark.event.chunk.Slice;
import dev.tidemark.event.filter.Sieve;
import dev.tidemark.event.id.Gap;
import dev.tidemark.event.id.OrdinalRange;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.event.settings.FileBounds;
import dev.tidemark.runtime.JobLock;
import dev.tidemark.runtime.YieldPoints;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The archive of one generation of a stream, in its folder on disk.
 *
 * <p>An archive is a sequence of roll files: one for each day or hour of event ids, or one for many days of a slow
 * stream ({@link FileBounds}). A file is known by its <i>cycle</i>, the number of its first day or hour. The <i>queue
 * library</i>, Chronicle Queue, writes the files. They consist of excerpts with a CRC, most of which are blocks or
 * single events.
 *
 * <p>The <i>totals</i> ({@link ArchiveTotals}) describe one point in the files: the file and the excerpt there, the
 * last event, and the counts of everything that was archived before. An <i>end</i> is the totals after the last
 * excerpt. Every file begins with a waypoint, which stores the totals. So each file shows what the previous one must
 * hold.
 *
 * <p><b>Writing.</b> A fold makes these calls:
 *
 * <ol>
 *   <li>{@link #verify} checks that the folder still belongs to this stream, and that the files still have the same
 *       end. At the first use, {@link Recovery} finds the end instead, and cuts off anything that can't be trusted.
 *   <li>{@link #append} writes a slice through the {@link SliceWriter}. Readers don't see these events yet.
 *   <li>{@link #force} fsyncs the files.
 *   <li>{@link #publish(Position)} replaces the {@link ArchiveView}, the immutable state that readers see. The new view
 *       has the new end and the new W.
 * </ol>
 *
 * <p><b>Reading.</b> A read takes a {@link ReaderLease}, which is its access to the files and to one view.
 * {@link ArchiveSearch} finds an id by binary search. {@link ForwardRead} reads on from there, across files and holes,
 * and reports each hole as a gap.
 *
 * <p><b>After a failed write</b>, nothing after the published end is trusted, even if it looks intact: the operating
 * system may have dropped pages that it couldn't write. The next write first cuts that part off.
 *
 * <p><b>If the newest files are lost</b>, the end goes back, but W doesn't. For example, W is event 100, and an
 * operator deletes the file with the events 81 to 100. The next {@link #verify} runs recovery, which finds the end at
 * 80. {@link #readableThrough} is now 80, and {@link #lostEnd} remembers 100. The fold then archives 81 to 100 again,
 * or records them as lost.
 *
 * <p>Several threads may read at once, beside the one that writes. All methods block, except those that return
 * positions and sizes from the view. The files are opened on demand, and an archive with closed files costs little.
 */
public final class StreamArchive implements ArchiveAppender, ArchiveCopy.Source {

    /** Greatest number of newest events that {@link #readReverse} tries to read without opening the queue library. */
    private static final int PLAIN_EVENTS_MAX = 1_000;

    /** The archives of the whole shard, with the settings, the disk and the list of faults that they share. */
    private final Archive archive;

    private final StreamId id;

    /** The stripe number for the chunk of each page that is read: 0, or -1 if the stream has several stripes. */
    private final int stripe;

    private final ArchiveFolder folder;
    private final KnownDirectory directory;
    private final OpenFiles files;
    /** The damaged ranges that reads have found. The fold fetches them with {@link #takeHoles}, and tries a repair. */
    private final Holes holes = new Holes();

    /** Set by every read and write, and reset by {@link #takeUse}. The shard keeps this object while it is in use. */
    private volatile boolean isUsed;

    /** Held during every write, and during recovery. */
    private final JobLock writing = new JobLock();
    // Written under `writing`, read by any thread.
    private volatile ArchiveView view = ArchiveView.EMPTY;
    /** True once recovery has found the end. Stays true when the files are closed. */
    private volatile boolean opened;

    /** The end that the archive had before its newest files were lost, if any were. */
    private volatile LostEnd lostEnd;

    /** An event that is known to be fsynced; see {@link #wasForcedThrough}. */
    private volatile Position knownForced = Position.ZERO;

    // Guarded by `writing`.
    private final SliceWriter writer;
    private final FoldMarker foldMarker = new FoldMarker();
    /** The fingerprint of the published end, to verify that the files still have it. */
    private EndMark mark = EndMark.NONE;
    /**
     * The fingerprint of the end at W; usually the same object as {@link #mark}. In the class comment's example, this
     * one stays at event 100 while {@link #mark} goes back to 80. So it shows if the deleted file is put back.
     */
    private EndMark markOfWatermark = EndMark.NONE;
    /** True after a failed write, until the repair: nothing after the published end is trusted. */
    private boolean needsRepair;
    /**
     * True if a sweep has replaced a file and the directory isn't fsynced yet, so a power loss could bring the old file
     * back.
     */
    private boolean isSwapUnforced;

    public StreamArchive(Archive archive, StreamRecord record, Path path) {
        this.archive = archive;
        id = record.id();
        lostEnd = LostEnd.recorded(record.lostThrough());
        stripe = record.stripes() == 1 ? 0 : -1;
        folder = new ArchiveFolder(path, RollFiles.of(record.fixed().roll()), id.generation());
        directory = new KnownDirectory(path, id);
        files = new OpenFiles(this, archive, folder);
        writer = new SliceWriter(files, archive, folder);
    }

    // ---- positions and sizes

    @Override
    public StreamId id() {
        return id;
    }

    public boolean isIn(Archive archives) {
        return archive == archives;
    }

    public Path path() {
        return folder.path();
    }

    ArchiveView view() {
        return view;
    }

    @Override
    public Position watermark() {
        return view.watermark();
    }

    @Override
    public Position readableThrough() {
        return view.readableThrough();
    }

    @Override
    public Position earliest() {
        return view.missing().earliest();
    }

    @Override
    public long events() {
        return view.events();
    }

    @Override
    public List<Gap> removed() {
        return view.missing().removed();
    }

    @Override
    public Removal removal() {
        return view.missing().removal();
    }

    @Override
    public long bytes() {
        return view.bytes();
    }

    @Override
    public long newestFileBytes() {
        return view.newestFileBytes();
    }

    @Override
    public FileBounds fileBounds() {
        return archive.fileBounds(id);
    }

    @Override
    public @Nullable LongFile oldestLongFile() {
        if (!folder.rule().allowsLongFiles()) {
            return null;
        }
        Function<ReaderLease, Optional<LongFile>> oldest = lease -> Optional.ofNullable(lease.last(0))
                .filter(last -> folder.rule().isLong(lease.cycle(0), last))
                .map(last -> new LongFile(folder.files().startMs(lease.cycle(0)), last));
        return readFew(Optional::empty, oldest).orElse(null);
    }

    @Override
    public ArchiveCount count() {
        return view.count();
    }

    @Override
    public ArchiveTotals totals() {
        return view.end().copy();
    }

    @Override
    public ArchiveTotals knownTotals() {
        return opened ? totals() : Objects.requireNonNullElseGet(CleanClose.read(path()), ArchiveTotals::new);
    }

    // ---- recovery and verification

    /**
     * Names an event that is known to be fsynced. Recovery then treats damage before that event as a hole, not as a
     * torn end. Call this before the archive opens.
     */
    public void wasForcedThrough(Position event) {
        knownForced = event;
    }

    @Override
    public boolean isLoaded() {
        return opened;
    }

    @Override
    public void open() {
        if (!isUsed) {
            isUsed = true;
        }
        if (!opened) {
            writing.lock();
            try {
                if (!opened) {
                    recover();
                }
            } finally {
                writing.unlock();
            }
        }
    }

    /**
     * Verifies that the folder belongs to this stream. Doesn't check the roll files.
     *
     * @throws ArchiveException if the folder is missing or belongs to another stream
     */
    public void verifyFolder() {
        files.throwIfGone();
        if (!directory.isKnown()) {
            archive.throwIfAbsent(id);
        }
        directory.check();
    }

    @Override
    public Position verify() {
        writing.lock();
        try {
            verifyFolder();
            // Recover at the first use, if the files no longer have the published end, or if the remains of a failed
            // write can't simply be cut off.
            if (!opened || !hasPublishedEnd() || (needsRepair && !repair())) {
                recover();
            }
            return readableThrough();
        } finally {
            writing.unlock();
        }
    }

    /** Finds and publishes the end that the files really have, at the first use and after files were lost. */
    private void recover() {
        verifyFolder();
        ArchiveTotals marker = CleanClose.read(folder.path());
        // `known` is the end that the files must at least reach. That is the published end. At the first use, it is the
        // end that the marker of the last clean stop has stored.
        ArchiveTotals known = opened ? view.end() : marker;
        ArchiveTotals found = recovery().run(marker);
        if (known != null && found.last.isBefore(known.last)) {
            shortened(known, found);
        }
        adoptEnd(found);
        opened = true;
    }

    /**
     * Removes everything after the published end. Returns false if the files have changed in other ways, and need a
     * full recovery.
     */
    private boolean repair() {
        ArchiveTotals end = view.end().copy();
        if (!recovery().cut(end, files::has)) {
            return false;
        }
        adoptEnd(end);
        return true;
    }

    private Recovery recovery() {
        // Once the archive is open, W is known, and recovery discards events above it, which were never published.
        return new Recovery(
                folder,
                archive.blockBytes(),
                archive.disk(),
                files.reserveBytes(),
                opened ? watermark() : Position.MAX,
                knownForced);
    }

    /** Adopts an end that the files really have: publishes it, and lets the writer continue there. */
    private void adoptEnd(ArchiveTotals end) {
        int[] cycles = folder.cycles();
        // Publish in two steps. The reads below can only see files up to the view's end, so the new end is published
        // first. They then find out which older files are missing, and that is published with the second view.
        files.rewritten(cycles, () -> view = view.next(end, view.missing(), cycles.length));
        if (view.isEmpty()) {
            publish(end, MissingFiles.all(end), EndMark.NONE);
        } else {
            record Ends(MissingFiles missing, EndMark mark) {}
            Function<ReaderLease, Ends> find = lease -> new Ends(
                    MissingFiles.find(lease, folder.rule(), 0, Pruning.readMarker(path())), EndMark.of(lease, end));
            // Try ordinary file reads first, which spare opening the queue library.
            Ends ends = Objects.requireNonNullElseGet(files.readPlainly(find), () -> files.read(find));
            publish(end, ends.missing, ends.mark);
        }
        writer.startAt(end);
        foldMarker.outdate();
        needsRepair = false;
    }

    private void publish(ArchiveTotals end, MissingFiles missing, EndMark newMark) {
        view = view.next(end, missing, files.count(end.cycle));
        mark = newMark;
        if (end.last.equals(watermark())) {
            markOfWatermark = newMark;
        }
    }

    /**
     * Records that the archive ends earlier than it did: files were removed or truncated since the last clean stop, or
     * while the server was running.
     */
    private void shortened(ArchiveTotals known, ArchiveTotals found) {
        lostEnd = lostEnd.and(known);
        String what = "lacks what it held: W was " + folder.idText(known.last) + ", what is left ends at "
                + folder.idText(found.last);
        archive.faults().add(id, files.name(known.cycle), what);
    }

    @Override
    public long verifiedOrdinal(int ofStripe) {
        open();
        return lostEnd.ordinals().getOrDefault(ofStripe, 0L);
    }

    @Override
    public Position verifiedThrough() {
        open();
        return Position.max(lostEnd.last(), watermark());
    }

    /**
     * True if the files still have the published end, or if the archive isn't open yet. False if that end is gone, and
     * also if lost files have come back.
     */
    public boolean hasPublishedEnd() {
        writing.lock();
        try {
            try {
                // The test of `mark` fails if the newest files were lost. After such a loss, recovery moves `mark`
                // back, and the two fingerprints differ. If the files then have the end at W again, the lost files were
                // put back, and recovery must run once more.
                return !opened || (mark.isIn(folder) && (mark == markOfWatermark || !markOfWatermark.isIn(folder)));
            } catch (IOException e) {
                throw Disk.failed("the end of the archive in " + folder + " can't be looked at", e);
            }
        } finally {
            writing.unlock();
        }
    }

    // ---- reads

    @Override
    public StreamRecord record() throws IOException {
        YieldPoints.pass();
        StreamRecord record = StreamRecords.read(path());
        if (record == null) {
            throw new IOException(path() + " has no " + StreamRecords.FILE);
        }
        return record;
    }

    @Override
    public <T> T read(Supplier<T> nothing, Function<ReaderLease, T> read) {
        open();
        if (view.isEmpty()) {
            files.throwIfGone();
            return nothing.get();
        }
        return files.read(lease -> lease.files() == 0 ? nothing.get() : read.apply(lease));
    }

    @Override
    public <T> T readFew(Supplier<T> nothing, Function<ReaderLease, T> read) {
        open();
        return Objects.requireNonNullElseGet(files.readPlainly(read), () -> read(nothing, read));
    }

    @Override
    public ArchivePage read(Position after, Position through, int eventsMax, int bytesMax, @Nullable Sieve sieve) {
        return page(after, through, read -> read.forward(after, through, eventsMax, bytesMax, sieve));
    }

    @Override
    public ArchivePage readReverse(Position before, Position from, int eventsMax, int bytesMax, @Nullable Sieve sieve) {
        open();
        // A short read of the newest events tries ordinary file reads, which spare opening the queue library. A page
        // with gaps is read again in the usual way, which also records damage.
        if (sieve == null && eventsMax <= PLAIN_EVENTS_MAX && before.isAfter(readableThrough())) {
            ArchivePage newest = files.readPlainly(lease ->
                    new ArchiveRead(lease, id.generation(), stripe).reverse(before, from, eventsMax, bytesMax, null));
            if (newest != null && newest.gaps().isEmpty()) {
                return newest;
            }
        }
        return page(from.previous(), before.previous(), read -> read.reverse(before, from, eventsMax, bytesMax, sieve));
    }

    /**
     * Reads a page, and records its damaged ranges for a repair.
     *
     * <p>Throws if the page has damage and the newest files have just been lost. A gap would be premature then: the
     * files may come back, or the live log may still have the events. The next fold decides if the events are lost.
     *
     * @param after the start of the page's range, exclusive; used only if the archive has no files
     * @param through the end of that range, inclusive
     */
    private ArchivePage page(Position after, Position through, Function<ArchiveRead, ArchivePage> read) {
        ArchivePage page = read(
                () -> ArchiveRead.withoutFiles(
                        id.generation(), stripe, after, Position.min(through, readableThrough())),
                lease -> read.apply(new ArchiveRead(lease, id.generation(), stripe)));
        boolean damaged = page.gaps().stream().anyMatch(gap -> gap.reason() == Gap.Reason.DAMAGED);
        if (damaged && !hasPublishedEnd()) {
            throw new ArchiveException(
                    ArchiveException.Kind.IO,
                    "files of the archive in " + folder + " aren't there: it can't be read now");
        }
        if (damaged) {
            page.gaps().stream()
                    .filter(gap -> gap.reason() == Gap.Reason.DAMAGED)
                    .forEach(holes::add);
        }
        return page;
    }

    @Override
    public Map<Integer, List<StoredRequest>> producers() {
        return hasProducers() ? readFew(Map::of, ProducerScan::run) : Map.of();
    }

    @Override
    public Position producersFrom() {
        open();
        return view.end().producers.from();
    }

    @Override
    public boolean hasProducers() {
        open();
        return !view.end().producers.through().equals(Position.ZERO);
    }

    @Override
    public Map<Integer, ArchivedOrdinals> ordinalsAbove(Position after) {
        return read(Map::of, lease -> ArchivedOrdinals.above(lease, after));
    }

    @Override
    public Position entryOf(int ofStripe, long ordinal, Position after) {
        return read(() -> Position.ZERO, lease -> new ArchiveSearch(lease).entryOf(ofStripe, ordinal, after));
    }

    // ---- writes

    @Override
    public long freeBytes() {
        return archive.disk().usableBytes(path());
    }

    @Override
    public boolean isFillingUp() {
        return archive.faults().isFillingUp(id);
    }

    @Override
    public Position sliceEnd(Position first) {
        open();
        return writer.sliceEnd(first);
    }

    @Override
    public void append(List<Slice> slices) {
        change(() -> writer.append(slices));
    }

    @Override
    public void appendMissing(int ofStripe, OrdinalRange ordinals, boolean lost, Position after, Position through) {
        change(() -> writer.missing(ofStripe, ordinals, lost, after, through));
    }

    @Override
    public void appendProducers(Map<Integer, List<StoredRequest>> requests) {
        change(() -> writer.producers(requests, files.reserveBytes()));
    }

    /**
     * Marks a hole in an archive that is copied from a damaged one: events up to a position are missing, and their
     * ordinals are unknown. An event must follow before the next publication.
     */
    public void appendHole(Position through) {
        change(() -> writer.hole(through));
    }

    @Override
    public void makingRoom(Runnable writes) {
        files.makesRoom = true;
        try {
            writes.run();
        } finally {
            files.makesRoom = false;
        }
    }

    interface Change {
        void run() throws IOException;
    }

    /** Runs a write under the lock. First repairs the files if an earlier write has failed. */
    private void change(Change change) {
        writing.lock();
        try {
            open();
            Position before = readableThrough();
            // verify() does the repair. It may also find that the newest files were lost, and move the end back. The
            // caller has prepared this write for the old end, so the write must fail then.
            if (needsRepair && !verify().equals(before)) {
                throw new ArchiveException(
                        ArchiveException.Kind.DAMAGED,
                        "files of the archive in " + folder + " were lost: it ends at "
                                + folder.idText(readableThrough()) + " and goes on from there");
            }
            write(change);
        } finally {
            writing.unlock();
        }
    }

    /** Runs a write. If it fails, marks everything that wasn't published as untrusted. */
    private void write(Change change) {
        files.throwIfGone();
        try {
            change.run();
        } catch (Throwable t) {
            needsRepair = true;
            throw Disk.failed("the archive of " + id + " can't be written", t);
        }
    }

    @Override
    public void force() {
        writing.lock();
        try {
            open();
            write(() -> {
                if (needsRepair) {
                    throw new ArchiveException(
                            ArchiveException.Kind.IO,
                            "the last append to the archive of " + id + " failed: nothing can be forced");
                }
                forceSwap();
                writer.force();
                // `mark` is still the end from before this fold. If the files lack that end, they were changed since
                // the fold began, for example replaced by an older copy. The new events would then follow a hole.
                if (!mark.isIn(folder)) {
                    throw new ArchiveException(
                            ArchiveException.Kind.DAMAGED,
                            "the archive in " + folder + " lacks what it held before this fold");
                }
            });
        } finally {
            writing.unlock();
        }
    }

    @Override
    public void publish(Position watermark) {
        writing.lock();
        try {
            open();
            if (watermark.equals(writer.forcedThrough())) {
                write(this::publishForced);
            } else if (!watermark.equals(readableThrough())) {
                throw new IllegalArgumentException("W of " + id + " is " + readableThrough() + ", forced is up to "
                        + writer.forcedThrough() + ": it can't become " + watermark);
            }
        } finally {
            writing.unlock();
        }
    }

    /** Shows readers everything that the writer has fsynced. */
    private void publishForced() {
        ArchiveTotals end = writer.forced();
        try (FileLease lease = files.lease()) {
            MissingFiles missing = view.missing();
            // The archive had no event so far. The view also names the oldest event, so find that now.
            if (missing.earliest().equals(Position.ZERO)) {
                missing = missing.from(firstEvent(lease, end));
            }
            publish(end, missing, EndMark.of(lease, end));
        }
        ArchiveTotals lost = lostEnd.totals();
        // The archive had lost its newest files, and has now reached the old end again. Report the repair, with the
        // number of events that had to be archived as lost on the way.
        if (lost != null && !end.last.isBefore(lost.last)) {
            archive.faults()
                    .repaired(id, files.name(lost.cycle), end.sum(StripeCount::lost) - lost.sum(StripeCount::lost));
            lostEnd = lostEnd.repaired();
        }
        if (!id.name().isShared() && lostEnd.totals() == null) {
            foldMarker.published(path(), end, folder.rule().idsTellTime());
        }
    }

    /**
     * Finds the archive's oldest event. Searches all files, because a rebuild may write several before its first
     * publication.
     */
    private Position firstEvent(FileLease lease, ArchiveTotals end) {
        for (int cycle : folder.cycles()) {
            Position first = MissingFiles.firstEvent(
                    lease.reader(), cycle, cycle == end.cycle ? end.count : lease.countOfCycle(cycle));
            if (!first.equals(Position.ZERO) || cycle >= end.cycle) {
                return first;
            }
        }
        return Position.ZERO;
    }

    @Override
    public Position prune(Position olderThan, long bytesMax, long keptMs, Position through) {
        writing.lock();
        try {
            Position next = Pruning.nextByName(folder, olderThan, bytesMax);
            if (next != null) {
                return next;
            }
            Position end = verify();
            Pruning pruning = files.read(lease -> Pruning.find(
                    lease,
                    folder.rule(),
                    new RetentionRules(bytesMax, olderThan),
                    keptMs,
                    through,
                    last -> archive.moves(id(), last)));
            // A start restores the producers' requests from the last checkpoint and the events after it. If this range
            // begins in a file that is about to be pruned, first write and publish a new checkpoint at the archive's
            // end. That write leads to free space, so it may use a part of the disk's reserve.
            if (hasProducers() && !view.end().producers.from().isAfter(pruning.through())) {
                Map<Integer, List<StoredRequest>> remembered = producers();
                change(() -> writer.producers(remembered, DiskReserve.CHANGE_BYTES));
                force();
                publish(end);
            }
            long before = events();
            write(() -> pruning.run(
                    path(), files, archive.disk(), (missing, left) -> view = view.next(view.end(), missing, left)));
            archive.pruneWatcher().pruned(id(), pruning.through(), before - events());
            return pruning.next();
        } finally {
            writing.unlock();
        }
    }

    /**
     * Number of the events that a pruning would remove now. The call blocks.
     *
     * @param erased the number of the stream's first events that are erased, and so don't count
     */
    public long eventsBeyond(RetentionRules limits, long erased) {
        long gone = read(
                () -> 0L,
                lease -> Pruning.find(lease, folder.rule(), limits, 0, Position.MAX, last -> false)
                        .eventsGone());
        return Math.max(0, gone - Math.max(erased, view.missing().events()));
    }

    /** True if reads have found new damage since the last call of {@link #takeHoles}. */
    public boolean hasNewHoles() {
        return holes.hasNew();
    }

    @Override
    public List<Gap> takeHoles() {
        List<Gap> met = holes.take();
        return met.isEmpty()
                ? met
                : read(List::of, lease -> new ArchiveRead(lease, id.generation(), stripe).widened(met));
    }

    @Override
    public void forgetHoles() {
        holes.forget();
    }

    @Override
    public boolean repairHoles(List<Slice> events) {
        writing.lock();
        try {
            // Throws if the folder is gone, and corrects the end if files were lost.
            Position unused = verify();
            ArchiveTotals end = view.end().copy();
            boolean isRepaired;
            try (ReaderLease lease = files.lease()) {
                FileRepair repair =
                        new FileRepair(lease.reader(), end, folder.generation(), events, archive.writesBlocks());
                isRepaired = new FileRewrite(folder, archive.blockBytes(), archive.disk(), files.reserveBytes())
                        .rewriteRepaired(repair, end);
            } catch (IOException e) {
                // The file may already be replaced. The next verification of the end finds that out.
                files.retire();
                needsRepair = true;
                throw Disk.failed("the archive of " + id + " can't be mended", e);
            }
            if (isRepaired) {
                adoptEnd(end);
                holes.forget();
                archive.faults().repaired(id, files.name(end.cycle), 0);
            }
            return isRepaired;
        } finally {
            writing.unlock();
        }
    }

    @Override
    public void putAsideAfter(Position event) {
        writing.lock();
        try {
            ArchiveTotals known = view.end();
            needsRepair = true;
            // Run a recovery, and pass `event` twice. As the highest possible W, it makes recovery cut off everything
            // later. As the last fsynced event, it makes recovery keep everything earlier, even after a hole. The old
            // files are kept under names that end in `.damaged`.
            ArchiveTotals found = new Recovery(
                            folder, archive.blockBytes(), archive.disk(), files.reserveBytes(), event, event)
                    .run(null);
            shortened(known, found);
            adoptEnd(found);
            holes.forget();
        } finally {
            writing.unlock();
        }
    }

    // ---- erasures

    public FolderSweep sweep(Erasure erasure) {
        return new FolderSweep(this, archive, folder, files, erasure);
    }

    /** Runs a step of a sweep under the write lock, so that no fold writes and the folder isn't deleted meanwhile. */
    void underWriteLock(Change step) throws IOException {
        writing.lock();
        try {
            verifyFolder();
            forceSwap();
            step.run();
        } finally {
            writing.unlock();
        }
    }

    /**
     * Replaces a roll file with its swept copy, which must be fsynced and have the same excerpt numbers. Call this
     * within {@link #underWriteLock}.
     *
     * @param copied the copy's cycle and its end offset
     * @param other the path of the copy
     */
    void swap(ArchiveTotals copied, Path other) throws IOException {
        ArchiveTotals end = view.end().copy();
        boolean isNewest = copied.cycle == end.cycle;
        end.end = isNewest ? copied.end : end.end;
        isSwapUnforced = true;
        write(() -> {
            files.replace(copied.cycle, other, () -> view = view.next(end, view.missing(), view.files()));
            // adoptEnd() reads the end's fingerprint and the files' sizes again. Two cases need that. In the newest
            // file, the offset of the last excerpt has changed. And a long file may have shrunk a lot, which the
            // archive's size must show. An older file can be long only if the day after its first has no file.
            if (isNewest || !files.has(copied.cycle + 1)) {
                adoptEnd(end);
            }
        });
        forceSwap();
    }

    private void forceSwap() throws IOException {
        if (isSwapUnforced) {
            archive.disk().forceDirectory(path());
            isSwapUnforced = false;
        }
    }

    // ---- checks and the end of use

    /**
     * Checks quickly for missing files with {@link QuickCheck#checkFolder}, and reports them to {@link Archive#faults}. The
     * shared queue is exempt from the budget for these checks, because many streams depend on its few files.
     */
    public QuickCheck.Result quickCheck(QuickCheck.Result before) {
        return files.isDeleted()
                ? before
                : new QuickCheck(folder, id.name().isShared() ? HeadBudget.unlimited() : archive.heads())
                        .checkFolder(
                                before,
                                archive.disk().changedMs(path()),
                                () -> opened ? view : null,
                                archive.faults(),
                                id);
    }

    @Override
    public ArchiveCheck check() {
        open();
        files.throwIfGone();
        return new ArchiveCheck(folder, archive.excerptBytesMax(), VerifiedEnd.of(lostEnd.or(view.end())), files);
    }

    @Override
    public ArchiveCopy copy(Position after) {
        return new ArchiveCopy(this, after);
    }

    @Override
    public ArchiveTotals pruned() {
        return Pruning.readMarker(path());
    }

    /** True if the archive was read or written since the last call. */
    public boolean takeUse() {
        boolean was = isUsed;
        isUsed = false;
        return was;
    }

    /** Closes the files unless somebody uses them; false if somebody does. */
    public boolean closeUnlessBusy() {
        return files.closeUnlessBusy();
    }

    @Override
    public void close() {
        writing.lock();
        try {
            if (opened && !view.isEmpty() && !needsRepair && Files.isDirectory(folder.path())) {
                // If files were lost, the marker keeps the old end, so that the next start notices the loss too.
                CleanClose.write(folder.path(), lostEnd.or(view.end()));
                foldMarker.remove(folder.path());
            }
            files.retire();
        } finally {
            writing.unlock();
        }
        archive.closed(this);
    }

    /** Closes the archive permanently: every later use of this object fails. Removes no files. */
    public void closeForGood() {
        files.delete();
        writing.lock();
        try {
            folder.close();
            files.retire();
        } finally {
            writing.unlock();
        }
        archive.closed(this);
    }
}
