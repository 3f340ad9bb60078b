package dev.tidemark.collect;

import dev.tidemark.event.NewEvent;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.event.settings.Membership;
import dev.tidemark.keeper.KeeperStream;
import dev.tidemark.stream.Appends;
import dev.tidemark.stream.Collected;
import dev.tidemark.stream.StreamSnapshot;
import io.vertx.core.AsyncResult;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Copies a shard's sources into one collection, or into its member there. Backfill, recovery and normal work are the same loop: a source is due
 * while its end lies above its position.
 *
 * <pre>
 *   UNSURE ──> LOADING ──> READY ⇄ APPENDING
 *     ^           │ failure          │ failure
 *     '─────── BACKING_OFF <─────────'
 * </pre>
 *
 * On one event loop, unless noted.
 */
final class Collector {
    private static final long TICK_MS = 1_000;
    private static final long RETRY_MS = 250;
    /**
     * Least time between two small batches that no reader waits for, so that most fsyncs are left to the appends to
     * sources.
     */
    private static final long LINGER_MS = 20;

    private static final long UNFOLDED_BYTES_MAX = 64 << 20;
    private static final long EXPIRY_DELAY_MS_MAX = 60_000;

    private enum State {
        UNSURE,
        LOADING,
        READY,
        APPENDING,
        BACKING_OFF
    }

    private record Barrier(long ticket, Promise<Boolean> passed) {}

    final KeeperStream collection;
    final CopiesUnderWay underWay;
    private final String prefix;
    private final CollectPorts ports;
    private final Appends appends;
    private final Supplier<String> pauseReason;
    private final Backlog backlog;
    private final SourceWalk walk;
    private final SourcePages pages;
    private final Deletions deletions;
    private final Checkpoints checkpoints;
    private final EndsAtStart startEnds = new EndsAtStart();
    /** The waiting readers, oldest first. */
    private final Set<Barrier> barriers = new LinkedHashSet<>();

    private State state = State.UNSURE;
    /** Null until the load has ended. */
    private @Nullable Copies copies;

    private String failure = "";

    /** The end of the copies that Redis has lost, and that have been archived since. */
    private Position rescued = Position.ZERO;

    private boolean isRescuing;

    // Any thread.
    private final AtomicBoolean isStepDue = new AtomicBoolean();
    private volatile String trouble = "";
    private volatile boolean hasEnded;
    private volatile boolean isLingering;

    /** @param pauseReason returns the reason why this shard copies nothing now; else an empty text */
    Collector(KeeperStream collection, CollectPorts ports, Appends appends, Supplier<String> pauseReason) {
        this.collection = collection;
        this.ports = ports;
        this.appends = appends;
        this.pauseReason = pauseReason;
        prefix = Objects.requireNonNull(collection.settings().collect());
        backlog = new Backlog(ports.namesMax(), ports.clock());
        backlog.askForWalk();
        walk = new SourceWalk(ports.streams(), prefix, backlog);
        pages = new SourcePages(ports, backlog, this::hasSource, this::wake);
        deletions = new Deletions(collection.name(), ports.loop(), this::wake);
        underWay = new CopiesUnderWay(collection, ports.loop());
        checkpoints = new Checkpoints(collection, ports, appends);
    }

    // ---- any thread

    /**
     * True if a stream is a source of this collection. No prefix matches a hidden stream, whose name begins with a
     * control character.
     */
    boolean hasSource(KeeperStream stream) {
        return stream.name().value().startsWith(prefix) && !stream.holdsCopies();
    }

    void advanced(KeeperStream source) {
        startEnds.recordEnd(source);
        backlog.add(source.name());
        if (!isLingering) {
            wake();
        }
    }

    void wake() {
        if (!isStepDue.get() && isStepDue.compareAndSet(false, true)) {
            ports.loop().postSlice(this::step);
        }
    }

    void end() {
        hasEnded = true;
        wake();
    }

    Collected progress(boolean isWhole) {
        return new Collected(isWhole, backlog.lagMs(), backlog.isWalking(), trouble);
    }

    // ---- calls of readers and sources

    Future<Collected> await(long waitMs) {
        Barrier barrier = new Barrier(backlog.lastTicket(), Promise.promise());
        boolean hasPassed = hasPassed(barrier);
        if (hasPassed || hasEnded || backlog.lagMs() >= waitMs) {
            return Future.succeededFuture(progress(hasPassed));
        }
        barriers.add(barrier);
        Runnable cancel = ports.loop().schedule(waitMs, () -> barrier.passed.tryComplete(false));
        wake();
        return barrier.passed.future().map(isWhole -> {
            cancel.run();
            barriers.remove(barrier);
            return progress(isWhole);
        });
    }

    private boolean hasPassed(Barrier barrier) {
        return copies != null && !hasEnded && backlog.isDoneThrough(barrier.ticket) && !deletions.owesNotice();
    }

    Future<Void> beforeDeletion(KeeperStream source) {
        if (source.settings().acceptanceWindowMs() > 0) {
            source.folding.endWindow();
        }
        source.open().onComplete(opened -> wake());
        backlog.add(source.name());
        return deletions.await(source, () -> trouble);
    }

    long delayOfExpiryMs(KeeperStream source) {
        return isCopied(source) ? 0 : Math.min(EXPIRY_DELAY_MS_MAX, 1 + backlog.lagMs() / 4);
    }

    private boolean isCopied(KeeperStream source) {
        return collection.isDeleted()
                || (copies != null && !copies.isOutdated() && source.snapshot().isOpen() && copies.hasAllOf(source));
    }

    void deleted(KeeperStream source) {
        if (copies != null) {
            if (!copies.hasAllOf(source)) {
                deletions.missed(source);
            }
            wake();
            copies.positions.remove(source.id().generation());
        }
    }

    // ---- the loop

    /**
     * Periodically wakes the loop for changes that nothing reports: the end of a pause, and the time for a checkpoint.
     */
    void tick() {
        if (!hasEnded) {
            ports.loop().schedule(trouble.isEmpty() && copies != null ? TICK_MS : RETRY_MS, this::tick);
            wake();
        }
    }

    private void step() {
        isStepDue.set(false);
        boolean isPaused = hasEnded;
        if (hasEnded) {
            pages.close();
        } else {
            String pause = work();
            isPaused = !pause.isEmpty() && state != State.APPENDING;
            trouble = !pause.isEmpty() ? pause : !failure.isEmpty() ? failure : pages.trouble();
            if (!pause.isEmpty() || (state != State.READY && state != State.APPENDING)) {
                pages.drop();
            }
        }
        boolean cannotAppend = isPaused;
        deletions.waiting().stream().filter(this::isCopied).forEach(source -> deletions.copied(source, cannotAppend));
        while (!barriers.isEmpty() && hasPassed(barriers.iterator().next())) {
            barriers.iterator().next().passed.complete(true);
        }
    }

    /** Does the work that is possible now. Returns the reason for a pause, or an empty text. */
    private String work() {
        Membership member = collection.membership();
        String stop =
                member == null || member.isLive() ? pauseReason.get() : "the collection is being created or deleted";
        if (!stop.isEmpty()) {
            return stop;
        }
        if (state == State.UNSURE
                || (state == State.READY && Objects.requireNonNull(copies).isOutdated())) {
            load();
        }
        Copies known = copies;
        if (known == null || (state != State.READY && state != State.APPENDING)) {
            return "";
        }
        String pause = shortage();
        if (!pause.isEmpty()
                || (isLingering && barriers.isEmpty() && deletions.waiting().isEmpty())) {
            if (state == State.READY && isLiveLogFit()) {
                reportDeletions(known);
            }
            return pause;
        }
        read(known);
        if (state == State.READY) {
            if (!known.isWalked()) {
                endFirstWalk(known);
            }
            if (known.isWalked()) {
                checkpoints.storeIfDue(known.positions, known.lastCopy(), () -> !hasEnded && !known.isOutdated());
            }
            append(known);
        }
        return "";
    }

    /**
     * Ends the first walk once all readable sources are done. Unreadable sources keep their positions, so that they
     * hold up no checkpoint.
     */
    private void endFirstWalk(Copies known) {
        Set<StreamName> passed = known.lacksPositions() ? Set.of() : pages.unreadable();
        if (backlog.hasWalkedAllBut(passed)) {
            passed.stream().map(ports.streams()::find).filter(Objects::nonNull).forEach(known::of);
            known.walked();
        }
    }

    /**
     * True while copies that Redis has lost aren't archived yet; starts their fold. A later copy would store a position
     * above the lost copies, and after a kill they would never be copied again.
     */
    private boolean awaitsRescue() {
        Position lost = collection.redisLacksThrough();
        if (lost.isAfter(rescued) && !isRescuing) {
            isRescuing = true;
            ports.awaitAllDurable()
                    .apply(collection)
                    .onComplete(kept -> ports.loop().post(() -> {
                        isRescuing = false;
                        rescued = kept.succeeded() ? lost : rescued;
                    }));
        }
        return lost.isAfter(rescued);
    }

    /** True if Redis can take an event now, even if copies wait for the disk. */
    private boolean isLiveLogFit() {
        return !collection.isCutOff() && !collection.redisLacksThrough().isAfter(rescued);
    }

    /** Appends only the events for deletions. These can't wait like copies, because no later start finds their sources. */
    private void reportDeletions(Copies known) {
        List<KeeperStream> late = deletions.late();
        List<KeeperStream> deleted = deletions.toReport(this::isCopied).stream()
                .filter(source -> source.isDeleted() ? !late.contains(source) : isCopied(source))
                .toList();
        if (!deleted.isEmpty()) {
            state = State.APPENDING;
            known.append(deleted.stream()
                            .map(source -> new CopyFormat(source.id()).deleted())
                            .toList())
                    .onSuccess(stored -> deleted.forEach(deletions::reported))
                    .onComplete(this::ended);
        }
    }

    private String shortage() {
        if (collection.isCutOff()) {
            return "the live log can't be reached";
        }
        if (awaitsRescue()) {
            return "copies that Redis has lost aren't archived yet";
        }
        StreamSnapshot snapshot = collection.snapshot();
        return snapshot.isOpen() && snapshot.payloadBytesAfter(collection.published(0).folded) > UNFOLDED_BYTES_MAX
                ? "the collection's newest copies aren't archived yet"
                : ports.diskTrouble().get();
    }

    private void read(Copies known) {
        for (KeeperStream source : deletions.waiting()) {
            Optional.ofNullable(backlog.take(source.name())).ifPresent(work -> pages.read(work, known));
        }
        if (walk.hasRoom(pages.unreadable().size()) && walk.step(pages.unreadable())) {
            wake();
        }
        pages.fill(known);
    }

    private void load() {
        state = State.LOADING;
        if (copies != null && !copies.isOutdated()) {
            copies.catchUp().onComplete(this::ended);
            return;
        }
        copies = null;
        backlog.askForWalk();
        checkpoints
                .find()
                .compose(checkpoint ->
                        collection.open().map(opened -> new Copies(collection, ports, appends, startEnds, checkpoint)))
                .compose(found -> found.catchUp()
                        .compose(read -> found.lacksPositions()
                                ? found.append(List.of(found.notice()))
                                : Future.<Void>succeededFuture().andThen(known -> startEnds.forget()))
                        .onSuccess(reported -> copies = found))
                .onComplete(this::ended);
    }

    private void append(Copies known) {
        boolean isSmall = !pages.isFull() && !backlog.isWalking();
        List<SourcePages.Page> batch = pages.takeBatch(known);
        List<KeeperStream> late = deletions.late().stream()
                .filter(source -> source.isDeleted() || !isCopied(source))
                .toList();
        List<KeeperStream> deleted = deletions.toReport(this::isCopied);
        List<NewEvent> events = SourcePages.interleaved(batch);
        for (KeeperStream source : late) {
            Position copied = batch.stream()
                    .filter(page -> page.source().equals(source))
                    .map(SourcePages.Page::through)
                    .findAny()
                    .orElseGet(() -> known.of(source));
            events.add(new CopyFormat(source.id()).ofDeletion(copied, source.newestKnown()));
        }
        deleted.forEach(source -> events.add(new CopyFormat(source.id()).deleted()));
        if (events.isEmpty()) {
            return;
        }
        state = State.APPENDING;
        if (isSmall && !isLingering && batch.stream().allMatch(SourcePages.Page::isLast)) {
            isLingering = true;
            ports.loop().schedule(LINGER_MS, () -> {
                isLingering = false;
                wake();
            });
        }
        List<KeeperStream> sources =
                batch.stream().map(SourcePages.Page::source).toList();
        underWay.append(sources, known.end(), () -> known.append(events)).onComplete(stored -> {
            batch.forEach(page -> pages.ended(page, stored.succeeded() ? known : null));
            if (stored.succeeded()) {
                deleted.forEach(deletions::reported);
                late.forEach(deletions::noticed);
                checkpoints.copied(
                        batch.stream().mapToLong(SourcePages.Page::bytes).sum());
            }
            ended(stored);
        });
    }

    private void ended(AsyncResult<?> step) {
        failure = step.succeeded() ? "" : String.valueOf(step.cause().getMessage());
        state = step.succeeded() ? State.READY : State.BACKING_OFF;
        if (step.failed()) {
            ports.loop().schedule(RETRY_MS, () -> {
                state = State.UNSURE;
                wake();
            });
        }
        wake();
    }
}
