package dev.tidemark.spread.merge;

import dev.tidemark.event.id.Cursor;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.Problem;
import dev.tidemark.read.ReadPage;
import dev.tidemark.read.Seam;
import dev.tidemark.read.View;
import dev.tidemark.relay.Feed;
import dev.tidemark.remote.ShardReads;
import dev.tidemark.runtime.EventLoop;
import dev.tidemark.spread.MemberCalls;
import dev.tidemark.spread.MemberStates;
import dev.tidemark.spread.SpreadPorts;
import dev.tidemark.spread.SpreadStream;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Follows a spread stream, with one long poll for each member. The live view delivers each member's events as they
 * come, so an unreachable member delays only its own events. The sealed view waits until all frontiers have passed an
 * event. Both ask the members to reach the newest event.
 */
public final class SpreadFeed implements Feed {
    /**
     * Pause between two requests for a member's frontier while a subscriber waits for that frontier. {@link #REACH_MS}
     * applies otherwise.
     */
    private static final long REACH_MS_SEALED = 5;

    private static final long REACH_MS = 100;

    /** Time after which a member that hasn't returned a page counts as unreachable. */
    private static final long SILENT_MS = 2_000;

    private static final long RETRY_MS = 250;

    /**
     * Number of consecutive "position ahead" refusals by one member after which all members are asked. The member may
     * just not know the position yet.
     */
    private static final int AHEAD_MAX = 20;

    private final SpreadStream stream;
    private final EventLoop loop;
    private final View view;
    private final long follower;
    private final List<Source> sources;
    private final Seam firstSeam;

    /** The start; null for the earliest event. */
    private final @Nullable Cursor after;

    /** Null until the start is known. */
    private @Nullable RisingMerge merge;

    /**
     * The highest event that a member has reported. Frontiers are asked to go no further, whatever a client's cursor
     * says.
     */
    private Position known;

    private @Nullable Call call;
    private @Nullable Throwable failure;
    private @Nullable Cursor reportedCursor;
    private boolean wasBounded;
    private boolean closed;

    /** A call of {@link #next} that has no result yet. */
    private static final class Call {
        final Promise<ReadPage> response = Promise.promise();
        final PageSize size;
        final long waitMs;
        Runnable cancelTimer = () -> {};
        boolean late;

        Call(PageSize size, long waitMs) {
            this.size = size;
            this.waitMs = waitMs;
        }
    }

    /** The calls to one member. */
    private static final class Source {
        Optional<MemberCalls.MemberState> state = Optional.empty();
        boolean asking;
        boolean reaching;

        /** True if the member has been asked since {@link #next} was called. */
        boolean asked;

        boolean unreachable;
        int aheadRefusals;
    }

    public SpreadFeed(SpreadStream stream, @Nullable Cursor after, View view, Seam seam, long follower) {
        this.stream = stream;
        this.after = after;
        this.view = view;
        this.follower = follower;
        firstSeam = seam;
        known = Position.max(seam.tail(), seam.frontier());
        loop = stream.ports.loops().loop();
        sources = Stream.generate(Source::new).limit(stream.members()).toList();
    }

    @Override
    public Future<ReadPage> next(int eventsMax, long bytesMax, long waitMs) {
        RisingMerge begun = merge;
        if (begun == null) {
            return start().compose(started -> next(eventsMax, bytesMax, waitMs));
        }
        Call now = new Call(new PageSize(eventsMax, bytesMax), waitMs);
        call = now;
        now.cancelTimer = loop.schedule(waitMs == 0 ? SILENT_MS : waitMs, () -> {
            now.late = true;
            step();
        });
        sources.forEach(source -> source.asked = false);
        step();
        return now.response.future();
    }

    private Future<Void> start() {
        Future<Cursor> start = after != null
                ? Future.succeededFuture(after)
                : stream.memberStates(SILENT_MS)
                        .map(states -> new Cursor(stream.spread.generation(), states.expired()));
        return start.map(cursor -> {
            merge = new RisingMerge(stream.spread, SpreadPosition.at(stream.spread, cursor));
            reportedCursor = cursor;
            return null;
        });
    }

    /** Completes the pending call if possible, and requests the pages that are missing. */
    private void step() {
        Call now = call;
        RisingMerge merged = merge;
        if (now == null || merged == null || closed) {
            return;
        }
        if (failure != null) {
            end(now).fail(failure);
            return;
        }
        for (MemberBuffer buffer : merged.buffers) {
            Source source = sources.get(buffer.member);
            if (buffer.isEmpty() && !source.asking && (now.waitMs > 0 || !buffer.atEnd || !source.asked)) {
                ask(merged, buffer, now);
            }
        }
        RisingMerge.Taken taken = merged.take(now.size, view == View.LIVE ? this::isPassable : null);
        merged.buffers.forEach(buffer -> reach(merged, buffer));
        Cursor cursor = merged.cursor();
        boolean rests = merged.buffers.stream().allMatch(this::hasNoMore);
        // A subscriber hasn't caught up while the events of a member are missing.
        boolean whole = sources.stream().noneMatch(source -> source.unreachable);
        boolean bounded = rests && whole;
        if (!taken.isEmpty()
                || !cursor.equals(reportedCursor)
                || now.late
                || (rests && now.waitMs == 0)
                || (bounded && !wasBounded)) {
            reportedCursor = cursor;
            wasBounded = bounded;
            end(now).complete(new ReadPage(taken.events(), taken.gaps(), cursor, false, bounded, whole));
        }
    }

    private Promise<ReadPage> end(Call now) {
        call = null;
        now.cancelTimer.run();
        return now.response;
    }

    /** True if the others needn't wait for an empty lane. */
    private boolean isPassable(MemberBuffer buffer) {
        return buffer.atEnd || sources.get(buffer.member).unreachable;
    }

    /**
     * True if nothing of a lane can be delivered soon. In the sealed view, events may wait for a window to pass, or for
     * an unreachable member.
     */
    private boolean hasNoMore(MemberBuffer buffer) {
        if (buffer.isEmpty()) {
            return isPassable(buffer);
        }
        RisingMerge merged = Objects.requireNonNull(merge);
        return view == View.SEALED
                && merged.buffers.stream()
                        .anyMatch(other -> other.isEmpty()
                                && other.through.isBefore(buffer.next())
                                && (sources.get(other.member).unreachable
                                        || (other.atEnd && stream.spread.windowed())));
    }

    // ---- pages

    private void ask(RisingMerge merged, MemberBuffer buffer, Call now) {
        Source source = sources.get(buffer.member);
        long waitMs = buffer.atEnd ? now.waitMs : 0;
        source.asking = true;
        source.asked = true;
        buffer.atEnd &= waitMs > 0;
        Runnable cancel = loop.schedule(waitMs + SILENT_MS, () -> {
            source.unreachable = true;
            step();
        });
        PageSize size = now.size.among(
                (int) merged.buffers.stream().filter(other -> !other.atEnd).count());
        stream.poll(buffer.member, buffer.fetched, size, view, waitMs, follower)
                .onComplete(found -> loop.post(() -> {
                    cancel.run();
                    if (found.succeeded()) {
                        acceptPage(buffer, found.result());
                    } else {
                        failed(buffer, found.cause());
                    }
                    step();
                }));
    }

    private void acceptPage(MemberBuffer buffer, ShardReads.Page found) {
        Source source = sources.get(buffer.member);
        buffer.accept(found);
        recordState(source, new MemberCalls.MemberState(found.before(), Position.ZERO, 0, 0));
        known = Position.max(known, buffer.isEmpty() ? Position.ZERO : buffer.fetched.position());
        source.aheadRefusals = 0;
        source.unreachable = !found.page().complete();
        if (source.unreachable && buffer.isEmpty()) {
            askLater(source);
        } else {
            source.asking = false;
        }
    }

    private void failed(MemberBuffer buffer, Throwable cause) {
        Source source = sources.get(buffer.member);
        boolean isAhead = SpreadPorts.is(Problem.Kind.POSITION_AHEAD, cause);
        if (!isAhead && !SpreadPorts.isRetryable(cause)) {
            failure = cause;
            return;
        }
        if (isAhead) {
            MemberCalls.News news = MemberCalls.News.of(known);
            var unused = stream.call(buffer.member, (calls, id) -> calls.reach(id, news, 0));
            if (++source.aheadRefusals % AHEAD_MAX == 0) {
                checkReached(buffer.fetched.position());
            }
        }
        source.unreachable = !isAhead || source.aheadRefusals >= AHEAD_MAX;
        askLater(source);
    }

    /**
     * Asks all members whether a position is ahead of the stream. One member can't decide that, because the position
     * may come from an unreachable member.
     */
    private void checkReached(Position position) {
        Cursor cursor = new Cursor(stream.spread.generation(), position);
        stream.memberStates(SILENT_MS)
                .compose(states -> stream.checkReached(states, cursor))
                .onComplete(checked -> loop.post(() -> {
                    if (checked.succeeded()) {
                        known = Position.max(known, position);
                    } else if (!SpreadPorts.isRetryable(checked.cause())) {
                        failure = checked.cause();
                        step();
                    }
                }));
    }

    private void askLater(Source source) {
        loop.schedule(RETRY_MS, () -> {
            source.asking = false;
            source.asked = false;
            step();
        });
    }

    private void recordState(Source source, MemberCalls.MemberState state) {
        source.state = Optional.of(state);
        known = Position.max(known, state.own().seam().tail());
    }

    // ---- frontiers

    private void reach(RisingMerge merged, MemberBuffer buffer) {
        Source source = sources.get(buffer.member);
        Position wanted = Position.min(merged.wanted(), known);
        if (source.reaching || source.unreachable || !buffer.isEmpty() || !buffer.through.isBefore(wanted)) {
            return;
        }
        source.reaching = true;
        boolean isAwaited = view == View.SEALED && !stream.spread.windowed();
        MemberCalls.News news = MemberCalls.News.of(wanted);
        stream.call(buffer.member, (calls, id) -> calls.reach(id, news, stream.spread.windowed() ? 0 : REACH_MS))
                .onComplete(reached -> loop.post(() -> {
                    if (reached.succeeded()) {
                        recordState(source, reached.result());
                        buffer.accept(reached.result().own().seam());
                    }
                    loop.schedule(isAwaited && reached.succeeded() ? REACH_MS_SEALED : REACH_MS, () -> {
                        source.reaching = false;
                        step();
                    });
                    // A page may be due now, which no long poll brings.
                    source.asked &= !buffer.through.isBefore(wanted);
                    step();
                }));
    }

    // ---- for heartbeats

    @Override
    public int members() {
        return stream.members();
    }

    @Override
    public long keptBytes() {
        return merge == null ? 0 : merge.keptBytes();
    }

    @Override
    public Seam seam() {
        return sources.stream().anyMatch(source -> source.state.isEmpty() && !source.unreachable)
                ? firstSeam
                : new MemberStates(
                                stream.spread,
                                sources.stream().map(source -> source.state).toList())
                        .without(member -> sources.get(member).unreachable)
                        .seam();
    }

    @Override
    public boolean isReachable() {
        return sources.stream()
                .allMatch(source -> !source.unreachable
                        && source.state.map(state -> state.own().reachable()).orElse(true));
    }

    @Override
    public void close() {
        closed = true;
        stream.release(follower);
        if (call != null) {
            var unused = end(call);
        }
    }
}
