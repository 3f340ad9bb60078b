package dev.tidemark.client.scenarios;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.support.build.Nightly;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A proxy passes an append on, and responds with a status of its own. No client stores an event twice, or reports a stored one as not stored. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class ProxyStatusesIT {
    private static final String OWN_ROUTE = "/v1/streams/";
    private static final String SHARED_ROUTE = "/v1/events";
    private static final int CALLS = 100;
    private static final int CHARS = 220;
    private static final int LARGE_BYTES = 5_000;

    private record Call(String stream, String text, JsonObject outcome) {}

    private final List<Driver> drivers = new ArrayList<>();

    private GuardedServer server;

    @BeforeAll
    void start(@TempDir Path folder) throws Exception {
        server = new GuardedServer(folder, null);
        drivers.addAll(Driver.start(server::url, Files.writeString(folder.resolve("token"), server.lastingToken)));
    }

    @AfterEach
    void heal() {
        drivers.forEach(client -> client.proxy.heal());
    }

    @AfterAll
    void stop() {
        drivers.forEach(Driver::close);
        if (server != null) {
            server.close();
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {408, 413})
    void aBatchIsStoredOnceAndAcknowledged(int status) {
        Driver.each(drivers, "once-" + status, (client, stream) -> {
            client.proxy.replaceResponses(OWN_ROUTE, LARGE_BYTES, status, 1);
            assertAllAcknowledged(run(client, stream, 1, CALLS));
        });
    }

    @Nightly
    @ParameterizedTest
    @ValueSource(ints = {400, 415, 422, 429, 504})
    void soIsOneAfterAnotherStatus(int status) {
        aBatchIsStoredOnceAndAcknowledged(status);
    }

    /** These are retried only once Tidemark has responded. */
    @Nightly
    @ParameterizedTest
    @ValueSource(ints = {302, 404, 500})
    void aBatchIsStoredOnceAfterAnErrorPage(int status) {
        Driver.each(drivers, "page-" + status, (client, stream) -> {
            client.proxy.replaceResponses(OWN_ROUTE, LARGE_BYTES, status, 1);
            run(client, stream, 1, CALLS);
        });
    }

    @Test
    void aStoredBatchIsFoundAfterItWentInHalves() {
        Driver.each(drivers, "halves", (client, stream) -> {
            client.proxy.replaceResponses(OWN_ROUTE, LARGE_BYTES, 408, 3);
            assertAllAcknowledged(run(client, stream, 1, CALLS));
        });
    }

    @Nightly
    @ParameterizedTest
    @ValueSource(ints = {400, 408, 413})
    void halvesPassAProxyThatNeverPassesTheWhole(int status) {
        Driver.each(drivers, "never-" + status, (client, stream) -> {
            client.proxy.refuseBodies(LARGE_BYTES, status);
            assertAllAcknowledged(run(client, stream, 1, CALLS));
        });
    }

    @Nightly
    @ParameterizedTest
    @ValueSource(ints = {400, 403, 408, 413, 499})
    void aBatchWhoseResponseNeverPassesIsInDoubt(int status) {
        Driver.each(drivers, "doubt-" + status, (client, stream) -> {
            client.proxy.replaceResponses(OWN_ROUTE, LARGE_BYTES, status, Integer.MAX_VALUE);
            List<Call> calls = run(client, stream, 1, CALLS, "deadline_ms", 3_000);
            assertTrue(calls.stream().anyMatch(call -> "unknown".equals(call.outcome.getString("stored"))));
        });
    }

    @ParameterizedTest
    @ValueSource(ints = {302, 400, 403, 404, 405, 408, 499})
    void aSingleTryIsInDoubtAndLaterCallsGoOn(int status) {
        Driver.each(drivers, "single-" + status, (client, stream) -> {
            client.proxy.replaceResponses(OWN_ROUTE, 0, status, 1);
            List<Call> calls = run(client, stream, 1, 3, "one_try", true, "callers", 1);
            assertEquals("unknown", calls.get(0).outcome.getString("stored"));
            assertAllAcknowledged(calls.subList(1, 3));
        });
    }

    @Nightly
    @ParameterizedTest
    @ValueSource(ints = {302, 400, 403, 404, 408, 413, 429, 499, 504})
    void aSharedRequestIsStoredOnce(int status) {
        Driver.each(drivers, "shared-" + status, (client, stream) -> {
            client.proxy.replaceResponses(SHARED_ROUTE, 0, status, 1);
            assertAllAcknowledged(run(client, stream, 40, 10 * CALLS));
        });
    }

    @Nightly
    @ParameterizedTest
    @ValueSource(ints = {408, 413})
    void aStoredPartIsFoundAfterItsOwnRouteHasRefusedIt(int status) {
        Driver.each(drivers, "part-" + status, (client, stream) -> {
            client.proxy.replaceResponses("POST", LARGE_BYTES, status, 12);
            run(client, stream, 20, 10 * CALLS);
        });
    }

    /** Makes calls to some streams in turn, under a URL that the client hasn't used. Compares the outcomes with the streams. */
    private List<Call> run(Driver client, String prefix, int streams, int count, Object... options) throws IOException {
        List<List<String>> plan = IntStream.range(0, count)
                .mapToObj(n -> List.of(prefix + "/" + n % streams, "%04d".formatted(n) + "x".repeat(CHARS)))
                .toList();
        String url = client.url + "/as/" + prefix.replace('/', '-');
        client.run(
                "calls",
                "",
                Stream.concat(Stream.of("calls", plan, "callers", 0, "url", url), Stream.of(options))
                        .toArray());
        assertTrue(client.proxy.hasStruck(), "the appends met no fault");
        JsonArray outcomes = client.end().getJsonArray("outcomes");
        List<Call> calls = IntStream.range(0, count)
                .mapToObj(n -> new Call(plan.get(n).get(0), plan.get(n).get(1), outcomes.getJsonObject(n)))
                .toList();
        calls.stream().map(Call::stream).distinct().forEach(stream -> compare(stream, calls));
        return calls;
    }

    private void compare(String stream, List<Call> calls) {
        List<JsonObject> events = server.get(stream, "/events?limit=1000").getJsonArray("events").stream()
                .map(JsonObject.class::cast)
                .toList();
        List<String> texts = events.stream()
                .map(event -> event.getJsonArray("data").getString(0))
                .toList();
        assertEquals(texts.stream().distinct().count(), texts.size(), "events are stored twice");
        assertEquals(texts.stream().sorted().toList(), texts);
        for (Call call : calls) {
            if (call.stream.equals(stream) && !"unknown".equals(call.outcome.getString("stored"))) {
                int at = texts.indexOf(call.text);
                assertEquals(
                        at < 0 ? null : events.get(at).getString("id"),
                        call.outcome.getString("id"),
                        call.outcome::encode);
            }
        }
    }

    private static void assertAllAcknowledged(List<Call> calls) {
        calls.forEach(call -> assertTrue(call.outcome.containsKey("id"), call.outcome::encode));
    }
}
