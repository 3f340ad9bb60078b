package dev.tidemark.group;

import dev.tidemark.event.id.Problem;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.event.id.StreamName;
import io.vertx.core.Future;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The access of groups to a shard's streams and journals. Any thread; futures complete on the caller's context. */
public interface GroupStore {

    /** Records a use of the stream, before each call of a client; see {@link dev.tidemark.stream.Streams#use}. */
    Future<?> use(StreamName stream);

    /**
     * Returns null if this node certainly still owns the shard. If another node may have taken the shard over, returns
     * the error for a read-only call, which would otherwise show an outdated state.
     */
    @Nullable
    Problem doubtOfOwner();

    /** Returns the stream, or null if it doesn't exist. */
    @Nullable
    GroupStream source(StreamName stream);

    /** Returns the stream's journal, or null if the stream has never had a group. */
    @Nullable
    JournalLog journal(StreamName stream);

    /** Returns the stream's journal, and creates it if there is none. */
    Future<JournalLog> openJournal(StreamId stream);

    /** True if both a stream and its journal are idle. */
    boolean isIdle(StreamName stream);

    /** The names of all streams with a journal. */
    List<StreamName> withJournals();
}
