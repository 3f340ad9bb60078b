package dev.tidemark.cluster;

import dev.tidemark.shard.FormatMarks;
import dev.tidemark.tier.FormatMark;
import dev.tidemark.tier.ObjectStore;
import dev.tidemark.tier.StoreUrl;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Begins a newer stored format in a cluster, once all living nodes read it. The marks in the shards' folders keep an older node that was only
 * paused from getting a shard back. The mark of the whole tier keeps older nodes from joining. It comes last, and so proves the others.
 */
public final class ClusterFormat implements FormatMarks.Places {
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

    @Override
    public void mark(int format) throws IOException {
        ObjectStore tier = StoreUrl.parse(tierUrl).open();
        if (FormatMark.of(tier) >= format) {
            return;
        }
        Node own = Objects.requireNonNull(node);
        own.requireFormat(format);
        for (int shard = 0; shard < own.shards(); shard++) {
            FormatMark.write(
                    StoreUrl.parse(StoreUrl.below(tierUrl, LocalShards.folder(shard)))
                            .open(),
                    format,
                    scratch);
        }
        FormatMark.write(tier, format, scratch);
    }
}
