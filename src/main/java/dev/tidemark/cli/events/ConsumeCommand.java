package dev.tidemark.cli.events;

import dev.tidemark.cli.terminal.Arguments;
import dev.tidemark.cli.terminal.CommandFailure;
import dev.tidemark.cli.terminal.GroupStart;
import dev.tidemark.cli.terminal.Terminal;
import dev.tidemark.client.Consume;
import dev.tidemark.client.Postponement;
import dev.tidemark.event.settings.Units;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code consume STREAM GROUP [-- COMMAND]}: works as one consumer of a group. */
@Command(
        name = "consume",
        description = {
            "Work as one consumer of a group, which is created if need be.",
            "Each event is printed and then acknowledged, or its payload goes to COMMAND.",
            "Ends when the stream is finished, and the group has handled all its events."
        })
public final class ConsumeCommand extends StreamCommand {
    /** Time for which the last acknowledgements are tried when the process is stopped, and for the response to one try. */
    private static final Duration CALL_TIMEOUT = Duration.ofSeconds(10);

    /** Each take waits for the server's disk, which takes far longer than printing an event. */
    private static final int PRINTED_AT_ONCE = 500;

    @Spec
    private @Nullable CommandSpec spec;

    @Parameters(index = "1", paramLabel = "GROUP", description = "Name of the group.")
    private String group = "";

    @Parameters(
            index = "2..*",
            arity = "0..*",
            paramLabel = "COMMAND",
            description = {
                "After --: runs once for each event, with the payload as its input, and with EVENT_ID, EVENT_DELIVERIES and"
                        + " EVENT_CONTENT_TYPE in its environment. EVENT_HEADERS has the headers as JSON, if there are any.",
                "Exit code 0 acknowledges, " + ConsumeRun.REJECTS + " makes a dead letter, any other releases."
            })
    private List<String> command = List.of();

    @Option(
            names = "--consumer",
            paramLabel = "NAME",
            description = "Name of this consumer, which no other running one may have (default: a random one).")
    private @Nullable String consumer;

    @Option(
            names = "--max",
            paramLabel = "N",
            description = "Take up to so many events at once (default: 1 with COMMAND, else " + PRINTED_AT_ONCE + ").")
    private @Nullable Integer max;

    @Option(
            names = "--concurrency",
            paramLabel = "N",
            description = "Handle so many events side by side, as the consumers NAME, NAME-2 and so on (default: 1).")
    private int concurrency = 1;

    @Option(
            names = "--set",
            paramLabel = "KEY=VALUE",
            description = "A setting of the group, or its start, as for 'groups create'. May be repeated.")
    private List<String> settings = List.of();

    @Option(names = "--until-done", description = "End once the group has nothing new and nothing pending.")
    private boolean untilDone;

    @Option(
            names = "--exact",
            description = "Pass COMMAND the exact payload (default: JSON and text end with a line end).")
    private boolean exact;

    @Option(
            names = "--at-most-once",
            description = "Print into a pipe, although the acknowledged events in it are lost if its reader fails.")
    private boolean atMostOnce;

    @Option(
            names = "--shield",
            description =
                    "Run COMMAND in a session of its own, so that Ctrl-C and other signals to the process group let it finish. Needs setsid or perl.")
    private boolean shield;

    @Option(
            names = "--timeout",
            paramLabel = "TIME",
            converter = TimeLimit.class,
            description =
                    "End COMMAND and its children after this time, such as 5m. The delivery fails (default: no limit).")
    private @Nullable Duration timeout;

    @Option(
            names = "--postpone",
            paramLabel = "TIME",
            description = "Let exit code " + ConsumeRun.POSTPONES
                    + " postpone the event by this time, such as 30m. The delivery doesn't count.")
    private @Nullable String postpone;

    @Mixin
    private WaitLimit waitLimit = new WaitLimit();

    @Option(names = "--output", paramLabel = "FORM", description = EventForm.HELP, defaultValue = "json")
    private EventForm output = EventForm.json;

    public ConsumeCommand(Terminal terminal) {
        super(terminal);
    }

    @Override
    public void run() {
        // A stray word must not run as a program.
        if (!command.isEmpty() && spec != null && !isCommandAfterDashes(spec)) {
            throw CommandFailure.usage("put -- before the command: tidemark consume STREAM GROUP -- COMMAND");
        }
        if (atMostOnce && (exact || !command.isEmpty())) {
            throw CommandFailure.usage("--at-most-once is for printed events, so it excludes --exact and a command");
        }
        if (command.isEmpty() && (exact || shield || timeout != null)) {
            throw CommandFailure.usage("--exact, --shield and --timeout need a command after --");
        }
        if (command.isEmpty() && !atMostOnce && terminal.outIsPipe()) {
            throw CommandFailure.usage("an event is acknowledged once it is printed, so a pipe loses jobs if its reader"
                    + " fails; run the program for each job with -- PROGRAM, or accept that with --at-most-once");
        }
        new ConsumeRun(
                        server.builder()
                                .deadline(CALL_TIMEOUT)
                                .answerWithin(CALL_TIMEOUT)
                                .build(),
                        terminal,
                        new EventPrinter(terminal, output),
                        command.isEmpty() ? null : new JobCommand(command, shield, exact),
                        postponement())
                .run(Arguments.stream(stream), Arguments.group(group), options(), untilDone);
    }

    private @Nullable Postponement postponement() {
        if (postpone == null) {
            return null;
        }
        if (command.isEmpty()) {
            throw CommandFailure.usage("--postpone needs a command after --");
        }
        try {
            return new Postponement(Duration.ofMillis(Units.parseDurationMs(postpone)));
        } catch (IllegalArgumentException e) {
            throw CommandFailure.usage("--postpone: " + e.getMessage());
        }
    }

    private boolean isCommandAfterDashes(CommandSpec parsed) {
        List<String> words = parsed.root().commandLine().getParseResult().originalArgs();
        int dashes = words.indexOf("--");
        return dashes >= 0 && words.size() - dashes > command.size();
    }

    private Consume options() {
        Consume options = Consume.defaults()
                .settings(GroupStart.in(Arguments.settings(settings), Arguments.stream(stream), server, terminal));
        options = consumer == null ? options : options.as(consumer);
        options = untilDone ? options.untilDone() : options;
        options = timeout == null ? options : options.timeout(timeout);
        Duration waitMax = waitLimit.time();
        options = waitMax == null ? options : options.waiting(waitMax);
        try {
            return options.max(Objects.requireNonNullElse(max, command.isEmpty() ? PRINTED_AT_ONCE : 1))
                    .concurrency(concurrency);
        } catch (IllegalArgumentException e) {
            throw CommandFailure.usage("--" + e.getMessage());
        }
    }
}
