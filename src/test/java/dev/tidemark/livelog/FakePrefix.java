package dev.tidemark.livelog;

import dev.tidemark.event.Erasure;
import dev.tidemark.event.FakeClock;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.event.id.StripeId;
import dev.tidemark.livelog.redis.PrefixOwner;
import dev.tidemark.livelog.redis.RedisFacts;
import dev.tidemark.livelog.redis.ReplicaRanks;
import dev.tidemark.livelog.redis.Replicas;
import dev.tidemark.livelog.redis.SimulatedClaim;
import dev.tidemark.livelog.redis.SimulatedReplicas;
import dev.tidemark.livelog.redis.SimulatedWait;
import dev.tidemark.runtime.CallerContext;
import dev.tidemark.runtime.Clock;
import dev.tidemark.runtime.DurationHistogram;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.util.Collection;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/** One owner's use of a {@link FakeLiveLog}, with the real claim, check of new connections, beat and lease. Passes {@link PrefixContract}. One thread. */
public final class FakePrefix implements LiveLog {
    static final String END = "end:";
    private static final String TOMBSTONE = "tombstone:";
    private static final String PROGRESS = "progress:";
    private static final String CLAIM = "claim";
    private static final String RESERVED = "reserved";
    private static final String VOUCHER = "voucher";

    /** The settings and the state that Redis reports of itself. */
    public static final class Reported {
        public String fsync = "always";
        public long maxBytes = 1 << 20;
        public boolean isFull;
        public boolean wasReplica;

        /** True for a Redis that forbids {@code INFO}, and so doesn't report its run. */
        public boolean hidesRun;

        /** True for a Redis that forbids {@code ROLE}, and so doesn't report its replicas. */
        public boolean hidesReplicas;

        /** True if an append is stored, and then waits for replicas. Otherwise it is refused for that time. */
        public boolean holdsWrites;

        /** The replicas as the Sentinels rank them. */
        public ReplicaRanks ranks = ReplicaRanks.NONE;

        /** True while the writes of ends never arrive, although other commands do. */
        public boolean losesEnds;

        /** Null if Redis has the clock of the owner. */
        public Clock clock;

        /** Time by which Redis's clock is behind those of the nodes. */
        public long clockLagMs;
    }

    private FakeLiveLog redis;
    private final Reported reported;
    /** Null for a single server. */
    private final SimulatedClaim claim;

    private final Replicas replicas;
    private final DurationHistogram commandTimes = new DurationHistogram();
    private final Clock clock;
    /** Null if nothing beats. */
    private final Vertx vertx;

    /** Our claim without its beat. */
    private String written = "";

    /** The connection for commands, and its check; null before the first. */
    private Link shared;

    private Future<Void> checked;
    private boolean closed;
    private BooleanSupplier mayPack = () -> false;

    /**
     * An owner whose time stands still.
     *
     * @param epoch 0 for a single server
     */
    public FakePrefix(FakeLiveLog redis, Reported reported, long epoch, Replicas replicas) {
        this(redis, reported, new PrefixOwner("shard", "here", epoch), replicas, null, FakeClock.atStart());
    }

    public FakePrefix(
            FakeLiveLog redis, Reported reported, PrefixOwner owner, Replicas replicas, Vertx vertx, Clock clock) {
        this.redis = redis;
        this.reported = reported;
        claim = owner.epoch() == 0 ? null : new SimulatedClaim(owner, replicas, vertx, clock);
        this.clock = clock;
        this.replicas = replicas;
        this.vertx = vertx;
    }

    /** Leads new connections to another server. */
    public void moveTo(FakeLiveLog primary) {
        redis = primary;
    }

    // ---- the claim

    @Override
    public Future<RedisFacts> open(boolean takePrefix) {
        return connectAhead().compose(connected -> {
            if (claim == null) {
                SimulatedReplicas.count(replicas, redis.replicas - redis.stalled);
                new Link().endOthers();
                return Future.succeededFuture(present());
            }
            return claim.take(new Link()).map(ours -> {
                if (vertx != null) {
                    claim.keepLease(this::beat);
                }
                return present();
            });
        });
    }

    private Future<Void> beat() {
        return ifOurs(() -> claim.beat(shared));
    }

    /** Does what an owner does last, even in a stop that has failed: records in Redis that it has ended. */
    public static void release(FakeLiveLog redis) {
        redis.texts.computeIfPresent(CLAIM, (key, claim) -> claim.replaceFirst("/\\d+ ", "/- "));
    }

    /** False if Redis names another owner, whether this one knows that or not. */
    public boolean hasClaim() {
        return redis.texts.getOrDefault(CLAIM, written).startsWith(written) && !isFenced();
    }

    private final class Link implements SimulatedClaim.Link {
        private final FakeLiveLog server = redis;

        /** The number of breaks that this connection came after; negative once it is ended. */
        private int breaks = redis.breaks;

        /** Null unless this is a keeper's connection. */
        private FakeAppender appender;

        @Override
        public boolean isOpen() {
            return server == redis && breaks == redis.breaks;
        }

        @Override
        public void end() {
            breaks = -1;
            if (appender != null) {
                appender.breakOff();
            }
        }

        @Override
        public String owner() {
            return redis.texts.getOrDefault(CLAIM, "");
        }

        @Override
        public void writeOwner(String value) {
            written = value.substring(0, value.indexOf('/'));
            redis.texts.put(CLAIM, value);
        }

        @Override
        public String run() {
            return reported.hidesRun ? "" : present().runId() + "-" + (present().promoted() ? "c" : "0").repeat(40);
        }

        @Override
        public Future<String> send(String text, Supplier<String> command) {
            return redis.once(FakeLiveLog.Command.OTHER, text, command);
        }

        @Override
        public int replicas() {
            return reported.hidesReplicas ? -1 : server.replicas;
        }

        @Override
        public int attached() {
            return reported.hidesReplicas ? -1 : server.replicas + server.syncing;
        }

        @Override
        public int confirming() {
            return server.replicas - server.stalled;
        }

        @Override
        public boolean isElected() {
            return server.isElected;
        }

        @Override
        public void endOthers() {
            breaks++;
            redis.dropConnections();
            redis.forgetLate();
        }
    }

    /** Sends a command over the shared connection. If that has broken, a new one is checked first. */
    private <T> Future<T> ifOurs(Supplier<Future<T>> command) {
        if (closed) {
            return notSent("the live log is closed");
        }
        if (claim == null || redis.isAway()) {
            return command.get();
        }
        if (shared == null || !shared.isOpen() || checked.failed()) {
            shared = new Link();
            checked = claim.check(shared);
        }
        return after(checked, shared, command);
    }

    private <T> Future<T> after(Future<Void> check, Link link, Supplier<Future<T>> command) {
        if (check.succeeded()) {
            return command.get();
        }
        if (FakeConnection.mayBlock(redis)) {
            // There is only one thread, so this caller can't wait for the check.
            return check.failed() ? Future.failedFuture(check.cause()) : notSent("the connection isn't ready");
        }
        return (vertx == null ? check : CallerContext.of(vertx).here(check))
                .recover(unfit -> connectAhead().compose(connected -> Future.failedFuture(unfit)))
                .compose(ours -> link.isOpen() ? command.get() : notSent("the connection is closed"));
    }

    private static <T> Future<T> notSent(String why) {
        return Future.failedFuture(new LiveLogException(LiveLogException.Kind.NOT_SENT, why));
    }

    private <T> Future<T> ask(String text, Supplier<T> command) {
        return ifOurs(() -> redis.once(FakeLiveLog.Command.OTHER, text, command));
    }

    private Future<Void> run(String text, Runnable command) {
        return ask(text, () -> {
            command.run();
            return null;
        });
    }

    private RedisFacts present() {
        return new RedisFacts(
                "Redis",
                "7.0.15",
                runId(redis.restarts),
                true,
                reported.fsync,
                "noeviction",
                reported.maxBytes,
                reported.isFull ? reported.maxBytes : 0,
                reported.wasReplica && !redis.isFork,
                false,
                List.of());
    }

    private static String runId(int restarts) {
        return "a".repeat(32) + HexFormat.of().toHexDigits(restarts);
    }

    /** The run id that a Redis has after its next restart or failover. */
    public static String nextRun(FakeLiveLog redis) {
        return runId(redis.restarts + 1);
    }

    private Map<String, String> below(String prefix) {
        return redis.texts.subMap(prefix, prefix + Character.MAX_VALUE);
    }

    @Override
    public Future<Void> close() {
        Future<?> released = claim == null || closed || written.isEmpty()
                ? Future.succeededFuture()
                : claim.close(() -> ifOurs(() -> claim.release(shared)));
        return released.transform(ended -> {
            closed = true;
            return Future.succeededFuture();
        });
    }

    @Override
    public Future<?> connectAhead() {
        return redis.once(FakeLiveLog.Command.CONNECT, "connect", () -> null);
    }

    @Override
    public Future<Void> confirmClaim() {
        return (claim == null ? Future.succeededFuture() : ifOurs(() -> claim.confirm(shared)))
                .compose(ours -> run("confirm", () -> {}));
    }

    @Override
    public long claimBefore() {
        return claim == null ? 0 : claim.othersClaim();
    }

    @Override
    public Predecessor predecessor() {
        return claim.predecessor();
    }

    @Override
    public Future<Void> replacePredecessor() {
        return claim.replacePredecessor(this::beat);
    }

    @Override
    public boolean waitsForTier() {
        return claim != null && claim.waitsForTier();
    }

    @Override
    public boolean isAlone() {
        return true;
    }

    @Override
    public boolean isFenced() {
        return claim != null && claim.isFenced();
    }

    @Override
    public boolean isTaken() {
        return (claim != null && claim.isTaken()) || redis.isTaken();
    }

    @Override
    public boolean isUndone() {
        return claim != null && claim.isUndone();
    }

    @Override
    public boolean isClosed() {
        return closed;
    }

    @Override
    public Future<Void> forget() {
        return run("forget", redis.texts::clear);
    }

    @Override
    public Future<RedisFacts> facts() {
        return ask("info", this::present);
    }

    @Override
    public Future<RedisFacts> memory() {
        return facts();
    }

    @Override
    public Future<Long> timeMs() {
        return ask("time", () -> (reported.clock == null ? clock : reported.clock).wallMs() - reported.clockLagMs);
    }

    @Override
    public Replicas replicas() {
        return replicas;
    }

    @Override
    public DurationHistogram commandTimes() {
        return commandTimes;
    }

    // ---- streams

    @Override
    public void pack(Packing packing) {
        mayPack = () -> packing == Packing.ALWAYS;
    }

    @Override
    public Future<StripeAppender> connect(Runnable onClosed) {
        Link link = new Link();
        Supplier<Future<StripeAppender>> connect = () -> {
            redis.packs.allowed = mayPack;
            return redis.connect(onClosed).onSuccess(made -> {
                link.appender = (FakeAppender) made;
                link.appender.refusal = waits -> claim == null
                        ? Optional.empty()
                        : SimulatedReplicas.refusal(replicas, link.confirming(), waits);
                if (reported.holdsWrites && claim != null && SimulatedReplicas.areWanted(replicas)) {
                    link.appender.replicas = new SimulatedWait(replicas, link, link.appender::release, vertx, clock);
                }
            });
        };
        return closed || claim == null || redis.isAway() ? ifOurs(connect) : after(claim.check(link), link, connect);
    }

    @Override
    public Future<Void> createAt(StreamId stream, int stripes, String description, Position watermark) {
        return create(stream, stripes, description)
                .compose(created -> run("position " + stream, () -> {
                    for (int i = 0; i < stripes && watermark.isAfter(Position.ZERO); i++) {
                        redis.fence(new StripeId(stream, i), watermark);
                    }
                }));
    }

    @Override
    public Future<LiveLogPage> range(StripeId stripe, Position after, Position through, int count) {
        return ifOurs(() -> redis.range(stripe, after, through, count));
    }

    @Override
    public Future<LiveLogPage> rangeReverse(StripeId stripe, Position before, Position from, int count) {
        return ifOurs(() -> redis.rangeReverse(stripe, before, from, count));
    }

    @Override
    public Future<LiveLogState> state(StripeId stripe) {
        return ifOurs(() -> redis.state(stripe));
    }

    @Override
    public Future<Void> blank(StripeId stripe, Erasure erasure, int pageEvents) {
        return ifOurs(() -> redis.blank(stripe, erasure, pageEvents));
    }

    @Override
    public Future<Void> dropBlanking(StripeId stripe) {
        return redis.dropBlanking(stripe);
    }

    @Override
    public Future<Long> trim(StripeId stripe, Position minId) {
        return ifOurs(() -> redis.trim(stripe, minId));
    }

    @Override
    public Future<Void> copySeam(StreamId stream, Position watermark) {
        return ifOurs(() -> redis.copySeam(stream, watermark));
    }

    @Override
    public Future<Void> copySeams(Map<StreamId, Position> watermarks) {
        redis.seamBatches.add(watermarks.size());
        return LiveLog.super.copySeams(watermarks);
    }

    @Override
    public Future<Position> copiedSeam(StreamId stream) {
        return ifOurs(() -> redis.copiedSeam(stream));
    }

    @Override
    public Future<Void> create(StreamId stream, int stripes, String description) {
        return counting(ifOurs(() -> redis.create(stream, stripes, description)));
    }

    @Override
    public Future<Void> delete(StreamId stream, int stripes) {
        return ifOurs(() -> redis.delete(stream, stripes));
    }

    @Override
    public Future<Void> wake(StreamId stream, String description, Position watermark) {
        return ifOurs(() -> redis.wake(stream, description, watermark));
    }

    @Override
    public Future<Void> leaveRegistry(StreamId stream) {
        return ifOurs(() -> redis.leaveRegistry(stream));
    }

    @Override
    public Future<Void> removeIdleKeys(StreamId stream, Position watermark) {
        return ifOurs(() -> redis.rest(stream, watermark));
    }

    @Override
    public Future<Void> register(StreamId stream, String description) {
        return counting(run("register " + stream, () -> redis.register(stream, description)));
    }

    /** A shard's writes count the replicas, like its appends. */
    private Future<Void> counting(Future<Void> write) {
        return reported.holdsWrites && claim != null
                ? write.compose(written -> claim.countReplicas(shared)).mapEmpty()
                : write;
    }

    @Override
    public Future<Map<String, String>> registered() {
        return ifOurs(redis::registered);
    }

    // ---- for the next owner

    @Override
    public Future<Void> storeTombstone(StreamId stream, String tombstone) {
        return run("bury " + stream, () -> redis.texts.put(TOMBSTONE + stream.generation(), tombstone));
    }

    @Override
    public Future<Collection<String>> tombstones() {
        return ask("tombstones", () -> redis.fields(TOMBSTONE).values());
    }

    @Override
    public Future<Void> dropTombstone(StreamId stream) {
        return run("dropTombstone " + stream, () -> redis.texts.remove(TOMBSTONE + stream.generation()));
    }

    @Override
    public Future<Void> markProgress(String name, String text) {
        return run("progress " + name, () -> redis.texts.put(PROGRESS + name, text));
    }

    /** Removes a mark of {@link #markProgress}, as an operator does with {@code HDEL}. */
    public static void dropProgress(FakeLiveLog redis, String name) {
        redis.texts.remove(PROGRESS + name);
    }

    @Override
    public Future<Map<String, String>> progress() {
        return ask("progress", () -> redis.fields(PROGRESS));
    }

    @Override
    public Future<Void> reserve(String text) {
        return run("reserve", () -> redis.texts.put(RESERVED, text));
    }

    @Override
    public Future<Void> renewReservation(String text) {
        return run("reserve", () -> redis.texts.replace(RESERVED, text));
    }

    @Override
    public Future<Boolean> reserveAndCount(String text, boolean mayCreate) {
        return (mayCreate ? reserve(text) : renewReservation(text)).compose(written -> claim.countReplicas(shared));
    }

    @Override
    public Future<String> reserved() {
        return ask("reserved", () -> redis.texts.getOrDefault(RESERVED, ""));
    }

    @Override
    public StoredEnds ends() {
        return new Ends();
    }

    private final class Ends implements StoredEnds {
        private static String later(String stored, String written) {
            String[] was = stored.split(" ", 3);
            String[] next = written.split(" ", 3);
            return was[0].equals(next[0]) && Long.parseLong(was[1]) > Long.parseLong(next[1]) ? stored : written;
        }

        @Override
        public Future<Void> write(StreamName stream, String text) {
            if (reported.losesEnds) {
                return Future.failedFuture(new LiveLogException(LiveLogException.Kind.UNKNOWN, "the connection broke"));
            }
            return run("end " + stream, () -> redis.texts.merge(END + stream.value(), text, Ends::later));
        }

        @Override
        public Future<Void> drop(StreamId stream) {
            return run("dropEnd " + stream, () -> redis.dropEnd(stream));
        }

        @Override
        public Future<Map<String, String>> all() {
            return ask("ends", () -> redis.fields(END));
        }

        @Override
        public Future<String> of(StreamName stream) {
            return ask("end", () -> redis.texts.getOrDefault(END + stream.value(), ""));
        }

        @Override
        public Future<String> voucher() {
            return ask("voucher", () -> redis.texts.getOrDefault(VOUCHER, ""));
        }

        @Override
        public Future<Void> clear(String voucher) {
            return run("clearEnds", () -> {
                below(END).clear();
                redis.texts.put(VOUCHER, voucher);
            });
        }

        @Override
        public Future<Void> replaceVoucher(String expected, String next) {
            // The note names a data directory, whose id isn't drawn from the seed.
            return run(
                    "voucher " + next.replaceAll(" owner/.*", ""), () -> redis.texts.replace(VOUCHER, expected, next));
        }

        @Override
        public Future<String> runIds() {
            return ask("info", () -> new Link().run());
        }

        @Override
        public Future<Map<String, String>> registered() {
            return FakePrefix.this.registered();
        }
    }
}
