package dev.tidemark.tier;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.archive.ArchiveContract;
import dev.tidemark.archive.ArchiveFiles;
import dev.tidemark.archive.Sample;
import dev.tidemark.archive.data.Disk;
import dev.tidemark.archive.store.StreamArchive;
import dev.tidemark.event.Erasure;
import dev.tidemark.event.id.OrdinalRange;
import dev.tidemark.event.id.Position;
import dev.tidemark.tier.segment.SegmentChain;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The tier has a stream's copy with a gap, and an earlier owner's segment with the gap's event. Both have an erased event. */
class FailingSweepIT {
    private static final Erasure ERASURE = Erasure.NONE.with(Sample.at(2, 0), Sample.DAY);

    private static StreamArchive fill(TierScene scene, MemoryStore store, Path dir) throws IOException {
        StreamArchive archive = scene.stream("s");
        ArchiveContract.fold(archive, Sample.run(0, 1, 4));
        archive.appendMissing(0, new OrdinalRange(5, 5), true, Sample.at(3, 0), Sample.at(4, 0));
        ArchiveContract.fold(archive, Sample.run(5, 6, 15));
        scene.upload();
        try (ArchiveFiles files = new ArchiveFiles()) {
            StreamArchive earlier = files.open(dir, Disk.REAL, archive.record());
            ArchiveContract.fold(earlier, Sample.run(0, 1, 10));
            store.objects.put(
                    StreamObjects.of(archive.id())
                            .segment(new StreamObjects.Range(Position.ZERO, earlier.watermark(), StreamObjects.EPOCH)),
                    SentSegments.sent(earlier, Position.ZERO).readAllBytes());
        }
        return archive;
    }

    private static void sweep(TierScene scene, StreamArchive archive) throws IOException {
        for (SegmentChain.Part part : scene.tier.sweep.unswept(archive.id(), ERASURE)) {
            scene.tier.sweep.replace(archive.id(), part, ERASURE);
        }
        scene.tier.sweep.deleteReplaced(archive.id(), ERASURE);
    }

    @Test
    void bothGetBlanksAndStayWhicheverCallFails(@TempDir Path dir) throws IOException {
        boolean hasFailed = true;
        for (int call = 1; hasFailed; call++) {
            MemoryStore store = new MemoryStore();
            FaultyStore faulty = new FaultyStore(store, new Random(1));
            try (TierScene scene = new TierScene(faulty, dir.resolve("owner-" + call), 1_000)) {
                StreamArchive archive = fill(scene, store, dir.resolve("earlier-" + call));
                faulty.failingCall = faulty.calls + call;
                try {
                    sweep(scene, archive);
                } catch (IOException injected) {
                    assertTrue(faulty.calls >= faulty.failingCall, injected::toString);
                    sweep(scene, archive);
                }
                hasFailed = faulty.calls >= faulty.failingCall;
                assertEquals(
                        List.of(Sample.at(9, 0) + " swept", Sample.at(19, 0) + " swept"),
                        store.objects.keySet().stream()
                                .filter(name -> name.endsWith(".seg"))
                                .map(StreamObjects.Range::of)
                                .map(range -> range.through() + (range.stamp() == Sample.DAY ? " swept" : ""))
                                .toList(),
                        "call " + call);
            }
        }
    }
}
