package dev.tidemark.group.delivery;

import dev.tidemark.event.id.Problem;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.group.Claim;
import dev.tidemark.group.Claimed;
import dev.tidemark.group.GroupId;
import dev.tidemark.group.GroupInfo;
import dev.tidemark.group.GroupLimits;
import dev.tidemark.group.GroupPorts;
import dev.tidemark.group.GroupSettings;
import dev.tidemark.group.GroupStore;
import dev.tidemark.group.GroupStream;
import dev.tidemark.group.Groups;
import dev.tidemark.group.JournalLog;
import dev.tidemark.group.PendingPage;
import dev.tidemark.group.PendingQuery;
import dev.tidemark.group.Release;
import dev.tidemark.group.Settle;
import dev.tidemark.group.Start;
import dev.tidemark.group.Take;
import dev.tidemark.group.Taken;
import dev.tidemark.group.Warnings;
import dev.tidemark.group.journal.JournalLoad;
import dev.tidemark.runtime.CallerContext;
import dev.tidemark.runtime.ClientMemory;
import dev.tidemark.runtime.Clock;
import dev.tidemark.runtime.EventLoop;
import dev.tidemark.runtime.Lease;
import dev.tidemark.runtime.MemoryUse;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Implements {@link Groups} for one shard. Any thread. A call takes these steps:
 *
 * <ol>
 *   <li>It moves to the event loop that owns the groups of its stream.
 *   <li>It counts as a use of the stream, which keeps the stream awake. If the stream's lifetime is over, the stream is
 *       deleted first, and the call waits for that.
 *   <li>At the first call, the stream's groups are loaded from their journal.
 *   <li>{@link StreamGroups} runs the call, and the result returns to the caller's context.
 * </ol>
 *
 * <p>A stream's groups are dropped from memory if a change can't be stored, if the stream or its journal is deleted, or
 * if both are idle. The next call then loads them again, if they exist.
 */
public final class ShardGroups implements Groups {

    /** Pause between two calls of {@link #findLosses}. */
    public static final long LOSS_CHECK_MS = 3_000;

    /** Most streams that one such call looks at, and most whose groups it reads. */
    private static final int LOSS_CHECK_STREAMS = 5_000;

    private static final int LOSS_CHECK_READS = 50;

    private final GroupStore store;

    /** The services of each event loop. A hash of a stream's name selects the loop that owns its groups. */
    private final List<GroupPorts> portsByLoop;

    private final CallerContext callers;
    private final Warnings warnings;
    private final PendingPreload preload;

    /** The groups that are loaded or being loaded, by stream. Only the stream's event loop changes its entry. */
    private final Map<StreamName, Future<StreamGroups>> loaded = new ConcurrentHashMap<>();

    /**
     * The running checks of whether a stream's lifetime has ended; see {@link #use}. Only the stream's event loop uses
     * its entry.
     */
    private final Map<StreamName, Future<Void>> expiries = new ConcurrentHashMap<>();

    /** The last status of the groups that were dropped from memory, for metrics. */
    public final UnloadedGroups unloaded;

    private volatile boolean stopped;

    /** The index of the stream at which the next {@link #findLosses} begins. */
    private int nextToCheck;

    /**
     * @param preloads a set that all shards of the process share. Through it, a call can have the groups of all shards
     *     loaded, so that their pending events count for the process's cap; see {@link PendingPreload}
     */
    public ShardGroups(
            GroupStore store,
            List<EventLoop> loops,
            CallerContext callers,
            Clock clock,
            ClientMemory memory,
            Set<Supplier<Future<Void>>> preloads) {
        this.store = store;
        this.callers = callers;
        warnings = new Warnings(clock);
        unloaded = new UnloadedGroups(clock);
        portsByLoop = loops.stream()
                .map(loop -> new GroupPorts(loop, clock, memory, warnings))
                .toList();
        // The preload lists a stream's groups only to load them, and needs no result.
        preload = new PendingPreload(
                preloads,
                store::withJournals,
                stream -> listWithoutUse(stream, groups -> Future.succeededFuture(List.of())),
                portsByLoop.get(0));
    }

    // ---- for the shard

    /** The streams that may have groups. */
    public List<StreamName> streams() {
        return store.withJournals();
    }

    /** Warnings for the health check. */
    public List<String> warnings() {
        return warnings.current();
    }

    /** Reports that a stream or its journal may have been deleted, or that another stream may have its name. */
    public void changed(StreamName stream) {
        unloaded.remove(stream);
        if (loaded.containsKey(stream)) {
            portsOf(stream).loop().post(() -> dropIfOutdated(stream));
        }
    }

    /**
     * Drops the groups of idle streams from memory, unless they have pending events. The next call loads them again.
     */
    public void unloadIdle() {
        loaded.keySet().stream()
                .filter(store::isIdle)
                .forEach(stream -> portsOf(stream).loop().post(() -> unloadIdle(stream)));
    }

    private void unloadIdle(StreamName stream) {
        Future<StreamGroups> known = loaded.get(stream);
        if (known == null || !known.succeeded() || !known.result().canUnload()) {
            return;
        }
        StreamGroups groups = known.result();
        long calls = groups.calls();
        groups.list(/* quiet= */ true).onSuccess(metrics -> {
            // Unload only if no call came while the status was read.
            if (groups.calls() == calls && store.isIdle(stream) && loaded.remove(stream, known)) {
                groups.close(whyEnded(stream));
                unloaded.add(stream, metrics);
                // A stream that wakes removes its entry from "unloaded". If it woke just before the entry was added,
                // that removal came too early, so check again.
                if (!store.isIdle(stream)) {
                    unloaded.remove(stream);
                }
            }
        });
    }

    /**
     * Reads the status of some groups, so that health warns of a lost backlog although no worker runs, and nobody asks.
     * A stream whose groups have a last status hasn't changed since. Calls must not overlap.
     */
    public void findLosses() {
        List<StreamName> all = store.withJournals();
        int reads = 0;
        for (int i = Math.min(all.size(), LOSS_CHECK_STREAMS); i > 0 && reads < LOSS_CHECK_READS; i--) {
            nextToCheck %= all.size();
            StreamName stream = all.get(nextToCheck++);
            GroupStream source = unloaded.of(stream) == null ? store.source(stream) : null;
            if (source != null && source.mayLackEvents()) {
                reads++;
                var unused = measure(stream);
            }
        }
    }

    /** Ends all running calls, and refuses new ones. */
    public void stop() {
        stopped = true;
        preload.end();
        loaded.keySet().forEach(this::changed);
    }

    // ---- loading

    private GroupPorts portsOf(StreamName stream) {
        return portsByLoop.get(Math.floorMod(stream.value().hashCode() >>> 4, portsByLoop.size()));
    }

    /** Drops a stream's loaded groups if the shard has stopped, or if the stream or its journal was deleted. */
    private void dropIfOutdated(StreamName stream) {
        Future<StreamGroups> known = loaded.get(stream);
        if (known != null && known.succeeded() && (stopped || !known.result().isCurrent())) {
            loaded.remove(stream);
            known.result().close(whyEnded(stream));
        }
    }

    /** Builds the error for calls whose groups were dropped, or whose stream is gone. */
    private Problem whyEnded(StreamName stream) {
        if (stopped) {
            return Problem.unavailable(Problem.Stored.UNKNOWN, "the server is stopping");
        }
        return store.source(stream) == null
                ? Problem.noStream(stream)
                : Problem.unavailable(
                        Problem.Stored.UNKNOWN, "stream '" + stream + "' or its groups were made anew; try again");
    }

    /** Runs a client's step on the stream's event loop. Steps of one caller keep their order. */
    private <T> Future<T> onLoop(StreamName stream, Function<GroupStream, Future<T>> step) {
        Promise<T> result = callers.promise();
        portsOf(stream)
                .loop()
                .post(() -> use(stream)
                        .onComplete(decided -> run(stream, step)
                                .onComplete(result::complete, failure -> result.fail(notFoundIfOwner(failure)))));
        return result.future();
    }

    /**
     * Fails a read-only call if the shard may have another owner. After a take-over, Redis refuses the old owner's
     * writes. A read-only call writes nothing, so it wouldn't notice, and would show an outdated state.
     */
    private <T> Future<T> onlyIfOwner(Future<T> view) {
        return view.compose(shown -> {
            Problem doubt = store.doubtOfOwner();
            return doubt == null ? view : Future.failedFuture(doubt);
        });
    }

    /**
     * Replaces "not found" if the shard may have another owner, which may have created the group or stream meanwhile.
     */
    private Throwable notFoundIfOwner(Throwable failure) {
        return Problem.isNotFound(failure) ? Objects.requireNonNullElse(store.doubtOfOwner(), failure) : failure;
    }

    /**
     * Records a use of the stream. If the stream's lifetime may be over, the use completes only once the stream is
     * deleted or kept. Calls that come meanwhile wait for the same result, so that they don't overtake the first.
     */
    private Future<?> use(StreamName stream) {
        Future<Void> underWay = expiries.get(stream);
        if (underWay != null) {
            return underWay;
        }
        Future<?> used = stopped ? Future.succeededFuture() : store.use(stream);
        if (used.isComplete()) {
            return Future.succeededFuture();
        }
        Promise<Void> decided = Promise.promise();
        expiries.put(stream, decided.future());
        used.onComplete(ended -> portsOf(stream).loop().post(() -> {
            expiries.remove(stream);
            decided.complete();
        }));
        return decided.future();
    }

    private <T> Future<T> run(StreamName stream, Function<GroupStream, Future<T>> step) {
        dropIfOutdated(stream);
        GroupStream source = stopped ? null : store.source(stream);
        return source == null
                ? Future.failedFuture(whyEnded(stream))
                : Future.succeededFuture(source).compose(step);
    }

    private <T> Future<T> call(GroupId group, Function<StreamGroups, Future<T>> call) {
        return onLoop(
                group.stream(),
                source -> hasJournal(group.stream())
                        ? load(source).compose(groups -> groups.call(call))
                        : Future.failedFuture(group.absent()));
    }

    private boolean hasJournal(StreamName stream) {
        return loaded.containsKey(stream) || store.journal(stream) != null;
    }

    /** Returns a stream's groups, and loads them from the journal at the first call. A missing journal is created. */
    private Future<StreamGroups> load(GroupStream source) {
        StreamName stream = source.id().name();
        Future<StreamGroups> known = loaded.get(stream);
        if (known != null) {
            return known;
        }
        Promise<StreamGroups> load = Promise.promise();
        loaded.put(stream, load.future());
        unloaded.remove(stream);
        GroupPorts ports = portsOf(stream);
        // Called if the journal refuses a write. The state in memory may then be ahead of the stored one, so drop it.
        Consumer<Problem> failed = why -> {
            loaded.remove(stream, load.future());
            load.future().result().close(why);
        };
        // The journal may have more consumers than this process has memory for. The load keeps at most twice the quota.
        store.openJournal(source.id())
                .compose(log -> JournalLoad.read(
                                log, ports.loop(), 2 * ports.memory().quota(MemoryUse.CONSUMERS))
                        .recover(failure ->
                                Future.failedFuture(source.exists() ? unloadable(stream, failure) : whyEnded(stream)))
                        .compose(found -> stopped || !source.exists() || !log.exists()
                                ? Future.failedFuture(whyEnded(stream))
                                : Future.succeededFuture(
                                        new StreamGroups(new JournaledGroups(source, log, found, ports, failed), log))))
                .onFailure(failure -> loaded.remove(stream))
                .onComplete(load);
        return load.future();
    }

    private Problem unloadable(StreamName stream, Throwable failure) {
        String subject = "the groups of stream '" + stream + "'";
        String text = "they can't be loaded: " + failure.getMessage();
        if (failure instanceof Problem problem && problem.kind() == Problem.Kind.DAMAGED) {
            text += "; restore a backup, or delete all groups of the stream and create them again";
            warnings.warn(subject, text, Warnings.STATE_MS);
        }
        return Problem.unavailable(Problem.Stored.NO, subject + ": " + text).causedBy(failure);
    }

    // ---- calls

    @Override
    public Future<List<GroupInfo>> list(StreamName stream) {
        return onlyIfOwner(onLoop(stream, source -> all(source, StreamGroups::list)));
    }

    /** Like {@link #list}, for an overview of many streams. Doesn't wake the stream. */
    public Future<List<GroupInfo>> glance(StreamName stream) {
        return listWithoutUse(stream, StreamGroups::glance);
    }

    /** Like {@link #list}, for metrics. Doesn't wake the stream, and doesn't wait for memory. */
    public Future<List<GroupInfo>> measure(StreamName stream) {
        return listWithoutUse(stream, groups -> groups.list(/* quiet= */ true));
    }

    /** Lists a stream's groups without counting as a use of the stream. */
    private Future<List<GroupInfo>> listWithoutUse(
            StreamName stream, Function<StreamGroups, Future<List<GroupInfo>>> list) {
        Promise<List<GroupInfo>> result = callers.promise();
        portsOf(stream)
                .loop()
                .post(() -> run(stream, source -> all(source, list)).onComplete(result));
        return result.future();
    }

    private Future<List<GroupInfo>> all(GroupStream source, Function<StreamGroups, Future<List<GroupInfo>>> list) {
        return hasJournal(source.id().name())
                ? load(source).compose(groups -> groups.call(list))
                : Future.succeededFuture(List.of());
    }

    /**
     * Runs a call that delivers up to {@code events} events. The call gets a memory lease for these events, which is
     * released once the caller has them.
     */
    private <T> Future<T> callWithLease(GroupId group, int events, BiFunction<StreamGroups, Lease, Future<T>> call) {
        Lease handed = portsOf(group.stream()).memory().lease(MemoryUse.TAKES);
        return handed.until(call(group, groups -> {
            // The process's cap on pending events must also count groups that aren't loaded yet, so the call may have
            // to wait for their load. This stream's groups may be dropped during that wait, so look them up again
            // afterwards.
            Future<?> count = preload.before(events + groups.waitingMax(group));
            return count == null
                    ? call.apply(groups, handed)
                    : count.compose(counted -> call(group, again -> call.apply(again, handed)));
        }));
    }

    @Override
    public Future<Put> put(GroupId group, Start start, Map<String, @Nullable Object> settings, Existing existing) {
        return onLoop(group.stream(), source -> {
            // Validate first, so that an invalid request creates no journal.
            var unused = GroupSettings.DEFAULT.with(settings);
            Future<?> checked = hasJournal(group.stream()) ? Future.succeededFuture() : Starts.find(source, start);
            return checked.compose(valid -> load(source))
                    .compose(all -> all.call(groups -> groups.put(group, start, settings, existing)));
        });
    }

    @Override
    public Future<Void> deleteAll(StreamName stream) {
        return onLoop(stream, source -> {
            JournalLog log = store.journal(stream);
            warnings.clear("the groups of stream '" + stream + "'");
            return log == null ? Future.succeededFuture() : log.delete().andThen(done -> dropIfOutdated(stream));
        });
    }

    @Override
    public Future<GroupInfo> show(GroupId group) {
        return onlyIfOwner(call(group, groups -> groups.show(group)));
    }

    @Override
    public Future<Void> delete(GroupId group) {
        return call(group, groups -> groups.delete(group));
    }

    @Override
    public Future<GroupInfo> move(GroupId group, Start start) {
        return call(group, groups -> groups.move(group, start));
    }

    @Override
    public Future<Taken> take(GroupId group, Take take) {
        return callWithLease(group, take.max(), (groups, handed) -> groups.take(group, take, handed));
    }

    @Override
    public Future<Void> withdraw(GroupId group, String consumer, long ticket) {
        return call(group, groups -> groups.withdraw(group, consumer, ticket));
    }

    @Override
    public Future<Settled> settle(GroupId group, Settle settle) {
        return call(group, groups -> groups.settle(group, settle));
    }

    @Override
    public Future<Integer> release(GroupId group, Release release) {
        return call(group, groups -> groups.release(group, release));
    }

    @Override
    public Future<Claimed> claim(GroupId group, Claim claim) {
        return callWithLease(group, claim.ids().size(), (groups, handed) -> groups.claim(group, claim, handed));
    }

    @Override
    public Future<PendingPage> pending(GroupId group, PendingQuery query) {
        return onlyIfOwner(call(group, groups -> groups.pending(group, query)));
    }

    @Override
    public Future<Boolean> addConsumer(GroupId group, String consumer) {
        return call(group, groups -> {
            GroupLimits.checkName("consumer", consumer);
            return groups.addConsumer(group, consumer);
        });
    }

    @Override
    public Future<Long> removeConsumer(GroupId group, String consumer) {
        return call(group, groups -> groups.removeConsumer(group, consumer));
    }
}
