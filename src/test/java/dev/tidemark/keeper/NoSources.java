package dev.tidemark.keeper;

import dev.tidemark.event.id.Position;
import dev.tidemark.event.settings.Adoption;
import dev.tidemark.stream.LiveStream;
import io.vertx.core.Future;
import java.util.List;
import java.util.Map;

/** A server from which no stream is adopted. */
public enum NoSources implements BareAdoptionSources {
    NONE;

    @Override
    public List<String> names() {
        return List.of();
    }

    @Override
    public void adopted(LiveStream stream, Adoption adoption) {
        throw new UnsupportedOperationException("there is no source");
    }

    @Override
    public Future<Void> stopAdopting(LiveStream stream) {
        throw new UnsupportedOperationException("there is no source");
    }

    @Override
    public Future<Void> release(LiveStream stream, Adoption adoption, Position entry) {
        throw new UnsupportedOperationException("there is no source");
    }

    @Override
    public Map<String, Object> status(LiveStream stream, Adoption adoption) {
        throw new UnsupportedOperationException("there is no source");
    }
}
