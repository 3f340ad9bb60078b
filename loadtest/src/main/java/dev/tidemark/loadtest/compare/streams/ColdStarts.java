package dev.tidemark.loadtest.compare.streams;

import dev.tidemark.loadtest.Events;
import dev.tidemark.loadtest.Http;
import dev.tidemark.loadtest.compare.measure.CompareOptions;
import dev.tidemark.loadtest.compare.measure.FoldLag;
import dev.tidemark.loadtest.compare.measure.InTurns;
import dev.tidemark.loadtest.compare.report.Table;
import dev.tidemark.loadtest.system.ProcessFigures;
import dev.tidemark.loadtest.system.Programs;
import dev.tidemark.loadtest.system.Tidemark;
import java.io.IOException;
import java.net.SocketTimeoutException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.function.ToDoubleFunction;
import java.util.jar.JarFile;

/** The CPU time of a start after a kill, and of the first write to the stored streams. It includes the JIT compilers. */
record ColdStarts(CompareOptions options) {
    private static final int TRIES_MAX = 10;
    private static final int LATER_WRITES = 5;

    private record Seconds(double ready, double firstWrite, double laterWrites, int refusals) {}

    /** @param builds the last one is the base of the ratios */
    String run(Map<String, Tidemark.Start> builds) throws IOException, InterruptedException {
        Path folder = Files.createTempDirectory(options.server().parent(), "classes");
        Map<String, Tidemark.Start> sides = new LinkedHashMap<>();
        for (Map.Entry<String, Tidemark.Start> build : builds.entrySet()) {
            sides.put(build.getKey(), withPreparedClasses(build.getValue(), folder.resolve("" + sides.size())));
        }
        String base = List.copyOf(sides.keySet()).get(sides.size() - 1);
        InTurns<String, Seconds> turns = InTurns.measure(
                options.rounds(), sides.keySet(), side -> turn(side, Objects.requireNonNull(sides.get(side))));
        for (int side = 0; side < sides.size(); side++) {
            Files.deleteIfExists(folder.resolve("" + side));
            Files.deleteIfExists(folder.resolve(side + ".lock"));
        }
        Files.delete(folder);

        Table table =
                new Table("side", "until ready, s", "first write, s", LATER_WRITES + " later writes, s", "refusals");
        List<ToDoubleFunction<Seconds>> columns = List.of(Seconds::ready, Seconds::firstWrite, Seconds::laterWrites);
        turns.figures().forEach((side, all) -> {
            List<String> cells = columns.stream()
                    .map(column -> String.format(Locale.ROOT, "%.2f", turns.median(side, column))
                            + (side.equals(base)
                                    ? ""
                                    : ": " + turns.ratios(side, base, column).shown()))
                    .toList();
            table.row(
                    side,
                    cells.get(0),
                    cells.get(1),
                    cells.get(2),
                    "" + all.stream().mapToInt(Seconds::refusals).sum());
        });
        return "CPU time of the server after a kill. A write is one `POST /v1/events` with a producer to "
                + options.streams() + " streams, which have two archived events each.\n\n" + table;
    }

    /** Adds the archive of classes that {@code bin/tidemark} uses from the second start on. */
    private static Tidemark.Start withPreparedClasses(Tidemark.Start start, Path classes)
            throws IOException, InterruptedException {
        try (JarFile jar = new JarFile(start.jar().toFile())) {
            if (jar.getEntry("dev/tidemark/cli/PrepareClasses.class") == null) {
                return start;
            }
        }
        String unused = Programs.output(List.of(
                Tidemark.javaExecutable(),
                "-cp",
                start.jar().toString(),
                "dev.tidemark.cli.PrepareClasses",
                classes.toString()));
        return start.withJvm("-XX:SharedArchiveFile=" + classes, "-XX:+VerifySharedSpaces");
    }

    private Seconds turn(String side, Tidemark.Start start) throws IOException, InterruptedException {
        Events events = options.payload();
        Tidemark server = Tidemark.start(start);
        try {
            int epoch = 0;
            while (epoch < 2) {
                int unused = write(server, events, epoch++);
                Tidemark running = server;
                QuietStreams.await("the folds don't end", () -> running.metric(FoldLag.METRIC) == 0);
            }
            server = server.restartAfterKill(start);
            double ready = ProcessFigures.cpuSeconds(server.pid());
            int refusals = write(server, events, epoch++);
            double written = ProcessFigures.cpuSeconds(server.pid());
            for (int i = 0; i < LATER_WRITES; i++) {
                refusals += write(server, events, epoch++);
            }
            Seconds seconds =
                    new Seconds(ready, written - ready, ProcessFigures.cpuSeconds(server.pid()) - written, refusals);
            System.out.println("    " + side + ": " + seconds);
            return seconds;
        } finally {
            server.close();
        }
    }

    /** Repeats the request until all streams have their event, and returns the number of repeats. */
    private int write(Tidemark server, Events events, int epoch) throws IOException {
        List<String> producer = List.of("Producer-Id: across", "Producer-Epoch: " + epoch, "Producer-Seq: 0");
        byte[] request = QuietStreams.across(events, 0, options.streams(), epoch, producer);
        for (int repeats = 0; repeats < TRIES_MAX; repeats++) {
            try (Http http = server.connect()) {
                if (http.send(request).status() <= 201) {
                    return repeats;
                }
            } catch (SocketTimeoutException slow) {
                System.out.println("    no response in time");
            }
        }
        throw new IOException("the append was refused " + TRIES_MAX + " times");
    }
}
