package dev.tidemark.ingest;

import dev.tidemark.event.BodyHash;
import dev.tidemark.event.EventKey;
import dev.tidemark.event.Finish;
import dev.tidemark.event.NewEvent;
import dev.tidemark.event.Producer;
import dev.tidemark.event.ProducerRequest;
import dev.tidemark.event.id.Problem;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.event.settings.Setting;
import dev.tidemark.ingest.body.BodyParser;
import io.vertx.core.Future;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The client of an append, and the rules for one that may only append. Such a client stores events under its own name in streams that exist. It has
 * producers and idempotency keys of its own, so that it can neither fence another client nor make another's append look like a retry. Any thread.
 *
 * @param name the value of {@link Headers#SENDER}; null if no token names the client
 * @param onlyAppends true if the client has the right {@code append} for the stream, but not {@code write}
 */
public record Sender(@Nullable String name, boolean onlyAppends) {
    public static final Sender UNNAMED = new Sender(null, false);

    private static final BodyHash NO_BODY = new BodyHash(0, 0);
    private static final Logger LOG = LoggerFactory.getLogger(Sender.class);

    /** This client's request with a producer or key, under the name by which the stream remembers it. */
    ProducerRequest request(Producer sent, BodyHash body, String connection) {
        return onlyAppends
                ? new ProducerRequest(sent.ownedBy(String.valueOf(name)), body, connection)
                : new ProducerRequest(sent, body, null, connection, null, name == null ? null : sent.ownedBy(name));
    }

    /**
     * This client's request if some of its events have keys; otherwise null.
     *
     * @param other the producer or key that the request has besides
     * @throws Problem if it has both
     */
    @Nullable
    ProducerRequest requestOfKeys(List<NewEvent> events, @Nullable Producer other, String connection) {
        NewEvent keyed = NewEvent.firstKeyed(events);
        if (keyed != null && other != null) {
            throw refusalBesideKeys(other.isIdempotencyKey() ? ProducerHeaders.KEY : ProducerHeaders.ID, keyed);
        }
        return keyed == null ? null : request(Producer.EVENT_KEYS, NO_BODY, connection);
    }

    static Problem refusalBesideKeys(String header, NewEvent keyed) {
        return BodyParser.onLine(
                Problem.badParameter(
                        header,
                        "an envelope with " + EventKey.NAME + " doesn't go with the header " + header
                                + (header.startsWith("If-") ? ", which sets a condition" : "")
                                + "; leave out one of them"),
                keyed.line());
    }

    /** Refuses an append that would do more than this client may. */
    void check(List<NewEvent> events, Map<Setting, ?> lifetimes) {
        if (onlyAppends && !events.isEmpty() && events.get(0).importId() != null) {
            throw refusal("an import", "admin");
        }
        forbid(!events.isEmpty() && Finish.ends(events), "finishing a stream");
        forbid(!lifetimes.isEmpty(), "setting a lifetime");
    }

    /** Refuses a request that does something for which the right {@code append} isn't enough. */
    void forbid(boolean isRequested, String what) {
        if (onlyAppends && isRequested) {
            throw refusal(what, "write");
        }
    }

    static Problem refusalToCreate(StreamName stream) {
        return refusal("there is no stream '" + stream + "', and creating it", "write");
    }

    private static Problem refusal(String what, String right) {
        return BodyReading.storedNothing(new Problem(
                Problem.Kind.FORBIDDEN, what + " needs the right '" + right + "'; this token has only 'append'"));
    }

    /** Returns the outcome of an append. Logs this client if that append finishes the stream, because a finish has no header for its sender. */
    Future<AppendResult> loggingFinish(List<NewEvent> events, String connection, Future<AppendResult> stored) {
        return !Finish.ends(events)
                ? stored
                : stored.onSuccess(result -> {
                    if (!result.duplicate()) {
                        LOG.info(
                                "stream '{}' was finished by {} at {}",
                                Problem.visible(result.stream().value()),
                                name == null ? "a client" : Problem.visible(name),
                                connection);
                    }
                });
    }
}
