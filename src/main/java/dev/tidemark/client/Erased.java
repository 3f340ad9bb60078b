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

    /** Empty, unless the server's release is one whose erasures leave the copies in collections. It then names those. */
    public Optional<String> hint() {
        return Optional.ofNullable(fields.text("hint"));
    }
}
