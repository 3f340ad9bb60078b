package dev.tidemark.relay;

import dev.tidemark.event.Event;
import dev.tidemark.event.chunk.Slice;
import dev.tidemark.event.id.Cursor;
import dev.tidemark.event.id.EventId;
import dev.tidemark.event.id.Gap;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.Problem;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.read.Seam;
import dev.tidemark.read.SubscribeRequest;
import dev.tidemark.read.Subscriber;
import dev.tidemark.read.Subscription;
import dev.tidemark.read.View;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A subscriber that checks all it is told against the stream's events. Each cursor must stand for exactly the events that were given or
 * announced so far, so a resume from any of them is exact.
 */
final class Witness implements Subscriber {
    final SubscribeRequest request;
    final List<Cursor> cursors = new ArrayList<>();
    final List<Gap> gaps = new ArrayList<>();
    final List<String> said = new ArrayList<>();
    final Set<Position> given = new HashSet<>();
    boolean writable = true;
    boolean following;

    @Nullable
    Problem problem;

    private final Truth truth;
    private final Position frontierAtFirst;
    private final int eventsAtFirst;
    private Cursor start = Subscription.NOWHERE;
    private Position highest = Position.ZERO;
    private Position provisionalMax = Position.ZERO;
    private Position sealed = Position.ZERO;

    /** The stream as it really is. */
    interface Truth {
        List<Event> all();

        int parts();

        Position frontier();

        boolean isGone(Event event);

        void check(boolean condition, Supplier<String> otherwise);
    }

    Witness(Truth truth, SubscribeRequest request) {
        this.truth = truth;
        this.request = request;
        frontierAtFirst = truth.frontier();
        eventsAtFirst = truth.all().size();
    }

    private void check(boolean condition, String what, Object about) {
        truth.check(
                condition,
                () -> what + ": " + about + "; " + request + " from " + shown(start) + " said " + said + ", gaps "
                        + gaps);
    }

    private static String shown(Cursor cursor) {
        return cursor.position() + " " + cursor.floors();
    }

    private boolean has(Cursor cursor, Event event) {
        int part = truth.parts() == 1 ? 0 : EventId.of(event.id()).node();
        return !event.id().isAfter(cursor.position())
                || (!cursor.floors().isEmpty()
                        && !event.entry().isAfter(cursor.floors().get(part)));
    }

    private boolean isAccountedFor(Event event) {
        Position id = event.id();
        return given.contains(id)
                || has(start, event)
                || gaps.stream().anyMatch(gap -> id.isAfter(gap.from()) && !id.isAfter(gap.to()))
                || ("earliest".equals(request.after())
                        && truth.isGone(event)
                        && given.stream().noneMatch(id::isAfter));
    }

    void checkCursor(Cursor cursor) {
        for (Event event : truth.all()) {
            if (has(cursor, event)) {
                check(
                        isAccountedFor(event),
                        "a cursor skips an event",
                        List.of(cursor.position(), cursor.floors(), event.id()));
            } else {
                check(
                        !given.contains(event.id()) && !has(start, event),
                        "a cursor repeats an event",
                        List.of(cursor.position(), cursor.floors(), event.id()));
            }
        }
        cursors.add(cursor);
    }

    /** True once every event was given or announced, and every provisional one is said to be final. */
    boolean hasAll() {
        return following
                && truth.all().stream().allMatch(event -> isAccountedFor(event) || truth.isGone(event))
                && (!provisionalMax.isAfter(sealed) || !provisionalMax.isAfter(start.position()));
    }

    private void say(String what) {
        check(problem == null, "a call after the end", what);
        check(said.isEmpty() == what.equals("hello") || what.equals("closed"), "hello isn't the first call", what);
        if (said.isEmpty() || !said.get(said.size() - 1).equals(what)) {
            said.add(what);
        }
    }

    @Override
    public void hello(StreamId stream, Cursor cursor, Seam seam) {
        say("hello");
        start = cursor;
        Cursor asked = request.after() == null ? null : Cursor.parseOrNull(request.after());
        if (asked != null) {
            checkCursor(asked);
        }
    }

    @Override
    public void events(List<Slice> events) {
        // The provisional events of a tail lie below the first cursor, and their own cursors may repeat events.
        boolean ofTail = request.tail() > 0
                && said.equals(List.of("hello"))
                && events.get(0).chunk().provisional(events.get(0).from())
                && has(start, events.get(0).chunk().event(events.get(0).from()));
        say("events");
        for (Slice slice : events) {
            for (int i = slice.from(); i < slice.to(); i++) {
                Position id = slice.chunk().position(i);
                check(given.add(id) && (ofTail || !has(start, slice.chunk().event(i))), "an event comes again", id);
                check(id.isAfter(sealed), "an event is below a sealed position", id);
                check(request.view() == View.LIVE || id.isAfter(highest), "final events are out of order", id);
                highest = Position.max(highest, id);
                if (slice.chunk().provisional(i)) {
                    provisionalMax = Position.max(provisionalMax, id);
                } else {
                    check(!id.isAfter(truth.frontier()), "an event isn't marked as provisional", id);
                }
                if (!ofTail) {
                    checkCursor(slice.chunk().cursor(i));
                }
            }
        }
    }

    @Override
    public void caughtUp(Cursor cursor) {
        say("caughtUp");
        check(!following, "caught up twice", cursor);
        following = true;
        checkCursor(cursor);
        for (Event event : truth.all().subList(0, eventsAtFirst)) {
            boolean due = !truth.isGone(event)
                    && (request.view() == View.LIVE || !event.id().isAfter(frontierAtFirst));
            check(!due || isAccountedFor(event), "caught up too early", event.id());
        }
    }

    @Override
    public void sealed(Position through) {
        say("sealed");
        check(through.isAfter(sealed) && !through.isAfter(truth.frontier()), "sealed wrongly", through);
        sealed = through;
        for (Event event : truth.all()) {
            check(event.id().isAfter(through) || isAccountedFor(event), "sealed before it was given", event.id());
        }
    }

    @Override
    public void fellBehind(Cursor cursor) {
        say("fellBehind");
        check(following, "fell behind without having caught up", cursor);
        following = false;
        checkCursor(cursor);
    }

    @Override
    public void gap(Gap gap, Position earliest) {
        say("gap");
        if (gap.reason() == Gap.Reason.SKIPPED) {
            check(request.slow() == SubscribeRequest.Slow.SKIP, "skipped unasked", gap);
        } else {
            check(!gap.from().isBefore(highest), "a gap comes late", gap);
            check(gaps.stream().noneMatch(told -> told.to().isAfter(gap.from())), "a gap comes again", gap);
        }
        gaps.add(gap);
    }

    @Override
    public void closed(Problem why, Cursor cursor) {
        if (!said.isEmpty()) {
            checkCursor(cursor);
        }
        say("closed");
        problem = why;
    }

    @Override
    public boolean writable() {
        return writable;
    }
}
