package dev.tidemark.keeper;

import dev.tidemark.event.settings.Adoption;
import dev.tidemark.stream.LiveStream;
import io.vertx.core.Future;
import java.util.Map;

/** The parts of {@link AdoptionSources} that most fakes don't need. */
public interface BareAdoptionSources extends AdoptionSources {
    @Override
    default Key key(LiveStream stream) {
        return Key.UNKNOWN;
    }

    @Override
    default Future<Void> expired(LiveStream stream) {
        return stopAdopting(stream);
    }

    @Override
    default boolean has(Adoption adoption) {
        return false;
    }

    @Override
    default Future<Boolean> isStillGone(LiveStream stream) {
        return Future.succeededFuture(false);
    }

    @Override
    default Future<Map<String, Object>> statusWithGroups(LiveStream stream, Adoption adoption) {
        return Future.succeededFuture(status(stream, adoption));
    }
}
