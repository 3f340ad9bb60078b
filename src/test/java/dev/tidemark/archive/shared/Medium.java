package dev.tidemark.archive.shared;

import dev.tidemark.archive.Archive;
import dev.tidemark.archive.ArchiveAppender;
import dev.tidemark.archive.MemoryArchive;
import dev.tidemark.archive.OpenArchives;
import dev.tidemark.archive.Sample;
import dev.tidemark.archive.StreamRecords;
import dev.tidemark.archive.data.DataDirectory;
import dev.tidemark.archive.data.Disk;
import dev.tidemark.archive.store.SmallArchive;
import dev.tidemark.archive.store.Splice;
import dev.tidemark.archive.store.StreamArchive;
import dev.tidemark.catalog.StreamRecord;
import dev.tidemark.event.Limits;
import dev.tidemark.event.chunk.Chunk;
import dev.tidemark.event.id.Generation;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.event.settings.StreamSettings;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/** The archives and folders under a {@link QueueScene}, which outlast its restarts. */
interface Medium {
    Generation QUEUE = new Generation(1);

    ArchiveAppender entries();

    ArchiveAppender index();

    Folders folders();

    StreamRecords.Listing list();

    /** Ends the process. The next call belongs to a new one. */
    default void stop() {}

    /** Fast enough for thousands of cases. Its folders take events, but no records of losses. */
    final class InMemory implements Medium, Folders {
        private final MemoryArchive entries = new MemoryArchive(QUEUE, StreamSettings.Roll.HOURLY);
        private final MemoryArchive index = new MemoryArchive(QUEUE, StreamSettings.Roll.HOURLY);
        private final Map<StreamId, StreamRecord> records = new ConcurrentHashMap<>();
        private final Map<StreamId, MemoryArchive> folders = new ConcurrentHashMap<>();

        @Override
        public MemoryArchive entries() {
            return entries;
        }

        @Override
        public MemoryArchive index() {
            return index;
        }

        @Override
        public Folders folders() {
            return this;
        }

        @Override
        public StreamRecords.Listing list() {
            return new StreamRecords.Listing(List.copyOf(records.values()), List.of(), List.of(), List.of());
        }

        @Override
        public ArchiveAppender write(StreamRecord record, String note, byte[] excerpts) {
            remove(record.id());
            put(record);
            extend(record, excerpts);
            return of(record);
        }

        @Override
        public void extend(StreamRecord record, byte[] excerpts) {
            if (excerpts.length > 0) {
                Generation generation = record.id().generation();
                Chunk events = SmallArchive.of(generation, excerpts)
                        .forward(
                                Splice.before(generation, excerpts).last,
                                Position.MAX,
                                Integer.MAX_VALUE,
                                Integer.MAX_VALUE,
                                null)
                        .events();
                ArchiveAppender folder = of(record);
                folder.append(List.of(events.slice()));
                folder.force();
                folder.publish(events.last());
            }
        }

        @Override
        public void remove(StreamId stream) {
            folders.remove(stream);
            records.remove(stream);
        }

        @Override
        public ArchiveAppender of(StreamRecord record) {
            return folders.computeIfAbsent(record.id(), id -> new MemoryArchive(id.generation()));
        }

        @Override
        public ArchiveAppender find(StreamId stream) {
            return folders.get(stream);
        }

        @Override
        public StreamRecord record(StreamId stream) {
            return records.get(stream);
        }

        @Override
        public void put(StreamRecord record) {
            records.put(record.id(), record);
        }
    }

    /** Real files. A force is a point of the race, and nothing else. */
    final class InFiles extends Disk implements Medium, AutoCloseable {
        private final Race race;
        private final DataDirectory data;
        private final StreamRecords records;
        private Archive archives;
        volatile long usableBytes = 1L << 40;

        InFiles(Path path, Race race) throws IOException {
            this.race = race;
            data = DataDirectory.open(path);
            records = new StreamRecords(data.archive(), this);
            records.create(own(StreamName.SHARED_QUEUE));
            records.create(own(StreamName.SHARED_INDEX));
            start();
        }

        private static StreamRecord own(StreamName name) {
            return new StreamRecord(new StreamId(name, QUEUE), SharedFiles.SETTINGS, Sample.DAY, false);
        }

        private void start() {
            archives = new Archive(data.archive(), Limits.DEFAULT, OpenArchives.ofProcess(), this, () -> Sample.DAY);
        }

        @Override
        public void force(Path file) {
            race.pass("disk.force");
        }

        @Override
        public void forceDirectory(Path directory) {
            race.pass("disk.forceDirectory");
        }

        @Override
        public long usableBytes(Path directory) {
            return usableBytes;
        }

        @Override
        public StreamArchive entries() {
            return archives.stream(own(StreamName.SHARED_QUEUE));
        }

        @Override
        public StreamArchive index() {
            return archives.stream(own(StreamName.SHARED_INDEX));
        }

        @Override
        public Folders folders() {
            return new SharedFiles(data, records, archives);
        }

        @Override
        public StreamRecords.Listing list() {
            return records.listReadOnly();
        }

        @Override
        public void stop() {
            archives.end();
            start();
        }

        @Override
        public void close() {
            archives.end();
            data.close();
        }
    }
}
