package dev.tidemark.client;

import dev.tidemark.client.wire.JsonFields;
import java.util.Optional;

/** The state of a stream after an erasure. Immutable. */
public final class Erased {
    private final JsonFields fields;

    Erased(byte[] response) {
        fields = JsonFields.of(response);
    }

    /** The id of the last of the erased old events. */
    public Optional<String> through() {
        return Optional.ofNullable(fields.text("erased_through"));
    }

    /** True while files may still have the payloads. */
    public boolean isErasing() {
        return fields.isTrue("erasing");
    }

    /** Names the collections that keep copies. */
    public Optional<String> hint() {
        return Optional.ofNullable(fields.text("hint"));
    }
}
