package dev.tidemark.server.health;

import dev.tidemark.adopt.Adopter;
import dev.tidemark.adopt.sources.AdoptedSources;
import dev.tidemark.keeper.KeeperGroup;
import dev.tidemark.keeper.RefusedFor;
import dev.tidemark.livelog.redis.RedisLiveLog;
import dev.tidemark.read.ReadFigures;
import dev.tidemark.read.StreamReads;
import dev.tidemark.read.audit.Audits;
import dev.tidemark.runtime.DurationHistogram;
import dev.tidemark.shard.DiskWatch;
import dev.tidemark.shard.ShardFigures;
import dev.tidemark.tier.TierFigures;
import dev.tidemark.tier.sync.TierSync;
import io.micrometer.core.instrument.Tags;
import io.prometheus.metrics.model.snapshots.Labels;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;

/**
 * {@code /metrics}: figures that the parts of the server keep anyway, read on request. Every counter is there from the start, with 0, so
 * that alerts have something to compare with. Any thread.
 */
final class ServerMetrics extends Meters {

    private final ShardFigures shard;

    private final List<String> streamsChosen;
    /** Result of the last walk over all streams. */
    private volatile StreamTotals streams = StreamTotals.NONE;

    private volatile AdoptionTotals adopted = AdoptionTotals.NONE;

    /** @param streamsChosen beginnings of the names of streams that have series of their own */
    ServerMetrics(ShardFigures shard, List<String> streamsChosen) {
        this.shard = shard;

        this.streamsChosen = streamsChosen;

        appends(shard.keepers());
        redis(shard.live().liveLog());
        folds();
        reads(shard.reads());
        followers(shard.reads());
        streams();
        adopted(shard.sources());
        TierSync tier = shard.tier();
        if (tier != null) {
            tier(tier.figures());
        }
    }

    /** All metrics in the text format of Prometheus. Walks over all streams, so this is for workers. */
    String scrape() {
        streams = StreamTotals.of(shard, streamsChosen);
        adopted = AdoptionTotals.of(shard, 0);
        return registry.scrape();
    }

    // ---- what is measured

    private void appends(KeeperGroup keepers) {
        counter("tidemark.appended.events", "Events appended", keepers, KeeperGroup::appendedEvents);
        counter("tidemark.appended.bytes", "Payload bytes appended", keepers, KeeperGroup::appendedBytes);
        for (RefusedFor reason : RefusedFor.values()) {
            counter(
                    "tidemark.append.refused",
                    "Appends refused for now, that may be taken later",
                    Tags.of("reason", reason.label()),
                    keepers,
                    group -> group.refused(reason));
        }
        counter(
                "tidemark.memory.refused",
                "Appends that Redis refused because it is over its memory limit",
                keepers,
                group -> group.refused(RefusedFor.REDIS_MEMORY));
        counter("tidemark.late.rescued", "Late events that were stored and marked", keepers, KeeperGroup::lateRescued);
        counter(
                "tidemark.times.refused",
                "Events refused for the times that they, or others of their requests, claimed",
                keepers,
                KeeperGroup::timesRefused);
        gauge(
                "tidemark.memory.bytes",
                "Heap bytes of events in memory and of appends under way",
                keepers,
                KeeperGroup::memoryBytes);
    }

    private void redis(RedisLiveLog liveLog) {
        gauge(
                "tidemark.redis.up",
                "1 if all keepers are connected to Redis, else 0",
                shard.keepers(),
                keepers -> keepers.trouble().isEmpty() ? 1 : 0);
        histogram("tidemark_redis_command_seconds", "Time from a command to Redis's answer", liveLog.commandTimes);
        gauge(
                "tidemark.redis.memory.bytes",
                "Memory that Redis uses",
                shard.pressure(),
                redis -> redis.usage().usedBytes());
        gauge(
                "tidemark.redis.memory.max.bytes",
                "Redis's maxmemory; 0 if there is no limit",
                shard.pressure(),
                redis -> redis.usage().maxBytes());
        counter(
                "tidemark.quarantined",
                "Entries of others that were moved from live logs to quarantine",
                shard.keepers(),
                KeeperGroup::quarantined);
    }

    private void folds() {
        histogram("tidemark_fold_seconds", "Time of a fold that archived events", shard.fold().figures.times);
        counter("tidemark.fold.failures", "Folds that failed", shard.fold().figures, figures -> figures.failures());
        counter(
                "tidemark.folded.events",
                "Events archived, with fsync",
                shard.fold().figures,
                all -> all.foldedEvents());
        counter(
                "tidemark.trimmed.events",
                "Entries trimmed from live logs",
                shard.fold().figures,
                all -> all.trimmedEvents());
    }

    private void reads(StreamReads reads) {
        Map<Labels, Supplier<List<DurationHistogram>>> first = new LinkedHashMap<>();
        for (ReadFigures.Place place : ReadFigures.Place.values()) {
            Tags source = Tags.of("source", place.label());
            counter(
                    "tidemark.read.events",
                    "Events given to readers, by the place that had them",
                    source,
                    reads.figures,
                    figures -> figures.events(place));
            first.put(Labels.of("source", place.label()), () -> List.of(reads.figures.firstEvents(place)));
        }
        series.histogram("tidemark_first_byte_seconds", "Time from a read's request to its first events", first);
        counter(
                "tidemark.tail.payloads.moved",
                "Payloads that keepers handed over for tails of streams with several stripes",
                shard.keepers(),
                KeeperGroup::payloadsMoved);
    }

    private void followers(StreamReads reads) {
        gauge("tidemark.subscribers", "Subscriptions under way", reads, StreamReads::subscriptions);
        gauge(
                "tidemark.subscribers.behind",
                "Subscriptions that are given history, or fell behind",
                reads,
                StreamReads::subscriptionsBehind);
    }

    private void streams() {
        gauge("tidemark.streams", "Streams", this, all -> all.streams.streams());
        gauge(
                "tidemark.over.retained.events",
                "Events that retention wants gone but that aren't folded",
                this,
                all -> all.streams.overRetained());
        gauge(
                "tidemark.fold.lag.seconds",
                "Age of the oldest event that isn't folded, of all streams",
                this,
                all -> all.streams.foldLagMs() / 1e3);
        gauge("tidemark.archive.bytes", "Bytes of all archives", this, all -> all.streams.archiveBytes());
        gauge(
                "tidemark.disk.free.bytes",
                "Free bytes on the disk of the archives",
                shard.disk(),
                DiskWatch::archiveFreeBytes);
        // A gauge, because it tells what is wrong now, and falls when that is mended or announced. In a counter, one
        // loss would grow with each look.
        gauge(
                "tidemark.audit.mismatches",
                "Ordinals that audits find neither archived, live, void nor announced as lost, or more than once",
                shard.audits(),
                Audits::mismatches);
        if (!streamsChosen.isEmpty()) {
            chosenStreams();
        }
    }

    private void chosenStreams() {
        Supplier<StreamTotals> last = () -> streams;
        series.streamCounter(
                "tidemark_stream_appended_events",
                "Events appended to the stream",
                last,
                chosen -> chosen.stream().appendedEvents());
        series.streamCounter(
                "tidemark_stream_appended_bytes",
                "Payload bytes appended to the stream",
                last,
                chosen -> chosen.stream().appendedBytes());
        series.streamGauge(
                "tidemark_stream_fold_lag_seconds",
                "Age of the stream's oldest event that isn't folded",
                last,
                chosen -> chosen.seam().foldLagMs() / 1e3);
        series.streamGauge(
                "tidemark_stream_live_events",
                "Events in the stream's live log",
                last,
                chosen -> chosen.seam().liveEvents());
        series.streamGauge(
                "tidemark_stream_archived_events",
                "Events in the stream's archive",
                last,
                chosen -> chosen.seam().archivedEvents());
    }

    private void adopted(AdoptedSources sources) {
        gauge(
                "tidemark.adopted.behind.events",
                "Entries of adopted streams that Redis has and that weren't read yet",
                this,
                all -> all.adopted.behind());
        gauge(
                "tidemark.adopted.margin.seconds",
                "Shortest time that the server may be away before producers trim what it hasn't read; +Inf if nobody trims",
                this,
                all -> all.adopted.marginMs() == Long.MAX_VALUE
                        ? Double.POSITIVE_INFINITY
                        : all.adopted.marginMs() / 1e3);
        counter(
                "tidemark.adopted.lost.events",
                "Entries of adopted streams that went away before they were read",
                sources,
                all -> all.sum(Adopter::lostEvents));
        gauge(
                "tidemark.adopted.trim.held.events",
                "Entries beyond the windows that stay in Redis because a consumer group needs them, or one is too large",
                this,
                all -> all.adopted.held());
        String polls = "Questions to Redis about adopted streams: for new entries, or for everything about a key";
        counter(
                "tidemark.adopted.polls",
                polls,
                Tags.of("kind", "short"),
                sources,
                all -> all.sum(Adopter::shortPolls));
        counter("tidemark.adopted.polls", polls, Tags.of("kind", "full"), sources, all -> all.sum(Adopter::fullPolls));
    }

    private void tier(TierFigures tier) {
        gauge("tidemark.tier.up", "1 if the tier can be written, else 0", tier, all -> all.isReached() ? 1 : 0);
        gauge(
                "tidemark.tier.lag.seconds",
                "Time since the oldest archived event that the tier lacks was archived",
                tier,
                all -> all.lagMs() / 1e3);
        counter("tidemark.tier.segments", "Segments stored in the tier", tier, TierFigures::segments);
        counter("tidemark.tier.bytes", "Bytes of the segments stored in the tier", tier, TierFigures::bytes);
        counter("tidemark.tier.failures", "Attempts to write to the tier that failed", tier, TierFigures::failures);
    }
}
