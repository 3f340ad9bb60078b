package dev.tidemark.collect;

import dev.tidemark.event.id.StreamName;
import dev.tidemark.keeper.StreamDirectory;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Puts all sources of a shard into a backlog, a few at a time, whenever the backlog requests a walk. On the collector's
 * loop.
 */
final class SourceWalk {
    private static final int NAMES_AT_ONCE = 256;

    private final StreamDirectory streams;
    private final String prefix;
    private final Backlog backlog;
    /** The last name so far; null between two walks. */
    private @Nullable String after;

    SourceWalk(StreamDirectory streams, String prefix, Backlog backlog) {
        this.streams = streams;
        this.prefix = prefix;
        this.backlog = backlog;
    }

    /**
     * Adds the next sources to the backlog; false if there is no walk to continue. A walk begins without waiting for
     * the unreadable sources of the last one.
     */
    boolean step(Set<StreamName> unreadable) {
        if (after == null && backlog.beginWalk(unreadable)) {
            after = "";
            // Lists leave the members of spread streams out.
            streams.view().stream()
                    .filter(stream ->
                            stream.membership() != null && stream.name().value().startsWith(prefix))
                    .forEach(member -> backlog.addWalked(member.name()));
        }
        if (after == null) {
            return false;
        }
        List<String> names = streams.names(List.of(prefix), after, NAMES_AT_ONCE);
        names.forEach(name -> backlog.addWalked(new StreamName(name)));
        after = names.size() < NAMES_AT_ONCE ? null : names.get(names.size() - 1);
        if (after == null) {
            backlog.endWalk();
        }
        return true;
    }

    /** False while many of the walk's sources still wait. Unreadable sources don't hold up the others. */
    boolean hasRoom(int unreadable) {
        return backlog.walked() - unreadable <= NAMES_AT_ONCE;
    }
}
