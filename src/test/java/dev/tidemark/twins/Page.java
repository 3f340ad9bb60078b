package dev.tidemark.twins;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.tidemark.http.RawClient;
import dev.tidemark.http.RawWebSocket;
import dev.tidemark.support.Waiting;
import dev.tidemark.support.client.PlainRedis;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.io.UncheckedIOException;
import java.net.URI;
import java.net.URLEncoder;
import java.net.http.HttpResponse;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * A follower without a client library, on a thread of its own. It resumes as the manual says. An {@code EventSource} behaves as in
 * browsers: it repeats its URL with the last id, and gives up at any status but 200.
 */
final class Page extends Follower implements AutoCloseable {
    private static final int RETRY_MS = 500;
    private static final int FIRST_FINAL_CLOSE_CODE = 4500;

    private final Way way;
    private final String url;
    private final int redisPort;
    private final JsonObject parameters;
    private final String group;
    private final Thread thread = new Thread(this::run, "page");

    // Written by the page's thread.
    private final List<JsonObject> messages = new CopyOnWriteArrayList<>();
    private volatile AutoCloseable connection = () -> {};
    private volatile boolean hasTried;
    private volatile boolean hasJoined;
    private volatile String ending;
    /** A cursor, an offset or an id of Redis; null before the first. */
    private String position;
    /** Becomes the ending when the connection is over, so that a close code still counts. */
    private String lastWord;

    private boolean isSubscribed;

    private volatile boolean isClosed;

    /** @param url the node's, or a proxy's */
    Page(String role, Room room, Way way, Start start, Site.Node node, String url) {
        super(role + way + " from " + start, null, room, start, way.isWorker());
        this.way = way;
        this.url = url;
        redisPort = node.redisPort();
        parameters = start.parameters(room);
        group = "/groups/" + way + node.port();
        if (way.isWorker()) {
            room.insist("PUT", group, "{\"ack_wait\":\"5s\",\"max_deliveries\":\"none\"}");
        }
        thread.setDaemon(true);
        thread.start();
    }

    @Override
    List<JsonObject> messages() {
        return List.copyOf(messages);
    }

    @Override
    boolean hasTried() {
        return hasTried;
    }

    @Override
    boolean hasJoined() {
        return hasJoined;
    }

    @Override
    String ending() {
        return ending;
    }

    /** True if its first try has led to a place in the stream. */
    boolean wasServedAtOnce() {
        return hasTried
                && (messages.isEmpty()
                        || !List.of("error", "status", "cut")
                                .contains(messages.get(0).getString("type")));
    }

    private void run() {
        while (ending == null && !isClosed) {
            try {
                isSubscribed = true;
                connect();
            } catch (IOException | UncheckedIOException e) {
                if (!isClosed) {
                    add(JsonObject.of("type", "cut"));
                }
            } catch (RuntimeException e) {
                end(e.toString());
            }
            ending = lastWord;
            try {
                Waiting.interruptibly(RETRY_MS);
            } catch (InterruptedException closed) {
                return;
            }
        }
    }

    private void connect() throws IOException {
        switch (way) {
            case WEB_SOCKET -> socket(room.path() + "/subscribe?" + query(resumed()), null, this::receive);
            case EVENT_SOURCE -> eventSource(room.path() + "/events?" + query(parameters), this::receiveBlock);
            case SHARED_SOCKET ->
                socket("/v1/subscribe", resumed().put("type", "subscribe").put("stream", room.name), this::receive);
            case SHARED_EVENT_STREAM -> sharedEventStream();
            case DURABLE_POLL -> longPolls();
            case DURABLE_EVENT_SOURCE ->
                eventSource(durablePath(firstOffset()) + "&live=sse", this::receiveDurableBlock);
            case REDIS_READ -> blockingReads();
            case WORKER_SOCKET -> socket(room.path() + group + "/subscribe?consumer=a&max=5", null, this::work);
            case WORKER_TAKES -> takes();
        }
    }

    private JsonObject resumed() {
        JsonObject resumed = parameters.copy();
        if (position != null) {
            resumed.put("after", position).remove("tail");
        }
        return resumed;
    }

    private static String query(JsonObject parameters) {
        return parameters.stream()
                .map(one ->
                        one.getKey() + "=" + URLEncoder.encode(one.getValue().toString(), UTF_8))
                .collect(Collectors.joining("&"));
    }

    private void add(JsonObject message) {
        messages.add(message);
        hasTried = true;
    }

    private void addEvent(Object data) {
        add(JsonObject.of("type", "event", "data", data));
    }

    private void end(String why) {
        lastWord = lastWord == null ? why : lastWord;
        isSubscribed = false;
    }

    private void join() {
        hasJoined = true;
        hasTried = true;
    }

    private void receive(JsonObject message) {
        String type = message.getString("type");
        if (type.equals("events")) {
            message.getJsonArray("events").forEach(event -> receive(((JsonObject) event).put("type", "event")));
            return;
        }
        if (way != Way.EVENT_SOURCE) {
            position = message.getString("cursor", position);
        }
        // `waiting` comes in place of heartbeats too.
        if (!type.equals("heartbeat") && !(type.equals("waiting") && hasTried)) {
            add(message);
        }
        if (type.equals("caught_up")) {
            join();
        } else if (type.equals(FINISHED)) {
            end(FINISHED);
        } else if (type.equals("error") && !message.containsKey("verb")) {
            isSubscribed = false;
            if (!message.getBoolean("retryable")) {
                end("error " + message.getInteger("status"));
            }
        }
    }

    /** @param first the client's first message, on a shared socket; else null */
    private void socket(String target, JsonObject first, Consumer<JsonObject> receiver) throws IOException {
        try (RawWebSocket socket = new RawWebSocket(URI.create(url).getPort(), target)) {
            connection = socket;
            RawClient.Answer handshake = socket.raw.answer();
            if (handshake.status() != 101) {
                // A browser hides this status, so a page tries again.
                add(JsonObject.of("type", "status", "status", handshake.status()));
                return;
            }
            if (first != null) {
                socket.send(first.encode());
            }
            // A page with a shared socket closes it when its subscription has ended.
            while (first == null || isSubscribed) {
                RawWebSocket.Frame frame = socket.next();
                if (frame.opcode() == RawWebSocket.PING) {
                    socket.frame(true, RawWebSocket.PONG, frame.payload().getBytes());
                } else if (frame.opcode() == RawWebSocket.TEXT) {
                    receiver.accept(frame.json());
                } else if (frame.opcode() == RawWebSocket.CLOSE) {
                    add(JsonObject.of("type", "close", "code", frame.closeCode()));
                    if (frame.closeCode() >= FIRST_FINAL_CLOSE_CODE) {
                        end("close " + frame.closeCode());
                    }
                    return;
                }
            }
        }
    }

    private void work(JsonObject message) {
        receive(message);
        if (message.getString("type").equals("hello")) {
            join();
        } else if (message.getString("type").equals("event")) {
            JsonObject ack = JsonObject.of("type", "ack", "ids", JsonArray.of(message.getString("id")));
            try {
                ((RawWebSocket) connection).send(ack.encode());
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }
    }

    private void eventSource(String target, BiConsumer<String, String> receiver) throws IOException {
        // A browser sends this Cache-Control with each request of an EventSource.
        String[] headers = position == null
                ? new String[] {"Cache-Control", "no-cache"}
                : new String[] {"Cache-Control", "no-cache", "Last-Event-ID", position};
        int status = eventStream("GET", target, "", receiver, headers);
        if (status != 200) {
            end("status " + status);
        }
    }

    private void sharedEventStream() throws IOException {
        JsonObject body = JsonObject.of("streams", JsonArray.of(resumed().put("stream", room.name)));
        int status = eventStream("POST", "/v1/subscribe", body.encode(), this::receiveBlock);
        if (status != 200 && !Response.isPassing(status)) {
            end("status " + status);
        }
    }

    /** Passes on the type and data of each block, and returns the status. */
    private int eventStream(
            String method, String target, String body, BiConsumer<String, String> receiver, String... more)
            throws IOException {
        String[] headers = Stream.concat(Stream.of("Accept", "text/event-stream"), Stream.of(more))
                .toArray(String[]::new);
        HttpResponse<InputStream> response =
                Response.send(method, url + target, body, HttpResponse.BodyHandlers.ofInputStream(), headers);
        connection = response.body();
        try (BufferedReader lines = new BufferedReader(new InputStreamReader(response.body(), UTF_8))) {
            if (response.statusCode() != 200) {
                add(JsonObject.of("type", "status", "status", response.statusCode()));
                return response.statusCode();
            }
            Map<String, String> block = new HashMap<>();
            for (String line; lastWord == null && (line = lines.readLine()) != null; ) {
                if (line.isEmpty()) {
                    position = block.getOrDefault("id", position);
                    if (block.containsKey("data")) {
                        receiver.accept(block.getOrDefault("event", "event"), block.get("data"));
                    }
                    block.clear();
                } else {
                    String[] field = (line + ":").split(": ?", 2);
                    block.merge(field[0], field[1].replaceFirst(":$", ""), (one, next) -> one + "\n" + next);
                }
            }
            if (!hasTried) {
                add(JsonObject.of("type", "cut"));
            }
            return 200;
        }
    }

    private void receiveBlock(String type, String data) {
        receive(new JsonObject(data).put("type", type));
    }

    private void receiveDurableBlock(String type, String data) {
        if (type.equals("data")) {
            new JsonArray(data).forEach(this::addEvent);
        } else if (type.equals("control")) {
            join();
            if (new JsonObject(data).getBoolean("streamClosed", false)) {
                end(FINISHED);
            }
        }
    }

    private String firstOffset() {
        return parameters.isEmpty() ? "now" : "-1";
    }

    private String durablePath(String offset) {
        return "/v1/stream/" + room.name + "?offset=" + offset;
    }

    private void longPolls() {
        while (lastWord == null && !isClosed) {
            Response page = Response.get(
                    url + (position == null ? durablePath(firstOffset()) : durablePath(position) + "&live=long-poll"));
            if (!accepts(page)) {
                return;
            }
            if (page.status() == 200) {
                new JsonArray(page.text()).forEach(this::addEvent);
            }
            position = page.header("Stream-Next-Offset");
            join();
            if (page.header("Stream-Closed").equals("true")) {
                end(FINISHED);
            }
        }
    }

    private void takes() {
        for (JsonArray ack = new JsonArray(); lastWord == null && !isClosed; ) {
            JsonObject take = JsonObject.of("consumer", "a", "max", 5, "wait", "20s", "ack", ack);
            Response taken = Response.of("POST", url + room.path() + group + "/take", take.encode());
            if (!accepts(taken)) {
                return;
            }
            ack = new JsonArray();
            for (Object event : taken.json().getJsonArray("events")) {
                add(((JsonObject) event).put("type", "event"));
                ack.add(((JsonObject) event).getString("id"));
            }
            join();
            if (taken.json().getBoolean("finished", false)) {
                end(FINISHED);
            }
        }
    }

    private boolean accepts(Response response) {
        if (!response.isSuccess()) {
            add(JsonObject.of("type", "status", "status", response.status()));
            if (!response.isPassing()) {
                end("status " + response.status());
            }
        }
        return response.isSuccess();
    }

    private void blockingReads() {
        try (PlainRedis redis = PlainRedis.at(redisPort)) {
            connection = redis;
            if (position == null) {
                // Unlike `$`, the newest id shows when the reader has its place.
                position = parameters.isEmpty()
                        ? (String) part(redis.call("XREVRANGE", room.name, "+", "-", "COUNT", "1"), 0, 0)
                        : "0";
            }
            join();
            while (lastWord == null) {
                List<?> reply = (List<?>) redis.call("XREAD", "BLOCK", "20000", "STREAMS", room.name, position);
                if (!reply.isEmpty()) {
                    ((List<?>) part(reply, 0, 1)).forEach(this::receiveEntry);
                }
            }
        } catch (IllegalStateException error) {
            String code = error.getMessage().split(" ", 2)[0];
            add(JsonObject.of("type", "error", "code", code));
            if (!code.equals("TRYAGAIN")) {
                end("error " + error.getMessage());
            }
        }
    }

    private void receiveEntry(Object entry) {
        position = (String) part(entry, 0);
        List<?> fields = (List<?>) part(entry, 1);
        if (fields.contains("application/vnd.tidemark.finish+json")) {
            end(FINISHED);
        } else {
            addEvent(new JsonObject((String) fields.get(fields.indexOf("data") + 1)));
        }
    }

    private static Object part(Object reply, int... indexes) {
        Object part = reply;
        for (int index : indexes) {
            part = ((List<?>) part).get(index);
        }
        return part;
    }

    @Override
    public void close() throws Exception {
        isClosed = true;
        thread.interrupt();
        connection.close();
    }
}
