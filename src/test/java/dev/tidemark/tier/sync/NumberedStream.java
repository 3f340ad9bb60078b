package dev.tidemark.tier.sync;

import dev.tidemark.archive.ArchiveCount;
import dev.tidemark.archive.ArchiveReader;
import dev.tidemark.archive.StripeCount;
import dev.tidemark.archive.data.ReservationFile.Reservation;
import dev.tidemark.event.id.Gap;
import dev.tidemark.event.id.Generation;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.event.settings.StreamSettings;
import dev.tidemark.keeper.FakeAcknowledged;
import dev.tidemark.shard.storage.LastFold;
import dev.tidemark.stream.LiveStream;
import dev.tidemark.stream.SafeMark;
import dev.tidemark.stream.StripeSnapshot;
import dev.tidemark.tier.StopMark;
import dev.tidemark.tier.owner.TierUpload;
import io.vertx.core.Future;
import java.lang.reflect.Proxy;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.BiPredicate;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The only stream of a simulated shard. An event is a number, which is also its position and its ordinal. A simulation sets the fields, and
 * the real {@link TierSync} and {@link TierStop} judge them.
 */
public final class NumberedStream implements LiveStream {
    public static final StreamId ID = new StreamId(new StreamName("s"), new Generation(1));

    public final FakeAcknowledged acknowledged = new FakeAcknowledged();
    public boolean open;
    public int watermark;
    /** The newest event that Redis was found to have lost. */
    public int foldSoonThrough;
    /** Events up to this one are only in the tier. */
    private int restoredThrough;

    public final ArchiveReader archive = answering(ArchiveReader.class, question -> switch (question) {
        case "watermark", "readableThrough" -> at(watermark);
        case "count" -> count();
        case "removed" ->
            restoredThrough == 0 ? List.of() : List.of(new Gap(Position.ZERO, at(restoredThrough), Gap.Reason.LOST));
        case "bytes" -> 0L;
        case "open" -> null;
        default -> throw new AssertionError("a numbered stream has no " + question);
    });

    public final TierUpload.Source source = new TierUpload.Source(ID, settings(), () -> archive, 0);

    private final TierSync.Ports shard = answering(TierSync.Ports.class, question -> switch (question) {
        case "streams" -> List.of(this);
        case "sources" -> List.of(source);
        case "idleFolders" -> Map.of();
        case "sharedQueue" -> Optional.empty();
        case "hasAllAcknowledged" -> LastFold.hasAll(this, count(), acknowledged);
        default -> throw new AssertionError("a numbered stream has no " + question);
    });

    private static <T> T answering(Class<T> type, Function<String, Object> answers) {
        return type.cast(Proxy.newProxyInstance(
                type.getClassLoader(),
                new Class<?>[] {type},
                (proxy, method, arguments) -> answers.apply(method.getName())));
    }

    public static Position at(int event) {
        return new Position(event, 0);
    }

    /** The archive is written from a tier that ends with this event. */
    public void restore(int through) {
        restoredThrough = through;
        watermark = through;
    }

    public void acknowledge(int event) {
        acknowledged.of(stripe(0)).acknowledged(at(event), event);
    }

    private ArchiveCount count() {
        return new ArchiveCount(at(watermark), Map.of(0, new StripeCount(watermark, 0, watermark, 0, 0)), 0);
    }

    // ---- the real rules

    public boolean hasUrgent(SafeMark safe) {
        return TierSync.urgent(shard, safe).findAny().isPresent();
    }

    public Optional<StopMark> markAfterStop(
            BiPredicate<StreamId, Position> tierHas, @Nullable Reservation written, String text) {
        return new TierStop.Marks(shard, tierHas).afterStop(written, text);
    }

    public Optional<StopMark> markAfterRescue(BiPredicate<StreamId, Position> tierHas, String text) {
        return new TierStop.Marks(shard, tierHas).afterRescue(text);
    }

    public boolean isOf(StopMark mark) {
        return mark.isOf(Map.of(ID, count()));
    }

    // ---- the stream

    @Override
    public StreamId id() {
        return ID;
    }

    @Override
    public StreamSettings settings() {
        return StreamSettings.DEFAULT;
    }

    @Override
    public long createdMs() {
        return 0;
    }

    @Override
    public int stripes() {
        return 1;
    }

    @Override
    public StripeSnapshot snapshot(int stripe) {
        Position tail = acknowledged.of(stripe(0)).entry();
        return new StripeSnapshot(
                StripeSnapshot.COLD.chunks(), null, 0, tail, tail.ms(), tail, tail, tail.ms(), Position.ZERO, open);
    }

    @Override
    public Position foldSoonThrough() {
        return at(foldSoonThrough);
    }

    @Override
    public Position redisLacksThrough() {
        return foldSoonThrough();
    }

    @Override
    public Future<Void> open() {
        return Future.failedFuture("only the simulation opens this stream");
    }

    @Override
    public boolean liveLogReachable() {
        return true;
    }

    @Override
    public boolean isDeleted() {
        return false;
    }

    @Override
    public Runnable follow(Runnable onAdvance) {
        return () -> {};
    }
}
