package dev.tidemark.cli.events;

import dev.tidemark.cli.terminal.ServerOptions;
import dev.tidemark.client.Event;
import dev.tidemark.client.TidemarkClient;
import dev.tidemark.client.TidemarkException;
import dev.tidemark.event.Limits;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The option {@code --no-finish} of {@code tail} and {@code read}. The server counts the finish as an event, so one more is requested for it. */
final class FinishOption {
    @Option(names = "--no-finish", description = "Don't print or count the event that finishes the stream.")
    boolean omitted;

    /** Prepares the printer for a range, and returns the limit to request; null for none. */
    @Nullable
    String limit(@Nullable String wanted, EventPrinter printer) {
        if (!omitted) {
            return wanted;
        }
        long events = wanted == null ? Long.MAX_VALUE : Long.parseLong(wanted);
        printer.omitFinish(events);
        return events == 0 || events == Long.MAX_VALUE ? wanted : Long.toString(events + 1);
    }

    /** Prepares the printer for a tail, and returns the number of events to request. */
    long newest(long wanted, EventPrinter printer, ServerOptions server, String stream) {
        if (!omitted) {
            return wanted;
        }
        printer.omitFinish(Long.MAX_VALUE);
        boolean hasRoom = wanted > 0 && wanted < Limits.TAIL_MAX;
        return hasRoom && server.ask(client -> isFinished(client, stream)) ? wanted + 1 : wanted;
    }

    private static boolean isFinished(TidemarkClient client, String stream) {
        try {
            return client.tail(stream, 1).events().stream().anyMatch(Event::isFinish);
        } catch (TidemarkException e) {
            if (e.status() == 404) {
                // The command itself waits for the stream, or reports that it is missing.
                return false;
            }
            throw e;
        }
    }
}
