package dev.tidemark.collect;

import dev.tidemark.event.CopyHead;
import dev.tidemark.event.ReservedType;
import dev.tidemark.event.id.Problem;
import dev.tidemark.event.settings.Membership;
import dev.tidemark.keeper.CollectionHooks;
import dev.tidemark.keeper.KeeperStream;
import dev.tidemark.runtime.CallerContext;
import dev.tidemark.stream.Appends;
import dev.tidemark.stream.Collected;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The collections of a shard. Runs a {@link Collector} for each, all on one event loop. Any thread. */
public final class ShardCollections implements CollectionHooks {
    private static final Logger LOG = LoggerFactory.getLogger(ShardCollections.class);
    private static final long WARNING_MS = 60_000;
    private static final long RETRY_MS = 5_000;

    private final CollectPorts ports;
    private final int shards;
    private final CallerContext callers;
    private final List<Collector> collectors = new CopyOnWriteArrayList<>();

    private volatile Appends appends;
    private volatile String pauseReason = "the server is starting";
    private volatile boolean isStopped;

    /** @param shards number of the cluster's shards; 1 for a single server */
    public ShardCollections(CollectPorts ports, Appends keepers, int shards, CallerContext callers) {
        this.ports = ports;
        this.shards = shards;
        this.callers = callers;
        appends = (stream, stripe, events, request, end, order) -> isStopped
                ? Future.failedFuture(Problem.unavailable(Problem.Stored.NO, pauseReason))
                : keepers.append(stream, stripe, events, request, end, order);
        ports.streams().watch(this::changed);
        ports.streams().view().stream()
                .filter(stream -> stream.settings().isCollection())
                .forEach(this::collectionChanged);
    }

    /**
     * Wraps the appends of copies. A cluster calls this before {@link #begin}, to keep a collection's members in step.
     */
    public void appendThrough(UnaryOperator<Appends> members) {
        appends = members.apply(appends);
    }

    /** @param isInterim true if the owner has no archives, and so can't know the positions */
    public void begin(boolean isInterim) {
        pauseReason = isInterim ? "the shard's new owner is still fetching the archives" : "";
        collectors.forEach(Collector::wake);
        if (!isInterim) {
            ports.streams().view().stream()
                    .filter(stream -> stream.settings().isCollection() && !fits(stream))
                    .forEach(stream -> ports.loop().post(() -> endCollecting(stream)));
        }
    }

    /** Ends all collectors, and refuses further appends. */
    public void stop() {
        pauseReason = "the server is stopping";
        isStopped = true;
        collectors.forEach(Collector::end);
    }

    /**
     * True if a collection has a member for each shard. Positions cover one shard's sources, so a collection can't
     * continue with another number of shards.
     */
    private boolean fits(KeeperStream collection) {
        return collection.settings().spread() == shards;
    }

    private void endCollecting(KeeperStream stream) {
        if (!isStopped && !stream.isDeleted()) {
            // A spread stream has no finish. Its notice comes first, so that no kill loses that.
            Membership member = stream.membership();
            Future.succeededFuture()
                    .compose(begun -> member != null && member.isHead()
                            ? appends.append(stream, 0, List.of(ReservedType.endOfCollection()), null, null)
                                    .mapEmpty()
                            : Future.succeededFuture())
                    .compose(reported -> ports.streams().endCollecting(stream))
                    .onComplete(
                            ended -> LOG.warn(
                                    "stream '{}' is no collection any more, because the number of shards has changed",
                                    stream.name()),
                            failure -> ports.loop().schedule(RETRY_MS, () -> endCollecting(stream)));
        }
    }

    private void changed(KeeperStream stream) {
        if (stream.settings().isCollection()) {
            collectionChanged(stream);
        } else if (!stream.isDeleted()) {
            // The past of an adopted stream appears under a new name, and a lost member with a gap.
            if (!stream.createdHere()) {
                advanced(stream);
            }
        } else if (!stream.isRenewed()) {
            of(stream).forEach(collector -> ports.loop().post(() -> collector.deleted(stream)));
        }
    }

    private synchronized void collectionChanged(KeeperStream collection) {
        Collector known = find(collection);
        if (known != null && collection.isDeleted()) {
            collectors.remove(known);
            known.end();
        } else if (known == null && !collection.isDeleted() && !isStopped && fits(collection)) {
            Collector fresh = new Collector(
                    collection,
                    ports,
                    (stream, stripe, events, request, end, order) ->
                            appends.append(stream, stripe, events, request, end, order),
                    () -> pauseReason);
            ports.streams().copyWith(this);
            collectors.add(fresh);
            ports.loop().post(fresh::tick);
        }
    }

    private @Nullable Collector find(KeeperStream collection) {
        return collectors.stream()
                .filter(one -> one.collection.equals(collection))
                .findAny()
                .orElse(null);
    }

    private List<Collector> of(KeeperStream source) {
        return collectors.stream().filter(one -> one.hasSource(source)).toList();
    }

    private <T> Future<T> onLoop(Supplier<Future<T>> call) {
        Promise<T> result = callers.promise();
        ports.loop()
                .post(() ->
                        Future.succeededFuture().compose(there -> call.get()).onComplete(result));
        return result.future();
    }

    @Override
    public void advanced(KeeperStream stream) {
        for (Collector collector : collectors) {
            if (collector.hasSource(stream)) {
                collector.advanced(stream);
            }
        }
    }

    @Override
    public boolean isSource(KeeperStream stream) {
        return !of(stream).isEmpty();
    }

    @Override
    public Future<Long> delayOfExpiryMs(KeeperStream source) {
        return onLoop(() -> Future.succeededFuture(of(source).stream()
                .mapToLong(one -> one.delayOfExpiryMs(source))
                .max()
                .orElse(0)));
    }

    @Override
    public Future<Void> beforeDeletion(KeeperStream source) {
        return onLoop(() -> Future.join(of(source).stream()
                        .map(one -> one.beforeDeletion(source))
                        .toList())
                .mapEmpty());
    }

    @Override
    public Future<Void> awaitCopiesUnderWay(KeeperStream source) {
        return onLoop(() -> Future.all(of(source).stream()
                        .map(one -> one.underWay.await(source))
                        .toList())
                .mapEmpty());
    }

    @Override
    public Future<Collected> collected(KeeperStream collection, long waitMs) {
        Collector collector = find(collection);
        return collector == null
                ? Future.succeededFuture(Collected.unknown(pauseReason))
                : onLoop(() -> collector.await(waitMs));
    }

    /** The source's cursor in the payload of a copy; empty if there is none. */
    public static String proofOf(byte[] copy) {
        return Objects.toString(CopyHead.cursorOf(copy, 0, copy.length), "");
    }

    /** Age of the oldest waiting work. */
    public long lagMs() {
        return collectors.stream()
                .mapToLong(one -> one.progress(false).lagMs())
                .max()
                .orElse(0);
    }

    /** A sentence for each collection that lags. */
    public List<String> warnings() {
        List<String> warnings = new ArrayList<>();
        for (Collector collector : collectors) {
            Collected now = collector.progress(false);
            if (now.lagMs() > WARNING_MS) {
                String cause = now.isWalking()
                        ? "it is still going through its sources"
                        : "events come faster than they are copied";
                warnings.add("collection '" + collector.collection.name() + "' is " + now.lagMs() / 1_000
                        + " s behind: " + (now.trouble().isEmpty() ? cause : now.trouble()));
            }
        }
        return warnings;
    }
}
