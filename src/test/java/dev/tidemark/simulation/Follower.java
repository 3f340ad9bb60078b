package dev.tidemark.simulation;

import dev.tidemark.event.chunk.Slice;
import dev.tidemark.event.id.Cursor;
import dev.tidemark.event.id.Gap;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.Problem;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.read.Seam;
import dev.tidemark.read.SubscribeRequest;
import dev.tidemark.read.Subscriber;
import dev.tidemark.read.Subscription;
import dev.tidemark.read.View;
import dev.tidemark.simulation.machine.World;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.util.ArrayList;
import java.util.List;

/** A subscriber that stalls at times, and resumes from its last event at each new owner. It gets every event once and in order, or a gap. */
final class Follower {
    private final World world;
    private final Site site;
    private final History stream;
    private final List<Gap> gaps = new ArrayList<>();
    private Position at = Position.ZERO;
    private Session session;

    Follower(World world, Site site, History stream) {
        this.world = world;
        this.site = site;
        this.stream = stream;
    }

    /** Subscribes for some time, in place of an earlier subscription. */
    void follow(long ms) {
        Session next = new Session();
        session = next;
        String after = at.equals(Position.ZERO) ? "earliest" : new Cursor(stream.id.generation(), at).toString();
        var unused = site.send("follow " + stream.id + " after " + at, backend -> {
            next.subscription = backend.reads()
                    .subscribe(
                            stream.kind.stream,
                            new SubscribeRequest(after, -1, View.SEALED, false, SubscribeRequest.Slow.ARCHIVE),
                            next);
            return Future.succeededFuture(
                    Vertx.currentContext().owner().setTimer(ms, over -> next.subscription.close()));
        });
    }

    /** Checks that nothing is left to deliver up to a position. */
    void pass(Position through) {
        if (through.isAfter(at)) {
            stream.events
                    .subMap(at, false, through, true)
                    .keySet()
                    .forEach(id -> stream.miss("a follower", id, gaps, at.equals(Position.ZERO)));
        }
    }

    private final class Session implements Subscriber {
        private final Position due =
                stream.events.isEmpty() || !stream.kind.arrivesInOrder() ? Position.ZERO : stream.events.lastKey();
        private Subscription subscription;
        private boolean isOfStream;
        private boolean stalls;

        private boolean counts() {
            return isOfStream && equals(session);
        }

        @Override
        public void hello(StreamId id, Cursor cursor, Seam seam) {
            isOfStream = id.equals(stream.id);
        }

        @Override
        public void events(List<Slice> events) {
            for (Position id : counts() ? stream.see(events) : List.<Position>of()) {
                world.trace("< followed " + stream.id + " " + id);
                world.count("followed events");
                world.check(id.isAfter(at), "a follower of %s gets %s after %s", stream.id, id, at);
                pass(id.previous());
                at = id;
                stream.settled = Position.max(stream.settled, id);
            }
            if (!stalls && world.oneIn(6)) {
                stalls = true;
                Vertx.currentContext().owner().setTimer(1 + world.random.nextInt(1_500), over -> {
                    stalls = false;
                    subscription.drained();
                });
            }
        }

        @Override
        public void gap(Gap gap, Position earliest) {
            if (counts()) {
                world.trace("< followed " + stream.id + " " + gap);
                stream.seeGaps(List.of(gap));
                gaps.add(gap);
            }
        }

        @Override
        public void caughtUp(Cursor cursor) {
            if (counts()) {
                pass(due);
            }
        }

        @Override
        public void sealed(Position through) {
            if (counts()) {
                pass(through);
            }
        }

        @Override
        public void fellBehind(Cursor cursor) {
            world.count("followers that fell behind");
        }

        @Override
        public void closed(Problem problem, Cursor cursor) {
            world.trace("< closed " + stream.id + " " + problem.kind());
        }

        @Override
        public boolean writable() {
            return !stalls;
        }
    }
}
