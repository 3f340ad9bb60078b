package dev.tidemark.client;

import dev.tidemark.client.wire.JsonFields;
import java.util.Optional;

/** The state of a stream after an erasure. Immutable. */
public final class Erased {
    private final JsonFields fields;

    Erased(byte[] response) {
        fields = JsonFields.of(response);
    }

    /** The id up to which all of the stream's history is erased; empty if no history is erased. */
    public Optional<String> through() {
        return Optional.ofNullable(fields.text("erased_through"));
    }

    /** True while the server's files may still contain erased payloads. */
    public boolean isErasing() {
        return fields.isTrue("erasing");
    }

    /** The server's hint that names the collections with copies of the stream's events; empty if there is no hint. */
    public Optional<String> hint() {
        return Optional.ofNullable(fields.text("hint"));
    }
}
