package dev.tidemark.cli.events;

import dev.tidemark.cli.terminal.CollectionHint;
import dev.tidemark.cli.terminal.CommandFailure;
import dev.tidemark.cli.terminal.Terminal;
import dev.tidemark.client.Consume;
import dev.tidemark.client.Event;
import dev.tidemark.client.Gap;
import dev.tidemark.client.Handler;
import dev.tidemark.client.NotTried;
import dev.tidemark.client.Postponement;
import dev.tidemark.client.Rejection;
import dev.tidemark.client.TidemarkClient;
import dev.tidemark.client.TidemarkException;
import dev.tidemark.client.Worker;
import java.io.IOException;
import java.time.Duration;
import java.util.HashSet;
import java.util.Set;
import java.util.concurrent.CompletionException;
import org.jspecify.annotations.Nullable;

/**
 * Runs the worker of {@code consume}, across restarts of the server. If the server is unreachable at the first try, the run fails, because the address may be
 * wrong. While the worker runs, its threads use the terminal under this object's lock.
 */
final class ConsumeRun implements Handler {
    /** The exit code with which a command makes a dead letter: {@code EX_DATAERR} of sysexits.h. */
    static final int REJECTS = 65;

    /** The exit code that postpones, with {@code --postpone}: {@code EX_TEMPFAIL}. */
    static final int POSTPONES = 75;

    private static final String TIDEMARKS = "urn:tidemark:problem:";

    private final TidemarkClient server;
    private final Terminal terminal;
    private final EventPrinter printer;
    private final @Nullable JobCommand command;
    private final @Nullable Postponement postponement;

    private final Set<String> reportedTroubles = new HashSet<>();
    private boolean everResponded;
    private boolean outageReported;

    /** @param command null to print the events */
    ConsumeRun(
            TidemarkClient server,
            Terminal terminal,
            EventPrinter printer,
            @Nullable JobCommand command,
            @Nullable Postponement postponement) {
        this.postponement = postponement;
        this.server = server;
        this.terminal = terminal;
        this.printer = printer;
        this.command = command;
    }

    /** Consumes until the worker ends. A signal that stops the process lets the current event finish, and releases the others. */
    void run(String stream, String group, Consume options, boolean untilDone) {
        Worker worker = server.consume(stream, group, options, this);
        Thread atStop = new Thread(worker::close, "stopped");
        Runtime.getRuntime().addShutdownHook(atStop);
        if (untilDone) {
            PauseNote.watch(server.group(stream, group), worker.done(), this::onTrouble);
        }
        try {
            if (command == null) {
                terminal.awaitWhileRead(worker.done());
            }
            worker.done().join();
            printer.checkNoGap();
        } catch (Terminal.Closed | CommandFailure e) {
            worker.close();
            throw e;
        } catch (CompletionException e) {
            throw e.getCause() instanceof TidemarkException end ? failure(end) : e;
        } finally {
            StopSignal.remove(atStop);
        }
    }

    private RuntimeException failure(TidemarkException end) {
        if (end.getCause() instanceof CommandFailure || end.getCause() instanceof Terminal.Closed) {
            return (RuntimeException) end.getCause();
        }
        return CommandFailure.of(end, server.toString(), line -> line);
    }

    // ---- calls from the worker, on its threads

    @Override
    public void handle(Event event) throws IOException, InterruptedException {
        int exitCode;
        try {
            exitCode = command == null ? print(event) : command.run(event);
        } catch (CommandFailure | Terminal.Closed e) {
            // The event didn't cause this failure. Counting it would turn all events into dead letters.
            throw new NotTried(e);
        }
        if (exitCode == REJECTS) {
            throw new Rejection("exit code " + exitCode);
        }
        if (exitCode == POSTPONES && postponement != null) {
            throw postponement;
        }
        if (exitCode != 0) {
            throw new IOException("exit code " + exitCode);
        }
    }

    private synchronized int print(Event event) {
        printer.print(event);
        terminal.flush();
        return 0;
    }

    @Override
    public synchronized void failed(Event event, Exception why) {
        terminal.note(event.id() + ": " + why.getMessage() + " in delivery " + event.deliveries()
                + (why instanceof Rejection ? "; it is a dead letter" : ""));
    }

    @Override
    public synchronized void onDeadLetter(Event event, Exception why) {
        if (!(why instanceof Rejection)) {
            terminal.note(event.id() + ": that was its last delivery; it is a dead letter");
        }
    }

    @Override
    public synchronized void onTrouble(String trouble) {
        if (reportedTroubles.add(trouble)) {
            terminal.note(trouble);
        }
    }

    @Override
    public synchronized void gap(Gap gap) {
        printer.note(gap);
    }

    @Override
    public synchronized void connected() {
        everResponded = true;
        outageReported = false;
    }

    @Override
    public synchronized void disconnected(TidemarkException why, Duration retryIn) {
        everResponded |= why.type().startsWith(TIDEMARKS);
        if (!everResponded) {
            throw CommandFailure.of(why, server.toString(), line -> line);
        }
        if (!outageReported) {
            outageReported = true;
            terminal.note(CollectionHint.after(why.detail()
                    + (why.status() == 404 && !why.retryable() ? " yet; waiting for it" : "; trying again")));
        }
    }

    @Override
    public void ended(@Nullable TidemarkException why) {
        // The command reports the end.
    }
}
