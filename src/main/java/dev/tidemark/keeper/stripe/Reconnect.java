package dev.tidemark.keeper.stripe;

import dev.tidemark.event.Event;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.Problem;
import dev.tidemark.event.id.Problem.Stored;
import dev.tidemark.keeper.append.Refusals;
import dev.tidemark.livelog.LiveLogException;
import dev.tidemark.livelog.LiveLogState;
import dev.tidemark.livelog.StripeAppender;
import io.vertx.core.Future;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Brings a stripe back that was cut off from its live log. First Redis is made to refuse everything that may still be on its way: the fence.
 * Then the entries that Redis really holds are read. Also remembers since when the stripe is cut off, and the obstacle. The keeper's state
 * tells whether the stripe is cut off now. Owned by the {@link StripeKeeper}; on the keeper's event loop.
 */
public final class Reconnect {
    private static final Logger LOG = LoggerFactory.getLogger(Reconnect.class);

    /** Pause after a look into Redis that failed. */
    public static final long RETRY_NS = 200_000_000;

    private final StripeContext context;
    private final StripeMemory memory;

    private long sinceNs;
    private long retryAtNs;
    /** The answer of Redis that made the last try fail; null if there was none. */
    private @Nullable LiveLogException refusal;

    /** The failure of the last try, which is logged once; empty if the last try succeeded. */
    private String trouble = "";

    /** The last entry at the start, and the position of the key at that time. */
    private Position startEntry = Position.ZERO;

    private Position startPosition = Position.ZERO;
    /** The newest ordinal in Redis when Redis was found to have lost entries; -1 if that never happened. */
    private long lackingSince = -1;

    private GivenOrdinals givenAtOpening = GivenOrdinals.NONE;
    /** The same, and the ordinals of the appends that the last fence has shut out. */
    private GivenOrdinals given = GivenOrdinals.NONE;

    private boolean hasLess;
    /** The last fence if it was an ordinary id; else {@link Position#ZERO}. */
    private Position evidence = Position.ZERO;
    /** True if the next fence needn't tell of a loss. */
    private boolean isArchived;

    Reconnect(StripeContext context, StripeMemory memory) {
        this.context = context;
        this.memory = memory;
    }

    /** Notes the last entry and the key's position at the opening of the stripe. */
    void opened(Position keyPosition, GivenOrdinals given) {
        givenAtOpening = given;
        this.given = given;
        startEntry = memory.lastEntry();
        startPosition = keyPosition;
    }

    /** Notes that the stripe is cut off from now on. The first try may come at once. */
    void begin() {
        sinceNs = context.clock.monotonicNs();
        retryAtNs = sinceNs;
    }

    /** True if a stripe has been cut off for longer than appends wait. */
    boolean lastsTooLong() {
        return context.sinceMs(sinceNs) > context.loop.limits.resumeMs();
    }

    boolean mayTry() {
        return context.clock.monotonicNs() >= retryAtNs;
    }

    /** Fences the stripe. Returns the keeper's entries above the last acknowledged one: nothing can be added to them any more. */
    Future<List<Event>> resume(StripeAppender appender) {
        hasLess = false;
        Position lastEntry = memory.lastEntry();
        // A fold doesn't end this, because the next owner of a cluster's shard has only what was uploaded.
        boolean stillLacking = memory.lastOrdinal() == lackingSince;
        boolean endsWithLoss = memory.losses().freeOrdinal() > memory.lastOrdinal();
        List<Event> found = new ArrayList<>();
        return new LastIdRepair(
                        context,
                        appender,
                        context.mint,
                        Math.max(context.nowMs(), context.loop.reservation.furthestMs()),
                        context.acknowledged.witness())
                .startAbove()
                .compose(there -> withoutReturned(appender, there))
                .compose(there -> {
                    hasLess = hasLess(there, lastEntry);
                    lackingSince = hasLess ? memory.lastOrdinal() : lackingSince;
                    // An ordinary id tells the next start that something is missing below it, until an event follows.
                    boolean tells = (hasLess || endsWithLoss || stillLacking) && !isArchived;
                    Position fence = tells ? fenceThatTells(endsWithLoss) : context.mint.fence(0);
                    evidence = tells ? fence : Position.ZERO;
                    return appender.fence(context.stripe, fence).map(fence);
                })
                .compose(fence ->
                        context.read(appender, lastEntry, fence, found::add).map(fence))
                .map(fence -> {
                    long stored = found.stream().mapToLong(Event::ordinal).reduce(memory.lastOrdinal(), Math::max);
                    given = givenAtOpening.and(stored + 1, fence);
                    lackingSince = isArchived ? -1 : lackingSince;
                    isArchived = false;
                    refusal = null;
                    trouble = "";
                    context.loop.counters.stuck.resumed(context.stripe);
                    return found;
                });
    }

    /** Reads nothing if the key ends with the last acknowledged entry, unless that is one of the lost. */
    private Future<LiveLogState> withoutReturned(StripeAppender appender, LiveLogState there) {
        boolean isCurrent = there.last().equals(context.acknowledged.entry())
                && !given.isReturned(context.acknowledged.ordinal(), there.last());
        return isCurrent ? Future.succeededFuture(there) : given.removeReturned(context, appender, there);
    }

    /** While no event follows a loss, all that Redis can lack lies below the end of that loss. */
    private Position fenceThatTells(boolean endsWithLoss) {
        return endsWithLoss
                ? context.mint.fenceAfterLoss(0, memory.losses().all().get(0).through())
                : context.mint.next(0);
    }

    private boolean hasLess(LiveLogState there, Position lastEntry) {
        // All stripes share W, so a stripe without new events since the start may rightly stand below W. The position
        // that its key had at the start counts then.
        Position known = lastEntry.equals(startEntry) ? startPosition : lastEntry;
        boolean newestIsGone =
                lastEntry.isAfter(memory.watermark()) && there.last().isBefore(lastEntry);
        return !there.exists() || there.lastGenerated().isBefore(known) || newestIsGone;
    }

    /** Notes that the archive has all events for good. True if the key still tells of a loss, which the next fence then ends. */
    boolean outdateEvidence() {
        isArchived = evidence.isAfter(memory.lastEvent());
        return isArchived;
    }

    /** True if the last try found that Redis has less than was acknowledged. */
    boolean foundLess() {
        return hasLess;
    }

    /** Notes that the last try has failed: the stripe is still cut off. */
    void failed(Throwable cause) {
        String why = String.valueOf(cause.getMessage());
        if (!why.equals(trouble)) {
            LOG.warn("stripe {} can't resume yet: {}", context.stripe, why);
        }
        trouble = why;
        refusal = cause instanceof LiveLogException answer && answer.kind().isAnswer() ? answer : null;
        context.loop.notOpened(cause);
        // Others put something under one stream's key: health warns of that, and the server stays ready.
        if (lastsTooLong() && (refusal == null || refusal.kind() != LiveLogException.Kind.WRONG_KEY)) {
            context.loop.counters.stuck.failed(context.stripe, why, context.clock.monotonicNs());
        }
        retryAtNs = context.clock.monotonicNs() + RETRY_NS;
    }

    /** The answer to an append that comes when {@link #lastsTooLong} is true. */
    Problem outOfReach(Stored stored) {
        LiveLogException said = refusal;
        if (said != null && !said.kind().retryable()) {
            return Refusals.refused(said);
        }
        String why = obstacle();
        return Problem.unavailable(stored, "the live log can't be reached" + (why.isEmpty() ? "" : ": " + why));
    }

    /** The obstacle for people; empty if unknown. */
    String obstacle() {
        LiveLogException said = refusal;
        String why = said == null ? context.loop.trouble() : String.valueOf(said.getMessage());
        return why.isEmpty() ? context.loop.reservation.trouble() : why;
    }
}
