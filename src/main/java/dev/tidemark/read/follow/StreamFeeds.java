package dev.tidemark.read.follow;

import dev.tidemark.event.id.StreamId;
import dev.tidemark.read.ReadLimits;
import dev.tidemark.runtime.Clock;
import dev.tidemark.runtime.EventLoop;
import dev.tidemark.stream.LiveStream;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Holds a shard's feeds: one {@link StreamFeed} for each stream and event loop with subscriptions. An entry is changed
 * only on its own loop.
 */
public final class StreamFeeds {
    private final Map<Key, StreamFeed> feeds = new ConcurrentHashMap<>();
    private final AtomicLong subscriptions = new AtomicLong();
    /** Counts the subscriptions that are reading history. */
    final AtomicLong behind = new AtomicLong();

    private final Clock clock;
    private final ReadLimits limits;

    private record Key(EventLoop loop, StreamId stream) {
        /**
         * Leaves out the loop, whose hash differs between runs and would change the order of {@link #stop} in a
         * simulation.
         */
        @Override
        public int hashCode() {
            return stream.hashCode();
        }

        @Override
        public boolean equals(Object other) {
            return other instanceof Key key && loop.equals(key.loop) && stream.equals(key.stream);
        }
    }

    public StreamFeeds(Clock clock, ReadLimits limits) {
        this.clock = clock;
        this.limits = limits;
    }

    StreamFeed join(LiveStream stream, EventLoop loop, LocalSupply member) {
        StreamFeed feed =
                feeds.computeIfAbsent(new Key(loop, stream.id()), key -> new StreamFeed(stream, loop, clock, limits));
        feed.join(member);
        subscriptions.incrementAndGet();
        return feed;
    }

    void leave(LiveStream stream, StreamFeed feed) {
        subscriptions.decrementAndGet();
        if (feed.leave()) {
            feeds.remove(new Key(feed.loop(), stream.id()), feed);
        }
    }

    /** Adds parked subscriptions to {@link #subscriptions()}. Any thread. */
    public void countParked(int more) {
        subscriptions.addAndGet(more);
    }

    /** Number of subscriptions. Any thread. */
    public long subscriptions() {
        return subscriptions.get();
    }

    /** Number of subscriptions that are reading history, since their start or because they fell behind. Any thread. */
    public long behind() {
        return behind.get();
    }

    /** Ends every subscription, each on its own loop. Any thread. */
    public void stop() {
        feeds.values().forEach(feed -> feed.loop().post(feed::stop));
    }
}
