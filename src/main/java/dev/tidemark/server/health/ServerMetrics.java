package dev.tidemark.server.health;

import dev.tidemark.adopt.Adopter;
import dev.tidemark.adopt.sources.AdoptedSources;
import dev.tidemark.backend.Scrape;
import dev.tidemark.fold.FoldMetrics;
import dev.tidemark.keeper.KeeperCounters;
import dev.tidemark.keeper.KeeperStream;
import dev.tidemark.keeper.memory.RefusalReason;
import dev.tidemark.read.ReadMetrics;
import dev.tidemark.read.Seam;
import dev.tidemark.read.StreamReads;
import dev.tidemark.retention.MemoryPressure;
import dev.tidemark.runtime.DurationHistogram;
import dev.tidemark.shard.ShardMetrics;
import dev.tidemark.tier.owner.TierMetrics;
import dev.tidemark.tier.sync.TierSync;
import java.util.List;

/**
 * A shard's part of one response of {@code /metrics}: metrics that its parts keep anyway. Every counter is there from
 * the start, with 0, so that alerts have something to compare with.
 */
final class ServerMetrics {
    private final ShardMetrics shard;
    private final Scrape out;

    ServerMetrics(ShardMetrics shard, Scrape out) {
        this.shard = shard;
        this.out = out;
    }

    /** @param streamsChosen beginnings of the names of streams that have series of their own */
    void measure(List<String> streamsChosen) {
        StreamTotals streams = StreamTotals.of(shard, streamsChosen);
        keepers(shard.keepers().counters);
        redis(shard.pressure().usage());
        folds(shard.foldMetrics());
        reads(shard.reads());
        out.gauge(
                "tidemark_erase_lag_seconds",
                "Age of the oldest erasure whose events may still be in files",
                shard.sweeper().lagMs() / 1e3);
        out.gauge(
                "tidemark_collect_lag_seconds",
                "Age of the oldest event or source that waits for a collection",
                shard.collections().lagMs() / 1e3);
        streams(streams);
        for (StreamTotals.Chosen chosen : streams.chosen()) {
            out.labelled("stream", chosen.stream().name().value(), () -> stream(chosen.stream(), chosen.seam()));
        }
        GroupMetrics.measure(shard.groups(), out);
        adopted(shard.sources(), AdoptionTotals.of(shard, 0));
        TierSync tier = shard.tier();
        if (tier != null) {
            tier(tier.metrics());
        }
    }

    private void keepers(KeeperCounters counted) {
        out.counter("tidemark_appended_events", "Events appended", counted.appendedEvents.sum());
        out.counter("tidemark_appended_bytes", "Payload bytes appended", counted.appendedBytes.sum());
        for (RefusalReason reason : RefusalReason.values()) {
            out.counter(
                    "tidemark_append_refused",
                    "Appends refused for now, that may be taken later",
                    counted.refused(reason),
                    "reason",
                    reason.label());
        }
        out.counter(
                "tidemark_memory_refused",
                "Appends that Redis refused because it is over its memory limit",
                counted.refused(RefusalReason.REDIS_MEMORY));
        out.counter(
                "tidemark_append_delayed",
                "Appends that have waited for room in memory or in Redis",
                counted.delayed.sum());
        out.counter("tidemark_late_rescued", "Late events that were stored and marked", counted.lateRescued.sum());
        out.counter(
                "tidemark_times_refused",
                "Events refused for the times that they, or others of their requests, claimed",
                counted.timesRefused.sum());
        out.counter(
                "tidemark_quarantined",
                "Entries of others that were moved from live logs to quarantine",
                counted.quarantined.sum());
        out.counter(
                "tidemark_tail_payloads_moved",
                "Payloads that keepers handed over for tails of streams with several stripes",
                counted.payloadsMoved.sum());
        out.gauge(
                "tidemark_memory_bytes",
                "Heap bytes of events in memory and of appends under way",
                shard.keepers().memoryBytes());
    }

    private void redis(MemoryPressure.Usage usage) {
        boolean up = shard.keepers().trouble().isEmpty();
        out.gauge("tidemark_redis_up", "1 if all keepers are connected to Redis, else 0", up ? 1 : 0);
        DurationHistogram times = shard.live().liveLog().commandTimes();
        out.histogram("tidemark_redis_command_seconds", "Time from a command to Redis's answer", List.of(times));
        out.gauge("tidemark_redis_memory_bytes", "Memory that Redis uses", usage.usedBytes());
        out.gauge("tidemark_redis_memory_max_bytes", "Redis's maxmemory; 0 if there is no limit", usage.maxBytes());
    }

    private void folds(FoldMetrics folds) {
        out.histogram("tidemark_fold_seconds", "Time of a fold that archived events", List.of(folds.times));
        out.counter("tidemark_fold_failures", "Folds that failed", folds.failures.sum());
        out.counter("tidemark_folded_events", "Events archived, with fsync", folds.folded.sum());
        out.counter("tidemark_trimmed_events", "Entries trimmed from live logs", folds.trimmed.sum());
    }

    private void reads(StreamReads reads) {
        for (ReadMetrics.Origin origin : ReadMetrics.Origin.values()) {
            out.labelled(
                    "source",
                    origin.label(),
                    () -> reads(reads.metrics.events(origin), reads.metrics.firstEvents(origin)));
        }
        subscribers(out, reads.subscriptions(), reads.subscriptionsBehind());
    }

    static void subscribers(Scrape out, long all, long behind) {
        out.gauge("tidemark_subscribers", "Subscriptions under way", all);
        out.gauge("tidemark_subscribers_behind", "Subscriptions that are given history, or fell behind", behind);
    }

    private void reads(long events, DurationHistogram first) {
        out.counter("tidemark_read_events", "Events given to readers, by the place that had them", events);
        out.histogram("tidemark_first_byte_seconds", "Time from a read's request to its first events", List.of(first));
    }

    private void streams(StreamTotals all) {
        out.gauge("tidemark_streams", "Streams", all.streams());
        out.gauge("tidemark_streams_idle", "Young streams that have no keeper and no keys in Redis now", all.idle());
        out.gauge(
                "tidemark_over_retained_events",
                "Events that retention wants gone but that aren't folded",
                all.overRetained());
        out.gauge(
                "tidemark_fold_lag_seconds",
                "Age of the oldest event that isn't folded, of all streams",
                all.foldLagMs() / 1e3);
        out.gauge("tidemark_archive_bytes", "Bytes of all archives", all.archiveBytes());
        out.gauge(
                "tidemark_disk_free_bytes",
                "Free bytes on the disk of the archives",
                shard.disk().archiveFreeBytes());
        // A gauge, because it shows what is wrong now, and falls when that is repaired or announced. In a counter, one
        // loss would grow with each audit.
        out.gauge(
                "tidemark_audit_mismatches",
                "Ordinals that audits find neither archived, live, void nor announced as lost, or more than once",
                shard.audits().mismatches());
    }

    private void stream(KeeperStream stream, Seam seam) {
        out.counter("tidemark_stream_appended_events", "Events appended to the stream", stream.appendedEvents.sum());
        out.counter(
                "tidemark_stream_appended_bytes", "Payload bytes appended to the stream", stream.appendedBytes.sum());
        out.gauge(
                "tidemark_stream_fold_lag_seconds",
                "Age of the stream's oldest event that isn't folded",
                seam.foldLagMs() / 1e3);
        out.gauge("tidemark_stream_live_events", "Events in the stream's live log", seam.liveEvents());
        out.gauge("tidemark_stream_archived_events", "Events in the stream's archive", seam.archivedEvents());
    }

    private void adopted(AdoptedSources sources, AdoptionTotals all) {
        out.gauge(
                "tidemark_adopted_behind_events",
                "Entries of adopted streams that Redis has and that weren't read yet",
                all.behind());
        out.gauge(
                "tidemark_adopted_margin_seconds",
                "Shortest time that the server may be away before producers trim what it hasn't read; +Inf if nobody trims",
                all.marginMs() == Long.MAX_VALUE ? Double.POSITIVE_INFINITY : all.marginMs() / 1e3);
        out.counter(
                "tidemark_adopted_lost_events",
                "Entries of adopted streams that went away before they were read",
                sources.sum(Adopter::lostEvents));
        out.gauge(
                "tidemark_adopted_trim_held_events",
                "Entries beyond the windows that stay in Redis because a consumer group needs them, or one is too large",
                all.held());
        String polls = "Questions to Redis about adopted streams: for new entries, or for everything about a key";
        out.counter("tidemark_adopted_polls", polls, sources.sum(Adopter::shortPolls), "kind", "short");
        out.counter("tidemark_adopted_polls", polls, sources.sum(Adopter::fullPolls), "kind", "full");
    }

    private void tier(TierMetrics tier) {
        out.gauge("tidemark_tier_up", "1 if the tier can be written, else 0", tier.isReached() ? 1 : 0);
        out.gauge(
                "tidemark_tier_lag_seconds",
                "Time since the oldest archived event that the tier lacks was archived",
                tier.lagMs() / 1e3);
        out.counter("tidemark_tier_segments", "Segments stored in the tier", tier.segments());
        out.counter("tidemark_tier_bytes", "Bytes of the segments stored in the tier", tier.bytes());
        out.counter("tidemark_tier_failures", "Attempts to write to the tier that failed", tier.failures());
    }
}
