package dev.tidemark.cli.events;

import dev.tidemark.cli.terminal.Arguments;
import dev.tidemark.cli.terminal.CommandFailure;
import dev.tidemark.cli.terminal.Terminal;
import dev.tidemark.cli.terminal.TimeArgument;
import dev.tidemark.client.Count;
import dev.tidemark.client.Counts;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code count STREAM}: prints the statistics of a stream's events by time. */
@Command(name = "count", description = "Count events by time: a table on a terminal, and NDJSON in a pipe.")
public final class CountCommand extends StreamCommand {
    private static final int BUCKETS_DEFAULT = 24;
    private static final int BUCKETS_MAX = 200;

    @Option(
            names = {"--from", "--since"},
            paramLabel = "TIME",
            description = "Start at this time: " + TimeArgument.FORMS + ".")
    private @Nullable String from;

    @Option(
            names = "--to",
            paramLabel = "TIME",
            description = "End before this time (default: now, or without a start after the newest event).")
    private @Nullable String to;

    @Option(
            names = "--buckets",
            paramLabel = "N",
            description = "Most parts of the range, 1 to " + BUCKETS_MAX + " (default: " + BUCKETS_DEFAULT + ").")
    private int buckets = BUCKETS_DEFAULT;

    @Mixin
    private FilterOption filter = new FilterOption();

    @Option(
            names = "--value",
            paramLabel = "PATH",
            description = "Add the sum, mean, minimum and maximum of a number, such as @.ms.")
    private @Nullable String value;

    @Option(names = "--by", paramLabel = "PATH", description = "Count each key, such as @.service.")
    private @Nullable String by;

    public CountCommand(Terminal terminal) {
        super(terminal);
    }

    @Override
    public void run() {
        String name = Arguments.stream(stream);
        if (buckets < 1 || buckets > BUCKETS_MAX) {
            throw CommandFailure.usage("--buckets: is " + buckets + "; allowed is 1 to " + BUCKETS_MAX);
        }
        TimeCheck times = new TimeCheck(terminal);
        Long fromMs = from == null ? null : times.parseStart("--from", from);
        String end = to != null
                ? TimeArgument.parameter(times.parseEnd("--to", to))
                : fromMs == null ? null : TimeArgument.parameter(Math.max(fromMs, System.currentTimeMillis() + 1));
        Count count = Count.all()
                .buckets(buckets)
                .parameter("from", fromMs == null ? null : TimeArgument.parameter(fromMs))
                .parameter("to", end)
                .parameter("filter", filter.text())
                .parameter("value", FilterOption.checked("--value", value))
                .parameter("by", FilterOption.checked("--by", by));
        Counts counts = server.ask(client -> {
            times.against(client, name);
            return client.counts(name, count);
        });
        CountsText text = new CountsText(counts, value != null, by != null);
        if (terminal.outIsTerminal()) {
            terminal.print(text.table());
        } else {
            terminal.print(text.lines().getBytes(StandardCharsets.UTF_8));
        }
        terminal.flush();
        text.notes().forEach(terminal::note);
        long lacking =
                counts.buckets().stream().filter(bucket -> !bucket.complete()).count();
        if (lacking > 0) {
            throw CommandFailure.refused("events are missing in " + (lacking == 1 ? "1 bucket" : lacking + " buckets"));
        }
    }
}
