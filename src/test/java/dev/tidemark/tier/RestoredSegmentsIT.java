package dev.tidemark.tier;

import static dev.tidemark.tier.SentSegments.sent;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.archive.ArchiveContract;
import dev.tidemark.archive.ArchiveCopy;
import dev.tidemark.archive.Sample;
import dev.tidemark.archive.store.StreamArchive;
import dev.tidemark.catalog.RecordText;
import dev.tidemark.event.Erasure;
import dev.tidemark.event.id.Position;
import dev.tidemark.tier.backup.Backup;
import dev.tidemark.tier.segment.Segment;
import dev.tidemark.tier.segment.SegmentChain;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A tier with the segments of a backup, as after a cluster's restore. */
class RestoredSegmentsIT {
    private final MemoryStore store = new MemoryStore();

    /** The segments are named 0 to 9, 10 to 19, and 20 to 29. The second has the events from 5 on. */
    private StreamArchive restore(TierScene scene) throws IOException {
        StreamArchive archive = scene.stream("s");
        Backup backup = Backup.open(store, hole -> {});
        backup.record(archive.id(), RecordText.file(archive.record()));
        for (Position after : List.of(Position.ZERO, Sample.at(4, 0), Sample.at(19, 0))) {
            ArchiveContract.fold(archive, Sample.run(archive.events(), archive.events() + 1, 10));
            assertTrue(backup.add(archive.id(), sent(archive, after), () -> {}) > 0);
        }
        scene.upload();
        return archive;
    }

    @Test
    void aSegmentWhoseStartIsUnreadableIsNamedOnceAnEarlierEventIsErased(@TempDir Path dir) throws IOException {
        try (TierScene scene = new TierScene(store, dir, 1_000)) {
            StreamArchive archive = restore(scene);
            String second = store.objects.keySet().stream()
                    .filter(name -> name.endsWith(".seg"))
                    .sorted()
                    .toList()
                    .get(1);
            byte[] segment = store.objects.get(second);
            segment[segment.length - 20] ^= 1;
            Erasure erasure = Erasure.NONE.with(Sample.at(7, 0), Sample.DAY);

            for (SegmentChain.Part part : scene.tier.sweep.unswept(archive.id(), erasure)) {
                scene.tier.sweep.replace(archive.id(), part, erasure);
            }
            scene.tier.sweep.deleteReplaced(archive.id(), erasure);

            String warning = scene.tier.segmentsWarning();
            assertTrue(warning.contains(second) && warning.contains("erased"), warning);
            assertTrue(store.objects.containsKey(second));
            scene.tier.upload.bury(List.of(archive.id()));
            assertEquals("", scene.tier.segmentsWarning());
        }
    }

    @ParameterizedTest
    @CsvSource({"4, false, 1", "5, false, 2", "9, false, 2", "4, true, 1", "9, true, 2"})
    void aSweepRewritesJustTheSegmentsThatHaveAnErasedEvent(
            int event, boolean withOlder, int rewritten, @TempDir Path dir) throws IOException {
        try (TierScene scene = new TierScene(store, dir, 1_000)) {
            StreamArchive archive = restore(scene);
            Erasure erasure = withOlder
                    ? Erasure.NONE.raised(Sample.at(event, 0), event + 1, Sample.at(event + 1, 0), Sample.DAY)
                    : Erasure.NONE.with(Sample.at(event, 0), Sample.DAY);

            for (SegmentChain.Part part : scene.tier.sweep.unswept(archive.id(), erasure)) {
                scene.tier.sweep.replace(archive.id(), part, erasure);
            }
            scene.tier.sweep.deleteReplaced(archive.id(), erasure);

            List<ObjectStore.Stored> segments = store.list(StreamObjects.ROOT).stream()
                    .filter(object -> object.name().endsWith(".seg"))
                    .toList();
            assertEquals(3, segments.size());
            for (ObjectStore.Stored segment : segments) {
                Segment.open(store, segment)
                        .each(
                                0,
                                block -> assertTrue(
                                        Arrays.equals(block, ArchiveCopy.blanked(block, erasure)),
                                        segment.name() + " has an erased payload"));
            }
            assertEquals(
                    rewritten,
                    segments.stream()
                            .filter(object -> object.name().endsWith(Sample.DAY + ".seg"))
                            .count());
            assertEquals(List.of(), scene.tier.sweep.unswept(archive.id(), erasure));
        }
    }
}
