package dev.tidemark.client;

import dev.tidemark.client.wire.JsonFields;
import dev.tidemark.client.wire.NetworkRules;
import java.net.http.HttpTimeoutException;
import java.time.Duration;
import java.util.Map;
import java.util.Objects;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * A refusal by the server, or the failure of a connection. The fields are those of the server's problem (RFC 9457). The {@code type} is a URN: {@code
 * urn:tidemark:problem:…} from the server, {@code urn:tidemark:client:…} for a failure that only the client saw.
 */
public final class TidemarkException extends RuntimeException {
    /** The connection couldn't be made, so nothing was sent. */
    public static final String NOT_CONNECTED = "urn:tidemark:client:not_connected";
    /** The connection broke, or no response came in time. */
    public static final String CONNECTION_LOST = "urn:tidemark:client:connection_lost";
    /** The connection was silent for too long, or failed in an unexpected way. */
    public static final String CONNECTION_DEAD = "urn:tidemark:client:connection_dead";
    /** The response ended without its end mark. */
    public static final String CUT = "urn:tidemark:client:cut";
    /** The server marked its response as incomplete, for example because Redis is unreachable. */
    public static final String INCOMPLETE = "urn:tidemark:client:incomplete";
    /** Events are missing, and the caller doesn't accept gaps. */
    public static final String GAP = "urn:tidemark:client:gap";
    /** The response can't be understood; perhaps another server sent it. */
    public static final String NOT_UNDERSTOOD = "urn:tidemark:client:not_understood";
    /** The calling thread was interrupted while it waited. Its interrupt flag is set again. */
    public static final String INTERRUPTED = "urn:tidemark:client:interrupted";
    /** A callback of the subscriber, or of a worker's handler, threw; see {@link #getCause}. */
    public static final String SUBSCRIBER_FAILED = "urn:tidemark:client:subscriber_failed";

    /** The supplier of tokens failed, so the request wasn't sent. */
    public static final String NO_TOKEN = "urn:tidemark:client:no_token";
    /** The stream expired or was deleted between two appends; see {@link Producer#failIfRecreated}. */
    public static final String RECREATED = "urn:tidemark:client:recreated";
    /** The events of a {@link Producer#send} weren't sent, because an earlier append is in doubt. */
    public static final String IN_DOUBT = "urn:tidemark:client:in_doubt";
    /** A {@link Producer#send} found no room before the deadline; see {@link TidemarkClient.Builder#bufferBytes}. */
    public static final String BUFFER_FULL = "urn:tidemark:client:buffer_full";

    private static final long serialVersionUID = 1L;
    private static final int STREAMS_SHOWN_MAX = 5;
    private static final long RETRY_AFTER_MS_MAX = 86_400_000;

    /** The outcome of a failed append, as far as known. */
    public enum Stored {
        /** Nothing was stored, and nothing will be. */
        NO,
        /** Either all or nothing was stored; nobody knows which. */
        UNKNOWN
    }

    private final int status;
    private final String type;
    private final String detail;
    private final boolean retryable;
    private final @Nullable Stored stored;
    private final long retryAfterMs;
    private final transient @Nullable JsonFields fields;

    // set before the exception is thrown
    private boolean isOnlyRefused;
    private transient @Nullable Map<String, TidemarkException> failedStreams;
    private transient @Nullable Map<String, Appended> appendedStreams;

    private TidemarkException(
            int status,
            String type,
            String detail,
            boolean retryable,
            @Nullable Stored stored,
            long retryAfterMs,
            @Nullable JsonFields fields,
            @Nullable Throwable cause) {
        super((status > 0 ? status + " " : "") + detail, cause);
        this.status = status;
        this.type = type;
        this.detail = detail;
        this.retryable = retryable;
        this.stored = stored;
        this.retryAfterMs = retryAfterMs;
        this.fields = fields;
    }

    static TidemarkException of(String type, String detail, boolean retryable, @Nullable Throwable cause) {
        return new TidemarkException(0, type, detail, retryable, null, 0, null, cause);
    }

    /** Creates the failure for a stream that still doesn't exist after a limited wait. */
    static TidemarkException stillNoStream(String stream, Duration waited) {
        String detail = "there is no stream '" + stream + "' after " + Reasons.time(waited)
                + "; it may have expired, or the token may not read it";
        return new TidemarkException(
                404,
                "urn:tidemark:problem:not_found",
                detail,
                /* retryable= */ false,
                /* stored= */ null,
                0,
                /* fields= */ null,
                /* cause= */ null);
    }

    /**
     * Runs {@code reading} on data from the server.
     *
     * @param otherwise message of the exception if the data don't have the expected form
     */
    static <T extends @Nullable Object> T parsing(String otherwise, Supplier<T> reading) {
        try {
            return reading.get();
        } catch (JsonFields.Malformed e) {
            throw of(NOT_UNDERSTOOD, otherwise + ": " + e.getMessage(), false, e);
        }
    }

    /**
     * Parses a response that isn't a success: problem+json, or whatever a proxy in between sent.
     *
     * @param retryAfterMs pause that the server asks for, milliseconds
     */
    static TidemarkException ofResponse(int status, long retryAfterMs, byte[] body) {
        return ofResponse(status, retryAfterMs, body, "");
    }

    /**
     * @param way a phrase about the request's redirect or proxy, for the message of a response that isn't Tidemark's
     */
    static TidemarkException ofResponse(int status, long retryAfterMs, byte[] body, String way) {
        try {
            JsonFields fields = JsonFields.of(body);
            return ofProblem(status, fields.text("type", "about:blank"), retryAfterMs, fields);
        } catch (JsonFields.Malformed e) {
            String detail = "the server, or something before it, answered with HTTP status " + status + way;
            return new TidemarkException(
                    status,
                    "about:blank",
                    detail,
                    NetworkRules.passes(status),
                    /* stored= */ null,
                    retryAfterMs,
                    /* fields= */ null,
                    /* cause= */ null);
        }
    }

    /** Reads an {@code error} message of a subscription, or an error line of a range. */
    static TidemarkException ofMessage(JsonFields fields) {
        return ofProblem((int) fields.number("status", 0), fields.text("problem", "about:blank"), 0, fields);
    }

    private static TidemarkException ofProblem(int status, String type, long retryAfterMs, JsonFields fields) {
        String title = fields.text("title", "refused");
        String detail = fields.text("detail", title);
        boolean retryable = fields.has("retryable") ? fields.isTrue("retryable") : NetworkRules.passes(status);
        Stored stored =
                fields.has("stored") ? fields.text("stored", "").equals("no") ? Stored.NO : Stored.UNKNOWN : null;
        long waitMs = Math.max(retryAfterMs, Math.min(RETRY_AFTER_MS_MAX, fields.number("retry_after_ms", 0)));
        return new TidemarkException(status, type, detail, retryable, stored, waitMs, fields, null);
    }

    /** True if Tidemark has sent this problem, and not a proxy in its place. */
    boolean isTidemarks() {
        return type.startsWith("urn:tidemark:problem:");
    }

    /** True if Tidemark has refused the events, or their sum. */
    boolean isOfContent() {
        return isTidemarks() && AppendBatch.OF_THE_CONTENT.contains(status);
    }

    /** True if {@link #stored} is unknown only because of a proxy's refusal. */
    boolean isOnlyRefused() {
        return isOnlyRefused;
    }

    /** Returns a retryable copy of a proxy's refusal. */
    TidemarkException asOutage() {
        return new TidemarkException(status, type, detail, true, stored, retryAfterMs, fields, null);
    }

    /** Returns a copy of this failure that asks for a pause. */
    TidemarkException pausing(long ms) {
        return new TidemarkException(status, type, detail, retryable, stored, ms, fields, null);
    }

    /** True if no response came in time. */
    boolean isTimeout() {
        return getCause() instanceof TidemarkException inner
                ? inner.isTimeout()
                : type.equals(CONNECTION_LOST) && getCause() instanceof HttpTimeoutException;
    }

    /** Returns a copy of this failure with another {@code stored} and a longer detail. Its cause is this failure, and its stack trace is the caller's. */
    TidemarkException with(@Nullable Stored what, String explanation) {
        return new TidemarkException(status, type, detail + explanation, retryable, what, 0, fields, this);
    }

    /** Like {@link #with}, for an append with this evidence. */
    TidemarkException in(Doubt doubt, String explanation) {
        TidemarkException copy = with(doubt == Doubt.NONE ? Stored.NO : Stored.UNKNOWN, explanation);
        copy.isOnlyRefused = doubt == Doubt.REFUSED;
        return copy;
    }

    /** Returns a copy of this failure for a whole call of {@code appendMany}, with each stream's outcome. */
    TidemarkException ofStreams(Map<String, TidemarkException> failed, Map<String, Appended> appended) {
        String names = failed.entrySet().stream()
                .limit(STREAMS_SHOWN_MAX)
                .map(part -> "'" + part.getKey() + "' (stored: "
                        + (part.getValue().stored == Stored.NO ? "no" : "unknown") + ")")
                .collect(Collectors.joining(", ", "", failed.size() > STREAMS_SHOWN_MAX ? ", …" : ""));
        boolean nothing = appended.isEmpty() && failed.values().stream().allMatch(part -> part.stored == Stored.NO);
        TidemarkException all = with(
                nothing ? Stored.NO : Stored.UNKNOWN,
                "; " + failed.size() + " of " + (failed.size() + appended.size()) + " streams failed: " + names
                        + (appended.isEmpty() ? "" : "; the others have their events"));
        all.failedStreams = failed;
        all.appendedStreams = appended;
        return all;
    }

    /**
     * After {@link TidemarkClient#appendMany}: the failure of each stream that has no acknowledgement, with its own {@link #stored}. Empty
     * after other calls, and after this exception was serialized.
     */
    public Map<String, TidemarkException> failedStreams() {
        return failedStreams == null ? Map.of() : failedStreams;
    }

    /** After {@link TidemarkClient#appendMany}: the acknowledgements of the streams that aren't among {@link #failedStreams}. */
    public Map<String, Appended> appendedStreams() {
        return appendedStreams == null ? Map.of() : appendedStreams;
    }

    /** HTTP status of the response; 0 if there was none. */
    public int status() {
        return status;
    }

    /** Kind of the problem, a URI; {@code about:blank} if the response wasn't from Tidemark. */
    public String type() {
        return type;
    }

    /** A sentence for people, which says what is wrong and what is allowed. */
    public String detail() {
        return detail;
    }

    /** True if the same call can succeed later. */
    public boolean retryable() {
        return retryable;
    }

    /** Reports if a failed append may have been stored anyway. Null for every other call. */
    public @Nullable Stored stored() {
        return stored;
    }

    /** Pause that the server asks for, milliseconds; 0 if it names none. */
    long retryAfterMs() {
        return retryAfterMs;
    }

    /**
     * A further member of the server's problem, such as {@code earliest}, {@code line}, {@code limit}, {@code expected_seq}. A string is
     * decoded; any other value is returned as JSON. Null if there is no such member, and always after this exception was serialized.
     */
    public @Nullable String field(String name) {
        return fields == null ? null : fields.text(Objects.requireNonNull(name));
    }
}
