package dev.tidemark.shard.storage;

import dev.tidemark.archive.data.DiskReserve;
import dev.tidemark.archive.shared.SharedQueue;
import dev.tidemark.catalog.Catalog;
import dev.tidemark.catalog.StreamRecord;
import dev.tidemark.event.id.Problem;
import dev.tidemark.event.settings.StreamSettings;
import io.vertx.core.Future;
import java.nio.file.Files;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/** Applies the {@link DiskReserve} of a record's write in advance. Any thread. */
record RecordRoom(Storage.Dependencies dependencies, SharedQueue queue) implements Catalog.Room {
    @Override
    public Future<?> check(StreamRecord record, @Nullable StreamSettings ofNew) {
        return dependencies.work().onWorker(() -> {
            Path archive = dependencies.opened().data().archive();
            long reserveBytes = reserveBytes(record, ofNew);
            if (Files.isDirectory(archive) && dependencies.machine().disk().usableBytes(archive) < reserveBytes) {
                throw Problem.unavailable(
                        Problem.Stored.NO,
                        "the record of stream '" + record.id().name() + "' can't be written: "
                                + DiskReserve.refusal(reserveBytes, archive.toString())
                                        .getMessage());
            }
        });
    }

    private long reserveBytes(StreamRecord record, @Nullable StreamSettings ofNew) {
        if (ofNew != null) {
            return queue.takes(record, ofNew) ? DiskReserve.GROWTH_BYTES : DiskReserve.FOLDER_BYTES;
        }
        return queue.catalog().has(record.id()) ? queue.changes().reserveBytes() : 0;
    }
}
