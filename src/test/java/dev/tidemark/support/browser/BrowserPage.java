package dev.tidemark.support.browser;

import static dev.tidemark.support.Waiting.await;

import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Base64;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;

/** A page in Chromium, used as a person does: keys, wheel, eyes. {@code -Dtidemark.browser=firefox} opens it in Firefox instead. */
public final class BrowserPage implements AutoCloseable {

    /** Errors and warnings of scripts, and violations of the page's policy. */
    public final List<String> troubles = new CopyOnWriteArrayList<>();
    /** Addresses that were asked for. */
    public final List<String> requests = new CopyOnWriteArrayList<>();

    private final Tab tab;

    /** @param script runs in each page before its own scripts */
    public BrowserPage(String script) throws Exception {
        String browser = System.getProperty("tidemark.browser", "chromium");
        tab = switch (browser) {
            case "chromium" -> new ChromiumTab(script, troubles, requests);
            case "firefox" -> new FirefoxTab(script, troubles, requests);
            default -> throw new IllegalArgumentException("tidemark.browser is chromium or firefox, not " + browser);
        };
        resize(1_280, 900);
    }

    /** Opens an address. One that differs only behind {@code #} doesn't load the page again. */
    public void open(String url) {
        tab.open(url);
    }

    /** The value of an expression, as JSON has it. Promises are awaited. */
    public Object value(String expression) {
        return tab.value(expression);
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
        tab.type(text);
    }

    /** Presses a key, by its name in a browser's events. */
    public void press(String key) {
        tab.press(Tab.Key.named(key));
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

    private JsonObject box(String selector) {
        return new JsonObject(
                (String) value("JSON.stringify(document.querySelector(`" + selector + "`).getBoundingClientRect())"));
    }

    /** Turns the wheel over an element; up is negative. */
    public void wheel(String selector, int down) {
        JsonObject box = box(selector);
        tab.wheel(box.getDouble("x") + 20, box.getDouble("y") + 20, down);
    }

    /** Gives the window a size, in pixels. */
    public void resize(int width, int height) {
        tab.resize(width, height);
    }

    /** Clicks an element with the mouse, at a share of its width from the left. */
    public void clickAt(String selector, double share) {
        clickAt(selector, share, 1);
    }

    private void clickAt(String selector, double share, int clicks) {
        JsonObject box = box(selector);
        tab.click(
                box.getDouble("x") + share * box.getDouble("width"),
                box.getDouble("y") + box.getDouble("height") / 2,
                clicks);
    }

    /** Clicks the middle of an element twice, as slowly as a person does. */
    public void doubleClick(String selector) {
        reveal(selector);
        clickAt(selector, 0.5, 2);
    }

    private void reveal(String selector) {
        awaits("document.querySelector(`" + selector + "`)");
        value("document.querySelector(`" + selector + "`).scrollIntoView({ block: 'nearest' })");
    }

    /** Brings an element into sight, and clicks its middle. */
    public void click(String selector) {
        reveal(selector);
        clickAt(selector, 0.5);
    }

    /** Moves the mouse over an element. */
    public void pointAt(String selector) {
        JsonObject box = box(selector);
        tab.point(box.getDouble("x") + 2, box.getDouble("y") + 2);
    }

    /** Lets the browser save downloads in a folder. */
    public void downloadTo(Path folder) {
        tab.downloadTo(folder);
    }

    /** Saves a picture of the window as PNG. */
    public void screenshot(Path file) throws IOException {
        Files.write(file, Base64.getDecoder().decode(tab.screenshot()));
    }

    public void dark(boolean dark) {
        tab.dark(dark);
    }

    @Override
    public void close() throws IOException {
        tab.close();
    }
}
