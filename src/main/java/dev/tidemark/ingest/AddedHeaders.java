package dev.tidemark.ingest;

import dev.tidemark.event.Headers;
import dev.tidemark.event.Limits;
import dev.tidemark.event.NewEvent;
import dev.tidemark.event.id.Problem;
import dev.tidemark.ingest.body.BodyParser;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import org.jspecify.annotations.Nullable;

/**
 * Adds the headers that don't come from a request's body: those of the parameter {@code headers}, and the sender. Neither is part of the request's hash.
 * Every route that takes envelopes must pass its events through here, or a writer could choose a sender. Any thread.
 */
final class AddedHeaders {
    private AddedHeaders() {}

    /**
     * The events with all their headers; the same list if they have none. The caller checks the right to import.
     *
     * @param kept see {@link BodyOptions#added}
     * @throws Problem bad request, or too large
     */
    static List<NewEvent> to(
            List<NewEvent> events, @Nullable Map<String, String> kept, Sender sender, BodyParser parser) {
        if (kept == null && !sender.onlyAppends() && !Headers.areIn(events)) {
            return events;
        }
        List<NewEvent> all = new ArrayList<>(events.size());
        String sentType = "";
        String type = "";
        long bytes = 0;
        for (NewEvent sent : events) {
            // Neighbours with equal headers share one string.
            if (!sent.type().equals(sentType)) {
                sentType = sent.type();
                try {
                    type = typeOf(sent, kept, sender);
                } catch (Problem e) {
                    throw kept == null ? BodyParser.onLine(e, sent.line()) : e.with("parameter", "headers");
                }
            }
            NewEvent event = new NewEvent(
                    sent.payload(), type, sent.time(), sent.importId(), sent.line(), sent.rescueLate(), sent.key());
            bytes += event.bytes();
            parser.checkSize(event.bytes(), event.line());
            parser.checkTotal(bytes);
            all.add(event);
        }
        return all;
    }

    /** Like {@link #to}, for a {@link Part}. Stored headers can be longer than sent ones, and the part must still fit a call between nodes. */
    static List<NewEvent> toPart(List<NewEvent> events, Sender sender, BodyParser parser) {
        List<NewEvent> all = to(events, null, sender, parser);
        SharedParts.checkSize(NewEvent.bytes(all), Limits.PART_BYTES_MAX, "bytes");
        return all;
    }

    private static String typeOf(NewEvent event, @Nullable Map<String, String> kept, Sender sender) {
        if (kept == null && !sender.onlyAppends() && !event.type().contains(Headers.SENDER)) {
            return event.type();
        }
        SortedMap<String, String> headers = Headers.split(event.type());
        headers.putAll(kept == null ? Map.of() : kept);
        if (sender.onlyAppends()) {
            headers.putIfAbsent(Headers.SENDER, "");
        }
        if (headers.remove(Headers.SENDER, "")) {
            String name = sender.name();
            if (name == null) {
                throw Problem.badRequest("the header '" + Headers.SENDER
                        + "' needs a token of auth.tokens_file, or a JSON Web Token with 'sub'");
            }
            Headers.add(headers, Headers.SENDER, name);
        } else if (headers.containsKey(Headers.SENDER) && event.importId() == null) {
            throw Problem.badRequest(
                    "the header '" + Headers.SENDER + "' must be empty, because the server fills in its value");
        }
        if (kept != null) {
            TraceState.shorten(headers);
        }
        return Headers.join(Headers.strip(event.type()), headers);
    }
}
