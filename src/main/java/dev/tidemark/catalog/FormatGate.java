package dev.tidemark.catalog;

import io.vertx.core.Future;

/** Guards the first write in a {@link dev.tidemark.event.StoredFormat} above 1. Any thread. */
public interface FormatGate {
    /**
     * Permanently locks out servers that can't read a format. Fast once that is done. Fails with a {@link dev.tidemark.event.id.Problem} if such a server still
     * uses the data, or if a storage location can't be marked now.
     */
    Future<Void> begin(int format);
}
