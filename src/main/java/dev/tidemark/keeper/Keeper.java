package dev.tidemark.keeper;

import dev.tidemark.event.chunk.Slice;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.StripeId;
import dev.tidemark.keeper.memory.MemoryBudget;
import dev.tidemark.keeper.memory.MemoryEviction;
import dev.tidemark.keeper.stripe.AdoptedStripe;
import dev.tidemark.keeper.stripe.EndCheck;
import dev.tidemark.keeper.stripe.ForeignEntryCheck;
import dev.tidemark.keeper.stripe.KeeperFailure;
import dev.tidemark.keeper.stripe.StripeKeeper;
import dev.tidemark.keeper.stripe.StripeOwner;
import dev.tidemark.livelog.LiveLogState;
import dev.tidemark.livelog.StripeAppender;
import dev.tidemark.runtime.Clock;
import dev.tidemark.runtime.Workers;
import dev.tidemark.stream.FoldStatus;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Holds the {@link StripeOwner}s of all stripes on one event loop, and the {@link KeeperLoop} that they share. It
 * creates an owner at a stripe's first use, and closes it when the stream is deleted or becomes idle. Everything here
 * runs on that loop.
 *
 * <p>Stripes have no timers of their own. Instead, the {@link KeeperGroup} calls {@link #tick} every 20 to 250 ms, and
 * that passes the <i>tick</i> on to the stripes, which then move their frontiers, retry, and check their timeouts. Only
 * stripes with a deadline get ticks. The others get none until {@link #watch} finds that they have one.
 */
public final class Keeper {
    private static final Logger LOG = LoggerFactory.getLogger(Keeper.class);
    /** Shortest pause between two ticks, used while clients wait. */
    public static final long TICK_MS = 20;
    /** Pause between two ticks while a stripe has a deadline that no client waits for. */
    public static final long TICK_MS_UNHURRIED = 100;
    /** Longest pause between two ticks, used while no stripe has a deadline. */
    public static final long TICK_MS_MAX = 250;
    /**
     * A stripe <i>retires</i>, which means that it releases its events from memory, when it has been unused for
     * {@link KeeperLimits#idleMs}. This is the number of checks for such stripes within that time.
     */
    private static final int RETIRE_CHECKS = 6;

    public final KeeperLoop loop;

    /** Checks the stripes' keys in rotation for changes by other programs. */
    private final ForeignEntryCheck.Rounds<StripeOwner> rounds;
    /**
     * The pause between two checks for unused stripes is at least this, times the number of stripes. So the checks take
     * a small part of the loop's time, even with very many stripes.
     */
    private static final long RETIRE_PAUSE_NS = 100_000;

    /** A check of many stripes is spread over so many ticks, so that no append waits for all of it. */
    private static final int RETIRE_TICKS = 32;

    private static final int RETIRE_STRIPES_MIN = 128;

    /** The stripes that the running check for unused ones hasn't reached. */
    private final Queue<StripeOwner> unchecked = new ArrayDeque<>();

    private final Map<StripeId, StripeOwner> stripes = new HashMap<>();
    /** Stripes that have a deadline, and so need ticks. */
    private final Set<StripeOwner> ticking = new LinkedHashSet<>();

    /** Pause until the next tick. */
    private long pauseMs = TICK_MS;

    /** Runs when {@link #pauseMs} becomes shorter, so that the timer is set again. */
    private Runnable sooner = () -> {};

    /** Monotonic time of the last check for unused stripes. */
    private long retireCheckNs;

    private volatile KeeperFailure keeperFailure = KeeperFailure.NONE;

    Keeper(
            Clock clock,
            StripeAppender.Connector connector,
            ArchivedState archive,
            Workers workers,
            IdReservation reservation,
            KeeperLimits limits,
            MemoryBudget memory,
            KeeperCounters counters) {
        MemoryEviction eviction = new MemoryEviction(memory, clock);
        this.loop = new KeeperLoop(clock, connector, archive, workers, reservation, limits, eviction, counters);
        this.rounds = new ForeignEntryCheck.Rounds<>(clock, stripes.values(), StripeOwner::checkForeignEntries);
    }

    // ---- connection ----

    /** Runs when the connection to Redis is lost. Set before the keeper starts. */
    Runnable onDisconnect = () -> {};

    /** Tries once to connect to Redis, and completes with the outcome. After a failure, later ticks retry. */
    Future<Void> connect() {
        return loop.connect(this::disconnected)
                .onSuccess(connected -> List.copyOf(stripes.values()).forEach(StripeOwner::tryResume));
    }

    private void disconnected() {
        tickWithin(TICK_MS);
        for (StripeOwner stripe : stripes.values()) {
            stripe.disconnected();
            tickFor(stripe);
        }
        onDisconnect.run();
    }

    // ---- stripes ----

    /** Returns the owner of a stripe, and creates it if there is none. That wakes an idle stream. */
    StripeOwner stripe(KeeperStream stream, int index) {
        StripeOwner there = stripes.get(stream.stripe(index));
        if (there != null) {
            return there;
        }
        stream.idleState().wake(stream);
        stream.idleState().isEndUnconfirmed = false;
        loop.memory.idleTails.drop(stream);
        StripeOwner fresh = stream.id().generation().isAdopted()
                ? new AdoptedStripe(stream, this)
                : new StripeKeeper(stream, index, this, KeeperFailure.NONE);
        // A late call for a deleted stream gets a closed owner, which refuses everything and isn't kept.
        if (stream.isDeleted()) {
            fresh.context.forgetAcknowledged();
            fresh.close().onComplete(closed -> {});
        } else {
            stripes.put(fresh.context.stripe, fresh);
        }
        return fresh;
    }

    /**
     * Caches the newest events that a reader has fetched from the archive. They go into the stripe's memory. An idle
     * stream has no owner and no such memory, so its events go into a separate cache.
     */
    void cacheTail(KeeperStream stream, List<Slice> events) {
        StripeOwner owner = stripes.get(stream.stripe(0));
        if (owner == null) {
            loop.memory.idleTails.keep(stream, events);
        } else {
            owner.cacheTail(events);
        }
    }

    /** Asks Redis once for all callers whether an unopened stream ends with its archive. Never fails. */
    Future<Void> confirmEnd(KeeperStream stream) {
        IdleState idleState = stream.idleState();
        if (idleState.confirmation != null) {
            return idleState.confirmation;
        }
        StripeId id = stream.stripe(0);
        StripeAppender appender = loop.appender();
        if (!idleState.isEndUnconfirmed || appender == null || stream.isDeleted()) {
            return Future.succeededFuture();
        }
        loop.counters.endAskedNs = loop.clock.monotonicNs();
        Position last = idleState.last;
        LastAcknowledged all = loop.reservation.acknowledged();
        LastAcknowledged.Stripe acknowledged = all.of(id);
        if (!EndCheck.fitsDirectory(
                last, acknowledged, all.isExact(), stream.record().loss(0))) {
            idleState.isEndUnconfirmed = false;
            return Future.succeededFuture();
        }
        Promise<Void> ended = Promise.promise();
        idleState.confirmation = ended.future();
        appender.state(id).onComplete(key -> {
            // An opening that has begun meanwhile has the last word.
            if (key.succeeded() && idleState.isEndUnconfirmed && EndCheck.fitsLiveLog(last, key.result())) {
                LiveLogState live = key.result();
                stream.published(0).liveLogAtOpening =
                        new FoldStatus.LiveLog(live.first(), live.length(), live.bytes(), acknowledged.ordinal());
                idleState.wholeThrough = last;
            }
            idleState.isEndUnconfirmed = false;
            idleState.confirmation = null;
            ended.complete();
        });
        return ended.future();
    }

    /** Closes a stripe of a deleted stream. Completes when no command in flight to Redis could create the key again. */
    Future<Void> close(KeeperStream stream, int index) {
        loop.memory.idleTails.drop(stream);
        StripeOwner stripe = stripes.remove(stream.stripe(index));
        if (stripe == null) {
            return Future.succeededFuture();
        }
        ticking.remove(stripe);
        stripe.context.forgetAcknowledged();
        return stripe.close();
    }

    /**
     * Makes a young stream idle, closes its stripe, and returns true. Returns false instead if the stream is in use, or
     * has events or losses that the archive lacks. {@link Keepers#makeIdle} explains the arguments.
     */
    boolean makeIdle(KeeperStream stream, @Nullable Position folded, Position lostThrough) {
        StripeOwner stripe = stream.idleState().mayBecomeIdle() ? stripe(stream, 0) : null;
        if (stripe == null
                || !stripe.mayBecomeIdle(folded, lostThrough)
                || !stream.idleState().owner().makeIdle(stream)) {
            return false;
        }
        StripeId id = stream.stripe(0);
        stripes.remove(id);
        ticking.remove(stripe);
        var unused = stripe.close();
        stream.markClosed();
        // The stripe's last acknowledged entry is stored in the data directory, and shows the next start that the
        // stream was awake. Forget that entry only once the keys are removed from Redis, and only if the stream hasn't
        // woken again. If the process is killed before that, the next start wakes the stream, and the keys are removed
        // when it becomes idle again.
        stream.idleState().removal.onSuccess(removed -> {
            if (!stripes.containsKey(id)) {
                loop.reservation.acknowledged().of(id).forget();
            }
        });
        return true;
    }

    /**
     * Logs an unexpected failure of a stripe's owner, and replaces that owner with {@code successor}, unless the stripe
     * was closed.
     */
    public void brokeDown(KeeperFailure now, Throwable failure, StripeOwner failed, StripeOwner successor) {
        LOG.error("{}", now.what(), failure);
        keeperFailure = now;
        if (stripes.replace(failed.context.stripe, failed, successor)) {
            ticking.remove(failed);
            watch(successor);
        }
    }

    /** Describes this keeper's unexpected failure in the last minutes; empty if there was none. Any thread. */
    public String brokeDownLately() {
        return keeperFailure.lately(loop.clock.monotonicNs());
    }

    /** True if no append waits for its response, so that the server can stop cleanly. */
    boolean isQuiet() {
        return stripes.values().stream().allMatch(StripeOwner::isQuiet);
    }

    /** Closes the connection if all appends have their responses, and refuses further appends then. True if it did. */
    boolean stopIfQuiet() {
        boolean quiet = isQuiet();
        if (quiet) {
            loop.stop();
        }
        return quiet;
    }

    // ---- time ----

    /** Gives the stripe ticks from now on, if it has a deadline. Call it when a stripe may have got a new deadline. */
    public void watch(StripeOwner stripe) {
        if (stripe.tickMs() < TICK_MS_MAX) {
            tickFor(stripe);
        }
    }

    private void tickFor(StripeOwner stripe) {
        ticking.add(stripe);
        tickWithin(stripe.tickMs());
    }

    private void tickWithin(long ms) {
        if (ms < pauseMs) {
            pauseMs = ms;
            loop.ticksWithin(ms);
            sooner.run();
        }
    }

    /** Longest time until the next {@link #tick}. A loop without work is woken as rarely as possible. */
    long pauseMs() {
        return pauseMs;
    }

    /** Sets a callback for the moment when {@link #pauseMs} becomes shorter. */
    void onSooner(Runnable reported) {
        sooner = reported;
    }

    /** Reconnects, runs the stripes' timers and frees memory. Called at least every {@link #pauseMs}. */
    void tick() {
        if (loop.isStopped()) {
            return;
        }
        loop.ticksWithin(TICK_MS_MAX);
        // Reading the clock detects a jump of the wall clock, even if nothing else reads the time.
        long unused = loop.clock.wallMs();
        if (loop.mustConnect()) {
            connect().onComplete(decided -> {});
        }
        pauseMs = loop.appender() == null ? TICK_MS : TICK_MS_MAX;
        List.copyOf(ticking).forEach(this::tick);
        loop.memory.tick();
        loop.memory.idleTails.expire(loop.limits.idleMs());
        rounds.tick();
        retireUnused();
        loop.ticksWithin(pauseMs);
    }

    private void tick(StripeOwner stripe) {
        stripe.tick();
        long ms = stripe.tickMs();
        pauseMs = Math.min(pauseMs, ms);
        if (ms >= TICK_MS_MAX) {
            ticking.remove(stripe);
        }
    }

    /** Lets unused stripes release their events from memory, if a check is due. */
    private void retireUnused() {
        long nowNs = loop.clock.monotonicNs();
        long pauseNs = Math.max(loop.limits.idleMs() * 1_000_000 / RETIRE_CHECKS, stripes.size() * RETIRE_PAUSE_NS);
        if (unchecked.isEmpty() && nowNs - retireCheckNs >= pauseNs) {
            retireCheckNs = nowNs;
            unchecked.addAll(stripes.values());
        }
        for (int left = Math.max(RETIRE_STRIPES_MIN, stripes.size() / RETIRE_TICKS);
                left > 0 && !unchecked.isEmpty();
                left--) {
            StripeOwner next = unchecked.remove();
            if (next.equals(stripes.get(next.context.stripe))) {
                next.retireIfUnused();
            }
        }
    }
}
