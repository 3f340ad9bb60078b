package dev.tidemark.access;

import dev.tidemark.runtime.Clock;
import io.vertx.core.Vertx;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Decides what the bearer of a token may do. Tokens come from a file of ours, or from others as JSON Web Tokens. Both files are read again
 * when they change. Any thread.
 */
public final class AccessControl {
    /** Time after which a token that wasn't valid is looked up again: it may not have been valid yet. */
    private static final long REFUSED_MS = 1_000;

    /**
     * The rights of a token for now.
     *
     * @param name name of the token; empty if the token isn't valid
     * @param untilMs time at which the token expires
     * @param source the tokens that this was looked up in
     */
    record Grant(String name, Rights rights, long untilMs, Object source) {
        boolean isKnown() {
            return !name.isEmpty();
        }
    }

    /** All that a token is looked up in. Replaced as a whole when a file has changed. */
    private record Known(Tokens tokens, @Nullable JwtKeys jwt) {}

    private final @Nullable JwtOptions jwt;
    private final boolean open;
    private final Clock clock;
    private final Vertx vertx;
    private final Tokens own;
    private final Caller everybody;
    private final ChangedFile tokensFile;
    private final ChangedFile jwtFile;
    private volatile Known known;

    /** The server's own token, for requests to itself. */
    public final String ownToken = Tokens.random(new SecureRandom());

    /**
     * Reads the files. Blocks. Without any file, everybody may do everything.
     *
     * @param tokens file with our own tokens; null for none
     * @param jwt the source of JSON Web Tokens; null for none
     */
    public AccessControl(@Nullable Path tokens, @Nullable JwtOptions jwt, Vertx vertx, Clock clock) {
        this.jwt = jwt;
        this.open = tokens == null && jwt == null;
        this.vertx = vertx;
        this.clock = clock;
        own = new Tokens(
                List.of(new Tokens.Entry("the server itself", Tokens.hash(ownToken), Rights.ALL, Tokens.NEVER)));
        known = new Known(own, null);
        tokensFile = new ChangedFile(tokens);
        jwtFile = new ChangedFile(jwt == null ? null : jwt.file());
        everybody = new Caller(this, null);
        look();
    }

    /** Access control without any: everybody may do everything. */
    public static AccessControl open(Vertx vertx, Clock clock) {
        return new AccessControl(null, null, vertx, clock);
    }

    public boolean isOpen() {
        return open;
    }

    /** Reads the files again if they have changed. A file that can't be read changes nothing, and is tried again. Blocks. */
    public void look() {
        tokensFile.ifChanged(text -> known = new Known(own.and(Tokens.parse(text)), known.jwt()));
        JwtOptions options = jwt;
        if (options != null) {
            jwtFile.ifChanged(text -> known = new Known(known.tokens(), new JwtKeys(vertx, options, text)));
        }
    }

    /** Sentences for the operator about tokens, keys and certificates that can't be read; none if all is well. Never blocks. */
    public List<String> warnings() {
        return Stream.of(tokensFile.trouble(), jwtFile.trouble())
                .filter(trouble -> !trouble.isEmpty())
                .toList();
    }

    /** The client that shows this token; null for none. */
    public Caller caller(@Nullable String token) {
        return open ? everybody : new Caller(this, token);
    }

    boolean holds(Grant grant) {
        return grant.source() == known && (grant.untilMs() == Tokens.NEVER || clock.wallMs() < grant.untilMs());
    }

    Grant grant(@Nullable String token) {
        Known now = known;
        if (open) {
            return new Grant("everybody", Rights.ALL, Tokens.NEVER, now);
        }
        Grant found = token == null || token.isEmpty() ? null : find(token, now);
        return found == null ? new Grant("", Rights.NONE, clock.wallMs() + REFUSED_MS, now) : found;
    }

    private @Nullable Grant find(String token, Known in) {
        Grant ours = in.tokens().find(token, clock.wallMs(), in);
        return ours != null || in.jwt() == null ? ours : in.jwt().find(token, in);
    }
}
