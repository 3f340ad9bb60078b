package dev.tidemark.livelog.redis;

import static dev.tidemark.livelog.LiveLogContract.await;
import static dev.tidemark.livelog.LiveLogContract.events;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;

import dev.tidemark.event.id.Generation;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.event.id.StripeId;
import dev.tidemark.livelog.LiveLogException;
import dev.tidemark.livelog.LiveLogException.Kind;
import dev.tidemark.livelog.NewEntries;
import dev.tidemark.livelog.RealLiveLog;
import dev.tidemark.livelog.RedisProcess;
import dev.tidemark.livelog.StripeAppender;
import dev.tidemark.support.Signals;
import dev.tidemark.support.Waiting;
import io.vertx.core.Future;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Each kind of write reaches a real primary whose one replica is frozen. None may count as stored, or as refused. */
class ReplicatedWritesIT {
    private final StripeId stripe = new StripeId(new StreamId(new StreamName("s"), new Generation(7)), 0);
    private final RedisProcess primary = RedisProcess.start("--repl-diskless-sync-delay", "0");
    private final RedisProcess replica = RedisProcess.start("--replicaof", "127.0.0.1", "" + primary.port());
    private RealLiveLog real;
    private StripeAppender appender;

    @BeforeEach
    void connect() throws Exception {
        Waiting.await()
                .until(() -> primary.ask("INFO", "replication").toString().contains("state=online"));
        real = new RealLiveLog(RealLiveLog.patient(primary.address()).withReplicas(1, false, true));
        appender = real.appender();
        await(real.onLoop(() -> appender.create(stripe)));
        await(real.onLoop(() -> appender.append(stripe, NewEntries.plain(events(1, 1)))));
        Signals.send("STOP", replica.pid());
    }

    @AfterEach
    void stop() {
        replica.kill();
        real.close();
        replica.close();
        primary.close();
    }

    private List<Future<Void>> writeEachKind() {
        return List.of(
                real.onLoop(() -> appender.append(stripe, NewEntries.plain(events(2, 2)))),
                real.onLoop(() -> appender.append(stripe, NewEntries.plain(events(3, 5)))),
                real.onLoop(
                        () -> appender.append(stripe, NewEntries.packed(0, events(6, 30), 0, NewEntries.PACK_BYTES))));
    }

    private static Kind failureOf(Future<Void> write) {
        Waiting.await().until(write::isComplete);
        return assertInstanceOf(LiveLogException.class, write.cause()).kind();
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void appendsAreInDoubtAfterABrokenConnectionAndAfterTheWait(boolean breaks) {
        List<Future<Void>> writes = writeEachKind();
        if (breaks) {
            Waiting.await()
                    .until(() -> writes.get(0).isComplete()
                            || primary.ask("CLIENT", "LIST").toString().contains("cmd=wait"));
            var unused = primary.ask("CLIENT", "KILL", "TYPE", "normal");
        }
        writes.forEach(write -> assertEquals(Kind.UNKNOWN, failureOf(write)));
    }

    @Test
    void aFenceIsInDoubtAndALaterAppendIsNotSent() {
        assertEquals(
                Kind.UNKNOWN,
                failureOf(real.onLoop(
                        () -> appender.fence(stripe, events(2, 2).get(0).entry()))));
        assertEquals(
                Kind.NOT_NOW, failureOf(real.onLoop(() -> appender.append(stripe, NewEntries.plain(events(3, 3))))));
    }
}
