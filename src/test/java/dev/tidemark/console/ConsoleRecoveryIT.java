package dev.tidemark.console;

import static dev.tidemark.support.Waiting.await;
import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.tidemark.support.ServerProcess;
import dev.tidemark.support.Signals;
import dev.tidemark.support.Speed;
import dev.tidemark.support.Waiting;
import dev.tidemark.support.browser.BrowserPage;
import dev.tidemark.support.build.Nightly;
import dev.tidemark.support.client.Api;
import dev.tidemark.support.client.GroupCaller;
import dev.tidemark.support.proxy.FrontProxy;
import io.vertx.core.json.Json;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Each screen says that the server is away, and goes on by itself when it is back. */
@Timeout(Waiting.TEST_DEADLINE_S)
class ConsoleRecoveryIT {
    private static final String AWAY = "The server doesn’t answer";
    private static final int NOTICE_MS_MAX = 10_000;

    enum Fault {
        STOPPED,
        KILLED,
        FROZEN
    }

    private interface Step {
        void run() throws Exception;
    }

    @TempDir
    static Path dir;

    private static volatile ServerProcess server;
    private static FrontProxy proxy;
    private static BrowserPage page;

    @BeforeAll
    static void start() throws Exception {
        page = new BrowserPage("");
        server = ServerProcess.startFresh(dir, Map.of());
        proxy = new FrontProxy(() -> server.url());
    }

    @AfterAll
    static void stop() throws IOException {
        if (page != null) {
            page.close();
            proxy.close();
            server.close();
        }
    }

    @AfterEach
    void noScriptHasFailed() {
        assertEquals(List.of(), page.troubles);
    }

    private static void open(String place) {
        page.open(proxy.url() + "/" + place);
    }

    private static String append(String stream, String text) {
        return server.api().append(stream, List.of(Json.encode(text))).json().getString("last");
    }

    private static void outage(Fault fault, Step meanwhile) throws Exception {
        switch (fault) {
            case STOPPED -> assertEquals(ServerProcess.TERMINATED, server.terminate());
            case KILLED -> server.kill();
            case FROZEN -> Signals.send("STOP", server.pid());
        }
        try {
            long beganNs = System.nanoTime();
            page.awaits("document.querySelector('.top').innerText.includes('" + AWAY + "')");
            page.awaits("!/All is well|Live\\./.test(document.body.innerText)");
            Speed.expectSince("the notice", beganNs, NOTICE_MS_MAX);
            meanwhile.run();
        } finally {
            if (fault == Fault.FROZEN) {
                Signals.send("CONT", server.pid());
            } else {
                server = ServerProcess.startFresh(dir, Map.of());
            }
        }
        page.awaits("!document.body.innerText.includes('" + AWAY + "') && !document.querySelector('.holdup')");
    }

    private static void enter(String field, String text) {
        page.value("document.querySelector('" + field + "').focus()");
        page.type(text);
        page.press("Enter");
    }

    @Test
    void aSearchAndAnEventWaitForAFrozenServer() throws Exception {
        searchAndOpen(Fault.FROZEN);
    }

    @Nightly
    @ParameterizedTest
    @EnumSource(names = {"STOPPED", "KILLED"})
    void aSearchAndAnEventWaitForTheNextServer(Fault fault) throws Exception {
        searchAndOpen(fault);
    }

    private static void searchAndOpen(Fault fault) throws Exception {
        String stream = "searched-" + fault;
        String id = append(stream, "hay");
        append(stream, "needle");
        open("#stream=" + stream);
        page.awaitText("needle");
        page.awaitText("Live.");
        outage(fault, () -> {
            enter(".search input", "needle");
            page.awaitText("Searching.");
            page.value("location.hash += '&event=" + id + "'");
            // The outage outlasts the growth of the pauses.
            await().until(() -> fault == Fault.FROZEN || requests(stream + "/tail") > 6);
        });
        page.awaitText("1 match.");
        page.awaits("document.querySelector('.event pre')?.innerText === '\"hay\"'");
        page.awaitText("Live.");
    }

    private static long requests(String part) {
        return page.requests.stream().filter(url -> url.contains(part)).count();
    }

    @Nightly
    @ParameterizedTest
    @EnumSource
    void aStreamGoesOnAndAJumpArrives(Fault fault) throws Exception {
        String stream = "followed-" + fault;
        append(stream, "first");
        open("#stream=" + stream);
        page.awaitText("first");
        outage(fault, () -> {});
        append(stream, "second");
        page.awaitText("2 events appended");
        page.awaitText("second");
        page.awaitText("Live.");
        assertEquals(2, page.value("document.querySelectorAll('.events [role=option]').length"));
        outage(fault, () -> enter(".goto", "last 1"));
        page.awaits("/^[^\"]*\"second\"$/.test(document.querySelector('.events').innerText.trim())");
    }

    @Nightly
    @ParameterizedTest
    @EnumSource
    void theListsAndTheServersScreenGoOn(Fault fault) throws Exception {
        String folder = fault + "/";
        append(folder + "a", "first");
        open("#prefix=" + folder);
        page.awaitText("first");
        outage(fault, () -> {});
        append(folder + "b", "second");
        page.awaitText("second");

        open("#screen=groups&prefix=" + folder);
        page.awaitText("No such group");
        outage(fault, () -> {});
        assertEquals(
                201,
                new GroupCaller(server.api(), folder + "a", "newcomer").put("").status());
        page.awaitText("newcomer");

        open("#screen=server");
        page.awaitText("Free disk");
        String streams =
                "Number([...document.querySelectorAll('.figures dt')].find(name => name.innerText === 'Streams').nextSibling.innerText)";
        int before = (int) Api.figure(server.api().get("/metrics").text(), "tidemark_streams");
        outage(fault, () -> assertEquals(false, page.value("Boolean(document.querySelector('.checks .ok'))")));
        append(folder + "c", "third");
        page.awaits(streams + " === " + (before + 1) + " && document.querySelector('.checks .ok')");
    }

    @Nightly
    @Test
    void aScreenThatBeginsDuringAnOutageLoadsAfterIt() throws Exception {
        append("late", "payload");
        open("#screen=server");
        page.awaitText("Free disk");
        outage(Fault.STOPPED, () -> open("#stream=late"));
        page.awaitText("payload");
    }

    @Nightly
    @Test
    void aReadWithoutAResponseIsRepeatedAndAnAppendIsNot() {
        String id = append("lossy", "first");
        open("#stream=lossy&panel=append");
        page.awaitText("first");
        page.value("""
                const [realFetch, realInterval] = [fetch, setInterval];
                window.setInterval = (work, ms) => realInterval(work, ms / 10);
                window.lost = new Set();
                window.fetch = async (to, how) => {
                  const response = await realFetch(to, how);
                  if (!/\\/events(\\/\\w+)?$/.test(to) || lost.has(to)) return response;
                  lost.add(to);
                  how.signal?.throwIfAborted();
                  return new Promise((resolve, reject) => how.signal?.addEventListener('abort', reject));
                };
                0""");
        page.click("form .main");
        page.awaitText("The event may be stored.");
        page.awaitText("2 events appended");
        page.click("form .main");
        page.awaitText("1 event stored");
        assertEquals(2, server.api().seam("lossy").getInteger("appended"));
        open("#stream=lossy&event=" + id);
        page.awaitText("Copy as curl");
        assertEquals(2, page.value("lost.size"));
        page.open("about:blank");
    }
}
