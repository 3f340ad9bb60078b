package dev.tidemark.client;

import static dev.tidemark.support.Waiting.await;
import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.tidemark.support.RunningServer;
import dev.tidemark.support.Waiting;
import dev.tidemark.support.browser.Chromium;
import dev.tidemark.support.build.Nightly;
import dev.tidemark.support.client.Api;
import dev.tidemark.support.proxy.FrontProxy;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * {@code /tidemark.js} in Chromium. On a page of another origin it shows each event once, over a stop, a kill and a front server that answers
 * 502.
 */
@Tag("clients")
@Timeout(Waiting.TEST_DEADLINE_S)
@Nightly
class BrowserIT {
    private static final Chromium CHROMIUM = new Chromium();
    /** A page that logs what {@code follow} gives. */
    private static final String PAGE = """
            <script type="module">
              import { follow } from '%s/tidemark.js';
              follow('greetings', event => console.log(%s), { tail: 10 });
            </script>
            """;

    @RegisterExtension
    static final RunningServer SERVER = new RunningServer(Map.of("TIDEMARK_HTTP_ALLOWED_ORIGINS", CHROMIUM.origin()));

    private int appended;

    private void append(int count) {
        List<String> lines = IntStream.range(appended, appended + count)
                .mapToObj(BrowserIT::payload)
                .toList();
        appended += count;
        assertEquals(201, SERVER.api().append("greetings", lines).status());
    }

    /** An event with a number that JavaScript rounds. */
    private static String payload(int n) {
        return "{\"n\":" + n + ",\"data\":123456789012345678" + n % 10 + "}";
    }

    private void assertShown() throws Exception {
        CHROMIUM.awaitNumbers(IntStream.range(0, appended).boxed().toList());
    }

    @AfterEach
    void quit() throws Exception {
        CHROMIUM.quit();
    }

    @AfterAll
    static void close() throws Exception {
        CHROMIUM.close();
    }

    @Test
    void aWebSocketShowsEachEventOnceWhateverBreaksIt() throws Exception {
        try (FrontProxy proxy = new FrontProxy(SERVER::url)) {
            goesOn(proxy, PAGE.formatted(proxy.url(), "event.id, event.data"));
        }
    }

    @Test
    void soDoServerSentEventsWhereWebSocketsAreBlocked() throws Exception {
        try (FrontProxy proxy = new FrontProxy(SERVER::url)) {
            proxy.blockSockets();
            goesOn(proxy, PAGE.formatted(proxy.url(), "event.id, event.data, event.raw"));
        }
        assertEquals(
                IntStream.range(0, appended).mapToObj(BrowserIT::payload).toList(),
                CHROMIUM.logged("log").stream().map(call -> call.getString(2)).toList());
    }

    private void goesOn(FrontProxy proxy, String page) throws Exception {
        append(5);
        CHROMIUM.open(page);
        assertShown();
        append(3);
        assertShown();
        SERVER.killAndRestart();
        append(2);
        assertShown();
        proxy.badGateway(true);
        SERVER.stopAndRestart();
        append(3);
        await().until(() -> proxy.refused() >= 2);
        proxy.badGateway(false);
        assertShown();
        append(1);
        assertShown();
        assertEquals(List.of(), CHROMIUM.logged("error"));
        assertEquals(List.of(), CHROMIUM.logged("warn"));
        assertEquals(204, SERVER.api().delete("greetings").status());
        await().until(() -> !CHROMIUM.logged("error").isEmpty());
        assertEquals(
                "following 'greetings' ended: stream 'greetings' was deleted",
                CHROMIUM.logged("error").get(0).getString(0));
    }

    /** One page follows through two proxies, of which one blocks WebSockets. */
    @Test
    void manyFollowersGoLiveAndThePageAppendsAcrossAKill() throws Exception {
        int streams = Integer.getInteger("tidemark.streams", 270);
        try (FrontProxy open = new FrontProxy(SERVER::url);
                FrontProxy blocking = new FrontProxy(SERVER::url)) {
            blocking.blockSockets();
            appendToEach(streams, 0);
            CHROMIUM.open("""
                    <script type="module">
                      import { append, follow } from '%1$s/tidemark.js';
                      for (const url of ['%1$s', '%2$s']) {
                        const [live, counts] = [new Set(), [0, 0, 0]];
                        for (let n = 0; n < %3$d; n++) {
                          let next = 0;
                          follow(`fleet/${n}`, ({ data }) => {
                            if (data !== next++) console.error(n, data);
                            if (++counts[data] === %3$d && data > 0) console.log(data);
                          }, { url, tail: 1, onState(state, problem) {
                            if (state === 'ended') console.error(n, problem);
                            if (state !== 'live' || live.has(n) || live.add(n).size < %3$d) return;
                            append('of the page', 1, { url }).then(() => console.log(0), console.error);
                          } });
                        }
                      }
                    </script>
                    """.formatted(open.url(), blocking.url(), streams));
            awaitLogged(2);
            appendToEach(streams, 1);
            SERVER.killAndRestart();
            appendToEach(streams, 2);
            awaitLogged(6);
        }
    }

    private static void appendToEach(int streams, int value) {
        List<String> envelopes = IntStream.range(0, streams)
                .mapToObj(n -> Api.envelope("fleet/" + n, value))
                .toList();
        await().until(() ->
                SERVER.api().send(SERVER.api().many("test", value, envelopes)).status() <= 201);
    }

    private static void awaitLogged(int lines) {
        await().until(() -> CHROMIUM.logged("log").size() == lines
                || !CHROMIUM.logged("error").isEmpty());
        assertEquals(List.of(), CHROMIUM.logged("error"));
    }

    @Test
    void theChartWaitsForItsStreamAndGoesOnAfterARestart() throws Exception {
        try (FrontProxy proxy = new FrontProxy(SERVER::url)) {
            CHROMIUM.openAt(proxy.url() + "/examples/chart?stream=sensors&field=t");
            await().until(() -> CHROMIUM.title().equals("Live chart"));
            for (int t = 20; t < 22; t++) {
                assertEquals(
                        201,
                        SERVER.api()
                                .append("sensors", List.of("{\"t\":" + t + "}"))
                                .status());
                String title = t + " – t of sensors";
                await().until(() -> CHROMIUM.title().equals(title));
                SERVER.killAndRestart();
            }
        }
    }
}
