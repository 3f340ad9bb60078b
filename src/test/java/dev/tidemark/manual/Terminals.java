package dev.tidemark.manual;

import static dev.tidemark.support.Waiting.await;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.support.Command;
import dev.tidemark.support.ServerProcess;
import dev.tidemark.support.build.Python;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** The two terminals of a reader, in one folder: the first runs the server, and the second is a shell that keeps its variables. */
final class Terminals implements AutoCloseable {
    private final Path folder;
    private final int port;
    private final Process shell;
    private @Nullable ServerProcess server;

    Terminals(Path folder, int port) throws IOException {
        this.folder = folder;
        this.port = port;
        String jar = Command.command(List.of()).stream()
                .map(word -> "'" + word + "'")
                .collect(Collectors.joining(" "));
        install("tidemark", jar);
        // On a terminal, curl shows no progress either.
        Files.writeString(folder.resolve(".curlrc"), "no-progress-meter\n");
        shell = inFolder("bash").start();
    }

    /** Puts a program on the PATH that runs this command with its arguments. */
    void install(String name, String command) throws IOException {
        Path launcher = Files.createDirectories(folder.resolve("bin")).resolve(name);
        Files.writeString(launcher, "#!/bin/sh\nexec " + command + " \"$@\"\n");
        assertTrue(launcher.toFile().setExecutable(true));
    }

    /** Lets {@code python3} find the client. */
    void installPython() throws IOException {
        install(
                "python3",
                "env PYTHONPATH='%s' '%s' -B"
                        .formatted(Path.of("src/main/python").toAbsolutePath(), Python.forTheClient()));
    }

    /** All that the present server has logged. */
    String log() {
        return String.join("\n", Objects.requireNonNull(server).log());
    }

    private ProcessBuilder inFolder(String... command) {
        ProcessBuilder builder = new ProcessBuilder(command).directory(folder.toFile());
        builder.environment().put("PATH", folder.resolve("bin") + ":" + System.getenv("PATH"));
        builder.environment().put("CURL_HOME", folder.toString());
        builder.environment().put("TIDEMARK_HTTP_PORT", Integer.toString(port));
        builder.environment().put("TIDEMARK_URL", "http://127.0.0.1:" + port);
        return builder;
    }

    /** Stops the server if one runs, starts another with this command, and waits until it is ready. */
    void serve(String command) {
        stopServer();
        server = ServerProcess.of(folder.resolve("data"), inFolder("bash", "-c", "exec env " + command));
        server.awaitReady();
    }

    /** SIGKILL; returns when the server is gone. */
    void killServer() {
        Objects.requireNonNull(server).kill();
    }

    private void stopServer() {
        if (server != null) {
            // A page may have killed it already.
            boolean unused = server.process().toHandle().destroy();
            server.awaitEnd();
        }
    }

    /** Returns all that the commands print, with a further line for each one that fails. */
    String run(String commands) throws IOException {
        Files.writeString(folder.resolve(".commands"), "trap 'echo \"exit code $?: $BASH_COMMAND\"' ERR\n" + commands);
        String line = "source ./.commands < /dev/null > .output 2>&1; touch .done\n";
        shell.getOutputStream().write(line.getBytes(StandardCharsets.UTF_8));
        shell.getOutputStream().flush();
        await(commands).until(() -> Files.deleteIfExists(folder.resolve(".done")));
        return Files.readString(folder.resolve(".output"));
    }

    @Override
    public void close() {
        shell.descendants().forEach(ProcessHandle::destroyForcibly);
        shell.destroy();
        stopServer();
        if (server != null) {
            server.close();
        }
    }
}
