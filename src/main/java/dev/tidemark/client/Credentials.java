package dev.tidemark.client;

import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** The token of a client: none, a fixed one, or one from a supplier. docs/security.md has the life cycle of a supplier's tokens. Thread-safe. */
final class Credentials {
    static final String TOKEN = "[\\x21-\\x7e]+";
    static final long EXPIRED_PAUSE_MS = 1_000;

    /** The form of RFC 6750. A token of another form is still sent, because a tokens file can have the hash of any text. */
    private static final String USUAL_TOKEN = "[\\w.~+/-]+=*";

    private static final Pattern NOT_EXPIRED = Pattern.compile("the token isn't valid: (?!.*(expired|isn't a signed))");
    private static final int EXPIRED_TRIES_MAX = 30;
    /** A longer text of an unusual form is an error page, and may not fit into a request. */
    private static final int UNUSUAL_CHARS_MAX = 1_000;
    /** Least time between two calls of a supplier whose token is valid, but lacks a right. */
    private static final long RECHECK_MS_MIN = 1_000;

    private final @Nullable Supplier<String> source;
    private final Set<Runnable> listeners = ConcurrentHashMap.newKeySet();
    private volatile boolean hasWorked;

    // written under this lock
    private volatile @Nullable String token;
    private long nextRecheckNs = System.nanoTime();
    /** Number of calls of {@link #drop} that wait. The supplier has the next user's token then. */
    private int ending;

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
        String kept = token;
        return kept == null && source != null ? after(null) : kept;
    }

    /**
     * Replaces a token that the server has refused. If several calls report the same token, only the first asks the source.
     *
     * @throws TidemarkException if the source fails
     */
    synchronized @Nullable String after(@Nullable String refused) {
        if (source != null && (token == null || token.equals(refused))) {
            if (ending > 0) {
                throw TidemarkException.of(
                        TidemarkException.NO_TOKEN,
                        "this call was made before renewToken(), and its token is gone",
                        false,
                        null);
            }
            token = ask(source);
        }
        return token;
    }

    /** Looks for a token with more rights than a valid one. True if {@link #current} is another token now. */
    synchronized boolean hasOtherThan(@Nullable String lacking) {
        if (source == null) {
            return false;
        }
        if (Objects.equals(token, lacking)) {
            if (System.nanoTime() - nextRecheckNs < 0) {
                return false;
            }
            nextRecheckNs = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(RECHECK_MS_MIN);
        }
        try {
            return !Objects.equals(after(lacking), lacking);
        } catch (TidemarkException noToken) {
            return false;
        }
    }

    /**
     * Drops the token, and reports that to the listeners.
     *
     * @param awaitEarlier waits for the calls that may still use the token. They get no other
     */
    void drop(Runnable awaitEarlier) {
        synchronized (this) {
            ending++;
        }
        try {
            awaitEarlier.run();
        } finally {
            synchronized (this) {
                ending--;
                token = null;
            }
        }
        listeners.forEach(Runnable::run);
    }

    /** Adds a listener for {@link #drop}, and returns the task that removes it. */
    Runnable whenDropped(Runnable listener) {
        listeners.add(listener);
        return () -> listeners.remove(listener);
    }

    void noteAccepted() {
        if (!hasWorked) {
            hasWorked = true;
        }
    }

    /**
     * True if a follower or worker tries again after a 401, although it has renewed its token. A login library may renew an expired token a moment late.
     *
     * @param refusals number of 401s in a row, with this one
     */
    boolean waitsOut(TidemarkException refusal, int refusals) {
        return source != null
                && hasWorked
                && refusals <= EXPIRED_TRIES_MAX
                && !NOT_EXPIRED.matcher(refusal.detail()).lookingAt();
    }

    /** Throws the supplier's failure if a token that the server has refused has the form of none, as an error page has. */
    void checkRefused(@Nullable String refused) {
        if (source != null && refused != null && !refused.matches(USUAL_TOKEN)) {
            throw noToken();
        }
    }

    private static String ask(Supplier<String> source) {
        String fresh;
        try {
            fresh = source.get();
        } catch (RuntimeException e) {
            throw TidemarkException.of(TidemarkException.NO_TOKEN, "can't get a token: " + Reasons.of(e), true, e);
        }
        if (fresh == null
                || !fresh.matches(TOKEN)
                || fresh.startsWith("<")
                || (fresh.length() > UNUSUAL_CHARS_MAX && !fresh.matches(USUAL_TOKEN))) {
            throw noToken();
        }
        return fresh;
    }

    private static TidemarkException noToken() {
        return TidemarkException.of(
                TidemarkException.NO_TOKEN,
                "the supplied token is empty, or has characters that no token has",
                true,
                null);
    }
}
