package dev.tidemark.client;

import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * A writer to one stream. Its appends are stored exactly once and in order, however often they have to be sent: each carries the producer's id, its epoch, and
 * a number that rises by one.
 *
 * <p>Any thread may append. Appends run in the order of the calls. Calls that wait at the same time go to the server as one append, under one number, and each
 * gets its own outcome. In a spread stream, a producer sends to the node of its member, unless the request is shared with other producers: see {@link
 * TidemarkClient.Builder#direct}.
 *
 * <p>If an append fails with {@link TidemarkException.Stored#UNKNOWN}, its events may have been stored. The producer is then <em>in doubt</em>, and further
 * appends throw {@link IllegalStateException}. Call {@link #resend} to resolve the doubt, at any time within the 24 hours for which the server remembers a
 * producer. Or call {@link #abandon} to continue without knowing. After any other failure nothing was stored, and the producer can be used as before. With
 * {@link #keepSending}, the producer resolves a doubt by itself. A doubt that a proxy's status below 500 has caused holds up no append: the next one takes the
 * same number. If the first was stored, a producer with an id of your own then gets 409.
 */
public final class Producer {
    /** Identifies this producer in {@link UnseenFailures}. A reference to the producer itself would keep the events of an append in doubt in memory. */
    final Object key = new Object();

    private final String stream;
    private final String id;
    private final SendBuffer buffer;
    private final ProducerState state;
    private final CallQueue queue;

    /**
     * @param name null for a random id
     * @param joins false for a call that must have a number of its own
     */
    Producer(
            ProducerResources resources,
            String stream,
            @Nullable String name,
            long epoch,
            long seq,
            Predicate<AppendCall> joins) {
        this.stream = stream;
        id = name == null ? "client-" + UUID.randomUUID() : name;
        buffer = resources.buffer;
        state = new ProducerState(resources, stream, id, name != null, epoch, seq);
        queue = new CallQueue(state, resources, joins);
    }

    /**
     * Lets the server finish the stream, with the reason {@code idle}, after this long without an append. Applies only if a later append of this producer
     * creates the stream.
     *
     * @param idle at least a second
     * @return this producer
     */
    public Producer finishAfterIdle(Duration idle) {
        return withLifetime("finish_after_idle", idle);
    }

    /**
     * Lets the server delete the stream after this long without an append. Applies only if a later append of this producer creates the stream.
     *
     * @param idle at least a second
     * @return this producer
     */
    public Producer expireAfter(Duration idle) {
        return withLifetime("expire_after", idle);
    }

    private Producer withLifetime(String setting, Duration idle) {
        String written = Lifetimes.written(setting, idle);
        return changed(() -> state.lifetime(setting, written));
    }

    private Producer changed(Runnable change) {
        return queue.alone(() -> {
            change.run();
            return this;
        });
    }

    /**
     * Sets the receiver of warnings: the stream expired or was deleted between two appends, or its lifetime differs from the one that this producer has set.
     * The receiver is called before the append returns. By default warnings are logged.
     *
     * @return this producer
     */
    public Producer onWarning(Consumer<String> warning) {
        return changed(() -> state.warn = Objects.requireNonNull(warning));
    }

    /**
     * Makes all appends fail with {@link TidemarkException#RECREATED} once the stream that got the earlier appends has expired or was deleted. An append then
     * takes two requests if the stream has other writers, stripes, members or an acceptance window. In those cases, the first append that fails may have
     * reached a new stream.
     *
     * @return this producer
     */
    public Producer failIfRecreated() {
        return changed(state.generation::failInstead);
    }

    /**
     * Lets the producer continue by itself after an outage. The next call first resends an append in doubt, or else abandons it, and so may take twice the
     * {@link TidemarkClient.Builder#deadline}. The call that was in doubt still counts as failed; its events are stored at most once, and before those of later
     * calls. If the server has lost acknowledged appends, the producer warns and continues too.
     *
     * <p>Both abandoning and such a loss raise the epoch. So if you choose the id, leave room between the epochs of two runs, for example by taking the start
     * time in milliseconds.
     *
     * @return this producer
     */
    public Producer keepSending() {
        return changed(state::keepSending);
    }

    /** Appends one event, as {@link #append(List)} does. */
    public Appended append(NewEvent event) {
        return append(List.of(event));
    }

    /**
     * Appends events consecutively, all or none, and waits for the acknowledgement.
     *
     * <p>If events have {@linkplain NewEvent#withKey keys}, those with known keys are skipped. Such a call takes no number of this producer, and leaves it in no
     * doubt: after a failure, repeat the call.
     *
     * @param events 1 to 10,000, together at most 16 MiB as they are sent, each at most 1 MiB (the server's defaults)
     * @return the acknowledgement: the events are now as safe as the server's {@code redis.fsync} makes them
     * @throws TidemarkException if the events were refused ({@code stored} is {@code NO}), or if the deadline passed and nobody knows whether they were stored
     *     ({@code UNKNOWN})
     * @throws IllegalStateException if an earlier append is in doubt, and {@link #keepSending} wasn't called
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
        return queue.await(AppendCall.of(events, expect));
    }

    /** Appends one event, as {@link #appendWithKey(String, List)} does. */
    public Appended appendWithKey(String idempotencyKey, NewEvent event) {
        return appendWithKey(idempotencyKey, List.of(event));
    }

    /**
     * Appends as {@link #append(List)}, unless the stream {@linkplain NewEvent#withKey knows the key}, from any process. The acknowledgement is then
     * that of a {@link Appended#duplicate}, and other events get 409. The call takes no number of this producer, and leaves it in no doubt: after a failure,
     * repeat the call.
     *
     * @param idempotencyKey 1 to 255 printable ASCII characters
     */
    public Appended appendWithKey(String idempotencyKey, List<NewEvent> events) {
        return queue.await(AppendCall.of(events, Expect.anything()).withKey(idempotencyKey));
    }

    /** Appends as {@link #append(String, byte[], Expect)}, with a key as for {@link #appendWithKey(String, List)}. */
    public Appended appendWithKey(String idempotencyKey, String contentType, byte[] body, Expect expect) {
        return queue.await(AppendCall.ofBody(contentType, body, expect).withKey(idempotencyKey));
    }

    /**
     * Appends envelopes that are encoded already, as {@link #append(List)} does for events with keys.
     *
     * @param envelopes lines of {@code application/vnd.tidemark.events+ndjson}. A retry stores a line again unless it has an {@code idempotency_key}
     */
    public Appended appendKeyedEnvelopes(byte[] envelopes, Expect expect) {
        AppendCall call = AppendCall.ofBody(NewEvent.ENVELOPES, envelopes, expect);
        call.keyed = envelopes;
        return queue.await(call);
    }

    /**
     * Finishes the stream for good: it accepts no more events, and its subscribers and workers end. Later appends fail with status 409. If the stream is
     * finished already, it keeps its reason, and the acknowledgement is that of a {@link Appended#duplicate}.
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
        return queue.await(AppendCall.ofFinish(last, reason, expect));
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
        return queue.await(AppendCall.ofBody(contentType, body, expect));
    }

    /** Sends one event, as {@link #send(List)} does. */
    public CompletableFuture<Appended> send(NewEvent event) {
        return send(List.of(event));
    }

    /**
     * Appends as {@link #append(List)}, without waiting for the acknowledgement. Only a full {@link TidemarkClient.Builder#bufferBytes buffer} makes the caller
     * wait. A refused call doesn't stop later ones. While the producer is in doubt, calls fail with {@link TidemarkException#IN_DOUBT}, so a program that
     * doesn't check the futures needs {@link #keepSending}. Failures that the program doesn't check are logged within 5 s, and then once a minute.
     *
     * @return the outcome. One thread of the client completes all futures, those of a producer in order, so keep callbacks short. Cancelling doesn't stop the
     *     append
     * @throws TidemarkException {@link TidemarkException#BUFFER_FULL} if there is no room before the deadline
     * @throws IllegalStateException if the client is closed
     */
    public CompletableFuture<Appended> send(List<NewEvent> events) {
        AppendCall call = AppendCall.of(events, Expect.anything());
        SendBuffer.Entry entry = buffer.add(this, call);
        call.sent = entry;
        queue.add(call);
        return entry.future;
    }

    /**
     * Waits until all earlier calls of {@link #send} have ended.
     *
     * @throws TidemarkException if a call has failed, and the program hasn't checked its future with {@code get}, {@code join}, {@code handle}, {@code
     *     whenComplete} or {@code exceptionally}. Each failure is thrown once, and the exception's {@code stored} covers all such calls
     */
    public void flush() {
        buffer.flush(this);
    }

    /** True if it isn't known whether the last append was stored. */
    public boolean inDoubt() {
        return queue.alone(state::inDoubt);
    }

    /**
     * Sends the append in doubt again, under its old number. If several threads had calls in that append, each may resend, and gets its own acknowledgement.
     *
     * @return the acknowledgement; the events are stored once, even if an earlier try had stored them
     * @throws TidemarkException if this try fails too; the append then stays in doubt
     * @throws IllegalStateException if no append is in doubt
     */
    public Appended resend() {
        return queue.alone(state::resend).get();
    }

    /**
     * Gives up the append in doubt, without knowing whether it was stored. The producer continues under a higher epoch. Once an append of that epoch is stored,
     * the server refuses any late copy of the one in doubt.
     *
     * @throws IllegalStateException if no append is in doubt
     */
    public void abandon() {
        var unused = changed(state::abandon);
    }

    /** The producer's id, as the server knows it. */
    public String id() {
        return id;
    }

    /** Number of the next append in this epoch, or of the one in doubt. Waits for all earlier calls. */
    public long seq() {
        return queue.alone(state::seq);
    }

    /** Name of the stream. */
    public String stream() {
        return stream;
    }
}
