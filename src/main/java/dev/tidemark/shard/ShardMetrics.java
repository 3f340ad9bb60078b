package dev.tidemark.shard;

import dev.tidemark.adopt.sources.AdoptedSources;
import dev.tidemark.archive.Archive;
import dev.tidemark.collect.ShardCollections;
import dev.tidemark.erase.AgeEraser;
import dev.tidemark.erase.Sweeper;
import dev.tidemark.fold.FoldMetrics;
import dev.tidemark.group.delivery.ShardGroups;
import dev.tidemark.keeper.IdReservation;
import dev.tidemark.keeper.KeeperGroup;
import dev.tidemark.keeper.StreamDirectory;
import dev.tidemark.read.StreamReads;
import dev.tidemark.read.audit.Audits;
import dev.tidemark.retention.MemoryPressure;
import dev.tidemark.retention.RetentionVerticle;
import dev.tidemark.runtime.RetentionClock;
import dev.tidemark.shard.state.LiveLogParts;
import dev.tidemark.stream.Folds;
import dev.tidemark.tier.sync.TierSync;
import java.util.function.IntSupplier;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The parts of a running shard that health checks and metrics read. They must not be changed through this record.
 *
 * @param tier null if there is none
 * @param interim returns a warning if the shard is served from Redis alone; otherwise an empty text
 */
public record ShardMetrics(
        StreamDirectory streams,
        KeeperGroup keepers,
        IdReservation ids,
        LiveLogParts live,
        MemoryPressure pressure,
        Folds fold,
        FoldMetrics foldMetrics,
        RetentionVerticle retention,
        RetentionClock retentionClock,
        Archive archive,
        DiskWatch disk,
        StreamReads reads,
        Audits audits,
        ShardGroups groups,
        ShardCollections collections,
        Sweeper sweeper,
        AgeEraser ageEraser,
        AdoptedSources sources,
        @Nullable TierSync tier,
        IntSupplier idleStreams,
        LongSupplier sharedBytes,
        Supplier<String> interim) {}
