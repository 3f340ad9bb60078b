package dev.tidemark.keeper;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import dev.tidemark.archive.ArchiveAppender;
import dev.tidemark.archive.ArchiveCount;
import dev.tidemark.archive.MemoryArchive;
import dev.tidemark.archive.data.ReservationFile.Reservation;
import dev.tidemark.catalog.CatalogEntry;
import dev.tidemark.catalog.StreamRecord;
import dev.tidemark.event.Event;
import dev.tidemark.event.ExpectedEnd;
import dev.tidemark.event.FakeClock;
import dev.tidemark.event.NewEvent;
import dev.tidemark.event.ProducerRequest;
import dev.tidemark.event.StoredRequest;
import dev.tidemark.event.WriterOrder;
import dev.tidemark.event.chunk.Chunk;
import dev.tidemark.event.chunk.Slice;
import dev.tidemark.event.id.Gap;
import dev.tidemark.event.id.Generation;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.event.settings.Setting;
import dev.tidemark.event.settings.StreamSettings;
import dev.tidemark.keeper.append.PendingAppend;
import dev.tidemark.keeper.memory.MemoryBudget;
import dev.tidemark.keeper.memory.MemoryPool;
import dev.tidemark.livelog.FakeLiveLog;
import dev.tidemark.runtime.CheckedClock;
import dev.tidemark.runtime.Clock;
import dev.tidemark.runtime.InlineWorkers;
import dev.tidemark.shard.HandOver;
import dev.tidemark.shard.recovery.Evidence;
import dev.tidemark.shard.recovery.RecoveredState;
import dev.tidemark.shard.storage.LastFold;
import dev.tidemark.stream.Appends;
import dev.tidemark.stream.LiveStream;
import dev.tidemark.stream.Loss;
import dev.tidemark.stream.StreamSnapshot;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** One keeper with one stream over a fake live log and archive: everything happens within the call that causes it. */
public final class KeeperWorld implements FoldCallbacks {
    public static final StreamId STREAM = new StreamId(new StreamName("flights"), new Generation(4711));

    /** The machine's. */
    public final FakeClock clock = FakeClock.atStart();
    /** What the server makes of it; a new process knows nothing of what was before. */
    private Clock checked = new CheckedClock(clock);

    public final FakeLiveLog liveLog = new FakeLiveLog();
    public final MemoryArchive archive = new MemoryArchive(STREAM.generation());
    private final KeeperLimits limits;
    private final Map<Setting, ?> chosen;
    private Keeper keeper;
    private KeeperStream stream;
    private IdReservation reservation;
    private RecoveredState recovered;
    private @Nullable Fold fold;

    /** What the fold says of a stripe that is opened. */
    @FunctionalInterface
    public interface Fold {
        ArchivedState.Archived archived(LiveStream stream, ArchiveAppender archive, int stripe);
    }

    private final FakeAcknowledged acknowledged = new FakeAcknowledged();
    private Evidence.Reserved reserved = new Evidence.Reserved(null, 0, false);
    private Position newestArchived = Position.ZERO;
    private int redisRuns;
    /** The run of Redis that this process has found at its start. */
    private String redisAtStart = "";

    private boolean alone;
    private @Nullable Promise<Void> heldReservation;
    private int sent;

    /** True while the producers' requests can't be read from the archive. */
    boolean hasUnreadableRequests;

    final MemoryPool pool = new MemoryPool();

    public KeeperWorld(Map<Setting, ?> chosen) {
        this(chosen, KeeperLimits.of(256 << 20, 64 << 20, 60_000));
    }

    public KeeperWorld(Map<Setting, ?> chosen, KeeperLimits limits) {
        this.chosen = chosen;
        this.limits = limits;
        succeeded(liveLog.create(STREAM, StreamSettings.DEFAULT.with(chosen).stripes(), "{}"));
        boot(true);
    }

    /** Runs the real recovery on what the last process has left. */
    private void recover() {
        newestArchived = archive.forcedIds().stream().reduce(newestArchived, Position::max);
        redisAtStart = "run " + redisRuns;
        recovered = RecoveredState.of(new Evidence(
                reserved,
                acknowledged.evidence(),
                newestArchived,
                new Evidence.Redis(redisAtStart, false, false),
                false,
                Evidence.Claims.NONE,
                Evidence.Copies.NONE,
                checked.wallMs()));
        acknowledged.recovered(recovered.lastIsKnown());
        if (recovered.doubtsAcknowledgements()) {
            acknowledged.doubtAll();
        }
        reservation = recovered.ids(this::reserve, checked, acknowledged, alone);
        reservation.begin();
    }

    private Future<Void> reserve(long highMs, long fromMs) {
        Future<Void> turn = heldReservation == null ? Future.succeededFuture() : heldReservation.future();
        return turn.andThen(come -> {
            write(recovered.running(highMs, fromMs, redisAtStart));
            acknowledged.reached(newestArchived);
            acknowledged.force();
        });
    }

    private void write(Reservation next) {
        reserved = new Evidence.Reserved(next, Math.max(reserved.highestMs(), next.highMs()), false);
    }

    void writeStop(IdReservation.Stop at) {
        write(recovered.stopped(reservation, at, redisAtStart));
    }

    private void boot(boolean streamIsNew) {
        checked = new CheckedClock(clock);
        recover();
        ArchivedState archived = new ArchivedState() {
            @Override
            public Future<Archived> recover(LiveStream live, int stripe) {
                ArchiveCount end = archive.end();
                Archived plain = new Archived(
                        end.watermark(),
                        end.lastOrdinal(stripe),
                        end.lastOrdinal(stripe),
                        List.of(),
                        end.watermark(),
                        null,
                        end.watermark());
                return Future.succeededFuture(fold == null ? plain : fold.archived(live, archive, stripe));
            }

            @Override
            public Future<@Nullable Event> newest(LiveStream live) {
                Chunk last =
                        archive.readReverse(Position.MAX, Position.ZERO, 1, 1).events();
                return Future.succeededFuture(last.count() == 0 ? null : last.event(last.count() - 1));
            }

            @Override
            public Future<List<StoredRequest>> requests(LiveStream live, int stripe) {
                return hasUnreadableRequests
                        ? Future.failedFuture(new IOException("the archive can't be read"))
                        : Future.succeededFuture(archive.producers().getOrDefault(stripe, List.of()));
            }
        };
        keeper = new Keeper(
                checked,
                liveLog,
                archived,
                new InlineWorkers(),
                reservation,
                limits,
                new MemoryBudget(limits.memoryBytesMax(), pool),
                new KeeperCounters());
        StreamSettings settings = StreamSettings.DEFAULT.with(chosen);
        stream = new KeeperStream(
                new CatalogEntry(new StreamRecord(STREAM, chosen, checked.wallMs(), false), settings),
                streamIsNew,
                this::openStripes,
                (entry, loss) -> Future.failedFuture("there are no records"),
                changed -> {},
                stored -> {});
        keeper.connect().onComplete(decided -> {});
    }

    private Future<Void> openStripes(KeeperStream live) {
        List<Future<Void>> opened = new ArrayList<>();
        for (int i = 0; i < live.stripes(); i++) {
            opened.add(keeper.stripe(live, i).open());
        }
        return Future.all(opened).mapEmpty();
    }

    /** The process stops with nothing in flight, and a new one starts. */
    public void stopAndRestart() {
        if (LastFold.mayStopInOrder(List.of(stream))) {
            writeStop(reservation.stop(List.of(stream)));
        }
        liveLog.dropConnections();
        keeper.loop.stop();
        acknowledged.restart(false);
        boot(false);
    }

    /**
     * The real hand-over gives the stream to another node, which has the archive and the reservation, but no acknowledgements.
     *
     * @param meanwhile what happens while the hand-over waits
     */
    public void handOver(Runnable meanwhile) {
        succeeded(new HandOver(new KeeperHandOver(this, meanwhile)).release());
        keeper.loop.stop();
        reserved = new Evidence.Reserved(reserved.last(), reserved.highestMs(), true);
        acknowledged.beginAnew();
        boot(false);
    }

    /** True if this process believes that the last one stopped in order. */
    public boolean startedClean() {
        return recovered.clean();
    }

    /** Asked at the next starts. */
    public void ask(Fold asked) {
        fold = asked;
    }

    /** The reservation tells the next start that Redis may have lost what it had acknowledged at times below this one. */
    void lostBelowMs(long ms) {
        Reservation last = reserved.last();
        write(Reservation.running(last.highMs(), last.stoppedMs(), last.redisRunId(), ms));
    }

    /** Redis was restarted, and doesn't sync always. */
    public void redisRestarted() {
        redisRuns++;
    }

    /** From now on the reservation of ids isn't written. */
    void holdReservation() {
        heldReservation = Promise.promise();
    }

    /** What was held is written. */
    void releaseReservation() {
        Promise<Void> held = heldReservation;
        heldReservation = null;
        if (held != null) {
            held.complete();
        }
    }

    /** The process is killed: connections break, nothing is written down; a new one starts. */
    public void killAndRestart(int unforcedKept) {
        killAndRestart(unforcedKept, () -> {});
    }

    /** As {@link #killAndRestart}, and the machine stops with it. */
    public void stopMachineAndRestart(int unforcedKept) {
        killAndRestart(unforcedKept, this::machineStopped);
    }

    /** Called while the process is dead: the machine was off, too. */
    public void machineStopped() {
        acknowledged.restart(true);
    }

    /** From now on each new process ends the connections of the one before, or doesn't: then nothing of it arrives late. */
    public void endConnections(boolean ends) {
        alone = ends;
    }

    /** Whether the machine ran on between the last process and this one. */
    public boolean machineRanOn() {
        return acknowledged.isExact();
    }

    /** Another stream of the process stores something while the clock is ahead by {@code aheadMs}. */
    public void othersAppend(long aheadMs) {
        reservation.used(checked.wallMs() + aheadMs);
    }

    /** @param meanwhile what happens while the process is dead */
    public void killAndRestart(int unforcedKept, Runnable meanwhile) {
        liveLog.dropConnections();
        keeper.loop.stop();
        acknowledged.restart(false);
        meanwhile.run();
        if (alone) {
            liveLog.forgetLate();
        }
        archive.crash(unforcedKept);
        boot(false);
    }

    /** What time it is for the server. */
    public Clock checkedClock() {
        return checked;
    }

    public KeeperStream stream() {
        return stream;
    }

    public LiveStream liveStream() {
        return stream;
    }

    public Keeper keeper() {
        return keeper;
    }

    /** Where the ids of this process began, at the earliest: each kill moves that ahead by some seconds. */
    public long idsFromMs() {
        return reservation.startMs();
    }

    IdReservation reservation() {
        return reservation;
    }

    /** Appends {@code count} events of one request, numbered on from the last ones. */
    public Future<Appends.Appended> append(int count) {
        List<NewEvent> events = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            events.add(NewEvent.json(Integer.toString(++sent).getBytes(StandardCharsets.UTF_8)));
        }
        return append(events);
    }

    public Future<Appends.Appended> append(List<NewEvent> events) {
        return append(0, events, null);
    }

    public Future<Appends.Appended> append(int stripe, List<NewEvent> events) {
        return append(stripe, events, null);
    }

    public Future<Appends.Appended> append(List<NewEvent> events, @Nullable ProducerRequest request) {
        return append(0, events, request);
    }

    public Future<Appends.Appended> append(int stripe, List<NewEvent> events, @Nullable ProducerRequest request) {
        return append(stripe, events, request, null);
    }

    /** Appends an event if the stream ends as expected. */
    public Future<Appends.Appended> appendIf(ExpectedEnd end) {
        return append(0, List.of(NewEvent.json(Integer.toString(++sent).getBytes(StandardCharsets.UTF_8))), null, end);
    }

    private Future<Appends.Appended> append(
            int stripe, List<NewEvent> events, @Nullable ProducerRequest request, @Nullable ExpectedEnd end) {
        Promise<Appends.Appended> promise = Promise.promise();
        keeper.stripe(stream, stripe)
                .append(new PendingAppend(events, request, end, WriterOrder.ANY, clock.monotonicNs(), promise));
        return promise.future();
    }

    /** Gives the keeper the newest events that a tail has found. */
    public void remember(List<Slice> newest) {
        keeper.stripe(stream, 0).cacheTail(newest);
    }

    /** Time passes in steps of the keeper's tick. */
    public void pass(long ms) {
        for (long passed = 0; passed < ms; passed += 20) {
            clock.advanceMs(20);
            keeper.tick();
        }
    }

    /** Others take all of {@code memory.max} for a moment. */
    public void memoryIsShort() {
        keeper.loop.memory.changed(limits.memoryBytesMax());
        keeper.tick();
        keeper.loop.memory.changed(-limits.memoryBytesMax());
    }

    /** The stream gets an acceptance window. */
    public void getsWindow(long ms) {
        StreamDirectory.apply(stream, stream.settings().with(Map.of(Setting.ACCEPTANCE_WINDOW, ms)));
        for (int i = 0; i < stream.stripes(); i++) {
            keeper.stripe(stream, i).openWindow();
        }
    }

    /** Opens the stream if that works now. */
    public void tryOpen() {
        stream.open().onComplete(opened -> {});
    }

    public void open() {
        succeeded(stream.open());
    }

    @CanIgnoreReturnValue
    public Position seal() {
        Position frontier = Position.MAX;
        for (int i = 0; i < stream.stripes(); i++) {
            frontier = Position.min(frontier, keeper.stripe(stream, i).seal());
        }
        return frontier;
    }

    @Override
    public Future<Position> seal(LiveStream live) {
        return Future.succeededFuture(seal());
    }

    @Override
    public void folded(LiveStream live, int stripe, Position watermark, long lastOrdinal) {
        keeper.stripe(stream, stripe).folded(watermark, lastOrdinal);
    }

    @Override
    public Future<Void> lost(LiveStream live, Loss loss) {
        keeper.stripe(stream, loss.stripe()).memory.lost(loss);
        return Future.succeededFuture();
    }

    @Override
    public Future<Void> nothingIsLeft(LiveStream live, int stripe, Gap range, long lastOrdinal) {
        keeper.stripe(stream, stripe).memory.nothingIsLeft(range, lastOrdinal);
        return Future.succeededFuture();
    }

    /** The sealed events, oldest first. */
    List<Slice> sealed() {
        StreamSnapshot snapshot = stream.snapshot();
        return Slice.through(
                snapshot.after(Position.ZERO, Integer.MAX_VALUE, Long.MAX_VALUE), snapshot.sealedThrough());
    }

    /** Payloads in memory, oldest first. */
    public List<String> memory() {
        return payloads(stream.snapshot(0).newest(Integer.MAX_VALUE));
    }

    /** Payloads in the live log, oldest first. */
    public List<String> live() {
        return liveLog.events(stream.stripe(0)).stream().map(KeeperWorld::text).toList();
    }

    public static String text(Event event) {
        return new String(event.payload(), StandardCharsets.UTF_8);
    }

    public static List<String> payloads(List<Slice> slices) {
        List<String> payloads = new ArrayList<>();
        for (Slice slice : slices) {
            Chunk chunk = slice.chunk();
            for (int i = slice.from(); i < slice.to(); i++) {
                payloads.add(new String(chunk.payload(i), StandardCharsets.UTF_8));
            }
        }
        return payloads;
    }

    /** The result of a future that must have succeeded. */
    @CanIgnoreReturnValue
    public static <T> T succeeded(Future<T> future) {
        if (!future.succeeded()) {
            throw new AssertionError("not succeeded: " + future, future.cause());
        }
        return future.result();
    }

    /** "1", "2", … "count". */
    public static List<String> numbers(int from, int to) {
        List<String> numbers = new ArrayList<>();
        for (int i = from; i <= to; i++) {
            numbers.add(Integer.toString(i));
        }
        return numbers;
    }
}
