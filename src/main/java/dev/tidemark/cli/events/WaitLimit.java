package dev.tidemark.cli.events;

import dev.tidemark.cli.terminal.CommandFailure;
import dev.tidemark.cli.terminal.Terminal;
import dev.tidemark.event.id.Problem;
import java.time.Duration;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The option that limits the wait for a missing stream. */
final class WaitLimit {
    @Option(
            names = "--wait-for",
            paramLabel = "TIME",
            converter = TimeLimit.class,
            description = "Wait so long for a stream that doesn't exist, such as 30s, and then fail.")
    private @Nullable Duration time;

    /** The longest wait; null for no limit. */
    @Nullable
    Duration time() {
        return time;
    }

    /**
     * Waits until the next poll for the stream.
     *
     * @throws CommandFailure if the time since {@code beganNs} has reached the limit
     */
    void pause(String stream, long beganNs) {
        if (time != null && System.nanoTime() - beganNs >= time.toNanos()) {
            throw CommandFailure.refused("there is still no stream '" + Problem.quote(stream)
                    + "' (--wait-for); it may have expired, or the token may not read it");
        }
        Terminal.pause(FollowRun.POLL_MS);
    }
}
