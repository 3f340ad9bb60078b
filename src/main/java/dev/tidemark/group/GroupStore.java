package dev.tidemark.group;

import dev.tidemark.event.id.Problem;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.event.id.StreamName;
import io.vertx.core.Future;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The streams and journals of a shard. Any thread; futures complete on the caller's context. */
public interface GroupStore {

    /** Comes before each call of a client; see {@link dev.tidemark.stream.Streams#use}. */
    default Future<?> use(StreamName stream) {
        return Future.succeededFuture();
    }

    /** See {@link dev.tidemark.stream.Streams#doubtOfOwner}. */
    default @Nullable Problem doubtOfOwner() {
        return null;
    }

    /** Null if there is no such stream. */
    @Nullable
    Source source(StreamName stream);

    /** Null if the stream has never had a group. */
    @Nullable
    JournalLog journal(StreamName stream);

    /** The stream's journal, which is created if there is none. */
    Future<JournalLog> openJournal(StreamId stream);

    /** True if both a stream and its journal are idle. */
    default boolean isIdle(StreamName stream) {
        return false;
    }

    /** The names of all streams with a journal. */
    List<StreamName> withJournals();
}
