package dev.tidemark.cluster;

import dev.tidemark.cluster.init.InitMarker;
import dev.tidemark.tier.FormatMark;
import dev.tidemark.tier.ObjectStore;
import dev.tidemark.tier.TierContents;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * Checks at a node's start that its tier, its Redis and its settings belong to the same cluster. Two clusters in one
 * tier would overwrite each other's history, and with another number of shards no stream would be found. Calls block.
 *
 * <p>A cluster has a random id. Redis holds that id, and the tier holds <i>claims</i>: objects named
 * <code>cluster/&lt;random&gt;.json</code>, each with the id, the settings and the address of Redis. There are several
 * claims if nodes first started at the same time, if Redis has had several addresses, or if the {@link DefaultLimits} have changed. The constructor finds one of
 * these cases:
 *
 * <ul>
 *   <li>Redis has an id, and a claim has the same. This is the usual start.
 *   <li>Redis has an id that no claim has. The node is refused.
 *   <li>Redis has no id, and the tier has no claim. The node is the first of a new cluster, and creates the id.
 *   <li>Redis has no id, but a claim has its address. Redis has lost its data, and gets the id back.
 *   <li>Redis has no id, and the claims have other addresses. The node is refused, unless the operator has confirmed
 *       the move to another Redis. The cluster then gets a new id.
 * </ul>
 *
 * <p>The caller reads Redis's id first, and writes it only after {@link #store}. So Redis never has an id that the tier
 * lacks.
 */
public final class ClusterIdentity {
    private static final String FOLDER = "cluster/";
    private static final int READS_MAX = 3;

    private final ObjectStore store;
    /** The tier's claims, by the names of their objects. */
    private final Map<String, Claim> claims = new HashMap<>();

    /** The limits in the tier's claims. Those of release 0.7.0 and before have none. */
    private final List<DefaultLimits> limits = new ArrayList<>();
    /** This node's settings, with the id that Redis has. */
    private final Claim node;

    /**
     * True if the tier has an {@link InitMarker}: it was copied from a single server or a backup, and no node has used it
     * yet.
     */
    private final boolean hasInitMarker;

    /** The cluster's id; empty if this node must create a new one. */
    private final String id;

    /**
     * A cluster's claim to a tier.
     *
     * @param id random; empty for a node whose Redis has none
     * @param name {@code cluster.name}
     * @param shards {@code cluster.shards}
     * @param redis address and prefix of the cluster's Redis, without a login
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
        limits.clear();
        for (ObjectStore.Stored object : FormatMark.checked(store.list(FOLDER, "", Integer.MAX_VALUE))) {
            if (object.name().equals(InitMarker.NAME)) {
                marker = InitMarker.read(store, object);
            } else {
                JsonObject json = Buffer.buffer(store.get(object.name(), 0, Math.toIntExact(object.bytes())))
                        .toJsonObject();
                if (json.getValue("defaults") instanceof JsonObject defaults) {
                    limits.add(DefaultLimits.parse(defaults));
                }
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

    /** Throws if the node's limits would remove events that the cluster keeps. */
    public void admit(DefaultLimits ofNode) {
        DefaultLimits inForce = DefaultLimits.inForce(limits);
        if (inForce != null) {
            inForce.admit(ofNode);
        }
    }

    /**
     * Stores the node's claim if it is missing or changes the cluster's limits, and returns the id to write to Redis. With a new Redis, the claims of
     * the old one are deleted.
     *
     * @param data the node's directory, for a temporary file
     */
    public String store(Path data, DefaultLimits ofNode) throws IOException {
        String ours = id.isEmpty() ? UUID.randomUUID().toString() : id;
        DefaultLimits before = DefaultLimits.inForce(limits);
        DefaultLimits after = before == null ? ofNode : before.joinedWith(ofNode);
        if (!claims.containsValue(new Claim(ours, node.name, node.shards, node.redis)) || !after.equals(before)) {
            JsonObject json = JsonObject.of("id", ours, "name", node.name, "shards", node.shards, "redis", node.redis);
            json.put("defaults", after.toJson());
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
