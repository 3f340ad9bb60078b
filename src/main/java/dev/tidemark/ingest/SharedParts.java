package dev.tidemark.ingest;

import dev.tidemark.event.Headers;
import dev.tidemark.event.Limits;
import dev.tidemark.event.NewEvent;
import dev.tidemark.event.Producer;
import dev.tidemark.event.ProducerRequest;
import dev.tidemark.event.id.Problem;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.ingest.body.BodyAdvice;
import dev.tidemark.ingest.body.BodyFormat;
import dev.tidemark.ingest.body.BodyParser;
import dev.tidemark.ingest.body.FramedPart;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The appends that share a request, each of which fails alone. A part is parsed and hashed as on its stream's own route, so that a retry
 * may take either route. Read on any thread, and then owned by the request's event loop.
 */
final class SharedParts {
    /** A part that is ready to be stored, or else its refusal. */
    private record Entry(
            String stream,
            @Nullable Part part,
            @Nullable Problem refusal,
            @Nullable String hint) {
        static Entry refused(String stream, Problem refusal) {
            return new Entry(stream, null, BodyReading.storedNothing(refusal), null);
        }
    }

    private final List<Entry> entries = new ArrayList<>();

    /**
     * Reads an unpacked body. The parts replace the body in the request's share of memory.
     *
     * @throws Problem if the request fails as a whole
     */
    SharedParts(byte[] body, long time, ManyRequest request, Limits limits) {
        BodyParser parser = new BodyParser(limits);
        long bytes = 0;
        long eventBytes = 0;
        boolean hasHeaders = false;
        int events = 0;
        for (FramedPart framed : FramedPart.all(body)) {
            Entry entry;
            try {
                entry = read(framed, body, time, request, parser);
            } catch (Problem refusal) {
                entry = Entry.refused(framed.stream(), refusal);
            }
            entries.add(entry);
            List<NewEvent> own = entry.part == null ? List.of() : entry.part.events();
            bytes += ManyAppends.heapBytes(own) + framed.stream().length();
            eventBytes += NewEvent.bytes(own);
            hasHeaders |= Headers.areIn(own);
            if (hasHeaders) {
                parser.checkTotal(eventBytes);
            }
            events += own.size();
            if (events > limits.batchEventsMax()) {
                throw Problem.tooLarge(
                        "limits.batch_events",
                        limits.batchEventsMax(),
                        "at most " + limits.batchEventsMax()
                                + " events are allowed in a request (limits.batch_events)");
            }
        }
        request.share().need(bytes);
    }

    private static Entry read(FramedPart framed, byte[] whole, long time, ManyRequest request, BodyParser parser) {
        StreamName stream = StreamName.ofUser(framed.stream());
        Map<String, String> head = framed.head();
        Producer producer =
                new ProducerHeaders(head.get("producer"), head.get("epoch"), head.get("seq"), null).producer();
        BodyFormat format = BodyFormat.of(head.get("content_type"));
        byte[] body = format.decode(Arrays.copyOfRange(whole, framed.from(), framed.to()));
        checkSize(body.length, Limits.PART_BYTES_MAX, "bytes");
        List<NewEvent> events = parser.parse(format, body, time);
        checkSize(events.size(), Limits.PART_EVENTS_MAX, "events");
        Sender sender = request.senders().apply(stream);
        if (events.get(0).importId() != null && !sender.onlyAppends()) {
            throw new Problem(
                    Problem.Kind.BAD_BODY, "events with ids are an import; send them to /v1/streams/{stream}/events");
        }
        sender.check(events, request.lifetimes());
        events = AddedHeaders.toPart(events, sender, parser);
        ProducerRequest ofKeys = sender.requestOfKeys(events, producer, request.connection());
        Part part = new Part(
                stream,
                AppendRequest.WHOLE,
                request.rescueLate()
                        ? events.stream().map(NewEvent::rescuedIfLate).toList()
                        : events,
                producer == null
                        ? ofKeys
                        : sender.request(producer, StreamIngest.hash(format, time, null, body), request.connection()),
                request.connection(),
                Map.copyOf(request.lifetimes()),
                sender.onlyAppends(),
                /* archived= */ false);
        String hint = events.size() == 1 ? BodyAdvice.ofOneEvent(format, head.containsKey("content_type"), body) : null;
        return new Entry(framed.stream(), part, null, hint);
    }

    static void checkSize(long size, int max, String unit) {
        if (size > max) {
            throw Problem.tooLarge(
                    "part_" + unit,
                    max,
                    "at most " + max + " " + unit + " are allowed in a part, and more at /v1/streams/{stream}/events");
        }
    }

    /** Refuses the parts that the client may not write, and returns those that are left to store. */
    List<Part> permitted(Consumer<StreamName> mustWrite) {
        List<Part> parts = new ArrayList<>(entries.size());
        for (int i = 0; i < entries.size(); i++) {
            Part part = entries.get(i).part;
            try {
                if (part != null) {
                    mustWrite.accept(part.stream());
                    parts.add(part);
                }
            } catch (Problem refusal) {
                entries.set(i, Entry.refused(entries.get(i).stream, refusal));
            }
        }
        return parts;
    }

    /** The outcomes of all parts, given those of the {@link #permitted} ones. */
    List<PartOutcome> outcomes(List<PartOutcome> ofPermitted) {
        Iterator<PartOutcome> next = ofPermitted.iterator();
        List<PartOutcome> all = new ArrayList<>(entries.size());
        for (Entry entry : entries) {
            PartOutcome outcome =
                    entry.refusal == null ? next.next() : new PartOutcome.Failed(entry.stream, entry.refusal);
            all.add(
                    entry.hint != null && outcome instanceof PartOutcome.Stored stored
                            ? new PartOutcome.Stored(stored.result().hinting(entry.hint))
                            : outcome);
        }
        return all;
    }
}
