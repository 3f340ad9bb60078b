package dev.tidemark.resp.command;

import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.read.PositionRange;
import dev.tidemark.read.Reads;
import dev.tidemark.read.Seam;
import io.vertx.core.Future;
import java.util.NavigableSet;

/** Reads and counts the events that Redis clients see as entries. To them, a blank is a deleted entry. */
public record Entries(Reads reads, Keyspace keyspace) {

    public Future<Reads.Scan> scan(StreamName name, PositionRange range) {
        return ScanWithoutBlanks.of(reads, name, range);
    }

    /** The ids of the deleted entries, also of those that retention has removed since. */
    public Future<NavigableSet<Position>> deleted(StreamName name) {
        return keyspace.blanks(name);
    }

    Future<Long> length(StreamName name) {
        return deleted(name).compose(deleted -> length(name, deleted));
    }

    /** @param deleted the result of {@link #deleted} */
    Future<Long> length(StreamName name, NavigableSet<Position> deleted) {
        return reads.length(name)
                .compose(events -> deleted.isEmpty()
                        ? Future.succeededFuture(events)
                        : reads.seam(name).map(seam -> Math.max(0, events - stored(deleted, seam))));
    }

    /** Number of the blanks that the stream still has. */
    private static long stored(NavigableSet<Position> blanks, Seam seam) {
        return blanks.tailSet(seam.earliest(), true).stream()
                .filter(id ->
                        seam.losses().stream().noneMatch(loss -> id.isAfter(loss.from()) && !id.isAfter(loss.to())))
                .count();
    }
}
