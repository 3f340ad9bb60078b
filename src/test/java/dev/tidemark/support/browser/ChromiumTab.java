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
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/** A tab of Chromium, through the DevTools protocol. */
final class ChromiumTab implements Tab {
    private final List<String> troubles;
    private final List<String> requests;
    private final ChromiumProcess browser;
    private final RemoteControl control;

    ChromiumTab(String script, List<String> troubles, List<String> requests) throws Exception {
        this.troubles = troubles;
        this.requests = requests;
        browser = ChromiumProcess.start("about:blank");
        Path portFile = browser.profile().resolve("DevToolsActivePort");
        await().until(() ->
                Files.exists(portFile) && Files.readAllLines(portFile).size() == 2);
        URI list = URI.create("http://127.0.0.1:" + Files.readAllLines(portFile).get(0) + "/json/list");
        String pages = HttpClient.newHttpClient()
                .send(HttpRequest.newBuilder(list).build(), HttpResponse.BodyHandlers.ofString())
                .body();
        control =
                new RemoteControl(new JsonArray(pages).getJsonObject(0).getString("webSocketDebuggerUrl"), this::note);
        for (String domain : List.of("Page", "Runtime", "Log", "Network")) {
            control.call(domain + ".enable", JsonObject.of());
        }
        control.call("Page.addScriptToEvaluateOnNewDocument", JsonObject.of("source", script));
    }

    private void note(String event, JsonObject about) {
        switch (event) {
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

    @Override
    public void open(String url) {
        control.call("Page.navigate", JsonObject.of("url", url));
    }

    @Override
    public Object value(String expression) {
        JsonObject result = control.call(
                "Runtime.evaluate",
                JsonObject.of("expression", expression, "awaitPromise", true, "returnByValue", true));
        if (result.containsKey("exceptionDetails")) {
            throw new AssertionError(expression + ": " + result.getJsonObject("exceptionDetails"));
        }
        return result.getJsonObject("result").getValue("value");
    }

    @Override
    public void type(String text) {
        control.call("Input.insertText", JsonObject.of("text", text));
    }

    @Override
    public void press(Key key) {
        String text = key == Key.ENTER ? "\r" : key == Key.SPACE ? " " : "";
        String name = key == Key.SPACE ? " " : key.code;
        JsonObject event =
                JsonObject.of("key", name, "code", key.code, "windowsVirtualKeyCode", key.windowsCode, "text", text);
        control.call("Input.dispatchKeyEvent", event.copy().put("type", text.isEmpty() ? "rawKeyDown" : "keyDown"));
        control.call("Input.dispatchKeyEvent", event.copy().put("type", "keyUp"));
    }

    private void mouse(String type, double x, double y, JsonObject details) {
        control.call(
                "Input.dispatchMouseEvent",
                JsonObject.of("type", type, "x", x, "y", y).mergeIn(details));
    }

    @Override
    public void point(double x, double y) {
        mouse("mouseMoved", x, y, JsonObject.of());
    }

    @Override
    public void click(double x, double y, int clicks) {
        for (int click = 1; click <= clicks; click++) {
            Waiting.ms(click == 1 ? 0 : CLICK_PAUSE_MS);
            JsonObject button = JsonObject.of("button", "left", "clickCount", click);
            mouse("mousePressed", x, y, button);
            mouse("mouseReleased", x, y, button);
        }
    }

    @Override
    public void wheel(double x, double y, int down) {
        mouse("mouseWheel", x, y, JsonObject.of("deltaX", 0, "deltaY", down));
    }

    @Override
    public void resize(int width, int height) {
        control.call(
                "Emulation.setDeviceMetricsOverride",
                JsonObject.of("width", width, "height", height, "deviceScaleFactor", 1, "mobile", false));
    }

    @Override
    public void dark(boolean dark) {
        JsonObject scheme = JsonObject.of("name", "prefers-color-scheme", "value", dark ? "dark" : "light");
        control.call("Emulation.setEmulatedMedia", JsonObject.of("features", JsonArray.of(scheme)));
    }

    @Override
    public void downloadTo(Path folder) {
        control.call(
                "Browser.setDownloadBehavior", JsonObject.of("behavior", "allow", "downloadPath", folder.toString()));
    }

    @Override
    public String screenshot() {
        return control.call("Page.captureScreenshot", JsonObject.of()).getString("data");
    }

    @Override
    public void close() throws IOException {
        control.close();
        browser.close();
    }
}
