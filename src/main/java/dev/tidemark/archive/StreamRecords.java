package dev.tidemark.archive;

import dev.tidemark.archive.data.DataDirectory;
import dev.tidemark.archive.data.Disk;
import dev.tidemark.archive.data.DiskReserve;
import dev.tidemark.archive.data.KnownDirectory;
import dev.tidemark.catalog.RecordText;
import dev.tidemark.catalog.StreamRecord;
import dev.tidemark.event.id.Generation;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.event.id.StreamName;
import java.io.IOException;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.nio.file.AccessDeniedException;
import java.nio.file.DirectoryNotEmptyException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ForkJoinPool;
import java.util.concurrent.ForkJoinTask;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reads and writes the records of streams: the file {@code stream.json} in each folder {@code <data>/archive/<encoded
 * name>/<generation>/}. These files decide which streams with a folder exist. Each write is atomic, and fsynced when
 * the call returns. All calls block; one thread at a time for each name.
 *
 * <p>A stream is deleted in this order: {@link #bury} (tombstone), the live log, {@link Archive#delete}, {@link
 * #remove}. So the next start can finish a deletion that a crash interrupted. {@link #list} returns such streams as
 * {@code unfinished}: tombstones, and generations of a name that has a newer one. {@link #list} itself finishes an
 * interrupted {@link Renaming}.
 */
public final class StreamRecords {
    private static final Logger LOG = LoggerFactory.getLogger(StreamRecords.class);

    public static final String FILE = "stream.json";

    private static final String MISSING = "there is no " + FILE;
    /** The beginning of a file that {@link #reserve} has written. */
    private static final String PLACEHOLDER = "In ";

    /**
     * Number of threads that read records at a start. Few enough to leave processor time to the event loop that
     * connects to Redis meanwhile.
     */
    private static final int READERS = 6;

    private final Path root;
    private final Disk disk;
    private final KnownDirectory directory;

    /** Null unless the directory outlives the process that writes it. */
    private @Nullable RecordCopies copies;
    /** The folders that {@link #list} has found without a readable record. Any thread. */
    private final Set<Path> badFolders = ConcurrentHashMap.newKeySet();

    /** @param root {@code <data>/archive} */
    public StreamRecords(Path root) {
        this(root, Disk.REAL);
    }

    public StreamRecords(Path root, Disk disk) {
        this.disk = disk;
        this.root = root;
        directory = new KnownDirectory(root, null);
        if (Files.isDirectory(root)) {
            directory.check();
        }
    }

    /** The records of a single server, which notices a record that was replaced by an older one. */
    public static StreamRecords withCopies(DataDirectory data, Disk disk) {
        StreamRecords records = new StreamRecords(data.archive(), disk);
        records.copies = new RecordCopies(data.recordCopies());
        return records;
    }

    /** Replaces each listed record that is older than its second copy, in the result and on disk. */
    public Listing withNewest(Listing listing, long nowMs) {
        List<StreamRecord> streams = new ArrayList<>();
        for (StreamRecord found : listing.streams()) {
            StreamRecord newest = copies == null ? found : copies.newest(found, nowMs);
            if (!newest.equals(found)) {
                LOG.warn(
                        "the {} of {} is an older copy; the later settings and erasures are restored",
                        FILE,
                        found.id());
                try {
                    write(newest);
                } catch (ArchiveException diskIsFull) {
                    LOG.warn("{}", diskIsFull.getMessage());
                }
            }
            streams.add(newest);
        }
        return new Listing(streams, listing.unfinished(), listing.absent(), listing.bad());
    }

    /**
     * The streams on disk.
     *
     * @param streams one for each name: the newest generation, not deleted; in the order of the names
     * @param unfinished tombstones and superseded generations, whose live log, archive and record are still to be removed
     * @param absent streams that aren't on disk though the live log knows them, in no order
     * @param bad folders with a record that can't be understood, and the reason; they are left alone
     */
    public record Listing(
            List<StreamRecord> streams, List<StreamRecord> unfinished, List<StreamRecord> absent, List<BadRecord> bad) {
        public Listing {
            streams = new ArrayList<>(streams);
            unfinished = List.copyOf(unfinished);
            absent = List.copyOf(absent);
            bad = List.copyOf(bad);
        }

        /** Drops the records of {@link #streams} once a shard runs. They would take more heap than its idle streams do. */
        public void forgetStreams() {
            streams.clear();
        }

        /** True if a folder of that name has a record that can't be understood. */
        public boolean isUnreadable(StreamName name) {
            return bad.stream().anyMatch(one -> one.diskName().equals(name.diskName()));
        }

        /**
         * Returns this listing with the streams that only Redis knows, marked as absent: perhaps a disk isn't mounted
         * yet. Until their folders are back, their names stay taken and their live logs are left alone. They replace
         * older streams of the same names.
         *
         * @param registry descriptions by {@link dev.tidemark.catalog.RecordText#description}, by the names of streams
         */
        public Listing comparedWith(Map<String, String> registry) {
            Map<StreamName, StreamRecord> here = new TreeMap<>();
            streams.forEach(record -> here.put(record.id().name(), record));
            Set<StreamId> removed = unfinished.stream().map(StreamRecord::id).collect(Collectors.toSet());
            List<StreamRecord> missing = new ArrayList<>();
            registry.forEach((name, description) -> {
                StreamRecord registered = RecordText.described(name, description);
                if (registered == null || removed.contains(registered.id())) {
                    return;
                }
                StreamRecord record = here.get(registered.id().name());
                // Redis knows a stream that the disk lacks: there is no folder of that name, or only one of an older
                // stream.
                if (record == null || record.createdMs() < registered.createdMs()) {
                    here.remove(registered.id().name());
                    missing.add(registered);
                }
            });
            return new Listing(new ArrayList<>(here.values()), unfinished, missing, bad);
        }

        /**
         * Returns this listing with the streams of its bad folders marked as absent, unless it has their names. Such a
         * stream would otherwise look deleted to readers, writers and backups.
         *
         * @param isReplaced true if a stream in the shared queue has the name, and another generation
         */
        public Listing withUnreadable(Predicate<StreamId> isReplaced) {
            if (bad.isEmpty()) {
                return this;
            }
            Set<StreamName> taken = Stream.concat(streams.stream(), absent.stream())
                    .map(record -> record.id().name())
                    .collect(Collectors.toCollection(HashSet::new));
            List<StreamRecord> all = new ArrayList<>(absent);
            for (BadRecord one : bad) {
                StreamName name = one.name();
                StreamId id = name == null ? null : one.idAs(name);
                if (id != null && !id.name().isShared() && !isReplaced.test(id) && taken.add(id.name())) {
                    all.add(new StreamRecord(id, Map.of(), 0, false));
                }
            }
            return new Listing(streams, unfinished, all, bad);
        }

        /** The bad folders whose names are cut, and that belong to no listed stream's name. */
        public List<BadRecord> unnamed() {
            List<BadRecord> cut = bad.stream()
                    .filter(one -> one.name() == null && one.diskName().contains("~") && one.generation() != null)
                    .collect(Collectors.toCollection(ArrayList::new));
            if (!cut.isEmpty()) {
                Set<String> taken = Stream.concat(streams.stream(), absent.stream())
                        .map(record -> record.id().name().diskName())
                        .collect(Collectors.toSet());
                cut.removeIf(one -> taken.contains(one.diskName()));
            }
            return cut;
        }

        /** The fault of a stream's record; null if that is intact, or if the whole folder is missing. */
        public @Nullable BadRecord badRecordOf(StreamId stream) {
            return bad.stream()
                    .filter(one -> stream.equals(one.idAs(stream.name())))
                    .findAny()
                    .orElse(null);
        }
    }

    /**
     * A folder whose record can't be read.
     *
     * @param name null if neither the folder's name nor the damaged record shows the stream's name
     */
    public record BadRecord(
            Path folder, String reason, @Nullable StreamName name) {
        /** Blocking I/O. */
        static BadRecord of(Path folder, String reason) {
            String diskName = diskNameOf(folder);
            StreamName name = StreamName.ofDiskName(diskName);
            if (name == null) {
                // A long name is cut on disk, but its hash there verifies the name in the record.
                StreamName inRecord = nameInRecord(folder);
                name = inRecord != null && inRecord.diskName().equals(diskName) ? inRecord : null;
            }
            return new BadRecord(folder, reason, name);
        }

        private static @Nullable StreamName nameInRecord(Path folder) {
            try {
                return RecordText.nameIn(new String(Files.readAllBytes(folder.resolve(FILE)), StandardCharsets.UTF_8));
            } catch (IOException unreadable) {
                return null;
            }
        }

        private static String diskNameOf(Path folder) {
            return String.valueOf(Disk.directoryOf(folder).getFileName());
        }

        /** The {@link StreamName#diskName} of the folder's stream. */
        public String diskName() {
            return diskNameOf(folder);
        }

        /** The folder's path from the data directory on. */
        public String shownFolder() {
            return "archive/" + diskName() + "/" + folder.getFileName();
        }

        /** The file, its fault and the remedy, for people. */
        String explanation() {
            if (reason.startsWith(PLACEHOLDER)) {
                return reason + ". Repair that record and start again, or delete the stream to give it up";
            }
            String file = shownFolder() + "/" + FILE;
            return (reason.equals(MISSING)
                            ? file + " is missing"
                            : reason.startsWith(FILE) ? shownFolder() + "/" + reason : file + ": " + reason)
                    + ". Correct the file, or put its newest copy back, and restart the server:"
                    + " docs/on-call.md#put-back-a-streams-record";
        }

        @Nullable
        Generation generation() {
            return Generation.parseOrNull(String.valueOf(folder.getFileName()));
        }

        /** The id of the folder's stream, if that has this name; otherwise null. */
        public @Nullable StreamId idAs(StreamName wanted) {
            Generation generation = generation();
            return generation != null && wanted.diskName().equals(diskName()) ? new StreamId(wanted, generation) : null;
        }
    }

    /**
     * Lists all records. Removes empty folders, also those of names, that an interrupted creation or removal left behind, and finishes
     * interrupted renamings.
     *
     * @throws ArchiveException if the directory itself can't be read
     */
    public Listing list() {
        Listing listing = list(true);
        boolean finished = false;
        for (BadRecord bad : listing.bad()) {
            if (Renaming.isMarkedIn(bad.folder())) {
                try {
                    Renaming.finish(root, bad.folder());
                    finished = true;
                } catch (IOException e) {
                    LOG.error("the renaming of the stream in {} can't be finished", bad.folder(), e);
                }
            }
        }
        Listing last = finished ? list(true) : listing;
        last.bad().forEach(bad -> badFolders.add(bad.folder()));
        return last;
    }

    /** Lists all records like {@link #list}, but writes and removes nothing. */
    public Listing listReadOnly() {
        return list(false);
    }

    private Listing list(boolean tidy) {
        Collection<StreamRecord> records = new ConcurrentLinkedQueue<>();
        Collection<BadRecord> bad = new ConcurrentLinkedQueue<>();
        List<Path> names = entries(root);
        if (names.size() <= READERS) {
            names.forEach(name -> readGenerations(name, tidy, records, bad));
        } else {
            // Read many small files at a time, because nearly all of the time is spent waiting for the disk.
            ForkJoinPool readers = new ForkJoinPool(READERS);
            try {
                readers.invoke(ForkJoinTask.adapt(
                        () -> names.parallelStream().forEach(name -> readGenerations(name, tidy, records, bad))));
            } finally {
                readers.shutdown();
            }
        }
        List<StreamRecord> byAge = new ArrayList<>(records);
        byAge.sort(Comparator.comparingLong(StreamRecord::createdMs)
                .thenComparingLong(record -> record.id().generation().number()));
        Map<StreamName, StreamRecord> newest = new TreeMap<>();
        List<StreamRecord> unfinished = new ArrayList<>();
        for (StreamRecord record : byAge) {
            // `over` is a record whose stream must still be removed: a tombstone, or the older generation that this
            // record displaces in the map.
            StreamRecord over =
                    record.deleted() ? record : newest.put(record.id().name(), record);
            if (over != null) {
                unfinished.add(over);
            }
        }
        return new Listing(new ArrayList<>(newest.values()), unfinished, List.of(), new ArrayList<>(bad));
    }

    /** Reads the records of all generations of a name. */
    private static void readGenerations(
            Path nameFolder, boolean tidy, Collection<StreamRecord> records, Collection<BadRecord> bad) {
        boolean isEmpty = true;
        for (Path folder : entries(nameFolder)) {
            if (!Files.isDirectory(folder)) {
                continue;
            }
            try {
                StreamRecord record = Renaming.isMarkedIn(folder) ? null : read(folder);
                if (record != null) {
                    records.add(record);
                } else if (isLeftOver(folder, tidy)) {
                    continue;
                } else {
                    String reason = Renaming.isMarkedIn(folder)
                            ? "the stream is being renamed, which the next start finishes"
                            : MISSING;
                    bad.add(BadRecord.of(folder, reason));
                }
            } catch (IOException e) {
                bad.add(BadRecord.of(folder, String.valueOf(e.getMessage())));
            }
            isEmpty = false;
        }
        if (tidy && isEmpty && Files.isDirectory(nameFolder)) {
            try {
                deleteIfEmpty(nameFolder);
            } catch (IOException e) {
                LOG.debug("{} is empty and can't be removed", nameFolder, e);
            }
        }
    }

    /**
     * True if a folder is empty, or holds only the temporary file of an interrupted creation.
     *
     * @param remove true to remove such a folder
     */
    private static boolean isLeftOver(Path folder, boolean remove) throws IOException {
        for (Path entry : Disk.entries(folder)) {
            if (!entry.endsWith(FILE + ".tmp")) {
                return false;
            }
        }
        if (remove) {
            Files.deleteIfExists(folder.resolve(FILE + ".tmp"));
            Files.delete(folder);
        }
        return true;
    }

    private static List<Path> entries(Path directory) {
        try {
            return Disk.entries(directory);
        } catch (IOException e) {
            throw Disk.failed("the streams in " + directory + " can't be listed", e);
        }
    }

    private static void deleteIfEmpty(Path folder) throws IOException {
        try {
            Files.deleteIfExists(folder);
        } catch (DirectoryNotEmptyException e) {
            // The folder has another generation.
        }
    }

    /** The record in a folder, or null if there is none. */
    public static @Nullable StreamRecord read(Path folder) throws IOException {
        String text;
        try {
            text = Files.readString(folder.resolve(FILE));
        } catch (NoSuchFileException e) {
            return null;
        } catch (CharacterCodingException e) {
            throw new IOException(FILE + " can't be understood: it isn't UTF-8 text", e);
        } catch (AccessDeniedException e) {
            throw new IOException(FILE + " can't be read: permission denied", e);
        }
        if (text.startsWith(PLACEHOLDER)) {
            throw new IOException(text.strip());
        }
        StreamRecord record;
        try {
            record = RecordText.parse(text);
        } catch (IOException e) {
            throw new IOException(FILE + " can't be understood: " + e.getMessage(), e);
        }
        String name = record.id().name().diskName();
        if (!folder.endsWith(Path.of(name, record.id().generation().toString()))) {
            throw new IOException(FILE + " is of " + record.id() + ", which isn't what the folder is called");
        }
        return record;
    }

    /**
     * Gives a stream a folder with an unreadable record, so that its name stays taken.
     *
     * @param why the place and the fault of the real record, such as {@code Redis, the record is damaged}
     */
    public static void reserve(Path folder, String why) throws IOException {
        Disk.createDirectories(folder);
        Disk.replace(folder.resolve(FILE), PLACEHOLDER + why + "\n", true);
    }

    /** Refuses a new stream if folders would take the room that deletions need. */
    public void throwIfFull() {
        if (Files.isDirectory(root) && disk.usableBytes(root) < DiskReserve.FOLDER_BYTES) {
            throw DiskReserve.refusal(DiskReserve.FOLDER_BYTES, root.toString());
        }
    }

    /**
     * Makes a stream's folder and record.
     *
     * @throws ArchiveException if that fails; nothing or an empty folder is left
     */
    public void create(StreamRecord record) {
        write(record);
    }

    /**
     * Replaces the record of a stream that is there, for example with other settings.
     *
     * @throws ArchiveException if that fails, or if the folder has no record: another disk may lie there, and must not get one
     */
    public void update(StreamRecord record) {
        throwUnlessRecorded(record, Archive.folderOf(root, record.id()));
        write(record);
    }

    /**
     * Writes the tombstone. From then on the stream is gone, and a start finishes its removal. No error if the folder was removed by hand,
     * or has lacked its record since {@link #list}.
     *
     * @throws ArchiveException as {@link #update}
     */
    public StreamRecord bury(StreamRecord record) {
        Path folder = Archive.folderOf(root, record.id());
        if (Files.exists(folder) && !badFolders.contains(folder)) {
            throwUnlessRecorded(record, folder);
        }
        StreamRecord tombstone = record.tombstone();
        write(tombstone);
        return tombstone;
    }

    /**
     * Renames a stream with its history, and creates a new stream under the old name. The stream's archive must be
     * closed. If the process is killed meanwhile, either nothing has changed or the next {@link #list} finishes the
     * renaming.
     *
     * @param history the record that the old stream gets; its generation stays, and no stream may have the name
     * @param next the record of the new stream, which has the old name
     * @throws ArchiveException if that fails; the next start may finish it
     */
    public void rename(StreamRecord history, StreamRecord next) {
        if (Files.exists(Disk.directoryOf(Archive.folderOf(root, history.id())))) {
            throw new ArchiveException(
                    ArchiveException.Kind.IO,
                    "there is a stream " + history.id().name() + " already");
        }
        try {
            for (Renaming.Step step : new Renaming(root, history, next).steps()) {
                step.run();
            }
        } catch (IOException e) {
            throw Disk.failed("stream " + next.id().name() + " can't become " + history.id(), e);
        }
    }

    private static void throwUnlessRecorded(StreamRecord record, Path folder) {
        if (!Files.exists(folder.resolve(FILE))) {
            throw new ArchiveException(
                    ArchiveException.Kind.IO,
                    folder + " has no " + FILE + " of stream " + record.id() + ": perhaps its disk isn't mounted");
        }
    }

    private void write(StreamRecord record) {
        Path folder = Archive.folderOf(root, record.id());
        if (directory.isKnown()) {
            directory.check();
        }
        try {
            RecordCopies second = copies != null && needsCopy(record, folder) ? copies : null;
            Disk.createDirectories(folder);
            Disk.replace(folder.resolve(FILE), RecordText.file(record), true);
            if (second != null) {
                second.keep(record);
            }
        } catch (IOException e) {
            throw Disk.failed("the record of " + record.id() + " can't be written", e);
        }
    }

    /** True if a record has erasures, or other settings than the one that it replaces. */
    private static boolean needsCopy(StreamRecord record, Path folder) {
        try {
            StreamRecord before = record.revision() == 0 ? record : read(folder);
            return record.erasure().needsRecord()
                    || (before != null && !before.settings().equals(record.settings()));
        } catch (IOException unreadable) {
            return true;
        }
    }

    /** Removes the folders of a name that have an older stream. Tombstones and unreadable records stay. */
    public void removeOlder(StreamRecord newer) {
        for (Path folder : entries(Disk.directoryOf(Archive.folderOf(root, newer.id())))) {
            StreamRecord other;
            try {
                other = folder.endsWith(newer.id().generation().toString()) ? null : read(folder);
            } catch (IOException unreadable) {
                continue;
            }
            if (other != null
                    && !other.deleted()
                    && !other.id().generation().isAdopted()
                    && other.createdMs() <= newer.createdMs()) {
                LOG.warn("{} is deleted together with the newer stream of its name", other.id());
                remove(other.id());
            }
        }
    }

    /** Removes the rest of a deleted stream, after {@link Archive#delete}. No error if nothing is there. */
    public void remove(StreamId id) {
        Path folder = Archive.folderOf(root, id);
        try {
            if (copies != null) {
                copies.remove(id);
            }
            Disk.deleteTree(folder);
            Path nameFolder = Disk.directoryOf(folder);
            deleteIfEmpty(nameFolder);
            Disk.REAL.forceDirectory(Files.isDirectory(nameFolder) ? nameFolder : Disk.directoryOf(nameFolder));
        } catch (NoSuchFileException e) {
            // The archive's own directory is gone.
        } catch (IOException e) {
            throw Disk.failed("the record of " + id + " can't be removed", e);
        }
    }
}
