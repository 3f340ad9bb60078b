package dev.tidemark.loadtest.compare.streams;

import dev.tidemark.loadtest.compare.fleet.FleetRate;
import dev.tidemark.loadtest.compare.measure.CompareOptions;
import dev.tidemark.loadtest.compare.report.Side;
import dev.tidemark.loadtest.system.Tidemark;
import java.io.IOException;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Quiet streams and small machines: first tails, first appends, memory and overload. Each row is measured by itself.
 *
 * <p>{@code --quiet} has a report for each of its {@code --rows}. {@code --old} adds an older build.
 *
 * <ul>
 *   <li><b>{@code idle}, {@code live}</b>: One tail for each of 3,000 idle streams, or of 20,000 that are still in
 *       Redis. The first pass follows a start, and {@code --rounds} more follow when memory is empty again. The data
 *       is written once, to {@code loadtest/target/quiet}. Beside: a busy stream, Redis.
 *   <li><b>{@code open}</b>: One request with a producer to 500 streams after a clean restart. Beside: the request
 *       that created them, Redis, and a control.
 *   <li><b>{@code kill}</b>: CPU time until ready, and of requests with a producer to 1,000 stored streams, after a
 *       kill. The server has the prepared classes of {@code bin/tidemark}.
 *   <li><b>{@code memory}</b>: 64 writers send batches of 100 to 1,000 streams; see {@link BusyWrites}. Beside: a
 *       small live log, Redis, Kafka.
 *   <li><b>{@code small}, {@code overload}</b>: The same with a heap of 512 MiB, and with 256 MiB and a Redis of 128
 *       MiB.
 *   <li><b>{@code tails}</b>: The newest event of 10,000 idle streams from {@code /v1/tails}. Then all are followed,
 *       and must stay idle. Beside: single tails, Redis's pipelined {@code XREVRANGE}.
 *   <li><b>{@code follows}</b>: Tails, live events and histories of 1,000 active streams on one connection, and the
 *       memory for one that reads nothing. Beside: a request or a socket for each.
 *   <li><b>{@code launcher}</b>: Memory and latency of 20,000 streams at 2,000 events/s, with the launcher's flags.
 *   <li><b>{@code fleet}</b>: The {@code rate} of {@code --fleet}, without the launcher's flags. Beside: ten
 *       streams.
 * </ul>
 */
public record QuietRun(CompareOptions options) {
    public static final List<String> ROWS = List.of(
            "idle", "live", "open", "kill", "memory", "small", "overload", "fleet", "launcher", "tails", "follows");

    /** Measures a row, and gives its section of the results. */
    public String run(String row, String head) throws IOException, InterruptedException {
        return switch (row) {
            case "idle" -> "## First tails of idle streams\n\n" + head + new FirstTails(options, true).run(builds());
            case "live" ->
                "## First tails of streams in Redis\n\n" + head + new FirstTails(options, false).run(builds());
            case "tails" -> "## Tails of many streams\n\n" + head + new ManyStreamReads(options).tails(builds());
            case "follows" ->
                "## Many streams on one connection\n\n" + head + new ManyStreamReads(options).follows(builds());
            case "open" -> "## The first append after a restart\n\n" + head + new FirstAppends(options).run(builds());
            case "kill" -> "## A start after a kill\n\n" + head + new ColdStarts(options).run(builds());
            case "launcher" ->
                "## A fleet's memory\n\n" + head + new FleetRate(options, 20 * options.streams(), true).memory();
            case "memory" -> "## Memory without readers\n\n" + head + writes().besidePeers();
            case "small" -> "## A heap of 512 MiB\n\n" + head + writes().within(start -> start.withJvm("-Xmx512m"));
            case "overload" ->
                "## A heap of 256 MiB, and a Redis of 128 MiB\n\n" + head
                        + writes().within(start ->
                                start.withJvm("-Xmx256m").with(Map.of("TIDEMARK_REDIS_MAXMEMORY", "128MiB")));
            default ->
                "## A fleet without the launcher\n\n" + head
                        + new FleetRate(options, 20 * options.streams(), false).run();
        };
    }

    private Map<String, Tidemark.Start> builds() {
        Map<String, Tidemark.Start> builds = new LinkedHashMap<>();
        builds.put(Side.TIDEMARK.title(), options.server());
        if (options.hasOld()) {
            builds.put(Side.OLDER.title(), options.build(options.old()));
        }
        return builds;
    }

    private BusyWrites writes() throws IOException {
        return new BusyWrites(options, builds());
    }
}
