package dev.tidemark.keeper.stripe;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import dev.tidemark.event.chunk.Slice;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.Problem;
import dev.tidemark.keeper.Keeper;
import dev.tidemark.keeper.KeeperLoop;
import dev.tidemark.keeper.KeeperStream;
import dev.tidemark.keeper.append.AppendQueue;
import dev.tidemark.keeper.append.PendingAppend;
import io.vertx.core.Future;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The single owner of a stripe, and of the stripe's events in memory. There are two kinds: a {@link StripeKeeper}
 * numbers events and appends them to the live log, and an {@link AdoptedStripe} receives what other programs have
 * written. Memory, fold and reads treat both alike. On the keeper's event loop.
 */
public abstract class StripeOwner {
    public final StripeContext context;
    public final StripeMemory memory;
    final KeeperStream stream;
    final KeeperLoop loop;
    final AppendQueue queue;

    StripeOwner(KeeperStream stream, int index, KeeperLoop loop) {
        this.stream = stream;
        this.loop = loop;
        this.context = new StripeContext(stream, index, loop);
        this.queue = new AppendQueue(context);
        this.memory = new StripeMemory(context, queue);
        context.published.loop = loop;
    }

    /** Opens the stripe if that hasn't been done. Completes when the stripe is open. */
    @CanIgnoreReturnValue
    public abstract Future<Void> open();

    public abstract void append(PendingAppend append);

    /** See {@link dev.tidemark.stream.GapImports#importGap}. */
    public Future<Void> importGap(@Nullable Position from, @Nullable Position to) {
        return Future.failedFuture(stream.readOnly());
    }

    /** Reports that the connection to the live log is lost. */
    public void disconnected() {}

    /** Resumes after a lost connection, if that is possible now. */
    public void tryResume() {}

    /** Checks whether other programs have added entries to the live log or removed some. */
    public void checkForeignEntries() {}

    /** Applies the stream's new acceptance window. */
    public void openWindow() {}

    /** Moves the frontier of a member towards the position that it was asked to reach. */
    public void reach() {}

    /** Called several times a second, for frontiers, deadlines and retries. */
    public abstract void tick();

    /** Longest pause until the next tick; {@link Keeper#TICK_MS_MAX} if the stripe has no deadline. */
    public abstract long tickMs();

    /** True if no append waits for its response. */
    public boolean isQuiet() {
        return queue.isQuiet();
    }

    /** Releases the events in memory if the stripe hasn't been used for a while, and all of them are folded. */
    public abstract void retireIfUnused();

    /** True if nothing is lost when this owner is closed now; see {@link dev.tidemark.keeper.Keepers#makeIdle}. */
    public boolean mayBecomeIdle(@Nullable Position folded, Position lostThrough) {
        return false;
    }

    /** Caches archived events that a read has fetched, if they adjoin the oldest events in memory. */
    public abstract void cacheTail(List<Slice> newest);

    /**
     * Seals the acknowledged events; returns the frontier.
     *
     * @throws Problem {@link Problem.Kind#NOT_FOUND} if the stream was deleted meanwhile
     */
    public abstract Position seal();

    /**
     * Reports a completed fold.
     *
     * @param archivedOrdinal the archive accounts for all ordinals up to this one
     */
    public abstract void folded(Position watermark, long archivedOrdinal);

    /** Closes the stripe permanently. Completes when no earlier step can create the key again. */
    public abstract Future<Void> close();
}
