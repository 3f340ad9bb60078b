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
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/** Keeps the newest event of each {@code @.key} by subscriptions with {@code newest_by}. Resumes at any node, and stalls at times. */
final class StateFollower {
    private final World world;
    private final Site site;
    private final History stream;
    private final Map<Long, Position> state = new TreeMap<>();
    private final Set<Position> got = new HashSet<>();
    private Cursor cursor;
    private Session session;

    StateFollower(World world, Site site, History stream) {
        this.world = world;
        this.site = site;
        this.stream = stream;
    }

    /** Subscribes for some time, in place of an earlier subscription. */
    void follow(long ms) {
        Session next = new Session();
        session = next;
        Owner via = site.any();
        SubscribeRequest request = SubscribeRequest.startingAfter(
                cursor == null ? "earliest" : cursor.toString(), View.LIVE, SubscribeRequest.Slow.ARCHIVE);
        var unused = site.sendVia(via, "follow the state of " + stream.id, backend -> {
            next.loop = Vertx.currentContext();
            SharedConnection connection = new SharedConnection(via);
            next.subscription = connection.subscribe(
                    via.search(stream.kind.stream, null, "@.key"), request, next, () -> next.isCaughtUp);
            return Future.succeededFuture(next.loop.owner().setTimer(ms, over -> {
                next.subscription.close();
                connection.close.run();
            }));
        });
    }

    /** Compares with a follower that has got every event. A fault may have taken an event that only one of the two has. */
    void checkEquals(Follower plain) {
        Map<Long, Position> expected = new TreeMap<>();
        plain.got.stream().filter(stream.events::containsKey).forEach(id -> expected.put(keyOf(id), id));
        for (long key = 1; key <= 3; key++) {
            Position ours = state.getOrDefault(key, Position.ZERO);
            Position theirs = expected.getOrDefault(key, Position.ZERO);
            Position newer = Position.max(ours, theirs);
            world.check(
                    ours.equals(theirs)
                            || stream.mayLack(newer)
                            || stream.maySilentlyLack(newer)
                            || plain.hasSkipped(newer)
                            || (theirs.isAfter(ours) && isReplacedByLost(key, theirs)),
                    "the state of %s has %s for key %d, and a plain follower has %s",
                    stream.id,
                    ours,
                    key,
                    theirs);
        }
        world.count("states that were compared");
    }

    /** True if an event may have been left out for a later one, which was lost before its delivery. The follower then got a gap. */
    private boolean isReplacedByLost(long key, Position event) {
        return stream.events.tailMap(event, false).keySet().stream()
                .anyMatch(id -> keyOf(id) == key && stream.mayLack(id));
    }

    private long keyOf(Position id) {
        return History.keyOf(stream.events.get(id).number);
    }

    private final class Session implements Subscriber {
        private Context loop;
        private Subscription subscription;
        private boolean isOfStream;
        private boolean isCaughtUp;
        private boolean isStalled;
        private int stallsLeft = 2;

        private boolean counts() {
            return isOfStream && equals(session);
        }

        @Override
        public void hello(StreamId id, Cursor start, Seam seam) {
            isOfStream = id.equals(stream.id);
        }

        @Override
        public void events(List<Slice> events) {
            if (!counts()) {
                return;
            }
            for (Position id : stream.see(events)) {
                world.count("events of states");
                world.check(got.add(id), "the state of %s gets %s twice", stream.id, id);
                state.merge(keyOf(id), id, Position::max);
            }
            Slice last = events.get(events.size() - 1);
            cursor = last.chunk().cursor(last.to() - 1);
            if (!isStalled && world.oneIn(6) && stallsLeft-- > 0) {
                isStalled = true;
                world.time.after(
                        1 + world.random.nextInt(1_500),
                        () -> loop.runOnContext(over -> {
                            isStalled = false;
                            subscription.drained();
                        }));
            }
        }

        @Override
        public void caughtUp(Cursor at) {
            world.check(!isCaughtUp || !isOfStream, "the state of %s catches up twice", stream.id);
            isCaughtUp = true;
        }

        @Override
        public void fellBehind(Cursor at) {
            isCaughtUp = false;
        }

        @Override
        public void sealed(Position through) {}

        @Override
        public void gap(Gap gap, Position earliest) {
            if (counts()) {
                stream.seeGaps(List.of(gap));
            }
        }

        @Override
        public void closed(Problem problem, Cursor at) {
            world.trace("< state of " + stream.id + " closed " + problem.kind());
        }

        @Override
        public boolean writable() {
            return !isStalled;
        }
    }
}
