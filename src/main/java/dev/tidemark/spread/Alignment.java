package dev.tidemark.spread;

import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.Problem;
import dev.tidemark.keeper.MemberProgress;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Holds a member's appends back while its ids may be out of step with those of the other members. Any event loop.
 *
 * <p>A <i>lead</i> puts ids ahead of the clock, and is identified by its {@link MemberProgress#caughtUpMs}. One rule keeps
 * the order between members, whichever node dies at whichever step: <b>no member uses a lead until all know the lead,
 * and no member that knows a lead appends without it.</b> So a lead is first <i>proposed</i>, and is <i>agreed</i> once
 * any member sees that all have the proposal. A member with an open proposal waits for the agreement, or until the
 * clock has caught up. A new owner queries the other members before its first append, and so learns the leads that its
 * predecessor knew.
 *
 * <p>A member proposes only when all have just responded. While one is unreachable, only the member that needs the lead
 * waits.
 */
final class Alignment {
    /** Longest wait for a response of the other members. */
    static final long ASK_MS = 500;

    private static final long RETRY_MS = 50;

    private final int index;
    private final MemberProgress memberProgress;
    private final SpreadStream all;
    private final SpreadPorts ports;
    private final Supplier<Future<Void>> open;
    private final BooleanSupplier stopping;
    private final AtomicLong proposedMs = new AtomicLong();

    /** The appends that wait, in the order of their calls. Guarded by this. */
    private final Queue<Waiting> waiting = new ArrayDeque<>();
    /** True while the member aligns or passes on the appends that have waited. Written under the lock. */
    private volatile boolean busy;

    /** True once this member has queried the others; the next field is true once all have responded. */
    private volatile boolean hasQueriedOthers;

    private volatile boolean allResponded;
    /** The lowest time of ids that is above the positions which the other members first reported. */
    private volatile long aboveOthersMs;

    private record Waiting(Runnable send, Consumer<Throwable> refuse) {}

    /**
     * @param open opens the member
     * @param stopping true once the shard leaves this node
     */
    Alignment(
            int index,
            MemberProgress memberProgress,
            SpreadStream all,
            Supplier<Future<Void>> open,
            BooleanSupplier stopping) {
        this.index = index;
        this.memberProgress = memberProgress;
        this.all = all;
        this.open = open;
        this.stopping = stopping;
        ports = all.ports;
    }

    /** The latest lead that this member knows, agreed or only proposed. */
    long proposedMs() {
        return Math.max(proposedMs.get(), memberProgress.caughtUpMs());
    }

    /** Records the agreed and the proposed lead that another member has reported. */
    void recordLeads(long agreed, long proposed) {
        memberProgress.follow(agreed);
        proposedMs.accumulateAndGet(proposed, Math::max);
    }

    /** Starts an append once the member is in step. Appends start in the order of the calls. */
    <T> Future<T> whenAligned(Supplier<Future<T>> append) {
        if (!busy && isAligned()) {
            return append.get();
        }
        Promise<T> result = ports.callers().promise();
        boolean isFirst;
        synchronized (this) {
            waiting.add(new Waiting(
                    () -> Future.succeededFuture().compose(now -> append.get()).onComplete(result), result::fail));
            isFirst = !busy;
            busy = true;
        }
        if (isFirst) {
            release();
        }
        return result.future();
    }

    private boolean isAligned() {
        return hasQueriedOthers && neededMs() == 0;
    }

    /** The lead that must be agreed before the next append; 0 if there is none. */
    private long neededMs() {
        long wallMs = ports.clock().wallMs();
        long firstMs = Math.max(memberProgress.firstIdMs(), aboveOthersMs);
        long ownMs = firstMs > memberProgress.idTimeMs(wallMs) ? MemberProgress.caughtUpMs(firstMs, wallMs) : 0;
        long leadMs = Math.max(ownMs, proposedMs.get());
        return leadMs > Math.max(wallMs, memberProgress.caughtUpMs()) ? leadMs : 0;
    }

    // ---- the appends that wait

    private void release() {
        while (isAligned()) {
            Waiting next = next();
            if (next == null) {
                return;
            }
            next.send.run();
        }
        open.get().compose(opened -> ask()).onSuccess(aligned -> release()).onFailure(this::refuseAll);
    }

    private synchronized @Nullable Waiting next() {
        busy = !waiting.isEmpty();
        return waiting.poll();
    }

    private void refuseAll(Throwable failure) {
        List<Waiting> refused;
        synchronized (this) {
            refused = new ArrayList<>(waiting);
            waiting.clear();
            busy = false;
        }
        refused.forEach(append -> append.refuse.accept(failure));
    }

    // ---- the agreement

    private Future<Void> ask() {
        if (stopping.getAsBoolean()) {
            return Future.failedFuture(
                    Problem.unavailable(Problem.Stored.NO, "the shard has left this node; nothing was stored"));
        }
        return isAligned()
                ? Future.succeededFuture()
                : all.memberStates(waitMsMax()).compose(this::decide);
    }

    /** Longest wait for responses. Only the first query needs them after the clock has caught up with the lead. */
    private long waitMsMax() {
        return hasQueriedOthers ? Math.min(ASK_MS, neededMs() - ports.clock().wallMs()) : ASK_MS;
    }

    private Future<Void> decide(MemberStates states) {
        learn(states);
        long leadMs = neededMs();
        if (leadMs == 0) {
            return Future.succeededFuture();
        }
        if (!states.unsure().isEmpty()) {
            return ports.pause(Math.min(RETRY_MS, waitMsMax())).compose(later -> ask());
        }
        recordLeads(0, leadMs);
        return all.broadcast(news(), waitMsMax()).compose(reported -> {
            learn(reported);
            if (memberProgress.caughtUpMs() < leadMs) {
                return ports.pause(Math.min(RETRY_MS, waitMsMax())).compose(later -> ask());
            }
            // Reporting the agreement saves the others a query. If the message is lost, they find out by themselves.
            var unused = all.broadcast(news(), ASK_MS);
            return Future.succeededFuture();
        });
    }

    private MemberCalls.News news() {
        return new MemberCalls.News(Position.ZERO, Position.ZERO, memberProgress.caughtUpMs(), proposedMs());
    }

    /**
     * Records the members' states. After the first responses, this member's ids start above the newest event and above
     * the lowest frontier of the others, because Redis may have lost this member's own frontier.
     */
    private void learn(MemberStates states) {
        recordLeads(states.agreedMs(), states.proposedMs());
        memberProgress.sealed(states.frontier());
        boolean hasAll = states.unsure().isEmpty();
        if (!hasQueriedOthers || (hasAll && !allResponded)) {
            Position lowest = states.without(member -> member == index).lowestFrontier();
            Position passed = Position.max(states.newest(), lowest.equals(Position.MAX) ? Position.ZERO : lowest);
            aboveOthersMs = Math.max(aboveOthersMs, passed.ms() + 1);
            allResponded = hasAll;
            hasQueriedOthers = true;
        }
    }
}
