package dev.tidemark.client;

import dev.tidemark.client.wire.NetworkRules;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;

/**
 * The calls of one producer that go to the server as one append, under one number. Used only by the thread that has the producer's turn; see {@link CallQueue}.
 */
final class AppendBatch {
    /** Limits of an append that is made of several calls. */
    static final int EVENTS_MAX = 1_000;

    private static final int BYTES_MAX = 512 << 10;
    /** Most events of a joined append with claimed times. Such times may scatter ids, and the server remembers only a few scattered ids for a retry. */
    private static final int TIMED_EVENTS_MAX = 32;
    /** Statuses of refusals that may be caused by one call of a batch, or by the batch's total size. */
    static final Set<Integer> OF_THE_CONTENT = Set.of(400, 413, 415, 422);

    final List<AppendCall> calls = new ArrayList<>(1);
    final AppendCall first;
    private int events;
    private int bytes;
    private boolean timed;

    AppendBatch(AppendCall first) {
        this.first = first;
        add(first);
    }

    private void add(AppendCall call) {
        calls.add(call);
        events += call.events;
        bytes += call.sharedBody().length;
        timed |= call.kind == AppendCall.Kind.TIMED_EVENTS;
    }

    /** Adds the call if it fits the limits of a batch, and the bytes that the line carries. */
    boolean takes(AppendCall call, int lineBytesMax) {
        boolean fits = first.mayJoin()
                && call.mayJoin()
                && !last().endsBatch
                && first.hasKeys() == call.hasKeys()
                && call.sharedBody().length <= Math.min(BYTES_MAX, lineBytesMax) - bytes
                && events + call.events
                        <= ((timed || call.kind == AppendCall.Kind.TIMED_EVENTS) && !call.hasKeys()
                                ? TIMED_EVENTS_MAX
                                : EVENTS_MAX);
        if (fits) {
            add(call);
        }
        return fits;
    }

    AppendCall last() {
        return calls.get(calls.size() - 1);
    }

    boolean isJoined() {
        return calls.size() > 1;
    }

    /** True if any of the callers waits. */
    boolean isAwaited() {
        return calls.stream().anyMatch(call -> call.sent == null);
    }

    boolean mayShare() {
        return bytes <= SharedRequests.PART_BYTES_MAX && events <= EVENTS_MAX && first.mayShare();
    }

    int events() {
        return events;
    }

    int bytes() {
        return bytes;
    }

    byte[] body() {
        if (!isJoined()) {
            return first.sharedBody();
        }
        ByteBuffer body = ByteBuffer.allocate(bytes);
        calls.forEach(call -> body.put(call.sharedBody()));
        return body.array();
    }

    /** Marks the batch to be split in two, and returns true, if the refusal may concern only some of its calls. */
    boolean splitsAt(TidemarkException refusal) {
        // No earlier try can have stored a malformed body.
        boolean isSettled = Doubt.of(refusal) != Doubt.OPEN || refusal.type().equals("urn:tidemark:problem:bad_body");
        boolean mayHelp = OF_THE_CONTENT.contains(refusal.status()) || NetworkRules.isTooSlow(refusal.status(), bytes);
        if (!isJoined()
                || !(first.hasKeys()
                        ? mayHelp || refusal.type().equals(ProducerState.BODY_CHANGED)
                        : isSettled && mayHelp)) {
            return false;
        }
        calls.get(calls.size() / 2 - 1).endsBatch = true;
        last().endsBatch = true;
        return true;
    }

    /** Sets each call's part of the acknowledgement. */
    void stored(Acknowledgement acknowledgement) {
        int from = 0;
        for (AppendCall call : calls) {
            Appended own = isJoined() ? acknowledgement.part(from, call.events) : acknowledgement.whole();
            // A call with one key counts its events even if it is a duplicate, as it does alone.
            call.appended = call.key == null || own.duplicates() == 0
                    ? own
                    : new Appended(1, own.first(), own.last(), own.cursor(), true, 0);
            from += call.events;
        }
    }

    void failed(RuntimeException failure) {
        calls.forEach(call -> call.fail(failure));
    }
}
