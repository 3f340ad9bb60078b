package dev.tidemark.keeper.stripe;

import dev.tidemark.catalog.StoredLoss;
import dev.tidemark.event.id.Position;
import dev.tidemark.keeper.LastAcknowledged;
import dev.tidemark.livelog.LiveLogState;
import org.jspecify.annotations.Nullable;

/**
 * Decides whether a young stream that the previous process had open ends with its archive. Its followers can then wait
 * without a {@link StripeOpening}. These rules are stricter than the {@link LossRules}, and leave any doubt to an opening.
 * Pure.
 */
public final class EndCheck {
    private EndCheck() {}

    /**
     * True if the data directory knows of no event and no loss after the archive's last event.
     *
     * @param isExact see {@link LastAcknowledged#isExact}
     * @param recorded the loss in the stream's record
     */
    public static boolean fitsDirectory(
            Position last, LastAcknowledged.Stripe acknowledged, boolean isExact, @Nullable StoredLoss recorded) {
        return isExact
                && acknowledged.isCertain()
                && acknowledged.ordinal() > 0
                && acknowledged.entry().equals(last)
                && (recorded == null || recorded.through().isBefore(last));
    }

    /** True if the live log ends with the archive's last event, and never had a later one. */
    public static boolean fitsLiveLog(Position last, LiveLogState key) {
        return key.last().equals(last) && (key.lastGenerated().equals(last) || Mint.isFence(key.lastGenerated()));
    }
}
