package dev.tidemark.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.support.Command;
import dev.tidemark.support.RunningServer;
import dev.tidemark.support.Waiting;
import dev.tidemark.support.client.Api;
import dev.tidemark.support.client.GroupAt;
import dev.tidemark.support.client.PastDays;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** Blanks and notices keep their meaning through an export and an import, and a deletion names the copies that stay. */
class ErasedEventsIT {
    private static final String ENVELOPES = "application/vnd.tidemark.events+ndjson";
    private static final String BLANK_TYPE = "application/vnd.tidemark.erased+json";
    private static final String NOTICE_TYPE = "application/vnd.tidemark.notice+json";
    private static final String NOTICE = "{\"stream\":\"o/1\",\"gap\":{\"from\":null,\"to\":null,\"reason\":\"lost\"}}";

    @RegisterExtension
    static final RunningServer SERVER = new RunningServer(Map.of());

    @TempDir
    Path dir;

    private final Api api = SERVER.api();

    private static Command run(String... words) {
        return Command.against(SERVER.url(), words).succeeded();
    }

    private String export(String stream) throws IOException {
        return Files.write(dir.resolve(stream), run("export", stream).out()).toString();
    }

    private List<Boolean> marks(String stream) {
        return api.events(Api.stream(stream) + "/events").stream()
                .map(event -> event.getBoolean("erased", false))
                .toList();
    }

    private List<JsonObject> matches(String stream, String filter) {
        return api.events(Api.stream(stream) + "/events?" + Api.filter(filter));
    }

    @Test
    void aTerminalAsksAboutAPrunedEventAndSendsTheRequest() {
        // With this limit, each day has its file. In a long file, the limit would erase the event too.
        api.put("pruned", "{\"archive_max_age\":\"10d\"}");
        String oldest = new PastDays(2).archive(api, "pruned", 20, 0).get(0);
        Waiting.await()
                .until(() -> api.get(Api.stream("pruned") + "/events/" + oldest).status() == 410);

        Run asked = new Run().onTerminal().input("y\n");
        assertEquals(1, asked.command("erase", "pruned", "--id", oldest, "--url", SERVER.url()));
        assertTrue(asked.err().contains("Erase 1 event of 'pruned' for good?"), asked.err());
        assertTrue(asked.err().contains("the request is recorded"), asked.err());
    }

    @Test
    void anImportedBlankIsABlank() throws IOException {
        String jobs = "{\"data\":{\"n\":1},\"time\":\"2025-01-01T00:00:00Z\"}\n".repeat(3);
        assertEquals(201, api.append("old", ENVELOPES, jobs.getBytes(UTF_8)).status());
        String second = Api.ids(api.events(Api.stream("old") + "/events")).get(1);
        run("erase", "old", "--id", second, "--yes");
        String file = export("old");

        run("import", "new", file);
        run("import", "by-time", file, "--by-time");

        for (String copy : List.of("new", "by-time")) {
            assertEquals(List.of(false, true, false), marks(copy));
            assertEquals(List.of(), matches(copy, "@.n != 1"));
            GroupAt group = new GroupAt(api, copy, "g");
            assertEquals(201, group.put("{}").status());
            assertEquals(2, group.take(9).size());
        }
        Command again = run("import", "new", file);
        assertTrue((again.text() + again.err()).contains("passed over 3"), again::text);
        assertEquals(Files.readString(Path.of(file)), run("export", "new").text());
        assertEquals(
                api.get(Api.stream("old") + "/events/" + second).status(),
                api.get(Api.stream("new") + "/events/" + second).status());
        run("erase", "new", "--id", second, "--yes");
    }

    @Test
    void anImportedNoticePassesFiltersAndStopsAGroup() throws IOException {
        String line = "{\"id\":\"EVT0TFZRAEOZcW\",\"content_type\":\"" + NOTICE_TYPE + "\",\"data\":" + NOTICE + "}\n";
        run(
                "import",
                "noticed",
                Files.writeString(dir.resolve("of-a-collection"), line).toString());

        Command export = Command.against(SERVER.url(), "export", "noticed");
        assertEquals(line, export.text());
        assertEquals(1, export.exit(), export::err);
        assertEquals(
                1,
                api.get(Api.stream("noticed") + "/events")
                        .json()
                        .getJsonArray("gaps")
                        .size());
        assertEquals(
                1,
                api.get(Api.stream("noticed") + "/events?" + Api.filter("@.n == 1"))
                        .json()
                        .getJsonArray("events")
                        .size());
        GroupAt group = new GroupAt(api, "noticed", "g");
        assertEquals(201, group.put("{\"on_gap\":\"stop\"}").status());
        Command stopped = Command.against(SERVER.url(), "consume", "noticed", "g", "--until-done");
        assertEquals(1, stopped.exit(), stopped::err);
        assertEquals("", stopped.text());
    }

    @Test
    void dataWithTheseTypesStaysData() throws IOException {
        for (String payload : List.of("{\"erased\":true}", "{\"secret\":1}")) {
            assertEquals(
                    201,
                    api.append("plain", BLANK_TYPE, payload.getBytes(UTF_8)).status());
        }
        for (String payload : List.of("[]", "{\"gap\":1}", "{\"gap\":{\"reason\":1}}", "{\"gap\":{}}", NOTICE)) {
            assertEquals(
                    201,
                    api.append("plain", NOTICE_TYPE, payload.getBytes(UTF_8)).status());
        }
        String envelope = "{\"content_type\":\"" + BLANK_TYPE + "\",\"data\":{\"erased\":true}}";
        assertEquals(
                201, api.append("plain", ENVELOPES, envelope.getBytes(UTF_8)).status());

        run("import", "plain-copy", export("plain"));

        for (String stream : List.of("plain", "plain-copy")) {
            assertEquals(8, marks(stream).size());
            assertFalse(marks(stream).contains(true));
            assertEquals(List.of(), matches(stream, "@.n == 1"));
        }
    }

    @Test
    void theBlankOfACopyMatchesNoFilterAndStaysOneThroughAnImport() throws IOException {
        assertEquals(201, api.put("all-users", "{\"collect\":\"users/\"}").status());
        api.append("users/7", List.of("{\"secret\":1}", "{\"open\":2}"));
        assertEquals(1, matches("all-users", "@.data.secret == 1").size());
        String id = api.events(Api.stream("users/7") + "/events").get(0).getString("id");

        run("erase", "users/7", "--id", id, "--yes");
        run("import", "all-users-copy", export("all-users"));

        for (String stream : List.of("all-users", "all-users-copy")) {
            assertEquals(List.of(true, false), marks(stream));
            assertEquals(List.of(), matches(stream, "@.data.secret == 1"));
            assertEquals(1, matches(stream, "@.stream == 'users/7'").size());
            assertFalse(run("read", stream).text().contains("secret"));
        }
    }

    @Test
    void aDeletionNamesTheCollectionsThatKeepCopies() {
        assertEquals(201, api.put("all-€", "{\"collect\":\"orders/\"}").status());
        List.of("orders/1", "orders/2", "other/1", "other/2").forEach(stream -> api.append(stream, List.of("1")));

        Api.Answer deleted = api.delete("orders/1");
        assertEquals(204, deleted.status());
        assertTrue(hint(deleted).orElseThrow().endsWith("erase them too in: all-%E2%82%AC"));
        assertEquals(Optional.empty(), hint(api.delete("other/1")));

        Command command = run("streams", "delete", "orders/2", "--yes");
        assertEquals("orders/2: deleted\n", command.text());
        assertTrue(command.err().endsWith("erase them too in: all-€\n"), command::err);
        assertEquals("", run("streams", "delete", "other/2", "--yes").err());
    }

    private static Optional<String> hint(Api.Answer response) {
        return response.response().headers().firstValue("Tidemark-Hint");
    }
}
