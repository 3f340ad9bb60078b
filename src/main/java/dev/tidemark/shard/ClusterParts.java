package dev.tidemark.shard;

import dev.tidemark.archive.store.Pruning;
import dev.tidemark.backend.Backend;
import dev.tidemark.backend.Health;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.group.Groups;
import dev.tidemark.keeper.MemberDirectory;
import dev.tidemark.read.Reads;
import dev.tidemark.remote.LocalReads;
import dev.tidemark.remote.ShardReads;
import dev.tidemark.shard.interim.Interim;
import dev.tidemark.spread.ArchiveCalls;
import dev.tidemark.spread.LocalArchives;
import dev.tidemark.spread.LocalWrites;
import dev.tidemark.spread.MemberCalls;
import dev.tidemark.spread.MemberShard;
import dev.tidemark.spread.SpreadPorts;
import dev.tidemark.spread.SpreadPruning;
import dev.tidemark.spread.WriteCalls;
import dev.tidemark.tier.sync.TierSync;
import io.vertx.core.Future;
import java.util.Map;

/** Adds to a shard what only a cluster needs: the members of spread streams, and the calls of other nodes. */
record ClusterParts(Shard shard) {
    /** See {@link Shard#serve}. */
    Shard.InCluster serve(int number, SpreadPorts cluster, Reads ofNode, Health health) {
        shard.journals.ofNode = ofNode;
        MemberShard members = MemberShard.start(
                number,
                new MemberDirectory(shard.streams, shard.liveLog::isTaken, shard.ids.ids, shard.clock),
                shard.reads,
                shard.archiving::foldNow,
                cluster,
                shard.steps::areStopping);
        SpreadPruning pruning = new SpreadPruning(cluster);
        shard.vertx.setPeriodic(SpreadPruning.ROUND_MS, timer -> {
            if (shard.steps.areStopping()) {
                shard.vertx.cancelTimer(timer);
            } else {
                pruning.run(shard.streams.view());
            }
        });
        Backend backend =
                shard.backend(health, members.streams(), members.news().around(shard.keepers));
        return new Shard.InCluster(
                backend,
                Map.of(
                        WriteCalls.class,
                        new LocalWrites(shard.streams, backend.ingest()),
                        ShardReads.class,
                        new LocalReads(shard.streams, shard.reads, cluster.loops()),
                        MemberCalls.class,
                        members.calls(),
                        Groups.class,
                        shard.groups,
                        ArchiveCalls.class,
                        new LocalArchives(shard.streams, shard.reads, this::sizes, cluster, shard.steps::areStopping)));
    }

    private Future<ArchiveCalls.Sizes> sizes(StreamId stream, long fileBytes, long segmentBytes) {
        TierSync copy = shard.tier;
        if (copy == null) {
            return Future.failedFuture(Interim.needsTier(stream.name()));
        }
        return shard.vertx.executeBlocking(
                () -> new ArchiveCalls.Sizes(
                        Pruning.size(shard.folders.archive(stream), fileBytes), copy.size(stream, segmentBytes)),
                false);
    }
}
