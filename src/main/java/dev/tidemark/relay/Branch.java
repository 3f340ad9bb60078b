package dev.tidemark.relay;

import dev.tidemark.read.FanOut;
import dev.tidemark.read.ReadLimits;
import dev.tidemark.runtime.Clock;
import dev.tidemark.runtime.EventLoop;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The subscribers of a {@link Relay} on one event loop. A round serves all of them from the same state of the relay,
 * and subscribers at the same position share one list of events. Belongs to that loop.
 */
final class Branch implements FanOut.Work<RelayedSupply> {
    /**
     * Most batches that are cached during a round. Subscribers that were slow for a moment need other batches than the
     * rest.
     */
    private static final int BATCHES_MAX = 16;

    final Relay relay;
    final EventLoop loop;
    final FanOut<RelayedSupply> rounds;

    private final ReadLimits limits;
    /** The batches of this round, by the number of their first parcel. */
    private final Map<Long, Ring.Batch> batches = new HashMap<>();

    private Relay.@Nullable RelayState ofRound;

    /** The number below which all subscribers here were offered all parcels. Any thread reads. */
    private volatile long offered;

    Branch(Relay relay, EventLoop loop, Clock clock, ReadLimits limits) {
        this.relay = relay;
        this.loop = loop;
        this.limits = limits;
        rounds = new FanOut<>(this, loop, clock, limits.fanOutPerTurn());
    }

    /** Asks for a round. Any thread. */
    void request() {
        rounds.request();
    }

    long offered() {
        return offered;
    }

    /** The relay's state from which to serve a subscriber; null if the relay hasn't begun. */
    Relay.@Nullable RelayState news() {
        return ofRound == null ? relay.news() : ofRound;
    }

    /** The next batch for a subscriber, up to the end of {@link #news}; null if its first parcel has left the ring. */
    Ring.@Nullable Batch batch(Relay.RelayState news, long number) {
        Ring.Batch batch = batches.get(number);
        if (batch == null) {
            batch = news.ring().batch(number, news.head().end(), limits);
            if (batch != null && ofRound != null && batches.size() < BATCHES_MAX) {
                batches.put(number, batch);
            }
        }
        return batch;
    }

    @Override
    public void begin() {
        ofRound = relay.news();
    }

    @Override
    public void serve(RelayedSupply member) {
        member.subscription.wake();
    }

    @Override
    public void end() {
        offered = ofRound == null ? 0 : ofRound.head().end();
        ofRound = null;
        batches.clear();
        relay.branchMoved();
    }

    @Override
    public boolean hasLeft(RelayedSupply member) {
        return member.isClosed();
    }
}
