package dev.tidemark.read;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.archive.MemoryArchive;
import dev.tidemark.catalog.Catalog;
import dev.tidemark.catalog.CatalogEntry;
import dev.tidemark.catalog.RecordStore;
import dev.tidemark.catalog.StreamRecord;
import dev.tidemark.event.Event;
import dev.tidemark.event.NewEvent;
import dev.tidemark.event.StoredRequest;
import dev.tidemark.event.chunk.Slice;
import dev.tidemark.event.id.EventId;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.Problem;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.event.settings.Setting;
import dev.tidemark.event.settings.StreamSettings;
import dev.tidemark.keeper.ArchivedState;
import dev.tidemark.keeper.Durability;
import dev.tidemark.keeper.FakeAcknowledged;
import dev.tidemark.keeper.IdReservation;
import dev.tidemark.keeper.KeeperGroup;
import dev.tidemark.keeper.KeeperLimits;
import dev.tidemark.keeper.NoSources;
import dev.tidemark.keeper.StreamDirectory;
import dev.tidemark.keeper.memory.MemoryPool;
import dev.tidemark.livelog.FakeLiveLog;
import dev.tidemark.runtime.CallerContext;
import dev.tidemark.runtime.ClientMemory;
import dev.tidemark.runtime.Clock;
import dev.tidemark.runtime.VertxLoops;
import dev.tidemark.runtime.Workers;
import dev.tidemark.stream.Appends;
import dev.tidemark.stream.FoldStatus;
import dev.tidemark.stream.LiveStream;
import dev.tidemark.stream.StripeSnapshot;
import dev.tidemark.support.Seed;
import dev.tidemark.support.Waiting;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.VertxOptions;
import io.vertx.core.WorkerExecutor;
import java.lang.reflect.Proxy;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;

/** A stream over four keepers on real event loops, one of which hangs. */
class HungKeeperTest {
    private static final long TIMEOUT_MS = 300;
    private static final int STREAMS_MAX = 3;

    private final Vertx vertx = Vertx.vertx(new VertxOptions().setEventLoopPoolSize(16));
    private final FakeLiveLog liveLog = new FakeLiveLog();
    private final CountDownLatch release = new CountDownLatch(1);
    private KeeperGroup keepers;
    /** Waits for a keeper as long as a busy machine needs. */
    private StreamReads reads;
    /** Gives up on a keeper after {@link #TIMEOUT_MS}. */
    private StreamReads hastyReads;

    private StreamDirectory directory;
    private LiveStream stream;
    private volatile Future<Void> buried = Future.succeededFuture();

    @BeforeEach
    void start() {
        Clock clock = Clock.system();
        IdReservation reservation = new IdReservation(
                (high, start) -> Future.succeededFuture(),
                clock,
                0,
                true,
                IdReservation.Stop.NONE,
                0,
                0,
                new FakeAcknowledged(),
                false);
        reservation.raiseIfNear(clock.wallMs());
        ArchivedState nothing = new ArchivedState() {
            @Override
            public Future<@Nullable Event> newest(LiveStream live) {
                return Future.succeededFuture();
            }

            @Override
            public Future<Archived> recover(LiveStream live, int stripe) {
                return Future.succeededFuture(
                        new Archived(Position.ZERO, 0, 0, List.of(), Position.ZERO, null, Position.ZERO));
            }

            @Override
            public Future<List<StoredRequest>> requests(LiveStream live, int stripe) {
                return Future.succeededFuture(List.of());
            }
        };
        keepers = new KeeperGroup(
                vertx, clock, 4, liveLog, reservation, KeeperLimits.of(256 << 20, 64 << 20, 60_000), new MemoryPool());
        CallerContext callers = CallerContext.of(vertx);
        directory = new StreamDirectory(
                new Catalog(
                        new Store(), StreamSettings.DEFAULT, List.of(), 0, clock, new Random(Seed.value()), callers),
                keepers,
                live -> Future.succeededFuture(),
                NoSources.NONE,
                true,
                STREAMS_MAX,
                Integer.MAX_VALUE,
                clock,
                callers);
        done(keepers.start(nothing, (stream, after, to) -> Future.succeededFuture(), Durability.UNKNOWN));
        stream = done(directory.put(new StreamName("four"), Map.of(Setting.STRIPES, 4L))).stream();
        reads = reads(clock, TimeUnit.SECONDS.toMillis(Waiting.DEADLINE_S));
        hastyReads = reads(clock, TIMEOUT_MS);
    }

    private StreamReads reads(Clock clock, long timeoutMs) {
        MemoryArchive archive = new MemoryArchive(stream.id().generation());
        WorkerExecutor workers = vertx.createSharedWorkerExecutor("read");
        return new StreamReads(
                new StreamReads.Ports(
                        directory,
                        live -> archive,
                        liveLog,
                        Workers.of(workers),
                        Workers.of(workers),
                        Workers.of(workers),
                        keepers,
                        timeoutMs,
                        new VertxLoops(vertx),
                        live -> FoldStatus.NONE,
                        stream -> 0,
                        clock),
                ReadLimits.DEFAULT,
                ClientMemory.unlimited());
    }

    @AfterEach
    void stop() {
        release.countDown();
        done(vertx.close());
    }

    private final class Store implements RecordStore {
        @Override
        public Future<Void> create(CatalogEntry created) {
            return liveLog.create(created.id(), created.record().stripes(), "{}");
        }

        @Override
        public Future<Void> replace(StreamRecord record) {
            return Future.succeededFuture();
        }

        @Override
        public Future<Void> rename(StreamRecord from, CatalogEntry history, CatalogEntry next) {
            return Future.succeededFuture();
        }

        @Override
        public Future<Void> markDeleted(StreamRecord record) {
            return buried;
        }

        @Override
        public Future<Void> remove(StreamRecord record) {
            return Future.succeededFuture();
        }
    }

    private static <T> T done(Future<T> future) {
        Waiting.await().pollInterval(Duration.ofMillis(2)).until(future::isComplete);
        if (future.failed()) {
            throw new AssertionError(future.cause());
        }
        return future.result();
    }

    private <T> T onLoop(Supplier<Future<T>> call) {
        io.vertx.core.Promise<T> promise = io.vertx.core.Promise.promise();
        vertx.getOrCreateContext().runOnContext(v -> call.get().onComplete(promise));
        return done(promise.future());
    }

    private Future<Appends.Appended> append(int stripe, String name) {
        return append(stream, stripe, name);
    }

    private Future<Appends.Appended> append(LiveStream to, int stripe, String name) {
        return keepers.append(to, stripe, List.of(NewEvent.json(name.getBytes(StandardCharsets.UTF_8))), null, null);
    }

    /** Holds the event loop of a stripe's keeper: the first look at the stream's memory doesn't come back. */
    private void hang(LiveStream of, int stripe) {
        CountDownLatch hanging = new CountDownLatch(1);
        LiveStream trap = (LiveStream) Proxy.newProxyInstance(
                LiveStream.class.getClassLoader(), new Class<?>[] {LiveStream.class}, (proxy, method, arguments) -> {
                    if (method.getName().equals("id")) {
                        return of.id();
                    }
                    hanging.countDown();
                    assertTrue(release.await(Waiting.DEADLINE_S, TimeUnit.SECONDS));
                    return StripeSnapshot.COLD;
                });
        keepers.newest(trap, stripe, 1, Position.MAX).onComplete(answer -> {});
        Waiting.await().until(() -> hanging.getCount() == 0);
    }

    private static List<String> names(List<Slice> slices) {
        List<String> names = new ArrayList<>();
        for (Slice slice : slices) {
            for (int i = slice.from(); i < slice.to(); i++) {
                names.add(new String(slice.chunk().payload(i), StandardCharsets.UTF_8));
            }
        }
        return names;
    }

    @Test
    void whatAnotherServerHasTakenIsNeverCompleteHere() {
        LiveStream one = done(directory.put(new StreamName("one"), Map.of())).stream();
        for (LiveStream of : List.of(one, stream)) {
            done(append(of, 0, "1"));
            assertTrue(onLoop(() -> reads.tail(of.name(), 10, View.LIVE, Long.MAX_VALUE))
                    .complete());
            assertTrue(scan(of, false).complete() && scan(of, true).complete());
        }
        liveLog.take();
        for (LiveStream of : List.of(one, stream)) {
            assertFalse(onLoop(() -> reads.tail(of.name(), 0, View.LIVE, Long.MAX_VALUE))
                    .complete());
            List<Executable> withPayloads = List.of(
                    () -> onLoop(() -> reads.tail(of.name(), 10, View.LIVE, Long.MAX_VALUE)),
                    () -> scan(of, false),
                    () -> scan(of, true));
            for (Executable read : withPayloads) {
                Problem refusal = assertInstanceOf(
                        Problem.class, assertThrows(AssertionError.class, read).getCause());
                assertEquals(Problem.Kind.UNAVAILABLE, refusal.kind());
            }
            ReadRequest afterTheEnd = ReadRequest.all(View.LIVE)
                    .startingAfter(EventId.of(of.snapshot().tail()).toString());
            assertFalse(onLoop(() -> reads.scan(of.name(), afterTheEnd).compose(HungKeeperTest::last))
                    .complete());
        }
    }

    private static Future<ReadPage> last(Reads.Scan scan) {
        return scan.next(ReadLimits.DEFAULT.pageEvents(), ReadLimits.DEFAULT.pageBytes())
                .compose(page -> page.end() ? Future.succeededFuture(page) : last(scan));
    }

    /** The last page. */
    private ReadPage scan(LiveStream of, boolean descending) {
        ReadRequest all = new ReadRequest(null, null, null, null, Long.MAX_VALUE, descending, View.LIVE, false);
        return onLoop(() -> reads.scan(of.name(), all).compose(HungKeeperTest::last));
    }

    @Test
    void aTailWithoutOneKeeperComesInTimeAndSaysSoAndAppendsToOtherStripesGoOn() {
        List<String> sent = new ArrayList<>();
        for (int i = 0; i < 40; i++) {
            done(append(i % 4, "\"e" + i + "\""));
            sent.add("\"e" + i + "\"");
        }
        long before = keepers.counters.payloadsMoved.sum();
        TailAnswer whole = onLoop(() -> reads.tail(stream.name(), 10, View.LIVE, Long.MAX_VALUE));
        assertTrue(whole.complete());
        assertEquals(10, keepers.counters.payloadsMoved.sum() - before);
        assertEquals(10, names(whole.events()).size());

        hang(stream, 2);
        // On a busy machine, the other keepers can miss the timeout too.
        Waiting.await().until(() -> {
            long startNs = System.nanoTime();
            TailAnswer part = onLoop(() -> hastyReads.tail(stream.name(), 10, View.LIVE, Long.MAX_VALUE));
            assertTrue(System.nanoTime() - startNs >= TIMEOUT_MS * 1_000_000);
            assertFalse(part.complete());
            assertTrue(sent.containsAll(names(part.events())));
            return names(part.events()).size() == 10;
        });

        for (int stripe : new int[] {0, 1, 3}) {
            done(append(stripe, "\"more" + stripe + "\""));
        }
        assertFalse(append(2, "\"held\"").isComplete());
        release.countDown();
        Waiting.await().untilAsserted(() -> {
            TailAnswer again = onLoop(() -> reads.tail(stream.name(), 4, View.LIVE, Long.MAX_VALUE));
            assertTrue(again.complete());
            assertTrue(names(again.events()).contains("\"held\""));
        });
    }

    @Test
    void thereAreNoMoreStreamsThanAllowedUntilOneIsDeleted() {
        for (int i = 1; i < STREAMS_MAX; i++) {
            done(directory.put(new StreamName("s" + i), Map.of()));
        }
        StreamName more = new StreamName("more");
        for (int i = 0; i < 2; i++) {
            Future<LiveStream> refused = directory.findOrCreate(more);
            Waiting.await().until(refused::isComplete);
            Problem problem = assertInstanceOf(Problem.class, refused.cause());
            assertEquals(Problem.Kind.LIMIT_REACHED, problem.kind());
            assertEquals("limits.streams", problem.fields().get("limit"));
        }
        assertEquals("", done(directory.delete(new StreamName("s1"))));
        done(directory.findOrCreate(more));
    }

    @Test
    void aWriterThatComesDuringADeletionGetsTheStreamThatIsThereAfterwards() {
        for (boolean fails : List.of(true, false)) {
            Promise<Void> tombstone = Promise.promise();
            buried = tombstone.future();
            Future<String> deleted = directory.delete(stream.name());
            Future<LiveStream> found = directory.findOrCreate(stream.name());
            tombstone.complete(null, fails ? new IllegalStateException("the disk is full") : null);
            assertEquals(fails, done(found).id().equals(stream.id()));
            assertEquals(fails, done(deleted.map(false).otherwise(true)));
        }
    }

    /** It is read from what the keeper has published, without its loop: so it can't hold up appends either. */
    @Test
    void aDeepTailOfOneStripeNeedsNoKeeperAndIsNotCompleteOnceTheKeeperHasBeenSilent() {
        LiveStream one = done(directory.put(new StreamName("one"), Map.of())).stream();
        List<NewEvent> thousand = new ArrayList<>();
        for (int i = 0; i < 1_000; i++) {
            thousand.add(NewEvent.json(Integer.toString(i).getBytes(StandardCharsets.UTF_8)));
        }
        done(keepers.append(one, 0, thousand, null, null));
        hang(one, 0);
        TailAnswer tail = onLoop(() -> hastyReads.tail(one.name(), 1_000, View.LIVE, Long.MAX_VALUE));
        assertEquals(1_000, names(tail.events()).size());
        Waiting.await().untilAsserted(() -> {
            TailAnswer later = onLoop(() -> hastyReads.tail(one.name(), 1_000, View.LIVE, Long.MAX_VALUE));
            assertEquals(1_000, names(later.events()).size());
            assertFalse(later.complete());
        });
    }
}
