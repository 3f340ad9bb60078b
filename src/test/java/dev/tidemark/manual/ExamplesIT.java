package dev.tidemark.manual;

import static dev.tidemark.support.build.Program.CHROMIUM;
import static dev.tidemark.support.build.Program.CURL;
import static dev.tidemark.support.build.Program.NODE;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.support.Waiting;
import dev.tidemark.support.browser.BrowserPage;
import dev.tidemark.support.build.Nightly;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Each example starts with the README's one command, shows its result, and outlives its server. {@link ChatIT} has the chat. */
@Timeout(Waiting.TEST_DEADLINE_S)
class ExamplesIT {
    private static final String LINE = "document.querySelector('#chart path')?.getAttribute('d')";
    private static final String STATE = "document.querySelector('#state').textContent";

    @TempDir
    Path folder;

    private RunningExample example;

    @BeforeEach
    void copyExamples() throws IOException {
        example = new RunningExample(folder);
    }

    @AfterEach
    void endTheExample() throws IOException {
        example.close();
    }

    @Test
    @Nightly
    void theShop() throws IOException {
        example.shell.installPython();

        String printed = example.shell.run(RunningExample.command("shop"));

        assertTrue(printed.contains("999\nsomebody else was first\n"), printed);
        assertTrue(printed.contains("cancelled\norders/1 is already paid\n"), printed);
        assertTrue(
                printed.endsWith("report\n" + Page.of("docs/shop.md").blocks("").get(0)), printed);
    }

    @Test
    void anUnknownExampleIsRefused() throws IOException {
        String printed = example.shell.run("docs/examples/run restart");

        assertTrue(printed.contains("name one example: chart, dashboard, chat, shop or outbox\nexit code 2"), printed);
    }

    @Test
    @Nightly
    void theChartGrowsAlsoAfterAStopAKillAndAFreeze() throws Exception {
        String url = example.start("chart", CHROMIUM);
        try (BrowserPage page = new BrowserPage("")) {
            page.open(url);
            page.awaits(LINE + ".split('L').length > 3");

            outlivesItsServer(page, LINE);
        }
    }

    @Test
    @Nightly
    void theChartDrawsOnlyNumbersAndInTheOrderOfTheirTimes() throws Exception {
        String url = example.start("chart", CHROMIUM, CURL);
        String ticks = "[...document.querySelectorAll('#chart line + text')].map(tick => tick.textContent).join(' ')";
        try (BrowserPage page = new BrowserPage("")) {
            append("large", "{\"value\":50000000}");
            page.open(url + "?stream=large");
            page.awaits(ticks + " === '45,000,000 50,000,000 55,000,000'");
            assertEquals(true, page.value("document.querySelector('#chart line + text').getBBox().x >= 0"));

            append(
                    "odd",
                    "{\"value\":null} {\"value\":\"\"} {\"value\":[]} {\"value\":true} null {\"value\":1e999} {\"value\":\"21\"}");
            page.open(url + "?stream=odd");
            page.awaits(ticks + " === '20 22'");
            assertEquals(false, page.value(LINE + ".includes('L')"));

            page.open(url);
            page.awaitText("live");
            page.click("#feed");
            assertEquals("", example.shell.run("""
                    curl -o /dev/null $TIDEMARK_URL/v1/streams/demo/events -H 'Content-Type: application/vnd.tidemark.events+ndjson' \
                      -d '{"time":'$(($(date +%s) - 60))'000,"data":{"value":5000}}'
                    """));
            page.awaits(ticks + ".includes(',000') && " + LINE + ".split('L').length > 30");
            assertEquals(
                    true,
                    page.value(
                            LINE + ".slice(1).split('L').map(parseFloat).every((x, at, all) => !(x < all[at - 1]))"));
            assertEquals(List.of(), page.troubles);
        }
    }

    @Test
    @Nightly
    void theDashboardKeepsItsAlertsAndOutlivesItsServer() throws Exception {
        String url = example.start("dashboard", CHROMIUM, NODE, CURL);
        try (BrowserPage page = new BrowserPage("")) {
            page.open(url);
            page.awaits("document.querySelectorAll('#devices li').length === 1000");
            example.awaitPrinted("(devices/\\d+) is at 95\n", 1);
            page.awaits("document.querySelector('#alerts li')?.textContent.endsWith(' is at 95')");

            append("devices%2Fexact", "{\"celsius\":21.456789}");
            append("devices%2Ftext", "{\"celsius\":\"91\"}");
            example.awaitPrinted("(devices/text) is at 91\n", 1);
            page.awaits("document.querySelector('[data-name=text].hot')?.textContent === '91°'");
            page.awaits("document.querySelector('[data-name=exact]')?.textContent === '21°'");
            assertEquals(List.of(), page.troubles);

            // No reading arrives now, so all alerts after the reload are earlier ones.
            example.signal("STOP");
            page.value("window.opened = Date.now(); sessionStorage.opened = opened; location.reload()");
            page.awaits("!window.opened && " + STATE + " === 'connecting'");
            example.signal("KILL");
            page.awaits(STATE + " === 'live' && document.querySelectorAll('#devices li').length === 1002");
            page.awaits("document.querySelectorAll('#alerts li').length > 1");

            outlivesItsServer(page, "document.querySelector('#devices').textContent");
        }
    }

    /** @param shown an expression whose value changes with new events */
    private void outlivesItsServer(BrowserPage page, String shown) throws Exception {
        for (String signal : List.of("TERM", "KILL", "STOP")) {
            example.signal(signal);
            page.awaits(STATE + " !== 'live'");
            if (signal.equals("STOP")) {
                example.signal("CONT");
            }
            example.awaitServer();
            page.awaits(STATE + " === 'live'");
            // The first changes may be those of events that had waited.
            for (int change = 0; change < 3; change++) {
                page.value("window.before = " + shown);
                page.awaits(shown + " !== window.before");
            }
        }
    }

    /** @param values JSON values with spaces between them */
    private void append(String stream, String values) throws IOException {
        assertEquals("", example.shell.run("""
                echo '%s' | tr ' ' '\\n' | curl -f -o /dev/null $TIDEMARK_URL/v1/streams/%s/events -H 'Content-Type: application/x-ndjson' --data-binary @-
                """.formatted(values, stream)));
    }
}
