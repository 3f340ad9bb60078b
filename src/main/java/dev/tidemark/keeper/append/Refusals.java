package dev.tidemark.keeper.append;

import dev.tidemark.event.Producer;
import dev.tidemark.event.StoredRequest;
import dev.tidemark.event.id.Problem;
import dev.tidemark.event.id.Problem.Kind;
import dev.tidemark.event.id.Problem.Stored;
import dev.tidemark.livelog.LiveLogException;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Builds the error responses to appends. Each has a message for people, and fields for programs, such as {@code stored}
 * and {@code expected_seq}.
 */
public final class Refusals {
    /** The refusals that depend on the stream's last event, or on a producer's last request. */
    private static final Set<Kind> OF_THE_END = Set.of(Kind.PRECONDITION_FAILED, Kind.SEQ_GAP, Kind.SEQ_EXPIRED);

    private Refusals() {}

    // ---- by the live log ----

    /** The failure of a command, as an exception of the live log. */
    public static LiveLogException ofLiveLog(Throwable cause) {
        return cause instanceof LiveLogException known
                ? known
                : new LiveLogException(LiveLogException.Kind.UNKNOWN, String.valueOf(cause.getMessage()), cause);
    }

    /** The response when Redis has refused an append, or hasn't responded. */
    public static Problem refused(LiveLogException failure) {
        String detail = "the live log refused: " + failure.getMessage();
        return failure.kind().retryable()
                ? Problem.unavailable(failure.kind().notExecuted() ? Stored.NO : Stored.UNKNOWN, detail)
                        .causedBy(failure)
                : new Problem(Kind.INTERNAL, detail)
                        .with("stored", Stored.NO.text())
                        .causedBy(failure);
    }

    /** The response when a stripe can't be opened. */
    public static RuntimeException notOpened(Throwable cause) {
        if (cause instanceof Problem known) {
            return known;
        }
        return cause instanceof LiveLogException refusal
                ? refused(refusal)
                : Problem.unavailable(Stored.NO, "the stream can't be opened: " + cause.getMessage())
                        .causedBy(cause);
    }

    /**
     * The response of an owner that may have lost its shard. A successor may have later events, so a refusal that names the stream's end or a
     * producer's next number could be wrong.
     *
     * @param isRepeatable true if a successor may have stored another try of the request
     */
    public static Throwable ofOusted(Throwable failure, boolean isRepeatable) {
        return failure instanceof Problem problem && OF_THE_END.contains(problem.kind())
                ? Problem.unavailable(
                        isRepeatable ? Stored.UNKNOWN : Stored.NO, "the shard may have another owner by now; try again")
                : failure;
    }

    // ---- by the rules for producers ----

    private static String who(Producer producer) {
        return "producer '" + Problem.quote(producer.sentId()) + "'";
    }

    static Problem fenced(Producer producer, long epoch) {
        return new Problem(
                        Kind.PRODUCER_FENCED,
                        who(producer) + " has begun epoch " + epoch + "; " + producer.epoch() + " is over")
                .with("epoch", epoch)
                .with("stored", Stored.NO.text());
    }

    static Problem gap(Producer producer, long expected) {
        return new Problem(
                        Kind.SEQ_GAP,
                        "the next seq of " + who(producer) + " in epoch " + producer.epoch() + " is " + expected
                                + ", not " + producer.seq())
                .with("expected_seq", expected)
                .with("stored", Stored.NO.text());
    }

    /** @param oldest the lowest number that is remembered */
    static Problem expired(Producer producer, long oldest, long newest) {
        String detail = newest - oldest + 1 < ProducerHistory.REQUESTS_MAX
                ? " is below " + oldest
                        + ", the first one that was seen; a new producer must wait for its first response"
                        + " before it sends more"
                : " is older than the " + ProducerHistory.REQUESTS_MAX + " requests that are remembered, up to "
                        + newest + "; the first of them is " + oldest;
        return new Problem(Kind.SEQ_EXPIRED, "seq " + producer.seq() + " of " + who(producer) + detail)
                .with("expected_seq", newest + 1)
                .with("stored", Stored.UNKNOWN.text());
    }

    static Problem bodyChanged(Producer producer) {
        String what = producer.isIdempotencyKey()
                ? "idempotency key '" + Problem.quote(producer.sentId()) + "'"
                : "seq " + producer.seq() + " of " + who(producer);
        return new Problem(
                        Kind.BODY_CHANGED,
                        what + " was stored with another body, time or content type; a repetition must be the same")
                .with("stored", Stored.NO.text());
    }

    /** @param earlier the line of the same request that has the key too; null if the key is stored */
    static Problem eventChanged(Producer key, int line, @Nullable Integer earlier) {
        return new Problem(
                        Kind.BODY_CHANGED,
                        "line " + line + ": idempotency key '" + Problem.quote(key.sentId())
                                + (earlier == null ? "' was stored" : "' is also on line " + earlier + ",")
                                + " with another payload, content type, time or headers; a repetition must have the same bytes")
                .with("line", line)
                .with("stored", Stored.NO.text());
    }

    static Problem tooManyKeys(long bytesMax, Stored stored) {
        return new Problem(
                        Kind.TOO_MANY_KEYS,
                        "the memory for idempotency keys is full (" + (bytesMax >> 20)
                                + " MiB of memory.max), and none of the last "
                                + StoredRequest.KEY_MS / 60_000
                                + " minutes may be forgotten; try again later, or give the server more memory")
                .with("stored", stored.text());
    }

    static Problem tooManyProducers(int max) {
        return new Problem(
                        Kind.TOO_MANY_PRODUCERS,
                        max + " producers are remembered already; one that has been silent for "
                                + ProducerHistory.SILENT_MS / 60_000
                                + " minutes makes room for a new one. Until then there is room only for clients that hold few of them")
                .with("max", max)
                .with("stored", Stored.NO.text());
    }
}
