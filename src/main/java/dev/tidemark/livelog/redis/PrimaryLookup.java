package dev.tidemark.livelog.redis;

import dev.tidemark.livelog.LiveLogException;
import dev.tidemark.livelog.LiveLogException.Kind;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.redis.client.Command;
import io.vertx.redis.client.ProtocolVersion;
import io.vertx.redis.client.RedisConnection;
import io.vertx.redis.client.Request;
import io.vertx.redis.client.Response;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The servers that know where the primary with our keys is: Redis Sentinels, or the nodes of a Redis Cluster. Both replace a dead primary with a replica, so
 * they are asked before each connection.
 *
 * @param primary name of the primary in the configuration of the Sentinels; empty for a cluster
 * @param servers addresses of nodes, or of some {@link Sentinels}
 */
public record PrimaryLookup(String primary, List<RedisAddress> servers) {
    public PrimaryLookup {
        servers = List.copyOf(servers);
    }

    boolean isCluster() {
        return primary.isEmpty();
    }

    /**
     * Asks all servers at once, because one on a dead machine doesn't respond. The first address that arrives is used. Runs on an event loop, and takes about
     * the connect timeout at most.
     */
    Future<RedisAddress> locate(Vertx vertx, RedisSettings settings) {
        if (!isCluster()) {
            return Sentinels.of(this).locate(vertx, settings);
        }
        Promise<RedisAddress> first = Promise.promise();
        List<Future<RedisAddress>> responses = servers.stream()
                .map(server -> ask(
                                vertx.getOrCreateContext(),
                                settings.withAddress(server),
                                node -> ofSlot(node, settings.keys().owner()))
                        .map(there -> at(there, server, settings.address()))
                        .onSuccess(first::tryComplete))
                .toList();
        Future.any(responses)
                .onFailure(none -> first.tryFail(notFound(responses.stream()
                        .map(response -> String.valueOf(response.cause().getMessage())))));
        return first.future();
    }

    /** True if most Sentinels name the primary that {@code address} leads to. */
    Future<Boolean> majorityNames(RedisAddress address, Vertx vertx, RedisSettings settings) {
        return Sentinels.of(this).elect(address, vertx, settings);
    }

    /** @param there host and port. A node that doesn't know its own host leaves that out, and means the one where it was asked */
    static RedisAddress at(Response there, RedisAddress asked, RedisAddress redis) {
        @Nullable Response host = there.get(0);
        String name = host == null || host.toString().isEmpty() ? asked.host() : host.toString();
        RedisAddress primary = redis.at(name, there.get(1).toInteger(), null);
        // Servers mostly name an IP address, while certificates have the name that stands in the URL.
        return RedisTls.isName(name)
                ? primary
                : primary.alsoNamed(Objects.requireNonNullElse(asked.tls().name(), asked.host()));
    }

    /**
     * Asks one server, on a connection of its own.
     *
     * @param question has the result null if the server doesn't know the primary
     */
    <T> Future<T> ask(
            Context context, RedisSettings settings, Function<RedisConnection, Future<@Nullable T>> question) {
        RedisAddress server = settings.address();
        Future<DedicatedConnection> opened =
                DedicatedConnection.open(context, settings, settings.connectMs(), ProtocolVersion.RESP2);
        return opened.map(DedicatedConnection::connection)
                .compose(question)
                .timeout(settings.connectMs(), TimeUnit.MILLISECONDS)
                .transform(responded -> {
                    opened.onSuccess(own -> own.client().close());
                    if (responded.failed()) {
                        return Future.failedFuture(RedisErrors.ofConnect(responded.cause(), server));
                    }
                    @Nullable T there = responded.result();
                    return there == null
                            ? Future.failedFuture(server.server() + " doesn't know "
                                    + (isCluster() ? "who has our slot" : "'" + primary + "'"))
                            : Future.succeededFuture(there);
                });
    }

    /** Asks a node of a cluster for the primary that has the slot of a key; null if there is none. */
    private static Future<@Nullable Response> ofSlot(RedisConnection connection, String key) {
        Future<Response> slot =
                connection.send(Request.cmd(Command.CLUSTER).arg("KEYSLOT").arg(key));
        // Each range of slots is its first and last one, the primary, and the replicas.
        return connection
                .send(Request.cmd(Command.CLUSTER).arg("SLOTS"))
                .compose(ranges -> slot.map(number -> {
                    for (Response range : ranges) {
                        if (range.get(0).toInteger() <= number.toInteger()
                                && number.toInteger() <= range.get(1).toInteger()) {
                            return range.get(2);
                        }
                    }
                    return null;
                }));
    }

    LiveLogException notFound(Stream<String> failures) {
        return new LiveLogException(
                Kind.NOT_SENT,
                (isCluster() ? "no node of the cluster" : "no Sentinel") + " tells where the primary is: "
                        + failures.distinct().sorted().collect(Collectors.joining("; ")));
    }

    /** Checks that a new connection leads to a primary. A server that was cut off may still name the old one, a replica by now. */
    static Future<RedisLink> confirm(RedisLink link) {
        return link.sendIfAllowed(Request.cmd(Command.ROLE)).compose(role -> {
            if (role == null || "master".equals(role.get(0).toString())) {
                return Future.succeededFuture(link);
            }
            link.close();
            return Future.failedFuture(new LiveLogException(
                    Kind.NOT_SENT, "Redis at " + link.address() + " is a replica, though it was named as the primary"));
        });
    }

    /** Start of a URL's scheme, servers and name, as in a URL. */
    @Override
    public String toString() {
        String places = servers.stream().map(RedisAddress::server).collect(Collectors.joining(","));
        return isCluster() ? "+cluster://" + places : "+sentinel://" + places + "/" + primary;
    }
}
