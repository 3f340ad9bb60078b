package dev.tidemark.ingest;

import dev.tidemark.event.Event;
import dev.tidemark.event.NewEvent;
import dev.tidemark.event.id.EventId;
import java.time.Instant;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Warns a sender whose events lie far from the times that they claim, because a range by those times won't find them. */
final class TimeHint {
    private static final long FAR_MS = 3_600_000;

    private TimeHint() {}

    /**
     * The hint for events that were stored; null if there is nothing to say.
     *
     * @param ids those of the events; a repeated request may know only the first and the last
     */
    static @Nullable String of(List<NewEvent> events, List<EventId> ids) {
        for (int i = 0; i < events.size(); i++) {
            NewEvent event = events.get(i);
            if (event.time() == Event.NO_TIME || event.importId() != null) {
                continue;
            }
            long aheadMs =
                    event.time() - ids.get(ids.size() == events.size() ? i : 0).ms();
            if (Math.abs(aheadMs) > FAR_MS) {
                return "An event claims the time " + Instant.ofEpochMilli(event.time())
                        + ", but 'from' and 'to' find it under its time of arrival."
                        + (aheadMs > 0
                                ? ""
                                : " To load history under its own times (from 2024 on), use 'tidemark import STREAM FILE --by-time'.");
            }
        }
        return null;
    }
}
