package dev.tidemark.group;

import dev.tidemark.event.id.Position;
import dev.tidemark.read.Reads;
import io.vertx.core.Future;
import java.util.List;

/** The hidden stream that holds the records of a stream's groups. Futures complete on the caller's context. */
public interface JournalLog {

    /** False once the journal is deleted. */
    boolean exists();

    /** The id of the newest record; zero if there is none. */
    Future<Position> end();

    Future<Reads.Scan> newestFirst();

    /** Appends all records or none, if the journal still ends at {@code end}. Returns their ids. */
    Future<List<Position>> append(List<byte[]> records, Position end);

    /** Completes when the records up to an id would survive a loss of Redis. */
    Future<Void> archive(Position through);

    /** The position up to which both archive and tier have the records. */
    Position durableThrough();

    /**
     * Keeps the records from {@code first} on in Redis, where the newest snapshot begins. An interim owner can then
     * load the groups. Returns false if Redis lacks that record already; the caller then writes a new snapshot.
     */
    default Future<Boolean> pinSnapshot(Position first) {
        return Future.succeededFuture(true);
    }

    /** Allows the records up to a position to be deleted. */
    void prune(Position through);

    Future<Void> delete();
}
