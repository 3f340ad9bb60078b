package dev.tidemark.keeper;

import dev.tidemark.client.Appended;
import dev.tidemark.event.ExpectedEnd;
import dev.tidemark.event.NewEvent;
import dev.tidemark.event.ProducerRequest;
import dev.tidemark.event.WriterOrder;
import dev.tidemark.event.chunk.Chunk;
import dev.tidemark.event.chunk.Slice;
import dev.tidemark.event.id.Gap;
import dev.tidemark.event.id.Position;
import dev.tidemark.keeper.append.PendingAppend;
import dev.tidemark.keeper.append.Refusals;
import dev.tidemark.keeper.memory.MemoryBudget;
import dev.tidemark.keeper.memory.MemoryPool;
import dev.tidemark.keeper.memory.RoomWait;
import dev.tidemark.keeper.stripe.AdoptedStripe;
import dev.tidemark.keeper.stripe.StripeMemory;
import dev.tidemark.keeper.stripe.StripeOwner;
import dev.tidemark.livelog.StripeAppender;
import dev.tidemark.runtime.CallerContext;
import dev.tidemark.runtime.Clock;
import dev.tidemark.runtime.Workers;
import dev.tidemark.stream.AdoptedWriter;
import dev.tidemark.stream.Appends;
import dev.tidemark.stream.GapImports;
import dev.tidemark.stream.LiveStream;
import dev.tidemark.stream.Loss;
import dev.tidemark.stream.StripeTails;
import io.vertx.core.DeploymentOptions;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The keepers of a shard, each on an event loop. Assigns stripes to them by hash, and passes calls from any thread to
 * the loop that owns the stripe.
 */
public final class KeeperGroup implements Keepers, Appends, GapImports, FoldCallbacks, StripeTails {
    /** Pause before a request that found Redis full is tried again. */
    private static final long ROOM_RETRY_MS = 200;

    private final Vertx vertx;
    private final CallerContext callers;
    private final Clock clock;
    private final MemoryBudget memory;
    public final KeeperCounters counters = new KeeperCounters();
    private final int count;

    /** Longest time that a request waits for free memory in Redis. */
    private final long roomMs;

    private final Function<ArchivedState, Keeper> newKeeper;

    /** Empty before the start. */
    private volatile List<KeeperVerticle> keepers = List.of();

    private volatile Runnable onDisconnect = () -> {};

    /** @param count number of keepers, each with an event loop and a connection of its own */
    public KeeperGroup(
            Vertx vertx,
            Clock clock,
            int count,
            StripeAppender.Connector connector,
            IdReservation reservation,
            KeeperLimits limits,
            MemoryPool pool) {
        this.vertx = vertx;
        this.callers = CallerContext.of(vertx);
        this.clock = clock;
        this.memory = new MemoryBudget(limits.memoryBytesMax(), pool);
        this.count = count;
        roomMs = limits.roomMs();
        newKeeper = archive ->
                new Keeper(clock, connector, archive, Workers.of(vertx), reservation, limits, memory, counters);
    }

    /** Starts the keepers of a shard. */
    public Future<Void> start(ArchivedState archive, ArchivedKeys keys, Durability durability) {
        keepers = Stream.generate(() -> newKeeper.apply(archive))
                .limit(count)
                .map(keeper -> {
                    keeper.loop.durability = durability;
                    keeper.loop.archivedKeys = keys;
                    keeper.onDisconnect = () -> onDisconnect.run();
                    return new KeeperVerticle(keeper);
                })
                .toList();
        memory.join();
        return Future.all(keepers.stream()
                        .map(keeper -> vertx.deployVerticle(keeper, new DeploymentOptions()))
                        .toList())
                .mapEmpty();
    }

    /** Stops all keepers and their connections. */
    public Future<Void> stop() {
        memory.leave();
        return Future.join(keepers.stream()
                        .map(KeeperVerticle::deploymentID)
                        .map(id -> id == null ? Future.<Void>succeededFuture() : vertx.undeploy(id))
                        .toList())
                .mapEmpty();
    }

    // ---- calls to the owner of a stripe ----

    private KeeperVerticle owner(LiveStream stream, int stripe) {
        // Adding the stripe's number spreads the stripes of one stream over the keepers.
        return keepers.get(Math.floorMod(stream.id().hashCode() + stripe, keepers.size()));
    }

    /** Runs a task on a keeper's event loop. The result completes on the caller's context. */
    private <T> Future<T> call(KeeperVerticle keeper, Function<Keeper, Future<T>> task) {
        Promise<T> promise = callers.promise();
        keeper.execute(there -> {
            try {
                task.apply(there).onComplete(promise);
            } catch (RuntimeException failure) {
                promise.tryFail(failure);
            }
        });
        return promise.future();
    }

    /** Calls the owners of all stripes. */
    private <T> Future<List<T>> callAll(LiveStream stream, BiFunction<Keeper, Integer, Future<T>> task) {
        List<Future<T>> results = new ArrayList<>();
        for (int i = 0; i < stream.stripes(); i++) {
            int stripe = i;
            results.add(call(owner(stream, stripe), keeper -> task.apply(keeper, stripe)));
        }
        return Future.all(results).map(all -> all.list());
    }

    @Override
    public Future<Appended> append(
            LiveStream stream,
            int stripe,
            List<NewEvent> events,
            @Nullable ProducerRequest request,
            @Nullable ExpectedEnd expectedEnd,
            WriterOrder order) {
        // guarded() keeps the stream from expiring while the append is in progress.
        return ((KeeperStream) stream)
                .life.guarded(callers, () -> sendToKeeper(stream, stripe, events, request, expectedEnd, order));
    }

    @Override
    public Future<Void> importGap(LiveStream stream, @Nullable Position from, @Nullable Position to) {
        KeeperStream kept = (KeeperStream) stream;
        return kept.life.guarded(
                callers,
                () -> call(owner(stream, 0), keeper -> keeper.stripe(kept, 0).importGap(from, to)));
    }

    private Future<Appended> sendToKeeper(
            LiveStream stream,
            int stripe,
            List<NewEvent> events,
            @Nullable ProducerRequest request,
            @Nullable ExpectedEnd expectedEnd,
            WriterOrder order) {
        Promise<Appended> promise = callers.promise();
        PendingAppend append = new PendingAppend(events, request, expectedEnd, order, clock.monotonicNs(), promise);
        // An append may wait only so long for room in Redis. If it has already waited while its stream was created,
        // that time counts too. It is reset afterwards, so later appends get the whole time.
        append.waitedNs = ((KeeperStream) stream).creationWaitNs;
        if (append.waitedNs > 0) {
            promise.future().onComplete(ended -> ((KeeperStream) stream).creationWaitNs = 0);
        }
        owner(stream, stripe)
                .execute(keeper -> keeper.stripe((KeeperStream) stream, stripe).append(append));
        // A producer's request or a conditional append may be refused because of the stream's last event. If another
        // node may have taken over the shard, that event may be outdated here. ofOusted() then replaces the refusal
        // with "try again".
        return request == null && expectedEnd == null
                ? promise.future()
                : promise.future()
                        .recover(failure -> Future.failedFuture(
                                stream.isOurs() ? failure : Refusals.ofOusted(failure, request != null)));
    }

    /**
     * Opens an adopted stream, and runs a task on its owner. The stream may not be open yet if it is new, because its
     * key was recreated.
     */
    <T> Future<T> onAdopted(LiveStream stream, Function<AdoptedStripe, T> task) {
        return stream.open()
                .compose(opened ->
                        call(owner(stream, 0), keeper -> Future.succeededFuture(task.apply(adopted(keeper, stream)))));
    }

    /** Requests an immediate fold of an adopted stream, for {@link AdoptedWriter#foldSoon}. */
    void foldSoon(LiveStream stream) {
        owner(stream, 0).execute(keeper -> adopted(keeper, stream).foldSoon());
    }

    private static AdoptedStripe adopted(Keeper keeper, LiveStream stream) {
        return (AdoptedStripe) keeper.stripe((KeeperStream) stream, 0);
    }

    @Override
    public Future<Void> awaitRoom(Throwable failure, long arrivedNs) {
        // Pause before the retry if Redis was full, and the pause ends within the allowed wait.
        return RoomWait.isForFullRedis(failure)
                        && clock.monotonicNs() - arrivedNs < (roomMs - ROOM_RETRY_MS) * 1_000_000
                ? vertx.timer(ROOM_RETRY_MS)
                : Future.failedFuture(failure);
    }

    @Override
    public Future<Void> open(KeeperStream stream) {
        return callAll(stream, (keeper, stripe) -> keeper.stripe(stream, stripe).open())
                .mapEmpty();
    }

    @Override
    public Future<Void> confirmEnd(KeeperStream stream) {
        return call(owner(stream, 0), keeper -> keeper.confirmEnd(stream));
    }

    @Override
    public Future<Position> seal(LiveStream stream) {
        return stream.open()
                .compose(opened -> callAll(stream, (keeper, stripe) -> {
                    // The stream may have become idle since it was opened above.
                    StripeOwner owner = keeper.stripe((KeeperStream) stream, stripe);
                    return stream.snapshot(stripe).isOpen()
                            ? Future.succeededFuture(owner.seal())
                            : owner.open().map(again -> owner.seal());
                }))
                .map(frontiers -> frontiers.stream().reduce(Position.MAX, Position::min));
    }

    @Override
    public void folded(LiveStream stream, int stripe, Position watermark, long lastOrdinal) {
        // This call comes once for each stripe. Report only once for the stream that its archive has grown, to those
        // who watch the storage.
        if (stripe == 0) {
            ((KeeperStream) stream).changes.storageChanged();
        }
        owner(stream, stripe)
                .execute(keeper -> keeper.stripe((KeeperStream) stream, stripe).folded(watermark, lastOrdinal));
    }

    @Override
    public Future<Void> lost(LiveStream stream, Loss loss) {
        return inMemory(stream, loss.stripe(), memory -> memory.lost(loss));
    }

    @Override
    public Future<Void> nothingIsLeft(LiveStream stream, int stripe, Gap range, long lastOrdinal) {
        return inMemory(stream, stripe, memory -> memory.nothingIsLeft(range, lastOrdinal));
    }

    private Future<Void> inMemory(LiveStream stream, int stripe, Consumer<StripeMemory> change) {
        return call(owner(stream, stripe), keeper -> {
            change.accept(keeper.stripe((KeeperStream) stream, stripe).memory);
            return Future.succeededFuture();
        });
    }

    @Override
    public void assign(KeeperStream stream) {
        if (!keepers.isEmpty()) {
            stream.published(0).loop = owner(stream, 0).keeper.loop;
        }
    }

    @Override
    public void onDisconnect(Runnable listener) {
        onDisconnect = listener;
    }

    @Override
    public void cacheTail(LiveStream stream, List<Slice> newest) {
        owner(stream, 0).execute(keeper -> keeper.cacheTail((KeeperStream) stream, newest));
    }

    /**
     * True if the stream's memory can be trusted to have the newest events. For that, its keeper must be connected to
     * Redis and running, no other node may have taken over the shard, and the keeper's event loop must be at most
     * {@code withinMs} late.
     */
    @Override
    public boolean isInCharge(LiveStream stream, long withinMs) {
        KeeperLoop loop = owner(stream, 0).keeper.loop;
        return loop.trouble().isEmpty()
                && !loop.isStopped()
                && !loop.isOusted()
                && loop.overdueNs() <= withinMs * 1_000_000;
    }

    @Override
    public Future<StripeNewest> newest(LiveStream stream, int stripe, int n, Position top) {
        return call(
                owner(stream, stripe),
                keeper -> Future.succeededFuture(StripeNewest.of(stream.snapshot(stripe), n, top)));
    }

    @Override
    public Future<Chunk> payloads(LiveStream stream, int stripe, List<Position> ids) {
        return call(owner(stream, stripe), keeper -> {
            Chunk copied = stream.snapshot(stripe).copy(stream.id().generation(), stripe, ids);
            counters.payloadsMoved.add(copied.count());
            return Future.succeededFuture(copied);
        });
    }

    @Override
    public void reach(KeeperStream member) {
        owner(member, 0).execute(keeper -> keeper.stripe(member, 0).reach());
    }

    @Override
    public Future<Void> openWindow(KeeperStream stream) {
        return callAll(stream, (keeper, stripe) -> {
                    keeper.stripe(stream, stripe).openWindow();
                    return Future.succeededFuture();
                })
                .mapEmpty();
    }

    /** Makes the order of a stream's events final now, so that all of them can be folded. Any thread. */
    public void endWindow(LiveStream stream) {
        ((KeeperStream) stream).folding.endWindow();
    }

    @Override
    public Future<Void> close(KeeperStream stream) {
        return callAll(stream, (keeper, stripe) -> keeper.close(stream, stripe)).mapEmpty();
    }

    @Override
    public Future<Boolean> makeIdle(KeeperStream stream, @Nullable Position folded, Position lostThrough) {
        return call(owner(stream, 0), keeper -> Future.succeededFuture(keeper.makeIdle(stream, folded, lostThrough)));
    }

    /** True if no append waits for its response. */
    public Future<Boolean> isQuiet() {
        return all(Keeper::isQuiet);
    }

    /**
     * Stops each keeper whose appends all have their responses: it closes its connection, and refuses further appends.
     * True if all keepers have stopped.
     */
    public Future<Boolean> stopIfQuiet() {
        return all(Keeper::stopIfQuiet);
    }

    private Future<Boolean> all(Predicate<Keeper> is) {
        List<Future<Boolean>> responses = new ArrayList<>();
        keepers.forEach(verticle -> responses.add(call(verticle, keeper -> Future.succeededFuture(is.test(keeper)))));
        return Future.all(responses).map(all -> all.<Boolean>list().stream().allMatch(yes -> yes));
    }

    // ---- metrics, for any thread ----

    /** The reasons for which appends were refused in the last seconds, for health; empty if there were none. */
    public String refusing() {
        return counters.refusing(clock.monotonicNs());
    }

    /**
     * Passes the result of a check of Redis's memory to the keepers: the bytes that appends may still add, and the most
     * bytes of a stripe's provisional events.
     */
    public void liveLogRoom(long leftBytes, long provisionalBytesMax) {
        memory.setRedisRoom(leftBytes, provisionalBytesMax);
    }

    /**
     * Passes the result of a check of the disk to the keepers: the bytes that appends may still add, and the message
     * for refusals.
     */
    public void diskRoom(long leftBytes, String trouble) {
        memory.setDiskRoom(leftBytes, trouble);
    }

    /** Heap bytes of this shard's events in memory, and of its appends in progress. */
    public long memoryBytes() {
        return memory.ownBytes();
    }

    /** The reason why a keeper isn't connected to Redis; empty if all are connected. */
    public String trouble() {
        return first(keeper -> keeper.loop.trouble());
    }

    /** Describes the stripes that have long failed to resume after a lost connection; empty if there are none. */
    public String stuck() {
        return counters.stuck.trouble(clock.monotonicNs());
    }

    /** An unexpected failure of a keeper in the last minutes; empty if there was none. */
    public String brokeDownLately() {
        return first(Keeper::brokeDownLately);
    }

    private String first(Function<Keeper, String> text) {
        return keepers.stream()
                .map(verticle -> text.apply(verticle.keeper))
                .filter(what -> !what.isEmpty())
                .findFirst()
                .orElse("");
    }
}
