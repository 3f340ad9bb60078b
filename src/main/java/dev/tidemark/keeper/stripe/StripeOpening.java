package dev.tidemark.keeper.stripe;

import dev.tidemark.catalog.StoredLoss;
import dev.tidemark.event.Event;
import dev.tidemark.event.Finish;
import dev.tidemark.event.WriterOrder;
import dev.tidemark.event.chunk.ChunkBuilder;
import dev.tidemark.event.id.EventId;
import dev.tidemark.event.id.Gap;
import dev.tidemark.event.id.OrdinalRange;
import dev.tidemark.event.id.OrdinalSet;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.Problem;
import dev.tidemark.event.settings.Membership;
import dev.tidemark.keeper.ArchivedState;
import dev.tidemark.keeper.IdReservation;
import dev.tidemark.keeper.LastAcknowledged;
import dev.tidemark.livelog.LiveLogPage;
import dev.tidemark.livelog.LiveLogState;
import dev.tidemark.livelog.StripeAppender;
import dev.tidemark.livelog.StripeAppender.Witness;
import dev.tidemark.stream.FoldStatus;
import io.vertx.core.Future;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Iterator;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Opens a stripe at its first use after a start. Asks the archive for W, fences the stripe above everything that the predecessor may have
 * minted, and loads the newest entries into memory. Older unfolded entries stay in Redis, where the fold reads them. The fields that others
 * see are the result. On the keeper's event loop.
 */
public final class StripeOpening {
    private static final Logger LOG = LoggerFactory.getLogger(StripeOpening.class);
    /** Most events that are loaded. Where memory follows the readers, a short tail is enough of the folded ones. */
    private static final int NEWEST_EVENTS = 1_000;

    static final long NEWEST_BYTES = 1 << 20;

    private static final ArchivedState.Archived NOTHING =
            new ArchivedState.Archived(Position.ZERO, 0, 0, List.of(), Position.ZERO, null, Position.ZERO);

    private final StripeContext context;
    private final IdReservation reservation;
    private final StripeAppender appender;
    private final Mint mint;
    /** The failure of the stripe's last keeper in this process. */
    private final Breakdown before;

    private final LastAcknowledged.Stripe acknowledged;
    /** The loss in the record, as long as nothing shows that it is archived, or that its events are back. */
    private @Nullable StoredLoss stored;

    /** True if events follow the ordinal that the stored loss has left free. */
    private boolean isFollowed;

    /** The highest other ordinal that is missing before an event; 0 if there is none. */
    private long lastHole;

    private long newestBytes;
    private @Nullable Event last;
    private @Nullable LiveLogState key;
    /** A watermark up to which entries may have been trimmed; {@link Position#ZERO} if that needn't be known. */
    private Position trimmed = Position.ZERO;

    public final ArchivedState.Archived archived;
    /** The newest entries, oldest first, without a hole; all unfolded ones if {@link #windowed}. */
    final Deque<Event> newest = new ArrayDeque<>();
    /** True if a new event may come below existing ones. */
    boolean windowed;
    /** Position above which memory is complete. */
    Position floor;
    /** Ordinal of the newest event at or below the floor. */
    long floorOrdinal;
    /** Id of the newest event; W if {@link #windowed}. */
    Position tail;
    /** Ordinal of the newest event. */
    public long lastOrdinal;
    /** Position above which new ids begin. */
    public Position lastPossible = Position.ZERO;
    /** See {@link dev.tidemark.livelog.NewEntries#packedBefore}. */
    public long packed;
    /** Position of the key before the opening. */
    Position keyPosition = Position.ZERO;
    /** Last position of events that may be lost after all others; {@link Position#ZERO} if nothing suggests a loss. */
    private Position lost = Position.ZERO;
    /** Last position of missing events, at the end or before it; {@link Position#ZERO} if none are missing. */
    public Position missingThrough = Position.ZERO;
    /** Position below all missing events. */
    public Position missingAfter = Position.ZERO;

    /** The missing events as the record must have them; null if there are none, or if events mark both ends. */
    public @Nullable StoredLoss loss;

    /** See {@link dev.tidemark.keeper.KeeperStream.Stripe#isLossWitnessed}. */
    boolean isWitnessed;

    /** The stream's finish; null if it has none. Nothing can be lost after that. */
    @Nullable
    Finish finish;

    /** The highest sequence that the newest events tell; null if they have none. */
    public @Nullable String sequence;

    private StripeOpening(
            StripeContext context, StripeAppender appender, ArchivedState.Archived archived, Breakdown before) {
        this.context = context;
        this.reservation = context.loop.reservation;
        this.appender = appender;
        this.archived = archived;
        this.before = before;
        this.acknowledged = context.acknowledged;
        this.floor = archived.watermark();
        this.floorOrdinal = archived.lastOrdinal();
        this.tail = archived.watermark();
        this.lastOrdinal = archived.lastOrdinal();
        this.mint = new Mint(context.stream.node(context.stripe.index()));
        mint.startAfter(Position.max(archived.watermark(), before.lastId()));
        mint.startAfter(acknowledged.entry());
        StoredLoss recorded = recorded();
        boolean isOpen = recorded != null
                && recorded.through().isAfter(archived.watermark())
                && (recorded.ordinal() > archived.lastOrdinal()
                        || archived.open().stream()
                                .anyMatch(open ->
                                        open.first() <= recorded.ordinal() && recorded.ordinal() <= open.last()));
        stored = isOpen ? recorded : null;
    }

    private @Nullable StoredLoss recorded() {
        return context.stream.record().loss(context.stripe.index());
    }

    /** True if the connection has broken since the fence. */
    boolean isCutOff() {
        return !appender.equals(context.loop.appender());
    }

    static Future<StripeOpening> open(StripeContext context, Breakdown before) {
        StripeAppender appender = context.loop.appender();
        if (appender == null) {
            return Future.failedFuture(Problem.unavailable(Problem.Stored.NO, "the live log can't be reached"));
        }
        if (context.stream.isJustCreated(context.clock.wallMs()) && !before.happened()) {
            StripeOpening empty = new StripeOpening(context, appender, NOTHING, before);
            empty.takeNewest(true);
            return Future.succeededFuture(empty);
        }
        return context.loop
                .archive
                .recover(context.stream, context.stripe.index())
                .compose(archived -> {
                    StripeOpening opening = new StripeOpening(context, appender, archived, before);
                    return opening.findArchivedFinish()
                            .compose(looked -> context.stream.restoreKeys(archived.watermark()))
                            .compose(restored -> opening.fence())
                            .compose(fenced -> opening.findEventsAroundStored())
                            .compose(found -> opening.load())
                            .map(opening);
                });
    }

    /** Redis may have lost or trimmed the finish, or the event with the sequence. */
    private Future<Void> findArchivedFinish() {
        return !context.stream.hasLife() || archived.watermark().equals(Position.ZERO)
                ? Future.succeededFuture()
                : context.loop.archive.newest(context.stream).map(newestArchived -> {
                    finish = Finish.of(newestArchived);
                    sequence = newestArchived == null ? null : newestArchived.sequence();
                    return null;
                });
    }

    /** Notes the newest entry that was found as acknowledged. */
    void noteNewest() {
        Position entry = last == null ? Position.ZERO : last.entry();
        // A stop of the machine may have taken the whole note.
        boolean wasCertain = acknowledged.ordinal() >= 0 && acknowledged.isCertain();
        if (acknowledged.ordinal() < 0 || entry.isAfter(acknowledged.entry())) {
            acknowledged.acknowledged(entry, last == null ? 0 : last.ordinal());
        }
        acknowledged.certain(lost.equals(Position.ZERO) || wasCertain);
    }

    /** See {@link dev.tidemark.stream.LiveStream#liveLogAtOpening}. */
    FoldStatus.@Nullable LiveLog liveLog() {
        boolean isPlain = context.stream.stripes() == 1 && !windowed && missingThrough.equals(Position.ZERO);
        return isPlain && key != null && last != null && key.last().equals(last.entry())
                ? new FoldStatus.LiveLog(key.first(), key.length(), key.bytes(), lastOrdinal)
                : null;
    }

    private boolean isLastKnown() {
        return reservation.acknowledged().isExact() && acknowledged.isCertain();
    }

    // ---- fence ----

    /**
     * Fences the stripe. That isn't needed after a clean stop, or in a stream created since the start, because nothing of a predecessor can
     * still arrive. After a loss the fence is an ordinary id, which keeps the evidence of the loss until an event follows.
     */
    private Future<Void> fence() {
        // If later acknowledgements may be missing in the record, the recorded entry may be folded and trimmed by now.
        // Then the key needn't hold it.
        boolean mustBeThere = isLastKnown() || acknowledged.ordinal() > archived.lastOrdinal();
        Witness witness = mustBeThere ? acknowledged.witness() : Witness.NONE;
        return new LastIdRepair(context, appender, mint, reservation.furthestMs(), witness)
                .startAbove()
                .compose(there -> findTrimmed(there).map(there))
                .compose(there -> newestOrdinal(there).compose(newestOrdinal -> {
                    keyPosition = there.lastGenerated();
                    key = there;
                    packed = there.packed();
                    lost = context.stream.createdHere() || finish != null
                            ? Position.ZERO
                            : lostAtEnd(there, newestOrdinal);
                    if (!lost.equals(Position.ZERO)) {
                        LOG.warn(
                                "stripe {}: what was acknowledged between {} and {} may be lost",
                                context.stripe,
                                archived.watermark(),
                                lost);
                        return fenceAtLoss(there);
                    }
                    return reservation.needsFence(context.stream.createdHere()) || before.happened()
                            ? appender.fence(context.stripe, mint.fence(reservation.startMs()))
                            : Future.succeededFuture();
                }));
    }

    /**
     * Puts the key's position at the end of the loss if that shuts out all earlier writers, and otherwise above. An opening without the
     * stored loss takes that position for the loss's end.
     */
    private Future<Void> fenceAtLoss(LiveLogState there) {
        mint.startAfter(lost);
        Position end = Mint.isFence(lost) ? lost.previous() : lost;
        boolean isEnough = !before.happened()
                && !lost.isBefore(EventId.lastBefore(reservation.mintFromMs()))
                && !end.isBefore(there.lastGenerated())
                && end.isAfter(Position.max(archived.watermark(), there.last()));
        Gap untold = archived.untold();
        Position through = untold == null ? lost : Position.max(lost, untold.to());
        return appender.fence(context.stripe, isEnough ? end : mint.fenceAfterLoss(reservation.mintFromMs(), through));
    }

    /** A damaged last entry of the shared queue looks like a torn one. If its events are trimmed below a fence, only the copy of W tells. */
    private Future<?> findTrimmed(LiveLogState there) {
        boolean matters = context.stream.isYoung()
                && !isLastKnown()
                && !reservation.isAllFolded()
                && there.last().equals(Position.ZERO)
                && Mint.isFence(there.lastGenerated())
                && there.lastGenerated().isAfter(archived.watermark());
        return matters
                ? context.loop.archive.copiedSeam(context.stream).map(seam -> trimmed = seam)
                : Future.succeededFuture();
    }

    /** The ordinal of the newest entry in Redis; 0 if there is none, if that isn't ours, or if nothing depends on it. */
    private Future<Long> newestOrdinal(LiveLogState there) {
        boolean matters = stored != null
                || context.stream.stripes() > 1
                || archived.lastOrdinal() > archived.endOrdinal()
                || acknowledged.ordinal() > archived.lastOrdinal();
        return !matters || there.last().equals(Position.ZERO)
                ? Future.succeededFuture(0L)
                : appender.rangeReverse(context.stripe, Position.MAX, Position.ZERO, 1)
                        .map(page -> page.events().isEmpty()
                                ? 0L
                                : page.events().get(0).ordinal());
    }

    /**
     * The last position that a lost event may have had after everything that was found; {@link Position#ZERO} if nothing suggests a loss. A
     * loss before an existing event shows by the ordinals. A loss at the end needs other evidence, which lasts until an event with a later
     * ordinal is stored.
     */
    private Position lostAtEnd(LiveLogState there, long newestOrdinal) {
        boolean lacksAcknowledged = acknowledged.ordinal() > Math.max(archived.lastOrdinal(), newestOrdinal);
        Position through = lacksAcknowledged ? acknowledged.entry() : Position.ZERO;
        if (!reservation.isAllFolded() && hasLess(there, newestOrdinal)) {
            through = Position.max(through, EventId.lastBefore(reservation.startMs()));
        }
        if (archived.lastOrdinal() > Math.max(archived.endOrdinal(), newestOrdinal)) {
            // Files of the archive were lost, and the live log doesn't have their newest event either.
            through = Position.max(through, archived.once());
        }
        Gap untold = archived.untold();
        if (context.stream.isYoung() && (untold == null || archived.once().isAfter(untold.to()))) {
            // The shared queue notes a loss at the end without an ordinal.
            through = Position.max(through, archived.once());
        }
        through = Position.max(through, Position.max(trimmed, suspected()));
        if (stored != null && stored.isPassedOver() && stored.ordinal() > newestOrdinal) {
            through = Position.max(through, stored.through());
        }
        StoredLoss recorded = recorded();
        boolean isNamed = recorded != null
                && there.lastGenerated().isAfter(recorded.through())
                && Mint.isFenceOf(recorded, there.lastGenerated());
        if (!Mint.isFence(there.lastGenerated()) && !isNamed) {
            // An entry was there and is gone. It wasn't trimmed, since trimmed entries are at or below W.
            through = Position.max(through, there.lastGenerated());
        }
        if (!through.isAfter(EventId.BEGINNING)) {
            // The predecessor hadn't handed out any id.
            return Position.ZERO;
        }
        Position known = Position.max(archived.watermark(), there.last());
        isWitnessed = lacksAcknowledged || suspected().isAfter(known);
        if (through.isAfter(known)) {
            return through;
        }
        // All stripes share W, so events of another stripe may have moved W past the entry that this stripe lacks.
        return lacksAcknowledged ? known.next() : Position.ZERO;
    }

    /** The end of the losses that may have hit all streams of the shard, or the whole member. */
    private Position suspected() {
        Membership member = context.stream.membership();
        return EventId.lastBefore(
                Math.max(reservation.lostBelowMs(context.stream.record()), member == null ? 0 : member.lostBelowMs()));
    }

    /**
     * True if the key has less than the archive proves that it had. Stripes share W, so a stripe with few events may rightly end below W.
     * Its newest ordinal decides then.
     */
    private boolean hasLess(LiveLogState there, long newestOrdinal) {
        if (acknowledged.ordinal() >= 0 && isLastKnown()) {
            // The last acknowledged entry is known for certain, so that one tells.
            return false;
        }
        if (!there.exists() || context.stream.stripes() == 1) {
            return !there.exists() || there.lastGenerated().isBefore(archived.watermark());
        }
        boolean neverHadAny = there.lastGenerated().equals(Position.ZERO);
        return (neverHadAny || newestOrdinal > 0) && newestOrdinal < archived.lastOrdinal();
    }

    // ---- load ----

    /** Checks the stored loss against the entries around its end, which may be older than those that are loaded. */
    private Future<Void> findEventsAroundStored() {
        StoredLoss gap = stored;
        if (gap == null || !gap.isPassedOver() || !lost.equals(Position.ZERO)) {
            return Future.succeededFuture();
        }
        Future<LiveLogPage> below =
                appender.rangeReverse(context.stripe, gap.through().next(), Position.ZERO, 1);
        Future<LiveLogPage> above = appender.range(context.stripe, gap.through(), Position.MAX, 1);
        return Future.all(below, above).map(both -> {
            isFollowed = below.result().events().stream().allMatch(event -> event.ordinal() < gap.ordinal())
                    && above.result().events().stream().limit(1).anyMatch(event -> follows(gap, event));
            stored = isFollowed ? gap : null;
            return null;
        });
    }

    /** False if more is missing before the event. An older version may have found a further loss there, and stored nothing. */
    private boolean follows(StoredLoss gap, Event next) {
        return next.ordinal() > gap.ordinal()
                && !hasHole(OrdinalSet.of(next.voided()), gap.ordinal(), next.ordinal())
                && !(suspected().isAfter(gap.through()) && suspected().isBefore(next.entry()));
    }

    /** The ordinal that the stored loss has left free, if events follow it. */
    private OrdinalSet passedOver() {
        OrdinalSet free = new OrdinalSet();
        if (stored != null && isFollowed) {
            free.add(stored.ordinal());
        }
        return free;
    }

    private Future<Void> load() {
        if (context.stream.settings().acceptanceWindowMs() > 0) {
            return loadUnfolded();
        }
        return loadNewest(Position.MAX).compose(whole -> {
            // False if the stream had an acceptance window until shortly before its last process ended.
            boolean inOrder = newest.stream().allMatch(event -> event.id().equals(event.entry()));
            if (!inOrder) {
                return loadUnfolded();
            }
            takeNewest(whole);
            return Future.succeededFuture();
        });
    }

    /** Reads backwards until enough is loaded; true if the whole live log was read. */
    private Future<Boolean> loadNewest(Position below) {
        // At first nobody knows how large the entries are.
        int count = newest.isEmpty() ? TailDepth.SHORT : StripeContext.PAGE;
        return appender.rangeReverse(context.stripe, below, Position.ZERO, count)
                .compose(page -> {
                    for (Event event : page.events()) {
                        newest.addFirst(event);
                        byte[] payload = event.payload();
                        newestBytes += ChunkBuilder.slabBytesMax(event.type(), payload, 0, payload.length);
                    }
                    boolean enough = newest.size() >= NEWEST_EVENTS
                            || newestBytes >= NEWEST_BYTES
                            || (TailDepth.followsReaders(context)
                                    && !page.last().isAfter(archived.watermark())
                                    && !newest.isEmpty());
                    return page.full() && !enough ? loadNewest(page.last()) : Future.succeededFuture(!page.full());
                });
    }

    /** @param loadedAll true if these are all entries of the live log */
    private void takeNewest(boolean loadedAll) {
        boolean all = dropWhatTheArchiveContinues() || loadedAll;
        last = newest.peekLast();
        Event first = newest.peekFirst();
        boolean joinsArchive = first == null || (all && first.id().isAfter(archived.watermark()));
        floor = joinsArchive ? archived.watermark() : first.id().previous();
        floorOrdinal = joinsArchive ? archived.endOrdinal() : first.ordinal() - 1;
        for (Event event : newest) {
            lastOrdinal = Math.max(lastOrdinal, event.ordinal());
            tail = Position.max(tail, event.id());
        }
        findHoles(joinsArchive ? archived.openAfter() : floor);
        noteMissing();
    }

    /**
     * Drops loaded events that don't join the later ones; true if there were any. If Redis came back with less than was folded, its entries
     * at or below W end somewhere before W. Memory must not join those to later events.
     */
    private boolean dropWhatTheArchiveContinues() {
        long next = archived.lastOrdinal();
        int joined = newest.size();
        Iterator<Event> falling = newest.descendingIterator();
        while (falling.hasNext()) {
            Event event = falling.next();
            if (!event.id().isAfter(archived.watermark())) {
                if (event.ordinal() != next) {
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

    /** Finds the holes that others have made between the floor and the loaded events. */
    private void findHoles(Position after) {
        OrdinalSet refused = passedOver();
        newest.forEach(event -> refused.addAll(event.voided()));
        missingAfter = newest.isEmpty() ? after : newest.getLast().id();
        Position previous = after;
        long ordinal = floorOrdinal;
        for (Event event : newest) {
            if (hasHole(refused, ordinal, event.ordinal())) {
                missingAfter = Position.min(missingAfter, previous);
                missingThrough = event.id().previous();
                noteHoles(refused, new OrdinalRange(ordinal + 1, event.ordinal() - 1));
            }
            previous = event.id();
            ordinal = event.ordinal();
        }
    }

    private void noteHoles(OrdinalSet known, OrdinalRange among) {
        known.missing(among).forEach(hole -> lastHole = Math.max(lastHole, hole.last()));
    }

    /** True if an ordinal between two others isn't known. */
    private static boolean hasHole(OrdinalSet known, long after, long below) {
        return below > after + 1
                && !known.missing(new OrdinalRange(after + 1, below - 1)).isEmpty();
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
        OrdinalSet known = passedOver();
        for (Event event : newest) {
            known.add(event.ordinal());
            known.addAll(event.voided());
            lastOrdinal = Math.max(lastOrdinal, event.ordinal());
        }
        missingAfter = archived.openAfter();
        if (archived.open().stream().anyMatch(open -> !known.missing(open).isEmpty())) {
            missingThrough = Position.max(mint.last(), EventId.lastBefore(reservation.mintFromMs()));
        } else if (last != null && hasHole(known, archived.lastOrdinal(), lastOrdinal)) {
            missingThrough = Position.max(archived.watermark(), EventId.lastBelow(last.entry()));
        }
        archived.open().forEach(open -> noteHoles(known, open));
        if (lastOrdinal > archived.lastOrdinal()) {
            noteHoles(known, new OrdinalRange(archived.lastOrdinal() + 1, lastOrdinal));
        }
        newest.removeIf(event -> !event.id().isAfter(archived.watermark()));
        noteMissing();
    }

    /** Adds the other missing events: those after the end, and a loss in the archive that no reader knows of yet. */
    private void noteMissing() {
        finish = finish == null ? Finish.of(last) : finish;
        sequence = WriterOrder.higher(sequence, last == null ? null : last.sequence());
        lost = finish == null ? lost : Position.ZERO;
        if (!missingThrough.equals(Position.ZERO)) {
            LOG.warn(
                    "stripe {}: some of what was acknowledged between {} and {} is missing",
                    context.stripe,
                    missingAfter,
                    missingThrough);
        }
        takeStoredEnds();
        missingThrough = Position.max(missingThrough, lost);
        Gap untold = archived.untold();
        if (untold != null) {
            missingThrough = Position.max(missingThrough, untold.to());
            missingAfter = Position.min(missingAfter, untold.from());
        }
        lastPossible = Position.max(mint.last(), missingThrough);
        int stripe = context.stripe.index();
        if (!lost.equals(Position.ZERO)) {
            loss = new StoredLoss(stripe, missingAfter, missingThrough, lastOrdinal + 1, true);
        } else if (stored != null && isFollowed && (!windowed || lastHole < stored.ordinal())) {
            loss = stored;
        } else if (windowed && lastHole > 0) {
            loss = new StoredLoss(stripe, missingAfter, missingThrough, lastHole, false);
        }
    }

    /** Puts the ends of the stored loss in the place of those that were found now. Only a further loss widens the gap. */
    private void takeStoredEnds() {
        StoredLoss gap = stored;
        if (gap == null) {
            return;
        }
        boolean isAtEnd = !lost.equals(Position.ZERO) && gap.ordinal() > lastOrdinal;
        if (isAtEnd || isFollowed || (!gap.isPassedOver() && gap.ordinal() == lastHole)) {
            boolean isAlone = lastHole == 0
                    && archived.endOrdinal() == archived.lastOrdinal()
                    && (isFollowed || gap.ordinal() == lastOrdinal + 1);
            missingAfter = isAlone ? gap.from() : Position.min(missingAfter, gap.from());
            missingThrough = lastHole <= gap.ordinal() ? gap.through() : Position.max(missingThrough, gap.through());
        }
    }
}
