package dev.tidemark.keeper;

import dev.tidemark.archive.MemoryArchive;
import dev.tidemark.catalog.CatalogEntry;
import dev.tidemark.catalog.StreamRecord;
import dev.tidemark.event.Event;
import dev.tidemark.event.FakeClock;
import dev.tidemark.event.StoredRequest;
import dev.tidemark.event.chunk.Chunk;
import dev.tidemark.event.id.Gap;
import dev.tidemark.event.id.Generation;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.event.settings.Setting;
import dev.tidemark.event.settings.StreamSettings;
import dev.tidemark.keeper.memory.MemoryBudget;
import dev.tidemark.keeper.memory.MemoryPool;
import dev.tidemark.keeper.stripe.AdoptedStripe;
import dev.tidemark.livelog.FakeLiveLog;
import dev.tidemark.runtime.EventLoop;
import dev.tidemark.runtime.InlineWorkers;
import dev.tidemark.shard.recovery.Evidence;
import dev.tidemark.shard.recovery.RecoveredState;
import dev.tidemark.stream.AdoptedKeyState;
import dev.tidemark.stream.AdoptedWriter;
import dev.tidemark.stream.LiveStream;
import dev.tidemark.stream.Loss;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.IntUnaryOperator;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * One keeper with an adopted stream, and the past streams of its name, over archives in memory. The calls of those who take entries in need
 * a turn of the loop each way, as between two event loops.
 */
public final class AdoptedWorld implements FoldCallbacks, AdoptedWriter {
    public static final StreamName NAME = new StreamName("orders");

    public final FakeLiveLog liveLog = new FakeLiveLog();
    private final Map<Setting, Long> chosen;
    private final FakeClock clock;
    private final EventLoop loop;
    private final KeeperWorld.Fold fold;
    private final KeeperLimits limits = KeeperLimits.of(256 << 20, 64 << 20, 5_000);
    /** The archives on disk, by the names of their streams. */
    private final Map<StreamName, MemoryArchive> archives = new LinkedHashMap<>();

    private final Map<StreamName, KeeperStream> streams = new LinkedHashMap<>();
    private final Map<StreamName, Generation> generations = new LinkedHashMap<>();
    private final Map<Generation, AdoptedKeyState> notes = new LinkedHashMap<>();
    private final Map<Generation, Long> createdMs = new LinkedHashMap<>();
    private Keeper keeper;
    private boolean restarted;
    private Evidence.Reserved reserved = new Evidence.Reserved(null, 0, false);

    /** Folds all of a stream that goes on. */
    public Function<LiveStream, Future<Position>> archiving = stream -> Future.failedFuture("nobody folds");

    /** Folds all of a stream before its name is given away. */
    public Function<LiveStream, Future<Position>> folds = stream -> Future.failedFuture("nobody folds");

    /** Told of the entries that a stream has taken in, before anybody reads them. */
    public BiConsumer<LiveStream, List<Entry>> onTaken = (stream, entries) -> {};

    /** Told of the losses that come with them. */
    public BiConsumer<LiveStream, List<Loss>> onLost = (stream, losses) -> {};

    /** Told when the note of a stream is on disk. */
    public Consumer<LiveStream> onNoted = stream -> {};

    /** @param fold what the fold says of a stripe that is opened */
    public AdoptedWorld(Map<Setting, Long> chosen, FakeClock clock, EventLoop loop, KeeperWorld.Fold fold) {
        this.chosen = chosen;
        this.clock = clock;
        this.loop = loop;
        this.fold = fold;
        create();
        keeper = boot();
    }

    private void create() {
        Generation generation = new Generation(Long.MIN_VALUE + 1 + generations.size());
        generations.put(NAME, generation);
        archives.put(NAME, new MemoryArchive(generation, StreamSettings.Roll.DAILY, clock::wallMs));
    }

    /** Runs the real recovery on the reservation of the last process. Machine and Redis never restart. */
    private IdReservation recover() {
        FakeAcknowledged acknowledged = new FakeAcknowledged();
        RecoveredState found = RecoveredState.of(new Evidence(
                reserved,
                acknowledged.evidence(),
                Position.ZERO,
                new Evidence.Redis("run", false, false),
                false,
                Evidence.Claims.NONE,
                Evidence.Copies.NONE,
                clock.wallMs()));
        IdReservation ids = found.ids(
                (highMs, fromMs) -> {
                    reserved = new Evidence.Reserved(found.running(highMs, fromMs, "run"), highMs, false);
                    return Future.succeededFuture();
                },
                clock,
                acknowledged,
                true);
        ids.begin();
        return ids;
    }

    private Keeper boot() {
        IdReservation reservation = recover();
        ArchivedState archived = new ArchivedState() {
            @Override
            public Future<Archived> recover(LiveStream live, int stripe) {
                return Future.succeededFuture(fold.archived(live, archive(live), stripe));
            }

            @Override
            public Future<@Nullable Event> newest(LiveStream live) {
                Chunk last = archive(live)
                        .readReverse(Position.MAX, Position.ZERO, 1, 1)
                        .events();
                return Future.succeededFuture(last.count() == 0 ? null : last.event(last.count() - 1));
            }

            @Override
            public Future<List<StoredRequest>> requests(LiveStream live, int stripe) {
                return Future.succeededFuture(List.of());
            }
        };
        Keeper booted = new Keeper(
                clock,
                liveLog,
                archived,
                new InlineWorkers(),
                reservation,
                limits,
                new MemoryBudget(limits.memoryBytesMax(), new MemoryPool()),
                new KeeperCounters());
        booted.connect().onComplete(decided -> {});
        generations.forEach((name, generation) -> streams.put(name, stream(new StreamId(name, generation))));
        return booted;
    }

    private KeeperStream stream(StreamId id) {
        long created = createdMs.computeIfAbsent(id.generation(), first -> clock.wallMs());
        return new KeeperStream(
                new CatalogEntry(new StreamRecord(id, chosen, created, false), StreamSettings.DEFAULT.with(chosen)),
                !restarted,
                live -> keeper.stripe(live, 0).open(),
                (entry, loss) -> Future.failedFuture("there are no records"),
                changed -> {},
                stored -> {});
    }

    /** The stream that takes entries in now. */
    public LiveStream stream() {
        return find(NAME);
    }

    public LiveStream find(StreamName name) {
        return streams.get(name);
    }

    /** The stream of a generation, by whatever name. */
    public LiveStream find(Generation generation) {
        return streams.values().stream()
                .filter(stream -> stream.id().generation().equals(generation))
                .findFirst()
                .orElseThrow();
    }

    public MemoryArchive archive(LiveStream stream) {
        return archives.get(stream.name());
    }

    /**
     * The process is killed, and a new one starts.
     *
     * @param kept tells how many of the archive's unforced excerpts survive
     */
    public void killAndRestart(IntUnaryOperator kept) {
        keeper.loop.stop();
        restarted = true;
        archives.values().forEach(archive -> archive.crash(kept.applyAsInt(archive.unforced())));
        keeper = boot();
    }

    public void tick() {
        keeper.tick();
    }

    /** Others take all of {@code memory.max} for a moment. */
    public void memoryIsShort() {
        keeper.loop.memory.changed(limits.memoryBytesMax());
        keeper.tick();
        keeper.loop.memory.changed(-limits.memoryBytesMax());
    }

    // ---- the calls of those who take entries in

    private AdoptedStripe stripe(LiveStream stream) {
        return (AdoptedStripe) keeper.stripe((KeeperStream) stream, 0);
    }

    private <T> Future<T> call(Supplier<Future<T>> onKeeper) {
        Promise<T> answer = Promise.promise();
        loop.post(() -> Future.succeededFuture()
                .compose(called -> onKeeper.get())
                .onComplete(ended -> loop.post(() -> answer.handle(ended))));
        return answer.future();
    }

    @Override
    public Future<Opened> open(LiveStream stream) {
        return call(() -> stream.open()
                .map(opened -> stripe(stream).end().with(notes.get(stream.id().generation()))));
    }

    @Override
    public Future<Long> write(LiveStream stream, List<Entry> entries, List<Loss> losses) {
        return call(() -> stream.open().map(opened -> {
            onTaken.accept(stream, entries);
            onLost.accept(stream, losses);
            return stripe(stream).take(entries, losses);
        }));
    }

    @Override
    public Future<Void> foldAll(LiveStream stream) {
        return call(() -> stream.isDeleted()
                ? Future.failedFuture("renamed")
                : archiving.apply(stream).mapEmpty());
    }

    @Override
    public Future<Void> storeKeyState(LiveStream stream, AdoptedKeyState note) {
        return call(() -> {
            notes.put(stream.id().generation(), note);
            onNoted.accept(stream);
            return Future.succeededFuture();
        });
    }

    /** The disk is never lost here, so nobody reads them. */
    @Override
    public Future<Void> recordEnds(LiveStream stream, long began, Position lostThrough) {
        return Future.succeededFuture();
    }

    @Override
    public void foldSoon(LiveStream stream) {
        loop.post(() -> stripe(stream).foldSoon());
    }

    /** As {@link StreamDirectory#startAnew} does it. */
    @Override
    public Future<LiveStream> startAnew(LiveStream ended) {
        return call(() -> folds.apply(ended)
                .compose(folded -> keeper.close((KeeperStream) ended, 0))
                .map(closed -> {
                    StreamName past = new StreamName(NAME + "@" + generations.size());
                    archives.put(past, archives.get(NAME));
                    generations.put(past, generations.get(NAME));
                    create();
                    streams.put(past, stream(new StreamId(past, generations.get(past))));
                    streams.put(NAME, stream(new StreamId(NAME, generations.get(NAME))));
                    ((KeeperStream) ended).isRenewed = true;
                    ((KeeperStream) ended).markDeleted();
                    return stream();
                }));
    }

    // ---- the calls of the fold

    @Override
    public Future<Position> seal(LiveStream stream) {
        return Future.succeededFuture(keeper.stripe((KeeperStream) stream, 0).seal());
    }

    @Override
    public void folded(LiveStream stream, int stripe, Position watermark, long lastOrdinal) {
        keeper.stripe((KeeperStream) stream, stripe).folded(watermark, lastOrdinal);
    }

    @Override
    public Future<Void> lost(LiveStream live, Loss loss) {
        keeper.stripe((KeeperStream) live, loss.stripe()).memory.lost(loss);
        return Future.succeededFuture();
    }

    @Override
    public Future<Void> nothingIsLeft(LiveStream live, int stripe, Gap range, long lastOrdinal) {
        keeper.stripe((KeeperStream) live, stripe).memory.nothingIsLeft(range, lastOrdinal);
        return Future.succeededFuture();
    }
}
