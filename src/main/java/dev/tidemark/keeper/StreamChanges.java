package dev.tidemark.keeper;

import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;

/** Reports one stream's changes to the periodic jobs, so that these needn't visit all streams. Any thread. */
public final class StreamChanges {
    private final KeeperStream stream;
    private final Consumer<KeeperStream> onChange;
    private final Consumer<KeeperStream> onStored;

    /** True if {@link #onChange} already knows of a change. */
    private final AtomicBoolean isReported = new AtomicBoolean();

    /**
     * @param onChange called for a change of memory or settings, and then not again before {@link #taken}
     * @param onStored called for each call of {@link #storageChanged}
     */
    StreamChanges(KeeperStream stream, Consumer<KeeperStream> onChange, Consumer<KeeperStream> onStored) {
        this.stream = stream;
        this.onChange = onChange;
        this.onStored = onStored;
    }

    /** Reports a change of memory or settings. */
    void changed() {
        if (!isReported.get() && isReported.compareAndSet(false, true)) {
            onChange.accept(stream);
        }
    }

    /** Marks the reported changes as seen, so that the next change is reported again. */
    void taken() {
        isReported.set(false);
    }

    /** Reports that the archive has more events, may be pruned, or must be copied soon. */
    public void storageChanged() {
        onStored.accept(stream);
    }
}
