package dev.tidemark.support.browser;

import dev.tidemark.support.Waiting;
import io.vertx.core.json.JsonObject;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.WebSocket;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BiConsumer;

/** Calls to a browser and its events, on a WebSocket. DevTools and WebDriver BiDi frame them alike. */
final class RemoteControl implements WebSocket.Listener {
    private final AtomicInteger calls = new AtomicInteger();
    private final Map<Integer, CompletableFuture<JsonObject>> answers = new ConcurrentHashMap<>();
    private final StringBuilder text = new StringBuilder();
    private final BiConsumer<String, JsonObject> events;
    private final WebSocket socket;

    /** @param events gets each event's name and parameters */
    RemoteControl(String url, BiConsumer<String, JsonObject> events) {
        this.events = events;
        socket = HttpClient.newHttpClient()
                .newWebSocketBuilder()
                .buildAsync(URI.create(url), this)
                .orTimeout(Waiting.DEADLINE_S, TimeUnit.SECONDS)
                .join();
    }

    @Override
    public CompletionStage<?> onText(WebSocket from, CharSequence part, boolean last) {
        text.append(part);
        if (last) {
            JsonObject message = new JsonObject(text.toString());
            text.setLength(0);
            if (message.containsKey("method")) {
                events.accept(message.getString("method"), message.getJsonObject("params"));
            } else {
                answers.remove(message.getInteger("id")).complete(message);
            }
        }
        from.request(1);
        return null;
    }

    JsonObject call(String method, JsonObject parameters) {
        int id = calls.incrementAndGet();
        CompletableFuture<JsonObject> answer = new CompletableFuture<>();
        answers.put(id, answer);
        JsonObject message = JsonObject.of("id", id, "method", method, "params", parameters);
        socket.sendText(message.encode(), true).join();
        JsonObject result =
                answer.orTimeout(Waiting.DEADLINE_S, TimeUnit.SECONDS).join();
        if (result.containsKey("error")) {
            throw new AssertionError(method + ": " + result);
        }
        return result.getJsonObject("result");
    }

    void close() {
        socket.abort();
    }
}
