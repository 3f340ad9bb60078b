package dev.tidemark.loadtest.compare.crowd;

import dev.tidemark.loadtest.compare.measure.CompareOptions;
import dev.tidemark.loadtest.compare.measure.CrowdOptions;
import dev.tidemark.loadtest.driver.Pacer;
import dev.tidemark.loadtest.driver.Pages;
import dev.tidemark.loadtest.driver.RoomAppends;
import dev.tidemark.loadtest.system.CompilerTime;
import dev.tidemark.loadtest.system.Jvm;
import dev.tidemark.loadtest.system.ProcessFigures;
import dev.tidemark.loadtest.system.RoomServer;
import java.io.IOException;
import java.lang.management.GarbageCollectorMXBean;
import java.lang.management.ManagementFactory;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;

/** One server with its pages, through all phases of {@code --crowd}. */
final class CrowdTurn {
    private static final double RESTING_CORES_MAX = 0.025;
    private static final int REST_SECONDS_MAX = 60;

    /** Time for the appending thread to start before its first event is due. */
    private static final long LEAD_NS = TimeUnit.MILLISECONDS.toNanos(20);

    private final CompareOptions options;
    private final CrowdOptions crowd;
    private final String side;
    private final RoomServer server;
    private final Pages pages;
    private final RoomAppends appends;

    /** Of the present phase. */
    private final Map<String, Double> figures = new LinkedHashMap<>();

    /** How long the present process has had the load. */
    private int loadedSeconds;

    CrowdTurn(CompareOptions options, String side, RoomServer server, Pages pages, RoomAppends appends) {
        this.options = options;
        this.side = side;
        this.server = server;
        this.pages = pages;
        this.appends = appends;
        crowd = options.crowd();
    }

    /** Creates the rooms with an event each, and connects the pages. */
    void fill() throws IOException, InterruptedException {
        announce("ready on port " + server.port());
        appendToEachRoom();
        pages.connect(server.port());
        pages.await(appends.sent());
    }

    /** Runs a phase, and gives its figures by their titles. */
    Map<String, Double> run(String phase, Path plot) throws IOException, InterruptedException {
        figures.clear();
        switch (phase) {
            case "idle" -> idle();
            case "load" -> {
                announce("warm-up begins");
                Delays unused = load(options.times().warmUpSeconds());
                measure(phase, options.times().seconds(), plot);
            }
            case "hold" -> measure(phase, Math.max(1, crowd.holdSeconds() - loadedSeconds), plot);
            case "term" -> restart(timed("stop, s", () -> stop(phase, server::stop)), plot);
            default -> {
                stop(phase, server::kill); // not timed: it mostly waits for init to reap the orphans
                restart(0, plot);
            }
        }
        figures.values().removeIf(figure -> figure.isNaN());
        return new LinkedHashMap<>(figures);
    }

    private void idle() throws IOException, InterruptedException {
        if (server.jvm().isPresent()) {
            pages.during(this::awaitRestingCompilers);
        }
        announce("measuring idle");
        try (Cpu cpu = new Cpu()) {
            pages.during(() -> TimeUnit.SECONDS.sleep(crowd.idleSeconds()));
            cpu.report("ms a second", 1e3 / crowd.idleSeconds());
        }
        memory();
    }

    private void awaitRestingCompilers() throws IOException, InterruptedException {
        try (CompilerTime compilers = new CompilerTime(server.pid())) {
            for (int i = 0; i < REST_SECONDS_MAX; i++) {
                double before = compilers.seconds();
                TimeUnit.SECONDS.sleep(1);
                if (compilers.seconds() - before < RESTING_CORES_MAX) {
                    return;
                }
            }
        }
        announce("the JIT compilers haven't rested within " + REST_SECONDS_MAX + " s");
    }

    private void measure(String phase, int seconds, Path plot) throws IOException, InterruptedException {
        double events = (double) seconds * crowd.rate();
        double allocatedBefore = allocatedBytes();
        announce("measuring " + phase);
        Delays delays;
        try (Cpu cpu = new Cpu()) {
            delays = load(seconds);
            figures.put("p50, ms", delays.ms(50));
            figures.put("p99, ms", delays.ms(99));
            figures.put("longest delay, ms", delays.ms(100));
            cpu.report("µs an event", 1e6 / events);
        }
        memory();
        figures.put("allocated, KB an event", (allocatedBytes() - allocatedBefore) / 1e3 / events);
        pauses(delays, seconds, plot);
        if (server.jvm().isPresent() && !(phase.equals("load") && crowd.phases().contains("hold"))) {
            figures.put("live heap, MB", Jvm.liveBytes(server.pid()) / 1e6);
        }
    }

    private double allocatedBytes() throws IOException, InterruptedException {
        Optional<Jvm> jvm = server.jvm();
        return jvm.isPresent() ? jvm.get().allocatedBytes() : Double.NaN;
    }

    private void pauses(Delays delays, int seconds, Path plot) throws IOException {
        List<Jvm.Pause> pauses = List.of();
        Optional<Jvm> jvm = server.jvm();
        if (jvm.isPresent()) {
            pauses = jvm.get().pauses().stream().filter(delays::overlaps).toList();
            figures.put("GC pauses", (double) pauses.size());
            figures.put("requested collections", (double)
                    pauses.stream().filter(Jvm.Pause::isRequested).count());
            double allMs = pauses.stream().mapToDouble(Jvm.Pause::ms).sum();
            figures.put("all GC pauses, ms", allMs);
            figures.put("time in GC pauses, %", 100 * allMs / (1e3 * seconds));
            figures.put(
                    "longest GC pause, ms",
                    pauses.stream().mapToDouble(Jvm.Pause::ms).max().orElse(0));
        }
        delays.chart(side, pauses).write(plot);
    }

    private void memory() throws IOException {
        double resident = 0;
        for (long pid : server.pids()) {
            resident += ProcessFigures.residentMiB(pid);
        }
        figures.put("resident, MiB", resident);
        figures.put("resident in Redis, MiB", ProcessFigures.residentMiB(server.redisPid()));
    }

    private void stop(String phase, Pages.Work stop) throws IOException, InterruptedException {
        announce("measuring " + phase);
        pages.duringStop(stop);
    }

    private void restart(double stopSeconds, Path plot) throws IOException, InterruptedException {
        double seconds = stopSeconds + timed("start until ready, s", server::startAgain);
        announce("ready again on port " + server.port());
        seconds += timed("reconnecting, s", () -> pages.connect(server.port()));
        seconds += timed("an event for each room, s", () -> {
            appendToEachRoom();
            pages.await(appends.sent());
        });
        figures.put("until each room is live, s", seconds);
        figures.put("CPU since the start, s", cpuSeconds());
        loadedSeconds = 0;
        Delays delays = load(crowd.afterSeconds());
        figures.put("p99 afterwards, ms", delays.ms(99));
        pauses(delays, crowd.afterSeconds(), plot);
    }

    private double timed(String title, Pages.Work step) throws IOException, InterruptedException {
        long startNs = System.nanoTime();
        step.run();
        double seconds = (System.nanoTime() - startNs) / 1e9;
        figures.put(title, seconds);
        return seconds;
    }

    private void appendToEachRoom() throws IOException, InterruptedException {
        pages.onArrival(number -> {});
        try (Pacer pacer = appends.connect(server.port())) {
            pages.during(() -> appends.send(pacer, crowd.rooms(), System.nanoTime(), 0));
        }
    }

    private Delays load(int seconds) throws IOException, InterruptedException {
        try (Pacer pacer = appends.connect(server.port())) {
            long periodNs = TimeUnit.SECONDS.toNanos(1) / crowd.rate();
            long firstDueNs = System.nanoTime() + LEAD_NS;
            Delays delays = new Delays(appends.sent(), firstDueNs, periodNs, seconds);
            pages.onArrival(number -> delays.arrived(number, System.nanoTime()));
            pages.during(() -> appends.send(pacer, (long) seconds * crowd.rate(), firstDueNs, periodNs));
            pages.await(appends.sent());
            loadedSeconds += seconds;
            return delays;
        }
    }

    private void announce(String what) throws IOException {
        System.out.println(side + ", pid " + server.pid() + ": " + what);
    }

    private double cpuSeconds() throws IOException {
        double seconds = 0;
        for (long pid : server.pids()) {
            seconds += ProcessFigures.cpuSecondsWithChildren(pid);
        }
        return seconds;
    }

    private static long driverPausesMs() {
        return ManagementFactory.getGarbageCollectorMXBeans().stream()
                .mapToLong(GarbageCollectorMXBean::getCollectionTime)
                .sum();
    }

    /** Counts CPU time from its creation. */
    private final class Cpu implements AutoCloseable {
        private final long driverPid = ProcessHandle.current().pid();
        private final double all = cpuSeconds();
        private final double redis = ProcessFigures.cpuSecondsWithChildren(server.redisPid());
        private final double driver = ProcessFigures.cpuSeconds(driverPid);
        private final long driverPausesMs = driverPausesMs();
        private final CompilerTime compilers = new CompilerTime(server.pid());

        Cpu() throws IOException {}

        /** @param scale from seconds to the unit */
        void report(String unit, double scale) throws IOException {
            figures.put("CPU, " + unit, scale * (cpuSeconds() - all));
            figures.put(
                    "CPU in Redis, " + unit,
                    scale * (ProcessFigures.cpuSecondsWithChildren(server.redisPid()) - redis));
            if (server.jvm().isPresent()) {
                figures.put("CPU in the JIT, " + unit, scale * compilers.seconds());
            }
            figures.put("driver's CPU, " + unit, scale * (ProcessFigures.cpuSeconds(driverPid) - driver));
            figures.put("driver's GC pauses, ms", (double) (driverPausesMs() - driverPausesMs));
        }

        @Override
        public void close() {
            compilers.close();
        }
    }
}
