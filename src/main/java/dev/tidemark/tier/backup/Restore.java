package dev.tidemark.tier.backup;

import dev.tidemark.archive.Archive;
import dev.tidemark.archive.ArchiveCount;
import dev.tidemark.archive.ArchiveException;
import dev.tidemark.archive.ArchiveRebuild;
import dev.tidemark.archive.CopiedPages;
import dev.tidemark.archive.StreamRecords;
import dev.tidemark.archive.data.Disk;
import dev.tidemark.archive.shared.RestoredQueue;
import dev.tidemark.catalog.StreamRecord;
import dev.tidemark.event.Limits;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.event.settings.FileBounds;
import dev.tidemark.event.settings.Membership;
import dev.tidemark.event.settings.StreamSettings;
import dev.tidemark.event.settings.Units;
import dev.tidemark.runtime.Clock;
import dev.tidemark.tier.ObjectStore;
import dev.tidemark.tier.ParallelRequests;
import dev.tidemark.tier.ProgressLog;
import dev.tidemark.tier.StopMark;
import dev.tidemark.tier.StreamObjects;
import dev.tidemark.tier.TierListing;
import dev.tidemark.tier.TierOwner;
import dev.tidemark.tier.segment.Segment;
import dev.tidemark.tier.segment.SegmentChain;
import dev.tidemark.tier.segment.SegmentChain.Part;
import dev.tidemark.tier.segment.SegmentCodec;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.IntConsumer;
import java.util.function.LongConsumer;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.function.ToLongFunction;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Rebuilds archives from a backup or a tier. A store has no roll files, because those are sparse and change while open.
 * So the events are written again, with the fold's code. Blocks; one thread.
 *
 * <p>Each {@code run} takes these steps:
 *
 * <ol>
 *   <li>The {@link Inventory} turns a listing of the store into the streams to restore, each with its record and segments.
 *   <li>{@link #rebuild} writes each stream's segments to a new archive. A missing or damaged segment doesn't fail the
 *       run: its events are archived as lost.
 *   <li>The consumer {@code report} gets the result of each stream.
 * </ol>
 *
 * <p>A restore has two uses. The command {@code tidemark restore} writes all events ({@link #run(Path)}). A server that
 * starts on a new data directory writes only the newest events of each stream ({@link #neededMs}), and later reads
 * older ones from the tier.
 *
 * <p>The next owner of a shard runs the same object twice: in advance, while the previous owner still uploads, and
 * again at the take-over. The second run writes only the streams that have changed.
 *
 * <p>A <i>pruning marker</i> is an object whose name says up to where retention has removed a stream's segments. A
 * {@link Part} is one segment, with the range of ids in its name. An archive's <i>totals</i> are its counts of events
 * and losses so far. A segment has them at its start and at its end, so a restore can count the events that it lacks.
 */
public final class Restore {
    /** Time that {@link #neededMs} adds to the acceptance window, because ids can be ahead of the clock. */
    private static final long SLACK_MS = 120_000;

    /**
     * Size of the segments to restore above which a stream counts as large. Large streams take much memory, so fewer
     * are written at a time.
     */
    static final long LARGE_BYTES = 16 << 10;

    /** Limits that no stored event exceeds, whatever the server's settings were. */
    public static final Limits LIMITS = new Limits(Limits.EVENT_BYTES_CEILING, 256 << 20, 100_000, 1 << 30);

    private final ObjectStore store;
    private final Inventory inventory;

    /** The store's content at the last listing. */
    private Inventory.Contents contents = Inventory.Contents.empty();

    private boolean lacksList;

    /** Keeps or drops the limits of a record. */
    private UnaryOperator<StreamRecord> limits = UnaryOperator.identity();

    private final Consumer<Restored> report;
    private final ProgressLog progress;
    /** Number of records and blocks that were read, and of streams that were written or opened. */
    private final AtomicLong steps = new AtomicLong();

    /** The watermark and totals of each archive that was written without any damage. */
    private final Map<StreamId, ArchiveCount> ends = new ConcurrentHashMap<>();

    /** The streams that earlier calls of {@code run} have written. */
    private final Set<BackedUpStream> written = new LinkedHashSet<>();

    /**
     * The streams whose newest events may be missing, because of damage in the store. A loss in the middle of an
     * archive shows as missing ordinals before the next event. A loss at the end has no next event, so the caller must
     * be warned of it.
     */
    private final Set<StreamId> withoutEnd = ConcurrentHashMap.newKeySet();

    private final List<String> leftOut = new ArrayList<>();

    /** True if the store had a shared queue at the last run. */
    private volatile boolean hasQueue;

    /** Messages about the shared queue, if the store lacks any of its entries. They may be deletions or erasures. */
    private volatile List<String> missingInQueue = List.of();

    /** True if any entry of the shared queue couldn't be restored. */
    private volatile boolean isQueueDamaged;

    /** The archives that {@link #open} has opened; null before that. */
    private @Nullable Archive opened;

    private boolean writesLongFiles;

    private @Nullable YoungRestore young;

    /** The hidden streams of the shared queue that {@link #young} has begun. */
    private List<StreamId> ownQueue = List.of();

    /** The archives that are being written. */
    private final Map<StreamId, ArchiveRebuild> writing = new ConcurrentHashMap<>();

    /**
     * A stream that was written.
     *
     * @param events number of its events, without those below the erasure horizon
     * @param last id of the last one; {@link Position#ZERO} if there is none
     * @param lost number of events that the backup should have and hasn't
     * @param damage messages about the parts that couldn't be read
     */
    public record Restored(StreamId stream, long events, Position last, long lost, List<String> damage) {
        public Restored {
            damage = List.copyOf(damage);
        }

        /** This result, with other findings before its own. */
        Restored after(List<String> findings) {
            return new Restored(
                    stream,
                    events,
                    last,
                    lost,
                    Stream.concat(findings.stream(), damage.stream()).toList());
        }
    }

    /**
     * A stream in the store, with the segments that a restore may use.
     *
     * @param segments without those that are left out on purpose: retention has removed them, or all their events are
     *     erased
     * @param needed events before this position needn't be restored
     * @param end the last event that the store should have
     * @param findings messages about the stream's objects that are missing, and about a damaged record
     */
    public record BackedUpStream(
            StreamRecord record, SegmentChain segments, Position needed, Position end, List<String> findings) {}

    /**
     * @param report gets each stream once it is complete
     */
    public Restore(ObjectStore store, Consumer<Restored> report) {
        this(store, report, Clock.system(), state -> {});
    }

    /**
     * @param progress gets a message about the progress every few seconds, on any thread
     */
    public Restore(ObjectStore store, Consumer<Restored> report, Clock clock, Consumer<String> progress) {
        this.store = store;
        this.report = report;
        this.progress = new ProgressLog(clock, progress);
        inventory = new Inventory(store, this::moved);
    }

    /** Makes the restore drop the streams' age limits, renew their lifetimes, and bring back the events that {@code event_max_age} has erased. */
    public void dropAgeLimits(long nowMs) {
        UnaryOperator<StreamRecord> others = limits;
        limits = record -> AgedEvents.withoutLimits(others.apply(record), nowMs);
    }

    /** Makes the restore drop each stream's {@code archive_max_bytes}. */
    public void dropSizeLimits() {
        UnaryOperator<StreamRecord> others = limits;
        limits = record -> RestoredLimits.withoutSizeLimit(others.apply(record));
    }

    /** Adds records from elsewhere, such as a cluster's Redis, which replace damaged ones in the store. */
    public void addSpareRecords(Collection<StreamRecord> records) {
        records.forEach(inventory::addSpare);
    }

    /** False if a restore gives a stream another record than its newest one in the store, such as a spare copy. */
    public Predicate<StreamRecord> isStored() {
        return Set.copyOf(contents.newest().values())::contains;
    }

    /** Messages about the damage that belongs to no restored stream, such as a stream that is left out for its record. */
    public List<String> findings() {
        return List.copyOf(contents.findings());
    }

    /** True if any stream may lack its end, because the store has lost the list of its content. */
    public boolean lacksList() {
        return lacksList;
    }

    /**
     * Gives each stream that was left out a folder with an unreadable record. A server that starts there refuses the
     * stream's name, instead of taking it for unused.
     *
     * @param isOfShard true if the store may have late uploads of deleted streams
     * @throws IOException if the shared queue was left out, because the names of its streams are unknown. Also if a
     *     single server's queue is missing in part, or damaged
     */
    public void reserveUnusable(Path root, boolean isOfShard) throws IOException {
        if (!isOfShard && !missingInQueue.isEmpty()) {
            throw new IOException("young streams may be missing: " + String.join("; ", missingInQueue)
                    + ". Put that file back, or get the other streams with 'tidemark restore'");
        }
        for (Inventory.Unusable unusable : contents.unusable()) {
            if (isOfShard && !unusable.wasThere()) {
                continue;
            }
            if (StreamObjects.isOfQueue(unusable.folder().folder())) {
                throw new IOException("the shared queue " + unusable.why()
                        + ". Put that file back, or get the other streams with 'tidemark restore'");
            }
            StreamRecords.reserve(root.resolve(unusable.folder().diskFolder()), "the tier, " + unusable.why());
        }
    }

    /** A number that rises while the restore makes progress. Any thread. */
    public long steps() {
        return steps.get();
    }

    /** Counts a step of progress, and logs the state now and then. */
    private void moved(Supplier<String> state) {
        steps.incrementAndGet();
        progress.moved(state);
    }

    /**
     * Compares the result with the marker of a server's clean stop. True if the restored streams are exactly those of
     * that server, with the same watermarks and losses, and none is damaged.
     */
    public boolean hasAllOf(StopMark mark) {
        return ends.size() == written.size() && mark.isOf(ends);
    }

    /** The records of the streams that were written. */
    public List<StreamRecord> records() {
        return written.stream().map(BackedUpStream::record).toList();
    }

    /**
     * The tombstones of the deleted streams whose objects aren't all removed from the store yet. A new data directory
     * stores these tombstones, so that its server finishes the removal.
     *
     * <p>The store may also have two generations of one name, and no tombstone for the older one. If one owner has
     * stored both records, it has deleted the older stream, which gets a tombstone here. Otherwise the older stream
     * stays: a later owner may just have lacked it.
     * Records that a backup has written are ignored, because a backup keeps the events of deleted streams.
     */
    public List<StreamRecord> tombstones() {
        Set<StreamId> kept = records().stream().map(StreamRecord::id).collect(Collectors.toSet());
        // Group the records by name, without those that a backup has written. Within a name, a stream is deleted if its
        // record says so, or if another record replaces it.
        Map<StreamName, List<ObjectStore.Stored>> byName = contents.newest().keySet().stream()
                .sorted(Comparator.comparing(ObjectStore.Stored::name))
                .filter(object -> StreamObjects.epochOfRecord(object.name()) != StreamObjects.EPOCH)
                .collect(Collectors.groupingBy(object -> known(object).id().name()));
        return byName.values().stream()
                .flatMap(same -> same.stream()
                        .filter(one -> known(one).deleted() || same.stream().anyMatch(other -> replaces(other, one))))
                .map(object -> known(object).tombstone())
                .filter(record -> !kept.contains(record.id()))
                .toList();
    }

    /**
     * True if the record {@code newer} is of a later stream with the same name, so that the stream of {@code older}
     * must have been deleted.
     */
    private boolean replaces(ObjectStore.Stored newer, ObjectStore.Stored older) {
        StreamId stream = known(older).id();
        // Two kinds of streams get a new generation without a deletion. Each new data directory may begin its own
        // shared queue. And if an adopted Redis key is recreated, its old events stay, under another name.
        return !stream.name().isShared()
                && !stream.generation().isAdopted()
                && !known(newer).deleted()
                && known(newer).createdMs() > known(older).createdMs()
                && StreamObjects.epochOfRecord(newer.name()) == StreamObjects.epochOfRecord(older.name());
    }

    private StreamRecord known(ObjectStore.Stored record) {
        return Objects.requireNonNull(contents.newest().get(record));
    }

    /** The watermark of each stream that was written without damage. */
    public Map<StreamRecord, Position> watermarks() {
        return written.stream()
                .map(BackedUpStream::record)
                .filter(record -> ends.containsKey(record.id()))
                .collect(Collectors.toMap(
                        record -> record,
                        record -> Objects.requireNonNull(ends.get(record.id())).watermark(),
                        (first, same) -> first,
                        LinkedHashMap::new));
    }

    /**
     * Writes all events of all streams that weren't deleted, for a single server. A journal is restored only together
     * with its stream.
     *
     * <p>A backup has all members of a spread stream, and they become the stripes of one stream. The tier folder of a
     * shard has only one member. Such a member is left out; see {@link #leftOut}.
     *
     * <p>A tier's owner may go on meanwhile. Each stream is then as the tier had it at some moment of the restore.
     *
     * @param root the directory for the archives, which must be empty
     * @throws IOException if there is no backup, or if it can't be read
     * @throws ArchiveException if the archives can't be written
     */
    public void run(Path root) throws IOException {
        ChangingInventory changing = new ChangingInventory(store, limits, this::moved);
        contents = changing.contents();
        List<StreamRecord> known = new ArrayList<>(contents.newest().values());
        List<BackedUpStream> queue = contents.streams().stream()
                .filter(stream -> stream.record().id().name().isShared())
                .toList();
        hasQueue = !queue.isEmpty();
        if (hasQueue) {
            // The queue drops the events that the tier has in a folder. So no folder may be older than the queue.
            write(root, queue, changing);
            contents = changing.contents();
            known.addAll(contents.newest().values());
        }
        lacksList = changing.lacksList();
        // First decide which names to restore. A record without a membership is that of an ordinary stream, or of a
        // spread stream as a whole. Both want their journals. The ordinary stream is wanted itself too. The spread
        // stream goes into "spread" instead, and is merged from its members below.
        Map<StreamName, BackedUpStream> spread = new TreeMap<>();
        Set<StreamName> wanted = new HashSet<>();
        for (BackedUpStream stream : contents.streams()) {
            StreamName name = stream.record().id().name();
            if (!name.isHidden() && stream.record().membership() == null) {
                wanted.add(name.journal());
                wanted.add(name);
                if (stream.record().fixed().isCollection()) {
                    wanted.add(name.checkpoints());
                }
            }
            if (stream.record().fixed().spread() > 1) {
                spread.put(name, stream);
                wanted.remove(name);
            }
        }
        // A young stream may have no folder in the store, only entries in the shared queue. Its name is then unknown
        // here. So if there is a shared queue, all journals are restored.
        List<BackedUpStream> streams = contents.streams().stream()
                .filter(stream -> wanted.contains(stream.record().id().name())
                        || (hasQueue && stream.record().id().name().isJournal()))
                .toList();
        write(root, streams, changing);
        if (hasQueue) {
            markDeleted(root, known, streams);
        }
        int count = withoutJournals(List.copyOf(written));
        for (BackedUpStream spreadStream : spread.values()) {
            StreamRecord record = spreadStream.record();
            // Only the record of a spread stream as a whole has no membership.
            Membership member = record.membership();
            if (member == null) {
                Restored restored = new SpreadRestore(store, root, spreadStream, limits).run();
                if (!restored.damage().isEmpty()) {
                    withoutEnd.add(record.id());
                }
                report.accept(restored);
                count++;
            } else {
                leftOut.add(record.id().name() + " is left out: this is only member " + member.index() + " of its "
                        + record.fixed().spread() + " members; 'tidemark backup' copies a whole spread stream");
            }
        }
        if (count == 0 && !hasQueue) {
            leftOut.addAll(contents.findings());
            throw new IOException(
                    leftOut.isEmpty()
                            ? "there is no backup with a stream" + new BackupCheck(store).hintAtShards()
                            : String.join("; ", leftOut));
        }
    }

    /**
     * Stores a tombstone for each stream that has left the tier. The restored queue may be older, and would bring back a
     * part of that stream.
     *
     * @param known all records that this restore has read
     * @param wanted the streams that were to be written
     */
    private void markDeleted(Path root, List<StreamRecord> known, List<BackedUpStream> wanted) {
        Set<StreamObjects> present = new HashSet<>();
        contents.unusable().forEach(unusable -> present.add(unusable.folder()));
        contents.newest().values().stream()
                .filter(record -> !record.deleted())
                .forEach(record -> present.add(StreamObjects.of(record.id())));
        wanted.forEach(stream -> present.remove(StreamObjects.of(stream.record().id())));
        written.forEach(stream -> present.add(StreamObjects.of(stream.record().id())));
        known.stream()
                .filter(record -> !record.id().name().isShared() && present.add(StreamObjects.of(record.id())))
                .map(StreamRecord::tombstone)
                .forEach(new StreamRecords(root)::create);
    }

    /** The streams that may end too early, because the backup is damaged there. */
    public Set<StreamId> withoutEnd() {
        return Set.copyOf(withoutEnd);
    }

    /** True if the store lacks a part of its shared queue, or all of it. That part may hold any stream's newest events. */
    public boolean lacksQueueEntries() {
        return isQueueDamaged
                || contents.unusable().stream()
                        .anyMatch(unusable ->
                                StreamObjects.isOfQueue(unusable.folder().folder()));
    }

    /** A message for each member of a spread stream that {@link #run(Path)} has left out. */
    public List<String> leftOut() {
        return List.copyOf(leftOut);
    }

    /** Writes the newest events of the streams as the store has them now, and returns the number of streams. */
    public int run(Path root, ToLongFunction<StreamRecord> neededMs) throws IOException {
        return run(root, TierListing.of(store), UnaryOperator.identity(), neededMs);
    }

    /**
     * Restores the newest events for the next owner of a tier. The previous owner may still be removing objects, so a
     * failed run is repeated if its listing is outdated.
     */
    public int run(
            Path root, TierOwner owner, UnaryOperator<StreamRecord> present, ToLongFunction<StreamRecord> neededMs)
            throws IOException {
        TierListing listing = owner.listForRestore();
        while (true) {
            try {
                return run(root, listing, present, neededMs);
            } catch (IOException e) {
                // If every object of the old listing is still there, no removal can explain the failure.
                List<ObjectStore.Stored> before = listing.objects();
                listing = owner.listForRestore();
                if (new HashSet<>(listing.objects()).containsAll(before)) {
                    throw e;
                }
                // The failed run may have finished some streams, but hasn't added them to "written", so the next run
                // writes them again. Keep only the ends of the streams in "written".
                ends.keySet()
                        .retainAll(watermarks().keySet().stream()
                                .map(StreamRecord::id)
                                .toList());
            }
        }
    }

    /**
     * Writes the newest events of all streams that weren't deleted. The archives treat older events as pruned. Another
     * run into the same directory writes only the streams that have changed since.
     *
     * @param present maps a stored record, which may be outdated, to the stream's current one
     * @param neededMs how far before a stream's last event the restore begins; {@link Long#MAX_VALUE} for all events
     * @return number of streams, without journals
     */
    public int run(
            Path root, TierListing listing, UnaryOperator<StreamRecord> present, ToLongFunction<StreamRecord> neededMs)
            throws IOException {
        List<BackedUpStream> all = streams(listing, present, neededMs);
        hasQueue = all.stream().anyMatch(stream -> stream.record().id().name().isShared());
        List<BackedUpStream> streams =
                all.stream().filter(stream -> !written.contains(stream)).toList();
        forgetAllBut(new HashSet<>(all));
        write(root, streams, null);
        return withoutJournals(all);
    }

    private record Written(BackedUpStream stream, Restored result) {}

    /**
     * Writes streams, and adds them to {@link #written} once all have succeeded.
     *
     * @param changing follows a stream whose segments vanish; null if that is to fail the run
     */
    private void write(Path root, List<BackedUpStream> streams, @Nullable ChangingInventory changing)
            throws IOException {
        Disk.createDirectories(root);
        removeUnwritten(root);
        StreamRecords records = new StreamRecords(root);
        // An archive asks its clock which roll file an event belongs in. Each rebuild sets that time, so that its files
        // match the original ones. Streams are rebuilt in parallel, so the time is kept per thread.
        ThreadLocal<Long> foldMs = ThreadLocal.withInitial(() -> 0L);
        int count = withoutJournals(streams);
        AtomicInteger done = new AtomicInteger();
        AtomicLong bytes = new AtomicLong();
        IntConsumer taken = more -> {
            long sum = bytes.addAndGet(more);
            moved(() -> done + " of " + count + " streams are restored, " + (sum >> 20) + " MiB of events");
        };
        List<BackedUpStream> complete = new ArrayList<>();
        try (Archive archives = new Archive(root, LIMITS, foldMs::get);
                RestoredQueue queue = young == null || hasQueue || count < young.streamsMin()
                        ? null
                        : young.queue().apply(root)) {
            ownQueue = queue == null ? List.of() : queue.folders();
            if (writesLongFiles) {
                archives.boundFilesBy(defaultBounds(streams));
            }
            ParallelRequests.Work<BackedUpStream, Written> writeOne = stream -> {
                Restored small = young == null || queue == null ? null : young.write(stream, store, queue);
                if (small != null) {
                    done.addAndGet(small.stream().name().isHidden() ? 0 : 1);
                    taken.accept(0);
                    return new Written(stream, small);
                }
                records.create(stream.record());
                try {
                    Restored restored = rebuild(archives, stream, stream.needed(), foldMs::set, taken);
                    noteEnd(archives, stream, restored);
                    done.addAndGet(restored.stream().name().isHidden() ? 0 : 1);
                    taken.accept(0);
                    return new Written(stream, restored.after(stream.findings()));
                } catch (IOException e) {
                    // The next attempt begins with an empty archive.
                    archives.delete(stream.record().id());
                    throw e;
                }
            };
            ParallelRequests.run(
                    store,
                    streams,
                    stream -> stream.segments().newest(stream.needed()).bytes() > LARGE_BYTES,
                    stream -> changing == null ? Optional.of(writeOne.on(stream)) : changing.read(stream, writeOne),
                    one -> one.ifPresent(whole -> {
                        complete.add(whole.stream);
                        report.accept(whole.result);
                    }));
            if (queue != null) {
                queue.force();
            }
        }
        written.addAll(complete);
        if (complete.size() < streams.size()) {
            removeUnwritten(root);
        }
    }

    /** Records the end of a stream that was written, or that the end may be missing. */
    private void noteEnd(Archive archives, BackedUpStream stream, Restored restored) {
        if (restored.last().isBefore(stream.end())
                && !(restored.damage().isEmpty() && stream.findings().isEmpty())) {
            // The damage reaches the stream's end.
            withoutEnd.add(restored.stream());
        } else if (restored.damage().isEmpty()) {
            ends.put(restored.stream(), archives.stream(stream.record()).count());
        }
        if (!restored.stream().name().isShared()) {
            return;
        }
        boolean lacksSegments = withoutEnd.contains(restored.stream())
                || !stream.segments().holes().isEmpty();
        isQueueDamaged =
                lacksSegments || restored.lost() != 0 || !restored.damage().isEmpty();
        if (lacksSegments || !restored.damage().isEmpty()) {
            missingInQueue = restored.after(stream.findings()).damage();
        }
    }

    /** Makes {@link #run(Path)} write the small streams of a fleet into a shared queue, unless the store has one. */
    public void writeYoungStreams(YoungRestore rules) {
        young = rules;
    }

    /** Makes the restore write long files. */
    public void writeLongFiles() {
        writesLongFiles = true;
    }

    /**
     * The limits of each stream's long files. They come from its own settings, and otherwise from the defaults. A size
     * limit divides no file of the old archive: more files take more space, and would be pruned sooner than that one.
     */
    private Function<StreamId, FileBounds> defaultBounds(List<BackedUpStream> streams) {
        Map<StreamId, StreamRecord> records = new HashMap<>();
        streams.forEach(stream -> records.put(stream.record().id(), stream.record()));
        return id -> {
            StreamSettings settings = StreamSettings.DEFAULT.givingWayTo(
                    Objects.requireNonNull(records.get(id)).settings());
            FileBounds bounds = FileBounds.of(FileBounds.DEFAULT_BYTES, id, settings);
            ArchiveRebuild archive = writing.get(id);
            return settings.archiveMaxBytes() != Units.NONE && archive != null && archive.continuesOldFile()
                    ? new FileBounds(FileBounds.BYTES_MAX, bounds.days())
                    : bounds;
        };
    }

    /** Number of the streams of users, which excludes the journals and the shared queue. */
    static int withoutJournals(List<BackedUpStream> streams) {
        return (int) streams.stream()
                .filter(stream -> !stream.record().id().name().isHidden())
                .count();
    }

    /** Opens the restored archives for the server that will use them. A later run closes those that it rewrites. */
    public void open(Archive archives) throws IOException {
        opened = archives;
        ParallelRequests.run(
                store, written, stream -> archives.stream(stream.record()).verify(), end -> steps.incrementAndGet());
    }

    /**
     * Forgets each written stream that has changed in the store since the last run, or is gone from there. Its archive
     * is closed, and {@link #removeUnwritten} then deletes its folder.
     */
    private void forgetAllBut(Set<BackedUpStream> present) {
        for (BackedUpStream stream : written) {
            if (!present.contains(stream)) {
                ends.remove(stream.record().id());
                if (opened != null) {
                    withIndex(stream).forEach(opened::release);
                }
            }
        }
        written.retainAll(present);
    }

    /**
     * The ids of the archives that belong to a stream. That is its own id. The shared queue also has an index, a second
     * archive that isn't restored but built when the queue is read.
     */
    private static Stream<StreamId> withIndex(BackedUpStream stream) {
        StreamId id = stream.record().id();
        return id.name().isShared()
                ? Stream.of(id, new StreamId(StreamName.SHARED_INDEX, id.generation()))
                : Stream.of(id);
    }

    /**
     * The time before a stream's last event from which a starting server needs the events on its disk. With a window or
     * several stripes, events arrive out of order, and the server needs the ordinals of the last window. Otherwise the
     * result is 0, and the end of the last segment is enough.
     */
    public static long neededMs(StreamSettings settings) {
        return settings.arrivesInOrder() ? 0 : settings.acceptanceWindowMs() + SLACK_MS;
    }

    /** Removes the folders that earlier runs have left unfinished, and those that are outdated. */
    private void removeUnwritten(Path root) throws IOException {
        Set<Path> good = Stream.concat(ownQueue.stream(), written.stream().flatMap(Restore::withIndex))
                .map(stream -> Archive.folderOf(root, stream))
                .collect(Collectors.toSet());
        for (Path name : Disk.entries(root)) {
            for (Path folder : Disk.entries(name)) {
                if (!good.contains(folder)) {
                    Disk.deleteTree(folder);
                }
            }
        }
    }

    /**
     * The streams to restore: for each name the newest generation that isn't deleted. Writes nothing.
     *
     * @param present maps a stored record, which may be outdated, to the stream's current one
     * @param neededMs how far before a stream's last event the restore begins; {@link Long#MAX_VALUE} for all events
     */
    public List<BackedUpStream> streams(
            TierListing listing, UnaryOperator<StreamRecord> present, ToLongFunction<StreamRecord> neededMs)
            throws IOException {
        contents = inventory.of(listing, record -> present.apply(limits.apply(record)), neededMs);
        lacksList = inventory.lacksList();
        return contents.streams();
    }

    /** The position and totals at the start of a segment; null if they can't be read. */
    static CopiedPages.@Nullable Start start(ObjectStore store, Part part) throws IOException {
        try {
            return CopiedPages.start(Segment.open(store, part.object()).block(0));
        } catch (SegmentCodec.Damaged e) {
            return null;
        }
    }

    /**
     * Writes an archive with the events from {@code needed} on. Begins earlier if the first segment is damaged: only an
     * intact segment has the totals of the earlier events, and without these all older events would count as lost.
     *
     * @param foldMs sets the archive's clock, which chooses the roll file
     * @param taken gets the number of bytes after each write, for the progress
     */
    private Restored rebuild(
            Archive archives, BackedUpStream stream, Position needed, LongConsumer foldMs, IntConsumer taken)
            throws IOException {
        SegmentChain segments = stream.segments().newest(needed);
        Restored restored = write(
                new ArchiveRebuild(archives, stream.record(), needed, foldMs),
                stream.record().id(),
                segments,
                needed,
                taken);
        // The result stands if there is no earlier segment, or if the first one that was used is intact.
        if (segments.equals(stream.segments())
                || restored.damage().stream()
                        .noneMatch(what ->
                                what.startsWith(segments.first().object().name()))) {
            return restored;
        }
        // Start again at least one segment earlier, and go back by the needed time from there.
        archives.delete(stream.record().id());
        Position earlier =
                Position.min(segments.skipped(), segments.first().range().after());
        long neededMs = stream.segments().through().ms() - stream.needed().ms();
        return rebuild(archives, stream, new Position(Math.max(0, earlier.ms() - neededMs), 0), foldMs, taken);
    }

    private Restored write(
            ArchiveRebuild archive, StreamId id, SegmentChain segments, Position needed, IntConsumer taken)
            throws IOException {
        List<String> damage = new ArrayList<>();
        boolean mayGoOnInQueue = hasQueue && !id.name().isShared();
        writing.put(id, archive);
        try (archive) {
            // "at" is the position at which the next segment must begin. Pruned segments aren't missing, and neither
            // are the older ones that this restore skips.
            Position at = segments.skipped();
            for (Part next : segments.parts()) {
                if (next.range().after().isAfter(at) && !next.range().after().isBefore(needed)) {
                    // A needed segment is missing here. The totals in the next one show how many events are lost.
                    archive.skip();
                }
                String found = take(next, needed, archive, taken, mayGoOnInQueue && next.equals(segments.last()));
                if (found != null) {
                    damage.add(damaged(next, found));
                }
                at = next.range().through();
            }
            archive.publish();
            return new Restored(id, archive.events(), archive.last(), archive.lost(), damage);
        } finally {
            writing.remove(id);
        }
    }

    static String damaged(Part segment, String why) {
        return segment.object().name() + " is damaged: " + why;
    }

    /** A position as text for a message. */
    static String shown(StreamId stream, Position position) {
        return position.equals(Position.ZERO)
                ? "the beginning"
                : stream.generation().idText(position);
    }

    /**
     * Writes the needed part of a segment to the archive. Returns a description of its damage; null if there is none.
     *
     * @param taken gets the size of each block
     * @param mayGoOnInQueue true if the shared queue may have the events after this segment
     * @throws IOException if the store fails, which says nothing about the segment
     */
    private @Nullable String take(
            Part part, Position needed, ArchiveRebuild archive, IntConsumer taken, boolean mayGoOnInQueue)
            throws IOException {
        List<String> damage = new ArrayList<>();
        try {
            Segment segment = Segment.open(store, part.object());
            segment.eachBlock(segment.lastStart(needed), new Segment.Taker() {
                @Override
                public void take(byte[] excerpts) {
                    archive.take(excerpts);
                    taken.accept(excerpts.length);
                }

                @Override
                public void damaged(IOException why) {
                    archive.skip();
                    damage.add(why.getMessage());
                }
            });
            // If fewer events have come than the segment's totals count, the rest is archived as lost.
            // But a folder that the queue continues must end early instead, because only that shows readers a gap.
            if (damage.isEmpty() || !mayGoOnInQueue) {
                archive.compareWith(segment.end());
            }
        } catch (SegmentCodec.Damaged e) {
            archive.skip();
            damage.add(e.getMessage());
        }
        return damage.isEmpty()
                ? null
                : damage.get(0) + (damage.size() == 1 ? "" : ", and " + (damage.size() - 1) + " more");
    }
}
