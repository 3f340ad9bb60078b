package dev.tidemark.access;

import java.net.URI;
import org.jspecify.annotations.Nullable;

/**
 * The source of JSON Web Tokens, and what must stand in them.
 *
 * @param keys a {@code file:} with a key set (JWKS) or one public key, or the HTTP address of a key set
 * @param issuer required issuer; null if any will do
 * @param audience required audience; null if any will do
 * @param leewaySeconds difference between the clocks that is tolerated
 * @param claim name of the claim that holds the rights, or a path to it with dots
 * @param scopePrefix text that stands before each scope that is meant for us; may be empty
 */
public record JwtOptions(
        URI keys,
        @Nullable String issuer,
        @Nullable String audience,
        int leewaySeconds,
        String claim,
        String scopePrefix) {
    boolean isDownloaded() {
        return !"file".equals(keys.getScheme());
    }
}
