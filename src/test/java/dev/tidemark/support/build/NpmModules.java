package dev.tidemark.support.build;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/** Programs for Node that others wrote, from {@code src/test/npm}. */
public final class NpmModules {
    private NpmModules() {}

    /** The script of npm's wscat, a WebSocket client for terminals. */
    public static String wscat() throws IOException, InterruptedException {
        return install("wscat").resolve("node_modules/wscat/bin/wscat").toString();
    }

    /** Installs the modules of a folder into {@code target}, in the versions of its lock file, beside copies of its scripts. */
    public static Path install(String name) throws IOException, InterruptedException {
        String npm = Program.NPM.path();
        Path folder = Files.createDirectories(Path.of("target", "npm", name + System.getProperty("tidemark.jvm", "")));
        try (Stream<Path> files = Files.list(Path.of("src", "test", "npm", name))) {
            for (Path file : files.toList()) {
                Files.write(folder.resolve(file.getFileName()), Files.readAllBytes(file));
            }
        }
        Path log = folder.resolve("npm.log");
        List<String> command = List.of(npm, "ci", "--ignore-scripts", "--no-audit", "--no-fund");
        Process install = new ProcessBuilder(command)
                .directory(folder.toFile())
                .redirectErrorStream(true)
                .redirectOutput(log.toFile())
                .start();
        if (!install.waitFor(120, TimeUnit.SECONDS) || install.exitValue() != 0) {
            install.destroyForcibly();
            System.err.println(Files.readString(log));
            throw Program.NPM.missing("can't install " + name);
        }
        return folder;
    }
}
