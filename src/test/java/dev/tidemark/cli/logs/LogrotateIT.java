package dev.tidemark.cli.logs;

import static dev.tidemark.support.Waiting.await;
import static java.nio.file.StandardOpenOption.APPEND;
import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.WRITE;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.support.Command;
import dev.tidemark.support.Seed;
import dev.tidemark.support.ServerProcess;
import dev.tidemark.support.build.Program;
import dev.tidemark.support.client.Api;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.lang.ProcessBuilder.Redirect;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.locks.LockSupport;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import java.util.zip.GZIPInputStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * {@code append --follow-file} under the real logrotate, with a writer at 2,000 lines a second, neighbours with similar names, and a
 * follower that is killed now and then. No line is stored twice, none is foreign, and none is missing that a file has.
 * {@code -Dtidemark.rotations=100} runs so many rotations in each of all combinations.
 */
class LogrotateIT {
    private static final long SEED = Seed.value();
    private static final int ROTATIONS = Integer.getInteger("tidemark.rotations", 0);
    private static final int LINES_A_SECOND = 2_000;
    private static final int AT_ONCE = 3;
    private static final Pattern LINE = Pattern.compile("\\{\"n\":(\\d+),\"of\":\"worker\"}");
    private static final List<String> NEIGHBOURS = List.of("worker-2.log", "worker.log.err", "worker-20260101.log");

    /** A writer that keeps its offset, as after the shell's {@code >}, is named like an option of logrotate. */
    private static final String KEEPS_OFFSET = "keepsoffset";

    @TempDir
    Path dir;

    private String program;

    private static List<List<String>> combinations() {
        if (ROTATIONS == 0) {
            return List.of(
                    List.of("create", "compress", "delaycompress"), List.of("copytruncate", KEEPS_OFFSET, "compress"));
        }
        List<List<String>> all = new ArrayList<>();
        for (String way : List.of("create", "copytruncate", "copytruncate " + KEEPS_OFFSET)) {
            for (String packing : List.of("", " compress", " compress delaycompress")) {
                all.add(List.of((way + packing).split(" ", -1)));
                all.add(List.of((way + packing + " dateext").split(" ", -1)));
            }
        }
        return all;
    }

    @Test
    void eachLineThatAFileHasIsStoredOnce() throws Exception {
        program = Program.LOGROTATE.path();
        ExecutorService threads = Executors.newCachedThreadPool();
        ExecutorService runs = Executors.newFixedThreadPool(AT_ONCE);
        try (ServerProcess server = ServerProcess.start(Files.createDirectory(dir.resolve("data")), Map.of())) {
            List<Future<String>> results = new ArrayList<>();
            for (List<String> options : combinations()) {
                results.add(runs.submit(() -> new Run(server, options).run(threads)));
            }
            List<String> failures = new ArrayList<>();
            for (Future<String> result : results) {
                System.out.println(result.get());
                if (!result.get().endsWith("twice [], foreign [], missing {}")) {
                    failures.add(result.get());
                }
            }
            assertEquals(List.of(), failures, "seed " + SEED);
        } finally {
            runs.shutdownNow();
            threads.shutdownNow();
        }
    }

    /** One log with one configuration of logrotate. */
    private final class Run {
        private final ServerProcess server;
        private final List<String> options;
        private final String stream;
        private final Path folder;
        private final Path log;
        private final Random random;
        private volatile boolean writes = true;
        private volatile int written;
        /** Stands for the signal that makes a program open its log again. */
        private volatile int rotated;

        Run(ServerProcess server, List<String> options) throws IOException {
            this.server = server;
            this.options = options;
            stream = String.join("-", options);
            folder = Files.createDirectory(dir.resolve(stream));
            log = Files.createFile(folder.resolve("worker.log"));
            random = new Random(SEED + stream.hashCode());
        }

        String run(ExecutorService threads) throws Exception {
            int rotations = ROTATIONS == 0 ? 6 : ROTATIONS;
            int kills = 0;
            writeNeighbours();
            Process follower = follow();
            try {
                await().until(() -> said().contains("following") && hasState());
                Future<?> writer = threads.submit(this::write);
                for (int rotation = 1; rotation <= rotations; rotation++) {
                    int due = written + 200 + random.nextInt(1_200);
                    await().pollInterval(Duration.ofMillis(10)).until(() -> written >= due);
                    writeNeighbours();
                    if (!follower.isAlive() && random.nextInt(2) == 0) {
                        follower = follow();
                    }
                    Process logrotate = logrotate(rotation);
                    if (follower.isAlive() && (rotation == 3 || random.nextInt(10) == 0)) {
                        follower.destroyForcibly().waitFor();
                        kills++;
                    }
                    String output = new String(logrotate.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
                    assertEquals(0, logrotate.waitFor(), output);
                    rotated = rotation;
                }
                writes = false;
                writer.get();
                follower = follower.isAlive() ? follower : follow();
                await().ignoreExceptions().until(this::hasLastLine);
                return stream + ": " + rotations + " rotations, " + kills + " kills, " + compared();
            } finally {
                writes = false;
                follower.destroyForcibly().waitFor();
            }
        }

        private boolean hasState() throws IOException {
            return Files.size(folder.resolve("worker.log.tidemark")) > 0;
        }

        private Process follow() throws IOException {
            List<String> words = List.of("append", stream, "--url", server.url(), "--follow-file", log.toString());
            return new ProcessBuilder(Command.command(words))
                    .redirectErrorStream(true)
                    .redirectOutput(Redirect.appendTo(folder.resolve("said").toFile()))
                    .start();
        }

        private String said() throws IOException {
            return Files.readString(folder.resolve("said"));
        }

        private Process logrotate(int rotation) throws IOException {
            List<String> lines =
                    new ArrayList<>(List.of(log + " {", "rotate 1000", "dateformat -20261224" + (1_000 + rotation)));
            options.stream().filter(option -> !option.equals(KEEPS_OFFSET)).forEach(lines::add);
            lines.add("}");
            Path configuration = Files.write(folder.resolve("logrotate.conf"), lines);
            return new ProcessBuilder(program, "-f", "-s", folder + "/status", configuration.toString())
                    .redirectErrorStream(true)
                    .start();
        }

        private void writeNeighbours() throws IOException {
            for (String name : NEIGHBOURS) {
                Files.writeString(folder.resolve(name), "{\"n\":" + written + ",\"of\":\"other\"}\n", CREATE, APPEND);
            }
        }

        /** Writes until told to stop, and then one more line. */
        private Void write() throws IOException {
            long begunNs = System.nanoTime();
            OutputStream out = open();
            int opened = rotated;
            try {
                for (boolean goesOn = true; goesOn; ) {
                    goesOn = writes;
                    if (opened != rotated && options.contains("create")) {
                        opened = rotated;
                        out.close();
                        out = open();
                    }
                    int number = written + 1;
                    out.write(("{\"n\":" + number + ",\"of\":\"worker\"}\n").getBytes(StandardCharsets.UTF_8));
                    written = number;
                    LockSupport.parkNanos(begunNs + number * 1_000_000_000L / LINES_A_SECOND - System.nanoTime());
                }
                return null;
            } finally {
                out.close();
            }
        }

        private OutputStream open() throws IOException {
            return Files.newOutputStream(log, options.contains(KEEPS_OFFSET) ? WRITE : APPEND);
        }

        private boolean hasLastLine() {
            return server.api().get(Api.stream(stream) + "/tail?n=1").text().contains("\"n\":" + written + ",");
        }

        private String compared() throws IOException {
            BitSet stored = new BitSet();
            List<Integer> twice = new ArrayList<>();
            List<String> foreign = new ArrayList<>();
            Command read = Command.against(server.url(), "read", stream, "--output", "data");
            assertEquals(0, read.exit(), read.err());
            new String(read.out(), StandardCharsets.UTF_8).lines().forEach(line -> {
                Matcher ours = LINE.matcher(line);
                int number = ours.matches() ? Integer.parseInt(ours.group(1)) : 0;
                if (number == 0) {
                    foreign.add(line);
                } else if (stored.get(number)) {
                    twice.add(number);
                }
                stored.set(number);
            });
            BitSet missing = held();
            int held = missing.cardinality();
            assertTrue(held > written / 2, "the files have only " + held + " lines");
            missing.andNot(stored);
            return written + " lines written, " + held + " in files, " + stored.cardinality() + " stored; twice "
                    + twice.stream().limit(20).toList() + ", foreign "
                    + foreign.stream().limit(20).toList() + ", missing " + missing;
        }

        private BitSet held() throws IOException {
            BitSet held = new BitSet();
            try (Stream<Path> files = Files.list(folder)) {
                for (Path file : files.filter(path -> path.toString().contains("worker.log"))
                        .toList()) {
                    try (InputStream raw = Files.newInputStream(file);
                            InputStream text = file.toString().endsWith(".gz") ? new GZIPInputStream(raw) : raw) {
                        LINE.matcher(new String(text.readAllBytes(), StandardCharsets.ISO_8859_1))
                                .results()
                                .forEach(line -> held.set(Integer.parseInt(line.group(1))));
                    }
                }
            }
            return held;
        }
    }
}
