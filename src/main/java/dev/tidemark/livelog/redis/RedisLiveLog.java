package dev.tidemark.livelog.redis;

import dev.tidemark.event.Erasure;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.event.id.StripeId;
import dev.tidemark.livelog.LiveLog;
import dev.tidemark.livelog.LiveLogException;
import dev.tidemark.livelog.LiveLogException.Kind;
import dev.tidemark.livelog.LiveLogKeys;
import dev.tidemark.livelog.LiveLogPage;
import dev.tidemark.livelog.LiveLogState;
import dev.tidemark.livelog.Packing;
import dev.tidemark.livelog.StoredEnds;
import dev.tidemark.livelog.StripeAppender;
import dev.tidemark.livelog.entry.EntryCodec;
import dev.tidemark.runtime.CallerContext;
import dev.tidemark.runtime.Clock;
import dev.tidemark.runtime.DurationHistogram;
import dev.tidemark.runtime.VertxContexts;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.redis.client.Command;
import io.vertx.redis.client.Request;
import io.vertx.redis.client.Response;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The live log in Redis. Keepers get connections of their own ({@link #connect}). Reads, trims and admin commands share a few others, so that a deep read
 * doesn't delay an append. Any thread may call; futures complete on the caller's context. No call waits for an unreachable Redis: calls fail within the
 * timeouts, and the next call tries to connect again.
 */
public final class RedisLiveLog implements LiveLog {
    /** Longest time that a clean stop spends on giving the prefix up in Redis. */
    static final long RELEASE_MS = 500;
    /** Time after the claim in which the primary isn't looked up again. A start makes several connections, and clients may wait for it. */
    private static final long SAME_PRIMARY_NS = 500_000_000;

    /** Time for which a connection waits for the claim. After that, the primary is looked up again. */
    private static final long AHEAD_MS = 1_000;

    private final DurationHistogram commandTimes = new DurationHistogram();

    private final Replicas replicas;

    /** Null unless Sentinels must agree before events are acknowledged without a replica. */
    private final @Nullable Sentinels sentinels;

    private final Vertx vertx;
    private final RedisSettings settings;
    private final LiveLogKeys keys;
    private final PrefixOwner owner;
    private final Clock clock;
    private final CommandConnections connections;
    private final Lease lease;
    /** The timer of the heartbeat; negative before {@link #open}. */
    private volatile long beat = -1;

    /** The server on which the prefix was claimed. */
    private volatile @Nullable Primary first;

    /** The connection of {@link #connectAhead}, until it is used or closed. */
    private final AtomicReference<@Nullable RedisLink> ahead = new AtomicReference<>();

    private volatile Packing packing = Packing.NEVER;

    private record Primary(RedisSettings settings, long seenNs) {}

    /** Makes the live log without connecting yet. */
    public RedisLiveLog(Vertx vertx, RedisSettings settings, PrefixOwner owner, Clock clock) {
        this.vertx = vertx;
        this.settings = settings;
        this.keys = settings.keys();
        this.owner = owner;
        this.clock = clock;
        PrimaryLookup lookup = settings.address().lookup();
        // The primary of a Redis Cluster stops by itself when it is cut off.
        sentinels = owner.isChosen() && lookup != null && !lookup.isCluster() ? Sentinels.of(lookup) : null;
        this.replicas = new Replicas(settings.safety(), sentinels == null ? null : sentinels::findings, clock);
        lease = new Lease(owner, replicas, clock);
        this.connections = new CommandConnections(
                vertx,
                settings,
                clock,
                () -> connect(
                        settings.readMs(),
                        () -> {},
                        link -> VertxContexts.succeeded(link.context(), new RedisRanges(link))));
    }

    @Override
    public Future<?> connectAhead() {
        return RedisLink.connect(vertx, settings, settings.readMs(), clock, () -> {})
                .onSuccess(link -> {
                    ahead.set(link);
                    VertxContexts.setTimer(link.context(), AHEAD_MS, timer -> {
                        if (ahead.compareAndSet(link, null)) {
                            link.close();
                        }
                    });
                });
    }

    @Override
    public Future<RedisFacts> open(boolean takePrefix) {
        RedisLink ready = ahead.getAndSet(null);
        Function<RedisLink, Future<RedisFacts>> claim = link -> claim(link, takePrefix);
        return (ready == null ? RedisLink.once(vertx, settings, clock, claim) : ready.once(claim))
                .onSuccess(claimed -> beat = lease.startHeartbeats(vertx, this::beat));
    }

    private Future<RedisFacts> claim(RedisLink link, boolean takePrefix) {
        boolean waits = settings.safety().replicas() > 0;
        return RedisFitness.check(link, settings, owner.isChosen())
                .compose(facts -> lease.renew(() -> takePrefix ? owner.take(link) : owner.checkFirst(link))
                        .recover(failure -> NeededCommands.explain(failure, link, waits))
                        .compose(ours -> {
                            first = new Primary(settings.withAddress(link.address()), clock.monotonicNs());
                            // A single server's first append must not come before the first heartbeat's count.
                            return !owner.isChosen() && settings.safety().waitsForAll()
                                    ? replicas.count(replicasOf(link))
                                    : Future.succeededFuture();
                        })
                        .compose(counted -> NeededCommands.warn(facts, link, waits)));
    }

    @Override
    public void pack(Packing chosen) {
        packing = chosen;
    }

    @Override
    public boolean isAlone() {
        return owner.isAlone();
    }

    @Override
    public boolean isFenced() {
        return owner.isFenced();
    }

    @Override
    public boolean isUndone() {
        return owner.isUndone();
    }

    @Override
    public long claimBefore() {
        return owner.othersClaim();
    }

    @Override
    public Predecessor predecessor() {
        return owner.predecessor();
    }

    @Override
    public Future<Void> replacePredecessor() {
        owner.dropPredecessor();
        return afterBeat(this::beat);
    }

    private Future<Void> afterBeat(Function<RedisLink, Future<Void>> write) {
        return CallerContext.of(vertx).here(lease.afterBeat(() -> use(redis -> write.apply(redis.link))));
    }

    @Override
    public boolean waitsForTier() {
        return owner.waitsForWitness();
    }

    @Override
    public Replicas replicas() {
        return replicas;
    }

    @Override
    public DurationHistogram commandTimes() {
        return commandTimes;
    }

    private Future<Void> beat() {
        return use(redis -> lease.beat(() -> owner.beat(redis.link), replicasOf(redis.link), () -> vote(redis.link)));
    }

    private Future<Void> beat(RedisLink link) {
        return lease.renew(() -> owner.beat(link));
    }

    private ReplicaCommands replicasOf(RedisLink link) {
        return new ReplicaCommands(link::send, settings.readMs());
    }

    /** False if this primary lacks a replica, and may have been replaced. */
    private Future<Boolean> vote(RedisLink link) {
        if (sentinels != null) {
            sentinels.surveyIfDue(link.address(), vertx, settings, clock);
        }
        return replicas.vote(() -> majorityNames(link)).onSuccess(elected -> {
            if (!elected) {
                // The next connection looks the primary up, and ends all that lead elsewhere.
                link.lost(Replicas.CUT_OFF);
            }
        });
    }

    private Future<Boolean> majorityNames(RedisLink link) {
        return Objects.requireNonNull(sentinels).elect(link.address(), vertx, settings);
    }

    @Override
    public Future<RedisFacts> facts() {
        return use(redis -> RedisFacts.ask(redis.link));
    }

    @Override
    public Future<RedisFacts> memory() {
        return use(redis -> RedisFacts.askMemory(redis.link));
    }

    @Override
    public Future<Long> timeMs() {
        return send(Request.cmd(Command.TIME))
                .map(time -> Objects.requireNonNull(time).get(0).toLong() * 1_000
                        + time.get(1).toLong() / 1_000);
    }

    @Override
    public Future<StripeAppender> connect(Runnable onClosed) {
        return connect(
                settings.commandMs(),
                onClosed,
                link -> RedisFitness.watch(link, settings)
                        .compose(fit -> link.send(Scripts.load(PackQueue.SCRIPT)))
                        .compose(loaded -> link.send(Scripts.load(Scripts.APPEND)))
                        .map(sha1 -> new RedisAppender(link, EntryCodec.ascii(String.valueOf(sha1)), packing)));
    }

    /** Makes a connection that may be used, because the prefix is ours. */
    private <T> Future<T> connect(int timeoutMs, Runnable onClosed, Function<RedisLink, Future<T>> use) {
        Primary seen = first;
        RedisSettings way =
                seen != null && clock.monotonicNs() - seen.seenNs < SAME_PRIMARY_NS ? seen.settings : settings;
        return RedisLink.connect(vertx, way, timeoutMs, clock, onClosed).compose(link -> {
            link.replicate(replicas, () -> majorityNames(link));
            link.measure(commandTimes);
            return owner.check(link).compose(ours -> use.apply(link).onFailure(unfit -> link.close()));
        });
    }

    @Override
    public boolean isTaken() {
        return lease.isLost();
    }

    @Override
    public Future<LiveLogPage> range(StripeId stripe, Position after, Position through, int count) {
        return use(redis -> redis.range(stripe, after, through, count));
    }

    @Override
    public Future<LiveLogPage> rangeReverse(StripeId stripe, Position before, Position from, int count) {
        return use(redis -> redis.rangeReverse(stripe, before, from, count));
    }

    @Override
    public Future<LiveLogState> state(StripeId stripe) {
        return use(redis -> redis.state(stripe));
    }

    @Override
    public Future<Long> trim(StripeId stripe, Position minId) {
        Request request = Scripts.eval(Scripts.TRIM, keys.live(stripe))
                .arg(LiveLogKeys.mark(stripe))
                .arg(minId.entryId());
        return send(request).map(removed -> Objects.requireNonNull(removed).toLong());
    }

    @Override
    public Future<Void> copySeam(StreamId stream, Position watermark) {
        return send(setSeam(stream, watermark, new ArgumentText())).mapEmpty();
    }

    @Override
    public Future<Void> copySeams(Map<StreamId, Position> watermarks) {
        return use(redis -> {
            List<Future<?>> responses = new ArrayList<>(watermarks.size());
            ArgumentText text = new ArgumentText();
            watermarks.forEach((stream, watermark) -> responses.add(redis.link.send(setSeam(stream, watermark, text))));
            return Future.join(responses).mapEmpty();
        });
    }

    private Request setSeam(StreamId stream, Position watermark, ArgumentText text) {
        return Request.cmd(Command.SET)
                .arg(ArgumentText.utf8(keys.archived(stream.name(), text.begin())))
                .arg(ArgumentText.utf8(LiveLogKeys.seamText(stream, watermark, text.begin())));
    }

    @Override
    public Future<Position> copiedSeam(StreamId stream) {
        return send(Request.cmd(Command.GET).arg(keys.archived(stream.name())))
                .map(text -> text == null ? Position.ZERO : LiveLogKeys.seamOf(stream, text.toString()));
    }

    @Override
    public Future<Void> create(StreamId stream, int stripes, String description) {
        List<Request> requests = new ArrayList<>();
        for (int i = 0; i < stripes; i++) {
            StripeId stripe = new StripeId(stream, i);
            requests.add(Scripts.eval(Scripts.CREATE, keys.live(stripe)).arg(LiveLogKeys.mark(stripe)));
        }
        requests.add(Request.cmd(Command.HSET)
                .arg(keys.streams())
                .arg(stream.name().value())
                .arg(description));
        return sendAll(requests);
    }

    @Override
    public Future<Void> createAt(StreamId stream, int stripes, String description, Position watermark) {
        List<Request> positions = new ArrayList<>();
        for (int i = 0; i < stripes && watermark.isAfter(Position.ZERO); i++) {
            StripeId stripe = new StripeId(stream, i);
            positions.add(Scripts.eval(Scripts.FENCE, keys.live(stripe))
                    .arg(watermark.entryId())
                    .arg(LiveLogKeys.mark(stripe)));
        }
        return create(stream, stripes, description).compose(created -> sendAll(positions));
    }

    @Override
    public Future<Void> wake(StreamId stream, String description, Position watermark) {
        StripeId stripe = new StripeId(stream, 0);
        return sendAll(List.of(
                Scripts.eval(Scripts.WAKE, keys.live(stripe))
                        .arg(LiveLogKeys.mark(stripe))
                        .arg(watermark.entryId()),
                Scripts.eval(Scripts.SET_FIELD, keys.streams())
                        .arg(stream.name().value())
                        .arg(description)));
    }

    @Override
    public Future<Void> removeIdleKeys(StreamId stream, Position watermark) {
        List<Request> requests = unregister(stream);
        requests.add(Scripts.eval(Scripts.REMOVE_IDLE, keys.live(new StripeId(stream, 0)))
                .arg(watermark.entryId()));
        return sendAll(requests);
    }

    @Override
    public Future<Void> leaveRegistry(StreamId stream) {
        return sendAll(List.of(outOfRegistry(stream)));
    }

    private Request outOfRegistry(StreamId stream) {
        return Scripts.eval(Scripts.DELETE_REGISTERED, keys.streams())
                .arg(stream.name().value())
                .arg(stream.generation().toString());
    }

    @Override
    public StoredEnds ends() {
        return new RedisEnds(this, keys);
    }

    @Override
    public Future<Map<String, String>> registered() {
        return fields(keys.streams());
    }

    Future<Map<String, String>> fields(String hash) {
        return use(redis -> HashScan.read(redis.link, hash));
    }

    /** Reads alternating names and values. Don't look them up by name: the client searches the whole response for each one. */
    static Map<String, String> pairs(@Nullable Response hash) {
        Map<String, String> pairs = new HashMap<>();
        for (int i = 0; hash != null && i + 1 < hash.size(); i += 2) {
            pairs.put(hash.get(i).toString(), hash.get(i + 1).toString());
        }
        return pairs;
    }

    @Override
    public Future<Void> delete(StreamId stream, int stripes) {
        List<Request> requests = unregister(stream);
        if (owner.isChosen()) {
            requests.add(new RedisEnds(this, keys).dropping(stream));
        }
        for (int i = 0; i < stripes; i++) {
            StripeId stripe = new StripeId(stream, i);
            requests.add(Request.cmd(Command.UNLINK)
                    .arg(keys.live(stripe))
                    .arg(keys.quarantine(stripe))
                    .arg(keys.blanked(stripe))
                    .arg(keys.restored(stripe)));
        }
        return sendAll(requests);
    }

    @Override
    public Future<Void> blank(StripeId stripe, Erasure erasure, int pageEvents) {
        return EntryBlanking.run(this, keys, stripe, erasure, pageEvents);
    }

    @Override
    public Future<Void> dropBlanking(StripeId stripe) {
        return send(Request.cmd(Command.UNLINK).arg(keys.blanked(stripe))).mapEmpty();
    }

    private List<Request> unregister(StreamId stream) {
        String generation = stream.generation().toString();
        List<Request> requests = new ArrayList<>();
        requests.add(outOfRegistry(stream));
        requests.add(
                Scripts.eval(Scripts.DELETE_SEAM, keys.archived(stream.name())).arg(generation));
        return requests;
    }

    @Override
    public Future<Void> forget() {
        return send(Request.cmd(Command.DEL)
                        .arg(keys.owner())
                        .arg(keys.deleted())
                        .arg(keys.reserved())
                        .arg(keys.ends())
                        .arg(keys.streams()))
                .mapEmpty();
    }

    @Override
    public Future<Void> confirmClaim() {
        return use(redis -> {
            RedisLink link = redis.link;
            return beat(link)
                    .compose(ours -> replicas.countForClaim(replicasOf(link)))
                    .compose(counted -> vote(link))
                    .compose(elected -> elected
                            ? Future.succeededFuture()
                            : Future.failedFuture(new LiveLogException(Kind.NOT_NOW, Replicas.CUT_OFF)));
        });
    }

    @Override
    public Future<Void> reserve(String text) {
        return sendAll(List.of(reserving(text, true)));
    }

    @Override
    public Future<Void> renewReservation(String text) {
        return sendAll(List.of(reserving(text, false)));
    }

    @Override
    public Future<Boolean> reserveAndCount(String text, boolean mayCreate) {
        return use(redis -> {
            Future<?> written = redis.link.send(reserving(text, mayCreate));
            Future<Boolean> counted = replicas.count(replicasOf(redis.link));
            return written.compose(ours -> counted);
        });
    }

    private Request reserving(String text, boolean mayCreate) {
        Request set = Request.cmd(Command.SET).arg(keys.reserved()).arg(text);
        return mayCreate ? set : set.arg("XX");
    }

    @Override
    public Future<String> reserved() {
        return send(Request.cmd(Command.GET).arg(keys.reserved())).map(text -> text == null ? "" : text.toString());
    }

    @Override
    public Future<Void> register(StreamId stream, String description) {
        return setField(keys.streams(), stream.name().value(), description);
    }

    @Override
    public Future<Void> storeTombstone(StreamId stream, String tombstone) {
        return setField(keys.deleted(), stream.generation().toString(), tombstone);
    }

    @Override
    public Future<Collection<String>> tombstones() {
        return fields(keys.deleted()).map(Map::values);
    }

    @Override
    public Future<Void> dropTombstone(StreamId stream) {
        return sendAll(List.of(Request.cmd(Command.HDEL)
                .arg(keys.deleted())
                .arg(stream.generation().toString())));
    }

    @Override
    public Future<Void> markProgress(String name, String text) {
        return setField(keys.progress(), name, text);
    }

    @Override
    public Future<Map<String, String>> progress() {
        return fields(keys.progress());
    }

    private Future<Void> setField(String hash, String field, String value) {
        return sendAll(List.of(Scripts.eval(Scripts.SET_FIELD, hash).arg(field).arg(value)));
    }

    @Override
    public boolean isClosed() {
        return connections.isClosed();
    }

    /** Sends a command; the result is null if Redis forbids it. */
    Future<@Nullable Response> sendIfAllowed(Request request) {
        return use(redis -> redis.link.sendIfAllowed(request));
    }

    Future<@Nullable Response> send(Request request) {
        return use(redis -> redis.link.send(request));
    }

    /**
     * Sends writes at once, pipelined; fails with the first failure. A shard waits for the replicas as with events, because its next owner
     * has no other source.
     */
    private Future<Void> sendAll(List<Request> requests) {
        return use(redis -> {
            List<Future<?>> responses = new ArrayList<>();
            for (Request request : requests) {
                responses.add(owner.isChosen() ? redis.link.write(request, 0) : redis.link.send(request));
            }
            return Future.join(responses).mapEmpty();
        });
    }

    @Override
    public Future<Void> close() {
        owner.close();
        if (beat < 0 || connections.isClosed()) {
            return connections.close();
        }
        vertx.cancelTimer(beat);
        if (owner.isChosen() && owner.isTaken()) {
            return connections.close();
        }
        Future<Void> released = afterBeat(owner::release);
        return Future.any(released, vertx.timer(RELEASE_MS)).transform(done -> connections.close());
    }

    private <T> Future<T> use(Function<RedisRanges, Future<T>> command) {
        return connections.use(command);
    }
}
