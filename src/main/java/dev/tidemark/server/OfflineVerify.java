package dev.tidemark.server;

import dev.tidemark.archive.Archive;
import dev.tidemark.archive.ArchiveCount;
import dev.tidemark.archive.ArchiveException;
import dev.tidemark.archive.StreamRecords;
import dev.tidemark.archive.check.ArchiveCheck;
import dev.tidemark.archive.data.DataDirectory;
import dev.tidemark.archive.data.Disk;
import dev.tidemark.archive.data.VanishedStreams;
import dev.tidemark.archive.store.Pruning;
import dev.tidemark.catalog.StreamRecord;
import dev.tidemark.event.CheckProgress;
import dev.tidemark.event.Finding;
import dev.tidemark.event.id.Generation;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.server.config.ConfigurationException;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The check of a data directory that no server uses. Locks servers out while reading, and writes nothing there. All
 * calls block; one thread.
 */
public final class OfflineVerify implements AutoCloseable {
    private final DataDirectory.Reading data;
    private final StreamRecords.Listing listing;

    private final StoppedQueue queue;

    private OfflineVerify(DataDirectory.Reading data, StreamRecords.Listing listing) throws IOException {
        this.data = data;
        this.listing = listing;
        queue = ownRecords().isEmpty() ? StoppedQueue.NONE : StoppedQueue.read(data.archive(), ownRecords());
    }

    private List<StreamRecord> ownRecords() {
        return listing.streams().stream()
                .filter(record -> record.id().name().isShared())
                .toList();
    }

    /**
     * Opens a data directory, or a copy of one.
     *
     * @throws ConfigurationException if there is none, or a server uses it
     */
    public static OfflineVerify open(Path directory) {
        DataDirectory.Reading data;
        try {
            data = DataDirectory.openToRead(directory);
        } catch (DataDirectory.Refused e) {
            throw new ConfigurationException(
                    e.locked()
                            ? e.getMessage() + "; let that server check it: tidemark verify --url URL"
                            : String.valueOf(e.getMessage()));
        }
        try {
            return new OfflineVerify(data, new StreamRecords(data.archive()).listReadOnly());
        } catch (ArchiveException e) {
            data.close();
            throw new ConfigurationException(String.valueOf(e.getMessage()));
        } catch (IOException e) {
            data.close();
            throw new ConfigurationException("the index of the shared queue can't be copied to java.io.tmpdir: " + e);
        }
    }

    /**
     * True if the shared queue has the record of a stream, and so maybe its newest events.
     *
     * @param withJournal true if the record of the stream's journal is enough
     */
    public boolean isInQueue(String stream, boolean withJournal) {
        return queue.streams().stream()
                .filter(id -> id.name().owner().value().equals(stream))
                .anyMatch(id -> (withJournal || !id.name().isJournal()) && !isDeleted(id));
    }

    private boolean isDeleted(StreamId stream) {
        return queue.deleted().contains(stream)
                || listing.unfinished().stream().anyMatch(record -> record.id().equals(stream));
    }

    /** Findings for the folders that the shared queue counts on, and that aren't there. */
    public List<Finding> missingFolders(Predicate<StreamName> isWanted) {
        Set<StreamId> there = listing.streams().stream().map(StreamRecord::id).collect(Collectors.toSet());
        return queue.bases().entrySet().stream()
                .filter(base -> isWanted.test(base.getKey().name()) && !there.contains(base.getKey()))
                .filter(base -> base.getValue().watermark().isAfter(Position.ZERO) && !isDeleted(base.getKey()))
                .map(base -> belowBase(base.getKey(), base.getValue().watermark(), "is missing"))
                .toList();
    }

    /** Findings for the streams with acknowledged events of which the archive has no trace, not even the name. */
    public List<Finding> vanishedStreams() {
        try {
            List<Generation> present = new ArrayList<>();
            Stream.concat(queue.streams().stream(), queue.deleted().stream())
                    .forEach(stream -> present.add(stream.generation()));
            Stream.concat(listing.streams().stream(), listing.unfinished().stream())
                    .forEach(record -> present.add(record.id().generation()));
            listing.bad().stream()
                    .flatMap(bad -> Stream.ofNullable(
                            Generation.parseOrNull(String.valueOf(bad.folder().getFileName()))))
                    .forEach(present::add);
            return VanishedStreams.in(Disk.directoryOf(data.archive()), present).entrySet().stream()
                    .map(stream -> new Finding(
                            Finding.Kind.MISSING,
                            "",
                            Finding.NONE,
                            stream.getValue(),
                            "the folder archive/*/" + stream.getKey() + " is missing, whose stream had events up to "
                                    + stream.getKey().idText(stream.getValue()) + "; a start names the stream"))
                    .toList();
        } catch (IOException | ArchiveException e) {
            return List.of(new Finding(
                    Finding.Kind.UNREADABLE, "", Finding.NONE, Position.ZERO, String.valueOf(e.getMessage())));
        }
    }

    private static Finding belowBase(StreamId stream, Position base, String state) {
        return new Finding(
                Finding.Kind.MISSING,
                "",
                Finding.NONE,
                base,
                "the folder of " + stream.name() + " " + state + ", and the shared queue has only the events after "
                        + stream.generation().idText(base));
    }

    /** Names of the streams, in their order, each followed by that of its journal. */
    public List<StreamName> streams() {
        return listing.streams().stream()
                .filter(record -> !queue.deleted().contains(record.id()))
                .map(record -> record.id().name())
                .sorted(StreamName.BY_OWNER)
                .toList();
    }

    /** Folders of streams that can't be understood. Nothing in them is served. */
    public List<Finding> badFolders() {
        return listing.bad().stream()
                .map(bad -> new Finding(
                        Finding.Kind.UNREADABLE, bad.folder().toString(), Finding.NONE, Position.ZERO, bad.reason()))
                .toList();
    }

    /**
     * Checks one of {@link #streams} in bounded steps, and reports the progress of each. The last report has the
     * totals.
     */
    public void check(StreamName stream, BiConsumer<Generation, CheckProgress> reported) {
        StreamRecord record = listing.streams().stream()
                .filter(known -> known.id().name().equals(stream))
                .findFirst()
                .orElseThrow(() -> new IllegalArgumentException("no stream " + stream));
        try (ArchiveCheck check = ArchiveCheck.of(data.archive(), record)) {
            CheckProgress progress;
            do {
                progress = check.next();
                reported.accept(
                        record.id().generation(), progress.end() ? comparedWithBase(record.id(), progress) : progress);
            } while (!progress.end());
        }
    }

    private CheckProgress comparedWithBase(StreamId stream, CheckProgress end) {
        ArchiveCount base = queue.bases().get(stream);
        if (base == null) {
            return end;
        }
        Position last = Position.max(end.last(), Pruning.readMarker(Archive.folderOf(data.archive(), stream)).last);
        List<Finding> findings = new ArrayList<>(end.findings());
        if (last.isBefore(base.watermark())) {
            findings.add(belowBase(stream, base.watermark(), "ends too early"));
        }
        return new CheckProgress(
                findings, true, end.files(), end.bytes(), end.bytesTotal(), end.events(), end.first(), end.last());
    }

    @Override
    public void close() {
        data.close();
    }
}
