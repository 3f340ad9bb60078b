package dev.tidemark.http.durable;

import dev.tidemark.edge.ClientLimits;
import dev.tidemark.event.id.Problem;
import dev.tidemark.http.HttpOptions;
import dev.tidemark.http.follow.FollowMetrics;
import dev.tidemark.runtime.Clock;
import dev.tidemark.runtime.TimingWheel;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;

/** The long polls and event streams of one event loop, which owns this object. */
public final class LiveReads {

    final ClientLimits limits;
    final FollowMetrics metrics;
    final HttpOptions.Timeouts timeouts;
    final Clock clock;
    final TimingWheel wheel;

    private final Set<LiveRead> waiting = new LinkedHashSet<>();

    private boolean stopping;

    public LiveReads(
            ClientLimits limits, FollowMetrics metrics, HttpOptions.Timeouts timeouts, TimingWheel wheel, Clock clock) {
        this.wheel = wheel;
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

    /** Ends all reads. Their clients resume with their offsets. */
    public void stop() {
        stopping = true;
        List.copyOf(waiting).forEach(LiveRead::endAndDisconnect);
    }
}
