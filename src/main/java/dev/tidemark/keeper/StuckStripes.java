package dev.tidemark.keeper;

import dev.tidemark.event.id.StripeId;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/** The stripes that refuse appends because they can't resume, although Redis is connected. Any thread. */
public final class StuckStripes {
    /**
     * Time after which a failure is forgotten. A stuck stripe retries several times a second, so an older failure is
     * that of a deleted or closed stripe.
     */
    private static final long FORGOTTEN_NS = 5_000_000_000L;

    private final Map<StripeId, Failure> stripes = new ConcurrentHashMap<>();

    private record Failure(String why, long atNs) {}

    public void failed(StripeId stripe, String why, long nowNs) {
        stripes.put(stripe, new Failure(why, nowNs));
    }

    public void resumed(StripeId stripe) {
        stripes.remove(stripe);
    }

    /** A message that names one stuck stripe and the reason; empty if there is none. */
    String trouble(long nowNs) {
        stripes.values().removeIf(failure -> nowNs - failure.atNs > FORGOTTEN_NS);
        int more = stripes.size() - 1;
        return stripes.entrySet().stream()
                .findAny()
                .map(stuck -> "stream '" + stuck.getKey().stream().name() + "' can't resume, and refuses appends: "
                        + stuck.getValue().why + (more > 0 ? "; so do " + more + " more stripes" : ""))
                .orElse("");
    }
}
