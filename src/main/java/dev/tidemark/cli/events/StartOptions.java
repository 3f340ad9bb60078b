package dev.tidemark.cli.events;

import dev.tidemark.cli.terminal.CollectionHint;
import dev.tidemark.cli.terminal.CommandFailure;
import dev.tidemark.cli.terminal.ServerOptions;
import dev.tidemark.cli.terminal.Terminal;
import dev.tidemark.cli.terminal.TimeArgument;
import dev.tidemark.client.Event;
import dev.tidemark.client.EventReader;
import dev.tidemark.client.Follow;
import dev.tidemark.client.ReadRange;
import dev.tidemark.client.TidemarkClient;
import dev.tidemark.client.TidemarkException;
import dev.tidemark.event.id.Problem;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** The options of {@code tail} and {@code read} that say where reading starts. */
final class StartOptions {
    @Option(names = "--after", paramLabel = "CURSOR", description = "Start after this cursor or event id.")
    private @Nullable String after;

    @Option(
            names = {"--from", "--since"},
            paramLabel = "TIME",
            description = "Start at this time: " + TimeArgument.FORMS + ".")
    private @Nullable String from;

    @Option(names = "--wait", description = "Wait for a stream that doesn't exist yet, as --follow always does.")
    private boolean waits;

    @Mixin
    WaitLimit waitLimit = new WaitLimit();

    /** The note for a stream that is waited for. */
    static String waitingFor(String stream) {
        return CollectionHint.after("there is no stream '" + Problem.quote(stream) + "' yet; waiting for it");
    }

    /** With {@code --wait}, returns once the stream exists. */
    void await(ServerOptions server, String stream, Terminal terminal) {
        if (waits || waitLimit.time() != null) {
            long beganNs = System.nanoTime();
            boolean unused = server.ask(client -> {
                for (boolean first = true; !exists(client, stream); first = false) {
                    if (first) {
                        terminal.note(waitingFor(stream));
                    }
                    waitLimit.pause(stream, beganNs);
                }
                return true;
            });
        }
    }

    private static boolean exists(TidemarkClient client, String stream) {
        try {
            var unused = client.seam(stream);
            return true;
        } catch (TidemarkException e) {
            if (e.type().equals("urn:tidemark:problem:not_found")) {
                return false;
            }
            throw e;
        }
    }

    boolean isGiven() {
        return after != null || from != null;
    }

    /** Narrows a range to begin at this start. */
    ReadRange of(ReadRange range, TimeCheck check) {
        ReadRange behind = range.parameter("after", after);
        return from == null
                ? behind
                : behind.parameter("from", TimeArgument.parameter(check.parseStart("--from", from)));
    }

    /**
     * The start of a subscription.
     *
     * @param otherwise the start if no option names one
     */
    Follow follow(ServerOptions server, String stream, Terminal terminal, Follow otherwise) {
        if (after != null && from != null) {
            throw CommandFailure.usage("--after and --from exclude each other when following");
        }
        if (from == null) {
            return after == null ? otherwise : Follow.after(after);
        }
        TimeCheck check = new TimeCheck(terminal);
        long ms = check.parseStart("--from", from);
        return server.ask(client -> {
            check.against(client, stream);
            return at(client, stream, ms, terminal);
        });
    }

    /** Returns the start of a subscription at a time. Subscriptions begin at events, so this finds the last event before that time. */
    private static Follow at(TidemarkClient client, String stream, long ms, Terminal terminal) {
        ReadRange before = ReadRange.all()
                .parameter("to", TimeArgument.parameter(ms))
                .newestFirst()
                .limit(1)
                .takingGaps(gap -> {});
        try (EventReader last = client.read(stream, before)) {
            Event event = null;
            try {
                while (last.hasNext()) {
                    event = last.next();
                }
            } catch (TidemarkException e) {
                // With a hint, the stream's times aren't those of its events. No retry helps, and it can be followed.
                last.hint().ifPresent(terminal::note);
                if (event == null && last.hint().isEmpty()) {
                    throw e;
                }
            }
            return event == null ? Follow.earliest() : Follow.after(event.cursor());
        } catch (TidemarkException e) {
            if (e.status() == 404) {
                return Follow.earliest();
            }
            throw e;
        }
    }
}
