package dev.tidemark.access;

import dev.tidemark.runtime.Clock;
import io.vertx.core.Vertx;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decides what the bearer of a token may do. Tokens come from a file of ours, or from others as JSON Web Tokens. The file and the issuer's
 * keys are read again when they change. Any thread.
 */
public final class AccessControl {
    private static final Logger LOG = LoggerFactory.getLogger(AccessControl.class);
    /** Time after which a token that wasn't valid is looked up again: it may not have been valid yet. */
    private static final long REFUSED_MS = 1_000;

    /** Time for which the tokens or keys of an unusable file stay valid. Removing the file must revoke them. */
    private static final long FILE_KEPT_NS = TimeUnit.MINUTES.toNanos(1);
    /** The same for keys from a URL, whose outage must not lock everybody out. */
    private static final long DOWNLOAD_KEPT_NS = TimeUnit.DAYS.toNanos(1);

    private static final String TOKENS_OUTDATED = "the server can't read auth.tokens_file; its log has the cause";
    private static final String KEYS_OUTDATED = "the server can't read the keys of auth.jwt; its log has the cause";

    private static final String UNKNOWN = "it is unknown, revoked or expired";

    /**
     * The rights of a token for now.
     *
     * @param name name of the token; empty if the token isn't valid
     * @param untilMs time at which the token expires
     * @param source the tokens in which the token was found
     * @param refusal the reason why the token isn't valid; empty if it is valid
     * @param sender see {@link Caller#sender}
     */
    record Grant(
            String name,
            Rights rights,
            long untilMs,
            Object source,
            String refusal,
            @Nullable String sender) {
        Grant(String name, Rights rights, long untilMs, Object source, @Nullable String sender) {
            this(name, rights, untilMs, source, "", sender);
        }

        boolean isKnown() {
            return !name.isEmpty();
        }

        /** True if the token may be valid, but the server can't check that now. */
        boolean isSuspended() {
            return refusal.equals(TOKENS_OUTDATED) || refusal.equals(KEYS_OUTDATED);
        }
    }

    /** The tokens and keys against which a token is checked. Replaced as a whole when a part has changed. */
    private record Known(Tokens tokens, @Nullable JwtKeys jwt, boolean hasOutdatedTokens, boolean hasOutdatedKeys) {
        Known with(Tokens others) {
            return new Known(others, jwt, false, hasOutdatedKeys);
        }

        Known with(JwtKeys others) {
            return new Known(tokens, others, hasOutdatedTokens, false);
        }
    }

    private final @Nullable JwtOptions jwt;
    private final boolean open;
    private final Clock clock;
    private final Vertx vertx;
    private final Tokens own;
    private final Caller everybody;
    private final ChangedText tokensFile;
    private final ChangedText keys;
    private final @Nullable KeySetDownload download;
    /** The minute in which each reason was last logged. */
    private final Map<JwtKeys.Refusal, Long> logged = new ConcurrentHashMap<>();

    // Written by the thread that reloads the files.
    private volatile Known known;
    private volatile String leftOut = "";
    private volatile List<String> certificateTroubles = List.of();

    /** The server's own token, for requests to itself. */
    public final String ownToken = Tokens.random(new SecureRandom());

    /**
     * Reads tokens and keys. Blocking I/O. Without both, everybody may do everything.
     *
     * @param tokens file with our own tokens; null for none
     * @param jwt the source of JSON Web Tokens; null for none
     */
    public AccessControl(@Nullable Path tokens, @Nullable JwtOptions jwt, Vertx vertx, Clock clock) {
        this(tokens == null && jwt == null, tokens, jwt, vertx, clock);
    }

    private AccessControl(boolean open, @Nullable Path tokens, @Nullable JwtOptions jwt, Vertx vertx, Clock clock) {
        this.jwt = jwt;
        this.open = open;
        this.vertx = vertx;
        this.clock = clock;
        own = new Tokens(
                List.of(new Tokens.Entry("the server itself", Tokens.hash(ownToken), Rights.ALL, Tokens.NEVER)));
        known = new Known(own, jwt == null ? null : new JwtKeys(jwt), false, false);
        tokensFile = ChangedText.ofFile("auth.tokens_file", tokens, "after a minute, its tokens get 503");
        download = jwt != null && jwt.isDownloaded() ? new KeySetDownload(jwt.keys(), clock) : null;
        String kept = "after a " + (download == null ? "minute" : "day") + ", JSON Web Tokens get 503";
        keys = download == null
                ? ChangedText.ofFile("auth.jwt", jwt == null ? null : Path.of(jwt.keys()), kept)
                : new ChangedText("auth.jwt: " + download, kept, download);
        everybody = new Caller(this, null);
        reload();
    }

    /** Access control that knows only {@link #ownToken}. */
    public static AccessControl closed(Vertx vertx, Clock clock) {
        return new AccessControl(/* open= */ false, /* tokens= */ null, /* jwt= */ null, vertx, clock);
    }

    public boolean isOpen() {
        return open;
    }

    /**
     * Reloads tokens and keys if they have changed. After a failure, the old ones stay valid for a while, and the next
     * call tries again. Blocking I/O.
     */
    public void reload() {
        tokensFile.ifChanged(this::takeTokens);
        JwtOptions options = jwt;
        if (options != null) {
            keys.ifChanged(text -> known = known.with(new JwtKeys(vertx, options, text)));
        }
        long nowNs = clock.monotonicNs();
        Known next = new Known(
                known.tokens(),
                known.jwt(),
                tokensFile.unusableNs(nowNs) >= FILE_KEPT_NS,
                keys.unusableNs(nowNs) >= (download == null ? FILE_KEPT_NS : DOWNLOAD_KEPT_NS));
        if (!next.equals(known)) {
            known = next;
        }
    }

    private void takeTokens(String text) {
        List<String> bad = new ArrayList<>();
        List<Tokens.Entry> entries = Tokens.parse(text, bad::add);
        known = known.with(own.and(entries));
        entries.forEach(entry -> entry.changedReach().ifPresent(change -> LOG.warn("auth.tokens_file: {}", change)));
        bad.forEach(reason -> LOG.error("{}", reason));
        leftOut = bad.isEmpty()
                ? ""
                : bad.get(0) + (bad.size() > 1 ? "; the log names " + (bad.size() - 1) + " more" : "");
    }

    /** Replaces the sentences about the server's own certificates in {@link #warnings}. */
    public void reportCertificates(List<String> troubles) {
        certificateTroubles = List.copyOf(troubles);
    }

    /** Sentences for the operator about tokens, keys and certificates that can't be used; none if all is well. Never blocks. */
    public List<String> warnings() {
        List<String> all = new ArrayList<>(List.of(tokensFile.trouble(), leftOut, keys.trouble()));
        JwtKeys now = known.jwt();
        if (now != null && now.isEmpty()) {
            all.add("auth.jwt: there is no usable key, so every JSON Web Token is refused");
        }
        all.addAll(certificateTroubles);
        all.removeIf(String::isEmpty);
        return all;
    }

    /**
     * The client that presents a token.
     *
     * @param token null if the client has none
     */
    public Caller caller(@Nullable String token) {
        return open ? everybody : new Caller(this, token);
    }

    /** An object that is replaced whenever tokens or keys change. */
    public Object version() {
        return known;
    }

    long remainingNs(Grant grant) {
        return TimeUnit.MILLISECONDS.toNanos(
                grant.untilMs() == Tokens.NEVER ? Long.MAX_VALUE : grant.untilMs() - clock.wallMs());
    }

    boolean isCurrent(Grant grant) {
        return grant.source() == known && (grant.untilMs() == Tokens.NEVER || clock.wallMs() < grant.untilMs());
    }

    Grant grant(@Nullable String token) {
        Known now = known;
        if (open) {
            return new Grant("everybody", Rights.ALL, Tokens.NEVER, now, null);
        }
        if (token == null || token.isEmpty()) {
            return refused(UNKNOWN, now);
        }
        Grant ours = now.tokens().find(token, clock.wallMs(), now);
        if (ours != null) {
            return now.hasOutdatedTokens() && !token.equals(ownToken) ? refused(TOKENS_OUTDATED, now) : ours;
        }
        JwtKeys issuer = now.jwt();
        if (now.hasOutdatedKeys() && JwtKeys.looksLikeOne(token)) {
            if (download != null) {
                download.requestSoon();
            }
            return refused(KEYS_OUTDATED, now);
        }
        try {
            return issuer != null && JwtKeys.looksLikeOne(token) ? issuer.find(token, now) : refused(UNKNOWN, now);
        } catch (JwtKeys.RefusedException e) {
            logRefusal(e.refusal);
            return refused(e.refusal.reason, now);
        }
    }

    private Grant refused(String reason, Known in) {
        return new Grant("", Rights.NONE, clock.wallMs() + REFUSED_MS, in, reason, null);
    }

    /**
     * Logs a refusal, each reason at most once a minute, because anybody can cause one. Requests the issuer's keys
     * again if new ones might help.
     */
    private void logRefusal(JwtKeys.Refusal refusal) {
        if (download != null && refusal.asksForKeys()) {
            download.requestSoon();
        }
        Long minute = TimeUnit.NANOSECONDS.toMinutes(clock.monotonicNs());
        if (!minute.equals(logged.put(refusal, minute))) {
            LOG.warn("refused a JSON Web Token: {}", refusal.reason);
        }
    }
}
