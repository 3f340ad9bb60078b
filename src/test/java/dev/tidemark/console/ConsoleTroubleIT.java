package dev.tidemark.console;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.tidemark.support.RunningServer;
import dev.tidemark.support.Waiting;
import dev.tidemark.support.browser.BrowserPage;
import dev.tidemark.support.build.Nightly;
import dev.tidemark.support.client.Api;
import dev.tidemark.support.client.GroupCaller;
import io.vertx.core.json.JsonObject;
import java.net.http.HttpRequest;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Finding dead letters among many idle streams, on a phone. */
@Timeout(1_200)
@Nightly
class ConsoleTroubleIT {
    /** More of them: {@code -Dtidemark.streams=100000}. */
    private static final int STREAMS = Integer.getInteger("tidemark.streams", 100);

    private static final int BATCH = 100;
    private static final int DEAD = 500;
    private static final String MARKUP = "<i>" + "x".repeat(80);

    @RegisterExtension
    static final RunningServer SERVER = new RunningServer(Map.of(
            "TIDEMARK_ARCHIVE_YOUNG_BYTES", "8KiB", "TIDEMARK_MEMORY_IDLE_AFTER", "1s", "TIDEMARK_FOLD_MAX_LAG", "1s"));

    private final Api api = SERVER.sharedApi();

    @Test
    void twoClicksLeadToTheDeadLettersAndWakeNoOtherStream() throws Exception {
        try (BrowserPage page = new BrowserPage("")) {
            createChats();
            assertEquals(
                    201, new GroupCaller(api, "chat/u0/0", "unread").put("").status());
            // A stream with stripes is never idle, so only the chats count as such.
            GroupCaller group = new GroupCaller(api, "work/" + MARKUP, MARKUP);
            assertEquals(201, api.put(group.stream(), "{\"stripes\":2}").status());
            group.append(0, DEAD);
            assertEquals(201, group.put("").status());
            List<JsonObject> jobs = group.take("w", DEAD, "10s");
            assertEquals(
                    DEAD,
                    group.settle("reject", "w", jobs, ",'reason':'" + MARKUP + "'")
                            .getInteger("count"));
            Waiting.await().until(() -> idleStreams() == STREAMS);

            page.resize(390, 800);
            page.open(SERVER.url() + "/");
            see(page, "1 group in trouble");
            assertEquals(false, page.value("document.body.innerText.includes('All is well')"));
            page.click(".notice");
            see(page, "work/" + MARKUP);
            page.click(".all tbody a");
            see(page, "500 dead letters");
            pageRetryAndDiscard(page, group);
            walkTheTree(page);
            assertEquals(List.of(), page.troubles);
        }
    }

    private void pageRetryAndDiscard(BrowserPage page, GroupCaller group) {
        awaitFirstLetter(page, 0);
        page.click(".groups .pages a:last-child");
        awaitFirstLetter(page, 20);
        page.click(".letters button");
        awaitFirstLetter(page, 21);
        discard(page, ".discard");
        awaitFirstLetter(page, 22);
        assertEquals(List.of(1, 1, DEAD - 2), group.counts());
        discard(page, ".discard-all");
        see(page, "There are no dead letters.");
        assertEquals(List.of(DEAD - 1, 1, 0), group.counts());
        page.awaits("!document.querySelector('.notice')");
    }

    private void walkTheTree(BrowserPage page) {
        page.click("nav [href='#screen=groups']");
        see(page, "unread");
        page.click("nav [href='#']");
        for (String folder : List.of("chat/", "chat/u0/")) {
            String link = ".folder [title='" + folder + "']";
            page.awaits("document.querySelector(`" + link + "`)");
            page.click(link);
        }
        page.awaits("document.querySelectorAll('.streams .tide').length === 10");
        see(page, "chat/u0/");
    }

    private void discard(BrowserPage page, String button) {
        page.click(button);
        see(page, "can’t be retried");
        page.click(".veil .danger");
    }

    private static void awaitFirstLetter(BrowserPage page, int payload) {
        page.awaits("document.querySelector('.letters .payload')?.innerText === '" + payload
                + "' && !document.querySelector('.letters :disabled')");
    }

    /** Waits for a text. Nothing may lie beyond the right edge then, no name may have become markup, and no chat may be awake. */
    private void see(BrowserPage page, String text) {
        page.awaitText(text);
        assertEquals("", page.value("""
                [...document.querySelectorAll('a, button, td, p')]
                  .filter(part => part.getBoundingClientRect().right > 390 || part.querySelector('i')?.innerText.startsWith('x'))
                  .map(part => part.outerHTML).join()"""));
        assertEquals(STREAMS, idleStreams());
    }

    private int idleStreams() {
        return (int) Api.figure(api.get("/metrics").text(), "tidemark_streams_idle");
    }

    private void createChats() {
        for (int from = 0; from < STREAMS; from += BATCH) {
            IntStream.range(from, Math.min(STREAMS, from + BATCH))
                    .mapToObj(i -> api.later(api.request(Api.stream("chat/u" + i / 10 + "/" + i % 10) + "/events")
                            .header("Content-Type", "application/json")
                            .POST(HttpRequest.BodyPublishers.ofString("1"))))
                    .toList()
                    .forEach(answer -> assertEquals(201, answer.join().status()));
        }
    }
}
