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

    /** Comes before the first record of a {@link dev.tidemark.event.StoredFormat}. Shuts older servers out, also from backups. */
    Future<Void> mark(int format);

    /** Stores all records or none, if the journal still ends at {@code end}. Gives their ids. */
    Future<List<Position>> append(List<byte[]> records, Position end);

    /** Completes when the records up to an id would outlive a loss of Redis. */
    Future<Void> archive(Position through);

    /** The position up to which both archive and tier have the records. */
    Position kept();

    /** Names the first record of the newest snapshot. False if the next owner may be unable to read that, so that a new one is due. */
    default Future<Boolean> hold(Position first) {
        return Future.succeededFuture(true);
    }

    /** Lets the records up to a position go. */
    void prune(Position through);

    Future<Void> delete();
}
