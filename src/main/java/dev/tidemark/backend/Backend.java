package dev.tidemark.backend;

import dev.tidemark.erase.Erasures;
import dev.tidemark.event.id.Problem;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.group.GroupOverview;
import dev.tidemark.group.Groups;
import dev.tidemark.ingest.Ingest;
import dev.tidemark.ingest.ManyAppends;
import dev.tidemark.read.ManyStreamPorts;
import dev.tidemark.read.Reads;
import dev.tidemark.retention.FoldRequests;
import dev.tidemark.spread.Spread;
import dev.tidemark.spread.SpreadMap;
import dev.tidemark.stream.LiveStream;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The parts that serve requests: those of a server, of one shard, or of all shards of a node.
 *
 * @param spreading null except for a node
 */
public record Backend(
        Ingest ingest,
        ManyAppends many,
        Reads reads,
        ManyStreamPorts manyReads,
        FoldRequests folds,
        Erasures erasures,
        Groups groups,
        GroupOverview groupOverview,
        Health health,
        @Nullable Spreading spreading) {

    /**
     * A node's access to the members of spread streams.
     *
     * @param served the shards that are on the node at each moment
     */
    public record Spreading(SpreadMap map, ShardMap shards, Map<Integer, Backend> served) {}

    /** The parts that serve a member on this node, as if it were a whole stream. */
    public Backend of(StreamName name, int member) {
        if (spreading == null) {
            throw Spread.notSpreadProblem(name);
        }
        int shard = spreading.map.shardOf(name, member);
        Backend here = spreading.served.get(shard);
        if (here == null) {
            throw Problem.unavailable(
                    Problem.Stored.NO, "shard " + shard + " has just left this node; nothing was stored");
        }
        LiveStream stream = spreading.map.member(name, member);
        if (stream == null || !Objects.requireNonNull(stream.membership()).isLive()) {
            throw Problem.notFound(
                    "there is no spread stream '" + Problem.quote(name.value()) + "' with a member " + member);
        }
        return here;
    }
}
