package dev.tidemark.cluster;

import dev.tidemark.event.id.Problem;
import dev.tidemark.shard.FormatMarks;
import dev.tidemark.tier.FormatMark;
import dev.tidemark.tier.ObjectStore;
import dev.tidemark.tier.StoreUrl;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Objects;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Begins a newer stored format in a cluster, once all living nodes read it. The marks in the shards' folders keep an older node that was only
 * paused from getting a shard back. The mark of the whole tier keeps older nodes from joining. It comes last, and so proves the others.
 */
public final class ClusterFormat implements FormatMarks.Places {
    private static final Logger LOG = LoggerFactory.getLogger(ClusterFormat.class);
    /** Shards move one by one after a node has joined. So many looks may pass until one finds all of them served. */
    private static final int LOOKS_MAX = 100;

    private static final long LOOK_NS = 50_000_000;

    private final String tierUrl;
    private final Path scratch;
    private volatile @Nullable Node node;

    /** @param data the directory of the node */
    public ClusterFormat(String tierUrl, Path data) {
        this.tierUrl = tierUrl;
        scratch = data.resolve("format.part");
    }

    /** Names the node whose view of the cluster counts. Comes before any shard starts. */
    public void seenBy(Node own) {
        node = own;
    }

    /** The format of the cluster's data. Blocks. */
    int stored() throws IOException {
        ObjectStore tier = StoreUrl.parse(tierUrl).open();
        if (tier.list("cluster/").isEmpty()) {
            throw new IOException("the tier is empty: perhaps its disk isn't mounted");
        }
        return FormatMark.of(tier);
    }

    @Override
    public void mark(int format) throws IOException {
        ObjectStore tier = StoreUrl.parse(tierUrl).open();
        if (FormatMark.of(tier) >= format) {
            return;
        }
        Node own = Objects.requireNonNull(node);
        awaitOwners(own, format);
        for (int shard = 0; shard < own.shards(); shard++) {
            FormatMark.write(
                    StoreUrl.parse(StoreUrl.below(tierUrl, LocalShards.folder(shard)))
                            .open(),
                    format,
                    scratch);
        }
        FormatMark.write(tier, format, scratch);
        LOG.info("the cluster has format {} from now on; nodes that don't know it can't join", format);
    }

    /** Blocks. */
    private static void awaitOwners(Node own, int format) {
        for (int looks = 1; ; looks++) {
            try {
                own.requireFormat(format);
                return;
            } catch (Problem refused) {
                if (!refused.kind().retryable() || looks == LOOKS_MAX) {
                    throw refused;
                }
                LockSupport.parkNanos(LOOK_NS);
            }
        }
    }
}
