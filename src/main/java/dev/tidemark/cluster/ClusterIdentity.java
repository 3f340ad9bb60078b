package dev.tidemark.cluster;

import dev.tidemark.cluster.init.InitMarker;
import dev.tidemark.event.StoredFormat;
import dev.tidemark.tier.FormatMark;
import dev.tidemark.tier.ObjectStore;
import dev.tidemark.tier.TierContents;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * Binds a tier and a Redis to one cluster. Two clusters in one tier would overwrite each other's history, and with
 * another number of shards no stream would be found.
 *
 * <p>A <i>claim</i> here is an object that names the cluster to which the tier belongs. The tier holds the claims as
 * <code>cluster/&lt;random&gt;.json</code>, and Redis holds the id of one. There are several claims if nodes first
 * started at the same time, or if Redis has had several addresses. Redis is read first and written last, so it never
 * has an id that the tier lacks. Calls block.
 */
public final class ClusterIdentity {
    private static final String FOLDER = "cluster/";
    private static final int READS_MAX = 3;

    private final ObjectStore store;
    private final Map<String, Claim> claims = new HashMap<>();

    /**
     * The stored format with which the cluster began: the highest {@code began_with} of the claims. It is 1 if no claim
     * has that field, as in a cluster that an older release has created.
     */
    private int claimedBegin = 1;

    /** The claim that this node's configuration and Redis amount to. */
    private final Claim node;

    /**
     * True if the tier has an {@link InitMarker}: it was copied from a single server or a backup, and no node has used it
     * yet.
     */
    private final boolean hasInitMarker;

    /** True if the tier was restored from a backup. Restored data counts as new, as in a single server. */
    private final boolean isRestored;

    /** The cluster's id; empty if this node must create a new one. */
    private final String id;

    /**
     * A cluster's claim to a tier.
     *
     * @param id random; empty for a node whose Redis has none
     * @param name {@code cluster.name}
     * @param shards {@code cluster.shards}
     * @param redis address and prefix, without a login. An empty Redis there is the cluster's own that has lost its data.
     */
    public record Claim(String id, String name, int shards, String redis) {}

    /**
     * Checks that a node may use this tier, without writing anything.
     *
     * @param replacesRedis true if the cluster moves to another Redis: the operator has confirmed, with {@code --take-prefix},
     *     that this empty Redis replaces the old one
     * @throws IllegalStateException naming the setting that doesn't fit
     */
    public ClusterIdentity(ObjectStore store, Claim node, boolean replacesRedis) throws IOException {
        this.store = store;
        this.node = node;
        InitMarker marker = readAgainIfChanged();
        hasInitMarker = marker != null;
        isRestored = marker != null && marker.isOfBackup();
        // Find the cluster by the id in Redis. If Redis has none, find it by Redis's address.
        id = claims.values().stream()
                .filter(claim -> node.id.isEmpty() ? claim.redis.equals(node.redis) : claim.id.equals(node.id))
                .map(Claim::id)
                .findAny()
                .orElse("");
        // Redis names a cluster that this tier doesn't know, so the two don't belong together.
        if (id.isEmpty() && !node.id.isEmpty()) {
            throw new IllegalStateException(
                    "this isn't the tier of the cluster on " + node.redis
                            + (hasInitMarker
                                    ? "; a restored or copied tier needs an empty Redis, or another redis.prefix"
                                    : "; use the tier.url and redis.url of the other nodes, and check that the tier's disk is mounted"));
        }
        claims.values().forEach(claim -> check(claim, replacesRedis));
        // Without any claim, this is the cluster's first node. The tier must then be empty, or a copy that was made for
        // this cluster. The owners of a single server's tier have claims of another kind, in another folder.
        if (claims.isEmpty() && marker != null) {
            marker.admit(node.name, node.shards);
        } else if (claims.isEmpty() && !TierContents.claims(store).isEmpty()) {
            throw new IllegalStateException("this is the tier of a single server, whose streams a cluster wouldn't see;"
                    + " give the cluster a tier.url of its own, and copy them with `tidemark cluster init --from`");
        }
    }

    /** Reads with retries, because another node may remove the {@link InitMarker} between the listing and the read. */
    private @Nullable InitMarker readAgainIfChanged() throws IOException {
        for (int reads = 1; ; reads++) {
            try {
                return read();
            } catch (IOException e) {
                if (reads == READS_MAX) {
                    throw e;
                }
            }
        }
    }

    /** Reads the claims, and returns the {@link InitMarker}; null if there is none. */
    private @Nullable InitMarker read() throws IOException {
        InitMarker marker = null;
        claims.clear();
        for (ObjectStore.Stored object : FormatMark.checked(store.list(FOLDER, "", Integer.MAX_VALUE))) {
            if (object.name().equals(InitMarker.NAME)) {
                marker = InitMarker.read(store, object);
            } else {
                JsonObject json = Buffer.buffer(store.get(object.name(), 0, Math.toIntExact(object.bytes())))
                        .toJsonObject();
                claimedBegin = Math.max(claimedBegin, json.getInteger("began_with", 1));
                claims.put(
                        object.name(),
                        new Claim(
                                json.getString("id"),
                                json.getString("name"),
                                json.getInteger("shards"),
                                json.getString("redis")));
            }
        }
        return marker;
    }

    /**
     * Refuses this node if a stored claim has other settings, or if the node's Redis is unknown and no move was
     * confirmed.
     */
    private void check(Claim claim, boolean replacesRedis) {
        String owned = "the tier belongs to the cluster '" + claim.name + "' with " + claim.shards + " shards on "
                + claim.redis;
        if (!claim.name.equals(node.name) || claim.shards != node.shards) {
            throw new IllegalStateException(owned + "; use that cluster.name and cluster.shards, or another tier.url");
        }
        if (id.isEmpty() && !replacesRedis) {
            throw new IllegalStateException(owned + "; use that redis.url and redis.prefix, or another tier.url."
                    + " If that Redis and its nodes are gone for good, start once with --take-prefix");
        }
    }

    /**
     * Returns the {@link StoredFormat} with which the cluster's data began. Every release that has written the data
     * knows this format, so features up to it are on by default. A new or restored cluster begins with {@link
     * StoredFormat#LONG_FILES}; any other has the value in its claims.
     */
    public int beganWith() {
        boolean isNew = claims.isEmpty() && (!hasInitMarker || isRestored);
        return isNew ? StoredFormat.LONG_FILES : claimedBegin;
    }

    /**
     * Stores the node's claim if it is missing, and returns the id to write to Redis. With a new Redis, the claims of
     * the old one are deleted.
     */
    public String store(Path data) throws IOException {
        String ours = id.isEmpty() ? UUID.randomUUID().toString() : id;
        if (!claims.containsValue(new Claim(ours, node.name, node.shards, node.redis))) {
            JsonObject json = JsonObject.of("id", ours, "name", node.name, "shards", node.shards, "redis", node.redis);
            if (beganWith() > 1) {
                json.put("began_with", beganWith());
            }
            store.putText(FOLDER + UUID.randomUUID() + ".json", json + "\n", data.resolve("cluster.part"));
        }
        // A new id was made, so any other claims are of a Redis that the operator has replaced.
        if (id.isEmpty()) {
            for (String old : claims.keySet()) {
                store.delete(old);
            }
        }
        if (hasInitMarker) {
            store.delete(InitMarker.NAME);
        }
        return ours;
    }
}
