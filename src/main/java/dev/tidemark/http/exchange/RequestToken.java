package dev.tidemark.http.exchange;

import java.nio.charset.StandardCharsets;
import java.util.Base64;
import org.jspecify.annotations.Nullable;

/**
 * Finds the token of a request: after {@code Bearer}, as the password of Basic authentication, or for browsers, which can't set a header on a WebSocket, in a
 * subprotocol {@code bearer.TOKEN}.
 *
 * <p>A browser that was once asked for a password sends it again by itself, whichever page makes the request. So the server never asks for Basic
 * authentication, and doesn't accept it from pages of other origins.
 */
public final class RequestToken {
    private static final String BEARER = "Bearer ";
    private static final String BASIC = "Basic ";
    private static final String BEARER_PROTOCOL = "bearer.";

    private RequestToken() {}

    /**
     * Returns the token; null if the headers have none in an accepted form.
     *
     * @param authorization the header {@code Authorization}
     * @param protocols the header {@code Sec-WebSocket-Protocol}
     */
    static @Nullable String of(@Nullable String authorization, @Nullable String protocols) {
        if (authorization != null && has(BEARER, authorization)) {
            return authorization.substring(BEARER.length()).strip();
        }
        // A subprotocol takes precedence over a password, which may be meant for a proxy.
        for (String protocol : protocols == null ? new String[0] : protocols.split(",")) {
            if (protocol.strip().startsWith(BEARER_PROTOCOL)) {
                return protocol.strip().substring(BEARER_PROTOCOL.length());
            }
        }
        return authorization != null && isBasic(authorization)
                ? password(authorization.substring(BASIC.length()).strip())
                : null;
    }

    /** True if the value of an {@code Authorization} header is of Basic authentication. */
    public static boolean isBasic(String authorization) {
        return has(BASIC, authorization);
    }

    private static boolean has(String scheme, String authorization) {
        return authorization.regionMatches(true, 0, scheme, 0, scheme.length());
    }

    private static @Nullable String password(String encoded) {
        try {
            String pair = new String(Base64.getDecoder().decode(encoded), StandardCharsets.UTF_8);
            int colon = pair.indexOf(':');
            String password = colon < 0 ? "" : pair.substring(colon + 1).strip();
            return password.isEmpty() ? null : password;
        } catch (IllegalArgumentException notBase64) {
            return null;
        }
    }
}
