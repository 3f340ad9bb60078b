package dev.tidemark.archive.store;

import dev.tidemark.archive.queue.ExcerptReader;
import dev.tidemark.archive.queue.FileChannelReader;
import dev.tidemark.archive.queue.SearchMarks;
import dev.tidemark.event.id.Position;

/**
 * A {@link ReaderLease} for a short read near the end of an archive, without opening the queue library; see {@link
 * FileChannelReader}.
 */
final class FileChannelLease extends ReaderLease {
    private final FileChannelReader reader;

    FileChannelLease(FileChannelReader reader, int[] cycles, ArchiveView view, boolean adopted) {
        super(cycles, view, adopted);
        this.reader = reader;
    }

    @Override
    public ExcerptReader reader() {
        return reader;
    }

    @Override
    SearchMarks marks() {
        return SearchMarks.NONE;
    }

    @Override
    int fileAt(Position position) {
        int file = files() - 1;
        while (file > 0 && lastBefore(file).isAfter(position)) {
            file--;
        }
        return file;
    }

    @Override
    long count(int file) {
        return reader.count(cycle(file));
    }

    @Override
    Position lastBefore(int file) {
        // Load the file's first waypoint, whose key is the event before the file.
        var unused = reader.read(cycle(file), 0);
        return reader.excerpt().key();
    }

    @Override
    void damaged(int file, String what) {
        throw new FileChannelReader.Unclear();
    }

    @Override
    public void close() {
        reader.close();
    }
}
