package dev.tidemark.read;

import dev.tidemark.event.id.Gap;
import dev.tidemark.event.id.Generation;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.Problem;

/** Problems that end a read or a subscription, in the same words wherever it runs. */
public final class ReadProblems {
    private ReadProblems() {}

    /** The reader's next events are gone. */
    public static Problem gone(Generation generation, Gap.Reason reason, Position earliest) {
        boolean hasExpired = reason == Gap.Reason.EXPIRED;
        String what = "events behind the position " + (hasExpired ? "were removed by retention" : "are missing");
        if (earliest.equals(Position.ZERO)) {
            return new Problem(Problem.Kind.EXPIRED, what + "; none is left");
        }
        String id = generation.idText(earliest);
        return new Problem(
                        Problem.Kind.EXPIRED,
                        what + (hasExpired ? "; the earliest is " : "; the earliest that is there is ") + id)
                .with("earliest", id);
    }

    public static Problem tooSlow() {
        return new Problem(Problem.Kind.OVERLOADED, "the subscriber is too slow; reconnect with the cursor to go on");
    }

    /** The problem with which a failure ends a subscription. */
    public static Problem ofSubscription(Throwable failure) {
        return failure instanceof Problem problem
                ? problem
                : new Problem(Problem.Kind.INTERNAL, "the subscription failed").causedBy(failure);
    }
}
