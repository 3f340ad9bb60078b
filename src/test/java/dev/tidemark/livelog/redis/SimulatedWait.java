package dev.tidemark.livelog.redis;

import dev.tidemark.livelog.LiveLogException;
import dev.tidemark.livelog.LiveLogException.Kind;
import dev.tidemark.runtime.Clock;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Supplier;

/** The real {@link ReplicaWait} of a keeper's connection, with a {@code WAIT} and a vote that take simulated time. */
public final class SimulatedWait implements Replicas.Commands {
    private static final long STEP_MS = 20;

    private final Replicas replicas;
    private final SimulatedClaim.Link link;
    private final Vertx vertx;
    private final ReplicaWait wait;
    private Future<?> last = Future.succeededFuture();

    /** @param release ends the wait of all executed writes, with a refusal or without */
    public SimulatedWait(
            Replicas replicas,
            SimulatedClaim.Link link,
            Consumer<Optional<LiveLogException>> release,
            Vertx vertx,
            Clock clock) {
        this.replicas = replicas;
        this.link = link;
        this.vertx = vertx;
        var loop = vertx.getOrCreateContext();
        wait = new ReplicaWait(
                replicas,
                this,
                () -> vertx.timer(STEP_MS).map(asked -> link.isElected()),
                verdict -> {
                    switch (verdict) {
                        case WAITS -> begin();
                        case DONE -> release.accept(Optional.empty());
                        case REFUSED -> release.accept(Optional.of(replicas.refusal(Kind.UNKNOWN)));
                    }
                },
                task -> loop.runOnContext(none -> task.run()),
                clock);
    }

    /** The refusal of a write that isn't sent at all. */
    public Optional<LiveLogException> refusal() {
        return replicas.refuseAppends() ? Optional.of(replicas.refusal(Kind.NOT_NOW)) : Optional.empty();
    }

    /** False while writes pass without any replica. */
    public boolean isNeeded() {
        return replicas.judgeUnconfirmed() != Replicas.Verdict.DONE;
    }

    public void begin() {
        wait.begin();
    }

    public boolean isAdvancing(long ms) {
        return wait.isAdvancing(ms);
    }

    /** A closed connection never responds. */
    private <T> Future<T> inOrder(Supplier<Future<T>> command) {
        Future<T> response = last.compose(before -> command.get())
                .compose(result -> link.isOpen()
                        ? Future.succeededFuture(result)
                        : Promise.<T>promise().future());
        last = response;
        return response;
    }

    @Override
    public Future<List<Replicas.Connected>> connected() {
        return inOrder(() -> Future.succeededFuture(SimulatedReplicas.connected(link)));
    }

    @Override
    public Future<Integer> attached() {
        return inOrder(() -> Future.succeededFuture(link.attached()));
    }

    @Override
    public Future<Integer> waitFor(int asked, long ms) {
        return inOrder(() -> poll(asked, ms));
    }

    private Future<Integer> poll(int asked, long leftMs) {
        return link.confirming() >= asked || leftMs <= 0
                ? Future.succeededFuture(link.confirming())
                : vertx.timer(STEP_MS).compose(passed -> poll(asked, leftMs - STEP_MS));
    }
}
