package dev.tidemark.cluster;

import dev.tidemark.catalog.FormatGate;
import dev.tidemark.event.id.Problem;
import dev.tidemark.shard.FormatMarks;
import dev.tidemark.shard.Machine;
import dev.tidemark.tier.FormatMark;
import dev.tidemark.tier.ObjectStore;
import dev.tidemark.tier.StoreUrl;
import io.vertx.core.Future;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Switches a cluster to a newer stored format, once all living nodes can read it. A marker in each shard's folder keeps
 * an older node that was only paused from getting a shard back. A marker for the whole tier keeps older nodes from
 * joining. That one is written last, so its presence proves the others.
 */
public final class ClusterFormat implements FormatGate {
    private static final Logger LOG = LoggerFactory.getLogger(ClusterFormat.class);
    /**
     * Maximum number of checks while waiting until all shards are served. The wait may be long, because shards move one
     * by one after a node has joined.
     */
    private static final int CHECKS_MAX = 100;

    private static final long CHECK_MS = 50;

    private final Machine machine;
    private final FormatMarks marks;
    private final String tierUrl;
    private final Path scratch;
    private volatile @Nullable Node node;

    /** @param data the directory of the node */
    public ClusterFormat(Machine machine, String tierUrl, Path data) {
        this.machine = machine;
        marks = new FormatMarks(machine.vertx(), this::mark);
        this.tierUrl = tierUrl;
        scratch = data.resolve("format.part");
    }

    /** Sets the node whose view of the cluster is checked. Call this before any shard starts. */
    public void seenBy(Node own) {
        node = own;
    }

    /** Reads the format of the cluster's data from the tier. Blocks. */
    int stored() throws IOException {
        ObjectStore tier = machine.store(StoreUrl.parse(tierUrl));
        if (tier.list("cluster/").isEmpty()) {
            throw new IOException("the tier is empty: perhaps its disk isn't mounted");
        }
        return FormatMark.of(tier);
    }

    @Override
    public Future<Void> begin(int format) {
        return begin(format, CHECKS_MAX);
    }

    private Future<Void> begin(int format, int checksLeft) {
        return marks.begin(format).recover(failure -> awaitOwners(format, checksLeft, failure));
    }

    /**
     * Retries once all shards are served, if an unserved shard was the only obstacle. A failure of the tier, which has
     * a cause attached, isn't retried.
     */
    private Future<Void> awaitOwners(int format, int checksLeft, Throwable failure) {
        // Give up if the checks are used up, if the refusal is permanent (an older node), or if the tier has failed.
        if (checksLeft == 0
                || !(failure instanceof Problem refused && refused.kind().retryable())
                || failure.getCause() != null) {
            return Future.failedFuture(failure);
        }
        return machine.vertx()
                .timer(CHECK_MS)
                .transform(later -> later.failed()
                        ? Future.failedFuture(failure)
                        : Objects.requireNonNull(node).areServed()
                                ? begin(format, checksLeft - 1)
                                : awaitOwners(format, checksLeft - 1, failure));
    }

    /** Checks the nodes, and writes the markers. Blocks. */
    private void mark(int format) throws IOException {
        ObjectStore tier = machine.store(StoreUrl.parse(tierUrl));
        if (FormatMark.of(tier) >= format) {
            return;
        }
        Node own = Objects.requireNonNull(node);
        own.requireFormat(format);
        for (int shard = 0; shard < own.shards(); shard++) {
            FormatMark.write(
                    machine.store(StoreUrl.parse(StoreUrl.below(tierUrl, LocalShards.folder(shard)))), format, scratch);
        }
        FormatMark.write(tier, format, scratch);
        LOG.info("the cluster has format {} from now on; nodes that don't know it can't join", format);
    }
}
