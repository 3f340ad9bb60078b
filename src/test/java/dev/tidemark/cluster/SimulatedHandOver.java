package dev.tidemark.cluster;

import dev.tidemark.shard.HandOver;
import dev.tidemark.shard.PortMutants;
import io.vertx.core.Future;

/** A simulated server behind the ports of the real {@link HandOver}. Its stream has no window, and never ends with a loss. */
record SimulatedHandOver(SimulatedServer server) implements HandOver.Ports {
    static HandOver of(SimulatedServer server) {
        HandOver.Ports ports = new SimulatedHandOver(server);
        return new HandOver(
                switch (server.mutant) {
                    case RELEASES_WHILE_KEEPERS_RUN ->
                        PortMutants.without(
                                HandOver.Ports.class, ports, "stopKeepersIfQuiet", Future.succeededFuture(true));
                    case FLUSHES_WITHOUT_A_FOLD ->
                        PortMutants.without(HandOver.Ports.class, ports, "foldOpenStreams", Future.succeededFuture());
                    default -> ports;
                });
    }

    @Override
    public boolean isUndone() {
        return server.prefix.isUndone();
    }

    @Override
    public boolean hasUrgent() {
        return server.tier.hasUrgent();
    }

    @Override
    public boolean hasUnstoredLoss() {
        return server.stream.hasUnstoredLoss();
    }

    @Override
    public void endWindows() {}

    @Override
    public Future<?> foldOpenStreams() {
        server.fold();
        return Future.succeededFuture();
    }

    @Override
    public Future<Void> upload() {
        return server.machine.atTier(() -> {
            if (server.uploading) {
                return pause(50).compose(passed -> upload());
            }
            return server.uploadAll() ? Future.succeededFuture() : Future.failedFuture("the tier is lost");
        });
    }

    @Override
    public Future<Boolean> stopKeepersIfQuiet() {
        return Future.succeededFuture(server.stopWriter());
    }

    @Override
    public void endFoldsAndUploads() {
        server.endUploads();
    }

    @Override
    public Future<Void> leaveNote() {
        return server.leaveNote();
    }

    @Override
    public Future<?> leaveMark() {
        return server.machine
                .atTier(() -> {
                    server.leaveMark();
                    return Future.succeededFuture();
                })
                .otherwiseEmpty();
    }

    @Override
    public Future<?> closeLiveLog() {
        return server.machine.step(() -> {
            server.close();
            return Future.succeededFuture();
        });
    }

    @Override
    public String directory() {
        return server.toString();
    }

    @Override
    public Future<Void> pause(long ms) {
        return server.machine.pause(ms);
    }

    @Override
    public Future<Void> within(long ms, Future<Void> step) {
        return server.machine.within(ms, step);
    }
}
