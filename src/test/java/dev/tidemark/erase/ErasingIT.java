package dev.tidemark.erase;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.support.Command;
import dev.tidemark.support.ServerProcess;
import dev.tidemark.support.Waiting;
import dev.tidemark.support.build.Nightly;
import dev.tidemark.support.client.Api;
import dev.tidemark.support.client.DurableAt;
import java.io.File;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Erasing with a real Redis, real threads and the command. */
class ErasingIT {
    private static ServerProcess server;
    private static Api api;

    @BeforeAll
    static void start(@TempDir Path data) {
        server = ServerProcess.start(
                data, Map.of("TIDEMARK_ERASE_WITHIN", "4s", "TIDEMARK_ARCHIVE_YOUNG_BYTES", "none"));
        api = server.api();
    }

    @AfterAll
    static void stop() {
        try (ServerProcess ended = server) {
            ended.assertCleanLog();
        }
    }

    private static List<String> ids(String stream) {
        return Api.ids(api.events(Api.stream(stream) + "/events"));
    }

    private static int delete(String stream, String below) {
        return api.send(api.request(Api.stream(stream) + below).DELETE()).status();
    }

    @Test
    void noMistakeErasesAnything() {
        api.append("safe", List.of("1", "2"));
        String id = ids("safe").get(1);
        for (String wrong : List.of(
                "",
                "?before=",
                "?before",
                "?befor=" + id,
                "?before=latest",
                "?before=" + id + "&before=" + id,
                "?before=" + id + "&to=1",
                "?to=soon",
                "?after=" + id,
                "/",
                "/x",
                "/" + id + "?before=" + id)) {
            assertEquals(400, delete("safe", "/events" + wrong), wrong);
        }
        for (String wrong : List.of("/", "/events/..", "/events/" + id + "/", "/event")) {
            assertEquals(4, delete("safe", wrong) / 100, wrong);
        }
        assertEquals(List.of("1", "2"), api.payloads(Api.stream("safe") + "/events"));
    }

    @Test
    void theCommandCountsAndNeedsConsent() {
        api.append("asked", List.of("1", "2"));
        api.fold("asked");
        api.append("asked", List.of("3", "4"));
        String id = ids("asked").get(3);
        Command refused = Command.against(server.url(), "erase", "asked", "--before", id);
        assertTrue(refused.err().contains("nothing was erased; --yes erases 3 events"), refused.err());
        assertEquals(
                "asked: 3 events erased\n",
                Command.against(server.url(), "erase", "asked", "--before", id, "--yes")
                        .succeeded()
                        .text());
        assertEquals(List.of(id), ids("asked"));
    }

    @Test
    void aNewReaderOfAnEmptiedStreamMissesNothing() {
        DurableAt stream = new DurableAt(server.url(), "emptied");
        stream.put(DurableAt.JSON, "[1,2]").expect(201);
        assertEquals(200, delete("emptied", "/events?to=2080-01-01"));
        String next = stream.get("offset=-1").header("Stream-Next-Offset");
        api.append("emptied", List.of("3"));
        assertEquals("[3]", stream.get("offset=" + next).expect(200).text());
    }

    @Test
    @Nightly
    void theCommandsNameAWrongIdAndAWildcard() {
        api.append("here", List.of("4711"));
        assertTrue(Command.against(
                        server.url(), "erase", "here", "--id", ids("here").get(0))
                .err()
                .contains("4711"));
        String err = Command.against(server.url(), "erase", "here", "--id", "EVT00000000001")
                .err();
        assertTrue(err.contains("EVT00000000001") && !err.contains("--yes"), err);
        assertTrue(Command.against(server.url(), "streams", "create", "p/*", "event_max_age=30d")
                .err()
                .contains("no wildcard"));
    }

    @Test
    void anOldTagGetsTheNewData() {
        DurableAt stream = new DurableAt(server.url(), "tagged");
        stream.put(DurableAt.JSON, "[1,2,3]").expect(201);
        String id = ids("tagged").get(1);
        String tag = stream.get("offset=-1").header("ETag");
        assertEquals(200, delete("tagged", "/events/" + id));
        DurableAt.Reply blanked = stream.get("offset=-1", "If-None-Match", tag).expect(200);
        assertEquals("[1,{\"erased\":true},3]", blanked.text());
        assertEquals(200, delete("tagged", "/events?before=" + id));
        assertEquals(
                "[{\"erased\":true},3]",
                stream.get("offset=-1", "If-None-Match", blanked.header("ETag"))
                        .expect(200)
                        .text());
    }

    @Test
    void filesAreReplacedUnderReadersAndWriters() throws IOException {
        api.put("busy", "{\"tail_capacity\":1}");
        api.append("busy", List.of("\"the-secret\""));
        api.fold("busy");
        List<String> expected = new ArrayList<>(List.of("{\"erased\":true}"));
        assertTrue(filesWith("the-secret").size() > 0);
        assertEquals(200, delete("busy", "/events/" + ids("busy").get(0)));
        CompletableFuture<Void> reader = CompletableFuture.runAsync(() -> {
            while (api.get(Api.stream("busy")).json().getBoolean("erasing")) {
                assertEquals(List.of("{\"erased\":true}"), api.payloads(Api.stream("busy") + "/events?limit=1"));
            }
        });
        Waiting.await().until(() -> {
            String next = "" + expected.size();
            expected.add(next);
            api.append("busy", List.of(next));
            api.fold("busy");
            return reader.isDone();
        });
        reader.join();
        assertEquals(List.of(), filesWith("the-secret"));
        assertEquals(expected, api.payloads(Api.stream("busy") + "/events"));
        Command.against(server.url(), "verify").succeeded();
    }

    /** A single event isn't compressed. */
    private static List<File> filesWith(String text) throws IOException {
        List<File> found = new ArrayList<>();
        search(server.data().toFile(), text, found);
        return found;
    }

    private static void search(File file, String text, List<File> found) throws IOException {
        for (File inner : Objects.requireNonNullElse(file.listFiles(), new File[0])) {
            search(inner, text, found);
        }
        if (file.isFile()) {
            try (InputStream in = Files.newInputStream(file.toPath())) {
                if (new String(in.readNBytes(1 << 20), StandardCharsets.ISO_8859_1).contains(text)) {
                    found.add(file);
                }
            } catch (NoSuchFileException replaced) {
                // The sweep of another stream is under way.
            }
        }
    }

    @Test
    void theCommandErasesAndCountsNothingAfterACursor() {
        ErasingAt stream = new ErasingAt(api, "cursor");
        api.put("cursor", "{\"acceptance_window\":\"4s\"}");
        long nowMs = System.currentTimeMillis();
        String cursor = stream.appendAt(nowMs - 3_000, List.of("0"));
        stream.appendAt(nowMs - 1_000, List.of("1", "2", "3", "4", "5"));
        stream.awaitFinal(6);
        String after = Api.stream("cursor") + "/events?after=" + cursor;
        List<String> unread = api.payloads(after);
        assertTrue(unread.containsAll(List.of("1", "2", "3", "4", "5")), unread::toString);

        String said = Command.against(server.url(), "erase", "cursor", "--before", cursor, "--yes")
                .succeeded()
                .text();
        stream.erase("?before=" + cursor);
        assertEquals(unread, api.payloads(after));
        assertEquals("cursor: " + (6 - stream.ids().size()) + " events erased\n", said);
    }

    @Test
    @Nightly
    void redisDropsTheLastEventsOfAQuietStreamWithAWindow() throws IOException {
        ErasingAt stream = new ErasingAt(api, "closed");
        api.put("closed", "{\"acceptance_window\":\"3s\"}");
        List<String> expected = new ArrayList<>(ErasingAt.texts("packed-", 12));
        expected.set(5, "\"hidden-in-a-pack\"");
        stream.appendAt(System.currentTimeMillis() - 1_000, expected);
        stream.appendAt(System.currentTimeMillis() - 900, List.of("\"hidden-alone\""));
        stream.awaitFinal(13);
        List<String> ids = stream.ids();
        stream.erase("/" + ids.get(5));
        stream.erase("/" + ids.get(12));
        stream.awaitSweep();
        ErasingAt.awaitGone(server.data(), "hidden-");

        stream.append(List.of("13"));
        stream.awaitFinal(14);
        expected.set(5, ErasingAt.BLANK);
        expected.addAll(List.of(ErasingAt.BLANK, "13"));
        assertEquals(expected, stream.payloads());
        Command.against(server.url(), "verify").succeeded();
    }
}
