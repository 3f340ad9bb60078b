package dev.tidemark.tier.owner;

import dev.tidemark.archive.ArchiveCopy;
import dev.tidemark.archive.ArchiveCount;
import dev.tidemark.archive.ArchiveReader;
import dev.tidemark.archive.Beginning;
import dev.tidemark.archive.CopiedPages;
import dev.tidemark.archive.FileRule;
import dev.tidemark.archive.data.Disk;
import dev.tidemark.catalog.RecordText;
import dev.tidemark.event.Erasure;
import dev.tidemark.event.RetentionRules;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.event.settings.FileBounds;
import dev.tidemark.event.settings.StreamSettings;
import dev.tidemark.event.settings.Units;
import dev.tidemark.runtime.Clock;
import dev.tidemark.tier.ObjectStore;
import dev.tidemark.tier.SegmentPacker;
import dev.tidemark.tier.StopMark;
import dev.tidemark.tier.StreamObjects;
import dev.tidemark.tier.TierListing;
import dev.tidemark.tier.TierOwner;
import dev.tidemark.tier.owner.TierIndex.Copied;
import dev.tidemark.tier.segment.Predecessors;
import dev.tidemark.tier.segment.Segment;
import dev.tidemark.tier.segment.SegmentChain;
import dev.tidemark.tier.segment.SegmentChain.Part;
import dev.tidemark.tier.segment.SegmentCodec;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Stores and removes the tier's objects for the server that owns the tier. {@link TierUpload} decides when.
 *
 * <p>A stream's <i>copy</i> is the chain of its segments in the tier. The <i>index</i> ({@link TierIndex}) has all
 * copies in memory, and is shared with readers. The usual steps are:
 *
 * <ol>
 *   <li>{@link #load} claims the tier, lists it, and fills the index. This happens once.
 *   <li>{@link #storeSegment} packs a stream's new events into a segment, and stores it. If the newest segment is
 *       small, the new one includes its events, and replaces it. For example, the ids 100 to 180 replace 100 to 150.
 *   <li>{@link #confirm} checks that no other server has claimed the tier meanwhile. Only then does the segment enter
 *       the index. A replaced segment is deleted later.
 *   <li>{@link #moveSafeMark} raises the stream's safe mark to the end of its copy.
 *   <li>{@link #prune} removes the oldest segments, by the stream's retention.
 * </ol>
 *
 * <p>Old archive files may leave the local disk, and readers then get those events from the copy. For that, readers
 * need the copy's <i>start</i>: the position before its first event, and the number of earlier events. Reading the
 * start takes requests, so {@link #learnStart} does it only for the streams that need it.
 *
 * <p>The names of objects contain the number of the owner's claim, so an old server that comes back overwrites nothing.
 * No object is removed before its replacement is stored.
 *
 * <p>A {@link Part} is one segment. Its <i>foot</i> is the table at its end, with the archive's counts of events and
 * losses. Its <i>checkpoint</i> is the state of the stream's producers, which is stored after its events.
 *
 * <p>Calls block. Methods for one stream may run in parallel for different streams. All other methods run on the
 * uploading thread.
 */
class TierObjects {
    private static final Logger LOG = LoggerFactory.getLogger(TierObjects.class);
    /** A newest segment below this size is rewritten together with the new events, so that there are few objects. */
    private static final long SMALL_BYTES = 2 << 20;
    /**
     * The size that replaces {@link #SMALL_BYTES} while clients wait for uploads. Such uploads come many times a
     * second. Each rewrite sends the whole segment again, and the replaced one stays in the store for minutes.
     */
    private static final long SMALL_AWAITED_BYTES = 32 << 10;
    /** The size that replaces {@link #SMALL_BYTES} for the shared queue, which may be uploaded every second. */
    private static final long SMALL_QUEUE_BYTES = 128 << 10;

    private final ObjectStore store;
    private final TierIndex index;
    private final TierOwner owner;
    private final TierMetrics metrics;
    /**
     * A marker file in the data directory. It is created once some of the server's events are only in the tier, and
     * then makes a start without that tier fail.
     */
    private final Path needed;

    /** True if old local files leave the disk once the tier has them. */
    private final boolean filesLeave;

    private final Clock clock;

    final OwnershipCheck check;
    final TierWriter writer;
    final TierRecords records;
    final TierList list;
    final TierDeletions deletions;
    final UnusedSegments unusedSegments;
    final UnseenSegments unseenSegments;
    final QueueSegments queueSegments;
    final SegmentStamps stamps = new SegmentStamps(this::store);
    final Tombstones tombstones;

    /** The folders of the shared queues that the tier had at the start. */
    private volatile List<String> queues = List.of();

    /**
     * The newest event that this data directory had uploaded before this start. A directory that lacks this event is an
     * older copy of itself.
     */
    volatile Position newestUploaded = Position.ZERO;
    /** The newest segment of each stream, as far as this server has stored or read it. */
    private final Map<StreamObjects, Foot> feet = new ConcurrentHashMap<>();

    /**
     * The facts that decide whether a stream's newest segment is rewritten, cached so that an upload needn't read them.
     *
     * @param checkpointBytes stored size of the segment's checkpoint of producers
     * @param lost number of events that the archive had recorded as lost at the segment's end
     * @param full true if the segment can't take more events. Its stored size doesn't show that, because the limit
     *     applies before compression
     */
    record Foot(Part part, long checkpointBytes, long lost, boolean full) {}

    /** A segment that is stored, but doesn't count before {@link #confirm}. */
    static final class Unconfirmed {
        /** The stream that the segment belongs to. */
        private final StreamObjects objects;

        private final Foot foot;
        /**
         * True if this segment begins the copy anew, because all older events have expired. Nobody reads the old
         * segments then, and they may have erased payloads, so they are deleted without the usual delay.
         */
        private boolean replacesExpired;

        Unconfirmed(StreamObjects objects, Foot foot) {
            this.objects = objects;
            this.foot = foot;
        }
    }

    /**
     * @param data the data directory
     */
    TierObjects(
            ObjectStore store,
            TierIndex index,
            TierOwner owner,
            Path data,
            boolean filesLeave,
            Clock clock,
            TierMetrics metrics) {
        this.store = store;
        this.index = index;
        this.owner = owner;
        this.needed = data.resolve(Tier.NEEDED);
        this.filesLeave = filesLeave;
        this.clock = clock;
        this.metrics = metrics;
        check = new OwnershipCheck(owner, clock);
        writer = new TierWriter(store, check, data);
        deletions = new TierDeletions(store, check, clock, metrics);
        unusedSegments = new UnusedSegments(store, index, deletions, clock);
        unseenSegments = new UnseenSegments(this, new TierSweep(this, index), owner.isOfCluster(), clock);
        queueSegments = new QueueSegments(this, index, unseenSegments, clock);
        list = new TierList(store, index, writer, deletions, data.resolve("archive"), clock);
        records = new TierRecords(store, writer, deletions, list);
        tombstones = new Tombstones(store, writer, deletions, clock);
    }

    // ---- owner and index

    /**
     * Claims the tier, lists it, and fills the index. Later calls do nothing.
     *
     * @throws IOException also if another server has used the tier since this data directory did
     */
    void load() throws IOException {
        if (index.isLoaded()) {
            return;
        }
        String newest = owner.listNewestClaim();
        if (newest.isEmpty() && Files.exists(needed)) {
            throw new IOException(
                    "the tier is empty, but older events of this server are only there. Perhaps its disk isn't"
                            + " mounted, or tier.url was changed. If they aren't needed any more, remove " + needed);
        }
        writer.begin(owner.begin(newest));
        owner.recordOwnership();
        Map<StreamObjects, List<Part>> parts = new HashMap<>();
        Map<StreamObjects, Position> pruned = new HashMap<>();
        TierListing listing = owner.listForUploads();
        newestUploaded = owner.newestUploaded(listing);
        for (ObjectStore.Stored object : listing.objects()) {
            StreamObjects stream = StreamObjects.owning(object.name());
            StreamObjects.Range range = StreamObjects.Range.of(object.name());
            if (stream != null && range != null) {
                parts.computeIfAbsent(stream, all -> new ArrayList<>()).add(new Part(object, range));
            } else if (stream != null && StreamObjects.isRecord(object.name())) {
                records.listed(stream, object);
            } else if (stream != null) {
                pruned.merge(stream, StreamObjects.prunedThrough(object.name()), Position::max);
            }
        }
        for (Map.Entry<StreamObjects, List<Part>> one : List.copyOf(parts.entrySet())) {
            if (deleteIfBuried(one.getKey(), one.getValue())) {
                parts.remove(one.getKey());
            }
        }
        Map<StreamObjects, Copied> copied = new HashMap<>();
        Predecessors predecessors = Predecessors.in(listing.objects());
        parts.forEach((stream, all) -> {
            // Choose the segments that make up the stream's copy. A segment below the pruning marker goes at once.
            SegmentChain segments = SegmentChain.of(all, owner.isOfCluster(), predecessors)
                    .afterPruning(pruned.getOrDefault(stream, Position.ZERO));
            copied.put(stream, new Copied(segments, null));
            if (StreamObjects.isOfQueue(stream.folder())) {
                // Positions in the shared queue prove nothing, so its segments wait for their own review.
                return;
            }
            Set<Part> used = new HashSet<>(segments.parts());
            for (Part one : all) {
                if (!one.range().through().isAfter(segments.skipped())) {
                    deletions.soon(one.object().name());
                } else if (!used.contains(one)) {
                    unusedSegments.add(one, false);
                }
            }
        });
        queues = parts.keySet().stream()
                .map(StreamObjects::folder)
                .filter(StreamObjects::isOfQueue)
                .toList();
        for (Part late : owner.late()) {
            if (!deleteIfBuried(TierSweep.streamOf(late), List.of(late))) {
                unusedSegments.add(late, true);
            }
        }
        owner.outdated().forEach(deletions::soon);
        index.loaded(copied, newest.isEmpty(), olderMarkers(copied));
    }

    private OlderMarkers olderMarkers(Map<StreamObjects, Copied> copied) {
        OlderMarkers markers = new OlderMarkers(Files.exists(needed), filesLeave, null);
        try {
            return markers.equals(OlderMarkers.NOTHING_MOVED) ? markers : markers.with(owner.listOfLastRun(), copied);
        } catch (IOException e) {
            // Uploads don't need the list.
            LOG.warn("the tier's list of its content can't be read: {}", e.getMessage());
            return markers;
        }
    }

    /**
     * Deletes segments that have arrived after the removal of their stream, as from an owner that was paused. Returns
     * false if no tombstone shows such a removal. A member that replaces a deleted one has events after its tombstone.
     */
    private boolean deleteIfBuried(StreamObjects stream, List<Part> segments) throws IOException {
        long newestMs = segments.stream()
                .mapToLong(part -> part.range().through().ms())
                .max()
                .orElseThrow();
        boolean isBuried = owner.isOfCluster() && !records.has(stream) && Tombstones.has(store, stream, newestMs);
        if (isBuried) {
            segments.forEach(part -> deletions.soon(part.object().name()));
        }
        return isBuried;
    }

    /**
     * Warns if the tier has the shared queue of another data directory, as after a restore. That queue isn't deleted,
     * because it may have the only copy of some young streams.
     *
     * @param own the id of this data directory's shared queue
     */
    void reportOtherQueues(StreamId own) {
        queues.stream()
                .filter(folder -> !folder.equals(StreamObjects.of(own).folder()))
                .forEach(folder -> LOG.warn(
                        "the tier has the shared queue of an earlier data directory, and deletions don't reach that; {} may be the only copy of its young streams",
                        folder));
    }

    void reviewUnused() {
        unusedSegments.review(new TierSweep(this, index));
    }

    boolean isOfCluster() {
        return owner.isOfCluster();
    }

    boolean isLoaded() {
        return index.isLoaded();
    }

    /** Ends the ownership with the marker of a clean stop. */
    void leave(StopMark mark) throws IOException {
        list.store(records);
        owner.markCleanStop(mark);
    }

    /** Id of the last event that the tier has; {@link Position#ZERO} if there is none. */
    Position through(StreamId stream) {
        return index.of(stream).through();
    }

    /**
     * Updates the safe mark; true if it has moved. If a segment is missing from the tier, the later ones don't count
     * any more, so that everything from there on is uploaded again.
     */
    boolean moveSafeMark(StreamId stream, ArchiveReader archive) {
        StreamObjects objects = StreamObjects.of(stream);
        Copied copied = index.of(objects);
        Position begin = localBegin(archive);
        SegmentChain unbroken = copied.segments().unbroken(begin);
        if (!unbroken.equals(copied.segments())) {
            LOG.warn(
                    "{}: the tier lacks a segment behind {}, what follows is copied again",
                    stream,
                    stream.generation().idText(unbroken.through()));
            index.put(objects, new Copied(unbroken, unbroken.isEmpty() ? null : copied.start()));
        }
        // Events that have left the disk can't be uploaded any more, so the safe mark doesn't wait for them.
        return index.setSafeMark(stream, Position.max(begin, unbroken.through()));
    }

    /**
     * Lets health name a stream whose events have moved to the tier and are missing there.
     *
     * @param erased the stream's horizon
     */
    void reportMissingSegments(StreamId stream, ArchiveReader archive, Position erased) {
        StreamObjects objects = StreamObjects.of(stream);
        SegmentChain segments = index.of(objects).segments();
        Position begin = index.mayHaveMoved(objects, archive, segments) ? localBegin(archive) : Position.ZERO;
        boolean hasHole = begin.isAfter(erased)
                && segments.holes().stream()
                        .anyMatch(hole ->
                                hole.after().isBefore(begin) && hole.through().isAfter(erased));
        boolean endsEarly = begin.isAfter(Position.max(erased, segments.through()))
                && index.goneFrom(objects, archive, segments).isLost();
        metrics.setLacking(stream, hasHole || endsEarly);
    }

    /**
     * Removes damaged segments from the end of the copy in the index. Called when this server first meets a stream.
     *
     * <p>Suppose that the last segment has the ids 100 to 200, and is damaged. A data directory that was filled from
     * the tier then has an archive that ends at 100. Redis may still have the events up to 200. If the segment stayed
     * in the index, these events would look uploaded, and be trimmed. Without it, they are folded and uploaded again
     * first.
     */
    void forgetDamagedEnd(StreamId stream, ArchiveReader archive) throws IOException {
        SegmentChain segments = index.of(stream).segments();
        // Only a segment that lies entirely above the local archive's end is suspect.
        if (!segments.isEmpty() && !segments.last().range().after().isBefore(archive.readableThrough())) {
            try {
                Segment.open(store, segments.last().object()).checkHead();
            } catch (SegmentCodec.Damaged e) {
                index.put(StreamObjects.of(stream), new Copied(segments.withoutLast(), null));
                forgetDamagedEnd(stream, archive);
            }
        }
    }

    /** The text of the stream's record, the file {@code stream.json} in its archive's folder. */
    String recordOf(ArchiveReader archive) {
        try {
            return archive.copy(Position.ZERO).record();
        } catch (IOException e) {
            throw Disk.failed("the record of a stream can't be read", e);
        }
    }

    /** Stores the tombstone of a deleted stream, and queues the stream's other objects for deletion. */
    void bury(StreamId stream) throws IOException {
        records.storeTombstone(stream, owner.isOfCluster() ? tombstones : null);
        index.forget(stream);
        metrics.setLacking(stream, false);
        feet.remove(StreamObjects.of(stream));
    }

    boolean hasTombstone(StreamId stream) throws IOException {
        return Tombstones.has(store, stream, 0);
    }

    // ---- segments

    /**
     * Stores the next segment of a stream; null if there is nothing new.
     *
     * @param awaited true if a client waits for it
     */
    @Nullable
    Unconfirmed storeSegment(TierUpload.Source source, ArchiveReader archive, boolean awaited) throws IOException {
        StreamId stream = source.id();
        StreamSettings settings = source.settings();
        SegmentChain segments = index.of(stream).segments();
        ArchiveCopy spare = source.spare().ifNeeded(segments.through());
        Unconfirmed saved = spare == null
                ? null
                : store(spare, StreamObjects.of(stream), settings, archive, Position.MAX, segments, segments.through());
        if (saved != null) {
            return saved;
        }
        // Local files may be removed while the segment is packed, which makes storeNext() give up. Try again then.
        while (true) {
            Position begin = localBegin(archive);
            Unconfirmed stored = storeNext(source, archive, begin, awaited);
            if (stored != null || begin.equals(localBegin(archive))) {
                return stored;
            }
        }
    }

    /**
     * Chooses where the next segment begins, and stores that segment. Returns null if there is nothing new, or if local
     * files were removed meanwhile.
     *
     * @param begin the {@link #localBegin} on which the choice rests
     */
    private @Nullable Unconfirmed storeNext(
            TierUpload.Source source, ArchiveReader archive, Position begin, boolean awaited) throws IOException {
        StreamId stream = source.id();
        StreamSettings settings = source.settings();
        StreamObjects objects = StreamObjects.of(stream);
        SegmentChain segments = index.of(objects).segments();
        if (!segments.isEmpty() && index.hasExpiredBeyond(objects, archive, segments)) {
            // Retention has pruned events while the tier was unreachable, so the local files begin after the copy's
            // end. The copy can have no hole. So begin it anew: one segment from the start of the local files replaces
            // all old ones, whose events have expired too. The copy's start must then be read again (null).
            index.put(objects, new Copied(segments, null));
            Unconfirmed only = storeFrom(objects, settings, archive, begin, SegmentChain.EMPTY, Position.ZERO);
            if (only != null) {
                only.replacesExpired = true;
            }
            return only;
        }
        Position pruned = Beginning.of(archive.removed()).recorded();
        if (pruned.isAfter(segments.through())
                && pruned.isAfter(source.erased())
                && !stream.name().isHidden()
                && index.goneFrom(objects, archive, segments).recorded().isBefore(pruned)) {
            // The tier has lost the segments of files that had moved there. Leave their place free. Then the names
            // show the loss to every later start, and the segments count again if they are put back.
            return storeFrom(objects, settings, archive, begin, segments, pruned);
        }
        // Try to replace a small newest segment with a longer one, which keeps the number of objects low. The old and
        // the new events must be allowed to share a segment, because a segment expires as a whole. With daily files
        // that is checked here. With long files storeFrom() ends the segment at the right place. An adopted stream's
        // ids needn't be times, so they aren't compared.
        if (!segments.isEmpty()
                && (stream.generation().isAdopted()
                        // A young stream's move to its folder may bring events of two long files at once. storeFrom()
                        // ends the segment between them.
                        || archive.fileBounds().allowsLongFiles()
                        || expireTogether(segments.through(), archive.readableThrough(), settings))
                && shouldRewrite(objects, segments.last(), archive, awaited)) {
            Unconfirmed longer = storeFrom(
                    objects,
                    settings,
                    archive,
                    begin,
                    segments,
                    segments.last().range().after());
            if (longer != null) {
                return longer;
            }
            // The rewrite has added nothing. Mark the segment as full, so that it isn't tried again.
            feet.put(objects, new Foot(segments.last(), 0, 0, true));
        }
        // The usual case: a new segment that begins where the copy ends.
        return storeFrom(objects, settings, archive, begin, segments, segments.through());
    }

    /**
     * True if two events of a stream with daily files may share a segment. A segment is removed only when its newest
     * event is too old, so its older events stay too long. With an age limit, both events must therefore lie in one
     * period of a day at most.
     */
    private static boolean expireTogether(Position one, Position other, StreamSettings settings) {
        return settings.archiveMaxAgeMs() == Units.NONE
                || spanEnd(one, settings, FileBounds.DAILY).equals(spanEnd(other, settings, FileBounds.DAILY));
    }

    /**
     * The end of an event's <i>span</i>, the period whose events may share a segment. A stream with long files uses the
     * period of those files, so that a file and its segments expire together.
     */
    private static Position spanEnd(Position event, StreamSettings settings, FileBounds bounds) {
        if (bounds.allowsLongFiles()) {
            return bounds.spanEnd(event);
        }
        // The period is a day, or the greatest age of events if that is shorter. Round up to its next multiple.
        long spanMs = Math.min(TimeUnit.DAYS.toMillis(1), Math.max(1, settings.archiveMaxAgeMs()));
        return Position.before((event.ms() / spanMs + 1) * spanMs);
    }

    /** The position up to which events are gone from the local disk; {@link Position#ZERO} if none are. */
    private static Position localBegin(ArchiveReader archive) {
        return Beginning.of(archive.removed()).missing();
    }

    /**
     * True if the newest segment should be rewritten: it is small, or mostly a checkpoint, and the archive still has
     * all its events. If files were lost since, the segment must stay as it is. Any other new loss prevents the rewrite
     * too, which only costs an object.
     */
    private boolean shouldRewrite(StreamObjects objects, Part newest, ArchiveReader archive, boolean awaited)
            throws IOException {
        if (newest.range().after().isBefore(localBegin(archive))) {
            return false;
        }
        boolean isQueue = StreamObjects.isOfQueue(objects.folder());
        // An earlier owner's segment stays in the shared queue's chain, which shows later owners that it was seen.
        if (isQueue && newest.range().epoch() != writer.epoch()) {
            return false;
        }
        long smallBytes = awaited ? SMALL_AWAITED_BYTES : isQueue ? SMALL_QUEUE_BYTES : SMALL_BYTES;
        ArchiveCount now = archive.count();
        try {
            Foot foot = feet.get(objects);
            if (foot == null || !foot.part().equals(newest)) {
                Segment segment = Segment.open(store, newest.object());
                foot = new Foot(newest, segment.checkpointBytes(), ArchiveCopy.lost(segment.end()), false);
            }
            // Every segment ends with a checkpoint of the producers, which a rewrite replaces instead of adding
            // another. So a segment with a large checkpoint counts as small for longer.
            // If the archive has lost events since the segment was stored, the segment may be their only copy. A
            // rewrite would replace them with a gap.
            return !foot.full()
                    && newest.object().bytes() < smallBytes + 2 * foot.checkpointBytes()
                    && now.missing() == 0
                    && foot.lost() == now.lost();
        } catch (SegmentCodec.Damaged e) {
            // The foot is damaged, so its facts are unknown. The size alone decides.
            return newest.object().bytes() < smallBytes;
        } catch (IOException e) {
            // A large segment may be in cold storage, and isn't needed.
            if (newest.object().bytes() < smallBytes) {
                throw e;
            }
            return false;
        }
    }

    /**
     * Stores a segment with the events after {@code after}. Returns null if it would add nothing, if it lacks events of
     * a segment that it would replace, or if files with its events have left the disk since {@code begin} was read.
     */
    private @Nullable Unconfirmed storeFrom(
            StreamObjects objects,
            StreamSettings settings,
            ArchiveReader archive,
            Position begin,
            SegmentChain segments,
            Position after)
            throws IOException {
        return store(archive.copy(after), objects, settings, archive, begin, segments, after);
    }

    /** Like {@link #storeFrom}, with a copy that begins after {@code after}. */
    private @Nullable Unconfirmed store(
            ArchiveCopy copy,
            StreamObjects objects,
            StreamSettings settings,
            ArchiveReader archive,
            Position begin,
            SegmentChain segments,
            Position after)
            throws IOException {
        Path file = writer.scratch();
        try {
            // If the new segment replaces an old one, it must have all events of the old one. Give the reader the old
            // end, so that hasAllOfEarlier() can check that below.
            copy.setEarlierEnd(segments.through());
            copy.judgeBeginningBy(
                    () -> index.goneFrom(objects, archive, segments).gaps());
            Erasure erasure = RecordText.erasureIn(recordOf(archive));
            // Erased events are uploaded as blanks.
            copy.blank(erasure);
            FileRule files = new FileRule(settings.roll(), Objects.requireNonNull(objects.generation()));
            if (settings.archiveMaxAgeMs() != Units.NONE) {
                // A young stream's move to its folder, or an import, brings many days at once. End the segment early,
                // so that old events needn't wait for new ones to expire.
                copy.endAt(first -> files.idsTellTime()
                        ? files.endOfFile(spanEnd(first, settings, archive.fileBounds()))
                        : Position.MAX);
            }
            // Like a long file, a segment takes later days only while it is small beside the size limit.
            copy.endAfter(
                    RetentionRules.longBytesMax(settings.archiveMaxBytes()) / settings.spread(), files::endOfFile);
            SegmentPacker packer = new SegmentPacker(copy, writer.epoch());
            try (OutputStream out = Files.newOutputStream(file)) {
                for (byte[] piece = packer.next(); piece.length > 0; piece = packer.next()) {
                    out.write(piece);
                }
            }
            // Give up in the three cases that the comment of storeFrom() names, in that order.
            boolean replaces = after.isBefore(segments.through());
            if (!packer.through().isAfter(segments.through())
                    || (replaces && !copy.hasAllOfEarlier())
                    || localBegin(archive).isAfter(Position.max(begin, after))) {
                return null;
            }
            // The segment's name also says for which erasures it has blanks.
            StreamObjects.Range range =
                    new StreamObjects.Range(after, packer.through(), writer.epoch()).blanked(erasure);
            ObjectStore.Stored stored = new ObjectStore.Stored(objects.segment(range), Files.size(file));
            if (StreamObjects.isOfQueue(objects.folder())) {
                queueSegments.storePredecessor(objects, segments);
            }
            metrics.addSendingBytes(stored.bytes());
            try {
                writer.put(stored.name(), file);
            } finally {
                metrics.addSendingBytes(-stored.bytes());
            }
            long lost = ArchiveCopy.lost(copy.end());
            return new Unconfirmed(
                    objects, new Foot(new Part(stored, range), packer.checkpointBytes(), lost, packer.isFull()));
        } finally {
            Files.deleteIfExists(file);
        }
    }

    /**
     * Checks that this server still owns the tier, and then adds the stored segments to the index. If another server
     * has claimed the tier, that server may have listed it before the segments arrived. The segments must not count
     * then, or Redis would be trimmed of events that the new owner doesn't have.
     */
    void confirm(List<Unconfirmed> stored) throws IOException {
        if (!stored.isEmpty()) {
            check.now();
            for (Unconfirmed segment : stored) {
                publish(segment);
            }
        }
    }

    private void publish(Unconfirmed segment) throws IOException {
        StreamObjects objects = segment.objects;
        Foot foot = segment.foot;
        Copied before = index.of(objects);
        SegmentChain segments = before.segments().with(foot.part());
        index.put(objects, new Copied(segments, before.start()));
        feet.put(objects, foot);
        metrics.stored(foot.part().object().bytes());
        // The new segment is the last of the chain. All old segments from its index on were replaced by it.
        List<Part> old = before.segments().parts();
        for (Part replaced : old.subList(segments.parts().size() - 1, old.size())) {
            deletions.afterReaders(replaced.object().name());
        }
        if (segment.replacesExpired && !StreamObjects.isOfQueue(objects.folder())) {
            deleteReplaced(objects, before.through());
        }
    }

    // ---- the beginning

    /**
     * True if readers need the start of a stream's copy, and it isn't read yet. They need it if older events are gone
     * from the local disk. Doesn't block.
     *
     * @param filesLeave true if old local files will be removed. The start is then needed in advance, as soon as the
     *     archive has more than one file
     */
    boolean lacksStart(StreamId stream, ArchiveReader archive, boolean filesLeave) {
        // The removed files of the shared queue are outdated, and nobody reads them.
        return isStartUnknown(stream)
                && !stream.name().isShared()
                && (!archive.removed().isEmpty() || (filesLeave && archive.bytes() > archive.newestFileBytes()));
    }

    /** True if a stream has a copy whose beginning hasn't been read yet. */
    boolean isStartUnknown(StreamId stream) {
        Copied copied = index.of(stream);
        return copied.start() == null && !copied.segments().isEmpty();
    }

    /**
     * Reads the start of a stream's copy, if {@link #lacksStart}.
     *
     * @param filesLeave true if old local files are removed to save disk space, and the tier keeps their events
     * @param filesExpire true if old local files are removed for good, as by retention
     */
    void learnStart(StreamId stream, ArchiveReader archive, boolean filesLeave, boolean filesExpire)
            throws IOException {
        if (lacksStart(stream, archive, filesLeave || filesExpire)) {
            // The local disk lacks events that the tier keeps, or soon will. Record that, so that a start without the
            // tier is refused. Files that only expire don't count, because the tier removes their events too.
            if (lacksStart(stream, archive, filesLeave) && !Files.exists(needed)) {
                Files.writeString(needed, "Older events of this server are only in the tier (tier.url).\n");
            }
            SegmentChain segments = index.of(stream).segments();
            index.put(StreamObjects.of(stream), new Copied(segments, start(segments)));
        }
    }

    /** Reads from the first segment where the copy begins. If that is damaged, the segment's name gives an estimate. */
    private CopiedPages.Start start(SegmentChain segments) throws IOException {
        Position after = segments.first().range().after();
        CopiedPages.Start start = null;
        try {
            Segment first = Segment.open(store, segments.first().object());
            start = CopiedPages.start(first.block(0));
        } catch (SegmentCodec.Damaged e) {
            // The damage is reported to readers when they reach it.
        }
        return start == null ? new CopiedPages.Start(after, 0, after.next()) : start;
    }

    SegmentRetention newRetention() {
        return new SegmentRetention(store, clock);
    }

    /**
     * The number of the oldest segments that retention removes now, or {@link SegmentRetention#UNDECIDED} if a foot
     * must be read first. Doesn't block.
     */
    int expired(TierUpload.Source source, SegmentRetention retention) {
        ArchiveReader archive = source.archive().get();
        StreamObjects objects = StreamObjects.of(source.id());
        Copied copied = index.of(objects);
        return retention.expired(
                source, copied, localBegin(archive), index.expiredThrough(objects, archive, copied.segments()));
    }

    /** Removes the segments that are {@link #expired}, and returns their bytes. */
    long prune(TierUpload.Source source, SegmentRetention retention) throws IOException {
        StreamId stream = source.id();
        int gone = expired(source, retention);
        while (gone == SegmentRetention.UNDECIDED) {
            retention.readFoot(index.of(stream).segments());
            gone = expired(source, retention);
        }
        long bytes = 0;
        if (gone > 0) {
            StreamObjects objects = StreamObjects.of(stream);
            SegmentChain segments = index.of(objects).segments();
            SegmentChain left = segments.from(gone);
            bytes = segments.bytes() - left.bytes();
            // The pruning marker is an object whose name says up to where segments are removed on purpose. Store it
            // before any deletion. Without it, the missing segments would look like a loss.
            String marker = objects.pruned(left.skipped());
            if (stream.name().isShared()) {
                queueSegments.storeMarker(stream, marker, segments.parts().subList(0, gone));
            } else {
                writer.putText(marker, "{}\n");
            }
            index.put(objects, new Copied(left, start(left)));
            for (Part old : segments.parts().subList(0, gone)) {
                deletions.soon(old.object().name());
            }
            // Only the highest marker counts, so the older ones can go.
            for (ObjectStore.Stored older : store.list(objects.pruned())) {
                if (older.name().compareTo(marker) < 0) {
                    deletions.soon(older.name());
                }
            }
        }
        return bytes;
    }

    /**
     * Queues all segments that end at or before {@code through} for deletion at once. That includes replaced segments,
     * which usually stay for minutes. They may have erased payloads.
     */
    private void deleteReplaced(StreamObjects objects, Position through) throws IOException {
        store.removeUnfinished(objects.folder());
        for (ObjectStore.Stored object : store.list(objects.folder())) {
            StreamObjects.Range range = StreamObjects.Range.of(object.name());
            if (range != null && !range.through().isAfter(through)) {
                deletions.soon(object.name());
            }
        }
    }

    ObjectStore store() {
        return store;
    }
}
