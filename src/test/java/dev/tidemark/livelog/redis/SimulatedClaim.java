package dev.tidemark.livelog.redis;

import dev.tidemark.livelog.LiveLogException;
import dev.tidemark.livelog.LiveLogKeys;
import dev.tidemark.runtime.Clock;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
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

        /** See {@link dev.tidemark.livelog.StoredEnds#history}. */
        String run();

        /** Executes a command after its way over the network. */
        Future<String> send(String text, Supplier<String> command);

        void endOthers();
    }

    private final PrefixOwner owner;
    private final Lease lease;
    private Runnable endBeats = () -> {};

    public SimulatedClaim(PrefixOwner owner, Clock clock) {
        this.owner = owner;
        lease = new Lease(owner, clock);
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
    public void keepLease(Vertx vertx, Supplier<Future<?>> beat) {
        long timer = lease.keep(vertx, beat);
        endBeats = () -> vertx.cancelTimer(timer);
    }

    public Future<Void> beat(Link link) {
        return lease.renew(() -> owner.beat(new Connection(link)));
    }

    public void close() {
        owner.close();
        endBeats.run();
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

    private record Connection(Link link) implements PrefixOwner.Commands {
        private <T> Future<T> atOnce(Supplier<T> command) {
            return link.isOpen()
                    ? Future.succeededFuture(command.get())
                    : Future.failedFuture(
                            new LiveLogException(LiveLogException.Kind.NOT_SENT, "the connection is closed"));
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
            return Future.failedFuture("a chosen owner watches no beat");
        }
    }
}
