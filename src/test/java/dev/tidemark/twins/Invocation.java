package dev.tidemark.twins;

import dev.tidemark.support.ServerProcess;
import io.vertx.core.json.Json;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** A command of a build's jar, which runs until its end or until it is closed. */
final class Invocation implements AutoCloseable {
    private final Process process;
    private final Path out;
    private final Path errors;

    Invocation(Build build, Path folder, String url, String input, String... words) throws IOException {
        List<String> command = new ArrayList<>(List.of(ServerProcess.java()));
        command.addAll(build.flags());
        command.addAll(List.of("-jar", build.jar()));
        command.addAll(List.of(words));
        out = Files.createTempFile(folder, "out", "");
        errors = Files.createTempFile(folder, "errors", "");
        ProcessBuilder builder = new ProcessBuilder(command)
                .redirectInput(Files.writeString(Files.createTempFile(folder, "in", ""), input)
                        .toFile())
                .redirectOutput(out.toFile())
                .redirectError(errors.toFile());
        builder.environment().put("TIDEMARK_URL", url);
        process = builder.start();
    }

    boolean hasEnded() {
        return !process.isAlive();
    }

    /** Waits for the end; -1 if none comes. */
    int exit() {
        return Site.eventually(this::hasEnded) ? process.exitValue() : -1;
    }

    /** The whole lines of standard output so far, as JSON where they are. */
    List<Object> output() {
        String text = read(out);
        return text.substring(0, text.lastIndexOf('\n') + 1)
                .lines()
                .map(line -> line.startsWith("{") ? Json.decodeValue(line) : line)
                .toList();
    }

    String errors() {
        return read(errors);
    }

    JsonObject seen() {
        return JsonObject.of("exit", exit(), "output", output());
    }

    private static String read(Path file) {
        try {
            return new String(Files.readAllBytes(file), StandardCharsets.UTF_8);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Override
    public void close() {
        boolean unused = process.destroyForcibly().isAlive();
    }
}
