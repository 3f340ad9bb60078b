package dev.tidemark.ingest;

import static dev.tidemark.support.client.Api.envelope;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.client.Lifetimes;
import dev.tidemark.client.NewEvent;
import dev.tidemark.client.TidemarkClient;
import dev.tidemark.support.RunningServer;
import dev.tidemark.support.Sample;
import dev.tidemark.support.build.Nightly;
import dev.tidemark.support.build.Smoke;
import dev.tidemark.support.client.Api;
import dev.tidemark.support.load.FlightGateway;
import io.vertx.core.json.JsonObject;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.net.http.HttpRequest;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import java.util.zip.GZIPOutputStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** {@code POST /v1/events} on one server. More kills: {@code -Dtidemark.rounds=20}. */
class ManyAppendsIT {
    private static final int ROUNDS = Integer.getInteger("tidemark.rounds", 1);

    @RegisterExtension
    static final RunningServer SERVER = new RunningServer(Map.of());

    private final Api api = SERVER.api();

    private static List<JsonObject> parts(int status, Api.Answer answer) {
        assertEquals(status, answer.status(), answer::text);
        return answer.json().getJsonArray("streams").stream()
                .map(JsonObject.class::cast)
                .toList();
    }

    private List<String> payloads(String stream) {
        return api.payloads(Api.stream(stream) + "/events");
    }

    @Test
    @Smoke
    void eachStreamGetsItsLinesOnceHoweverARetryIsCut() {
        assertEquals(201, api.put("s/striped", "{\"stripes\":4}").status());
        assertEquals(
                201, api.put("s/windowed", "{\"acceptance_window\":\"1s\"}").status());
        List<String> lines = List.of(
                envelope("s/new", 1), envelope("s/striped", 2), envelope("s/new", 3), envelope("s/windowed", 4));
        List<JsonObject> first = parts(201, api.send(api.many("p", 5, lines)));
        assertEquals(
                List.of("s/new 2", "s/striped 1", "s/windowed 1"),
                first.stream()
                        .map(part -> part.getString("stream") + " " + part.getInteger("count"))
                        .toList());

        assertEquals(
                first.get(1).getString("last"),
                parts(200, api.send(api.many("p", 5, lines.subList(1, 2))))
                        .get(0)
                        .getString("last"));
        parts(200, api.send(api.many("p", 5, lines)));
        parts(201, api.send(api.many("p", 9, List.of(envelope("s/new", 5)))));
        assertEquals(List.of("1", "3", "5"), payloads("s/new"));
        assertEquals(List.of("2"), payloads("s/striped"));
        assertEquals(List.of("4"), payloads("s/windowed"));
        assertTrue(api.get("/metrics").text().contains("route=\"append_many\""));
    }

    private static String part(String stream, int seq, String lines) {
        return JsonObject.of(
                        "stream",
                        stream,
                        "producer",
                        "p",
                        "epoch",
                        0,
                        "seq",
                        seq,
                        "content_type",
                        "application/x-ndjson",
                        "bytes",
                        lines.length())
                + "\n" + lines + "\n";
    }

    private HttpRequest.Builder shared(String... parts) {
        return api.request("/v1/events?ids=true")
                .header("Content-Type", "application/vnd.tidemark.parts")
                .POST(HttpRequest.BodyPublishers.ofString(String.join("", parts)));
    }

    private Api.Answer alone(String stream, int seq, String lines) {
        return api.send(api.request(Api.stream(stream) + "/events?ids=true")
                .headers(
                        "Content-Type",
                        "application/x-ndjson",
                        "Producer-Id",
                        "p",
                        "Producer-Epoch",
                        "0",
                        "Producer-Seq",
                        "" + seq)
                .POST(HttpRequest.BodyPublishers.ofString(lines)));
    }

    @Test
    @Smoke
    void aRetryMayTakeEitherRoute() {
        assertEquals(201, api.put("either", "{\"stripes\":4}").status());
        Api.Answer first = alone("either", 0, "1\n2");
        assertEquals(List.of("1"), first.response().headers().allValues("Tidemark-Parts"));
        assertEquals(
                first.json().getJsonArray("ids"),
                parts(200, api.send(shared(part("either", 0, "1\n2")))).get(0).getJsonArray("ids"));
        JsonObject second = parts(201, api.send(shared(part("either", 1, "3")))).get(0);
        assertEquals(second.getString("last"), alone("either", 1, "3").json().getString("last"));
        assertEquals(List.of("1", "2", "3"), payloads("either"));
    }

    @Test
    void aSharedPartFailsAloneAndBrokenFramingStoresNothing() {
        parts(201, api.send(api.many("", List.of("{\"stream\":\"p/over\",\"finish\":\"done\"}"))));
        assertEquals(400, api.send(shared(part("p/good", 0, "0"), "{}\n")).status());
        assertEquals(
                400,
                api.send(shared(part("p/good", 0, "0")).header("Idempotency-Key", "k"))
                        .status());
        assertEquals(
                413,
                api.send(shared(part("p/good", 0, "0"), part("p/many", 0, "1\n".repeat(10_000))))
                        .status());
        Api.Answer answer = api.send(shared(
                part("", 0, "1"),
                part("p/bad", 0, "{"),
                part("p/good", 0, "1"),
                part("p/seq", -1, "1"),
                part("p/large", 0, ("1".repeat(1 << 19) + "\n").repeat(4)),
                part("p/over", 0, "1")));
        assertEquals(
                List.of("400 no", "400 no", "stored", "400 no", "413 no", "409 no"),
                parts(207, answer).stream()
                        .map(part -> part.getJsonObject("problem"))
                        .map(problem -> problem == null
                                ? "stored"
                                : problem.getInteger("status") + " " + problem.getString("stored"))
                        .toList());
        assertEquals(List.of("1"), payloads("p/good"));
        parts(207, api.send(shared(part("p/bad", 0, ""))));
    }

    @Test
    void oneFinishedStreamFailsAlone() {
        parts(201, api.send(api.many("", List.of("{\"stream\":\"f/42\",\"finish\":\"done\"}"))));
        Api.Answer answer = api.send(api.many(
                "", IntStream.range(0, 100).mapToObj(n -> envelope("f/" + n, n)).toList()));
        List<JsonObject> parts = parts(409, answer);
        assertEquals("urn:tidemark:problem:conflict", answer.json().getString("type"));
        assertEquals("unknown", answer.json().getString("stored"));
        assertTrue(answer.json().getString("detail").endsWith("The other streams have their events"));
        JsonObject problem = parts.get(42).getJsonObject("problem");
        assertEquals("urn:tidemark:problem:finished no", problem.getString("type") + " " + problem.getString("stored"));
        IntStream.range(0, 100)
                .filter(n -> n != 42)
                .forEach(n -> assertEquals(
                        List.of(parts.get(n).getString("last")),
                        Api.ids(api.events(Api.stream("f/" + n) + "/events"))));
        assertEquals(
                "no",
                api.send(api.many("", List.of(envelope("f/42", 1)))).json().getString("stored"));
    }

    @Test
    void aLateEventFailsItsPartUnlessItIsRescued() {
        assertEquals(
                201,
                api.put("late", "{\"acceptance_window\":\"1s\",\"late\":\"refuse\"}")
                        .status());
        List<String> lines = List.of(envelope("on-time", 1), "{\"stream\":\"late\",\"data\":2,\"time\":1764440000000}");
        JsonObject problem = parts(409, api.send(api.many("", lines))).get(1).getJsonObject("problem");
        assertEquals("422 [2]", problem.getInteger("status") + " " + problem.getJsonArray("lines"));
        parts(201, api.send(api.many("?late=rescue", lines)));
        assertEquals(List.of("2"), payloads("late"));
    }

    @Test
    void aRefusedRequestCreatesNothing() {
        List<String> good = List.of(envelope("refused", 1));
        assertRefused(400, "line 2, column", api.many("", List.of(good.get(0), "{\"stream\":\"b\",\"data\":}")));
        assertRefused(400, "raise Producer-Epoch", api.many("", good).header("Idempotency-Key", "k"));
        assertRefused(400, "leave Producer-Seq at 0", api.many("p", 0, good).setHeader("Producer-Seq", "1"));
        assertRefused(400, "If-None-Match", api.many("", good).header("If-None-Match", "*"));
        assertRefused(400, "finish_after_idle", api.many("?ack=archived", good));
        assertRefused(415, "vnd.tidemark.events", api.many("", good).setHeader("Content-Type", "application/x-ndjson"));
        assertEquals(404, api.get(Api.stream("refused")).status());
    }

    private void assertRefused(int status, String words, HttpRequest.Builder request) {
        Api.Answer answer = api.send(request);
        assertEquals(status, answer.status(), answer::text);
        assertTrue(answer.json().getString("detail").contains(words), answer::text);
    }

    @Test
    void aLargePackedBodySetsTheLifetimesOfNewStreams() throws IOException {
        assertEquals(201, api.append("life/0", List.of("0")).status());
        ByteArrayOutputStream packed = new ByteArrayOutputStream();
        try (GZIPOutputStream gzip = new GZIPOutputStream(packed)) {
            for (int n = 0; n < 9_000; n++) {
                gzip.write((envelope("life/" + n % 3, n) + "\n").getBytes(StandardCharsets.UTF_8));
            }
        }
        List<JsonObject> parts = parts(
                201,
                api.send(api.many("?expire_after=1h", List.of())
                        .header("Content-Encoding", "gzip")
                        .POST(HttpRequest.BodyPublishers.ofByteArray(packed.toByteArray()))));
        assertTrue(parts.get(0).getString("hint").contains("keeps expire_after=none"), parts.get(0)::encode);
        assertEquals(
                "1h",
                api.get(Api.stream("life/1")).json().getJsonObject("settings").getString("expire_after"));
        assertEquals(IntStream.range(0, 3_000).mapToObj(n -> "" + (3 * n + 2)).toList(), payloads("life/2"));
    }

    @Test
    void theJavaClientsThreadsTakeTurns() {
        TidemarkClient client = TidemarkClient.at(SERVER.url());
        Lifetimes hour = Lifetimes.defaults().expireAfter(Duration.ofHours(1));
        IntStream.range(0, 8)
                .mapToObj(n -> CompletableFuture.supplyAsync(
                        () -> client.appendMany(
                                Map.of(
                                        "java/a",
                                        List.of(NewEvent.json("" + n)),
                                        "java/\"b",
                                        List.of(NewEvent.json("[\n" + n + "]"))),
                                hour),
                        task -> new Thread(task).start()))
                .toList()
                .forEach(CompletableFuture::join);
        assertEquals(8, Set.copyOf(payloads("java/a")).size());
        assertEquals(
                payloads("java/a"),
                payloads("java/\"b").stream()
                        .map(array -> array.replaceAll("\\D", ""))
                        .toList());
        assertEquals(
                "1h",
                api.get(Api.stream("java/a")).json().getJsonObject("settings").getString("expire_after"));
    }

    @Nightly
    @Test
    void flightsAreStoredOnceAndInOrderWhileTheServerIsKilled(@TempDir Path dir) {
        try (FlightGateway gateway = new FlightGateway(Sample.lines(Sample.flights(dir)), SERVER::sharedApi)) {
            for (int round = 0; round < ROUNDS; round++) {
                gateway.awaitProgress();
                SERVER.killAndRestart();
            }
            gateway.awaitProgress();
            gateway.assertAllStoredOnce();
        }
    }
}
