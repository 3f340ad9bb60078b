package dev.tidemark.manual;

import static dev.tidemark.support.Waiting.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.archive.data.MountedDisk;
import dev.tidemark.backend.Runbook;
import dev.tidemark.livelog.RedisProcess;
import dev.tidemark.support.ServerProcess;
import dev.tidemark.support.Signals;
import dev.tidemark.support.Waiting;
import dev.tidemark.support.build.Nightly;
import dev.tidemark.support.build.Program;
import dev.tidemark.support.client.Api;
import dev.tidemark.support.cluster.LocalCluster;
import dev.tidemark.support.cluster.Patience;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Causes each symptom of {@code docs/on-call.md}, follows its section, and checks that work goes on with all events. */
@Nightly
@Timeout(Waiting.TEST_DEADLINE_S)
class OnCallIT {
    /** Too little free space for appends, but enough for folds. */
    private static final long LEFT_BYTES = 88L << 20;

    @TempDir
    Path folder;

    private Walkthrough reader;
    private Terminals shell;

    @BeforeEach
    void openTerminals() throws IOException {
        var unused = Stream.of(Program.CURL, Program.JQ).map(Program::path).toList();
        reader = new Walkthrough(folder, 0);
        shell = reader.terminals();
    }

    @AfterEach
    void closeTerminals() {
        reader.close();
    }

    private static String section(String heading) {
        return Stream.of(Page.of("docs/on-call.md").text().split("(?m)^## "))
                .filter(part -> part.startsWith(heading + "\n"))
                .findFirst()
                .orElseThrow();
    }

    private void run(String commands) throws IOException {
        String printed = shell.run(commands);
        assertFalse(printed.contains("exit code"), printed);
    }

    private String append(String stream, String payload) throws IOException {
        return shell.run(
                "curl -o /dev/null -w '%{http_code}' $TIDEMARK_URL/v1/streams/" + stream + "/events --json " + payload);
    }

    private String read(String stream) throws IOException {
        return shell.run("tidemark read " + stream + " --output data");
    }

    private JsonObject check(String name) throws IOException {
        return new JsonObject(shell.run("curl $TIDEMARK_URL/health/ready"))
                .getJsonObject("checks")
                .getJsonObject(name);
    }

    private void awaitRunbook(String check, String section) {
        await(section).until(() -> section.equals(check(check).getString("runbook")));
    }

    @Test
    void appendsAreRefused() throws IOException {
        shell.install("redis-cli", "'" + Program.REDIS_CLI.path() + "'");
        try (RedisProcess redis = RedisProcess.start();
                Terminals closedFirst = shell) {
            String url = "redis://127.0.0.1:" + redis.port();
            closedFirst.serve("tidemark serve --redis " + url);
            run("REDIS_URL=" + url + "; seq 3 | tidemark append orders");
            redis.ask("CONFIG", "SET", "maxmemory", "1");
            assertEquals("503", append("orders", "0"));
            awaitRunbook("redis", Runbook.REFUSED);
            awaitRunbook("keepers", Runbook.REFUSED);

            reader.follow(section("Appends are refused"));

            run("echo 4 | tidemark append orders");
            assertEquals("1\n2\n3\n4\n", read("orders"));
        }
    }

    @Test
    void theDiskFills() throws IOException {
        Path data = folder.resolve("data");
        try (MountedDisk disk = MountedDisk.on(data, 400);
                Terminals closedFirst = shell) {
            closedFirst.serve("tidemark serve");
            run("""
                OTHER_DISK=.
                seq 3 | tidemark append orders
                tidemark streams create debug live_max_events=1
                head -c 40M /dev/urandom | base64 -w 100000 | sed 's/.*/"&"/' | tidemark append debug
                curl -f -X POST $TIDEMARK_URL/v1/streams/debug/fold
                """);
            Path ballast = disk.fill(LEFT_BYTES);
            await("Redis's files have no more room to give")
                    .until(() ->
                            shell.run("du -sm data/redis | cut -f1").strip().length() == 1);
            Files.delete(ballast);
            var unused = disk.fill(LEFT_BYTES);
            await().until(() ->
                    check("disk").getString("detail").matches("appends are refused.*: 8\\d MiB are free.*"));
            assertEquals("503", append("orders", "0"));

            reader.follow(section("The disk fills"));

            await().until(() -> append("orders", "4").equals("201"));
            assertEquals("1\n2\n3\n4\n", read("orders"));
            assertEquals("560\n", shell.run("grep -c '\"data\"' debug.ndjson"));
        }
    }

    @Test
    void aGroupIsBehind() throws IOException {
        shell.serve("tidemark serve");
        run("seq 3 | tidemark append jobs; tidemark groups create jobs mail paused=true");

        reader.follow(section("A group is behind"));

        assertEquals("1\n2\n3\n", shell.run("tidemark consume jobs mail --until-done --output data"));
    }

    @Test
    void aReaderReportsAGap() throws IOException {
        shell.serve("tidemark serve");
        run("seq 3 | tidemark append orders; tidemark backup backup; tidemark restore backup --data restored");
        shell.serve("tidemark serve --data restored");
        run("echo 4 | tidemark append orders");
        Matcher end = Pattern.compile("These gaps end at (EVT\\w+)").matcher(shell.log());
        assertTrue(end.find(), shell::log);

        reader.follow(section("A reader reports a gap").replace("EVT0TFa8beP37f", end.group(1)));
    }

    @Test
    void verifyFindsDamageAgainAfterARestart() throws IOException {
        shell.serve("TIDEMARK_TEST_CLOCK_OFFSET=-3h tidemark serve");
        run("tidemark streams create orders roll=hourly live_max_events=1; seq 100000 110000 | tidemark append orders");
        shell.serve("tidemark serve");
        run("""
            file=$(find data/archive -name '*.cq4')
            echo 1 | tidemark append orders
            curl -f -X POST $TIDEMARK_URL/v1/streams/orders/fold
            printf x | dd of=$file conv=notrunc bs=1 seek=$(($(LC_ALL=C grep -aboP '\\x28\\xb5\\x2f\\xfd' $file | head -1 | cut -d: -f1) + 20))
            """);
        shell.serve("tidemark serve");
        assertEquals("ok", check("disk").getString("status"));

        String found = shell.run("tidemark verify");

        assertTrue(found.contains("exit code 1"), found);
        await().until(() -> check("disk").getString("detail").contains("damaged: orders"));
    }

    @Test
    void aStreamWasDeleted() throws IOException {
        shell.serve("tidemark serve");
        run("""
            echo 1 | tidemark append receipts
            seq 2 | tidemark append invoices
            tidemark consume invoices mail --until-done
            echo 3 | tidemark append invoices
            tidemark backup backup
            tidemark streams delete invoices --yes
            tidemark backup backup
            """);

        reader.follow(section("A stream was deleted"));

        assertEquals("1\n2\n3\n", read("invoices"));
        assertEquals("3\n", shell.run("tidemark consume invoices mail --until-done --output data"));
    }

    @Test
    void theClockWasWrong() throws IOException {
        shell.serve("TIDEMARK_TEST_CLOCK_OFFSET=-40d tidemark serve");
        run("tidemark streams create orders event_max_age=90d; seq 3 | tidemark append orders");
        shell.serve(" tidemark serve");
        awaitRunbook("keepers", Runbook.CLOCK);

        reader.follow(section("The clock was wrong"));

        String detail = check("keepers").getString("detail");
        assertTrue(detail.contains("wait for a minute after the start"), detail);
        assertEquals("1\n2\n3\n", read("orders"));
    }

    @Test
    void aShardHasNoOwner() throws Exception {
        try (LocalCluster cluster = LocalCluster.of(Files.createDirectory(folder.resolve("cluster")), 1)
                .deadAfter(Patience.SHORT)
                .with(Map.of("TIDEMARK_CLUSTER_HOLD", "1s"))) {
            ServerProcess owner = cluster.node("node-1");
            await().until(() -> owner.api().append("orders", List.of("1")).status() == 201);
            ServerProcess second = cluster.node("node-2");
            Api other = second.api();
            await().until(() -> other.get("/health/settled").status() == 200);
            long pid = owner.process().pid();
            cluster.takeTier();
            Signals.send("STOP", pid);
            try {
                run("TIDEMARK_URL=" + second.url());
                await().until(() -> other.get("/health/ready").text().contains("wait for object storage"));

                reader.follow(section("A shard has no owner"));
            } finally {
                cluster.returnTier();
                owner.kill();
            }
            await().until(() -> other.append("orders", List.of("2")).status() == 201);
            await().ignoreExceptions()
                    .until(() -> other.payloads(Api.stream("orders") + "/events"), List.of("1", "2")::equals);
        }
    }
}
