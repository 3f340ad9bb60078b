package dev.tidemark.cli;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.client.TidemarkClient;
import dev.tidemark.support.RunningServer;
import dev.tidemark.support.build.Smoke;
import dev.tidemark.support.client.Api;
import java.io.IOException;
import java.net.http.HttpRequest;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** Headers in {@code append}, {@code consume}, {@code export} and {@code import}. */
@Smoke
class HeadersOptionIT {
    @RegisterExtension
    static final RunningServer SERVER = new RunningServer(Map.of());

    private static String[] words(String command, String... more) {
        List<String> all = new ArrayList<>(List.of(command.split(" ")));
        all.addAll(1, List.of("--url", SERVER.url()));
        all.addAll(List.of(more));
        return all.toArray(String[]::new);
    }

    private static String run(String input, String command, String... more) {
        Run run = new Run().input(input);
        assertEquals(0, run.command(words(command, more)), run::err);
        return run.out();
    }

    private static void assertRefused(String why, String input, String command) {
        Run run = new Run().input(input);
        assertNotEquals(0, run.command(words(command)));
        assertTrue(run.err().contains(why), run::err);
    }

    private static String exportWithoutIds(String stream) {
        return run("", "export " + stream).replaceAll("\"id\":\"\\w+\",", "");
    }

    @Test
    void eachLineAndAWholeInputGetTheHeaders() {
        run("1\nno json\n", "append lines --header Type=a=\"b\",ö --header empty=");
        run("[1]\n", "append lines --whole --header k=v");
        assertEquals("""
                {"headers":{"empty":"","type":"a=\\"b\\",\\u00f6"},"data":1}
                {"content_type":"text/plain","headers":{"empty":"","type":"a=\\"b\\",\\u00f6"},"text":"no json"}
                {"headers":{"k":"v"},"content_type":"application/json","base64":"WzFdCg=="}
                """, exportWithoutIds("lines"));
        assertTrue(run("", "read lines --output pretty").endsWith("k=\"v\"  [1]\n"));
    }

    @Test
    void aBadHeaderEndsTheRunInsteadOfSkippingEachLine() {
        assertRefused("NAME=VALUE", "1\n", "append bad --header type");
        assertRefused("reserved", "1\n", "append bad --header data=1");
        assertRefused("repeated", "1\n", "append bad --header a=1 --header A=2");
        assertRefused("--envelopes", "1\n", "append bad --header a=1 --envelopes");
        assertRefused("token", "1\n2\n", "append bad --header tidemark-sender=");
        assertRefused("line 2", "1\n1,\"time\":null\n", "append bad --header a=1 --bad-lines fail");
        assertEquals(404, SERVER.api().get(Api.stream("bad")).status());
    }

    @Test
    void anImportKeepsHeadersAndSendersAndComparesThem() {
        String history = """
                {"time":"2025-01-01T00:00:00Z","headers":{"tidemark-sender":"jwt:ann"},"data":1}
                {"time":"2025-01-02T00:00:00Z","content_type":"a/b","headers":{"type":"paid"},"base64":"/w=="}
                """;
        run(history, "import old --by-time");
        assertEquals(history, exportWithoutIds("old"));
        String export = run("", "export old");
        run(export, "import new");
        assertEquals(export, run("", "export new"));
        assertTrue(run(export, "import new").contains("passed over 2"));
        assertRefused("line 2 differs in its headers", export.replace("paid", "sent"), "import new");
    }

    @Test
    void onlyATrueSenderStandsBeforeTheId() {
        run("""
                {"time":"2025-01-01T00:00:00Z","headers":{"a":"b","tidemark-sender":"jwt:boss"},"text":"pay"}
                {"time":"2025-01-02T00:00:00Z","content_type":"text/plain;  tidemark-sender=\\"jwt:boss\\"","text":"pay"}
                """, "import senders --by-time");
        List<String> rows = run("", "read senders --output pretty").lines().toList();
        assertTrue(
                rows.get(0).matches("[^\"]+  tidemark-sender=\"jwt:boss\"  EVT\\w+  [^\"]*a=\"b\"  \"pay\""),
                rows::toString);
        assertTrue(rows.get(1).matches("[^\"]+  EVT\\w+  .*tidemark-sender.*"), rows::toString);
    }

    @Test
    void aHandlerGetsTheHeadersIfThereAreAny(@TempDir Path dir) throws IOException {
        run("{\"headers\":{\"k\":\"v\"},\"data\":1}\n{\"data\":2}\n{\"finish\":\"done\"}\n", "append jobs --envelopes");
        Path seen = dir.resolve("seen");
        run("", "consume jobs g -- sh -c", "echo \"${EVENT_HEADERS-none}\" >> \"$0\"", seen.toString());
        assertEquals(List.of("{\"k\":\"v\"}", "none"), Files.readAllLines(seen));
    }

    @Test
    void theSummaryTellsARefusedEnvelopeFromALineThatIsNotJson() {
        String summary = run(
                "{\"headers\":{\"attempt\":2},\"data\":2}\nno json\n", "append refused --envelopes --bad-lines text");
        assertTrue(
                summary.endsWith(
                        "; 1 line isn't JSON and is stored as text; 1 line is refused as it is, and is stored as text\n"),
                summary);
    }

    @Test
    void aHeaderCannotBeComparedWithANumberOrABoolean() {
        run("1\n", "append ranked --header priority=5");
        for (String filter :
                List.of("header(\"priority\")>2", "true==header(\"priority\")", "@.a||header(\"priority\")!=5")) {
            assertRefused("number(header(", "", "read ranked --filter " + filter);
            assertRefused("number(header(", "", "consume ranked urgent --until-done --set filter=" + filter);
        }
        assertEquals(
                "1\n",
                run(
                        "",
                        "consume ranked urgent --until-done --output data --set filter=number(header(\"priority\"))>2"));
    }

    @Test
    void aLookupInJavaIgnoresCase() {
        run("1\n", "append cased --header correlationId=7");
        Map<String, String> headers =
                TidemarkClient.at(SERVER.url()).tail("cased", 1).events().get(0).headers();
        assertEquals(Map.of("correlationid", "7"), headers);
        assertEquals("7", headers.get("correlationId"));
        assertTrue(headers.containsKey("CORRELATIONID"));
    }

    @Test
    void aTraceStateLosesTabsAndTheMembersThatDoNotFit() {
        String member = "=" + "x".repeat(98);
        String many = IntStream.range(10, 42)
                .mapToObj(n -> "k" + n + member + (n == 11 ? "y".repeat(1_000) : ""))
                .collect(Collectors.joining(","));
        for (String sent : List.of("a=1,\tb=2", many)) {
            var request = SERVER.api()
                    .request(Api.stream("traced") + "/events?headers=tracestate")
                    .header("tracestate", sent);
            assertEquals(
                    201,
                    SERVER.api()
                            .send(request.POST(HttpRequest.BodyPublishers.ofString("1")))
                            .status());
        }
        assertEquals(
                List.of("a=1, b=2", "k10" + member + ",k12" + member + ",k13" + member + ",k14" + member),
                TidemarkClient.at(SERVER.url()).tail("traced", 2).events().stream()
                        .map(event -> event.headers().get("tracestate"))
                        .toList());
    }
}
