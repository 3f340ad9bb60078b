package dev.tidemark.archive;

import dev.tidemark.archive.shared.Folders;
import dev.tidemark.archive.shared.QueueOptions;
import dev.tidemark.archive.shared.SharedQueue;
import dev.tidemark.catalog.StreamRecord;
import dev.tidemark.event.id.Generation;
import dev.tidemark.event.id.StreamId;
import java.util.LinkedHashMap;
import java.util.Map;

/** The folders of a shared queue whose streams are written at most once. */
public abstract class MemoryFolders implements Folders {
    public final Map<StreamId, StreamRecord> records = new LinkedHashMap<>();
    public final Map<StreamId, MemoryArchive> folders = new LinkedHashMap<>();

    /** A queue in memory that takes streams, and fails a test in which one moves. */
    public static SharedQueue queueWithoutMoves(Generation generation, MemoryArchive entries, MemoryArchive index) {
        Folders none = new MemoryFolders() {
            @Override
            public ArchiveAppender write(StreamRecord record, String note, byte[] excerpts) {
                throw new AssertionError("the stream moves");
            }
        };
        SharedQueue queue = SharedQueue.over(
                generation,
                entries,
                index,
                none,
                new QueueOptions(Long.MAX_VALUE, 60_000, 1 << 20),
                Runnable::run,
                () -> Sample.DAY);
        queue.load(0);
        return queue;
    }

    @Override
    public void extend(StreamRecord record, byte[] excerpts) {
        throw new AssertionError("the stream moves again");
    }

    @Override
    public ArchiveAppender of(StreamRecord record) {
        return folders.get(record.id());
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
    public void remove(StreamId stream) {
        records.remove(stream);
        folders.remove(stream);
    }

    @Override
    public void put(StreamRecord record) {
        records.put(record.id(), record);
    }
}
