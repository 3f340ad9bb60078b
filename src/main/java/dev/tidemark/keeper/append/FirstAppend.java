package dev.tidemark.keeper.append;

import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.Problem;
import dev.tidemark.keeper.Durability;
import dev.tidemark.keeper.stripe.StripeContext;
import io.vertx.core.Future;
import org.jspecify.annotations.Nullable;

/**
 * Holds a new stream's first append back while a replica of Redis lags, until the tier has the stream. A next owner on
 * that replica reports lost events as a gap, but only in the streams that it knows. On the keeper's event loop.
 */
final class FirstAppend {
    private static final long RETRY_MS = 500;

    private final StripeContext context;

    private boolean isKept;

    /** The last attempt to copy the stream; null before the first. */
    private @Nullable Future<?> copy;

    private long triedNs;

    FirstAppend(StripeContext context) {
        this.context = context;
    }

    /** True if an append needn't wait: it may be stored, or gets the {@link #refusal}. Otherwise begins to copy the stream. */
    boolean isDecided() {
        isKept = isKept || check();
        return isKept || refusal() != null;
    }

    /** The response to an append after {@link #isDecided}; null if the append may be stored. */
    @Nullable
    Problem refusal() {
        return isKept ? null : context.loop.durability.refusalOfFirstAppend(context.stream);
    }

    private boolean check() {
        Durability durability = context.loop.durability;
        // Without a lag, all replicas have confirmed a write that followed the creation.
        if (!durability.mayLoseNewStreams() || context.stream.newestKnown().isAfter(Position.ZERO)) {
            return true;
        }
        if (refusal() != null) {
            return false;
        }
        if (copy == null || (copy.failed() && context.sinceMs(triedNs) >= RETRY_MS)) {
            triedNs = context.clock.monotonicNs();
            copy = durability.keepCreation(context.stream);
        }
        return copy.succeeded();
    }

    /** True if appends are held back. */
    boolean waits() {
        return !isKept && copy != null;
    }
}
