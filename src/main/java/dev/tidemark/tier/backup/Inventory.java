package dev.tidemark.tier.backup;

import dev.tidemark.archive.CopiedPages;
import dev.tidemark.catalog.StreamRecord;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.event.settings.Setting;
import dev.tidemark.tier.ContentList;
import dev.tidemark.tier.ObjectStore;
import dev.tidemark.tier.ObjectStore.Stored;
import dev.tidemark.tier.ParallelRequests;
import dev.tidemark.tier.StreamObjects;
import dev.tidemark.tier.TierListing;
import dev.tidemark.tier.backup.Restore.BackedUpStream;
import dev.tidemark.tier.segment.Predecessors;
import dev.tidemark.tier.segment.Segment;
import dev.tidemark.tier.segment.SegmentChain;
import dev.tidemark.tier.segment.SegmentChain.Part;
import dev.tidemark.tier.segment.SegmentCodec;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.function.ToLongFunction;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * Judges a backup or a tier: finds the streams to restore, and compares their objects with what the store should hold.
 * That follows from the names of the segments, and from the store's {@link ContentList}. {@code verify}, both restores
 * and a start from the tier all use this class, and then read the segments. Writes nothing. Blocks; one thread.
 *
 * <p>A damaged or missing object affects only its own stream. An older record never replaces the newest one, because
 * that could undo an erasure or a deletion.
 */
final class Inventory {
    private final ObjectStore store;
    private final Consumer<Supplier<String>> progress;

    /** A cache of the records that were read. It stays valid, because objects never change. */
    private final Map<Stored, Read> records = new ConcurrentHashMap<>();

    /** Records from elsewhere that replace damaged ones, by their folders. */
    private final Map<String, StreamRecord> spares = new HashMap<>();

    private boolean lacksList;

    /** A record, or the reason why there is none. */
    private record Read(@Nullable StreamRecord record, String failure) {}

    /**
     * The content of a store.
     *
     * @param streams for each name the newest generation that isn't deleted
     * @param newest the newest record of each generation, if that is readable
     * @param unusable the folders that are left out, because they have no usable record
     * @param findings messages about all damage that belongs to none of the {@code streams}
     */
    record Contents(
            List<BackedUpStream> streams,
            Map<Stored, StreamRecord> newest,
            List<Unusable> unusable,
            List<String> findings) {
        static Contents empty() {
            return new Contents(new ArrayList<>(), new HashMap<>(), new ArrayList<>(), new ArrayList<>());
        }
    }

    /** @param wasThere true if a record is known to have existed. Otherwise the folder may hold only a late upload */
    record Unusable(StreamObjects folder, String why, boolean wasThere) {}

    /** The objects of one generation of a stream. */
    private static final class Folder {
        final StreamObjects names;
        final List<Part> parts = new ArrayList<>();
        final List<Stored> markers = new ArrayList<>();
        final NavigableSet<Position> pruned = new TreeSet<>(List.of(Position.ZERO));
        final List<String> findings = new ArrayList<>();

        @Nullable
        Stored record;

        String cut = "";
        ContentList.Entry listed;

        Folder(String folder) {
            names = new StreamObjects(folder);
            listed = new ContentList.Entry(folder, "", "");
        }
    }

    /** @param progress gets the state after each record that was read, on any thread */
    Inventory(ObjectStore store, Consumer<Supplier<String>> progress) {
        this.store = store;
        this.progress = progress;
    }

    void addSpare(StreamRecord record) {
        spares.put(StreamObjects.of(record.id()).folder(), record);
    }

    /**
     * Judges a listing.
     *
     * @param present maps a stored record, which may be outdated, to the stream's current one
     * @param neededMs how far before a stream's last event a restore begins; {@link Long#MAX_VALUE} for all events
     * @throws IOException if the store fails
     */
    Contents of(TierListing listing, UnaryOperator<StreamRecord> present, ToLongFunction<StreamRecord> neededMs)
            throws IOException {
        Collection<Folder> folders = folders(listing);
        readRecords(folders);
        Map<StreamName, BackedUpStream> streams = new TreeMap<>();
        Contents contents = Contents.empty();
        checkList(listing, contents.findings);
        lacksList = !contents.findings.isEmpty();
        for (Folder folder : folders) {
            StreamRecord stored = record(folder, contents);
            StreamRecord record = stored == null ? null : present.apply(stored);
            if (stored != null && stored.deleted()) {
                contents.findings.addAll(folder.findings);
            } else if (record != null && !record.deleted()) {
                keepNewest(streams, stream(folder, record, listing, neededMs.applyAsLong(record)));
            }
        }
        contents.streams.addAll(streams.values());
        return contents;
    }

    /** Adds a stream. Several generations of a name may be there, if a deletion wasn't recorded. The newest one wins. */
    static void keepNewest(Map<StreamName, BackedUpStream> streams, BackedUpStream stream) {
        streams.merge(
                stream.record().id().name(),
                stream,
                (one, other) -> one.record().createdMs() > other.record().createdMs() ? one : other);
    }

    /** True if the last listing's {@link ContentList} was missing or damaged, so that any stream may lack its end. */
    boolean lacksList() {
        return lacksList;
    }

    /** Groups the objects by their streams. The listing is in name order, so a stream's last record is its newest. */
    private static Collection<Folder> folders(TierListing listing) {
        Map<String, Folder> folders = new TreeMap<>();
        for (Stored object : listing.objects()) {
            StreamObjects owner = StreamObjects.owning(object.name());
            if (owner == null) {
                continue;
            }
            Folder folder = folders.computeIfAbsent(owner.folder(), Folder::new);
            StreamObjects.Range range = StreamObjects.Range.of(object.name());
            if (StreamObjects.isRecord(object.name())) {
                folder.record = object;
            } else if (range != null) {
                folder.parts.add(new Part(object, range));
            } else if (object.name().startsWith(BackupCut.folder(owner))) {
                folder.cut = object.name();
            } else {
                folder.markers.add(object);
                folder.pruned.add(StreamObjects.prunedThrough(object.name()));
            }
        }
        ContentList expected = listing.expected();
        if (expected != null) {
            expected.entries().forEach((name, entry) -> folders.computeIfAbsent(name, Folder::new).listed = entry);
        }
        return folders.values();
    }

    static void checkList(TierListing listing, List<String> findings) {
        ContentList list = listing.expected();
        if (list == null) {
            return;
        }
        if (list.isDamaged()) {
            findings.add(list.object() + " is damaged, so streams or their ends may be missing unnoticed");
        } else if (list.object().isEmpty()
                && listing.objects().stream().map(Stored::name).anyMatch(StreamObjects::isListedRecord)) {
            findings.add(
                    "the list in " + ContentList.ROOT + " is missing, so streams or their ends may be missing too");
        }
    }

    // ---- records

    private void readRecords(Collection<Folder> folders) throws IOException {
        List<Folder> unread = folders.stream()
                .filter(folder -> folder.record != null && !records.containsKey(folder.record))
                .toList();
        AtomicInteger done = new AtomicInteger();
        ParallelRequests.run(
                store,
                unread,
                folder -> {
                    Stored object = Objects.requireNonNull(folder.record);
                    String text = StreamObjects.text(store, object);
                    return Map.entry(object, parse(folder, object.name(), text));
                },
                read -> {
                    records.put(read.getKey(), read.getValue());
                    int count = done.incrementAndGet();
                    progress.accept(() -> "the settings of " + count + " of " + unread.size() + " streams are read");
                });
    }

    private static Read parse(Folder folder, String name, String text) {
        try {
            return new Read(folder.names.parseRecord(name, text), "");
        } catch (IOException damaged) {
            return new Read(null, String.valueOf(damaged.getMessage()));
        }
    }

    /** The newest record of a folder, or a spare copy of it; null if the folder is unusable. */
    private @Nullable StreamRecord record(Folder folder, Contents contents) {
        Stored object = folder.record;
        ContentList.Entry listed = folder.listed;
        boolean isMissing = object == null || object.name().compareTo(listed.record()) < 0;
        String failure = (listed.record().isEmpty() ? "its record in stream/" : listed.record()) + " is missing";
        if (object != null && !isMissing) {
            Read read = Objects.requireNonNull(records.get(object));
            if (read.record != null) {
                contents.newest.put(object, read.record);
                return read.record;
            }
            failure = read.failure;
        }
        boolean hasCopy = object == null || object.name().compareTo(listed.record()) <= 0;
        StreamRecord spare = hasCopy ? parse(folder, listed.record(), listed.text()).record : null;
        spare = spare != null || isMissing ? spare : spares.get(folder.names.folder());
        if (spare != null) {
            folder.findings.add(failure + "; a spare copy of the record is used");
        } else {
            String why = folder.names.folder() + " is left out, because " + failure;
            contents.unusable.add(new Unusable(
                    folder.names, why, object != null || !listed.record().isEmpty()));
            contents.findings.add(why);
        }
        return spare;
    }

    // ---- segments

    private BackedUpStream stream(Folder folder, StreamRecord stored, TierListing listing, long neededMs)
            throws IOException {
        SegmentChain all = SegmentChain.of(folder.parts, listing.sameLiveLog(), Predecessors.in(folder.markers));
        Position begin = folder.pruned.last();
        if (stored.id().name().isJournal() && !begin.isBefore(all.through())) {
            // Pruning never removes a journal's last segment, but here the marker covers all segments. This happens if
            // a backup was interrupted between two writes: it has stored the marker, but not the journal's next
            // segment. Use the previous marker, or the journal would be restored as empty.
            begin = Objects.requireNonNullElse(folder.pruned.lower(all.through()), Position.ZERO);
        }
        // A tier's sweeps remove aged payloads, so only a backup has them.
        boolean isOfBackup =
                folder.record == null || StreamObjects.epochOfRecord(folder.record.name()) == StreamObjects.EPOCH;
        StreamRecord record = isOfBackup ? AgedEvents.shown(stored, all.afterPruning(begin), store) : stored;
        // A full restore leaves out the leading segments that have only erased events.
        if (neededMs == Long.MAX_VALUE) {
            begin = Position.max(begin, erasedThrough(record, all));
        }
        SegmentChain segments = all.afterPruning(begin);
        findMissing(folder, record.id(), segments, all.through());
        if (record.id().name().isShared() && !listing.sameLiveLog()) {
            segments = withReplaced(segments, folder.parts);
        }
        return new BackedUpStream(
                record,
                segments,
                new Position(Math.max(0, segments.through().ms() - neededMs), 0),
                Position.max(all.through(), Position.max(folder.listed.through(), folder.listed.end())),
                List.copyOf(folder.findings));
    }

    /**
     * If the last segment is damaged, puts the longest intact one that it has replaced before it. The shared queue's
     * entries hold the erasures and deletions of young streams, so each lost entry may undo one.
     */
    private SegmentChain withReplaced(SegmentChain segments, List<Part> stored) throws IOException {
        if (segments.isEmpty()) {
            return segments;
        }
        StreamObjects.Range last = segments.last().range();
        List<Part> replaced = stored.stream()
                .filter(part -> part.range().epoch() == last.epoch()
                        && part.range().after().equals(last.after())
                        && part.range().through().isBefore(last.through()))
                .sorted(Comparator.comparing((Part part) -> part.range().through())
                        .reversed())
                .toList();
        if (!replaced.isEmpty() && isDamaged(segments.last())) {
            for (Part part : replaced) {
                if (!isDamaged(part)) {
                    List<Part> parts = new ArrayList<>(segments.parts());
                    parts.add(parts.size() - 1, part);
                    return new SegmentChain(parts, segments.skipped());
                }
            }
        }
        return segments;
    }

    private boolean isDamaged(Part segment) throws IOException {
        try {
            Segment.open(store, segment.object()).each(0, excerpts -> {});
            return false;
        } catch (SegmentCodec.Damaged e) {
            return true;
        }
    }

    private static void findMissing(Folder folder, StreamId id, SegmentChain segments, Position through) {
        ContentList.Entry listed = folder.listed;
        for (StreamObjects.Range hole : segments.holes()) {
            // The name is exact if the hole is that of one segment.
            folder.findings.add(noSegment(id, hole.after(), hole.through()) + "a file such as "
                    + folder.names.segment(hole) + " is missing");
        }
        if (listed.through().isAfter(through)) {
            folder.findings.add(noSegment(id, through, listed.through()) + listed.segment() + " is missing");
        }
        Position stored = Position.max(through, listed.through());
        if (listed.end().isAfter(stored)) {
            folder.findings.add(noSegment(id, stored, listed.end()) + "the server couldn't read them");
        }
        if (folder.cut.compareTo(listed.cut()) < 0) {
            folder.findings.add(listed.cut() + " is missing");
        }
    }

    private static String noSegment(StreamId id, Position after, Position through) {
        return "no segment has the events of " + id.name() + " between " + Restore.shown(id, after) + " and "
                + Restore.shown(id, through) + ": ";
    }

    /**
     * The position up to which a full restore can skip segments, because they have only erased events;
     * {@link Position#ZERO} if it can skip none.
     *
     * <p>A backup keeps such segments, but the server prunes erased history. So the next run of the backup may have
     * missed events, and its first segment then begins after a hole. If the hole lies below the erasure horizon too,
     * nothing is lost. Skipping the segments before the hole keeps the restore from reporting it.
     */
    private Position erasedThrough(StreamRecord record, SegmentChain segments) throws IOException {
        Position horizon = record.erasure().through();
        // Search from the end for the newest segment before which everything is erased. Its name shows where the
        // segment before it ended, and its first block where its own events begin. Both must be at or below the
        // horizon. With a horizon at 250 and segments that end at 100, 200 and 300, the result is 200.
        for (int i = segments.parts().size() - 1; i >= 0 && !horizon.equals(Position.ZERO); i--) {
            Part part = segments.parts().get(i);
            Position after = part.range().after();
            if (!after.isAfter(horizon) && !after.equals(Position.ZERO) && !isInWindow(record, after, segments)) {
                CopiedPages.Start start = Restore.start(store, part);
                if (start != null && !start.after().isAfter(horizon)) {
                    return after;
                }
            }
        }
        return Position.ZERO;
    }

    /**
     * True if an event lies in the stream's last acceptance window. Such an event is restored even if it is erased,
     * because a starting server needs the ordinals of that window.
     */
    private static boolean isInWindow(StreamRecord record, Position event, SegmentChain segments) {
        return record.settings().get(Setting.ACCEPTANCE_WINDOW) instanceof Long windowMs
                && event.ms() > segments.through().ms() - windowMs;
    }
}
