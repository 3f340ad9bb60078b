package dev.tidemark.client;

import dev.tidemark.client.wire.BytesBody;
import dev.tidemark.client.wire.JsonFields;
import dev.tidemark.client.wire.JsonText;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The operations on one consumer group, which may not exist yet. {@link TidemarkClient#consume} combines them into a worker. Thread-safe. Calls block, are
 * retried and fail like those of {@link TidemarkClient}. A call accepts at most 10,000 ids.
 */
public final class Group {
    /**
     * The response to a take.
     *
     * @param events the due ones by id, then the new ones
     * @param gaps the missing events that the group has passed with this take
     * @param more true if a filter hasn't reached the stream's end yet, so that the next take may find events at once
     * @param finished true if the stream is finished, and the group has nothing left to deliver and nothing pending. Such a take doesn't wait
     */
    public record Taken(List<Event> events, List<Gap> gaps, boolean more, boolean finished) {}

    /**
     * The result of an operation on pending events or dead letters. If a response is lost, the retry may find that the first try has done the work, and report
     * a lower count.
     *
     * @param count number of events that the operation has applied to
     * @param ignored the other ids, such as those that another consumer holds by now
     */
    public record Settled(int count, List<String> ignored) {}

    /**
     * A pending event or a dead letter.
     *
     * @param state {@code held}, {@code delayed}, {@code due}, {@code dead}, {@code scheduled}, or {@code waiting} for an earlier event of its key
     * @param consumer the consumer that received the event last
     * @param reason for a dead letter: the consumer's own text, {@code rejected}, {@code due_at} or {@code max_deliveries}; else empty
     */
    public record Pending(String id, String state, String consumer, long deliveries, long idleMs, String reason) {}

    /**
     * A page of up to 1,000 pending events or dead letters, sorted by id.
     *
     * @param next the id after which the next page begins; null for the last page
     */
    public record Page(List<Pending> events, @Nullable String next) {}

    private final Http http;
    private final RetryPolicy retryPolicy;
    private final String stream;
    private final String name;

    Group(Http http, RetryPolicy retryPolicy, String stream, String name) {
        this.http = http;
        this.retryPolicy = retryPolicy;
        this.stream = stream;
        this.name = name;
        var unused = request(); // throws at once if a name is invalid
    }

    /** Returns a view of this group whose calls are never retried. */
    Group tryingOnce() {
        return new Group(http, retryPolicy.once(), stream, name);
    }

    /** Returns a view of this group whose calls get one try of at most this time. */
    Group tryingOnce(Duration within) {
        return new Group(http, retryPolicy.once(within), stream, name);
    }

    String stream() {
        return stream;
    }

    // ---- the group

    /**
     * Creates the group. If the group exists, a token with the right {@code manage} merges the settings into the group's. Any other token gets 403 if the
     * settings differ.
     *
     * @param settings by name, such as {@code "ack_wait", "5m"}: strings, whole numbers and booleans, or null for the default. {@code "after"} is the start,
     *     and counts only at creation
     * @return true if this call created the group; false if there was one already, perhaps from an earlier try whose response was lost
     */
    public boolean create(Map<String, ?> settings) {
        return put(settings).statusCode() == 201;
    }

    /** Like {@link #create}, but returns the group's state. */
    GroupInfo join(Map<String, ?> settings) {
        return read(put(settings), GroupInfo::of);
    }

    private HttpResponse<byte[]> put(Map<String, ?> settings) {
        return call(withBody(request(), "PUT", settings), Duration.ZERO);
    }

    /** Returns the group's settings, position, counts and consumers. */
    public GroupInfo show() {
        return read(call(request(), Duration.ZERO), GroupInfo::of);
    }

    /** Like {@link #show}, but also returns the state of the pending events. */
    public GroupStatus status() {
        return read(call(request(), Duration.ZERO), GroupStatus::new);
    }

    /**
     * Sets the group's position. Pending events stay. Needs the right {@code manage}.
     *
     * @param after {@code earliest}, {@code latest}, a cursor or an id
     */
    public GroupInfo move(String after) {
        return read(post("move", Map.of("after", after), Duration.ZERO), GroupInfo::of);
    }

    /** Deletes the group. Does nothing if there is no such group. Needs the right {@code manage}. */
    public void delete() {
        try {
            var unused = call(request().DELETE(), Duration.ZERO);
        } catch (TidemarkException e) {
            if (e.status() != 404 || !e.isTidemarks()) {
                throw e;
            }
        }
    }

    // ---- events

    /**
     * Takes due events, then new ones. If a response is lost, its events are delivered again after the group's {@code ack_wait}.
     *
     * @param max most events, 1 to 10,000
     * @param wait longest wait for the first event, at most 30 s
     */
    public Taken take(String consumer, int max, Duration wait) {
        return take(consumer, max, wait, List.of());
    }

    /** Acknowledges events and takes the next ones, with one request and one write to the disk. */
    public Taken take(String consumer, int max, Duration wait, List<String> ack) {
        Map<String, ?> body = Map.of("consumer", consumer, "max", max, "wait", written(wait), "ack", ack);
        return read(
                post("take", body, wait),
                fields -> new Taken(
                        fields.array("events").stream()
                                .map(event -> new Event(JsonFields.of(event), event))
                                .toList(),
                        fields.objects("gaps").stream().map(Gap::of).toList(),
                        fields.isTrue("more"),
                        fields.isTrue("finished")));
    }

    /** Acknowledges pending events or dead letters, whichever consumer holds them. The group then forgets these events. */
    public Settled ack(List<String> ids) {
        return settle("ack", Map.of("ids", ids));
    }

    /** Releases held events for another delivery. They are due after a delay of 1 s, which doubles with each delivery up to 5 minutes. */
    public Settled release(String consumer, List<String> ids) {
        return settle("release", Map.of("consumer", consumer, "ids", ids));
    }

    /** Releases held events for another delivery. They are due after the delay, which is at most 7 days. */
    public Settled release(String consumer, List<String> ids, Duration delay) {
        return settle("release", Map.of("consumer", consumer, "ids", ids, "delay", written(delay)));
    }

    /**
     * Releases as {@link #release(String, List)}, and records the {@link PendingEvent#lastFailure}.
     *
     * @param reason is cut and cleaned like that of a {@link Rejection}
     */
    public Settled releaseFailed(String consumer, List<String> ids, String reason) {
        return settle("release", Map.of("consumer", consumer, "ids", ids, "reason", Reasons.plain(reason)));
    }

    /** Releases held events on which no work has begun. They are due at once, and their delivery doesn't count. */
    public Settled releaseUntried(String consumer, List<String> ids) {
        return settle("release", Map.of("consumer", consumer, "ids", ids, "untried", true));
    }

    /**
     * Schedules held events for the end of the delay, which is at most 366 days. Their delivery doesn't count, and they don't count against {@code
     * max_pending}. They keep their position in the order, so later events of their key, or of an ordered group, wait for them.
     */
    public Settled postpone(String consumer, List<String> ids, Duration delay) {
        return settle("postpone", Map.of("consumer", consumer, "ids", ids, "delay", written(delay)));
    }

    /** Sends a release with these fields, and returns the response. */
    JsonFields release(Map<String, ?> fields) {
        return read(post("release", fields, Duration.ZERO), response -> response);
    }

    /**
     * Ends a consumer's waiting takes, and releases all events that it holds as {@link #releaseUntried untried}.
     *
     * @param forget true to remove the consumer's name from the group's consumers
     */
    public void leave(String consumer, boolean forget) {
        var unused = post("leave", Map.of("consumer", consumer, "forget", forget), Duration.ZERO);
    }

    /** Restarts {@code ack_wait} for held events, so that the consumer keeps them longer. */
    public Settled extend(String consumer, List<String> ids) {
        return settle("extend", Map.of("consumer", consumer, "ids", ids));
    }

    /**
     * Turns held events into dead letters.
     *
     * @param reason at most 200 bytes without control characters; may be empty
     */
    public Settled reject(String consumer, List<String> ids, String reason) {
        return settle("reject", Map.of("consumer", consumer, "ids", ids, "reason", reason));
    }

    /** Makes dead letters due again. Needs the right {@code manage}. */
    public Settled retry(List<String> ids) {
        return settle("retry", Map.of("ids", ids));
    }

    /** Makes all dead letters due again. Needs the right {@code manage}. */
    public Settled retryAll() {
        return settle("retry", Map.of());
    }

    /**
     * Retries dead letters, and also ends the delay of released events, which keep their delivery count. Needs the right {@code manage}.
     *
     * @param ids null for all
     */
    public Settled retryWithDelayed(@Nullable List<String> ids) {
        return settle("retry", ids == null ? Map.of("delayed", true) : Map.of("delayed", true, "ids", ids));
    }

    /**
     * Lists one page of pending events.
     *
     * @param consumer null for the events of all consumers
     * @param after {@link Page#next} of the page before; null for the first page
     */
    public Page pending(@Nullable String consumer, @Nullable String after) {
        return page(consumer == null ? Map.of() : Map.of("consumer", consumer), after);
    }

    /** Lists dead letters, in pages like {@link #pending}. */
    public Page dead(@Nullable String after) {
        return page(Map.of("dead", "true"), after);
    }

    /** Lists all pending events by id, with their last failures. Pages are fetched as they are reached. */
    public Stream<PendingEvent> pendingEvents() {
        return all(Map.of());
    }

    /** Lists all dead letters, like {@link #pendingEvents}. */
    public Stream<PendingEvent> deadLetters() {
        return all(Map.of("dead", "true"));
    }

    private Stream<PendingEvent> all(Map<String, String> choice) {
        return Pages.of(after -> JsonFields.of(list(choice, after).body()), "events", PendingEvent::new);
    }

    private HttpResponse<byte[]> list(Map<String, String> choice, @Nullable String after) {
        Map<String, String> query = new LinkedHashMap<>(choice);
        if (after != null) {
            query.put("after", after);
        }
        return call(http.request(query, "streams", stream, "groups", name, "pending"), Duration.ZERO);
    }

    private Page page(Map<String, String> choice, @Nullable String after) {
        return read(
                list(choice, after),
                fields -> new Page(
                        fields.objects("events").stream().map(Group::pending).toList(), fields.text("next")));
    }

    static Pending pending(JsonFields event) {
        return new Pending(
                event.text("id", ""),
                event.text("state", ""),
                event.text("consumer", ""),
                event.number("deliveries", 0),
                event.number("idle_ms", 0),
                event.text("reason", ""));
    }

    // ---- requests

    private Settled settle(String verb, Map<String, ?> body) {
        return read(post(verb, body, Duration.ZERO), fields -> {
            if (!fields.has("ignored")) {
                throw new JsonFields.Malformed("it has no 'ignored'");
            }
            return new Settled(
                    (int) fields.number("count", 0),
                    fields.array("ignored").stream()
                            .map(id -> new String(JsonText.decode(id), StandardCharsets.UTF_8))
                            .toList());
        });
    }

    private static String written(Duration duration) {
        if (duration.isNegative()) {
            throw new IllegalArgumentException("a duration of 0 or more is needed");
        }
        return duration.toMillis() + "ms";
    }

    private HttpRequest.Builder request() {
        return http.request(Map.of(), "streams", stream, "groups", name);
    }

    private HttpResponse<byte[]> post(String verb, Map<String, ?> body, Duration wait) {
        return call(withBody(http.request(Map.of(), "streams", stream, "groups", name, verb), "POST", body), wait);
    }

    private static HttpRequest.Builder withBody(HttpRequest.Builder request, String method, Map<String, ?> body) {
        return request.header("Content-Type", "application/json").method(method, BytesBody.json(body));
    }

    /** @param wait time for which the server may be silent on purpose */
    private HttpResponse<byte[]> call(HttpRequest.Builder request, Duration wait) {
        return retryPolicy.call(within -> http.call(request, within.plus(wait)));
    }

    private static <T> T read(HttpResponse<byte[]> reply, Function<JsonFields, T> reading) {
        return TidemarkException.parsing(
                "the answer isn't Tidemark's", () -> reading.apply(JsonFields.of(reply.body())));
    }

    /** Names of the group and its stream, for logs. */
    @Override
    public String toString() {
        return "group '" + name + "' of stream '" + stream + "'";
    }

    Credentials credentials() {
        return http.credentials;
    }
}
