package dev.tidemark.livelog.redis;

import dev.tidemark.livelog.LiveLogException;
import dev.tidemark.livelog.LiveLogException.Kind;
import dev.tidemark.runtime.Clock;
import io.vertx.core.Future;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The replicas that must have an event before it is acknowledged. Redis reports their number in response to {@code
 * WAIT}. All connections share what is known. Any thread. There are two degrees of trouble:
 *
 * <ul>
 *   <li>A replica <i>lags</i> if it lacks a write, or has disconnected. Any replica may be promoted, so
 *       {@code redis.replicas: auto} waits for all that it has seen, from the moment that they connect.
 *   <li>Replicas are <i>missing</i> if fewer than {@code redis.replicas} have confirmed for some seconds. Events are
 *       then acknowledged without any, or refused ({@code redis.replicas_missing}).
 * </ul>
 *
 * <p>A primary that is cut off lacks replicas too, and another node may write the same shard on its successor. So a
 * shard continues without a replica only while most Sentinels name its primary, and only once its {@link Witness} knows
 * of that.
 *
 * <p>A shard forgets a replica that is gone only if no second primary can come of it: in a Redis Cluster, once the
 * Sentinels have forgotten it, or after the operator has changed {@code redis.replicas}. Without these, a replaced
 * primary counts as such a replica too, because it may restart as a primary.
 *
 * <p>A replica that was late once is often late again. So several replicas count as <i>unsteady</i> until they have been
 * calm for some seconds. The witness keeps its record meanwhile, and appends wait only briefly for the last replica. Each
 * new lag still needs its own vote, because that lag may be a partition.
 */
public final class Replicas {
    /** Time with too few replicas after which they count as missing. */
    private static final long MISSING_MS = 3_000;
    /** Time that replicas still get to follow a new primary. Clients have already waited for the failover then. */
    private static final long FOLLOW_MS = 1_000;
    /** Time that distant replicas get before Redis reports how many there are. */
    static final long WAIT_MS = 500;
    /** The same for a write that can soon continue without them. */
    private static final long BRIEF_WAIT_MS = 50;
    /** Time without a late replica after which the replicas are steady again. */
    private static final long CALM_MS = 10_000;
    /** Time for which health names a slow replica. */
    private static final long NAMED_MS = 30_000;

    /** Time after which a replica that has disconnected may be forgotten. */
    private static final long REMOVED_MS = 600_000;

    static final String CUT_OFF = "no majority of the Sentinels names this primary, which may be cut off";

    private static final String UNASKED = "the Sentinels haven't been heard yet";

    private static final String LONE = ". That causes many paid requests to object storage, for as long as it lasts;"
            + " set redis.replicas to 0 if this Redis has no replica on purpose";

    /** Reports to a shard's next owner, on whichever primary, that replicas may lack events. */
    public interface Witness {
        /** Called after each count of all replicas, and after each other one that finds a replica lagging. */
        void counted();

        /** True if events may be acknowledged without replicas. */
        boolean allowsAppends();

        /** True while a next owner may find the promise that each replica has all events, even one that has just joined. */
        boolean vouchesForReplicas();

        /** True for a Redis Cluster, whose replaced primaries stop by themselves. */
        boolean hasOnePrimary();
    }

    /** The commands of a connection that has just written. */
    interface Commands {
        /** The connected replicas; null if Redis doesn't report them. */
        Future<@Nullable List<Connected>> connected();

        /** The number of replicas, with those that still get their first copy; negative if Redis doesn't report it. */
        default Future<Integer> attached() {
            return Future.succeededFuture(0);
        }

        /** Waits at most {@code ms} for so many replicas to have all writes, and returns their number. */
        Future<Integer> waitFor(int replicas, long ms);
    }

    /** @param offset the position in the primary's writes that the replica has confirmed */
    record Connected(String address, long offset) {}

    /** @param lagSinceNs the start of the lag for which alone the vote counts */
    private record Vote(@Nullable Long lagSinceNs, boolean isElected) {}

    private record Slow(List<String> addresses, long atNs) {}

    /** The fate of a write after a count of the replicas that have it. */
    enum Verdict {
        DONE,
        WAITS,
        REFUSED
    }

    /** {@code redis.replicas}; for {@code auto} 1 in a cluster, and otherwise 0. */
    private final int configured;

    private final boolean waitsForAll;
    private final boolean refuses;
    private final boolean needsVote;
    private final Supplier<Sentinels.Findings> sentinels;
    private final Clock clock;
    /** Monotonic time since when Redis has too few replicas; null if there are enough. */
    private volatile @Nullable Long lackingSinceNs;

    /** Number at the last count; negative before the first. */
    private volatile int counted = -1;

    private volatile long countedNs;

    /** The last vote of the Sentinels; null before the first. */
    private volatile @Nullable Vote vote;

    /** True during a vote that a write has asked for. */
    private final AtomicBoolean isVoting = new AtomicBoolean();

    /** Monotonic time at which a replica has last let {@link #WAIT_MS} pass; null if none has. */
    private volatile @Nullable Long lateNs;

    private volatile @Nullable Slow slow;

    /** The ranks that the witness has recorded. */
    private volatile ReplicaRanks excused = ReplicaRanks.NONE;

    private volatile @Nullable Witness witness;

    /** Monotonic time since when a replica lags; null if all had the writes at the last count. */
    private volatile @Nullable Long laggingSinceNs;

    /** True if Redis doesn't report its replicas. */
    private volatile boolean isBlind;

    // Written under this object's lock.
    /** Most replicas that were connected to this run of Redis at once. */
    private volatile int seen;

    private long allSeenNs;
    private long allAskedNs;
    /** The last time at which the witness has shown no later owner. */
    private long confirmedNs;

    /** @param sentinels null unless Sentinels must agree before events are acknowledged without replicas */
    Replicas(RedisSettings.Safety safety, @Nullable Supplier<Sentinels.Findings> sentinels, Clock clock) {
        this.needsVote = sentinels != null;
        this.sentinels = sentinels == null ? () -> Sentinels.Findings.NONE : sentinels;
        this.configured = safety.replicas();
        this.waitsForAll = safety.waitsForAll();
        this.refuses = safety.refusesWithout();
        this.clock = clock;
        confirmedNs = clock.monotonicNs();
    }

    /** True if {@code redis.replicas} asks for any that Redis has. */
    boolean areWanted() {
        return configured > 0 || waitsForAll;
    }

    /** The number below which replicas are missing. With {@code auto}, a single server wants one once it has seen one. */
    int wanted() {
        return waitsForAll ? Math.max(configured, Math.min(1, seen)) : configured;
    }

    /** {@code redis.replicas} as the operator has written it. */
    public String setting() {
        return waitsForAll ? "auto" : Integer.toString(configured);
    }

    /**
     * The time that a write waits for so many replicas before it is judged again. The waits are brief while the vote and
     * the witness's record are on their way. If those don't arrive, distant replicas get their full time again.
     */
    long waitMs(int replicas) {
        Long sinceNs = laggingSinceNs;
        boolean isBrief = sinceNs == null ? areUnsteady() : !hasPassed(sinceNs, WAIT_MS);
        return isBrief && replicas > wanted() ? BRIEF_WAIT_MS : WAIT_MS;
    }

    /** The number of replicas that a write must reach now. */
    int required() {
        return mustReachAll() && !(isLagging() && mayGoOn()) ? all() : wanted();
    }

    private boolean mustReachAll() {
        Witness present = witness;
        return waitsForAll || (present != null && present.vouchesForReplicas());
    }

    private int all() {
        return Math.max(wanted(), seen);
    }

    /** True if appends may be acknowledged although a replica lacks them. */
    private boolean mayGoOn() {
        return isAllowed() && !mayBeCutOff();
    }

    /** True unless the wanted replicas lack writes, or the Sentinels have refused. Writes then wait for a verdict. */
    boolean mayGoOnSoon() {
        Vote present = presentVote();
        return lackingSinceNs == null && (!isVoteDue() || present == null || present.isElected);
    }

    /**
     * Records a write's {@link ReplicaCount}, and judges the write.
     *
     * @param asked the number that the count has waited for
     */
    Verdict judge(int replicas, int asked) {
        counted(replicas, asked);
        return replicas >= required() ? Verdict.DONE : judgeUnconfirmed();
    }

    /** Judges a write that the required replicas haven't confirmed. */
    Verdict judgeUnconfirmed() {
        if (waitsForAll && all() == 0) {
            return Verdict.DONE;
        }
        // Asked once. Replicas that began to count as missing between two calls would let the write pass unchecked.
        if (areMissing()) {
            return refuses || !mayGoOn() ? Verdict.REFUSED : Verdict.DONE;
        }
        boolean isStuck =
                wanted() > 0 && hasPassed(laggingSinceNs, MISSING_MS) && (mustReachAll() ? !mayGoOn() : mayBeCutOff());
        return isStuck ? Verdict.REFUSED : Verdict.WAITS;
    }

    /** From now on, appends go on without a replica only if the witness allows that. */
    public void reportTo(Witness outsideRedis) {
        witness = outsideRedis;
    }

    boolean haveWitness() {
        return witness != null;
    }

    /** True if a replica lacked a write at the last count. */
    public boolean isLagging() {
        return laggingSinceNs != null;
    }

    /**
     * True if a replica may lack acknowledged writes, and the shard records in the tier what a failover could lose. An
     * operator may promote a spare, so that counts too, as do replicas that appends never wait for.
     */
    public boolean needWitness() {
        return haveWitness() && mayLackWrites();
    }

    /** True if a replica that can be promoted may lack acknowledged writes. */
    public boolean mayLackWrites() {
        return isLagging() || areSurplus() || !excused.spares().isEmpty();
    }

    /** True if one of several replicas that appends wait for was late within the last seconds. */
    public boolean areUnsteady() {
        Long atNs = lateNs;
        return waitsForAll && seen > wanted() && atNs != null && !hasPassed(atNs, CALM_MS);
    }

    /** Records that a replica has let {@link #WAIT_MS} pass. */
    void wereLate() {
        lateNs = clock.monotonicNs();
    }

    /** Records the connected replicas that lack a write after {@link #WAIT_MS}. */
    void areSlow(List<String> addresses) {
        List<String> awaited = addresses.stream()
                .filter(address -> !excused.spares().contains(address))
                .toList();
        if (!awaited.isEmpty()) {
            slow = new Slow(awaited, clock.monotonicNs());
        }
    }

    /** The ranks that the Sentinels report, if appends could leave a spare out. */
    public ReplicaRanks ranks() {
        return waitsForAll && haveWitness() ? sentinels.get().ranks() : ReplicaRanks.NONE;
    }

    /** From now on, no write waits for these spares. An owner that starts on one of them must suspect a loss. */
    public void excuse(ReplicaRanks recorded) {
        excused = recorded;
    }

    public ReplicaRanks excused() {
        return excused;
    }

    /** The most replicas that this run of Redis is known to have had at once. */
    public int seen() {
        return seen;
    }

    /** Records a restart or failover of Redis. The other replicas may not follow, so they stay expected. */
    public synchronized void afterMove() {
        seen = expectedAfterMove(seen);
        allSeenNs = clock.monotonicNs();
        lateNs = null;
        excused = ReplicaRanks.NONE;
    }

    /** The replica count after a failover. The old primary counts for the promoted replica, unless clients can't write to it again. */
    private int expectedAfterMove(int replicas) {
        return needsVote || hasOnePrimary() ? Math.max(0, replicas - 1) : replicas;
    }

    /** True if a promotion can't leave this shard with two owners that don't know of each other. */
    private boolean hasOnePrimary() {
        Witness present = witness;
        return present == null || present.hasOnePrimary();
    }

    /**
     * Adds the replicas that an earlier owner has seen.
     *
     * @param hasMoved true if Redis has restarted or failed over since
     */
    public synchronized void expect(int replicas, boolean hasMoved) {
        seen = Math.max(seen, hasMoved ? expectedAfterMove(replicas) : replicas);
        allSeenNs = clock.monotonicNs();
        if (counted >= 0 && counted < seen) {
            lag();
        }
    }

    /** Records that Redis has at least so many different replicas now. */
    void notice(int replicas) {
        if (replicas > seen) {
            expectAtLeast(replicas);
        }
    }

    private synchronized void expectAtLeast(int replicas) {
        seen = Math.max(seen, replicas);
        allSeenNs = clock.monotonicNs();
    }

    /** True if each write must look for a replica that has just joined. */
    boolean mustNoticeAtOnce() {
        return mustReachAll() && !isBlind;
    }

    /** Counts the replicas that have the writes of a connection. True if all have them. */
    Future<Boolean> count(Commands redis) {
        return count(redis, 0);
    }

    /** Counts for a shard's claim. That waits for a replica even if events don't, and Redis doesn't report any. */
    Future<Boolean> countForClaim(Commands redis) {
        return count(redis, 1);
    }

    private Future<Boolean> count(Commands redis, int assumed) {
        Future<Integer> attached = redis.attached();
        Future<@Nullable List<Connected>> listed = redis.connected();
        return Future.all(attached, listed).compose(responded -> {
            List<Connected> all = listed.result();
            int connected = all == null ? -1 : all.size();
            isBlind = connected < 0;
            // A replica that has reconnected may be listed twice. Those that share an address show by their
            // confirmations.
            notice(
                    all == null
                            ? 0
                            : (int) all.stream()
                                    .map(Connected::address)
                                    .distinct()
                                    .count());
            notice(attached.result());
            int expected = Math.max(connected, expected(connected));
            int present = toWaitFor(connected < 0 ? Math.max(expected, assumed) : connected);
            Future<Integer> confirmed =
                    present == 0 ? Future.succeededFuture(0) : new ReplicaCount(this, redis, present, WAIT_MS).run();
            return confirmed.map(count -> {
                counted(count, expected);
                if (count >= expected) {
                    report();
                }
                return count >= expected;
            });
        });
    }

    /** A wait holds up its connection, so a stalled replica is waited for only now and then. */
    private synchronized int toWaitFor(int connected) {
        if (isLagging() && !hasPassed(allAskedNs, MISSING_MS)) {
            return Math.min(connected, wanted());
        }
        allAskedNs = clock.monotonicNs();
        return connected;
    }

    private synchronized int expected(int connected) {
        // A primary that is cut off drops its replicas too. So only an owner that is known to be the last forgets one.
        boolean isLastOwner = mayGoOn() && (witness == null || !hasPassed(confirmedNs, MISSING_MS));
        if (connected >= seen) {
            allSeenNs = clock.monotonicNs();
        } else if (isLastOwner && hasPassed(allSeenNs, REMOVED_MS) && mayForget(connected)) {
            seen = Math.max(0, connected);
            allSeenNs = clock.monotonicNs();
        }
        return all();
    }

    private boolean mayForget(int connected) {
        return hasOnePrimary() || (needsVote && sentinels.get().replicas() == connected);
    }

    /** Records that the tier has just shown no later owner. */
    synchronized void termConfirmed() {
        confirmedNs = clock.monotonicNs();
    }

    private boolean hasPassed(@Nullable Long sinceNs, long ms) {
        return sinceNs != null && clock.monotonicNs() - sinceNs >= TimeUnit.MILLISECONDS.toNanos(ms);
    }

    private boolean isAllowed() {
        Witness asked = witness;
        return asked == null || asked.allowsAppends();
    }

    /** True if the Sentinels should be asked now. A single server has no rival, so the replicas that it wants are enough. */
    private boolean isVoteDue() {
        return needsVote && (counted < Math.max(1, wanted()) || (isLagging() && (waitsForAll || haveWitness())));
    }

    private boolean mayBeCutOff() {
        Vote present = presentVote();
        return isVoteDue() && (present == null || !present.isElected);
    }

    /** The last vote since the present lag began; null if the Sentinels haven't responded yet. */
    private @Nullable Vote presentVote() {
        Vote last = vote;
        return last != null && Objects.equals(last.lagSinceNs, laggingSinceNs) ? last : null;
    }

    /**
     * Asks the Sentinels if a replica lags. False if the primary may have been replaced.
     *
     * @param majority true if most Sentinels name our primary
     */
    Future<Boolean> vote(Supplier<Future<Boolean>> majority) {
        if (!isVoteDue()) {
            return Future.succeededFuture(true);
        }
        Long sinceNs = laggingSinceNs;
        return majority.get().onSuccess(named -> {
            if (Objects.equals(sinceNs, laggingSinceNs)) {
                vote = new Vote(sinceNs, named);
            }
        });
    }

    /** Begins the first vote of a lag, so that writes needn't wait for the next heartbeat. */
    void voteUnlessAsked(Supplier<Future<Boolean>> majority) {
        if (isVoteDue() && presentVote() == null && isVoting.compareAndSet(false, true)) {
            vote(majority).onComplete(ended -> isVoting.set(false));
        }
    }

    /**
     * Records a count of replicas.
     *
     * @param asked the number that should have confirmed
     */
    void counted(int replicas, int asked) {
        notice(replicas);
        if (replicas >= wanted()) {
            lackingSinceNs = null;
        } else if (lackingSinceNs == null) {
            lackingSinceNs = clock.monotonicNs() - TimeUnit.MILLISECONDS.toNanos(lackedMs());
        }
        counted = replicas;
        countedNs = clock.monotonicNs();
        if (replicas >= all()) {
            laggingSinceNs = null;
        } else if (replicas < asked) {
            lag();
            report();
        }
    }

    private void lag() {
        if (laggingSinceNs == null) {
            laggingSinceNs = clock.monotonicNs();
        }
    }

    private void report() {
        Witness present = witness;
        if (present != null) {
            present.counted();
        }
    }

    /** Time for which replicas that are found lacking now have lacked already. */
    private long lackedMs() {
        if (counted < 0) {
            // Replicas that were missing from the start aren't about to come back.
            return MISSING_MS;
        }
        boolean wasUnreachable = clock.monotonicNs() - countedNs >= TimeUnit.MILLISECONDS.toNanos(MISSING_MS);
        return wasUnreachable ? MISSING_MS - FOLLOW_MS : 0;
    }

    /** True if each replica has all acknowledged events, and must get the next ones. Then no failover loses any. */
    public boolean haveAll() {
        return haveAllButSpares()
                && ranks().spares().isEmpty()
                && excused.spares().isEmpty();
    }

    /** The same for the replicas that the Sentinels may promote. */
    public boolean haveAllButSpares() {
        return configured > 0 && counted >= configured && !isLagging() && !areUnsteady() && !areSurplus();
    }

    /** True if Redis has replicas that appends never wait for, or may have some that it doesn't report. */
    private boolean areSurplus() {
        return isBlind || (!waitsForAll && seen > configured);
    }

    /** True if Redis has had too few replicas for some seconds. */
    public boolean areMissing() {
        return hasPassed(lackingSinceNs, MISSING_MS);
    }

    /** True if events are refused now, because replicas are missing or lag. */
    public boolean refuseAppends() {
        return judgeUnconfirmed() == Verdict.REFUSED;
    }

    /** The exception for a write while replicas are missing. */
    LiveLogException refusal(Kind kind) {
        return new LiveLogException(kind, lack());
    }

    /** Describes the lack of replicas, from the first count that finds too few, even while writes still wait for them; otherwise empty. */
    String delay() {
        return lackingSinceNs == null && !(isLagging() && required() > wanted()) ? "" : lack();
    }

    private String lack() {
        return "Redis has " + counted + " of "
                + (counted < wanted() ? wanted() + " replicas (redis.replicas)" : all() + " replicas")
                + (mayBeCutOff() ? ", and " + (presentVote() == null ? UNASKED : CUT_OFF) : "")
                + (isAllowed() ? "" : ", and object storage hasn't recorded that");
    }

    /** A sentence for operators; empty if all replicas are there. */
    public String trouble() {
        if (refuseAppends()) {
            return lack() + ": appends are refused until there are enough";
        }
        if (areMissing()) {
            return lack() + ": appends are acknowledged without them, and folded at once"
                    + (witness != null && seen == 0 ? LONE : removalHint());
        }
        return hasPassed(laggingSinceNs, MISSING_MS)
                ? lack() + ": appends are acknowledged without the others" + removalHint()
                : "";
    }

    private synchronized String removalHint() {
        if (hasOnePrimary() || !hasPassed(allSeenNs, REMOVED_MS)) {
            return "";
        }
        return ". If a replica is gone for good, "
                + (needsVote
                        ? "send SENTINEL RESET to each Sentinel"
                        : "restart the nodes with another value of redis.replicas");
    }

    /** A sentence for operators on replicas that were slow of late; empty if none was. */
    public String slowness() {
        Slow last = slow;
        return last == null || hasPassed(last.atNs, NAMED_MS)
                ? ""
                : String.join(
                        "; ",
                        last.addresses.stream()
                                .map(address -> "the replica at " + address + " is slow: it hasn't confirmed a write"
                                        + " within " + WAIT_MS + " ms")
                                .toList());
    }

    /** Sentences for operators on the Sentinels; empty if all is well. */
    public String sentinelWarning() {
        return sentinels.get().warning();
    }

    /** A sentence for operators on replicas that appends may not wait for; empty if there are none. */
    public String risk() {
        return !waitsForAll && seen > configured
                ? "Redis has " + seen + " replicas, but appends wait for only " + configured
                        + " (redis.replicas). A failover"
                        + " can lose acknowledged events if their server fails or is cut off too; set redis.replicas to auto"
                : "";
    }
}
