package dev.tidemark.server.health;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.archive.Trees;
import dev.tidemark.livelog.RedisProcess;
import dev.tidemark.support.Command;
import dev.tidemark.support.ServerProcess;
import dev.tidemark.support.Waiting;
import dev.tidemark.support.client.Api;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Troubles that no client is told of in time, but that an operator must know. */
class HealthWarningsIT {
    @TempDir
    Path data;

    private static JsonObject awaitCheck(Api api, String name, String status) {
        return Waiting.await(name + " is " + status)
                .until(
                        () -> api.get("/health/ready")
                                .json()
                                .getJsonObject("checks")
                                .getJsonObject(name),
                        check -> check.getString("status").equals(status));
    }

    @Test
    void aStreamThatCannotResumeFailsHealthUntilItCan() {
        try (RedisProcess redis = RedisProcess.start();
                ServerProcess server =
                        ServerProcess.start(data, Map.of(), "--redis", "redis://127.0.0.1:" + redis.port())) {
            Api api = server.api();
            assertEquals(201, api.append("orders", List.of("1")).status());
            redis.ask("ACL", "SETUSER", "default", "-xsetid");
            redis.ask("CLIENT", "KILL", "TYPE", "normal");
            Waiting.await()
                    .until(() -> awaitCheck(api, "redis", "failing")
                            .getString("detail")
                            .contains("'orders' can't resume"));
            assertEquals(503, api.get("/health/ready").status());

            redis.ask("ACL", "SETUSER", "default", "+xsetid");
            Waiting.await().until(() -> api.get("/health/ready").status() == 200);
            assertEquals(201, api.append("orders", List.of("2")).status());
        }
    }

    @Test
    void aFileThatWasPutAsideIsNamedAlsoAfterAVerification() throws IOException {
        try (ServerProcess server = ServerProcess.start(data)) {
            server.api().append("orders", List.of("1"));
            server.terminate();
        }
        Path file;
        try (Stream<Path> files = Trees.walk(data.resolve("archive"))) {
            file = files.filter(each -> each.toString().endsWith(".cq4"))
                    .findAny()
                    .orElseThrow();
        }
        Files.writeString(file.resolveSibling("20250101F.cq4.damaged"), "put aside by an earlier start");
        try (ServerProcess server = ServerProcess.start(data)) {
            awaitCheck(server.api(), "disk", "warning");
            Command.against(server.url(), "verify").succeeded();
            String detail = awaitCheck(server.api(), "disk", "warning").getString("detail");
            assertTrue(detail.contains("20250101F.cq4.damaged of orders was put aside"), detail);
            assertTrue(detail.contains("remove the file " + file.resolveSibling("20250101F.cq4.damaged")), detail);
        }
    }
}
