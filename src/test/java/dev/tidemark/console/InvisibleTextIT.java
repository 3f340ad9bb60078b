package dev.tidemark.console;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.tidemark.support.RunningServer;
import dev.tidemark.support.Waiting;
import dev.tidemark.support.browser.BrowserPage;
import dev.tidemark.support.build.Nightly;
import dev.tidemark.support.client.Api;
import dev.tidemark.support.client.GroupCaller;
import io.vertx.core.json.Json;
import io.vertx.core.json.JsonObject;
import java.net.URLEncoder;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

/** The console shows invisible characters of users' text as escapes, and still uses the text itself in links and filters. */
@Timeout(Waiting.TEST_DEADLINE_S)
@Nightly
class InvisibleTextIT {
    private static final String TEXT = "a\u202eb\u2066c\u200bd";
    private static final String SHOWN = "a\\u202eb\\u2066c\\u200bd";
    private static final String STREAM = "zero\u200bwidth";
    /** An emoji and a Persian word, which need their joiners. */
    private static final String JOINED = "\ud83d\udc69\u200d\ud83d\ude80 \u0645\u06cc\u200c\u0631\u0648\u0645";

    @RegisterExtension
    static final RunningServer SERVER = new RunningServer(Map.of());

    @Test
    void inRowsColumnsPanelsNamesAndDeadLetters() throws Exception {
        Api api = SERVER.api();
        String json = "{\"k\":\"" + TEXT + "\",\"name\u202e\":1,\"joined\":\"" + JOINED + "\"}";
        api.append(STREAM, List.of(json, json));
        api.append(STREAM, "text/plain", ("plain " + TEXT + "\u001b").getBytes(UTF_8));
        GroupCaller group = new GroupCaller(api, STREAM, "g");
        assertEquals(201, group.put("").status());
        List<JsonObject> jobs = group.take("w", 3, "10s");
        assertEquals(
                3, group.settle("reject", "w", jobs, ",'reason':'why\u200b'").getInteger("count"));
        String stream = SERVER.url() + "/#stream=" + URLEncoder.encode(STREAM, UTF_8);

        try (BrowserPage page = new BrowserPage("")) {
            page.open(SERVER.url() + "/");
            see(page, "zero\\u200bwidth");
            page.click(".streams tbody a");
            see(page, "plain " + SHOWN + "\\u001b");
            see(page, "name\\u202e");
            see(page, JOINED);

            for (int job : List.of(2, 0)) {
                page.open(stream + "&event=" + jobs.get(job).getString("id"));
                String start = job == 0 ? "{" : "plain";
                page.awaits("document.querySelector('.event pre')?.innerText.startsWith('" + start + "')");
                see(page, SHOWN);
            }
            page.click(".event pre .value");
            page.awaits("document.querySelectorAll('[role=option]').length === 2");
            see(page, SHOWN);

            page.open(SERVER.url() + "/#screen=groups");
            page.awaits("document.querySelector('.all tbody a')");
            page.click(".all tbody a");
            see(page, "why\\u200b");
            see(page, "plain " + SHOWN);
            assertEquals(List.of(), page.troubles);
        }
    }

    /** Waits for a text. No text, tooltip or input has such a character then. */
    private static void see(BrowserPage page, String text) {
        page.awaits("document.body.innerText.includes(" + Json.encode(text) + ")");
        assertEquals("", page.value("""
                [document.title, document.body.textContent, ...[...document.querySelectorAll('[title], input')].map(one => one.title + one.value)]
                  .filter(text => /[\\u202e\\u2066\\u200b\\u001b]/.test(text)).join()"""));
    }
}
