package dev.tidemark.console;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.tidemark.client.NewEvent;
import dev.tidemark.client.Producer;
import dev.tidemark.client.TidemarkClient;
import dev.tidemark.support.RunningServer;
import dev.tidemark.support.Waiting;
import dev.tidemark.support.browser.BrowserPage;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Streams that end, in the console and on the example page, in a real browser. */
@Timeout(Waiting.TEST_DEADLINE_S)
class FinishPagesIT {
    private static final String ANSWER = "document.querySelector('#answer').textContent";

    @RegisterExtension
    static final RunningServer SERVER = new RunningServer(Map.of());

    private static BrowserPage page;

    @BeforeAll
    static void openBrowser() throws Exception {
        page = new BrowserPage("");
    }

    @AfterAll
    static void closeBrowser() throws IOException {
        if (page != null) {
            page.close();
        }
    }

    @AfterEach
    void noScriptHasFailed() {
        assertEquals(List.of(), page.troubles);
    }

    private static long requests(String part) {
        return page.requests.stream().filter(url -> url.contains(part)).count();
    }

    @Test
    void theConsoleShowsLifetimesAndTheFinishAndStopsFollowing() {
        Producer producer = TidemarkClient.at(SERVER.url()).producer("job").finishAfterIdle(Duration.ofHours(1));
        producer.append(NewEvent.json("1"));
        page.open(SERVER.url() + "/#stream=job&panel=settings");
        page.awaitText("Finishes after 1h without an append");
        page.awaitText("Live.");
        page.value("document.querySelector('[name=expire_after]').value = '150m'");
        page.click(".settings .main");
        page.awaitText("Expires in 2 h, at ");

        producer.finish("<b>failed");
        page.awaitText("The stream is finished.");
        page.awaits("/Finished at .*: <b>failed/.test(document.querySelector('.life').innerText)");
        assertEquals(false, page.value("document.querySelector('.head').innerText.includes('Append')"));
        // Two more looks at the stream take longer than the first pause before a new connection.
        long looks = requests("/job/record");
        Waiting.await().until(() -> requests("/job/record") >= looks + 2);
        assertEquals(1, requests("/job/subscribe"), page.requests::toString);

        page.open(SERVER.url() + "/#");
        page.awaits(
                "[...document.querySelectorAll('.streams th')].some(name => /job\\s*finished/.test(name.innerText))");
    }

    @Test
    void theAnswerSurvivesAReloadAndEnds() {
        page.open(SERVER.url() + "/examples/answer");
        page.awaits("document.querySelector('#ask').onclick");
        page.click("#ask");
        page.awaits(ANSWER + ".includes('Moon')");
        assertEquals(false, page.value("window.old = true; location.reload(); " + ANSWER + ".endsWith('day.')"));
        page.awaits("!window.old && document.querySelector('#state').textContent === 'finished: done'");
        String answer = (String) page.value(ANSWER);
        assertEquals(
                page.value("document.querySelector('#source').textContent.split('`')[1].replace('\\\\\\n', '')"),
                answer);
        String stream = (String) page.value("new URLSearchParams(location.search).get('stream')");
        assertEquals(answer.split(" ", -1).length + 1, SERVER.api().seam(stream).getInteger("appended"));
    }

    @Test
    void theAnswerOfAWriterThatIsGoneEndsToo() {
        page.open(SERVER.url() + "/examples/answer?stream=left");
        page.awaits("document.querySelector('#state').textContent === 'waiting for the first word'");
        TidemarkClient.at(SERVER.url())
                .producer("left")
                .finishAfterIdle(Duration.ofSeconds(1))
                .append(NewEvent.json("\"Well, \""));
        page.awaits("document.querySelector('#state').textContent === 'the writer is gone'");
        assertEquals("Well, ", page.value(ANSWER));
    }
}
