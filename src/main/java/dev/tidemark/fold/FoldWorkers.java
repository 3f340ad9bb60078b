package dev.tidemark.fold;

import dev.tidemark.archive.ArchiveReader;
import dev.tidemark.event.Event;
import dev.tidemark.event.StoredRequest;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.keeper.ArchivedState;
import dev.tidemark.runtime.CallerContext;
import dev.tidemark.stream.FoldStatus;
import dev.tidemark.stream.Folds;
import dev.tidemark.stream.LiveStream;
import io.vertx.core.DeploymentOptions;
import io.vertx.core.Future;
import io.vertx.core.ThreadingModel;
import io.vertx.core.Vertx;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * The entry point of the fold: passes each call to the stream's lane. There are several lanes, because a small fold
 * mostly waits for the disk. All generations of a stream share one lane, so their cycles keep their order. Any thread.
 */
public final class FoldWorkers implements Folds, ArchivedState {
    public final FoldMetrics metrics;
    private final List<FoldVerticle> lanes;

    private FoldWorkers(List<FoldVerticle> lanes, FoldMetrics metrics) {
        this.lanes = List.copyOf(lanes);
        this.metrics = metrics;
    }

    /**
     * @param count number of workers, at least 1
     * @param trimsMax the maximum number of trims that one worker waits for while it folds other streams
     */
    public static FoldWorkers over(FoldPorts ports, CallerContext callers, int count, int trimsMax) {
        FoldMetrics metrics = new FoldMetrics();
        List<FoldVerticle> lanes = IntStream.range(0, count)
                .mapToObj(lane -> new FoldVerticle(ports, callers, metrics, trimsMax))
                .toList();
        return new FoldWorkers(lanes, metrics);
    }

    /**
     * Starts the workers.
     *
     * @param deployed receives the deployment id of each worker that has started
     */
    public Future<Void> deploy(Vertx vertx, Consumer<String> deployed) {
        List<Future<String>> deployments = new ArrayList<>();
        for (FoldVerticle lane : lanes) {
            DeploymentOptions worker = new DeploymentOptions()
                    .setThreadingModel(ThreadingModel.WORKER)
                    .setWorkerPoolName("tidemark-fold")
                    .setWorkerPoolSize(lanes.size());
            deployments.add(vertx.deployVerticle(lane, worker).onSuccess(deployed::accept));
        }
        return Future.all(deployments).mapEmpty();
    }

    /** Stops starting cycles, because another server has taken over the streams. */
    public void end() {
        lanes.forEach(FoldVerticle::end);
    }

    /**
     * Copies a stream's W to Redis again after an upload. The copy is capped at the safe mark, which the upload has
     * raised.
     */
    public void copySeam(LiveStream stream) {
        of(stream.id()).copySeam(stream);
    }

    /**
     * Reads the {@link StreamEnd} of a stream from its archive.
     *
     * @param withTier wraps the stream's archive in a reader that includes the events in the tier
     */
    public Future<StreamEnd> endOf(LiveStream stream, UnaryOperator<ArchiveReader> withTier) {
        return of(stream.id()).archives.endOf(stream, withTier);
    }

    /** The worker that handles a stream. */
    FoldVerticle of(StreamId stream) {
        return lanes.get(Math.floorMod(stream.name().hashCode(), lanes.size()));
    }

    @Override
    public Future<Position> fold(LiveStream stream) {
        return of(stream.id()).turns.fold(stream);
    }

    @Override
    public void foldJointly(List<LiveStream> streams, Outcomes outcomes) {
        streams.stream()
                .collect(Collectors.groupingBy(stream -> of(stream.id()), LinkedHashMap::new, Collectors.toList()))
                .forEach((lane, its) -> lane.joint.foldJointly(its, outcomes));
    }

    @Override
    public Future<Position> foldAll(LiveStream stream) {
        return of(stream.id()).turns.foldAll(stream);
    }

    @Override
    public Future<Position> prune(LiveStream stream, Position olderThan, long bytesMax) {
        return of(stream.id()).archives.prune(stream, olderThan, bytesMax);
    }

    @Override
    public FoldStatus status(LiveStream stream) {
        return of(stream.id()).status(stream);
    }

    @Override
    public Future<Archived> recover(LiveStream stream, int stripe) {
        return of(stream.id()).archives.recover(stream, stripe);
    }

    @Override
    public Future<@Nullable Event> newest(LiveStream stream) {
        return of(stream.id()).archives.newest(stream);
    }

    @Override
    public Future<Position> watermarkInRedis(LiveStream stream) {
        return of(stream.id()).archives.copiedSeam(stream);
    }

    @Override
    public Future<List<StoredRequest>> requests(LiveStream stream, int stripe) {
        return of(stream.id()).archives.requests(stream, stripe);
    }
}
