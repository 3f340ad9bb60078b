package dev.tidemark.shard.state;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.archive.ArchiveAppender;
import dev.tidemark.archive.data.DataDirectory;
import dev.tidemark.event.NewEvent;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.Problem;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.event.settings.Setting;
import dev.tidemark.keeper.memory.MemoryPool;
import dev.tidemark.livelog.RedisProcess;
import dev.tidemark.read.SubscribeRequest;
import dev.tidemark.read.View;
import dev.tidemark.read.Waker;
import dev.tidemark.resp.ServerKeyspace;
import dev.tidemark.runtime.Clock;
import dev.tidemark.runtime.StartSteps;
import dev.tidemark.server.config.Configuration;
import dev.tidemark.server.config.ConfigurationKey;
import dev.tidemark.server.config.ConfigurationLoader;
import dev.tidemark.server.config.ShardSettings;
import dev.tidemark.shard.DataLock;
import dev.tidemark.shard.Machine;
import dev.tidemark.shard.RealMachine;
import dev.tidemark.shard.Shard;
import dev.tidemark.shard.ShardOptions;
import dev.tidemark.stream.LiveStream;
import dev.tidemark.support.Waiting;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * The things that the next owner of a shard finds, whichever {@link ShardState} it has. Each owner here ends as a killed one does: without a last
 * fold, upload or note.
 */
abstract class ShardStateContract {
    private static final StreamName ORDERS = new StreamName("orders");

    final Vertx vertx = Vertx.vertx();
    final Machine machine = new RealMachine(vertx, Clock.system(), new MemoryPool());
    private final RedisProcess redis = RedisProcess.start();

    @TempDir
    Path work;

    private StartSteps steps = new StartSteps(vertx);
    private long owners;
    private ShardState state;
    private Shard shard;

    abstract ShardOptions options(ShardSettings settings, long owner);

    abstract Future<ShardState> open(ShardOptions options, long owner, DataDirectory data, StartSteps steps);

    @BeforeEach
    void firstOwner() throws Exception {
        nextOwner();
    }

    @AfterEach
    void end() throws Exception {
        try (redis) {
            await(steps.stop().eventually(vertx::close));
        }
    }

    private void nextOwner() throws Exception {
        await(steps.stop());
        steps = new StartSteps(vertx);
        owners++;
        Configuration configuration = ConfigurationLoader.load(
                null,
                Map.of("TIDEMARK_REDIS_URL", redis.address().toString(), "TIDEMARK_REDIS_REPLICAS", "0"),
                Map.of(
                        ConfigurationKey.DATA, work.resolve("data").toString(),
                        ConfigurationKey.TIER_URL,
                                Files.createDirectories(work.resolve("tier"))
                                        .toUri()
                                        .toString()),
                Configuration.Start.NORMAL);
        ShardOptions options = options(new ShardSettings(configuration), owners);
        state = await(
                DataLock.take(vertx, options.data(), false, steps).compose(data -> open(options, owners, data, steps)));
        shard = await(Shard.start(machine, options, state, steps));
        Shard started = shard;
        steps.undoBy(() -> {
            started.endUploads();
            return Future.succeededFuture();
        });
    }

    private static <T> T await(Future<T> future) throws Exception {
        return future.toCompletionStage().toCompletableFuture().get(Waiting.DEADLINE_S, TimeUnit.SECONDS);
    }

    private LiveStream put(Map<Setting, ?> settings) throws Exception {
        return await(shard.streams().put(ORDERS, settings)).stream();
    }

    private Position append(LiveStream stream) throws Exception {
        List<NewEvent> events = List.of(NewEvent.json(new byte[] {'1'}));
        return await(shard.metrics().keepers().append(stream, 0, events, null, null))
                .highest();
    }

    private Position keep() throws Exception {
        return await(shard.backend(null).folds().foldNow(ORDERS));
    }

    @Test
    void theNextOwnerFindsAStreamAsItWasChangedLast() throws Exception {
        LiveStream created = put(Map.of(Setting.ROLL, "hourly", Setting.STRIPES, 2L));
        nextOwner();
        assertEquals(created.settings(), shard.streams().find(ORDERS).settings());

        append(shard.streams().find(ORDERS));
        keep();
        LiveStream changed = put(Map.of(Setting.LATE, "refuse", Setting.TAIL_CAPACITY, 7L));
        nextOwner();
        LiveStream found = shard.streams().find(ORDERS);
        assertEquals(created.id(), found.id());
        assertEquals(created.createdMs(), found.createdMs());
        assertEquals(changed.settings(), found.settings());
        assertEquals(1, state.opened().listing().streams().get(0).revision());
    }

    @Test
    void aDeletedStreamStaysDeletedAlsoIfRedisLosesEverything() throws Exception {
        LiveStream deleted = put(Map.of());
        append(deleted);
        keep();
        await(shard.streams().delete(ORDERS));
        redis.ask("FLUSHALL");
        nextOwner();
        assertNull(shard.streams().find(ORDERS));
        assertNotEquals(deleted.id(), put(Map.of()).id());
    }

    @Test
    void noRequestFindsAStreamWhoseLifetimeIsOver() throws Exception {
        // No round deletes streams here, because the shard's work hasn't begun.
        List<StreamName> names = List.of(new StreamName("followed"), new StreamName("taken"), new StreamName("asked"));
        for (StreamName name : names) {
            await(shard.streams().put(name, Map.of(Setting.EXPIRE_AFTER, 1_000L)));
        }
        long overMs = machine.clock().wallMs() + 1_000;
        Waiting.await().until(() -> machine.clock().wallMs() > overMs);

        Promise<String> first = Promise.promise();
        vertx.runOnContext(here -> shard.metrics()
                .reads()
                .subscribe(
                        names.get(0),
                        new SubscribeRequest("latest", -1, View.SEALED, false, SubscribeRequest.Slow.SKIP),
                        new Waker(() -> first.tryComplete("hello"), () -> first.tryComplete("refused"))));
        assertEquals("refused", await(first.future()));
        assertTrue(await(shard.metrics().groups().list(names.get(1)).map(false).otherwise(Problem::isNotFound)));
        assertFalse(await(new ServerKeyspace(shard.streams(), null).has(names.get(2))));
        assertEquals(0, shard.streams().count(List.of("")));
    }

    @Test
    void aKeptEventOutlivesRedis() throws Exception {
        LiveStream stream = put(Map.of());
        Position event = append(stream);
        assertEquals(event, keep());
        redis.ask("FLUSHALL");
        nextOwner();
        ArchiveAppender archive = shard.archive(stream.id());
        await(shard.streams().find(ORDERS).open());
        assertEquals(event, archive.watermark());
    }

    @Test
    void theNextOwnerGivesNoIdThatTheLastOneMayHaveGiven() throws Exception {
        append(put(Map.of()));
        long reservedMs = shard.metrics().ids().limitMs();
        nextOwner();
        assertTrue(append(shard.streams().find(ORDERS)).ms() >= reservedMs);
        assertEquals(0, shard.metrics().ids().lossMark(), "without a reservation, a loss is suspected");
    }
}
