package dev.tidemark.cli.events;

import dev.tidemark.cli.terminal.CommandFailure;
import dev.tidemark.client.Follow;
import dev.tidemark.client.ReadRange;
import dev.tidemark.event.Limits;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The option {@code --filter} of {@code tail}, {@code read} and {@code count}. The server validates the filter. */
final class FilterOption {
    @Option(
            names = "--filter",
            paramLabel = "FILTER",
            description = {
                "Only events whose payload matches. In a shell, use single quotes, as in:",
                "'@.level == \"error\" && @.ms > 500'",
                "'contains(text(@), \"timeout\")'"
            })
    private @Nullable String text;

    /** The filter; null without one. */
    @Nullable
    String text() {
        return checked("--filter", text);
    }

    /** The text of an option that has a filter or a path. */
    static @Nullable String checked(String option, @Nullable String text) {
        // The server can't name the cause if the whole URL is too long.
        int bytes = text == null ? 0 : text.getBytes(StandardCharsets.UTF_8).length;
        if (bytes > Limits.FILTER_BYTES_MAX) {
            throw CommandFailure.usage(option + ": has " + bytes + " bytes; allowed are " + Limits.FILTER_BYTES_MAX);
        }
        return text;
    }

    ReadRange of(ReadRange range) {
        return range.parameter("filter", text());
    }

    Follow of(Follow from) {
        String filter = text();
        return filter == null ? from : from.filter(filter);
    }
}
