package dev.tidemark.client;

import dev.tidemark.client.TidemarkException.Stored;
import dev.tidemark.client.wire.NetworkRules;

/** The evidence that the failed tries of an append have stored it, from none to the strongest. */
enum Doubt {
    NONE,
    /** A proxy has refused the request, and may have passed it on before. The producer goes on under the same number. */
    REFUSED,
    /** A try has no known outcome. Only the same request may follow. */
    OPEN;

    static Doubt of(TidemarkException e) {
        if (e.stored() != null) {
            return e.stored() == Stored.NO ? NONE : e.isOnlyRefused() ? REFUSED : OPEN;
        }
        return switch (e.type()) {
            case TidemarkException.CONNECTION_LOST, TidemarkException.INTERRUPTED, TidemarkException.NOT_UNDERSTOOD ->
                OPEN;
            default -> {
                if (e.status() >= 500) {
                    yield OPEN;
                }
                // Only the server reads the body's lines.
                boolean isServers = e.isTidemarks() || e.field("line") != null;
                yield e.status() == 0 || isServers || NetworkRules.isUnstored(e.status()) ? NONE : REFUSED;
            }
        };
    }

    /** Adds a later failure. Content that the server refuses was refused after a proxy's try too. */
    Doubt then(TidemarkException later) {
        Doubt own = of(later);
        return own.compareTo(this) > 0 || (this == REFUSED && later.isOfContent()) ? own : this;
    }
}
