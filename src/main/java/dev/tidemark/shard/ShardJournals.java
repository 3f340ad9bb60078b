package dev.tidemark.shard;

import dev.tidemark.event.ExpectedEnd;
import dev.tidemark.event.NewEvent;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.group.GroupStore;
import dev.tidemark.group.JournalLog;
import dev.tidemark.group.Source;
import dev.tidemark.group.StoredSource;
import dev.tidemark.keeper.JournalDirectory;
import dev.tidemark.keeper.KeeperStream;
import dev.tidemark.read.Reads;
import dev.tidemark.runtime.CallerContext;
import dev.tidemark.runtime.EventLoop;
import dev.tidemark.stream.Appends;
import dev.tidemark.stream.LiveStream;
import io.vertx.core.Future;
import java.util.List;
import java.util.function.BiFunction;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Gives groups the streams of a shard, and journals that are streams like all others. Any thread. */
final class ShardJournals implements GroupStore {

    /**
     * @param archive completes when a stream's events up to a position would outlive a loss of Redis
     * @param kept the position up to which both archive and tier have a stream
     * @param hold see {@link JournalLog#hold}
     */
    record Ports(
            JournalDirectory directory,
            Appends appends,
            Reads reads,
            BiFunction<LiveStream, Position, Future<Void>> archive,
            Function<LiveStream, Position> kept,
            BiFunction<LiveStream, Position, Future<Boolean>> hold,
            EventLoop.Current loops,
            CallerContext callers) {}

    private final Ports ports;

    /** The reads that merge the members of spread streams; null on a single server. */
    volatile @Nullable Reads ofNode;

    ShardJournals(Ports ports) {
        this.ports = ports;
    }

    @Override
    public Future<?> use(StreamName stream) {
        return ports.directory.streams().use(stream);
    }

    @Override
    public @Nullable Source source(StreamName name) {
        LiveStream stream = name.isJournal() ? null : ports.directory.streams().find(name);
        Reads reads = stream == null || stream.membership() == null ? ports.reads : ofNode;
        Source source = stream == null || reads == null ? null : new StoredSource(stream, reads, ports.loops);
        return source != null && source.exists() ? source : null;
    }

    @Override
    public @Nullable JournalLog journal(StreamName stream) {
        KeeperStream journal = ports.directory.find(stream);
        return journal == null ? null : new Log(journal);
    }

    @Override
    public Future<JournalLog> openJournal(StreamId stream) {
        return ports.directory.open(stream).map(Log::new);
    }

    @Override
    public List<StreamName> withJournals() {
        return ports.directory.owners();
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
            return journal.open()
                    .compose(opened -> journal.snapshot().isOpen() ? Future.succeededFuture(journal.newest()) : end());
        }

        @Override
        public Future<Reads.Scan> newestFirst() {
            return new StoredSource(journal, ports.reads, ports.loops).newestFirst();
        }

        @Override
        public Future<List<Position>> append(List<byte[]> records, Position end) {
            List<NewEvent> events = records.stream().map(NewEvent::json).toList();
            return ports.appends
                    .append(journal, 0, events, null, new ExpectedEnd(null, end))
                    .map(Appends.Appended::ids);
        }

        @Override
        public Future<Void> archive(Position through) {
            return ports.callers.here(ports.archive.apply(journal, through));
        }

        @Override
        public Position kept() {
            return ports.kept.apply(journal);
        }

        @Override
        public Future<Boolean> hold(Position first) {
            return ports.hold.apply(journal, first);
        }

        @Override
        public void prune(Position through) {
            journal.cutAt(through);
        }

        @Override
        public Future<Void> delete() {
            return ports.directory.delete(journal);
        }
    }
}
