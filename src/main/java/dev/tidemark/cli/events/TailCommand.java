package dev.tidemark.cli.events;

import dev.tidemark.cli.terminal.Arguments;
import dev.tidemark.cli.terminal.CommandFailure;
import dev.tidemark.cli.terminal.Terminal;
import dev.tidemark.client.Follow;
import dev.tidemark.client.Matches;
import dev.tidemark.client.ReadRange;
import dev.tidemark.client.View;
import dev.tidemark.event.Limits;
import java.util.Locale;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code tail STREAM}: prints the newest events; with {@code -f} also those that come later. */
@Command(name = "tail", description = "Print the newest events of a stream, oldest first.")
public final class TailCommand extends StreamCommand {
    /** Names of the views on the command line. */
    enum ViewName {
        live,
        sealed
    }

    @Option(
            names = "-n",
            paramLabel = "N",
            description = "Number of events (default: " + Limits.TAIL_DEFAULT
                    + ", or all after the start if one is given). With --filter, it counts matches.")
    private @Nullable String count;

    @Mixin
    private StartOptions start = new StartOptions();

    @Mixin
    private FilterOption filter = new FilterOption();

    @Mixin
    private FinishOption finish = new FinishOption();

    @Option(
            names = {"-f", "--follow"},
            description =
                    "Then print new events, until stopped or the stream is finished. Waits for a stream that doesn't exist yet.")
    private boolean follow;

    @Option(
            names = "--view",
            paramLabel = "VIEW",
            description = "live (all stored events) or sealed (only those whose order is final).")
    private @Nullable ViewName view;

    @Option(names = "--output", paramLabel = "FORM", description = EventForm.HELP, defaultValue = "json")
    private EventForm output = EventForm.json;

    public TailCommand(Terminal terminal) {
        super(terminal);
    }

    @Override
    public void run() {
        if (count != null && start.isGiven()) {
            throw CommandFailure.usage(
                    "-n excludes --after and --from, which --since stands for: after a start, all events are printed");
        }
        long wanted = count == null ? Limits.TAIL_DEFAULT : Long.parseLong(Arguments.count("-n", count));
        String name = Arguments.stream(stream);
        String condition = filter.text();
        EventPrinter printer = new EventPrinter(terminal, output, condition != null);
        if (!follow) {
            start.await(server, name, terminal);
        }
        long n = finish.newest(wanted, printer, server, name);
        int newest = (int) Math.min(n, Integer.MAX_VALUE);
        if (condition != null && !start.isGiven()) {
            search(new NewestMatches(name, newest, view(), condition), printer);
            return;
        }
        if (follow) {
            Follow from = start.follow(server, name, terminal, Follow.tail(newest));
            new FollowRun(server.builder().build(), terminal, printer, start.waitLimit)
                    .run(name, withOptions(from), withOptions(Follow.earliest()));
            return;
        }
        TimeCheck times = new TimeCheck(terminal);
        ReadRange all = filter.of(ReadRange.all()).parameter("view", view == null ? null : view.name());
        ReadRange range = (start.isGiven() ? start.of(all, times) : all.newest(n)).notingGaps(printer::note);
        printer.printAll(server.ask(client -> {
            times.against(client, name);
            return client.read(name, range);
        }));
    }

    private void search(NewestMatches search, EventPrinter printer) {
        if (follow) {
            // The run retries by itself, and says so.
            new FollowRun(server.builder().retryIf(failed -> false).build(), terminal, printer, start.waitLimit)
                    .run(search, this::withOptions);
            return;
        }
        Matches found = server.ask(client -> search.find(client, () -> {}));
        printer.print(found);
        if (!found.tail().complete()) {
            throw CommandFailure.refused(printer.incomplete(found.tail()));
        }
    }

    private View view() {
        return view == null ? View.LIVE : View.valueOf(view.name().toUpperCase(Locale.ROOT));
    }

    private Follow withOptions(Follow from) {
        return filter.of(view == null ? from : from.view(view()));
    }
}
