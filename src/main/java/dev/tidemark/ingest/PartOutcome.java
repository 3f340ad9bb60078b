package dev.tidemark.ingest;

import dev.tidemark.event.id.Problem;
import dev.tidemark.event.id.StreamName;

/** The result of a {@link Part}. */
public sealed interface PartOutcome {
    record Stored(AppendResult result) implements PartOutcome {}

    /** @param problem always has the field {@code stored} */
    record Failed(String stream, Problem problem) implements PartOutcome {
        /** Adds the field {@code stored} if the failure lacks it. Only a refusal guarantees that nothing was stored. */
        static Failed of(StreamName stream, Throwable failure) {
            Problem problem = failure instanceof Problem known
                    ? known
                    : new Problem(Problem.Kind.INTERNAL, "the server failed to handle this; its log says why")
                            .causedBy(failure);
            if (problem.fields().containsKey("stored")) {
                return new Failed(stream.value(), problem);
            }
            Problem.Stored stored = switch (problem.kind()) {
                case INTERNAL, DAMAGED, UNAVAILABLE, CLOCK -> Problem.Stored.UNKNOWN;
                default -> Problem.Stored.NO;
            };
            return new Failed(stream.value(), problem.with("stored", stored.text()));
        }

        public boolean storedNothing() {
            return Problem.Stored.NO.text().equals(problem.fields().get("stored"));
        }
    }
}
