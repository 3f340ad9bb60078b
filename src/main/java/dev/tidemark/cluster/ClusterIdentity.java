package dev.tidemark.cluster;

import dev.tidemark.tier.ObjectStore;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.UUID;

/**
 * Binds a tier to one cluster. Two clusters in one tier would overwrite each other's history, and with another number of shards no stream
 * would be found. The first node stores this record as <code>cluster/&lt;random&gt;.json</code>, and its id in Redis too.
 *
 * @param id random
 * @param name {@code cluster.name}
 * @param shards {@code cluster.shards}
 * @param redis address and prefix, without a login. An empty Redis there is the cluster's own that has lost its data.
 */
public record ClusterIdentity(String id, String name, int shards, String redis) {
    private static final String FOLDER = "cluster/";

    /** The identity in a tier; empty if no cluster has used it. Nodes that began together have stored the same id. Blocks. */
    public static Optional<ClusterIdentity> read(ObjectStore store) throws IOException {
        List<ObjectStore.Stored> found = store.list(FOLDER, "", 1);
        if (found.isEmpty()) {
            return Optional.empty();
        }
        ObjectStore.Stored first = found.get(0);
        JsonObject json = Buffer.buffer(store.get(first.name(), 0, Math.toIntExact(first.bytes())))
                .toJsonObject();
        return Optional.of(new ClusterIdentity(
                json.getString("id"), json.getString("name"), json.getInteger("shards"), json.getString("redis")));
    }

    /** Stores this identity under a name that no other node uses. Blocks. */
    public void write(ObjectStore store, Path data) throws IOException {
        Path content = Files.writeString(
                data.resolve("cluster.part"),
                JsonObject.of("id", id, "name", name, "shards", shards, "redis", redis) + "\n");
        try {
            store.put(FOLDER + UUID.randomUUID() + ".json", content);
        } finally {
            Files.delete(content);
        }
    }

    public ClusterIdentity withId(String other) {
        return new ClusterIdentity(other, name, shards, redis);
    }

    /**
     * Checks that a node belongs to this cluster.
     *
     * @param node the node's settings, with the id that its Redis has; that is empty in a new Redis
     * @param moves true if the operator says that a new Redis takes the place of the old one
     * @throws IllegalStateException naming the setting that doesn't fit
     */
    public void admit(ClusterIdentity node, boolean moves) {
        String owned =
                "tier.url belongs to the cluster '" + name + "' with " + shards + " shards, which began on " + redis;
        if (!name.equals(node.name) || shards != node.shards) {
            throw new IllegalStateException(owned + "; use that cluster.name and cluster.shards, or another tier.url");
        }
        if (node.id.isEmpty() && !redis.equals(node.redis) && !moves) {
            throw new IllegalStateException(
                    owned + ", but " + node.redis + " doesn't know that cluster; use its redis.url and redis.prefix,"
                            + " or another tier.url. If its Redis and its nodes are gone for good, start once with --take-prefix");
        }
        if (!node.id.isEmpty() && !node.id.equals(id)) {
            throw new IllegalStateException(owned + ", but " + node.redis
                    + " has the events of another cluster; give each cluster a tier.url of its own");
        }
    }
}
