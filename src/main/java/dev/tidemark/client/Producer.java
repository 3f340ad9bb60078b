package dev.tidemark.client;

import dev.tidemark.client.wire.JsonText;
import java.io.ByteArrayOutputStream;
import java.net.http.HttpRequest;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A writer to one stream. Its appends are stored exactly once and in order, however often they have to be sent: each carries the producer's
 * id, its epoch, and a number that rises by one.
 *
 * <p>Any thread may append. Appends run in the order of the calls, and each waits for its acknowledgement. For more throughput, append batches or
 * use several producers. In a spread stream, a producer sends to the node of its member: see {@link TidemarkClient.Builder#direct}.
 *
 * <p>If an append fails with {@link TidemarkException.Stored#UNKNOWN}, its events may have been stored. The producer is then <em>in
 * doubt</em>, and further appends throw {@link IllegalStateException}. Call {@link #resend} to settle the append, at any time within the 24
 * hours for which the server remembers a producer. Or call {@link #abandon} to go on without knowing. After any other failure nothing was
 * stored, and the producer goes on as before.
 */
public final class Producer {
    private record Append(HttpRequest.Builder request, Expect expect) {}

    private final AppendWay way;
    private final Tries tries;
    private final String stream;
    private final Http home;
    private final String id;
    private final ReentrantLock oneAtATime = new ReentrantLock(true);

    // guarded by oneAtATime
    private final Map<String, String> lifetimes = new TreeMap<>();
    private final GenerationWatch generation;
    private HttpRequest.Builder template;
    private Consumer<String> warn =
            message -> System.getLogger(Producer.class.getName()).log(System.Logger.Level.WARNING, message);
    private boolean warnedOfLifetime;
    private long epoch;
    private long seq;
    private @Nullable Append open;

    Producer(Nodes nodes, Tries tries, String stream, String id, long epoch, long seq) {
        this.way = new AppendWay(nodes, stream);
        this.generation = new GenerationWatch(stream);
        this.tries = tries;
        this.stream = stream;
        this.id = id;
        this.home = nodes.home;
        this.template = template(home, lifetimes, stream, id);
        this.epoch = epoch;
        this.seq = seq;
    }

    private static HttpRequest.Builder template(Http home, Map<String, String> query, String stream, String id) {
        return home.request(query, "streams", stream, "events").header("Producer-Id", id);
    }

    /**
     * Lets the server finish the stream, with the reason {@code idle}, after so long without an append. Counts only if a later append of
     * this producer creates the stream.
     *
     * @param idle at least a second
     * @return this producer
     */
    public Producer finishAfterIdle(Duration idle) {
        return withLifetime("finish_after_idle", idle);
    }

    /**
     * Lets the server delete the stream after so long without an append. Counts only if a later append of this producer creates the stream.
     *
     * @param idle at least a second
     * @return this producer
     */
    public Producer expireAfter(Duration idle) {
        return withLifetime("expire_after", idle);
    }

    private Producer withLifetime(String setting, Duration idle) {
        String written = Lifetimes.written(setting, idle);
        return alone(() -> {
            lifetimes.put(setting, written);
            template = template(home, lifetimes, stream, id);
            return this;
        });
    }

    /**
     * Sets the receiver of warnings: the stream expired or was deleted between two appends, or it has another lifetime than this producer
     * names. It is called before the append returns. By default warnings are logged.
     *
     * @return this producer
     */
    public Producer onWarning(Consumer<String> warning) {
        return alone(() -> {
            warn = Objects.requireNonNull(warning);
            return this;
        });
    }

    /**
     * Makes all appends fail with {@link TidemarkException#RECREATED} once the stream of the earlier ones is gone. An append then takes two
     * requests if the stream has other writers, stripes, members or an acceptance window. In those cases, the first append that fails may
     * have reached a new stream.
     *
     * @return this producer
     */
    public Producer failIfRecreated() {
        return alone(() -> {
            generation.failInstead();
            return this;
        });
    }

    /** Appends one event, as {@link #append(List)} does. */
    public Appended append(NewEvent event) {
        return append(List.of(event));
    }

    /**
     * Appends events next to each other, all or none.
     *
     * @param events 1 to 10,000, together at most 16 MiB as they are sent, each at most 1 MiB (the server's defaults)
     * @return the acknowledgement: the events are now as safe as the server's {@code redis.fsync} makes them
     * @throws TidemarkException if the events were refused ({@code stored} is {@code NO}), or if the deadline passed and nobody knows
     *     whether they were stored ({@code UNKNOWN})
     * @throws IllegalStateException if an earlier append is in doubt
     */
    public Appended append(List<NewEvent> events) {
        return append(events, Expect.anything());
    }

    /** Appends one event if the condition holds. */
    public Appended append(NewEvent event, Expect expect) {
        return append(List.of(event), expect);
    }

    /** Appends as {@link #append(List)} if the condition holds. The retry of an append that was stored succeeds. */
    public Appended append(List<NewEvent> events, Expect expect) {
        if (events.isEmpty()) {
            throw new IllegalArgumentException("nothing to append");
        }
        return append(NewEvent.ENVELOPES, envelopes(events).toByteArray(), expect);
    }

    /**
     * Finishes the stream for good: it takes no more events, and its subscribers and workers end. Later appends fail with status 409. If the
     * stream is finished already, it keeps its reason, and the acknowledgement is that of a {@link Appended#duplicate}.
     *
     * @param reason any text of up to 200 bytes, such as {@code done} or {@code failed}
     * @return the acknowledgement; failures are those of {@link #append(List)}
     */
    public Appended finish(String reason) {
        return finish(List.of(), reason);
    }

    /** Appends the last events and the {@link #finish(String) finish}, all or none. The finish counts as an event. */
    public Appended finish(List<NewEvent> last, String reason) {
        return finish(last, reason, Expect.anything());
    }

    /** Finishes as {@link #finish(List, String)} if the condition holds. */
    public Appended finish(List<NewEvent> last, String reason, Expect expect) {
        Objects.requireNonNull(reason, "a finish needs a reason, such as done");
        ByteArrayOutputStream body = envelopes(last);
        body.writeBytes(("{\"finish\":" + JsonText.quote(reason) + "}\n").getBytes(StandardCharsets.UTF_8));
        return alone(() -> {
            Appended finish = append(NewEvent.ENVELOPES, body.toByteArray(), expect);
            if (finish.duplicate()) {
                // If the finish is that of an earlier request, the server hasn't counted this one.
                epoch++;
                seq = 0;
            }
            return finish;
        });
    }

    private static ByteArrayOutputStream envelopes(List<NewEvent> events) {
        ByteArrayOutputStream body = new ByteArrayOutputStream();
        events.forEach(event -> event.writeEnvelope(body));
        return body;
    }

    /**
     * Appends a body that is encoded already: one event of any media type, or many events in a line format of the server's API, such as
     * {@code application/x-ndjson}.
     *
     * @param body must not be changed until it is known whether the append was stored
     * @return the acknowledgement; failures are those of {@link #append(List)}
     */
    public Appended append(String contentType, byte[] body) {
        return append(contentType, body, Expect.anything());
    }

    /** Appends as {@link #append(String, byte[])} if the condition holds. */
    public Appended append(String contentType, byte[] body, Expect expect) {
        return alone(() -> {
            if (open != null) {
                throw new IllegalStateException("an earlier append is in doubt: resend() or abandon() it first");
            }
            HttpRequest.Builder request = template.copy()
                    .header("Content-Type", contentType)
                    .header("Producer-Epoch", Long.toString(epoch))
                    .header("Producer-Seq", Long.toString(seq))
                    .POST(HttpRequest.BodyPublishers.ofByteArray(body));
            return send(new Append(request, expect));
        });
    }

    private <T> T alone(Supplier<T> task) {
        oneAtATime.lock();
        try {
            return task.get();
        } finally {
            oneAtATime.unlock();
        }
    }

    /** True if it isn't known whether the last append was stored. */
    public boolean inDoubt() {
        return alone(() -> open != null);
    }

    private Append appendInDoubt() {
        if (open == null) {
            throw new IllegalStateException("no append is in doubt");
        }
        return open;
    }

    /**
     * Sends the append in doubt again, under its old number.
     *
     * @return its acknowledgement; the events are stored once, even if an earlier try had stored them
     * @throws TidemarkException if this try fails too; the append then stays in doubt
     * @throws IllegalStateException if no append is in doubt
     */
    public Appended resend() {
        return alone(() -> send(appendInDoubt()));
    }

    /**
     * Gives up the append in doubt, without knowing whether it was stored. The producer goes on under a higher epoch. Once an append of
     * that epoch is stored, the server refuses any late copy of the one in doubt.
     *
     * @throws IllegalStateException if no append is in doubt
     */
    public void abandon() {
        var unused = alone(() -> {
            Append abandoned = appendInDoubt();
            open = null;
            epoch++;
            seq = 0;
            return abandoned;
        });
    }

    private Appended send(Append append) {
        Appended appended = settle(append);
        open = null;
        seq++;
        generation.acknowledged(appended, warn);
        if (!warnedOfLifetime
                && !way.hint().isEmpty()
                && lifetimes.keySet().stream().anyMatch(way.hint()::contains)) {
            warnedOfLifetime = true;
            warn.accept(way.hint());
        }
        return appended;
    }

    private Appended settle(Append append) {
        boolean wasOpen = open != null;
        try {
            return tries.append(
                    within -> generation.send(append.expect, expect -> way.send(expect.on(append.request), within)));
        } catch (TidemarkException e) {
            if (wasOpen || e.stored() == TidemarkException.Stored.UNKNOWN) {
                open = append;
                throw e.with(TidemarkException.Stored.UNKNOWN, "");
            }
            throw e;
        }
    }

    /** The producer's id, as the server knows it. */
    public String id() {
        return id;
    }

    /** Number of the next append in this epoch, or of the one in doubt. */
    public long seq() {
        return alone(() -> seq);
    }

    /** Name of the stream. */
    public String stream() {
        return stream;
    }
}
