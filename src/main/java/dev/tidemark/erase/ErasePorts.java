package dev.tidemark.erase;

import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.Problem;
import dev.tidemark.keeper.StreamDirectory;
import dev.tidemark.livelog.ManagedLiveLog;
import dev.tidemark.read.StreamReads;
import dev.tidemark.runtime.Clock;
import dev.tidemark.runtime.EventLoop;
import dev.tidemark.stream.LiveStream;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.function.BiFunction;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The parts of a shard that erasing uses.
 *
 * @param awaitDurable completes when the events up to a position would outlive a loss of Redis
 * @param targets null for an interim owner
 * @param withinMs {@code erase_within}
 */
public record ErasePorts(
        StreamDirectory streams,
        StreamReads reads,
        ManagedLiveLog liveLog,
        BiFunction<LiveStream, Position, Future<Void>> awaitDurable,
        @Nullable ErasureTargets targets,
        long withinMs,
        BooleanSupplier stopping,
        EventLoop.Current loops,
        Clock clock) {
    ErasureTargets targetsOrRefuse() {
        if (targets == null || stopping.getAsBoolean()) {
            throw Problem.unavailable(
                    Problem.Stored.NO, "nothing can be erased while the shard starts or stops; try again");
        }
        return targets;
    }

    Future<Void> pause(long ms) {
        Promise<Void> over = Promise.promise();
        loops.loop().schedule(ms, over::complete);
        return over.future();
    }
}
