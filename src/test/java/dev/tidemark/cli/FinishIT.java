package dev.tidemark.cli;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.sun.net.httpserver.HttpServer;
import dev.tidemark.support.RunningServer;
import dev.tidemark.support.ServerProcess;
import dev.tidemark.support.Waiting;
import dev.tidemark.support.client.Api;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.http.HttpRequest;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** The commands and streams that end, against a real server. Its clock is two hours behind that of the commands. */
@Timeout(Waiting.TEST_DEADLINE_S)
class FinishIT {
    @RegisterExtension
    static final RunningServer SERVER = new RunningServer(Map.of("TIDEMARK_TEST_CLOCK_OFFSET", "-7200s"));

    @TempDir
    Path dir;

    private static int exit(Run run, String line) {
        return run.command((line + " --url " + SERVER.url()).split(" "));
    }

    private static Run ok(String input, String line) {
        Run run = new Run().input(input);
        assertEquals(0, exit(run, line), run::err);
        return run;
    }

    private static void assertFails(int code, String words, String input, String line) {
        Run run = new Run().input(input);
        assertEquals(code, exit(run, line), run::err);
        assertTrue(run.err().contains(words), run::err);
    }

    private static String reason(Api api, String stream) {
        return api.seam(stream)
                .getJsonObject("finish", JsonObject.of("reason", "open"))
                .getString("reason");
    }

    @Test
    void tailNamesEachOfSeveralStreams() {
        ok("[1]\n[2]\n", "append several/a --finish done");
        ok("[3]\n", "append several/b --finish done");
        assertEquals(
                "several/a\t[2]\nseveral/b\t[3]\n",
                ok("", "tail --prefix several/ -n 1 --no-finish --output data").out());
        assertEquals(
                List.of("several/a", "several/a", "several/b"),
                ok("", "tail several/b several/a -f")
                        .out()
                        .lines()
                        .map(line -> new JsonObject(line).getString("stream"))
                        .sorted()
                        .toList());
        assertFails(1, "absent: ", "", "tail absent several/a");
        assertFails(1, "events of 1 stream may be missing", "", "tail absent several/a -f --wait-for 1s");
    }

    @Test
    void followersAndConsumersWaitAndEndWithTheInputOfAnAppend() {
        List<String> lines = List.of(
                "tail -f run",
                "read --follow run",
                "tail -f --filter @>0 run",
                "consume run g",
                "read --wait --limit 2 run");
        List<Run> runs = lines.stream().map(line -> new Run()).toList();
        List<CompletableFuture<Integer>> exits = IntStream.range(0, runs.size())
                .mapToObj(i -> CompletableFuture.supplyAsync(
                        () -> exit(runs.get(i), lines.get(i) + " --output data"), task -> new Thread(task).start()))
                .toList();
        Waiting.await().until(() -> runs.stream().allMatch(run -> run.err().contains("waiting for it")));
        ok("1\n2\n", "append run --finish-after-idle 1h --expire-after 1d");
        assertTrue(ok("", "append run --finish failed").out().endsWith("0 events; finished\n"));
        assertEquals(
                List.of(0, 0, 0, 0, 0),
                exits.stream().map(CompletableFuture::join).toList());
        runs.subList(0, 4).forEach(run -> assertEquals("1\n2\n", run.out()));
        assertTrue(runs.get(0).err().endsWith("the stream is finished: failed\n"), runs.get(0)::err);

        assertEquals("2\n", ok("", "tail -f --filter @>1 --output data run").out());
        assertTrue(ok("", "tail --wait -n 1 --output pretty run").out().endsWith("finish  {\"reason\":\"failed\"}\n"));
        assertTrue(ok("", "streams show run").out().contains("\"expire_after\": \"1d\""));
        assertTrue(ok("", "streams").out().lines().anyMatch(line -> line.matches("run .* finished")));
        assertFails(1, "is finished ('failed')", "3\n", "append run --retry-for forever");
    }

    @Test
    void onlyAWholeInputIsFinished() throws IOException {
        Path file = Files.writeString(dir.resolve("in"), "1\n");
        assertFails(2, "names a file", "", "append whole --finish " + file);
        assertFails(2, "allowed are 200 bytes", "", "append whole --finish " + "x".repeat(201));
        assertFails(2, "--expire-after: '5ms' is out of range", "", "append whole --expire-after 5ms");
        assertFails(2, "has no end", "", "append whole --finish --follow-file " + file);
        assertFails(1, "there is no stream", "", "streams finish whole");
        assertEquals(404, SERVER.api().get(Api.stream("whole")).status());

        ok("", "append whole " + file);
        assertFails(1, "line 1", "{\n", "append whole --bad-lines fail --finish");
        assertEquals("open", reason(SERVER.api(), "whole"));
        ok("[1,\n2]", "append whole --whole --finish");
        assertEquals("done", reason(SERVER.api(), "whole"));
        assertEquals(
                "whole: finished already\n",
                ok("", "streams finish whole again").out());

        ok("", "streams create wide stripes=2");
        assertFails(1, "the stream isn't finished", "1\n", "append wide --finish");
    }

    @Test
    void anExportHasTheFinishAndAnImportBringsItBack() {
        ok("1\n", "append source");
        assertEquals("source: finished\n", ok("", "streams finish source a\"é").out());
        String export = ok("", "export source").out();
        String id = SERVER.api().seam("source").getString("tail");
        String last = "{\"id\":\"" + id + "\",\"finish\":\"a\\\"é\"}\n";
        assertTrue(export.endsWith(last), export);

        ok(export, "import copy");
        assertEquals("a\"é", reason(SERVER.api(), "copy"));
        assertEquals(export, ok("", "export copy").out());
        assertTrue(ok(export, "import copy").out().contains("passed over 2"));
        assertFails(1, "differs in its payload", export.replace("é", "e"), "import copy");
        String typed = "{\"id\":\"" + id
                + "\",\"content_type\":\"application/vnd.tidemark.finish+json\",\"data\":{\"reason\":\"a\\\"é\"}}\n";
        assertFails(1, "differs in its finish", typed, "import copy");

        String history =
                "{\"time\":\"2025-01-01T00:00:00Z\",\"data\":1}\n{\"time\":\"2025-01-02T00:00:00Z\",\"finish\":\"old\"}\n";
        ok(history, "import --by-time history");
        assertEquals("old", reason(SERVER.api(), "history"));
        assertTrue(ok(history, "import --by-time history").out().contains("passed over 2"));
    }

    /** Passes requests on to the server, and tells of each path before that. */
    private static HttpServer proxy(Consumer<String> before) throws IOException {
        Api api = SERVER.api();
        HttpServer proxy = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        proxy.createContext("/", exchange -> {
            before.accept(exchange.getRequestURI().getPath());
            Api.Answer answer = api.send(api.request(exchange.getRequestURI().toString())
                    .method(exchange.getRequestMethod(), HttpRequest.BodyPublishers.noBody()));
            exchange.sendResponseHeaders(answer.status(), answer.bytes().length == 0 ? -1 : answer.bytes().length);
            exchange.getResponseBody().write(answer.bytes());
            exchange.close();
        });
        proxy.start();
        return proxy;
    }

    @Test
    void aBackupOutlastsStreamsThatEndMeanwhileAndARestoreTellsWhatWillExpire() throws IOException {
        ok("1\n", "append short --expire-after 1h --finish");
        ok("1\n", "append open --expire-after 1h");
        ok("1\n", "append long --expire-after 3h --finish");
        ok("1\n", "append racing");
        ok("1\n", "append going");
        HttpServer proxy = proxy(path -> {
            if (path.endsWith("/racing/segment")) {
                ok("", "streams finish racing");
                assertEquals(200, SERVER.api().fold("racing").status());
            } else if (path.endsWith("/going/fold")) {
                var unused = SERVER.api().delete("going");
            }
        });
        String backup = dir.resolve("backup").toString();
        Run run = new Run();
        try {
            assertEquals(
                    0,
                    run.command(
                            "backup",
                            backup,
                            "--url",
                            "http://127.0.0.1:" + proxy.getAddress().getPort()),
                    run::err);
        } finally {
            proxy.stop(0);
        }
        assertTrue(run.err().contains("going has expired or was deleted"), run::err);
        int left =
                SERVER.api().get("/v1/streams").json().getJsonArray("streams").size();
        assertTrue(run.out().contains("\n" + left + " streams: "), run::out);

        assertEquals(
                0,
                run.command(
                        "restore",
                        backup,
                        "--prune",
                        "--data",
                        dir.resolve("data").toString()),
                run::err);
        assertTrue(run.out().endsWith(" restored; 1 will expire at the first start\n"), run::out);
        try (ServerProcess restored = ServerProcess.start(dir.resolve("data"))) {
            Api api = restored.api();
            assertEquals(409, api.append("racing", List.of("2")).status());
            assertEquals("done", reason(api, "racing"));
            assertEquals(404, api.get(Api.stream("short") + "/tail").status());
            assertEquals(200, api.get(Api.stream("long") + "/tail").status());
            assertEquals(200, api.get(Api.stream("open") + "/tail").status());
            Run follower = new Run();
            assertEquals(0, follower.command("read", "-f", "racing", "--output", "data", "--url", restored.url()));
            assertEquals("1\n", follower.out());
            assertFalse(follower.err().contains("gap"), follower::err);
        }
    }
}
