package dev.tidemark.spread;

import dev.tidemark.event.id.Cursor;
import dev.tidemark.event.id.EventId;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.Problem;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.read.ReadRequest;
import dev.tidemark.read.View;
import dev.tidemark.remote.ShardReads;
import dev.tidemark.spread.merge.PageSize;
import dev.tidemark.spread.merge.SpreadPosition;
import dev.tidemark.stream.FollowerClaims;
import io.vertx.core.Future;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.BiFunction;
import java.util.function.IntFunction;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** Calls the members of one spread stream, from any node. Holds no state; futures complete on the caller's context. */
public final class SpreadStream {
    public final Spread spread;
    public final SpreadPorts ports;
    private final Runnable onDeleted;

    /** @param onDeleted runs if the stream turns out to be deleted */
    SpreadStream(Spread spread, SpreadPorts ports, Runnable onDeleted) {
        this.spread = spread;
        this.ports = ports;
        this.onDeleted = onDeleted;
    }

    public int members() {
        return spread.members();
    }

    private int shard(int member) {
        return Spread.shardOf(spread.name(), member, ports.shards().count());
    }

    public <T> Future<T> call(int member, BiFunction<MemberCalls, StreamId, Future<T>> call) {
        return call(member, MemberCalls.class, call);
    }

    <C, T> Future<T> call(int member, Class<C> calls, BiFunction<C, StreamId, Future<T>> call) {
        return checked(member, () -> call.apply(ports.shards().at(shard(member), calls), spread.id()));
    }

    /**
     * Reads a page of one member. Missing events don't fail the read; the page reports them as gaps.
     *
     * @param through inclusive; {@link Position#MAX} for the tail
     */
    public Future<ShardReads.Page> page(
            int member, Cursor after, Position through, PageSize size, boolean descending, View view) {
        return page(member, after, through, size, descending, view, null);
    }

    /** @param filter see {@link ReadRequest#filter} */
    public Future<ShardReads.Page> page(
            int member,
            Cursor after,
            Position through,
            PageSize size,
            boolean descending,
            View view,
            @Nullable String filter) {
        String before = through.equals(Position.MAX)
                ? null
                : new Cursor(spread.generation(), EventId.firstAbove(through)).toString();
        ReadRequest request = new ReadRequest(
                after.toString(),
                before,
                /* fromMs= */ null,
                /* toMs= */ null,
                Long.MAX_VALUE,
                descending,
                view,
                true,
                filter);
        return page(member, request, size, 0, FollowerClaims.NOBODY);
    }

    /** Reads a member's next page for a feed; see {@link ShardReads#page}. */
    public Future<ShardReads.Page> poll(
            int member, Cursor after, PageSize size, View view, long waitMs, long follower) {
        ReadRequest request = ReadRequest.all(view).startingAfter(after.toString());
        return page(member, request, size, waitMs, follower);
    }

    private Future<ShardReads.Page> page(int member, ReadRequest request, PageSize size, long waitMs, long follower) {
        return call(
                member,
                ShardReads.class,
                (reads, id) -> reads.page(id, request, size.events(), size.bytes(), waitMs, follower));
    }

    /** Gives up the claims that {@link #poll} has made. */
    public void release(long follower) {
        for (int member = 0; follower != FollowerClaims.NOBODY && member < members(); member++) {
            var unused = ports.shards().at(shard(member), ShardReads.class).release(spread.name(), follower);
        }
    }

    /**
     * Runs a call to a member. If the member isn't found, asks the head whether the stream was deleted. A member that
     * was only lost is created again, and reports its loss.
     */
    private <T> Future<T> checked(int member, Supplier<Future<T>> call) {
        return call.get()
                .recover(failure -> !SpreadPorts.is(Problem.Kind.NOT_FOUND, failure)
                        ? Future.failedFuture(failure)
                        : ports.record(shard(0), spread.name()).compose(head -> {
                            if (!head.map(Spread::of).equals(Optional.of(spread))) {
                                onDeleted.run();
                                return Future.failedFuture(
                                        Problem.notFound("stream '" + spread.name() + "' was deleted"));
                            }
                            return ports.shards()
                                    .at(shard(member), MemberCalls.class)
                                    .conform(spread.name())
                                    .compose(there -> call.get());
                        }));
    }

    /**
     * Calls all members at once. The result is empty for a member that times out or fails with a retryable problem. Any
     * other failure fails the whole call.
     *
     * @param ask calls a member; returns null to leave that member out
     */
    public <T> Future<List<Optional<T>>> askAll(long timeoutMs, IntFunction<@Nullable Future<T>> ask) {
        List<Future<Optional<T>>> asked = new ArrayList<>();
        for (int member = 0; member < members(); member++) {
            Future<T> response = ask.apply(member);
            asked.add(
                    response == null
                            ? Future.succeededFuture(Optional.empty())
                            : response.map(Optional::of)
                                    .recover(failure -> SpreadPorts.isRetryable(failure)
                                            ? Future.succeededFuture(Optional.empty())
                                            : Future.failedFuture(failure)));
        }
        return ports.within(timeoutMs, Future.all(asked).<Void>mapEmpty(), Future::succeededFuture)
                .map(ended -> asked.stream()
                        .map(one -> one.succeeded() ? one.result() : Optional.<T>empty())
                        .toList());
    }

    /** Calls all members, and fails unless all respond. */
    <T> Future<List<T>> fromEach(BiFunction<MemberCalls, StreamId, Future<T>> call) {
        return fromEach(MemberCalls.class, call);
    }

    <C, T> Future<List<T>> fromEach(Class<C> calls, BiFunction<C, StreamId, Future<T>> call) {
        List<Future<T>> asked = IntStream.range(0, members())
                .mapToObj(member -> call(member, calls, call))
                .toList();
        return Future.all(asked).map(all -> all.list());
    }

    /** Sends the news to all members, and collects their states. */
    Future<MemberStates> broadcast(MemberCalls.News news, long timeoutMs) {
        return askAll(timeoutMs, member -> call(member, (calls, id) -> calls.reach(id, news, 0)))
                .map(states -> new MemberStates(spread, states));
    }

    public Future<MemberStates> memberStates(long timeoutMs) {
        return broadcast(MemberCalls.News.NONE, timeoutMs);
    }

    /**
     * Makes the order final up to a position that a member has reported, as far as the timeout allows. With an
     * acceptance window, only time makes the order final, so nothing waits.
     */
    public Future<MemberStates> reach(MemberStates before, Position newest, long timeoutMs) {
        MemberCalls.News news = before.news(newest);
        long waitMs = spread.windowed() ? 0 : Math.max(1, Math.min(timeoutMs, ports.tailTimeoutMs()) * 3 / 4);
        return askAll(
                        timeoutMs,
                        member -> before.isBelow(member, newest)
                                ? call(member, (calls, id) -> calls.reach(id, news, waitMs))
                                : null)
                .map(before::updated);
    }

    /** Parses a request. A cursor counts as one of another generation only if the head has just confirmed this one. */
    public ReadRequest.Bounds parsed(MemberStates standing, Supplier<ReadRequest.Bounds> bounds) {
        try {
            return bounds.get();
        } catch (Problem wrong) {
            throw wrong.kind() == Problem.Kind.GENERATION_CHANGED
                            && standing.unsure().contains(0)
                    ? unreachableProblem(List.of(0))
                    : wrong;
        }
    }

    /**
     * The first event above the highest position that a member has pruned; a position below it if a member doesn't
     * respond in time.
     */
    public Future<Position> earliest(MemberStates standing, long timeoutMs) {
        if (IntStream.range(0, members()).noneMatch(standing::hasExpired)) {
            return Future.succeededFuture(standing.earliest());
        }
        Cursor begin = new Cursor(spread.generation(), standing.expired());
        return askAll(
                        timeoutMs,
                        member -> standing.hasExpired(member)
                                ? page(member, begin, Position.MAX, new PageSize(1, 1), false, View.SEALED)
                                : null)
                .map(pages -> standing.earliest(member -> pages.get(member)
                        .map(found -> found.page().events().isEmpty()
                                ? Position.ZERO
                                : found.page().events().get(0).first())
                        .orElse(begin.position().next())));
    }

    /** The problem of a read that needs members which don't respond. */
    public Problem unreachableProblem(List<Integer> members) {
        return new Problem(
                        Problem.Kind.UNAVAILABLE,
                        "stream '" + spread.name()
                                + "' can't be read in order now: there is no answer from its members " + members)
                .with("missing_members", members);
    }

    /**
     * Fails if no reader can have reached a cursor. A position doesn't show which member it came from, and any response
     * may come from a node that has just lost its member. So the cursor is ahead only if all members find it beyond
     * their live logs; otherwise the failure asks the reader to retry.
     */
    public Future<Void> checkReached(MemberStates standing, Cursor cursor) {
        SpreadPosition readerPosition = SpreadPosition.at(spread, cursor);
        Position claimed = IntStream.range(0, members())
                .filter(standing::has)
                .mapToObj(member -> readerPosition.in(member).position())
                .reduce(cursor.position(), Position::max);
        if (!claimed.isAfter(standing.furthest())) {
            return Future.succeededFuture();
        }
        if (!standing.unsure().isEmpty()) {
            return Future.failedFuture(unreachableProblem(standing.unsure()));
        }
        Cursor asked = new Cursor(spread.generation(), claimed);
        return askAll(
                        ports.holdMs(),
                        member -> page(member, asked, Position.MAX, new PageSize(1, 1), false, View.SEALED)
                                .transform(page -> Future.succeededFuture(
                                        page.failed() && SpreadPorts.is(Problem.Kind.POSITION_AHEAD, page.cause()))))
                .compose(areBehind -> {
                    List<Integer> doubted = IntStream.range(0, members())
                            .filter(member -> !areBehind.get(member).orElse(false))
                            .boxed()
                            .toList();
                    return Future.failedFuture(doubted.isEmpty() ? ahead(standing) : unreachableProblem(doubted));
                });
    }

    private Problem ahead(MemberStates standing) {
        Cursor last = new Cursor(spread.generation(), standing.newest());
        return new Problem(
                        Problem.Kind.POSITION_AHEAD,
                        "the position is ahead of stream '" + spread.name() + "'; its last cursor is " + last)
                .with("cursor", last.toString());
    }
}
