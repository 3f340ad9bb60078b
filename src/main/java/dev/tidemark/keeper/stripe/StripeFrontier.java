package dev.tidemark.keeper.stripe;

import dev.tidemark.event.Event;
import dev.tidemark.event.id.EventId;
import dev.tidemark.event.id.Position;
import dev.tidemark.keeper.KeeperStream;
import dev.tidemark.keeper.append.AppendQueue;
import dev.tidemark.runtime.Clock;

/**
 * The position up to which a stripe's order is final: no new event gets an id at or below it. It never goes back. Owned
 * by the {@link StripeMemory}; on the keeper's event loop.
 *
 * <p>With one stripe and no acceptance window, the frontier is simply the newest event. With a window or with several
 * stripes, it is usually the lowest of three positions:
 *
 * <ul>
 *   <li>The clock minus the window. With a window of 5 s at 12:00:20, a new event may still be sorted in at 12:00:15.
 *   <li>Just below the lowest id in flight, because Redis may still store that event.
 *   <li>The newest event of the whole stream. So the frontier rests while nothing is appended. Otherwise a clock that
 *       jumps ahead for a while would take the frontier with it, and with the frontier all later ids.
 * </ul>
 *
 * <p>Ids can be <i>ahead of the clock</i>: after a kill they begin at the id reservation, which lies in the future. The
 * clock then says too little, and {@link #advance} also goes by the newest entry.
 *
 * <p>A member of a spread stream may be asked to <i>reach</i> another member's event: to move its own frontier up to
 * there, so that a reader can merge the members. That position then counts as the stream's newest event.
 */
public final class StripeFrontier {
    /**
     * Shortest pause between two <i>steps</i>. A step moves the time of new ids one millisecond past an event of
     * another stripe or member, and ahead of the clock. With at most one step in 2 ms, the clock catches up. Without a
     * pause, stripes or members could push each other ever further ahead.
     */
    private static final long STEP_AHEAD_MS = 2;

    private final StripeContext context;
    private final KeeperStream stream;
    private final Clock clock;
    private final AppendQueue queue;

    private Position frontier;
    /** Id of the newest acknowledged event. */
    private Position tail;
    /** The newest acknowledged entry of any stripe of the stream, as far as this stripe knows. */
    private Position newest;

    /** Monotonic time at which {@link #newest} last changed. */
    private long newestNs;

    /** The wall clock minus the window. An event whose own time is at least this is inside the window. */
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

    /** The earliest time of an event that is inside the window, as of the last {@link #advance}. */
    long openFromMs() {
        return openFromMs;
    }

    /** Records an event that was acknowledged, or found at the opening. */
    void acknowledged(Event event) {
        tail = Position.max(tail, event.id());
        reached(event.entry());
    }

    /** Moves tail and frontier to the end of an imported loss, where an opening would put them. */
    void endWith(Position lostThrough) {
        tail = Position.max(tail, lostThrough);
        pass(lostThrough);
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
     * @param windowed true if the stripe's memory has an acceptance window. That stays so if the setting is removed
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
        // The frontier may move up to the stream's newest event. So this stripe's new ids must not lie before that
        // event, and the id reservation must cover that time.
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

    /**
     * Moves the frontier of a member without a window towards {@code target}, the position that it was asked to reach.
     */
    private void reach(Position target) {
        if (!target.isAfter(frontier)) {
            return;
        }
        // To make the target final, all new ids must lie in a later millisecond. If the time for new ids isn't there
        // yet, this takes a step; see STEP_AHEAD_MS. If the last step was too recent, a later tick tries again.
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

    /**
     * Moves the frontier to {@code target}, or as near as the appends in flight allow. Once the keeper has stopped, the
     * frontier stays where it is, because the next process begins there.
     */
    void raise(Position target) {
        if (context.loop.isStopped()) {
            return;
        }
        Position allowed = EventId.lastBelow(queue.lowestIdInFlight());
        frontier = Position.max(frontier, Position.min(target, allowed));
    }
}
