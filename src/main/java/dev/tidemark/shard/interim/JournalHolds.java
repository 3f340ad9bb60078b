package dev.tidemark.shard.interim;

import dev.tidemark.event.id.EventId;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.livelog.LiveLogReader;
import dev.tidemark.stream.LiveStream;
import dev.tidemark.stream.SafeMark;
import io.vertx.core.Future;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/** Keeps each journal in Redis from its newest snapshot on, so that an interim owner can load the groups. Any thread. */
public final class JournalHolds {
    private final LiveLogReader liveLog;
    private final Map<StreamId, Position> trimmableThrough = new ConcurrentHashMap<>();

    public JournalHolds(LiveLogReader liveLog) {
        this.liveLog = liveLog;
    }

    /**
     * Lowers the trim limits of journals. A journal that this owner hasn't loaded doesn't grow, and isn't trimmed at
     * all.
     */
    public SafeMark limit(SafeMark trimmable) {
        return stream -> stream.name().isOfGroups()
                ? Position.min(trimmable.of(stream), trimmableThrough.getOrDefault(stream, Position.ZERO))
                : trimmable.of(stream);
    }

    /** Lets only the records before {@code first} be trimmed. False if Redis lacks that record already. */
    public Future<Boolean> hold(LiveStream journal, Position first) {
        trimmableThrough.put(journal.id(), EventId.lastBelow(first));
        if (journal.isDeleted()) {
            forget(journal.id());
        }
        return liveLog.range(journal.stripe(0), first.previous(), first, 1)
                .map(page -> !page.events().isEmpty());
    }

    public void forget(StreamId deleted) {
        trimmableThrough.remove(deleted);
    }
}
