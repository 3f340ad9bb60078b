package dev.tidemark.release;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.tidemark.livelog.RedisProcess;
import dev.tidemark.server.Api;
import dev.tidemark.server.ServerProcess;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;

/** The first release knows no marks of formats, and must be kept out by them all the same. {@code .ci/long} builds its jar. */
@EnabledIfSystemProperty(named = "tidemark.release.jar", matches = ".+")
class OlderServerIT extends NewerFormatContract {
    @Override
    String jar() {
        return System.getProperty("tidemark.release.jar");
    }

    @Override
    String reason(String place) {
        return switch (place) {
            case "data" -> "doesn't hold an id";
            case "cluster" -> "belongs to the cluster 'needs-a-newer-version'";
            default -> "format";
        };
    }

    @Test
    void bothBuildsShareAClusterAndHandShardsBackAndForth() throws IOException {
        try (RedisProcess redis = RedisProcess.start();
                ServerProcess old = node(jar(), "old", redis)) {
            STREAMS.forEach(stream -> old.api().append(stream, List.of("1")));
            try (ServerProcess present = node(ServerProcess.jar(), "present", redis)) {
                SOON.until(() -> serves(present, 1) && serves(old, 1));
                STREAMS.forEach(stream -> assertEquals(
                        201, present.api().append(stream, List.of("2")).status()));
                present.terminate();
            }
            for (String stream : STREAMS) {
                assertEquals(List.of("1", "2"), old.api().payloads(Api.stream(stream) + "/events"));
            }
        }
    }
}
