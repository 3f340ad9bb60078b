package dev.tidemark.erase;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import dev.tidemark.event.Erasure;
import dev.tidemark.event.id.Problem;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.keeper.KeeperStream;
import dev.tidemark.keeper.StreamDirectory;
import io.vertx.core.Future;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.UnaryOperator;

/**
 * Lets the waiting erasures of a stream share one write of its record, which lists every blank. The first call that
 * gets the stream's lock stores the changes of all. Each later call still applies its own change, which writes nothing
 * unless the shared write has failed. Any thread.
 */
final class SharedWrites {
    private final StreamDirectory streams;
    /** Guarded by this. */
    private final Map<StreamId, List<UnaryOperator<Erasure>>> waiting = new HashMap<>();

    SharedWrites(StreamDirectory streams) {
        this.streams = streams;
    }

    /** @param change changes nothing when it is applied again; may throw a {@link Problem} */
    Future<Void> revise(KeeperStream stream, UnaryOperator<Erasure> change) {
        add(stream.id(), change);
        return streams.revise(stream, erasure -> change.apply(withWaiting(stream.id(), erasure)))
                .onFailure(failure -> takeWaiting(stream.id()));
    }

    private synchronized void add(StreamId stream, UnaryOperator<Erasure> change) {
        waiting.computeIfAbsent(stream, none -> new ArrayList<>()).add(change);
    }

    @CanIgnoreReturnValue
    private synchronized List<UnaryOperator<Erasure>> takeWaiting(StreamId stream) {
        return Objects.requireNonNullElse(waiting.remove(stream), List.of());
    }

    private Erasure withWaiting(StreamId stream, Erasure erasure) {
        Erasure all = erasure;
        for (UnaryOperator<Erasure> change : takeWaiting(stream)) {
            try {
                all = change.apply(all);
            } catch (Problem refused) {
                // The call that owns this change gets the refusal when it runs.
            }
        }
        return all;
    }
}
