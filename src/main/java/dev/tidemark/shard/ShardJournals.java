package dev.tidemark.shard;

import dev.tidemark.event.ExpectedEnd;
import dev.tidemark.event.NewEvent;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.Problem;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.group.GroupOverview;
import dev.tidemark.group.GroupStore;
import dev.tidemark.group.GroupStream;
import dev.tidemark.group.JournalLog;
import dev.tidemark.group.LocalGroupStream;
import dev.tidemark.group.delivery.ShardGroups;
import dev.tidemark.keeper.JournalDirectory;
import dev.tidemark.keeper.KeeperStream;
import dev.tidemark.keeper.StreamDirectory;
import dev.tidemark.read.Reads;
import dev.tidemark.runtime.CallerContext;
import dev.tidemark.runtime.EventLoop;
import dev.tidemark.runtime.VertxLoops;
import dev.tidemark.shard.storage.Storage;
import dev.tidemark.stream.Appends;
import dev.tidemark.stream.LiveStream;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Connects consumer groups to a shard: to the streams that they read, and to their journals, which are stored as
 * ordinary streams. Any thread.
 */
final class ShardJournals implements GroupStore {

    private final JournalDirectory directory;
    private final Appends appends;
    private final Reads ofShard;
    private final Storage storage;
    private final EventLoop.Current loops;
    private final CallerContext callers;

    /** The reads that merge the members of spread streams; null on a single server. */
    volatile @Nullable Reads ofNode;

    ShardJournals(Vertx vertx, StreamDirectory streams, Appends appends, Reads ofShard, Storage storage) {
        directory = new JournalDirectory(streams);
        this.appends = appends;
        this.ofShard = ofShard;
        this.storage = storage;
        loops = new VertxLoops(vertx);
        callers = CallerContext.of(vertx);
    }

    @Override
    public Future<?> use(StreamName stream) {
        return directory.streams().use(stream);
    }

    @Override
    public @Nullable Problem doubtOfOwner() {
        return directory.streams().ownershipRefusal();
    }

    @Override
    public @Nullable GroupStream source(StreamName name) {
        LiveStream stream = name.isJournal() ? null : directory.streams().find(name);
        Reads reads = stream == null || stream.membership() == null ? ofShard : ofNode;
        GroupStream source = stream == null || reads == null ? null : new LocalGroupStream(stream, reads, loops);
        return source != null && source.exists() ? source : null;
    }

    @Override
    public @Nullable JournalLog journal(StreamName stream) {
        KeeperStream journal = directory.find(stream);
        return journal == null ? null : new Log(journal);
    }

    @Override
    public Future<JournalLog> openJournal(StreamId stream) {
        return directory.open(stream).map(Log::new);
    }

    @Override
    public boolean isIdle(StreamName stream) {
        // Loading the groups again needs Redis, so they stay while the stream has followers, also parked ones.
        StreamDirectory streams = directory.streams();
        return !streams.isAwake(stream) && !streams.isAwake(stream.journal()) && !streams.isWatched(stream);
    }

    @Override
    public List<StreamName> withJournals() {
        return directory.owners();
    }

    GroupOverview overview(ShardGroups groups) {
        return new GroupOverview(directory::owners, groups::glance);
    }

    private final class Log implements JournalLog {
        private final KeeperStream journal;

        Log(KeeperStream journal) {
            this.journal = journal;
        }

        @Override
        public boolean exists() {
            return !journal.isDeleted();
        }

        @Override
        public Future<Position> end() {
            // Try again if the journal has become idle between the opening and this read.
            return journal.open()
                    .compose(opened -> journal.snapshot().isOpen() ? Future.succeededFuture(journal.newest()) : end());
        }

        @Override
        public Future<Reads.Scan> newestFirst() {
            return new LocalGroupStream(journal, ofShard, loops).newestFirst();
        }

        @Override
        public Future<List<Position>> append(List<byte[]> records, Position end) {
            List<NewEvent> events = records.stream().map(NewEvent::json).toList();
            return appends.append(journal, 0, events, null, new ExpectedEnd(null, end))
                    .map(Appends.Appended::ids);
        }

        @Override
        public Future<Void> archive(Position through) {
            return callers.here(storage.awaitDurable(journal, through));
        }

        @Override
        public Position durableThrough() {
            return storage.durableThrough(journal);
        }

        @Override
        public Future<Boolean> pinSnapshot(Position first) {
            return storage.hold(journal, first);
        }

        @Override
        public void prune(Position through) {
            journal.pruning.cutAt(through);
        }

        @Override
        public Future<Void> delete() {
            return directory.delete(journal);
        }
    }
}
