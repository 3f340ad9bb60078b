package dev.tidemark.keeper.stripe;

import dev.tidemark.event.Event;
import dev.tidemark.event.NewEvent;
import dev.tidemark.event.id.EventId;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.Problem;
import dev.tidemark.event.settings.Setting;
import dev.tidemark.event.settings.StreamSettings;
import dev.tidemark.runtime.Clock;
import dev.tidemark.stream.ArrivalLog;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Assigns ids to a stripe's events by the times that their writers state, or <i>claim</i>. The <i>entry id</i>, under
 * which Redis stores an event, always shows the arrival. An event inside the window gets the next free id of the
 * millisecond that it claims, but never one above its entry id. A late event keeps its entry id. Owned by the {@link
 * StripeMemory}; on the keeper's event loop.
 */
public final class AcceptanceWindow {
    private static final int SEQUENCES = 1 << EventId.SEQUENCE_BITS;
    /** Maximum number of refused lines that a problem names. */
    private static final int LINES_MAX = 100;

    private final int node;
    private final Clock clock;
    private final StripeFrontier frontier;
    /**
     * For each millisecond above the frontier, the highest sequence that this stripe has used, in an entry id or in an
     * event's id. An id consists of a millisecond, a node number and a sequence; {@link #node} is this stripe's node
     * number. A new event that claims a millisecond gets the next sequence there.
     */
    private final TreeMap<Long, Integer> used = new TreeMap<>();

    private final ArrivalLog arrivals;

    /** The result for {@link #wasLate}. */
    private boolean late;

    /** @param arrivals the arrivals above the frontier; still empty */
    AcceptanceWindow(int node, Clock clock, StripeFrontier frontier, ArrivalLog arrivals) {
        this.node = node;
        this.clock = clock;
        this.frontier = frontier;
        this.arrivals = arrivals;
    }

    /** The provisional events, and the newest arrivals. */
    ArrivalLog arrivals() {
        return arrivals;
    }

    /**
     * Marks an event's id and entry id as used. For events that the opening has found, or that were in flight when the
     * window opened.
     */
    void markUsed(Event event) {
        use(event.id());
        use(event.entry());
    }

    /** Marks an id as taken, if it has this stripe's node number and a later event could still get it. */
    private void use(Position number) {
        boolean ours = number.seq() >>> EventId.SEQUENCE_BITS == node;
        if (ours && number.ms() >= frontier.position().ms()) {
            used.merge(number.ms(), (int) (number.seq() & (SEQUENCES - 1)), Math::max);
        }
    }

    /** Returns an event's id. {@code entry} is the entry id that was just minted for the event. */
    public Position place(NewEvent event, Position entry, StreamSettings settings) {
        // No new event gets an id below the frontier, so forget those milliseconds.
        used.headMap(frontier.position().ms()).clear();
        use(entry);
        late = false;
        // Nothing to sort: there is no window, or the event claims no time before its arrival.
        if (settings.acceptanceWindowMs() == 0 || event.time() == Event.NO_TIME || event.time() >= entry.ms()) {
            return entry;
        }
        // An event's id is at most one window below its entry id, even if ids are ahead of the clock. Openings and
        // folds rely on that bound to know how much of the live log they must read.
        // Example: with a window of 5 s and an entry id at 20 s, a claim of 14 s is always late. One of 16 s is sorted
        // in, unless the frontier has passed it.
        long lowestMs = Math.max(frontier.openFromMs(), entry.ms() - settings.acceptanceWindowMs());
        late = event.time() <= frontier.position().ms() || event.time() < lowestMs;
        return late ? entry : firstFree(event.time(), entry);
    }

    /** True if the event of the last {@link #place} call is late. */
    public boolean wasLate() {
        return late;
    }

    /**
     * The first unused id at or after the claimed millisecond. Returns the entry id if all ids before its millisecond
     * are used.
     */
    private Position firstFree(long claimedMs, Position entry) {
        for (long ms = claimedMs; ms < entry.ms(); ms++) {
            int sequence = used.getOrDefault(ms, -1) + 1;
            if (sequence < SEQUENCES) {
                used.put(ms, sequence);
                return new Position(ms, ((long) node << EventId.SEQUENCE_BITS) | sequence);
            }
        }
        return entry;
    }

    /**
     * The refusal for the times that these events claim; null if all are accepted. The wall clock decides, whatever
     * time the stream's ids have reached. A time inside the window is accepted, and the event is late if order is
     * already final there.
     */
    @Nullable
    public Problem refusalOrNull(List<NewEvent> events, StreamSettings settings) {
        if (settings.acceptanceWindowMs() == 0) {
            return null;
        }
        long newest = clock.latestMs() + settings.futureToleranceMs();
        List<Integer> lines = new ArrayList<>();
        NewEvent first = null;
        for (NewEvent event : events) {
            if (event.time() != Event.NO_TIME && (event.time() > newest || isRefusedAsLate(event, settings))) {
                first = first == null ? event : first;
                if (lines.size() < LINES_MAX) {
                    lines.add(event.line());
                }
            }
        }
        return first == null ? null : refusal(first, lines, settings, newest);
    }

    private boolean isRefusedAsLate(NewEvent event, StreamSettings settings) {
        return settings.refusesLate() && !event.rescueLate() && event.time() < frontier.openFromMs();
    }

    private Problem refusal(NewEvent event, List<Integer> lines, StreamSettings settings, long newest) {
        boolean future = event.time() > newest;
        Setting setting = future ? Setting.FUTURE_TOLERANCE : Setting.ACCEPTANCE_WINDOW;
        String oldest = settings.refusesLate() ? text(frontier.openFromMs()) : "0001-01-01T00:00:00Z";
        String detail = "event time " + text(event.time()) + (future ? " is too far ahead" : " is too late")
                + "; accepted is " + oldest + " to " + text(newest) + " (" + setting.key() + " is "
                + setting.format(settings.value(setting))
                + (future ? "" : ", late is refuse; ?late=rescue stores it and marks it late") + ")";
        return new Problem(Problem.Kind.TIME_REFUSED, detail)
                .with("lines", lines)
                .with("time", event.time())
                .with("accepted", List.of(oldest, text(newest)))
                .with("setting", setting.key())
                .with("stored", Problem.Stored.NO.text());
    }

    private static String text(long ms) {
        return Instant.ofEpochMilli(ms).toString();
    }
}
