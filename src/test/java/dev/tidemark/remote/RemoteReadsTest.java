package dev.tidemark.remote;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.event.chunk.Slice;
import dev.tidemark.event.id.Gap;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.Problem;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.read.PositionRange;
import dev.tidemark.read.ReadPage;
import dev.tidemark.read.ReadRequest;
import dev.tidemark.read.Reads;
import dev.tidemark.read.StreamCopy;
import dev.tidemark.read.SubscribeRequest;
import dev.tidemark.read.Subscriber;
import dev.tidemark.read.Subscription;
import dev.tidemark.read.Verification;
import dev.tidemark.read.View;
import dev.tidemark.read.World;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.lang.reflect.Proxy;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Scans that the shard doesn't remember give what the shard's own scans give. */
class RemoteReadsTest {
    private World world = new World();

    private record Outcome(List<Position> events, long missing, boolean bounded, boolean complete) {}

    private StreamName name() {
        return world.id.name();
    }

    private Reads remote() {
        return remote(new LocalReads(world, world.reads(), () -> world));
    }

    private static Reads remote(ShardReads local) {
        return new RemoteReads(new Shards() {
            @Override
            public int count() {
                return 1;
            }

            @Override
            public <T> T at(int shard, Class<T> calls) {
                return calls.cast(local);
            }
        }) {
            @Override
            public Future<Verification> verify(StreamName name) {
                throw new UnsupportedOperationException();
            }

            @Override
            public Future<StreamCopy> copy(StreamName name, Position after) {
                throw new UnsupportedOperationException();
            }

            @Override
            public Subscription subscribe(StreamName name, SubscribeRequest request, Subscriber subscriber) {
                throw new UnsupportedOperationException();
            }
        };
    }

    private <T> T result(Future<T> read) {
        world.drain();
        assertTrue(read.succeeded(), () -> String.valueOf(read.cause()));
        return read.result();
    }

    private Outcome read(Future<Reads.Scan> started, int pageEvents, Runnable betweenPages) {
        Reads.Scan scan = result(started);
        List<Position> events = new ArrayList<>();
        List<Gap> gaps = new ArrayList<>();
        boolean complete = true;
        for (int pages = 0; pages < 1_000; pages++) {
            ReadPage page = result(scan.next(pageEvents, 1 << 20));
            for (Slice slice : page.events()) {
                IntStream.range(slice.from(), slice.to())
                        .forEach(i -> events.add(slice.chunk().position(i)));
            }
            gaps.addAll(page.gaps());
            complete &= page.complete();
            if (page.end()) {
                events.sort(null);
                return new Outcome(events, announced(gaps).size(), page.bounded(), complete);
            }
            betweenPages.run();
        }
        throw new AssertionError("the read doesn't end");
    }

    /** The events that lie in gaps. */
    private SortedSet<Position> announced(List<Gap> gaps) {
        SortedSet<Position> within = new TreeSet<>();
        gaps.forEach(gap -> world.all.stream()
                .filter(event -> event.id().isAfter(gap.from()) && !event.id().isAfter(gap.to()))
                .forEach(event -> within.add(event.id())));
        return within;
    }

    @Test
    void pagesOfAnySizeGiveWhatOneScanGives() {
        for (int seed = 0; seed < 400; seed++) {
            Random random = new Random(seed);
            world = new World();
            for (int i = 0; i < 6; i++) {
                world.append(10).seal().nextMs(1 + random.nextInt(3));
            }
            world.fold(random.nextInt(50)).trim(random.nextInt(50)).release(false);
            world.prune(random.nextInt(3) * 5);
            int from = random.nextInt(3) == 0 ? 0 : random.nextInt(30);
            int to = 31 + random.nextInt(30);
            boolean open = random.nextBoolean();
            long limit = random.nextBoolean() ? Long.MAX_VALUE : 1 + random.nextInt(20);
            boolean descending = random.nextBoolean();
            PositionRange range = new PositionRange(
                    from == 0 ? Position.ZERO : world.position(from),
                    open ? Position.MAX : world.position(to),
                    limit,
                    descending);
            ReadRequest request = new ReadRequest(
                    from == 0 ? null : world.cursor(from),
                    open ? null : world.cursor(to),
                    null,
                    null,
                    limit,
                    descending,
                    View.LIVE,
                    true);
            Function<Reads, Future<Reads.Scan>> scan =
                    seed % 2 == 0 ? reads -> reads.scan(name(), range) : reads -> reads.scan(name(), request);
            int pageEvents = 1 + random.nextInt(12);
            Outcome own = read(scan.apply(world.reads()), pageEvents, () -> {});
            assertEquals(own, read(scan.apply(remote()), pageEvents, () -> {}), "seed " + seed);
        }
    }

    @Test
    void aScanEndsThoughTheStreamGrowsFaster() {
        world.append(20);
        PositionRange all = new PositionRange(Position.ZERO, Position.MAX, Long.MAX_VALUE, false);
        Outcome read = read(remote().scan(name(), all), 5, () -> world.append(10));
        assertEquals(IntStream.rangeClosed(1, 20).mapToObj(world::position).toList(), read.events());
        assertTrue(read.bounded() && read.complete());
    }

    @Test
    void eventsThatArePrunedDuringAScanAreAGap() {
        world.append(20).seal().foldAll().trimAll().releaseAll();
        ReadRequest all = new ReadRequest(null, null, null, null, Long.MAX_VALUE, false, View.SEALED, false);
        Outcome read = read(remote().scan(name(), all), 5, () -> world.prune(world.archived.size() == 20 ? 10 : 0));
        assertEquals(15, read.events().size());
        assertEquals(5, read.missing());
    }

    @Test
    void aWaitSeesAnEventThatComesDuringItsRead() {
        Promise<Void> arrival = Promise.promise();
        Future<Integer> waiting = StreamWait.until(
                world, world, 3_000, () -> arrival.future().map(world.all.size()), events -> events > 0);
        world.append(1).drain();
        arrival.complete();
        world.drain();
        assertEquals(1, waiting.result());
    }

    @Test
    void aWaitWhoseTimeEndsDuringItsReadEndsWithThatRead() {
        Promise<Integer> read = Promise.promise();
        Future<Integer> waiting = StreamWait.until(world, world, 3_000, read::future, events -> events > 0);
        world.elapse(3_000).drain();

        read.complete(0);

        assertEquals(0, result(waiting));
        assertEquals(0, world.followers());
    }

    @Test
    void aWrongRangeIsRefusedAtTheStart() {
        world.append(1);
        Future<Reads.Scan> scan =
                remote().scan(name(), new ReadRequest("nowhere", null, null, null, 1, false, View.LIVE, false));
        world.drain();
        assertEquals(Problem.Kind.BAD_REQUEST, ((Problem) scan.cause()).kind());
    }

    @Test
    void tailsAndPeeksAskForNoMoreThanFitsIntoAFrame() {
        List<Object> bytes = new ArrayList<>();
        Reads reads = remote((ShardReads) Proxy.newProxyInstance(
                getClass().getClassLoader(), new Class<?>[] {ShardReads.class}, (proxy, call, arguments) -> {
                    bytes.add(arguments[3]);
                    return Future.succeededFuture();
                }));
        for (long wanted : List.of(1L << 20, 1L << 30)) {
            assertTrue(reads.tail(name(), 3, View.LIVE, wanted).succeeded());
            assertTrue(reads.peek(name(), 3, View.LIVE, wanted).succeeded());
        }
        assertEquals(List.of(1L << 20, 1L << 20, 64L << 20, 64L << 20), bytes);
    }
}
