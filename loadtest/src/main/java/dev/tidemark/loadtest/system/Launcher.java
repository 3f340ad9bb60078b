package dev.tidemark.loadtest.system;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** Starts a build as users do, by its {@code bin/tidemark}. A jar outside a checkout or package gets this checkout's. Any thread. */
public final class Launcher {
    private static final Map<Path, Path> SCRIPTS = new HashMap<>();

    /** The commands that have prepared their classes. */
    private static final Set<List<String>> PREPARED = new HashSet<>();

    private Launcher() {}

    /** The command up to Tidemark's own arguments. Prepares the build's classes, which a server would do during its first load. */
    static synchronized List<String> command(Tidemark.Start start) throws IOException, InterruptedException {
        Path javaHome = start.javaHome();
        if (javaHome == null) {
            List<String> command = new ArrayList<>(List.of(Tidemark.javaExecutable()));
            command.addAll(start.jvmArguments());
            command.addAll(List.of("-jar", start.jar().toString()));
            return command;
        }
        Path script = script(start);
        List<String> prepare = command(script, javaHome, List.of(), "--prepare");
        if (PREPARED.add(prepare)
                && script.equals(own(start.jar()))
                && Files.readString(script).contains("--prepare")) {
            String unused = Programs.output(prepare);
        }
        return command(script, javaHome, start.jvmArguments());
    }

    static List<String> command(Path script, Path javaHome, List<String> flags, String... arguments) {
        String all = System.getenv().getOrDefault("JDK_JAVA_OPTIONS", "") + " " + String.join(" ", flags);
        List<String> command =
                new ArrayList<>(List.of("env", "JAVA_HOME=" + javaHome, "JDK_JAVA_OPTIONS=" + all, script.toString()));
        command.addAll(List.of(arguments));
        return command;
    }

    /** True if the jar is that of a checkout or a package. */
    public static boolean comesWith(Path jar) {
        return (jar.endsWith("share/tidemark/tidemark.jar") || jar.endsWith("target/tidemark.jar"))
                && Files.isExecutable(own(jar));
    }

    private static Path own(Path jar) {
        return jar.resolveSibling(
                        jar.endsWith("share/tidemark/tidemark.jar") ? "../../bin/tidemark" : "../bin/tidemark")
                .normalize();
    }

    /** The path of a build's launcher. */
    public static synchronized Path script(Tidemark.Start start) throws IOException {
        Path jar = start.jar();
        if (comesWith(jar)) {
            return own(jar);
        }
        Path known = SCRIPTS.get(jar);
        if (known == null) {
            known = around(jar, Path.of("bin/tidemark"), ServerProcess.newDirectory(start.parent(), "launcher"));
            SCRIPTS.put(jar, known);
        }
        return known;
    }

    /** Lays out a checkout with another jar, and returns its launcher. */
    static Path around(Path jar, Path script, Path directory) throws IOException {
        Path unused = Files.createSymbolicLink(
                Files.createDirectory(directory.resolve("target")).resolve("tidemark.jar"), jar);
        return Files.copy(
                script,
                Files.createDirectory(directory.resolve("bin")).resolve("tidemark"),
                StandardCopyOption.COPY_ATTRIBUTES);
    }
}
