package dev.tidemark.shard.state;

import dev.tidemark.archive.StreamRecords;
import dev.tidemark.archive.data.DeletedFile;
import dev.tidemark.catalog.RecentDeletions;
import dev.tidemark.catalog.RecordText;
import dev.tidemark.catalog.StreamRecord;
import dev.tidemark.catalog.YoungStreams;
import dev.tidemark.event.id.Generation;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.runtime.CallerContext;
import dev.tidemark.shard.recovery.ProgressMarks;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.Executors;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Remembers the deletions of a single server, and repeats them at a start if an older copy of Redis has undone them. An
 * external Redis gets the newest entry, which shows a start that the directory is the older copy. For that, each
 * erasure adds a random number. Any thread.
 */
final class DeletedStreams {
    private static final Logger LOG = LoggerFactory.getLogger(DeletedStreams.class);

    private final Vertx vertx;
    private final DeletedFile file;

    /** Read by {@link #takeFrom}, for {@link #takeEarlier}. */
    private volatile List<Long> earlier = List.of();

    // Guarded by this object.
    private final List<Long> waiting = new ArrayList<>();
    private Future<Boolean> lastWrite = Future.succeededFuture(true);

    DeletedStreams(Vertx vertx, DeletedFile file) {
        this.vertx = vertx;
        this.file = file;
    }

    /**
     * Records a deletion or an erasure. Those that arrive during a write share the next one. Never fails, because both
     * must work on a full disk.
     *
     * @param name the deleted stream's; null for an erasure
     * @param marks null if Redis is the server's own
     */
    Future<Void> add(Generation number, @Nullable StreamName name, @Nullable ProgressMarks marks) {
        return write(number, name)
                .compose(isWritten -> isWritten && marks != null ? marks.removed(number) : Future.succeededFuture());
    }

    private synchronized Future<Boolean> write(Generation number, @Nullable StreamName name) {
        // The first waiting deletion schedules a write, which takes all that wait by then.
        boolean isFirst = waiting.isEmpty();
        waiting.add(number.number());
        if (name != null && !name.isHidden()) {
            waiting.add(RecentDeletions.keyOf(name.diskName()));
        }
        if (isFirst) {
            lastWrite = lastWrite
                    .compose(before -> vertx.executeBlocking(Executors.callable(() -> file.add(takeWaiting())), false))
                    .onFailure(failure -> LOG.warn("{}", failure.getMessage()))
                    .transform(written -> Future.succeededFuture(written.succeeded()));
        }
        return CallerContext.of(vertx).here(lastWrite);
    }

    /**
     * Writes the marker of the file's last entry, which Redis may have missed. The entry is added again for its fsync,
     * because the marker must never be ahead of the disk. Call it after {@link #takeFrom}.
     */
    Future<Void> markLast(ProgressMarks marks) {
        long last = earlier.isEmpty() ? 0 : earlier.get(earlier.size() - 1);
        return last == 0 ? Future.succeededFuture() : add(new Generation(last), null, marks);
    }

    /** Refuses the start of a directory that lacks the newest deletion or erasure that Redis knows of. Blocking I/O. */
    void checkHas(Generation lastRemoval) {
        if (file.among(Set.of(lastRemoval)).isEmpty()) {
            throw new IllegalStateException("the data directory is an older copy, or has lost its file 'deleted': Redis"
                    + " knows of a later deletion or erasure, whose events would come back. Start on the newer"
                    + " directory. To accept that instead, run HDEL PREFIX:progress removal in Redis, and repeat the"
                    + " deletions and erasures since the copy: docs/own-redis.md#backups-and-snapshots");
        }
    }

    private synchronized List<Long> takeWaiting() {
        List<Long> taken = List.copyOf(waiting);
        waiting.clear();
        return taken;
    }

    /** Returns the file's last entries at the start, once. They include the keys of the deleted names. */
    List<Long> takeEarlier() {
        List<Long> taken = earlier;
        earlier = List.of();
        return taken;
    }

    /**
     * Finds the deleted streams that an older copy of Redis has brought back. Called at a start. Blocking I/O.
     *
     * @param registry a copy of the registry in Redis: each stream's name, and its record as text. This method removes
     *     the deleted streams from the map, so that the caller doesn't take them for streams with a lost folder
     * @param folders the streams that have a folder in the data directory
     * @param young the streams in the shared queue, which need no folder
     * @return {@code folders}, with those deleted streams added as unfinished deletions, so that the shard removes
     *     their keys from Redis again
     */
    StreamRecords.Listing takeFrom(Map<String, String> registry, StreamRecords.Listing folders, YoungStreams young) {
        earlier = file.last(RecentDeletions.NAMES_MAX);
        Set<StreamId> onDisk = Stream.concat(folders.streams().stream(), folders.unfinished().stream())
                .map(StreamRecord::id)
                .collect(Collectors.toSet());
        // A stream that only Redis knows was either deleted, or its folder is missing. The file of deletions decides.
        List<StreamRecord> onlyInRedis = new TreeMap<>(registry)
                .entrySet().stream()
                        .map(entry -> RecordText.described(entry.getKey(), entry.getValue()))
                        .filter(Objects::nonNull)
                        .filter(record -> !record.id().name().isShared()
                                && !onDisk.contains(record.id())
                                && !young.has(record.id()))
                        .toList();
        Set<Generation> deleted = file.among(
                onlyInRedis.stream().map(record -> record.id().generation()).collect(Collectors.toSet()));
        List<StreamRecord> unfinished = new ArrayList<>(folders.unfinished());
        for (StreamRecord record : onlyInRedis) {
            if (deleted.contains(record.id().generation())) {
                registry.remove(record.id().name().value());
                unfinished.add(record.tombstone());
            }
        }
        return new StreamRecords.Listing(folders.streams(), unfinished, folders.absent(), folders.bad());
    }
}
