package dev.tidemark.group;

import dev.tidemark.event.id.Position;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A request to release pending events from any consumer that has them. They then belong to {@link #NOBODY}, so that
 * they stay pending if their last consumer is removed.
 *
 * @param cause decides what happens to each event's delivery count
 * @param deliveries a delivery count to set, which overrides the effect of the cause; null for none
 * @param forces decides about a listed event that the stream has, but that is neither pending nor dead: true makes it
 *     pending, and false ignores it
 */
public record Release(
        List<Position> ids, Cause cause, @Nullable Long deliveries, boolean forces) {
    /** The consumer name of events without a consumer. Any claim may take them, however short their idle time is. */
    public static final String NOBODY = "";

    /** The reason why the work wasn't done. */
    public enum Cause {
        /** The work wasn't tried, so the delivery doesn't count. */
        UNTRIED,
        /** The work was tried, and has failed. The delivery counts. */
        FAILED,
        /** The work can never succeed. The delivery count is set to its maximum. */
        HOPELESS
    }

    /** @throws dev.tidemark.event.id.Problem bad request, if there are too many ids */
    public Release {
        GroupLimits.checkIds("ids", ids.size());
        ids = List.copyOf(ids);
    }

    /** An event's delivery count after this release, given its count before. */
    public long deliveriesAfter(long before) {
        return deliveries != null
                ? deliveries
                : switch (cause) {
                    case UNTRIED -> Math.max(0, before - 1);
                    case FAILED -> before;
                    case HOPELESS -> Long.MAX_VALUE;
                };
    }
}
