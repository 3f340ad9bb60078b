package dev.tidemark.keeper.stripe;

import dev.tidemark.event.Event;
import dev.tidemark.event.id.EventId;
import dev.tidemark.event.id.Position;
import dev.tidemark.keeper.KeeperStream;
import dev.tidemark.keeper.append.AppendQueue;
import dev.tidemark.runtime.Clock;

/**
 * The position up to which a stripe's order is final: no new event gets an id at or below it. It never goes back. In a
 * stream with one stripe and no acceptance window, it is the newest event. Owned by the {@link StripeMemory}; on the
 * keeper's event loop.
 *
 * <p>In other streams, it is the lowest of three positions: just below the lowest id in flight, the end of the last
 * millisecond before clock − window, and the stream's newest event. So the frontier doesn't advance while nothing is
 * stored, and a clock that was wrong meanwhile leaves no trace.
 *
 * <p>A member of a spread stream counts the position that it was asked to reach as the stream's newest event.
 */
public final class StripeFrontier {
    /**
     * Shortest pause between two steps that put a member's ids ahead of the clock. So members can't push each other
     * ever further ahead.
     */
    private static final long STEP_AHEAD_MS = 2;

    private final StripeContext context;
    private final KeeperStream stream;
    private final Clock clock;
    private final AppendQueue queue;

    private Position frontier;
    /** Id of the newest acknowledged event. */
    private Position tail;
    /**
     * The newest acknowledged entry of the stream that this stripe knows of. {@link #newestNs} is when it learned of
     * that entry.
     */
    private Position newest;

    /** Monotonic time at which {@link #newest} last changed. */
    private long newestNs;

    /** The wall clock minus the window: events that claim a later time are inside the window. */
    private long openFromMs = Long.MIN_VALUE;

    /** Monotonic time of the last step that put ids ahead of the clock. */
    private long steppedNs;

    /**
     * @param queue the appends in flight, which hold back the frontier
     * @param frontier where the frontier begins
     * @param tail the newest acknowledged event
     */
    StripeFrontier(StripeContext context, AppendQueue queue, Position frontier, Position tail) {
        this.context = context;
        this.stream = context.stream;
        this.clock = context.clock;
        this.queue = queue;
        this.frontier = frontier;
        this.tail = tail;
        this.newest = tail;
        this.newestNs = clock.monotonicNs();
        this.steppedNs = newestNs - STEP_AHEAD_MS * 1_000_000;
    }

    public Position position() {
        return frontier;
    }

    /** Id of the newest acknowledged event. */
    Position tail() {
        return tail;
    }

    /** Earliest claimed time inside the window, when the frontier was last moved. */
    long openFromMs() {
        return openFromMs;
    }

    /** Records an event that was acknowledged, or found at the opening. */
    void acknowledged(Event event) {
        tail = Position.max(tail, event.id());
        reached(event.entry());
    }

    /** Moves the frontier of an adopted stream to the end of a loss. */
    void pass(Position lostThrough) {
        frontier = Position.max(frontier, lostThrough);
    }

    /** Records an acknowledged entry of any stripe of the stream, if it is the newest. */
    private void reached(Position entry) {
        if (entry.isAfter(newest)) {
            newest = entry;
            newestNs = clock.monotonicNs();
        }
    }

    /**
     * Moves the frontier as far as possible now.
     *
     * @param windowed true if an event may come below existing ones
     */
    void advance(boolean windowed) {
        boolean several = stream.stripes() > 1;
        // The plain case: each event is final on arrival. stream.reached() is ZERO, except in a member of a spread
        // stream.
        if (!several && !windowed) {
            frontier = Position.max(frontier, tail);
            reach(stream.reached());
            return;
        }
        long windowMs = stream.settings().acceptanceWindowMs();
        Position streamNewest = several ? stream.newest() : Position.max(tail, stream.reached());
        // This stripe's new ids must not lie before the stream's newest event, and need a reservation there.
        context.raiseIdTime(streamNewest.ms());
        context.loop.reservation.raiseIfNear(streamNewest.ms());
        reached(streamNewest);
        openFromMs = clock.wallMs() - windowMs;
        // The usual target is the clock minus the window, but not beyond the newest event. The second branch is for a
        // single stripe whose window was removed: all its events are final.
        Position target = several || windowMs > 0 ? Position.min(EventId.lastBefore(openFromMs), newest) : tail;
        if (clock.monotonicNs() - newestNs > windowMs * 1_000_000) {
            // Nothing has arrived for a whole window, so all events are final. The wall clock alone wouldn't show that
            // while ids are ahead of it, as after a kill.
            target = Position.max(target, newest);
        }
        // Ids that are ahead of the clock also move the frontier while events keep arriving: no later event gets an id
        // more than one window below the newest entry.
        target = Position.max(target, EventId.lastBefore(newest.ms() - windowMs));
        // After a kill, the next process begins its frontier at the id reservation's limit. A frontier beyond that
        // limit would then go back, so stay below it.
        raise(Position.min(target, EventId.lastBefore(context.loop.reservation.limitMs() - 1)));
        // If memory or Redis is short, or Redis has lost events, the window was ended early up to this position.
        raise(stream.folding.finalEarly());
    }

    /**
     * Puts this stripe's next id after the newest event of the other stripes, while ids are ahead of the clock.
     * Otherwise all stripes would use the same millisecond until the clock arrives, and their events would sort by
     * stripe number, and not by arrival. Used for streams with a window.
     */
    public void passOtherStripes() {
        Position last = stream.newest();
        long wallMs = clock.wallMs();
        if (last.ms() > wallMs && last.isAfter(context.mint.last())) {
            // Step into the next millisecond at most once in STEP_AHEAD_MS, so that the clock still catches up.
            boolean steps = Math.abs(wallMs - stream.idsSteppedMs) >= STEP_AHEAD_MS;
            if (steps) {
                stream.idsSteppedMs = wallMs;
            }
            context.raiseIdTime(last.ms() + (steps ? 1 : 0));
        }
    }

    /** Moves the frontier of a member without a window to another member's event, as far as possible now. */
    private void reach(Position target) {
        if (!target.isAfter(frontier)) {
            return;
        }
        // To make the target final, all new ids must lie in a later millisecond. If that is ahead of the present time
        // for ids, it is a step ahead, and those are limited. A later tick tries again.
        long aboveMs = target.ms() + 1;
        if (aboveMs > context.nowMs()) {
            if (context.sinceMs(steppedNs) < STEP_AHEAD_MS) {
                return;
            }
            steppedNs = clock.monotonicNs();
        }
        context.raiseIdTime(aboveMs);
        context.loop.reservation.raiseIfNear(aboveMs);
        raise(Position.min(target, EventId.lastBefore(context.loop.reservation.limitMs() - 1)));
    }

    /** Moves the frontier to {@code target}, or as near as the appends in flight allow. A stopped keeper's frontier stays for its successor. */
    void raise(Position target) {
        if (context.loop.isStopped()) {
            return;
        }
        Position allowed = EventId.lastBelow(queue.lowestIdInFlight());
        frontier = Position.max(frontier, Position.min(target, allowed));
    }
}
