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
 * Resumes a stripe that was cut off from its live log. Owned by the {@link StripeKeeper}; on the keeper's event loop.
 * One <i>try</i> ({@link #resume}) has these steps, and the keeper repeats it until it succeeds:
 *
 * <ol>
 *   <li>Check that the stripe's key in Redis is still its own, and whether the key has lost entries.
 *   <li>Fence the key. Redis then refuses all appends that may still be under way.
 *   <li>Read the entries after the last acknowledged one. They show which of the appends in flight were stored.
 * </ol>
 *
 * <p>Usually the key has lost nothing, and the fence is an ordinary one. But Redis may come back with less than it has
 * acknowledged. Memory still has those events, yet they are lost if this process dies before they are archived. The
 * next opening must then report a gap. So the fence <i>marks a loss</i>: it looks like the id of an entry that is gone.
 * Each reconnect replaces the fence, so later fences must mark the loss too. That ends when a new event is appended, or
 * with {@link #markArchived}.
 *
 * <p>The opposite happens too: a Redis that is restored from a backup brings back entries that were lost. Step 1
 * removes these <i>returned entries</i>, because their ordinals belong to other events by now.
 */
public final class Reconnect {
    private static final Logger LOG = LoggerFactory.getLogger(Reconnect.class);

    /** Pause before a failed request to Redis is retried. */
    public static final long RETRY_NS = 200_000_000;

    private final StripeContext context;
    private final StripeMemory memory;

    /** Monotonic time at which the stripe was last cut off. */
    private long sinceNs;
    /** Monotonic time before which no further try begins. */
    private long retryAtNs;
    /** The error response of Redis that made the last try fail; null if there was none. */
    private @Nullable LiveLogException refusal;

    /** The failure of the last try, which is logged once; empty if the last try succeeded. */
    private String trouble = "";

    /** The stripe's last entry at its opening. */
    private Position startEntry = Position.ZERO;

    /** The key's last id at the opening, before the opening's fence. */
    private Position startPosition = Position.ZERO;
    /**
     * The stripe's newest ordinal at the time when Redis was found to have lost entries; -1 if there is no such loss.
     * While it is still the newest ordinal, no later entry shows the loss as a hole, so each fence must mark the loss.
     */
    private long lastOrdinalAtLoss = -1;

    /** The rules for returned entries that the opening has derived. */
    private ReturnedEntryRules returnedRulesAtOpening = ReturnedEntryRules.NONE;
    /** {@link #returnedRulesAtOpening}, and one more rule for the appends that the last fence has made Redis refuse. */
    private ReturnedEntryRules returnedRules = ReturnedEntryRules.NONE;

    /** True if the last try found that Redis has less than was acknowledged. */
    private boolean redisLostEntries;

    /** The last fence if it marks a loss; otherwise {@link Position#ZERO}. */
    private Position lossFence = Position.ZERO;
    /** True from {@link #markArchived} until the next successful try, whose fence is then an ordinary one. */
    private boolean isArchived;

    Reconnect(StripeContext context, StripeMemory memory) {
        this.context = context;
        this.memory = memory;
    }

    /** Records the last entry and the key's position at the opening of the stripe. */
    void opened(Position keyPosition, ReturnedEntryRules given) {
        returnedRulesAtOpening = given;
        this.returnedRules = given;
        startEntry = memory.lastEntry();
        startPosition = keyPosition;
    }

    /** Records that the stripe is cut off from now on. The first try may come at once. */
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

    /**
     * Fences the stripe, and returns the entries that Redis has after the last acknowledged one. After the fence, no
     * append in flight can add to them.
     */
    Future<List<Event>> resume(StripeAppender appender) {
        redisLostEntries = false;
        Position lastEntry = memory.lastEntry();
        // True if an earlier reconnect found entries missing, and nothing was appended since. A fold alone doesn't make
        // the events safe: in a cluster, the next owner has only what was uploaded to the tier. So the fence marks the
        // loss until markArchived() is called.
        boolean stillLacking = memory.lastOrdinal() == lastOrdinalAtLoss;
        // True if the opening skipped an ordinal for a loss at the end, and no event has followed yet.
        boolean endsWithLoss = memory.losses().freeOrdinal() > memory.lastOrdinal();
        List<Event> found = new ArrayList<>();
        // The steps: check the key and put new ids above its last one, remove returned entries, fence, and read the
        // entries between the last acknowledged one and the fence.
        return new LastIdRepair(
                        context,
                        appender,
                        context.mint,
                        Math.max(context.nowMs(), context.loop.reservation.furthestMs()),
                        context.acknowledged.expected())
                .startAbove()
                .compose(there -> withoutReturned(appender, there))
                .compose(there -> {
                    redisLostEntries = redisLostEntries(there, lastEntry);
                    lastOrdinalAtLoss = redisLostEntries ? memory.lastOrdinal() : lastOrdinalAtLoss;
                    // Mark a loss if entries were found missing now, at the opening, or at an earlier reconnect. The
                    // argument 0 sets no minimum time for the fence.
                    boolean marksLoss = (redisLostEntries || endsWithLoss || stillLacking) && !isArchived;
                    Position fence = marksLoss ? fenceForLoss(endsWithLoss) : context.mint.fence(0);
                    lossFence = marksLoss ? fence : Position.ZERO;
                    setRepairable(marksLoss && !endsWithLoss);
                    return appender.fence(context.stripe, fence).map(fence);
                })
                .compose(fence ->
                        context.read(appender, lastEntry, fence, found::add).map(fence))
                .map(fence -> {
                    long stored = found.stream().mapToLong(Event::ordinal).reduce(memory.lastOrdinal(), Math::max);
                    // Appends that Redis doesn't have are sent again, with the same ordinals and ids above the fence.
                    // So an entry below the fence with such an ordinal is outdated, should it ever appear.
                    returnedRules = returnedRulesAtOpening.and(stored + 1, fence);
                    lastOrdinalAtLoss = isArchived ? -1 : lastOrdinalAtLoss;
                    isArchived = false;
                    refusal = null;
                    trouble = "";
                    context.loop.counters.stuck.resumed(context.stripe);
                    return found;
                });
    }

    /**
     * Moves returned entries to quarantine, and returns the key's state after that. Usually the key ends with the last
     * acknowledged entry, and no rule matches that entry. Nothing needs to be read then.
     */
    private Future<LiveLogState> withoutReturned(StripeAppender appender, LiveLogState there) {
        boolean isCurrent = there.last().equals(context.acknowledged.entry())
                && !returnedRules.isReturned(context.acknowledged.ordinal(), there.last());
        return isCurrent ? Future.succeededFuture(there) : returnedRules.removeReturned(context, appender, there);
    }

    /**
     * A fence that marks a loss. Usually that is simply the next event id, for which no entry is written.
     *
     * @param endsWithLoss true if the opening has found a loss at the stripe's end, and no event has followed. Redis
     *     can't lack anything newer then. So the fence gets that loss's fingerprint, and the next opening reports no
     *     second loss
     */
    private Position fenceForLoss(boolean endsWithLoss) {
        return endsWithLoss
                ? context.mint.fenceAfterLoss(0, memory.losses().all().get(0).through())
                : context.mint.next(0);
    }

    /** True if the key's state {@code there} shows that Redis has lost acknowledged entries. */
    private boolean redisLostEntries(LiveLogState there, Position lastEntry) {
        // `known` is an id that the key has certainly reached. Usually that is lastEntry. But before the first append,
        // lastEntry may just be the watermark, which other stripes have moved beyond this key's last id. So use the
        // key's last id at the opening then.
        Position known = lastEntry.equals(startEntry) ? startPosition : lastEntry;
        boolean newestIsGone =
                lastEntry.isAfter(memory.watermark()) && there.last().isBefore(lastEntry);
        // Three signs: the key is gone, its last id has gone back, or its newest entry is gone although it isn't
        // folded, and so can't have been trimmed.
        return !there.exists() || there.lastGenerated().isBefore(known) || newestIsGone;
    }

    /** True while the fence marks the loss of events that this process still has. */
    boolean marksRepairableLoss() {
        return context.published.marksRepairableLoss;
    }

    private void setRepairable(boolean marks) {
        context.published.marksRepairableLoss = marks;
    }

    /** Records that an append is stored. Its entry hides the fence. */
    void stored() {
        if (marksRepairableLoss()) {
            setRepairable(false);
        }
    }

    /**
     * Records that the archive has all events of the stripe. Returns true if the key's
     * fence still marks a loss. The caller must then fence again, and that fence will be an ordinary one.
     */
    boolean markArchived() {
        isArchived = lossFence.isAfter(memory.lastEvent());
        return isArchived;
    }

    /** True if the last try found that Redis has less than was acknowledged. */
    boolean foundLess() {
        return redisLostEntries;
    }

    /** Records that the last try has failed: the stripe is still cut off. */
    void failed(Throwable cause) {
        String why = String.valueOf(cause.getMessage());
        if (!why.equals(trouble)) {
            LOG.warn("stripe {} can't resume yet: {}", context.stripe, why);
        }
        trouble = why;
        refusal = cause instanceof LiveLogException response && response.kind().isResponse() ? response : null;
        context.loop.notOpened(cause);
        // Foreign data under one stream's key doesn't count as stuck: health only warns, and the server stays ready.
        if (lastsTooLong() && (refusal == null || refusal.kind() != LiveLogException.Kind.WRONG_KEY)) {
            context.loop.counters.stuck.failed(context.stripe, why, context.clock.monotonicNs());
        }
        retryAtNs = context.clock.monotonicNs() + RETRY_NS;
    }

    /** The response to an append that arrives when {@link #lastsTooLong} is true. */
    Problem unreachableProblem(Stored stored) {
        LiveLogException said = refusal;
        if (said != null && !said.kind().retryable()) {
            return Refusals.refused(said);
        }
        String why = failureReason();
        return Problem.unavailable(stored, "the live log can't be reached" + (why.isEmpty() ? "" : ": " + why));
    }

    /** The reason why the stripe can't resume, for messages; empty if unknown. */
    String failureReason() {
        LiveLogException said = refusal;
        String why = said == null ? context.loop.trouble() : String.valueOf(said.getMessage());
        return why.isEmpty() ? context.loop.reservation.lastError() : why;
    }
}
