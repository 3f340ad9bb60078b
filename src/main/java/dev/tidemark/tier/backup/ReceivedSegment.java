package dev.tidemark.tier.backup;

import dev.tidemark.archive.ArchiveException;
import dev.tidemark.archive.ArchivePage;
import dev.tidemark.archive.CopiedGaps;
import dev.tidemark.archive.CopiedPages;
import dev.tidemark.archive.data.Disk;
import dev.tidemark.event.chunk.Chunk;
import dev.tidemark.event.id.Gap;
import dev.tidemark.event.id.Generation;
import dev.tidemark.event.id.Position;
import dev.tidemark.tier.DirectoryStore;
import dev.tidemark.tier.ObjectReader;
import dev.tidemark.tier.ObjectStore;
import dev.tidemark.tier.StreamObjects;
import dev.tidemark.tier.segment.Segment;
import dev.tidemark.tier.segment.SegmentBlocks;
import dev.tidemark.tier.segment.SegmentCache;
import dev.tidemark.tier.segment.SegmentChain;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Deque;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** A segment that a server has sent, after every byte of it was checked. A large one lies in a temporary file. Calls block; one thread. */
final class ReceivedSegment implements AutoCloseable {
    private static final int PAGE_EVENTS = 10_000;
    private static final int PAGE_BYTES = 4 << 20;
    private static final long CACHE_BYTES = 4 << 20;

    private static final int IN_MEMORY_BYTES_MAX = 64 << 10;

    /** The first bytes, which are all of a small segment. */
    private byte[] beginning = {};

    /** Null while the segment is only in memory. */
    @Nullable
    Path file;

    final CopiedGaps gaps = new CopiedGaps();

    /** The size; 0 if the server had nothing more. */
    long bytes;

    /** The last event. */
    Position through = Position.ZERO;

    /** The position before the first event; null if the first block doesn't name it. */
    @Nullable
    Position start;

    /** @throws IOException if the segment is damaged or was cut short */
    void receive(InputStream response) throws IOException {
        beginning = response.readNBytes(IN_MEMORY_BYTES_MAX);
        bytes = beginning.length;
        if (bytes == IN_MEMORY_BYTES_MAX) {
            try (OutputStream rest = Files.newOutputStream(file(), StandardOpenOption.APPEND)) {
                bytes += response.transferTo(rest);
            }
        }
        if (bytes > 0) {
            Segment segment = Segment.open(store(), object());
            segment.each(0, gaps::take);
            CopiedPages.Start first = CopiedPages.start(segment.block(0));
            start = first == null ? null : first.after();
            through = segment.through();
        }
    }

    void storeIn(ObjectStore backup, String name) throws IOException {
        if (file == null) {
            backup.put(name, beginning);
        } else {
            backup.put(name, file);
        }
    }

    private Path file() throws IOException {
        Path created = Files.createTempFile("tidemark", ".seg");
        file = created;
        return Files.write(created, beginning);
    }

    private ObjectReader store() {
        return file == null
                ? (name, from, length) -> inMemory(from, length)
                : new DirectoryStore(Disk.directoryOf(file));
    }

    private ObjectStore.Stored object() {
        return new ObjectStore.Stored(file == null ? "" : String.valueOf(file.getFileName()), bytes);
    }

    private byte[] inMemory(long from, int length) throws EOFException {
        if (from < 0 || from + length > beginning.length) {
            throw new EOFException("the segment ends before byte " + (from + length));
        }
        return Arrays.copyOfRange(beginning, (int) from, (int) from + length);
    }

    /** True if the segment begins after a position, so that the events in between are missing. */
    boolean beginsAfter(Position position) {
        return start != null && start.isAfter(position);
    }

    private CopiedPages pages(Generation generation) {
        StreamObjects.Range range = new StreamObjects.Range(Position.ZERO, through, StreamObjects.EPOCH);
        return pages(SegmentChain.EMPTY.with(new SegmentChain.Part(object(), range)), store(), generation);
    }

    private static CopiedPages pages(SegmentChain segments, ObjectReader store, Generation generation) {
        // -1 allows events of any stripe.
        return new CopiedPages(
                new SegmentBlocks(segments, new SegmentCache(store, CACHE_BYTES)), generation, -1, segments.through());
    }

    /** True if the segment has an event, or damage in its place. */
    boolean accountsFor(Position event, Generation generation) {
        ArchivePage there = pages(generation).read(event.previous(), event, 1, Integer.MAX_VALUE, null);
        return there.events().count() > 0 || there.gaps().stream().anyMatch(gap -> gap.reason() == Gap.Reason.DAMAGED);
    }

    /**
     * Compares the segment with stored ones, from a position to its own end.
     *
     * @return the number of events that only this segment has; -1 if it lacks an event that they have
     */
    long gain(SegmentChain stored, ObjectStore backup, Generation generation, Position after) throws IOException {
        try {
            Ids own = new Ids(pages(generation), after);
            Ids others = new Ids(pages(stored, backup, generation), after);
            long gain = 0;
            for (Position other = others.next(); ; other = others.next()) {
                Position id = own.next();
                for (; id.isBefore(other); id = own.next()) {
                    gain++;
                }
                if (!id.equals(other) || id.equals(Position.MAX)) {
                    return id.equals(other) ? gain : -1;
                }
            }
        } catch (ArchiveException e) {
            throw new IOException(e.getMessage(), e);
        }
    }

    /** The ids of a copy's events up to this segment's end. */
    private final class Ids {
        private final CopiedPages pages;
        private final Deque<Position> page = new ArrayDeque<>();
        private Position at;

        Ids(CopiedPages pages, Position after) {
            this.pages = pages;
            at = after;
        }

        /** The next id; {@link Position#MAX} at the end. */
        Position next() {
            if (page.isEmpty() && at.isBefore(through)) {
                Chunk events =
                        pages.read(at, through, PAGE_EVENTS, PAGE_BYTES, null).events();
                IntStream.range(0, events.count()).mapToObj(events::position).forEach(page::add);
                at = page.isEmpty() ? through : page.getLast();
            }
            return page.isEmpty() ? Position.MAX : page.remove();
        }
    }

    @Override
    public void close() throws IOException {
        if (file != null) {
            Files.deleteIfExists(file);
        }
    }
}
