package dev.tidemark.livelog.redis;

import dev.tidemark.livelog.LiveLog;
import dev.tidemark.livelog.LiveLogException;
import dev.tidemark.livelog.LiveLogKeys;
import dev.tidemark.runtime.CallerContext;
import dev.tidemark.runtime.Clock;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/** The real {@link PrefixOwner} and {@link Lease} of a shard. Beats cross the network; Redis responds at once to a connection's check. */
public final class SimulatedClaim {
    private static final LiveLogKeys KEYS = new LiveLogKeys("shard");

    /** One connection, with the part of Redis that a claim uses. */
    public interface Link {
        boolean isOpen();

        void end();

        /** The value of the owner's key; empty if there is none. */
        String owner();

        void writeOwner(String value);

        /** See {@link dev.tidemark.livelog.StoredEnds#runIds}. */
        String run();

        /** Executes a command after its way over the network. */
        Future<String> send(String text, Supplier<String> command);

        void endOthers();

        /** The number of connected replicas. */
        int replicas();

        /** The same with those that still get their first copy. */
        int attached();

        /** The number of replicas that confirm writes. */
        int confirming();

        /** The vote of the Sentinels. */
        boolean isElected();
    }

    private final PrefixOwner owner;
    private final Replicas replicas;
    private final Lease lease;
    /** Null if time stands still. */
    private final Vertx vertx;

    private Runnable endBeats = () -> {};

    public SimulatedClaim(PrefixOwner owner, Replicas replicas, Vertx vertx, Clock clock) {
        this.replicas = replicas;
        this.vertx = vertx;
        this.owner = owner;
        lease = new Lease(owner, replicas, clock);
    }

    /** Succeeds if the first connection may be used. */
    public Future<Void> take(Link link) {
        return lease.renew(() -> owner.claimUntilOurs(new Connection(link)));
    }

    /** Succeeds if a later connection may be used. */
    public Future<Void> check(Link link) {
        return owner.check(new Connection(link));
    }

    /** @param beat calls {@link #beat} */
    public void keepLease(Supplier<Future<?>> beat) {
        long timer = lease.startHeartbeats(vertx, beat);
        endBeats = () -> vertx.cancelTimer(timer);
    }

    public Future<Void> beat(Link link) {
        Connection redis = new Connection(link);
        return lease.beat(() -> owner.beat(redis), redis, () -> vote(link));
    }

    /** Fails if the Sentinels don't name a primary that lacks a replica. */
    public Future<Void> confirm(Link link) {
        Connection redis = new Connection(link);
        return lease.renew(() -> owner.beat(redis))
                .compose(ours -> replicas.countForClaim(redis))
                .compose(counted -> vote(link))
                .compose(elected -> elected
                        ? Future.succeededFuture()
                        : Future.failedFuture(new LiveLogException(LiveLogException.Kind.NOT_NOW, Replicas.CUT_OFF)));
    }

    private Future<Boolean> vote(Link link) {
        return replicas.vote(() -> Future.succeededFuture(link.isElected()));
    }

    /** True if all replicas have the writes of a connection. */
    public Future<Boolean> countReplicas(Link link) {
        return replicas.count(new Connection(link));
    }

    /** @param beat calls {@link #beat} */
    public Future<Void> replacePredecessor(Supplier<Future<Void>> beat) {
        owner.dropPredecessor();
        return afterBeat(beat);
    }

    private Future<Void> afterBeat(Supplier<Future<Void>> write) {
        Future<Void> written = lease.afterBeat(write);
        return vertx == null ? written : CallerContext.of(vertx).here(written);
    }

    /** @param release calls {@link #release} */
    public Future<?> close(Supplier<Future<Void>> release) {
        owner.close();
        endBeats.run();
        if (owner.isTaken()) {
            return Future.succeededFuture();
        }
        Future<Void> released = afterBeat(release);
        return vertx == null ? released : released.timeout(RedisLiveLog.RELEASE_MS, TimeUnit.MILLISECONDS);
    }

    public Future<Void> release(Link link) {
        return owner.release(new Connection(link));
    }

    public LiveLog.Predecessor predecessor() {
        return owner.predecessor();
    }

    public boolean waitsForTier() {
        return owner.waitsForWitness();
    }

    public boolean isTaken() {
        return lease.isLost();
    }

    public boolean isFenced() {
        return owner.isFenced();
    }

    public boolean isUndone() {
        return owner.isUndone();
    }

    public long othersClaim() {
        return owner.othersClaim();
    }

    private final class Connection implements PrefixOwner.Commands, Replicas.Commands {
        private final Link link;

        Connection(Link link) {
            this.link = link;
        }

        private <T> Future<T> atOnce(Supplier<T> command) {
            return link.isOpen()
                    ? Future.succeededFuture(command.get())
                    : Future.failedFuture(
                            new LiveLogException(LiveLogException.Kind.NOT_SENT, "the connection is closed"));
        }

        @Override
        public Future<List<Replicas.Connected>> connected() {
            return atOnce(() -> SimulatedReplicas.connected(link));
        }

        @Override
        public Future<Integer> attached() {
            return atOnce(link::attached);
        }

        @Override
        public Future<Integer> waitFor(int asked, long ms) {
            return atOnce(link::confirming);
        }

        @Override
        public LiveLogKeys keys() {
            return KEYS;
        }

        @Override
        public Object address() {
            return "simulated";
        }

        @Override
        public boolean isOpen() {
            return link.isOpen();
        }

        @Override
        public void end(String why) {
            link.end();
        }

        @Override
        public Future<?> name() {
            return Future.succeededFuture();
        }

        @Override
        public Future<String> get() {
            return atOnce(link::owner);
        }

        @Override
        public Future<String> run() {
            return atOnce(link::run);
        }

        @Override
        public Future<String> replace(String found, String value) {
            return atOnce(() -> writeIf(found.equals(link.owner()), value));
        }

        @Override
        public Future<String> replaceOurs(String beginning, String value) {
            return link.send("beat", () -> writeIf(link.owner().startsWith(beginning), value));
        }

        private String writeIf(boolean holds, String value) {
            if (holds) {
                link.writeOwner(value);
            }
            return link.owner();
        }

        @Override
        public Future<Boolean> endOthers() {
            return atOnce(() -> {
                link.endOthers();
                return true;
            });
        }

        @Override
        public Future<?> forgetStreams() {
            return Future.failedFuture("all owners of a shard have the same streams");
        }

        @Override
        public Future<?> pause(long ms) {
            return vertx == null ? Future.succeededFuture() : vertx.timer(ms);
        }

        @Override
        public Future<Void> within(long ms, Future<Void> step) {
            return step.isComplete() ? step : CallerContext.of(vertx).here(step).timeout(ms, TimeUnit.MILLISECONDS);
        }
    }
}
