package dev.tidemark.ingest.body;

import dev.tidemark.event.Limits;
import dev.tidemark.event.NewEvent;
import dev.tidemark.event.id.Problem;
import dev.tidemark.event.id.StreamName;
import java.util.ArrayList;
import java.util.List;

/** The events for one stream in a body for many, in the order of their lines. Filled by one thread. */
public final class StreamLines {
    private final StreamName stream;
    private final List<NewEvent> events = new ArrayList<>(1);
    private int bytes;

    StreamLines(StreamName stream) {
        this.stream = stream;
    }

    public StreamName stream() {
        return stream;
    }

    public List<NewEvent> events() {
        return events;
    }

    /** @param lineBytes length of the event's line, without the line end */
    void add(NewEvent event, int lineBytes) {
        bytes += lineBytes;
        if (bytes > Limits.PART_BYTES_MAX) {
            throw tooLarge("part_bytes", Limits.PART_BYTES_MAX, "bytes of lines", event.line());
        }
        if (events.size() == Limits.PART_EVENTS_MAX) {
            throw tooLarge("part_events", Limits.PART_EVENTS_MAX, "events", event.line());
        }
        events.add(event);
    }

    private Problem tooLarge(String limit, int max, String what, int line) {
        return Problem.tooLarge(
                        limit,
                        max,
                        "line " + line + " is too much for stream '" + stream + "'; at most " + max + " " + what
                                + " are allowed for one stream here, and more at /v1/streams/{stream}/events")
                .with("line", line);
    }
}
