package dev.tidemark.client;

import dev.tidemark.client.TidemarkException.Stored;
import dev.tidemark.client.wire.BytesBody;
import dev.tidemark.client.wire.JsonText;
import dev.tidemark.client.wire.NetworkRules;
import java.net.http.HttpRequest;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.WeakHashMap;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The epoch, the sequence number and the append in doubt of a {@link Producer}. Sends and retries the producer's batches. Used only by the thread that has the
 * turn of the {@link CallQueue}.
 */
final class ProducerState {
    private static final String IN_DOUBT = "an earlier append is in doubt: resend() or abandon() it first";
    private static final String FENCED = "urn:tidemark:problem:producer_fenced";
    static final String BODY_CHANGED = "urn:tidemark:problem:body_changed";
    private static final String SEQ_GAP = "urn:tidemark:problem:seq_gap";
    /**
     * Greatest age of an append in doubt that is resent automatically. After 15 minutes, a stream with many producers may forget a producer, and would then
     * store the append twice.
     */
    private static final Duration RESEND_WITHIN = Duration.ofMinutes(10);

    final GenerationWatch generation;
    private final ProducerResources resources;
    private final AppendRouter router;
    private final String stream;
    private final String id;
    /** True if the user has chosen the id. Another run of the program may then use that id with the next epoch. */
    private final boolean isNamed;
    /** The fixed beginning of the line that introduces this producer's part of a shared request. */
    private final String head;
    /** For each thread, its last call if that shared an append and has no known outcome. Also used outside of the turn. */
    private final Map<Thread, AppendCall> unsettled = Collections.synchronizedMap(new WeakHashMap<>(2));

    /** True once {@link #unsettled} has had an entry. Until then, callers needn't take its lock. */
    private volatile boolean hadUnsettled;

    Consumer<String> warn =
            message -> System.getLogger(Producer.class.getName()).log(System.Logger.Level.WARNING, message);
    private Map<String, String> lifetimes = Map.of();
    private HttpRequest.Builder template;
    private boolean warnedOfLifetime;
    private boolean keepsSending;
    private long epoch;
    private long seq;
    private final FailedBatches failed = new FailedBatches();
    private @Nullable AppendBatch open;
    /** True if a proxy has refused {@link #open}. The next append then takes its number, as after any refusal. */
    private boolean isOpenRefused;
    /** The time at which the tries of {@link #open} began. */
    private long openedNs;

    ProducerState(ProducerResources resources, String stream, String id, boolean isNamed, long epoch, long seq) {
        this.resources = resources;
        this.stream = stream;
        this.id = id;
        this.isNamed = isNamed;
        this.epoch = epoch;
        this.seq = seq;
        router = new AppendRouter(resources.nodes, resources.sharedRequests, stream);
        generation = new GenerationWatch(stream);
        // A header loses the spaces around its value.
        head = "{\"stream\":" + JsonText.quote(stream) + ",\"producer\":" + JsonText.quote(id.trim());
        template = template(lifetimes);
    }

    private HttpRequest.Builder template(Map<String, String> query) {
        return resources.nodes.home.request(query, "streams", stream, "events").header("Producer-Id", id);
    }

    void lifetime(String setting, String value) {
        lifetimes = Http.with(lifetimes, setting, value);
        template = template(lifetimes);
    }

    void keepSending() {
        keepsSending = true;
    }

    long seq() {
        return seq;
    }

    // ---- appends

    /** Begins the batch's first try in a shared request. Returns null if the batch must use its stream's own route. */
    SharedRequests.@Nullable Part offer(AppendBatch batch) {
        if (open != null || generation.addsConditions() || !batch.mayShare() || !resources.sharedRequests.wantParts()) {
            return null;
        }
        byte[] body = batch.body();
        String line = (batch.first.hasKeys()
                        ? "{\"stream\":" + JsonText.quote(stream)
                        : head + ",\"epoch\":" + epoch + ",\"seq\":" + seq)
                + ",\"content_type\":" + JsonText.quote(batch.first.contentType.trim()) + ",\"bytes\":" + body.length
                + "}\n";
        return resources.sharedRequests.add(
                new SharedRequests.Part(line.getBytes(StandardCharsets.UTF_8), body, batch.events(), lifetimes));
    }

    /**
     * Sends a new batch, and sets the outcomes of its calls. Calls that get none must be sent again, in other batches.
     *
     * @param shared the result of {@link #offer}
     */
    void store(AppendBatch batch, SharedRequests.@Nullable Part shared) {
        failed.keepFor(batch);
        if (isOpenRefused) {
            open = null;
        }
        AppendBatch doubted = open;
        if (doubted != null && !keepsSending) {
            TidemarkException unsent = TidemarkException.of(TidemarkException.IN_DOUBT, IN_DOUBT, false, null)
                    .with(Stored.NO, ", or use keepSending()");
            batch.calls.forEach(call ->
                    call.fail(call.sent == null && !call.mayBeStored ? new IllegalStateException(IN_DOUBT) : unsent));
            return;
        }
        long beganNs = resources.nodes.time.nowNs();
        Acknowledgement acknowledgement;
        try {
            refuseIfOverdue(batch, shared);
            if (doubted != null) {
                settle(doubted);
                if (batch.first.hasOutcome()) {
                    return;
                }
            }
            if (batch.first.hasKeys()) {
                storeWithKeys(batch, shared);
                return;
            }
            acknowledgement = sendPastALoss(batch, shared);
        } catch (TidemarkException e) {
            // The user of a named producer may count on its numbers.
            boolean maySkip = failed.mayHaveUsedNumber() && (keepsSending || !isNamed);
            if (e.type().equals(BODY_CHANGED) && (maySkip || !failed.isEmpty())) {
                storeAfterEarlier(batch, e);
                return;
            }
            failed.add(batch, e);
            if (!batch.splitsAt(e)) {
                fail(batch, e, beganNs);
            }
            return;
        }
        batch.first.warning = acknowledged(batch, acknowledgement);
    }

    /** Sends calls under their idempotency keys, and sets their outcomes. Calls that get none must be sent again, in smaller batches. */
    private void storeWithKeys(AppendBatch batch, SharedRequests.@Nullable Part shared) {
        try {
            Acknowledgement stored = send(batch, shared, batch.isJoined());
            resources.outage = null;
            batch.first.warning = warningsOf(stored);
            batch.stored(stored);
        } catch (TidemarkException e) {
            if (batch.splitsAt(e)) {
                batch.calls.forEach(call -> call.mayBeStored |= e.stored() == Stored.UNKNOWN);
            } else if (shared != null
                    && batch.first.key != null
                    && e.type().equals(BODY_CHANGED)
                    && !batch.isJoined()) {
                // The stream may know the key with the hash of a whole request.
                storeWithKeys(batch, null);
            } else {
                batch.failed(e);
            }
        }
    }

    private void fail(AppendBatch batch, TidemarkException why, long beganNs) {
        batch.failed(why);
        Doubt doubt = batch.first.failure instanceof TidemarkException own ? Doubt.of(own) : Doubt.NONE;
        if (doubt != Doubt.NONE && open == null) {
            open = batch;
            isOpenRefused = doubt == Doubt.REFUSED;
            openedNs = beganNs;
        }
    }

    /** Like {@link #store}, after the server has reported that a batch which had failed is stored under this number. */
    private void storeAfterEarlier(AppendBatch batch, TidemarkException refusal) {
        TidemarkException why = refusal;
        if (failed.isEmpty()) {
            failed.settle();
            seq++;
            store(batch, null);
            return;
        }
        for (AppendBatch earlier = failed.otherThan(batch); earlier != null; earlier = failed.otherThan(earlier)) {
            Acknowledgement acknowledgement;
            try {
                acknowledgement = send(earlier, null, false);
            } catch (TidemarkException e) {
                why = e;
                if (e.type().equals(BODY_CHANGED)) {
                    continue;
                }
                break;
            }
            earlier.first.warning = acknowledged(earlier, acknowledgement);
            if (!batch.first.hasOutcome()) {
                store(batch, null);
            }
            return;
        }
        fail(batch, why.in(Doubt.REFUSED, ""), resources.nodes.time.nowNs());
    }

    /**
     * Sends the batch. A server that has lost the last appends, as after a restore, refuses all further numbers of their epoch. With {@link #keepSending}, the
     * batch is then sent again under the next epoch.
     */
    private Acknowledgement sendPastALoss(AppendBatch batch, SharedRequests.@Nullable Part shared) {
        try {
            return send(batch, shared, batch.isJoined());
        } catch (TidemarkException e) {
            if (!keepsSending || !e.type().equals(SEQ_GAP)) {
                throw e;
            }
            warnInBackground("stream '" + stream + "' has lost appends that were acknowledged: " + e.detail());
            failed.settle();
            nextEpoch();
            return send(batch, null, batch.isJoined());
        }
    }

    /** Warns on another thread, because the receiver may append, and so must not run in the producer's turn. */
    private void warnInBackground(String warning) {
        Consumer<String> receiver = warn;
        var unused = Nodes.inBackground(() -> receiver.accept(warning));
    }

    /** Fails a batch whose deadline has passed during an outage. Otherwise each batch of a full buffer would wait for the unreachable server again. */
    private void refuseIfOverdue(AppendBatch batch, SharedRequests.@Nullable Part shared) {
        TidemarkException outage = resources.outage;
        if (outage != null
                && batch.calls.stream().allMatch(call -> call.sent != null && call.sent.isOverdue())
                && (shared == null || shared.needsOwnRoute())) {
            throw outage.in(
                    shared == null ? Doubt.NONE : shared.doubt(),
                    "; this append waited for that one until its deadline");
        }
    }

    private Acknowledgement send(AppendBatch batch, SharedRequests.@Nullable Part shared, boolean hasHalves) {
        AtomicReference<SharedRequests.@Nullable Part> first = new AtomicReference<>(shared);
        try {
            return resources.retryPolicy.append(batch.bytes(), hasHalves, within -> {
                SharedRequests.Part part = first.getAndSet(null);
                return part == null
                        ? onOwnRoute(batch, within)
                        : resources.sharedRequests.await(part, within, left -> onOwnRoute(batch, left));
            });
        } catch (TidemarkException e) {
            if (e.retryable() && !NetworkRules.isTooSlow(e.status(), batch.bytes())) {
                resources.outage = e;
            }
            throw e;
        }
    }

    private Acknowledgement onOwnRoute(AppendBatch batch, Duration within) {
        Map<String, String> query = batch.isJoined() ? Http.with(lifetimes, "ids", "true") : lifetimes;
        String key = batch.isJoined() ? null : batch.first.key;
        HttpRequest.Builder request = batch.first.hasKeys()
                ? resources.nodes.home.request(query, "streams", stream, "events")
                : (batch.isJoined() ? template(query) : template.copy())
                        .header("Producer-Epoch", Long.toString(epoch))
                        .header("Producer-Seq", Long.toString(seq));
        if (key != null) {
            request.header("Idempotency-Key", key);
        }
        request.header("Content-Type", batch.first.contentType)
                .POST(new BytesBody(key == null ? batch.body() : batch.first.body));
        long beganNs = resources.nodes.time.nowNs();
        try {
            Acknowledgement stored = generation.send(
                    batch.first.expect,
                    expect -> batch.first.hasKeys()
                            ? router.sendHome(expect.on(request), within)
                            : router.send(expect.on(request), within));
            resources.sharedRequests.size.carried(batch.bytes(), resources.nodes.time.nowNs() - beganNs);
            return stored;
        } catch (TidemarkException e) {
            resources.sharedRequests.noteFailure(e, batch.bytes());
            throw e;
        }
    }

    /** Applies an acknowledgement. Returns a task that delivers the warnings; null if there are none. */
    private @Nullable Runnable acknowledged(AppendBatch batch, Acknowledgement acknowledgement) {
        resources.outage = null;
        open = null;
        failed.settle();
        seq++;
        if (batch.first.kind == AppendCall.Kind.FINISH
                && acknowledgement.whole().duplicate()) {
            // If the finish is that of an earlier request, the server hasn't counted this one.
            nextEpoch();
        }
        Runnable warnings = warningsOf(acknowledgement);
        batch.stored(acknowledgement);
        return warnings;
    }

    private @Nullable Runnable warningsOf(Acknowledgement acknowledgement) {
        List<String> warnings = new ArrayList<>();
        generation.acknowledged(acknowledgement.whole(), warnings::add);
        String hint = acknowledgement.hint();
        if (!warnedOfLifetime && !hint.isEmpty() && lifetimes.keySet().stream().anyMatch(hint::contains)) {
            warnedOfLifetime = true;
            warnings.add(hint);
        }
        Consumer<String> receiver = warn;
        return warnings.isEmpty() ? null : () -> warnings.forEach(receiver);
    }

    private void nextEpoch() {
        failed.giveUp();
        epoch++;
        seq = 0;
    }

    // ---- doubt

    /** Records the failure that this thread's call gets. Each caller of a joined append may then resend or abandon it, as if the append were its own. */
    TidemarkException reportedToCaller(AppendCall call, TidemarkException failure) {
        forgetCaller();
        if (failure.stored() == Stored.UNKNOWN
                && !call.hasKeys()
                && !failure.type().equals(TidemarkException.RECREATED)) {
            hadUnsettled = true;
            unsettled.put(Thread.currentThread(), call);
        }
        return failure;
    }

    void forgetCaller() {
        if (hadUnsettled) {
            unsettled.remove(Thread.currentThread());
        }
    }

    boolean inDoubt() {
        return open != null || unsettled.containsKey(Thread.currentThread());
    }

    /**
     * Resends the append in doubt, or else abandons it.
     *
     * @throws TidemarkException the failure for the next batch, if the append stays in doubt
     */
    private void settle(AppendBatch doubted) {
        if (resources.nodes.time.nowNs() - openedNs < RESEND_WITHIN.toNanos()) {
            try {
                Runnable warning = acknowledged(doubted, send(doubted, null, false));
                if (warning != null) {
                    var unused = Nodes.inBackground(warning);
                }
                return;
            } catch (TidemarkException e) {
                if (e.type().equals(BODY_CHANGED) && failed.otherThan(doubted) != null) {
                    // The next batch finds the stored one.
                    open = null;
                    return;
                }
                if (e.type().equals(FENCED)) {
                    // A higher epoch could shut out the run that has taken over.
                    open = null;
                    return;
                }
                if (e.type().equals(TidemarkException.INTERRUPTED) || (isNamed && e.retryable())) {
                    throw e.with(Stored.NO, "; this append waited for an earlier one that is in doubt");
                }
            }
        }
        open = null;
        nextEpoch();
    }

    /** Returns the batch in doubt that this thread must resend or abandon; null if another thread has done so. */
    private @Nullable AppendBatch doubted(@Nullable AppendCall own) {
        if (!inDoubt()) {
            throw new IllegalStateException("no append is in doubt");
        }
        return open != null && (own == null || open.calls.contains(own)) ? open : null;
    }

    /** Resends the append in doubt. The returned supplier delivers warnings, so call it after the turn has ended. */
    Supplier<Appended> resend() {
        AppendCall own = unsettled.get(Thread.currentThread());
        AppendBatch batch = doubted(own);
        if (batch == null) {
            forgetCaller();
            return Objects.requireNonNull(own)::result;
        }
        Acknowledgement acknowledgement;
        try {
            acknowledgement = send(batch, null, false);
        } catch (TidemarkException e) {
            Doubt doubt = (isOpenRefused ? Doubt.REFUSED : Doubt.OPEN).then(e);
            open = doubt == Doubt.NONE ? null : batch;
            isOpenRefused = doubt == Doubt.REFUSED;
            throw e.in(doubt, "");
        }
        forgetCaller();
        Runnable warning = acknowledged(batch, acknowledgement);
        return () -> {
            if (warning != null) {
                warning.run();
            }
            return own == null ? acknowledgement.whole() : own.result();
        };
    }

    void abandon() {
        if (doubted(unsettled.get(Thread.currentThread())) != null) {
            open = null;
            nextEpoch();
        }
        forgetCaller();
    }
}
