package dev.tidemark.cli.append;

import dev.tidemark.cli.events.StreamCommand;
import dev.tidemark.cli.history.ExportNotes;
import dev.tidemark.cli.history.ImportLines;
import dev.tidemark.cli.history.StoredEvents;
import dev.tidemark.cli.history.TimeIds;
import dev.tidemark.cli.terminal.Arguments;
import dev.tidemark.cli.terminal.CommandFailure;
import dev.tidemark.cli.terminal.Terminal;
import dev.tidemark.client.TidemarkException;
import dev.tidemark.event.id.Problem;
import java.time.DateTimeException;
import java.time.ZoneId;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code import STREAM [FILE|-]}: appends events under their own ids, or under ids of their own times. */
@Command(
        name = "import",
        description = {
            "Load an export with its ids, or old events with their original times.",
            "Events that the stream has already are skipped, so an import can be run again. All others must come after the"
                    + " stream's last event."
        })
public final class ImportCommand extends StreamCommand {

    @Option(
            names = "--by-time",
            description =
                    "Make the ids from the events' times, which must be in order, and not before 2024. A line is an"
                            + " envelope: {\"data\": …, \"time\": …}.")
    private boolean byTime;

    @Option(
            names = "--time-field",
            paramLabel = "NAME",
            description =
                    "With --by-time: a line is the event itself, and this field has its time, such as ts or meta.time.")
    private @Nullable String timeField;

    @Option(
            names = "--time-zone",
            paramLabel = "ZONE",
            description = "With --by-time: the zone of times that name none, such as UTC or Europe/Paris.")
    private @Nullable String timeZone;

    @Option(
            names = "--continue",
            description = "The input continues one that ended in the same millisecond in which this one begins.")
    private boolean continues;

    @Option(names = "--split", description = InputFile.SPLIT_HELP)
    private boolean split;

    @Parameters(
            index = "1",
            arity = "0..1",
            paramLabel = "FILE",
            description = "File to read; - or nothing: the standard input.")
    private String file = InputFile.STANDARD_INPUT;

    public ImportCommand(Terminal terminal) {
        super(terminal);
    }

    @Override
    public void run() {
        String name = Arguments.stream(stream);
        if (!byTime && (timeField != null || timeZone != null)) {
            throw CommandFailure.usage("--time-field and --time-zone need --by-time");
        }
        InputFile input = new InputFile(file, terminal);
        LineRules rules = new LineRules(Batch.ENVELOPES, false, BadLines.fail, split);
        AppendRun run = new AppendRun(
                server.builder().answerWithin(AppendCommand.RESPONSE_WITHIN), name, rules, Retry.parse(null), terminal);
        if (byTime && !input.isPipe()) {
            // Check the whole file first. If a history were stored up to a line that is out of order, the sorted file
            // couldn't complete it.
            TimeIds trial = timeIds(note -> {});
            input.check(
                    run,
                    (number, line) -> ExportNotes.isNoEvent(line)
                            ? null
                            : trial.next(number, line).payload());
        }
        TimeIds ids = byTime ? timeIds(terminal::note) : null;
        try (StoredEvents stored = server.ask(
                failed -> !failed.type().equals(TidemarkException.NOT_CONNECTED),
                client -> new StoredEvents(client, name))) {
            ImportLines lines = new ImportLines(stored, ids, continues);
            input.sendLines(
                    run,
                    InputFile.bufferBytes(null),
                    lines::apply,
                    () -> name + ": " + run.summary() + lines.summary());
        } finally {
            if (ids != null) {
                ids.ended();
            }
        }
    }

    private TimeIds timeIds(Consumer<String> notes) {
        try {
            return new TimeIds(timeField, timeZone == null ? null : ZoneId.of(timeZone), notes);
        } catch (DateTimeException e) {
            throw CommandFailure.usage("--time-zone: '" + Problem.quote(String.valueOf(timeZone))
                    + "' isn't a zone; allowed is UTC, an offset such as +01:00, or a region such as Europe/Paris");
        }
    }
}
