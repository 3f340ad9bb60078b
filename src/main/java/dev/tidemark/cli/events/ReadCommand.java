package dev.tidemark.cli.events;

import dev.tidemark.cli.terminal.Arguments;
import dev.tidemark.cli.terminal.CommandFailure;
import dev.tidemark.cli.terminal.Terminal;
import dev.tidemark.cli.terminal.TimeArgument;
import dev.tidemark.client.Follow;
import dev.tidemark.client.ReadRange;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code read STREAM}: prints a range of a stream, from archive and live log alike. */
@Command(name = "read", description = "Print a range of a stream, by default all of it.")
public final class ReadCommand extends StreamCommand {

    @Mixin
    private StartOptions start = new StartOptions();

    @Option(names = "--before", paramLabel = "CURSOR", description = "End before this cursor or event id.")
    private @Nullable String before;

    @Option(names = "--to", paramLabel = "TIME", description = "End before this time.")
    private @Nullable String to;

    @Mixin
    private FilterOption filter = new FilterOption();

    @Mixin
    private NewestOption newest = new NewestOption();

    @Mixin
    private FinishOption finish = new FinishOption();

    @Option(names = "--limit", paramLabel = "N", description = "At most so many events (default: no limit).")
    private @Nullable String limit;

    @Option(names = "--reverse", description = "Newest first.")
    private boolean reverse;

    @Option(
            names = {"-f", "--follow"},
            description = "Then print new events, until stopped or the stream is finished.")
    private boolean follow;

    @Option(names = "--output", paramLabel = "FORM", description = EventForm.HELP, defaultValue = "json")
    private EventForm output = EventForm.json;

    public ReadCommand(Terminal terminal) {
        super(terminal);
    }

    @Override
    public void run() {
        EventPrinter printer = new EventPrinter(terminal, output, filter.text());
        String name = Arguments.stream(stream);
        if (follow) {
            if (before != null || to != null || limit != null || reverse) {
                throw CommandFailure.usage("--follow has no end, so it excludes --before, --to, --limit and --reverse");
            }
            Follow from = start.follow(server, name, terminal, Follow.earliest());
            new FollowRun(server.builder().build(), terminal, printer, start.waitLimit)
                    .run(name, newest.of(filter.of(from)), newest.of(filter.of(Follow.earliest())));
            return;
        }
        TimeCheck times = new TimeCheck(terminal);
        ReadRange range = start.of(newest.of(filter.of(ReadRange.all())), times)
                .parameter("before", before)
                .parameter("to", to == null ? null : TimeArgument.parameter(times.parseEnd("--to", to)))
                .parameter("limit", finish.limit(limit == null ? null : Arguments.count("--limit", limit), printer))
                .parameter("order", reverse ? "desc" : null)
                .notingGaps(printer::note);
        start.await(server, name, terminal);
        printer.printAll(server.ask(client -> {
            times.against(client, name);
            return client.read(name, range);
        }));
    }
}
