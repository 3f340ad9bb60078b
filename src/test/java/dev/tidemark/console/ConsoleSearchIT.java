package dev.tidemark.console;

import static dev.tidemark.support.Waiting.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.access.Rights;
import dev.tidemark.access.TokensFile;
import dev.tidemark.client.TidemarkClient;
import dev.tidemark.support.RunningServer;
import dev.tidemark.support.ServerProcess;
import dev.tidemark.support.Waiting;
import dev.tidemark.support.browser.BrowserPage;
import dev.tidemark.support.build.Nightly;
import dev.tidemark.support.client.Api;
import io.vertx.core.json.Json;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.io.InputStream;
import java.net.URLEncoder;
import java.net.http.HttpRequest;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** The console's search, columns and download in a real browser. A longer log: {@code -Dtidemark.events=1000000}. */
@Timeout(Waiting.TEST_DEADLINE_S)
@Nightly
class ConsoleSearchIT {
    private static final int EVENTS = Integer.getInteger("tidemark.events", 10_000);
    private static final int BATCH = 2_000;
    private static final int NEEDLE = 77;
    private static final int DOWNLOAD_MAX = 100_000;
    /** Greater than a number of JavaScript can be without being rounded. */
    private static final String BIG = "9007199254740993123";

    private static final String ROW = ".events [role=option]";

    /** Lets a test stand between the page and the server: {@code meddle} gets the address of each read, and a function that sends it. */
    private static final String MEDDLER = """
            const real = fetch;
            window.fetch = async (to, how) =>
              window.meddle && /\\/(events|tail)\\?/.test(to) ? meddle(to, () => real(to, how), how.signal) : real(to, how);
            window.never = signal => new Promise((resolve, reject) => signal.addEventListener('abort', reject));
            window.rows = () => [...document.querySelectorAll('.events [role=option]')];
            window.numbers = () => rows().map(row => row.className === 'gap' ? 'gap' : row.children[1].textContent).join();
            """;

    @RegisterExtension
    static final RunningServer SERVER = new RunningServer(
            EVENTS > DOWNLOAD_MAX
                    ? Map.of()
                    : Map.of("TIDEMARK_PAGE_MAX_BYTES", "256KiB", "TIDEMARK_LIMITS_EVENT_BYTES", "64KiB"));

    @TempDir
    static Path downloads;

    private static BrowserPage page;

    @BeforeAll
    static void aLogWithOneNeedle() throws Exception {
        for (int from = 0; from < EVENTS; from += BATCH) {
            append(
                    "log",
                    IntStream.range(from, from + BATCH)
                            .mapToObj(ConsoleSearchIT::line)
                            .toArray(String[]::new));
        }
        assertEquals(200, SERVER.api().fold("log").status());
        page = new BrowserPage(MEDDLER);
        page.downloadTo(downloads);
    }

    private static String line(int n) {
        return n == NEEDLE
                ? "{\"n\":77,\"level\":\"error\",\"message\":\"=disk is <b>full</b>\",\"user's id\":" + BIG
                        + ",\"by\":-5}"
                : "{\"n\":" + n + ",\"level\":\"info\",\"message\":\"the disk is fine\"}";
    }

    private static void append(String stream, String... lines) {
        assertEquals(201, SERVER.sharedApi().append(stream, List.of(lines)).status());
    }

    @AfterAll
    static void closeBrowser() throws IOException {
        if (page != null) {
            page.close();
        }
    }

    @AfterEach
    void nothingWasViolated() {
        assertEquals(List.of(), page.troubles);
    }

    /** Loads the console anew, as somebody does who got a link. */
    private static void load(String address) {
        page.open("about:blank");
        page.awaits("!document.querySelector('.search')");
        page.open(address);
        page.awaits("document.querySelector('.search')");
    }

    private static void open(String stream, String search) {
        load(SERVER.url() + "/#stream=" + stream + "&search=" + URLEncoder.encode(search, StandardCharsets.UTF_8));
    }

    private static void search(String text) {
        // The field moves while the page loads, so a click might miss it.
        page.value("document.querySelector('.search input').focus()");
        page.value("document.activeElement.select()");
        page.type(text);
        page.press("Enter");
    }

    private static void awaitSearch(String text) {
        page.awaits("document.querySelector('.search input').value === " + Json.encode(text));
    }

    private static void awaitNumbers(String numbers) {
        page.awaits("numbers() === '" + numbers + "'");
    }

    private static List<String> downloaded(String name) throws IOException {
        Path file = downloads.resolve(name);
        page.awaitText(name + " has");
        await().until(() -> Files.exists(file) && Files.size(file) > 0);
        String text = Files.readString(file);
        Files.delete(file);
        assertEquals(name.endsWith(".csv"), text.startsWith("\uFEFF"), "only CSV has a byte order mark");
        return text.replaceFirst("^\uFEFF", "").lines().toList();
    }

    private void assertUsableByAll() throws IOException {
        try (InputStream axe =
                getClass().getResourceAsStream("/META-INF/resources/webjars/axe-core/4.6.3/axe.min.js")) {
            page.value(new String(axe.readAllBytes(), StandardCharsets.UTF_8) + "; 1");
        }
        for (boolean dark : List.of(true, false)) {
            page.dark(dark);
            assertEquals("", page.value("""
                    axe.run().then(found => found.violations
                      .map(rule => rule.id + ': ' + rule.nodes.map(node => node.html + ' ' + node.failureSummary).join()).join())"""));
        }
    }

    @Test
    void theMouseFindsOneEventSharesItAndDownloadsIt() throws IOException {
        open("log", "");
        search("disk \"is <b>\"");
        page.awaitText("Looked at %,d events, back to the stream’s beginning: 1 match.".formatted(EVENTS));
        awaitNumbers("77");
        assertEquals("Time,n,level,message,user's id,by", page.value("""
                [...document.querySelector('.names').children].map(name => name.textContent).join()"""));
        page.click(ROW + " time");
        page.awaitText("Copy as curl");

        load((String) page.value("location.href"));
        awaitSearch("disk \"is <b>\"");
        page.awaitText("\"message\": \"=disk is <b>full</b>\"");
        page.awaitText("up to the stream’s end: 1 match.");
        assertEquals("77", page.value("document.querySelector('#chosen').children[1].textContent"));
        assertEquals(0, page.value("document.querySelectorAll('.events b, .event pre b').length"));
        page.click(".save");
        page.click("[value=csv]");
        List<String> csv = downloaded("log.csv");
        assertEquals(
                List.of(
                        "\"event_id\",\"event_time\",\"n\",\"level\",\"message\",\"user's id\",\"by\"",
                        "77,\"error\",\"'=disk is <b>full</b>\"," + BIG + ",-5"),
                csv.stream()
                        .map(row -> row.replaceFirst("^EVT\\w+,[-0-9T:.]+Z,", ""))
                        .toList());
        assertUsableByAll();

        page.click(".event .value:nth-of-type(8)");
        awaitSearch("has_text(@, \"disk\") && has_text(@, \"is <b>\") && @['user\\'s id'] == " + BIG);
        page.awaitText("back to the stream’s beginning: 1 match.");
    }

    @Test
    void theKeyboardDoesTheSame() throws IOException {
        open("log", "");
        page.tabTo(".search input");
        page.type("@.by < 0 || @.other");
        page.press("Enter");
        awaitNumbers("77");
        page.tabTo(".events");
        page.press("ArrowUp");
        page.awaitText("Copy as curl");
        page.press("ArrowRight");
        page.press("Enter");
        awaitSearch("(@.by < 0 || @.other) && @.n == 77");
        page.awaitText("beginning: 1 match.");
        page.press("ArrowUp");
        page.awaitText("Copy as curl");
        page.tabTo(".event .value");
        page.press("ArrowRight");
        page.press("Enter");
        awaitSearch("((@.by < 0 || @.other) && @.n == 77) && @.level == \"error\"");
        page.tabTo(".save");
        page.press("Enter");
        page.awaitText("The matches of the whole stream.");
        page.tabTo("[value=ndjson]");
        page.press("Enter");
        List<String> lines = downloaded("log.ndjson");
        assertEquals(line(NEEDLE), Api.payload(lines.get(0)));
        assertEquals(List.of("{\"type\":\"end\",\"complete\":true}"), lines.subList(1, lines.size()));
    }

    @Test
    void aSearchIsStoppedAndContinuedAndOutlastsRefusals() {
        open("log", "");
        page.value("window.meddle = (to, send, signal) => to.includes('/tail') ? send() : never(signal)");
        search("full");
        page.awaitText("Searching. Looked at");
        page.click(".progress button");
        page.awaits("/Stopped. Looked at [\\d,]+ events, back to 20.*: no match so far/.test(document.body.innerText)");
        page.value("window.meddle = () => Response.json({ detail: 'not now', retryable: false }, { status: 503 })");
        page.click(".progress button");
        page.awaitText("not now");
        assertFalse(page.value("document.body.innerText").toString().contains("beginning"));
        page.value("""
                let tries = 0;
                window.meddle = (to, send) => tries++ === 1 ? Response.json({ retryable: true }, { status: 503 }) : send()""");
        page.click(".progress button");
        page.awaitText("Looked at %,d events, back to the stream’s beginning: 1 match.".formatted(EVENTS));
        awaitNumbers("77");
    }

    @Test
    void matchesAreTurnedPageByPage() {
        open("log", "@.n < 500");
        page.awaitText("400 matches. Press Older");
        awaitNumbers(numbers(100, 500));
        page.click(".older");
        awaitNumbers(numbers(0, 100));
        page.awaitText("beginning: 100 matches.");
        page.click(".older");
        page.awaitText("These are the oldest matches.");
        page.click(".newer");
        awaitNumbers(numbers(100, 500));
        load(SERVER.url() + "/#stream=log&last=6000");
        awaitNumbers(numbers(EVENTS - 6_000, EVENTS - 5_600));
    }

    private static String numbers(int from, int to) {
        return String.join(
                ",", IntStream.range(from, to).mapToObj(Integer::toString).toList());
    }

    @Test
    void aFilterIsFollowedAndHeld() {
        append("few", "{\"a\":1.50}", "{\"a\":2}");
        open("few", "");
        page.awaitText("{\"a\":2}");
        page.pointAt(ROW + " span");
        page.click(ROW + " .value");
        awaitSearch("@.a == 1.50");
        page.awaitText("Live.");
        append("few", "{\"a\":3}", "{\"a\":1.5}");
        awaitNumbers("{\"a\":1.50},{\"a\":1.5}");
        page.click(".hold");
        page.awaitText("Held.");
        append("few", "{\"a\":15e-1}", "{\"a\":4}");
        page.click(".hold");
        awaitNumbers("{\"a\":1.50},{\"a\":1.5},{\"a\":15e-1}");
        page.click(".arrange");
        awaitNumbers("1.50,1.5,15e-1");
        assertTrue(page.value("location.hash").toString().contains("columns=on"));
    }

    @Test
    void aWrongFilterIsMarkedAndAFruitlessSearchNamesCase() throws IOException {
        open("log", "@['😀'] = 1");
        page.awaitText("equality is '=='");
        assertEquals("=", page.value("document.querySelector('.mistake mark').textContent"));
        assertEquals("true", page.value("document.querySelector('.search input').ariaInvalid"));
        assertUsableByAll();
        search("FULL");
        page.awaitText("beginning: no match. Upper and lower case differ.");
        page.click(".case");
        awaitNumbers("77");
        load(page.value("location.href").toString());
        awaitNumbers("77");
    }

    @Test
    void noFieldTakesTheColumnOfHeaders() throws IOException {
        append("posing", "{\"event_headers\":\"mine\",\"b\":1}");
        open("posing", "@.b == 1");
        page.awaitText(": 1 match.");
        page.click(".save");
        page.click("[value=csv]");
        assertEquals(
                List.of("\"event_headers_2\",\"b\"", "\"mine\",1"),
                downloaded("posing.csv").stream()
                        .map(line -> line.split(",", 3)[2])
                        .toList());
    }

    @Test
    void escapedTextIsFoundAndTheFinishIsNoMatch() throws IOException {
        append("ended", "{\"n\":1,\"path\":\"\\/api\\u0026K\\u00F6ln\"}");
        TidemarkClient.at(SERVER.url()).producer("ended").finish("done");
        open("ended", "@.path < 0");
        page.awaitText(
                "no match. The filter skipped 1 event with a value of another type. The last row is the stream’s finish.");
        search("/api&Köln");
        page.awaitText(": 1 match.");
        page.click(".save");
        page.click("[value=csv]");
        assertEquals(
                List.of("\"n\",\"path\",\"stream_finished\"", "1,\"/api&Köln\",", ",,\"done\""),
                downloaded("ended.csv").stream()
                        .map(line -> line.split(",", 3)[2])
                        .toList());
    }

    @Test
    void gapsStandInTheListAndInTheFiles() throws IOException {
        append("holed", line(1), line(2), line(3));
        String second = Api.ids(SERVER.api().events("/v1/streams/holed/events")).get(1);
        open("holed", "");
        page.value("""
                window.meddle = async (to, send) => {
                  const gaps = JSON.stringify([{ from: '%s', to: null, reason: 'lost', events: 5 }]);
                  return new Response((await (await send()).text()).replace('"gaps":[]', `"gaps":${gaps}`));
                }""".formatted(second));
        search("@.n != 2");
        awaitNumbers("1,gap,3");
        page.awaitText("2 matches. A gap couldn’t be searched.");
        page.click(".save");
        page.click("[value=csv]");
        assertEquals(
                ",,,,,\"5 events here are lost\"",
                downloaded("holed-incomplete.csv").get(2));
        page.click("[value=ndjson]");
        List<String> lines = downloaded("holed-incomplete.ndjson");
        assertEquals("gap", new JsonObject(lines.get(1)).getString("type"));
        assertEquals("{\"type\":\"end\",\"complete\":false,\"detail\":\"The range has a gap.\"}", lines.get(3));
    }

    @Test
    void aDownloadHasTheNewestEventsOrSaysThatItWasCut() throws IOException {
        open("log", "");
        page.click(".save");
        page.click("[value=ndjson]");
        boolean fits = EVENTS < DOWNLOAD_MAX;
        List<String> lines = downloaded(fits ? "log.ndjson" : "log-incomplete.ndjson");
        assertEquals(
                IntStream.range(fits ? 0 : EVENTS - DOWNLOAD_MAX, EVENTS)
                        .mapToObj(ConsoleSearchIT::line)
                        .toList(),
                lines.subList(0, lines.size() - 1).stream().map(Api::payload).toList());
        assertEquals(fits, new JsonObject(lines.get(lines.size() - 1)).getBoolean("complete"));

        page.value("window.meddle = (to, send, signal) => to.includes('/tail') ? send() : never(signal)");
        page.click("[value=csv]");
        page.awaitText("Reading: 1 event so far");
        page.click("[value=stop]");
        assertEquals(
                ",,,,,\"The download was stopped after 1 event, so older ones may be missing.\"",
                downloaded("log-incomplete.csv").get(2));
    }

    @Test
    void aTokenSearchesAndDownloads(@TempDir Path dir) throws Exception {
        Path file = dir.resolve("tokens.yaml");
        String token = new TokensFile(file)
                .create("user", new Rights(List.of("a/"), List.of("a/"), false, false), Long.MAX_VALUE);
        try (ServerProcess server =
                ServerProcess.start(dir.resolve("data"), Map.of("TIDEMARK_AUTH_TOKENS_FILE", file.toString()))) {
            Api api = server.api();
            HttpRequest.Builder events = api.request(Api.stream("a/b") + "/events")
                    .header("Authorization", "Bearer " + token)
                    .header("Content-Type", "application/x-ndjson")
                    .POST(HttpRequest.BodyPublishers.ofString(line(1) + "\n" + line(NEEDLE)));
            assertEquals(201, api.send(events).status());
            page.open(server.url() + "/#stream=a/b&search=full");
            page.awaits("document.activeElement.name === 'token'");
            page.type(token);
            page.press("Enter");
            awaitNumbers("77");
            page.awaitText("Live.");
            page.click(".save");
            page.click("[value=ndjson]");
            assertEquals(line(NEEDLE), Api.payload(downloaded("a_b.ndjson").get(0)));
            page.open("about:blank");
        }
    }

    @Test
    void aChosenValueOffersTheNewestOfEachAndItsCounts() {
        append(
                "state",
                IntStream.range(0, 1_000)
                        .mapToObj(n -> "{\"id\":" + n % 450 + ",\"n\":" + n + ",\"kind\":\"<b>" + n % 3 + "\"}")
                        .toArray(String[]::new));
        open("state", "@.id == 7");
        page.awaitText("Matches per");
        page.awaits("rows().length === 3");
        page.click(".newest-by");
        page.awaits(
                "location.hash.includes('newest=%40.id') && !location.hash.includes('search') && rows().length === 400");
        page.click(".older");
        page.awaits("rows().length === 50");

        load(SERVER.url() + "/#stream=state&newest=%40.id&search="
                + URLEncoder.encode("@.n < 600 && @.kind == \"<b>1\"", StandardCharsets.UTF_8));
        page.awaits("rows().length === 17");
        page.awaitText("Looked at the keys, back to the stream’s beginning: 17 matches.");
        page.click(".count-by");
        page.awaits(
                "document.querySelector('.keys')?.innerText.replace(/\\s+/g, ' ') === '<b>0 200 <b>1 200 <b>2 200'");
        page.awaits("rows().length === 50");
    }
}
