package dev.tidemark.archive;

import dev.tidemark.event.CheckProgress;

/** A check of one stream's archive, in bounded parts. The calls block; one thread at a time. */
public interface StreamCheck extends AutoCloseable {
    /** Checks the next part. The caller repeats this until a result has {@link CheckProgress#end} set. */
    CheckProgress next();

    /** Ends the check. Not needed once the check is complete. */
    @Override
    default void close() {}
}
