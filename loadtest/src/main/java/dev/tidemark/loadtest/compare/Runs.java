package dev.tidemark.loadtest.compare;

import dev.tidemark.loadtest.compare.Run.Need;
import dev.tidemark.loadtest.compare.aged.AgedRun;
import dev.tidemark.loadtest.compare.archive.ArchiveRun;
import dev.tidemark.loadtest.compare.archive.FilterRun;
import dev.tidemark.loadtest.compare.archive.GrowthRun;
import dev.tidemark.loadtest.compare.archive.SweepRun;
import dev.tidemark.loadtest.compare.clients.ClientsRun;
import dev.tidemark.loadtest.compare.clients.ProtocolRun;
import dev.tidemark.loadtest.compare.cluster.ClusterRun;
import dev.tidemark.loadtest.compare.cluster.ManyClusterRun;
import dev.tidemark.loadtest.compare.crowd.CrowdRun;
import dev.tidemark.loadtest.compare.fleet.FinishedRun;
import dev.tidemark.loadtest.compare.fleet.FleetAtRest;
import dev.tidemark.loadtest.compare.fleet.FleetEndurance;
import dev.tidemark.loadtest.compare.fleet.FleetRate;
import dev.tidemark.loadtest.compare.fleet.ManyRun;
import dev.tidemark.loadtest.compare.fleet.PassingStreams;
import dev.tidemark.loadtest.compare.groups.GroupRun;
import dev.tidemark.loadtest.compare.groups.KeyRates;
import dev.tidemark.loadtest.compare.groups.LaterRun;
import dev.tidemark.loadtest.compare.keys.KeysRun;
import dev.tidemark.loadtest.compare.measure.CompareOptions;
import dev.tidemark.loadtest.compare.measure.CrowdOptions;
import dev.tidemark.loadtest.compare.server.AccessRun;
import dev.tidemark.loadtest.compare.server.BuildsRun;
import dev.tidemark.loadtest.compare.server.FreshRun;
import dev.tidemark.loadtest.compare.server.SinglesRun;
import dev.tidemark.loadtest.compare.server.StartRun;
import dev.tidemark.loadtest.compare.streams.CollectionRun;
import dev.tidemark.loadtest.compare.streams.QuietRun;
import dev.tidemark.loadtest.compare.streams.StreamsRun;
import dev.tidemark.loadtest.compare.summaries.SummariesRun;
import dev.tidemark.loadtest.compare.systems.Comparison;
import dev.tidemark.loadtest.compare.wide.WideRun;
import java.io.IOException;
import java.util.List;

/** The table of runs, in the order of their results. A new run needs only a row here. */
final class Runs {

    /** Runs if the command line names no other. */
    static final Run DEFAULT = new Run("comparison", Runs::compare, "all systems take turns at each job; the default")
            .needs(Need.KAFKA, Need.DURABLE_STREAMS);

    static final List<Run> ALL = List.of(
            new Run("crowd", section("A crowd of live pages", options -> new CrowdRun(options).run()), """
                    live pages in quiet rooms, beside Nchan, a bare server and --old
                    --peers LIST         of tidemark,old,nchan,bare,control
                    --phases LIST        of idle,load,hold,term,kill, in the order given; default: all but hold
                    --rooms 5000         each has two pages
                    --rate 1000          events a second, of all rooms together
                    --idle 60            seconds that idle pages are measured
                    --hold 600           hold goes on until the load has run for so many seconds
                    --after 10           seconds of load after a restart
                    """)
                    .defaults("--rounds 1 --warm-up 60 --seconds 120 --payloads quakes --peers tidemark,old,nchan,bare")
                    .quick("--rooms 100 --rate 100 --idle 1 --hold 3 --after 1")
                    .peers(CrowdOptions.PEERS)
                    .needs(Need.CALM_DRIVER),
            new Run("singles", section("Single appends", options -> new SinglesRun(options).run()), """
                    small appends beside Redis, a bare server and --old
                    --rows LIST          in the order given
                    """)
                    .defaults("--rounds 2 --seconds 2 --warm-up 5 --events 500000 --payloads quakes --peers "
                            + String.join(",", SinglesRun.PEERS) + " --rows " + String.join(",", SinglesRun.ROWS))
                    .peers(SinglesRun.PEERS)
                    .rows(SinglesRun.ROWS),
            new Run("wide", section("Everyday jobs", options -> new WideRun(options).run()), """
                    commands and clients beside their limits, on --events and on --streams small ones; the worst first
                    --rows LIST          only these jobs
                    """)
                    .defaults("--rounds 3 --events 1000000 --streams 3000 --rows " + String.join(",", WideRun.ROWS))
                    .fixed("--payloads flights")
                    .rows(WideRun.ROWS),
            DEFAULT,
            new Run("streams", Runs::busyStreams, """
                    without a number: many busy streams. Tidemark's turns take --jit and --sustained seconds
                    --shapes LIST        of table,many,groups,backlog; the backlog has --events
                    --stream-counts LIST the table's numbers of streams; default 1,100,1000,10000
                    --batches LIST       the table's sizes of a batch; default 1,10,100
                    --partitions LIST    Kafka is shown with the best of these; default 1,4,16
                    --many-counts LIST   numbers of streams for POST /v1/events; default 1000
                    """)
                    .defaults("--rounds 1 --jit 20 --sustained 30 --events 2000000 --payloads quakes")
                    .quick("--sustained 2 --events 20000")
                    .trial("--stream-counts 10 --batches 10 --partitions 1 --many-counts 10")
                    .needs(Need.KAFKA),
            new Run(
                    "archive",
                    headed("Archive", (options, head) -> new ArchiveRun(options).run(head)),
                    "bytes an event in archive and tier, fold rate, reads of --events, a run of --sustained seconds"),
            new Run(
                    "start",
                    headed("Start and rest", (options, head) -> new StartRun(options).run(head)),
                    "time to ready with --streams on disk, and CPU of an idle server"),
            new Run(
                    "fresh",
                    headed("A fresh server", (options, head) -> new FreshRun(options).run(head)),
                    "rate of a server that has just started, in as many periods of 3 s as --jit says"),
            new Run(
                    "growth",
                    headed("Growth", (options, head) -> new GrowthRun(options).run(head)),
                    "cost by size of the archive (up to --events) and number of subscribers"),
            // Two runs that look for small differences, and so need a long warm-up.
            new Run(
                            "builds",
                            headed("Two builds in turns", (options, head) -> new BuildsRun(options).run(head)),
                            "CPU time, rate and latency of --jar beside those of --old, in turns; a round has two pairs")
                    .defaults("--jit 30")
                    .trial("--old target/tidemark.jar")
                    .needs(Need.OLD_BUILD),
            new Run(
                            "access",
                            headed("Access control", (options, head) -> new AccessRun(options).run(head)),
                            "CPU time of servers without access control, with tokens and with TLS, in turns")
                    .defaults("--jit 30"),
            new Run("cluster", headed("Cluster", (options, head) -> new ClusterRun(options).run(head)), """
                    three nodes: CPU time beside three single servers, spread streams, forwarding and relays, in turns
                    --jobs tail          only the tails of spread streams
                    """)
                    .defaults("--seconds 2"),
            // Filters and keys name the airports of flights.
            new Run(
                            "filters",
                            headed("Filters", (options, head) -> new FilterRun(options).run(head)),
                            "searches of --events flights, latency beside them, subscribers with filters, in turns")
                    .defaults("--seconds 3")
                    .fixed("--payloads flights"),
            new Run(
                            "summaries",
                            headed("Summaries", (options, head) -> new SummariesRun(options).run(head)),
                            "newest_by beside NATS, counts of --events flights beside DuckDB, and searches backwards, in turns")
                    .defaults("--seconds 3")
                    .fixed("--payloads flights"),
            new Run(
                            "event-keys",
                            headed("Idempotency keys", (options, head) -> new KeysRun(options).rates(head)),
                            "batches with a key for each event, beside plain ones and NATS, in turns")
                    .defaults("--seconds 3")
                    .fixed("--payloads flights"),
            new Run(
                            "steady-keys",
                            headed("Steady keys", (options, head) -> new KeysRun(options).steady(head)),
                            "3,000 new idempotency keys a second with 1 GiB of heap, and their memory")
                    .defaults("--seconds 1200")
                    .fixed("--payloads flights"),
            new Run(
                            "groups",
                            headed("Consumer groups", (options, head) -> new GroupRun(options).run(head)),
                            "groups and XADD beside Redis and NATS, idle groups, and loading a group that has acknowledged --events")
                    .defaults("--seconds 2 --jit 6 --payloads quakes,flights"),
            new Run(
                            "keys",
                            section("Order by key", options -> new KeyRates(options).run()),
                            "groups with order_key beside ordered and plain ones, in turns")
                    .defaults("--seconds 2")
                    .fixed("--payloads flights"),
            new Run(
                            "later",
                            section("Scheduled jobs", options -> new LaterRun(options).run()),
                            "due jobs beside 90,000 scheduled ones, their load and their delivery")
                    .defaults("--seconds 2 --payloads flights"),
            new Run("clients", section("Calls through the clients", ClientsRun::run), """
                    ordinary calls in three languages, beside Redis's clients and the build of --old
                    --rows java,js,python  languages, or rows such as java-send: one, callers, streams, tail, send, workers
                                         java-first, js-first and python-first run only if named: a program's first ten seconds
                    """)
                    .defaults("--rounds 2 --seconds 1 --warm-up 1 --jit 3 --payloads quakes")
                    .needs(Need.REDIS_CLIENTS),
            new Run("fleet", Runs::fleet, """
                    many slow streams
                    --parts LIST         of rate,endure,idle; each writes its own section
                                         rate: 2,000 appends a second to 10 streams and to a fifth of --streams, also with --old
                                         endure: --streams for --sustained seconds, then a kill, and a check of every stream
                                         idle: heap and CPU of a fifth of --streams, each with a folder and a group
                    --period 30          seconds between two events of a stream in endure
                    --young-bytes 4KiB   archive.young_bytes in endure
                    """)
                    .defaults("--streams 100000 --sustained 1800 --jit 30 --seconds 40 --payloads quakes")
                    .trial("--streams 100 --period 1"),
            new Run("aged", section("An aged fleet", options -> new AgedRun(options).run()), """
                    files, disk, objects and the CPU time of a start by a fleet's age, beside NATS and --old; --streams are quiet
                    --devices 60         each has 24 events a day
                    --days 60,365        the two ages
                    """)
                    .defaults("--payloads quakes")
                    .quick("--devices 4 --days 10,60"),
            new Run("quiet", Runs::quiet, """
                    quiet streams and small machines, also with --old
                    --rows LIST          each writes a section
                                         idle, live: first tails of 3 and 20 times --streams; their data stays in --build, under quiet/
                                         open: the first append to half of --streams after a restart
                                         memory, small, overload: batches to --streams for --jit and --sustained seconds
                                         fleet: a fleet's rate with 20 times --streams, from java -jar
                    """)
                    .defaults("--rounds 1 --sustained 30 --payloads quakes --partitions 4 --rows "
                            + String.join(",", QuietRun.ROWS))
                    .rows(QuietRun.ROWS)
                    .needs(Need.KAFKA),
            new Run(
                    "collections",
                    section("Collections", options -> new CollectionRun(options).run()),
                    "appends to --streams sources, a read of 5 times as many, and 50 times as many idle ones"),
            new Run(
                    "sweep",
                    section("Erasing in a large file", options -> new SweepRun(options).run()),
                    "folds while an erased event leaves a file of --events"),
            new Run(
                            "protocol",
                            section("The Durable Streams protocol", options -> new ProtocolRun(options).run()),
                            "the Durable Streams protocol beside its server for Node: appends, catch-up reads, SSE")
                    .defaults("--seconds 2 --warm-up 1 --payloads quakes")
                    .needs(Need.DURABLE_STREAMS),
            new Run(
                            "many",
                            headed("Very many streams", (options, head) -> new ManyRun(options).run(head)),
                            "young streams: new ones a second beside folders, NATS and Durable Streams, the costs of --streams idle ones")
                    .defaults("--seconds 2 --streams 1000000 --payloads flights")
                    .needs(Need.DURABLE_STREAMS),
            new Run(
                            "finished",
                            section("Finished streams", options -> new FinishedRun(options).run()),
                            "--streams finished ones: starts, and the bytes that deletions cause")
                    .defaults("--streams 1000000 --payloads flights")
                    .trial("--streams 100"),
            new Run(
                            "passing",
                            section("Streams that come and go", options -> new PassingStreams(options).run()),
                            "young streams that come and go for --sustained seconds: heap, disk, tier and Redis")
                    .defaults("--seconds 2 --streams 1000000 --payloads flights"),
            new Run(
                            "many-cluster",
                            headed(
                                    "Very many streams and the tier",
                                    (options, head) -> new ManyClusterRun(options).run(head)),
                            "young streams: the pause after the kill of a node with --streams, and the requests to S3 in --sustained seconds")
                    .defaults("--streams 100000 --sustained 120 --payloads flights"));

    private interface Body {
        String measure(CompareOptions options) throws IOException, InterruptedException;
    }

    private interface WholeReport {
        String measure(CompareOptions options, String head) throws IOException, InterruptedException;
    }

    private Runs() {}

    /** For a class that returns the text under the head. */
    private static Run.Measurement section(String title, Body body) {
        return headed(title, (options, head) -> head + "\n" + body.measure(options));
    }

    /** For a class that continues the head by itself. */
    private static Run.Measurement headed(String title, WholeReport report) {
        return (options, output) -> output.finish(report.measure(options, output.head(title)));
    }

    private static void compare(CompareOptions options, Output output) throws IOException, InterruptedException {
        Comparison comparison = new Comparison(options);
        comparison.run();
        if (options.write() || (options.isWhole() && comparison.failures().isEmpty())) {
            output.write(options.part(), comparison.report(output.machine(), output.command()));
        }
        failFor(comparison.failures());
    }

    private static void busyStreams(CompareOptions options, Output output) throws IOException, InterruptedException {
        StreamsRun run = new StreamsRun(options);
        output.finish(run.run(output.head("Many busy streams")));
        failFor(run.failures());
    }

    private static void failFor(List<String> failures) throws IOException {
        if (!failures.isEmpty()) {
            throw new IOException("failed: " + String.join("; ", failures));
        }
    }

    private static void fleet(CompareOptions options, Output output) throws IOException, InterruptedException {
        for (String part : options.fleet().parts()) {
            String report = switch (part) {
                case "rate" -> output.head("A fleet at a fixed rate") + "\n" + new FleetRate(options).run();
                case "endure" -> output.head("A fleet over time") + "\n" + new FleetEndurance(options).run();
                default -> output.head("A fleet at rest") + "\n" + new FleetAtRest(options).run();
            };
            output.finish(part, report);
        }
    }

    private static void quiet(CompareOptions options, Output output) throws IOException, InterruptedException {
        for (String row : options.rows()) {
            output.finish(row, new QuietRun(options).run(row, output.head() + "\n"));
        }
    }
}
