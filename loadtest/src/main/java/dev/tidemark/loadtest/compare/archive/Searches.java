package dev.tidemark.loadtest.compare.archive;

import dev.tidemark.loadtest.Events;
import dev.tidemark.loadtest.compare.measure.CompareOptions;
import dev.tidemark.loadtest.compare.measure.Destination;
import dev.tidemark.loadtest.compare.measure.InTurns;
import dev.tidemark.loadtest.compare.measure.Job;
import dev.tidemark.loadtest.compare.report.Table;
import dev.tidemark.loadtest.compare.report.Unit;
import dev.tidemark.loadtest.driver.StreamedRead;
import dev.tidemark.loadtest.system.Programs;
import dev.tidemark.loadtest.system.Tidemark;
import java.io.BufferedReader;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;

/** Fills an archive with flights, and finds those of one airport in three ways. Each way must find as many as were appended. */
final class Searches {
    /** jq would take minutes for all. */
    private static final int PIPED_EVENTS_MAX = 500_000;

    private static final String EVENT = "\"id\":\"EVT";
    private static final Airport AIRPORT = FilterRun.SEARCHED;

    private enum Way {
        SEARCH,
        READ_ALL,
        JQ,
        SEARCH_AGAIN
    }

    private final CompareOptions options;
    private final Tidemark server;
    private final MemoryPeaks memory;
    private final Events flights;
    private final Optional<Path> jq = Programs.find("jq");
    private final int count;
    private final int piped;
    private final long pipedMatches;
    private final long matches;

    Searches(CompareOptions options, Tidemark server, MemoryPeaks memory) throws IOException {
        this.options = options;
        this.server = server;
        this.memory = memory;
        flights = options.payload();
        count = ArchiveRun.inWholeBatches(options.events());
        piped = Math.min(count, PIPED_EVENTS_MAX);
        pipedMatches = AIRPORT.appended(flights, piped);
        matches = pipedMatches + AIRPORT.appended(flights, count - piped);
    }

    String run(int rounds) throws IOException, InterruptedException {
        fill();
        memory.sample("before the searches");
        // These two also compile the server's code.
        memory.during("during the first search", () -> {
            double unused = search();
        });
        expect(
                "a plain read",
                pipedMatches,
                read("limit=" + piped, AIRPORT.member(), 0).count());

        Set<Way> ways = EnumSet.allOf(Way.class);
        ways.removeIf(way -> way == Way.JQ && jq.isEmpty());
        return shown(InTurns.measure(rounds, ways, this::rate));
    }

    /** The first part goes over one connection, so that its events are known. */
    private void fill() throws IOException, InterruptedException {
        System.out.printf(Locale.ROOT, "    appending %,d events%n", count);
        server.putStream(FilterRun.STREAM, Destination.SETTINGS);
        ArchiveRun.append(server, FilterRun.STREAM, flights, piped, 1);
        ArchiveRun.append(server, FilterRun.STREAM, flights, count - piped, Job.APPEND_BATCHES.connections());
        ArchiveRun.foldAll(server, FilterRun.STREAM, count);
    }

    /** Events that were looked at in a second. */
    private double rate(Way way) throws IOException, InterruptedException {
        double rate = switch (way) {
            case SEARCH, SEARCH_AGAIN -> watchedSearch();
            case READ_ALL -> readAll();
            case JQ -> throughJq();
        };
        System.out.println("    " + way.name().toLowerCase(Locale.ROOT) + ": " + Unit.EVENTS.shown(rate));
        return rate;
    }

    private double watchedSearch() throws IOException, InterruptedException {
        List<Double> rate = new ArrayList<>();
        memory.during("during later searches, between whole reads", () -> rate.add(search()));
        return rate.get(0);
    }

    private double search() throws IOException {
        StreamedRead.Whole found = read(AIRPORT.parameter(), EVENT, flights.bytesMin());
        expect("a search", matches, found.count());
        return count * 1e9 / found.ns();
    }

    private double readAll() throws IOException {
        StreamedRead.Whole all = read("order=asc", EVENT, flights.bytesMin());
        expect("a whole read", count, all.count());
        return count * 1e9 / all.ns();
    }

    private StreamedRead.Whole read(String query, String counted, int hop) throws IOException {
        return new StreamedRead(server.port()).all(FilterRun.read(query), counted, hop);
    }

    /** The time to start the command doesn't count, because it would weigh more for a part than for all events. */
    private double throughJq() throws IOException, InterruptedException {
        long began = System.nanoTime();
        long unused = pipe(1);
        long startNs = System.nanoTime() - began;
        began = System.nanoTime();
        expect("jq", pipedMatches, pipe(piped));
        long ns = System.nanoTime() - began;
        return piped * 1e9 / (ns - Math.min(startNs, ns / 2));
    }

    /** Counts the lines of {@code tidemark read | jq}. The JVM has the compiler and collector that {@code bin/tidemark} gives a command. */
    private long pipe(int events) throws IOException, InterruptedException {
        List<String> read =
                new ArrayList<>(List.of(Tidemark.javaExecutable(), "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC"));
        read.addAll(List.of("-jar", options.jar().toString(), "read", FilterRun.STREAM, "--output", "data"));
        read.addAll(List.of("--limit", String.valueOf(events), "--url", "http://127.0.0.1:" + server.port()));
        List<Process> pipeline = ProcessBuilder.startPipeline(List.of(
                new ProcessBuilder(read).redirectError(ProcessBuilder.Redirect.INHERIT),
                new ProcessBuilder(jq.orElseThrow().toString(), "-c", AIRPORT.jq())
                        .redirectError(ProcessBuilder.Redirect.INHERIT)));
        try (BufferedReader out = pipeline.get(1).inputReader(StandardCharsets.UTF_8)) {
            long lines = out.lines().count();
            for (Process process : pipeline) {
                if (process.waitFor() != 0) {
                    throw new IOException("a part of tidemark read | jq ended with " + process.exitValue());
                }
            }
            return lines;
        } finally {
            pipeline.forEach(Process::destroy);
        }
    }

    private static void expect(String way, long expected, long found) throws IOException {
        if (found != expected) {
            throw new IOException(way + " gave " + found + " events instead of " + expected);
        }
    }

    private String shown(InTurns<Way, Double> turns) {
        Table table = new Table("way", "events looked at", "the search is so many times as fast");
        table.row("a search", Unit.EVENTS.shown(turns.median(Way.SEARCH, rate -> rate)), "");
        row(table, "reading all events", turns, Way.READ_ALL);
        if (jq.isPresent()) {
            row(table, "`tidemark read --output data \\| jq`", turns, Way.JQ);
        }
        row(table, "control: the search again", turns, Way.SEARCH_AGAIN);
        return String.format(
                        Locale.ROOT,
                        "NDJSON over one connection, from an archive of %,d flights in the page cache. `%s` matches %,d of them.\n",
                        count,
                        AIRPORT.filter(),
                        matches)
                + (jq.isPresent()
                        ? String.format(
                                Locale.ROOT,
                                "jq gets only the first %,d, and the command's start isn't counted.\n\n",
                                piped)
                        : "Left out: jq, which isn't on the PATH (Debian: apt-get install jq).\n\n")
                + table;
    }

    private static void row(Table table, String title, InTurns<Way, Double> turns, Way way) {
        table.row(
                title,
                Unit.EVENTS.shown(turns.median(way, rate -> rate)),
                turns.ratios(Way.SEARCH, way, rate -> rate).shown());
    }
}
