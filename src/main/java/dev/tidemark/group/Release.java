package dev.tidemark.group;

import dev.tidemark.event.id.Position;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A request to take pending events from whoever has them. They then belong to {@link #NOBODY}, so that the removal of their last consumer
 * doesn't forget them.
 *
 * @param deliveries the count that the events get, whatever the cause says; null for none
 * @param forces true to make those of the stream's events pending that aren't
 */
public record Release(
        List<Position> ids, Cause cause, @Nullable Long deliveries, boolean forces) {
    /** The consumer of such events. Any claim may have them, however short their idle time is. */
    public static final String NOBODY = "";

    /** The reason why the work wasn't done. */
    public enum Cause {
        /** The work wasn't tried, so the delivery doesn't count. */
        UNTRIED,
        FAILED,
        /** The work can never succeed. The count becomes the greatest number. */
        HOPELESS
    }

    /** @throws dev.tidemark.event.id.Problem bad request, if there are too many ids */
    public Release {
        GroupLimits.checkIds("ids", ids.size());
        ids = List.copyOf(ids);
    }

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
