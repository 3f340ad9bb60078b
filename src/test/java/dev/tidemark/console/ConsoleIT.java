package dev.tidemark.console;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.access.Rights;
import dev.tidemark.access.TokensFile;
import dev.tidemark.event.id.EventId;
import dev.tidemark.event.id.Position;
import dev.tidemark.livelog.RedisProcess;
import dev.tidemark.support.InstalledRedis;
import dev.tidemark.support.RunningServer;
import dev.tidemark.support.ServerProcess;
import dev.tidemark.support.Waiting;
import dev.tidemark.support.browser.BrowserPage;
import dev.tidemark.support.build.Nightly;
import dev.tidemark.support.client.Api;
import dev.tidemark.support.client.GroupCaller;
import dev.tidemark.support.client.PlainRedis;
import dev.tidemark.support.proxy.FrontProxy;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.io.InputStream;
import java.net.http.HttpRequest;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** The console in a real browser. */
@Timeout(Waiting.TEST_DEADLINE_S)
@Nightly
class ConsoleIT {
    /** More of them: {@code -Dtidemark.streams=10000}. */
    private static final int STREAMS = Integer.getInteger("tidemark.streams", 300);

    private static final int BATCH = 50;
    /** Greater than a number of JavaScript can be without being rounded. */
    private static final String BIG = "9007199254740993123";

    /** Notes the number of each event that passes through the list. */
    private static final String OBSERVER = """
            window.seen = [];
            new MutationObserver(changes => {
              for (const node of changes.flatMap(change => [...change.addedNodes])) {
                const number = node.role === 'option' && /"n":(\\d+)/.exec(node.textContent);
                if (number) seen.push(Number(number[1]));
              }
            }).observe(document, { subtree: true, childList: true });
            """;

    @RegisterExtension
    static final RunningServer SERVER = new RunningServer(Map.of());

    private static BrowserPage page;

    @BeforeAll
    static void openBrowser() throws Exception {
        page = new BrowserPage(OBSERVER);
    }

    @AfterAll
    static void closeBrowser() throws IOException {
        if (page != null) {
            page.close();
        }
    }

    @AfterEach
    void nothingWasViolatedAndNobodyElseAsked() {
        page.resize(1_280, 900);
        assertEquals(List.of(), page.troubles);
        List<String> foreign = page.requests.stream()
                .filter(url -> !url.matches("(http|ws)://127\\.0\\.0\\.1:.*|about:blank"))
                .toList();
        assertEquals(List.of(), foreign);
    }

    private static void open(String place) {
        page.open(SERVER.url() + "/" + place);
    }

    /** Appends events with the numbers from one up to below another, 500 a second. */
    private static void append(String stream, int from, int to) throws InterruptedException {
        for (int i = from; i < to; i += BATCH) {
            List<String> lines = IntStream.range(i, Math.min(i + BATCH, to))
                    .mapToObj(n -> "{\"n\":" + n + ",\"big\":" + BIG + "}")
                    .toList();
            assertEquals(201, SERVER.api().append(stream, lines).status());
            Waiting.interruptibly(100);
        }
    }

    private static CompletableFuture<Void> appendMeanwhile(String stream, int from, int to) {
        return CompletableFuture.runAsync(() -> {
            try {
                append(stream, from, to);
            } catch (InterruptedException e) {
                throw new IllegalStateException(e);
            }
        });
    }

    @Test
    void theQuietestStreamComesFirstAndItsGroupShowsDelays() throws Exception {
        append("sensors/z", 0, 2);
        append("sensors/a", 0, 1);
        GroupCaller group = new GroupCaller(SERVER.api(), "sensors/z", "later");
        assertEquals(201, group.put("").status());
        group.settle("release", "w", group.take("w", 1, "10s"), ",'delay':'5h'");
        open("#prefix=sensors/");
        page.awaits("document.querySelector('.streams tbody a')?.title === 'sensors/a'");
        page.click(".order");
        page.awaits("document.querySelector('.streams tbody a')?.title === 'sensors/z'");
        open("#stream=sensors/z&group=later");
        page.awaitText("Delayed: 1 of 1 pending. The next of these is due in ");
        GroupCaller mistyped = new GroupCaller(SERVER.api(), "sensors/z", "mistyped");
        assertEquals(201, mistyped.put("{'due_at':'@.typo'}").status());
        mistyped.settle("postpone", "w", mistyped.take("w", 1, "10s"), ",'delay':'5h'");
        page.awaitText("1 scheduled, next in ");
        page.awaitText("no time at the path of due_at, @.typo");
    }

    @Test
    void aRowOfBytesShowsTheirType() throws Exception {
        String type = "application/x-protobuf; messageType=shop.Paid";
        assertEquals(201, SERVER.api().append("bytes", type, new byte[] {8, 1}).status());
        open("#stream=bytes");
        page.awaitText("shop.Paid CAE=");
    }

    @Test
    void aFolderShowsItsFleetAndACopyItsSource() throws Exception {
        append("fleet/a", 0, BATCH);
        append("fleet/b", 0, 1);
        page.resize(1_366, 768);
        open("#prefix=fleet");
        page.awaits("document.querySelector('.folder .size')?.innerText === '2 streams'");
        page.click(".folder a");
        page.awaitText("{\"n\":49,\"big\":" + BIG + "}");
        page.awaitText(" ago");
        page.click("[title='fleet/a']");
        page.awaits("document.querySelector('.overview .tide') && seen.at(-1) === 49");
        page.awaits("document.querySelector('.events').lastElementChild.getBoundingClientRect().bottom <= innerHeight");
        page.resize(1_366, 400);
        page.awaits("document.querySelector('.latest')?.innerText.includes('\"n\":49')");
        page.resize(1_366, 768);

        assertEquals(
                201, SERVER.api().put("all of b", "{\"collect\":\"fleet/b\"}").status());
        open("#stream=all+of+b");
        page.awaitText("Collects fleet/b");
        page.awaits("document.querySelector('.events time')");
        page.value("document.querySelector('.events time').click()");
        page.awaits("document.querySelector('.source a')?.hash.startsWith('#stream=fleet%2Fb&event=EVT')");
    }

    @Test
    void theFiguresOfShardsAreAddedUpAndMissingShardsAreTold() {
        open("");
        page.awaitText("Streams");
        Object unused = page.value("""
                const real = fetch;
                const figures = [0, 1].map(n => `tidemark_audit_mismatches{shard="${n}"} 21`).join('\\n');
                window.fetch = async (to, how) =>
                  String(to).endsWith('metrics') ? new Response(figures)
                  : String(to).includes('v1/streams?') ? Response.json({ streams: [], complete: false, missing_shards: [3] })
                  : real(to, how);
                true""");
        page.awaitText("Streams may be missing here");
        unused = page.value("location.hash = 'screen=server'");
        page.awaits("document.querySelector('.figures div:last-child dd')?.innerText === '42'");
        page.open("about:blank");
    }

    @Test
    void everyEventPassesThroughTheListWhateverHoldsOrBreaksIt() throws Exception {
        try (FrontProxy proxy = new FrontProxy(SERVER::url)) {
            append("held", 0, BATCH);
            page.open("http://" + proxy.authority() + "/#stream=held");
            page.awaits("seen.at(-1) === " + (BATCH - 1));
            CompletableFuture<Void> writer = appendMeanwhile("held", BATCH, 1_400);
            page.awaits("seen.length > 400");
            page.wheel(".events", -200);
            page.awaitText("Held.");
            Object shown = page.value("document.querySelector('.events').innerText");
            writer.join();
            append("held", 1_400, 1_500);
            page.awaitText("newer events wait");
            assertEquals(shown, page.value("document.querySelector('.events').innerText"));
            page.value("document.querySelector('.events').focus()");
            page.press("Space");
            page.awaits("seen.at(-1) === 1499");
            SERVER.stopAndRestart();
            append("held", 1_500, 1_600);
            page.awaits("seen.at(-1) === 1599");
            assertEquals(true, page.value("seen.length === 1600 && seen.every((n, i) => n === i)"));
            page.awaitText("{\"n\":1599,\"big\":" + BIG + "}");
        }
    }

    @Test
    void groupsShowTheirPlaceAndConsumersAndDeadLettersAreRetried() throws Exception {
        append("worked", 0, 10);
        GroupCaller mail = new GroupCaller(SERVER.api(), "worked", "mail/<b>");
        assertEquals(201, mail.put("{'ack_wait':'1h'}").status());
        assertEquals(
                201,
                new GroupCaller(SERVER.api(), "worked", "search")
                        .put("{'after':'latest'}")
                        .status());
        List<JsonObject> held = mail.take("worker-7", 4, "0s");
        assertEquals(
                3,
                mail.settle("reject", "worker-7", held.subList(0, 3), ",'reason':'no address'")
                        .getInteger("count"));

        open("#stream=worked");
        page.awaitText("up to date");
        page.awaitText("6 events, ");
        String places =
                "[...document.querySelectorAll('.groups .here')].map(mark => parseFloat(mark.getAttribute('d').slice(1)))";
        page.awaits(places + "[0] < 100 && " + places + "[1] === 100");
        page.click(".groups tbody a");
        page.awaits("document.querySelector('.consumers')?.innerText.includes('worker-7')");
        page.awaits("document.querySelector('.letters .payload').innerText === '{\"n\":0,\"big\":" + BIG + "}'");
        page.awaitText("no address");

        page.click(".letters button");
        page.awaits("document.querySelectorAll('.letters tbody tr').length === 2");
        assertEquals(List.of(0, 2, 2), mail.counts());
        page.click(".retry-all");
        page.awaitText("There are no dead letters.");
        assertEquals(List.of(0, 4, 0), mail.counts());
    }

    @Test
    void aKeyboardIsEnough() throws Exception {
        append("keys", 0, 1);
        append("others", 0, 1);
        open("");
        page.tabTo(".filter");
        page.type("KEY");
        page.awaits("document.querySelectorAll('.streams tbody tr').length === 1");
        page.tabTo(".streams a");
        page.press("Enter");
        page.awaitText(BIG);
        page.tabTo("[href*='panel=append']");
        page.press("Enter");
        page.awaits("document.querySelector('textarea')");
        page.tabTo("textarea");
        page.value("document.activeElement.select()");
        page.type("{\"n\": 7, \"it's\": " + BIG + "}");
        page.tabTo("form .main");
        page.press("Enter");
        page.awaitText("1 event stored");
        page.awaits("seen.at(-1) === 7 || document.querySelector('.events').innerText.includes(`{\"n\": 7,`)");
        page.awaitText("--data-binary '{\"n\": 7, \"it'\\''s\": " + BIG + "}'");
        page.tabTo(".events");
        page.press("ArrowUp");
        page.awaitText("\n  \"it's\": " + BIG + "\n}");
        page.awaitText("Held.");
        assertTrue(page.value("location.hash").toString().contains("after="));
        page.press("Space");
        page.awaitText("Live.");
    }

    @Test
    void nothingKeepsAnybodyFromUsingAnyScreen() throws Exception {
        append("seen", 0, 2);
        append("filed/away", 0, 1);
        GroupCaller failed = GroupCaller.filled(SERVER.api(), "failed", 1, "");
        assertEquals(
                1, failed.settle("reject", "w", failed.take("w", 1, "5s"), "").getInteger("count"));
        String id = SERVER.api()
                .get("/v1/streams/seen/tail")
                .json()
                .getJsonArray("events")
                .getJsonObject(0)
                .getString("id");
        try (InputStream axe =
                getClass().getResourceAsStream("/META-INF/resources/webjars/axe-core/4.6.3/axe.min.js")) {
            String script = new String(axe.readAllBytes(), StandardCharsets.UTF_8);
            open("#filter=seen");
            page.awaitText("seen");
            page.value(script + "; 1");
        }
        Map<String, String> places = Map.of(
                "#filter=seen",
                "seen",
                "#screen=groups",
                "Missed",
                "#stream=failed&group=" + failed.name(),
                "Discard all",
                "#prefix=filed/",
                "away",
                "#create=stream",
                "Cancel",
                "#screen=server",
                "Free disk",
                "#stream=seen&event=" + id,
                "Copy as curl",
                "#stream=seen&panel=append",
                "--data-binary",
                "#stream=seen&panel=settings",
                "Delete this stream");
        for (Map.Entry<String, String> place : places.entrySet()) {
            open(place.getKey());
            page.awaitText(place.getValue());
            page.awaits("!location.hash.includes('stream=seen') || document.querySelector('.bars')");
            for (boolean dark : List.of(false, true)) {
                page.dark(dark);
                assertEquals(
                        "",
                        page.value(
                                "axe.run().then(found => found.violations.map(rule => rule.id + ': '"
                                        + " + rule.nodes.map(node => node.html + ' ' + node.failureSummary).join()).join('\\n'))"),
                        place.getKey() + (dark ? " in the dark" : ""));
            }
        }
    }

    @Test
    void theHeadOfAStreamHasOneTotal() throws Exception {
        append("total", 0, 70);
        assertEquals(200, SERVER.api().fold("total").status());
        open("#stream=total");
        page.awaitText("accounted for");
        append("total", 70, 75);
        page.awaitText("75 events");
        assertEquals(
                "75 events",
                page.value("document.querySelector('.facts').innerText.match(/\\d+ events(?!\\/)/g).join()"));
    }

    @Test
    void settingsHaveTheirNamesAndChoicesAndSaveIsInTheWindow() {
        JsonObject settings = SERVER.api().put("chosen", "{}").json().getJsonObject("settings");
        open("#stream=chosen&panel=settings");
        page.awaits("document.querySelector('h1').innerText.endsWith('chosen') && document.querySelector('.settings')");
        Object labels = page.value(
                "[...document.querySelectorAll('.settings label')].map(label => label.innerText.split(/\\s/)[0]).join()");
        assertEquals(settings.fieldNames(), Set.of(labels.toString().split(",")));
        assertEquals(
                "late,roll",
                page.value("[...document.querySelectorAll('.settings select')].map(select => select.name).join()"));
        for (int width : List.of(390, 900, 1_400)) {
            page.resize(width, 900);
            assertEquals(
                    true,
                    page.value(
                            "document.querySelector('.settings .main').getBoundingClientRect().bottom <= innerHeight"),
                    width + " px");
        }
        for (String choice : List.of("refuse", "")) {
            page.value("document.querySelector('[name=late]').value = '" + choice + "'");
            page.clickAt(".settings .main", 0.5);
            String now = choice.isEmpty() ? "rescue" : choice;
            page.awaits("document.querySelector('[name=late] [selected]:checked').value === '" + now + "'");
            assertEquals(
                    now,
                    SERVER.api()
                            .get("/v1/streams/chosen")
                            .json()
                            .getJsonObject("settings")
                            .getString("late"));
        }
    }

    @Test
    void anAdoptedStreamOffersNoAppendAndHasAChartIfItsIdsAreTimes(@TempDir Path dir) throws Exception {
        try (RedisProcess redis = InstalledRedis.start(dir);
                PlainRedis producer = PlainRedis.at(redis.port());
                ServerProcess server =
                        ServerProcess.start(dir, Map.of(), "--source", "redis://127.0.0.1:" + redis.port())) {
            producer.text("XADD", "numbered", "7-1", "order", "17");
            assertEquals(201, server.api().put("numbered", "{\"adopt\":{}}").status());
            page.open(server.url() + "/#stream=numbered&panel=append");
            page.awaitText("Its events are added in Redis");
            page.awaitText("The ids of this stream aren’t times");
            assertEquals(400, server.api().get("/v1/streams/numbered/counts").status());
            assertEquals(
                    0, page.value("document.querySelectorAll(`[href*='panel=append'][role=button], textarea`).length"));
            page.open(server.url() + "/#stream=numbered&panel=settings");
            page.awaits("document.querySelector('select[name=hold]').value === 'false'");
            assertEquals("all", page.value("document.querySelector('select[name=respect_groups]').value"));
            for (String id : List.of("1600000000000-0", "1600000000000-1", "1600000060000-0")) {
                producer.text("XADD", "timed", id, "order", "17");
            }
            assertEquals(201, server.api().put("timed", "{\"adopt\":{}}").status());
            page.open(server.url() + "/#stream=timed");
            page.awaitText("peak 2");
            page.open("about:blank");
        }
    }

    @Test
    void theChartAndTheTideBeginWithTheDataAndLeadToATime() {
        long firstMs = (System.currentTimeMillis() / 60_000 - 200) * 60_000;
        // One event, then 40 after 30 minutes, then one after 59.
        List<String> lines = IntStream.range(0, 42)
                .mapToObj(n -> new Position(firstMs + (n == 0 ? 0 : n < 41 ? 30 : 59) * 60_000L, n))
                .map(id -> "{\"id\":\"" + EventId.of(id) + "\",\"data\":{\"n\":" + id.seq() + "}}")
                .toList();
        Api.Answer stored = SERVER.api()
                .append(
                        "charted",
                        "application/vnd.tidemark.events+ndjson",
                        String.join("\n", lines).getBytes(StandardCharsets.UTF_8));
        assertEquals(201, stored.status(), stored::text);
        open("#stream=charted");
        page.awaitText("peak 40");
        page.awaitText("Events per 1 min");
        assertEquals("3 h ago", page.value("document.querySelector('.axis text').textContent"));
        assertEquals("0.00", page.value("document.querySelector('.tide rect').getAttribute('x')"));

        page.clickAt(".bars", 30.5 / 60);
        page.awaits("location.hash.endsWith('from=" + (firstMs + 30 * 60_000) + "')");
        page.awaits("document.querySelector('.readout').innerText.endsWith(': 40 events')");
        page.awaits("document.querySelectorAll('.events [role=option]').length === 41");

        page.value("document.querySelector('.brand').focus()");
        page.tabTo(".bars");
        page.press("End");
        page.press("ArrowLeft");
        page.press("Enter");
        page.awaits("location.hash.endsWith('from=" + (firstMs + 58 * 60_000) + "')");
        page.awaits("document.querySelectorAll('.events [role=option]').length === 1");

        open("#stream=charted&search=40");
        page.awaitText("Matches per 1 min");
        page.press("Home");
        page.press("Enter");
        page.awaits("location.hash.includes('search=40') && location.hash.includes('from=" + firstMs + "')");
    }

    @Test
    void anEmptyStreamHasNoChartAndAnEstimateIsCalledOne() {
        assertEquals(201, SERVER.api().put("dense", "{}").status());
        open("#stream=dense");
        page.awaitText("0 events appended");
        assertEquals(0, page.value("document.querySelectorAll('.chart, .tide').length"));
        assertEquals(
                201,
                SERVER.api().append("dense", Collections.nCopies(10_000, "1")).status());
        page.awaitText(", estimated");
        page.awaitText("peak about");
    }

    @Test
    void theChartOfProvisionalEventsBeginsWithTheFirstOne() throws Exception {
        assertEquals(
                201,
                SERVER.api().put("waiting", "{\"acceptance_window\":\"30m\"}").status());
        append("waiting", 0, 7);
        open("#stream=waiting");
        page.awaitText("peak 7");
        assertEquals("100", page.value("document.querySelector('.bar').getAttribute('height')"));
    }

    @Test
    void nothingIsWiderThanAPhone() throws Exception {
        append("narrow", 0, 2);
        page.resize(390, 800);
        open("");
        page.awaitText("Streams");
        page.value("""
                const unchanged = fetch;
                const adopted = { status: 'failing', since: Date.now(), detail: 'redis://a.rather.long.name.of.a.host.example:6379 is away' };
                window.fetch = async (to, how) =>
                  String(to).endsWith('health/ready') ? Response.json({ status: 'failing', checks: { adopted } }) : unchanged(to, how);
                true""");
        page.awaitText("Something fails: adopted streams");
        Map.of(
                        "#filter=narrow",
                        "narrow",
                        "#screen=server",
                        "Free disk",
                        "#stream=narrow&panel=settings",
                        "Delete this stream")
                .forEach((place, text) -> {
                    page.value("location.hash = '" + place + "'");
                    page.awaitText(text);
                    assertEquals(
                            0,
                            page.value("document.documentElement.scrollWidth - document.documentElement.clientWidth"),
                            place);
                });
        page.open("about:blank");
    }

    @Test
    void aSpoiltLinkAndALongTextInJsonAreShown() {
        String text = "not the end } } ] ".repeat(3_000);
        Api.Answer answer = SERVER.api().append("long", List.of("{\"text\":\"" + text + "\"}"));
        open("#stream=long&event=" + answer.json().getString("last"));
        page.awaitText("\n  \"text\": \"not the end } } ] not");
        open("#stream=long&event=EVT" + "z".repeat(30));
        page.awaits("document.querySelector('.event .trouble')");
    }

    @Test
    void manyStreamsAreListedPageByPage() {
        Api api = SERVER.api();
        for (int from = 0; from < STREAMS; from += BATCH) {
            Stream<CompletableFuture<Api.Answer>> created = IntStream.range(from, from + BATCH)
                    .mapToObj(i -> api.later(api.request("/v1/streams/many-%05d".formatted(i))
                            .PUT(HttpRequest.BodyPublishers.noBody())));
            created.toList().forEach(answer -> assertEquals(201, answer.join().status()));
        }
        open("#filter=many-");
        page.awaits("document.querySelectorAll('.streams tbody tr').length === 100");
        page.value("document.querySelector('.pages a:last-child').click()");
        page.awaits("document.querySelector('.streams tbody a')?.textContent === 'many-00100'");
        open("#filter=MANY-0020");
        page.awaits("document.querySelectorAll('.streams tbody tr').length === 10");
    }

    @Test
    void aTokenThatMayOnlyReadShowsEventsAndSaysWhatItMayNot(@TempDir Path dir) throws Exception {
        TokensFile tokens = new TokensFile(dir.resolve("tokens.yaml"));
        String admin = tokens.create("admin", new Rights(List.of(), List.of(), true, false), Long.MAX_VALUE);
        String reader =
                tokens.create("reader", new Rights(List.of("guarded"), List.of(), false, false), Long.MAX_VALUE);
        Map<String, String> environment =
                Map.of("TIDEMARK_AUTH_TOKENS_FILE", dir.resolve("tokens.yaml").toString());
        try (ServerProcess server = ServerProcess.start(dir.resolve("data"), environment)) {
            Api api = server.api();
            HttpRequest.Builder event = api.request("/v1/streams/guarded/events")
                    .header("Authorization", "Bearer " + admin)
                    .header("Content-Type", "application/json")
                    .POST(HttpRequest.BodyPublishers.ofString("{\"n\":1}"));
            assertEquals(201, api.send(event).status());
            page.open(server.url() + "/#stream=guarded&panel=append");
            page.awaits("document.activeElement.name === 'token'");
            page.type(reader);
            page.press("Enter");
            page.awaits("document.querySelector('.events')?.innerText.includes(`{\"n\":1}`)");
            page.value("document.querySelector('form .main').click()");
            page.awaitText("no right to write");
            page.open(server.url() + "/#screen=server");
            page.awaitText("Your token may not see the figures");
        }
    }

    @Test
    void erasingShowsTheNumberOfEventsAndAsks() {
        Api api = SERVER.api();
        api.append("forgotten", List.of("1", "2", "3", "4"));
        String events = Api.stream("forgotten") + "/events";
        open("#stream=forgotten&event=" + Api.ids(api.events(events)).get(2));
        page.awaitText("Erase all before");
        page.click(".erase-older");
        page.awaitText("Erase 2 events?");
        page.click(".veil .danger");
        page.awaitText("Erased.");
        page.click(".erase");
        page.awaitText("Erase 1 event?");
        page.click(".veil .danger");
        Waiting.await().untilAsserted(() -> assertEquals(List.of("{\"erased\":true}", "4"), api.payloads(events)));
    }
}
