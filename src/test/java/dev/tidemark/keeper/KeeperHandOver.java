package dev.tidemark.keeper;

import dev.tidemark.shard.HandOver;
import io.vertx.core.Future;
import java.util.List;

/** The ports of a real {@link HandOver} in a {@link KeeperWorld}. The archive stands for the tier, so nothing needs an upload. */
final class KeeperHandOver implements HandOver.Ports {
    private static final int PAUSES_MAX = 200;

    private final KeeperWorld world;
    private final Runnable meanwhile;
    private int pauses;

    /** @param meanwhile what happens in each pause */
    KeeperHandOver(KeeperWorld world, Runnable meanwhile) {
        this.world = world;
        this.meanwhile = meanwhile;
    }

    @Override
    public boolean redisLostClaim() {
        return false;
    }

    @Override
    public boolean hasEventsOnlyHere() {
        return false;
    }

    @Override
    public boolean hasUnstoredLoss() {
        return world.stream().hasUnstoredLoss();
    }

    @Override
    public void endWindows() {
        throw noTier();
    }

    @Override
    public Future<Void> repairRegistry() {
        return Future.succeededFuture();
    }

    @Override
    public Future<?> foldOpenStreams() {
        throw noTier();
    }

    @Override
    public Future<Void> upload() {
        throw noTier();
    }

    @Override
    public Future<?> writeStopToTier() {
        throw noTier();
    }

    private static AssertionError noTier() {
        return new AssertionError("a rescue without a reason");
    }

    @Override
    public Future<Boolean> stopKeepersIfQuiet() {
        return Future.succeededFuture(world.keeper().stopIfQuiet());
    }

    /** Folds run only when a test calls them. */
    @Override
    public void endFoldsAndUploads() {}

    @Override
    public Future<Void> writeStopToRedis() {
        world.writeStop(world.reservation().handOver(List.of(world.stream())));
        return Future.succeededFuture();
    }

    @Override
    public Future<?> closeLiveLog() {
        world.liveLog.dropConnections();
        return Future.succeededFuture();
    }

    @Override
    public String directory() {
        return "memory";
    }

    @Override
    public Future<?> pause(long ms) {
        meanwhile.run();
        world.pass(ms);
        return ++pauses > PAUSES_MAX ? Future.failedFuture("the keeper never gets quiet") : Future.succeededFuture();
    }

    @Override
    public Future<Void> within(long ms, Future<Void> step) {
        return step;
    }
}
