package dev.tidemark.livelog.redis;

import dev.tidemark.runtime.VertxContexts;
import io.vertx.core.Future;
import io.vertx.redis.client.Command;
import io.vertx.redis.client.Request;
import io.vertx.redis.client.Response;
import io.vertx.redis.client.ResponseType;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Facts that a Redis reports about itself. They decide whether that Redis is fit for Tidemark: 6.2 or newer, with an append-only file and without eviction.
 * ACLs may forbid {@code INFO} and {@code CONFIG}. An unknown {@code appendfsync} counts as {@code everysec}, Redis's
 * default. Other unknown facts are accepted, with a warning.
 *
 * @param product name and version for people, such as {@code Valkey 9.1.0}
 * @param version of Redis, such as {@code 6.2.11}; other products name one that they are compatible with
 * @param runId changes with every start of Redis
 * @param aof true if Redis keeps an append-only file
 * @param appendfsync {@code always}, {@code everysec}, {@code no}, or a text for a suspended one; {@code unknown} if Redis doesn't report it
 * @param policy the {@code maxmemory-policy}; {@code unknown} if Redis doesn't report it
 * @param maxmemory bytes; 0 for no limit
 * @param usedMemory bytes that count against the limit
 * @param promoted true if Redis was a replica before: the newest entries of its master may not have reached it
 * @param cluster true if Redis is a node of a cluster
 * @param warnings sentences that an operator should know
 */
public record RedisFacts(
        String product,
        String version,
        String runId,
        boolean aof,
        String appendfsync,
        String policy,
        long maxmemory,
        long usedMemory,
        boolean promoted,
        boolean cluster,
        List<String> warnings) {
    /** Stands for a fact that Redis doesn't report. */
    public static final String UNKNOWN = "unknown";
    /** A longer {@code cluster-node-timeout} gets a warning. */
    private static final long NODE_TIMEOUT_MS_MAX = 2_000;

    /** Stands for any {@code appendfsync} that rewrites of the file suspend. It is as weak as {@code no}. */
    private static final String PAUSED = "suspended by no-appendfsync-on-rewrite";

    /** The values of {@code appendfsync}, from the safest to the weakest. */
    private static final List<String> FSYNCS = List.of("always", "everysec", "no");

    public RedisFacts {
        warnings = List.copyOf(warnings);
    }

    /** The same with one more warning. */
    public RedisFacts with(String warning) {
        List<String> more = new ArrayList<>(warnings);
        more.add(warning);
        return new RedisFacts(
                product, version, runId, aof, appendfsync, policy, maxmemory, usedMemory, promoted, cluster, more);
    }

    /** Asks a Redis for its facts. */
    static Future<RedisFacts> ask(RedisLink link) {
        // One command at a time, because the link may also carry appends, within a limit of bytes in flight.
        Future<String> fsync = setting(link, "appendfsync")
                .compose(named -> setting(link, "no-appendfsync-on-rewrite")
                        .map(pauses -> pauses.equals("yes") && !named.equals("no") ? PAUSED : named));
        Future<String> info = fsync.compose(known -> link.sendIfAllowed(Request.cmd(Command.INFO)))
                .map(RedisFacts::text);
        return info.compose(sections ->
                        sections.isEmpty() ? askWithoutInfo(link, fsync) : fsync.map(value -> of(sections, value)))
                .compose(facts ->
                        facts.cluster ? facts.withCluster(link) : VertxContexts.succeeded(link.context(), facts));
    }

    private static Future<String> setting(RedisLink link, String name) {
        return link.sendIfAllowed(Request.cmd(Command.CONFIG).arg("GET").arg(name))
                .map(RedisFacts::text);
    }

    /** Takes persistence and eviction from the configuration, in the words of {@code INFO}. */
    private static Future<RedisFacts> askWithoutInfo(RedisLink link, Future<String> fsync) {
        Future<String> aof = setting(link, "appendonly");
        Future<String> policy = setting(link, "maxmemory-policy");
        return Future.all(fsync, aof, policy).map(all -> {
            String info = (aof.result().equals("no") ? "aof_enabled:0\n" : "")
                    + (policy.result().isEmpty() ? "" : "maxmemory_policy:" + policy.result());
            return of(info, fsync.result());
        });
    }

    /** Adds warnings about settings of a Redis Cluster that make its failures longer or larger. */
    private Future<RedisFacts> withCluster(RedisLink link) {
        return link.sendIfAllowed(Request.cmd(Command.CONFIG).arg("GET").arg("cluster-*"))
                .map(response -> {
                    RedisFacts facts = this;
                    long timeoutMs = number(value(response, "cluster-node-timeout"));
                    if (timeoutMs > NODE_TIMEOUT_MS_MAX) {
                        facts = facts.with("cluster-node-timeout is " + timeoutMs
                                + ": when a primary dies, appends get 503 for longer than that; better is "
                                + NODE_TIMEOUT_MS_MAX + " (ms) or less");
                    }
                    if ("yes".equals(value(response, "cluster-require-full-coverage"))) {
                        facts = facts.with(
                                "cluster-require-full-coverage is yes: if any part of the Redis Cluster is away,"
                                        + " all of it refuses appends; better is no");
                    }
                    return facts;
                });
    }

    private static String value(@Nullable Response configuration, String name) {
        Response value = configuration == null ? null : configuration.get(name);
        return value == null ? "" : value.toString();
    }

    /** Asks a Redis how full it is. The other facts stay unknown. */
    static Future<RedisFacts> askMemory(RedisLink link) {
        return link.sendIfAllowed(Request.cmd(Command.INFO).arg("memory")).map(section -> of(text(section), ""));
    }

    /** A response as text, or the value in a pair of name and value. Empty if Redis has forbidden the command. */
    private static String text(@Nullable Response response) {
        Response value = response;
        if (response != null && response.type() == ResponseType.MULTI) {
            value = response.size() < 2 ? null : response.get(1);
        }
        return value == null ? "" : value.toString();
    }

    /**
     * Parses the responses.
     *
     * @param info response to {@code INFO}; empty if that was refused
     * @param appendfsync response to {@code CONFIG GET}; empty if that was refused
     */
    static RedisFacts of(String info, String appendfsync) {
        Map<String, String> lines = new HashMap<>();
        info.lines().forEach(line -> {
            int colon = line.indexOf(':');
            lines.putIfAbsent(colon < 0 ? line : line.substring(0, colon), line.substring(colon + 1));
        });
        String version = lines.getOrDefault("redis_version", UNKNOWN);
        return new RedisFacts(
                lines.containsKey("valkey_version") ? "Valkey " + lines.get("valkey_version") : "Redis " + version,
                version,
                lines.getOrDefault("run_id", UNKNOWN),
                hasAof(lines),
                appendfsync.isEmpty() ? UNKNOWN : appendfsync,
                lines.getOrDefault("maxmemory_policy", UNKNOWN),
                number(lines, "maxmemory"),
                // Redis doesn't count some of its buffers against the limit.
                Math.max(0, number(lines, "used_memory") - number(lines, "mem_not_counted_for_evict")),
                // Redis remembers an earlier history if it was a replica that became the master.
                !lines.getOrDefault("master_replid2", "").matches("0*"),
                "1".equals(lines.get("cluster_enabled")) || "cluster".equals(lines.get("redis_mode")),
                warnings(version.equals(UNKNOWN), lines, appendfsync));
    }

    private static boolean hasAof(Map<String, String> lines) {
        return !"0".equals(lines.get("aof_enabled"));
    }

    private static long number(Map<String, String> lines, String name) {
        return number(lines.getOrDefault(name, ""));
    }

    private static long number(String text) {
        return text.matches("\\d{1,18}") ? Long.parseLong(text) : 0;
    }

    private static List<String> warnings(boolean noInfo, Map<String, String> lines, String appendfsync) {
        List<String> warnings = new ArrayList<>();
        if (noInfo) {
            warnings.add("Redis doesn't allow INFO: its version and its state can't be checked");
        }
        if (hasAof(lines) && appendfsync.isEmpty()) {
            warnings.add(
                    "Redis doesn't allow CONFIG GET: whether appendfsync loses acknowledged events can't be checked");
        } else if (hasAof(lines) && !appendfsync.equals("always")) {
            warnings.add(
                    "appendfsync is " + appendfsync + ": a kill of Redis or a power loss may take acknowledged events"
                            + " that aren't folded yet; with always it takes none");
        }
        if (!hasAof(lines)) {
            warnings.add("Redis has no append-only file: its restart takes all events that aren't folded yet");
        }
        String policy = lines.getOrDefault("maxmemory_policy", UNKNOWN);
        if (evicts(policy)) {
            warnings.add("maxmemory-policy is " + policy + ": Redis may evict events that aren't folded yet");
        }
        if ("slave".equals(lines.get("role"))) {
            warnings.add("Redis is a replica: it refuses appends");
        }
        return warnings;
    }

    /** True if a policy may take our keys. Those named {@code volatile-…} take only keys with a time to live, and ours have none. */
    private static boolean evicts(String policy) {
        return !policy.equals("noeviction") && !policy.startsWith("volatile-") && !policy.equals(UNKNOWN);
    }

    /** True if every acknowledged entry is on Redis's disk. */
    public boolean syncsAlways() {
        return aof && appendfsync.equals("always");
    }

    /** All reasons why this Redis isn't allowed with these settings; null if there is none. */
    @Nullable
    String refusal(RedisSettings settings) {
        List<String> reasons = new ArrayList<>();
        if (!version.equals(UNKNOWN) && !isAtLeast(version, 6, 2)) {
            reasons.add("Redis is " + version + "; Tidemark needs 6.2 or newer");
        }
        if (cluster && !settings.address().isCluster()) {
            reasons.add(
                    "Redis is a node of a cluster (cluster-enabled yes), and may not have our keys; name the cluster in"
                            + " redis.url: redis+cluster://HOST:PORT,HOST:PORT");
        }
        if (evicts(policy) && !settings.safety().allowEviction()) {
            reasons.add(
                    "Redis's maxmemory-policy is " + policy
                            + ", which deletes events before they are folded; allowed are"
                            + " noeviction and volatile-*, in Redis's configuration or your provider's settings; or set redis.allow_eviction to take the loss");
        }
        if (!aof && !settings.safety().allowVolatile()) {
            reasons.add(
                    "Redis's appendonly is no, so that its restart loses events that aren't folded yet; allowed is yes;"
                            + " where that can't be had, as with some managed services, set redis.allow_volatile to take the loss");
        }
        String fsync = appendfsync.equals(UNKNOWN) ? "everysec" : appendfsync.equals(PAUSED) ? "no" : appendfsync;
        if (aof
                && FSYNCS.indexOf(fsync) > FSYNCS.indexOf(settings.safety().fsync())
                && !settings.safety().allowVolatile()) {
            reasons.add((appendfsync.equals(UNKNOWN)
                            ? "Redis doesn't allow CONFIG GET, so its appendfsync may lose acknowledged events; allow that (+config|get)"
                            : "Redis's appendfsync is " + appendfsync
                                    + ", which loses acknowledged events in a power loss; set "
                                    + (appendfsync.equals(PAUSED)
                                            ? "that to no"
                                            : "it to " + settings.safety().fsync()))
                    + ", or set redis.fsync to " + fsync + " to take the loss");
        }
        return reasons.isEmpty() ? null : String.join(". ", reasons);
    }

    public static boolean isAtLeast(String version, int major, int minor) {
        String[] parts = ("0" + version + ".0").split("[^0-9]+", -1);
        int first = Integer.parseInt(parts[0]);
        return first > major || (first == major && Integer.parseInt(parts[1]) >= minor);
    }
}
