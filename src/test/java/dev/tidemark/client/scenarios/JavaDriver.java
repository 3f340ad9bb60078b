package dev.tidemark.client.scenarios;

import dev.tidemark.client.Appended;
import dev.tidemark.client.Consume;
import dev.tidemark.client.Event;
import dev.tidemark.client.EventReader;
import dev.tidemark.client.Expect;
import dev.tidemark.client.Follow;
import dev.tidemark.client.Gap;
import dev.tidemark.client.Handler;
import dev.tidemark.client.ListedStream;
import dev.tidemark.client.NewEvent;
import dev.tidemark.client.Producer;
import dev.tidemark.client.ReadRange;
import dev.tidemark.client.ShortTimes;
import dev.tidemark.client.Subscriber;
import dev.tidemark.client.Subscriptions;
import dev.tidemark.client.TidemarkClient;
import dev.tidemark.client.TidemarkException;
import dev.tidemark.client.Worker;
import dev.tidemark.support.ServerProcess;
import dev.tidemark.support.SharedClasses;
import dev.tidemark.support.Waiting;
import dev.tidemark.support.build.TestJvms;
import io.vertx.core.json.Json;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.io.BufferedReader;
import java.io.File;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.io.UncheckedIOException;
import java.net.http.HttpClient;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Phaser;
import java.util.stream.Stream;

/** Runs the commands of a {@link Driver} with the Java client's public API. Knows no scenario, and checks nothing. */
public final class JavaDriver {
    private static final PrintStream OUT = new PrintStream(System.out, true, StandardCharsets.UTF_8);
    private static final boolean HAS_HEADERS = Stream.of(Event.class.getMethods())
            .anyMatch(method -> method.getName().equals("headers"));

    private final JsonObject command;
    private final String stream;
    private final TidemarkClient client;

    /** @param http null for the client's own transport */
    private JavaDriver(JsonObject command, HttpClient http) {
        this.command = command;
        stream = command.getString("stream");
        TidemarkClient.Builder builder = TidemarkClient.builder(command.getString("url"));
        if (System.getenv("DRIVER_SPEEDUP") != null) {
            builder = ShortTimes.of(builder, Integer.parseInt(System.getenv("DRIVER_SPEEDUP")));
        }
        if (command.getBoolean("one_try", false)) {
            builder.retryIf(failure -> false).answerWithin(Waiting.DEADLINE);
        }
        client = (http == null ? builder : builder.httpClient(http))
                .token(this::token)
                .deadline(Duration.ofMillis(command.getLong("deadline_ms", 60_000L)))
                .bufferBytes(command.getLong("buffer_bytes", 8L << 20))
                .build();
    }

    /** The heap is small, so that a client which buffers for a slow reader fails. */
    static List<String> launch(String transport) {
        return launch(transport, System.getProperty("java.class.path"));
    }

    /** The same with the client in that jar. */
    static List<String> launchWith(Path jar) {
        List<String> command =
                new ArrayList<>(launch("sockets", jar + File.pathSeparator + System.getProperty("java.class.path")));
        command.addAll(1, SharedClasses.use(jar));
        return command;
    }

    private static List<String> launch(String transport, String classPath) {
        return List.of(
                ServerProcess.java(),
                TestJvms.FIRST_COMPILER,
                "-XX:+UseSerialGC",
                "-Xmx32m",
                "-cp",
                classPath,
                JavaDriver.class.getName(),
                transport);
    }

    public static void main(String[] args) {
        HttpClient http = args[0].equals("jdk") ? HttpClient.newHttpClient() : null;
        new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8))
                .lines()
                .forEach(line -> {
                    try {
                        OUT.println(new JavaDriver(new JsonObject(line), http).run());
                    } catch (RuntimeException e) {
                        OUT.println(JsonObject.of(
                                "error",
                                kind(e instanceof CompletionException ? e.getCause() : e),
                                "message",
                                e.toString()));
                    }
                });
    }

    private static String kind(Throwable failure) {
        if (failure instanceof TidemarkException refused) {
            return refused.type().equals(TidemarkException.RECREATED) ? "replaced" : String.valueOf(refused.status());
        }
        return "other";
    }

    private String token() {
        try {
            String token =
                    Files.readString(Path.of(command.getString("token_file"))).strip();
            if (command.getBoolean("shows_calls", false)) {
                OUT.println(JsonObject.of("asked", true));
            }
            return token;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private JsonObject run() {
        JsonObject done = JsonObject.of("done", true);
        if (command.containsKey("warm_gate")) {
            warmUp();
        }
        if (command.containsKey("write_gate")) {
            new Thread(this::writeLater).start();
        }
        switch (command.getString("op")) {
            case "append" -> append();
            case "calls" -> calls(done);
            case "configure" -> {
                client.configure(stream, command.getJsonObject("changes").getMap());
                done.put("settings", client.settings(stream));
            }
            case "finish" -> client.producer(stream).finish("done");
            case "tail" -> client.tail(stream, command.getInteger("n")).events().forEach(this::print);
            case "tails" -> done.put("tails", tails());
            case "many" -> done.put("got", many());
            case "read" -> read();
            case "follow" -> follow();
            case "consume" -> consume();
            case "list" ->
                done.put(
                        "names",
                        client.streams(command.getString("prefix"))
                                .map(ListedStream::name)
                                .toList());
            case "delete" -> client.delete(stream);
            default -> throw new IllegalArgumentException(command.getString("op"));
        }
        return done;
    }

    private void writeLater() {
        waitAt(command.getString("write_gate"));
        if (command.getBoolean("renew", false)) {
            client.renewToken();
        }
        try {
            if (command.getBoolean("as_many", false)) {
                client.appendMany(Map.of(command.getString("write_to"), List.of(NewEvent.json("0"))));
            } else {
                client.producer(command.getString("write_to")).append(NewEvent.json("0"));
            }
            OUT.println(JsonObject.of("written", 201));
        } catch (TidemarkException e) {
            OUT.println(JsonObject.of("written", e.status()));
        }
    }

    private void warmUp() {
        Stream.generate(() ->
                        CompletableFuture.runAsync(() -> client.tail("warm", 1), task -> new Thread(task).start()))
                .limit(8)
                .toList()
                .forEach(CompletableFuture::join);
        OUT.println(JsonObject.of("waiting", true));
        waitAt(command.getString("warm_gate"));
    }

    private void append() {
        Producer producer = client.producer(stream);
        if (command.containsKey("expire_after")) {
            producer = producer.expireAfter(Duration.parse("PT" + command.getString("expire_after")));
        }
        if (command.getBoolean("strict", false)) {
            producer = producer.failIfRecreated();
        }
        Expect expect =
                command.containsKey("if_match") ? Expect.last(command.getString("if_match")) : Expect.anything();
        JsonArray events = command.getJsonArray("events");
        for (int i = 0; i < events.size(); i++) {
            if (i == command.getInteger("gate_at", -1)) {
                OUT.println(JsonObject.of("waiting", true));
                waitAtGate();
            }
            producer.append(event(events.getJsonObject(i)), expect);
        }
    }

    private void calls(JsonObject done) {
        JsonArray calls = command.getJsonArray("calls");
        int callers = command.getInteger("callers");
        Map<String, Producer> producers = new ConcurrentHashMap<>();
        List<ExecutorService> threads = Stream.generate(Executors::newSingleThreadExecutor)
                .limit(callers)
                .toList();
        List<CompletableFuture<JsonObject>> outcomes = new ArrayList<>();
        long mostOpen = 0;
        for (int n = 0; n < calls.size(); n++) {
            Producer producer = producers.computeIfAbsent(calls.getJsonArray(n).getString(0), client::producer);
            NewEvent event = NewEvent.json(
                    JsonArray.of(calls.getJsonArray(n).getString(1)).encode());
            CompletableFuture<Appended> call = callers == 0
                    ? producer.send(event)
                    : CompletableFuture.supplyAsync(() -> producer.append(event), threads.get(n % callers));
            outcomes.add(call.thenApply(appended -> JsonObject.of("id", appended.last()))
                    .exceptionally(JavaDriver::outcome));
            mostOpen = Math.max(
                    mostOpen, outcomes.stream().filter(one -> !one.isDone()).count());
        }
        threads.forEach(ExecutorService::shutdown);
        client.close();
        done.put("most_open", mostOpen)
                .put("outcomes", outcomes.stream().map(CompletableFuture::join).toList());
    }

    private static JsonObject outcome(Throwable failure) {
        TidemarkException why = (TidemarkException) failure.getCause();
        return JsonObject.of(
                "status",
                why.status(),
                "stored",
                why.stored().name().toLowerCase(Locale.ROOT),
                "message",
                why.getMessage());
    }

    private static NewEvent event(JsonObject payload) {
        NewEvent event = payload.containsKey("base64")
                ? NewEvent.bytes("application/octet-stream", Base64.getDecoder().decode(payload.getString("base64")))
                : NewEvent.json(Json.encode(payload.getValue("data")));
        for (var header : payload.getJsonObject("headers", new JsonObject())) {
            event = event.withHeader(header.getKey(), (String) header.getValue());
        }
        return event;
    }

    private void read() {
        ReadRange range =
                ReadRange.all().parameter("after", command.getString("after")).takingGaps(gap -> printGap());
        try (EventReader events = client.read(stream, range)) {
            events.forEachRemaining(this::print);
        }
    }

    private void follow() {
        Follow after = Follow.after(command.getString("after"));
        Follow from = command.getBoolean("wait", false) ? after.waiting() : after;
        Subscriber subscriber = new Subscriber() {
            @Override
            public void event(Event event) {
                print(event);
                waitAtGate();
            }

            @Override
            public void gap(Gap gap) {
                printGap();
            }
        };
        if (!command.getBoolean("shared", false)) {
            client.subscribe(stream, from, subscriber).done().join();
            return;
        }
        try (Subscriptions many = client.subscribeMany()) {
            many.add(stream, from, subscriber).done().join();
        }
    }

    private List<JsonArray> tails() {
        Map<String, String> cursors = new HashMap<>();
        command.getJsonObject("cursors", new JsonObject())
                .forEach(one -> cursors.put(one.getKey(), (String) one.getValue()));
        return (cursors.isEmpty() ? client.tails(command.getString("prefix"), 1) : client.tails(cursors, 1))
                .peek(tail -> tail.events().stream()
                        .filter(event -> command.getBoolean("bytes", false))
                        .forEach(this::print))
                .map(tail -> JsonArray.of(
                        tail.stream(),
                        tail.events().stream()
                                .map(event -> Json.decodeValue(event.text()))
                                .toList(),
                        tail.complete(),
                        tail.problem() == null
                                ? tail.unread().orElse(0)
                                : tail.problem().status()))
                .toList();
    }

    private Map<String, List<String>> many() {
        Map<String, List<String>> got = new ConcurrentHashMap<>();
        Phaser open = new Phaser(1);
        try (Subscriptions many = client.subscribeMany()) {
            command.getJsonArray("streams").forEach(name -> add(many, (String) name, got, open));
            open.arriveAndAwaitAdvance();
        }
        return got;
    }

    private static void add(Subscriptions many, String name, Map<String, List<String>> got, Phaser open) {
        open.register();
        var unused = many.add(name, Follow.earliest().waiting(), event -> {
                    String text = (String) Json.decodeValue(event.text());
                    got.computeIfAbsent(name, first -> new ArrayList<>()).add(text);
                    if (text.startsWith(">")) {
                        many.remove(name);
                        add(many, text.substring(1), got, open);
                        OUT.println(JsonObject.of("added", text.substring(1)));
                    }
                })
                .done()
                .whenComplete((ended, failure) -> {
                    if (failure != null) {
                        got.put(name, List.of(kind(failure.getCause())));
                    }
                    open.arrive();
                });
    }

    private void consume() {
        CompletableFuture<Worker> worker = new CompletableFuture<>();
        Handler handler = new Handler() {
            @Override
            public void handle(Event event) {
                if (command.containsKey("notify")) {
                    client.producer(command.getString("notify"))
                            .appendWithKey(stream + " " + event.id(), NewEvent.json(event.payload()));
                }
                print(event);
                if (command.getBoolean("stop", false)) {
                    worker.join().close();
                }
                waitAtGate();
            }

            @Override
            public void gap(Gap gap) {
                printGap();
            }
        };
        worker.complete(client.consume(
                stream, command.getString("group"), Consume.defaults().max(command.getInteger("max")), handler));
        worker.join().done().join();
    }

    private void print(Event event) {
        if (event.isFinish()) {
            return;
        }
        JsonObject line = JsonObject.of("id", event.id());
        if (command.getBoolean("bytes", false)) {
            line.put("bytes", Base64.getEncoder().encodeToString(event.payload()));
        } else if (!command.getBoolean("brief", false)) {
            boolean isJson = event.contentType().matches("application/(.*\\+)?json");
            line.put("cursor", event.cursor())
                    .put(
                            isJson ? "data" : "base64",
                            isJson
                                    ? Json.decodeValue(event.text())
                                    : Base64.getEncoder().encodeToString(event.payload()));
        }
        if (HAS_HEADERS && !event.headers().isEmpty()) {
            line.put("headers", event.headers());
        }
        OUT.println(event.deliveries() == 0 ? line : line.put("deliveries", event.deliveries()));
    }

    private static void printGap() {
        OUT.println(JsonObject.of("gap", true));
    }

    private void waitAtGate() {
        waitAt(command.getString("gate"));
    }

    private static void waitAt(String gate) {
        if (gate != null && !Files.exists(Path.of(gate))) {
            Waiting.await().pollInterval(Duration.ofMillis(20)).until(() -> Files.exists(Path.of(gate)));
        }
    }
}
