package dev.tidemark.cli.append;

import dev.tidemark.cli.events.StopSignal;
import dev.tidemark.cli.input.TextInput;
import dev.tidemark.cli.terminal.Arguments;
import dev.tidemark.cli.terminal.CommandFailure;
import dev.tidemark.cli.terminal.Terminal;
import dev.tidemark.client.wire.LineReader;
import dev.tidemark.event.settings.Units;
import dev.tidemark.server.config.LocaleText;
import java.io.FileInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** The input that a command names: a file, a named pipe, or the standard input. Passes the input to a run, and prints the outcome. */
final class InputFile {
    static final String STANDARD_INPUT = "-";
    static final String BUFFER = "64MiB";
    static final String SPLIT_HELP =
            "The input is JSON in any layout, and each element of an array counts as a line of its own.";

    private static final int WHOLE_BYTES_MAX = 256 << 20;

    private final String name;
    private final Terminal terminal;

    InputFile(String name, Terminal terminal) {
        this.name = name;
        this.terminal = terminal;
    }

    /** True if the input can be read only once, and an upstream program may be waiting. */
    boolean isPipe() {
        return name.equals(STANDARD_INPUT) || (Files.exists(path(name)) && !Files.isRegularFile(path(name)));
    }

    /** Reads a file once more, for a check before anything is stored. */
    void check(AppendRun run, LineStep step) {
        try (InputStream raw = open()) {
            LineReader lines = new LineReader(new TextInput(raw, run.rules().split(), false), TextInput.LINE_BYTES_MAX);
            for (byte[] line = TextInput.next(lines); line != null; line = TextInput.next(lines)) {
                var unused = step.apply(lines.number(), line);
            }
        } catch (IOException e) {
            throw unreadable(e, run.report());
        } catch (OutOfMemoryError e) {
            throw unreadable(TextInput.exceedsHeap("a line", e), run.report());
        } catch (CommandFailure e) {
            throw run.ended(e);
        }
    }

    /**
     * Sends the lines.
     *
     * @param bufferBytes how much of a pipe to buffer while the server is unreachable
     * @param outcome supplies the line that is printed at the end
     */
    void sendLines(AppendRun run, int bufferBytes, LineStep step, Supplier<String> outcome) {
        try (InputStream raw = open()) {
            boolean pipe = isPipe();
            TextInput text = new TextInput(raw, run.rules().split(), pipe);
            InputBuffer piped = pipe ? buffered(text, bufferBytes) : null;
            LineReader lines = new LineReader(piped == null ? text : piped, TextInput.LINE_BYTES_MAX);
            Supplier<String> share = pipe ? () -> "" : () -> share((FileInputStream) raw);
            new StopSignal(run, piped, terminal)
                    .during(() -> runAndReport(() -> run.send(lines, step, share), outcome));
        } catch (IOException e) {
            throw unreadable(e, run.report());
        }
    }

    /** Sends all of the input as one event. */
    void sendWhole(AppendRun run, String type, Supplier<String> outcome) {
        try (InputStream raw = open()) {
            StopSignal.Sending whole = () -> {
                byte[] body = raw.readNBytes(WHOLE_BYTES_MAX + 1);
                if (body.length > WHOLE_BYTES_MAX) {
                    throw CommandFailure.refused("the input is larger than any event can be");
                }
                run.sendWhole(type, body);
            };
            new StopSignal(run, null, terminal).during(() -> runAndReport(whole, outcome));
        } catch (IOException e) {
            throw unreadable(e, run.report());
        }
    }

    private void runAndReport(StopSignal.Sending sending, Supplier<String> outcome) throws IOException {
        try {
            sending.run();
        } catch (OutOfMemoryError e) {
            throw TextInput.exceedsHeap("an event", e);
        } finally {
            terminal.clearProgress();
        }
        terminal.print(outcome.get() + "\n");
        terminal.flush();
    }

    /** Opens the input. Doesn't use {@code Files.newInputStream}, whose stream asks a pipe for its position and fails. */
    private InputStream open() throws IOException {
        if (name.equals(STANDARD_INPUT)) {
            return terminal.in();
        }
        if (Files.notExists(path(name))) {
            String hint = name.matches("(?s)[{\\[\"].*|[^./]*")
                    ? "; to append an event, pipe it in: echo '{\"n\":1}' | tidemark append STREAM"
                    : "";
            throw CommandFailure.usage("there is no file " + name + hint);
        }
        return new FileInputStream(path(name).toFile());
    }

    private InputBuffer buffered(InputStream text, int bytes) {
        String full = "the buffer of " + Units.formatSize(bytes)
                + " is full: the program in front waits until the server takes more";
        return new InputBuffer(text, bytes, () -> terminal.note(full)).start();
    }

    private static String share(FileInputStream file) {
        try {
            long size = file.getChannel().size();
            return size == 0 ? "" : ", " + Math.min(100, file.getChannel().position() * 100 / size) + "%";
        } catch (IOException closedAtItsEnd) {
            return "";
        }
    }

    private CommandFailure unreadable(IOException e, String report) {
        String why = String.valueOf(e.getMessage());
        return CommandFailure.refused("can't read " + (name.equals(STANDARD_INPUT) ? "the standard input" : name) + ": "
                + why + (why.matches("line \\d+ is longer.*") ? "; for a JSON array, use --split" : "") + ". "
                + report);
    }

    /**
     * Size of the buffer for a pipe. At most a quarter of the heap, because a growing buffer exists twice for a moment.
     *
     * @param option the value of {@code --buffer}; null for the default
     */
    static int bufferBytes(@Nullable String option) {
        long most = Math.min(1 << 30, Runtime.getRuntime().maxMemory() / 4);
        try {
            long wanted = Units.parseSizeBytes(option == null ? BUFFER : option);
            if (option != null && (wanted > most || wanted < 1)) {
                throw CommandFailure.usage("--buffer: allowed is 1B to " + (most >> 20)
                        + "MiB, a quarter of Java's memory; JDK_JAVA_OPTIONS=-Xmx… gives it more");
            }
            return (int) Math.min(wanted, most);
        } catch (IllegalArgumentException e) {
            throw CommandFailure.usage("--buffer: " + e.getMessage());
        }
    }

    static Path path(String file) {
        Path path = Arguments.path(file, LocaleText::path);
        if (Files.isDirectory(path)) {
            throw CommandFailure.usage(file + " is a directory");
        }
        return path;
    }
}
