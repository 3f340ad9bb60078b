package dev.tidemark.access;

import java.net.URI;
import org.jspecify.annotations.Nullable;

/**
 * The source of JSON Web Tokens, and the claims that they must have.
 *
 * @param keys a {@code file:} with a key set (JWKS) or one public key, or the HTTP address of a key set
 * @param issuer required issuer; null or {@link #ANY} if any will do
 * @param audience required audience; null or {@link #ANY} if any will do
 * @param leewaySeconds difference between the clocks that is tolerated
 * @param claim name of the claim that holds the rights, or a path to it with dots
 * @param scopePrefix text that precedes each scope that is meant for us; may be empty
 * @param manages true if a token can have the right to manage
 */
public record JwtOptions(
        URI keys,
        @Nullable String issuer,
        @Nullable String audience,
        int leewaySeconds,
        String claim,
        String scopePrefix,
        boolean manages) {
    /** Leaves a check out on purpose. */
    static final String ANY = "any";

    boolean isDownloaded() {
        return !"file".equals(keys.getScheme());
    }
}
