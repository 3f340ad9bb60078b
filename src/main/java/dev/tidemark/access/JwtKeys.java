package dev.tidemark.access;

import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.json.JsonObject;
import io.vertx.ext.auth.JWTOptions;
import io.vertx.ext.auth.NoSuchKeyIdException;
import io.vertx.ext.auth.User;
import io.vertx.ext.auth.authentication.TokenCredentials;
import io.vertx.ext.auth.jwt.JWTAuth;
import io.vertx.ext.auth.jwt.JWTAuthOptions;
import java.security.SignatureException;
import java.util.Objects;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** Checks JSON Web Tokens with the keys of their issuer. Vert.x does the checking; this class says why a token is refused. Any thread. */
final class JwtKeys {
    static final String NONE_USABLE = "none of the keys can be used to check a signature";

    private static final Pattern SIGNED = Pattern.compile("[^.]+\\.[^.]+\\.[^.]+");
    /** A token that says nothing and has no signature. */
    private static final String UNSIGNED = "e30.e30";
    /** The end of the year 9999. A higher {@code exp} is a time in milliseconds. */
    private static final long EXPIRY_SECONDS_MAX = 253_402_300_799L;

    /** The reasons for a refusal. They quote nothing of a token, so they are safe in responses and in the log. */
    enum Refusal {
        MALFORMED("it isn't a signed JSON Web Token"),
        NO_KEYS("the server has no key of the issuer"),
        UNKNOWN_KEY("the issuer's keys have none for its kid and alg"),
        SIGNATURE("its signature doesn't match the issuer's key"),
        ISSUER("its iss isn't exactly that of auth.jwt.issuer"),
        AUDIENCE("its aud lacks that of auth.jwt.audience"),
        TIME("it is expired or not valid yet (exp, nbf, iat)"),
        NO_EXPIRY("it has no exp in Unix seconds (not milliseconds), and would be valid for ever"),
        NO_RIGHTS(
                "it has no rights in the claim that auth.jwt.claim names, or its scopes don't begin with auth.jwt.scope_prefix; 'manage' counts only with auth.jwt.manage, and all streams need the prefix *");

        final String reason;

        Refusal(String reason) {
            this.reason = reason;
        }

        /** True if newer keys of the issuer may make the token valid. */
        boolean asksForKeys() {
            return this == NO_KEYS || this == UNKNOWN_KEY || this == SIGNATURE;
        }
    }

    /** A token isn't valid. */
    static final class RefusedException extends Exception {
        final Refusal refusal;

        RefusedException(Refusal refusal) {
            super(refusal.reason, null, false, false);
            this.refusal = refusal;
        }
    }

    private final JwtOptions options;
    /** Null if the issuer has no keys now. */
    private final @Nullable JWTAuth auth;

    /** Has no keys, and refuses every token. */
    JwtKeys(JwtOptions options) {
        this.options = options;
        this.auth = null;
    }

    /**
     * @param keys a text for {@link IssuerKeys}
     * @throws IllegalArgumentException if the text holds no key that can be used, and isn't an empty key set
     */
    JwtKeys(Vertx vertx, JwtOptions options, String keys) {
        this.options = options;
        JWTOptions checks = new JWTOptions().setLeeway(options.leewaySeconds());
        if (options.issuer() != null && !options.issuer().equals(JwtOptions.ANY)) {
            checks.setIssuer(options.issuer());
        }
        if (options.audience() != null && !options.audience().equals(JwtOptions.ANY)) {
            checks.addAudience(options.audience());
        }
        JWTAuthOptions all = IssuerKeys.read(keys, options.isDownloaded());
        boolean hasNone = all.getJwks() == null && all.getPubSecKeys() == null;
        // Vert.x leaves out keys that it can't use, and without any key it takes tokens without a signature.
        if (!hasNone && check(UNSIGNED, JWTAuth.create(vertx, all)).succeeded()) {
            throw new IllegalArgumentException(NONE_USABLE);
        }
        auth = hasNone ? null : JWTAuth.create(vertx, all.setJWTOptions(checks));
    }

    boolean isEmpty() {
        return auth == null;
    }

    /** True if a token has the three parts of a JSON Web Token. */
    static boolean looksLikeOne(String token) {
        return SIGNED.matcher(token).matches();
    }

    private static Future<User> check(String token, JWTAuth auth) {
        try {
            return auth.authenticate(new TokenCredentials(token));
        } catch (RuntimeException malformed) {
            return Future.failedFuture(malformed);
        }
    }

    /** The rights of a token. */
    AccessControl.Grant find(String token, Object source) throws RefusedException {
        if (!looksLikeOne(token)) {
            throw new RefusedException(Refusal.MALFORMED);
        }
        if (auth == null) {
            throw new RefusedException(Refusal.NO_KEYS);
        }
        Future<User> checked = check(token, auth);
        if (!checked.succeeded()) {
            throw new RefusedException(refusal(checked.cause()));
        }
        JsonObject claims = Objects.requireNonNull(checked.result().attributes().getJsonObject("accessToken"));
        Rights rights = ClaimedRights.of(claims, options.claim(), options.scopePrefix(), options.manages());
        if (rights == null) {
            throw new RefusedException(Refusal.NO_RIGHTS);
        }
        if (!(claims.getValue("exp") instanceof Number expires) || expires.doubleValue() > EXPIRY_SECONDS_MAX) {
            throw new RefusedException(Refusal.NO_EXPIRY);
        }
        long untilMs = 1_000 * (expires.longValue() + options.leewaySeconds());
        Object subject = Objects.requireNonNullElseGet(claims.getValue("sub"), () -> Tokens.hash(token));
        boolean isNamed = subject instanceof Number || (claims.getValue("sub") instanceof String sub && !sub.isEmpty());
        return new AccessControl.Grant("jwt " + subject, rights, untilMs, source, isNamed ? "jwt:" + subject : null);
    }

    /** The reason for a failed check. Vert.x distinguishes the failed checks of claims only by its messages. */
    private static Refusal refusal(Throwable failure) {
        String message = String.valueOf(failure.getMessage());
        if (failure instanceof NoSuchKeyIdException) {
            return Refusal.UNKNOWN_KEY;
        } else if (failure instanceof SignatureException || failure.getCause() instanceof SignatureException) {
            return Refusal.SIGNATURE;
        } else if (message.startsWith("Invalid JWT audience")) {
            return Refusal.AUDIENCE;
        } else if (message.startsWith("Invalid JWT issuer")) {
            return Refusal.ISSUER;
        }
        return message.startsWith("Invalid JWT token: token expired") ? Refusal.TIME : Refusal.MALFORMED;
    }
}
