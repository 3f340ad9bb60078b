package dev.tidemark.cluster;

import dev.tidemark.archive.ArchiveFaults;
import dev.tidemark.archive.data.Disk;
import dev.tidemark.runtime.Clock;
import dev.tidemark.shard.DiskWatch;
import dev.tidemark.shard.Machine;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiPredicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Manages the data directories of a node's shards, one for each shard and epoch. It watches their disk, and removes
 * those that no server uses. A <i>server</i> is the running instance of a shard under one epoch.
 */
final class ShardDirectories {

    private static final Logger LOG = LoggerFactory.getLogger(ShardDirectories.class);

    private final Vertx vertx;

    /** Number of shards in the cluster. */
    private final int count;

    private final LocalShards.Settings settings;
    private final BiPredicate<Integer, Path> isUsed;
    private final Clock clock;
    private final DiskWatch disk;

    /**
     * The time at which each unused directory was first seen. Used only by {@link #checkDisk}, on one worker at a time.
     */
    private final Map<Path, Long> unusedSinceNs = new ConcurrentHashMap<>();

    /** Monotonic time of the next search for unused directories. */
    private volatile long searchAtNs;

    /** @param isUsed says if a server uses a directory of the shard with this number; any thread */
    ShardDirectories(
            Machine machine, Path data, int count, LocalShards.Settings settings, BiPredicate<Integer, Path> isUsed) {
        vertx = machine.vertx();
        this.count = count;
        this.settings = settings;
        this.isUsed = isUsed;
        clock = machine.clock();
        searchAtNs = clock.monotonicNs();
        // Only the disk's free space matters here, so the watch gets no archive faults, no Redis and no listener.
        disk = new DiskWatch(
                data,
                data,
                new ArchiveFaults(),
                null,
                () -> 0,
                (bytes, why) -> {},
                directory -> DiskWatch.Space.of(machine.disk(), directory));
    }

    /** The reason why shards can't work well on this disk, such as a lack of space; empty if there is none. */
    String trouble() {
        return disk.failure();
    }

    /**
     * Longest time for which an unused directory is kept. Such a directory may have payloads that were erased since,
     * and no server overwrites them there, so it must be gone within {@code erase_within}. This is half of that time.
     * The other half covers the interval of the checks, and an erasure that was already waiting to be carried out.
     */
    long keptMs() {
        // The setting is the same for every shard and epoch.
        return settings.options(/* shard= */ 0, /* epoch= */ 1).eraseWithinMs() / 2;
    }

    /**
     * Checks the disk. Removes the directories that earlier servers have left, if they are old or the disk is full.
     * Blocking I/O.
     */
    void checkDisk() {
        disk.checkDisks();
        boolean full = !trouble().isEmpty();
        if (!full && clock.monotonicNs() - searchAtNs < 0) {
            return;
        }
        long keptNs = keptMs() * 1_000_000;
        long nowNs = clock.monotonicNs();
        // Search eight times within keptMs(), so that a directory overstays by little.
        searchAtNs = nowNs + keptNs / 8;
        // Rebuild the map, so that it forgets directories that are gone or used again.
        Map<Path, Long> old = Map.copyOf(unusedSinceNs);
        unusedSinceNs.clear();
        for (int number = 0; number < count; number++) {
            try {
                // List before checking the use, so that a server that starts meanwhile keeps its new directory. The
                // directories of all epochs have the same parent, so any epoch leads there.
                List<Path> left = Disk.entries(Disk.directoryOf(
                        settings.options(number, /* epoch= */ 1).data()));
                for (Path directory : left) {
                    if (isUsed.test(number, directory)) {
                        continue;
                    }
                    long sinceNs = old.getOrDefault(directory, nowNs);
                    if (full || nowNs - sinceNs >= keptNs) {
                        Disk.deleteTree(directory);
                    } else {
                        unusedSinceNs.put(directory, sinceNs);
                    }
                }
            } catch (IOException e) {
                LOG.debug("Old data of shard {} stay", number, e);
            }
        }
    }

    Future<Void> remove(Path data) {
        return vertx.executeBlocking(
                () -> {
                    Disk.deleteTree(data);
                    return null;
                },
                false);
    }

    /** Removes the data directories that this node had for a shard under other epochs. */
    Future<?> removeOthers(Path data) {
        return vertx.executeBlocking(
                        () -> {
                            for (Path directory : Disk.entries(Disk.directoryOf(data))) {
                                if (!directory.getFileName().equals(data.getFileName())) {
                                    Disk.deleteTree(directory);
                                }
                            }
                            return data;
                        },
                        false)
                .onFailure(failure -> LOG.warn("old data beside {} can't be removed: {}", data, failure.getMessage()));
    }
}
