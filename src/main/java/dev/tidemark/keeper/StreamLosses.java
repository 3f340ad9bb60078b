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

/**
 * Stores a stream's losses in its record, and checks whether the next start would still find them. Any thread may
 * check; a stripe's keeper stores.
 *
 * <p>A loss between two events is safe, because the missing ordinals show it. A loss at the stream's end has no later
 * event, and the archive records a gap only with the next event. Until then, the evidence is the stream's record, and a
 * special fence in Redis: the last id of the stripe's key is set to one that looks like an entry that is gone. So a
 * stop, a hand-over or becoming idle must first ask here. Other packages ask through {@link LiveStream}.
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

    /** Writes a loss to the stream's record, durably. */
    public Future<Void> store(StoredLoss loss) {
        return records.apply(stream.entry, loss);
    }

    /**
     * The losses in the stream's record that end above the watermark, so that the archive may lack them. Readers use
     * these while the stream is not open, and so has no list of losses in memory.
     */
    Losses recordedAbove(Position watermark) {
        // The record has only a loss's highest ordinal. A range from 1 certainly contains all the lost ones.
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

    /**
     * True if the stream ends with a loss that its record lacks. The stop must not count as clean then, because the
     * next start has to detect the loss again.
     */
    boolean hasUnstored() {
        StreamSnapshot now = stream.snapshot();
        Losses known = now.losses();
        // Either a loss is still FOUND, which means that only this process knows its ends. Or no loss in the record
        // ends where the stream's last loss ends.
        return now.endsWithLoss()
                && (known.all().stream().anyMatch(loss -> loss.state() == Loss.State.FOUND)
                        || stream.record().losses().stream()
                                .noneMatch(loss -> loss.through().equals(known.through())));
    }

    /**
     * The end of the loss that the opening has found, if no event follows the loss and the archive lacks it; otherwise
     * {@link Position#ZERO}.
     */
    public Position atEnd() {
        StreamSnapshot now = stream.snapshot();
        // An opening skips one ordinal, the free ordinal, for a loss at the end. Other losses have none.
        return now.endsWithLoss() && now.losses().freeOrdinal() > 0
                ? now.losses().through()
                : Position.ZERO;
    }
}
