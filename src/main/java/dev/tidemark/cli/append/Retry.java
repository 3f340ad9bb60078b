package dev.tidemark.cli.append;

import dev.tidemark.cli.terminal.CommandFailure;
import dev.tidemark.event.settings.Units;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * How long a run waits for an unreachable server.
 *
 * @param time time after which no further try of a batch begins
 * @param fromTheStart true to wait also for a server that has never responded, although its address may be wrong
 */
public record Retry(Duration time, boolean fromTheStart) {
    static final String FOREVER = "forever";
    private static final Duration ALWAYS = Duration.ofDays(10_000);
    private static final Duration DEFAULT = Duration.ofSeconds(60);

    /** Reads the value of {@code --retry-for}; null stands for the default. */
    static Retry parse(@Nullable String written) {
        if (written == null) {
            return new Retry(DEFAULT, false);
        }
        if (written.equals(FOREVER)) {
            return new Retry(ALWAYS, true);
        }
        try {
            return new Retry(Duration.ofMillis(Math.min(ALWAYS.toMillis(), Units.parseDurationMs(written))), true);
        } catch (IllegalArgumentException e) {
            throw CommandFailure.usage("--retry-for: " + e.getMessage() + ", or " + FOREVER);
        }
    }

    boolean isForever() {
        return time.equals(ALWAYS);
    }
}
