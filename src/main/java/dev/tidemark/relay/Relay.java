package dev.tidemark.relay;

import dev.tidemark.event.id.Problem;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.read.ReadPage;
import dev.tidemark.read.ReadProblems;
import dev.tidemark.read.Seam;
import dev.tidemark.read.SubscribeRequest;
import dev.tidemark.read.View;
import dev.tidemark.remote.ShardReads;
import dev.tidemark.runtime.EventLoop;
import dev.tidemark.stream.FollowerClaims;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/**
 * Follows one stream in one view for all subscribers of a node: reads one {@link Feed} into a {@link Ring}, and
 * notifies a {@link Branch} on each event loop. Runs on the loop of its first subscriber.
 *
 * <p>A parcel stays in the ring until every branch has offered it to its subscribers, and the relay reads only a little
 * ahead of that. So a subscriber that accepts every offer never falls behind, however small the ring is.
 */
final class Relay {
    /** Longest wait of a long poll. The seam in heartbeats may be as old as this. */
    static final long POLL_MS = 3_000;

    /** Pause after a first failure. It doubles with each further one. */
    static final long RETRY_MS_MIN = 10;

    private static final long PAGE_BYTES_MIN = 16 << 10;

    record Key(StreamId stream, View view) {}

    /**
     * The relay's state after a page.
     *
     * @param call number of the feed's call that returned the page; 0 before the first
     * @param bounded true if the stream had nothing more
     */
    record RelayState(Ring ring, Ring.Head head, Seam seam, long call, boolean bounded) {}

    final Key key;
    final CursorRules cursorRules;
    /** Changed under the lock of {@link Relays}. */
    final List<Branch> branches = new CopyOnWriteArrayList<>();

    private final Relays relays;
    private final EventLoop loop;
    /** True while the relay waits for the branches. The thread that resets the flag resumes the relay. */
    private final AtomicBoolean stalled = new AtomicBoolean();

    // Written on the relay's loop, read on any.
    private volatile @Nullable RelayState news;
    private volatile @Nullable Problem problem;
    private volatile boolean reachable = true;
    private volatile long calls;

    // The other fields belong to the relay's loop.
    private @Nullable Feed feed;
    private long retryMs = RETRY_MS_MIN;
    private boolean ended;

    Relay(Relays relays, Key key, int parts, EventLoop loop) {
        this.relays = relays;
        this.key = key;
        this.loop = loop;
        cursorRules = new CursorRules(parts);
    }

    /** Null until the relay has found the stream's end. */
    @Nullable
    RelayState news() {
        return news;
    }

    /** The problem that has ended the relay; null if there is none. */
    @Nullable
    Problem problem() {
        return problem;
    }

    /** Number of the feed's calls that have begun. */
    long calls() {
        return calls;
    }

    boolean isReachable() {
        return reachable && relays.owners.isServed(key.stream.name());
    }

    /** Finds the end of the stream, and begins there. */
    void findEnd() {
        if (ended) {
            return;
        }
        SubscribeRequest latest =
                SubscribeRequest.startingAfter(Relays.LATEST, key.view, SubscribeRequest.Slow.ARCHIVE);
        Relays.attempt(() -> relays.upstream.start(key.stream.name(), latest))
                .map(start -> {
                    if (!start.stream().equals(key.stream)) {
                        throw Problem.notFound("stream '" + key.stream.name() + "' was deleted");
                    }
                    beginAt(start);
                    return start;
                })
                .onFailure(failure -> failed(failure, this::findEnd));
    }

    /** Begins at the start of a subscription to the latest events. */
    void beginAt(ShardReads.Start start) {
        if (!ended) {
            Feed opened = relays.upstream.open(start, start.cursor(), key.view, FollowerClaims.newFollower());
            Ring ring = new Ring(cursorRules, start.cursor(), relays.bytes);
            feed = opened;
            news = new RelayState(ring, ring.head(), start.seam(), 0, true);
            reachable = true;
            notifyBranches();
            loop.post(this::read);
        }
    }

    private void read() {
        Feed open = feed;
        RelayState last = news;
        if (ended || open == null || last == null) {
            return;
        }
        long bytesMax = Math.min(relays.limits.batchBytes(), Math.max(PAGE_BYTES_MIN, relays.ringBytesMax()));
        stalled.set(true);
        if (last.ring.holdsFrom(offered(), bytesMax) || !stalled.compareAndSet(true, false)) {
            return;
        }
        long call = last.call + 1;
        calls = call;
        // The first call doesn't wait, so that the state of the live log is known soon.
        Relays.attempt(() -> open.next(relays.limits.batchEvents(), bytesMax, call == 1 ? 0 : POLL_MS))
                .map(page -> {
                    take(page, open, last.ring, call);
                    return page;
                })
                .onFailure(failure -> failed(failure, this::read));
    }

    private void take(ReadPage page, Feed from, Ring ring, long call) {
        if (ended) {
            return;
        }
        if (!page.events().isEmpty()
                || !page.gaps().isEmpty()
                || !page.cursor().equals(ring.head().cursor())) {
            ring.add(page, from.seam().earliest());
        }
        retryMs = RETRY_MS_MIN;
        reachable = from.isReachable();
        news = new RelayState(ring, ring.head(), from.seam(), call, page.bounded());
        notifyBranches();
        loop.post(this::read);
    }

    private void failed(Throwable failure, Runnable again) {
        if (ended) {
            return;
        }
        Problem why = ReadProblems.ofSubscription(failure);
        if (why.kind().retryable()) {
            reachable = false;
            loop.schedule(retryMs, again);
            retryMs = Math.min(2 * retryMs, relays.limits.retryMs());
        } else {
            problem = why;
            relays.forget(this);
            // The ring stays until the last subscriber has left, because subscribers get its events before the problem.
            end();
            notifyBranches();
        }
    }

    private void notifyBranches() {
        branches.forEach(Branch::request);
    }

    /** The number below which all branches have offered all parcels. */
    private long offered() {
        long least = Long.MAX_VALUE;
        for (Branch branch : branches) {
            least = Math.min(least, branch.offered());
        }
        return least;
    }

    /** Called when a branch has offered more parcels, or has left. Any thread. */
    void branchMoved() {
        RelayState last = news;
        if (last != null) {
            last.ring.trim(offered(), relays.ringBytesMax());
        }
        if (stalled.compareAndSet(true, false)) {
            loop.post(this::read);
        }
    }

    /** Ends the relay, because its last subscriber has left. Any thread. */
    void close() {
        loop.post(() -> {
            end();
            RelayState last = news;
            if (last != null) {
                last.ring.trim(Long.MAX_VALUE, 0);
            }
        });
    }

    private void end() {
        if (ended) {
            return;
        }
        ended = true;
        if (feed != null) {
            feed.close();
        }
    }
}
