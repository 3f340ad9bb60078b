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
 * Counts the pending events of groups that nobody has used since the start, so that the limit of the process holds across restarts. That loads
 * all journals of all shards, so it happens only once the known events are many. Any thread.
 */
final class Census {
    /** Divisor of the limit: below one such part, nothing is counted. */
    private static final int SMALL_PART = 64;
    /** Longest wait for a shard's count, which goes on afterwards. A journal may be out of reach. */
    private static final long WAIT_MS = 5_000;

    private final Set<Supplier<Future<Void>>> ofAllShards;
    private final Supplier<Future<Void>> own = this::count;
    private final Supplier<List<StreamName>> streams;
    private final Function<StreamName, Future<?>> load;
    private final GroupPorts ports;
    private final AtomicBoolean begun = new AtomicBoolean();
    private final Promise<Void> counted = Promise.promise();

    /** @param ofAllShards the counts that haven't ended; this one joins them */
    Census(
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

    /** The count for which a call must wait that adds so many pending events; null if it needn't. */
    @Nullable
    Future<?> before(int events) {
        if (ofAllShards.isEmpty() || ports.kept() + events <= GroupLimits.PROCESS_KEPT_MAX / SMALL_PART) {
            return null;
        }
        return Future.join(ofAllShards.stream().map(Supplier::get).toList());
    }

    private Future<Void> count() {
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

    /** Lets nobody wait for this shard any more. */
    void end() {
        ofAllShards.remove(own);
        counted.tryComplete();
    }
}
