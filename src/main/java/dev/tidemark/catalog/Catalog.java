package dev.tidemark.catalog;

import dev.tidemark.event.id.Cursor;
import dev.tidemark.event.id.Generation;
import dev.tidemark.event.id.Problem;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.event.settings.Adoption;
import dev.tidemark.event.settings.Membership;
import dev.tidemark.event.settings.Setting;
import dev.tidemark.event.settings.StreamRule;
import dev.tidemark.event.settings.StreamSettings;
import dev.tidemark.event.settings.Units;
import dev.tidemark.runtime.CallerContext;
import dev.tidemark.runtime.Clock;
import dev.tidemark.runtime.KeyedSerializer;
import io.vertx.core.Future;
import java.util.Collection;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Creates, changes and deletes the records of a shard's streams. Each change is stored before its {@link CatalogEntry} shows it, and the
 * writes of one record never overlap. Any thread; refusals are {@link Problem}s.
 */
public final class Catalog {
    private static final long IDS_AHEAD_MS_MAX = 60_000;

    private static final Logger LOG = LoggerFactory.getLogger(Catalog.class);

    private final RecordStore store;

    private volatile Supplier<Future<Void>> mayCreate = Future::succeededFuture;
    private final SettingRules rules;
    private final List<StreamRule> byName;
    private final long lastLoss;
    private final Clock clock;
    private final RandomGenerator random;
    private final KeyedSerializer<StreamId> writes;
    private final Map<StreamName, String> conflicts = new ConcurrentSkipListMap<>();
    public final RecentDeletions deletions = new RecentDeletions();
    private volatile Consumer<StreamId> onRevised = stream -> {};

    /**
     * @param defaults settings of a stream that chose nothing
     * @param random for generations; must not repeat over restarts
     * @param byName the rules that assign lifetimes to new streams
     * @param lastLoss the {@link StreamRecord#afterLoss} of new streams
     */
    public Catalog(
            RecordStore store,
            StreamSettings defaults,
            List<StreamRule> byName,
            long lastLoss,
            Clock clock,
            RandomGenerator random,
            CallerContext callers) {
        this.byName = byName;
        this.lastLoss = lastLoss;
        this.store = store;
        this.clock = clock;
        this.random = random;
        rules = new SettingRules(defaults);
        writes = new KeyedSerializer<>(callers);
    }

    /** Creates the entry for a stored record. Defaults that have changed since then don't apply if they contradict the stream's own settings. */
    public CatalogEntry entryFor(StreamRecord record) {
        StreamSettings defaults = rules.defaults(record.id());
        try {
            return new CatalogEntry(record, defaults.with(record.settings()));
        } catch (IllegalArgumentException e) {
            StreamSettings settings = defaults.givingWayTo(record.settings());
            String conflict = "stream '" + record.id().name() + "' contradicts streams.defaults: " + e.getMessage();
            if (conflicts.put(record.id().name(), conflict) == null) {
                LOG.warn("{}; it keeps what it chose, with {}", conflict, settings);
            }
            return new CatalogEntry(record, settings);
        }
    }

    /** A description of each stream whose settings contradict the defaults. A change of the stream's settings resolves the conflict. */
    public Collection<String> conflicts() {
        return conflicts.values();
    }

    /**
     * The entry of a stream that doesn't exist yet, for {@link #create}.
     *
     * @throws Problem if there can't be such a stream now
     */
    public CatalogEntry draft(StreamName name, Map<Setting, ?> wanted, @Nullable Adoption adoption) {
        CatalogEntry draft = draft(name, wanted, adoption, null);
        if (draft.settings.spread() > 1) {
            throw Problem.badParameter(
                    Setting.SPREAD.key(),
                    "spread needs a cluster, and this is a single server; stripes use several of its processors");
        }
        return draft;
    }

    /** Like {@link #draft}, for the head of a spread stream. */
    public CatalogEntry draftHead(StreamName name, Map<Setting, ?> wanted) {
        // Members have one stripe, whatever streams.defaults says. The window is fixed, so that all members have the
        // same.
        Map<Setting, @Nullable Object> own = new EnumMap<>(Setting.class);
        own.putAll(wanted);
        own.putIfAbsent(Setting.STRIPES, 1L);
        own.putIfAbsent(Setting.ACCEPTANCE_WINDOW, own.get(Setting.COLLECT) == null ? rules.defaultWindowMs() : 0);
        return draft(name, own, null, Membership.NEW_HEAD);
    }

    /** Like {@link #draft}, for a member other than the head. The member gets the head's generation and chosen settings. */
    public CatalogEntry draftMember(StreamRecord head, Membership member) {
        return entryFor(StreamRecord.ofNew(head.id(), head.settings(), head.createdMs(), null, member, lastLoss));
    }

    private CatalogEntry draft(
            StreamName name, Map<Setting, ?> wanted, @Nullable Adoption adoption, @Nullable Membership membership) {
        name.checkNew();
        String clockTrouble = clock.trouble();
        if (!clockTrouble.isEmpty()) {
            throw Problem.clock(Problem.Stored.NO, clockTrouble);
        }
        StreamId id = new StreamId(name, adoption == null ? Generation.random(random) : Generation.adopted(random));
        Map<Setting, Object> chosen = rules.ofNew(id, wanted, byName);
        // An adopted key keeps its entries when its stream is deleted.
        boolean replaces = adoption == null && deletions.has(name);
        long createdMs = replaces ? afterDeleted(name) : clock.wallMs();
        StreamRecord record = StreamRecord.ofNew(id, chosen, createdMs, adoption, membership, lastLoss);
        return new CatalogEntry(replaces ? record.replacing() : record, rules.checked(id, chosen));
    }

    /**
     * The time of a creation that follows a deleted stream's ids, which are some seconds ahead of the clock after a kill.
     * Ids of a wrong clock don't count, because the new stream's lifetime would begin only then.
     */
    private long afterDeleted(StreamName name) {
        long nowMs = clock.wallMs();
        Cursor end = deletions.endOf(name);
        long endMs = end == null ? nowMs : end.position().ms();
        return endMs > nowMs && endMs - nowMs <= IDS_AHEAD_MS_MAX ? endMs : nowMs;
    }

    public Future<Void> create(CatalogEntry draft) {
        return mayCreate.get().compose(allowed -> store.create(draft));
    }

    /** Sets a check before each creation, whose failure is the refusal. */
    public void checkCreationsWith(Supplier<Future<Void>> check) {
        mayCreate = check;
    }

    /**
     * Changes the chosen settings of a stream. Calls for one stream must not overlap.
     *
     * @param changes new values; null resets to the default
     * @param prepare gets the new settings once they are accepted, and completes before they are stored
     * @throws Problem if the stream can't have these settings
     */
    public Future<Void> change(
            CatalogEntry stream,
            Map<Setting, ?> changes,
            @Nullable Adoption adoption,
            Function<StreamSettings, Future<Void>> prepare) {
        Map<Setting, Object> chosen = rules.merge(stream.id(), stream.record.settings(), changes);
        StreamSettings settings = rules.checked(stream.id(), chosen);
        stream.settings.checkChange(settings);
        return Future.succeededFuture(settings)
                .compose(prepare)
                .compose(prepared -> revise(stream, record -> record.with(chosen, adoption, clock.wallMs())))
                .map(stored -> {
                    stream.settings = settings;
                    conflicts.remove(stream.id().name());
                    return null;
                });
    }

    /** Turns a collection into an ordinary stream, which finishes at once if it can have a finish. */
    public Future<Void> endCollecting(CatalogEntry stream) {
        Map<Setting, Long> changes = new EnumMap<>(Map.of(Setting.COLLECT, Units.NONE));
        if (stream.settings.with(changes).allows(Setting.FINISH_AFTER_IDLE)) {
            changes.put(Setting.FINISH_AFTER_IDLE, 1_000L);
        }
        return revise(
                        stream,
                        record ->
                                record.with(rules.merge(record.id(), record.settings(), changes), null, clock.wallMs()))
                .onSuccess(stored -> stream.settings = stream.settings.with(changes));
    }

    /**
     * Sets the listener for changed records.
     *
     * @param reported called, on any thread, with each stream whose record has changed
     */
    public void onRevised(Consumer<StreamId> reported) {
        onRevised = reported;
    }

    /** Changes other attributes than the settings. Stores nothing if the record stays the same. */
    public Future<Void> revise(CatalogEntry stream, UnaryOperator<StreamRecord> change) {
        return withRecordLock(stream, () -> {
            StreamRecord next = change.apply(stream.record);
            return next.equals(stream.record)
                    ? Future.succeededFuture()
                    : store.replace(next).map(stored -> {
                        stream.record = next;
                        onRevised.accept(next.id());
                        return null;
                    });
        });
    }

    /**
     * The two streams that an adopted one has become.
     *
     * @param past its history under another name
     * @param next a new, empty stream with its name, settings and source
     */
    public record Renewal(CatalogEntry past, CatalogEntry next) {}

    /** See {@link RecordStore#rename}. No stream may have the name {@code past}. */
    public Future<Renewal> renew(CatalogEntry stream, StreamName past, long nowMs) {
        return withRecordLock(stream, () -> {
            StreamRecord ended = stream.record;
            Renewal both = new Renewal(
                    new CatalogEntry(ended.past(past, nowMs), stream.settings),
                    new CatalogEntry(ended.renewed(Generation.adopted(random), nowMs, lastLoss), stream.settings));
            return store.rename(ended, both.past, both.next).map(renamed -> {
                stream.hasEnded = true;
                return both;
            });
        });
    }

    /** Marks a stream as permanently deleted. {@link #remove} follows once nothing uses the stream any more. */
    public Future<Void> markDeleted(CatalogEntry stream) {
        return withRecordLock(stream, () -> {
            stream.isEnding = true;
            return store.markDeleted(stream.record)
                    .andThen(buried -> stream.isEnding = buried.succeeded())
                    .map(buried -> {
                        stream.hasEnded = true;
                        conflicts.remove(stream.id().name());
                        deletions.add(stream.id().name(), null);
                        return null;
                    });
        });
    }

    /** Removes the remains of a deleted stream. Never fails, because the next start finds the tombstone and tries again. */
    public Future<Void> remove(CatalogEntry stream) {
        return store.remove(stream.record).recover(failure -> {
            LOG.warn("what is left of {} is removed at the next start: {}", stream.id(), failure.getMessage());
            return Future.succeededFuture();
        });
    }

    /** See {@link RecordStore#removeOlder}. */
    public Future<Void> removeOlder(CatalogEntry newer) {
        return store.removeOlder(newer.record);
    }

    /** See {@link RecordStore#confirmDeletion}. */
    public Future<Void> confirmDeletion(StreamName name) {
        return store.confirmDeletion(name);
    }

    /** Runs a task while no other write of the record is under way. Fails if the stream is deleted. */
    public <T> Future<T> withRecordLock(CatalogEntry stream, Supplier<Future<T>> write) {
        return writes.run(
                stream.id(),
                () -> stream.hasEnded
                        ? Future.failedFuture(Problem.noStream(stream.id().name()))
                        : write.get());
    }
}
