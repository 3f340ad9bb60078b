package dev.tidemark.console;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.tidemark.access.Rights;
import dev.tidemark.access.TokensFile;
import dev.tidemark.livelog.RedisProcess;
import dev.tidemark.support.InstalledRedis;
import dev.tidemark.support.ServerProcess;
import dev.tidemark.support.Waiting;
import dev.tidemark.support.browser.BrowserPage;
import dev.tidemark.support.build.Nightly;
import io.vertx.core.json.JsonObject;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A reader without {@code admin} learns which check fails. */
@Timeout(Waiting.TEST_DEADLINE_S)
@Nightly
class ConsoleCausesIT {
    @Test
    void theNoticeLeadsToTheNameOfTheCheck(@TempDir Path dir) throws Exception {
        Path file = dir.resolve("tokens.yaml");
        String token = new TokensFile(file)
                .create("reader", new Rights(List.of("a/"), List.of(), false, false), Long.MAX_VALUE);
        try (BrowserPage page = new BrowserPage("sessionStorage.setItem('tidemark.token', '" + token + "')");
                RedisProcess redis = InstalledRedis.start(dir, "--appendonly", "yes");
                ServerProcess server = ServerProcess.start(
                        dir.resolve("data"),
                        Map.of(
                                "TIDEMARK_AUTH_TOKENS_FILE",
                                file.toString(),
                                "TIDEMARK_REDIS_URL",
                                "redis://127.0.0.1:" + redis.port()))) {
            page.open(server.url() + "/");
            page.awaitText("No stream was found here.");
            redis.close();
            page.awaitText("Something fails: Redis");
            page.click(".health.failing");
            page.awaitText("Your token may not see the figures");
            page.awaitText("The check of Redis fails.");
            assertEquals(
                    JsonObject.of("status", "failing"),
                    server.api().get("/health/ready").json());
        }
    }
}
