package dev.tidemark.console;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.access.Rights;
import dev.tidemark.access.TokensFile;
import dev.tidemark.support.ServerProcess;
import dev.tidemark.support.Waiting;
import dev.tidemark.support.browser.BrowserPage;
import dev.tidemark.support.build.Nightly;
import dev.tidemark.support.client.Api;
import dev.tidemark.support.client.GroupCaller;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The first view of the console, with the bundled Redis. */
@Nightly
@Timeout(Waiting.TEST_DEADLINE_S)
class ConsoleFirstViewIT {

    /** The elements whose text or background has a strong hue between red and yellow. */
    private static final String ALARMING = """
            [...document.querySelectorAll('#app *')].filter(element => element.getBoundingClientRect().width > 0).filter(element => {
              const { color, backgroundColor, fill } = getComputedStyle(element);
              return [color, backgroundColor, fill].some(text => {
                const [red, green, blue] = text.match(/[\\d.]+/g)?.map(Number) ?? [];
                return red >= green && red > blue + 60;
              });
            }).map(element => element.outerHTML).join()""";

    @TempDir
    Path dir;

    private ServerProcess start(Map<String, String> settings) throws IOException {
        Map<String, String> environment = new HashMap<>(settings);
        environment.put("PATH", Files.createDirectory(dir.resolve("empty")).toString());
        return ServerProcess.startFresh(dir.resolve("data"), environment);
    }

    @Test
    void aLoopbackServerShowsNoAlarmAndItsEventsBeginInTheUpperHalf() throws Exception {
        try (BrowserPage page = new BrowserPage("");
                ServerProcess server = start(Map.of())) {
            Api api = server.api();
            assertEquals(201, api.put("all", "{\"collect\":\"rooms/\"}").status());
            assertEquals(
                    201,
                    api.append("rooms/1", List.of("{\"hello\":\"world\",\"n\":1}"))
                            .status());
            assertEquals(201, new GroupCaller(api, "all", "workers").put("").status());
            String longName = "tenants/acme-corporation/orders/550e8400-e29b-41d4-a716-446655440000";
            assertEquals(201, api.put(longName, "{\"expire_after\":\"7d\"}").status());
            String longest = "rooms/" + "0123456789".repeat(19);
            for (String stream : List.of(longName, longest)) {
                assertEquals(201, api.append(stream, List.of("\"world\"")).status());
            }
            page.resize(1200, 800);
            for (String stream : List.of(longName, longest, "rooms/1", "all")) {
                page.open(server.url() + "/#stream=" + stream);
                page.awaitText("All is well");
                page.awaits("document.querySelector('h1').textContent.endsWith('" + stream + "')");
                page.awaits(
                        "document.querySelector('.chart') && document.querySelector('.events')?.textContent.includes('world')");
                page.awaits("document.querySelector('.events').getBoundingClientRect().top < 380");
                assertEquals("", page.value(ALARMING));
            }
            page.awaitText("1 group");
            page.open(server.url() + "/#screen=server");
            page.awaitText("of the jar runs");
            assertEquals("note", page.value("document.querySelector('.checks .health').textContent"));
            assertEquals("", page.value(ALARMING));
            assertTrue(api.get("/health/ready").text().contains("\"status\":\"warning\""));
        }
    }

    @Test
    void theButtonOfAStreamsGroupsShowsTheirTrouble() throws Exception {
        try (BrowserPage page = new BrowserPage("");
                ServerProcess server = start(Map.of())) {
            GroupCaller group = GroupCaller.filled(server.api(), "jobs", 1, "{\"max_deliveries\":1}");
            assertEquals(
                    201, new GroupCaller(server.api(), "jobs", "well").put("").status());
            page.open(server.url() + "/#stream=jobs");
            page.awaits("document.querySelector('.to-groups')?.textContent === '2 groups'");
            var unused = group.settle("release", "a", group.take("a", 1, "10s"), "");
            page.awaits("document.querySelector('.to-groups').textContent === '2 groups, 1 in trouble'");
            assertTrue(page.value(ALARMING).toString().contains("to-groups"));
        }
    }

    @Test
    void theLegendExplainsALossThatOnlyTheSeamKnows() throws Exception {
        String withLoss = """
                const send = fetch;
                window.fetch = async (...request) => {
                  const response = await send(...request);
                  const text = (await response.text())
                    .replace(/"tail":("\\w+")/g, '$&,"losses":[{"from":$1,"to":$1}]').replaceAll('"losses":[]', '"none":[]');
                  return new Response(text, response);
                };""";
        try (BrowserPage page = new BrowserPage(withLoss);
                ServerProcess server = start(Map.of())) {
            assertEquals(201, server.api().append("lossy", List.of("1")).status());
            for (String place : List.of("", "stream=lossy")) {
                page.open(server.url() + "/#" + place);
                String part = place.isEmpty() ? ".streams" : ".overview";
                page.awaits("document.querySelector('" + part + " .tide .gap') !== null");
                assertTrue(page.value("document.querySelector('.legend').textContent")
                        .toString()
                        .contains("gap"));
            }
        }
    }

    private static String adminToken(Path tokens) throws IOException {
        return new TokensFile(tokens).create("admin", new Rights(List.of(), List.of(), true, false), Long.MAX_VALUE);
    }

    @Test
    void anAdminWhoSignsInSeesTheNoteWithoutWaitingForThePoll() throws Exception {
        String withoutPolls = """
                const later = setTimeout;
                window.setTimeout = (work, ms) => (ms >= 3000 ? 0 : later(work, ms));""";
        Path tokens = dir.resolve("tokens.yaml");
        String token = adminToken(tokens);
        try (BrowserPage page = new BrowserPage(withoutPolls);
                ServerProcess server = start(Map.of("TIDEMARK_AUTH_TOKENS_FILE", tokens.toString()))) {
            page.open(server.url() + "/");
            page.awaitText("This server asks for a token");
            page.awaitText("Please look");
            page.click("input[name=token]");
            page.type(token);
            page.press("Enter");
            page.awaitText("All is well");
            assertEquals("", page.value(ALARMING));
        }
    }

    @Test
    void aServerOnAnotherAddressWarns() throws Exception {
        Path tokens = dir.resolve("tokens.yaml");
        String token = adminToken(tokens);
        try (BrowserPage page = new BrowserPage("sessionStorage.setItem('tidemark.token', '" + token + "')");
                ServerProcess server = start(
                        Map.of("TIDEMARK_HTTP_HOST", "0.0.0.0", "TIDEMARK_AUTH_TOKENS_FILE", tokens.toString()))) {
            page.open("http://127.0.0.1:" + URI.create(server.url()).getPort() + "/#screen=server");
            page.awaitText("Please look: Redis");
            page.awaitText("the-bundled-redis-in-production");
            assertNotEquals("", page.value(ALARMING));
        }
    }
}
