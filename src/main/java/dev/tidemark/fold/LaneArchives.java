package dev.tidemark.fold;

import dev.tidemark.archive.ArchiveAppender;
import dev.tidemark.archive.ArchiveReader;
import dev.tidemark.event.Event;
import dev.tidemark.event.StoredRequest;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.Problem;
import dev.tidemark.keeper.ArchivedState.Archived;
import dev.tidemark.stream.LiveStream;
import io.vertx.core.Future;
import java.util.List;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/** Reads and prunes the archives of one lane, while no fold changes them. Any thread may call; the work runs on the lane. */
final class LaneArchives {
    private final FoldVerticle lane;
    private final FoldPorts ports;

    LaneArchives(FoldVerticle lane, FoldPorts ports) {
        this.lane = lane;
        this.ports = ports;
    }

    /** Reads where a stripe ends in the archive, for the keeper that opens the stripe. */
    Future<Archived> recover(LiveStream stream, int stripe) {
        return lane.betweenSlices(
                stream, () -> ArchivedStripes.archived(stream, ports.archives().apply(stream.id()), stripe));
    }

    /** Reads Redis's copy of the stream's W. */
    Future<Position> copiedSeam(LiveStream stream) {
        return ports.trimmer().copiedSeam(stream.id());
    }

    Future<@Nullable Event> newest(LiveStream stream) {
        return lane.onFold(promise ->
                promise.complete(ArchivedStripes.newest(ports.archives().apply(stream.id()))));
    }

    /**
     * Reads the {@link StreamEnd} of a stream. Runs between two slices and doesn't wait for the cycle's end, because
     * the cycle may itself be waiting for the stream to wake.
     */
    Future<StreamEnd> endOf(LiveStream stream, UnaryOperator<ArchiveReader> withTier) {
        return lane.betweenSlices(stream, () -> {
            ArchiveAppender archive = ports.archives().apply(stream.id());
            StreamFold fold = lane.find(stream.id());
            ProducerCheckpoints producers =
                    fold == null ? new ProducerCheckpoints(archive, stream.stripes()) : fold.producers();
            return StreamEnd.of(stream, archive, withTier.apply(archive), producers);
        });
    }

    Future<List<StoredRequest>> requests(LiveStream stream, int stripe) {
        return lane.betweenSlices(stream, () -> lane.of(stream).producers().requests(stripe));
    }

    Future<Position> prune(LiveStream stream, Position olderThan, long bytesMax) {
        return lane.exclusively(stream.id(), () -> pruneNow(stream, olderThan, bytesMax));
    }

    /**
     * Removes old archive files, and returns what {@code Folds.prune} describes. Files stay if an opening, the tier or
     * a collection still needs their events. Call this on the lane.
     */
    Position pruneNow(LiveStream stream, Position olderThan, long bytesMax) {
        if (lane.isStopped() || stream.isDeleted()) {
            return Position.MAX;
        }
        try {
            return ports.archives()
                    .apply(stream.id())
                    .prune(
                            olderThan,
                            bytesMax,
                            ArchivedStripes.neededMs(stream),
                            Position.min(ports.prunable().of(stream.id()), stream.prunableThrough()));
        } catch (Problem failure) {
            if (Problem.isNotFound(failure)) {
                return Position.MAX;
            }
            throw failure;
        }
    }
}
