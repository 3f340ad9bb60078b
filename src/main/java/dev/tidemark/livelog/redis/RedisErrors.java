package dev.tidemark.livelog.redis;

import dev.tidemark.livelog.LiveLogException;
import dev.tidemark.livelog.LiveLogException.Kind;
import io.vertx.redis.client.Response;
import io.vertx.redis.client.ResponseType;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Translates Redis's error texts; no other class knows them. An unknown text is {@link Kind#REFUSED}, because an error text always means
 * that the command was not executed.
 */
final class RedisErrors {
    /** The words with which Netty begins the operating system's reason for a failed connection. */
    private static final Pattern SYSTEM_CALL = Pattern.compile("\\w+\\(\\.\\.\\) failed[^:]*: ");

    /** Our script's code for "the first entry was written, a later one was refused", which only a fault of Redis can cause. */
    static final String PARTIAL = "PARTIAL";

    /**
     * The form in which Redis 6.2 wraps an error inside a script:
     * {@code ERR Error running script (call to f_…): @user_script:1: @user_script: 1: -OOM …}.
     */
    private static final Pattern WRAPPED = Pattern.compile(
            "(?:ERR Error running script \\(call to [^)]*\\): )?(?:@user_script: ?\\d+: )*-?(.*)", Pattern.DOTALL);

    private static final Set<String> NOT_NOW = Set.of(
            "LOADING",
            "READONLY",
            "MISCONF",
            "BUSY",
            "MASTERDOWN",
            "CLUSTERDOWN",
            "MOVED",
            "ASK",
            "TRYAGAIN",
            "NOREPLICAS",
            "NOGOODSLAVE",
            "NOSCRIPT",
            "UNKILLABLE");

    /** Error codes after which another connection may do better: to another server, or with other credentials. */
    private static final Set<String> ENDING = Set.of("READONLY", "NOAUTH", "MOVED", "ASK", "CLUSTERDOWN");

    private static final Pattern UNAVAILABLE = Pattern.compile(
            "(?i)NOPERM|ACL failure|can't (run this|access at least)|unknown (redis )?(sub)?command|unsupported|not (allowed|available|supported)");

    private RedisErrors() {}

    /** True if {@code cause} is an error response of Redis, and not a failure of the connection. */
    static boolean isResponse(Throwable cause) {
        return cause instanceof Response response
                && response.type() == ResponseType.ERROR
                && !isOfClient(code(text(cause)));
    }

    /** True for the error that the Redis client itself returns for the commands of a broken connection. */
    private static boolean isOfClient(String code) {
        return code.equals("CONNECTION_CLOSED") || code.equals("ILLEGAL_STATE");
    }

    /** The exception for a command that failed after it may have been sent. */
    static LiveLogException of(Throwable cause) {
        if (cause instanceof LiveLogException typed) {
            return typed;
        }
        if (!isResponse(cause)) {
            return new LiveLogException(Kind.UNKNOWN, "the connection to Redis broke: " + text(cause), cause);
        }
        return new LiveLogException(kind(text(cause)), "Redis: " + shown(text(cause)), null);
    }

    /** The exception for a connection that couldn't be made. Whatever happened, no command was sent. */
    static LiveLogException ofConnect(Throwable cause, RedisAddress address) {
        if (cause instanceof LiveLogException typed) {
            return typed;
        }
        Kind kind = isResponse(cause) ? kind(text(cause)) : Kind.NOT_SENT;
        return new LiveLogException(
                kind == Kind.UNKNOWN ? Kind.NOT_SENT : kind,
                "can't connect to Redis at " + address + ": "
                        + shown(SYSTEM_CALL.matcher(withRootCause(cause)).replaceFirst(""))
                        + tlsAdvice(withRootCause(cause)),
                cause);
    }

    /** Advice for a failed TLS handshake; empty for other failures. */
    static String tlsAdvice(String failure) {
        if (failure.contains("certificate_required")) {
            return "; add cert=FILE&key=FILE to the URL";
        } else if (failure.contains("subject alternative")) {
            return "; call Redis by the name in its certificate, or add tls_name=NAME to the URL";
        }
        return failure.contains("certification path") ? "; add ca=FILE to the URL" : "";
    }

    /** A failure's message, with that of its innermost cause. Only there does a failed TLS handshake name its reason. */
    private static String withRootCause(Throwable failure) {
        Throwable root = failure;
        while (root.getCause() != null) {
            root = root.getCause();
        }
        return text(failure).contains(text(root)) ? text(failure) : text(failure) + ": " + text(root);
    }

    static boolean asksForLogIn(Throwable cause) {
        return code(text(cause)).equals("NOAUTH");
    }

    /** True if a command failed because this Redis doesn't have it, or doesn't allow it to our user. */
    static boolean isUnavailable(Throwable failure) {
        return failure instanceof LiveLogException typed
                && typed.kind() == Kind.REFUSED
                && UNAVAILABLE.matcher(text(failure)).find();
    }

    /** The kind of failure that an error text stands for. */
    static Kind kind(String error) {
        String text = unwrapped(error);
        String code = code(text);
        if (code.equals(PARTIAL) || isOfClient(code)) {
            return Kind.UNKNOWN;
        }
        if (NOT_NOW.contains(code) || text.contains("max number of clients")) {
            return Kind.NOT_NOW;
        }
        if (code.equals("WRONGTYPE") || code.equals("WRONGKEY")) {
            return Kind.WRONG_KEY;
        }
        if (code.equals("OOM") || text.contains("used memory > 'maxmemory'")) {
            return Kind.OUT_OF_MEMORY;
        }
        if (text.contains("equal or smaller")
                || text.contains("XSETID is smaller")
                || text.contains("exhausted the last possible ID")) {
            return Kind.ID_TOO_LOW;
        }
        return text.contains("no such key") ? Kind.KEY_MISSING : Kind.REFUSED;
    }

    static boolean isNoScript(Throwable cause) {
        return isResponse(cause) && code(unwrapped(text(cause))).equals("NOSCRIPT");
    }

    /** True if another connection may fare better: our keys are elsewhere now, or Redis asks for other credentials. */
    static boolean asksForNewConnection(Throwable cause) {
        return isResponse(cause) && ENDING.contains(code(unwrapped(text(cause))));
    }

    private static String unwrapped(String error) {
        Matcher wrapped = WRAPPED.matcher(error);
        return wrapped.matches() ? String.valueOf(wrapped.group(1)) : error;
    }

    private static String code(String text) {
        int blank = text.indexOf(' ');
        return blank < 0 ? text : text.substring(0, blank);
    }

    private static String text(Throwable cause) {
        @Nullable String message = cause.getMessage();
        return message == null ? cause.getClass().getSimpleName() : message;
    }

    private static String shown(String text) {
        String cut = text.length() > 300 ? text.substring(0, 300) + "…" : text;
        return cut.replaceAll("\\p{Cntrl}", "?");
    }
}
