package dev.tidemark.keeper.append;

import dev.tidemark.event.BodyHash;
import dev.tidemark.event.EventKey;
import dev.tidemark.event.Finish;
import dev.tidemark.event.NewEvent;
import dev.tidemark.event.Producer;
import dev.tidemark.event.ProducerRequest;
import dev.tidemark.event.StoredRequest;
import dev.tidemark.event.filter.Key;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.Problem;
import dev.tidemark.event.id.Problem.Stored;
import dev.tidemark.keeper.KeeperLimits;
import dev.tidemark.keeper.memory.KeyBudget;
import dev.tidemark.keeper.memory.RefusalReason;
import dev.tidemark.keeper.stripe.Reconnect;
import dev.tidemark.keeper.stripe.StripeContext;
import dev.tidemark.livelog.StripeAppender;
import io.vertx.core.Future;
import java.security.MessageDigest;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Stores each idempotency key once, however often and in whichever batch it comes. A key stands for a whole request, or
 * for one event. Owned by the keeper of {@link Appends#STRIPE_OF_KEYS}.
 *
 * <p>{@link #admit} removes the events whose keys are known, and <i>claims</i> the other keys. They are under way until
 * the keeper knows the append's outcome, even if the client has long had a timeout. An append waits here while the
 * stream's keys are being loaded, while one of its keys is under way, and for a short time if there is no room for its
 * keys. Other appends pass it.
 */
final class KeyedAppends {
    /** Number of the newest keys that stay for a week while memory is short. */
    private static final int FEW_KEYS = 500;

    private final StripeContext context;
    private final KeyBudget budget;
    private final MessageDigest digest = BodyHash.digest();

    /** The keys under way, and their appends. */
    private Map<Key, PendingAppend> underWay = new HashMap<>();

    /** The appends that wait, each with the append that it waits for; null if it waits for the keys or for room. */
    private final Map<PendingAppend, @Nullable PendingAppend> waiting = new LinkedHashMap<>();

    /** The appends whose wait is over. */
    private final Deque<PendingAppend> ready = new ArrayDeque<>(0);

    private long waitingBytes;

    /** Null while the keys aren't loaded. */
    private @Nullable KnownKeys known;

    /** True once a sender that may only append has sent a key. */
    private boolean hadOwned;

    private boolean isLoading;
    private boolean isClosed;

    /** Earliest monotonic time for the next attempt to load the keys. */
    private long loadAtNs = Long.MIN_VALUE;

    /** The time since which this object has seen no pause of 15 minutes between two keys. */
    private long busySinceMs = Long.MAX_VALUE;

    /** The bytes that are counted in the budget. */
    private long countedBytes;

    /** @param hasHistory false if the stream certainly has no stored key */
    KeyedAppends(StripeContext context, boolean hasHistory) {
        this.context = context;
        budget = context.loop.memory.budget.keys;
        known = hasHistory ? null : new KnownKeys();
    }

    static boolean isFor(PendingAppend append) {
        return append.request != null && append.request.producer().isIdempotencyKey();
    }

    private static ProducerRequest request(PendingAppend append) {
        return Objects.requireNonNull(append.request, "request with a key");
    }

    // ---- loading ----

    /** Begins to load the keys if an append waits for them. Otherwise returns null. The future never fails. */
    @Nullable
    Future<Void> loadIfWanted(StripeAppender appender, Position watermark) {
        if (known != null || isLoading || waiting.isEmpty() || context.clock.monotonicNs() < loadAtNs) {
            return null;
        }
        isLoading = true;
        KeyLoading loading = new KeyLoading(context, budget);
        return loading.load(appender, watermark).transform(loaded -> {
            isLoading = false;
            loading.release();
            if (loaded.succeeded() && !isClosed) {
                known = loaded.result();
                count();
                take(append -> true).forEach(this::makeReady);
            } else {
                loadAtNs = context.clock.monotonicNs() + Reconnect.RETRY_NS;
                if (loaded.cause() instanceof Problem problem && problem.kind() == Problem.Kind.TOO_MANY_KEYS) {
                    take(append -> true).forEach(this::refuseForRoom);
                }
            }
            return Future.succeededFuture();
        });
    }

    // ---- decisions ----

    /** True if the append should be sent now, without its skipped events. Otherwise it has got its response, or waits here. */
    boolean admit(PendingAppend append) {
        if (append.claim != null) {
            return true;
        }
        KnownKeys keys = known;
        if (keys == null) {
            await(append, null);
            return false;
        }
        forgetOld(keys);
        KeyClaim claim = request(append).producer().isEventKeys() ? ofEvents(append, keys) : ofRequest(append, keys);
        if (claim == null) {
            return false;
        }
        if (claim.fresh.isEmpty()) {
            append.succeed(claim.response(List.of()));
            return false;
        }
        if (!hasRoomFor(claim, request(append), keys)) {
            if (context.sinceMs(append.arrivedNs) < context.loop.limits.roomMs()) {
                await(append, null);
            } else {
                refuseForRoom(append);
            }
            return false;
        }
        claim.keys.stream().filter(Objects::nonNull).forEach(key -> underWay.put(key, append));
        append.claimed(claim);
        append.whenDropped = () -> release(append);
        count();
        return true;
    }

    /** The claim of a request with a key of its own; null if the append has got its response, or waits. */
    private @Nullable KeyClaim ofRequest(PendingAppend append, KnownKeys keys) {
        ProducerRequest request = request(append);
        Key key = keyOf(request, null, keys);
        long entry = keys.find(key);
        if (underWay.containsKey(key)) {
            await(append, underWay.get(key));
        } else if (entry == KnownKeys.NONE) {
            KeyClaim claim = new KeyClaim();
            append.events.forEach(event -> claim.store(event, claim.fresh.isEmpty() ? key : null));
            return claim;
        } else if (keys.has(entry, request.body()) || keys.has(entry, request.sentBody())) {
            append.succeedAsRetry(keys.ids(entry));
        } else {
            append.fail(Refusals.bodyChanged(request.producer()));
        }
        return null;
    }

    /** Like {@link #ofRequest}, for events with their own keys. */
    private @Nullable KeyClaim ofEvents(PendingAppend append, KnownKeys keys) {
        ProducerRequest request = request(append);
        KeyClaim claim = new KeyClaim();
        Map<Key, Integer> places = new HashMap<>(2 * append.events.size());
        Finish finish = context.stream.finish();
        for (NewEvent event : append.events) {
            EventKey sent = event.key();
            if (sent == null) {
                if (finish != null && Finish.is(event.type()) && claim.fresh.isEmpty()) {
                    claim.skip(finish.id());
                } else {
                    claim.store(event, null);
                }
                continue;
            }
            Key key = keyOf(request, sent, keys);
            if (underWay.containsKey(key)) {
                await(append, underWay.get(key));
                return null;
            }
            long entry = keys.find(key);
            Integer earlier = entry == KnownKeys.NONE ? places.putIfAbsent(key, claim.fresh.size()) : null;
            if (entry != KnownKeys.NONE && keys.has(entry, sent.event())) {
                claim.skip(keys.firstId(entry));
            } else if (earlier != null && sent.equals(claim.fresh.get(earlier).key())) {
                claim.repeat(earlier);
            } else if (entry == KnownKeys.NONE && earlier == null) {
                claim.store(event, key);
            } else {
                append.fail(Refusals.eventChanged(
                        request.producer().withKey(sent),
                        event.line(),
                        earlier == null ? null : claim.fresh.get(earlier).line()));
                return null;
            }
        }
        return claim;
    }

    /**
     * The key under which the stream remembers a request or one of its events. A sender that has used the key when it
     * could only append keeps its own.
     */
    private Key keyOf(ProducerRequest request, @Nullable EventKey event, KnownKeys keys) {
        Producer owned = request.owned();
        if (owned != null && (keys.hasOwned() || hadOwned)) {
            Key own = KnownKeys.keyOf(event == null ? owned : owned.withKey(event), digest);
            if (keys.find(own) != KnownKeys.NONE || underWay.containsKey(own)) {
                return own;
            }
        }
        hadOwned |= request.producer().isOwned();
        return KnownKeys.keyOf(
                event == null ? request.producer() : request.producer().withKey(event), digest);
    }

    /** The value of the error response's field {@code stored}, for an append that wasn't sent. */
    Stored storedBefore(PendingAppend append) {
        KnownKeys keys = known;
        if (append.claim != null || keys == null) {
            return append.claim == null || append.claim.skipsAny() ? Stored.UNKNOWN : Stored.NO;
        }
        ProducerRequest request = request(append);
        Stream<Key> its = request.producer().isEventKeys()
                ? append.events.stream()
                        .map(NewEvent::key)
                        .filter(Objects::nonNull)
                        .map(key -> keyOf(request, key, keys))
                : Stream.of(keyOf(request, null, keys));
        return its.anyMatch(key -> keys.find(key) != KnownKeys.NONE || underWay.containsKey(key))
                ? Stored.UNKNOWN
                : Stored.NO;
    }

    // ---- outcomes ----

    /** Records that the append's events are stored, under the ids that they have now. */
    void stored(PendingAppend append) {
        KeyClaim claim = Objects.requireNonNull(append.claim);
        int holder =
                KnownKeys.holderOf(request(append).producer(), request(append).client());
        for (int i = 0; i < claim.keys.size(); i++) {
            Key key = claim.keys.get(i);
            if (key != null && known != null) {
                known.add(key, Objects.requireNonNull(StoredRequest.of(append.minted.get(i))), holder);
            }
        }
        release(append);
    }

    /** Ends the append's claim, because its outcome is known. */
    private void release(PendingAppend append) {
        append.whenDropped = null;
        if (append.claim != null) {
            append.claim.keys.forEach(key -> underWay.remove(key, append));
            take(other -> waiting.get(other) == append).forEach(this::makeReady);
            count();
        }
    }

    // ---- memory ----

    private boolean hasRoomFor(KeyClaim claim, ProducerRequest request, KnownKeys keys) {
        return budget.hasRoomFor(
                (long) KnownKeys.KEY_BYTES * claim.newKeys,
                countedBytes,
                () -> keys.bytesOf(KnownKeys.holderOf(request.producer(), request.client())),
                request.producer().isOwned());
    }

    private void refuseForRoom(PendingAppend append) {
        context.loop.counters.refused(RefusalReason.PRODUCERS, context.clock.monotonicNs());
        append.fail(Refusals.tooManyKeys(budget.quota(), storedBefore(append)));
    }

    /** A writer that comes back after a pause may repeat old keys. So a stream gives these up only after it has been busy for a while. */
    private void forgetOld(KnownKeys keys) {
        long nowMs = context.nowMs();
        long recentMs = nowMs - StoredRequest.KEY_MS;
        busySinceMs = keys.isOlderThan(recentMs) ? nowMs : Math.min(busySinceMs, nowMs);
        keys.expire(nowMs, busySinceMs < recentMs && budget.isShort() ? FEW_KEYS : StoredRequest.NEWEST_KEYS);
        count();
    }

    /** Frees memory now and then. If it is short, a quiet stream drops all its keys, and loads them again for the next. */
    void tidy() {
        if (known == null || !underWay.isEmpty() || hasWaiting()) {
            return;
        }
        // An empty map keeps the table of the largest batch.
        underWay = new HashMap<>();
        if (budget.isShort() && known.isOlderThan(context.nowMs() - StoredRequest.KEY_MS)) {
            known = null;
            count();
        } else {
            forgetOld(known);
        }
    }

    private void count() {
        long bytes = known == null ? 0 : known.bytes() + (long) KnownKeys.KEY_BYTES * underWay.size();
        if (bytes != countedBytes) {
            budget.changed(bytes - countedBytes);
            countedBytes = bytes;
        }
    }

    // ---- waiting ----

    private void await(PendingAppend append, @Nullable PendingAppend other) {
        KeeperLimits limits = context.loop.limits;
        if (waiting.size() >= limits.waitingMax() || waitingBytes + append.bytes > limits.inFlightBytesMax()) {
            append.fail(Problem.overloaded("too many requests with idempotency keys wait for those before them")
                    .with("stored", storedBefore(append).text()));
            return;
        }
        waiting.put(append, other);
        waitingBytes += append.bytes;
    }

    private void makeReady(PendingAppend append) {
        append.sinceNs = context.clock.monotonicNs();
        ready.add(append);
    }

    /** The next append whose wait is over, for another {@link #admit}; null if there is none. */
    @Nullable
    PendingAppend nextReady() {
        return ready.poll();
    }

    boolean hasWaiting() {
        return !waiting.isEmpty() || !ready.isEmpty();
    }

    /**
     * Fails the appends that have waited too long, and lets those try again that wait for room.
     *
     * @param openMs longest time that an append waits for the stream's keys
     * @param waitMs longest time that it waits for another append
     */
    void expire(long openMs, long waitMs) {
        if (!hasWaiting()) {
            return;
        }
        List<PendingAppend> late = take(append -> context.sinceMs(append.sinceNs) > (known == null ? openMs : waitMs));
        ready.removeIf(append -> context.sinceMs(append.sinceNs) > waitMs && late.add(append));
        String detail = known == null
                ? "the stream's idempotency keys are still being loaded; try again"
                : "what is under way with the same idempotency key has no answer yet";
        late.forEach(append -> append.fail(Problem.unavailable(storedBefore(append), detail)));
        take(append -> known != null && waiting.get(append) == null).forEach(this::makeReady);
    }

    /** Frees the memory, and returns all waiting appends; the caller responds to them. */
    List<PendingAppend> close() {
        List<PendingAppend> all = take(append -> true);
        all.addAll(ready);
        ready.clear();
        isClosed = true;
        known = null;
        count();
        return all;
    }

    private List<PendingAppend> take(Predicate<PendingAppend> which) {
        List<PendingAppend> taken = new ArrayList<>();
        waiting.keySet().removeIf(append -> which.test(append) && taken.add(append));
        taken.forEach(append -> waitingBytes -= append.bytes);
        return taken;
    }
}
