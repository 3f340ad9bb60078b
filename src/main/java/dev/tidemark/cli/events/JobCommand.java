package dev.tidemark.cli.events;

import dev.tidemark.cli.terminal.CommandFailure;
import dev.tidemark.client.Event;
import dev.tidemark.client.wire.JsonFields;
import dev.tidemark.event.ContentType;
import dev.tidemark.runtime.OperatingSystem;
import dev.tidemark.server.config.Secrets;
import java.io.IOException;
import java.io.OutputStream;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.stream.Stream;

/** The program that {@code consume} runs for each event. */
final class JobCommand {
    /** Time between SIGTERM and SIGKILL. */
    private static final long TERM_MS = 2_000;
    /** The exit codes of a shell, and of {@code setsid}, for a program that can't be started. */
    private static final Set<Integer> NOT_STARTED = Set.of(126, 127);
    /** Succeeds if its argument is an executable file whose interpreter, if it has one, exists. */
    private static final String CAN_START = """
            file=$(command -v -- "$1") || exit 1
            case $file in */*) ;; *) exit 0 ;; esac
            [ -f "$file" ] && [ -x "$file" ] || exit 1
            read -r line < "$file"
            case $line in '#!'*) set -f; set -- ${line#??}; [ -x "$1" ] ;; esac
            """;

    private final List<String> typed;
    private final List<String> launched;
    private final boolean exact;

    /**
     * @param shielded true for a session of its own, which signals to the worker's process group don't reach
     * @param exact false to end JSON and text with a line end, without which a shell's {@code read} skips the job
     */
    JobCommand(List<String> words, boolean shielded, boolean exact) {
        typed = words;
        launched = new ArrayList<>(shielded ? ownSession() : List.of());
        launched.addAll(ShellWords.exactly(words));
        this.exact = exact;
    }

    private static List<String> ownSession() {
        return OperatingSystem.ownSession()
                .orElseThrow(() ->
                        CommandFailure.usage("a session for the command needs setsid or perl, on Linux or macOS"));
    }

    /**
     * Runs the program, and returns its exit code. An interrupt ends the program and its children.
     *
     * @throws CommandFailure if the program can't be started
     */
    int run(Event event) throws InterruptedException {
        ProcessBuilder builder = new ProcessBuilder(launched)
                .redirectOutput(ProcessBuilder.Redirect.INHERIT)
                .redirectError(ProcessBuilder.Redirect.INHERIT);
        restoreLocale(builder.environment());
        builder.environment().put("EVENT_ID", event.id());
        builder.environment().put("EVENT_DELIVERIES", Long.toString(event.deliveries()));
        builder.environment().put("EVENT_CONTENT_TYPE", event.contentType());
        if (event.headers().isEmpty()) {
            builder.environment().remove("EVENT_HEADERS");
        } else {
            // The server's JSON is ASCII, so it passes in any locale.
            builder.environment()
                    .put("EVENT_HEADERS", JsonFields.of(event.json()).text("headers", ""));
        }
        int exitCode = await(start(builder), input(event));
        if (NOT_STARTED.contains(exitCode) && !launched.equals(typed) && !canStart()) {
            throw CommandFailure.usage("Cannot run program \"" + Secrets.hidden(typed.get(0)) + "\"");
        }
        return exitCode;
    }

    /** Undoes the change that {@code bin/tidemark} has made for Java's sake. */
    private static void restoreLocale(Map<String, String> environment) {
        String users = System.getProperty("tidemark.lc_all");
        if (users != null && users.isEmpty()) {
            environment.remove("LC_ALL");
        } else if (users != null) {
            environment.put("LC_ALL", users);
        }
    }

    private byte[] input(Event event) {
        byte[] payload = event.payload();
        boolean isLine = ContentType.isJson(event.contentType()) || ContentType.isText(event.contentType());
        if (exact || !isLine || (payload.length > 0 && payload[payload.length - 1] == '\n')) {
            return payload;
        }
        byte[] line = Arrays.copyOf(payload, payload.length + 1);
        line[payload.length] = '\n';
        return line;
    }

    private boolean canStart() throws InterruptedException {
        return start(new ProcessBuilder(
                                ShellWords.exactly(List.of("/bin/sh", "-c", CAN_START, "tidemark", typed.get(0)))))
                        .waitFor()
                == 0;
    }

    private static Process start(ProcessBuilder builder) {
        try {
            return builder.start();
        } catch (IOException e) {
            throw CommandFailure.usage(Secrets.hidden(String.valueOf(e.getMessage())));
        }
    }

    private static int await(Process process, byte[] payload) throws InterruptedException {
        // Write on another thread, because a write to a full pipe can't be interrupted.
        Thread feeder = new Thread(() -> feed(process, payload), "job input");
        feeder.setDaemon(true);
        feeder.start();
        try {
            feeder.join();
            return process.waitFor();
        } catch (InterruptedException e) {
            end(process.toHandle());
            throw e;
        }
    }

    private static void feed(Process process, byte[] payload) {
        try (OutputStream input = process.getOutputStream()) {
            input.write(payload);
        } catch (IOException unread) {
            // A command needn't read its input. Its exit code decides.
        }
    }

    private static void end(ProcessHandle process) throws InterruptedException {
        List<ProcessHandle> all = family(process).toList();
        all.forEach(ProcessHandle::destroy);
        try {
            CompletableFuture.allOf(all.stream().map(ProcessHandle::onExit).toArray(CompletableFuture<?>[]::new))
                    .get(TERM_MS, TimeUnit.MILLISECONDS);
        } catch (ExecutionException | TimeoutException e) {
            all.stream()
                    .filter(ProcessHandle::isAlive)
                    .flatMap(JobCommand::family)
                    .toList()
                    .forEach(ProcessHandle::destroyForcibly);
        }
    }

    private static Stream<ProcessHandle> family(ProcessHandle process) {
        return Stream.concat(Stream.of(process), process.descendants());
    }
}
