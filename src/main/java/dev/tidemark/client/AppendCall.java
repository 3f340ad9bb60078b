package dev.tidemark.client;

import dev.tidemark.client.wire.JsonText;
import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** One call of a {@link Producer}, with its body and its outcome. The call waits in a {@link CallQueue}. */
final class AppendCall {
    /** The kinds of calls. */
    enum Kind {
        /** Envelopes, which may be joined with those of other calls. */
        EVENTS,
        /** Envelopes, of which at least one claims a time. */
        TIMED_EVENTS,
        /** A body that the user has encoded. */
        BODY,
        FINISH,
        /** Reads or changes the producer's state. */
        STATE
    }

    final Kind kind;
    final String contentType;
    final byte[] body;
    /** Number of events; of a {@link Kind#BODY}, the number of lines. */
    final int events;

    final Expect expect;
    /** Wakes a waiting caller: with true if its own thread gets the turn, with false once another thread has set the outcome. */
    final CompletableFuture<Boolean> turn = new CompletableFuture<>();
    /** The call's entry in the buffer, for a {@link Producer#send}; null if the caller waits. Set before the call is queued. */
    SendBuffer.@Nullable Entry sent;

    /** The idempotency key that replaces the producer's number; null for none. Set before the call is queued. */
    @Nullable
    String key;

    /** The call's envelopes with a key in each, which replace the producer's number too; null if it has none such. Set before the call is queued. */
    byte @Nullable [] keyed;

    // written by the holder of the producer's turn
    /** True if no later call may join this one. */
    boolean endsBatch;
    /** True while a failed batch of this call may be stored. Also read by an interrupted caller. */
    volatile boolean mayBeStored;

    @Nullable
    Appended appended;

    @Nullable
    RuntimeException failure;

    @Nullable
    Runnable warning;

    AppendCall(Kind kind, String contentType, byte[] body, int events, Expect expect) {
        this.kind = kind;
        this.contentType = contentType;
        this.body = body;
        this.events = events;
        this.expect = expect;
    }

    static AppendCall of(List<NewEvent> events, Expect expect) {
        if (events.isEmpty()) {
            throw new IllegalArgumentException("nothing to append");
        }
        Kind kind = Kind.EVENTS;
        for (NewEvent event : events) {
            kind = event.claimsTime() ? Kind.TIMED_EVENTS : kind;
        }
        return ofEnvelopes(kind, events, "", expect);
    }

    private static AppendCall ofEnvelopes(Kind kind, List<NewEvent> events, String finish, Expect expect) {
        boolean hasKeys = NewEvent.anyHasKey(events);
        ByteArrayOutputStream body = new ByteArrayOutputStream(1 << 10);
        (hasKeys ? NewEvent.withKeys(events) : events).forEach(event -> event.writeEnvelope(body));
        body.writeBytes(finish.getBytes(StandardCharsets.UTF_8));
        AppendCall call = new AppendCall(
                kind, NewEvent.ENVELOPES, body.toByteArray(), events.size() + (finish.isEmpty() ? 0 : 1), expect);
        call.keyed = hasKeys ? call.body : null;
        return call;
    }

    static AppendCall ofFinish(List<NewEvent> last, String reason, Expect expect) {
        return ofEnvelopes(Kind.FINISH, last, "{\"finish\":" + JsonText.quote(reason) + "}\n", expect);
    }

    static AppendCall ofBody(String contentType, byte[] body, Expect expect) {
        int lines = 1;
        for (int i = 0; i < Math.min(body.length, SharedRequests.PART_BYTES_MAX); i++) {
            lines += body[i] == '\n' ? 1 : 0;
        }
        return new AppendCall(Kind.BODY, contentType, body, lines, expect);
    }

    /** Gives the whole call a key. That of a single event can also go in its envelope, beside those of other calls. */
    AppendCall withKey(String idempotencyKey) {
        if (keyed != null) {
            throw new IllegalArgumentException("give a key either to the call or to its events");
        }
        // A header loses the spaces around its value.
        key = NewEvent.checkedKey(idempotencyKey).strip();
        if (kind != Kind.BODY && events == 1) {
            byte[] head = ("{" + NewEvent.keyMember(key)).getBytes(StandardCharsets.US_ASCII);
            keyed = ByteBuffer.allocate(head.length + body.length - 1)
                    .put(head)
                    .put(body, 1, body.length - 1)
                    .array();
        }
        return this;
    }

    boolean hasKeys() {
        return key != null || keyed != null;
    }

    /** The body in a request with other calls. */
    byte[] sharedBody() {
        return keyed == null ? body : keyed;
    }

    /** Sets the failure, with the doubt that an earlier batch has left. */
    void fail(RuntimeException why) {
        failure = mayBeStored && why instanceof TidemarkException e ? e.in(Doubt.REFUSED.then(e), "") : why;
    }

    boolean hasOutcome() {
        return appended != null || failure != null;
    }

    boolean mayJoin() {
        return (kind == Kind.EVENTS || kind == Kind.TIMED_EVENTS)
                && expect.isAnything()
                && (key == null || keyed != null);
    }

    /** True if the call may go in a shared request. Envelopes that the user has encoded may be an import, which only the stream's own route accepts. */
    boolean mayShare() {
        return expect.isAnything()
                && (key == null || keyed != null)
                && !(kind == Kind.BODY && contentType.toLowerCase(Locale.ROOT).contains(NewEvent.ENVELOPES));
    }

    /** Passes the outcome to the caller. Runs no code of the user on this thread, because a log handler may append too. */
    void end() {
        if (sent == null) {
            turn.complete(false);
            return;
        }
        if (warning != null) {
            var unused = Nodes.inBackground(warning);
        }
        sent.end(appended, failure);
    }

    /** Returns the acknowledgement or throws the failure, on the thread of a waiting caller. */
    Appended result() {
        if (warning != null) {
            warning.run();
        }
        if (appended == null) {
            throw Objects.requireNonNull(failure);
        }
        return appended;
    }
}
