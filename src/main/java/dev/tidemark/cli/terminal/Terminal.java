package dev.tidemark.cli.terminal;

import dev.tidemark.client.wire.LineReader;
import dev.tidemark.event.id.Problem;
import dev.tidemark.runtime.OperatingSystem;
import java.io.BufferedInputStream;
import java.io.BufferedOutputStream;
import java.io.Console;
import java.io.FileDescriptor;
import java.io.FileInputStream;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Locale;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Input and output of a command. Text is written as UTF-8 in every locale. Files and pipes get events as they are. Other text, and all that a terminal gets,
 * has no control character but line feed and tab, because the writer of an event or a name could otherwise control the terminal. One thread at a time, but
 * notes may come from any.
 */
public final class Terminal {
    /** Thrown when nobody reads our output any more. The command then ends quietly. */
    public static final class Closed extends RuntimeException {
        private static final long serialVersionUID = 1L;

        Closed() {
            super("output closed", null, false, false);
        }
    }

    private static final int OUT_BUFFER_BYTES = 64 << 10;
    private static final int ANSWER_BYTES_MAX = 1_000;
    private static final long PROGRESS_EVERY_NS = 200_000_000;

    private static final long OUTPUT_CHECK_MS = 200;

    private static final Pattern CELL = Pattern.compile("[^\\n\\t]+");

    // The type of a file in its mode.
    private static final int S_IFMT = 0xf000;
    private static final int S_IFIFO = 0x1000;
    private static final int S_IFSOCK = 0xc000;

    private final InputStream in;
    private final OutputStream out;
    private final PrintStream err;
    private final boolean inIsTerminal;
    private final boolean outIsTerminal;
    private final boolean errIsTerminal;
    private boolean isOfProcess;
    private boolean progressShown;
    private long progressShownNs;

    /**
     * @param in input of the command
     * @param out output of the command; an {@link IOException} about a pipe means that nobody reads it any more
     * @param err errors, notes and progress
     */
    public Terminal(
            InputStream in,
            OutputStream out,
            OutputStream err,
            boolean inIsTerminal,
            boolean outIsTerminal,
            boolean errIsTerminal) {
        this.in = in;
        this.out = new BufferedOutputStream(out, OUT_BUFFER_BYTES);
        this.err = new PrintStream(err, true, StandardCharsets.UTF_8);
        this.inIsTerminal = inIsTerminal;
        this.outIsTerminal = outIsTerminal;
        this.errIsTerminal = errIsTerminal;
    }

    /** The terminal of this process. */
    public static Terminal ofProcess() {
        Terminal terminal = new Terminal(
                new BufferedInputStream(
                        new FileInputStream(FileDescriptor.in)), // unbuffered, readNBytes seeks and fails on a pipe
                new FileOutputStream(FileDescriptor.out),
                new FileOutputStream(FileDescriptor.err),
                isTerminal(0),
                isTerminal(1),
                isTerminal(2));
        terminal.isOfProcess = true;
        return terminal;
    }

    private static boolean isTerminal(int descriptor) {
        if (!OperatingSystem.hasProc()) {
            String ofLauncher = System.getProperty("tidemark.terminals");
            return ofLauncher == null ? hasConsole() : ofLauncher.contains(Integer.toString(descriptor));
        }
        try {
            String target = Files.readSymbolicLink(Path.of("/proc/self/fd/" + descriptor))
                    .toString();
            return target.startsWith("/dev/pts/") || target.startsWith("/dev/tty") || target.equals("/dev/console");
        } catch (IOException | UnsupportedOperationException e) {
            return false;
        }
    }

    /** True if both input and output are a terminal. Java 22 to 24 have a console without one too. */
    @SuppressWarnings("SystemConsoleNull")
    private static boolean hasConsole() {
        Console console = System.console();
        try {
            return console != null
                    && Boolean.TRUE.equals(Console.class.getMethod("isTerminal").invoke(console));
        } catch (ReflectiveOperationException beforeJava22) {
            return true;
        }
    }

    public InputStream in() {
        return in;
    }

    public boolean outIsTerminal() {
        return outIsTerminal;
    }

    /** True if another program reads the output, through a pipe or a socket. */
    public boolean outIsPipe() {
        try {
            return isOfProcess
                    && Files.getAttribute(Path.of("/dev/fd/1"), "unix:mode") instanceof Integer mode
                    && ((mode & S_IFMT) == S_IFIFO || (mode & S_IFMT) == S_IFSOCK);
        } catch (IOException | UnsupportedOperationException notUnix) {
            return false;
        }
    }

    /** Asks a question with the choices y and n. Returns true without asking if there is no terminal. */
    public boolean agrees(String question) {
        if (!canAsk()) {
            return true;
        }
        err.print(inLine(question) + " [y/N] ");
        err.flush();
        try {
            byte[] response = new LineReader(in, ANSWER_BYTES_MAX).next();
            return response != null
                    && new String(response, StandardCharsets.UTF_8)
                            .strip()
                            .toLowerCase(Locale.ROOT)
                            .matches("y|yes");
        } catch (IOException e) {
            return false;
        }
    }

    public boolean canAsk() {
        return inIsTerminal && errIsTerminal;
    }

    /** Prints bytes to the standard output; they may stay in a buffer until {@link #flush}. */
    public void print(byte[] bytes) {
        try {
            out.write(outIsTerminal ? escaped(bytes) : bytes);
        } catch (IOException e) {
            throw failed(e);
        }
    }

    /** The text with its control characters escaped as in JSON, so that JSON keeps its meaning. */
    private static byte[] escaped(byte[] bytes) {
        return CELL.matcher(new String(bytes, StandardCharsets.UTF_8))
                .replaceAll(cell -> Matcher.quoteReplacement(Problem.visible(cell.group())))
                .getBytes(StandardCharsets.UTF_8);
    }

    /** Makes untrusted text safe as a part of one line, with {@code ?} for each control character. */
    public static String inLine(String text) {
        return Problem.visible(text.replaceAll("\\p{Cc}", "?"));
    }

    /** Prints text for people. Control characters are escaped in a pipe too, because a pipe often ends at a terminal. */
    public void print(String text) {
        print(escaped(text.getBytes(StandardCharsets.UTF_8)));
    }

    public void flush() {
        try {
            out.flush();
        } catch (IOException e) {
            throw failed(e);
        }
    }

    /** @throws Closed if nobody reads the output any more */
    public void checkOutput() {
        if (isOfProcess && OutputPipe.isClosed()) {
            throw new Closed();
        }
    }

    /** Waits until {@code work} has ended in any way, as long as somebody reads the output. */
    public void awaitWhileRead(CompletableFuture<?> work) {
        CountDownLatch ended = new CountDownLatch(1);
        var unused = work.whenComplete((result, failure) -> ended.countDown());
        try {
            while (!ended.await(OUTPUT_CHECK_MS, TimeUnit.MILLISECONDS)) {
                checkOutput();
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw CommandFailure.refused("interrupted");
        }
    }

    private static RuntimeException failed(IOException e) {
        String message = String.valueOf(e.getMessage());
        return message.toLowerCase(Locale.ROOT).contains("pipe")
                ? new Closed()
                : CommandFailure.refused("can't write the output: " + message);
    }

    /** Prints one line to the standard error, under our name. */
    public synchronized void note(String line) {
        clearProgress();
        err.println("tidemark: " + inLine(line.replaceAll("\\p{Cntrl}+", " ")));
    }

    /** Overwrites the progress line a few times a second, if the standard error is a terminal. */
    public synchronized void progress(Supplier<String> line) {
        long nowNs = errIsTerminal ? System.nanoTime() : 0;
        if (errIsTerminal && (!progressShown || nowNs - progressShownNs >= PROGRESS_EVERY_NS)) {
            progressShown = true;
            progressShownNs = nowNs;
            overwrite(line.get());
        }
    }

    /** Removes the progress line; the next one is shown at once. */
    public synchronized void clearProgress() {
        progressShown = false;
        if (errIsTerminal) {
            overwrite("");
        }
    }

    private void overwrite(String line) {
        err.print("\r\u001b[K" + inLine(line));
        err.flush();
    }

    /** The standard error itself, for usage texts, which have several lines. */
    public PrintStream err() {
        return err;
    }

    /** Waits. An interrupt ends the command. */
    public static void pause(long ms) {
        try {
            Thread.sleep(ms);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw CommandFailure.refused("interrupted");
        }
    }
}
