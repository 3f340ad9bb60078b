package dev.tidemark.tier.owner;

import dev.tidemark.archive.data.DataDirectory;
import dev.tidemark.tier.FormatMark;
import dev.tidemark.tier.ObjectStore;
import dev.tidemark.tier.StreamObjects;
import java.io.IOException;
import java.nio.file.Path;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Stores objects for the tier's owner, through temporary files in the data directory. Calls block; any thread, after
 * {@link #begin}.
 */
final class TierWriter {
    private final ObjectStore store;
    private final OwnershipCheck check;
    private final Path data;
    private final AtomicLong files = new AtomicLong();
    private final AtomicLong writes = new AtomicLong();
    private volatile long epoch;
    /** True once the store is known to have its {@link FormatMark}. Set under this object's lock. */
    private volatile boolean isMarked;

    TierWriter(ObjectStore store, OwnershipCheck check, Path data) {
        this.store = store;
        this.check = check;
        this.data = data;
    }

    /** Sets the owner's epoch, and removes the writes that a killed process has left unfinished in the store. */
    void begin(long ownersEpoch) throws IOException {
        epoch = ownersEpoch;
        isMarked = false;
        store.removeUnfinished(StreamObjects.ROOT);
    }

    long epoch() {
        return epoch;
    }

    /** Number of objects that were stored, or may have been. */
    long writes() {
        return writes.get();
    }

    /** A path for a temporary file, which the caller must remove. */
    Path scratch() {
        return data.resolve(DataDirectory.UPLOAD + files.incrementAndGet() + ".part");
    }

    /** Checks the ownership, and marks the store before the first write. */
    private void beforeWrite() throws IOException {
        if (!isMarked) {
            mark();
        }
        check.unlessRecent();
        writes.incrementAndGet();
    }

    private synchronized void mark() throws IOException {
        if (!isMarked) {
            check.unlessRecent();
            FormatMark.mark(store, scratch());
            isMarked = true;
        }
    }

    void put(String name, Path content) throws IOException {
        beforeWrite();
        store.put(name, content);
    }

    void putText(String name, String text) throws IOException {
        beforeWrite();
        store.putText(name, text, scratch());
    }
}
