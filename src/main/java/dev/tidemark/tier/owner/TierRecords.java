package dev.tidemark.tier.owner;

import dev.tidemark.catalog.RecordText;
import dev.tidemark.catalog.StreamRecord;
import dev.tidemark.event.Erasure;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.tier.ObjectStore;
import dev.tidemark.tier.StreamObjects;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The records of the streams in the tier, and the removal of deleted streams. Calls block; one thread at a time for each stream. */
final class TierRecords {
    private static final Logger LOG = LoggerFactory.getLogger(TierRecords.class);

    private final ObjectStore store;
    private final TierWriter writer;
    private final TierDeletions deletions;
    private final TierList list;

    private final NavigableMap<StreamObjects, Newest> newest =
            new ConcurrentSkipListMap<>(Comparator.comparing(StreamObjects::folder));
    /** Deleted streams whose objects wait for their deletion. */
    private final Set<StreamId> beingRemoved = ConcurrentHashMap.newKeySet();
    /** The streams whose local records the log has named as older. */
    private final Set<StreamId> reportedOlder = ConcurrentHashMap.newKeySet();

    /**
     * A stream's newest record.
     *
     * @param digest digest of the content; null until that is read
     */
    private record Newest(
            ObjectStore.Stored object, @Nullable UUID digest) {}

    TierRecords(ObjectStore store, TierWriter writer, TierDeletions deletions, TierList list) {
        this.list = list;
        this.store = store;
        this.writer = writer;
        this.deletions = deletions;
    }

    /** Adds a record from a listing. Records must come in the order of their names. */
    void listed(StreamObjects stream, ObjectStore.Stored record) {
        Newest older = newest.put(stream, new Newest(record, null));
        if (older != null && isReplaced(stream, older.object(), record)) {
            deletions.soon(older.object().name());
        }
    }

    /** False if a later owner may have stored its record without knowing the earlier one, which its listing lacked. */
    private boolean isReplaced(StreamObjects stream, ObjectStore.Stored earlier, ObjectStore.Stored later) {
        if (StreamObjects.epochOfRecord(earlier.name()) == StreamObjects.epochOfRecord(later.name())) {
            return true;
        }
        try {
            StreamRecord old = stream.parseRecord(earlier.name(), StreamObjects.text(store, earlier));
            StreamRecord next = stream.parseRecord(later.name(), StreamObjects.text(store, later));
            if (next.deleted()
                    || (old.revision() <= next.revision()
                            && old.erasure().stamp() <= next.erasure().stamp())) {
                return true;
            }
            LOG.warn("{} stays in the tier, because it has settings or erasures that the stream lacks", earlier.name());
        } catch (IOException e) {
            LOG.debug("{} stays for now: {}", earlier.name(), e.getMessage());
        }
        return false;
    }

    Set<StreamObjects> streams() {
        return Set.copyOf(newest.keySet());
    }

    /** The streams of a name that have a record, and aren't being removed. Any thread. */
    List<StreamId> named(StreamName name) {
        String folder = StreamObjects.folderOf(name);
        return newest.tailMap(new StreamObjects(folder)).keySet().stream()
                .takeWhile(stream -> stream.folder().startsWith(folder))
                .flatMap(stream -> Stream.ofNullable(stream.generation()))
                .map(generation -> new StreamId(name, generation))
                .filter(stream -> !beingRemoved.contains(stream))
                .toList();
    }

    /** The name of the newest record of each stream that isn't being removed, in the order of the folders. */
    Map<StreamObjects, String> present() {
        Map<StreamObjects, String> present = new TreeMap<>(Comparator.comparing(StreamObjects::folder));
        newest.forEach((stream, record) -> present.put(stream, record.object().name()));
        beingRemoved.forEach(stream -> present.remove(StreamObjects.of(stream)));
        return present;
    }

    boolean has(StreamId stream) {
        return has(StreamObjects.of(stream));
    }

    boolean has(StreamObjects stream) {
        return newest.containsKey(stream);
    }

    /** The erasures in a stream's newest record. */
    Erasure erasureOf(StreamObjects stream) throws IOException {
        Newest known = newest.get(stream);
        return known == null
                ? Erasure.NONE
                : RecordText.parse(StreamObjects.text(store, known.object())).erasure();
    }

    /** True if the newest record is known to differ from a text. Sends no request. */
    boolean hasOtherSize(StreamId stream, String record) {
        Newest known = newest.get(StreamObjects.of(stream));
        return known != null && known.object().bytes() != record.getBytes(StandardCharsets.UTF_8).length;
    }

    /**
     * Compares a local record with the one that an earlier process has stored. The local one is older if an operator has
     * put a copy of the file back.
     *
     * @return the erasures of the tier's record if the local one lacks any of them; otherwise null
     */
    @Nullable
    Erasure lackedBy(StreamId stream, String record) throws IOException {
        StreamObjects objects = StreamObjects.of(stream);
        Newest known = newest.get(objects);
        byte[] content = known == null || known.digest() != null ? null : contentOf(known.object());
        if (known == null || content == null) {
            return null;
        }
        String text = new String(content, StandardCharsets.UTF_8);
        StreamRecord stored = text.equals(record) ? null : parseUnlessDamaged(text);
        if (stored != null) {
            StreamRecord local = RecordText.parse(record);
            boolean lacks = local.erasure().lacksRequestsOf(stored.erasure());
            if ((lacks || stored.revision() > local.revision()) && reportedOlder.add(stream)) {
                LOG.warn(
                        "the stream.json of {} is older than the tier's record. Requested erasures are taken from the tier, but"
                                + " settings aren't; the tier had {}",
                        stream,
                        RecordText.settingsOf(stored));
            }
            if (lacks) {
                return stored.erasure();
            }
        }
        newest.put(objects, new Newest(known.object(), UUID.nameUUIDFromBytes(content)));
        return null;
    }

    private static @Nullable StreamRecord parseUnlessDamaged(String text) {
        try {
            return RecordText.parse(text);
        } catch (IOException damaged) {
            return null;
        }
    }

    /** Stores the stream's record, the content of its {@code stream.json}, unless the newest one is the same. Returns its name. */
    String store(StreamId stream, String record) throws IOException {
        StreamObjects objects = StreamObjects.of(stream);
        byte[] content = record.getBytes(StandardCharsets.UTF_8);
        UUID digest = UUID.nameUUIDFromBytes(content);
        Newest known = newest.get(objects);
        if (known != null && digest.equals(digestOf(known))) {
            newest.put(objects, new Newest(known.object(), digest));
            return known.object().name();
        }
        String name = objects.recordAfter(known == null ? null : known.object().name(), writer.epoch());
        writer.putText(name, record);
        newest.put(objects, new Newest(new ObjectStore.Stored(name, content.length), digest));
        if (known != null) {
            deletions.soon(known.object().name());
        }
        return name;
    }

    /** The digest of a record's content; null if the record was removed since the listing. */
    private @Nullable UUID digestOf(Newest record) throws IOException {
        if (record.digest() != null) {
            return record.digest();
        }
        byte[] content = contentOf(record.object());
        return content == null ? null : UUID.nameUUIDFromBytes(content);
    }

    /** A record's content; null if the record was removed since the listing. */
    private byte @Nullable [] contentOf(ObjectStore.Stored object) throws IOException {
        try {
            // A bucket refuses an empty range.
            return object.bytes() == 0 ? new byte[0] : store.get(object.name(), 0, (int) object.bytes());
        } catch (IOException e) {
            // The failure is real if the object is still listed.
            if (store.list(StreamObjects.folderOf(object.name())).contains(object)) {
                throw e;
            }
            return null;
        }
    }

    /**
     * Begins the removal of a deleted stream. Its record is replaced with a tombstone, and its other objects are queued
     * for deletion. The tombstone is deleted last, so a server that starts in between doesn't restore the stream's
     * remains.
     *
     * @param lasting in a cluster, gets a second tombstone, which stays after all these objects are gone; null on a
     *     single server
     */
    void storeTombstone(StreamId stream, @Nullable Tombstones lasting) throws IOException {
        if (beingRemoved.contains(stream)) {
            return;
        }
        StreamObjects objects = StreamObjects.of(stream);
        // Replace the record with a tombstone (deleted = true), unless the tier never had the stream.
        String last = has(stream) ? store(stream, RecordText.file(new StreamRecord(stream, Map.of(), 0, true))) : null;
        if (lasting != null) {
            lasting.add(stream);
        }
        if (last != null) {
            List<String> others = store.list(objects.folder()).stream()
                    .map(ObjectStore.Stored::name)
                    .filter(name -> !name.equals(last))
                    .toList();
            beingRemoved.add(stream);
            list.deleteBefore(last, others, () -> {
                newest.remove(objects);
                beingRemoved.remove(stream);
            });
        }
    }

    /** True if objects of a stream still wait for their deletion. */
    boolean isBeingRemoved(StreamId stream) {
        return beingRemoved.contains(stream);
    }

    boolean areBeingRemoved() {
        return !beingRemoved.isEmpty();
    }
}
