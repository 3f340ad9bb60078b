package dev.tidemark.client.scenarios;

import static org.junit.jupiter.api.Assertions.assertAll;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.support.LineProgram;
import dev.tidemark.support.Waiting;
import dev.tidemark.support.build.Program;
import dev.tidemark.support.build.Python;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Assumptions;
import org.opentest4j.TestAbortedException;

/**
 * A program that calls one client's public API, and knows no scenario. It reads one JSON command a line, prints events and gaps as JSON
 * lines, and ends each command with a line that has {@code done} or {@code error}.
 *
 * <pre>
 * op       fields besides url, stream and token_file
 * append   events, expire_after, if_match, strict, gate, gate_at   one call an event, without awaiting each
 * tail     n, deadline_ms
 * read     after
 * follow   after, gate, brief, wait, shared                        brief: prints only ids; shared: on the route for many streams
 *          transport, others                                       only JavaScript; others: so many further followers
 * consume  group, max, gate, stop, notify                          stop: closes during the first handler; notify: copies to that stream, with a key
 * calls    calls, callers, deadline_ms, buffer_bytes, one_try      see below
 * configure changes                                                ends with the settings, read anew
 * list     prefix
 * tails    prefix or cursors                                       ends with [stream, data, complete, status or unread] of each
 * many     streams                                                 ends with the texts that each got; the text >NAME replaces its stream
 * finish, delete
 * </pre>
 *
 * A gate is a path. A handler, or the writer before event {@code gate_at}, prints its line and waits until that file exists. With
 * {@code warm_gate}, any command first reads the tail of the stream {@code warm} 8 times at once, and then waits like that. The variable {@code DRIVER_SPEEDUP}
 * divides the client's own time limits. The drivers also run with the clients of earlier releases, so they touch a newer feature only if a
 * command needs it.
 *
 * <p>With {@code bytes}, an event's line has its exact payload in Base64. Once a {@code write_gate} opens, the same client appends to {@code write_to} beside
 * the command, and prints the status as {@code written}. With {@code renew}, it renews its token first. With {@code as_many}, it uses the
 * call for many streams. With {@code shows_calls}, each call of the
 * token function prints {@code asked}.
 *
 * <p>Each of the {@code calls} is a stream and a text, and appends an array of that text. Of n callers, each makes every nth call and waits
 * for it. With 0, one caller makes all without waiting. The last line has the {@code outcomes}, and the {@code most_open} calls at a time.
 */
public final class Driver implements AutoCloseable {
    final String name;
    public final FaultyProxy proxy;
    final String url;

    private final LineProgram program;
    private final Path tokenFile;
    private int linesBefore;

    Driver(String name, List<String> command, Supplier<String> serverUrl, Path tokenFile, Entrance entrance)
            throws IOException {
        this.name = name;
        this.tokenFile = tokenFile;
        proxy = new FaultyProxy(serverUrl, entrance.listen());
        url = entrance.urlOf(proxy.port());
        program = new LineProgram(Stream.of(List.of("env"), entrance.environment(), command)
                .flatMap(List::stream)
                .toArray(String[]::new));
    }

    /** Starts the drivers that {@code -Dtidemark.clients} picks, by default all. */
    static List<Driver> start(Supplier<String> serverUrl, Path tokenFile) throws IOException {
        return start(serverUrl, tokenFile, new Entrance());
    }

    static List<Driver> start(Supplier<String> serverUrl, Path tokenFile, Entrance entrance) throws IOException {
        List<Driver> drivers = new ArrayList<>();
        String picked = System.getProperty("tidemark.clients");
        for (var driver : all().entrySet()) {
            try {
                if (picked == null || List.of(picked.split(",")).contains(driver.getKey())) {
                    drivers.add(new Driver(driver.getKey(), driver.getValue().get(), serverUrl, tokenFile, entrance));
                }
            } catch (TestAbortedException missing) {
                // The end of the build names the missing program. The other clients still run.
            }
        }
        Assumptions.assumeFalse(drivers.isEmpty());
        return drivers;
    }

    /** Starts one driver with the client of any build, which is a folder with the sources and {@code target/tidemark.jar}. */
    public static Driver ofBuild(Path build, String name, Supplier<String> serverUrl, Path tokenFile)
            throws IOException {
        List<String> command =
                new ArrayList<>(List.of("DRIVER_BUILD=" + build, "PYTHONPATH=" + build.resolve("src/main/python")));
        command.addAll(
                switch (name) {
                    case "java" -> JavaDriver.launchWith(build.resolve("target/tidemark.jar"));
                    case "python" -> pythonScript("blocking");
                    default -> all().get(name).get();
                });
        if (name.equals("javascript")) {
            command.add(0, "NODE_OPTIONS=--experimental-websocket --no-warnings");
        }
        return new Driver(name, command, serverUrl, tokenFile, new Entrance());
    }

    /** Starts one more driver of a client. Null if its program is missing, or another client is picked. */
    static Driver start(String name, Supplier<String> serverUrl, Path tokenFile) throws IOException {
        try {
            String picked = System.getProperty("tidemark.clients", name);
            List<String> command = new ArrayList<>(List.of("NODE_OPTIONS=--experimental-websocket --no-warnings"));
            command.addAll(all().get(name).get());
            return List.of(picked.split(",")).contains(name)
                    ? new Driver(name, command, serverUrl, tokenFile, new Entrance())
                    : null;
        } catch (TestAbortedException missing) {
            return null;
        }
    }

    interface Scenario {
        void run(Driver client, String stream) throws Throwable;
    }

    /** Runs a scenario for all clients at once, each with its own stream. */
    static void each(List<Driver> drivers, String stream, Scenario scenario) {
        List<CompletableFuture<Void>> runs = drivers.stream()
                .map(client -> CompletableFuture.runAsync(
                        () -> assertDoesNotThrow(() -> scenario.run(client, client.name + "/" + stream), client.name),
                        task -> new Thread(task, client.name).start()))
                .toList();
        assertAll(runs.stream().map(run -> run::join));
    }

    /** The command of each driver. It throws if a program is missing. */
    private static Map<String, Supplier<List<String>>> all() {
        Map<String, Supplier<List<String>>> all = new LinkedHashMap<>();
        all.put("javascript", () -> List.of(Program.NODE.path(), "src/test/js/scenario-driver.mjs"));
        all.put("javascript-fetch", () -> List.of(Program.NODE.path(), "src/test/js/scenario-driver.mjs", "fetch"));
        all.put("python", () -> python("blocking"));
        all.put("python-async", () -> python("async"));
        all.put("java", () -> JavaDriver.launch("sockets"));
        all.put("java-jdk", () -> JavaDriver.launch("jdk"));
        return all;
    }

    private static List<String> python(String kind) {
        return Stream.concat(Stream.of("env", "PYTHONPATH=src/main/python"), pythonScript(kind).stream())
                .toList();
    }

    private static List<String> pythonScript(String kind) {
        return List.of(Python.forTheClient(), "-B", "src/test/python/client/scenario_driver.py", kind);
    }

    /** Begins a command. The fields are names and values in turn. */
    public void begin(String op, String stream, Object... fields) throws IOException {
        JsonObject command =
                JsonObject.of("op", op, "stream", stream).put("url", url).put("token_file", tokenFile.toString());
        for (int i = 0; i < fields.length; i += 2) {
            command.put((String) fields[i], fields[i + 1] instanceof Path path ? path.toString() : fields[i + 1]);
        }
        linesBefore = program.lines().size();
        program.say(command.encode()
                .chars()
                .mapToObj(unit -> unit < 128 ? Character.toString(unit) : "\\u%04x".formatted(unit))
                .collect(Collectors.joining()));
    }

    /** Runs a command that must succeed, and returns its events and gaps. */
    List<JsonObject> run(String op, String stream, Object... fields) throws IOException {
        begin(op, stream, fields);
        return output();
    }

    void awaitFirstLine() {
        await(line -> true);
    }

    /** Waits for the last line of the command. */
    public JsonObject end() {
        return await(line -> line.containsKey("done") || line.containsKey("error"));
    }

    /** Waits for the command's success, and returns its events and gaps. */
    List<JsonObject> output() {
        JsonObject end = end();
        assertTrue(end.containsKey("done"), end::encode);
        return printed().stream()
                .filter(line -> line.containsKey("id") || line.containsKey("gap"))
                .toList();
    }

    JsonObject await(Predicate<JsonObject> wanted) {
        Waiting.await()
                .dontCatchUncaughtExceptions()
                .pollInterval(Duration.ofMillis(30))
                .untilAsserted(() -> assertTrue(
                        printed().stream().anyMatch(wanted),
                        () -> name + " printed " + lines() + " after these responses:\n" + proxy.lastResponses()));
        return printed().stream().filter(wanted).findFirst().orElseThrow();
    }

    private List<String> lines() {
        return program.lines().stream().skip(linesBefore).toList();
    }

    /** The JSON lines of the last command so far. */
    public List<JsonObject> printed() {
        return lines().stream()
                .filter(line -> line.startsWith("{"))
                .map(JsonObject::new)
                .toList();
    }

    @Override
    public void close() {
        program.close();
        proxy.close();
    }
}
