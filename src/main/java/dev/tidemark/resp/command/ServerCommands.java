package dev.tidemark.resp.command;

import dev.tidemark.resp.connection.Reply;
import dev.tidemark.runtime.Clock;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.IntStream;

/** {@code TIME} and {@code CONFIG GET}. */
final class ServerCommands {
    /** The parameters of Redis that mean something here. Tidemark's own settings are never shown. */
    private static final Map<String, String> PARAMETERS =
            new TreeMap<>(Map.of("databases", "1", "maxmemory-policy", "noeviction", "notify-keyspace-events", ""));

    private ServerCommands() {}

    /** Seconds and microseconds of the clock from which ids are made. */
    static void time(Reply reply, Clock clock) {
        long nowMs = clock.wallMs();
        reply.out.array(2).text(Long.toString(nowMs / 1_000)).text(Long.toString(nowMs % 1_000 * 1_000));
    }

    /** {@code CONFIG GET pattern …}. */
    static void parameters(Reply reply) {
        List<Glob> patterns = IntStream.range(2, reply.request.count())
                .mapToObj(i -> new Glob(reply.request.name(i)))
                .toList();
        List<String> names = PARAMETERS.keySet().stream()
                .filter(name -> patterns.stream().anyMatch(pattern -> pattern.matches(name)))
                .toList();
        reply.out.map(names.size());
        names.forEach(name -> reply.out.text(name).text(PARAMETERS.getOrDefault(name, "")));
    }
}
