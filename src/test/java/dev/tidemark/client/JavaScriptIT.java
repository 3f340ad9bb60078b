package dev.tidemark.client;

import static dev.tidemark.support.Waiting.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import dev.tidemark.support.LineProgram;
import dev.tidemark.support.RunningServer;
import dev.tidemark.support.Waiting;
import dev.tidemark.support.browser.Chromium;
import dev.tidemark.support.build.Nightly;
import dev.tidemark.support.build.Program;
import dev.tidemark.support.proxy.FrontProxy;
import dev.tidemark.support.proxy.TcpProxy;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** {@code tidemark.js} in Node.js and in Chromium: the cases of {@code src/test/js/cases.mjs}, and the examples of the documents. */
@Timeout(Waiting.TEST_DEADLINE_S)
class JavaScriptIT {
    private static final Chromium CHROMIUM = new Chromium();

    @RegisterExtension
    static final RunningServer SERVER = new RunningServer(Map.of("TIDEMARK_HTTP_ALLOWED_ORIGINS", CHROMIUM.origin()));

    private static final List<String> EVERYWHERE = List.of(
            "retriesStoreOnce",
            "theStateComesInBatches",
            "theResponsesOfALongCountAreAddedUp",
            "anIdempotencyKeyHoldsForARepeatedCall",
            "eachValueIsStoredOnceUnderItsOwnKey",
            "appendsKeepTheTokenOfTheUserWhoCalledThem",
            "aNameThatSpellsARouteIsRepeatedInAHeader",
            "callsWithAnyHeadersShareRequests",
            "manyStreamsGetTheirEventsOnceAndInOrder",
            "onlyRetryablePartsAreSentAgain",
            "aFailureSaysWhetherEventsMayBeStored",
            "optionsThatFetchRefusesFailAtOnce",
            "misspeltOptionsAreNamed",
            "waitBeginsWithTheFirstEvent",
            "followersWaitAndEndWithTheFinish",
            "waitAlsoWorksWithAServerThatCannotWait",
            "theCursorWaitsForTheHandler",
            "eachEventIsHandledOnceOverCutsAndRejections",
            "withoutAwaitHandlerNothingWaits",
            "aSlowHandlerHoldsNoLargeBacklog",
            "onlyTheBadByteOfTextIsReplaced",
            "aFilterSurvivesCutsAndMovesTheCursor",
            "aSearchThatStopsEarlySaysWhereToGoOn",
            "heartbeatsAndGapsOfALongSearchAreNoEvents",
            "unawaitedAppendsKeepTheirOrderAndTheirOwnCursors",
            "aBadCallFailsAlone",
            "theQueueHasLimitsOfSizeAndTimeAndKeepaliveSkipsIt",
            "keepaliveStaysWithinTheBrowsersLimit",
            "aFailureThatNobodyHandlesReachesTheRuntime",
            "nullCountsAsAbsent",
            "bytesNeedATypeAndJoinAgain",
            "conditionsHoldOverLostAnswers",
            "aWriterNoticesThatItsStreamIsGone",
            "streamsAreReadListedAndDeleted",
            "aReadPassesNothingInSilence",
            "aFollowerEndsAtAGapUnlessItTakesGaps",
            "aWaitEndsAtItsLimit",
            "aRefusedTokenIsRenewedOnce",
            "sharedRequestsStoreOnceWhateverBefallsThem",
            "partsKeepTheirOwnFailuresAndOptions",
            "manyPartsGoInHalvesAndHoldUpNoLaterCall",
            "aTimeoutEndsACallAndSaysWhetherItWasSent",
            "valuesThatJsonLacksAreNamed",
            "aTimeoutEndsAppendMany",
            "changesOfTheSetDisturbNoOtherFollower",
            "aTokenThatIsTooLargeIsNamed",
            "settingsAreReadChangedAndReset",
            "smallBinaryEventsShareRequests",
            "aFinishWithAnEmptyBodyStoresNoEvent",
            "aTailIsRepeatedOnceUnlessItHasADeadline",
            "sharedFollowersOutlastAProxyWithoutItsRoute");
    private static final List<String> OF_GROUPS = List.of(
            "aWorkerAcknowledgesRetriesAndRejects",
            "aPostponementIsNoFailure",
            "aFailedBatchFailsEachOfItsEvents",
            "workersEndWithTheirStream",
            "aSlowWorkerKeepsItsEventsAndGivesTheRestBack",
            "aWorkerRefusesMisplacedOptionsAndTellsWhyItEnds",
            "anOrderedWorkerGetsEachEventOnceOverCuts",
            "aClosedWorkerLeavesNoTrace",
            "onlyTheBadEventDiesAndSaysWhy",
            "aHandlerThatHangsFailsAtItsLimit",
            "aMistypedPathWarns",
            "handlersRunSideBySideAndEndAsOne",
            "aWorkerWarnsWhenItCouldNotExtend");
    private static final List<String> IN_A_BROWSER = List.of(
            "theConsoleReplacesOnlyTheBadByteToo",
            "aBeaconIsStored",
            "aSeventhEventStreamGetsAnError",
            "withoutTheSharedRouteOneConnectionStaysFree",
            "aFollowerReturnsToAWebSocket",
            "aFollowerKeepsItsEventStreamWhileWebSocketsAreRefused",
            "aFollowerReconnectsWhenThePageIsOnline",
            "aPathAsUrlIsThatOfThePage");

    private static FrontProxy cutting;
    private static HttpServer foreign;

    @TempDir
    Path dir;

    /** Fault model: one in so many answers to an append is swallowed, and its connection closed. Requests arrive as they were sent. */
    private static final class Dropping extends TcpProxy {
        private final int every;
        private final AtomicInteger answers = new AtomicInteger();

        Dropping(int every) throws IOException {
            this.every = every;
            start();
        }

        @Override
        protected int target() {
            return URI.create(SERVER.url()).getPort();
        }

        @Override
        protected void serve(Socket client, Socket server) throws IOException {
            run(() -> {
                try (server) {
                    client.getInputStream().transferTo(server.getOutputStream());
                }
            });
            byte[] buffer = new byte[16 << 10];
            for (int length; (length = server.getInputStream().read(buffer)) >= 0; ) {
                boolean stored =
                        new String(buffer, 0, length, StandardCharsets.ISO_8859_1).matches("(?s)HTTP/1.1 20[01].*");
                if (stored && answers.incrementAndGet() % every == 0) {
                    return;
                }
                client.getOutputStream().write(buffer, 0, length);
            }
        }

        JsonObject options() {
            return JsonObject.of("url", "http://127.0.0.1:" + port());
        }
    }

    @BeforeAll
    static void startProxy() throws IOException {
        cutting = new FrontProxy(SERVER::url);
        Random random = new Random(1);
        cutting.cutAfter(() -> random.nextInt(2_000, 12_000));
        foreign = HttpServer.create(new InetSocketAddress("127.0.0.1", 0), 0);
        foreign.createContext("/", JavaScriptIT::answerAsAnotherServer);
        foreign.start();
    }

    /** The path begins with a status, for a redirect to the server, or with the kind of a body that comes with status 200. */
    private static void answerAsAnotherServer(HttpExchange exchange) throws IOException {
        String[] path = exchange.getRequestURI().getRawPath().split("/", 3);
        boolean redirects = path[1].startsWith("3");
        exchange.getResponseHeaders().add("Location", SERVER.url() + "/" + path[2]);
        exchange.getResponseHeaders().add("Content-Type", "text/" + path[1]);
        exchange.sendResponseHeaders(redirects ? Integer.parseInt(path[1]) : 200, 0);
        exchange.getResponseBody()
                .write((path[1].equals("json") ? "{\"count\":1}" : "<p>").getBytes(StandardCharsets.UTF_8));
        exchange.close();
    }

    @AfterAll
    static void close() throws IOException {
        cutting.close();
        foreign.stop(0);
        CHROMIUM.close();
    }

    /** A module that runs cases one after the other, and logs a line for each. */
    private static String program(String library, String prefix, List<String> cases, Dropping lossy, Dropping mute)
            throws IOException {
        JsonObject servers = JsonObject.of(
                "direct", JsonObject.of("url", SERVER.url()), "lossy", lossy.options(), "mute", mute.options());
        servers.put("cutting", JsonObject.of("url", cutting.url()));
        servers.put(
                "foreign",
                JsonObject.of("url", "http://127.0.0.1:" + foreign.getAddress().getPort()));
        return "import * as library from '" + library + "';\n" + Files.readString(Path.of("src/test/js/cases.mjs"))
                + """
                for (const run of %s) {
                  console.log(await run(library, '%s' + run.name, %s).then(() => run.name, failure => `${run.name}: ${failure.stack}`));
                }
                """.formatted(cases, prefix, servers);
    }

    private String libraryAsFile() throws IOException {
        Path file = dir.resolve("tidemark.mjs");
        try (InputStream served =
                URI.create(SERVER.url() + "/tidemark.js").toURL().openStream()) {
            return Files.write(file, served.readAllBytes()).toUri().toString();
        }
    }

    private LineProgram node(String program) throws IOException {
        return new LineProgram(
                Program.NODE.path(),
                "--no-warnings",
                Files.writeString(dir.resolve("program.mjs"), program).toString());
    }

    @Test
    void inNode() throws Exception {
        // A redirect between other origins hides a page's origin, so the server refuses it there.
        List<String> cases = Stream.concat(
                        EVERYWHERE.stream(), Stream.of("onlyAnAcknowledgementIsASuccess", "aTimeoutNamesItsOption"))
                .toList();
        runInNode(cases);
    }

    @Test
    void groupsInNode() throws Exception {
        runInNode(OF_GROUPS);
    }

    @Test
    void nodeLeavesFetchOutOnlyIfThatChangesNothing() throws Exception {
        try (LineProgram node =
                new LineProgram(Program.NODE.path(), "--test-reporter=tap", "src/test/js/transports.mjs")) {
            node.awaitEnd();
            assertTrue(node.lines().containsAll(List.of("# pass 20", "# fail 0")), String.join("\n", node.lines()));
        }
    }

    private void runInNode(List<String> cases) throws Exception {
        try (Dropping lossy = new Dropping(4);
                Dropping mute = new Dropping(1);
                LineProgram node = node(program(libraryAsFile(), "node-", cases, lossy, mute))) {
            node.awaitEnd();
            assertEquals(cases, node.lines());
        }
    }

    @Test
    @Nightly
    void inChromium() throws Exception {
        runInChromium(Stream.concat(EVERYWHERE.stream(), OF_GROUPS.stream()).toList());
    }

    @Test
    void theCasesOfPagesInChromium() throws Exception {
        runInChromium(IN_A_BROWSER);
    }

    private static void runInChromium(List<String> cases) throws Exception {
        try (Dropping lossy = new Dropping(4);
                Dropping mute = new Dropping(1)) {
            String program = program(SERVER.url() + "/tidemark.js", "page-", cases, lossy, mute);
            CHROMIUM.open("<script type=module>" + program + "</script>");
            await().untilAsserted(() ->
                    assertEquals(cases.size(), logged().size(), logged() + " " + CHROMIUM.logged("error")));
            assertEquals(cases, logged());
        }
    }

    private static List<String> logged() {
        return CHROMIUM.logged("log").stream().map(call -> call.getString(0)).toList();
    }

    private static String example(String page, String stream) throws IOException {
        String code = Files.readString(Path.of(page)).split("```js\n")[1].split("```")[0];
        return code.replace("http://127.0.0.1:8440", SERVER.url()).replace("'orders'", "'" + stream + "'");
    }

    @Test
    void theExampleOfThePackageRuns() throws Exception {
        String example = example("packaging/npm/README.md", "package");
        try (LineProgram node = node(example.replace("'tidemark'", "'" + libraryAsFile() + "'"))) {
            node.await("two events", program -> program.lines().size() >= 2);
            assertEquals(List.of("{ order: 17 }", "{ order: 18 }"), node.lines());
        }
    }

    /** npm packs a folder as it does the clone of a git URL. */
    @Test
    @Nightly
    void theRepositoryAndTheReleaseInstallAsDependencies() throws Exception {
        String install = """
                top=$PWD && packaging/npm-package "$1/release" && cd "$1" && echo '{}' >package.json &&
                "$2" install --silent --offline --no-audit --no-update-notifier --install-links --cache cache "cloned@file:$top" ./release/*.tgz && echo installed
                """;
        try (LineProgram npm = new LineProgram("bash", "-c", install, "-", dir.toString(), Program.NPM.path())) {
            npm.awaitEnd();
            assertEquals(List.of("installed"), npm.lines());
        }
        try (LineProgram node = node("""
                for (const name of ['cloned', 'tidemark']) console.log((await (await import(name)).append(name, 1, { url: '%s' })).count);
                """.formatted(SERVER.url()))) {
            node.awaitEnd();
            assertEquals(List.of("1", "1"), node.lines());
        }
    }

    @Test
    void anExitNamesTheEventsThatItLeaves() throws Exception {
        try (LineProgram node = node("""
                import { appendAll } from '%s';
                const url = '%s';
                console.warn = console.log;
                await appendAll('left', [1], { url });
                appendAll('left', [2, 3], { url });
                process.exit();
                """.formatted(libraryAsFile(), SERVER.url()))) {
            node.awaitEnd();
            assertEquals(
                    List.of("the program ends with unsent or unconfirmed events (2 of 'left'); await the appends"),
                    node.lines());
        }
    }

    @Test
    @Nightly
    void theExampleOfTheManualRuns() throws Exception {
        CHROMIUM.open("<script type=module>" + example("docs/javascript.md", "manual") + "</script>");
        await().untilAsserted(() -> assertEquals(
                "[[{\"order\":17}], [{\"order\":18}], [{\"order\":19}]]",
                CHROMIUM.logged("log").toString()));
    }
}
