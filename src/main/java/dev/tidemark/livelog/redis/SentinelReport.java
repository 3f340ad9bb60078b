package dev.tidemark.livelog.redis;

import io.vertx.core.Future;
import io.vertx.redis.client.Command;
import io.vertx.redis.client.RedisConnection;
import io.vertx.redis.client.Request;
import io.vertx.redis.client.Response;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * All that one Sentinel knows of a primary. A Sentinel may forbid any question but that for the primary's address.
 *
 * @param at the address at which the Sentinel was asked
 * @param id empty if the Sentinel doesn't report both itself and the others, which are empty then
 * @param primaryRun the run id of the process at the address {@code primary}; empty if unknown
 * @param quorum number of Sentinels that must agree on a failure of the primary; 0 if unknown
 */
record SentinelReport(
        RedisAddress at,
        String id,
        RedisAddress primary,
        String primaryRun,
        int quorum,
        List<Peer> others,
        List<Replica> replicas) {
    /**
     * Another Sentinel, which stays in the report however long it is down.
     *
     * @param at the address that it announces, with the login and TLS of {@code redis.url}
     * @param silentMs time since its last response to the reporting Sentinel
     */
    record Peer(String id, RedisAddress at, boolean isDown, long silentMs) {}

    /** @param address host and port, as the primary lists them */
    record Replica(String address, String run, boolean isPromotable) {}

    /**
     * Asks a Sentinel. The result is null if that doesn't know the name.
     *
     * @param redis has the login to the primary
     */
    static Future<@Nullable SentinelReport> ask(
            RedisConnection sentinel, RedisAddress at, String name, RedisAddress redis) {
        Function<String, Future<@Nullable Response>> about = question ->
                sentinel.send(Request.cmd(Command.SENTINEL).arg(question).arg(name));
        Future<@Nullable Response> named = about.apply("GET-MASTER-ADDR-BY-NAME");
        Future<String> id =
                sentinel.send(Request.cmd(Command.SENTINEL).arg("MYID")).map(String::valueOf);
        Future<List<Peer>> others = about.apply("SENTINELS").map(list -> each(list, fields -> peer(fields, at)));
        Future<List<Replica>> replicas = about.apply("REPLICAS").map(list -> each(list, SentinelReport::replica));
        Future<Map<String, String>> primary = about.apply("MASTER").map(RedisLiveLog::pairs);
        return Future.join(id, others, replicas, primary)
                .transform(ended -> named.map(there -> {
                    if (there == null) {
                        return null;
                    }
                    // Without its id, a Sentinel can't be found in the lists of the others, and would vote twice.
                    boolean isKnown = id.succeeded() && others.succeeded();
                    Map<String, String> fields = primary.succeeded() ? primary.result() : Map.of();
                    // The leader of a failover names the new primary at once, but describes the old one until all
                    // replicas follow.
                    boolean isDescribed =
                            (there.get(0) + ":" + there.get(1)).equals(fields.get("ip") + ":" + fields.get("port"));
                    return new SentinelReport(
                            at,
                            isKnown ? id.result() : "",
                            PrimaryLookup.at(there, at, redis),
                            isDescribed ? fields.getOrDefault("runid", "") : "",
                            Integer.parseInt(fields.getOrDefault("quorum", "0")),
                            isKnown ? others.result() : List.of(),
                            replicas.succeeded() ? replicas.result() : List.of());
                }));
    }

    private static <T> List<T> each(@Nullable Response list, Function<Map<String, String>, T> read) {
        List<T> all = new ArrayList<>();
        Objects.requireNonNull(list).forEach(item -> all.add(read.apply(RedisLiveLog.pairs(item))));
        return all;
    }

    private static Peer peer(Map<String, String> fields, RedisAddress asked) {
        String host = fields.getOrDefault("ip", "");
        RedisAddress at = asked.at(host, Integer.parseInt(fields.getOrDefault("port", "0")), null);
        return new Peer(
                fields.getOrDefault("runid", ""),
                RedisTls.isName(host) ? at : at.alsoNamed(asked.host()),
                fields.getOrDefault("flags", "").contains("s_down") || at.port() == 0,
                Long.parseLong(fields.getOrDefault("last-ok-ping-reply", Long.toString(Long.MAX_VALUE))));
    }

    private static Replica replica(Map<String, String> fields) {
        return new Replica(
                fields.get("ip") + ":" + fields.get("port"),
                fields.getOrDefault("runid", ""),
                !"0".equals(fields.getOrDefault("slave-priority", fields.get("replica-priority"))));
    }
}
