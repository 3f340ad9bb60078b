package dev.tidemark.server;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.access.AccessControl;
import dev.tidemark.edge.ClientLimits;
import dev.tidemark.edge.ConnectionMemory;
import dev.tidemark.edge.Connections;
import dev.tidemark.edge.FilterLimit;
import dev.tidemark.edge.RefusalLog;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.ingest.BodyMemory;
import dev.tidemark.livelog.RedisProcess;
import dev.tidemark.resp.RespEdge;
import dev.tidemark.resp.RespOptions;
import dev.tidemark.resp.ServerKeyspace;
import dev.tidemark.resp.command.CommandOptions;
import dev.tidemark.resp.command.PortWarnings;
import dev.tidemark.resp.command.ScanCursors;
import dev.tidemark.runtime.ClientMemory;
import dev.tidemark.runtime.Clock;
import dev.tidemark.runtime.VertxLoops;
import dev.tidemark.server.config.Configuration;
import dev.tidemark.server.config.ConfigurationKey;
import dev.tidemark.server.config.ConfigurationLoader;
import dev.tidemark.shard.ShardMetrics;
import dev.tidemark.stream.LiveStream;
import dev.tidemark.support.InstalledRedis;
import dev.tidemark.support.ServerProcess;
import dev.tidemark.support.Waiting;
import dev.tidemark.support.build.TestJvms;
import dev.tidemark.support.client.PlainRedis;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;
import org.junit.jupiter.api.io.TempDir;

/**
 * Redis's own tests of streams, with all reads answered by Tidemark. {@code .ci/redis-suite} gets their source and runs this. In the tests
 * without groups, writes go to a real Redis, from which a rule adopts every key.
 */
@EnabledIfSystemProperty(named = "tidemark.redis.source", matches = ".+")
class RedisSuiteIT {
    /** The tests use this database. */
    private static final String DATABASE = "9";

    private static final String RULES = "match=m*,match=n*,match=o*,match=s*,match=t*,match=v*,match=x*,match=y*";

    private final Vertx vertx = Vertx.vertx();

    @TempDir
    Path dir;

    private static <T> T await(Future<T> future) {
        try {
            return future.toCompletionStage().toCompletableFuture().get(Waiting.DEADLINE_S, TimeUnit.SECONDS);
        } catch (Exception e) {
            throw new IllegalStateException(e);
        }
    }

    private Server server(RedisProcess redis) {
        Map<ConfigurationKey<?>, String> settings = Map.of(
                ConfigurationKey.DATA,
                dir.resolve("data").toString(),
                ConfigurationKey.HTTP_PORT,
                "0",
                ConfigurationKey.ADOPT_SOURCES,
                "default=redis://127.0.0.1:" + redis.port() + "/" + DATABASE,
                ConfigurationKey.ADOPT_RULES,
                RULES);
        return Server.start(ConfigurationLoader.load(null, Map.of(), settings, Configuration.Start.NORMAL));
    }

    /** A port for Redis clients that shows what Redis still has. */
    private int port(ShardMetrics parts, PlainRedis redis) throws Exception {
        StillInRedis view = new StillInRedis(redis, parts.reads());
        Clock clock = Clock.system();
        ConnectionMemory memory =
                new ConnectionMemory(256 << 20, () -> Long.MAX_VALUE, ClientMemory.unlimited(), clock);
        int port = TestJvms.freePort();
        RespEdge edge = new RespEdge(
                new RespEdge.Parts(
                        view.reads(),
                        new ServerKeyspace(view.streams(parts.streams()), view.reads()),
                        null,
                        new BodyMemory(0, clock),
                        new AccessControl(null, null, vertx, clock),
                        new Connections(100, memory, new RefusalLog(Clock.system(), (ms, task) -> {})),
                        new ClientLimits(100, ClientLimits.NONE, new FilterLimit(FilterLimit.DEFAULT), clock),
                        new ScanCursors(0),
                        new AtomicInteger(),
                        new PortWarnings(clock),
                        new VertxLoops(vertx),
                        clock),
                new RespOptions(
                        "127.0.0.1",
                        port,
                        new CommandOptions(
                                100_000, CommandOptions.OnGap.CONTINUE, CommandOptions.OnExpire.REFUSE, false),
                        null,
                        20_000,
                        1_000));
        String unused = await(vertx.deployVerticle(edge));
        return port;
    }

    /** Waits until a rule has found the key, and its entries are taken in. */
    private static void poll(ShardMetrics parts, PlainRedis redis, String key) {
        synchronized (redis) {
            if (!redis.text("TYPE", key).equals("stream")) {
                return;
            }
        }
        StreamName name = new StreamName(key);
        while (true) {
            LiveStream stream = parts.streams().find(name);
            if (stream != null && await(parts.sources().poll(stream))) {
                return;
            }
            Waiting.ms(1);
        }
    }

    @Test
    void allTestsOfStreamsPass() throws Exception {
        try (RedisProcess redis = InstalledRedis.start(dir, "--enable-debug-command", "yes");
                PlainRedis forView = PlainRedis.at(redis.port());
                PlainRedis forPolls = PlainRedis.at(redis.port())) {
            assertEquals("OK", forView.text("SELECT", DATABASE));
            assertEquals("OK", forPolls.text("SELECT", DATABASE));
            Server server = server(redis);
            try (RedisSwitch both = new RedisSwitch(
                    redis.port(),
                    port(server.shard().metrics(), forView),
                    key -> poll(server.shard().metrics(), forPolls, key))) {
                var unused = passed(both, List.of("--single", "unit/type/stream", "--tags", "-slow -needs:repl"));
            } finally {
                server.stop();
                await(vertx.close());
            }
        }
    }

    /** The other tests of that file need counters as ids, XDEL, other types, files or replicas. */
    @Test
    void theTestsOfGroupsThatApplyPassWithoutARedis() throws Exception {
        List<String> names = Files.readAllLines(Path.of("src/test/resources/redis-cgroups-tests.txt"));
        List<String> options = new ArrayList<>(
                List.of("--single", "unit/type/stream-cgroups", "--singledb", "--tags", "-needs:debug"));
        names.forEach(name -> options.addAll(List.of("--only", name)));
        int port = TestJvms.freePort();
        try (ServerProcess server =
                        ServerProcess.start(dir.resolve("data"), Map.of(), "--resp-port", "" + port, "--resp-write");
                RedisSwitch alone = new RedisSwitch(port)) {
            String printed = passed(alone, options);
            names.forEach(name -> assertTrue(printed.contains("[ok]: " + name + " ("), name));
            server.assertCleanLog();
        } finally {
            await(vertx.close());
        }
    }

    /** Runs Redis's tests, which must pass, and gives what they printed. */
    private String passed(RedisSwitch server, List<String> options) throws Exception {
        Path log = dir.resolve("tests");
        List<String> command =
                new ArrayList<>(List.of("./runtest", "--host", "127.0.0.1", "--port", Integer.toString(server.port())));
        command.addAll(options);
        ProcessBuilder builder = new ProcessBuilder(command)
                .directory(Path.of(System.getProperty("tidemark.redis.source")).toFile())
                .redirectErrorStream(true)
                .redirectOutput(log.toFile());
        // No colors.
        builder.environment().put("TERM", "dumb");
        Process tests = builder.start();
        boolean ended = tests.waitFor(Long.getLong("tidemark.redis.seconds", 400), TimeUnit.SECONDS);
        tests.destroy();
        String printed = Files.readString(log);
        System.out.println(printed + "\n" + server.counts());
        assertTrue(ended && printed.contains("All tests passed without errors"), printed);
        return printed;
    }
}
