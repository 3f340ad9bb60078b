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
 * Switches a cluster to a newer <i>stored format</i>, the version number of its data. A shard calls {@link #begin}
 * before it first writes data that older versions would misread. The switch has three steps:
 *
 * <ol>
 *   <li>Check that all living nodes read the format, and that these nodes serve all shards.
 *   <li>Write a marker into each shard's folder in the tier. An older node that was only paused then can't take a shard
 *       back.
 *   <li>Write a marker for the whole tier, so that no older node can join. This marker comes last, so a node that finds
 *       it knows that the switch is complete.
 * </ol>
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
    /** Runs {@link #mark} on a worker, one call at a time, and remembers the formats that have begun. */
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

    /** Reads the format of the cluster's data from the tier. Blocking I/O. */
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
     * Handles a failed attempt to begin a format. If a shard without an owner was the only obstacle, waits until all
     * shards are served, and tries again.
     */
    private Future<Void> awaitOwners(int format, int checksLeft, Throwable failure) {
        // Give up if the checks are used up, or if the refusal is permanent because an older node runs. Also give up if
        // the tier has failed: only that failure has a cause attached.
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

    /** Checks the nodes, and writes the markers. Blocking I/O. */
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
