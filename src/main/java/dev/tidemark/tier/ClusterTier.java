package dev.tidemark.tier;

import io.vertx.core.json.DecodeException;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/** Finds the shards' folders in a cluster's tier, for a process that only reads it. Calls block. */
public final class ClusterTier {
    /** Longest pause before a shard repeats uploads that have failed. */
    public static final int UPLOAD_PAUSE_SECONDS_MAX = 30;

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
        for (ObjectStore.Stored claim : FormatMark.checked(store.list("cluster/"))) {
            try {
                JsonObject json = new JsonObject(StreamObjects.text(store, claim));
                count = Math.max(count, json.getJsonObject("init", json).getInteger("shards", 0));
            } catch (DecodeException | ClassCastException e) {
                throw new IOException(claim.name() + " is damaged", e);
            }
        }
        List<ObjectStore> shards = new ArrayList<>();
        for (int shard = 0; shard < Math.min(count, SHARDS_MAX); shard++) {
            ObjectStore folder = StoreUrl.store(
                    StoreUrl.isUrl(place) ? StoreUrl.below(place, folder(shard)) : place + "/" + folder(shard));
            if (TierOwner.claims(folder).isEmpty()) {
                throw new IOException(folder(shard) + " of " + count + " shards is missing, or has never had an owner");
            }
            shards.add(folder);
        }
        return shards;
    }
}
