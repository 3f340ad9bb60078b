package dev.tidemark.client;

import dev.tidemark.client.wire.NetworkRules;

/** Shortens a client's own time limits, for tests in other packages. */
public final class ShortTimes {
    private ShortTimes() {}

    public static TidemarkClient.Builder of(TidemarkClient.Builder builder, int speedup) {
        return builder.rules(new NetworkRules(speedup));
    }
}
