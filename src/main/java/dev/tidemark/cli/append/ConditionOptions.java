package dev.tidemark.cli.append;

import dev.tidemark.cli.terminal.CommandFailure;
import dev.tidemark.client.Expect;
import dev.tidemark.client.Producer;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The options of {@code append} that say in which state its stream must be. */
final class ConditionOptions {
    @Option(
            names = "--if-match",
            paramLabel = "ID",
            description =
                    "Append only if the stream ends at this event id or cursor. Stop if another writer comes between.")
    private @Nullable String last;

    @Option(names = "--if-empty", description = "The same for a stream that has no events, or doesn't exist.")
    private boolean empty;

    @Option(
            names = "--fail-if-recreated",
            description =
                    "Fail if the stream expires or is deleted during the run (default: warn, and continue in a new stream).")
    private boolean failIfRecreated;

    boolean isGiven() {
        return hasFirst() || failIfRecreated;
    }

    boolean hasFirst() {
        return last != null || empty;
    }

    /** The condition of the first request. */
    Expect first() {
        if (last == null) {
            return empty ? Expect.empty() : Expect.anything();
        }
        if (empty) {
            throw CommandFailure.usage("--if-match and --if-empty exclude each other");
        }
        try {
            return Expect.last(last);
        } catch (IllegalArgumentException e) {
            throw CommandFailure.usage("--if-match: " + e.getMessage());
        }
    }

    Producer of(Producer plain) {
        return failIfRecreated ? plain.failIfRecreated() : plain;
    }
}
