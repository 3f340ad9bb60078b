package dev.tidemark.livelog;

import static dev.tidemark.livelog.LiveLogContract.await;
import static dev.tidemark.livelog.LiveLogContract.events;
import static dev.tidemark.livelog.LiveLogContract.longs;
import static dev.tidemark.livelog.LiveLogContract.ordinals;
import static dev.tidemark.livelog.PackContract.noted;
import static dev.tidemark.livelog.PackContract.pack;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.event.id.Generation;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.event.id.StripeId;
import dev.tidemark.livelog.redis.RedisAddress;
import dev.tidemark.livelog.redis.RedisSettings;
import io.vertx.core.Future;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInfo;

/** Packs in the states that only a real Redis has. Of the packs of one moment, the first goes alone, and the others wait for its answer. */
final class RedisPacksIT {
    private static RedisProcess redis;
    private static DelayProxy proxy;
    private static RedisSettings settings;
    private static RealLiveLog real;

    private final List<String> answers = Collections.synchronizedList(new ArrayList<>());
    private StripeId stripe;
    private StripeAppender appender;

    @BeforeAll
    static void start() throws IOException {
        redis = RedisProcess.start();
        proxy = new DelayProxy(redis.port());
        settings = RealLiveLog.patient(RedisAddress.parse("redis://127.0.0.1:" + proxy.port()));
        real = new RealLiveLog(settings);
    }

    @AfterAll
    static void stop() {
        real.close();
        proxy.close();
        redis.close();
    }

    @BeforeEach
    void connect(TestInfo test) {
        StreamName name =
                new StreamName("s" + Integer.toHexString(test.getDisplayName().hashCode()));
        stripe = new StripeId(new StreamId(name, new Generation(7)), 0);
        appender = real.appender();
        await(real.onLoop(() -> appender.create(stripe)));
    }

    private Future<Void> packed(long from, long through) {
        return noted(answers, Long.toString(from), appender.append(stripe, pack(from, through, 0)));
    }

    private void threePacks() {
        await(real.onLoop(() -> Future.all(packed(1, 10), packed(11, 20), packed(21, 30))));
    }

    private List<Long> stored() {
        return ordinals(await(real.onLoop(() -> appender.range(stripe, Position.ZERO, Position.MAX, 1_000))));
    }

    @Test
    void packsThatWaitGoAsOneCommandAndEachIsOneEntry() {
        redis.ask("CONFIG", "RESETSTAT");
        threePacks();
        assertEquals(List.of("1", "11", "21"), answers);
        String calls = redis.ask("INFO", "commandstats").get(0);
        assertTrue(calls.contains("cmdstat_evalsha:calls=2,"), calls);
        assertEquals(List.of("3"), redis.ask("XLEN", settings.keys().live(stripe)));
    }

    @Test
    void aForgottenScriptIsLoadedAgain() {
        redis.ask("SCRIPT", "FLUSH");
        threePacks();
        assertEquals(List.of("1", "11", "21"), answers);
        assertEquals(longs(1, 30), stored());
    }

    @Test
    void aFullRedisRefusesPacksWholeAndLeavesNoTrace() {
        redis.ask("CONFIG", "SET", "maxmemory", "1");
        try {
            threePacks();
        } finally {
            redis.ask("CONFIG", "SET", "maxmemory", "0");
        }
        assertEquals(List.of("1 OUT_OF_MEMORY", "11 OUT_OF_MEMORY", "21 OUT_OF_MEMORY"), answers);
        assertEquals(List.of(), stored());
        threePacks();
        assertEquals(longs(1, 30), stored());
    }

    @Test
    void aKeyOfAnotherTypeRefusesOnlyItsOwnPacks() {
        StripeId wrong = new StripeId(stripe.stream(), 1);
        redis.ask("SET", settings.keys().live(wrong), "text");
        await(real.onLoop(() -> Future.all(
                packed(1, 10),
                noted(answers, "first", appender.append(wrong, pack(1, 10, 0))),
                packed(11, 20),
                noted(answers, "last", appender.append(wrong, pack(11, 20, 0))))));
        assertEquals(List.of("1", "first WRONG_KEY", "11", "last WRONG_KEY"), answers);
        assertEquals(longs(1, 20), stored());
    }

    /** The keeper sends an append with an unknown outcome again, and so the client doesn't notice a short break. */
    @Test
    void aLostConnectionLeavesWaitingPacksOpenLikeAllOtherCommandsAndInOrder() {
        await(real.onLoop(() -> {
            proxy.swallowAnswers(true);
            Future<?> all = Future.all(
                    packed(1, 10),
                    packed(11, 20),
                    noted(answers, "21", appender.append(stripe, NewEntries.plain(events(21, 21)))),
                    packed(22, 30));
            proxy.cut();
            return all;
        }));
        proxy.swallowAnswers(false);
        await(real.onLoop(() -> packed(31, 40)));
        assertEquals(List.of("1 UNKNOWN", "11 UNKNOWN", "21 UNKNOWN", "22 UNKNOWN", "31 NOT_SENT"), answers);
        assertEquals(0, await(real.onLoop(() -> Future.succeededFuture(appender.inFlight()))));
    }
}
