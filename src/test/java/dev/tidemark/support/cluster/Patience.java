package dev.tidemark.support.cluster;

import java.util.HashMap;
import java.util.Map;

/**
 * The time for which the nodes of a test wait for a silent one. It is long, so that a busy machine moves no shards. A killed node loses
 * its shards at once all the same, because its port refuses connections.
 */
public final class Patience {
    public static final String SETTING = "TIDEMARK_CLUSTER_DEAD_AFTER";
    public static final String LONG = "30s";
    /** The server's own default, for tests that pause a node or cut it off. */
    public static final String SHORT = "2500ms";

    private Patience() {}

    /** Makes a node patient with other nodes, with a moving shard and with Redis, unless its settings say otherwise. */
    public static Map<String, String> withDefault(Map<String, String> settings) {
        Map<String, String> all = new HashMap<>(settings);
        if (all.containsKey("TIDEMARK_CLUSTER_NAME")) {
            all.putIfAbsent(SETTING, LONG);
            if (LONG.equals(all.get(SETTING))) {
                all.putIfAbsent("TIDEMARK_CLUSTER_HOLD", LONG);
                all.putIfAbsent("TIDEMARK_REDIS_COMMAND_TIMEOUT", LONG);
            }
        }
        return all;
    }
}
