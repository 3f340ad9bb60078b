package dev.tidemark.access;

import dev.tidemark.event.id.Problem;
import dev.tidemark.event.id.StreamName;
import java.util.List;
import java.util.Locale;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * A client with the token that it has presented. The rights are looked up once, and again when the tokens have changed
 * or this token has expired. So they can be checked for every request, and throughout a subscription. Owned by one
 * event loop.
 */
public final class Caller {
    private final AccessControl access;
    private final @Nullable String token;
    private AccessControl.Grant grant;

    Caller(AccessControl access, @Nullable String token) {
        this.access = access;
        this.token = token;
        this.grant = access.grant(token);
    }

    private AccessControl.Grant grant() {
        if (!access.isCurrent(grant)) {
            grant = access.grant(token);
        }
        return grant;
    }

    /** Name of the token, for limits and logs; empty if there is no valid one, or none is needed. */
    public String name() {
        return grant().name();
    }

    /** The client as the sender of events: {@code token:NAME} or {@code jwt:SUB}. Null if no token names the client. */
    public @Nullable String sender() {
        return grant().sender();
    }

    /** True if the client has a valid token, or needs none. */
    public boolean isKnown() {
        return grant().isKnown();
    }

    /** True if the server can't check the client's token now. */
    public boolean isSuspended() {
        return grant().isSuspended();
    }

    /**
     * Checks that the client has a valid token, or needs none.
     *
     * @throws Problem {@link Problem.Kind#UNAUTHORIZED}, or unavailable while the server can't check the token
     */
    public void requireKnown() {
        var unused = rights();
    }

    private Rights rights() {
        AccessControl.Grant now = grant();
        if (now.isSuspended()) {
            throw Problem.unavailable(Problem.Stored.NO, now.refusal());
        }
        if (!now.isKnown()) {
            throw new Problem(
                    Problem.Kind.UNAUTHORIZED,
                    token == null
                            ? "a token is needed here, in the header Authorization: Bearer TOKEN; programs other than web pages may also give it as the password of Basic authentication"
                            : "the token isn't valid: " + now.refusal());
        }
        return now.rights();
    }

    /** True if the client may do everything. */
    public boolean isAdmin() {
        return grant().rights().admin();
    }

    /** True if the client may change and delete a stream and its groups. */
    public boolean mayManage(StreamName name) {
        return grant().rights().mayManage(name);
    }

    /**
     * Returns a test for the streams in which the client has {@link Right#APPEND}, but not {@link Right#WRITE}. The test keeps the rights of now, and any
     * thread may use it.
     */
    public Predicate<StreamName> onlyAppends() {
        return grant().rights()::onlyAppends;
    }

    /** True if there is a stream in which the client has {@link Right#APPEND}. */
    public boolean isAppender() {
        return isWriter() || !grant().rights().append().isEmpty();
    }

    /** True if there is a stream in which the client has {@link Right#WRITE}. */
    public boolean isWriter() {
        return isAdmin()
                || !grant().rights().write().isEmpty()
                || !grant().rights().manage().isEmpty();
    }

    /** The {@link dev.tidemark.event.id.NamePrefix prefixes} that list the streams which the client may know of. */
    public List<String> readable() {
        return readRights().stream().flatMap(Reach::listed).toList();
    }

    /** The prefixes that the client may read, as its token has them. */
    public List<String> readRights() {
        return grant().rights().readable();
    }

    /**
     * Returns a test for the streams in which the client has {@link Right#WRITE}, but not {@link Right#MANAGE}. The test
     * keeps the rights of now, and any thread may use it.
     */
    public Predicate<StreamName> onlyWrites() {
        Rights now = grant().rights();
        return name -> now.mayWrite(name) && !now.mayManage(name);
    }

    /**
     * True if the client may know of a stream.
     *
     * @throws Problem {@link Problem.Kind#UNAUTHORIZED} without a valid token
     */
    public boolean mayRead(StreamName name) {
        return rights().mayRead(name);
    }

    /**
     * Checks a right before anything is looked up, so that neither the response nor its timing reveals whether the
     * stream exists.
     *
     * @throws Problem {@link Problem.Kind#UNAUTHORIZED} without a valid token, {@link Problem.Kind#NOT_FOUND} for a
     *     stream that the client may not read, {@link Problem.Kind#FORBIDDEN} for everything else
     */
    public void require(Right right, StreamName name) {
        Rights rights = rights();
        if (right == Right.READ) {
            if (!rights.mayRead(name)) {
                throw rights.onlyAppends(name) ? beyondAppend("read", name) : Problem.noStream(name);
            }
        } else if (right == Right.APPEND && rights.onlyAppends(name)) {
            if (sender() == null) {
                throw new Problem(
                        Problem.Kind.FORBIDDEN,
                        "the right 'append' needs a JSON Web Token with 'sub', which names the sender; else this needs the right 'write'");
            }
        } else if (right == Right.APPEND || right == Right.WRITE) {
            if (rights.onlyAppends(name)) {
                throw beyondAppend("write", name);
            }
            if (!rights.mayWrite(name)) {
                throw new Problem(
                        Problem.Kind.FORBIDDEN, "this token has no right to write to stream '" + name.value() + "'");
            }
        } else if (right == Right.CONSUME) {
            if (!rights.mayConsume(name)) {
                throw new Problem(
                        Problem.Kind.FORBIDDEN, "this token has no right to consume stream '" + name.value() + "'");
            }
        } else if (right == Right.MANAGE) {
            if (!rights.mayManage(name)) {
                throw new Problem(
                        Problem.Kind.FORBIDDEN,
                        "this needs a token with the right 'admin', or 'manage' for stream '" + name.value() + "'");
            }
        } else {
            require(right);
        }
    }

    private static Problem beyondAppend(String right, StreamName name) {
        return new Problem(
                Problem.Kind.FORBIDDEN,
                "this needs the right '" + right + "' for stream '" + name.value()
                        + "'; 'append' only stores events over HTTP");
    }

    /** Checks a right that concerns the whole server. */
    public void require(Right right) {
        Rights rights = rights();
        if (right == Right.METRICS ? !rights.maySeeMetrics() : !rights.admin()) {
            throw new Problem(
                    Problem.Kind.FORBIDDEN,
                    "this needs a token with the right '" + right.name().toLowerCase(Locale.ROOT) + "'");
        }
    }

    /** Time for which the rights of the last check hold, unless {@link AccessControl#version} changes. */
    public long validNs() {
        return access.remainingNs(grant);
    }
}
