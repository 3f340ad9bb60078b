package dev.tidemark.spread;

import dev.tidemark.catalog.RecordText;
import dev.tidemark.catalog.StreamRecord;
import dev.tidemark.event.Event;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.Problem;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.keeper.KeeperStream;
import dev.tidemark.keeper.MemberDirectory;
import dev.tidemark.read.StreamAudit;
import dev.tidemark.read.StreamReads;
import dev.tidemark.remote.Shards;
import dev.tidemark.remote.StreamWait;
import dev.tidemark.retention.FoldRequests;
import dev.tidemark.runtime.MemoryUse;
import dev.tidemark.stream.LiveStream;
import io.vertx.core.Future;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Serves the calls to the members of spread streams in one shard of this node. Any event loop. */
public final class LocalMembers implements MemberCalls {
    private final int shard;
    private final MemberDirectory directory;
    private final StreamReads reads;
    private final FoldRequests folds;
    private final Function<StreamId, Future<Boolean>> hasTombstone;
    private final MemberNews news;
    private final SpreadPorts ports;

    public LocalMembers(
            int shard,
            MemberDirectory directory,
            StreamReads reads,
            FoldRequests folds,
            Function<StreamId, Future<Boolean>> hasTombstone,
            MemberNews news,
            SpreadPorts ports) {
        this.shard = shard;
        this.directory = directory;
        this.reads = reads;
        this.folds = folds;
        this.hasTombstone = hasTombstone;
        this.news = news;
        this.ports = ports;
    }

    /** The stream with that name in this shard, which may be a member; null if there is none. */
    public @Nullable LiveStream find(StreamName name) {
        return directory.streams().find(name);
    }

    private <T> Future<T> of(StreamId id, Function<KeeperStream, Future<T>> call) {
        KeeperStream member = directory.streams().find(id.name());
        return member == null || !member.id().equals(id) || member.membership() == null
                ? Future.failedFuture(Problem.noStream(id.name()))
                : call.apply(member);
    }

    @Override
    public Future<String> describe(StreamName name) {
        StreamRecord record = directory.record(name);
        return directory.isOurs()
                ? Future.succeededFuture(text(Optional.ofNullable(record)))
                : Future.failedFuture(Problem.unavailable(
                        Problem.Stored.NO, "shard " + shard + " can't reach Redis, and may have another owner"));
    }

    static String text(Optional<StreamRecord> record) {
        return record.map(RecordText::file).orElse("");
    }

    @Override
    public Future<String> conform(StreamName name) {
        int count = ports.shards().count();
        int home = Shards.home(name, count);
        if (home == shard) {
            return describe(name);
        }
        AtomicReference<String> fetched = new AtomicReference<>("");
        return directory
                .syncWithHead(
                        name,
                        Math.floorMod(shard - home, count),
                        () -> ports.shards()
                                .at(home, MemberCalls.class)
                                .describe(name)
                                .compose(text -> {
                                    fetched.set(text);
                                    return SpreadPorts.parse(text);
                                }))
                .map(applied -> fetched.get());
    }

    @Override
    public Future<Boolean> wasDeleted(StreamId id) {
        return hasTombstone
                .apply(id)
                .compose(has -> describe(id.name())
                        .map(ours -> has && directory.streams().find(id) == null));
    }

    @Override
    public Future<MemberState> reach(StreamId id, News reported, long waitMs) {
        return of(id, member -> {
            news.receive(member, reported);
            return waitMs == 0
                    ? state(member)
                    : StreamWait.until(
                            member,
                            ports.loops().loop(),
                            waitMs,
                            () -> state(member),
                            state -> !state.own().seam().frontier().isBefore(reported.newest()));
        });
    }

    private Future<MemberState> state(KeeperStream member) {
        return of(member.id(), same -> reads.state(member.name()).map(own -> news.state(member, own)));
    }

    @Override
    public Future<Keys> keys(StreamId id, int n, Position top, long bytesMax) {
        Future<Keys> keys = of(
                id,
                member -> state(member).compose(before -> new MemberKeys(reads, id, before, n, top, bytesMax).read(n)));
        // After a longer wait, the caller would consider this member unreachable.
        return ports.within(
                ports.tailTimeoutMs() / 2,
                keys,
                () -> ports.memory().waiting() > 0
                        ? Future.failedFuture(ports.memory().refusal(MemoryUse.TAILS))
                        : keys);
    }

    @Override
    public Future<Event> event(StreamId id, String event) {
        return of(id, member -> reads.event(id.name(), event));
    }

    @Override
    public Future<StreamAudit> audit(StreamId id) {
        return of(id, member -> reads.audit(id.name()));
    }

    @Override
    public Future<Position> fold(StreamId id) {
        return of(id, member -> folds.foldNow(id.name()));
    }
}
