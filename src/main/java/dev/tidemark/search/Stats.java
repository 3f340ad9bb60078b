package dev.tidemark.search;

import dev.tidemark.event.filter.Measure;
import java.math.BigDecimal;
import org.jspecify.annotations.Nullable;

/** The number of some events, and the count, sum, minimum and maximum of their numbers. */
public final class Stats {
    private long events;
    private long count;
    private BigDecimal sum = BigDecimal.ZERO;
    private @Nullable BigDecimal min;
    private @Nullable BigDecimal max;

    /** Adds an event, with its number if it has one. */
    void add(@Nullable BigDecimal number) {
        events++;
        if (number != null) {
            count++;
            // Adding with a precision would turn each number into a BigInteger.
            sum = sum.add(number).round(Measure.PRECISION);
            min = min == null ? number : min.min(number);
            max = max == null ? number : max.max(number);
        }
    }

    public long events() {
        return events;
    }

    /** Number of the events that have a number. */
    public long count() {
        return count;
    }

    public BigDecimal sum() {
        return sum;
    }

    /** Null if no event has a number. */
    public @Nullable BigDecimal min() {
        return min;
    }

    /** Null if no event has a number. */
    public @Nullable BigDecimal max() {
        return max;
    }
}
