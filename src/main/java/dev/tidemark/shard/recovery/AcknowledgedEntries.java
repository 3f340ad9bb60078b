package dev.tidemark.shard.recovery;

import dev.tidemark.archive.data.AcknowledgedFile;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.StripeId;
import dev.tidemark.keeper.LastAcknowledged;
import io.vertx.core.Future;
import java.util.function.Supplier;

/**
 * The last acknowledged entry of each stripe, stored in the data directory.
 *
 * @param isExact true if all acknowledgements of the previous owner are in the file
 * @param askRedis see {@link #isRedisOlder}
 */
public record AcknowledgedEntries(AcknowledgedFile file, boolean isExact, Supplier<Future<Boolean>> askRedis)
        implements LastAcknowledged {
    @Override
    public Future<Boolean> isRedisOlder() {
        return askRedis.get();
    }

    @Override
    public Stripe of(StripeId stripe) {
        return new InFile(file.slot(stripe));
    }

    private record InFile(AcknowledgedFile.Slot slot) implements Stripe {
        @Override
        public Position entry() {
            return slot.entry();
        }

        @Override
        public long ordinal() {
            return slot.ordinal();
        }

        @Override
        public void acknowledged(Position entry, long ordinal) {
            slot.acknowledged(entry, ordinal);
        }

        @Override
        public boolean isCertain() {
            return slot.isCertain();
        }

        @Override
        public void setCertain(boolean is) {
            slot.setCertain(is);
        }

        @Override
        public long lostBelowMs() {
            return slot.lostBelowMs();
        }

        @Override
        public void forget() {
            slot.free();
        }
    }
}
