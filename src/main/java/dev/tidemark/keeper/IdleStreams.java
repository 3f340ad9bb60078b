package dev.tidemark.keeper;

import dev.tidemark.catalog.StreamRecord;
import dev.tidemark.catalog.YoungStreams;
import dev.tidemark.event.Erasure;
import dev.tidemark.event.Finish;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.Problem;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.event.settings.FileBounds;
import dev.tidemark.event.settings.StreamSettings;
import dev.tidemark.event.settings.Units;
import dev.tidemark.keeper.IdleState.State;
import dev.tidemark.runtime.YieldPoints;
import io.vertx.core.Future;
import java.lang.ref.Reference;
import java.lang.ref.ReferenceQueue;
import java.lang.ref.WeakReference;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Spliterators;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Stream;
import java.util.stream.StreamSupport;
import org.jspecify.annotations.Nullable;

/**
 * Lets young streams become idle, and wakes them. Any thread. The usual cycle is:
 *
 * <ol>
 *   <li>A periodic job finds a stream unused, folds all its events, and has its keeper call {@link #makeIdle}. The
 *       stream leaves the {@link StreamDirectory}'s awake streams. In Redis, it leaves the registry, and its keys are
 *       removed.
 *   <li>Now only the stream's row remains, which {@link YoungStreams} reads. A look-up ({@link #find}) builds a
 *       {@link KeeperStream} from the row, and doesn't wake the stream. Reads can be served from the archive.
 *   <li>An append, or anything else that opens the stream, wakes it. The opening first calls {@link #restoreKeys}.
 * </ol>
 *
 * <p>Periodic jobs don't visit an idle stream, but it must still finish, expire and be pruned. So step 1 schedules a
 * <i>wake-up</i> for the earliest such time, and {@link #takeDue} returns the stream then.
 *
 * <p>A stream never has two {@link KeeperStream} objects. While somebody holds the object of an idle stream, look-ups
 * return that object. So readers, followers and writers needn't notice that a stream becomes idle or wakes.
 *
 * <p>Keys are removed only when the archive has all events. So missing keys mean a loss only for a stream that was
 * awake, which the registry usually shows; see {@link #foundAwake}. {@link IdleState} explains the states.
 */
public final class IdleStreams {
    /** The keys of streams in Redis. */
    public interface Keys {
        /** Creates the keys if they are missing, as if all events up to the watermark had been trimmed. */
        Future<Void> wake(StreamRecord stream, Position watermark);

        /** Adds a stream to the registry, and doesn't change its keys. */
        Future<Void> register(StreamRecord stream);

        /**
         * Removes a stream from the registry. Its keys may be removed too, unless they have an entry above the
         * watermark.
         */
        Future<Void> unregister(KeeperStream stream, Position watermark);
    }

    /** A weak reference to a stream's one object. It has the name, to find its map entry after garbage collection. */
    private static final class Handle extends WeakReference<KeeperStream> {
        final String name;

        Handle(KeeperStream stream, ReferenceQueue<KeeperStream> cleared) {
            super(stream, cleared);
            name = stream.name().value();
        }
    }

    /** Time after which an idle stream is checked again if its archive still exceeds the size limit. */
    private static final long TOO_LARGE_AGAIN_MS = 6 * 3_600_000;

    private final StreamDirectory directory;
    private final YoungStreams young;
    private final Keys keys;
    private final IdReservation ids;
    /** By name, the objects that a look-up must reuse, for as long as something else refers to them. */
    private final Map<String, Handle> handles = new ConcurrentHashMap<>();
    /** The handles whose streams the garbage collector has removed. */
    private final ReferenceQueue<KeeperStream> cleared = new ReferenceQueue<>();

    private final List<Consumer<KeeperStream>> watchers = new CopyOnWriteArrayList<>();

    /** The age at which archive files leave the disk, and remain only in the tier. */
    private volatile long onDiskMsMax = Units.NONE;

    /** See {@link #setFileBytes}. */
    private volatile long fileBytes;

    /** Creates the idle streams of a directory, and attaches them to it. At first, all young streams are idle. */
    public static IdleStreams of(StreamDirectory directory, YoungStreams young, Keys keys, IdReservation ids) {
        IdleStreams idle = new IdleStreams(directory, young, keys, ids);
        int journals = (int) idle.journalsFrom(StreamName.journalPrefix("")).count();
        directory.count.addIdle(young.count() - journals, journals);
        for (KeeperStream found : directory.view()) {
            found.idleState = new IdleState(idle);
            begin(found);
        }
        directory.idle = idle;
        directory.keepers.onDisconnect(idle::wakeFollowers);
        return idle;
    }

    private IdleStreams(StreamDirectory directory, YoungStreams young, Keys keys, IdReservation ids) {
        this.directory = directory;
        this.young = young;
        this.keys = keys;
        this.ids = ids;
    }

    /** Sets a stream's first state, once its record is stored: awake, or pinned if it can never become idle. */
    private static void begin(KeeperStream stream) {
        // Only a stream with a row, a young one, can become idle. This excludes streams with several stripes or
        // members, and those that must keep their own folder, such as collections. An adopted stream always stays
        // awake.
        boolean mayHaveRow = !stream.isMerged()
                && !stream.record().staysDirect()
                && !stream.id().generation().isAdopted();
        State first = mayHaveRow ? State.AWAKE : State.PINNED;
        stream.idleState().change(now -> now == State.CREATING ? first : now);
    }

    /** Sets the age at which archive files are removed from the disk, and remain only in the tier. */
    public void leaveDiskAfter(long ageMs) {
        onDiskMsMax = ageMs;
    }

    /** Sets the size of long files, which determines where they end. */
    public void setFileBytes(long bytes) {
        fileBytes = bytes;
    }

    /** From now on, reports each young stream that is created, wakes or becomes idle. The calls come on any thread. */
    public void watch(Consumer<KeeperStream> watcher) {
        watchers.add(watcher);
    }

    /** Wakes the followers of idle streams, which have no keeper that would report a lost connection to them. */
    private void wakeFollowers() {
        for (Handle handle : handles.values()) {
            KeeperStream held = handle.get();
            if (held != null && held.wholeThrough() != null) {
                held.wakeFollowers();
            }
        }
    }

    private void notifyWatchers(KeeperStream stream) {
        watchers.forEach(watcher -> watcher.accept(stream));
    }

    // ---- look-ups

    /** Returns a young stream's object, and creates one if none is in use. Null if there is no such stream yet. */
    @Nullable
    KeeperStream find(StreamName name) {
        AtomicReference<@Nullable KeeperStream> found = new AtomicReference<>();
        forgetCleared();
        // compute() is atomic, so concurrent look-ups get the same object. Reuse the object that somebody still holds.
        // Otherwise create one from the stream's row.
        handles.compute(name.value(), (same, before) -> {
            KeeperStream held = before == null ? null : before.get();
            if (held != null && !held.isDeleted()) {
                found.set(held.idleState().state() == State.CREATING ? null : held);
                return before;
            }
            YoungStreams.Young stored = young.find(name);
            KeeperStream stream = stored == null ? null : idle(stored);
            found.set(stream);
            return stream == null ? null : YieldPoints.weak(new Handle(stream, cleared));
        });
        return found.get();
    }

    private void forgetCleared() {
        for (Reference<?> gone = cleared.poll(); gone instanceof Handle handle; gone = cleared.poll()) {
            handles.remove(handle.name, handle);
        }
    }

    /** Builds the object of an idle stream from its row. */
    private KeeperStream idle(YoungStreams.Young stored) {
        KeeperStream stream = directory.stream(directory.catalog.entryFor(stored.record()), false);
        stream.idleState = new IdleState(this);
        directory.keepers.assign(stream);
        becomeIdle(stream, stored);
        return stream;
    }

    private void becomeIdle(KeeperStream stream, YoungStreams.Young stored) {
        IdleState idleState = stream.idleState();
        Finish finish = stored.finish();
        // Null if damage has destroyed the finish. The stream then accepts appends again, as it would after a start.
        stream.life.setFinish(finish);
        idleState.last = stored.last();
        boolean isAdopted = stream.id().generation().isAdopted();
        boolean isWhole = !isAdopted && isWhole(stored);
        idleState.wholeThrough = isWhole ? stored.last() : null;
        State idle = isWhole ? State.IDLE_WHOLE : State.IDLE;
        idleState.change(now -> isAdopted ? State.IDLE_ADOPTED : idle);
    }

    /**
     * True if no loss is suspected, so that reads can trust the archive without opening the stream. Two things raise a
     * suspicion. The stream's row may say that later events may be lost. Or Redis may have lost events of any stream
     * before some time. The second doesn't matter if the stream is finished, or has an event from after that time.
     */
    private boolean isWhole(YoungStreams.Young stored) {
        return !stored.isDoubted()
                && (stored.finish() != null || stored.last().ms() >= ids.lostBelowMs(stored.record()));
    }

    boolean isBeingCreated(String name) {
        Handle handle = handles.get(name);
        KeeperStream held = handle == null ? null : handle.get();
        return held != null && held.idleState().state() == State.CREATING;
    }

    /** True if memory has the newest events of an idle stream. */
    public boolean hasTail(StreamName name) {
        Handle handle = handles.get(name.value());
        KeeperStream held = handle == null ? null : handle.get();
        return held != null && !held.idleTail().isEmpty();
    }

    /** True if a parked follower waits for a stream. */
    boolean isWatched(StreamName name) {
        Handle handle = handles.get(name.value());
        KeeperStream held = handle == null ? null : handle.get();
        return held != null && !held.claims().isEmpty(directory.clock.monotonicNs());
    }

    boolean has(StreamId stream) {
        return young.has(stream);
    }

    Iterator<String> namesFrom(String first) {
        return young.namesFrom(first);
    }

    /** The names of the young journals from {@code first} on, in sorted order. */
    Stream<String> journalsFrom(String first) {
        return StreamSupport.stream(Spliterators.spliteratorUnknownSize(young.namesFrom(first), 0), false)
                .takeWhile(name -> name.startsWith(StreamName.journalPrefix("")));
    }

    // ---- creation, deletion, moves

    /**
     * Registers a new stream's object. Call it before the record is stored, or a look-up could create a second object
     * from that record.
     */
    void creating(KeeperStream stream) {
        stream.idleState = new IdleState(this);
        forgetCleared();
        handles.put(stream.name().value(), YieldPoints.weak(new Handle(stream, cleared)));
    }

    synchronized void created(KeeperStream stream) {
        begin(stream);
        notifyWatchers(stream);
    }

    /**
     * Runs a change of a stream's record, and opens a young stream first. The stream can't become idle during the
     * change. Afterwards, the change counts as a use of the stream.
     */
    public Future<Void> whileOpen(StreamId id, Supplier<Future<Void>> change) {
        return whileAwake(id, /* opens= */ true, change);
    }

    /** Like {@link #whileOpen}. A stream that isn't to be opened is only woken. */
    Future<Void> whileAwake(StreamId id, boolean opens, Supplier<Future<Void>> change) {
        KeeperStream stream = directory.find(id.name());
        IdleState idleState = stream == null ? IdleState.NEVER : stream.idleState;
        if (stream == null || idleState.state().staysAwake()) {
            return change.get();
        }
        synchronized (this) {
            idleState.changes++;
        }
        if (!opens) {
            wake(stream);
        }
        // A young stream is opened first, so that Redis has its keys during the change. This asks the keeper even if
        // the stream looks open: the keeper may be making it idle just now, and then handles this request afterwards.
        // There is one exception. An opening that has found a loss stores it in the record, and so calls this method.
        // Waiting for that opening would be a deadlock. Such a stream has its keys, and can't become idle.
        Future<Void> open = opens && young.has(id) && !stream.published(0).isStoringLoss
                ? directory.keepers.open(stream)
                : Future.succeededFuture();
        return open.compose(opened -> change.get()).andThen(ended -> {
            synchronized (this) {
                idleState.changes--;
                idleState.wasChanged = true;
                idleState.isUsed = true;
            }
        });
    }

    /** Wakes a stream, and never lets it become idle again. */
    synchronized void keepAwake(KeeperStream stream) {
        wake(stream);
        stream.idleState().change(State::pinned);
    }

    /**
     * Prepares a move of events from the shared queue to the stream's own folder, after which the stream may be direct.
     * Keeps the stream from becoming idle until the next {@link IdleState#takeUse}.
     *
     * @throws Problem if the stream is gone, or if its keys in Redis aren't restored. A direct stream always has keys,
     *     so the next start would report missing ones as a loss
     */
    public synchronized KeeperStream beginMove(StreamId id) {
        KeeperStream stream = directory.find(id.name());
        if (stream == null || !stream.id().equals(id)) {
            throw Problem.noStream(id.name());
        }
        if (stream.idleState().state().lacksKeys()) {
            throw new Problem(Problem.Kind.UNAVAILABLE, "stream '" + id.name() + "' isn't open");
        }
        stream.idleState().wasChanged = true;
        return stream;
    }

    /**
     * True if the registry is known to list a direct stream. Otherwise begins to add the stream, and a later call
     * returns true.
     *
     * <p>A direct stream may become young only after this has returned true, because a start treats an unlisted young
     * stream as idle. The entry is written even though the stream should have one: a direct stream works without its
     * entry, so nobody would have noticed if Redis had lost it.
     */
    public boolean isRegistered(KeeperStream stream) {
        Future<?> asked = stream.idleState().registration;
        if (asked == null || asked.failed()) {
            stream.idleState().registration = directory.whileUnchanged(stream, () -> keys.register(stream.record()));
        }
        return asked != null && asked.succeeded();
    }

    // ---- waking

    /**
     * Wakes a young stream that the previous process may have had open. Called during the start, before any stream is
     * used.
     *
     * <p>This decides how the opening treats missing keys. If the stream was awake, they are a loss. If it was idle,
     * they are simply created again. There are two pieces of evidence that a stream was awake: the registry in Redis,
     * and the stream's last acknowledged entry in the data directory ({@link LastAcknowledged}).
     *
     * @param isRegistered true if the registry in Redis lists the stream
     */
    public void foundAwake(StreamName name, boolean isRegistered) {
        KeeperStream stream = Objects.requireNonNull(find(name));
        // Redis may have newer events than the archive.
        stream.idleState().isEndUnconfirmed = isRegistered && stream.wholeThrough() != null;
        stream.idleState().wholeThrough = null;
        State found = State.AWAKE;
        if (stream.idleState().state().lacksKeys()) {
            // After a crash of the machine, the data directory may lack acknowledgements (isExact() is false). Only the
            // registry then shows that the stream was awake, and Redis may lose the registry before the stream opens.
            // So save that fact for the next start, by marking the last acknowledged entry as uncertain.
            LastAcknowledged.Stripe last = ids.acknowledged().of(stream.stripe(0));
            if (!ids.acknowledged().isExact()) {
                last.setCertain(!isRegistered || ids.isCleanStart());
            } else if (isRegistered && last.isCertain() && last.ordinal() < 0) {
                // The stream was just waking or becoming idle, so it has no event beyond its archive.
                last.acknowledged(Position.ZERO, 0);
            }
            // An unlisted stream was probably idle, and its opening may create the keys. But if its entry is marked as
            // uncertain, an earlier start found it awake. Missing keys may be a loss then, and creating them would hide
            // that loss.
            if (!isRegistered) {
                found = last.isCertain() ? State.FOUND_UNCHECKED : State.FOUND_UNREGISTERED;
            }
        }
        wake(stream, found);
    }

    Future<Void> confirmEnd(KeeperStream stream) {
        return directory.keepers.confirmEnd(stream);
    }

    /**
     * Wakes an idle stream without opening it, so that periodic jobs see it, for example to copy its folder. Returns
     * null if the stream is deleted.
     */
    public @Nullable KeeperStream wake(StreamId id) {
        KeeperStream stream = directory.find(id);
        Optional.ofNullable(stream).ifPresent(found -> found.idleState().wake(found));
        return stream;
    }

    /** Makes an idle stream awake, so that periodic jobs visit it again. Doesn't open it. */
    void wake(KeeperStream stream) {
        wake(stream, State.UNOPENED);
    }

    private void wake(KeeperStream stream, State awake) {
        synchronized (this) {
            if (!stream.idleState().state().isIdle()) {
                return;
            }
            directory.count.woke(stream);
            directory.awake.put(stream.name().value(), stream);
            stream.idleState().change(idle -> idle.staysAwake() ? State.PINNED : awake);
        }
        notifyWatchers(stream);
        directory.storageChanged(stream);
    }

    /**
     * Restores the keys in Redis of a stream that was idle, as if all events up to the watermark had been trimmed.
     * Called before each opening.
     */
    Future<Void> restoreKeys(KeeperStream stream, Position watermark) {
        IdleState idleState = stream.idleState();
        State state = idleState.state();
        if (state == State.FOUND_UNREGISTERED) {
            // Without an entry in the registry, a start after a crash of the machine would treat the stream as idle.
            return keys.register(stream.record()).onSuccess(there -> idleState.change(State::withKeys));
        }
        if (!state.lacksKeys()) {
            return Future.succeededFuture();
        }
        // An open stream needs much more heap than an idle one, so refuse to open another while the heap is full.
        if (directory.count.isFull() && state.isUnopened()) {
            return Future.failedFuture(new Problem(
                            Problem.Kind.OVERLOADED,
                            "too many streams are in use for this heap; try again soon, or start the server with a larger -Xmx")
                    .with("stored", Problem.Stored.NO.text()));
        }
        // Wait for the last removal of the keys, whatever its outcome, so that it can't hit the restored ones.
        return directory
                .callers
                .here(idleState.removal)
                .transform(ended -> keys.wake(stream.record(), watermark))
                .onSuccess(there -> idleState.change(State::withKeys));
    }

    /**
     * Schedules the next wake-up of each young stream, for its lifetime or for retention. Walks over all young streams.
     */
    public void scheduleWakeUps() {
        Consumer<StreamRecord> each = directory.onPlanned;
        young.namesFrom("").forEachRemaining(name -> {
            YoungStreams.Young stored = young.find(new StreamName(name));
            if (stored != null) {
                each.accept(stored.record());
                scheduleWakeUp(
                        stored,
                        directory.catalog.entryFor(stored.record()).settings(),
                        Position.ZERO,
                        /* isPruned= */ false);
            }
        });
    }

    /**
     * Schedules an idle stream's next wake-up: the earliest time at which it finishes, expires, or has events to prune
     * or erase. In the arithmetic here, {@link Units#NONE} and {@link Long#MAX_VALUE} mean never.
     *
     * @param newest the end of the stream as its keeper has seen it, which may be the end of a loss
     * @param isPruned true if retention applied the archive's current size limit while the stream was last awake
     */
    private void scheduleWakeUp(YoungStreams.Young stored, StreamSettings settings, Position newest, boolean isPruned) {
        long idleMs = stored.finish() == null ? settings.finishAfterIdleMs() : Units.NONE;
        // Lost events may be newer than the last stored one. Lifetimes count from the latest time that they may have
        // had, so that a loss never ends a stream early.
        long lostMs = stored.finish() == null ? Math.max(newest.ms(), ids.lostBelowMs(stored.record()) - 1) : 0;
        long lastMs = Math.max(stored.last().ms(), lostMs);
        long endsMs = Math.min(
                Lifetimes.after(Math.max(stored.record().lifeFromMs(), lastMs), settings.expireAfterMs()),
                Lifetimes.after(Math.max(stored.record().idleFromMs(), lastMs), idleMs));
        FileBounds bounds = FileBounds.of(fileBytes, stored.record().id(), settings);
        // The earliest of three times: the stream expires or finishes; its oldest roll file is old enough to be pruned;
        // its oldest file on disk is old enough to remain only in the tier.
        long dueMs = Math.min(
                Math.min(settings.expireAtMs(), endsMs),
                Math.min(
                        Lifetimes.after(oldestEndsMs(stored, settings, bounds), settings.archiveMaxAgeMs()),
                        Lifetimes.after(
                                stored.oldestOnDiskEndsMs(),
                                stored.record().id().name().isJournal() ? Units.NONE : onDiskMsMax)));
        // Events may also reach the age at which they are erased.
        dueMs = Math.min(dueMs, agesAtMs(stored, settings));
        // MAX_VALUE means that there is only the newest file, which is never pruned.
        boolean isTooLarge = stored.oldestEndsMs() != Long.MAX_VALUE && stored.bytes() > settings.ownArchiveMaxBytes();
        if (isTooLarge) {
            // An archive over its size limit usually wakes the stream at once (time 0), to be pruned. But pruning
            // removes whole files, so a long file can keep the archive too large even after retention has run. The
            // stream would then wake and become idle forever, so wait some hours.
            boolean mayWait = bounds.allowsLongFiles() && isPruned;
            dueMs = Math.min(dueMs, mayWait ? directory.clock.wallMs() + TOO_LARGE_AGAIN_MS : 0);
        }
        if (dueMs != Long.MAX_VALUE) {
            young.dueAt(stored.record().id().name(), dueMs);
        }
    }

    /**
     * The time at which the oldest roll file with unerased events ends. Retention counts the file's age from there.
     * {@link Long#MAX_VALUE} if that is the newest file, which is never pruned.
     */
    private static long oldestEndsMs(YoungStreams.Young stored, StreamSettings settings, FileBounds bounds) {
        // The horizon is the event up to which the history is erased, and `next` is the first event after it.
        Position next = stored.record().erasure().horizon().next();
        if (stored.oldestEndsMs() == Long.MAX_VALUE || settings.roll() == StreamSettings.Roll.HOURLY) {
            return stored.oldestEndsMs();
        }
        long endMs = bounds.spanEndMs(Math.max(stored.oldestEndsMs() - 1, next.ms()));
        return endMs > stored.last().ms() ? Long.MAX_VALUE : endMs;
    }

    /**
     * The time at which the oldest unerased event reaches its age limit; {@link Long#MAX_VALUE} if there is no such
     * event.
     */
    private static long agesAtMs(YoungStreams.Young stored, StreamSettings settings) {
        Erasure.Horizon horizon = stored.record().erasure().horizon();
        Position oldest = Position.max(stored.first(), Position.max(horizon.last(), horizon.next()));
        // Nothing can age if all events are erased, or if only the finish is left.
        boolean isEmpty =
                !stored.last().isAfter(horizon.last()) || (stored.finish() != null && oldest.equals(stored.last()));
        return isEmpty ? Long.MAX_VALUE : settings.agesAtMs(oldest.ms());
    }

    /**
     * Takes the next stream whose wake-up is due; null if there is none, or if the heap has no room for it. Periodic
     * jobs handle the stream once it is open.
     */
    public @Nullable KeeperStream takeDue(long nowMs) {
        forgetCleared();
        while (!directory.count.isFull()) {
            StreamName name = young.takeDue(nowMs);
            KeeperStream stream = name == null ? null : directory.find(name);
            if (name == null || stream != null) {
                return stream;
            }
        }
        return null;
    }

    // ---- becoming idle

    /** True if streams take so much heap that they should become idle sooner than usual. */
    public boolean isCrowded() {
        return directory.count.isCrowded();
    }

    /** Number of idle streams. */
    public int count() {
        return directory.count.idle();
    }

    /**
     * Makes a stream idle: periodic jobs stop visiting it, and the removal of its keys begins. Runs on the event loop
     * of the stream's keeper, which has no work left and closes the stripe next.
     *
     * @return false if the stream stays awake
     */
    boolean makeIdle(KeeperStream stream) {
        IdleState idleState = stream.idleState();
        YoungStreams.Young stored;
        synchronized (this) {
            stored = young.find(stream.name());
            // Stay awake during or just after a change of the record, and if the stream isn't young.
            if (idleState.state().staysAwake()
                    || idleState.changes > 0
                    || idleState.wasChanged
                    || stored == null
                    || !stored.record().id().equals(stream.id())) {
                return false;
            }
            // Reads would need Redis to find the end of such a stream, so it stays open for its parked followers.
            if (stream.hasWatchers() && !isWhole(stored)) {
                return false;
            }
            becomeIdle(stream, stored);
            forgetCleared();
            handles.put(stream.name().value(), YieldPoints.weak(new Handle(stream, cleared)));
            directory.awake.remove(stream.name().value());
            directory.count.becameIdle(stream);
        }
        // Retention records in appliedBytesMax the size limit that it has applied. Reset the value, so that it says
        // nothing about the next time that the stream is awake.
        boolean isPruned = stream.pruning.appliedBytesMax == stream.settings().ownArchiveMaxBytes();
        stream.pruning.appliedBytesMax = 0;
        scheduleWakeUp(stored, stream.settings(), stream.newest(), isPruned);
        notifyWatchers(stream);
        directory.storageChanged(stream);
        // Removals run one after the other. If this one fails, the stream wakes, so that it is tried again later.
        idleState.removal = directory
                .callers
                .here(idleState.removal)
                .transform(before -> keys.unregister(stream, stored.last()))
                .onFailure(failure -> wake(stream));
        return true;
    }
}
