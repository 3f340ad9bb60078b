package dev.tidemark.simulation;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import dev.tidemark.event.chunk.Chunk;
import dev.tidemark.event.chunk.Slice;
import dev.tidemark.event.id.Cursor;
import dev.tidemark.event.id.Gap;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.Problem;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.read.ReadRequest;
import dev.tidemark.read.Seam;
import dev.tidemark.read.SubscribeRequest;
import dev.tidemark.read.Subscriber;
import dev.tidemark.read.Subscription;
import dev.tidemark.read.View;
import dev.tidemark.simulation.machine.World;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableSet;
import java.util.TreeSet;

/**
 * A reader that resumes from its last cursor, at any node, in either view, by subscriptions and by ranges. It stalls at times. It gets every
 * event once or a gap, and the final ones in order.
 */
final class Follower {
    /** Time in which a follower that nothing hinders reaches the end of its stream. */
    private static final long CATCH_UP_MS = 3_000;

    private final World world;
    private final Site site;
    private final History stream;
    private final List<Gap> gaps = new ArrayList<>();

    /** The ranges that this reader hasn't asked for. */
    private final List<Gap> skipped = new ArrayList<>();

    /** The passed events whose gap may still come. With stripes or a window, an archived loss is told at its end. */
    private final NavigableSet<Position> owed = new TreeSet<>();

    final NavigableSet<Position> got = new TreeSet<>();

    /** Null before the first event. */
    private Cursor cursor;

    private Position passed = Position.ZERO;
    private Session session;

    Follower(World world, Site site, History stream) {
        this.world = world;
        this.site = site;
        this.stream = stream;
    }

    boolean hasSkipped(Position id) {
        return History.liesIn(skipped, id);
    }

    /** The sealed view of one shard delivers provisional events again, in their final order. */
    private View anyView() {
        return world.oneIn(2) || (stream.kind.members() == 1 && got.higher(passed) != null) ? View.LIVE : View.SEALED;
    }

    /** Goes on in some way. */
    void goOn() {
        if (world.oneIn(4)) {
            var unused = read(anyView(), 1 + world.random.nextInt(20));
        } else {
            follow(
                    site.any(),
                    1 + world.random.nextInt(world.oneIn(3) ? 30_000 : 6_000),
                    anyView(),
                    world.oneIn(4) ? SubscribeRequest.Slow.SKIP : SubscribeRequest.Slow.ARCHIVE);
        }
    }

    void follow(long ms) {
        follow(site.any(), ms, anyView(), SubscribeRequest.Slow.ARCHIVE);
    }

    /** Subscribes for some time, in place of an earlier request. With an odd time, the connection is a shared one. */
    @CanIgnoreReturnValue
    Session follow(Owner via, long ms, View view, SubscribeRequest.Slow slow) {
        return follow(
                via, ms, new SubscribeRequest(cursor == null ? "earliest" : cursor.toString(), -1, view, false, slow));
    }

    @CanIgnoreReturnValue
    Session follow(Owner via, long ms, SubscribeRequest request) {
        Session next = new Session(request.view());
        next.via = via;
        next.beginsLate = request.after() == null;
        session = next;
        var unused = site.sendVia(via, "follow " + stream.id + " after " + passed + " " + request.view(), backend -> {
            next.loop = Vertx.currentContext();
            SharedConnection connection = new SharedConnection(via);
            connection.onWake = () -> world.count("wake-ups of parked pages");
            next.subscription = ms % 2 == 1
                    ? connection.subscribe(stream.kind.stream, request, next)
                    : connection.subscribeAlone(stream.kind.stream, request, next);
            return Future.succeededFuture(next.loop.owner().setTimer(ms, over -> {
                next.checkCaughtUp();
                next.isOver = true;
                next.subscription.close();
                connection.close.run();
            }));
        });
        return next;
    }

    /** Checks that the present subscription has caught up, unless something has hindered it. */
    void checkCaughtUp() {
        if (session != null && session.subscription != null) {
            session.checkCaughtUp();
        }
    }

    /** Reads one page, in place of an earlier request. */
    Future<?> read(View view, int limit) {
        Session next = new Session(view);
        session = next;
        ReadRequest request =
                new ReadRequest(cursor == null ? null : cursor.toString(), null, null, null, limit, false, view, true);
        return site.send(
                        "resume " + stream.id + " after " + passed + " " + view,
                        backend -> backend.reads()
                                .scan(stream.kind.stream, request)
                                .compose(scan -> scan.next(limit, 1 << 16)))
                .onSuccess(page -> {
                    next.isOfStream = page.cursor().generation().equals(stream.id.generation());
                    page.gaps().forEach(gap -> next.gap(gap, Position.ZERO));
                    next.take(page.events());
                    if (next.counts() && cursor != null && world.oneIn(2)) {
                        moveTo(page.cursor());
                    }
                });
    }

    private void moveTo(Cursor next) {
        cursor = next;
        pass(next.position());
        passed = Position.max(passed, next.position());
        stream.sealed(passed);
    }

    /** Checks that nothing is left to deliver up to a position. */
    void pass(Position through) {
        if (through.isAfter(passed)) {
            stream.events.subMap(passed, false, through, true).keySet().stream()
                    .filter(id -> !got.contains(id) && !History.liesIn(skipped, id))
                    .forEach(id -> {
                        if (stream.mayLack(id)
                                && !stream.kind.arrivesInOrder()
                                && stream.kind != StreamKind.SPREAD
                                && !History.liesIn(gaps, id)) {
                            owed.add(id);
                        } else {
                            miss(id);
                        }
                    });
        }
        if (through.equals(Position.MAX)) {
            owed.stream()
                    .filter(id -> skipped.stream().noneMatch(skip -> skip.to().isAfter(id)))
                    .forEach(this::miss);
        }
    }

    private void miss(Position id) {
        stream.miss("a follower", id, gaps, got.floor(id) == null);
    }

    final class Session implements Subscriber {
        private final View view;
        private final Position due =
                stream.events.isEmpty() || !stream.kind.arrivesInOrder() ? Position.ZERO : stream.events.lastKey();
        private Owner via;
        private Context loop;
        private Subscription subscription;
        private boolean isOfStream;
        private boolean isOver;
        private boolean beginsLate;
        private int stalls;
        private int stallsLeft = 3;

        /** The last time at which the session began, or was stalled. */
        private long unhinderedMs = world.time.elapsedMs();

        /** True from {@code caughtUp} until {@code fellBehind}. */
        boolean isCaughtUp;

        /** Null unless the server has ended the subscription. */
        Problem end;

        Session(View view) {
            this.view = view;
        }

        private boolean counts() {
            return isOfStream && equals(session);
        }

        /** True if neither a fault nor a stall has hindered the session for a time. */
        private boolean isUnhinderedFor(long ms) {
            return isOfStream
                    && stalls == 0
                    && Math.max(unhinderedMs, site.calmSinceMs()) + ms <= world.time.elapsedMs();
        }

        private void checkCaughtUp() {
            if (end == null
                    && !isOver
                    && via.machine.isAlive()
                    && !stream.isDeletionSent
                    && isUnhinderedFor(CATCH_UP_MS)) {
                world.count("followers that end caught up");
                world.check(isCaughtUp, "a follower of %s doesn't catch up", stream.id);
            }
        }

        /**
         * Checks that a live follower has all acknowledged events at the deletion. The sealed view lacks those that
         * weren't final. The members of a spread stream take appends until each is deleted.
         */
        private void checkLastEvents() {
            if (counts()
                    && isCaughtUp
                    && stream.deletionSentMs > 0
                    && isUnhinderedFor(world.time.elapsedMs() - stream.deletionSentMs)
                    && (view == View.LIVE || stream.kind.arrivesInOrder())) {
                world.count("live followers at a deletion");
                stream.events.values().stream()
                        .filter(event -> stream.kind.members() == 1 || event.knownMs < stream.deletionSentMs)
                        .map(event -> event.id)
                        .filter(id -> id.isAfter(passed) && !got.contains(id) && !History.liesIn(skipped, id))
                        .forEach(Follower.this::miss);
            }
        }

        /** Takes nothing for a while. */
        void stall(long ms) {
            stalls++;
            world.time.after(
                    ms,
                    () -> loop.runOnContext(over -> {
                        unhinderedMs = world.time.elapsedMs();
                        if (--stalls == 0) {
                            subscription.drained();
                        }
                    }));
        }

        @Override
        public void hello(StreamId id, Cursor start, Seam seam) {
            isOfStream = id.equals(stream.id);
            isCaughtUp = false;
            if (beginsLate) {
                skipped.add(new Gap(Position.ZERO, start.position(), Gap.Reason.SKIPPED));
            }
        }

        @Override
        public void events(List<Slice> events) {
            take(events);
            if (writable() && world.oneIn(6) && stallsLeft-- > 0) {
                stall(1 + world.random.nextInt(1_500));
            }
        }

        private void take(List<Slice> events) {
            if (!counts()) {
                return;
            }
            var unused = stream.see(events);
            for (Slice slice : events) {
                for (int i = slice.from(); i < slice.to(); i++) {
                    take(slice.chunk(), i);
                }
            }
        }

        private void take(Chunk chunk, int index) {
            Position id = chunk.position(index);
            Cursor after = Cursor.parseOrNull(new String(
                    chunk.slab(), chunk.cursorAt(index), chunk.cursorLength(index), StandardCharsets.US_ASCII));
            world.trace("< followed " + stream.id + " " + id + " at " + after.position() + after.floors());
            world.count("followed events");
            world.check(
                    got.add(id) && id.isAfter(passed),
                    "a follower of %s gets %s twice, or after %s",
                    stream.id,
                    id,
                    passed);
            world.check(view == View.LIVE || !chunk.provisional(index), "the sealed view of %s has %s", stream.id, id);
            world.check(
                    !chunk.provisional(index) || id.isAfter(after.position()),
                    "the mark of %s doesn't fit its cursor",
                    id);
            moveTo(after);
            if (skipped.isEmpty() && !id.isAfter(passed)) {
                stream.settled = Position.max(stream.settled, id);
            }
        }

        @Override
        public void gap(Gap gap, Position earliest) {
            if (counts()) {
                world.trace("< followed " + stream.id + " " + gap);
                if (gap.reason() == Gap.Reason.SKIPPED) {
                    world.count("skips");
                    skipped.add(gap);
                } else {
                    stream.seeGaps(List.of(gap));
                    gaps.add(gap);
                }
            }
        }

        @Override
        public void caughtUp(Cursor at) {
            world.check(!isCaughtUp || !isOfStream, "a follower of %s catches up twice", stream.id);
            isCaughtUp = true;
            sealed(due);
        }

        @Override
        public void sealed(Position through) {
            if (counts()) {
                pass(through);
            }
        }

        @Override
        public void fellBehind(Cursor at) {
            world.check(isCaughtUp, "a follower of %s falls behind twice", stream.id);
            isCaughtUp = false;
            world.count("followers that fell behind");
        }

        @Override
        public void closed(Problem problem, Cursor at) {
            end = problem;
            world.trace("< closed " + stream.id + " " + problem.kind());
            if (Problem.isNotFound(problem)) {
                checkLastEvents();
            }
        }

        @Override
        public boolean writable() {
            return stalls == 0;
        }
    }
}
