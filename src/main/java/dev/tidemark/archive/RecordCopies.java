package dev.tidemark.archive;

import dev.tidemark.archive.data.Disk;
import dev.tidemark.catalog.RecordText;
import dev.tidemark.catalog.StreamRecord;
import dev.tidemark.event.Erasure;
import dev.tidemark.event.id.StreamId;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Second copies of the records that have erasures or changed settings, outside the streams' folders. They show that a
 * {@code stream.json} was replaced by an older one. Each file has the name of a generation, and holds its {@link
 * RecordText#description}. A copy that can't be written or read only costs that protection. All calls block; one thread
 * at a time for each stream.
 */
final class RecordCopies {
    private static final Logger LOG = LoggerFactory.getLogger(RecordCopies.class);

    private final Path folder;

    RecordCopies(Path folder) {
        this.folder = folder;
    }

    private Path fileOf(StreamId stream) {
        return folder.resolve(stream.generation().toString());
    }

    /** An adopted stream has no erasures, and its generation outlives its record. */
    void keep(StreamRecord record) {
        if (record.id().generation().isAdopted()) {
            return;
        }
        try {
            Disk.createDirectories(folder);
            Disk.replace(fileOf(record.id()), RecordText.description(record), true);
        } catch (IOException e) {
            LOG.warn("the second copy of the record of {} can't be written: {}", record.id(), e.getMessage());
        }
    }

    void remove(StreamId stream) throws IOException {
        Files.deleteIfExists(fileOf(stream));
    }

    /**
     * The record that counts for a stream whose folder has {@code found}. That is the newer one, with the requested
     * erasures of both.
     */
    StreamRecord newest(StreamRecord found, long nowMs) {
        StreamRecord copy = read(found.id());
        if (copy != null && copy.revision() > found.revision()) {
            // The folder's other files may be as old as its record, and so need the later sweeps again.
            Erasure erasure = copy.erasure();
            return copy.with(erasure.sweptThrough(
                            Math.min(erasure.swept(), found.erasure().swept()), nowMs)
                    .withRequestsOf(found.erasure(), nowMs));
        }
        if (copy != null && found.erasure().lacksRequestsOf(copy.erasure())) {
            return found.with(found.erasure().withRequestsOf(copy.erasure(), nowMs));
        }
        if (found.erasure().needsRecord() && (copy == null || !copy.erasure().equals(found.erasure()))) {
            keep(found);
        }
        return found;
    }

    private @Nullable StreamRecord read(StreamId stream) {
        try {
            StreamRecord copy = Files.exists(fileOf(stream))
                    ? RecordText.described(stream.name().value(), Files.readString(fileOf(stream)))
                    : null;
            return copy != null && copy.id().equals(stream) ? copy : null;
        } catch (IOException e) {
            LOG.warn("the second copy of the record of {} can't be read: {}", stream, e.getMessage());
            return null;
        }
    }
}
