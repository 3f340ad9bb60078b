package dev.tidemark.keeper;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.read.FutureIds;
import dev.tidemark.support.ServerProcess;
import dev.tidemark.support.Waiting;
import dev.tidemark.support.build.Nightly;
import dev.tidemark.support.client.Api;
import dev.tidemark.support.client.Follower;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The built server with a wall clock that is set by hours, in both directions, while it works, and over a kill. */
@Tag("failure-11")
class ClockIT {
    private static final String PLAIN = "flights";
    private static final String SORTED = "sensors";
    private static final long HOUR_MS = 3_600_000;

    @TempDir
    Path dir;

    private Path clock;
    private ServerProcess server;
    private int sent;

    private void start() {
        server = ServerProcess.start(
                dir.resolve("data"),
                Map.of(
                        "TIDEMARK_TEST_CLOCK_FILE", clock.toString(),
                        "TIDEMARK_FOLD_MAX_LAG", "300ms",
                        "TIDEMARK_REDIS_FSYNC", "everysec"));
    }

    @AfterEach
    void close() {
        if (server != null) {
            server.close();
        }
    }

    private void set(String text) throws IOException {
        long before = timesSet();
        Path next = dir.resolve("clock.next");
        Files.writeString(next, text);
        Files.move(next, clock, StandardCopyOption.ATOMIC_MOVE, StandardCopyOption.REPLACE_EXISTING);
        Waiting.await("the clock is set").until(() -> timesSet() > before);
    }

    private long timesSet() {
        return server.log().stream()
                .filter(line -> line.contains("clock is now"))
                .count();
    }

    private void append(String stream, int count) {
        List<String> lines = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            lines.add("{\"n\":" + ++sent + "}");
        }
        Api.Answer answer = server.api().append(stream, lines);
        assertEquals(201, answer.status(), answer::text);
    }

    /** Sealed and folded without being asked, whatever the clock says. */
    private void assertFoldedByItself(String stream) {
        Waiting.await(stream + " is folded").until(() -> {
            JsonObject seam = server.api().seam(stream);
            return seam.getString("tail").equals(seam.getString("watermark"));
        });
    }

    private static List<Integer> numbers(List<JsonObject> events) {
        return events.stream()
                .map(event -> event.getJsonObject("data").getInteger("n"))
                .toList();
    }

    private void assertAll(String stream, List<Integer> expected) {
        List<JsonObject> events = server.api().events(Api.stream(stream) + "/events");
        Api.assertRising(events.stream().map(event -> event.getString("id")).toList());
        assertEquals(expected.size(), new HashSet<>(numbers(events)).size());
        assertEquals(expected, numbers(events));
    }

    @Nightly
    @Test
    void idsOrderSealingAndFoldingGoOnOverStepsOfHoursInBothDirections() throws Exception {
        clock = dir.resolve("clock");
        Files.writeString(clock, "0s");
        start();
        assertEquals(
                201, server.api().put(PLAIN, "{\"chunk_duration\":\"100ms\"}").status());
        assertEquals(
                201,
                server.api()
                        .put(SORTED, "{\"chunk_duration\":\"100ms\",\"acceptance_window\":\"200ms\"}")
                        .status());
        List<Integer> plain = new ArrayList<>();
        List<Integer> sorted = new ArrayList<>();
        try (Follower follower = Follower.of(server.url(), PLAIN, "after=earliest")) {
            for (String clockSetTo : List.of("1s", "3h", "-3h", "26h 2", "-26h 0.5", "-1h 0", "0s")) {
                set(clockSetTo);
                step(PLAIN, plain);
                step(SORTED, sorted);
            }
            assertEquals(plain, numbers(follower.awaitEvents(plain.size())));
            assertEquals(List.of(), follower.messages("gap"));
        }
        assertTrue(newestAt(PLAIN) < System.currentTimeMillis() + 60_000, "no jump ahead is believed that soon");
        server.assertCleanLog();

        // Killed, and started with a clock that is a day ahead, which then is set right.
        server.kill();
        Files.writeString(clock, "26h");
        start();
        step(PLAIN, plain);
        step(SORTED, sorted);
        for (String stream : List.of("ahead", "quiet")) {
            String refusing = "{\"late\":\"refuse\",\"acceptance_window\":\"1m\"}";
            assertEquals(201, server.api().put(stream, refusing).status());
        }
        append("ahead", 1);
        set("0s");
        assertHealthSaysIdsAreAhead();
        assertTrueTimesAreTaken();
        step(PLAIN, plain);
        assertRangesByTimeReportWhatIdsHide();
        assertNothingIsStoredAtAnImpossibleTime();
        step(PLAIN, plain);

        // Killed while ids are a day ahead, and started hours before that.
        server.kill();
        Files.writeString(clock, "-5h");
        start();
        step(PLAIN, plain);
        step(SORTED, sorted);
        assertEquals(0, server.api().get(Api.stream(PLAIN) + "/audit").json().getInteger("mismatches"));
        assertEquals(0, server.api().get(Api.stream(SORTED) + "/audit").json().getInteger("mismatches"));
        server.assertCleanLog();
    }

    private void step(String stream, List<Integer> expected) {
        int before = sent;
        append(stream, 1);
        append(stream, 20);
        for (int n = before + 1; n <= sent; n++) {
            expected.add(n);
        }
        assertFoldedByItself(stream);
        assertAll(stream, expected);
    }

    private void assertHealthSaysIdsAreAhead() {
        JsonObject keepers =
                server.api().get("/health/ready").json().getJsonObject("checks").getJsonObject("keepers");
        assertTrue(keepers.getString("detail").contains("ahead of the clock"), keepers::encode);
        assertTrue(keepers.getString("detail").contains("miss the new events of '"), keepers::encode);
        assertTrue(keepers.getString("detail").contains("test.clock"), keepers::encode);
        assertTrue(newestAt(PLAIN) > System.currentTimeMillis() + 25 * HOUR_MS, "ids stay ahead");
    }

    private void assertRangesByTimeReportWhatIdsHide() {
        Api api = server.api();
        long firstMs = api.events(Api.stream(PLAIN) + "/events").get(0).getLong("at");
        long endMs = System.currentTimeMillis() + 60_000;
        Map<String, Boolean> areComplete = Map.of(
                "to=" + endMs, false,
                "from=" + (endMs - 60_500) + "&to=" + endMs, false,
                "to=" + (firstMs + 1), true,
                "from=" + firstMs, true,
                "to=" + (endMs + 30 * HOUR_MS), true);
        areComplete.forEach((range, complete) -> {
            for (String order : List.of("asc", "desc")) {
                String path = Api.stream(PLAIN) + "/events?order=" + order + "&" + range;
                List<JsonObject> lines = api.lines(path);
                for (JsonObject end : List.of(api.get(path).json(), lines.get(lines.size() - 1))) {
                    assertEquals(complete, end.getBoolean("complete"), path);
                    assertEquals(complete ? null : FutureIds.HINT, end.getString("hint"), path);
                }
                assertEquals(api.get(path).json().getJsonArray("events").size(), lines.size() - 1, path);
            }
        });
        assertEquals(
                false, api.get(Api.stream(PLAIN) + "/counts?to=" + endMs).json().getBoolean("complete"));
        assertEquals(
                true,
                api.get(Api.stream(PLAIN) + "/counts?to=" + (firstMs + 1))
                        .json()
                        .getBoolean("complete"));
        Api.Answer erasure =
                api.send(api.request(Api.stream(PLAIN) + "/events?to=" + endMs).DELETE());
        assertEquals(409, erasure.status(), erasure::text);
        assertEquals(
                true,
                api.get(Api.stream("quiet") + "/events?to=" + endMs).json().getBoolean("complete"));
    }

    private long newestAt(String stream) {
        List<JsonObject> events = server.api().events(Api.stream(stream) + "/events");
        return events.get(events.size() - 1).getLong("at");
    }

    /** Also where late events are refused: in a stream that has events ahead of the clock, and in one that nobody wrote to meanwhile. */
    private void assertTrueTimesAreTaken() {
        for (String stream : List.of("ahead", "quiet")) {
            String envelope = "{\"data\":1,\"time\":" + (System.currentTimeMillis() - 1_000) + "}";
            Api.Answer answer = server.api()
                    .append(
                            stream,
                            "application/vnd.tidemark.events+ndjson",
                            envelope.getBytes(StandardCharsets.UTF_8));
            assertEquals(201, answer.status(), answer::text);
        }
        assertTrue(newestAt("ahead") > System.currentTimeMillis() + 25 * HOUR_MS, "ids rise");
        assertTrue(newestAt("quiet") < System.currentTimeMillis() + 60_000, "other streams' ids don't matter");
    }

    private void assertNothingIsStoredAtAnImpossibleTime() throws IOException {
        for (String impossible : List.of("27000d", "-20000d")) {
            set(impossible);
            Api.Answer answer = server.api().append(PLAIN, List.of("{\"n\":0}"));
            assertEquals(503, answer.status(), answer::text);
            assertEquals("urn:tidemark:problem:clock", answer.json().getString("type"));
            assertEquals(503, server.api().get("/health/ready").status());
        }
        set("0s");
        assertEquals(200, server.api().get("/health/ready").status());
    }

    @ParameterizedTest
    @ValueSource(ints = {5, 7})
    @Nightly
    void healthNamesFiveOfTheStreamsWhoseIdsAreAhead(int streams) throws IOException {
        clock = Files.writeString(dir.resolve("clock"), "1h");
        start();
        IntStream.range(0, streams).forEach(n -> append("ahead-" + n, 1));
        assertEquals(201, server.api().put("empty", "{}").status());
        set("0s");
        assertEquals(streams > 5, keepers().contains(" and 2 more streams"), this::keepers);
        assertEquals(5, keepers().split("'ahead-", -1).length - 1, this::keepers);

        IntStream.range(0, streams)
                .forEach(
                        n -> assertEquals(204, server.api().delete("ahead-" + n).status()));
        assertTrue(keepers().contains("ahead of the clock") && !keepers().contains("miss"), this::keepers);
        assertEquals(ServerProcess.TERMINATED, server.terminate());
    }

    private String keepers() {
        return server.api()
                .get("/health/ready")
                .json()
                .getJsonObject("checks")
                .getJsonObject("keepers")
                .encode();
    }
}
