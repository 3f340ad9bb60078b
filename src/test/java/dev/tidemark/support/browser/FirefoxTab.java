package dev.tidemark.support.browser;

import static dev.tidemark.support.Waiting.await;

import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** A tab of Debian's Firefox without a window, through WebDriver BiDi. */
final class FirefoxTab implements Tab {
    private static final Pattern LISTENS = Pattern.compile("WebDriver BiDi listening on (ws://\\S+)\\n");

    /** Without DNS, the browser reaches only the servers of the tests. */
    private static final String PREFERENCES = """
            user_pref("network.dns.disabled", true);
            user_pref("network.trr.mode", 5);
            user_pref("network.proxy.type", 0);
            user_pref("network.captive-portal-service.enabled", false);
            user_pref("network.connectivity-service.enabled", false);
            user_pref("browser.download.alwaysOpenPanel", false);
            user_pref("general.smoothScroll", false);
            user_pref("devtools.jsonview.enabled", false);
            """;

    /** BiDi reports neither a WebSocket's own URL nor violations of a policy, so the page does. */
    private static final String REPORTS = """
            addEventListener('securitypolicyviolation', event => console.error(event.violatedDirective, event.blockedURI));
            window.WebSocket = class extends WebSocket {
              constructor(url, protocols) {
                super(url, protocols);
                console.debug(String(url));
              }
            };
            """;

    /** A refused or lost connection is no trouble of the page. */
    private static final Pattern LOST_CONNECTION =
            Pattern.compile("Firefox can.t establish a connection|The connection to \\S+ was interrupted");

    private final List<String> troubles;
    private final List<String> requests;
    private final Path profile = Files.createTempDirectory("tidemark-firefox");
    private final Process process;
    private final RemoteControl control;
    private final String context;

    FirefoxTab(String script, List<String> troubles, List<String> requests) throws IOException {
        this.troubles = troubles;
        this.requests = requests;
        Files.writeString(profile.resolve("user.js"), PREFERENCES);
        Path log = profile.resolve("log");
        ProcessBuilder builder = new ProcessBuilder(
                "firefox-esr",
                "--headless",
                "--no-remote",
                "--profile",
                profile.toString(),
                "--remote-debugging-port=0",
                // For the colour scheme, which is a preference.
                "--remote-allow-system-access",
                "about:blank");
        builder.environment().put("HOME", profile.toString());
        process = builder.redirectErrorStream(true).redirectOutput(log.toFile()).start();
        Matcher listens = await().until(() -> LISTENS.matcher(Files.readString(log)), Matcher::find);
        control = new RemoteControl(listens.group(1) + "/session", this::note);
        control.call("session.new", JsonObject.of("capabilities", JsonObject.of()));
        context = control.call("browsingContext.create", JsonObject.of("type", "tab"))
                .getString("context");
        JsonArray events = JsonArray.of("log.entryAdded", "network.beforeRequestSent");
        control.call("session.subscribe", JsonObject.of("events", events, "contexts", JsonArray.of(context)));
        String preload = "() => {" + REPORTS + script + "\n}";
        control.call(
                "script.addPreloadScript",
                JsonObject.of("functionDeclaration", preload, "contexts", JsonArray.of(context)));
    }

    private void note(String event, JsonObject about) {
        if (event.equals("network.beforeRequestSent")) {
            JsonObject request = about.getJsonObject("request");
            // A handshake would count its WebSocket twice.
            if (!request.getJsonArray("headers").encode().contains("Sec-WebSocket-")) {
                requests.add(request.getString("url"));
            }
        } else if (about.getString("level").equals("debug")) {
            requests.add(about.getString("text"));
        } else if (List.of("error", "warn").contains(about.getString("level"))
                && !LOST_CONNECTION.matcher(about.getString("text", "")).lookingAt()) {
            troubles.add(about.encode());
        }
    }

    private JsonObject call(String method, JsonObject parameters) {
        return control.call(method, parameters.put("context", context));
    }

    @Override
    public void open(String url) {
        call("browsingContext.navigate", JsonObject.of("url", url, "wait", "interactive"));
    }

    @Override
    public Object value(String expression) {
        return value(context, expression);
    }

    private Object value(String where, String expression) {
        JsonObject result = control.call(
                "script.evaluate",
                JsonObject.of(
                        "expression", expression, "awaitPromise", true, "target", JsonObject.of("context", where)));
        if (result.containsKey("exceptionDetails")) {
            throw new AssertionError(expression + ": " + result.getJsonObject("exceptionDetails"));
        }
        return plain(result.getJsonObject("result"));
    }

    /** BiDi gives each value with its type. */
    private static Object plain(Object typed) {
        JsonObject remote = (JsonObject) typed;
        return switch (remote.getString("type")) {
            case "array" ->
                new JsonArray(remote.getJsonArray("value").stream()
                        .map(FirefoxTab::plain)
                        .toList());
            case "object" -> {
                JsonObject fields = new JsonObject();
                for (Object field : remote.getJsonArray("value", JsonArray.of())) {
                    fields.put(((JsonArray) field).getString(0), plain(((JsonArray) field).getValue(1)));
                }
                yield fields;
            }
            default -> remote.getValue("value");
        };
    }

    /** Releases the device afterwards, so that two single clicks make no double click. */
    private void perform(String device, List<JsonObject> actions) {
        JsonObject source = JsonObject.of("type", device, "id", device, "actions", actions);
        call("input.performActions", JsonObject.of("actions", JsonArray.of(source)));
        call("input.releaseActions", JsonObject.of());
    }

    @Override
    public void type(String text) {
        perform(
                "key",
                text.codePoints()
                        .mapToObj(Character::toString)
                        .flatMap(key ->
                                Stream.of("keyDown", "keyUp").map(type -> JsonObject.of("type", type, "value", key)))
                        .toList());
    }

    @Override
    public void press(Key key) {
        type(String.valueOf(key.character));
    }

    @Override
    public void point(double x, double y) {
        click(x, y, 0);
    }

    @Override
    public void click(double x, double y, int clicks) {
        List<JsonObject> actions = new ArrayList<>(List.of(JsonObject.of("type", "pointerMove", "x", x, "y", y)));
        for (int click = 1; click <= clicks; click++) {
            actions.add(JsonObject.of("type", "pause", "duration", click == 1 ? 0 : CLICK_PAUSE_MS));
            actions.add(JsonObject.of("type", "pointerDown", "button", 0));
            actions.add(JsonObject.of("type", "pointerUp", "button", 0));
        }
        perform("pointer", actions);
    }

    @Override
    public void wheel(double x, double y, int down) {
        perform(
                "wheel",
                List.of(JsonObject.of("type", "scroll", "x", (int) x, "y", (int) y, "deltaX", 0, "deltaY", down)));
    }

    @Override
    public void resize(int width, int height) {
        call("browsingContext.setViewport", JsonObject.of("viewport", JsonObject.of("width", width, "height", height)));
    }

    @Override
    public void dark(boolean dark) {
        String window = control.call("browsingContext.getTree", JsonObject.of("moz:scope", "chrome"))
                .getJsonArray("contexts")
                .getJsonObject(0)
                .getString("context");
        value(
                window,
                "Services.prefs.setIntPref('layout.css.prefers-color-scheme.content-override', " + (dark ? 0 : 1)
                        + ")");
        await().until(() ->
                value("matchMedia('(prefers-color-scheme: dark)').matches").equals(dark));
    }

    @Override
    public void downloadTo(Path folder) {
        JsonObject behavior = JsonObject.of("type", "allowed", "destinationFolder", folder.toString());
        control.call("browser.setDownloadBehavior", JsonObject.of("downloadBehavior", behavior));
    }

    @Override
    public String screenshot() {
        return call("browsingContext.captureScreenshot", JsonObject.of()).getString("data");
    }

    @Override
    public void close() throws IOException {
        control.close();
        ChromiumProcess.end(process, profile);
    }
}
