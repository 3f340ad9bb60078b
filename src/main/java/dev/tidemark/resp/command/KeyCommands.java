package dev.tidemark.resp.command;

import dev.tidemark.event.id.StreamName;
import dev.tidemark.event.settings.Units;
import dev.tidemark.resp.connection.Reply;
import dev.tidemark.resp.protocol.ErrorReply;
import dev.tidemark.resp.protocol.Request;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** The commands that list and inspect keys. Each stream is a key of type stream. */
final class KeyCommands {
    /** The version of Redis whose replies this port imitates. */
    static final String REDIS_VERSION = "7.0.15";

    private static final int SCAN_COUNT = 10;
    /** Most streams that one SCAN examines, whatever the client asks for. */
    private static final int SCAN_COUNT_MAX = 1_000;

    private static final int KEYS_AT_ONCE = 64;

    private final CommandPorts ports;

    KeyCommands(CommandPorts ports) {
        this.ports = ports;
    }

    Future<Void> type(Reply reply) {
        return reply.with(ports.exists(reply, 1), exists -> reply.out.word(exists ? "stream" : "none"));
    }

    Future<Void> exists(Reply reply) {
        Promise<Void> done = Promise.promise();
        countExisting(reply, 1, 0, done);
        return done.future();
    }

    /** Checks a batch of keys at a time, because a client may name thousands. */
    private void countExisting(Reply reply, int from, long before, Promise<Void> done) {
        int to = Math.min(reply.request.count(), from + KEYS_AT_ONCE);
        List<Future<Boolean>> asked = IntStream.range(from, to)
                .mapToObj(word -> ports.exists(reply, word))
                .toList();
        reply.on(Future.all(asked), done, all -> {
            long count = before + asked.stream().filter(Future::result).count();
            if (to < reply.request.count()) {
                reply.later(done, () -> countExisting(reply, to, count, done));
            } else {
                reply.out.number(count);
                done.complete();
            }
        });
    }

    /** {@code TTL} and {@code PTTL}: -1 for a key that never expires, -2 for none. */
    Future<Void> timeToLive(Reply reply, long unitMs) {
        return expiry(reply, unitMs, 0);
    }

    /** {@code EXPIRETIME} and {@code PEXPIRETIME}: like {@link #timeToLive}, but as a Unix time. */
    Future<Void> expireTime(Reply reply, long unitMs) {
        return expiry(reply, unitMs, ports.clock().wallMs());
    }

    private Future<Void> expiry(Reply reply, long unitMs, long fromMs) {
        StreamName name = reply.client.stream(reply.request.word(1));
        Future<Long> left = name == null
                ? Future.succeededFuture(-2L)
                : ports.keyspace()
                        .names()
                        .expiresInMs(name)
                        .map(ms -> ms == Units.NONE ? -1 : (fromMs + ms + unitMs / 2) / unitMs);
        return reply.with(CommandPorts.orIfAbsent(left, -2L), reply.out::number);
    }

    /** {@code MEMORY USAGE key [SAMPLES n]}: bytes of live log and archive. */
    Future<Void> memoryUsage(Reply reply) {
        Request request = reply.request;
        if (request.count() != 3 && (request.count() != 5 || !request.name(3).equals("samples"))) {
            throw ErrorReply.syntax();
        }
        StreamName name = reply.client.stream(request.word(2));
        Future<Long> bytes = name == null
                ? Future.succeededFuture(-1L)
                : ports.reads().seam(name).map(seam -> seam.liveBytes() + seam.archiveBytes());
        return reply.with(CommandPorts.orIfAbsent(bytes, -1L), known -> {
            if (known < 0) {
                reply.out.none();
            } else {
                reply.out.number(known);
            }
        });
    }

    Future<Void> size(Reply reply) {
        return reply.with(count(reply), reply.out::number);
    }

    private Future<Long> count(Reply reply) {
        return ports.keyspace().names().count(reply.client.readable());
    }

    Future<Void> keys(Reply reply) {
        return KeysCommand.run(reply, ports);
    }

    // ---- SCAN

    /** {@code SCAN cursor [MATCH pattern] [COUNT n] [TYPE type]}. */
    Future<Void> scan(Reply reply) {
        Request request = reply.request;
        long cursor = request.number(1, ErrorReply.error("invalid cursor"));
        int count = SCAN_COUNT;
        Glob match = null;
        boolean streams = true;
        for (int i = 2; i < request.count(); i += 2) {
            if (i + 1 == request.count()) {
                throw ErrorReply.syntax();
            }
            switch (request.name(i)) {
                case "match" -> match = new Glob(request.text(i + 1));
                case "type" -> streams = request.name(i + 1).equals("stream");
                case "count" -> count = scanCount(request.number(i + 1));
                default -> throw ErrorReply.syntax();
            }
        }
        return scan(reply, ports.cursors().nameAt(cursor), count, streams, match);
    }

    private Future<Void> scan(Reply reply, String after, int count, boolean streams, @Nullable Glob match) {
        return reply.with(ports.names(reply, after, count), page -> {
            long next = page.size() < count ? 0 : ports.cursors().after(page.get(count - 1));
            List<String> names = streams ? matching(page, match) : List.of();
            reply.out.array(2).text(Long.toString(next)).array(names.size());
            names.forEach(reply.out::text);
        });
    }

    private static int scanCount(long count) {
        if (count < 1) {
            throw ErrorReply.syntax();
        }
        return (int) Math.min(count, SCAN_COUNT_MAX);
    }

    static List<String> matching(List<String> names, @Nullable Glob match) {
        return names.stream()
                .filter(name -> match == null || match.matches(name))
                .toList();
    }

    // ---- INFO

    /** {@code INFO [section …]}: the fields that Redis clients and browsing tools read. */
    Future<Void> info(Reply reply) {
        List<String> wanted = IntStream.range(1, reply.request.count())
                .mapToObj(reply.request::name)
                .toList();
        boolean all = wanted.isEmpty() || wanted.stream().anyMatch(List.of("all", "default", "everything")::contains);
        // Clients ask for INFO when they connect. So an unreachable shard costs only the section that counts the keys.
        Future<Long> keys =
                all || wanted.contains("keyspace") ? count(reply).otherwise(-1L) : Future.succeededFuture(-1L);
        return reply.with(keys, count -> info(reply, name -> all || wanted.contains(name), count));
    }

    /** @param keys negative if the number isn't known */
    private void info(Reply reply, Predicate<String> wanted, long keys) {
        Map<String, String> sections = new LinkedHashMap<>();
        sections.put(
                "server", "redis_version:" + REDIS_VERSION + "\r\nredis_mode:standalone\r\nserver_name:tidemark\r\n");
        sections.put("clients", "blocked_clients:" + ports.blocked() + "\r\n");
        sections.put("persistence", "loading:0\r\n");
        sections.put("replication", "role:master\r\nconnected_slaves:0\r\n");
        sections.put("cluster", "cluster_enabled:0\r\n");
        if (keys >= 0) {
            sections.put("keyspace", "db0:keys=" + keys + ",expires=0,avg_ttl=0\r\n");
        }
        StringBuilder text = new StringBuilder();
        sections.forEach((name, lines) -> {
            if (wanted.test(name)) {
                text.append(text.isEmpty() ? "# " : "\r\n# ")
                        .append(name.substring(0, 1).toUpperCase(Locale.ROOT))
                        .append(name, 1, name.length())
                        .append("\r\n")
                        .append(lines);
            }
        });
        reply.out.lines(text.toString());
    }
}
