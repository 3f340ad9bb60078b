package dev.tidemark.support.build;

import dev.tidemark.support.Waiting;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;

/** Programs for Node that others wrote, from {@code src/test/npm}. */
public final class NpmModules {
    private NpmModules() {}

    /** The script of npm's wscat, a WebSocket client for terminals. */
    public static String wscat() throws IOException, InterruptedException {
        return install("wscat").resolve("node_modules/wscat/bin/wscat").toString();
    }

    /** The folder with these modules and copies of their scripts. Installs them, unless {@code .ci/install} has done so. */
    public static Path install(String name) throws IOException, InterruptedException {
        var unused = Program.NPM.path();
        Path log = Files.createTempFile(Path.of("target"), "npm", ".log");
        Process install = new ProcessBuilder(".ci/npm-modules", name)
                .redirectErrorStream(true)
                .redirectOutput(log.toFile())
                .start();
        if (!install.waitFor(Waiting.DEADLINE_S, TimeUnit.SECONDS) || install.exitValue() != 0) {
            install.destroyForcibly();
            throw Program.NPM.missing("can't install " + name + ": see " + log);
        }
        Files.delete(log);
        return Path.of("target", "npm", name);
    }
}
