package dev.tidemark.archive.shared;

import dev.tidemark.archive.Archive;
import dev.tidemark.archive.ArchiveAppender;
import dev.tidemark.archive.ArchiveReader;
import dev.tidemark.archive.Sample;
import dev.tidemark.archive.StreamCheck;
import dev.tidemark.archive.StreamRecords;
import dev.tidemark.archive.data.DataDirectory;
import dev.tidemark.archive.data.Disk;
import dev.tidemark.archive.format.RollFiles;
import dev.tidemark.catalog.StreamRecord;
import dev.tidemark.event.CheckProgress;
import dev.tidemark.event.Finding;
import dev.tidemark.event.Limits;
import dev.tidemark.event.id.Generation;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.event.settings.Setting;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/** A data directory with a shared queue and one stream. The test decides when the tier has the stream's folder. */
final class QueueOnDisk implements QueueHost, AutoCloseable {
    static final StreamRecord RECORD = new StreamRecord(
            new StreamId(new StreamName("device"), Sample.GENERATION),
            Map.of(Setting.STRIPES, 1L, Setting.ROLL, "daily"),
            Sample.DAY,
            false);
    static final StreamId ID = RECORD.id();

    private final DataDirectory data;
    private final long youngBytes;
    private Archive archives;
    SharedQueue queue;
    ArchiveAppender archive;
    /** The tier has the folder up to here. */
    Position copied = Position.MAX;

    long nowMs = Sample.DAY;

    QueueOnDisk(Path path, long youngBytes) throws IOException {
        this.youngBytes = youngBytes;
        data = DataDirectory.open(path);
        open();
    }

    private void open() throws IOException {
        archives = new Archive(data.archive(), Limits.DEFAULT, () -> nowMs);
        StreamRecords records = new StreamRecords(data.archive());
        SharedFiles files = new SharedFiles(data, records, archives);
        StreamRecords.Listing found = records.listReadOnly();
        QueueOptions options = new QueueOptions(youngBytes, 60_000, 1 << 20);
        SharedFiles.Opened opened = files.open(found.streams(), new Generation(1), options, Runnable::run);
        queue = opened.queue();
        queue.host(this);
        if (found.streams().isEmpty()) {
            queue.changes().create(RECORD).join();
        }
        boolean isDirect = !new FolderReconciler(queue).of(found).streams().isEmpty();
        archive = isDirect ? queue.archive(ID, archives.stream(RECORD)) : Objects.requireNonNull(queue.archive(ID));
        archive.open();
    }

    /** Closes the files, lets somebody change them, and starts again. */
    void reopen(Outage outage) throws IOException {
        archives.end();
        outage.run();
        open();
    }

    interface Outage {
        void run() throws IOException;
    }

    @Override
    public boolean isPlain(StreamId stream) {
        return true;
    }

    @Override
    public boolean isCopied(StreamId folder, Position through) {
        return !through.isAfter(copied);
    }

    /** Extends the index, and drops the row of a direct stream. */
    void tend() {
        while (queue.upkeep().tend(stream -> copied, Position.MAX, Long.MAX_VALUE)) {
            queue.upkeep().completeIndex();
        }
    }

    void join() {
        queue.upkeep().compactSoon();
        tend();
        tend();
    }

    /** Does the moves and raises that are due. */
    void move() {
        queue.moves().checkTier();
        for (StreamId due = queue.moves().takeDue();
                due != null;
                due = queue.moves().takeDue()) {
            queue.moves().tend(due);
        }
    }

    Summary summary() {
        return Objects.requireNonNull(queue.row(ID)).summary();
    }

    Path folder() {
        return Archive.folderOf(data.archive(), ID);
    }

    /** The newest file with entries. */
    Path entriesFile() throws IOException {
        Path folder = Archive.folderOf(data.archive(), new StreamId(StreamName.SHARED_QUEUE, new Generation(1)));
        return rollFiles(folder).get(rollFiles(folder).size() - 1);
    }

    static List<Path> rollFiles(Path folder) throws IOException {
        return Disk.entries(folder).stream()
                .filter(file -> file.toString().endsWith(RollFiles.SUFFIX))
                .sorted()
                .toList();
    }

    static List<Finding> findings(ArchiveReader archive) {
        List<Finding> found = new ArrayList<>();
        try (StreamCheck check = archive.check()) {
            CheckProgress progress;
            do {
                progress = check.next();
                found.addAll(progress.findings());
            } while (!progress.end());
        }
        return found.stream().filter(Finding::isDamage).toList();
    }

    @Override
    public void close() {
        archives.end();
        data.close();
    }
}
