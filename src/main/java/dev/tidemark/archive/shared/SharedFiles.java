package dev.tidemark.archive.shared;

import dev.tidemark.archive.Archive;
import dev.tidemark.archive.ArchiveAppender;
import dev.tidemark.archive.ArchiveException;
import dev.tidemark.archive.ArchiveRebuild;
import dev.tidemark.archive.QueueCopy;
import dev.tidemark.archive.StreamRecords;
import dev.tidemark.archive.data.DataDirectory;
import dev.tidemark.archive.data.Disk;
import dev.tidemark.archive.data.ReservationFile;
import dev.tidemark.archive.format.RollFiles;
import dev.tidemark.archive.queue.ArchiveFolder;
import dev.tidemark.catalog.StreamRecord;
import dev.tidemark.event.id.Generation;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.event.settings.FileBounds;
import dev.tidemark.event.settings.Setting;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The shared queue's files in a data directory. The queue is stored like two hidden streams, each with a record and a
 * folder of roll files. One has the queue's <i>entries</i>. The other is the <i>index</i>, which repeats each entry's
 * header, so that a start needn't read the events.
 *
 * <p>At a start, {@link #open} finds one of four cases:
 *
 * <ul>
 *   <li>The queue exists. It is loaded, and checked for missing files.
 *   <li>There is none, and {@code archive.young_bytes} is a size. The queue is created now.
 *   <li>There is none, and the option is {@code auto}. Nothing is written yet. {@link #create} creates this
 *       <i>automatic</i> queue later, once the shard has many streams.
 *   <li>There is none, and none is wanted. The shard gets a placeholder.
 * </ul>
 *
 * <p>As {@link Folders}, this class also creates, extends and removes the folders of the young streams themselves. All
 * calls block.
 */
public final class SharedFiles implements Folders {
    /**
     * Name of the marker file in the data directory which says that a shared queue exists. It reveals a missing queue,
     * because the archive may lie on another disk.
     */
    static final String NEEDED = "needs-shared-queue";

    /**
     * Name of the marker file that records a loss of the queue's events. It is named like a damaged roll file that was
     * <i>put aside</i>, that is renamed and kept. So health and checks report it like such a file.
     */
    private static final String LOSS_MARKER = "earlier" + RollFiles.SUFFIX + ArchiveFolder.DAMAGED;

    /** The stream settings of the entries and of the index. */
    public static final Map<Setting, Object> SETTINGS =
            Map.of(Setting.ROLL, Setting.ROLL.parse("hourly"), Setting.STRIPES, 1L);

    /**
     * The result of a start.
     *
     * @param own two records, that of the entries and then that of the index. They may not be on disk yet. Empty if
     *     there will be no queue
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
     * @param found the records of all folders in the archive directory
     * @param ofNew the generation of a queue that is made now
     * @throws IllegalStateException if the directory had a queue, and that isn't there
     */
    public Opened open(Collection<StreamRecord> found, Generation ofNew, QueueOptions options, Executor worker)
            throws IOException {
        return open(found, ofNew, options, worker, queue -> Optional.empty());
    }

    /**
     * Opens the queue, with the tier as a fallback for entries that the disk lacks.
     *
     * @param copies returns a queue's copy in the tier
     */
    public Opened open(
            Collection<StreamRecord> found,
            Generation ofNew,
            QueueOptions options,
            Executor worker,
            Function<StreamId, Optional<QueueCopy>> copies)
            throws IOException {
        StreamRecord there = named(found, StreamName.SHARED_QUEUE);
        Path needed = data.path().resolve(NEEDED);
        if (there == null && Files.exists(needed)) {
            throw new IllegalStateException("the shared queue, which has the young streams, isn't in " + data.archive()
                    + ": perhaps its disk isn't mounted. " + recordFile(found)
                    + " is missing or damaged. Put it back. If nobody needs these streams any more, remove "
                    + needed);
        }
        if (there == null && options.bytesMax() == 0) {
            return new Opened(SharedQueue.none(this, options), List.of());
        }
        StreamRecord entries = (there == null ? draft(StreamName.SHARED_QUEUE, ofNew) : there).withPieces();
        Generation generation = entries.id().generation();
        StreamRecord oldIndex = named(found, StreamName.SHARED_INDEX);
        // An index of another generation belongs to an earlier queue. Drop it; the index is rebuilt from the entries.
        if (oldIndex != null && !oldIndex.id().generation().equals(generation)) {
            records.remove(oldIndex.id());
            oldIndex = null;
        }
        StreamRecord index = oldIndex == null ? draft(StreamName.SHARED_INDEX, generation) : oldIndex;
        SharedQueue queue = SharedQueue.over(
                generation, archives.stream(entries), archives.stream(index), this, options, worker, archives::wallMs);
        copies.apply(entries.id()).ifPresent(queue.inTier()::setCopy);
        // An automatic queue is created only once the shard has many streams; see create(). Until then, nothing is
        // written, and the queue accepts no stream.
        if (there == null && options.isAuto()) {
            queue.catalog().sortNames();
            return new Opened(queue, List.of(entries, index));
        }
        // This also upgrades the record of an old queue without pieces.
        if (!entries.equals(there)) {
            records.create(entries);
        }
        if (oldIndex == null) {
            records.create(index);
        }
        boolean wasNeeded = Files.exists(needed);
        load(queue, entries, index);
        checkAbsentFiles(queue, entries, index, wasNeeded);
        return new Opened(queue, List.of(entries, index));
    }

    /**
     * Fails the start if a file of the queue is missing, and the tier can't replace it. The operator may still be able
     * to put the file back. If the server ran without it, each affected stream would record a permanent loss at its
     * first use.
     *
     * @param areNeeded false if the operator has removed the marker file {@link #NEEDED}, and so has accepted the loss
     */
    private void checkAbsentFiles(SharedQueue queue, StreamRecord entries, StreamRecord index, boolean areNeeded)
            throws IOException {
        Path folder = archives.stream(entries).path();
        for (int cycle : AbsentFiles.of(folder, archives.stream(index).path())) {
            if (areNeeded && !queue.log().isAbsentFileCopied(cycle)) {
                throw new IllegalStateException(folder.resolve(RollFiles.HOURLY.fileName(cycle))
                        + ", a file of the shared queue, is missing. Put it back. To go on with gaps in the young streams, remove "
                        + data.path().resolve(NEEDED));
            }
            queue.upkeep().compactSoon();
        }
    }

    /**
     * Writes the marker file that causes a health warning after a loss. The damaged file itself can't stay as the
     * evidence: it may hold events of deleted streams, so a compaction removes it.
     */
    public static void writeLossMarker(Path folder) throws IOException {
        Disk.replace(
                folder.resolve(LOSS_MARKER),
                "Entries of the shared queue couldn't be read. Streams that have lost events have gaps.\n",
                true);
    }

    private void load(SharedQueue queue, StreamRecord entries, StreamRecord index) throws IOException {
        Path needed = data.path().resolve(NEEDED);
        if (!Files.exists(needed)) {
            Disk.replace(needed, "Young streams lie in the shared queue, in the archive.\n", true);
        }
        // The index gets only entries that were fsynced. So damage before the index's end can't be a torn write, and
        // recovery must keep the entries after that damage.
        archives.stream(entries).wasForcedThrough(archives.stream(index).end().watermark());
        // No earlier process has assigned an id above the reservation. That bounds the gaps for unreadable entries.
        ReservationFile.Reservation reserved = data.reservation().read();
        queue.load(reserved == null ? 0 : reserved.highMs());
    }

    /**
     * Creates an automatic queue.
     *
     * @param own see {@link Opened}
     */
    public void create(SharedQueue queue, List<StreamRecord> own) {
        try {
            own.forEach(records::create);
            load(queue, own.get(0), own.get(1));
        } catch (IOException e) {
            throw Disk.failed("the shared queue can't be made", e);
        }
    }

    /** Reads the queue of a directory that no server uses. */
    public SharedQueue openIfThere(Collection<StreamRecord> found) throws IOException {
        return open(found, new Generation(1), QueueOptions.NONE, Runnable::run).queue();
    }

    /**
     * Deletes those files that were put aside as damaged, and are older than the file with the queue's first entry.
     *
     * @param folder the folder of the entries, or of the index
     */
    public static void removeAside(Path folder, Position first) throws IOException {
        for (Path file : aside(folder)) {
            if (cycleOfAside(file) < RollFiles.HOURLY.cycleOf(first)) {
                Files.deleteIfExists(file);
            }
        }
    }

    /** The roll files that were put aside in one of the queue's folders. */
    static List<Path> aside(Path folder) throws IOException {
        return Disk.entries(folder).stream()
                .filter(file -> cycleOfAside(file) != RollFiles.NONE)
                .toList();
    }

    /**
     * The cycle (number of the hour) in the name of a roll file that was put aside, which has a further suffix such as
     * {@code .damaged}. {@link RollFiles#NONE} for any other file.
     */
    private static int cycleOfAside(Path file) {
        String name = String.valueOf(file.getFileName());
        int end = name.indexOf(RollFiles.SUFFIX + ".");
        return end < 0 ? RollFiles.NONE : RollFiles.HOURLY.cycleOf(name.substring(0, end) + RollFiles.SUFFIX);
    }

    /** The path of the queue's record below the archive. Only the index can show the generation. */
    private static String recordFile(Collection<StreamRecord> found) {
        StreamRecord index = named(found, StreamName.SHARED_INDEX);
        return String.join(
                "/",
                StreamName.SHARED_QUEUE.diskName(),
                index == null ? "*" : index.id().generation().toString(),
                StreamRecords.FILE);
    }

    private static @Nullable StreamRecord named(Collection<StreamRecord> found, StreamName name) {
        return found.stream()
                .filter(record -> record.id().name().equals(name))
                .findAny()
                .orElse(null);
    }

    StreamRecord draft(StreamName name, Generation generation) {
        return new StreamRecord(new StreamId(name, generation), SETTINGS, archives.wallMs(), false);
    }

    @Override
    public void extend(StreamRecord record, byte[] excerpts) {
        ArchiveRebuild folder = ArchiveRebuild.continuing(archives, record);
        folder.take(excerpts);
        folder.publish();
    }

    @Override
    public ArchiveAppender of(StreamRecord record) {
        return archives.stream(record);
    }

    @Override
    public @Nullable ArchiveAppender find(StreamId stream) {
        return archives.find(stream);
    }

    @Override
    public FileBounds bounds(StreamId stream) {
        return archives.fileBounds(stream);
    }

    @Override
    public StreamRecord record(StreamId stream) {
        try {
            StreamRecord record = StreamRecords.read(Archive.folderOf(data.archive(), stream));
            if (record == null) {
                throw new IOException("there is no " + StreamRecords.FILE);
            }
            return record;
        } catch (IOException e) {
            throw Disk.failed("the record of " + stream + " can't be read", e);
        }
    }

    @Override
    public void remove(StreamId stream) {
        archives.delete(stream);
        records.remove(stream);
    }

    @Override
    public void put(StreamRecord record) {
        records.create(record);
    }

    @Override
    public ArchiveAppender write(StreamRecord record, String keyState, byte[] excerpts) {
        try {
            archives.delete(record.id());
            records.create(record);
            if (!keyState.isEmpty()) {
                Disk.replace(archives.stream(record).path().resolve(SharedQueue.KEY_STATE_FILE), keyState, false);
            }
            ArchiveRebuild folder = new ArchiveRebuild(archives, record, Position.ZERO, foldMs -> {});
            folder.take(excerpts);
            folder.publish();
            return archives.stream(record);
        } catch (IOException | RuntimeException e) {
            ArchiveException failure = Disk.failed(record.id() + " can't get a folder", e);
            try {
                remove(record.id());
            } catch (ArchiveException stays) {
                failure.addSuppressed(stays);
            }
            throw failure;
        }
    }
}
