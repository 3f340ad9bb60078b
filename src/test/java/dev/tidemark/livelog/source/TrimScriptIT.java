package dev.tidemark.livelog.source;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.tidemark.event.id.Position;
import dev.tidemark.livelog.RedisProcess;
import dev.tidemark.livelog.SourceTrim;
import dev.tidemark.support.InstalledRedis;
import dev.tidemark.support.Waiting;
import io.vertx.core.Vertx;
import io.vertx.redis.client.Command;
import io.vertx.redis.client.Redis;
import io.vertx.redis.client.Request;
import io.vertx.redis.client.Response;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Trims in a real Redis. Each key has the entries 1-0 to 9-0. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class TrimScriptIT {
    private static final long IDLE_MS = 200;

    private final Vertx vertx = Vertx.vertx();
    private RedisProcess server;
    private Redis redis;
    private int keys;

    @BeforeAll
    void start(@TempDir Path dir) throws IOException {
        server = InstalledRedis.start(dir);
        redis = Redis.createClient(vertx, "redis://127.0.0.1:" + server.port());
    }

    @AfterAll
    void stop() {
        vertx.close().await();
        if (server != null) {
            server.close();
        }
    }

    private static Request request(String line) {
        String[] words = line.split(" ", -1);
        Request request = Request.cmd(Command.create(words[0]));
        Stream.of(words).skip(1).forEach(request::arg);
        return request;
    }

    private Response send(String line) {
        return redis.send(request(line)).await();
    }

    private String newKey() {
        String key = "key" + ++keys;
        for (int ms = 1; ms <= 9; ms++) {
            var unused = send("XADD " + key + " " + ms + "-0 a b");
        }
        return key;
    }

    /** Trims in one transaction with the commands before it, and returns the oldest id that is left. */
    private String trim(String key, List<String> before, int archived, int windowFrom, boolean respectsGroups) {
        SourceTrim trim = new SourceTrim(
                "own",
                true,
                new Position(archived, 0),
                new Position(windowFrom, 0),
                Long.MAX_VALUE,
                100,
                respectsGroups,
                List.of("ignored"),
                IDLE_MS);
        List<Request> requests = new ArrayList<>(List.of(request("MULTI")));
        before.forEach(line -> requests.add(request(line)));
        requests.addAll(List.of(TrimScript.request(key, trim), request("EXEC")));
        var unused = redis.batch(requests).await();
        return oldest(key);
    }

    private String oldest(String key) {
        return send("XRANGE " + key + " - + COUNT 1").get(0).get(0).toString();
    }

    /** A group is {@code name:delivered}, or {@code name:delivered:pending:pending…}. */
    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            # archived | window from | groups              | are respected | oldest left
            8          | 6           | a:9                 | true          | 6-0
            5          | 6           | a:9                 | true          | 5-0
            8          | 6           | a:2 b:4 c:5         | true          | 2-0
            8          | 6           | a:4 b:2 c:5         | true          | 2-0
            8          | 6           | a:4 b:5 c:2         | true          | 2-0
            8          | 6           | a:9:3 b:4           | true          | 3-0
            8          | 6           | a:4 b:9:5           | true          | 4-0
            8          | 6           | a:9:2:4:7           | true          | 2-0
            8          | 6           | a:9:5:3 b:9:8:4     | true          | 3-0
            8          | 6           | a:9:7:8             | true          | 6-0
            8          | 6           | a:4 ignored:1 z:5   | true          | 4-0
            8          | 6           | a:5 ignored:1 z:4   | true          | 4-0
            8          | 6           | a:9:1 b:2           | false         | 6-0
            3          | 6           | a:9:1 b:2           | false         | 3-0
            """)
    void theOldestNeedDecides(int archived, int windowFrom, String groups, boolean areRespected, String oldest) {
        String key = newKey();
        List<String> setUp = new ArrayList<>();
        for (String group : groups.split(" ", -1)) {
            String[] parts = group.split(":", -1);
            setUp.add("XGROUP CREATE %s %s %s-0".formatted(key, parts[0], parts[1]));
            for (int i = 2; i < parts.length; i++) {
                setUp.add("XCLAIM %s %s worker%d 0 %s-0 FORCE".formatted(key, parts[0], i, parts[i]));
            }
        }
        assertEquals(oldest, trim(key, setUp, archived, windowFrom, areRespected));
    }

    @ParameterizedTest
    @CsvSource({"a, 2-0", "b, 2-0", "c, 2-0", ", 6-0"})
    void aGroupIsIdleOnlyIfAllItsConsumersAre(String active, String oldest) {
        String key = newKey();
        var unused = send("XGROUP CREATE " + key + " g 2-0");
        List.of("a", "b", "c").forEach(consumer -> send("XGROUP CREATECONSUMER " + key + " g " + consumer));
        Waiting.await()
                .until(() ->
                        send("XINFO CONSUMERS " + key + " g").get(2).get("idle").toLong() > IDLE_MS);
        List<String> use =
                active == null ? List.of() : List.of("XREADGROUP GROUP g " + active + " STREAMS " + key + " 0");
        assertEquals(oldest, trim(key, use, 8, 6, true));
    }

    private SourceTrim.Outcome keepNewest(String key, int count, Position archived, boolean createsGroup) {
        SourceTrim trim = new SourceTrim("own", createsGroup, archived, Position.ZERO, count, 100, true, List.of(), 0);
        return TrimScript.outcome(redis.send(TrimScript.request(key, trim)).await());
    }

    @ParameterizedTest
    @CsvSource({"9, 1, 9-0", "9, 3, 7-0", "9, 8, 2-0", "9, 9, 1-0", "9, 10, 1-0", "5, 3, 5-0"})
    void theNewestEntriesStay(int archived, int count, String oldest) {
        String key = newKey();

        SourceTrim.Outcome outcome = keepNewest(key, count, new Position(archived, 0), true);

        assertEquals(oldest, oldest(key));
        assertEquals(9 - send("XLEN " + key).toLong(), outcome.removed());
    }

    /** The key may have been created again, with entries that the archive lacks. */
    @ParameterizedTest
    @CsvSource({"8, true, true", "8, false, false", "10, true, false"})
    void aKeyWithoutOurGroupIsTrimmedOnlyIfItHasTheArchivedEntry(int archived, boolean createsGroup, boolean trims) {
        String key = newKey();

        SourceTrim.Outcome outcome = keepNewest(key, 3, new Position(archived, 0), createsGroup);

        assertEquals(trims, outcome.grouped());
        assertEquals(trims ? "7-0" : "1-0", oldest(key));
        assertEquals(trims ? 1 : 0, send("XINFO GROUPS " + key).size());
    }

    @ParameterizedTest
    @CsvSource({"99, 0, 100, 0", "10, 9, 10, 10", "10, 11, 11, 10", "10, 9007199254740992, 10, 9007199254740993"})
    void idsAreComparedAsExactNumbers(long neededMs, long neededSeq, long archivedMs, long archivedSeq) {
        String key = newKey();
        String needed = new Position(neededMs, neededSeq).entryId();
        Position archived = new Position(archivedMs, archivedSeq);
        List.of(needed, archived.entryId()).forEach(id -> send("XADD " + key + " " + id + " a b"));
        var unused = send("XGROUP CREATE " + key + " slow " + needed);

        assertEquals("slow", keepNewest(key, 1, archived, true).blockingGroup());

        assertEquals(needed, oldest(key));
    }
}
