package dev.tidemark.keeper;

import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.StripeId;
import dev.tidemark.livelog.StripeAppender.ExpectedEntry;
import io.vertx.core.Future;

/**
 * Stores the last acknowledged entry of each stripe, outside of this process and of Redis. So a start notices if Redis
 * has lost events. Any thread may call {@link #of}; only the stripe's keeper uses the result.
 */
public interface LastAcknowledged {
    /** True if all acknowledgements of the previous process were stored; otherwise the newest may be missing. */
    boolean isExact();

    /**
     * True if Redis has gone back to a state from before this start. An entry that isn't {@link Stripe#isCertain
     * certain} wouldn't show that. Completes on the caller's context.
     */
    default Future<Boolean> isRedisOlder() {
        return Future.succeededFuture(false);
    }

    Stripe of(StripeId stripe);

    /** The last acknowledged entry of one stripe. */
    interface Stripe {
        /** Entry id; {@link Position#ZERO} if there is none. */
        Position entry();

        /** Ordinal of the last acknowledged entry; negative if nothing is known of the stripe. */
        long ordinal();

        /** Entry and ordinal together, by which an opening verifies that a live log belongs to this stripe. */
        default ExpectedEntry expected() {
            return new ExpectedEntry(entry(), ordinal());
        }

        /** Records that all entries up to {@code entry} are acknowledged. Doesn't block. */
        void acknowledged(Position entry, long ordinal);

        /**
         * False if later acknowledgements may be missing: the machine has crashed since the stripe was last open, or
         * the last opening has found a loss and no append has followed.
         */
        boolean isCertain();

        void setCertain(boolean is);

        /** The time before which this stripe may have lost its newest events; 0 if no start has suspected that. */
        default long lostBelowMs() {
            return 0;
        }

        /** Forgets the stripe of a stream that is deleted or idle. */
        void forget();
    }
}
