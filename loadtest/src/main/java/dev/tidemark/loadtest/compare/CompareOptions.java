package dev.tidemark.loadtest.compare;

import dev.tidemark.loadtest.Events;
import dev.tidemark.loadtest.system.Launcher;
import dev.tidemark.loadtest.system.Tidemark;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * What to compare, from the command line.
 *
 * @param rounds how often everything is measured; figures are medians over them
 * @param times of one measurement
 * @param jitSeconds how long a JVM gets a load before it is first measured with it
 * @param samples directory of the real events
 * @param payloadNames the events of the loads, of {@link Events#NAMES}
 * @param jobs what the systems are given to do
 * @param peers which systems, as words
 * @param fsyncs settings of {@code appendfsync} that Tidemark and Redis are measured with
 * @param jar Tidemark
 * @param old the build that Tidemark is measured against in turns, or {@code jar} itself
 * @param data directory in which the systems' directories are made
 * @param javaHome the servers' Java
 * @param jvm arguments for Tidemark's JVM, besides those of its launcher
 * @param oldJvm arguments for the JVM of the older build in place of its launcher's; empty to use the launcher
 * @param serverArguments more arguments for Tidemark itself
 * @param build directory in which Kafka's class path and the Durable Streams server lie
 * @param results where the full reports are written, if all of it was measured or {@code --write} was given
 * @param part what is run: {@code comparison}, or another of {@link ResultsFile#PARTS}
 * @param streams how many streams lie on disk when starts are measured
 * @param streamCounts numbers of streams that appends go to; at most 100,000
 * @param rows what {@code --singles}, {@code --clients} or {@code --quiet} measures
 * @param busy what else {@code --streams} measures
 * @param fleet what {@code --fleet} measures
 * @param aged what {@code --aged} measures
 * @param crowd what {@code --crowd} measures
 * @param sustainedSeconds length of the sustained run into the archive, or of a turn of Tidemark with busy streams
 * @param events how many events the archive holds at least when it is read
 * @param write whether to write them also of a part
 */
record CompareOptions(
        int rounds,
        Times times,
        int jitSeconds,
        Path samples,
        List<String> payloadNames,
        Set<Job> jobs,
        List<String> peers,
        List<String> fsyncs,
        Path jar,
        Path old,
        Path data,
        Path javaHome,
        List<String> jvm,
        List<String> oldJvm,
        List<String> serverArguments,
        Path build,
        Path results,
        String part,
        int streams,
        List<Integer> streamCounts,
        List<String> rows,
        Busy busy,
        Fleet fleet,
        Aged aged,
        CrowdOptions crowd,
        int sustainedSeconds,
        int events,
        boolean write) {
    static final List<String> PEERS = List.of("tidemark", "redis", "nats", "durable-streams", "kafka", "disk");
    private static final List<String> FSYNCS = List.of("always", "everysec", "no");
    private static final List<String> DEFAULT_FSYNCS = List.of("always", "everysec");

    private static final int STREAMS_MAX = 100_000;
    private static final int PARTITIONS_MAX = 1_000;

    private static final Map<String, String> DEFAULTS = defaults();

    /**
     * @param shapes of {@link StreamsRun#SHAPES}
     * @param batches the table's sizes of a batch
     * @param partitions numbers of partitions that Kafka is tried with
     * @param manyCounts numbers of streams that {@code POST /v1/events} goes to
     */
    record Busy(List<String> shapes, List<Integer> batches, List<Integer> partitions, List<Integer> manyCounts) {}

    /**
     * @param parts of {@link #PARTS}
     * @param periodSeconds between two events of a stream in {@code endure}
     * @param youngBytes the server's {@code archive.young_bytes} in {@code endure}
     */
    record Fleet(List<String> parts, int periodSeconds, String youngBytes) {
        static final List<String> PARTS = List.of("rate", "endure", "idle");
    }

    /** The fleet is measured at two ages: {@code youngDays} and {@code days}. */
    record Aged(int devices, int youngDays, int days) {
        private static final int DAYS_MAX = 10_000;

        private static Aged of(Map<String, String> values) {
            List<Integer> days = numbers(values, "days", DAYS_MAX);
            if (days.size() != 2 || days.get(0) >= days.get(1) || days.get(1) < 10) {
                throw new IllegalArgumentException("--days is '" + value(values, "days")
                        + "'; allowed are two rising ages, the second at least 10, such as 60,365");
            }
            return new Aged(atLeastOne(values, "devices"), days.get(0), days.get(1));
        }
    }

    private static Map<String, String> defaults() {
        Map<String, String> defaults = new LinkedHashMap<>();
        defaults.put("rounds", "3");
        defaults.put("seconds", "5");
        defaults.put("warm-up", "3");
        defaults.put("jit", "10");
        defaults.put("samples", System.getenv().getOrDefault("LOADTEST_SAMPLES", ""));
        defaults.put("payloads", String.join(",", Events.NAMES));
        defaults.put("jobs", Job.words());
        defaults.put("peers", String.join(",", PEERS));
        defaults.put("fsync", String.join(",", DEFAULT_FSYNCS));
        defaults.put("jar", "target/tidemark.jar");
        defaults.put("old", "");
        defaults.put("data", System.getProperty("java.io.tmpdir"));
        defaults.put("jvm", "");
        defaults.put("old-jvm", "");
        defaults.put("server", "");
        defaults.put("build", "loadtest/target");
        defaults.put("results", ResultsFile.REPORTS.toString());
        defaults.put("streams", "1000");
        defaults.put("stream-counts", "1,100,1000,10000");
        defaults.put("rows", "java,js,python");
        defaults.put("shapes", String.join(",", StreamsRun.SHAPES));
        defaults.put("batches", "1,10,100");
        defaults.put("partitions", "1,4,16");
        defaults.put("many-counts", "1000");
        defaults.put("parts", String.join(",", Fleet.PARTS));
        defaults.put("period", "30");
        defaults.put("young-bytes", "4KiB");
        defaults.put("devices", "60");
        defaults.put("days", "60,365");
        defaults.put("phases", "idle,load,term,kill");
        defaults.put("rooms", "5000");
        defaults.put("rate", "1000");
        defaults.put("idle", "60");
        defaults.put("hold", "600");
        defaults.put("after", "10");
        defaults.put("java-home", System.getProperty("java.home"));
        defaults.put("sustained", "300");
        defaults.put("events", "10000000");
        return defaults;
    }

    static final String USAGE = """
            loadtest/compare [OPTION VALUE]...

              --rounds 3             everything is measured so often; figures are medians
              --seconds 5            length of a measurement
              --warm-up 3            seconds before it counts
              --jit 10               seconds that a JVM gets each load before it is first measured; 30 with --builds and --access
              --quick                only to try a run: --rounds 1 --seconds 1 --warm-up 1 --jit 1
              --payloads LIST        of quakes,flights,random; batches and sizes are measured with each, all else with the first
              --samples DIR          has quakes.ndjson and flights.ndjson; default $LOADTEST_SAMPLES, or else they are fetched
              --jobs LIST            of %s
              --peers LIST           of %s
              --fsync LIST           of always, everysec, no: appendfsync of Tidemark's Redis and of Redis; default always,everysec
                                     with always alone, NATS and Kafka run only with an fsync before each acknowledgement
              --data DIR             where the systems' directories are made; not on a tmpfs, where fsync is free
              --jar FILE             Tidemark; default target/tidemark.jar
              --old FILE             an older build: a peer for appends, with a control, and in --archive, --fresh and --builds
              --jvm "ARGUMENTS"      for Tidemark's JVM, besides those of its bin/tidemark. A bare jar gets this checkout's launcher
              --old-jvm "ARGUMENTS"  start the older build as java -jar with these, instead of by its bin/tidemark
              --java-home DIR        the Java of the launchers
              --server "ARGUMENTS"   for Tidemark itself, such as --config FILE
              --build DIR            what loadtest/compare has put together for Kafka and Durable Streams; default loadtest/target
              --write                write the report to loadtest/target/reports.md, and its section, if any, to loadtest/RESULTS.md;
                                     a comparison of all jobs and peers does so by itself
              --results FILE         write the report to this file instead, and no section

            Other runs, each of which writes its own part with --write:
              --crowd                live pages in quiet rooms, beside Nchan, a bare server and --old
                                     --rounds is 1, --warm-up 60, --seconds 120. --quick has 100 rooms at 100 events/s
                --peers LIST         of tidemark,old,nchan,bare,control; default: all but control
                --phases LIST        of idle,load,hold,term,kill, in the order given; default: all but hold
                --rooms 5000         each has two pages
                --rate 1000          events a second, of all rooms together
                --idle 60            seconds that idle pages are measured
                --hold 600           hold goes on until the load has run for so many seconds
                --after 10           seconds of load after a restart
              --singles              small appends beside Redis, a bare server and --old
                                     --rounds is 2, --seconds 2, --warm-up 5, --events 500000
                --peers LIST         of tidemark,old,control,redis,bare
                --rows LIST          of one,many,lone,batches,reads, in the order given
              --streams              without a number: many busy streams. Tidemark's turns take --jit 20 and --sustained 30 seconds; --rounds is 1
                --shapes LIST        of table,many,groups,backlog; the backlog has --events 2000000
                --stream-counts LIST the table's numbers of streams; default 1,100,1000,10000
                --batches LIST       the table's sizes of a batch; default 1,10,100
                --partitions LIST    Kafka is shown with the best of these; default 1,4,16
                --many-counts LIST   numbers of streams for POST /v1/events; default 1000
              --start                time to ready with --streams 1000 on disk, and CPU of an idle server
              --fresh                rate of a server that has just started, in as many periods of 3 s as --jit says
              --archive              bytes an event in archive and tier, fold rate, reads of --events 10000000, a run of --sustained 300 seconds
              --builds               CPU time, rate and latency of --jar beside those of an older build, --old FILE, in turns; --rounds 3 are six pairs
              --access               CPU time of servers without access control, with tokens and with TLS, in turns
              --cluster              three nodes: CPU time beside three single servers, spread streams, forwarding and relays, in turns; --seconds is 2
                                     with --jobs tail, only the tails of spread streams
              --filters              searches of --events 10000000 flights, latency beside them, subscribers with filters, in turns; --seconds is 3
              --groups               consumer groups and XADD through the port beside Redis and NATS, idle groups, and the load of a group
                                     that has acknowledged --events 10000000; --seconds is 2, --jit 6, and --payloads quakes,flights
              --keys                 groups with order_key beside ordered and plain ones, in turns; --seconds is 2, --payloads flights
              --later                due jobs beside 90,000 scheduled ones, their load and their delivery; defaults as for --keys
              --fleet                many slow streams; --payloads is quakes
                --parts LIST         of rate,endure,idle; each writes its own section
                                     rate: 2,000 appends a second to 10 streams and to a fifth of --streams, also with --old; --jit is 30, --seconds 40
                                     endure: --streams 100000 for --sustained 1800 seconds, then a kill, and a check of every stream
                                     idle: heap and CPU of a fifth of --streams, each with a folder and a group
                --period 30          seconds between two events of a stream in endure
                --young-bytes 4KiB   archive.young_bytes in endure
              --aged                 files, disk, objects and the CPU time of a start by a fleet's age, beside NATS and --old
                                     --payloads is quakes, and --streams 1000 are quiet. --quick has --devices 4 --days 10,60
                --devices 60         each has 24 events a day
                --days 60,365        the two ages
              --clients              ordinary calls in three languages, beside Redis's clients and the build of --old;
                                     --rounds is 2, --seconds 1, --jit 3
                --rows java,js,python  languages, or rows such as java-send: one, callers, streams, tail, send, workers
                                     java-first, js-first and python-first run only if named: a program's first ten seconds
              --quiet                quiet streams and small machines, also with --old; --rounds is 1, --payloads quakes
                --rows LIST          of idle,live,open,kill,memory,small,overload,fleet,launcher,tails,follows; each writes a section
                                     idle, live: first tails of 3 and 20 times --streams 1000; their data stays in --build, under quiet/
                                     open: the first append to half of --streams after a restart
                                     memory, small, overload: batches to --streams for --jit 10 and --sustained 30 seconds
                                     fleet: the rate of --fleet with 20 times --streams, from java -jar
              --collections          appends to --streams 1000 sources, a read of 5 times as many, and 50 times as many idle ones
              --sweep                folds while an erased event leaves a file of --events 10000000
              --protocol             the Durable Streams protocol beside its server for Node: appends, catch-up reads, SSE; --seconds is 2
              --many                 young streams: new ones a second beside folders, NATS and Durable Streams, the costs of --streams 1000000
                                     idle ones; --seconds is 2, --payloads flights
              --finished             --streams 1000000 finished ones: starts, and the bytes that deletions cause; --payloads is flights
              --passing              young streams that come and go for --sustained 300 seconds: heap, disk, tier and Redis; --payloads is flights
              --many-cluster         young streams: the pause after the kill of a node with 100 and with --streams 100000, with and without
                                     the tier, and the requests to S3 of a tenth as many slow streams in --sustained 120 seconds, beside --old
              --growth               cost by size of the archive (up to --events) and number of subscribers
            """.formatted(Job.words(), String.join(",", PEERS));

    /** @throws IllegalArgumentException saying what is wrong with the options */
    static CompareOptions parse(String... arguments) {
        Map<String, String> values = new LinkedHashMap<>(DEFAULTS);
        if (List.of(arguments).contains("--cluster")) {
            values.put("seconds", "2"); // because that run has many turns
        }
        if (List.of(arguments).contains("--filters")) {
            values.put("seconds", "3");
        }
        if (List.of(arguments).contains("--groups")) {
            values.putAll(Map.of("seconds", "2", "jit", "6", "payloads", "quakes,flights"));
        }
        if (List.of(arguments).contains("--protocol")) {
            values.putAll(Map.of("seconds", "2", "warm-up", "1", "payloads", "quakes"));
        }
        if (List.of(arguments).contains("--clients")) {
            values.putAll(Map.of("rounds", "2", "seconds", "1", "warm-up", "1", "jit", "3", "payloads", "quakes"));
        }
        if (List.of(arguments).contains("--keys") || List.of(arguments).contains("--later")) {
            values.putAll(Map.of("seconds", "2", "payloads", "flights"));
        }
        if (List.of(arguments).contains("--many") || List.of(arguments).contains("--passing")) {
            values.putAll(Map.of("seconds", "2", "streams", "1000000", "payloads", "flights"));
        }
        if (List.of(arguments).contains("--many-cluster")) {
            values.putAll(Map.of("streams", "100000", "sustained", "120", "payloads", "flights"));
        }
        if (List.of(arguments).contains("--finished")) {
            values.putAll(Map.of("streams", "1000000", "payloads", "flights"));
        }
        if (List.of(arguments).contains("--quiet")) {
            values.putAll(Map.of("rounds", "1", "sustained", "30", "payloads", "quakes", "partitions", "4"));
            values.put("rows", String.join(",", QuietRun.ROWS));
        }
        if (List.of(arguments).contains("--fleet")) {
            values.putAll(Map.of(
                    "streams", "100000", "sustained", "1800", "jit", "30", "seconds", "40", "payloads", "quakes"));
        }
        if (List.of(arguments).contains("--builds") || List.of(arguments).contains("--access")) {
            values.put("jit", "30"); // because those runs look for small differences
        }
        if (List.of(arguments).contains("--singles")) {
            values.putAll(
                    Map.of("rounds", "2", "seconds", "2", "warm-up", "5", "events", "500000", "payloads", "quakes"));
            values.put("peers", String.join(",", SinglesRun.PEERS));
            values.put("rows", String.join(",", SinglesRun.ROWS));
        }
        boolean crowd = List.of(arguments).contains("--crowd");
        if (crowd) {
            values.putAll(Map.of("rounds", "1", "warm-up", "60", "seconds", "120", "payloads", "quakes"));
            values.put("peers", "tidemark,old,nchan,bare");
        }
        boolean aged = List.of(arguments).contains("--aged");
        if (aged) {
            values.put("payloads", "quakes");
        }
        boolean busy = IntStream.range(0, arguments.length)
                .anyMatch(i -> arguments[i].equals("--streams") && namesPart(arguments, i));
        if (busy) {
            values.putAll(
                    Map.of("rounds", "1", "jit", "20", "sustained", "30", "events", "2000000", "payloads", "quakes"));
        }
        boolean write = false;
        String part = ResultsFile.COMPARISON;
        for (int i = 0; i < arguments.length; i++) {
            if (arguments[i].equals("--write")) {
                write = true;
                continue;
            }
            if (arguments[i].equals("--quick")) {
                values.putAll(Map.of("rounds", "1", "seconds", "1", "warm-up", "1", "jit", "1"));
                values.putAll(busy ? Map.of("sustained", "2", "events", "20000") : Map.of());
                values.putAll(
                        crowd
                                ? Map.of("rooms", "100", "rate", "100", "idle", "1", "hold", "3", "after", "1")
                                : Map.of());
                values.putAll(aged ? Map.of("devices", "4", "days", "10,60") : Map.of());
                continue;
            }
            if (namesPart(arguments, i)) {
                part = arguments[i].substring(2);
                continue;
            }
            String name = arguments[i].startsWith("--") ? arguments[i].substring(2) : "";
            if (!values.containsKey(name)) {
                throw new IllegalArgumentException("no option '" + arguments[i] + "'");
            }
            if (++i == arguments.length) {
                throw new IllegalArgumentException("--" + name + " needs a value");
            }
            values.put(name, arguments[i]);
        }
        if (part.equals("filters") || part.equals("keys")) {
            values.put("payloads", "flights"); // because filters and keys name airports
        }
        return of(values, part, write);
    }

    /** With a number after it, {@code --streams} is an option of other runs. */
    private static boolean namesPart(String[] arguments, int i) {
        boolean hasValue = i + 1 < arguments.length && !arguments[i + 1].startsWith("--");
        return ResultsFile.PARTS.stream().map("--"::concat).anyMatch(arguments[i]::equals)
                && !(arguments[i].equals("--streams") && hasValue);
    }

    private static CompareOptions of(Map<String, String> values, String part, boolean write) {
        Path jar = existing(value(values, "jar"));
        String old = value(values, "old");
        if (part.equals("builds") && old.isEmpty()) {
            throw new IllegalArgumentException("--builds needs --old FILE, the jar of the older build");
        }
        Path build = Path.of(value(values, "build")).toAbsolutePath();
        String samples = value(values, "samples");
        return new CompareOptions(
                atLeastOne(values, "rounds"),
                new Times(atLeastOne(values, "warm-up"), atLeastOne(values, "seconds")),
                atLeastOne(values, "jit"),
                samples.isEmpty() ? build.resolve("samples") : Path.of(samples),
                words(values, "payloads", Events.NAMES),
                Job.parse(value(values, "jobs")),
                words(
                        values,
                        "peers",
                        switch (part) {
                            case "crowd" -> CrowdOptions.PEERS;
                            case "singles" -> SinglesRun.PEERS;
                            default -> PEERS;
                        }),
                words(values, "fsync", FSYNCS),
                jar,
                old.isEmpty() ? jar : existing(old),
                Path.of(value(values, "data")).toAbsolutePath(),
                Path.of(value(values, "java-home")).toAbsolutePath(),
                arguments(value(values, "jvm")),
                arguments(value(values, "old-jvm")),
                arguments(value(values, "server")),
                build,
                Path.of(value(values, "results")),
                part,
                atLeastOne(values, "streams"),
                numbers(values, "stream-counts", STREAMS_MAX),
                words(
                        values,
                        "rows",
                        switch (part) {
                            case "quiet" -> QuietRun.ROWS;
                            case "singles" -> SinglesRun.ROWS;
                            default -> ClientsRun.CHOICES;
                        }),
                new Busy(
                        words(values, "shapes", StreamsRun.SHAPES),
                        numbers(values, "batches", Events.BATCH_MAX),
                        numbers(values, "partitions", PARTITIONS_MAX),
                        numbers(values, "many-counts", STREAMS_MAX)),
                new Fleet(
                        words(values, "parts", Fleet.PARTS),
                        atLeastOne(values, "period"),
                        value(values, "young-bytes")),
                Aged.of(values),
                new CrowdOptions(
                        words(values, "phases", CrowdOptions.PHASES),
                        atLeastOne(values, "rooms"),
                        atLeastOne(values, "rate"),
                        atLeastOne(values, "idle"),
                        atLeastOne(values, "hold"),
                        atLeastOne(values, "after")),
                atLeastOne(values, "sustained"),
                atLeastOne(values, "events"),
                write);
    }

    /** Splits arguments for another program at blanks. */
    private static List<String> arguments(String text) {
        return Arrays.stream(text.split(" ")).filter(word -> !word.isEmpty()).toList();
    }

    private static Path existing(String file) {
        Path jar = Path.of(file).toAbsolutePath().normalize();
        if (!Files.isRegularFile(jar)) {
            throw new IllegalArgumentException(jar + " isn't there: build the server first");
        }
        return jar;
    }

    private static List<Integer> numbers(Map<String, String> values, String name, int max) {
        String text = value(values, name);
        if (!text.matches("[1-9]\\d{0,8}(,[1-9]\\d{0,8})*")
                || Arrays.stream(text.split(",")).anyMatch(number -> Integer.parseInt(number) > max)) {
            throw new IllegalArgumentException(
                    "--" + name + " is '" + text + "'; allowed are numbers from 1 to " + max + ", such as 1,10");
        }
        return Arrays.stream(text.split(",")).map(Integer::valueOf).toList();
    }

    private static String value(Map<String, String> values, String name) {
        return values.getOrDefault(name, "");
    }

    private static int atLeastOne(Map<String, String> values, String name) {
        String value = value(values, name);
        if (!value.matches("[1-9]\\d{0,8}")) {
            throw new IllegalArgumentException("--" + name + " is '" + value + "'; it must be a number of at least 1");
        }
        return Integer.parseInt(value);
    }

    private static List<String> words(Map<String, String> values, String name, List<String> allowed) {
        List<String> words =
                Arrays.stream(value(values, name).split(",")).map(String::trim).toList();
        if (!allowed.containsAll(words)) {
            throw new IllegalArgumentException("--" + name + " is " + words + "; allowed are " + allowed);
        }
        return words;
    }

    /** How Tidemark is started where {@code appendfsync} makes no difference: with the first that is wanted. */
    Tidemark.Start server() {
        return server(fsyncs.get(0), Map.of());
    }

    /** How one build is started beside another one. */
    Tidemark.Start build(Path build) {
        Tidemark.Start start = new Tidemark.Start(build, data, javaHome, jvm, serverArguments, server().environment());
        return build.equals(jar) || oldJvm.isEmpty()
                ? start
                : start.withoutLauncher(oldJvm).withJvm(jvm.toArray(String[]::new));
    }

    /** A sentence for each build that doesn't run from its own launcher. */
    String aboutFlags() {
        return Stream.of(jar, old)
                .distinct()
                .map(build -> build(build).javaHome() == null
                        ? " The older build runs with `"
                                + String.join(" ", build(build).jvmArguments()) + "` alone."
                        : Launcher.comesWith(build)
                                ? ""
                                : " " + build.getFileName() + " runs with the flags of this checkout's launcher.")
                .collect(Collectors.joining());
    }

    /** How a server is started that gives each stream a folder: the older build with its defaults, if there is one. */
    Tidemark.Start withFolders() {
        return hasOld() ? build(old) : server().with(Map.of("TIDEMARK_ARCHIVE_YOUNG_BYTES", "none"));
    }

    /** How Tidemark is started, with more settings from the environment. */
    Tidemark.Start server(String fsync, Map<String, String> environment) {
        Map<String, String> all = new LinkedHashMap<>(environment);
        all.put("TIDEMARK_REDIS_FSYNC", fsync);
        return new Tidemark.Start(jar, data, javaHome, jvm, serverArguments, all);
    }

    /** A p99 depends on rare stalls, so the latency of appends is measured for longer than a rate. */
    int latencySeconds() {
        return 2 * times.seconds();
    }

    boolean hasOld() {
        return !old.equals(jar);
    }

    /** Reads the events of all payloads. */
    List<Events> payloads() throws IOException {
        List<Events> payloads = new ArrayList<>();
        for (String name : payloadNames) {
            payloads.add(Events.named(name, samples));
        }
        return payloads;
    }

    /** Reads the events of the first payload. */
    Events payload() throws IOException {
        return Events.named(payloadNames.get(0), samples);
    }

    /** A sentence for the results. */
    String aboutPayloads() throws IOException {
        return payloads().stream()
                .map(events -> String.format(Locale.ROOT, "%s (%.0f B)", events.name(), events.bytesMean()))
                .collect(Collectors.joining(", ", "Events: ", "; the first, unless a figure names another."));
    }

    /** Whether nothing was left out. */
    boolean isWhole() {
        return jobs.size() == Job.values().length
                && peers.containsAll(PEERS)
                && fsyncs.containsAll(DEFAULT_FSYNCS)
                && payloadNames.equals(Events.NAMES);
    }
}
