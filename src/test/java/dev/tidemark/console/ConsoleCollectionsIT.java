package dev.tidemark.console;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.tidemark.client.TidemarkClient;
import dev.tidemark.support.RunningServer;
import dev.tidemark.support.Waiting;
import dev.tidemark.support.browser.BrowserPage;
import dev.tidemark.support.build.Nightly;
import dev.tidemark.support.client.Api;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

/** The pages of a collection, and of a stream that was finished before its page opened. */
@Timeout(Waiting.TEST_DEADLINE_S)
@Nightly
class ConsoleCollectionsIT {
    private static final String ROWS = "document.querySelectorAll('.events [role=option]').length";

    @RegisterExtension
    static final RunningServer SERVER = new RunningServer(Map.of());

    private final Api api = SERVER.api();

    @Test
    void aCollectionIsFollowedSearchedAndLeadsToItsSources() throws Exception {
        assertEquals(201, api.append("orders/1", List.of("\"tea\"")).status());
        assertEquals(201, api.put("all", "{\"collect\":\"orders/\"}").status());
        try (BrowserPage page = new BrowserPage("")) {
            page.open(SERVER.url() + "/");
            page.awaitText("collects orders/");
            page.open(SERVER.url() + "/#stream=all&columns=off");
            page.awaitText("backfill done");
            page.awaitText("tea");
            assertEquals(false, page.value("document.querySelector('.head').innerText.includes('Append')"));
            assertEquals(201, api.append("orders/2", List.of("\"coffee\"")).status());
            page.awaitText("coffee");
            assertEquals(204, api.delete("orders/1").status());
            page.awaitText("\"deleted\":true");
            page.value("document.querySelector('.events').lastChild.firstChild.click()");
            page.awaitText("About orders/1");

            page.open(SERVER.url() + "/#stream=all&search=coffee");
            page.awaitText(": 1 match.");
            page.awaits(ROWS + " === 1");
            page.value("document.querySelector('.events time').click()");
            page.awaitText("Copied from orders/2");
            page.click(".source a");
            page.awaits(
                    "document.title.startsWith('orders/2') && document.querySelector('.event pre')?.innerText === '\"coffee\"'");

            page.open(SERVER.url() + "/#stream=all&panel=settings");
            page.awaits("document.querySelector('[name=collect]:disabled')?.value === 'orders/'");
            assertEquals(List.of(), page.troubles);
        }
    }

    @Test
    void aFinishedStreamIsReadWholeAndItsSuccessorIsFollowed() throws Exception {
        assertEquals(201, api.append("job", List.of("\"one\"", "\"two\"")).status());
        TidemarkClient.at(SERVER.url()).producer("job").finish("done");
        try (BrowserPage page = new BrowserPage("")) {
            page.open(SERVER.url() + "/#stream=job");
            page.awaitText("The stream is finished.");
            page.awaits(ROWS + " === 3");
            page.awaitText("All is well");
            assertEquals(false, page.value("document.querySelector('.head').innerText.includes('Append')"));
            page.click(".hold");
            page.awaitText("Held.");
            page.click(".hold");
            page.awaitText("The stream is finished.");
            assertEquals(3, page.value(ROWS));

            page.open(SERVER.url() + "/#stream=job&search=two");
            page.awaitText("1 match. The last row is the stream’s finish.");
            page.awaitText("The stream is finished.");

            assertEquals(204, api.delete("job").status());
            assertEquals(201, api.append("job", List.of("\"two again\"")).status());
            page.awaitText("two again");
            page.awaitText("Live.");
            assertEquals(1, page.value(ROWS));
            assertEquals(false, page.value("/finish/i.test(document.body.innerText)"));
            assertEquals(List.of(), page.troubles);
        }
    }
}
