package dev.tidemark.spread;

import dev.tidemark.event.id.StreamId;
import dev.tidemark.keeper.MemberDirectory;
import dev.tidemark.read.StreamReads;
import dev.tidemark.retention.FoldRequests;
import io.vertx.core.Future;
import java.util.function.BooleanSupplier;
import java.util.function.Function;

/**
 * The parts that a cluster's shard has for spread streams.
 *
 * @param changes replaces the shard's directory for creations, changes and deletions
 */
public record MemberShard(SpreadChanges changes, MemberNews news, LocalMembers calls) {
    /**
     * Creates the parts, and resumes the changes that the previous owner has begun.
     *
     * @param hasTombstone asks the tier whether a stream of this shard was deleted
     * @param stopping true once the shard leaves this node
     */
    public static MemberShard start(
            int shard,
            MemberDirectory directory,
            StreamReads reads,
            FoldRequests folds,
            Function<StreamId, Future<Boolean>> hasTombstone,
            SpreadPorts ports,
            BooleanSupplier stopping) {
        MemberNews news = new MemberNews(directory, ports, stopping);
        SpreadChanges changes = new SpreadChanges(directory, ports, stopping);
        changes.resume();
        return new MemberShard(
                changes, news, new LocalMembers(shard, directory, reads, folds, hasTombstone, news, ports));
    }
}
