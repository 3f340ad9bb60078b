package dev.tidemark.loadtest.compare;

import dev.tidemark.loadtest.Events;
import dev.tidemark.loadtest.compare.measure.CompareOptions;
import dev.tidemark.loadtest.compare.measure.CompareOptions.Aged;
import dev.tidemark.loadtest.compare.measure.CompareOptions.Busy;
import dev.tidemark.loadtest.compare.measure.CompareOptions.Fleet;
import dev.tidemark.loadtest.compare.measure.CrowdOptions;
import dev.tidemark.loadtest.compare.measure.Job;
import dev.tidemark.loadtest.compare.measure.Times;
import dev.tidemark.loadtest.compare.streams.StreamsRun;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** Parses the arguments of {@code loadtest/compare}. */
public final class CommandLine {

    private static final List<String> FSYNCS = List.of("always", "everysec", "no");
    private static final int STREAMS_MAX = 100_000;
    private static final int PARTITIONS_MAX = 1_000;
    private static final int DAYS_MAX = 10_000;
    private static final String QUICK = "--rounds 1 --seconds 1 --warm-up 1 --jit 1";

    private static final String COMMON_HELP = """
            loadtest/compare [RUN] [OPTION VALUE]...

              --rounds 3             everything is measured so often; figures are medians
              --seconds 5            length of a measurement
              --warm-up 3            seconds before it counts
              --jit 10               seconds that a JVM gets each load before it is first measured
              --quick                short turns, but mostly the full sizes: %s
              --trials               print the arguments that try each run at a tiny size
              --needs                print what loadtest/compare must fetch for the run
              --streams 1000         number of streams, in the runs that name it
              --events 10000000      number of events, likewise
              --sustained 300        seconds of a long load, likewise
              --payloads LIST        of quakes,flights,random; batches and sizes are measured with each, all else with the first
              --samples DIR          has quakes.ndjson and flights.ndjson; default $LOADTEST_SAMPLES, or else they are fetched
              --jobs LIST            of %s
              --peers LIST           of %s
              --fsync LIST           of always, everysec, no: appendfsync of Tidemark's Redis and of Redis; default always,everysec
                                     with always alone, NATS and Kafka run only with an fsync before each acknowledgement
              --data DIR             where the systems' directories are made; not on a tmpfs, where fsync is free
              --jar FILE             Tidemark; default target/tidemark.jar
              --old FILE             an older build: a peer for appends, with a control, and in most other runs
              --jvm "ARGUMENTS"      for Tidemark's JVM, besides those of its bin/tidemark. A bare jar gets this checkout's launcher
              --old-jvm "ARGUMENTS"  start the older build as java -jar with these, instead of by its bin/tidemark
              --java-home DIR        the Java of the launchers
              --server "ARGUMENTS"   for Tidemark itself, such as --config FILE
              --build DIR            what loadtest/compare has put together for Kafka and Durable Streams; default loadtest/target
              --write                write the report to loadtest/target/reports.md, and its section, if any, to loadtest/RESULTS.md;
                                     a comparison with the default --jobs, --peers, --payloads and --fsync does so by itself
              --results FILE         with --write: write the report to this file instead, and no section

            Runs, each of which writes its own part with --write. If you name several, only the last runs:
            """.formatted(QUICK, Job.words(), String.join(",", CompareOptions.PEERS));

    private CommandLine() {}

    static String usage() {
        return COMMON_HELP + Runs.ALL.stream().map(Run::help).collect(Collectors.joining());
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
        defaults.put("peers", String.join(",", CompareOptions.PEERS));
        defaults.put("fsync", String.join(",", CompareOptions.DEFAULT_FSYNCS));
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

    /** @throws IllegalArgumentException saying what is wrong with the options */
    public static CompareOptions parse(String... arguments) {
        return of(values(arguments), runOf(arguments), List.of(arguments).contains("--write"));
    }

    /** The words for what the run needs, without the peers that {@code --peers} leaves out. */
    static List<String> needs(String... arguments) {
        Map<String, String> values = values(arguments);
        Run run = runOf(arguments);
        List<String> peers = words(values, "peers", run.peers);
        return Stream.concat(
                        run.needs.stream().sorted().map(Run.Need::word),
                        value(values, "samples").isEmpty() ? Stream.of("samples") : Stream.empty())
                .filter(word -> !run.peers.contains(word) || peers.contains(word))
                .toList();
    }

    /** The last run that the arguments name. */
    static Run runOf(String... arguments) {
        return IntStream.range(0, arguments.length)
                .mapToObj(i -> runAt(arguments, i))
                .flatMap(Optional::stream)
                .reduce(Runs.DEFAULT, (earlier, later) -> later);
    }

    /** A flag that is also an option, as {@code --streams} is, names its run only without a value. */
    private static Optional<Run> runAt(String[] arguments, int i) {
        boolean hasValue = i + 1 < arguments.length && !arguments[i + 1].startsWith("--");
        return Runs.ALL.stream()
                .filter(run -> run.flag().equals(arguments[i]))
                .filter(run -> !hasValue || !defaults().containsKey(run.name))
                .findFirst();
    }

    private static Map<String, String> values(String... arguments) {
        Run run = runOf(arguments);
        Map<String, String> values = defaults();
        apply(run.defaults, values);
        for (int i = 0; i < arguments.length; i++) {
            if (arguments[i].equals("--quick")) {
                apply(QUICK + " " + run.quick, values);
            } else if (!List.of("--write", "--needs").contains(arguments[i])
                    && runAt(arguments, i).isEmpty()) {
                set(List.of(arguments), i++, values);
            }
        }
        apply(run.fixed, values);
        return values;
    }

    private static void apply(String options, Map<String, String> values) {
        List<String> words = arguments(options);
        for (int i = 0; i < words.size(); i += 2) {
            set(words, i, values);
        }
    }

    /** Takes the option at an index, with the value after it. */
    private static void set(List<String> arguments, int i, Map<String, String> values) {
        String option = arguments.get(i);
        String name = option.startsWith("--") ? option.substring(2) : "";
        if (!values.containsKey(name)) {
            throw new IllegalArgumentException("no option '" + option + "'");
        }
        if (i + 1 == arguments.size()) {
            throw new IllegalArgumentException(option + " needs a value");
        }
        values.put(name, arguments.get(i + 1));
    }

    private static CompareOptions of(Map<String, String> values, Run run, boolean write) {
        Path jar = existing(value(values, "jar"));
        String old = value(values, "old");
        if (run.needs.contains(Run.Need.OLD_BUILD) && old.isEmpty()) {
            throw new IllegalArgumentException(run.flag() + " needs --old FILE, the jar of the older build");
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
                words(values, "peers", run.peers),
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
                run.name,
                atLeastOne(values, "streams"),
                numbers(values, "stream-counts", STREAMS_MAX),
                words(values, "rows", run.rows),
                new Busy(
                        words(values, "shapes", StreamsRun.SHAPES),
                        numbers(values, "batches", Events.BATCH_MAX),
                        numbers(values, "partitions", PARTITIONS_MAX),
                        numbers(values, "many-counts", STREAMS_MAX)),
                new Fleet(
                        words(values, "parts", Fleet.PARTS),
                        atLeastOne(values, "period"),
                        value(values, "young-bytes")),
                aged(values),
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

    private static Aged aged(Map<String, String> values) {
        List<Integer> days = numbers(values, "days", DAYS_MAX);
        if (days.size() != 2 || days.get(0) >= days.get(1) || days.get(1) < 10) {
            throw new IllegalArgumentException("--days is '" + value(values, "days")
                    + "'; allowed are two rising ages, the second at least 10, such as 60,365");
        }
        return new Aged(atLeastOne(values, "devices"), days.get(0), days.get(1));
    }
}
