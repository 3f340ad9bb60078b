package dev.tidemark.shard;

import dev.tidemark.archive.ArchiveCount;
import dev.tidemark.keeper.LastAcknowledged;
import dev.tidemark.stream.LiveStream;
import java.util.List;

/** Asks the real {@link LastFold}, for simulations in other packages. */
public final class LastFoldRules {
    private LastFoldRules() {}

    public static boolean mayStopInOrder(LiveStream folded) {
        return LastFold.mayStopInOrder(List.of(folded));
    }

    public static boolean hasAll(LiveStream stream, ArchiveCount count, LastAcknowledged last) {
        return LastFold.hasAll(stream, count, last);
    }
}
