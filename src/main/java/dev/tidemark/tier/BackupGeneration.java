package dev.tidemark.tier;

import dev.tidemark.catalog.StreamRecord;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.tier.ObjectStore.Stored;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;

/**
 * One generation of a stream or journal in a backup, deleted or not. A tombstone lacks the erasures and losses, so
 * these come from the record before it, which a backup keeps.
 *
 * @param record the newest record that isn't a tombstone
 * @param object the object that holds that record
 * @param tombstones the records after it; empty unless the stream was deleted
 */
public record BackupGeneration(StreamRecord record, Stored object, List<Stored> tombstones) {
    public boolean isDeleted() {
        return !tombstones.isEmpty();
    }

    public String folder() {
        return StreamObjects.of(record.id()).folder();
    }

    /** All generations of a name, the oldest first. Blocking I/O. */
    public static List<BackupGeneration> of(ObjectStore backup, StreamName name) throws IOException {
        return read(backup, records(backup.list(StreamObjects.folderOf(name)))).stream()
                .filter(one -> one.record.id().name().equals(name))
                .toList();
    }

    /** The records in a listing, by generation. */
    public static Collection<List<Stored>> records(List<Stored> listing) {
        Map<String, List<Stored>> byFolder = new TreeMap<>();
        for (Stored object : listing) {
            StreamObjects owner = StreamObjects.owning(object.name());
            if (owner != null && StreamObjects.isRecord(object.name())) {
                byFolder.computeIfAbsent(owner.folder(), folder -> new ArrayList<>())
                        .add(object);
            }
        }
        return byFolder.values();
    }

    /** The generations that have these {@link #records}, the oldest first. Blocking I/O. */
    public static List<BackupGeneration> read(ObjectStore backup, Collection<List<Stored>> records) throws IOException {
        List<BackupGeneration> all = new ArrayList<>();
        ParallelRequests.run(backup, records, ofOne -> readOne(backup, ofOne), found -> found.ifPresent(all::add));
        all.sort(Comparator.comparingLong(one -> one.record.createdMs()));
        return all;
    }

    private static Optional<BackupGeneration> readOne(ObjectStore backup, List<Stored> records) throws IOException {
        for (int i = records.size() - 1; i >= 0; i--) {
            Stored object = records.get(i);
            StreamRecord record = Objects.requireNonNull(StreamObjects.owning(object.name()))
                    .parseRecord(object.name(), StreamObjects.text(backup, object));
            // An older record may lack erasures.
            if (i + 1 < records.size()
                    && StreamObjects.numberOf(records.get(i + 1).name()) > StreamObjects.numberOf(object.name()) + 1) {
                throw new IOException("the record before " + records.get(i + 1).name() + " is missing");
            }
            if (!record.deleted()) {
                return Optional.of(
                        new BackupGeneration(record, records.get(i), records.subList(i + 1, records.size())));
            }
        }
        return Optional.empty();
    }
}
