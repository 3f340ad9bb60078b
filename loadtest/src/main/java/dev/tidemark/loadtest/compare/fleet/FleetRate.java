package dev.tidemark.loadtest.compare.fleet;

import dev.tidemark.loadtest.Events;
import dev.tidemark.loadtest.Http;
import dev.tidemark.loadtest.compare.fleet.FleetLoad.Period;
import dev.tidemark.loadtest.compare.measure.CompareOptions;
import dev.tidemark.loadtest.compare.measure.InTurns;
import dev.tidemark.loadtest.compare.report.Table;
import dev.tidemark.loadtest.compare.report.Unit;
import dev.tidemark.loadtest.compare.streams.StreamLoad;
import dev.tidemark.loadtest.compare.streams.StreamTurns;
import dev.tidemark.loadtest.system.ProcessFigures;
import dev.tidemark.loadtest.system.Tidemark;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.IntStream;

/** The cost of an event at a fixed rate: in ten streams, and in a fifth of {@code --streams}. */
public final class FleetRate {
    private static final int PER_SECOND = 2_000;
    private static final int FEW = 10;

    private record Setup(String note, Path jar, int streams) {
        String title() {
            return Unit.EVENTS.number(streams) + note;
        }
    }

    /** @param jvmMiB the JVM's memory at the end, without mapped files */
    private record Result(Period period, double jvmMiB, double redisMiB) {}

    private final CompareOptions options;
    private final Events events;
    private final int streams;
    private final boolean withLauncher;

    public FleetRate(CompareOptions options) throws IOException {
        this(options, options.streams() / 5, true);
    }

    /** @param withLauncher false to leave out all flags for the JVM, as {@code java -jar} does */
    public FleetRate(CompareOptions options, int streams, boolean withLauncher) throws IOException {
        this.streams = streams;
        this.withLauncher = withLauncher;
        this.options = options;
        events = options.payload();
    }

    public String run() throws IOException, InterruptedException {
        int many = Math.max(FEW + 1, streams);
        Setup few = new Setup("", options.jar(), FEW);
        List<Setup> order = new ArrayList<>(
                List.of(few, new Setup("", options.jar(), many), new Setup(" again (control)", options.jar(), FEW)));
        if (options.hasOld()) {
            order.add(new Setup(", older build", options.old(), many));
        }
        Map<Setup, List<Period>> periods = new LinkedHashMap<>();
        for (int round = 0; round < options.rounds(); round++) {
            for (Setup setup : order) {
                Period period = turn(setup).period;
                System.out.println("    " + setup.title() + ": " + period);
                periods.computeIfAbsent(setup, none -> new ArrayList<>()).add(period);
            }
            Collections.reverse(order);
        }
        return String.format(
                Locale.ROOT,
                "%,d single appends a second for %d s, with default settings. Figures are medians, with the lowest and highest"
                        + " ratio in brackets. The fold lag and the refusals are those of all rounds.\n\n%s",
                PER_SECOND,
                options.times().seconds(),
                table(new InTurns<>(periods), few));
    }

    /** Memory and latency with many streams alone, beside the older build. */
    public String memory() throws IOException, InterruptedException {
        List<Setup> order = new ArrayList<>(List.of(new Setup("", options.jar(), streams)));
        if (options.hasOld()) {
            order.add(new Setup(", older build", options.old(), streams));
        }
        Map<Setup, List<Result>> results = new LinkedHashMap<>();
        for (int round = 0; round < options.rounds(); round++) {
            for (Setup setup : order) {
                results.computeIfAbsent(setup, none -> new ArrayList<>()).add(turn(setup));
            }
            Collections.reverse(order);
        }
        InTurns<Setup, Result> turns = new InTurns<>(results);
        Table table =
                new Table("streams", "JVM, MiB", "Redis, MiB", "p50, ms", "p99, ms", "CPU, µs an event", "refusals");
        results.forEach((setup, all) -> table.row(
                setup.title(),
                Unit.EVENTS.number(turns.median(setup, Result::jvmMiB)),
                Unit.EVENTS.number(turns.median(setup, Result::redisMiB)),
                FleetLoad.tenths(turns.median(setup, result -> result.period.p50Ms())),
                FleetLoad.tenths(turns.median(setup, result -> result.period.p99Ms())),
                FleetLoad.tenths(turns.median(setup, result -> result.period.cpuMicros())),
                "" + all.stream().mapToLong(result -> result.period.refusals()).sum()));
        return String.format(
                Locale.ROOT,
                "%,d single appends a second for %d s, after %d s of warm-up, with default settings, from %s. Memory is that at the end.\n\n%s",
                PER_SECOND,
                options.times().seconds(),
                options.jitSeconds(),
                withLauncher ? "the launcher" : "`java -jar` without its launcher's flags",
                table);
    }

    private Result turn(Setup setup) throws IOException, InterruptedException {
        Tidemark.Start start = options.build(setup.jar);
        if (!withLauncher) {
            start = start.withoutLauncher(List.of());
        }
        try (Tidemark server = Tidemark.start(start.withJvm(FleetLoad.STEADY_COMPILERS))) {
            new StreamTurns(options).make(server, setup.streams);
            List<String> paths =
                    IntStream.range(0, setup.streams).mapToObj(StreamLoad::path).toList();
            FleetLoad load = new FleetLoad(server, number -> {
                int stream = (int) (number % setup.streams);
                byte[] event = Events.bytes(events.at(number));
                return new FleetLoad.Append(
                        stream, Http.request("POST", paths.get(stream), "application/json", event), () -> {});
            });
            List<Period> periods = new ArrayList<>();
            var unused =
                    load.run(PER_SECOND, options.jitSeconds() + options.times().seconds(), () -> {
                        periods.add(load.measure(options.jitSeconds(), () -> {}));
                        periods.add(load.measureRest(() -> {}));
                    });
            Result result = new Result(
                    periods.get(1),
                    ProcessFigures.anonymousMiB(server.pid()),
                    ProcessFigures.anonymousMiB(server.redisPid()));
            System.out.printf(Locale.ROOT, "    JVM: %,.0f MiB; p99: %.1f ms%n", result.jvmMiB, result.period.p99Ms());
            return result;
        }
    }

    private static Table table(InTurns<Setup, Period> turns, Setup few) {
        Table table = new Table(
                "streams",
                "events/s",
                "CPU, µs an event",
                "of ten streams",
                "highest fold lag, s",
                "p99, ms",
                "refusals");
        turns.figures()
                .forEach((setup, periods) -> table.row(
                        setup.title(),
                        Unit.EVENTS.number(turns.median(setup, Period::perSecond)),
                        FleetLoad.tenths(turns.median(setup, Period::cpuMicros)),
                        setup.equals(few)
                                ? ""
                                : turns.ratios(setup, few, Period::cpuMicros).shown(),
                        FleetLoad.tenths(periods.stream()
                                .mapToDouble(Period::lagSecondsMax)
                                .max()
                                .orElseThrow()),
                        FleetLoad.tenths(turns.median(setup, Period::p99Ms)),
                        "" + periods.stream().mapToLong(Period::refusals).sum()));
        return table;
    }
}
