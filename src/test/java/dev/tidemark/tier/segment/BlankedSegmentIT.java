package dev.tidemark.tier.segment;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.archive.ArchiveContract;
import dev.tidemark.archive.ArchiveCopy;
import dev.tidemark.archive.ArchiveFiles;
import dev.tidemark.archive.Sample;
import dev.tidemark.archive.store.StreamArchive;
import dev.tidemark.event.Erasure;
import dev.tidemark.event.id.Position;
import dev.tidemark.tier.MemoryStore;
import dev.tidemark.tier.ObjectStore;
import dev.tidemark.tier.SentSegments;
import dev.tidemark.tier.StreamObjects;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Random;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class BlankedSegmentIT {
    private static final int EVENTS = 30;

    private final MemoryStore store = new MemoryStore();
    private final SegmentCache cache = new SegmentCache(store, 1 << 20);

    private ObjectStore.Stored put(String name, byte[] bytes) {
        store.objects.put(name, bytes);
        return new ObjectStore.Stored(name, bytes.length);
    }

    private Segment copy(String name, SegmentChain.Part original, UnaryOperator<byte[]> blanking) throws IOException {
        BlankedSegment copy = new BlankedSegment(cache, original, blanking);
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        for (byte[] piece = copy.next(); piece.length > 0; piece = copy.next()) {
            bytes.writeBytes(piece);
        }
        return Segment.open(store, put(name, bytes.toByteArray()));
    }

    @Test
    void aCopyThatLacksAnyFurtherPayloadIsRefused(@TempDir Path dir) throws IOException {
        try (ArchiveFiles files = new ArchiveFiles()) {
            StreamArchive archive = files.open(dir);
            Random random = new Random(1);
            ArchiveContract.fold(
                    archive,
                    IntStream.range(0, EVENTS)
                            .mapToObj(n -> {
                                byte[] payload = new byte[30_000];
                                random.nextBytes(payload);
                                return Sample.event(Sample.at(n, 0), n + 1, payload);
                            })
                            .toList());
            SegmentChain.Part original = new SegmentChain.Part(
                    put("original", SentSegments.sent(archive, Position.ZERO).readAllBytes()),
                    new StreamObjects.Range(Position.ZERO, archive.watermark(), StreamObjects.EPOCH));
            BlankedSegment wanted = new BlankedSegment(cache, original, UnaryOperator.identity());

            Segment same = copy("same", original, UnaryOperator.identity());
            assertTrue(same.blocks() >= 3);
            assertDoesNotThrow(() -> wanted.compareWith(same));
            for (int event : new int[] {0, EVENTS / 2, EVENTS - 1}) {
                Erasure erasure = Erasure.NONE.with(Sample.at(event, 0), Sample.DAY);
                Segment other = copy("without " + event, original, block -> ArchiveCopy.blanked(block, erasure));
                assertThrows(SegmentCodec.Damaged.class, () -> wanted.compareWith(other));
            }
        }
    }
}
