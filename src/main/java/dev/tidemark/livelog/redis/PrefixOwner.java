package dev.tidemark.livelog.redis;

import dev.tidemark.livelog.LiveLog.Predecessor;
import dev.tidemark.livelog.LiveLogException;
import dev.tidemark.livelog.LiveLogException.Kind;
import dev.tidemark.livelog.LiveLogKeys;
import dev.tidemark.runtime.VertxContexts;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.redis.client.Command;
import io.vertx.redis.client.Request;
import io.vertx.redis.client.Response;
import java.security.SecureRandom;
import java.util.HexFormat;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.IntFunction;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/**
 * Makes sure that only one process uses the Redis prefix. Two processes must not append, fold and trim the same streams, so {@code <prefix>:owner} names the
 * one that does:
 *
 * <pre>
 *   &lt;id of the data directory&gt; &lt;token of the process&gt;/&lt;claim&gt;/&lt;beat&gt; &lt;where&gt; [after=&lt;epoch&gt;]
 * </pre>
 *
 * The heartbeat number rises twice in each {@link Lease}, and is {@code -} once the process has stopped. Every connection is checked before it is used. A
 * process that claims the prefix ends the connections of the previous owner, so that a paused owner can't write any more. When the paused owner resumes, it
 * sees a higher claim than its own, and stops permanently.
 *
 * <p>A shard's new owner adds {@code after}, the epoch of the last owner that may have served, until it may serve or claim the tier itself. So starts that fail
 * hide nothing from the next one. Any thread.
 */
public final class PrefixOwner {
    private static final Logger LOG = LoggerFactory.getLogger(PrefixOwner.class);
    private static final String STOPPED = "-";
    private static final Pattern VALUE = Pattern.compile(
            "(\\S*)(?: ([0-9a-f]{16})/(\\d{1,18})/(\\d{1,18}|-)(?= ))?" + "(?:\\s(.*?))?(?: after=(\\d{1,18}))?",
            Pattern.DOTALL);
    /** Id and name in a line of {@code CLIENT LIST}. */
    private static final Pattern CLIENT = Pattern.compile("(?m)^id=(\\d+) .*? name=(\\S*) ");
    /** An id that no connection has. */
    private static final String NO_CLIENT = Long.toString(Long.MAX_VALUE);

    private static final String NO_FENCE =
            "redis.url: a cluster needs the commands CLIENT SETNAME, CLIENT LIST and CLIENT KILL, or two nodes could write the"
                    + " same stream; allow them (ACL SETUSER name +client|setname +client|list +client|kill), and use no proxy";

    /** The lease of a single server, and the longest one of a shard. */
    public static final long LEASE_MS_MAX = 2_000;

    /** Number of checks after which an unchanged heartbeat shows that its process is dead. */
    private static final int WATCHES = 6;

    private static final long WATCH_MS = 500;

    private final String id;
    private final String where;
    /** The number of our claims; 0 if any will do. */
    private final long epoch;

    private final long leaseMs;
    private final Witness witness;
    private final RunCheck runs = new RunCheck();

    private final String token = HexFormat.of().toHexDigits(new SecureRandom().nextLong());
    /** Our last claim; 0 before the first. */
    private final AtomicLong claim = new AtomicLong();
    /** Our last claim after which the connections of others were ended. */
    private final AtomicLong settled = new AtomicLong();
    /** Token of the process that we claimed the prefix from. */
    private volatile String before = "";

    /** The last claim of another process that Redis has shown; 0 if there was none. */
    private volatile long othersClaim;

    /** The claim that ours has replaced. */
    private volatile Predecessor predecessor = new Predecessor(0, false);

    /** True while our value has {@code after}. */
    private volatile boolean namesPredecessor;

    private final AtomicLong beat = new AtomicLong();
    private final AtomicLong confirmedBeat = new AtomicLong();
    private final List<Commands> links = new CopyOnWriteArrayList<>();
    /** The connections of a chosen owner that have passed their check, and so may be in use. */
    private final List<Commands> passed = new CopyOnWriteArrayList<>();
    /** The server that has taken the prefix from us permanently; null if none has. */
    private volatile @Nullable String taken;
    /** True if no connection of others was left after the last claim. */
    private volatile boolean alone;
    /** True if the prefix was ours, but belonged to another process at the last check. */
    private volatile boolean elsewhere;

    private volatile boolean closed;

    /** See {@link #succeed}; empty if there is none. */
    private volatile String succeeded = "";

    /** A witness outside Redis, which knows of a shard's later owners. */
    @FunctionalInterface
    public interface Witness {
        /**
         * Checks anew whether the shard has a later owner. Completes on the caller's context, and fails if there is no response.
         *
         * @param hasChanged true if Redis has another run or has lost our claim; false if it only doesn't report its run
         */
        Future<Boolean> hasSuccessor(boolean hasChanged);

        /** Records that the owner continues with this run of Redis. Must be called before any use of that run, and fails if the owner must not use it. */
        default Future<Void> moveTo(String run) {
            return Future.succeededFuture();
        }
    }

    /**
     * An owner with an epoch was chosen: whoever has the prefix under a lower epoch loses it, and nobody under a higher one is disturbed. A chosen owner never
     * takes the prefix back from another process, even if a failover undid its claim: the other one may have trimmed since.
     *
     * @param id random id of our data directory, without blanks; a copy has the same
     * @param where path of our data directory, with marks that distinguish it from a copy; nobody else runs there
     * @param epoch rises with each owner; 0 if nobody chooses
     * @throws IllegalArgumentException if the id is empty or has blanks
     */
    public PrefixOwner(String id, String where, long epoch) {
        this(id, where, epoch, LEASE_MS_MAX, hasChanged -> Future.succeededFuture(false));
    }

    /** @param leaseMs time after a heartbeat in which no other owner is chosen */
    public PrefixOwner(String id, String where, long epoch, long leaseMs, Witness witness) {
        if (id.isEmpty() || id.chars().anyMatch(Character::isWhitespace)) {
            throw new IllegalArgumentException("the id of a data directory has no blanks: '" + id + "'");
        }
        this.id = id;
        this.where = where;
        this.epoch = epoch;
        this.leaseMs = leaseMs;
        this.witness = witness;
    }

    /** The commands of one connection that decide who has the prefix. A missing key is an empty text. */
    interface Commands {
        LiveLogKeys keys();

        /** The address of the server. */
        Object address();

        boolean isOpen();

        /** Breaks the connection. Any thread. */
        void end(String why);

        /** Names the connection, so that the next owner can end it. */
        Future<?> name();

        Future<String> get();

        /** See {@link dev.tidemark.livelog.StoredEnds#runIds}. */
        Future<String> run();

        /** Writes the key if its value has this beginning, and returns the resulting value. */
        Future<String> replaceOurs(String beginning, String value);

        /** Writes the key if its value is still {@code found}, and returns the resulting value. */
        Future<String> replace(String found, String value);

        Future<?> forgetStreams();

        /** Ends the connections of the previous owner, and those of any process on a copy of our directory. True if none is left. */
        Future<Boolean> endOthers();

        Future<?> pause(long ms);

        /** The result of a step on this connection's context, or a failure after that time. The step itself isn't cancelled. */
        Future<Void> within(long ms, Future<Void> step);
    }

    /** The value of the key. An old value has no token, and a missing one has nothing. */
    private record Owner(String text, String id, String token, long claim, String beat, String where, long after) {
        static Owner of(String text) {
            Matcher parts = VALUE.matcher(text);
            boolean found = parts.matches();
            IntFunction<String> part = i -> found ? Objects.requireNonNullElse(parts.group(i), "") : "";
            long claim = Long.parseLong("0" + part.apply(3));
            long after = part.apply(6).isEmpty() ? claim : Long.parseLong(part.apply(6));
            return new Owner(text, part.apply(1), part.apply(2), claim, part.apply(4), part.apply(5), after);
        }

        boolean exists() {
            return !text.isEmpty();
        }
    }

    private String value(long claimed, String now) {
        return id + " " + token + "/" + claimed + "/" + now + " " + where
                + (namesPredecessor ? " after=" + predecessor.epoch() : "");
    }

    /** Keeps the registry if the prefix is taken from this data directory, whose streams ours continues. */
    public void succeed(String directory) {
        succeeded = directory;
    }

    /** The number of a chosen owner; 0 if nobody chooses. */
    public long epoch() {
        return epoch;
    }

    long leaseMs() {
        return leaseMs;
    }

    boolean isAlone() {
        return alone;
    }

    /** True if another owner can be chosen at any time. */
    boolean isChosen() {
        return epoch > 0;
    }

    /** True if the prefix was ours and now belongs to another process, or if only the witness can rule that out. */
    boolean isTaken() {
        return elsewhere || (isChosen() && isFenced()) || waitsForWitness();
    }

    boolean waitsForWitness() {
        return runs.waits() && !isFenced();
    }

    Predecessor predecessor() {
        return predecessor;
    }

    /** Omits {@code after} from later heartbeats. */
    void dropPredecessor() {
        namesPredecessor = false;
    }

    /** True if this process will never claim the prefix again. */
    boolean isFenced() {
        return taken != null;
    }

    long othersClaim() {
        return othersClaim;
    }

    /** True if we are fenced by an earlier owner's claim: Redis has lost ours, and all that we have written since. */
    boolean isUndone() {
        return isFenced() && othersClaim < epoch;
    }

    // ---- new connections

    /**
     * Checks that the prefix is ours, or claims a prefix that nobody else can be using. Otherwise fails, and closes the link. Also ends our connections to any
     * other server, because an old primary may live on with another history after a failover. The new link must respond first: an old primary that came back
     * may believe for a moment that it is the current one, but responds to no command on our keys.
     */
    public Future<Void> check(RedisLink link) {
        Connection redis = new Connection(link);
        return check(redis).onFailure(unfit -> runs.released(redis).onComplete(unused -> link.close()));
    }

    /** Like {@link #check(RedisLink)}, at the start. A failure leaves the link open, so that the caller can find the rights that Redis lacks. */
    Future<Void> checkFirst(RedisLink link) {
        return check(new Connection(link));
    }

    Future<Void> check(Commands redis) {
        links.removeIf(old -> !old.isOpen());
        passed.removeIf(old -> !old.isOpen());
        links.add(redis);
        return redis.name().compose(named -> checkClaim(redis));
    }

    private Future<Void> checkClaim(Commands redis) {
        Future<String> run = runOf(redis);
        return redis.get().compose(found -> {
            links.stream()
                    .filter(old -> !old.address().equals(redis.address()))
                    .forEach(old -> old.end("the primary is at " + redis.address() + " now"));
            return isChosen()
                    ? run.compose(now -> checkChosen(Owner.of(found), now, redis))
                    : checkSingleServer(found, redis, 0);
        });
    }

    private Future<String> runOf(Commands redis) {
        return isChosen() ? redis.run() : Future.succeededFuture("");
    }

    /** Makes the prefix ours, whoever has it. Fails with {@link Kind#REFUSED} if somebody has it under our epoch or a later one. */
    Future<Void> take(RedisLink link) {
        Connection redis = new Connection(link);
        return redis.name().compose(named -> redis.checkFence()).compose(fit -> claimUntilOurs(redis));
    }

    Future<Void> claimUntilOurs(Commands redis) {
        Future<String> run = runOf(redis);
        return replaceOthers(redis).compose(ours -> run).map(first -> {
            runs.accept(first);
            return null;
        });
    }

    private Future<Void> replaceOthers(Commands redis) {
        return redis.get().map(Owner::of).compose(found -> {
            if (found.token.equals(token)) {
                return settle(found, redis);
            }
            if (epoch > 0 && found.claim >= epoch) {
                return refused(redis, "has a later owner: " + found.text);
            }
            predecessor = new Predecessor(found.after, found.after == found.claim && found.beat.equals(STOPPED));
            namesPredecessor = isChosen();
            // The streams of another data directory would seem to be missing on our disk.
            Future<?> ready = found.exists() && !found.id.equals(id) && !found.id.equals(succeeded)
                    ? redis.forgetStreams()
                    : Future.succeededFuture();
            return ready.compose(forgotten -> claim(found, redis)).compose(now -> replaceOthers(redis));
        });
    }

    /** Decides whether a chosen owner may use a connection that has found this value on this run of Redis. */
    private Future<Void> checkChosen(Owner found, String run, Commands redis) {
        boolean ours = found.token.equals(token);
        if (!ours && found.exists() && !isFenced()) {
            giveUpTo(found);
        }
        if (isFenced()) {
            return Future.failedFuture(wasTaken());
        }
        if (runs.leaves(run)) {
            // A provider may move an address, and leave the connections to the old primary open.
            passed.forEach(old -> old.end("Redis has changed"));
        }
        if (ours && runs.knows(run)) {
            passed.add(redis);
            return settle(found, redis);
        }
        boolean hasChanged = !ours || !run.isEmpty();
        return runs.ask(redis, hasChanged, () -> askWitness(run, hasChanged, found, redis))
                .recover(refused -> markIfOlder(found, redis).transform(marked -> Future.failedFuture(refused)))
                .compose(hasAsked ->
                        hasAsked ? redis.get().compose(now -> settleIfOurs(now, redis)) : checkClaim(redis));
    }

    /**
     * Accepts a run of Redis and writes a lost claim again, unless there was a later owner. Our next events would take the ordinals of that
     * owner's, and hide their loss.
     */
    private Future<Void> askWitness(String run, boolean hasChanged, Owner found, Commands redis) {
        return witness.hasSuccessor(hasChanged)
                .compose(has -> {
                    if (has) {
                        // The tier's epoch may be no higher than ours, because epochs begin anew on an empty Redis.
                        return markLoss(found, redis).transform(marked -> giveUpToSuccessor());
                    }
                    return hasChanged && !closed ? witness.moveTo(run) : Future.<Void>succeededFuture();
                })
                .compose(moved -> {
                    if (closed) {
                        return Future.failedFuture(new LiveLogException(Kind.NOT_SENT, "the live log is closed"));
                    }
                    passed.add(redis);
                    runs.accept(run);
                    return found.exists() || isFenced()
                            ? Future.succeededFuture()
                            : claim(found, redis).mapEmpty();
                });
    }

    /** Succeeds if the witness knows of no later owner. Otherwise the prefix is lost for good. */
    Future<Void> confirmTerm() {
        return witness.hasSuccessor(false).compose(has -> has ? giveUpToSuccessor() : Future.succeededFuture());
    }

    private Future<Void> giveUpToSuccessor() {
        othersClaim = epoch + 1;
        taken = "another node";
        links.forEach(open -> open.end("the prefix was taken"));
        return Future.failedFuture(wasTaken());
    }

    /**
     * Marks a possible loss if Redis has an older heartbeat than it had confirmed. Until the witness responds, we can't find and mark the lost events
     * themselves.
     */
    private Future<?> markIfOlder(Owner found, Commands redis) {
        boolean isOlder =
                found.exists() && !found.beat.equals(STOPPED) && Long.parseLong(found.beat) < confirmedBeat.get();
        return isOlder && !isFenced() ? markLoss(found, redis) : Future.succeededFuture();
    }

    /** Makes the next owner report a gap, if Redis still has our claim as it was found. Our next heartbeat removes the mark. */
    private Future<?> markLoss(Owner ours, Commands redis) {
        return ours.exists() && ours.after == ours.claim
                ? redis.replace(ours.text, ours.text + " after=0")
                : Future.succeededFuture();
    }

    private Future<Void> settleIfOurs(String value, Commands redis) {
        Owner found = Owner.of(value);
        return found.token.equals(token) && !isFenced() ? settle(found, redis) : checkClaim(redis);
    }

    /** The error after a take-over. It is retryable, because take-overs are normal in a cluster, and the next owner can serve the request. */
    private LiveLogException wasTaken() {
        return new LiveLogException(Kind.NOT_NOW, "the shard was taken from this server by the one on " + taken);
    }

    /**
     * Decides whether a single server may use a connection that has found this value.
     *
     * @param watched number of checks that have found another process's heartbeat unchanged
     */
    private Future<Void> checkSingleServer(String value, Commands redis, int watched) {
        Owner found = Owner.of(value);
        boolean ours = found.token.equals(token);
        elsewhere = !ours && found.exists() && claim.get() > 0;
        if (ours) {
            return settle(found, redis);
        }
        if (found.exists() && !found.id.equals(id)) {
            return refused(
                    redis,
                    "belongs to another data directory: " + redis.keys().owner()
                            + " is '" + found.text + "', ours is '" + id + " " + where
                            + "'; use another redis.prefix, or --take-prefix if the other one is gone for good");
        }
        // Only one process can run in our data directory, and that is this one.
        boolean here = found.where.equals(where);
        if (taken != null || (claim.get() > 0 && found.claim >= claim.get() && !here)) {
            taken = found.where;
            return refused(
                    redis,
                    "was taken from this server by the one on " + found.where
                            + "; only one of them can go on: stop one, and start the other again");
        }
        if (!found.exists() || found.beat.equals(STOPPED) || here || watched == WATCHES) {
            return claim(found, redis).compose(now -> checkSingleServer(now, redis, 0));
        }
        if (watched == 0) {
            LOG.info("the Redis prefix was last used from {}: looking whether that server still runs", found.where);
        }
        return redis.pause(WATCH_MS)
                .compose(passed -> redis.get().map(Owner::of))
                .compose(now -> now.text.equals(found.text) || now.token.equals(token) || !now.exists()
                        ? checkSingleServer(now.text, redis, watched + 1)
                        : refused(
                                redis,
                                "is in use by a server on a copy of this data directory: that one is " + now.where
                                        + ", ours is " + where
                                        + "; give one of them another redis.prefix"));
    }

    private void giveUpTo(Owner other) {
        othersClaim = other.claim;
        taken = other.where;
    }

    private static Future<Void> refused(Commands redis, String why) {
        return Future.failedFuture(new LiveLogException(
                Kind.REFUSED, "the Redis prefix '" + redis.keys().prefix() + "' " + why));
    }

    /** Claims the prefix unless another process was faster, and returns the key's value. */
    private Future<String> claim(Owner found, Commands redis) {
        long next = isChosen() ? epoch : Math.max(found.claim, claim.get()) + 1;
        settled.accumulateAndGet(next - 1, Math::min);
        if (!found.token.equals(token)) {
            before = found.token;
            othersClaim = found.claim;
        }
        return redis.replace(found.text, value(next, Long.toString(beat.incrementAndGet())));
    }

    /**
     * Ends the connections of others before one of ours is used. The connection that claimed the prefix may have broken before that, or may
     * still be at work. So each connection does the same until one has succeeded.
     */
    private Future<Void> settle(Owner ours, Commands redis) {
        claim.accumulateAndGet(ours.claim, Math::max);
        return settled.get() >= ours.claim
                ? Future.succeededFuture()
                : redis.endOthers().map(all -> {
                    alone = all;
                    settled.accumulateAndGet(ours.claim, Math::max);
                    return null;
                });
    }

    // ---- while it is ours

    /** Sends a heartbeat, and checks that the prefix is still ours. If not, all connections end. */
    Future<Void> beat(RedisLink link) {
        return beat(new Connection(link));
    }

    Future<Void> beat(Commands redis) {
        long number = beat.incrementAndGet();
        return writeBeat(redis, Long.toString(number)).compose(now -> {
            if (now.token.equals(token)) {
                confirmedBeat.accumulateAndGet(number, Math::max);
                runs.endWait();
                return Future.succeededFuture();
            }
            if (!now.exists()) {
                return isChosen()
                        ? endAll("Redis has lost the claim of the shard")
                        : checkSingleServer(now.text, redis, 0);
            }
            elsewhere = true;
            if (isChosen()) {
                giveUpTo(now);
            }
            LOG.atLevel(isChosen() ? Level.WARN : Level.ERROR)
                    .log(
                            "the Redis prefix '{}' was taken by the server on {}",
                            redis.keys().prefix(),
                            now.where);
            links.forEach(open -> open.end("the prefix was taken"));
            return Future.succeededFuture();
        });
    }

    /** Makes the next command wait for the check of a new connection. */
    private Future<Void> endAll(String why) {
        links.forEach(open -> open.end(why));
        return Future.failedFuture(new LiveLogException(Kind.NOT_NOW, why));
    }

    /** Keeps a chosen owner that has left from claiming the prefix again, when its witness responds. */
    void close() {
        closed = true;
    }

    /** Records that this process has stopped writing, so that the next process needn't watch our heartbeat, or wait for the tier. */
    Future<Void> release(RedisLink link) {
        return release(new Connection(link));
    }

    Future<Void> release(Commands redis) {
        return writeBeat(redis, STOPPED).mapEmpty();
    }

    private Future<Owner> writeBeat(Commands redis, String now) {
        return redis.replaceOurs(id + " " + token + "/", value(claim.get(), now))
                .map(Owner::of);
    }

    private static Future<String> text(RedisLink link, Request request) {
        return link.send(request).map(value -> Objects.toString(value, ""));
    }

    /**
     * The {@link Commands} on one link. Redis may forbid {@code CLIENT}. The heartbeat still protects a single server then: a paused process that resumes sees
     * within a second that it has lost the prefix. That is too late for a chosen owner, whose predecessor may still be writing.
     */
    private final class Connection implements Commands {
        private final RedisLink link;
        /** Start of the names of all connections from our data directory and its copies. */
        private final String names;

        Connection(RedisLink link) {
            this.link = link;
            names = "tidemark:" + Integer.toHexString(link.keys().prefix().hashCode()) + ":" + id + ":";
        }

        @Override
        public LiveLogKeys keys() {
            return link.keys();
        }

        @Override
        public Object address() {
            return link.address();
        }

        @Override
        public boolean isOpen() {
            return link.isOpen();
        }

        @Override
        public void end(String why) {
            link.context().runOnContext(none -> link.lost(why));
        }

        @Override
        public Future<String> replaceOurs(String beginning, String value) {
            return text(
                    link,
                    Scripts.eval(Scripts.BEAT, keys().owner()).arg(beginning).arg(value));
        }

        @Override
        public Future<String> get() {
            return text(link, Request.cmd(Command.GET).arg(keys().owner()));
        }

        @Override
        public Future<String> run() {
            // A replica has our claim too. A move there would leave the real primary for good.
            return link.sendIfAllowed(Request.cmd(Command.INFO))
                    .compose(info -> String.valueOf(info).contains("\nrole:slave")
                            ? Future.failedFuture(new LiveLogException(
                                    Kind.NOT_SENT,
                                    "Redis at " + link.address() + " is a replica; redis.url must lead to the primary"))
                            : Future.succeededFuture(RedisEnds.historyIn(info)));
        }

        @Override
        public Future<Void> within(long ms, Future<Void> step) {
            Promise<Void> here = VertxContexts.promise(link.context());
            step.onComplete(here);
            return here.future().timeout(ms, TimeUnit.MILLISECONDS);
        }

        @Override
        public Future<String> replace(String found, String value) {
            Request request = Scripts.eval(Scripts.CLAIM, keys().owner());
            return text(link, request.arg(found).arg(value));
        }

        @Override
        public Future<?> forgetStreams() {
            return link.send(Request.cmd(Command.DEL).arg(keys().streams()));
        }

        @Override
        public Future<?> pause(long ms) {
            return link.context().owner().timer(ms);
        }

        @Override
        public Future<Boolean> endOthers() {
            return client("LIST")
                    .compose(list -> Future.join(others(list)
                            .map(other -> client("KILL", "ID", other))
                            .toList()))
                    .compose(ended -> client("LIST"))
                    .map(list -> list != null && others(list).findAny().isEmpty());
        }

        @Override
        public Future<?> name() {
            return client("SETNAME", names + token);
        }

        /** Refuses a chosen owner before its claim, unless Redis shows named connections and lets us end them. */
        Future<Void> checkFence() {
            if (!isChosen()) {
                return Future.succeededFuture();
            }
            Future<@Nullable Response> list = client("LIST");
            return client("KILL", "ID", NO_CLIENT)
                    .compose(killed -> list.compose(
                            clients -> killed != null && String.valueOf(clients).contains(token)
                                    ? Future.succeededFuture()
                                    : Future.failedFuture(new LiveLogException(Kind.REFUSED, NO_FENCE))));
        }

        /** Sends a {@code CLIENT} command; the result is null if Redis forbids it. */
        private Future<@Nullable Response> client(Object... arguments) {
            return link.sendIfAllowed(Request.cmd(Command.CLIENT, arguments));
        }

        /** Ids of the connections of others. */
        private Stream<String> others(@Nullable Response list) {
            return CLIENT.matcher(Objects.toString(list, ""))
                    .results()
                    .filter(client -> isOfOthers(client.group(2)))
                    .map(client -> client.group(1));
        }

        private boolean isOfOthers(String name) {
            boolean others = name.startsWith(names) || (!before.isEmpty() && name.endsWith(":" + before));
            return others && !name.endsWith(":" + token);
        }
    }
}
