package dev.tidemark.cli.append;

import dev.tidemark.cli.terminal.CommandFailure;
import org.jspecify.annotations.Nullable;

/** A transformation of each line of an input, before the line is sent. */
@FunctionalInterface
public interface LineStep {
    LineStep NONE = (number, line) -> line;

    /**
     * The line to send; null to leave it out.
     *
     * @throws CommandFailure to end the run before this line
     */
    byte @Nullable [] apply(long number, byte[] line);
}
