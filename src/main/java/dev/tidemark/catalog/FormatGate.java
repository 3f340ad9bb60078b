package dev.tidemark.catalog;

import io.vertx.core.Future;

/** Stands before the first write in a {@link dev.tidemark.event.StoredFormat} after the first. Any thread. */
public interface FormatGate {
    /**
     * Shuts servers that don't read a format out for good. Quick once that is done. Fails with a {@link dev.tidemark.event.id.Problem} if such
     * a server still has a part in the data, or if a place can't be marked now.
     */
    Future<Void> begin(int format);
}
