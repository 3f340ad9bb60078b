package dev.tidemark.shard.storage;

import dev.tidemark.fold.ArchiveStreamStore;
import dev.tidemark.fold.FoldWorkers;
import dev.tidemark.fold.StreamStore;
import dev.tidemark.keeper.StreamDirectory;
import dev.tidemark.stream.LiveStream;
import io.vertx.core.Future;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.LongFunction;
import java.util.function.Supplier;

/**
 * The fold and the archives of a shard, on which the tier's and the cluster's parts build.
 *
 * @param folders the records and archives in the streams' own folders
 * @param store those of all streams, whether in folders or in the shared queue
 * @param directory has the streams once the shard has started
 * @param mayTrim reports to fold and retention that more of a stream may be trimmed
 * @param stopsInOrder set by {@code foldRemaining} if the stop may be recorded as clean
 */
record LocalDisk(
        Storage.Dependencies dependencies,
        YoungQueue young,
        FoldWorkers fold,
        ArchiveStreamStore folders,
        StreamStore store,
        Supplier<StreamDirectory> directory,
        Consumer<LiveStream> mayTrim,
        LongFunction<Future<?>> foldRemaining,
        AtomicBoolean stopsInOrder) {
    StreamDirectory streams() {
        return directory.get();
    }
}
