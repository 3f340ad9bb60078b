package dev.tidemark.keeper;

import dev.tidemark.runtime.AlignedTimers;
import io.vertx.core.Future;
import io.vertx.core.VerticleBase;
import java.util.function.Consumer;

/** Runs a {@link Keeper} on an event loop, and gives it its ticks. {@link KeeperGroup} deploys these. */
final class KeeperVerticle extends VerticleBase {
    final Keeper keeper;
    private Runnable cancelTick = () -> {};

    KeeperVerticle(Keeper keeper) {
        this.keeper = keeper;
    }

    @Override
    public Future<?> start() {
        keeper.onSooner(this::awaitTick);
        awaitTick();
        return keeper.connect();
    }

    /** Sets the timer for the keeper's next tick, and cancels an earlier one. */
    private void awaitTick() {
        cancelTick.run();
        cancelTick = AlignedTimers.next(context, keeper.pauseMs(), this::tick);
    }

    private void tick() {
        try {
            keeper.tick();
        } finally {
            awaitTick();
        }
    }

    @Override
    public Future<?> stop() {
        keeper.loop.stop();
        return Future.succeededFuture();
    }

    /** Runs a task on the keeper's loop. Any thread. */
    void execute(Consumer<Keeper> task) {
        context.runOnContext(nothing -> task.accept(keeper));
    }
}
