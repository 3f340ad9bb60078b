package dev.tidemark.loadtest.compare.wide;

import dev.tidemark.loadtest.Http;
import dev.tidemark.loadtest.compare.measure.CompareOptions;
import dev.tidemark.loadtest.system.Launcher;
import dev.tidemark.loadtest.system.RedisServer;
import dev.tidemark.loadtest.system.ServerProcess;
import dev.tidemark.loadtest.system.Tidemark;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * A server and a folder, in which scripts run. The build's {@code tidemark} is on their path, and calls that server. {@code $STREAMS} is
 * the address of its streams, {@code $NEW} a name that no earlier script has got, and {@code $ROOT} this checkout. {@code $JAR} is the build, {@code $RESP_PORT} its Redis port,
 * and {@code $REDIS_PORT} that of a Redis. One thread.
 */
final class Workbench implements AutoCloseable {
    final Tidemark server;
    final Path folder;
    private final CompareOptions options;
    private final int respPort = ServerProcess.freePort();
    private final RedisServer redis;
    private int scripts;

    Workbench(CompareOptions options) throws IOException, InterruptedException {
        this.options = options;
        folder = ServerProcess.newDirectory(options.data(), "wide").toAbsolutePath();
        server = Tidemark.start(
                options.server().with(Map.of("TIDEMARK_RESP_PORT", "" + respPort, "TIDEMARK_RESP_WRITE", "true")));
        redis = RedisServer.start(
                options.jar(), options.data(), options.fsyncs().get(0));
    }

    /** Runs a script, checks its output, and returns its seconds. Then removes the stream and the file {@code $NEW}. */
    double seconds(Script script) throws IOException, InterruptedException {
        server.awaitRest();
        long beganNs = System.nanoTime();
        run(script.text());
        double seconds = (System.nanoTime() - beganNs) / 1e9;
        Pattern proof = Pattern.compile(script.proof(), Pattern.LITERAL);
        try (Stream<String> lines = Files.lines(folder.resolve("output"), StandardCharsets.ISO_8859_1)) {
            long found = lines.mapToLong(line -> proof.matcher(line).results().count())
                    .sum();
            if (found != script.times()) {
                throw new IOException(script.title() + " printed " + script.proof() + " " + found + " times instead of "
                        + script.times());
            }
        }
        try (Http http = server.connect()) {
            Http.Answer unused = http.send(Http.request("DELETE", "/v1/streams/" + newName(), "", new byte[0]));
        }
        // The disk would otherwise write during the next turn.
        run("rm -rf " + newName() + "; sync");
        return seconds;
    }

    private String newName() {
        return "turn-" + scripts;
    }

    void run(String script) throws IOException, InterruptedException {
        scripts++;
        Path errors = folder.resolve("errors");
        ProcessBuilder bash = new ProcessBuilder("bash", "-euo", "pipefail", "-c", script)
                .directory(folder.toFile())
                .redirectOutput(folder.resolve("output").toFile())
                .redirectError(errors.toFile());
        String url = "http://127.0.0.1:" + server.port();
        bash.environment()
                .putAll(Map.of(
                        "PATH",
                        Launcher.script(options.server()).toAbsolutePath().getParent() + ":" + System.getenv("PATH"),
                        "JAVA_HOME",
                        options.javaHome().toString(),
                        "TIDEMARK_URL",
                        url,
                        "STREAMS",
                        url + "/v1/streams",
                        "RESP_PORT",
                        "" + respPort,
                        "REDIS_PORT",
                        "" + redis.port(),
                        "JAR",
                        options.jar().toAbsolutePath().toString(),
                        "NEW",
                        newName(),
                        "ROOT",
                        Path.of("").toAbsolutePath().toString()));
        if (bash.start().waitFor() != 0) {
            throw new IOException(script + " has failed: " + Files.readString(errors));
        }
    }

    @Override
    public void close() {
        server.close();
        redis.close();
    }
}
