package dev.tidemark.cli.events;

import dev.tidemark.cli.terminal.CommandFailure;
import dev.tidemark.cli.terminal.Terminal;
import dev.tidemark.client.Event;
import dev.tidemark.client.Follow;
import dev.tidemark.client.StreamTail;
import dev.tidemark.client.Subscriptions;
import dev.tidemark.client.TidemarkClient;
import dev.tidemark.client.TidemarkException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;

/** {@code tail} for several streams. One stream's failure is printed as a note, and fails the command after the others have ended. */
final class ManyTailsRun {
    private static final int FOLLOWED_MAX = 1_000;

    private final Terminal terminal;
    private final EventForm form;
    private int failed;

    ManyTailsRun(Terminal terminal, EventForm form) {
        this.terminal = terminal;
        this.form = form;
    }

    /** Prints the newest {@code n} events of each tail. */
    void print(Stream<StreamTail> tails, int n, boolean omitsFinish) {
        tails.forEachOrdered(tail -> {
            EventPrinter printer = EventPrinter.naming(tail.stream(), terminal, form);
            List<Event> events = tail.events().stream()
                    .filter(event -> !omitsFinish || !event.isFinish())
                    .toList();
            events.subList(Math.max(0, events.size() - n), events.size()).forEach(printer::print);
            terminal.flush();
            if (!tail.complete()) {
                failed++;
                printer.note(
                        tail.problem() == null
                                ? "the answer isn't complete"
                                : CommandFailure.refusal(tail.problem(), line -> line));
            }
        });
        checkFailures();
    }

    /** Follows several streams on one connection. While the subscriptions run, the terminal belongs to their thread. */
    void follow(TidemarkClient client, List<String> streams, Follow from, WaitLimit waitLimit) {
        if (streams.size() > FOLLOWED_MAX) {
            throw CommandFailure.usage(
                    "--follow takes at most " + FOLLOWED_MAX + " streams; for more, use a collection");
        }
        Duration limit = waitLimit.time();
        Follow waiting = limit == null ? from.waiting() : from.waiting(limit);
        CompletableFuture<Void> stopped = new CompletableFuture<>();
        AtomicBoolean everResponded = new AtomicBoolean();
        try (Subscriptions many = client.subscribeMany()) {
            CompletableFuture<?>[] ends = streams.stream()
                    .map(stream -> {
                        EventPrinter printer = EventPrinter.naming(stream, terminal, form);
                        FollowRun run = new FollowRun(client, terminal, printer, waitLimit);
                        run.everResponded = everResponded;
                        run.onFailure = why -> note(why, printer, stopped);
                        return many.add(stream, waiting, run)
                                .done()
                                .thenRun(() -> failed += printer.hasPassedGap() ? 1 : 0)
                                .exceptionally(noted -> null);
                    })
                    .toArray(CompletableFuture<?>[]::new);
            CompletableFuture<Object> ended = CompletableFuture.anyOf(stopped, CompletableFuture.allOf(ends));
            terminal.awaitWhileRead(ended);
            var unused = ended.join();
        } catch (CompletionException e) {
            throw FollowRun.failure(e.getCause());
        }
        checkFailures();
    }

    private void note(TidemarkException why, EventPrinter printer, CompletableFuture<Void> stopped) {
        if (why.status() == 0 || why.status() == 401 || CommandFailure.isAboutFilter(why)) {
            stopped.completeExceptionally(why);
        } else {
            failed++;
            printer.note(CommandFailure.refusal(why, line -> line));
        }
    }

    private void checkFailures() {
        if (failed > 0) {
            throw CommandFailure.refused(
                    "events of " + (failed == 1 ? "1 stream" : failed + " streams") + " may be missing");
        }
    }
}
