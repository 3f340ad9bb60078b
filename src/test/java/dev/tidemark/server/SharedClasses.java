package dev.tidemark.server;

import dev.tidemark.archive.Trees;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/**
 * The server's classes as a JVM has them in memory, in a file beside the jar. Tests start hundreds of servers, and each start costs the
 * processor a second less with it. Made by the first start after a build.
 */
final class SharedClasses {
    private static final List<String> FLAGS = flags();

    private SharedClasses() {}

    /** Flags for a JVM that runs the jar. */
    static List<String> use() {
        return FLAGS;
    }

    private static List<String> flags() {
        Path jar = Path.of(ServerProcess.jar());
        Path file = jar.resolveSibling("tidemark.classes");
        try (var unused = TestJvms.lock("classes")) {
            if (!Files.exists(file) || Files.getLastModifiedTime(file).compareTo(Files.getLastModifiedTime(jar)) < 0) {
                Files.deleteIfExists(file);
                make(file);
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return Files.exists(file) ? List.of("-XX:SharedArchiveFile=" + file) : List.of();
    }

    private static void make(Path file) throws IOException {
        Path data = Files.createTempDirectory("tidemark-classes");
        ProcessBuilder builder = new ProcessBuilder(
                ServerProcess.java(),
                "-XX:ArchiveClassesAtExit=" + file,
                "-jar",
                ServerProcess.jar(),
                "serve",
                "--port",
                "0",
                "--data",
                data.toString());
        try (ServerProcess server = ServerProcess.of(data, builder)) {
            server.api().append("s", List.of("1"));
            server.api().ndjson("/v1/streams/s/events");
            server.terminate();
        }
        Trees.delete(data);
    }
}
