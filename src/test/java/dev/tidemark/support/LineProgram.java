package dev.tidemark.support;

import io.vertx.core.json.JsonObject;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;

/** A program of others that follows a stream and prints what it gets, line by line. */
public final class LineProgram implements AutoCloseable {

    private final Process process;
    private final Thread reader;
    private final List<String> lines = new ArrayList<>();

    public LineProgram(String... command) {
        try {
            process = new ProcessBuilder(command).redirectErrorStream(true).start();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        reader = new Thread(this::read, command[0]);
        reader.setDaemon(true);
        reader.start();
    }

    private void read() {
        try (BufferedReader out = process.inputReader(StandardCharsets.UTF_8)) {
            for (String line = out.readLine(); line != null; line = out.readLine()) {
                add(line);
            }
        } catch (IOException e) {
            add("the output ended: " + e.getMessage());
        }
    }

    private void add(String line) {
        synchronized (lines) {
            lines.add(line);
            lines.notifyAll();
        }
    }

    /** A line for its input. */
    public void say(String line) throws IOException {
        process.outputWriter(StandardCharsets.UTF_8).write(line + "\n");
        process.outputWriter(StandardCharsets.UTF_8).flush();
    }

    public List<String> lines() {
        synchronized (lines) {
            return List.copyOf(lines);
        }
    }

    /** JSON objects in its lines, whatever stands before them. */
    public List<JsonObject> objects() {
        return lines().stream()
                .filter(line -> line.contains("{\""))
                .map(line -> new JsonObject(line.substring(line.indexOf("{\""))))
                .toList();
    }

    /** Numbers of the events that came, in their order. */
    public List<Integer> numbers() {
        return objects().stream()
                .filter(json -> json.containsKey("data"))
                .map(json -> json.getJsonObject("data").getInteger("n"))
                .toList();
    }

    public void await(String what, Predicate<LineProgram> there) throws InterruptedException {
        long untilNs = Waiting.deadlineNs();
        synchronized (lines) {
            while (!there.test(this)) {
                if (System.nanoTime() > untilNs) {
                    throw new AssertionError("no " + what + " in " + lines);
                }
                lines.wait(100);
            }
        }
    }

    public void awaitNumbers(List<Integer> numbers) throws InterruptedException {
        await(numbers.toString(), program -> program.numbers().size() >= numbers.size());
        if (!numbers().equals(numbers)) {
            throw new AssertionError(numbers() + " instead of " + numbers);
        }
    }

    /** Cursor of the event that came last. */
    public String cursor() {
        return objects().stream()
                .filter(json -> json.containsKey("data"))
                .map(json -> json.getString("cursor"))
                .reduce((a, b) -> b)
                .orElseThrow();
    }

    /** Waits until it has ended by itself, and all that it printed is here. */
    public void awaitEnd() throws InterruptedException {
        if (!process.waitFor(Waiting.DEADLINE_S, java.util.concurrent.TimeUnit.SECONDS)) {
            throw new AssertionError("it doesn't end: " + lines());
        }
        reader.join();
    }

    @Override
    public void close() {
        boolean unused = process.destroyForcibly().isAlive();
    }
}
