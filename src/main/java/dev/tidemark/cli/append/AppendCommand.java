package dev.tidemark.cli.append;

import dev.tidemark.cli.events.StreamCommand;
import dev.tidemark.cli.terminal.Arguments;
import dev.tidemark.cli.terminal.CommandFailure;
import dev.tidemark.cli.terminal.Terminal;
import dev.tidemark.client.TidemarkClient;
import dev.tidemark.event.ContentType;
import dev.tidemark.event.Headers;
import dev.tidemark.event.id.Problem;
import dev.tidemark.server.config.LocaleText;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code append STREAM [FILE|-]}: appends each line of a file, or of the standard input, as an event. */
@Command(
        name = "append",
        description = {
            "Append events: one a line (NDJSON).",
            "In a pipe, the writing program never fails because of this command, as long as the command waits for the server"
                    + " (--retry-for forever)."
        })
public final class AppendCommand extends StreamCommand {
    /** Longest wait for a response. The server always responds within ten seconds; the rest is for slow networks. */
    static final Duration RESPONSE_WITHIN = Duration.ofSeconds(20);

    @Option(names = "--envelopes", description = "A line is an envelope: {\"data\": …, \"time\": …, …}.")
    private boolean envelopes;

    @Option(
            names = "--header",
            paramLabel = "NAME=VALUE",
            description = "A header of each event; repeatable. With tidemark-sender=, the server names the token.")
    private List<String> headers = new ArrayList<>();

    @Option(names = "--text", description = "A line is text, whatever it holds.")
    private boolean text;

    @Option(names = "--split", description = InputFile.SPLIT_HELP)
    private boolean split;

    @Option(names = "--whole", description = "The input is one event.")
    private boolean whole;

    @Option(
            names = "--type",
            paramLabel = "TYPE",
            description = "Content type of the event, with --whole (default: application/json).")
    private @Nullable String type;

    @Option(
            names = "--bad-lines",
            paramLabel = "HOW",
            description =
                    "For a line that isn't JSON: fail (stop there), text (store it as text) or skip. Default: fail"
                            + " for a file, text for a pipe.")
    private @Nullable BadLines badLines;

    @Option(
            names = "--retry-for",
            paramLabel = "TIME",
            description =
                    "How long to wait for an unreachable server, such as 10m, or forever (default: 60s, and not for a"
                            + " server that never responded; with --follow-file forever).")
    private @Nullable String retryFor;

    @Option(
            names = "--buffer",
            paramLabel = "SIZE",
            description = "How much of a pipe to buffer while the server is unreachable (default: " + InputFile.BUFFER
                    + "). After that, the program in front waits.")
    private @Nullable String buffer;

    @Option(
            names = "--follow-file",
            paramLabel = "FILE",
            description =
                    "Append the lines of a file that grows, each once, until stopped. Resumes where it stopped, also"
                            + " after a crash or when the file was rotated. Events get their time of arrival, not the"
                            + " time in the line.")
    private @Nullable String followed;

    @Option(
            names = "--state",
            paramLabel = "PATH",
            description = "File in which --follow-file saves its position (default: FILE.tidemark).")
    private @Nullable String state;

    @Option(
            names = "--idempotency-key",
            paramLabel = "KEY",
            description = "Send the input as one append, unless the stream knows this key.")
    private @Nullable String key;

    @Option(
            names = LineKeys.OPTION,
            paramLabel = "PATH",
            description =
                    "Take each line's idempotency key from this field, such as @.id. A line whose key the stream knows is skipped. It knows each key for 15 minutes, and its newest 10,000 for a week.")
    private @Nullable String keyField;

    @Mixin
    private EndOptions end = new EndOptions();

    @Mixin
    private ConditionOptions conditions = new ConditionOptions();

    @Parameters(
            index = "1",
            arity = "0..1",
            paramLabel = "FILE",
            description = "File or pipe to read, also gzip; - or nothing: the standard input.")
    private @Nullable String file;

    public AppendCommand(Terminal terminal) {
        super(terminal);
    }

    @Override
    public void run() {
        checkOptions();
        Retry retry = Retry.parse(followed != null && retryFor == null ? Retry.FOREVER : retryFor);
        TidemarkClient.Builder client = server.builder().answerWithin(RESPONSE_WITHIN);
        if (followed != null) {
            Path log = InputFile.path(
                    Arguments.path(followed, LocaleText::linkedPath).toString());
            Path place = state == null ? Path.of(log + ".tidemark") : InputFile.path(state);
            new FollowFileRun(client, stream, rules(), retry, terminal, log, place).run();
            return;
        }
        AppendRun run = new AppendRun(client, stream, rules(), retry, terminal);
        run.configure(producer -> conditions.of(end.of(producer)));
        run.expect(conditions.first());
        if (key != null) {
            run.sendAsOne(key);
        }
        if (keyField != null) {
            run.takeKeysFrom(LineKeys.at(keyField));
        }
        run.finishWith(end.reason(file != null));
        InputFile input = new InputFile(file(), terminal);
        int bufferBytes = input.isPipe() ? InputFile.bufferBytes(buffer) : 0;
        Supplier<String> outcome = () -> stream + ": " + run.summary();
        if (whole) {
            input.sendWhole(run, type == null ? ContentType.JSON : type, outcome);
        } else {
            input.sendLines(run, bufferBytes, LineStep.NONE, outcome);
            checkNothingSpoiled(run.tally());
        }
    }

    /** Fails a run that has gone on after bad lines, unless the user has chosen what became of them. */
    private void checkNothingSpoiled(AppendTally tally) {
        if (tally.skipped() > 0 && badLines != BadLines.skip) {
            throw CommandFailure.refused("not all lines are stored; --bad-lines skip accepts that");
        }
        if (tally.texts() > 0 && envelopes && badLines == null) {
            throw CommandFailure.refused("not all lines are stored as envelopes; --bad-lines text accepts that");
        }
    }

    private String file() {
        return file == null ? InputFile.STANDARD_INPUT : file;
    }

    private void checkOptions() {
        stream = Arguments.stream(stream);
        if (whole && envelopes) {
            throw CommandFailure.usage("--whole and --envelopes exclude each other");
        }
        if (envelopes && !headers.isEmpty()) {
            throw CommandFailure.usage("--header excludes --envelopes; give each envelope its \"headers\"");
        }
        if (text && (whole || envelopes)) {
            throw CommandFailure.usage(
                    "--text excludes --envelopes and --whole; for one text: --whole --type text/plain");
        }
        if (split && (whole || text || followed != null)) {
            throw CommandFailure.usage("--split excludes --whole, --text and --follow-file");
        }
        if (type != null && !whole) {
            throw CommandFailure.usage("--type needs --whole: lines are JSON, or text with --text");
        }
        if (type != null && isLineFormat(type)) {
            throw CommandFailure.usage("--type: " + type + " is a format of many events; leave out --whole");
        }
        if (followed != null && (whole || !file().equals(InputFile.STANDARD_INPUT) || buffer != null)) {
            throw CommandFailure.usage("--follow-file excludes --whole, --buffer and another FILE");
        }
        if (followed != null && end.isGiven()) {
            throw CommandFailure.usage(
                    "--follow-file has no end, so it excludes --finish, --finish-after-idle and --expire-after");
        }
        if (followed != null && conditions.isGiven()) {
            throw CommandFailure.usage("--follow-file excludes --if-match, --if-empty and --fail-if-recreated");
        }
        if (key != null && (followed != null || key.isBlank() || !key.matches("[ -~]{1,255}"))) {
            throw CommandFailure.usage(
                    "--idempotency-key takes 1 to 255 printable ASCII characters, and excludes --follow-file");
        }
        if (keyField != null
                && (whole || text || envelopes || followed != null || key != null || conditions.hasFirst())) {
            throw CommandFailure.usage(
                    "--key-field excludes --whole, --text, --envelopes, --follow-file, --idempotency-key, --if-match and --if-empty");
        }
        if (state != null && followed == null) {
            throw CommandFailure.usage("--state needs --follow-file");
        }
    }

    private static boolean isLineFormat(String type) {
        return ContentType.isJsonLines(type) || ContentType.base(type).contains("ndjson");
    }

    private LineRules rules() {
        BadLines usual = new InputFile(file(), terminal).isPipe() && !split ? BadLines.text : BadLines.fail;
        return new LineRules(
                envelopes ? Batch.ENVELOPES : Batch.JSON_LINES,
                text,
                badLines == null ? usual : badLines,
                split,
                headersMember());
    }

    /** Returns {@link LineRules#headers}. Applies the server's checks, so that a mistake shows before any input is read. */
    private String headersMember() {
        if (headers.isEmpty()) {
            return "";
        }
        SortedMap<String, String> all = new TreeMap<>();
        try {
            for (String header : headers) {
                String[] parts = header.split("=", 2);
                if (parts.length < 2) {
                    throw Problem.badRequest("'" + Problem.quote(header) + "' isn't NAME=VALUE");
                }
                Headers.add(all, parts[0], parts[1]);
            }
            return "\"headers\":" + Headers.json(Headers.join(ContentType.JSON, all)) + ",";
        } catch (Problem e) {
            throw CommandFailure.usage("--header: " + e.detail());
        }
    }
}
