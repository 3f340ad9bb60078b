package dev.tidemark.resp;

import dev.tidemark.support.LineProgram;
import dev.tidemark.support.ServerProcess;
import dev.tidemark.support.build.NpmModules;
import dev.tidemark.support.build.Program;
import dev.tidemark.support.build.TestJvms;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;

/**
 * Workers written with the Redis clients that people use. Each has a group of its own name in the stream {@code jobs}. For each entry, it adds
 * one to {@code done-NAME}, acknowledges, and prints the field {@code n}.
 */
final class RespWorkers implements AutoCloseable {
    private static final Path LIBRARIES = Path.of("target", "redis-clients").toAbsolutePath();
    private static final Path SOURCES = Path.of("src", "test", "redis-clients");

    private final Map<String, LineProgram> workers = new LinkedHashMap<>();

    RespWorkers(int port) throws Exception {
        String number = Integer.toString(port);
        Path scripts = NpmModules.install("redis");
        try {
            add("spring", java("SpringWorker.java", number, "goes-on"));
            add("jedis", java("JedisWorker.java", number));
            for (String client : List.of("ioredis", "node-redis")) {
                String script = scripts.resolve("worker-" + client + ".js").toString();
                add(client, new LineProgram(Program.NODE.path(), script, number));
            }
            var unused = Program.PYTHON.path();
            add("redis-py", new LineProgram("/usr/bin/python3", "src/test/python/worker_redis_py.py", number));
        } catch (Exception | Error e) {
            close();
            throw e;
        }
    }

    private void add(String name, LineProgram worker) throws InterruptedException {
        workers.put(name, worker);
        worker.await(name, started -> started.lines().stream().anyMatch(line -> line.matches("ready|Traceback.*")));
        if (worker.lines().toString().contains("Traceback")) {
            throw Program.PYTHON.missing("has no module redis");
        }
    }

    /** Runs a source file with Spring Data Redis, Lettuce and Jedis, which Maven brings the first time. */
    static LineProgram java(String source, String... arguments) throws Exception {
        FileChannel lock = TestJvms.lock("redis-clients");
        try (lock) {
            bringLibraries();
        }
        List<String> command = new ArrayList<>(List.of(ServerProcess.java(), TestJvms.FIRST_COMPILER, "-Xmx128m"));
        command.addAll(List.of("-cp", LIBRARIES + "/*", SOURCES.resolve(source).toString()));
        command.addAll(List.of(arguments));
        return new LineProgram(command.toArray(String[]::new));
    }

    private static void bringLibraries() throws Exception {
        if (Files.isDirectory(LIBRARIES)) {
            return;
        }
        Process maven = new ProcessBuilder(
                        Program.MAVEN.path(),
                        "-B",
                        "-ntp",
                        "-f",
                        SOURCES.resolve("pom.xml").toString(),
                        "dependency:copy-dependencies",
                        "-DoutputDirectory=" + LIBRARIES)
                .redirectErrorStream(true)
                .redirectOutput(Path.of("target", "redis-clients.log").toFile())
                .start();
        if (!maven.waitFor(5, TimeUnit.MINUTES) || maven.exitValue() != 0) {
            maven.destroy();
            throw Program.MAVEN.missing("can't bring the Redis clients: see target/redis-clients.log");
        }
    }

    Set<String> names() {
        return workers.keySet();
    }

    /** Waits until each worker has done exactly the jobs from 0 to {@code count}, exclusive, in their order. */
    void haveDone(int count) throws InterruptedException {
        for (LineProgram worker : workers.values()) {
            worker.awaitNumbers(IntStream.range(0, count).boxed().toList());
        }
    }

    @Override
    public void close() {
        workers.values().forEach(LineProgram::close);
    }
}
