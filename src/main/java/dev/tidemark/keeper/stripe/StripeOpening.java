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
 * Opens a stripe at its first use after a start. Reads the archive's watermark, fences the stripe above every id that
 * the previous process may have assigned, and loads the newest entries into memory. Older unfolded entries stay in
 * Redis, where the fold reads them. It also gathers the {@link StripeEvidence}, from which {@link LossRules} decides.
 * The fields that aren't private hold the result. On the keeper's event loop.
 *
 * <p>The <i>key</i> is the stripe's live log in Redis. The <i>stored acknowledgement</i> is the last acknowledged entry
 * as the data directory has it. The <i>free ordinal</i> is one that the stripe skips, to stand for an unknown number of
 * events that are lost at its end.
 */
public final class StripeOpening {
    private static final Logger LOG = LoggerFactory.getLogger(StripeOpening.class);
    /**
     * Maximum number of events that are loaded. If memory adapts to the readers ({@link TailDepth#followsReaders}),
     * fewer folded ones are enough.
     */
    private static final int NEWEST_EVENTS = 1_000;

    static final long NEWEST_BYTES = 1 << 20;

    private static final ArchivedState.Archived NOTHING =
            new ArchivedState.Archived(Position.ZERO, 0, 0, List.of(), Position.ZERO, null, Position.ZERO);

    private final StripeContext context;
    private final IdReservation reservation;
    private final StripeAppender appender;
    private final Mint mint;
    /** The failure of the stripe's last keeper in this process. */
    private final KeeperFailure lastFailure;

    private final LastAcknowledged.Stripe acknowledged;
    /** Null for a stream that was just created, which is opened without any request. */
    private @Nullable StripeEvidence evidence;

    /** The entries next to the end of the loss in the stream's record, at most one on each side. */
    private final List<Event> aroundRecorded = new ArrayList<>(0);

    private long newestBytes;

    /** The newest entry that was loaded; null if there is none. */
    private @Nullable Event last;
    /** True if events may be lost after the newest one that was found. */
    private boolean lacksEnd;

    /** True if Redis has gone back to a state from before the start, while the last acknowledged entry is uncertain. */
    private boolean isRedisOlder;

    public final ArchivedState.Archived archived;
    /** The newest entries, oldest first, without a hole; all unfolded ones if {@link #windowed}. */
    final Deque<Event> newest = new ArrayDeque<>();
    /** True if a new event may come below existing ones. */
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
     * The number of the key's events that share a Redis entry with a later event, because they lie in a pack. The next
     * append continues this count.
     */
    public long packed;
    /** Position of the key before the opening. */
    Position keyPosition = Position.ZERO;

    public Losses losses = Losses.NONE;

    /** True if the data directory shows a loss at the end even without the stream's record. */
    boolean isLossVisibleWithoutRecord;

    /** The stream's finish; null if it has none. Nothing can be lost after that. */
    @Nullable
    Finish finish;

    /** The highest writer's sequence that the newest events carry; null if they have none. */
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
                    // A stream that was idle has no keys in Redis. They are restored first, or the fence would take
                    // their absence for a loss.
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
     * event.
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

    /** Stores the newest entry that was found as the last acknowledged one. */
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
     * Fences the stripe. That isn't needed after a clean stop, or in a stream created since the start, because no write
     * of a previous process can still arrive. After a loss the fence is an ordinary id, which keeps the evidence of the
     * loss until an event follows.
     */
    private Future<StripeEvidence> fence() {
        // Choose the entry by which the key is recognized as this stripe's. The stored acknowledgement serves if it is
        // the stripe's last one, or isn't folded. Otherwise it may be trimmed by now, and proves nothing.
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
     * Fences a stripe that ends with a loss. This fence must not look like an ordinary one, so that Redis keeps
     * evidence of the loss. An opening that doesn't find the loss in the stream's record takes the key's last id as the
     * loss's end. So the fence is that very end if possible, and otherwise a higher id.
     */
    private Future<Void> fenceAtLoss(LiveLogState there, Position lost) {
        mint.startAfter(lost);
        // Avoid the sequence that is reserved for ordinary fences.
        Position end = Mint.isFence(lost) ? lost.previous() : lost;
        // The loss's end will do as the fence if it lies above all ids that may still arrive, from a failed keeper or
        // from the previous process. It must also lie above everything that Redis and the archive have.
        boolean isEnough = !lastFailure.happened()
                && !lost.isBefore(EventId.lastBefore(reservation.mintFromMs()))
                && !end.isBefore(there.lastGenerated())
                && end.isAfter(Position.max(archived.watermark(), there.last()));
        // The other fence carries a fingerprint of the loss's end. So compute that end as LossRules will: a loss at the
        // archive's end may widen it.
        Gap untold = archived.lossAtEnd();
        Position through = untold == null ? lost : Position.max(lost, untold.to());
        return appender.fence(context.stripe, isEnough ? end : mint.fenceAfterLoss(reservation.mintFromMs(), through));
    }

    // ---- evidence ----

    /** Asks Redis only for those facts that a rule needs, because most openings find nothing lost. */
    private Future<StripeEvidence> gather(LiveLogState there) {
        StripeEvidence first = evidence(new StripeEvidence.Key(there, 0, Position.ZERO));
        Future<Position> watermark = LossRules.needsCopiedWatermark(first)
                ? context.loop.archive.watermarkInRedis(context.stream)
                : Future.succeededFuture(Position.ZERO);
        return watermark.compose(
                copied -> (LossRules.needsNewestOrdinal(first) ? newestOrdinal() : Future.succeededFuture(0L))
                        .map(ordinal -> evidence(new StripeEvidence.Key(there, ordinal, copied))));
    }

    /** Moves lost entries that a restored Redis has brought back to quarantine, and then gathers the evidence again. */
    private Future<StripeEvidence> withoutReturned(StripeEvidence found) {
        LiveLogState key = found.key().state();
        return withRepeats(ReturnedEntryRules.of(archived, context.stream.stripes()), found)
                .compose(given -> given.isReturned(found.key().newestOrdinal(), key.last())
                        ? given.removeReturned(context, appender, key).compose(this::gather)
                        : Future.succeededFuture(found));
    }

    /**
     * Applies {@link ReturnedEntryRules#andRepeats}. The entries above the watermark are read only if the key ends inside
     * the recorded loss.
     */
    private Future<ReturnedEntryRules> withRepeats(ReturnedEntryRules given, StripeEvidence found) {
        StoredLoss loss = found.recorded();
        Position end = found.key().state().last();
        if (loss == null
                || !end.isAfter(Position.max(archived.watermark(), loss.from()))
                || end.isAfter(loss.through())) {
            return Future.succeededFuture(given);
        }
        // With a window, it is normal that an unfolded event has a lower ordinal than archived ones. The archive then
        // reports which lower ordinals it lacks, so repeats can be recognized. Once the window is removed, the archive
        // doesn't report that any more. So skip the rule if the entries are still sorted by a former window: it could
        // take them for repeats.
        boolean hasWindow = context.stream.settings().acceptanceWindowMs() > 0;
        return appender.range(context.stripe, archived.watermark(), Position.MAX, StripeContext.PAGE)
                .map(page -> hasWindow || areInOrder(page.events())
                        ? given.andRepeats(page.events(), archived, loss)
                        : given);
    }

    private static boolean areInOrder(Collection<Event> events) {
        return events.stream().allMatch(event -> event.id().equals(event.entry()));
    }

    /**
     * The rules that recognise a lost entry if it comes back, from the ordinals that the archive and this opening have
     * assigned.
     */
    ReturnedEntryRules returnedRules() {
        // `found` is the newest entry that exists. The loaded one may be newer than the evidence, because an append of
        // the previous process may have arrived just before the fence.
        Position found = Position.max(
                evidence == null ? Position.ZERO : evidence.newest(), last == null ? Position.ZERO : last.entry());
        // New ordinals belong to entries above lastPossible, and no entry lies between `found` and that position.
        ReturnedEntryRules given = ReturnedEntryRules.of(archived, context.stream.stripes())
                .and(lastOrdinal + 1, lastPossible)
                .andNoneBetween(found, lastPossible);
        // If events already follow an older loss, its free ordinal and all higher ones belong to these events. An entry
        // with such an ordinal before the first of them has returned from that loss.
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
        // The start may suspect that all streams of the shard, or this member, have lost events before some time. If
        // Redis has gone back, that applies to everything before this start.
        long suspectedMs =
                Math.max(reservation.lostBelowMs(stream.record()), member == null ? 0 : member.lostBelowMs());
        return new StripeEvidence(
                new Stripe(index, stream.stripes(), stream.isYoung(), stream.createdHere() || finish != null),
                new Start(
                        EventId.lastBefore(reservation.startMs()),
                        reservation.isAllFolded(),
                        EventId.lastBefore(Math.max(suspectedMs, isRedisOlder ? reservation.startMs() : 0))),
                archived,
                new Acknowledged(acknowledged.entry(), acknowledged.ordinal(), isLastKnown()),
                stream.record().loss(index),
                key);
    }

    /** Reads the entries around the end of the recorded loss, which may be older than those that are loaded. */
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
        int count = newest.isEmpty() ? TailDepth.SHORT : StripeContext.PAGE;
        return appender.rangeReverse(context.stripe, below, Position.ZERO, count)
                .compose(page -> {
                    for (Event event : page.events()) {
                        newest.addFirst(event);
                        byte[] payload = event.payload();
                        newestBytes += ChunkBuilder.slabBytesMax(event.type(), payload, 0, payload.length);
                    }
                    // Stop at a limit. If memory adapts to the readers, also stop once the load has reached folded
                    // events.
                    boolean enough = newest.size() >= NEWEST_EVENTS
                            || newestBytes >= NEWEST_BYTES
                            || (TailDepth.followsReaders(context)
                                    && !page.last().isAfter(archived.watermark())
                                    && !newest.isEmpty());
                    return page.full() && !enough ? loadNewest(page.last()) : Future.succeededFuture(!page.full());
                });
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
     * Drops loaded events that don't adjoin the later ones; true if there were any. There are two causes. If Redis came
     * back with less than was folded, its archived entries end before the watermark. And entries from before a loss may
     * have returned, with ordinals that the archive has for other events.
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

    private void takeUnfolded() {
        windowed = true;
        last = newest.peekLast();
        newest.forEach(event -> lastOrdinal = Math.max(lastOrdinal, event.ordinal()));
        // A lost event that has returned at or below the watermark can't be archived, so it still counts as missing.
        newest.removeIf(event -> !event.id().isAfter(archived.watermark()) && !archived.accountsFor(event.ordinal()));
        // The rules need the ordinals of the folded events that were loaded. Memory doesn't, so they go afterwards.
        decide(archived.unarchivedAfter());
        newest.removeIf(event -> !event.id().isAfter(archived.watermark()));
    }

    /**
     * Determines the finish, the losses, and where new ids begin.
     *
     * @param after position below the events that follow {@link #floorOrdinal}
     */
    private void decide(Position after) {
        finish = finish == null ? Finish.of(last) : finish;
        sequence = WriterOrder.higher(sequence, last == null ? null : last.sequence());
        lacksEnd &= finish == null;
        if (evidence != null) {
            Position lastId = Position.max(mint.last(), EventId.lastBefore(reservation.mintFromMs()));
            Loaded loaded = new Loaded(newest, windowed, after, floorOrdinal, lastOrdinal, aroundRecorded, lastId);
            losses = LossRules.losses(evidence, loaded, finish != null);
            isLossVisibleWithoutRecord = LossRules.isVisibleWithoutRecord(evidence);
        }
        if (!lacksEnd && !losses.all().isEmpty()) {
            LOG.warn("stripe {}: acknowledged events are missing: {}", context.stripe, losses.ofAcknowledged());
        }
        lastPossible = Position.max(mint.last(), losses.through());
    }
}
