package dev.tidemark.console;

import static dev.tidemark.support.Waiting.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.event.id.EventId;
import dev.tidemark.event.id.Position;
import dev.tidemark.support.RunningServer;
import dev.tidemark.support.Waiting;
import dev.tidemark.support.browser.BrowserPage;
import dev.tidemark.support.build.Nightly;
import dev.tidemark.support.client.Api;
import dev.tidemark.support.client.GroupCaller;
import io.vertx.core.json.Json;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** A stream's screen says the truth while the stream, the search and the list change. */
@Timeout(Waiting.TEST_DEADLINE_S)
@Nightly
class ConsoleStreamIT {
    private static final String ROWS = "[...document.querySelectorAll('.events [role=option]')]";

    @RegisterExtension
    static final RunningServer SERVER = new RunningServer(Map.of());

    @TempDir
    static Path downloads;

    private static BrowserPage page;

    private final Api api = SERVER.sharedApi();

    @BeforeAll
    static void openBrowser() throws Exception {
        page = new BrowserPage("");
        page.downloadTo(downloads);
    }

    @AfterAll
    static void closeBrowser() throws IOException {
        if (page != null) {
            page.close();
        }
    }

    @AfterEach
    void noScriptHasFailed() {
        page.resize(1_280, 900);
        assertEquals(List.of(), page.troubles);
    }

    private static void open(String place) {
        page.open(SERVER.url() + "/" + place);
    }

    private void append(String stream, String... texts) {
        assertEquals(
                201,
                api.append(stream, Stream.of(texts).map(Json::encode).toList()).status());
    }

    private static String[] numbered(String word, int count) {
        return IntStream.range(0, count).mapToObj(n -> word + " " + n).toArray(String[]::new);
    }

    private static void enter(String field, String text) {
        page.value("document.querySelector('" + field + "').focus(), document.activeElement.select()");
        page.type(text);
        page.press("Enter");
    }

    private static void awaitRows(String texts) {
        page.awaits(ROWS + ".map(row => row.lastChild.textContent).join() === " + Json.encode(texts));
    }

    private static boolean shows(String text) {
        return page.value("document.body.innerText").toString().contains(text);
    }

    /** The number of events in the file. */
    private static int download(String stream) throws IOException {
        Path file = downloads.resolve(stream + ".ndjson");
        page.click("[value=ndjson]");
        await().until(() -> Files.exists(file) && Files.readString(file).endsWith("\"complete\":true}\n"));
        page.awaitText("Nothing is missing.");
        int events = Files.readAllLines(file).size() - 1;
        Files.delete(file);
        return events;
    }

    @Test
    void aDownloadHasAllMatchesUnlessARangeWasChosen() throws IOException {
        append("flights", numbered("SFO", 764));
        append("flights", "HNL");
        open("#stream=flights&search=SFO");
        page.awaitText("400 matches");
        page.awaitText("Live.");
        page.click(".save");
        page.awaitText("of the whole stream");
        page.wheel(".events", -200);
        page.awaitText("Held.");
        assertEquals(764, download("flights"));
        page.click(".older");
        page.awaitText("364 matches");
        assertEquals(764, download("flights"));
        page.click(".download [type=checkbox]");
        page.awaitText("The matches up to");
        assertEquals(364, download("flights"));

        enter(".goto", "last 10");
        page.awaitText("the last 10");
        assertEquals(10, download("flights"));
        enter(".goto", api.events(Api.stream("flights") + "/events").get(758).getString("cursor"));
        page.awaitText(": 5 matches");
        assertEquals(5, download("flights"));
    }

    @Test
    void aDownloadOfSeveralPagesFromATimeInTheBackfillOfACollectionIsIncomplete() {
        long dayAgoMs = System.currentTimeMillis() - 86_400_000;
        String old = IntStream.range(0, 5_100)
                .mapToObj(n -> "{\"id\":\"" + EventId.of(new Position(dayAgoMs + n, 0)) + "\",\"data\":1}\n")
                .collect(Collectors.joining());
        byte[] body = old.getBytes(StandardCharsets.UTF_8);
        assertEquals(
                201,
                api.append("old/a", "application/vnd.tidemark.events+ndjson", body)
                        .status());
        assertEquals(201, api.put("copies", "{\"collect\":\"old/\"}").status());
        open("#stream=copies");
        page.awaitText("backfill done");
        enter(".goto", "10h");
        page.awaitText("reaches into the collection's backfill");
        page.click(".save");
        page.click("[value=ndjson]");
        await().until(() -> Files.exists(downloads.resolve("copies-incomplete.ndjson")));
    }

    @Test
    void aNewSearchTakesTheResultOfTheLastDownloadAway() throws IOException {
        append("saved", "a", "b");
        open("#stream=saved&search=a");
        page.awaitText("1 match");
        page.click(".save");
        assertEquals(1, download("saved"));
        enter(".search input", "c");
        page.awaitText("no match");
        assertFalse(shows("saved.ndjson"));
    }

    @Test
    void theScreenShowsTheStreamThatHasTheNameNow() {
        open("#stream=reborn&panel=append");
        page.awaits("/there is no stream/i.test(document.body.innerText)");
        page.click("form .main");
        awaitRows("{\"hello\": \"tide\"}");
        page.awaitText("1 event stored");

        assertEquals(204, api.delete("reborn").status());
        page.awaits("/there is no stream/i.test(document.body.innerText)");
        assertEquals(0, page.value("document.querySelectorAll('.events [role=option], .facts, .chart').length"));
        append("reborn", "second");
        awaitRows("\"second\"");

        page.click(".events time");
        page.awaitText("Copy as curl");
        assertEquals(204, api.delete("reborn").status());
        append("reborn", "third", "fourth");
        awaitRows("\"third\",\"fourth\"");
        page.awaitText("2 events appended");
        page.awaitText("Live.");
        assertFalse(shows("second"));
    }

    @Test
    void aDoubleClickChangesOnce() {
        GroupCaller group = GroupCaller.filled(api, "clicked", 3, "");
        assertEquals(
                3, group.settle("reject", "w", group.take("w", 3, "10s"), "").getInteger("count"));
        open("#stream=clicked&panel=append");
        page.awaitText("3 events appended");
        page.awaits("document.querySelector('.bars') && document.querySelector('.audit')");
        page.doubleClick("form .main");
        page.awaitText("1 event stored");
        assertEquals(4, api.seam("clicked").getInteger("appended"));
        page.value("[1, 2].forEach(() => document.querySelector('form .main').click())");
        page.awaitText("5 events appended");

        open("#stream=clicked&group=" + group.name());
        page.awaits("document.querySelectorAll('.letters .payload')[2]?.innerText === '2'");
        page.doubleClick(".letters button");
        page.awaitText("Retried 1 dead letter.");
        assertEquals(2, group.counts().get(2));
        assertEquals(5, api.seam("clicked").getInteger("appended"));
    }

    @Test
    void olderFindsNoFurtherMatch() {
        append("route", "LAX");
        append("route", numbered("HNL SFO", 22));
        open("#stream=route&search=HNL+SFO");
        page.awaitText("22 matches");
        page.click(".older");
        page.awaitText("These are the oldest matches.");
        page.awaits("document.querySelector('.progress p').innerText.trim().endsWith(': no further match.')");
        assertEquals(22, page.value(ROWS + ".length"));
    }

    @Test
    void aLiveSearchCountsWhatArrives() {
        append("alarms", "calm");
        open("#stream=alarms&search=fire");
        page.awaitText("no match");
        page.awaitText("Live.");
        append("alarms", "fire 1", "calm", "fire 2");
        page.awaitText(": 2 matches (2 new).");
        assertFalse(shows("case differ"));
    }

    @Test
    void goToTakesAShortHourAndRefusesADayThatIsNone() {
        append("dated", "a");
        open("#stream=dated");
        page.awaitText("Live.");
        enter(".goto", "2027-02-31");
        page.awaitText("There is no “2027-02-31”.");
        enter(".goto", "2025-01-08 8:48");
        page.awaits("location.hash.endsWith('from=' + new Date(2025, 0, 8, 8, 48).getTime())");
    }

    @Test
    void erasedEventsAreCalledErased() {
        append("purged", "a", "b", "c", "d");
        List<JsonObject> events = api.events(Api.stream("purged") + "/events");
        open("#stream=purged&after=" + events.get(0).getString("cursor") + "&event="
                + events.get(3).getString("id"));
        awaitRows("\"b\",\"c\",\"d\"");
        page.awaits("document.querySelector('.bars') && document.querySelector('.audit')");
        page.click(".erase-older");
        page.awaitText("Erase 3 events?");
        page.press("Escape");
        page.awaits("!document.querySelector('.veil')");
        page.click(".erase-older");
        page.click(".veil .danger");
        page.click(".erased + button");
        page.awaits("/here are erased$/.test(document.querySelector('.events .gap')?.textContent)");
        open("#stream=purged&event=" + events.get(1).getString("id"));
        page.awaits("document.querySelector('.event .trouble')?.innerText.includes('erased')");
    }

    @Test
    void aBlankNameIsVisibleAndDotsAreRefused() {
        append("blank/ ", "inside");
        append(" ", "alone");
        open("#prefix=blank/");
        page.awaits("document.querySelector('.streams tbody a')?.innerText === '\\\\u0020'");
        open("#");
        page.awaits("document.querySelector('.streams [title=\" \"]')?.innerText === '\\\\u0020'");
        page.value("document.querySelector('.streams [title=\" \"]').click()");
        awaitRows("\"alone\"");
        assertTrue(
                page.value("document.querySelector('h1').innerText").toString().endsWith("\\u0020"));
        for (String dots : List.of("..", ".")) {
            open("#create=stream");
            page.awaits("document.activeElement.name === 'name'");
            enter("[name=name]", dots);
            page.awaitText("A name can’t be “.” or “..”.");
            open("#stream=" + dots);
            page.awaits("!document.querySelector('.create')");
            page.awaitText("A name can’t be “.” or “..”.");
        }
    }

    @Test
    void theNextPageBeginsAtTheTop() {
        for (int from = 0; from < 200; from += 100) {
            List<String> envelopes = IntStream.range(from, from + 100)
                    .mapToObj(n -> Api.envelope("paged/%03d".formatted(n), n))
                    .toList();
            assertEquals(201, api.send(api.many("", envelopes)).status());
        }
        open("#prefix=paged/");
        page.awaitText("Next 100");
        page.value("scrollTo(0, 1e6), document.querySelector('.pages a:last-child').click()");
        page.awaits("document.querySelector('.streams tbody a')?.innerText === '100'");
        assertEquals(0, page.value("scrollY"));
    }

    @Test
    void onAPhoneTheFilterIsWideAndNoSizeStandsBelowTheRates() {
        append("phone/folder/a", "a");
        append("phone/b", "b");
        page.resize(360, 800);
        open("#prefix=phone/");
        page.awaits(
                "document.querySelector('.folder .bytes')?.innerText.endsWith('B') && document.querySelector('[title=\"phone/b\"]')");
        assertEquals(true, page.value("document.querySelector('.filter').offsetWidth > 300"));
        assertEquals(true, page.value("""
                (() => {
                  const size = document.createRange();
                  size.selectNodeContents(document.querySelector('.folder .bytes'));
                  return size.getBoundingClientRect().right < document.querySelector('thead .number').getBoundingClientRect().left;
                })()"""));
        open("#stream=phone/b&panel=append");
        page.awaitText("--data-binary");
        assertEquals(0, page.value("document.documentElement.scrollWidth - document.documentElement.clientWidth"));
    }
}
