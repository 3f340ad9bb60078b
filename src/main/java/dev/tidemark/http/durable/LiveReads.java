package dev.tidemark.http.durable;

import dev.tidemark.edge.ClientLimits;
import dev.tidemark.event.id.Problem;
import dev.tidemark.http.HttpOptions;
import dev.tidemark.http.follow.FollowMetrics;
import dev.tidemark.runtime.Clock;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/** The long polls and event streams of one event loop, which owns this object. */
public final class LiveReads {
    /** Readers are ticked only once in this many ticks, so that thousands of waiting ones cost little. */
    private static final int TICKS_PER_CHECK = 2;

    final ClientLimits limits;
    final FollowMetrics metrics;
    final HttpOptions.Timeouts timeouts;
    final Clock clock;

    private final Set<LiveRead> waiting = new LinkedHashSet<>();
    private int ticks;
    private boolean stopping;

    public LiveReads(ClientLimits limits, FollowMetrics metrics, HttpOptions.Timeouts timeouts, Clock clock) {
        this.limits = limits;
        this.metrics = metrics;
        this.timeouts = timeouts;
        this.clock = clock;
    }

    /** @throws Problem if the server stops, or the client has too many subscriptions */
    void add(LiveRead read, String client) {
        if (stopping) {
            throw new Problem(Problem.Kind.UNAVAILABLE, "the server is stopping; come again with the same offset");
        }
        limits.subscribe(client);
        waiting.add(read);
    }

    /** Removes a read. Returns false if it was removed before. */
    boolean remove(LiveRead read, String client) {
        boolean was = waiting.remove(read);
        if (was) {
            limits.unsubscribe(client);
        }
        return was;
    }

    public void tick(long nowNs) {
        if (++ticks % TICKS_PER_CHECK == 0) {
            List.copyOf(waiting).forEach(read -> read.tick(nowNs));
        }
    }

    /** Ends the oldest read and its connection, to make room for a new connection. False if there is none. */
    public boolean makesRoom() {
        Optional<LiveRead> oldest = waiting.stream().findFirst();
        oldest.ifPresent(LiveRead::endAndDisconnect);
        return oldest.isPresent();
    }

    /** Ends all reads. Their clients resume with their offsets. */
    public void stop() {
        stopping = true;
        List.copyOf(waiting).forEach(LiveRead::endAndDisconnect);
    }
}
