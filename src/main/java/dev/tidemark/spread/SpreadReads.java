package dev.tidemark.spread;

import dev.tidemark.event.Event;
import dev.tidemark.event.filter.Filter;
import dev.tidemark.event.filter.Selection;
import dev.tidemark.event.id.Cursor;
import dev.tidemark.event.id.EventId;
import dev.tidemark.event.id.Gap;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.Problem;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.read.PositionRange;
import dev.tidemark.read.Quiet;
import dev.tidemark.read.ReadRequest;
import dev.tidemark.read.Reads;
import dev.tidemark.read.Seam;
import dev.tidemark.read.StreamAudit;
import dev.tidemark.read.StreamCopy;
import dev.tidemark.read.SubscribeRequest;
import dev.tidemark.read.Subscriber;
import dev.tidemark.read.Subscription;
import dev.tidemark.read.TailAnswer;
import dev.tidemark.read.Unread;
import dev.tidemark.read.Verification;
import dev.tidemark.read.View;
import dev.tidemark.remote.ShardReads;
import dev.tidemark.retention.FoldRequests;
import dev.tidemark.spread.merge.SpreadRange;
import dev.tidemark.spread.merge.SpreadTail;
import dev.tidemark.stream.Collected;
import io.vertx.core.Future;
import java.util.List;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** The reads and folds of all streams of a cluster. Merges the members of spread streams, and passes other streams on. Any event loop. */
public final class SpreadReads implements Reads, FoldRequests {
    /** Longest wait for the members' seams. A list of streams must not wait long for one of them. */
    private static final long SEAM_MS = 1_000;

    private static final Collected SILENT = Collected.unknown("a shard doesn't respond");

    private final SpreadMap map;
    private final Reads whole;
    private final FoldRequests folds;

    /** @param whole reads streams that aren't spread, and starts all subscriptions */
    public SpreadReads(SpreadMap map, Reads whole, FoldRequests folds) {
        this.map = map;
        this.whole = whole;
        this.folds = folds;
    }

    @Override
    public Future<TailAnswer> tail(StreamName name, int n, View view, long bytesMax) {
        return map.either(
                name,
                () -> whole.tail(name, n, view, bytesMax),
                stream -> new SpreadTail(stream, n, view, bytesMax, stream.ports.tailTimeoutMs()).read());
    }

    @Override
    public Future<TailAnswer> peek(StreamName name, int n, View view, long bytesMax) {
        return map.either(
                name,
                () -> whole.peek(name, n, view, bytesMax),
                stream -> new SpreadTail(stream, n, view, bytesMax, stream.ports.tailTimeoutMs()).read());
    }

    @Override
    public Future<Scan> scan(StreamName name, ReadRequest request) {
        return range(name, request, () -> whole.scan(name, request));
    }

    @Override
    public Future<Scan> scan(StreamName name, ReadRequest request, Selection selection) {
        return range(name, request, () -> whole.scan(name, request, selection));
    }

    private Future<Scan> range(StreamName name, ReadRequest request, Supplier<Future<Scan>> unspread) {
        // A cursor of another generation may mean that this node's hint is outdated, so the members are asked first.
        return map.either(
                name, unspread, stream -> SpreadRange.start(stream, request, () -> bounds(stream.spread, request)));
    }

    /** Also checks the filter, which no member sees before the first page. */
    private static ReadRequest.Bounds bounds(Spread spread, ReadRequest request) {
        String filter = request.filter();
        if (spread.collects() && filter != null && Filter.parse(filter).usesHeaders()) {
            throw Filter.headersOfCollection("filter");
        }
        return request.bounds(spread.generation());
    }

    @Override
    public Future<Scan> scan(StreamName name, PositionRange range) {
        ReadRequest request = ReadRequest.inOrder(range.descending(), range.limit(), View.SEALED);
        return map.either(
                name,
                () -> whole.scan(name, range),
                stream -> SpreadRange.start(
                        stream,
                        request,
                        () -> new ReadRequest.Bounds(
                                new Cursor(stream.spread.generation(), range.after()),
                                range.through(),
                                range.after().equals(Position.ZERO),
                                false)));
    }

    @Override
    public Future<List<Gap>> losses(StreamName name, Position after, Position through) {
        return map.either(
                name,
                () -> whole.losses(name, after, through),
                stream -> stream.fromEach(ArchiveCalls.class, (calls, id) -> calls.losses(id, after, through))
                        .map(members -> IntStream.range(0, members.size())
                                .boxed()
                                .flatMap(member -> members.get(member).stream().map(loss -> loss.of(member)))
                                .toList()));
    }

    @Override
    public Future<Long> length(StreamName name) {
        return map.either(name, () -> whole.length(name), SpreadReads::length);
    }

    private static Future<Long> length(SpreadStream stream) {
        return stream.memberStates(stream.ports.holdMs())
                .compose(states -> states.missing().isEmpty()
                        ? stream.fromEach(ArchiveCalls.class, (calls, id) -> calls.lengthAbove(id, states.expired()))
                        : Future.failedFuture(stream.unreachableProblem(states.missing())))
                .map(lengths -> lengths.stream().mapToLong(Long::longValue).sum());
    }

    @Override
    public Future<Unread> unread(StreamName name, @Nullable String after, Position through, View view) {
        return map.either(
                name,
                () -> whole.unread(name, after, through, view),
                stream -> Unread.read(this, name, after, through, view));
    }

    @Override
    public Future<Quiet> await(StreamName name, @Nullable Cursor after, long waitMs, long follower) {
        return map.known(name) == null ? whole.await(name, after, waitMs, follower) : Future.succeededFuture(Quiet.NO);
    }

    @Override
    public void release(StreamName name, long follower) {
        whole.release(name, follower);
    }

    @Override
    public @Nullable Future<Collected> collected(StreamName name, long waitMs) {
        Spread known = map.collection(name);
        if (known == null) {
            return whole.collected(name, waitMs);
        }
        // The name may have another stream by now. A request for its seam reveals whether that one is spread.
        return map.either(
                        name,
                        () -> whole.seam(name).map(seam -> replaced(known)),
                        stream -> stream.spread.collects()
                                ? collected(stream, waitMs)
                                : Future.succeededFuture(replaced(known)))
                .otherwise(SILENT);
    }

    private Collected replaced(Spread collection) {
        map.replaced(collection);
        return Collected.WHOLE;
    }

    private static Future<Collected> collected(SpreadStream stream, long waitMs) {
        return stream.askAll(
                        waitMs + SEAM_MS,
                        member -> stream.call(
                                member, ShardReads.class, (calls, id) -> calls.collected(id.name(), waitMs)))
                .map(all -> all.stream().map(one -> one.orElse(SILENT)).reduce(Collected.WHOLE, Collected::and));
    }

    @Override
    public Future<Event> event(StreamName name, String id) {
        EventId parsed = EventId.parseOrNull(id);
        // Any member refuses a text that is no id, or the id of a member that doesn't exist.
        return map.either(
                name,
                () -> whole.event(name, id),
                stream -> stream.call(
                        parsed == null ? 0 : parsed.node() % stream.members(),
                        (calls, member) -> calls.event(member, id)));
    }

    @Override
    public Future<Seam> seam(StreamName name) {
        return map.either(
                name,
                () -> whole.seam(name),
                stream -> stream.memberStates(SEAM_MS)
                        .compose(states -> stream.earliest(states, SEAM_MS).map(states::seam)));
    }

    @Override
    public Future<StreamAudit> audit(StreamName name) {
        return map.either(
                name,
                () -> whole.audit(name),
                stream -> stream.fromEach(MemberCalls::audit)
                        .map(audits -> new StreamAudit(
                                stream.spread.generation(),
                                audits.stream()
                                        .mapToLong(StreamAudit::checkedMs)
                                        .reduce(Long.MAX_VALUE, Math::min),
                                audits.stream()
                                        .flatMap(audit -> audit.stripes().stream())
                                        .toList(),
                                audits.stream()
                                        .mapToLong(StreamAudit::archiveMissing)
                                        .sum())));
    }

    @Override
    public Future<Verification> verify(StreamName name) {
        return map.either(
                name, () -> whole.verify(name), stream -> Future.succeededFuture(new SpreadVerification(stream)));
    }

    @Override
    public Future<StreamCopy> copy(StreamName name, Position after) {
        return map.either(name, () -> whole.copy(name, after), SpreadReads::oneMemberAtATime);
    }

    private static <T> Future<T> oneMemberAtATime(SpreadStream stream) {
        return Future.failedFuture(Problem.badParameter(
                "member",
                "stream '" + stream.spread.name()
                        + "' is spread, and each member has an archive of its own; name one with 'member', 0 to "
                        + (stream.members() - 1)));
    }

    @Override
    public Subscription subscribe(StreamName name, SubscribeRequest request, Subscriber subscriber) {
        return whole.subscribe(name, request, subscriber);
    }

    /** Makes order final, and folds every member. Returns the watermark of the whole stream. */
    @Override
    public Future<Position> foldNow(StreamName name) {
        return map.either(name, () -> folds.foldNow(name), stream -> {
            long holdMs = stream.ports.holdMs();
            return stream.memberStates(holdMs)
                    .compose(states -> stream.reach(states, states.newest(), holdMs))
                    .compose(reached -> stream.fromEach(MemberCalls::fold))
                    .compose(folded -> stream.memberStates(holdMs))
                    .compose(states -> states.missing().isEmpty()
                            ? Future.succeededFuture(states.seam().watermark())
                            : Future.failedFuture(stream.unreachableProblem(states.missing())));
        });
    }
}
