package dev.tidemark.tier;

import dev.tidemark.archive.ArchiveCopy;
import dev.tidemark.archive.ArchiveCount;
import dev.tidemark.archive.ArchiveReader;
import dev.tidemark.archive.CopiedPages;
import dev.tidemark.archive.StreamRecord;
import dev.tidemark.event.id.Gap;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.event.settings.StreamSettings;
import dev.tidemark.event.settings.Units;
import dev.tidemark.runtime.Clock;
import dev.tidemark.tier.SegmentChain.Part;
import dev.tidemark.tier.TierIndex.Copied;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The objects of the tier, as the server that owns it stores and removes them. The epoch of the {@link TierOwner} stands in their names, so
 * an old server that comes back overwrites nothing. The owner is checked before each change, and again before a new segment counts. Nothing
 * is removed before what replaces it is stored. Calls block; one thread.
 */
final class TierObjects {
    private static final Logger LOG = LoggerFactory.getLogger(TierObjects.class);
    /** A newest segment below this size is written again with what came since, so that there are few objects. */
    private static final long SMALL_BYTES = 2 << 20;
    /** The same while clients wait for uploads. These come many times a second, and each replaced segment stays for a while. */
    private static final long SMALL_AWAITED_BYTES = 32 << 10;

    /** Time for which a replaced segment stays, because somebody may be reading it. */
    private static final long REPLACED_NS = 600_000_000_000L;

    /** Time after which deletions stop until the next turn, because uploads wait meanwhile. */
    private static final long DELETING_NS = 500_000_000;

    /** Most objects of a deleted stream that are listed for one turn. */
    private static final int DELETED_MAX = 1_000;

    private final ObjectStore store;
    private final TierIndex index;
    private final TierOwner owner;
    /** File for a segment that is being packed. */
    private final Path part;
    /** There if the data directory lacks events that only the tier has. */
    private final Path needed;

    private final Clock clock;

    private long epoch;
    /** Name of the newest record of each stream. */
    private final Map<StreamObjects, String> records = new HashMap<>();
    /** Newest segments that can't take more events. Their packed size doesn't tell that. */
    private final Set<String> full = new HashSet<>();

    private final Deque<Replaced> replaced = new ArrayDeque<>();

    /** Objects to delete, oldest first. A later owner would find them needless again. */
    private final Deque<String> expired = new ArrayDeque<>();

    private record Replaced(String name, long atNs) {}

    /** @param data the data directory */
    TierObjects(ObjectStore store, TierIndex index, TierOwner owner, Path data, Clock clock) {
        this.store = store;
        this.index = index;
        this.owner = owner;
        this.part = data.resolve("segment.part");
        this.needed = data.resolve(Tier.NEEDED);
        this.clock = clock;
    }

    // ---- owner and index

    /** Lists the tier, the first time, and takes it over if another server had it. */
    void load() throws IOException {
        if (index.isLoaded()) {
            return;
        }
        String newest = owner.newest();
        if (newest.isEmpty() && Files.exists(needed)) {
            throw new IOException(
                    "the tier is empty, but older events of this server are only there. Perhaps its disk isn't"
                            + " mounted, or tier.url was changed. If they aren't needed any more, remove " + needed);
        }
        epoch = owner.begin(newest);
        Map<StreamObjects, List<Part>> parts = new HashMap<>();
        Map<StreamObjects, Position> pruned = new HashMap<>();
        for (ObjectStore.Stored object : owner.listForUploads().objects()) {
            StreamObjects stream = StreamObjects.owning(object.name());
            StreamObjects.Range range = StreamObjects.Range.of(object.name());
            if (stream != null && range != null) {
                parts.computeIfAbsent(stream, all -> new ArrayList<>()).add(new Part(object, range));
            } else if (stream != null && StreamObjects.isRecord(object.name())) {
                records.put(stream, object.name());
            } else if (stream != null) {
                pruned.merge(stream, StreamObjects.prunedThrough(object.name()), Position::max);
            }
        }
        Map<StreamObjects, Copied> copied = new HashMap<>();
        parts.forEach((stream, all) -> {
            SegmentChain segments =
                    SegmentChain.of(all, owner.isOfShard()).behind(pruned.getOrDefault(stream, Position.ZERO));
            copied.put(stream, new Copied(segments, null));
            Set<Part> used = new HashSet<>(segments.parts());
            for (Part one : all) {
                if (!one.range().through().isAfter(segments.skipped())) {
                    expired.add(one.object().name());
                } else if (!used.contains(one) && segments.covers(one)) {
                    replaced.add(new Replaced(one.object().name(), clock.monotonicNs()));
                }
            }
        });
        expired.addAll(owner.outdated());
        index.loaded(copied);
    }

    /** @throws IOException if another server has taken the tier over */
    void throwUnlessOwner() throws IOException {
        owner.check();
    }

    /** Id of the last event that the tier has; {@link Position#ZERO} if there is none. */
    Position through(StreamId stream) {
        return index.of(stream).through();
    }

    /**
     * Brings S up to date; true if that has moved it. If somebody has taken a segment out of the tier, those behind it don't count any more, so
     * that everything from there on is stored again.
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
        return index.safe(stream, Position.max(begin, unbroken.through()));
    }

    /**
     * Forgets the newest segments if the archive lacks their events because they can't be read. Redis may still have these events, which must
     * be uploaded again before they are trimmed.
     */
    void forgetDamagedEnd(StreamId stream, ArchiveReader archive) throws IOException {
        SegmentChain segments = index.of(stream).segments();
        if (!segments.isEmpty() && !segments.last().range().after().isBefore(archive.readableThrough())) {
            try {
                Segment.open(store, segments.last().object()).checkHead();
            } catch (SegmentCodec.Damaged e) {
                index.put(StreamObjects.of(stream), new Copied(segments.withoutLast(), null));
                forgetDamagedEnd(stream, archive);
            }
        }
    }

    // ---- records

    boolean hasRecord(StreamId stream) {
        return records.containsKey(StreamObjects.of(stream));
    }

    /** Stores the stream's record, the content of its {@code stream.json}, unless the newest one is the same. */
    void storeRecord(StreamId stream, String record) throws IOException {
        StreamObjects objects = StreamObjects.of(stream);
        String newest = records.get(objects);
        if (newest == null || !isThere(newest) || !record.equals(StreamObjects.text(store, newest))) {
            String name = objects.recordAfter(newest, epoch);
            store(name, record);
            records.put(objects, name);
            if (newest != null) {
                delete(newest);
            }
        }
    }

    private boolean isThere(String name) throws IOException {
        return store.list(name, "", 1).stream().anyMatch(object -> object.name().equals(name));
    }

    private void delete(String name) throws IOException {
        owner.check();
        store.delete(name);
    }

    private void store(String name, String text) throws IOException {
        owner.check();
        store.putText(name, text, part);
    }

    /** Removes a deleted stream, its tombstone last: a start in between leaves it out. False if some is left for the next call. */
    boolean remove(StreamId stream) throws IOException {
        StreamObjects objects = StreamObjects.of(stream);
        if (!hasRecord(stream)) {
            return true;
        }
        storeRecord(stream, new StreamRecord(stream, Map.of(), 0, true).format());
        index.forget(stream);
        String last = records.get(objects);
        List<ObjectStore.Stored> some = store.list(objects.folder(), "", DELETED_MAX);
        Deque<String> left = new ArrayDeque<>(some.stream()
                .map(ObjectStore.Stored::name)
                .filter(name -> !name.equals(last))
                .toList());
        deleteSome(left);
        if (!left.isEmpty() || some.size() == DELETED_MAX) {
            return false;
        }
        if (last != null) {
            delete(last);
        }
        records.remove(objects);
        return true;
    }

    /** Deletes objects from the head of a queue, for one turn. */
    private void deleteSome(Deque<String> names) throws IOException {
        long sinceNs = clock.monotonicNs();
        while (!names.isEmpty() && clock.monotonicNs() - sinceNs < DELETING_NS) {
            delete(names.element());
            names.remove();
        }
    }

    // ---- segments

    /**
     * Stores the next segment of a stream; returns its size, or 0 if there is nothing new.
     *
     * @param awaited true if a client waits for it
     */
    long storeSegment(StreamId stream, StreamSettings settings, ArchiveReader archive, boolean awaited)
            throws IOException {
        StreamObjects objects = StreamObjects.of(stream);
        SegmentChain segments = index.of(objects).segments();
        Position begin = localBegin(archive);
        if (begin.isAfter(segments.through()) && !segments.isEmpty()) {
            // Retention went on while the tier was away. The copy can have no hole, so one segment replaces all.
            index.put(objects, new Copied(segments, null));
            return storeFrom(objects, archive, segments, Position.ZERO);
        }
        if (!segments.isEmpty()
                && (stream.generation().isAdopted()
                        || expireTogether(segments.through(), archive.readableThrough(), settings))
                && isWrittenAgain(segments.last(), archive, awaited)) {
            long stored = storeFrom(
                    objects, archive, segments, segments.last().range().after());
            if (stored > 0) {
                return stored;
            }
            full.add(segments.last().object().name());
        }
        return storeFrom(objects, archive, segments, segments.through());
    }

    /** True if two events may share a segment. A segment stays until its newest event is too old, and keeps all others that long. */
    private static boolean expireTogether(Position one, Position other, StreamSettings settings) {
        long spanMs = Math.min(TimeUnit.DAYS.toMillis(1), Math.max(1, settings.archiveMaxAgeMs()));
        return settings.archiveMaxAgeMs() == Units.NONE || one.ms() / spanMs == other.ms() / spanMs;
    }

    private static Position localBegin(ArchiveReader archive) {
        List<Gap> removed = archive.removed();
        return removed.isEmpty()
                ? Position.ZERO
                : removed.get(removed.size() - 1).to();
    }

    /**
     * True if the newest segment is small, or mostly a checkpoint, and the archive still has all its events. If files were lost since, the segment
     * must stay as it is. Other losses count as well, which costs an object.
     */
    private boolean isWrittenAgain(Part newest, ArchiveReader archive, boolean awaited) throws IOException {
        if (newest.range().after().isBefore(localBegin(archive))
                || full.contains(newest.object().name())) {
            return false;
        }
        long smallBytes = awaited ? SMALL_AWAITED_BYTES : SMALL_BYTES;
        ArchiveCount now = archive.count();
        try {
            Segment segment = Segment.open(store, newest.object());
            return newest.object().bytes() < smallBytes + 2 * segment.checkpointBytes()
                    && now.missing() == 0
                    && ArchiveCopy.lost(segment.end()) == now.lost();
        } catch (SegmentCodec.Damaged e) {
            return newest.object().bytes() < smallBytes;
        } catch (IOException e) {
            // A large segment may be in cold storage, and isn't needed.
            if (newest.object().bytes() < smallBytes) {
                throw e;
            }
            return false;
        }
    }

    /** Stores what follows {@code after}; 0 if that adds nothing to the segments. */
    private long storeFrom(StreamObjects objects, ArchiveReader archive, SegmentChain segments, Position after)
            throws IOException {
        try {
            SegmentPacker packer = new SegmentPacker(archive.copy(after), epoch);
            try (OutputStream out = Files.newOutputStream(part)) {
                for (byte[] piece = packer.next(); piece.length > 0; piece = packer.next()) {
                    out.write(piece);
                }
            }
            if (!packer.through().isAfter(segments.through())) {
                return 0;
            }
            StreamObjects.Range range = new StreamObjects.Range(after, packer.through(), epoch);
            ObjectStore.Stored stored = new ObjectStore.Stored(objects.segment(range), Files.size(part));
            owner.check();
            store.put(stored.name(), part);
            if (!store.list(stored.name(), "", 1).contains(stored)) {
                throw new IOException(stored.name() + " was stored, but isn't there as a whole");
            }
            // A successor may have listed the tier before the segment was there.
            owner.check();
            publish(objects, segments, new Part(stored, range));
            if (packer.isFull()) {
                full.add(stored.name());
            }
            return stored.bytes();
        } finally {
            Files.deleteIfExists(part);
        }
    }

    private void publish(StreamObjects objects, SegmentChain before, Part stored) {
        SegmentChain segments = before.with(stored);
        index.put(objects, new Copied(segments, index.of(objects).start()));
        for (Part old : before.parts()) {
            full.remove(old.object().name());
            if (!segments.parts().contains(old)) {
                replaced.add(new Replaced(old.object().name(), clock.monotonicNs()));
            }
        }
    }

    /** Removes some segments that were pruned, or that longer ones have replaced some time ago. */
    void removeExpired() throws IOException {
        while (!replaced.isEmpty() && clock.monotonicNs() - replaced.element().atNs() > REPLACED_NS) {
            expired.add(replaced.remove().name());
        }
        deleteSome(expired);
    }

    // ---- the beginning

    /**
     * Reads where the copy begins, if readers need that because the local archive doesn't go back as far.
     *
     * @param filesLeave true if they will need it as soon as there are several local files
     */
    void learnStart(StreamId stream, ArchiveReader archive, boolean filesLeave) throws IOException {
        StreamObjects objects = StreamObjects.of(stream);
        Copied copied = index.of(objects);
        boolean needsIt = !archive.removed().isEmpty() || (filesLeave && archive.bytes() > archive.newestFileBytes());
        if (copied.start() == null && !copied.segments().isEmpty() && needsIt) {
            if (!Files.exists(needed)) {
                Files.writeString(needed, "Older events of this server are only in the tier (tier.url).\n");
            }
            index.put(objects, new Copied(copied.segments(), start(copied.segments())));
        }
    }

    private CopiedPages.Start start(SegmentChain segments) throws IOException {
        Position after = segments.first().range().after();
        CopiedPages.Start start = null;
        try {
            Segment first = Segment.open(store, segments.first().object());
            start = CopiedPages.start(SegmentCodec.readBlock(first.packed(0, 1)));
        } catch (SegmentCodec.Damaged e) {
            // Readers are told of the damage when they come to it.
        }
        return start == null ? new CopiedPages.Start(after, 0, after.next()) : start;
    }

    /** Removes the oldest segments, as far as the stream's limits want that. Those that a start needs stay. */
    void prune(StreamId stream, StreamSettings settings) throws IOException {
        StreamObjects objects = StreamObjects.of(stream);
        SegmentChain segments = index.of(objects).segments();
        boolean byAge =
                settings.archiveMaxAgeMs() != Units.NONE && !stream.generation().isAdopted();
        long oldestMs = byAge ? clock.wallMs() - settings.archiveMaxAgeMs() : 0;
        long bytes = settings.archiveMaxBytes() == Units.NONE ? 0 : segments.bytes();
        long neededFromMs = segments.through().ms() - Restore.neededMs(settings);
        int gone = 0;
        while (gone < segments.parts().size() - 1
                && segments.parts().get(gone).range().through().ms() <= neededFromMs) {
            Part oldest = segments.parts().get(gone);
            if (bytes <= settings.archiveMaxBytes() && oldest.range().through().ms() >= oldestMs) {
                break;
            }
            bytes -= oldest.object().bytes();
            gone++;
        }
        if (gone > 0 && clock.trouble().isEmpty()) {
            SegmentChain left = segments.from(gone);
            String marker = objects.pruned(left.skipped());
            store(marker, "{}\n");
            index.put(objects, new Copied(left, start(left)));
            for (Part old : segments.parts().subList(0, gone)) {
                expired.add(old.object().name());
            }
            for (ObjectStore.Stored older : store.list(objects.pruned(), "", Integer.MAX_VALUE)) {
                if (older.name().compareTo(marker) < 0) {
                    delete(older.name());
                }
            }
        }
    }
}
