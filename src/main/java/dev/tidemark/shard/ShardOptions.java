package dev.tidemark.shard;

import dev.tidemark.adopt.sources.AdoptedSources;
import dev.tidemark.archive.shared.QueueOptions;
import dev.tidemark.event.Limits;
import dev.tidemark.event.settings.StreamRule;
import dev.tidemark.event.settings.StreamSettings;
import dev.tidemark.keeper.KeeperLimits;
import dev.tidemark.livelog.Packing;
import dev.tidemark.shard.state.LiveLogParts;
import dev.tidemark.tier.sync.TierSync;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The settings of one shard.
 *
 * @param data its data directory
 * @param archivedBytesMax about the most bytes of archived events that Redis keeps for streams without limits of their own
 * @param fileBytes the size up to which a roll file takes later days too; 0 for daily files
 * @param tier null if there is none
 * @param keepers number of event loops for its stripes
 * @param foldMaxLagMs how soon an event is folded
 * @param tailTimeoutMs longest wait of a tail for a keeper
 * @param eraseWithinMs how soon the bytes of a deleted stream are gone
 * @param shards number of shards over which all streams are distributed; they share the process's budget for audits and
 *     caches
 * @param measured name prefixes of the streams that have metrics of their own
 */
public record ShardOptions(
        Path data,
        Limits limits,
        Streams streams,
        LiveLogParts.Options redis,
        Packing packing,
        long archivedBytesMax,
        QueueOptions young,
        long fileBytes,
        TierSync.@Nullable Options tier,
        AdoptedSources.Options adoption,
        int keepers,
        KeeperLimits keeperLimits,
        long foldMaxLagMs,
        long tailTimeoutMs,
        long eraseWithinMs,
        int shards,
        List<String> measured) {

    /**
     * The rules for streams.
     *
     * @param defaults settings of streams that don't set their own
     * @param rules assign lifetimes to new streams
     * @param autoCreate true if an append creates its stream
     * @param max greatest number of streams; 0 for {@code auto}
     * @param perMinuteMax greatest number that are created in a minute
     * @param pauseMsMax {@code retention_max_pause}
     */
    public record Streams(
            StreamSettings defaults,
            List<StreamRule> rules,
            boolean autoCreate,
            int max,
            int perMinuteMax,
            long pauseMsMax) {
        /** The values of {@code limits.streams: auto}, without and with the shared queue. */
        private static final int FOLDERS_MAX = 100_000;

        private static final int YOUNG_MAX = 10_000_000;

        public int max(boolean mayBeYoung) {
            return max > 0 ? max : mayBeYoung ? YOUNG_MAX : FOLDERS_MAX;
        }
    }
}
