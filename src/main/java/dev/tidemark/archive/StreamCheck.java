package dev.tidemark.archive;

import dev.tidemark.event.CheckProgress;

/** A check of one stream's archive, in bounded parts. The calls block; one thread at a time. */
public interface StreamCheck extends AutoCloseable {
    /** Checks the next part. After {@link CheckProgress#end} there is nothing more. */
    CheckProgress next();

    /** Ends the check. Not needed once the check is complete. */
    @Override
    default void close() {}
}
