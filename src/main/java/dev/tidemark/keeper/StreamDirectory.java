package dev.tidemark.keeper;

import dev.tidemark.catalog.Catalog;
import dev.tidemark.catalog.CatalogEntry;
import dev.tidemark.catalog.StoredLoss;
import dev.tidemark.catalog.StreamRecord;
import dev.tidemark.event.Erasure;
import dev.tidemark.event.Limits;
import dev.tidemark.event.NewEvent;
import dev.tidemark.event.id.Cursor;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.Problem;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.event.settings.Adoption;
import dev.tidemark.event.settings.Membership;
import dev.tidemark.event.settings.Setting;
import dev.tidemark.event.settings.StreamSettings;
import dev.tidemark.keeper.memory.MemoryPool;
import dev.tidemark.keeper.memory.StreamCount;
import dev.tidemark.runtime.CallerContext;
import dev.tidemark.runtime.Clock;
import dev.tidemark.runtime.KeyedSerializer;
import dev.tidemark.stream.Collected;
import dev.tidemark.stream.Expiry;
import dev.tidemark.stream.FollowerWait;
import dev.tidemark.stream.LiveStream;
import dev.tidemark.stream.Streams;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BiFunction;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds, creates, changes and deletes the streams of a shard by name. A look-up first tries the streams that are
 * {@link #awake}, and then the {@link #idle} ones. {@link #find} never waits.
 *
 * <p>A creation, a change of settings or a deletion has these steps:
 *
 * <ol>
 *   <li>It waits for the lock of the stream's name ({@link #nameLocks}), so that changes to one name run one at a time.
 *   <li>The {@link Catalog} stores the stream's record, or its tombstone.
 *   <li>The change takes effect in memory, and is reported to the watchers and, if necessary, to the {@link Keepers}.
 * </ol>
 *
 * <p>{@link Lifetimes}, {@link JournalDirectory} and {@link MemberDirectory} use this class's fields and locks for
 * finish and expiry, for journals, and for spread streams.
 *
 * <p>"Source" has two senses here. The source of an adopted stream is the Redis server that has its key
 * ({@link #sources}). A source of a collection is a stream whose events the collection copies.
 */
public final class StreamDirectory implements Streams {
    private static final Logger LOG = LoggerFactory.getLogger(StreamDirectory.class);

    /** The format of the time in a {@link #pastName}. */
    private static final DateTimeFormatter PAST =
            DateTimeFormatter.ofPattern("uuuuMMdd'T'HHmmss.SSS'Z'", Locale.ROOT).withZone(ZoneOffset.UTC);

    final Catalog catalog;
    final Keepers keepers;
    private final Function<LiveStream, Future<?>> fold;
    private final AdoptionSources sources;
    private final boolean autoCreate;
    /** Counts the streams and their heap, and enforces the limits on both. */
    final StreamCount count;

    /**
     * Counts the streams that a list request would return, by prefix. Each change that may add or remove a name runs
     * between its {@code begin} and {@code end}.
     */
    final PrefixCounts listed = new PrefixCounts(this);

    final Clock clock;
    /** Makes futures complete on the thread of the caller. */
    final CallerContext callers;

    final AwakeStreams awake = new AwakeStreams();
    /** Null unless the shard has young streams. Set before the directory is used. */
    volatile @Nullable IdleStreams idle;
    /** True if a cluster may have assigned the shard to another node. */
    volatile BooleanSupplier mayBeTakenOver = () -> false;
    /** Null until the shard has a collection. */
    volatile @Nullable CollectionHooks collectionHooks;

    /** Null unless the start has found a stream whose name it couldn't read. */
    private volatile @Nullable Unnamed unnamed;

    /** Null until the shard has its reads. */
    volatile @Nullable FollowerWait followers;

    /** Null until the shard has its erasures, which is before its first append. */
    private volatile @Nullable BiFunction<StreamId, List<Position>, Future<Void>> blanksListing;

    /** The watcher of {@link #watchYoung}. {@link IdleStreams#scheduleWakeUps} calls it. */
    volatile Consumer<StreamRecord> onPlanned = record -> {};

    /** The streams that have changed since the last {@link #takeChanged}. */
    private final Queue<KeeperStream> active = new ConcurrentLinkedQueue<>();
    /**
     * For deleted streams whose ids were ahead of the clock, the time of the newest id; see {@link #rememberIdsAhead}.
     */
    private final Map<StreamName, Long> deletedAheadMs = new ConcurrentHashMap<>();

    /** True if a journal may have outlived its stream: after a start, and after a failed deletion of a journal. */
    final AtomicBoolean mayHaveStrayJournals = new AtomicBoolean(true);

    /** An asynchronous lock for each name. A task holds it until the task's future completes. */
    final KeyedSerializer<StreamName> nameLocks;

    public final Lifetimes lifetimes;

    /** The callbacks of {@link #watch}. {@link #storageWatchers} has those of {@link #watchStorage}. */
    private final List<Consumer<KeeperStream>> watchers = new CopyOnWriteArrayList<>();

    private final List<Consumer<KeeperStream>> storageWatchers = new CopyOnWriteArrayList<>();

    /** The callbacks that each stream gets. They are fields, so that all streams share the same objects. */
    private final Consumer<KeeperStream> onChange = active::add;

    private final Consumer<KeeperStream> onStored = this::storageChanged;
    private final BiFunction<CatalogEntry, StoredLoss, Future<Void>> lossStore;

    /**
     * @param fold folds the acknowledged events of a stream up to its frontier, so that the next owner finds them
     *     archived
     * @param sources the Redis servers that streams can be adopted from
     * @param autoCreate true if an append to an unknown stream creates the stream
     * @param streamsMax the maximum number of streams that may exist; those found at the start stay in any case
     * @param streamsPerMinute the maximum number of streams that may be created in a minute
     */
    public StreamDirectory(
            Catalog catalog,
            Keepers keepers,
            Function<LiveStream, Future<?>> fold,
            AdoptionSources sources,
            boolean autoCreate,
            int streamsMax,
            int streamsPerMinute,
            Clock clock,
            CallerContext callers) {
        this.catalog = catalog;
        this.keepers = keepers;
        this.fold = fold;
        this.sources = sources;
        this.autoCreate = autoCreate;
        this.count = new StreamCount(streamsMax, streamsPerMinute, clock);
        this.clock = clock;
        this.callers = callers;
        nameLocks = new KeyedSerializer<>(callers);
        lossStore = (entry, loss) -> catalog.revise(entry, record -> record.with(loss));
        lifetimes = new Lifetimes(this, sources, clock);
    }

    /** Adds a stream that the start has found. */
    public void found(CatalogEntry entry) {
        KeeperStream stream = stream(entry, /* isNew= */ false);
        awake.put(stream.name().value(), stream);
        count.addAnyway(stream);
    }

    /** The streams whose names the start couldn't read. No call blocks. */
    public interface Unnamed {
        boolean has(StreamName name);

        /** Passes the stream of this name to {@link #found}, unless that has happened. One call at a time. */
        void add(StreamName name);
    }

    public void alsoFind(Unnamed streams) {
        unnamed = streams;
    }

    /**
     * Makes the heap limit cover the streams of all shards of the process. Running the result removes this shard from
     * that sum.
     */
    public Runnable shareHeap(MemoryPool memory) {
        return count.shareHeap(memory.streams);
    }

    /**
     * Builds a stream's object, without adding it to the directory.
     *
     * @param isNew true if this process has just created the stream, so that it can't have earlier events
     */
    KeeperStream stream(CatalogEntry entry, boolean isNew) {
        KeeperStream stream = new KeeperStream(entry, isNew, keepers::open, lossStore, onChange, onStored);
        stream.collectionHooks = () -> collectionHooks;
        return stream;
    }

    /** Lets deletions wait for live followers from now on. */
    public void awaitBeforeDeletions(FollowerWait wait) {
        followers = wait;
    }

    // ---- collections

    /** Connects the streams to the shard's collections. Called when the shard gets its first collection. */
    public void copyWith(CollectionHooks collections) {
        collectionHooks = collections;
    }

    @Override
    public @Nullable Future<Collected> collected(StreamName name, long waitMs) {
        KeeperStream stream = count.collections.isEmpty() ? null : awake.get(name.value());
        if (stream == null || !stream.settings().isCollection()) {
            return null;
        }
        Problem doubt = ownershipRefusal();
        if (doubt != null) {
            // The caller waits here so that its next read has all copies. That read may go to the shard's next owner,
            // which may have newer events to copy. So this node can't say that the collection is complete.
            return Future.succeededFuture(Collected.unknown(doubt.detail()));
        }
        CollectionHooks collections = collectionHooks;
        return collections == null
                ? Future.succeededFuture(Collected.unknown(""))
                : collections.collected(stream, waitMs);
    }

    /**
     * The sorted names of the collections whose prefix matches the stream's name. A collection is never copied itself.
     */
    @Override
    public List<String> collectionsOf(LiveStream source) {
        return count.collections.stream()
                .filter(id -> !source.settings().isCollection()
                        && Optional.ofNullable(find(id))
                                .map(one -> one.settings().collect())
                                .filter(source.name().value()::startsWith)
                                .isPresent())
                .map(id -> id.name().value())
                .sorted()
                .toList();
    }

    /** See {@link CollectionHooks#awaitCopiesUnderWay}. */
    public Future<Void> awaitCopiesUnderWay(KeeperStream source) {
        CollectionHooks collections = collectionHooks;
        return collections == null ? Future.succeededFuture() : collections.awaitCopiesUnderWay(source);
    }

    /** Records that a collection copies no more events, and stops counting it among the shard's collections. */
    public Future<Void> endCollecting(KeeperStream collection) {
        return nameLocks
                .run(collection.name(), () -> catalog.endCollecting(collection.entry))
                .onSuccess(ended -> {
                    count.collections.remove(collection.id());
                    report(collection);
                });
    }

    // ---- watchers and look-ups

    /** Reports the record of each young stream, once after the start. The calls come on a worker. */
    public void watchYoung(Consumer<StreamRecord> watcher) {
        onPlanned = watcher;
    }

    /** Changes the erasures in a stream's record. A stream whose archive stands in is opened later, by the sweep. */
    public Future<Void> revise(KeeperStream stream, UnaryOperator<Erasure> change) {
        Supplier<Future<Void>> write =
                () -> catalog.revise(stream.entry, record -> record.with(change.apply(record.erasure())));
        IdleStreams others = idle;
        return others == null ? write.get() : others.whileAwake(stream.id(), stream.standsInThrough() == null, write);
    }

    /**
     * From now on, reports each stream that is created, gets other settings, or is deleted. The calls come on any
     * thread.
     */
    public void watch(Consumer<KeeperStream> watcher) {
        watchers.add(watcher);
    }

    void report(KeeperStream stream) {
        watchers.forEach(watcher -> watcher.accept(stream));
        storageChanged(stream);
    }

    /**
     * Reports all streams that are awake now. From then on, reports each stream that is created, wakes, is deleted, is
     * folded, or gets another record or pruning limit. The calls come on any thread.
     */
    public void watchStorage(Consumer<KeeperStream> watcher) {
        storageWatchers.add(watcher);
        catalog.onRevised(this::revised);
        view().forEach(watcher);
    }

    private void revised(StreamId id) {
        KeeperStream stream = awake.get(id.name().value());
        if (stream != null) {
            storageChanged(stream);
        }
    }

    /** Reports a stream to those who watch the storage; see {@link #watchStorage}. */
    void storageChanged(KeeperStream stream) {
        storageWatchers.forEach(watcher -> watcher.accept(stream));
    }

    /** Runs a task while no change of the stream's record is in progress. */
    public Future<Void> whileUnchanged(KeeperStream stream, Supplier<Future<Void>> task) {
        return catalog.withRecordLock(stream.entry, task);
    }

    /**
     * Runs a change of a stream's record. A young stream is opened first, so that Redis has its keys, and can't become
     * idle meanwhile.
     */
    public Future<Void> whileOpen(StreamId stream, Supplier<Future<Void>> change) {
        IdleStreams others = idle;
        return others == null ? change.get() : others.whileOpen(stream, change);
    }

    /** Number of streams, with those that are being created. */
    public int count() {
        return count.all();
    }

    @Override
    public @Nullable Problem ownershipRefusal() {
        return mayBeTakenOver.getAsBoolean()
                ? Problem.unavailable(Problem.Stored.NO, "the shard may have another owner by now; try again")
                : null;
    }

    /** True if a name has a stream that isn't idle. */
    public boolean isAwake(StreamName name) {
        return awake.get(name.value()) != null;
    }

    /** True if a name has an idle stream for which parked followers wait. */
    public boolean isWatched(StreamName name) {
        IdleStreams others = idle;
        return others != null && others.isWatched(name);
    }

    /** Number of idle streams. */
    public int idleCount() {
        return count.idle();
    }

    /** Describes each stream whose settings contradict the defaults. */
    public Collection<String> conflicts() {
        return catalog.conflicts();
    }

    /**
     * Returns the streams whose memory or settings have changed since the last call, so that the caller needn't check
     * all streams. Only one thread may call this.
     */
    public List<LiveStream> takeChanged() {
        List<LiveStream> taken = new ArrayList<>();
        for (KeeperStream stream = active.poll(); stream != null; stream = active.poll()) {
            stream.changes.taken();
            taken.add(stream);
        }
        return taken;
    }

    @Override
    public @Nullable KeeperStream find(StreamName name) {
        Unnamed others = unnamed;
        if (others != null && others.has(name) && findKnown(name) == null) {
            listed.whileChanging(name, () -> others.add(name));
        }
        return findKnown(name);
    }

    /** Like {@link #find}, without the {@link Unnamed} streams. */
    @Nullable
    KeeperStream findKnown(StreamName name) {
        KeeperStream stream = awake.get(name.value());
        IdleStreams others = idle;
        return stream != null || others == null ? stream : others.find(name);
    }

    /** The stream of this generation; null if it is deleted. */
    public @Nullable KeeperStream find(StreamId id) {
        KeeperStream stream = find(id.name());
        return stream != null && stream.id().equals(id) ? stream : null;
    }

    @Override
    public Future<@Nullable LiveStream> lookUp(StreamName name) {
        return unlessExpired(name, stream -> {});
    }

    /** Like {@link #lookUp}, and also counts as a use, which keeps the stream awake and its events in memory. */
    @Override
    public Future<@Nullable LiveStream> use(StreamName name) {
        return unlessExpired(name, KeeperStream::used);
    }

    /**
     * Finds a stream, and deletes it first if it has expired. The result is null if there is no stream then.
     *
     * @param note runs on the stream before the check for expiry
     */
    private Future<@Nullable LiveStream> unlessExpired(StreamName name, Consumer<KeeperStream> note) {
        KeeperStream stream = find(name);
        if (stream == null) {
            return Future.succeededFuture();
        }
        note.accept(stream);
        Future<Void> expiry = lifetimes.expireIfDue(stream);
        return expiry == null
                ? Future.<@Nullable LiveStream>succeededFuture(stream)
                : expiry.<@Nullable LiveStream>map(decided -> find(name));
    }

    @Override
    public List<LiveStream> list(List<String> prefixes, String after, int limit) {
        return list(prefixes, after, name -> true, limit);
    }

    @Override
    public List<LiveStream> list(List<String> prefixes, String after, Predicate<String> wanted, int limit) {
        return StreamList.names(this, prefixes, after)
                .filter(wanted)
                .<LiveStream>flatMap(name -> Stream.ofNullable(find(new StreamName(name))))
                .limit(limit)
                .toList();
    }

    @Override
    public List<String> names(List<String> prefixes, String after, int limit) {
        return StreamList.names(this, prefixes, after).limit(limit).toList();
    }

    @Override
    public long count(List<String> prefixes) {
        return listed.count(prefixes);
    }

    /** The streams that aren't idle, in the order of their names, as a live view without a copy. */
    public Collection<KeeperStream> view() {
        return awake.values();
    }

    @Override
    public Future<LiveStream> findOrCreate(StreamName name) {
        return findOrCreate(name, Map.of());
    }

    @Override
    public Future<LiveStream> findOrCreate(StreamName name, Map<Setting, ?> wanted) {
        KeeperStream there = find(name);
        // A stream that is being deleted may refuse appends already, so the caller waits for the deletion's outcome.
        if (there != null && !(autoCreate && there.entry.isEnding())) {
            return Future.succeededFuture(there);
        }
        if (!autoCreate) {
            return Future.failedFuture(
                    Problem.notFound("there is no stream '" + name + "', and streams.auto_create is off"));
        }
        long arrivedNs = clock.monotonicNs();
        return nameLocks.run(name, () -> {
            KeeperStream meanwhile = find(name);
            return meanwhile == null ? createWithRoom(name, wanted, arrivedNs) : Future.succeededFuture(meanwhile);
        });
    }

    /**
     * Creates a stream, and retries while Redis is full. The lock of the name is held during the wait, so that appends
     * keep their order.
     */
    private Future<LiveStream> createWithRoom(StreamName name, Map<Setting, ?> wanted, long arrivedNs) {
        return create(name, wanted, null)
                .map(Created::stream)
                .recover(failure -> keepers.awaitRoom(failure, arrivedNs)
                        .compose(passed -> createWithRoom(name, wanted, arrivedNs))
                        .map(made -> {
                            // An append may wait only so long for room. This wait counts as part of the first append's.
                            ((KeeperStream) made).creationWaitNs = clock.monotonicNs() - arrivedNs;
                            return made;
                        }));
    }

    @Override
    public @Nullable Future<Void> prepare(LiveStream stream, List<NewEvent> events) {
        return lifetimes.prepare((KeeperStream) stream, events);
    }

    /** Sets the action of {@link #listBlanks}. */
    public void listBlanksWith(BiFunction<StreamId, List<Position>, Future<Void>> action) {
        blanksListing = action;
    }

    @Override
    public Future<Void> listBlanks(LiveStream stream, List<Position> blanks) {
        return Objects.requireNonNull(blanksListing).apply(stream.id(), blanks);
    }

    /**
     * Returns the stream of that name, and creates it if there is none. An existing stream keeps its settings.
     *
     * @param byManager true if the client has the right "manage", which allows a creation without
     *     {@code streams.auto_create}
     */
    @Override
    public Future<Created> createIfAbsent(StreamName name, Map<Setting, ?> settings, boolean byManager) {
        return use(name)
                .compose(unexpired -> nameLocks.run(name, () -> {
                    KeeperStream there = find(name);
                    if (there != null) {
                        return Future.succeededFuture(new Created(there, false));
                    }
                    if (!autoCreate && !byManager) {
                        throw new Problem(
                                Problem.Kind.FORBIDDEN,
                                "there is no stream '" + name
                                        + "', and streams.auto_create is off; creating it needs the right 'manage'");
                    }
                    return create(name, settings, null)
                            .compose(made -> lifetimes
                                    .created((KeeperStream) made.stream())
                                    .map(made));
                }));
    }

    /** Restarts a lifetime that counts from the last use, because the stream is being read. */
    @Override
    public Future<Void> renew(LiveStream stream) {
        return lifetimes.renew((KeeperStream) stream);
    }

    /**
     * Stores in the stream's record that its events may carry a {@code Stream-Seq}, the text by which writers of the
     * Durable Streams protocol order their appends.
     */
    @Override
    public Future<Void> beginSequence(LiveStream stream) {
        return stream.isSequenced()
                ? Future.succeededFuture()
                : catalog.revise(((KeeperStream) stream).entry, StreamRecord::withSequence);
    }

    @Override
    public Future<Long> expiresInMs(StreamName name) {
        return lifetimes.expiresInMs(name);
    }

    /** Sets the time after which a stream expires; see {@link Lifetimes#change}. */
    @Override
    public Future<Boolean> expire(StreamName name, Expiry expiry) {
        return lifetimes.change(name, expiry);
    }

    @Override
    public Future<Created> put(StreamName name, Map<Setting, ?> changed) {
        // An idle stream may have expired unnoticed. Delete it first, or a longer lifetime would bring it back.
        KeeperStream known = find(name);
        Future<Void> expiry = known != null && known.isIdle() ? lifetimes.expireIfDue(known) : null;
        return expiry == null ? putInTurn(name, changed) : expiry.compose(decided -> putInTurn(name, changed));
    }

    /** Creates the stream or changes its settings, under the lock of its name. */
    private Future<Created> putInTurn(StreamName name, Map<Setting, ?> changed) {
        return nameLocks.run(name, () -> {
            KeeperStream there = find(name);
            if (there == null) {
                return create(name, changed, null);
            }
            Adoption adoption = there.adoption();
            return adoption == null
                    ? update(there, changed, null)
                    : update(there, changed, adoption).onSuccess(done -> sources.adopted(there, adoption));
        });
    }

    @Override
    public Future<Created> adopt(StreamName name, Adoption wanted, Map<Setting, ?> changed) {
        Adoption adoption = inSource(wanted);
        return nameLocks.run(name, () -> {
            KeeperStream there = find(name);
            if (there == null) {
                if (sources.has(adoption)) {
                    throw new Problem(
                            Problem.Kind.CONFLICT,
                            "key '" + Problem.quote(adoption.key()) + "' of source '" + adoption.source()
                                    + "' is adopted already, by a stream of another name");
                }
                return create(name, changed, adoption).onSuccess(made -> sources.adopted(made.stream(), adoption));
            }
            Adoption before = there.adoption();
            if (before == null || !before.isSameKey(adoption)) {
                throw new Problem(
                        Problem.Kind.CONFLICT,
                        "there is a stream '" + name + "' already, which "
                                + (before == null
                                        ? "isn't adopted"
                                        : "comes from key '" + Problem.quote(before.key()) + "' of source '"
                                                + before.source() + "'")
                                + "; choose another name for the key");
            }
            return update(there, changed, adoption).onSuccess(done -> sources.adopted(there, adoption));
        });
    }

    /** The status of an adopted stream, from memory; empty for any other stream. */
    @Override
    public Map<String, Object> adopted(LiveStream stream) {
        Adoption adoption = stream.adoption();
        return adoption == null ? Map.of() : sources.status(stream, adoption);
    }

    /** Like {@link #adopted}, with the fields that need a request to the source. */
    @Override
    public Future<Map<String, Object>> queryAdopted(LiveStream stream) {
        Adoption adoption = stream.adoption();
        Promise<Map<String, Object>> seen = callers.promise();
        (adoption == null
                        ? Future.succeededFuture(Map.<String, Object>of())
                        : sources.statusWithGroups(stream, adoption))
                .onComplete(seen);
        return seen.future();
    }

    /** Checks the source that an adoption names, and fills it in if it was left out and there is only one. */
    private Adoption inSource(Adoption adoption) {
        List<String> names = sources.names();
        if (names.isEmpty()) {
            throw Problem.badParameter(
                    "adopt",
                    "the server knows no Redis that other programs write to; start it with --source redis://HOST:6379,"
                            + " or name one in adopt.sources");
        }
        boolean isLeftOut = adoption.source().isEmpty() && names.size() == 1;
        if (!isLeftOut && !names.contains(adoption.source())) {
            throw Problem.badParameter(
                    "adopt.source",
                    (adoption.source().isEmpty()
                                    ? "there are several sources, and none is named"
                                    : "there is no source '" + Problem.quote(adoption.source()) + "'")
                            + "; allowed are " + String.join(", ", names) + " (adopt.sources of the configuration)");
        }
        return isLeftOut ? adoption.in(names.get(0)) : adoption;
    }

    private Future<Created> create(StreamName name, Map<Setting, ?> changed, @Nullable Adoption adoption) {
        return create(catalog.draft(name, changed, adoption), /* isNew= */ true);
    }

    /**
     * Stores a new stream, and adds it to the directory. The caller holds the lock of its name.
     *
     * @param isNew false if the stream may have had events before
     */
    Future<Created> create(CatalogEntry draft, boolean isNew) {
        KeeperStream stream = stream(draft, isNew);
        StreamName name = stream.name();
        // Begin above the ids of a deleted stream of this name, if these were ahead of the clock.
        stream.idsFromMs = deletedAheadMs.getOrDefault(name, 0L) + 1;
        count.add(stream);
        listed.begin(name);
        IdleStreams others = idle;
        if (others != null) {
            others.creating(stream);
        }
        // First delete any journal that an earlier stream of this name has left, so that the new one inherits no
        // groups.
        return new JournalDirectory(this)
                .deleteOf(name)
                .compose(alone -> catalog.create(stream.entry))
                .map(stored -> {
                    awake.put(name.value(), stream);
                    if (others != null) {
                        others.created(stream);
                    }
                    report(stream);
                    return new Created(stream, true);
                })
                .onFailure(failure -> count.remove(stream))
                .andThen(ended -> listed.end(name))
                .compose(created -> lifetimes.begun(stream).map(created));
    }

    /** Changes the settings or the adoption of an existing stream. The caller holds the lock of its name. */
    Future<Created> update(KeeperStream stream, Map<Setting, ?> changed, @Nullable Adoption adoption) {
        if (changed.isEmpty() && Objects.equals(adoption, stream.adoption())) {
            return Future.succeededFuture(new Created(stream, false));
        }
        StreamSettings before = stream.settings();
        return catalog.change(
                        stream.entry,
                        changed,
                        adoption,
                        settings -> checkWindow(stream, settings).compose(valid -> foldSorted(stream, settings)))
                .compose(stored -> {
                    lifetimes.changed(stream, before);
                    if (stream.isIdle() || stream.idleState().isUnopened()) {
                        // Opening wakes the stream, so that periodic jobs see the new settings.
                        var unused = stream.open();
                    }
                    stream.changes.changed();
                    report(stream);
                    return stream.settings().acceptanceWindowMs() > 0
                            ? keepers.openWindow(stream)
                            : Future.succeededFuture();
                })
                .compose(applied ->
                        changed.keySet().stream().anyMatch(Setting::isLifetime) && !before.equals(stream.settings())
                                ? lifetimes.begun(stream)
                                : Future.succeededFuture())
                .map(new Created(stream, false));
    }

    /** Refuses a longer acceptance window for a finished stream, whose finish must stay the last event. */
    private static Future<Void> checkWindow(KeeperStream stream, StreamSettings settings) {
        return !stream.life.mayEnd()
                        || settings.acceptanceWindowMs() <= stream.settings().acceptanceWindowMs()
                ? Future.succeededFuture()
                : stream.open()
                        .compose(opened -> stream.finish() == null
                                ? Future.succeededFuture()
                                : Future.failedFuture(new Problem(
                                        Problem.Kind.FINISHED,
                                        "stream '" + stream.name()
                                                + "' is finished, and can't get an acceptance window")));
    }

    /**
     * Folds a stream before a shorter acceptance window, or none, is stored.
     *
     * <p>Redis has events in the order of arrival, which differs from the order of ids by up to the window. A start
     * takes that bound from the stored settings. If the window shrank from 60 s to 5 s, Redis could still have events
     * that are 60 s out of order, and a start wouldn't expect them. So these events are archived first.
     */
    private Future<Void> foldSorted(KeeperStream stream, StreamSettings settings) {
        StreamSettings before = stream.settings();
        if (before.acceptanceWindowMs() <= settings.acceptanceWindowMs()) {
            return Future.succeededFuture();
        }
        // Apply the new settings in memory only. The shorter window makes the sorted events final, so they can be
        // folded. Go back to the old settings if the fold fails.
        apply(stream, settings);
        return foldAll(stream).onFailure(failure -> apply(stream, before));
    }

    Future<Void> foldAll(LiveStream stream) {
        return fold.apply(stream).mapEmpty();
    }

    @Override
    public Future<String> delete(StreamName name) {
        // A client that repeats an unconfirmed deletion takes "no such stream" for its confirmation.
        Future<String> deleted = deleteInTurn(name);
        return deleted.transform(ended -> ended.failed() && !Problem.isNotFound(ended.cause())
                ? deleted
                : confirmDeletion(name).compose(kept -> deleted));
    }

    /** Completes when the tier has the deletions of a name, or fails with a retryable problem. */
    public Future<Void> confirmDeletion(StreamName name) {
        return catalog.confirmDeletion(name);
    }

    private Future<String> deleteInTurn(StreamName name) {
        return nameLocks.run(name, () -> {
            KeeperStream stream = find(name);
            if (stream == null) {
                return Future.failedFuture(absent(name));
            }
            // A spread stream is only marked as being deleted. Its other members must be deleted before this one, the
            // head.
            Future<String> deleted = stream.membership() == null
                    ? catalog.removeOlder(stream.entry).compose(alone -> remove(stream))
                    : reviseHead(stream, record -> record.in(Membership.State.DELETING))
                            .map("");
            return deleted.onSuccess(left -> lifetimes.deletedOnRequest(stream));
        });
    }

    /** Changes the state of a spread stream, which is listed only while it is live. */
    Future<Void> reviseHead(KeeperStream head, UnaryOperator<StreamRecord> change) {
        listed.begin(head.name());
        return catalog.revise(head.entry, change).andThen(ended -> listed.end(head.name()));
    }

    /**
     * Deletes a stream, after collections have copied its events and live followers have got them. The caller holds the
     * lock of its name.
     */
    Future<String> remove(KeeperStream stream) {
        CollectionHooks collections = collectionHooks;
        FollowerWait live = followers;
        List<Supplier<Future<?>>> waits = new ArrayList<>();
        if (collections != null && collections.isSource(stream)) {
            waits.add(() -> collections.beforeDeletion(stream));
        }
        if (live != null && live.mayExist(stream)) {
            waits.add(() -> live.await(stream));
        }
        return waits.isEmpty()
                ? remove(stream, sources::stopAdopting)
                : stream.life.gate.afterAppends(
                        callers,
                        () -> Future.all(waits.stream().map(Supplier::get).toList())
                                .compose(over -> remove(stream, sources::stopAdopting)));
    }

    /**
     * Deletes a stream, and returns a message about anything that remains in an adopted stream's source; empty if
     * nothing does.
     *
     * @param leave ends the adoption, if the stream has one
     */
    Future<String> remove(KeeperStream stream, Function<LiveStream, Future<Void>> leave) {
        // The tombstone is stored first, and makes the deletion final. The next steps remove the stream from memory,
        // end its adoption, delete its journals, close its keepers, and delete its stored data.
        listed.begin(stream.name());
        return catalog.markDeleted(stream.entry)
                .compose(marked -> {
                    if (stream.idleState != IdleState.NEVER) {
                        // Wake an idle stream first, because count.remove() below expects an awake one.
                        stream.idleState().owner().keepAwake(stream);
                    }
                    awake.remove(stream.name().value());
                    count.remove(stream);
                    stream.markDeleted();
                    report(stream);
                    rememberIdsAhead(stream.name(), stream.newest().ms());
                    return stream.adoption() == null
                            ? Future.succeededFuture("")
                            : leftoversMessage(stream, leave.apply(stream));
                })
                .compose(left -> new JournalDirectory(this).follow(stream).map(left))
                .compose(left -> keepers.close(stream).map(left))
                .compose(left -> catalog.remove(stream.entry).map(left))
                .andThen(ended -> listed.end(stream.name()));
    }

    /**
     * Handles an adopted key that another program has deleted and created again. The old events stay as a stream under
     * another name ({@link #pastName}). A new, empty stream takes over the name, and is returned. The code calls this a
     * <i>renewal</i>; it has nothing to do with {@link #renew}.
     */
    Future<LiveStream> startAnew(LiveStream ended) {
        KeeperStream stream = (KeeperStream) ended;
        return nameLocks.run(stream.name(), () -> {
            if (find(stream.name()) != stream) {
                return Future.failedFuture(stream.gone());
            }
            long nowMs = clock.wallMs();
            StreamName past = pastName(stream.name(), nowMs);
            List<StreamName> both = List.of(stream.name(), past);
            both.forEach(listed::begin);
            stream.hasBegunRenewal = true;
            return foldAll(stream)
                    .compose(folded -> keepers.close(stream))
                    .compose(closed -> catalog.renew(stream.entry, past, nowMs))
                    .map(renewal -> {
                        KeeperStream fresh = stream(renewal.next(), /* isNew= */ true);
                        KeeperStream kept = stream(renewal.past(), /* isNew= */ false);
                        awake.put(past.value(), kept);
                        awake.put(stream.name().value(), fresh);
                        // There are two streams now, where there was one.
                        count.addAnyway(stream);
                        stream.isRenewed = true;
                        stream.markDeleted();
                        List.of(stream, fresh, kept).forEach(this::report);
                        LOG.info("the key of stream '{}' was written anew; its past is '{}'", stream.name(), past);
                        return (LiveStream) fresh;
                    })
                    .andThen(done -> {
                        stream.hasBegunRenewal = done.succeeded();
                        both.forEach(listed::end);
                    });
        });
    }

    /**
     * The new name for the old events of an adopted key that was recreated: {@code orders@20261217T060211.123Z}, with
     * {@code -2} and so on if that is taken.
     */
    private StreamName pastName(StreamName name, long nowMs) {
        String time = "@" + PAST.format(Instant.ofEpochMilli(nowMs));
        for (int i = 1; ; i++) {
            String suffix = i == 1 ? time : time + "-" + i;
            String kept = name.value();
            while (kept.getBytes(StandardCharsets.UTF_8).length + suffix.length() > Limits.STREAM_NAME_BYTES_MAX) {
                kept = kept.substring(0, kept.offsetByCodePoints(kept.length(), -1));
            }
            if (find(new StreamName(kept + suffix)) == null) {
                return new StreamName(kept + suffix);
            }
        }
    }

    /**
     * Waits for the end of an adoption. Returns a message about anything that remains in the user's Redis; empty if
     * nothing does.
     */
    private static Future<String> leftoversMessage(KeeperStream stream, Future<Void> ended) {
        return ended.map("").otherwise(failure -> {
            LOG.warn("{} is deleted; {}", stream.id(), failure.getMessage());
            return String.valueOf(failure.getMessage());
        });
    }

    /**
     * Allows the trim of an adopted key's entry that is too large for the archive; see {@link AdoptionSources#release}.
     */
    @Override
    public Future<Void> release(LiveStream stream, Position entry) {
        Adoption adoption = stream.adoption();
        if (adoption == null) {
            return Future.failedFuture(Problem.badRequest(
                    "stream '" + stream.name() + "' isn't adopted: no entry of another Redis is held for it"));
        }
        Promise<Void> released = callers.promise();
        sources.release(stream, adoption, entry).onComplete(released);
        return released.future();
    }

    /**
     * Remembers a deleted stream's newest id if it is ahead of the clock, so that a new stream of that name doesn't
     * repeat ids.
     */
    private void rememberIdsAhead(StreamName name, long newestMs) {
        long nowMs = clock.wallMs();
        deletedAheadMs.values().removeIf(ms -> ms < nowMs);
        if (newestMs >= nowMs) {
            deletedAheadMs.put(name, newestMs);
        }
    }

    @Override
    public void keepEndOfDeleted(StreamName name, Cursor end) {
        catalog.deletions.add(name, end);
    }

    @Override
    public @Nullable Cursor endOfDeleted(StreamName name) {
        return catalog.deletions.endOf(name);
    }

    @Override
    public Position replacedThrough(LiveStream stream) {
        return ((KeeperStream) stream).record().replacedThrough();
    }

    /** Puts settings into effect in memory, without storing them. */
    static void apply(KeeperStream stream, StreamSettings next) {
        stream.entry.apply(next);
        stream.changes.changed();
    }
}
