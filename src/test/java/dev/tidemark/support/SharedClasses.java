package dev.tidemark.support;

import dev.tidemark.archive.Trees;
import dev.tidemark.support.build.TestJvms;
import dev.tidemark.support.client.Api;
import dev.tidemark.support.client.Follower;
import dev.tidemark.support.cluster.LocalCluster;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * The classes of the server, of a node and of the commands as a JVM has them in memory, in a file beside the jar. Tests start hundreds of JVMs, and
 * each start takes half the processor time with it. Made by the first start after a build, from lists of classes, because
 * {@code ArchiveClassesAtExit} leaves out picocli's old class files.
 */
public final class SharedClasses {
    /** The file costs as much as it saves in twenty starts. */
    private static final List<String> FLAGS = Boolean.getBoolean("tidemark.fewJvms")
            ? List.of()
            : flags(Path.of(ServerProcess.jar()), SharedClasses::make);

    private SharedClasses() {}

    /** Flags for a JVM that runs the jar. */
    static List<String> use() {
        return FLAGS;
    }

    /** The same for the jar of any build. It gets those of today's classes that it has. */
    public static synchronized List<String> use(Path jar) {
        return FLAGS.isEmpty() ? FLAGS : flags(jar, file -> dump(jar, file));
    }

    private interface Making {
        void make(Path file) throws IOException;
    }

    private static List<String> flags(Path jar, Making making) {
        Path file = jar.resolveSibling("tidemark.classes").toAbsolutePath();
        try (var unused = TestJvms.lock("classes")) {
            if (!Files.exists(file) || Files.getLastModifiedTime(file).compareTo(Files.getLastModifiedTime(jar)) < 0) {
                Files.deleteIfExists(file);
                making.make(file);
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return Files.exists(file)
                ? List.of(
                        "-XX:SharedArchiveFile=" + file,
                        "-XX:+UnlockDiagnosticVMOptions",
                        "-XX:ArchiveRelocationMode=0")
                : List.of();
    }

    /** Makes no file if this JVM can't. */
    private static void make(Path file) throws IOException {
        Path work = Files.createTempDirectory("tidemark-classes");
        Path ofServer = work.resolve("server");
        Path ofCommands = work.resolve("commands");
        Path ofNode = work.resolve("node");
        Process commands = silently("-XX:DumpLoadedClassList=" + ofCommands, "dev.tidemark.cli.Rehearsal");
        useServer(
                work.resolve("data"),
                ofServer,
                Map.of("TIDEMARK_TIER_URL", work.resolve("tier").toUri().toString()));
        useNode(work, ofNode);
        commands.onExit().join();

        Set<String> classes = new LinkedHashSet<>();
        for (Path list : List.of(ofServer, ofNode, ofCommands)) {
            // Later JDKs number the classes, each list for itself, and name those of other class loaders with their
            // source.
            Files.readAllLines(list).stream()
                    .filter(line -> !line.contains(" source: "))
                    .forEach(line -> classes.add(line.replaceFirst(" id: \\d+$", "")));
        }
        Files.write(list(), classes);
        dump(Path.of(ServerProcess.jar()), file);
        Trees.delete(work);
    }

    private static Path list() {
        return Path.of(ServerProcess.jar()).resolveSibling("tidemark.classlist");
    }

    private static void dump(Path jar, Path file) throws IOException {
        Path made = file.resolveSibling(file.getFileName() + ".new");
        Process dump = silently(
                "-cp",
                jar.toString(),
                "-Xshare:dump",
                "-XX:SharedClassListFile=" + list(),
                "-XX:SharedArchiveFile=" + made);
        if (dump.onExit().join().exitValue() == 0) {
            Files.move(made, file, StandardCopyOption.ATOMIC_MOVE);
        }
    }

    private static void useNode(Path work, Path list) throws IOException {
        try (LocalCluster cluster = LocalCluster.of(work.resolve("cluster"), 1)) {
            useServer(work.resolve("node-data"), list, cluster.settings("classes"));
        }
    }

    private static void useServer(Path data, Path list, Map<String, String> settings) {
        ProcessBuilder builder = java(
                "-XX:DumpLoadedClassList=" + list,
                "-jar",
                ServerProcess.jar(),
                "serve",
                "--port",
                "0",
                "--data",
                data.toString());
        builder.environment().putAll(settings);
        try (ServerProcess server = ServerProcess.of(data, builder)) {
            Api api = server.api();
            api.put("s", "{\"live_max_events\":1}");
            api.append("s", List.of("1", "2"));
            api.fold("s");
            api.ndjson("/v1/streams/s/events");
            for (String path : List.of("/tail", "/seam", "/audit")) {
                api.get("/v1/streams/s" + path);
            }
            api.get("/metrics");
            api.get("/health/ready");
            try (Follower follower = Follower.of(server.url(), "s", "after=earliest")) {
                follower.awaitEvents(2);
            }
            server.terminate();
        }
    }

    private static Process silently(String... words) throws IOException {
        return java(words)
                .redirectErrorStream(true)
                .redirectOutput(ProcessBuilder.Redirect.DISCARD)
                .start();
    }

    private static ProcessBuilder java(String... words) {
        List<String> command =
                new ArrayList<>(List.of(ServerProcess.java(), TestJvms.FIRST_COMPILER, "-cp", ServerProcess.jar()));
        command.addAll(TestJvms.SHORT_WARM_UP);
        command.addAll(List.of(words));
        return new ProcessBuilder(command);
    }
}
