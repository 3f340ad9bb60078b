package dev.tidemark.keeper;

import dev.tidemark.catalog.StreamRecord;
import dev.tidemark.event.ExpectedEnd;
import dev.tidemark.event.Finish;
import dev.tidemark.event.NewEvent;
import dev.tidemark.event.id.Problem;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.event.settings.Membership;
import dev.tidemark.event.settings.Setting;
import dev.tidemark.event.settings.StreamSettings;
import dev.tidemark.event.settings.Units;
import dev.tidemark.runtime.Clock;
import dev.tidemark.runtime.RemovalLog;
import dev.tidemark.stream.Appends;
import dev.tidemark.stream.Expiry;
import dev.tidemark.stream.FollowerWait;
import io.vertx.core.Future;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Finishes and expires streams whose time is over. Any thread; futures complete on the caller's context.
 *
 * <ul>
 *   <li>{@code finish_after_idle} <i>finishes</i> a stream: a last event closes it for appends. "Idle" here means
 *       without appends, and has nothing to do with an idle stream.
 *   <li>{@code expire_after} makes a stream <i>expire</i>: it is deleted. {@code expire_at} does so at a fixed time.
 * </ul>
 *
 * <p>A <i>lifetime</i> is the duration of one of the first two settings. It usually runs from the last append. That
 * needs no extra write, because the newest event's id shows the time. With {@code expire_after} of 1 h and a last event
 * at 12:00, the stream expires at 13:00. A periodic job calls {@link #endIfDue} at the time that {@link #nextMs}
 * returns. Look-ups call {@link #expireIfDue}, so that they needn't wait for that job.
 *
 * <p>Some things restart a lifetime without showing in an id. Their times are stored in the stream's record, where
 * {@link StreamRecord#idleFromMs} is for the finish, and {@link StreamRecord#lifeFromMs} for the expiry:
 *
 * <ul>
 *   <li>an import, which is an append of events that bring their own, older ids;
 *   <li>a request that sets the lifetime;
 *   <li>any use while a jump of the clock is in doubt ({@link UsesDuringClockJump});
 *   <li>a read, if the stream is set to expire after its last <i>use</i> ({@link StreamSettings#expiresFromUse}).
 * </ul>
 *
 * <p>An adopted stream's lifetime runs from the time when its key disappeared from Redis.
 *
 * <p>If anything is in doubt, a stream ends late, and never early; see {@link #isOver}. That includes the clock.
 * {@link Clock#trouble} isn't empty while the time can't be true, and {@link Clock#doubt} while a jump ahead isn't
 * believed yet. Deadlines are compared with {@link Clock#retentionMs}, which stays behind while a long pause is in
 * doubt.
 */
public final class Lifetimes {

    /**
     * An import stores the time of the last write up to this far ahead of the clock. The following requests then
     * needn't write the stream's record again.
     */
    private static final long IMPORT_LEAD_MS = 60_000;

    /** Longest interval at which an adopted stream is checked for the absence of its key. */
    private static final long KEY_CHECK_MS = 60_000;

    /**
     * Setting the same lifetime again restarts it only if it has run for longer than this. So a client that sets it
     * with every append causes few writes of the record.
     */
    private static final long RENEWAL_MS = 1_000;

    /**
     * A read stores the time of the last read up to this far ahead of the clock. The following reads then needn't write
     * the stream's record again.
     */
    private static final long READ_LEAD_MS = 3_600_000;

    /** If a creation takes longer than this, a lifetime that runs from the last use begins at the creation's end. */
    private static final long CREATION_MS = 100;

    private final StreamDirectory streams;
    private final AdoptionSources sources;
    private final Clock clock;

    /** The reads and writes that came while the clock wasn't trusted. */
    private final UsesDuringClockJump usesDuringJump;

    /** Logs the streams that finish or expire, and changes of the settings that remove events. */
    private volatile RemovalLog removals;

    Lifetimes(StreamDirectory streams, AdoptionSources sources, Clock clock) {
        this.streams = streams;
        this.sources = sources;
        this.clock = clock;
        removals = new RemovalLog(clock);
        usesDuringJump = new UsesDuringClockJump(clock, this::lowerLifetime);
    }

    public void logTo(RemovalLog log) {
        removals = log;
    }

    void deletedOnRequest(KeeperStream stream) {
        removals.deleted(stream.name());
    }

    /** Logs a change of the settings that remove events. For a spread stream, only the head logs it. */
    void changed(KeeperStream stream, StreamSettings before) {
        String how = stream.settings().limitsChangedFrom(before);
        Membership member = stream.membership();
        if (!how.isEmpty() && (member == null || member.isHead())) {
            removals.changed(stream.name(), how);
        }
    }

    /** Corrects the times of the uses during a jump of the clock, once that jump is accepted or undone. */
    public void settleDoubts() {
        usesDuringJump.settle();
    }

    // ---- deadlines, in Unix milliseconds; Long.MAX_VALUE for never. Before a stream is opened, they may be too early.

    /** The time from which {@code expire_after} counts. */
    private static long lifeSinceMs(KeeperStream stream) {
        return Math.max(idleSinceMs(stream), stream.entry.record().lifeFromMs());
    }

    /** The time of the last write, from which {@code finish_after_idle} counts. */
    private static long idleSinceMs(KeeperStream stream) {
        StreamRecord record = stream.entry.record();
        if (stream.adoption() != null) {
            return record.keyGoneMs() == 0 ? Long.MAX_VALUE : Math.max(record.keyGoneMs(), record.lifeFromMs());
        }
        // An event's id can be a whole acceptance window earlier than its arrival, so add the window. A stream with an
        // adopted generation but no adoption holds the old events of a recreated key. Another program chose their ids,
        // which needn't be times, so only the record counts there.
        long newestMs = stream.id().generation().isAdopted()
                ? 0
                : stream.newestKnown().ms() + stream.settings().acceptanceWindowMs();
        return Math.max(record.idleFromMs(), newestMs);
    }

    /** The end of a lifetime that began at {@code sinceMs}; never if it hasn't begun, or if there is no lifetime. */
    static long after(long sinceMs, long lifetimeMs) {
        return sinceMs == Long.MAX_VALUE || lifetimeMs == Units.NONE ? Long.MAX_VALUE : sinceMs + lifetimeMs;
    }

    private static long expiresMs(KeeperStream stream) {
        long lifetimeMs = stream.settings().expireAfterMs();
        long fixedMs = stream.settings().expireAtMs();
        return lifetimeMs == Units.NONE ? fixedMs : Math.min(fixedMs, after(lifeSinceMs(stream), lifetimeMs));
    }

    private static long finishesMs(KeeperStream stream, long writableSinceMs) {
        // A finished stream needs no second finish. But if the stream is awake and not opened yet, the opening may
        // still find that the finish is lost. The deadline stays until then.
        return stream.finish() != null && (stream.isIdle() || stream.snapshot().isOpen())
                ? Long.MAX_VALUE
                : after(
                        Math.max(idleSinceMs(stream), writableSinceMs),
                        stream.settings().finishAfterIdleMs());
    }

    /**
     * The time at which {@link #endIfDue} must next run for a stream.
     *
     * @param writableSinceMs the end of the last outage, or the time of the start. Writers get a whole {@code
     *     finish_after_idle} from then on
     */
    public long nextMs(KeeperStream stream, long writableSinceMs) {
        long lifetimeMs = stream.settings().lifetimeMs();
        if (stream.isDeleted()
                || stream.isIdle()
                || (lifetimeMs == Units.NONE && stream.settings().expireAtMs() == Units.NONE)) {
            return Long.MAX_VALUE;
        }
        // An adopted stream's lifetime begins when its key disappears, so the key is checked regularly.
        long keyCheckMs = stream.adoption() == null
                ? Long.MAX_VALUE
                : clock.retentionMs() + Math.min(KEY_CHECK_MS, lifetimeMs / 4);
        return Math.min(
                keyCheckMs,
                Math.min(Math.max(expiresMs(stream), stream.life.expiryHeldMs), finishesMs(stream, writableSinceMs)));
    }

    /**
     * True if a deadline has passed for certain. The clock must be trusted. This process must also
     * know the stream's last event: the stream is open, no other node may
     * have taken over the shard, and Redis is reachable.
     */
    private boolean isOver(KeeperStream stream, long atMs) {
        return atMs <= clock.retentionMs()
                && clock.trouble().isEmpty()
                && !stream.isDeleted()
                && stream.snapshot().isOpen()
                && stream.isOurs()
                && (stream.id().generation().isAdopted() || stream.liveLogReachable());
    }

    // ---- ending

    /**
     * Finishes or deletes a stream whose time is over. The stream is opened first, because Redis may have newer events
     * than the archive.
     *
     * @param writableSinceMs see {@link #nextMs}
     */
    public Future<Void> endIfDue(KeeperStream stream, long writableSinceMs, Appends appends) {
        return recordKeyState(stream)
                .compose(noted -> expiresMs(stream) <= clock.retentionMs() ? expire(stream) : Future.succeededFuture())
                // The expiry counts from the finish's id, so a finish waits for the end of a jump.
                .compose(kept -> stream.isDeleted()
                                || finishesMs(stream, writableSinceMs) > clock.retentionMs()
                                || !clock.doubt().isEmpty()
                        ? Future.succeededFuture()
                        : finish(stream, writableSinceMs, appends));
    }

    /**
     * Finishes an inactive stream. The finish is a conditional append, which succeeds only if the last event is still
     * the same. So a concurrent writer either comes first and prevents the finish, or is refused.
     */
    private Future<Void> finish(KeeperStream stream, long writableSinceMs, Appends appends) {
        return stream.open()
                .compose(opened -> streams.nameLocks.run(stream.name(), () -> {
                    ExpectedEnd end = new ExpectedEnd(null, stream.newest());
                    return isOver(stream, finishesMs(stream, writableSinceMs))
                            ? appends.append(stream, 0, List.of(Finish.event(Finish.IDLE)), null, end)
                                    .onSuccess(finished -> removals.add(RemovalLog.Kind.FINISHED, stream.name(), 1))
                                    .<Void>mapEmpty()
                            : Future.succeededFuture();
                }))
                .recover(failure -> failure instanceof Problem problem
                                && (problem.kind() == Problem.Kind.PRECONDITION_FAILED
                                        || problem.kind() == Problem.Kind.FINISHED)
                        ? Future.succeededFuture()
                        : Future.failedFuture(failure));
    }

    /**
     * Deletes a stream that has expired; the future never fails. Returns null if the stream is to be served.
     */
    @Nullable
    Future<Void> expireIfDue(KeeperStream stream) {
        long atMs = expiresMs(stream);
        if (atMs == Long.MAX_VALUE || atMs > clock.retentionMs() || stream.life.awaitsFollowers) {
            return null;
        }
        Future<Void> expiry = expire(stream).otherwiseEmpty();
        // The caller may be the very follower that the expiry waits for.
        FollowerWait live = followersOf(stream);
        return live == null ? expiry : live.briefly(expiry);
    }

    /**
     * Deletes a stream if it has really expired. The check holds the lock of the stream's name, and runs while no
     * append is in progress. So neither a setting nor the last event can change meanwhile.
     */
    private Future<Void> expire(KeeperStream stream) {
        // The opening finds the stream's true end. An adopted stream expires only if its key is still missing.
        return stream.open()
                .compose(opened ->
                        stream.adoption() == null ? Future.succeededFuture(true) : sources.isStillGone(stream))
                .compose(may -> streams.nameLocks.run(
                        stream.name(),
                        () -> stream.life.gate.runIfNoAppend(() -> may && isOver(stream, expiresMs(stream))
                                ? removeIfCopied(stream)
                                : Future.succeededFuture())));
    }

    /** Deletes an expired stream, or postpones that until the collections have copied its events. */
    private Future<Void> removeIfCopied(KeeperStream stream) {
        CollectionHooks collections = streams.collectionHooks;
        return (collections == null ? Future.succeededFuture(0L) : collections.delayOfExpiryMs(stream))
                .compose(delayMs -> {
                    if (delayMs == 0) {
                        return awaitFollowers(stream)
                                .compose(delivered -> streams.remove(stream, sources::expired))
                                .onSuccess(left -> removals.add(RemovalLog.Kind.EXPIRED, stream.name(), 1))
                                .mapEmpty();
                    }
                    stream.life.expiryHeldMs = clock.retentionMs() + delayMs;
                    return Future.succeededFuture();
                });
    }

    /** Waits until the live followers have the last events. Look-ups find the stream meanwhile, because followers need them. */
    private Future<Void> awaitFollowers(KeeperStream stream) {
        FollowerWait live = followersOf(stream);
        if (live == null) {
            return Future.succeededFuture();
        }
        stream.life.awaitsFollowers = true;
        return live.await(stream).andThen(over -> stream.life.awaitsFollowers = false);
    }

    /** The wait for a stream's followers; null if it has none. */
    private @Nullable FollowerWait followersOf(KeeperStream stream) {
        return stream.claims().isEmpty(clock.monotonicNs()) ? null : streams.followers;
    }

    // ---- the time that is left

    /**
     * The time until a stream expires; {@link Units#NONE} if it never does. Deletes the stream first if it has expired.
     */
    Future<Long> expiresInMs(StreamName name) {
        return refreshAndExpire(name).map(settled -> leftMs(existing(name)));
    }

    /**
     * Sets {@code expire_after}, counted from now, and returns true. Does nothing and returns false if {@code expiry}
     * has a condition on the time that is left, and the condition doesn't hold. With a lifetime of 0 or less, only the
     * condition is checked.
     */
    Future<Boolean> change(StreamName name, Expiry expiry) {
        return refreshAndExpire(name)
                .compose(settled -> streams.nameLocks.run(name, () -> {
                    KeeperStream stream = existing(name);
                    if (stream.id().generation().isAdopted()) {
                        throw stream.readOnly();
                    }
                    boolean applies = expiry.appliesTo(leftMs(stream));
                    return applies && expiry.lifetimeMs() > 0
                            ? begin(stream, expiry.lifetimeMs()).map(true)
                            : Future.succeededFuture(applies);
                }));
    }

    /** Sets {@code expire_after}, and starts that lifetime now. */
    private Future<?> begin(KeeperStream stream, long lifetimeMs) {
        if (lifetimeMs != stream.settings().expireAfterMs() || stream.settings().expireAtMs() != Units.NONE) {
            return streams.update(
                    stream, Map.of(Setting.EXPIRE_AFTER, lifetimeMs, Setting.EXPIRE_AT, Units.NONE), null);
        }
        // The setting is unchanged, so only the lifetime's start moves. Skip the write if it would move very little.
        long nowMs = usesDuringJump.timeOfUse(stream);
        return nowMs - lifeSinceMs(stream) > Math.min(RENEWAL_MS, lifetimeMs / 4) || usesDuringJump.isSettling(stream)
                ? renewLifetime(stream, nowMs, 0)
                : Future.succeededFuture();
    }

    /**
     * Opens a stream if that is needed to know the time of its last append, and deletes the stream if it has expired.
     */
    private Future<Void> refreshAndExpire(StreamName name) {
        KeeperStream stream = streams.find(name);
        if (stream == null || expiresMs(stream) == Long.MAX_VALUE) {
            return Future.succeededFuture();
        }
        Future<Void> known = stream.isIdleAndWhole() ? Future.succeededFuture() : stream.open();
        return known.compose(opened -> Objects.requireNonNullElse(expireIfDue(stream), Future.succeededFuture()));
    }

    private KeeperStream existing(StreamName name) {
        KeeperStream stream = streams.find(name);
        if (stream == null || !StreamList.shows(stream)) {
            throw Problem.noStream(name);
        }
        return stream;
    }

    private long leftMs(KeeperStream stream) {
        long atMs = expiresMs(stream);
        return atMs == Long.MAX_VALUE ? Units.NONE : Math.max(0, atMs - clock.wallMs());
    }

    // ---- the record

    /** Writes to an adopted stream's record since when its key is missing, or that the key is back. */
    private Future<Void> recordKeyState(KeeperStream stream) {
        AdoptionSources.Key key = stream.adoption() == null ? AdoptionSources.Key.UNKNOWN : sources.key(stream);
        long goneMs = stream.entry.record().keyGoneMs();
        // Write nothing if the key's state is unknown or recorded already, or if the clock can't be trusted for the
        // time.
        if (key == AdoptionSources.Key.UNKNOWN
                || (key == AdoptionSources.Key.GONE) == (goneMs != 0)
                || (key == AdoptionSources.Key.GONE && !clock.doubt().isEmpty())
                || !clock.trouble().isEmpty()) {
            return Future.succeededFuture();
        }
        long nextMs = key == AdoptionSources.Key.GONE ? clock.wallMs() : 0;
        // The two zeros leave the times of the last write and the last read as they are.
        return streams.catalog.revise(stream.entry, record -> record.with(record.lifeAfter(0, 0, nextMs)));
    }

    /**
     * Writes to the stream's record whatever must be there before these events are appended. Returns null if nothing
     * must, as for almost all appends.
     */
    @Nullable
    Future<Void> prepare(KeeperStream stream, List<NewEvent> events) {
        if (Finish.ends(events) && !stream.life.mayEnd()) {
            // An opening looks for a finish only if the record allows one. Storing the lifetime's times, unchanged,
            // does that.
            Problem refusal = stream.life.refusalOfFinish();
            return refusal == null ? renewLifetime(stream, 0, 0) : Future.failedFuture(refusal);
        }
        // An imported id doesn't show when it was appended, and neither does an id during a jump of the clock. If the
        // stream has a lifetime, the record must hold that time.
        long lifetimeMs = stream.settings().lifetimeMs();
        if (lifetimeMs == Units.NONE
                || (events.get(0).importId() == null && clock.doubt().isEmpty())) {
            return null;
        }
        // Store a time ahead of the clock, so that the next appends needn't write. With a lead of 60 s, the record is
        // written again when less than 30 s of it is left. The stream can thus end late, but never early.
        long nowMs = usesDuringJump.timeOfUse(stream);
        long leadMs = Math.min(IMPORT_LEAD_MS, lifetimeMs / 4);
        return stream.entry.record().idleFromMs() >= nowMs + leadMs / 2 && !usesDuringJump.isSettling(stream)
                ? null
                : renewLifetime(stream, nowMs + leadMs, 0);
    }

    /** Stores the new time for a lifetime that a creation or a change has begun during a jump of the clock. */
    Future<Void> begun(KeeperStream stream) {
        return stream.settings().lifetimeMs() == Units.NONE || clock.doubt().isEmpty()
                ? Future.succeededFuture()
                : renewLifetime(stream, usesDuringJump.timeOfUse(stream), 0);
    }

    /**
     * Restarts a lifetime that counts from the last use, because the stream is being read. Stores a time ahead of the
     * clock, so that the next reads needn't write. Holds the lock of the stream's name, so that it can't race with an
     * expiry.
     */
    Future<Void> renew(KeeperStream stream) {
        if (!stream.settings().expiresFromUse() || coversRead(stream)) {
            return Future.succeededFuture();
        }
        long leadMs = Math.min(READ_LEAD_MS, stream.settings().expireAfterMs() / 4);
        return streams.nameLocks.run(
                stream.name(),
                () -> coversRead(stream) || !clock.trouble().isEmpty()
                        ? Future.succeededFuture()
                        : renewLifetime(stream, 0, usesDuringJump.timeOfUse(stream) + leadMs));
    }

    private boolean coversRead(KeeperStream stream) {
        return lifeSinceMs(stream) >= usesDuringJump.timeOfUse(stream) && !usesDuringJump.isSettling(stream);
    }

    /**
     * Restarts a lifetime that runs from the last use, if the creation was slow. Otherwise the creation itself would
     * use up a part of the lifetime. The caller holds the lock of the stream's name.
     */
    Future<Void> created(KeeperStream stream) {
        return stream.settings().expiresFromUse() && clock.wallMs() - stream.createdMs() > CREATION_MS
                ? renewLifetime(stream, clock.wallMs() + CREATION_MS, 0).otherwiseEmpty()
                : Future.succeededFuture();
    }

    /** Stores the times of the last write and the last read in the stream's record; 0 leaves a time as it is. */
    private Future<Void> renewLifetime(KeeperStream stream, long writeMs, long readMs) {
        return streams.catalog.revise(stream.entry, record -> record.with(record.lifeAfter(writeMs, readMs, 0)));
    }

    /** Lowers those times to the present, but not below {@code usedMs}, and has the deadlines computed again. */
    private Future<Void> lowerLifetime(KeeperStream stream, long usedMs) {
        return streams.nameLocks
                .run(
                        stream.name(),
                        () -> streams.catalog.revise(
                                stream.entry,
                                record -> record.with(record.lifeUntil(Math.max(usedMs, clock.wallMs())))))
                .onSuccess(lowered -> streams.report(stream));
    }
}
