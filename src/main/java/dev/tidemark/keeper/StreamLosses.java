package dev.tidemark.keeper;

import dev.tidemark.catalog.CatalogEntry;
import dev.tidemark.catalog.StoredLoss;
import dev.tidemark.event.id.OrdinalRange;
import dev.tidemark.event.id.Position;
import dev.tidemark.stream.LiveStream;
import dev.tidemark.stream.Loss;
import dev.tidemark.stream.Losses;
import dev.tidemark.stream.StreamSnapshot;
import io.vertx.core.Future;
import java.util.function.BiFunction;
import java.util.stream.IntStream;

/**
 * Stores a stream's losses in its record, and checks whether they would survive the process. Any thread may check; a
 * stripe's keeper stores.
 */
public final class StreamLosses {
    private final KeeperStream stream;
    private final BiFunction<CatalogEntry, StoredLoss, Future<Void>> records;

    /**
     * @param records writes a loss to the record; completes on the caller's context
     */
    StreamLosses(KeeperStream stream, BiFunction<CatalogEntry, StoredLoss, Future<Void>> records) {
        this.stream = stream;
        this.records = records;
    }

    public Future<Void> store(StoredLoss loss) {
        return records.apply(stream.entry, loss);
    }

    /** See {@link LiveStream#recordedAbove}. */
    Losses recordedAbove(Position watermark) {
        return new Losses(stream.record().losses().stream()
                .filter(loss -> loss.through().isAfter(watermark))
                .map(loss -> new Loss(
                        loss.stripe(),
                        loss.from(),
                        loss.through(),
                        new OrdinalRange(1, loss.ordinal()),
                        Loss.Kind.HOLE))
                .toList());
    }

    /** See {@link LiveStream#hasUnstoredLoss}. */
    boolean hasUnstored() {
        StreamSnapshot now = stream.snapshot();
        Losses known = now.losses();
        return now.endsWithLoss()
                && (known.all().stream().anyMatch(loss -> loss.state() == Loss.State.FOUND)
                        || stream.record().losses().stream()
                                .noneMatch(loss -> loss.through().equals(known.through())));
    }

    /** See {@link LiveStream#needsRedisForLoss}. */
    boolean needRedis() {
        return hasUnstored()
                || (stream.snapshot().endsWithLoss()
                        && IntStream.range(0, stream.stripes())
                                .anyMatch(stripe -> stream.published(stripe).isLossOnlyInRedis));
    }

    /**
     * The end of the loss that the opening has found, if no event follows the loss and the archive lacks it; otherwise
     * {@link Position#ZERO}.
     */
    public Position atEnd() {
        StreamSnapshot now = stream.snapshot();
        return now.endsWithLoss() && now.losses().freeOrdinal() > 0
                ? now.losses().through()
                : Position.ZERO;
    }
}
