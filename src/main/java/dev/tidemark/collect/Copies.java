package dev.tidemark.collect;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import dev.tidemark.event.CopyHead;
import dev.tidemark.event.ExpectedEnd;
import dev.tidemark.event.NewEvent;
import dev.tidemark.event.chunk.Chunk;
import dev.tidemark.event.chunk.Slice;
import dev.tidemark.event.id.Cursor;
import dev.tidemark.event.id.Gap;
import dev.tidemark.event.id.Generation;
import dev.tidemark.event.id.Position;
import dev.tidemark.keeper.KeeperStream;
import dev.tidemark.read.ReadPage;
import dev.tidemark.stream.Appends;
import io.vertx.core.Future;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The events of a collection or member, and the sources' positions that these events show. Each append states the end
 * that this class expects. So a batch with an unknown outcome is either found by {@link #catchUp}, or makes the next
 * append fail. On the collector's loop.
 */
final class Copies {
    private final KeeperStream collection;
    private final CollectPorts ports;
    private final Appends appends;
    private final EndsAtStart startEnds;
    private final List<Gap> losses;

    final Positions positions = new Positions();
    /** The positions that a load has found, also those of deleted sources. The first walk takes the others over; null after that. */
    private @Nullable Positions loaded;

    /** The positions of a checkpoint after which copies were pruned. They may be too low; null after the first walk. */
    private @Nullable Positions outdated;

    /** The end of the collection, which may be that of a loss. */
    private Position end;

    private Position lastCopy;
    /** The end of the copies that were pruned although no checkpoint covers them, as after a restore. */
    private Position pruned = Position.ZERO;

    /** @param collection must be open */
    Copies(
            KeeperStream collection,
            CollectPorts ports,
            Appends appends,
            EndsAtStart startEnds,
            Checkpoint.Search checkpoint) {
        this.startEnds = startEnds;
        this.collection = collection;
        this.ports = ports;
        this.appends = appends;
        losses = collection.snapshot().losses().ofAcknowledged();
        loaded = checkpoint.positions;
        end = checkpoint.through;
        lastCopy = end;
    }

    /** True if the collection has lost events since the load, so that the positions may be too high. */
    boolean isOutdated() {
        return !losses.containsAll(collection.snapshot().losses().ofAcknowledged());
    }

    Position end() {
        return end;
    }

    Position lastCopy() {
        return lastCopy;
    }

    /** True while sources without a copy begin at their {@link EndsAtStart}, because their last copies may be among the pruned ones. */
    boolean lacksPositions() {
        return outdated != null;
    }

    /**
     * The notice for the events that sources without a position had at the start. Their ids needn't be times, so its
     * gap ends at the present time.
     */
    NewEvent notice() {
        return new CopyFormat(collection.id())
                .ofAllSources(Position.max(pruned, new Position(ports.clock().wallMs(), 0)));
    }

    /** Raises the positions by the copies after the known end. */
    Future<Void> catchUp() {
        return collection.open().compose(opened -> {
            Position newest = collection.newest();
            return ports.read(collection, lastCopy, false, this::replay).onSuccess(read -> end = newest);
        });
    }

    private boolean replay(ReadPage page) {
        for (Gap gap : page.gaps()) {
            if (gap.reason() == Gap.Reason.EXPIRED && loaded != null && gap.to().isAfter(pruned)) {
                pruned = gap.to();
                if (outdated != null) {
                    loaded.raise(outdated.copy());
                }
                outdated = loaded;
                loaded = new Positions();
            }
        }
        for (Slice slice : page.events()) {
            Chunk chunk = slice.chunk();
            for (int i = slice.from(); i < slice.to(); i++) {
                String proof = collection.erasure().proofs().get(chunk.position(i));
                Cursor cursor = proof != null
                        ? Cursor.parseOrNull(proof)
                        : CopyHead.cursorOf(chunk.slab(), chunk.payloadStart(i), chunk.payloadLength(i));
                if (cursor != null) {
                    (loaded == null ? positions : loaded).raise(cursor.generation(), cursor.position());
                }
                lastCopy = chunk.position(i);
            }
        }
        return true;
    }

    /** The position after which a source is to be copied. The first call for a source takes its loaded position over. */
    @CanIgnoreReturnValue
    Position of(KeeperStream source) {
        Generation generation = source.id().generation();
        if (loaded != null) {
            positions.raise(generation, loaded.of(generation));
            if (outdated != null
                    && positions.of(generation).equals(Position.ZERO)
                    && source.createdMs() <= pruned.ms()) {
                positions.raise(generation, Position.max(outdated.of(generation), startEnds.of(source)));
            }
        }
        return positions.of(generation);
    }

    /** True if a source has no known event without a copy. */
    boolean hasAllOf(KeeperStream source) {
        return !CopyFormat.asInCursor(source.id().generation(), source.newestKnown())
                .isAfter(of(source));
    }

    /** Ends the first walk. Drops the positions of deleted streams, since the walk has taken over all others. */
    void walked() {
        if (loaded != null && ports.hasUnreadable()) {
            positions.raise(loaded.copy());
            if (outdated != null) {
                positions.raise(outdated.copy());
            }
        }
        loaded = null;
        outdated = null;
        startEnds.forget();
    }

    boolean isWalked() {
        return loaded == null;
    }

    /** Appends copies. After a failure, the caller must call {@link #catchUp} before the next append. */
    Future<Void> append(List<NewEvent> events) {
        return appends.append(collection, 0, events, null, new ExpectedEnd(null, end))
                .map(stored -> {
                    end = stored.highest();
                    lastCopy = end;
                    return null;
                });
    }
}
