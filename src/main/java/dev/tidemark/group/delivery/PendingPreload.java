package dev.tidemark.group.delivery;

import dev.tidemark.event.id.StreamName;
import dev.tidemark.group.GroupLimits;
import dev.tidemark.group.GroupPorts;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.Iterator;
import java.util.List;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Loads the groups that weren't used since the server started, so that their pending events count for the process's
 * cap. Each shard has one instance. Any thread.
 *
 * <p>Groups are loaded at their first use, and only loaded groups count. After a restart, the first groups could thus
 * fill the cap, and the others would exceed it when they are loaded. A <i>census</i> prevents that by loading all
 * groups of a shard. That reads all journals, so it waits until the process has many pending events. The call that
 * crosses that threshold starts the census of every shard, and waits for them.
 */
final class PendingPreload {
    /** The census begins when the tracked events of the loaded groups would exceed the cap divided by this number. */
    private static final int THRESHOLD_DIVISOR = 64;
    /**
     * Longest wait for a shard's census, because a journal may be unreachable. The census itself continues afterwards.
     */
    private static final long WAIT_MS = 5_000;

    /** The censuses that haven't ended. Each entry starts its shard's census if necessary, and returns its end. */
    private final Set<Supplier<Future<Void>>> ofAllShards;
    /** This shard's entry in {@link #ofAllShards}. */
    private final Supplier<Future<Void>> own = this::startCensus;

    private final Supplier<List<StreamName>> streams;
    private final Function<StreamName, Future<?>> load;
    private final GroupPorts ports;
    private final AtomicBoolean begun = new AtomicBoolean();
    private final Promise<Void> counted = Promise.promise();

    /** @param ofAllShards the unfinished censuses of all shards; this one adds itself */
    PendingPreload(
            Set<Supplier<Future<Void>>> ofAllShards,
            Supplier<List<StreamName>> streams,
            Function<StreamName, Future<?>> load,
            GroupPorts ports) {
        this.ofAllShards = ofAllShards;
        this.streams = streams;
        this.load = load;
        this.ports = ports;
        ofAllShards.add(own);
    }

    /**
     * Returns the census that a call must wait for before it adds this many pending events; null if it needn't wait.
     */
    @Nullable
    Future<?> before(int events) {
        if (ofAllShards.isEmpty()
                || ports.trackedEvents() + events <= GroupLimits.PROCESS_TRACKED_MAX / THRESHOLD_DIVISOR) {
            return null;
        }
        return Future.join(ofAllShards.stream().map(Supplier::get).toList());
    }

    private Future<Void> startCensus() {
        if (begun.compareAndSet(false, true)) {
            ports.loop().post(() -> {
                Runnable cancel = ports.loop().schedule(WAIT_MS, this::end);
                counted.future().onSuccess(ended -> cancel.run());
                loadNext(streams.get().iterator());
            });
        }
        return counted.future();
    }

    private void loadNext(Iterator<StreamName> rest) {
        if (rest.hasNext()) {
            load.apply(rest.next()).onComplete(tried -> ports.loop().post(() -> loadNext(rest)));
        } else {
            end();
        }
    }

    /** Ends all waits for this shard's census. */
    void end() {
        ofAllShards.remove(own);
        counted.tryComplete();
    }
}
