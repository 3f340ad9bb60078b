package dev.tidemark.livelog.redis;

import static dev.tidemark.livelog.LiveLogContract.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.livelog.RealLiveLog;
import dev.tidemark.livelog.RedisProcess;
import dev.tidemark.support.ServerProcess;
import dev.tidemark.support.Signals;
import dev.tidemark.support.Waiting;
import dev.tidemark.support.build.Nightly;
import dev.tidemark.support.build.Program;
import dev.tidemark.support.build.TestJvms;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.IntFunction;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Real Sentinels, of which the URL lists only some. */
class SentinelsIT {
    private static final String ONLY_THE_ADDRESS = "+hello +ping +auth +client +sentinel|get-master-addr-by-name";

    @TempDir
    Path dir;

    private final List<AutoCloseable> resources = new ArrayList<>();
    private final List<RedisProcess> sentinels = new ArrayList<>();
    private int primaryPort;
    private RedisSettings settings;
    private RealLiveLog real;

    @AfterEach
    void end() throws Exception {
        ServerProcess.closeAll(resources);
    }

    private void startPrimary() {
        RedisProcess primary = RedisProcess.start();
        resources.add(primary);
        primaryPort = primary.port();
    }

    /** @param more further lines of configuration */
    private void addSentinel(String more) throws IOException {
        int port = TestJvms.freePort();
        Path files = Files.createDirectory(dir.resolve("sentinel-" + port));
        Path configuration = Files.writeString(files.resolve("sentinel.conf"), """
                port %d
                bind 127.0.0.1
                sentinel monitor main 127.0.0.1 %d 2
                sentinel down-after-milliseconds main 3000
                %s
                """.formatted(port, primaryPort, more));
        RedisProcess sentinel =
                RedisProcess.startAt(List.of(), "127.0.0.1", port, files, configuration.toString(), "--sentinel");
        resources.add(sentinel);
        sentinels.add(sentinel);
    }

    private void start(int count, IntFunction<String> configuration) throws IOException {
        startPrimary();
        addSentinels(count, configuration);
    }

    private void addSentinels(int count, IntFunction<String> configuration) throws IOException {
        for (int i = 0; i < count; i++) {
            addSentinel(configuration.apply(i));
        }
        for (RedisProcess sentinel : sentinels) {
            Waiting.await("the Sentinels know each other")
                    .until(() -> Files.readAllLines(sentinel.directory().resolve("sentinel.conf")).stream()
                                    .filter(line -> line.startsWith("sentinel known-sentinel"))
                                    .count()
                            == count - 1);
        }
    }

    private String address(int sentinel) {
        return "127.0.0.1:" + sentinels.get(sentinel).port();
    }

    private void list(String query, int... listed) {
        use(IntStream.of(listed)
                .mapToObj(this::address)
                .collect(Collectors.joining(",", "redis+sentinel://", "/main" + query)));
    }

    private void use(String url) {
        settings = RedisSettings.of(RedisAddress.parse(url));
        real = new RealLiveLog(settings);
        resources.add(0, real);
    }

    private Sentinels known() {
        return Sentinels.of(settings.address().lookup());
    }

    private RedisAddress primary() {
        return settings.address().at("127.0.0.1", primaryPort, null);
    }

    private RedisAddress locate() {
        return await(real.onLoop(() -> known().locate(real.vertx(), settings)));
    }

    private boolean isElected() {
        return await(real.onLoop(() -> known().elect(primary(), real.vertx(), settings)));
    }

    private String warning() {
        return await(real.onLoop(() -> known().survey(primary(), real.vertx(), settings)))
                .warning();
    }

    private void awaitWarning(String part) {
        Waiting.await().pollInSameThread().until(this::warning, text -> text.contains(part));
    }

    /** Demands a refusal from now until the first Sentinel reports the others as down, and after that. */
    private void assertCutOff() {
        Waiting.await().pollInSameThread().until(() -> {
            assertFalse(isElected());
            return warning().contains("SENTINEL RESET main");
        });
        assertFalse(isElected());
    }

    @Test
    void theOthersAreLearnedWithThePasswordAndOutliveTheListedOne() throws Exception {
        start(3, i -> "requirepass secret");
        list("?sentinel_password=secret", 0);
        awaitWarning("redis.url lacks the Sentinel at " + address(2));

        sentinels.get(0).kill();

        assertEquals(primaryPort, locate().port());
        assertTrue(isElected());
        awaitWarning("the Sentinel at " + address(0) + " is unreachable");
        assertFalse(warning().contains("secret"));
    }

    @Test
    void allListedAndRunningCauseNoWarning() throws Exception {
        start(3, i -> "");
        use("redis+sentinel://localhost:%d,%s,%s/main"
                .formatted(sentinels.get(0).port(), address(1), address(2)));

        Waiting.await().pollInSameThread().until(this::warning, String::isEmpty);
    }

    @Test
    @Nightly
    void othersThatThisProcessCanNotAskCountOnlyWhileTheListedOneHearsThem() throws Exception {
        start(3, i -> i == 0 ? "user tide on >secret +@all" : "");
        list("?sentinel_user=tide&sentinel_password=secret", 0);
        awaitWarning("the Sentinel at " + address(1) + " is unreachable");
        Waiting.await().pollInSameThread().until(this::isElected);

        Signals.send("STOP", sentinels.get(1).pid());
        Signals.send("STOP", sentinels.get(2).pid());

        assertCutOff();
    }

    @Test
    void sentinelsThatAreGoneForGoodAreNamedAndBlockNoVote() throws Exception {
        start(6, i -> "");
        sentinels.subList(3, 6).forEach(RedisProcess::kill);
        for (RedisProcess sentinel : sentinels.subList(0, 3)) {
            Waiting.await()
                    .until(() -> sentinel.ask("SENTINEL", "SENTINELS", "main")
                                    .toString()
                                    .split("s_down")
                                    .length
                            == 4);
        }
        list("", 0, 1, 2);
        awaitWarning("the Sentinel at " + address(5) + " is down; if it is gone for good, send SENTINEL RESET main");

        sentinels.get(2).kill();
        assertTrue(isElected());

        sentinels.get(1).kill();
        assertCutOff();
    }

    @Test
    void withoutTheRightToListOthersTheUrlDecides() throws Exception {
        start(3, i -> "user tide on >secret " + ONLY_THE_ADDRESS);
        list("?sentinel_user=tide&sentinel_password=secret", 0, 1, 2);
        awaitWarning("doesn't allow SENTINEL MYID");

        sentinels.get(0).kill();
        awaitWarning("is unreachable");
        assertTrue(isElected());

        sentinels.get(1).kill();
        assertFalse(isElected());
    }

    @Test
    void aLearnedSentinelAndItsPrimaryMayHaveTheCertificateOfTheListedName() throws Exception {
        Process made = new ProcessBuilder((Program.OPENSSL.path()
                                + " req -x509 -newkey rsa:2048 -nodes -days 2 -subj /CN=localhost"
                                + " -addext subjectAltName=DNS:localhost -keyout key.pem -out cert.pem")
                        .split(" "))
                .directory(dir.toFile())
                .redirectErrorStream(true)
                .redirectOutput(dir.resolve("out").toFile())
                .start();
        assertTrue(made.waitFor(Waiting.DEADLINE_S, TimeUnit.SECONDS));
        String tls = "tls-cert-file %1$s/cert.pem\ntls-key-file %1$s/key.pem\ntls-ca-cert-file %1$s/cert.pem\n"
                        .formatted(dir)
                + "tls-auth-clients no\ntls-replication yes\ntls-port ";
        primaryPort = TestJvms.freePort();
        resources.add(RedisProcess.start(("--" + tls.replace("\n", " --") + primaryPort).split(" ")));
        Map<Integer, Integer> ports =
                IntStream.range(0, 3).boxed().collect(Collectors.toMap(i -> i, i -> TestJvms.freePort()));
        addSentinels(3, i -> tls + ports.get(i));
        use("rediss+sentinel://localhost:" + ports.get(0) + "/main?ca=" + dir.resolve("cert.pem"));
        awaitWarning("redis.url lacks the Sentinel at 127.0.0.1:" + ports.get(2));

        sentinels.get(0).kill();

        assertTrue(isElected());
        await(real.log().open(false));
    }

    /** The leader of a failover names the promoted replica, and describes the old primary until all replicas follow. */
    @Test
    void theLeaderOfAFailoverDoesNotVoteForTheReplacedPrimary() throws Exception {
        startPrimary();
        String follow = "--replicaof 127.0.0.1 " + primaryPort;
        RedisProcess promoted = RedisProcess.start(follow.split(" "));
        resources.add(promoted);
        RedisProcess stuck =
                RedisProcess.start((follow + " --replica-priority 0 --rename-command SLAVEOF HIDDEN").split(" "));
        resources.add(stuck);
        for (RedisProcess replica : List.of(promoted, stuck)) {
            Waiting.await().until(() -> replica.ask("INFO").toString().contains("master_link_status:up"));
        }
        addSentinel("");
        addSentinel("");
        RedisProcess leader = sentinels.get(0);
        // The second Sentinel never hears of the failover.
        for (RedisProcess server : List.of(sentinels.get(1), promoted, stuck, (RedisProcess) resources.get(0))) {
            assertEquals(List.of("OK"), server.ask("ACL", "SETUSER", "default", "-publish"));
        }
        list("", 0, 1);
        Waiting.await().pollInSameThread().until(this::isElected);

        Waiting.await().until(() -> leader.ask("SENTINEL", "FAILOVER", "main").equals(List.of("OK")));
        Waiting.await()
                .until(() -> leader.ask("SENTINEL", "GET-MASTER-ADDR-BY-NAME", "main")
                        .contains(Integer.toString(promoted.port())));

        assertFalse(isElected());
    }
}
