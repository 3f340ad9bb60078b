package dev.tidemark.adopt;

import static dev.tidemark.livelog.LiveLogContract.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.adopt.AdoptionStatus.State;
import dev.tidemark.event.settings.Adoption;
import dev.tidemark.event.settings.Setting;
import dev.tidemark.event.settings.Units;
import dev.tidemark.livelog.OldestRedis;
import dev.tidemark.livelog.RedisProcess;
import dev.tidemark.livelog.process.RedisBinary;
import dev.tidemark.livelog.redis.RedisAddress;
import dev.tidemark.livelog.source.RedisSources;
import dev.tidemark.runtime.Clock;
import dev.tidemark.runtime.VertxLoops;
import dev.tidemark.stream.LiveStream;
import dev.tidemark.stream.SafeMark;
import dev.tidemark.support.Waiting;
import dev.tidemark.support.build.SkippedTests;
import dev.tidemark.support.build.Smoke;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Adoption from a real Redis: the one that is installed or shipped, which counts entries, and Redis 6.2, which doesn't. */
class AdoptionIT {
    private static final Map<Setting, Long> NO_WINDOW = Map.of(
            Setting.LIVE_MAX_EVENTS, Units.NONE, Setting.LIVE_MAX_AGE, Units.NONE, Setting.LIVE_MAX_BYTES, Units.NONE);
    /** Adds entries in one step, so that nobody can read in between. */
    private static final String ADD = """
            for i = 1, ARGV[2] do redis.call('XADD', KEYS[1], 'MAXLEN', ARGV[3], '*', 'n', ARGV[1] + i) end""";

    private final Vertx vertx = Vertx.vertx();
    private final FakeAdoptedWriter takeIn = new FakeAdoptedWriter();
    private RedisProcess redis;
    private AdoptVerticle verticle;

    /** Versions of Redis. */
    enum Version {
        INSTALLED,
        OLDEST;

        RedisBinary binary() throws IOException {
            String path = Objects.requireNonNullElse(System.getenv("PATH"), "");
            RedisBinary found = this == OLDEST
                    ? OldestRedis.orShipped()
                    : RedisBinary.find(path, Path.of("target", "redis-bin"), false);
            SkippedTests.unless(
                    found.version().startsWith("6.") == (this == OLDEST),
                    "Only Redis " + found.version() + " runs here");
            return found;
        }
    }

    private void start(Version version) throws IOException {
        redis = RedisProcess.start(version.binary());
    }

    private void adoptFrom(RedisAddress address, String... rules) {
        AdoptVerticle.Ports ports = new AdoptVerticle.Ports(
                new RedisSources(vertx, address, Clock.system()),
                takeIn,
                takeIn,
                (source, key) -> {
                    adopt(key, Map.of());
                    return Future.succeededFuture(true);
                },
                new IgnoredKeys(Path.of("target", "no-left-keys")),
                SafeMark.NOT_NEEDED,
                Clock.system(),
                "tidemark:",
                1 << 20);
        verticle = new AdoptVerticle(
                "shop", List.of(rules).stream().map(KeyPattern::new).toList(), ports, new VertxLoops(vertx));
        await(vertx.deployVerticle(verticle));
    }

    @AfterEach
    void close() {
        await(vertx.close());
        if (redis != null) {
            redis.close();
        }
    }

    private LiveStream adopt(String key, Map<Setting, Long> more) {
        Map<Setting, Long> settings = new HashMap<>(NO_WINDOW);
        settings.putAll(more);
        LiveStream stream = takeIn.create(key, settings);
        verticle.adopter().adopt(stream, new Adoption("shop", key));
        return stream;
    }

    private void add(String key, int after, int count, int keep) {
        assertEquals(
                List.of(),
                redis.ask("EVAL", ADD, "1", key, "" + after, "" + count, "" + keep),
                "EVAL has nothing to answer");
    }

    private static List<String> numbers(int after, int count) {
        return IntStream.rangeClosed(after + 1, after + count)
                .mapToObj(i -> "{\"n\":\"" + i + "\"}")
                .toList();
    }

    private static void until(String what, Callable<Boolean> condition) {
        Waiting.await(what).pollInterval(Duration.ofMillis(5)).until(condition);
    }

    @ParameterizedTest
    @EnumSource(Version.class)
    void producersMayTrimRenameAndRewriteAndNothingIsMissedUntold(Version version) throws IOException {
        start(version);
        add("orders", 0, 500, 300);
        adoptFrom(redis.address());
        LiveStream orders = adopt("orders", Map.of());
        List<String> expected = new ArrayList<>(numbers(200, 300));
        until("history is taken in", () -> takeIn.events(orders).size() == 300);
        for (int i = 0; i < 20; i++) {
            add("orders", 500 + 100 * i, 100, 300);
            expected.addAll(numbers(500 + 100 * i, 100));
            int count = expected.size();
            until("entries are taken in", () -> takeIn.events(orders).size() == count);
        }
        assertEquals(expected, takeIn.texts(orders));
        assertEquals(List.of(), takeIn.losses);

        add("orders", 2_500, 1_000, 300);
        expected.addAll(numbers(3_200, 300));
        until("the rest is taken in", () -> takeIn.events(orders).size() == expected.size());
        assertEquals(expected, takeIn.texts(orders));
        boolean counts = version == Version.INSTALLED;
        assertEquals(List.of(counts ? 700L : -1), takeIn.losses);

        redis.ask("RENAME", "orders", "elsewhere");
        until("the key is away", () -> status(orders).state() == State.AWAY);
        redis.ask("SET", "orders", "x");
        until("a key of another type is named", () -> status(orders).trouble().endsWith("isn't a stream"));
        assertEquals(State.PAUSED, status(orders).state());
        redis.ask("DEL", "orders");
        until("the key is away again", () -> status(orders).state() == State.AWAY);
        redis.ask("RENAME", "elsewhere", "orders");
        until("the key is back", () -> status(orders).state() == State.LIVE);

        redis.ask("DEL", "orders");
        redis.ask("XADD", "orders", "5-1", "n", "1");
        until("there is a new history", () -> takeIn.streams.size() == 2);
        LiveStream anew = takeIn.streams.get(1);
        until("it has the new entry", () -> takeIn.texts(anew).equals(numbers(0, 1)));
        redis.ask("XADD", "orders", "9223372036854775808-1", "n", "2");
        until("an id at 2^63 is refused", () -> status(anew).state() == State.PAUSED);
        assertTrue(status(anew).trouble().contains("9223372036854775808-1"), status(anew)::trouble);
    }

    private AdoptionStatus status(LiveStream stream) {
        return verticle.adopter().status(stream);
    }

    @ParameterizedTest
    @EnumSource(Version.class)
    void aTrimTakesNothingFromAConsumerGroup(Version version) throws Exception {
        start(version);
        redis.ask("XGROUP", "CREATE", "orders", "billing", "0", "MKSTREAM");
        redis.ask("XGROUP", "CREATE", "orders", "audit", "0");
        adoptFrom(redis.address());
        LiveStream orders = adopt("orders", Map.of(Setting.LIVE_MAX_EVENTS, 10L));
        List<String> read = new ArrayList<>();
        for (int i = 0; i < 40; i++) {
            add("orders", 25 * i, 25, 1_000_000);
            takeIn.fold(orders, verticle.adopter());
            readAs("billing", read);
            readAs("audit", new ArrayList<>());
        }
        until("all is taken in", () -> takeIn.events(orders).size() == 1_000);
        while (readAs("billing", read) > 0) {
            takeIn.fold(orders, verticle.adopter());
        }
        assertEquals(IntStream.rangeClosed(1, 1_000).mapToObj(String::valueOf).toList(), read);
        takeIn.fold(orders, verticle.adopter());
        until("the other group is named", () -> status(orders).blockingGroup().equals("audit"));
        assertTrue(Integer.parseInt(redis.ask("XLEN", "orders").get(0)) > 10);
        redis.ask("XGROUP", "DESTROY", "orders", "audit");
        takeIn.fold(orders, verticle.adopter());
        until("it is trimmed to its window", () -> redis.ask("XLEN", "orders").equals(List.of("10")));
        assertEquals(List.of(), takeIn.losses);
        await(verticle.adopter().leave(orders));
        assertEquals(
                1,
                redis.ask("XINFO", "GROUPS", "orders").stream()
                        .filter("name"::equals)
                        .count());
    }

    /** Reads and acknowledges up to 20 entries; returns their number. */
    private int readAs(String group, List<String> read) {
        List<String> answer = redis.ask("XREADGROUP", "GROUP", group, "one", "COUNT", "20", "STREAMS", "orders", ">");
        // The key, and then of each entry: id, name, value.
        for (int i = 1; i < answer.size(); i += 3) {
            read.add(answer.get(i + 2));
            redis.ask("XACK", "orders", group, answer.get(i));
        }
        return answer.size() / 3;
    }

    @ParameterizedTest
    @EnumSource(Version.class)
    void theRightsThatTheErrorNamesAreEnough(Version version) throws IOException {
        start(version);
        add("orders", 0, 10, 10);
        redis.ask("ACL", "SETUSER", "tidemark", "on", ">secret", "~other", "+hello", "+ping", "+client|tracking");
        adoptFrom(RedisAddress.parse("redis://tidemark:secret@127.0.0.1:" + redis.port()));
        LiveStream orders = adopt("orders", Map.of());
        until("it says what is missing", () -> status(orders).trouble().contains("ACL SETUSER tidemark"));
        String command = status(orders).trouble().replaceAll("(?s).*(ACL SETUSER .*)", "$1");
        assertEquals(List.of("OK"), redis.ask(command.replace(">…", ">secret").split(" ")), command);
        until("the entries are taken in", () -> takeIn.events(orders).size() == 10);
        until("its state says so", () -> status(orders).state() == State.LIVE);
    }

    @ParameterizedTest
    @EnumSource(Version.class)
    @Smoke
    void rulesFindKeysThatExistAndNewOnes(Version version) throws IOException {
        start(version);
        add("run:1:events", 0, 3, 10);
        redis.ask("SET", "run:1:state", "x");
        redis.ask("SET", "run:text:events", "x");
        adoptFrom(redis.address(), "run:*:events", "run:1*");
        until("the key that exists is found", () -> takeIn.streams.size() == 1);
        String many = "for i = 2, 2001 do redis.call('XADD', 'run:' .. i .. ':events', '*', 'n', i)"
                + " redis.call('SET', 'run:' .. i .. ':state', 'x') end";
        redis.ask("EVAL", many, "0");
        until("new ones are found", () -> takeIn.streams.size() >= 2_001);
        until(
                "their entries are taken in",
                () -> takeIn.streams.stream()
                        .allMatch(stream -> !takeIn.events(stream).isEmpty()));
        assertEquals(2_001, takeIn.streams.size(), "each key is found once");

        // Messages of changes and answers come at the same time, and each answer must reach its own key.
        String more = "for i = 2, 2001 do redis.call('XADD', 'run:' .. i .. ':events', '*', 'n', i) end";
        for (int i = 0; i < 20; i++) {
            redis.ask("EVAL", more, "0");
        }
        until(
                "all is taken in",
                () -> takeIn.streams.stream()
                        .allMatch(stream -> takeIn.events(stream).size()
                                == (stream.name().value().equals("run:1:events") ? 3 : 21)));
        for (LiveStream stream : takeIn.streams.subList(1, 2_001)) {
            String number = stream.name().value().split(":", -1)[1];
            assertEquals(Collections.nCopies(21, "{\"n\":\"" + number + "\"}"), takeIn.texts(stream));
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"-client", "-info -config"})
    void aUserWithFewRightsStillGetsEachEntry(String denied) throws IOException {
        start(Version.INSTALLED);
        add("orders", 0, 3, 10);
        assertEquals(List.of("OK"), redis.ask(("ACL SETUSER few on >secret ~* +@all " + denied).split(" ")));
        adoptFrom(RedisAddress.parse("redis://few:secret@127.0.0.1:" + redis.port()));
        LiveStream orders = adopt("orders", Map.of());
        until("the history is taken in", () -> takeIn.events(orders).size() == 3);

        add("orders", 3, 2, 10);

        until("later entries are taken in", () -> takeIn.texts(orders).equals(numbers(0, 5)));
        assertEquals(
                denied.equals("-client"),
                verticle.adopter().warnings().stream()
                        .anyMatch(warning -> warning.contains("refuses CLIENT TRACKING")));
    }

    @Test
    void aFlushIsNoticedAndLeavesNoGroupToRemove() throws Exception {
        start(Version.INSTALLED);
        add("orders", 0, 3, 10);
        adoptFrom(redis.address(), "run:*");
        LiveStream orders = adopt("orders", Map.of(Setting.LIVE_MAX_AGE, 3_600_000L));
        until("the history is taken in", () -> takeIn.events(orders).size() == 3);
        takeIn.fold(orders, verticle.adopter());
        until(
                "the key has our group",
                () -> !redis.ask("XINFO", "GROUPS", "orders").isEmpty());
        assertEquals(List.of("3"), redis.ask("XLEN", "orders"));

        redis.ask("FLUSHALL");

        until("the key is away", () -> status(orders).isKeyGone());
        await(verticle.adopter().leave(orders));
        assertEquals(List.of("0"), redis.ask("DBSIZE"));
    }

    /** One call removes at most 10,000 entries. */
    @Test
    void aLongKeyIsTrimmedInSeveralCalls() throws IOException {
        start(Version.INSTALLED);
        add("orders", 0, 25_000, 1_000_000);
        adoptFrom(redis.address());
        LiveStream orders = adopt("orders", Map.of(Setting.LIVE_MAX_EVENTS, 10L));
        until("all is taken in", () -> takeIn.events(orders).size() == 25_000);

        takeIn.fold(orders, verticle.adopter());

        until("it is trimmed to its window", () -> redis.ask("XLEN", "orders").equals(List.of("10")));
        assertEquals(List.of(), takeIn.losses);
    }
}
