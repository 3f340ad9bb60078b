package dev.tidemark.loadtest.compare.measure;

import dev.tidemark.loadtest.Events;
import dev.tidemark.loadtest.system.Launcher;
import dev.tidemark.loadtest.system.Tidemark;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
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
 * @param part what is run: the name of a run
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
public record CompareOptions(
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
    public static final List<String> PEERS = List.of("tidemark", "redis", "nats", "durable-streams", "kafka", "disk");
    public static final List<String> DEFAULT_FSYNCS = List.of("always", "everysec");

    /**
     * @param shapes the kinds of load
     * @param batches the table's sizes of a batch
     * @param partitions numbers of partitions that Kafka is tried with
     * @param manyCounts numbers of streams that {@code POST /v1/events} goes to
     */
    public record Busy(
            List<String> shapes, List<Integer> batches, List<Integer> partitions, List<Integer> manyCounts) {}

    /**
     * @param parts of {@link #PARTS}
     * @param periodSeconds between two events of a stream in {@code endure}
     * @param youngBytes the server's {@code archive.young_bytes} in {@code endure}
     */
    public record Fleet(List<String> parts, int periodSeconds, String youngBytes) {
        public static final List<String> PARTS = List.of("rate", "endure", "idle");
    }

    /** The fleet is measured at two ages: {@code youngDays} and {@code days}. */
    public record Aged(int devices, int youngDays, int days) {}

    /** How Tidemark is started where {@code appendfsync} makes no difference: with the first that is wanted. */
    public Tidemark.Start server() {
        return server(fsyncs.get(0), Map.of());
    }

    /** How one build is started beside another one. */
    public Tidemark.Start build(Path build) {
        Tidemark.Start start = new Tidemark.Start(build, data, javaHome, jvm, serverArguments, server().environment());
        return build.equals(jar) || oldJvm.isEmpty()
                ? start
                : start.withoutLauncher(oldJvm).withJvm(jvm.toArray(String[]::new));
    }

    /** A sentence for each build that doesn't run from its own launcher. */
    public String aboutFlags() {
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
    public Tidemark.Start withFolders() {
        return hasOld() ? build(old) : server().with(Map.of("TIDEMARK_ARCHIVE_YOUNG_BYTES", "none"));
    }

    /** How Tidemark is started, with more settings from the environment. */
    public Tidemark.Start server(String fsync, Map<String, String> environment) {
        Map<String, String> all = new LinkedHashMap<>(environment);
        all.put("TIDEMARK_REDIS_FSYNC", fsync);
        return new Tidemark.Start(jar, data, javaHome, jvm, serverArguments, all);
    }

    /** A p99 depends on rare stalls, so the latency of appends is measured for longer than a rate. */
    public int latencySeconds() {
        return 2 * times.seconds();
    }

    public boolean hasOld() {
        return !old.equals(jar);
    }

    /** Reads the events of all payloads. */
    public List<Events> payloads() throws IOException {
        List<Events> payloads = new ArrayList<>();
        for (String name : payloadNames) {
            payloads.add(Events.named(name, samples));
        }
        return payloads;
    }

    /** Reads the events of the first payload. */
    public Events payload() throws IOException {
        return Events.named(payloadNames.get(0), samples);
    }

    /** A sentence for the results. */
    public String aboutPayloads() throws IOException {
        return payloads().stream()
                .map(events -> String.format(Locale.ROOT, "%s (%.0f B)", events.name(), events.bytesMean()))
                .collect(Collectors.joining(", ", "Events: ", "; the first, unless a figure names another."));
    }

    /** Whether nothing was left out. */
    public boolean isWhole() {
        return jobs.size() == Job.values().length
                && peers.containsAll(PEERS)
                && fsyncs.containsAll(DEFAULT_FSYNCS)
                && payloadNames.equals(Events.NAMES);
    }
}
