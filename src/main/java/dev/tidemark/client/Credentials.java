package dev.tidemark.client;

import java.util.Objects;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** The token of a client: none, a fixed one, or one from a source that is asked again after a refusal. Thread-safe. */
final class Credentials {
    static final String TOKEN = "[\\x21-\\x7e]+";

    private final @Nullable Supplier<String> source;
    private volatile @Nullable String token;

    /** @param token null if there is none, or if the source supplies it */
    Credentials(@Nullable String token, @Nullable Supplier<String> source) {
        this.token = token;
        this.source = source;
    }

    boolean isRenewable() {
        return source != null;
    }

    /** The token to send; null for none. */
    @Nullable
    String current() {
        if (token == null && source != null) {
            renew(null);
        }
        return token;
    }

    /**
     * Replaces a token that the server has refused. If several calls report the same token, only the first asks the source.
     *
     * @throws TidemarkException if the source fails
     */
    synchronized void renew(@Nullable String refused) {
        if (source != null && Objects.equals(token, refused)) {
            token = ask(source);
        }
    }

    private static String ask(Supplier<String> source) {
        String fresh;
        try {
            fresh = source.get();
        } catch (RuntimeException e) {
            throw TidemarkException.of(TidemarkException.NO_TOKEN, "can't get a token: " + Reasons.of(e), true, e);
        }
        if (fresh == null || !fresh.matches(TOKEN)) {
            throw TidemarkException.of(
                    TidemarkException.NO_TOKEN,
                    "the supplied token is empty, or has characters that no token has",
                    false,
                    null);
        }
        return fresh;
    }
}
