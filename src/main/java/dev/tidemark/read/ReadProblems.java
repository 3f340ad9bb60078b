package dev.tidemark.read;

import dev.tidemark.event.id.Gap;
import dev.tidemark.event.id.Generation;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.Problem;
import dev.tidemark.event.id.StreamName;

/** Creates the errors that end a read or a subscription, so that shards and relays use the same text. */
public final class ReadProblems {
    private ReadProblems() {}

    /** The error for a reader whose next events have expired or are missing. */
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

    /** Converts any failure of a subscription into the error that its subscriber gets. */
    public static Problem ofSubscription(Throwable failure) {
        return failure instanceof Problem problem
                ? problem
                : new Problem(Problem.Kind.INTERNAL, "the subscription failed").causedBy(failure);
    }

    public static Problem deleted(StreamName stream) {
        return Problem.notFound("stream '" + stream + "' was deleted");
    }
}
