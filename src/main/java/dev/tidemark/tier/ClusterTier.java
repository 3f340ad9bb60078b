package dev.tidemark.tier;

import io.vertx.core.json.DecodeException;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/**
 * Finds the shards' folders in a cluster's tier, for a process that only reads it. Calls block.
 *
 * <p>The top of a cluster's tier has the folder {@code cluster/}, with a small JSON object that names the cluster and
 * its number of shards: the cluster's <i>claim</i>. Each shard has a folder {@code shard-N}, which is laid out like the
 * tier of a single server.
 */
public final class ClusterTier {
    /** Longest pause before a shard repeats uploads that have failed. The pause doubles with each failure. */
    public static final int UPLOAD_PAUSE_SECONDS_MAX = 30;

    /** Maximum number of shard folders that are opened, whatever number a claim names. */
    private static final int SHARDS_MAX = 256;

    private ClusterTier() {}

    /** The name of a shard's folder. */
    public static String folder(int shard) {
        return "shard-" + shard;
    }

    /**
     * The folders of all shards; the cluster's claim has their number. Empty if the location isn't a cluster's tier.
     *
     * @param place a directory or URL, as {@link StoreUrl#store} takes it
     * @throws IOException also if a shard's folder is missing, because its streams would go unchecked
     */
    public static List<ObjectStore> shards(String place) throws IOException {
        ObjectStore store = StoreUrl.store(place);
        int count = 0;
        // Format markers lie in the same folder. checked() leaves them out, and fails if the format is too new.
        for (ObjectStore.Stored claim : FormatMark.checked(store.list("cluster/"))) {
            try {
                JsonObject json = new JsonObject(StreamObjects.text(store, claim));
                // A claim has "shards" at its top level. The marker of "tidemark cluster init" lies here too, until the
                // first node has started. That marker has 0 at the top level, and the real number inside "init".
                count = Math.max(count, json.getJsonObject("init", json).getInteger("shards", 0));
            } catch (DecodeException | ClassCastException e) {
                throw new IOException(claim.name() + " is damaged", e);
            }
        }
        List<ObjectStore> shards = new ArrayList<>();
        for (int shard = 0; shard < Math.min(count, SHARDS_MAX); shard++) {
            ObjectStore folder = StoreUrl.store(
                    StoreUrl.isUrl(place) ? StoreUrl.below(place, folder(shard)) : place + "/" + folder(shard));
            // A listing can't tell a missing folder from an empty one. But each owner of a shard stores a claim of its
            // own in the shard's folder, so a folder without any is missing or was never used.
            if (TierOwner.claims(folder).isEmpty()) {
                throw new IOException(folder(shard) + " of " + count + " shards is missing, or has never had an owner");
            }
            shards.add(folder);
        }
        return shards;
    }
}
