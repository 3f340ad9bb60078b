package dev.tidemark.stream;

import dev.tidemark.event.settings.Units;
import java.util.List;

/**
 * A change of a stream's {@code expire_after}, which happens only if all conditions hold.
 *
 * @param lifetimeMs {@link Units#NONE} to keep the stream forever; 0 only checks the conditions
 */
public record Expiry(long lifetimeMs, List<Condition> conditions) {
    public static final Expiry NEVER = new Expiry(Units.NONE, List.of(Condition.EXPIRES));

    /** A condition on the time that the stream has left. */
    public enum Condition {
        STAYS,
        EXPIRES,
        LENGTHENS,
        SHORTENS
    }

    /** @param leftMs {@link Units#NONE} if the stream doesn't expire */
    public boolean appliesTo(long leftMs) {
        return conditions.stream().allMatch(condition -> switch (condition) {
            case STAYS -> leftMs == Units.NONE;
            case EXPIRES -> leftMs != Units.NONE;
            case LENGTHENS -> lifetimeMs > leftMs;
            case SHORTENS -> lifetimeMs < leftMs;
        });
    }
}
