package dev.tidemark.cli.events;

import dev.tidemark.cli.terminal.Terminal;
import dev.tidemark.cli.terminal.TimeArgument;
import dev.tidemark.client.Seam;
import dev.tidemark.client.TidemarkClient;
import dev.tidemark.client.TidemarkException;
import dev.tidemark.event.id.Generation;
import dev.tidemark.event.id.Position;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Reads the times of a command line, and warns about those that lie far outside the stream, such as one of a wrong year. */
final class TimeCheck {
    private static final long FAR_MS = 30L * 86_400_000;

    private final Terminal terminal;
    private final Map<String, Long> times = new LinkedHashMap<>();

    TimeCheck(Terminal terminal) {
        this.terminal = terminal;
    }

    /** The time at which reading starts, in Unix milliseconds. */
    long parseStart(String option, String text) {
        return note(option, TimeArgument.parseStartMs(option, text));
    }

    /** The time at which reading ends. {@code --from} must have been read before. */
    long parseEnd(String option, String text) {
        Long startMs = times.get("--from");
        return note(
                option,
                startMs == null
                        ? TimeArgument.parseStartMs(option, text)
                        : TimeArgument.parseEndMs(option, text, startMs));
    }

    private long note(String option, long ms) {
        times.put(option, ms);
        return ms;
    }

    /** Warns about the times that were read so far. */
    void against(TidemarkClient client, String stream) {
        if (times.isEmpty()) {
            return;
        }
        Seam seam;
        try {
            seam = client.seam(stream);
        } catch (TidemarkException e) {
            return; // the read itself reports the error
        }
        Position first = position(seam, seam.earliest());
        Position last = position(seam, seam.tail());
        if (first == null || last == null || !first.hasTime() || !last.hasTime()) {
            return;
        }
        boolean warned = false;
        for (Map.Entry<String, Long> time : times.entrySet()) {
            long ms = time.getValue();
            if (ms < first.ms() - FAR_MS || ms > last.ms() + FAR_MS) {
                warned = true;
                terminal.note(time.getKey() + " is " + TimeArgument.print(ms)
                        + ", far outside the stream: its events are from " + TimeArgument.print(first.ms()) + " to "
                        + TimeArgument.print(last.ms()));
            }
        }
        if (!warned && times.getOrDefault("--to", Long.MAX_VALUE) <= first.ms()) {
            terminal.note(
                    "the range ends before the stream's first event, of " + TimeArgument.print(first.ms())
                            + ". Events are found by their time of arrival, unless 'tidemark import --by-time' has loaded them");
        }
    }

    private static @Nullable Position position(Seam seam, @Nullable String id) {
        Generation generation = Generation.parseOrNull(seam.generation());
        return generation == null || id == null ? null : generation.idOrNull(id);
    }
}
