package dev.tidemark.client;

import dev.tidemark.client.TidemarkException.Stored;
import java.util.ArrayDeque;
import java.util.Deque;
import org.jspecify.annotations.Nullable;

/**
 * The batches that have failed under a producer's present number. A proxy may refuse a batch that it has passed on, so one of them may be stored. The server then
 * refuses any other body under that number, and acknowledges the stored one again. Used only by the thread that has the producer's turn.
 */
final class FailedBatches {
    private final Deque<AppendBatch> batches = new ArrayDeque<>(0);
    /** Also covers the batches that are forgotten, because all their calls have ended. */
    private boolean mayHaveUsedNumber;

    void add(AppendBatch batch, TidemarkException failure) {
        if (failure.isOfContent() && failure.stored() == Stored.NO) {
            return;
        }
        batches.add(batch);
        if (failure.stored() == Stored.UNKNOWN) {
            suspect(batch);
        }
    }

    private void suspect(AppendBatch batch) {
        mayHaveUsedNumber = true;
        batch.calls.forEach(call -> call.mayBeStored = true);
    }

    boolean isEmpty() {
        return batches.isEmpty();
    }

    boolean mayHaveUsedNumber() {
        return mayHaveUsedNumber;
    }

    /** Forgets the batches unless they have calls of this one. Calls that were put back come first, so the first call decides. */
    void keepFor(AppendBatch next) {
        if (!batches.isEmpty() && batches.stream().noneMatch(batch -> batch.calls.contains(next.first))) {
            batches.clear();
        }
    }

    /** Returns the newest batch that may be the stored one, which {@code refused} isn't; null if there is none. */
    @Nullable
    AppendBatch otherThan(AppendBatch refused) {
        batches.remove(refused);
        batches.forEach(this::suspect);
        return batches.peekLast();
    }

    /** Notes that the number has stored one known batch, and so no other. */
    void settle() {
        batches.forEach(batch -> batch.calls.forEach(call -> call.mayBeStored = false));
        batches.clear();
        mayHaveUsedNumber = false;
    }

    /** Fails the calls that the number may have stored, because another number would store them again. */
    void giveUp() {
        for (AppendBatch batch : batches) {
            for (AppendCall call : batch.calls) {
                if (call.mayBeStored && !call.hasOutcome()) {
                    call.failure = TidemarkException.of(
                                    TidemarkException.IN_DOUBT,
                                    "these events were in an append that was given up",
                                    false,
                                    null)
                            .with(Stored.UNKNOWN, "");
                }
            }
        }
        settle();
    }
}
