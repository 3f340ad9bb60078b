package dev.tidemark.release;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import dev.tidemark.event.StoredFormat;
import dev.tidemark.support.ServerProcess;
import dev.tidemark.support.Waiting;
import dev.tidemark.support.build.Nightly;
import dev.tidemark.support.client.Api;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The data of formats 1 to 6 gets today's format and today's defaults, and stays whole. */
@Nightly
class OlderDataIT {
    private static final int FLEET = 1_000;
    /** The samples whose servers are killed. The others stop in order. */
    private static final String KILLED = System.getProperty("tidemark.killed", "releases/.*|formats/6");

    @TempDir
    Path work;

    private JsonObject recorded;

    @ParameterizedTest
    @ValueSource(strings = {"releases/0.1.0/samples", "formats/3", "formats/4", "formats/5", "formats/6"})
    void manyStreamsBeginTheSharedQueue(String sample) throws Exception {
        Release.tar("-xzf", Path.of("src/test/resources", sample + ".tar.gz"), "--no-same-owner", "-C", work);
        recorded = new JsonObject(Files.readString(work.resolve("recorded.json")));
        Map<String, List<String>> events = new TreeMap<>();
        try (ServerProcess server = start("auto", 10)) {
            Api api = server.api();
            assertEquals(StoredFormat.newest(), format());
            for (String stream : Release.streams(api).fieldNames()) {
                JsonObject settings = api.get(Api.stream(stream)).json().getJsonObject("settings");
                if (settings.getString("expire_after", "none").equals("none")) {
                    events.put(stream, ids(api, stream));
                }
            }
            assertFalse(events.isEmpty());
            // So many folders take long, and only the oldest sample gets them: the others get the queue from a size.
            IntStream.range(0, sample.startsWith("releases/") ? FLEET : 1)
                    .forEach(n -> assertEquals(201, api.put("device-" + n, "{}").status()));
            events.put("device-0", List.of());
            goOn(api, events);
            if (sample.startsWith("releases/")) {
                Waiting.await().until(() -> Files.exists(work.resolve("data/needs-shared-queue")));
            }
            server.terminate();
        }
        try (ServerProcess server = start("8KiB", 100)) {
            goOn(server.api(), events);
            end(server, sample);
        }
        for (int laterSeconds : List.of(200, 300)) {
            try (ServerProcess server = start("auto", laterSeconds)) {
                goOn(server.api(), events);
                if (laterSeconds == 200) {
                    end(server, sample);
                }
            }
        }
    }

    private static void end(ServerProcess server, String sample) {
        if (sample.matches(KILLED)) {
            server.killWithRedis();
        } else {
            server.terminate();
        }
    }

    private ServerProcess start(String youngBytes, int laterSeconds) throws IOException {
        Map<String, String> settings = Release.withTier(work.resolve("tier"));
        long seconds = (recorded.getLong("ended_ms") - System.currentTimeMillis()) / 1_000 + laterSeconds;
        settings.put("TIDEMARK_TEST_CLOCK_OFFSET", seconds + "s");
        settings.put("TIDEMARK_ARCHIVE_YOUNG_BYTES", youngBytes);
        settings.put("TIDEMARK_TIER_UPLOADS_PER_MINUTE", "100000");
        return ServerProcess.start(work.resolve("data"), settings);
    }

    private int format() {
        try {
            Matcher mark = Pattern.compile("format (\\d+)").matcher(Files.readString(work.resolve("data/id")));
            return mark.find() ? Integer.parseInt(mark.group(1)) : 1;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Checks that each stream has its events, and archives one more unless the stream is finished or adopted. */
    private static void goOn(Api api, Map<String, List<String>> events) {
        events.replaceAll((stream, before) -> {
            assertEquals(before, ids(api, stream), stream);
            Api.Answer appended = api.append(stream, List.of("1"));
            if (appended.status() == 409) {
                return before;
            }
            assertEquals(201, appended.status(), appended::text);
            assertEquals(200, api.fold(stream).status(), stream);
            return Stream.concat(before.stream(), Stream.of(appended.json().getString("first")))
                    .toList();
        });
    }

    private static List<String> ids(Api api, String stream) {
        return Api.ids(api.lines(Api.stream(stream) + "/events?on_gap=continue").stream()
                .filter(line -> !line.containsKey("type"))
                .toList());
    }
}
