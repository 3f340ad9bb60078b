package dev.tidemark.support.browser;

import static dev.tidemark.support.Waiting.await;

import dev.tidemark.support.Waiting;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.net.http.WebSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;

/** A page in Chromium, used as a person does: keys, wheel, eyes. Speaks the browser's DevTools protocol. */
public final class BrowserPage implements AutoCloseable {

    private final ChromiumProcess browser;
    private final WebSocket socket;
    private final AtomicInteger calls = new AtomicInteger();
    private final Map<Integer, CompletableFuture<JsonObject>> answers = new ConcurrentHashMap<>();
    /** Errors and warnings of scripts, and violations of the page's policy. */
    public final List<String> troubles = new CopyOnWriteArrayList<>();
    /** Addresses that were asked for. */
    public final List<String> requests = new CopyOnWriteArrayList<>();

    /** @param script runs in each page before its own scripts */
    public BrowserPage(String script) throws Exception {
        browser = ChromiumProcess.start("about:blank");
        HttpClient client = HttpClient.newHttpClient();
        Path portFile = browser.profile().resolve("DevToolsActivePort");
        await().until(() ->
                Files.exists(portFile) && Files.readAllLines(portFile).size() == 2);
        URI list = URI.create("http://127.0.0.1:" + Files.readAllLines(portFile).get(0) + "/json/list");
        String pages = client.send(HttpRequest.newBuilder(list).build(), HttpResponse.BodyHandlers.ofString())
                .body();
        String page = new JsonArray(pages).getJsonObject(0).getString("webSocketDebuggerUrl");
        socket = client.newWebSocketBuilder()
                .buildAsync(URI.create(page), new Messages())
                .get(Waiting.DEADLINE_S, TimeUnit.SECONDS);
        for (String domain : List.of("Page", "Runtime", "Log", "Network")) {
            call(domain + ".enable", JsonObject.of());
        }
        resize(1_280, 900);
        call("Page.addScriptToEvaluateOnNewDocument", JsonObject.of("source", script));
    }

    private final class Messages implements WebSocket.Listener {
        private final StringBuilder text = new StringBuilder();

        @Override
        public CompletionStage<?> onText(WebSocket from, CharSequence part, boolean last) {
            text.append(part);
            if (last) {
                receive(new JsonObject(text.toString()));
                text.setLength(0);
            }
            from.request(1);
            return null;
        }
    }

    private void receive(JsonObject message) {
        JsonObject about = message.getJsonObject("params");
        switch (message.getString("method", "answer")) {
            case "answer" -> answers.remove(message.getInteger("id")).complete(message);
            case "Runtime.exceptionThrown" -> troubles.add(about.encode());
            case "Log.entryAdded" -> {
                // Refused requests and lost connections are no trouble of the page.
                JsonObject entry = about.getJsonObject("entry");
                if (entry.getString("level").equals("error")
                        && !entry.getString("source").equals("network")) {
                    troubles.add(about.encode());
                }
            }
            case "Runtime.consoleAPICalled" -> {
                if (List.of("error", "warning").contains(about.getString("type"))) {
                    troubles.add(about.encode());
                }
            }
            case "Network.requestWillBeSent" ->
                requests.add(about.getJsonObject("request").getString("url"));
            case "Network.webSocketCreated" -> requests.add(about.getString("url"));
            default -> {}
        }
    }

    private JsonObject call(String method, JsonObject parameters) {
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

    /** Opens an address. One that differs only behind {@code #} doesn't load the page again. */
    public void open(String url) {
        call("Page.navigate", JsonObject.of("url", url));
    }

    /** The value of an expression, as JSON has it. Promises are awaited. */
    public Object value(String expression) {
        JsonObject result = call(
                "Runtime.evaluate",
                JsonObject.of("expression", expression, "awaitPromise", true, "returnByValue", true));
        if (result.containsKey("exceptionDetails")) {
            throw new AssertionError(expression + ": " + result.getJsonObject("exceptionDetails"));
        }
        return result.getJsonObject("result").getValue("value");
    }

    /** Waits until an expression is true. Shows the text of the page if it never is. */
    public void awaits(String expression) {
        try {
            await().pollInterval(Duration.ofMillis(50))
                    .ignoreExceptions()
                    .until(() -> Boolean.TRUE.equals(value("Boolean(" + expression + ")")));
        } catch (org.awaitility.core.ConditionTimeoutException e) {
            throw new AssertionError(
                    expression + "\n" + value("location.href + '\\n' + document.body.innerText") + "\n" + troubles, e);
        }
    }

    /** Waits until the page shows a text. */
    public void awaitText(String text) {
        awaits("document.body.innerText.includes(" + new JsonArray().add(text).encode() + "[0])");
    }

    public void type(String text) {
        call("Input.insertText", JsonObject.of("text", text));
    }

    /** Presses a key, by its name in a browser's events. */
    public void press(String key) {
        String text = key.equals("Enter") ? "\r" : key.equals("Space") ? " " : "";
        String name = key.equals("Space") ? " " : key;
        int code = Map.of(
                        "Enter",
                        13,
                        "Space",
                        32,
                        "Tab",
                        9,
                        "ArrowUp",
                        38,
                        "ArrowLeft",
                        37,
                        "ArrowRight",
                        39,
                        "Home",
                        36,
                        "End",
                        35)
                .get(key);
        JsonObject event = JsonObject.of("key", name, "code", key, "windowsVirtualKeyCode", code, "text", text);
        call("Input.dispatchKeyEvent", event.copy().put("type", text.isEmpty() ? "rawKeyDown" : "keyDown"));
        call("Input.dispatchKeyEvent", event.copy().put("type", "keyUp"));
    }

    /** Presses Tab until an element has the focus. */
    public void tabTo(String selector) {
        awaits("document.querySelector(`" + selector + "`)");
        for (int i = 0; i < 60; i++) {
            press("Tab");
            if (Boolean.TRUE.equals(value("document.activeElement?.matches(`" + selector + "`)"))) {
                return;
            }
        }
        throw new AssertionError("no way by keyboard to " + selector);
    }

    /** Turns the wheel over an element; up is negative. */
    public void wheel(String selector, int down) {
        JsonObject box = new JsonObject(
                (String) value("JSON.stringify(document.querySelector(`" + selector + "`).getBoundingClientRect())"));
        call(
                "Input.dispatchMouseEvent",
                JsonObject.of(
                        "type",
                        "mouseWheel",
                        "x",
                        box.getDouble("x") + 20,
                        "y",
                        box.getDouble("y") + 20,
                        "deltaX",
                        0,
                        "deltaY",
                        down));
    }

    /** Gives the window a size, in pixels. */
    public void resize(int width, int height) {
        call(
                "Emulation.setDeviceMetricsOverride",
                JsonObject.of("width", width, "height", height, "deviceScaleFactor", 1, "mobile", false));
    }

    /** Clicks an element with the mouse, at a share of its width from the left. */
    public void clickAt(String selector, double share) {
        JsonObject box = new JsonObject(
                (String) value("JSON.stringify(document.querySelector(`" + selector + "`).getBoundingClientRect())"));
        JsonObject event = JsonObject.of("button", "left", "clickCount", 1)
                .put("x", box.getDouble("x") + share * box.getDouble("width"))
                .put("y", box.getDouble("y") + box.getDouble("height") / 2);
        call("Input.dispatchMouseEvent", event.copy().put("type", "mousePressed"));
        call("Input.dispatchMouseEvent", event.copy().put("type", "mouseReleased"));
    }

    /** Brings an element into sight, and clicks its middle. */
    public void click(String selector) {
        awaits("document.querySelector(`" + selector + "`)");
        value("document.querySelector(`" + selector + "`).scrollIntoView({ block: 'nearest' })");
        clickAt(selector, 0.5);
    }

    /** Moves the mouse over an element. */
    public void pointAt(String selector) {
        JsonObject box = new JsonObject(
                (String) value("JSON.stringify(document.querySelector(`" + selector + "`).getBoundingClientRect())"));
        call(
                "Input.dispatchMouseEvent",
                JsonObject.of("type", "mouseMoved", "x", box.getDouble("x") + 2, "y", box.getDouble("y") + 2));
    }

    /** Lets the browser save downloads in a folder. */
    public void downloadTo(Path folder) {
        call("Browser.setDownloadBehavior", JsonObject.of("behavior", "allow", "downloadPath", folder.toString()));
    }

    /** Saves a picture of the window as PNG. */
    public void screenshot(Path file) throws IOException {
        String png = call("Page.captureScreenshot", JsonObject.of()).getString("data");
        Files.write(file, Base64.getDecoder().decode(png));
    }

    public void dark(boolean dark) {
        JsonObject scheme = JsonObject.of("name", "prefers-color-scheme", "value", dark ? "dark" : "light");
        call("Emulation.setEmulatedMedia", JsonObject.of("features", new JsonArray().add(scheme)));
    }

    @Override
    public void close() throws IOException {
        socket.abort();
        browser.close();
    }
}
