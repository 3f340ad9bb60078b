package dev.tidemark.resp.command;

import dev.tidemark.resp.connection.Answer;
import dev.tidemark.resp.connection.Client;
import dev.tidemark.resp.protocol.ErrorReply;
import dev.tidemark.resp.protocol.Request;
import dev.tidemark.stream.LiveStream;
import io.vertx.core.Future;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** The commands with which clients look around: a stream is a key of type stream that never expires. */
final class KeyCommands {
    /** Version of Redis whose answers are given here. */
    static final String REDIS_VERSION = "7.0.15";

    private static final int SCAN_COUNT = 10;
    /** Most streams that one SCAN looks at, whatever the client asks for. */
    private static final int SCAN_COUNT_MAX = 1_000;

    private final CommandPorts ports;

    KeyCommands(CommandPorts ports) {
        this.ports = ports;
    }

    private static boolean exists(Answer answer, int word) {
        return answer.client.stream(answer.request.word(word)) != null;
    }

    static void type(Answer answer) {
        answer.out.word(exists(answer, 1) ? "stream" : "none");
    }

    static void exists(Answer answer) {
        int count = 0;
        for (int i = 1; i < answer.request.count(); i++) {
            count += exists(answer, i) ? 1 : 0;
        }
        answer.out.number(count);
    }

    /** {@code TTL} and {@code PTTL}: -1 for a key that never expires, -2 for none. */
    static void timeToLive(Answer answer) {
        answer.out.number(exists(answer, 1) ? -1 : -2);
    }

    /** {@code MEMORY USAGE key [SAMPLES n]}: bytes of live log and archive. */
    Future<Void> memoryUsage(Answer answer) {
        Request request = answer.request;
        if (request.count() != 3 && (request.count() != 5 || !request.name(3).equals("samples"))) {
            throw ErrorReply.syntax();
        }
        LiveStream stream = answer.client.stream(request.word(2));
        if (stream == null) {
            answer.out.none();
            return Future.succeededFuture();
        }
        return ports.reads()
                .seam(stream.name())
                .onSuccess(seam -> answer.out.number(seam.liveBytes() + seam.archiveBytes()))
                .mapEmpty();
    }

    static void size(Answer answer) {
        answer.out.number(size(answer.client));
    }

    private static int size(Client client) {
        return client.streams("", Integer.MAX_VALUE).size();
    }

    // ---- SCAN

    /** {@code SCAN cursor [MATCH pattern] [COUNT n] [TYPE type]}. */
    void scan(Answer answer) {
        Request request = answer.request;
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
        List<LiveStream> page = answer.client.streams(ports.cursors().place(cursor), count);
        long next = page.size() < count
                ? 0
                : ports.cursors().after(page.get(count - 1).name().value());
        List<String> names = streams ? names(page, match) : List.of();
        answer.out.array(2).text(Long.toString(next)).array(names.size());
        names.forEach(answer.out::text);
    }

    private static int scanCount(long count) {
        if (count < 1) {
            throw ErrorReply.syntax();
        }
        return (int) Math.min(count, SCAN_COUNT_MAX);
    }

    static List<String> names(List<LiveStream> streams, @Nullable Glob match) {
        return streams.stream()
                .map(stream -> stream.name().value())
                .filter(name -> match == null || match.matches(name))
                .toList();
    }

    // ---- INFO

    /** {@code INFO [section …]}: what clients and browsers of Redis look for. */
    void info(Answer answer) {
        Map<String, String> sections = new LinkedHashMap<>();
        sections.put(
                "server", "redis_version:" + REDIS_VERSION + "\r\nredis_mode:standalone\r\nserver_name:tidemark\r\n");
        sections.put("clients", "blocked_clients:" + ports.blocked() + "\r\n");
        sections.put("persistence", "loading:0\r\n");
        sections.put("replication", "role:master\r\nconnected_slaves:0\r\n");
        sections.put("cluster", "cluster_enabled:0\r\n");
        sections.put("keyspace", "db0:keys=" + size(answer.client) + ",expires=0,avg_ttl=0\r\n");
        List<String> wanted = new ArrayList<>();
        for (int i = 1; i < answer.request.count(); i++) {
            wanted.add(answer.request.name(i));
        }
        boolean all = wanted.isEmpty() || wanted.stream().anyMatch(List.of("all", "default", "everything")::contains);
        StringBuilder text = new StringBuilder();
        sections.forEach((name, lines) -> {
            if (all || wanted.contains(name)) {
                text.append(text.isEmpty() ? "# " : "\r\n# ")
                        .append(name.substring(0, 1).toUpperCase(Locale.ROOT))
                        .append(name, 1, name.length())
                        .append("\r\n")
                        .append(lines);
            }
        });
        answer.out.lines(text.toString());
    }
}
