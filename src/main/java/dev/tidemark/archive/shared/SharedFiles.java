package dev.tidemark.archive.shared;

import dev.tidemark.archive.Archive;
import dev.tidemark.archive.ArchiveAppender;
import dev.tidemark.archive.ArchiveException;
import dev.tidemark.archive.ArchiveRebuild;
import dev.tidemark.archive.StreamRecords;
import dev.tidemark.archive.data.DataDirectory;
import dev.tidemark.archive.data.Disk;
import dev.tidemark.archive.data.ReservationFile;
import dev.tidemark.archive.format.RollFiles;
import dev.tidemark.catalog.StreamRecord;
import dev.tidemark.event.StoredFormat;
import dev.tidemark.event.id.Generation;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.event.settings.Setting;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/** The shared queue in a data directory: finds or makes its two folders, and gives streams theirs. All calls block. */
public final class SharedFiles implements SharedQueue.Folders {
    /** Name of the file in the data directory that tells that there is a shared queue. The archive may lie on another disk. */
    static final String NEEDED = "needs-shared-queue";

    /** The settings of both folders. */
    public static final Map<Setting, Object> SETTINGS =
            Map.of(Setting.ROLL, Setting.ROLL.parse("hourly"), Setting.STRIPES, 1L);

    /**
     * The result of a start.
     *
     * @param own the records of the queue's entries and of its index; empty if there is no queue
     */
    public record Opened(SharedQueue queue, List<StreamRecord> own) {}

    private final DataDirectory data;
    private final StreamRecords records;
    private final Archive archives;

    public SharedFiles(DataDirectory data, StreamRecords records, Archive archives) {
        this.data = data;
        this.records = records;
        this.archives = archives;
    }

    /**
     * Reads the queue, and makes one if the options want that.
     *
     * @param found the records of the folders
     * @param ofNew the generation of a queue that is made now
     * @throws IllegalStateException if the directory had a queue, and that isn't there
     */
    public Opened open(Collection<StreamRecord> found, Generation ofNew, SharedQueue.Options options, Executor worker)
            throws IOException {
        StreamRecord entries = named(found, StreamName.SHARED_QUEUE);
        Path needed = data.path().resolve(NEEDED);
        if (entries == null && Files.exists(needed)) {
            throw new IllegalStateException("the shared queue, which has the young streams, isn't in " + data.archive()
                    + ": perhaps its disk isn't mounted. Put it back. If nobody needs these streams any more, remove "
                    + needed);
        }
        if (entries == null && options.bytesMax() == 0) {
            return new Opened(SharedQueue.none(), List.of());
        }
        data.mark(StoredFormat.SHARED_QUEUE);
        if (entries == null) {
            entries = create(StreamName.SHARED_QUEUE, ofNew);
        }
        Generation generation = entries.id().generation();
        StreamRecord index = named(found, StreamName.SHARED_INDEX);
        if (index != null && !index.id().generation().equals(generation)) {
            records.remove(index.id());
            index = null;
        }
        index = index == null ? create(StreamName.SHARED_INDEX, generation) : index;
        if (!Files.exists(needed)) {
            Disk.replace(needed, "Young streams lie in the shared queue, in the archive.\n", true);
        }
        archives.stream(entries).wasForcedThrough(archives.stream(index).end().watermark());
        ReservationFile.Reservation reserved = data.reservation().read();
        SharedQueue queue = SharedQueue.open(
                generation,
                reserved == null ? 0 : reserved.highMs(),
                archives.stream(entries),
                archives.stream(index),
                this,
                options,
                worker,
                archives::wallMs);
        return new Opened(queue, List.of(entries, index));
    }

    /** Reads the queue of a directory that no server uses. */
    public SharedQueue openIfThere(Collection<StreamRecord> found) throws IOException {
        return open(found, new Generation(1), new SharedQueue.Options(0, Long.MAX_VALUE, 0), Runnable::run)
                .queue();
    }

    /** Removes the damaged files that were put aside in one of the queue's folders, if they are older than its first entry. */
    public static void removeAside(Path folder, Position first) throws IOException {
        for (Path file : Disk.entries(folder)) {
            String name = String.valueOf(file.getFileName());
            int end = name.indexOf(RollFiles.SUFFIX + ".");
            int cycle = end < 0 ? RollFiles.NONE : RollFiles.HOURLY.cycleOf(name.substring(0, end) + RollFiles.SUFFIX);
            if (cycle != RollFiles.NONE && cycle < RollFiles.HOURLY.cycleOf(first)) {
                Files.deleteIfExists(file);
            }
        }
    }

    private static @Nullable StreamRecord named(Collection<StreamRecord> found, StreamName name) {
        return found.stream()
                .filter(record -> record.id().name().equals(name))
                .findAny()
                .orElse(null);
    }

    private StreamRecord create(StreamName name, Generation generation) {
        StreamRecord record = new StreamRecord(new StreamId(name, generation), SETTINGS, archives.wallMs(), false);
        records.create(record);
        return record;
    }

    /** The listing without the queue's own folders, and without folders that the queue contradicts. The tombstones of young streams are among the unfinished ones. */
    public StreamRecords.Listing without(StreamRecords.Listing found, SharedQueue queue) {
        List<StreamRecord> streams = new ArrayList<>();
        List<StreamRecord> unfinished = new ArrayList<>(found.unfinished());
        for (StreamRecord folder : found.streams()) {
            StreamRecord counts =
                    folder.id().name().isShared() ? null : queue.meet(folder, () -> archives.stream(folder));
            if (counts != null) {
                (counts.deleted() ? unfinished : streams).add(counts);
            }
        }
        unfinished.forEach(folder -> queue.meetDeleted(folder.id()));
        unfinished.addAll(queue.tombstones());
        return new StreamRecords.Listing(streams, unfinished, found.absent(), found.bad());
    }

    @Override
    public ArchiveAppender write(StreamRecord record, String note, byte[] excerpts) {
        try {
            archives.delete(record.id());
            records.create(record);
            if (!note.isEmpty()) {
                Disk.replace(archives.stream(record).path().resolve(SharedQueue.NOTE_FILE), note, false);
            }
            ArchiveRebuild folder = new ArchiveRebuild(archives, record, Position.ZERO, foldMs -> {});
            folder.take(excerpts);
            folder.publish();
            return archives.stream(record);
        } catch (IOException | RuntimeException e) {
            ArchiveException failure = Disk.failed(record.id() + " can't get a folder", e);
            try {
                archives.delete(record.id());
                records.remove(record.id());
            } catch (ArchiveException stays) {
                failure.addSuppressed(stays);
            }
            throw failure;
        }
    }
}
