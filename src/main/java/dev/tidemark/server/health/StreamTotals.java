package dev.tidemark.server.health;

import dev.tidemark.event.id.Problem;
import dev.tidemark.keeper.KeeperStream;
import dev.tidemark.read.Seam;
import dev.tidemark.shard.ShardMetrics;
import java.util.ArrayList;
import java.util.List;

/**
 * Totals over all streams, collected in one walk for one response of {@code /metrics}. The walk does no I/O.
 *
 * @param streams number of streams, with those that are being created
 * @param idle number of those that are idle
 * @param overRetained events that retention wants gone but that aren't folded
 * @param foldLagMs age of the oldest event that isn't folded
 * @param archiveBytes bytes of all archives
 * @param chosen streams that have metrics of their own
 */
record StreamTotals(int streams, int idle, long overRetained, long foldLagMs, long archiveBytes, List<Chosen> chosen) {

    /** A stream that has metrics of its own. */
    record Chosen(KeeperStream stream, Seam seam) {}

    /** @param prefixes beginnings of the names of streams that have metrics of their own */
    static StreamTotals of(ShardMetrics shard, List<String> prefixes) {
        int idle = shard.idleStreams().getAsInt();
        // The walk would miss the streams that become idle meanwhile, and count twice those that wake.
        int streams = shard.streams().count();
        long overRetained = 0;
        long foldLagMs = 0;
        long nowMs = shard.reads().nowMs();
        long archiveBytes = shard.sharedBytes().getAsLong();
        List<Chosen> chosen = new ArrayList<>();
        for (KeeperStream stream : shard.streams().view()) {
            try {
                if (stream.folding.lagMsMax(nowMs) > foldLagMs) {
                    foldLagMs = Math.max(foldLagMs, shard.reads().foldLagMs(stream));
                }
                if (!prefixes.isEmpty()
                        && !stream.name().isJournal()
                        && prefixes.stream().anyMatch(stream.name().value()::startsWith)) {
                    chosen.add(new Chosen(stream, shard.reads().knownSeam(stream)));
                }
            } catch (Problem deletedMeanwhile) {
                continue;
            }
            overRetained += shard.fold().status(stream).overRetained();
            archiveBytes += shard.archive().bytes(stream.id());
        }
        return new StreamTotals(streams, idle, overRetained, foldLagMs, archiveBytes, List.copyOf(chosen));
    }
}
