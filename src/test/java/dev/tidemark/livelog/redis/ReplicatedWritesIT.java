package dev.tidemark.livelog.redis;

import static dev.tidemark.livelog.LiveLogContract.await;
import static dev.tidemark.livelog.LiveLogContract.events;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;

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
import io.vertx.core.Vertx;
import io.vertx.redis.client.Redis;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Writes reach a real primary whose one replica is frozen. */
class ReplicatedWritesIT {
    private final StripeId stripe = new StripeId(new StreamId(new StreamName("s"), new Generation(7)), 0);
    private final RedisProcess primary = RedisProcess.start("--repl-diskless-sync-delay", "0");
    private final RedisProcess replica = RedisProcess.start("--replicaof", "127.0.0.1", "" + primary.port());
    private RealLiveLog real;
    private StripeAppender appender;

    private void connectAndFreeze(boolean refuses) throws Exception {
        Waiting.await()
                .until(() -> primary.ask("INFO", "replication").toString().contains("state=online"));
        real = new RealLiveLog(RealLiveLog.patient(primary.address()).withReplicas(1, false, refuses));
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
    void appendsAreInDoubtAfterABrokenConnectionAndAfterTheWait(boolean breaks) throws Exception {
        connectAndFreeze(true);
        List<Future<Void>> writes = writeEachKind();
        if (breaks) {
            Waiting.await().until(() -> writes.get(0).isComplete() || clients().contains("flags=b"));
            var unused = primary.ask("CLIENT", "KILL", "TYPE", "normal");
        }
        writes.forEach(write -> assertEquals(Kind.UNKNOWN, failureOf(write)));
    }

    @Test
    void aFenceIsInDoubtAndALaterAppendIsNotSent() throws Exception {
        connectAndFreeze(true);
        assertEquals(
                Kind.UNKNOWN,
                failureOf(real.onLoop(
                        () -> appender.fence(stripe, events(2, 2).get(0).entry()))));
        assertEquals(
                Kind.NOT_NOW, failureOf(real.onLoop(() -> appender.append(stripe, NewEntries.plain(events(3, 3))))));
    }

    @Test
    void aWriteThatIsSentDuringAWaitGetsAnother() throws Exception {
        connectAndFreeze(false);
        Future<Void> first = real.onLoop(() -> appender.append(stripe, NewEntries.plain(events(2, 2))));
        Waiting.await().until(() -> first.isComplete() || clients().contains("flags=b"));
        Future<Void> second = real.onLoop(() -> appender.append(stripe, NewEntries.plain(events(3, 3))));
        await(real.onLoop(Future::succeededFuture));
        Signals.send("CONT", replica.pid());
        await(Future.all(first, second));
        assertFalse(clients().contains("cmd=xadd"), this::clients);
    }

    /** Has the last command of each connection. */
    private String clients() {
        return primary.ask("CLIENT", "LIST").toString();
    }

    @Test
    void aReplicaIsListedWithTheOffsetThatItHasConfirmed() throws Exception {
        connectAndFreeze(true);
        Vertx vertx = Vertx.vertx();
        try {
            Redis client = Redis.createClient(vertx, "redis://127.0.0.1:" + primary.port());
            ReplicaCommands commands = new ReplicaCommands(client::send, 10_000);
            long before = confirmedOffset();
            List<Replicas.Connected> listed = await(commands.connected());

            assertEquals(
                    List.of("127.0.0.1:" + replica.port()),
                    listed.stream().map(Replicas.Connected::address).toList());
            long offset = listed.get(0).offset();
            assertTrue(before <= offset && offset <= confirmedOffset(), offset + " after " + before);
        } finally {
            await(vertx.close());
        }
    }

    private long confirmedOffset() {
        return Long.parseLong(
                primary.ask("INFO", "replication").toString().replaceFirst("(?s).*,offset=(\\d+).*", "$1"));
    }

    /** With {@code auto}, a single server waits for a replica that still gets its first copy, until that one counts as late. */
    @Test
    void aWriteNoticesAReplicaThatHasJustConnected() throws Exception {
        Waiting.await()
                .until(() -> primary.ask("INFO", "replication").toString().contains("state=online"));
        real = new RealLiveLog(RealLiveLog.patient(primary.address()).withReplicas(0, true, false));
        await(real.log().open(false));
        appender = real.appender();
        await(real.onLoop(() -> appender.create(stripe)));
        await(real.onLoop(() -> appender.append(stripe, NewEntries.plain(events(1, 1)))));
        assertEquals(1, real.log().replicas().seen());

        primary.ask("CONFIG", "SET", "rdb-key-save-delay", "100000000");
        try (RedisProcess joining = RedisProcess.start("--replicaof", "127.0.0.1", "" + primary.port())) {
            Waiting.await()
                    .until(() -> primary.ask("INFO", "replication").toString().contains("port=" + joining.port()));
            await(real.onLoop(() -> appender.append(stripe, NewEntries.plain(events(2, 2)))));

            assertEquals(2, real.log().replicas().seen());
            assertTrue(real.log().replicas().isLagging());
            joining.kill();
        }
    }
}
