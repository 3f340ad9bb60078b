package dev.tidemark.cli.events;

import dev.tidemark.cli.terminal.CommandFailure;
import dev.tidemark.cli.terminal.Terminal;
import dev.tidemark.client.Event;
import dev.tidemark.client.Follow;
import dev.tidemark.client.Gap;
import dev.tidemark.client.Matches;
import dev.tidemark.client.Subscriber;
import dev.tidemark.client.Subscription;
import dev.tidemark.client.Tail;
import dev.tidemark.client.TidemarkClient;
import dev.tidemark.client.TidemarkException;
import dev.tidemark.event.id.Problem;
import java.time.Duration;
import java.util.concurrent.CompletionException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * Follows a stream across restarts of the server. If the server is unreachable at the first try, the run fails, because the address may be wrong. While the
 * subscription runs, the terminal belongs to its thread.
 */
final class FollowRun implements Subscriber {
    private static final String TIDEMARKS = "urn:tidemark:problem:";
    static final long POLL_MS = 500;

    /** Receives the failure that ends the subscription, on the subscription's thread. */
    Consumer<TidemarkException> onFailure = why -> {};

    /** Set once Tidemark has responded in any way, so that the address is right. The runs of one connection share it. */
    AtomicBoolean everResponded = new AtomicBoolean();

    private final TidemarkClient server;
    private final Terminal terminal;
    private final EventPrinter printer;
    private final WaitLimit waitLimit;
    private boolean everConnected;
    private boolean outageReported;

    FollowRun(TidemarkClient server, Terminal terminal, EventPrinter printer, WaitLimit waitLimit) {
        this.waitLimit = waitLimit;
        this.server = server;
        this.terminal = terminal;
        this.printer = printer;
    }

    /**
     * Prints the events that {@code from} names, and then new ones. Waits for a stream that doesn't exist yet. Ends with the stream's finish, by {@link
     * Terminal.Closed}, or by a failure.
     *
     * @param earliest the start in a stream that is created meanwhile: all its events are new
     * @throws CommandFailure if the server refuses, or was unreachable at the first try; at the finish, if there was a gap
     */
    void run(String stream, Follow from, Follow earliest) {
        if (follow(stream, from)) {
            await(stream, earliest);
        }
    }

    /**
     * Prints the newest matches, and then new ones. Otherwise like {@link #run(String, Follow, Follow)}.
     *
     * @param options applies the search's view and filter to a subscription
     */
    void run(NewestMatches search, UnaryOperator<Follow> options) {
        Matches matches = find(search);
        if (matches == null) {
            await(search.stream(), options.apply(Follow.earliest()));
            return;
        }
        Tail found = matches.tail();
        found.gaps().forEach(printer::note);
        found.events().stream().filter(event -> !event.isFinish()).forEach(printer::print);
        terminal.flush();
        printer.noteIncomparable(matches.incomparable());
        if (!found.complete()) {
            terminal.note(printer.incomplete(found));
        }
        run(search.stream(), options.apply(Follow.after(found.cursor())), options.apply(Follow.earliest()));
    }

    /** Searches until all parts of the stream are reachable. Returns null if the stream doesn't exist. */
    private @Nullable Matches find(NewestMatches search) {
        for (; ; Terminal.pause(POLL_MS)) {
            terminal.checkOutput();
            try {
                Matches matches = search.find(server, () -> everConnected = true);
                Tail found = matches.tail();
                if (found.complete() || found.next() != null || !found.gaps().isEmpty()) {
                    return matches;
                }
                reportOutage("the server can't search all events now");
            } catch (TidemarkException e) {
                boolean isRightAddress = isRightAddress(e);
                if (e.status() == 404 && !everConnected && !e.retryable()) {
                    return null;
                }
                if (!e.retryable() || !isRightAddress) {
                    throw CommandFailure.of(e, server.toString(), line -> line);
                }
                reportOutage(e.status() > 0 ? CommandFailure.refusal(e, line -> line) : e.detail());
            }
        }
    }

    private void await(String stream, Follow earliest) {
        terminal.note(StartOptions.waitingFor(stream));
        long beganNs = System.nanoTime();
        do {
            terminal.checkOutput();
            waitLimit.pause(stream, beganNs);
        } while (follow(stream, earliest));
    }

    /** Follows the stream as long as it lasts. Returns true if it doesn't exist. */
    private boolean follow(String stream, Follow from) {
        try (Subscription subscription = server.subscribe(stream, from, this)) {
            terminal.awaitWhileRead(subscription.done());
            subscription.done().join();
            printer.checkNoGap();
            return false;
        } catch (CompletionException e) {
            if (!everConnected && e.getCause() instanceof TidemarkException refused && refused.status() == 404) {
                boolean unused = isRightAddress(refused);
                return true;
            }
            throw failure(e.getCause());
        }
    }

    private boolean isRightAddress(TidemarkException why) {
        if (why.type().startsWith(TIDEMARKS)) {
            everResponded.set(true);
        }
        return everConnected || everResponded.get();
    }

    static RuntimeException failure(@Nullable Throwable why) {
        if (why instanceof TidemarkException end) {
            if (end.getCause() instanceof CommandFailure || end.getCause() instanceof Terminal.Closed) {
                return (RuntimeException) end.getCause();
            }
            if (CommandFailure.isAboutFilter(end)) {
                return CommandFailure.wrongFilter(end);
            }
            return CommandFailure.refused(end.status() > 0 ? describeRefusal(end) : end.detail());
        }
        return new IllegalStateException("a subscription ended without saying why", why);
    }

    // ---- calls from the subscription, on its thread

    @Override
    public void connected() {
        everConnected = true;
        everResponded.set(true);
        outageReported = false;
    }

    @Override
    public void waiting() {
        everConnected = true;
        everResponded.set(true);
        printer.note("there is no such stream yet; waiting for it");
    }

    @Override
    public void event(Event event) {
        printer.print(event);
        terminal.flush();
    }

    @Override
    public void tailIncomplete(@Nullable String next) {
        printer.note("the search for the first events has stopped early, so older ones may be missing");
    }

    @Override
    public void onFinish(String reason) {
        printer.note("the stream is finished: " + Problem.visible(reason));
    }

    @Override
    public void gap(Gap gap) {
        printer.note(gap);
    }

    @Override
    public void disconnected(TidemarkException why, Duration retryIn) {
        if (!isRightAddress(why)) {
            throw notThere(why);
        }
        // Don't report the renewal of a token. If the new one is refused too, the run ends and says so.
        if (why.status() != 401) {
            reportOutage(why.status() > 0 ? describeRefusal(why) : why.detail());
        }
    }

    private void reportOutage(String reason) {
        if (!outageReported) {
            outageReported = true;
            printer.note(reason + "; trying again");
        }
    }

    @Override
    public void ended(@Nullable TidemarkException why) {
        if (why != null) {
            onFailure.accept(why);
        }
    }

    private CommandFailure notThere(TidemarkException why) {
        if (why.status() > 0) {
            return CommandFailure.refused(describeRefusal(why));
        }
        return why.type().equals(TidemarkException.NOT_CONNECTED)
                ? CommandFailure.of(why, server.toString(), line -> line)
                : CommandFailure.notReachable(why.detail());
    }

    /** Describes a refusal by the server in one line. */
    private static String describeRefusal(TidemarkException why) {
        return why.field("title") == null
                ? "the server refused the subscription with HTTP status " + why.status()
                : "the server ended the subscription: " + CommandFailure.refusal(why, line -> line);
    }
}
