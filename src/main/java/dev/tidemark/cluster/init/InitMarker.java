package dev.tidemark.cluster.init;

import dev.tidemark.tier.ObjectStore;
import dev.tidemark.tier.StoreUrl;
import dev.tidemark.tier.TierContents;
import io.vertx.core.json.DecodeException;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.List;

/**
 * A marker object that says that a cluster's tier was copied from a single server's tier or a backup, and that no node
 * has used it yet. The first node checks the marker ({@link #admit}), and removes it.
 *
 * <p>An older release knows no such markers, and must not start on the copy. So the marker looks like the claim by
 * which another cluster owns this tier, and that release refuses it. The real content is in the field {@code init}:
 *
 * <pre>
 * cluster/init.json   {"id":"init","name":"(tidemark cluster init)","shards":0,"redis":"…","init":{"source":"s3://…","state":"COPYING",…}}
 * </pre>
 *
 * @param source URL of the single server's tier
 * @param claim the source's newest claim when it was copied; empty for a backup
 * @param cluster {@code cluster.name}
 * @param shards {@code cluster.shards}
 * @param trustsStop true if the first node may start although it can't read the source, where it would check that the
 *     single server has stayed stopped
 * @param run a random id, which distinguishes simultaneous runs
 */
public record InitMarker(
        String source, String claim, String cluster, int shards, State state, boolean trustsStop, String run) {
    /** Name of the object. */
    public static final String NAME = "cluster/init.json";

    /** The progress of the copy. */
    public enum State {
        /** The copy is unfinished, and no node may start. */
        COPYING,
        /** The copy has everything up to the server's clean stop. */
        WHOLE,
        /** The copy has all that the source has. Readers get a gap, because later events may be lost. */
        WITH_GAP
    }

    /** Reads the marker that a listing has found. Blocking I/O. */
    public static InitMarker read(ObjectStore store, ObjectStore.Stored object) throws IOException {
        byte[] bytes = store.get(object.name(), 0, Math.toIntExact(object.bytes()));
        try {
            JsonObject json =
                    new JsonObject(new String(bytes, StandardCharsets.UTF_8)).getJsonObject("init", new JsonObject());
            return new InitMarker(
                    json.getString("source", ""),
                    json.getString("claim", ""),
                    json.getString("cluster", ""),
                    json.getInteger("shards", 0),
                    State.valueOf(json.getString("state", "")),
                    json.getBoolean("trusts_stop", false),
                    json.getString("run", ""));
        } catch (DecodeException | ClassCastException | IllegalArgumentException e) {
            throw new IOException(NAME + " is damaged, or of a newer version", e);
        }
    }

    String format() {
        JsonObject init = new JsonObject()
                .put("source", source)
                .put("claim", claim)
                .put("cluster", cluster)
                .put("shards", shards)
                .put("state", state.name())
                .put("trusts_stop", trustsStop)
                .put("run", run);
        return new JsonObject()
                        .put("id", "init")
                        .put("name", "(tidemark cluster init)")
                        .put("shards", 0)
                        .put("redis", "no Redis yet: its first node must be of a newer version")
                        .put("init", init)
                + "\n";
    }

    private boolean isOfBackup() {
        return claim.isEmpty();
    }

    InitMarker in(State next) {
        return new InitMarker(source, claim, cluster, shards, next, trustsStop, run);
    }

    /**
     * Checks that the first node may start on this copy. Blocks, because it reads the source.
     *
     * @throws IllegalStateException saying why the cluster must not begin, and what to do
     */
    public void admit(String nodesCluster, int nodesShards) {
        String again = "`tidemark cluster init --from '" + source + "'`";
        if (!cluster.equals(nodesCluster) || shards != nodesShards) {
            throw new IllegalStateException("the tier was copied for the cluster '" + cluster + "' with " + shards
                    + " shards; use that cluster.name and cluster.shards, or copy to another tier.url");
        }
        if (isOfBackup()) {
            if (state == State.COPYING) {
                throw new IllegalStateException(
                        "the restore isn't finished; run `tidemark cluster restore '" + source + "'` again");
            }
            return;
        }
        if (state == State.COPYING) {
            throw new IllegalStateException(
                    "the copy of the single server's tier isn't finished; stop that server, and run " + again);
        }
        // The single server must not have run since the copy, or the cluster would lack its newer events. Every start
        // adds a claim, so the source's newest claim must still be the copied one. If the source can't be read or is
        // empty, only --trust-stop lets the node go on.
        String unseen = "there is nothing";
        try {
            List<ObjectStore.Stored> claims =
                    TierContents.claims(StoreUrl.parse(source).open());
            if (!claims.isEmpty()) {
                if (!new TierContents(claims, List.of()).claim().equals(claim)) {
                    throw new IllegalStateException("the single server has run since its tier was copied, and may"
                            + " have newer events; stop that server, and run " + again);
                }
                return;
            }
        } catch (IOException e) {
            unseen = String.valueOf(e.getMessage());
        }
        if (!trustsStop) {
            throw new IllegalStateException("the first node must see in " + source
                    + " that the single server has stayed stopped, but: " + unseen
                    + ". If no node can read there, run " + again + " once more, with --trust-stop");
        }
    }
}
