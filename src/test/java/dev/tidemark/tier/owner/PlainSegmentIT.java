package dev.tidemark.tier.owner;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.archive.Archive;
import dev.tidemark.archive.ArchiveContract;
import dev.tidemark.archive.ArchiveFiles;
import dev.tidemark.archive.ArchiveRebuild;
import dev.tidemark.archive.CopiedPages;
import dev.tidemark.archive.Sample;
import dev.tidemark.archive.StreamRecords;
import dev.tidemark.archive.store.StreamArchive;
import dev.tidemark.archive.store.StreamArchiveIT;
import dev.tidemark.event.Event;
import dev.tidemark.event.Limits;
import dev.tidemark.event.StoredFormat;
import dev.tidemark.event.id.Position;
import dev.tidemark.tier.DirectoryStore;
import dev.tidemark.tier.ObjectStore;
import dev.tidemark.tier.SegmentPacker;
import dev.tidemark.tier.segment.Segment;
import dev.tidemark.tier.segment.SegmentCache;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Random;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A stored segment with blocks, as a client of format 1 gets it. */
class PlainSegmentIT {
    @TempDir
    Path dir;

    private ObjectStore.Stored stored(String name, Supplier<byte[]> pieces) throws IOException {
        try (OutputStream out = Files.newOutputStream(dir.resolve(name))) {
            for (byte[] piece = pieces.get(); piece.length > 0; piece = pieces.get()) {
                out.write(piece);
            }
        }
        return new ObjectStore.Stored(name, Files.size(dir.resolve(name)));
    }

    @Test
    void itHasTheSameEventsInSmallPartsWithoutBlocks() throws IOException {
        try (ArchiveFiles files = new ArchiveFiles()) {
            files.blocks = true;
            StreamArchive archive = files.open(dir.resolve("archive"));
            Random random = new Random(1);
            List<Event> events = IntStream.range(0, 9_000)
                    .mapToObj(n -> n < 500
                            ? Sample.random(Sample.at(n, 0), n + 1, random)
                            : Sample.event(Sample.at(n, 0), n + 1, new byte[500]))
                    .toList();
            ArchiveContract.fold(archive, events);
            SegmentPacker packer = new SegmentPacker(archive.copy(Position.ZERO));
            ObjectStore.Stored packed = stored("packed", packer::next);
            assertEquals(StoredFormat.BLOCKS, packer.format());

            DirectoryStore store = new DirectoryStore(dir);
            Segment plain =
                    Segment.open(store, stored("plain", new PlainSegment(new SegmentCache(store, 1 << 20), packed)));
            assertEquals(Segment.open(store, packed).end(), plain.end());
            assertTrue(plain.checkpointBytes() > 0);
            new StreamRecords(dir.resolve("new")).create(StreamArchiveIT.RECORD);
            try (Archive archives = new Archive(dir.resolve("new"), Limits.DEFAULT);
                    ArchiveRebuild rebuild =
                            new ArchiveRebuild(archives, StreamArchiveIT.RECORD, Position.ZERO, ms -> {})) {
                plain.each(0, excerpts -> {
                    assertFalse(CopiedPages.hasBlocks(excerpts));
                    assertTrue(excerpts.length < 1 << 20);
                    rebuild.take(excerpts);
                });
                rebuild.publish();
            }
            ArchiveContract.assertSame(
                    events,
                    ArchiveContract.readAll(files.open(dir.resolve("new"))).events());
        }
    }
}
