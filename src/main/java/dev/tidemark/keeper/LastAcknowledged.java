package dev.tidemark.keeper;

import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.StripeId;
import dev.tidemark.livelog.StripeAppender.Witness;
import io.vertx.core.Future;

/**
 * Remembers the last acknowledged entry of each stripe, outside of this process and of Redis. So a start notices what Redis lacks. Any
 * thread may ask for a stripe; the answer belongs to the stripe's keeper.
 */
public interface LastAcknowledged {
    /** True if all acknowledgements of the predecessor are remembered; otherwise the newest may be missing. */
    boolean isExact();

    /** True if Redis has gone back to before the start. A note in doubt wouldn't show that. Completes on the caller's context. */
    default Future<Boolean> isRedisOlder() {
        return Future.succeededFuture(false);
    }

    Stripe of(StripeId stripe);

    /** The last acknowledged entry of one stripe. */
    interface Stripe {
        /** Entry id; {@link Position#ZERO} if there is none. */
        Position entry();

        /** Ordinal of that entry; negative if nothing is known of the stripe. */
        long ordinal();

        /** The same as a witness, by which a live log proves to be this stripe's. */
        default Witness witness() {
            return new Witness(entry(), ordinal());
        }

        /** Notes that all entries up to {@code entry} are acknowledged. Doesn't block. */
        void acknowledged(Position entry, long ordinal);

        /**
         * False if later acknowledgements may be missing: the machine has stopped since the stripe was open last, or that opening has found
         * a loss and no append has followed.
         */
        boolean isCertain();

        void certain(boolean is);

        /** Forgets the stripe of a stream that is deleted or idle. */
        void forget();
    }
}
