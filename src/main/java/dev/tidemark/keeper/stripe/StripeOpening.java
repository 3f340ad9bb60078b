package dev.tidemark.keeper.stripe;

import dev.tidemark.catalog.StoredLoss;
import dev.tidemark.event.Event;
import dev.tidemark.event.Finish;
import dev.tidemark.event.WriterOrder;
import dev.tidemark.event.chunk.ChunkBuilder;
import dev.tidemark.event.id.EventId;
import dev.tidemark.event.id.Gap;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.Problem;
import dev.tidemark.event.settings.Membership;
import dev.tidemark.keeper.ArchivedState;
import dev.tidemark.keeper.IdReservation;
import dev.tidemark.keeper.KeeperStream;
import dev.tidemark.keeper.LastAcknowledged;
import dev.tidemark.keeper.stripe.StripeEvidence.Acknowledged;
import dev.tidemark.keeper.stripe.StripeEvidence.Loaded;
import dev.tidemark.keeper.stripe.StripeEvidence.Start;
import dev.tidemark.keeper.stripe.StripeEvidence.Stripe;
import dev.tidemark.livelog.LiveLogPage;
import dev.tidemark.livelog.LiveLogState;
import dev.tidemark.livelog.StripeAppender;
import dev.tidemark.livelog.StripeAppender.ExpectedEntry;
import dev.tidemark.stream.FoldStatus;
import dev.tidemark.stream.Losses;
import io.vertx.core.Future;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Deque;
import java.util.Iterator;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Opens a stripe at its first use after a start: finds out where the stripe ends, and which events are lost. One object
 * serves one opening, and its non-private fields hold the result. On the keeper's event loop.
 *
 * <ol>
 *   <li>Read the archive's end: the watermark and the last ordinal.
 *   <li>Gather the {@link StripeEvidence} from the <i>key</i>, the stripe's live log in Redis, and from the data
 *       directory.
 *   <li>Fence the key above every id that the previous process may have assigned. From now on, no late append can
 *       change the key.
 *   <li>Load the key's newest entries. Older unfolded entries stay in Redis, where the fold reads them.
 *   <li>Let {@link LossRules} decide what is lost, and determine where new ids and ordinals begin.
 * </ol>
 *
 * <p>Usually nothing is lost, and that is all. The rest of the class deals with losses, in these terms:
 *
 * <ul>
 *   <li>The <i>stored acknowledgement</i> is the stripe's last acknowledged entry, as noted in the data directory. If
 *       neither Redis nor the archive has that entry, events are lost. The note is <i>uncertain</i> if later entries
 *       may have been acknowledged too, as after a crash of the machine.
 *   <li>A <i>loss at the end</i> lies after the newest event that is left, so the number of lost events is unknown. The
 *       stripe skips one ordinal to stand for them, the <i>free ordinal</i>. If event 7 is the newest that is left, 8
 *       stays free and the next event gets 9.
 *   <li>The <i>recorded loss</i> is one that an earlier opening has written to the stream's record.
 *   <li>A <i>returned entry</i> was lost, and is back because Redis was restored from a backup. If its ordinal belongs
 *       to another event by now, the entry must be removed.
 * </ul>
 */
public final class StripeOpening {
    private static final Logger LOG = LoggerFactory.getLogger(StripeOpening.class);
    /**
     * The load stops at this number of events. If memory keeps only as many events as readers ask for
     * ({@link TailDepth#followsReaders}), the load may stop earlier.
     */
    private static final int NEWEST_EVENTS = 1_000;

    /** The load also stops at this number of bytes. */
    static final long NEWEST_BYTES = 1 << 20;

    /** The state of an empty archive. */
    private static final ArchivedState.Archived NOTHING =
            new ArchivedState.Archived(Position.ZERO, 0, 0, List.of(), Position.ZERO, null, Position.ZERO);

    private final StripeContext context;
    /** Knows how the previous process ended, and how high its ids may have been. */
    private final IdReservation reservation;

    private final StripeAppender appender;
    /** Tracks the highest id that may be in use, and makes the fence. This isn't the mint that numbers new events. */
    private final Mint mint;
    /** The failure of the stripe's last keeper in this process. */
    private final KeeperFailure lastFailure;

    /** The stored acknowledgement. */
    private final LastAcknowledged.Stripe acknowledged;
    /** Null for a stream that was just created, which is opened without any request. */
    private @Nullable StripeEvidence evidence;

    /**
     * The last entry up to the end of the recorded loss, and the first one after it, as far as they exist. They show
     * whether events were appended after that loss.
     */
    private final List<Event> aroundRecorded = new ArrayList<>(0);

    private long newestBytes;

    /** The newest entry that was loaded; null if there is none. */
    private @Nullable Event last;
    /** True if events may be lost after the newest one that was found. */
    private boolean lacksEnd;

    /**
     * True if Redis as a whole has gone back to an older state. Only determined if the stored acknowledgement is
     * uncertain.
     */
    private boolean isRedisOlder;

    // The result.
    public final ArchivedState.Archived archived;
    /** The newest entries, oldest first, without a hole; all unfolded ones if {@link #windowed}. */
    final Deque<Event> newest = new ArrayDeque<>();
    /**
     * True if the stripe needs an acceptance window in memory: the stream has one, or the loaded entries were sorted by
     * one that was removed since.
     */
    boolean windowed;
    /** Position above which memory is complete. */
    Position floor;
    /** Ordinal of the newest event at or below the floor. */
    long floorOrdinal;
    /** Id of the newest event; the watermark if {@link #windowed}. */
    Position tail;
    /** Ordinal of the newest event. */
    public long lastOrdinal;
    /** Position above which new ids begin. */
    public Position lastPossible = Position.ZERO;
    /**
     * The number of the key's events that have no Redis entry of their own: a pack of 100 events is one entry, and
     * counts as 99. The next append continues this count.
     */
    public long packed;
    /** The key's last id before this opening's fence. */
    Position keyPosition = Position.ZERO;

    public Losses losses = Losses.NONE;

    /** The stream's finish; null if it has none. Nothing can be lost after that. */
    @Nullable
    Finish finish;

    /**
     * The highest sequence of the newest events; null if they have none. This is a text that a client may attach to its
     * appends, and that must rise. It is unrelated to the sequence in an id.
     */
    public @Nullable String sequence;

    private StripeOpening(
            StripeContext context,
            StripeAppender appender,
            ArchivedState.Archived archived,
            KeeperFailure lastFailure) {
        this.context = context;
        this.reservation = context.loop.reservation;
        this.appender = appender;
        this.archived = archived;
        this.lastFailure = lastFailure;
        this.acknowledged = context.acknowledged;
        this.floor = archived.watermark();
        this.floorOrdinal = archived.lastOrdinal();
        this.tail = archived.watermark();
        this.lastOrdinal = archived.lastOrdinal();
        this.mint = new Mint(context.stream.node(context.stripe.index()));
        mint.startAfter(Position.max(archived.watermark(), lastFailure.lastId()));
        mint.startAfter(acknowledged.entry());
    }

    /** True if the connection has broken since the fence. */
    boolean isCutOff() {
        return !appender.equals(context.loop.appender());
    }

    /**
     * Runs the steps of the class comment.
     *
     * @param before the failure of the stripe's last keeper in this process; {@link KeeperFailure#NONE} usually
     */
    static Future<StripeOpening> open(StripeContext context, KeeperFailure before) {
        StripeAppender appender = context.loop.appender();
        if (appender == null) {
            return Future.failedFuture(Problem.unavailable(Problem.Stored.NO, "the live log can't be reached"));
        }
        // A young stream that this process has created within the last second has an empty key, so no request is
        // needed. That doesn't hold if an earlier keeper of the stripe has failed, because it may have appended.
        boolean isJustCreated =
                context.stream.isNewAndYoung() && Math.abs(context.clock.wallMs() - context.stream.createdMs()) < 1_000;
        if (isJustCreated && !before.happened()) {
            StripeOpening empty = new StripeOpening(context, appender, NOTHING, before);
            empty.takeNewest(/* loadedAll= */ true);
            return Future.succeededFuture(empty);
        }
        return context.loop
                .archive
                .recover(context.stream, context.stripe.index())
                .compose(archived -> {
                    StripeOpening opening = new StripeOpening(context, appender, archived, before);
                    // The keys of an idle stream may have been removed from Redis. They are restored first, or their
                    // absence would count as a loss.
                    return opening.findArchivedFinish()
                            .compose(checked ->
                                    context.stream.idleState().restoreKeys(context.stream, archived.watermark()))
                            .compose(restored -> opening.fence())
                            .compose(opening::findEventsAroundRecorded)
                            .compose(found -> opening.load())
                            .map(opening);
                });
    }

    /**
     * Reads the finish and the sequence from the archive's newest event, because Redis may have lost or trimmed that
     * event. The read is skipped if the stream's record shows that the stream can't have a finish.
     */
    private Future<Void> findArchivedFinish() {
        return !context.stream.life.mayEnd() || archived.watermark().equals(Position.ZERO)
                ? Future.succeededFuture()
                : context.loop.archive.newest(context.stream).map(newestArchived -> {
                    finish = Finish.of(newestArchived);
                    sequence = newestArchived == null ? null : newestArchived.sequence();
                    return null;
                });
    }

    /** Updates the stored acknowledgement to the newest entry that was found. */
    void noteNewest() {
        Position entry = last == null ? Position.ZERO : last.entry();
        // A crash of the machine may have lost the stored acknowledgement entirely. Its ordinal is negative then.
        boolean wasCertain = acknowledged.ordinal() >= 0 && acknowledged.isCertain();
        if (acknowledged.ordinal() < 0 || entry.isAfter(acknowledged.entry())) {
            acknowledged.acknowledged(entry, last == null ? 0 : last.ordinal());
        }
        // After a loss at the end, later entries than the stored one may have been acknowledged. So an uncertain value
        // stays uncertain until the next append.
        acknowledged.setCertain(!lacksEnd || wasCertain);
    }

    /**
     * The start and size of the live log as this opening has found them, which saves later requests to Redis. Null
     * unless the stream has one stripe, no window and no loss, and the key ended with the newest loaded entry.
     */
    FoldStatus.@Nullable LiveLog liveLog() {
        LiveLogState key = evidence == null ? null : evidence.key().state();
        boolean isPlain =
                context.stream.stripes() == 1 && !windowed && losses.all().isEmpty();
        return isPlain && key != null && last != null && key.last().equals(last.entry())
                ? new FoldStatus.LiveLog(key.first(), key.length(), key.bytes(), lastOrdinal)
                : null;
    }

    /** True if the stored last acknowledgement is certainly the stripe's last. */
    private boolean isLastKnown() {
        return reservation.acknowledged().isExact() && acknowledged.isCertain();
    }

    // ---- fence ----

    /**
     * Steps 2 and 3: gathers the evidence, removes returned entries, and fences the stripe. The evidence comes first,
     * because the fence overwrites the key's last id.
     */
    private Future<StripeEvidence> fence() {
        // Another program may have put its own key under this name. The stripe's own key is recognized by the stored
        // acknowledgement, if that entry is the stripe's last one or isn't folded. Otherwise the entry may be trimmed
        // by now, and proves nothing.
        boolean mustBeThere = isLastKnown() || acknowledged.ordinal() > archived.lastOrdinal();
        ExpectedEntry expected = mustBeThere ? acknowledged.expected() : ExpectedEntry.NONE;
        // An uncertain acknowledgement can't show that Redis has lost the newest entries. Then ask whether Redis as a
        // whole has gone back to an older state.
        Future<Boolean> wentBack = acknowledged.isCertain()
                ? Future.succeededFuture(false)
                : reservation.acknowledged().isRedisOlder();
        return new LastIdRepair(context, appender, mint, reservation.furthestMs(), expected)
                .startAbove()
                .compose(there ->
                        wentBack.onSuccess(older -> isRedisOlder = older).map(there))
                .compose(this::gather)
                .compose(this::withoutReturned)
                .compose(found -> {
                    evidence = found;
                    keyPosition = found.key().state().lastGenerated();
                    packed = found.key().state().packed();
                    return fence(found).map(found);
                });
    }

    /**
     * Sets the fence that the evidence calls for. Usually none is needed after a clean stop, or in a stream that was
     * created since the start, because no append of a previous process can still arrive.
     */
    private Future<Void> fence(StripeEvidence found) {
        Position lost = LossRules.lostAtEnd(found);
        lacksEnd = !lost.equals(Position.ZERO);
        if (lacksEnd) {
            LOG.warn(
                    "stripe {}: what was acknowledged between {} and {} may be lost",
                    context.stripe,
                    archived.watermark(),
                    lost);
            return fenceAtLoss(found.key().state(), lost);
        }
        return reservation.needsFence(context.stream.createdHere())
                        || lastFailure.happened()
                        || LossRules.olderKeyNeedsFence(found)
                ? appender.fence(context.stripe, mint.fence(reservation.startMs()))
                : Future.succeededFuture();
    }

    /**
     * Fences a stripe that has a loss at its end. An ordinary fence would show the next opening that nothing is
     * missing. So this fence looks like the id of an entry that is gone. If the loss never reaches the stream's record,
     * the next opening still reports a loss up to that id.
     *
     * <p>The best fence is therefore the loss's end itself, because the gap then stays the same. If that is too low to
     * refuse all late appends, the fence is a higher id with the loss's fingerprint.
     *
     * @param there the key's state
     * @param lost the end of the loss
     */
    private Future<Void> fenceAtLoss(LiveLogState there, Position lost) {
        mint.startAfter(lost);
        // Avoid the sequence that is reserved for ordinary fences.
        Position end = Mint.isFence(lost) ? lost.previous() : lost;
        // The loss's end is high enough as the fence if, line by line: no failed keeper has appends under way; the
        // previous process has assigned no id above it; the key's last id isn't above it; and no existing event is at
        // or above it.
        boolean isEnough = !lastFailure.happened()
                && !lost.isBefore(EventId.lastBefore(reservation.mintFromMs()))
                && !end.isBefore(there.lastGenerated())
                && end.isAfter(Position.max(archived.watermark(), there.last()));
        // The higher fence carries a hash of the loss's end, which must match the end that LossRules will report. If
        // the archive ends with the record of an earlier loss, LossRules joins both losses. So do the same here.
        Gap archivedLoss = archived.lossAtEnd();
        Position through = archivedLoss == null ? lost : Position.max(lost, archivedLoss.to());
        return appender.fence(context.stripe, isEnough ? end : mint.fenceAfterLoss(reservation.mintFromMs(), through));
    }

    // ---- evidence ----

    /**
     * Builds the evidence from the key's state. Three further facts cost a request each: Redis's copy of the watermark,
     * the ordinal of the key's newest entry, and the newest entry at the last fence. They are fetched only if a rule
     * needs them.
     */
    private Future<StripeEvidence> gather(LiveLogState there) {
        StripeEvidence first = evidence(new StripeEvidence.Key(there, 0, Position.ZERO, Position.ZERO));
        Future<Position> watermark = LossRules.needsCopiedWatermark(first)
                ? context.loop.archive.watermarkInRedis(context.stream)
                : Future.succeededFuture(Position.ZERO);
        Future<Position> atFence = LossRules.needsNewestAtFence(first)
                ? appender.newestAtFence(context.stripe)
                : Future.succeededFuture(Position.ZERO);
        return watermark.compose(copied -> atFence.compose(
                fenced -> (LossRules.needsNewestOrdinal(first) ? newestOrdinal() : Future.succeededFuture(0L))
                        .map(ordinal -> evidence(new StripeEvidence.Key(there, ordinal, copied, fenced)))));
    }

    /** If the key ends with returned entries, moves them to quarantine, and gathers the evidence again. */
    private Future<StripeEvidence> withoutReturned(StripeEvidence found) {
        LiveLogState key = found.key().state();
        return withRepeats(ReturnedEntryRules.of(archived, context.stream.stripes()), found)
                .compose(given -> given.isReturned(found.key().newestOrdinal(), key.last())
                        ? given.removeReturned(context, appender, key).compose(this::gather)
                        : Future.succeededFuture(found));
    }

    /**
     * Extends the rules for returned entries by a rare case: entries above the watermark that repeat archived ordinals
     * ({@link ReturnedEntryRules#andRepeats}). That costs a read, so it is done only if the key's newest entry lies
     * inside the recorded loss.
     */
    private Future<ReturnedEntryRules> withRepeats(ReturnedEntryRules given, StripeEvidence found) {
        StoredLoss loss = found.recorded();
        Position end = found.key().state().last();
        if (loss == null
                || !end.isAfter(Position.max(archived.watermark(), loss.from()))
                || end.isAfter(loss.through())) {
            return Future.succeededFuture(given);
        }
        // A window lets event 8 be archived before event 7, so a low ordinal alone is no repeat. While the stream has a
        // window, `archived` lists such missing ordinals, and 7 is recognized as new. After the window was removed,
        // that list may be empty, and 7 would be taken for a repeat. So skip the rule if the stream has no window, but
        // its entries were sorted by one.
        boolean hasWindow = context.stream.settings().acceptanceWindowMs() > 0;
        return appender.range(context.stripe, archived.watermark(), Position.MAX, StripeContext.PAGE)
                .map(page -> hasWindow || areInOrder(page.events())
                        ? given.andRepeats(page.events(), archived, loss)
                        : given);
    }

    /** True if no acceptance window has moved any of these events: each id equals its entry id. */
    private static boolean areInOrder(Collection<Event> events) {
        return events.stream().allMatch(event -> event.id().equals(event.entry()));
    }

    /**
     * The rules by which the keeper recognizes returned entries later, if Redis is restored while the stripe is open.
     */
    ReturnedEntryRules returnedRules() {
        // `found` is the newest entry that exists. The loaded one may be newer than the evidence, because an append of
        // the previous process may have arrived just before the fence.
        Position found = Position.max(
                evidence == null ? Position.ZERO : evidence.newest(), last == null ? Position.ZERO : last.entry());
        // Add two rules. All ordinals after lastOrdinal will be assigned to entries above lastPossible. And the stripe
        // has no entry at all between `found` and lastPossible.
        ReturnedEntryRules given = ReturnedEntryRules.of(archived, context.stream.stripes())
                .and(lastOrdinal + 1, lastPossible)
                .andNoneBetween(found, lastPossible);
        // A third rule applies if events already follow the recorded loss. Example: 8 is the free ordinal, and the
        // first event after the loss has 9. An entry before that event with ordinal 8 or higher is then a returned one.
        long free = losses.freeOrdinal();
        return free > 0 && free < lastOrdinal && !aroundRecorded.isEmpty()
                ? given.and(
                        free,
                        aroundRecorded.get(aroundRecorded.size() - 1).entry().previous())
                : given;
    }

    private Future<Long> newestOrdinal() {
        return appender.rangeReverse(context.stripe, Position.MAX, Position.ZERO, 1)
                .map(page -> page.events().isEmpty() ? 0L : page.events().get(0).ordinal());
    }

    private StripeEvidence evidence(StripeEvidence.Key key) {
        KeeperStream stream = context.stream;
        int index = context.stripe.index();
        Membership member = stream.membership();
        // Some losses aren't found for one stripe, but for the whole shard or member, for example because the data
        // directory is an older copy. Any event before suspectedMs may be lost then. If Redis has gone back to an older
        // state, that holds for any event before this start.
        long suspectedMs =
                Math.max(reservation.lostBelowMs(stream.record()), member == null ? 0 : member.lostBelowMs());
        suspectedMs = Math.max(suspectedMs, acknowledged.lostBelowMs());
        return new StripeEvidence(
                new Stripe(index, stream.stripes(), stream.isYoung(), stream.createdHere() || finish != null),
                new Start(
                        EventId.lastBefore(reservation.startMs(stream.id())),
                        reservation.isAllFolded(),
                        EventId.lastBefore(Math.max(suspectedMs, isRedisOlder ? reservation.startMs() : 0))),
                archived,
                new Acknowledged(acknowledged.entry(), acknowledged.ordinal(), isLastKnown()),
                stream.record().loss(index),
                key);
    }

    /**
     * Fills {@link #aroundRecorded}. That takes separate reads, because these entries may be older than the loaded
     * ones.
     */
    private Future<?> findEventsAroundRecorded(StripeEvidence found) {
        StoredLoss gap = LossRules.mayBeFollowed(found);
        if (gap == null) {
            return Future.succeededFuture();
        }
        Future<LiveLogPage> below =
                appender.rangeReverse(context.stripe, gap.through().next(), Position.ZERO, 1);
        Future<LiveLogPage> above = appender.range(context.stripe, gap.through(), Position.MAX, 1);
        return Future.all(below, above)
                .onSuccess(both -> Stream.of(below, above)
                        .forEach(
                                page -> page.result().events().stream().limit(1).forEach(aroundRecorded::add)));
    }

    // ---- load ----

    /**
     * Steps 4 and 5: loads the newest entries, or all unfolded ones if a window has sorted them, and derives the
     * result.
     */
    private Future<Void> load() {
        if (context.stream.settings().acceptanceWindowMs() > 0) {
            return loadUnfolded();
        }
        return loadNewest(Position.MAX).compose(whole -> {
            // Entries are out of order if the stream had an acceptance window until shortly before its last process
            // ended.
            if (!areInOrder(newest)) {
                return loadUnfolded();
            }
            takeNewest(whole);
            return Future.succeededFuture();
        });
    }

    /** Reads backwards until enough is loaded; true if the whole live log was read. */
    private Future<Boolean> loadNewest(Position below) {
        // The first page is short, because the entries' size isn't known yet.
        int count = newest.isEmpty() ? firstPageEvents() : StripeContext.PAGE;
        return appender.rangeReverse(context.stripe, below, Position.ZERO, count)
                .compose(page -> {
                    for (Event event : page.events()) {
                        newest.addFirst(event);
                        byte[] payload = event.payload();
                        newestBytes += ChunkBuilder.slabBytesMax(event.type(), payload, 0, payload.length);
                    }
                    // Stop at a limit. If memory keeps only as many events as readers ask for, also stop once the load
                    // has reached folded events.
                    boolean enough = newest.size() >= NEWEST_EVENTS
                            || newestBytes >= NEWEST_BYTES
                            || (TailDepth.followsReaders(context)
                                    && !page.last().isAfter(archived.watermark())
                                    && !newest.isEmpty());
                    return page.full() && !enough ? loadNewest(page.last()) : Future.succeededFuture(!page.full());
                });
    }

    /** A short tail for a reader that waits. Other callers need only the unfolded events, and the one before them. */
    private int firstPageEvents() {
        if (context.published.readDepth > 0 || !TailDepth.followsReaders(context) || !isLastKnown()) {
            return TailDepth.SHORT;
        }
        return (int) Math.min(TailDepth.SHORT, 1 + Math.max(0, acknowledged.ordinal() - archived.lastOrdinal()));
    }

    /**
     * Derives the result from the loaded entries of a stream without a window.
     *
     * @param loadedAll true if these are all entries of the live log
     */
    private void takeNewest(boolean loadedAll) {
        boolean all = dropNonAdjoining() || loadedAll;
        last = newest.peekLast();
        Event first = newest.peekFirst();
        // Find the floor. If the whole live log was loaded and begins above the watermark, memory continues the
        // archive, and the floor is the watermark. Otherwise it lies just below the first loaded event.
        boolean joinsArchive = first == null || (all && first.id().isAfter(archived.watermark()));
        floor = joinsArchive ? archived.watermark() : first.id().previous();
        floorOrdinal = joinsArchive ? archived.endOrdinal() : first.ordinal() - 1;
        for (Event event : newest) {
            lastOrdinal = Math.max(lastOrdinal, event.ordinal());
            tail = Position.max(tail, event.id());
        }
        decide(joinsArchive ? archived.unarchivedAfter() : floor);
    }

    /**
     * Drops the oldest loaded events if they would put a hole or a wrong event into memory. Returns true if any were
     * dropped. Only folded events are concerned, and there are two causes:
     *
     * <ul>
     *   <li>Redis went back to an older state. Say that the archive ends with ordinal 50, and the key has 39, 40 and
     *       then 51. Memory must not have 39 and 40 without 41 to 50.
     *   <li>Returned entries have ordinals that the archive has for other events.
     * </ul>
     */
    private boolean dropNonAdjoining() {
        long next = archived.lastOrdinal();
        StoredLoss loss = evidence == null ? null : evidence.recorded();
        int joined = newest.size();
        // Go from the newest event backwards. Events above the watermark stay. Folded ones stay only while they count
        // down from the archive's last ordinal, such as 50, 49, 48, and don't lie inside the recorded loss. `joined`
        // ends as the number of oldest events to drop.
        Iterator<Event> falling = newest.descendingIterator();
        while (falling.hasNext()) {
            Event event = falling.next();
            if (!event.id().isAfter(archived.watermark())) {
                if (event.ordinal() != next
                        || (loss != null
                                && loss.ordinal() <= event.ordinal()
                                && !event.id().isAfter(loss.through()))) {
                    break;
                }
                next--;
            }
            joined--;
        }
        for (int i = joined; i > 0; i--) {
            newest.removeFirst();
        }
        return joined > 0;
    }

    /** Loads all unfolded entries. A stripe with a window needs them in memory, because they don't stand in id order. */
    private Future<Void> loadUnfolded() {
        newest.clear();
        return context.read(appender, archived.watermark(), Position.MAX, newest::add)
                .compose(read -> {
                    takeUnfolded();
                    return Future.succeededFuture();
                });
    }

    /** Derives the result from the loaded entries of a stripe with a window. */
    private void takeUnfolded() {
        windowed = true;
        last = newest.peekLast();
        newest.forEach(event -> lastOrdinal = Math.max(lastOrdinal, event.ordinal()));
        // A returned entry may have an id at or below the watermark although it was never archived. The fold can't
        // archive it any more. Drop it, so that its ordinal counts as missing.
        newest.removeIf(event -> !event.id().isAfter(archived.watermark()) && !archived.accountsFor(event.ordinal()));
        // LossRules needs the ordinals of all loaded events, also of folded ones. Memory takes only the unfolded ones.
        decide(archived.unarchivedAfter());
        newest.removeIf(event -> !event.id().isAfter(archived.watermark()));
    }

    /**
     * Determines the finish, the losses, and where new ids begin.
     *
     * @param after a position below all events with an ordinal above {@link #floorOrdinal}. If the first of these
     *     events is lost, the gap begins there
     */
    private void decide(Position after) {
        finish = finish == null ? Finish.of(last) : finish;
        sequence = WriterOrder.higher(sequence, last == null ? null : last.sequence());
        lacksEnd &= finish == null;
        if (evidence != null) {
            Position lastId = Position.max(mint.last(), EventId.lastBefore(reservation.mintFromMs()));
            Loaded loaded = new Loaded(newest, windowed, after, floorOrdinal, lastOrdinal, aroundRecorded, lastId);
            losses = LossRules.losses(evidence, loaded, finish != null);
        }
        if (!lacksEnd && !losses.all().isEmpty()) {
            LOG.warn("stripe {}: acknowledged events are missing: {}", context.stripe, losses.ofAcknowledged());
        }
        lastPossible = Position.max(mint.last(), losses.through());
    }
}
