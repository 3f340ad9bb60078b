package dev.tidemark.loadtest.compare.streams;

import dev.tidemark.loadtest.Events;
import dev.tidemark.loadtest.compare.measure.CompareOptions;
import dev.tidemark.loadtest.compare.report.Side;
import dev.tidemark.loadtest.compare.report.Table;
import dev.tidemark.loadtest.compare.report.Unit;
import dev.tidemark.loadtest.system.KafkaServer;
import dev.tidemark.loadtest.system.NatsServer;
import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Measures many busy streams: appends by number of streams and batch size, one request for many streams, and groups
 * beside writes.
 *
 * <p>Each turn of {@code --streams} has a new server with default settings, reached over TCP. Tidemark's streams
 * exist before the load, which runs for {@code --jit} and then {@code --sustained} seconds. Redis is the first
 * {@code redis-server} on the {@code PATH}, alone and under Tidemark. Alone, it has no memory limit. The run needs
 * Linux.
 *
 * <ul>
 *   <li><b>{@code table}</b>: 64 connections send batches to the streams in turn. Redis gets a batch as a pipeline
 *       of {@code XADD}. NATS has one stream, with a subject for each of ours. Kafka has one topic, with a key for
 *       each stream and no compression. It is shown with the best of {@code --partitions}, and with 64 producers or
 *       a shared one, whichever is faster. Control: {@code --old} again.
 *   <li><b>{@code many}</b>: One connection sends {@code POST /v1/events} with an event for each of 1,000 streams.
 *       Redis gets these as one pipeline. Control: 64 connections of single appends again.
 *   <li><b>{@code groups}</b>: 100 streams have three groups each, with one consumer a group. Writers wait while the
 *       groups are 10,000 events behind. Control: Redis again.
 *   <li><b>{@code backlog}</b>: Four streams hold {@code --events}. Each has a group of four consumers, which catch
 *       up while 10,000 events/s are appended. Control: Redis again.
 * </ul>
 *
 * <ul>
 *   <li><b>A rate of appends counts only while the fold lag doesn't grow.</b> {@code tidemark_fold_lag_seconds} is
 *       sampled each second. Its peak in the last third of a turn may be at most 2 s above that in the first third.
 *       The load must also last three times as long as the highest lag; if it doesn't, raise {@code --sustained}.
 *   <li><b>Refused appends</b> (503) aren't counted, and the load goes on.
 *   <li><b>CPU time and memory</b> are those of all the system's processes, without clients. Memory is the peak.
 *   <li><b>{@code groups} and {@code backlog}</b> follow shapes of the OpenMessaging benchmark. Redis and Tidemark's
 *       port get the same commands, and consumers take 100 events at a time.
 * </ul>
 */
public final class StreamsRun {
    public static final List<String> SHAPES = List.of("table", "many", "groups", "backlog");

    private static final int CONNECTIONS = 64;
    private static final int REQUEST_STREAMS_MAX = 1_000;
    private static final String REDIS = "Redis";
    private static final String TIDEMARK = Side.TIDEMARK.title();
    private static final String ONE = "1 connection";
    private static final String ALL = CONNECTIONS + " connections";

    private final CompareOptions options;
    private final StreamTurns turns;
    private final Events events;
    private final StringBuilder text = new StringBuilder();
    private final List<String> failures = new ArrayList<>();

    public StreamsRun(CompareOptions options) throws IOException {
        this.options = options;
        turns = new StreamTurns(options);
        events = options.payload();
    }

    /** Gives the part of the results. */
    public String run(String head) throws IOException, InterruptedException {
        String about = String.format(
                Locale.ROOT,
                "Redis is %s, alone and under Tidemark. A turn of Tidemark counts for %d s, and one of the others for at least %d s. %s\n",
                turns.redisVersion(),
                options.sustainedSeconds(),
                options.times().seconds(),
                StreamCell.MARKS);
        System.out.println(about);
        GroupShapes shapes = new GroupShapes(events, options.events());
        for (String shape : options.busy().shapes()) {
            switch (shape) {
                case "table" -> table();
                case "many" -> many();
                case "groups" -> groups(shapes);
                default -> backlog(shapes);
            }
        }
        return head + "\n" + about + text;
    }

    /** The turns that failed. The others went on. */
    public List<String> failures() {
        return failures;
    }

    private void table() throws InterruptedException {
        String natsMissing = wants("nats") ? NatsServer.missing(turns.forced()) : "";
        String kafkaMissing = wants("kafka") ? KafkaServer.missing(KeyedKafka.classPath(options)) : "";
        StringBuilder leftOut = new StringBuilder();
        Stream.of(natsMissing, kafkaMissing)
                .filter(why -> !why.isEmpty())
                .forEach(why -> leftOut.append(" Left out: ").append(why).append('.'));
        System.out.println(leftOut.toString().strip());
        List<StreamCell> cells = new ArrayList<>();
        for (int streams : options.streamCounts()) {
            for (int batch : options.busy().batches()) {
                StreamLoad load = new StreamLoad(events, streams, batch, CONNECTIONS, false);
                Map<String, StreamCell.Turn> sides = new LinkedHashMap<>();
                put(sides, wants("redis"), REDIS, () -> turns.redis(load));
                put(sides, wants("tidemark"), TIDEMARK, () -> turns.tidemark(options.jar(), load));
                for (Side old : List.of(Side.OLDER, Side.OLDER_AGAIN)) {
                    put(
                            sides,
                            wants("tidemark") && options.hasOld(),
                            old.title(),
                            () -> turns.tidemark(options.old(), load));
                }
                put(
                        sides,
                        wants("kafka") && kafkaMissing.isEmpty(),
                        "Kafka",
                        new KeyedKafka(options, load, turns.forced())::best);
                put(sides, wants("nats") && natsMissing.isEmpty(), "NATS", () -> turns.nats(load));
                cells.add(measure(String.format(Locale.ROOT, "%,d × %,d", streams, batch), sides, true));
            }
        }
        add(
                "Streams and batch sizes",
                "Events a second over " + ALL + ", with the ratio to Redis in brackets." + leftOut,
                StreamCell.rates("streams × batch", cells, REDIS),
                StreamCell.details("streams × batch", cells, List.of(REDIS)));
    }

    private void many() throws InterruptedException {
        List<StreamCell> cells = new ArrayList<>();
        for (int streams : options.busy().manyCounts()) {
            StreamLoad across = new StreamLoad(events, streams, Math.min(streams, REQUEST_STREAMS_MAX), 1, true);
            StreamLoad one = new StreamLoad(events, streams, 1, 1, false);
            StreamLoad all = new StreamLoad(events, streams, 1, CONNECTIONS, false);
            Map<String, StreamCell.Turn> sides = new LinkedHashMap<>();
            put(sides, wants("redis"), REDIS, () -> turns.redis(across));
            put(sides, wants("tidemark"), ALL, () -> turns.tidemark(options.jar(), all));
            put(sides, wants("tidemark"), "`POST /v1/events`", () -> turns.tidemark(options.jar(), across));
            put(sides, wants("tidemark"), ONE, () -> turns.tidemark(options.jar(), one));
            put(sides, wants("tidemark"), "control: " + ALL + " again", () -> turns.tidemark(options.jar(), all));
            cells.add(measure(String.format(Locale.ROOT, "%,d", streams), sides, true));
        }
        add(
                "One request for many streams",
                "`POST /v1/events` and Redis's pipeline use one connection, with an event for each of up to 1,000 streams at a time."
                        + " The other rows are single appends to Tidemark.",
                StreamCell.details("streams", cells, List.of(REDIS, ONE, ALL)));
    }

    private void groups(GroupShapes shapes) throws InterruptedException {
        StreamCell cell = measure("" + GroupShapes.STREAMS, throughResp(GroupShapes.STREAMS, shapes::keptUp), true);
        add(
                "Three groups on each stream",
                "Events are appended in batches of " + GroupShapes.BATCH + ". Each is taken and acknowledged by "
                        + GroupShapes.GROUPS + " groups.",
                StreamCell.details("streams", List.of(cell), List.of(REDIS)));
    }

    private void backlog(GroupShapes shapes) throws InterruptedException {
        String size = String.format(Locale.ROOT, "%,d", options.events());
        StreamCell cell = measure(size, throughResp(GroupShapes.BACKLOG_STREAMS, shapes::drained), false);
        add(
                "A backlog beside writes",
                "Events that are taken and acknowledged, from " + GroupShapes.BACKLOG_STREAMS
                        + " streams. Writers aim at " + Unit.EVENTS.shown(GroupShapes.WRITES_PER_SECOND)
                        + " meanwhile.",
                StreamCell.details("backlog", List.of(cell), List.of(REDIS)));
    }

    private Map<String, StreamCell.Turn> throughResp(int streams, StreamTurns.RespLoad load) {
        Map<String, StreamCell.Turn> sides = new LinkedHashMap<>();
        put(sides, wants("redis"), REDIS, () -> turns.redis(load));
        put(sides, wants("tidemark"), TIDEMARK, () -> turns.port(streams, load));
        put(sides, wants("redis"), "control: Redis again", () -> turns.redis(load));
        return sides;
    }

    private boolean wants(String peer) {
        return options.peers().contains(peer);
    }

    private static void put(Map<String, StreamCell.Turn> sides, boolean wanted, String side, StreamCell.Turn turn) {
        if (wanted) {
            sides.put(side, turn);
        }
    }

    private StreamCell measure(String title, Map<String, StreamCell.Turn> sides, boolean judged)
            throws InterruptedException {
        StreamCell cell = new StreamCell(title, judged);
        failures.addAll(cell.measure(sides, options.rounds(), REDIS));
        return cell;
    }

    /** Prints a section at once, so that a later failure doesn't lose it. */
    private void add(String title, String about, Table... tables) {
        String section = "\n### " + title + "\n\n" + about + "\n\n"
                + Stream.of(tables).map(Table::toString).collect(Collectors.joining("\n"));
        text.append(section);
        System.out.println(section);
    }
}
