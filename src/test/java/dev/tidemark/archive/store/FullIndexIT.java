package dev.tidemark.archive.store;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.archive.Archive;
import dev.tidemark.archive.ArchiveException;
import dev.tidemark.archive.Sample;
import dev.tidemark.archive.StreamRecords;
import dev.tidemark.archive.format.ArchiveTotals;
import dev.tidemark.archive.format.RollFiles;
import dev.tidemark.archive.queue.ArchiveFolder;
import dev.tidemark.block.BlockWriter;
import dev.tidemark.catalog.StreamRecord;
import dev.tidemark.event.Event;
import dev.tidemark.event.Limits;
import dev.tidemark.event.chunk.ChunkBuilder;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.event.id.StreamName;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The end of a roll file's index. A real file would take gigabytes, so the writer starts with a higher count than its file has. */
class FullIndexIT {
    @Test
    void aFullFileRefusesBeforeAnyWriteAndIsNamedUntilTheNextOneBegins(@TempDir Path root) {
        StreamRecord record =
                new StreamRecord(new StreamId(new StreamName("busy"), Sample.GENERATION), Map.of(), 1, false);
        new StreamRecords(root).create(record);
        try (Archive archive = new Archive(root, Limits.DEFAULT)) {
            StreamArchive stream = archive.stream(record);
            stream.append(Sample.slices(Sample.run(0, 1, 1)));
            stream.force();
            stream.publish(Sample.at(0, 0));

            ArchiveFolder folder = new ArchiveFolder(stream.path(), RollFiles.DAILY, Sample.GENERATION);
            SliceWriter writer = new SliceWriter(new OpenFiles(stream, archive, folder), archive, folder);
            ArchiveTotals full = stream.view().end().copy();
            full.count = 1 << 28;
            writer.startAt(full);
            ArchiveException refused =
                    assertThrows(ArchiveException.class, () -> writer.append(Sample.slices(Sample.run(1, 2, 1))));
            assertEquals(ArchiveException.Kind.SLICE_REFUSED, refused.kind());
            assertTrue(archive.faults().fillingWarning().contains("at most 268435456 blocks"));
            assertTrue(stream.isFillingUp());

            stream.append(Sample.slices(Sample.run(Sample.DAY_MS, 2, 1)));
            assertEquals("", archive.faults().fillingWarning());
            assertFalse(stream.isFillingUp());
        }
    }

    /** Each batch of the live log would otherwise take an entry of the index, however small it is. */
    @ParameterizedTest
    @CsvSource({"1000,30", "134217728,1"})
    void aFileThatFillsUpGetsFullBlocks(long excerptsBefore, int excerptsAdded) {
        ChunkBuilder batches = new ChunkBuilder(Sample.GENERATION, 0, 300, 512);
        for (int batch = 0; batch < 30; batch++) {
            List<Event> events = Sample.run(10 * batch, 1 + 10 * batch, 10);
            try (BlockWriter block = BlockWriter.borrow()) {
                events.forEach(event -> block.add(0, event));
                batches.add(0, events.get(0));
                batches.keep(block.finish().bytes());
            }
            events.subList(1, 10).forEach(event -> batches.add(0, event));
        }
        assertEquals(
                excerptsAdded,
                SliceWriter.blocksAfter(excerptsBefore, List.of(batches.seal().slice()))
                        .size());
    }
}
