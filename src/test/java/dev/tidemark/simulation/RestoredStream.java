package dev.tidemark.simulation;

import dev.tidemark.archive.Archive;
import dev.tidemark.archive.ArchiveAppender;
import dev.tidemark.archive.ArchivePage;
import dev.tidemark.archive.ArchivedOrdinals;
import dev.tidemark.archive.StreamRecords;
import dev.tidemark.archive.data.DataDirectory;
import dev.tidemark.archive.data.Disk;
import dev.tidemark.archive.shared.SharedFiles;
import dev.tidemark.archive.shared.SharedQueue;
import dev.tidemark.catalog.StreamRecord;
import dev.tidemark.event.Event;
import dev.tidemark.event.id.Gap;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.server.OfflineRestore;
import dev.tidemark.tier.ObjectStore;
import dev.tidemark.tier.backup.Restore;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.TreeMap;

/**
 * A stream or journal as {@code tidemark restore} writes it.
 *
 * @param gaps those that a read of the archive meets, those before its first file, and those after its last event, which a start reports
 * @param damage the findings of the restore
 * @param remains those in all files of the restored directory
 */
record RestoredStream(
        StreamRecord record,
        NavigableMap<Position, Event> events,
        List<Gap> gaps,
        List<String> damage,
        Remains remains) {

    /** Restores a backup into a new directory, reads all that is there, and removes the directory. */
    static Map<StreamName, RestoredStream> allOf(ObjectStore backup, Path directory) throws IOException {
        return allOf(backup, directory, null);
    }

    static Map<StreamName, RestoredStream> allOf(ObjectStore backup, Path directory, OfflineRestore.Fleet fleet)
            throws IOException {
        Map<StreamId, List<String>> damage = new HashMap<>();
        OfflineRestore.run(
                backup,
                directory,
                new OfflineRestore.Options(false, false, false, fleet),
                stream -> damage.put(stream.stream(), stream.damage()),
                progress -> {});
        Remains remains = new Remains();
        remains.searchFiles(directory);
        Map<StreamName, RestoredStream> all = new TreeMap<>();
        Path root = directory.resolve("archive");
        try (DataDirectory data = DataDirectory.open(directory);
                Archive archives = new Archive(root, Restore.LIMITS, () -> 0)) {
            StreamRecords records = new StreamRecords(root);
            List<StreamRecord> folders = records.listReadOnly().streams();
            for (StreamRecord record : folders) {
                if (fleet == null || !record.id().name().isShared()) {
                    all.put(
                            record.id().name(),
                            read(record, archives.stream(record), damage.get(record.id()), remains));
                }
            }
            if (fleet != null) {
                SharedQueue queue = new SharedFiles(data, records, archives).openIfThere(folders);
                for (StreamRecord record : queue.catalog().streams(generation -> true)) {
                    all.put(
                            record.id().name(),
                            read(record, queue.archive(record.id()), damage.get(record.id()), remains));
                }
            }
        }
        Disk.deleteTree(directory);
        return all;
    }

    private static RestoredStream read(
            StreamRecord record, ArchiveAppender archive, List<String> damage, Remains remains) {
        archive.open();
        NavigableMap<Position, Event> events = new TreeMap<>();
        List<Gap> gaps = new ArrayList<>(archive.removed());
        ArchivePage page = archive.read(Position.ZERO, Position.MAX, Integer.MAX_VALUE, 64 << 20);
        if (page.more()) {
            throw new AssertionError(record.id() + " doesn't fit one page");
        }
        for (int i = 0; i < page.events().count(); i++) {
            Event event = page.events().event(i);
            if (events.ceilingKey(event.id()) != null) {
                throw new AssertionError("the restored " + record.id() + " repeats or reorders " + event.id());
            }
            events.put(event.id(), event);
        }
        gaps.addAll(page.gaps());
        archive.ordinalsAbove(archive.watermark()).values().stream()
                .map(ArchivedOrdinals::unreportedLoss)
                .filter(Objects::nonNull)
                .forEach(gaps::add);
        // With a window, events may lie inside a loss whose end the archive hasn't reached.
        record.losses().stream()
                .filter(loss -> loss.through().isAfter(archive.watermark()))
                .forEach(loss -> gaps.add(new Gap(loss.from(), loss.through(), Gap.Reason.LOST)));
        return new RestoredStream(record, events, gaps, damage, remains);
    }

    /** The id of the last event; zero if there is none. */
    Position last() {
        return events.isEmpty() ? Position.ZERO : events.lastKey();
    }
}
