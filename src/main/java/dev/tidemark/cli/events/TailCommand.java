package dev.tidemark.cli.events;

import dev.tidemark.cli.terminal.Arguments;
import dev.tidemark.cli.terminal.CollectionHint;
import dev.tidemark.cli.terminal.CommandFailure;
import dev.tidemark.cli.terminal.ServerOptions;
import dev.tidemark.cli.terminal.Terminal;
import dev.tidemark.client.Follow;
import dev.tidemark.client.Matches;
import dev.tidemark.client.ReadRange;
import dev.tidemark.client.View;
import dev.tidemark.event.Limits;
import dev.tidemark.event.id.Problem;
import java.text.Normalizer;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Stack;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.IParameterConsumer;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code tail STREAM}: prints the newest events; with {@code -f} also those that come later. */
@Command(name = "tail", description = "Print the newest events of streams, oldest first.")
public final class TailCommand implements Runnable {
    private static final int MANY_EVENTS_MAX = 1_000;

    /** Names of the views on the command line. */
    enum ViewName {
        live,
        sealed
    }

    private final Terminal terminal;

    @Mixin
    private ServerOptions server = new ServerOptions();

    @Parameters(
            index = "0",
            arity = "1..*",
            paramLabel = "STREAM",
            description = "Name of the stream. With several, each line names its stream.")
    private List<String> streams = new ArrayList<>();

    @Option(
            names = "--prefix",
            parameterConsumer = PrefixFlag.class,
            description = "Print all streams whose names begin with STREAM.")
    private boolean isPrefix;

    /** Leaves the value of {@code --prefix=VALUE} to the argument. */
    static final class PrefixFlag implements IParameterConsumer {
        @Override
        public void consumeParameters(Stack<String> rest, ArgSpec option, CommandSpec command) {
            option.setValue(true);
        }
    }

    @Option(
            names = "-n",
            paramLabel = "N",
            description =
                    "Number of events (default: " + Limits.TAIL_DEFAULT
                            + ", or all after the start if one is given). With --filter, it counts matches, and with --newest-by keys.")
    private @Nullable String count;

    @Mixin
    private StartOptions start = new StartOptions();

    @Mixin
    private FilterOption filter = new FilterOption();

    @Mixin
    private NewestOption newestBy = new NewestOption();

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
        this.terminal = terminal;
    }

    @Override
    public void run() {
        if (count != null && start.isGiven()) {
            throw CommandFailure.usage(
                    "-n excludes --after and --from, which --since stands for: after a start, all events are printed");
        }
        if (newestBy.isGiven() && !follow) {
            throw CommandFailure.usage(
                    "--newest-by needs --follow here; for the state alone, use: tidemark read STREAM --newest-by PATH");
        }
        long wanted = count == null ? Limits.TAIL_DEFAULT : Long.parseLong(Arguments.count("-n", count));
        if (isPrefix && streams.size() > 1) {
            throw CommandFailure.usage("--prefix takes one prefix, and no names of streams");
        }
        if (isPrefix || streams.size() > 1) {
            many((int) Math.min(wanted, Integer.MAX_VALUE));
            return;
        }
        String name = Arguments.stream(streams.get(0));
        String condition = filter.text();
        EventPrinter printer = new EventPrinter(terminal, output, condition);
        if (!follow) {
            start.await(server, name, terminal);
        }
        long n = finish.newest(wanted, printer, server, name);
        int newest = (int) Math.min(n, Integer.MAX_VALUE);
        if (condition != null && !start.isGiven() && !newestBy.isGiven()) {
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

    private void many(int n) {
        streams.stream()
                .skip(1)
                .filter(name -> name.startsWith("--"))
                .findFirst()
                .ifPresent(option -> {
                    throw CommandFailure.usage(
                            "after --, " + Problem.quote(option) + " is no option, but one argument too many");
                });
        if (follow && isPrefix) {
            throw CommandFailure.usage(
                    "--prefix excludes --follow; follow a collection instead: tidemark streams create NAME collect=PREFIX");
        }
        if (start.isGiven() || (!follow && filter.text() != null)) {
            throw CommandFailure.usage(
                    "--after and --from take only one stream, and so does --filter without --follow");
        }
        if (isPrefix) {
            streams.forEach(prefix -> CollectionHint.ofPattern(prefix).ifPresent(terminal::note));
        }
        List<String> names = isPrefix
                ? List.of()
                : streams.stream()
                        .map(name -> Normalizer.normalize(Arguments.stream(name), Normalizer.Form.NFC))
                        .distinct()
                        .toList();
        ManyTailsRun run = new ManyTailsRun(terminal, output);
        if (follow) {
            run.follow(server.builder().build(), names, withOptions(Follow.tail(n)), start.waitLimit);
            return;
        }
        names.forEach(name -> start.await(server, name, terminal));
        int asked = finish.omitted && n < MANY_EVENTS_MAX ? n + 1 : n;
        boolean unused = server.ask(client -> {
            run.print(
                    isPrefix ? client.tails(streams.get(0), asked, view()) : client.tails(names, asked, view()),
                    n,
                    finish.omitted);
            return true;
        });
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
        if (found.tail().events().isEmpty()) {
            server.ask(client -> search.hint(client, found.tail())).ifPresent(printer::note);
        }
        if (!found.tail().complete()) {
            throw CommandFailure.refused(printer.incomplete(found.tail()));
        }
        printer.checkNoGap();
    }

    private View view() {
        return view == null ? View.LIVE : View.valueOf(view.name().toUpperCase(Locale.ROOT));
    }

    private Follow withOptions(Follow from) {
        return newestBy.of(filter.of(view == null ? from : from.view(view())));
    }
}
