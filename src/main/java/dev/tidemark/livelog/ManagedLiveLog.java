package dev.tidemark.livelog;

import dev.tidemark.event.Erasure;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.event.id.StripeId;
import io.vertx.core.Future;
import java.util.List;
import java.util.Map;
import java.util.function.BiConsumer;

/**
 * The live log as the fold and readers see it, for managed and adopted streams alike. An adopted stream has no live log of ours: its unarchived events are in
 * memory, and its key belongs to other programs. So such a live log always looks empty here, and nothing is written for it. Only each new watermark is passed
 * on, because the trimming of the user's key waits for the archive.
 */
public final class ManagedLiveLog implements LiveLogReader, LiveLogTrimmer, LiveLogAdmin {
    private static final LiveLogState NONE = new LiveLogState(true, 0, Position.ZERO, Position.ZERO, Position.ZERO, 0);

    private final LiveLogReader reader;
    private final LiveLogTrimmer trimmer;
    private final LiveLogAdmin admin;
    private final BiConsumer<StreamId, Position> adoptedArchived;

    /**
     * @param liveLog the live log of managed streams
     * @param adoptedArchived called with each new watermark of an adopted stream; any thread
     */
    public <T extends LiveLogReader & LiveLogTrimmer & LiveLogAdmin> ManagedLiveLog(
            T liveLog, BiConsumer<StreamId, Position> adoptedArchived) {
        this.reader = liveLog;
        this.trimmer = liveLog;
        this.admin = liveLog;
        this.adoptedArchived = adoptedArchived;
    }

    private static boolean isAdopted(StreamId stream) {
        return stream.generation().isAdopted();
    }

    @Override
    public Future<LiveLogPage> range(StripeId stripe, Position after, Position through, int count) {
        return isAdopted(stripe.stream())
                ? Future.succeededFuture(new LiveLogPage(List.of(), 0, after, false))
                : reader.range(stripe, after, through, count);
    }

    @Override
    public Future<LiveLogPage> rangeReverse(StripeId stripe, Position before, Position from, int count) {
        return isAdopted(stripe.stream())
                ? Future.succeededFuture(new LiveLogPage(List.of(), 0, before, false))
                : reader.rangeReverse(stripe, before, from, count);
    }

    @Override
    public Future<LiveLogState> state(StripeId stripe) {
        return isAdopted(stripe.stream()) ? Future.succeededFuture(NONE) : reader.state(stripe);
    }

    @Override
    public Future<Long> trim(StripeId stripe, Position minId) {
        return isAdopted(stripe.stream()) ? Future.succeededFuture(0L) : trimmer.trim(stripe, minId);
    }

    @Override
    public Future<Void> copySeam(StreamId stream, Position watermark) {
        if (isAdopted(stream)) {
            adoptedArchived.accept(stream, watermark);
            return Future.succeededFuture();
        }
        return trimmer.copySeam(stream, watermark);
    }

    @Override
    public Future<Void> copySeams(Map<StreamId, Position> watermarks) {
        return watermarks.keySet().stream().anyMatch(ManagedLiveLog::isAdopted)
                ? LiveLogTrimmer.super.copySeams(watermarks)
                : trimmer.copySeams(watermarks);
    }

    @Override
    public Future<Position> copiedSeam(StreamId stream) {
        return isAdopted(stream) ? Future.succeededFuture(Position.ZERO) : trimmer.copiedSeam(stream);
    }

    @Override
    public Future<Void> create(StreamId stream, int stripes, String description) {
        return isAdopted(stream) ? Future.succeededFuture() : admin.create(stream, stripes, description);
    }

    @Override
    public Future<Void> delete(StreamId stream, int stripes) {
        return isAdopted(stream) ? Future.succeededFuture() : admin.delete(stream, stripes);
    }

    @Override
    public Future<Void> blank(StripeId stripe, Erasure erasure, int pageEvents) {
        return isAdopted(stripe.stream()) ? Future.succeededFuture() : admin.blank(stripe, erasure, pageEvents);
    }

    @Override
    public Future<Void> dropBlanking(StripeId stripe) {
        return isAdopted(stripe.stream()) ? Future.succeededFuture() : admin.dropBlanking(stripe);
    }
}
