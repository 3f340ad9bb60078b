package dev.tidemark.group;

import dev.tidemark.event.id.Problem;
import dev.tidemark.event.id.StreamName;
import io.vertx.core.Future;
import org.jspecify.annotations.Nullable;

/** The parts of {@link GroupStore} that most fakes don't need. */
public interface BareGroupStore extends GroupStore {
    @Override
    default Future<?> use(StreamName stream) {
        return Future.succeededFuture();
    }

    @Override
    default boolean isIdle(StreamName stream) {
        return false;
    }

    @Override
    default @Nullable Problem doubtOfOwner() {
        return null;
    }
}
