package dev.tidemark.fold;

import dev.tidemark.archive.ArchiveException;
import dev.tidemark.event.Limits;
import dev.tidemark.event.chunk.Slice;
import dev.tidemark.event.id.Gap;
import dev.tidemark.event.id.OrdinalRange;
import dev.tidemark.event.id.OrdinalSet;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.event.id.StripeId;
import dev.tidemark.keeper.FoldCallbacks;
import dev.tidemark.livelog.LiveLogPage;
import dev.tidemark.livelog.LiveLogReader;
import dev.tidemark.livelog.LiveLogTrimmer;
import dev.tidemark.runtime.Clock;
import dev.tidemark.stream.LiveStream;
import dev.tidemark.stream.Loss;
import dev.tidemark.stream.SafeMark;
import dev.tidemark.stream.StreamSnapshot;
import dev.tidemark.stream.StripeSnapshot;
import io.vertx.core.AsyncResult;
import io.vertx.core.Future;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Moves the sealed events of one stream from the live log to the archive, and then trims the live log. Runs on one lane
 * of the {@link FoldWorkers}, where calls to the archive may block. The state of each stream is in its
 * {@link StreamFold}. One cycle has these steps, and repeats 1 to 6 for each slice:
 *
 * <pre>
 *   0 verify  that the files on disk are still those that were written
 *   1 take    the next sealed slice above W, from memory, else from Redis
 *   2 check   ids rise, ordinals are gap-free or accounted for
 *   3 append  to the archive
 *   4 force   (fsync) every file touched, and the directory for a new one
 *   5 publish W
 *   6 copy    W to Redis, best effort, and never above the safe mark
 *   7 trim    the entries that exceed retention, never above W, and never above the safe mark
 * </pre>
 *
 * <p>An event is trimmed only after it is archived and fsynced. So readers always find each event in at least one of
 * the two places. The safe mark is a limit only with the setting {@code tier.required}, by which an event must also be
 * uploaded before its trim.
 *
 * <p>Any error in steps 0 to 5 ends the cycle before anything is trimmed, and the cycle is tried again later. A kill at
 * any step loses nothing: at the next start W is read from the archive itself, and the rest is folded again.
 *
 * <p>A stream folds only a few slices, its <i>turn</i>, before the lane serves the next stream. A further cycle then
 * continues the work.
 *
 * <p>Two cases are rare:
 *
 * <ul>
 *   <li>Ordinals are missing in step 2. Redis is then searched a second time. If the events aren't found, the archive
 *       gets a <i>record</i> that their ordinals are void or lost, and the fold goes on. The archive <i>accounts
 *       for</i> an ordinal if it has the event, or such a record.
 *   <li>Archive files are lost while the server runs. W stays, but the archive's readable part ends below W. The fold
 *       is then <i>refolding</i>: it searches memory and Redis for the events in between, and archives them again. That
 *       is why the code works from {@code readableThrough()}, which otherwise equals W.
 * </ul>
 */
final class FoldCycle {
    private static final Logger LOG = LoggerFactory.getLogger(FoldCycle.class);

    /** Number of entries of each stripe that {@link #lookAhead} reads. */
    private static final int LOOK_AHEAD = 500;

    /** Largest slice of a stream in a {@link JointFold}. */
    private static final long JOINT_BYTES_MAX = 32 << 10;

    private final FoldCallbacks keepers;
    private final LiveLogReader reader;
    private final LiveLogTrimmer trimmer;
    private final TrimBounds bounds;
    private final SafeMark safe;
    private final Clock clock;

    private final TrimPlanner trims;

    private volatile boolean stopping;

    /** @param safe nothing above this mark is trimmed */
    FoldCycle(
            FoldCallbacks keepers,
            LiveLogReader reader,
            LiveLogTrimmer trimmer,
            TrimBounds bounds,
            SafeMark safe,
            Clock clock) {
        this.keepers = keepers;
        this.reader = reader;
        this.trimmer = trimmer;
        this.bounds = bounds;
        this.safe = safe;
        this.clock = clock;
        this.trims = new TrimPlanner(reader);
    }

    /** Makes running cycles end after their current slice. */
    void stop() {
        stopping = true;
    }

    /**
     * Folds the events that are sealed now, slice by slice, and then trims. Returns W. A failed trim is recorded in the
     * status but doesn't fail the cycle, because the events are archived.
     */
    Future<Position> run(StreamFold fold) {
        if (!fold.stream.snapshot().isOpen()) {
            // The stream isn't open, and only its memory knows which events are sealed.
            return Future.succeededFuture(fold.archive.watermark());
        }
        return Future.succeededFuture()
                .compose(begun -> {
                    fold.verified(fold.archive.verifyBeforeFold());
                    return loadState(fold);
                })
                .compose(known -> HoleRepair.run(reader, fold))
                .compose(repaired -> foldAll(fold, fold.stream.snapshot().sealedThrough()))
                .map(folded -> foldLossesAtEnd(fold))
                .compose(folded -> trim(fold).transform(trimmed -> {
                    fold.trimEnded(trimmed.cause());
                    return Future.succeededFuture(fold.archive.watermark());
                }));
    }

    /**
     * Loads the archived ordinals and the start of the live log, at the first fold or after files were lost. A failure
     * of Redis is ignored here: only trims need the live log, and events in memory can be folded without it.
     */
    private Future<Void> loadState(StreamFold fold) {
        if (fold.knowsArchive()) {
            return Future.succeededFuture();
        }
        loadOrdinals(fold);
        return loadLiveLog(fold).otherwiseEmpty();
    }

    private static void loadOrdinals(StreamFold fold) {
        fold.setLoadedOrdinals(ArchivedStripes.accounted(fold.stream, fold.archive));
        TrimPlanner.learnFromMemory(fold);
    }

    /**
     * Steps 0 to 3 for a {@link JointFold}: appends all sealed events as one small slice from memory. Returns null
     * instead if anything needs a whole cycle.
     */
    @Nullable
    List<Slice> appendIfUsual(StreamFold fold) {
        StreamSnapshot memory = fold.stream.snapshot();
        if (stopping
                || fold.stream.isDeleted()
                || fold.status().isFailing()
                || !memory.isOpen()
                || !memory.arrivesInOrder()
                || !memory.losses().all().isEmpty()
                || !fold.archive.foldsJointly()) {
            return null;
        }
        fold.verified(fold.archive.verifyBeforeFold());
        if (fold.isRefolding() || !memory.covers(fold.archivedThrough())) {
            return null;
        }
        if (!fold.knowsArchive()) {
            loadOrdinals(fold);
        }
        Position target = memory.sealedThrough();
        List<Slice> slices =
                cut(fold, memory.after(fold.archivedThrough(), Limits.SLICE_EVENTS_MAX, JOINT_BYTES_MAX), target);
        if (slices.isEmpty()
                || hasMore(memory, slices.get(slices.size() - 1).last(), target)
                || !SliceCheck.continuesArchive(fold, slices)) {
            return null;
        }
        append(fold, slices, Position.MAX);
        fold.producers().appended(slices, clock.wallMs());
        return slices;
    }

    private static boolean hasMore(StreamSnapshot memory, Position after, Position through) {
        return after.isBefore(memory.tail())
                && !Slice.through(memory.after(after, 1, 1), through).isEmpty();
    }

    private Future<Void> loadLiveLog(StreamFold fold) {
        return fold.knowsLiveLog() ? Future.succeededFuture() : trims.inspectLiveLog(fold, Position.ZERO);
    }

    /** Folds slices until the archive reaches {@code target}, nothing is left, or the stream's turn is over. */
    private Future<Void> foldAll(StreamFold fold, Position target) {
        Position before = fold.archive.readableThrough();
        boolean done = before.compareTo(target) >= 0 && !fold.isRefolding();
        if (stopping || done || !fold.takeSliceOfTurn()) {
            return Future.succeededFuture();
        }
        return foldSlice(fold).compose(progressed -> {
            if (fold.fillsArchive()) {
                // The archive is over its size limit. End the turn, so that old files are pruned before more is folded.
                fold.endTurn();
            }
            return progressed ? foldAll(fold, target) : Future.succeededFuture();
        });
    }

    /** Steps 1 to 6 for one slice; false if there was nothing to fold. */
    Future<Boolean> foldSlice(StreamFold fold) {
        return loadState(fold).compose(known -> take(fold)).compose(slices -> {
            if (slices.isEmpty()) {
                return fold.isRefolding() ? endSearch(fold) : Future.succeededFuture(false);
            }
            // Step 2. If ordinals seem lost, check Redis before recording that.
            SliceCheck check = new SliceCheck(fold, slices, List.of());
            if (check.hasLost()) {
                return reread(fold, slices);
            }
            // The slice has no hole, but with several stripes it may hide one. If the slice came from Redis, one stripe
            // may have lost its next events there. Example: stripe 0 has lost its event at 10 s, and its next one is at
            // 20 s. A slice that ends at 15 s looks complete, but would move W past the lost event, and readers would
            // miss the gap. So check the entries after the slice first.
            boolean mayPassHole =
                    fold.stream.stripes() > 1 && !fold.stream.snapshot().covers(fold.archive.readableThrough());
            return mayPassHole ? lookAhead(fold, slices) : write(fold, slices, check);
        });
    }

    /**
     * Ends the refolding, once memory and live log have no more events of the lost files. The events that weren't found
     * are archived as lost, before any newer event. Returns true, so that the cycle continues with the newer events.
     */
    private Future<Boolean> endSearch(StreamFold fold) {
        // The range of the lost files in which no event was found.
        Gap nothing = new Gap(fold.archive.readableThrough(), fold.refoldThrough(), Gap.Reason.LOST);
        List<Integer> stripes =
                IntStream.range(0, fold.stream.stripes()).boxed().toList();
        List<Loss> lost =
                stripes.stream().flatMap(s -> fold.notFound(s).stream()).toList();
        // A record must lie just before the end of its loss, or readers would miss it. If a loss ends above the old W,
        // events may come before that end. The keeper lists such a loss until an ordinary fold archives it.
        List<Loss> records = lost.stream()
                .filter(loss -> !loss.through().isAfter(fold.lostFilesEnd()))
                .toList();
        return report(fold, lost).compose(reported -> {
            records.forEach(loss -> append(fold, loss));
            fold.archive.force();
            // W stays where it is, because only records of losses were written.
            fold.archive.publish(nothing.from());
            fold.searched(records);
            // Let each keeper know, so that readers stop looking for events in that range.
            return Future.all(stripes.stream()
                            .map(s -> keepers.nothingIsLeft(
                                    fold.stream,
                                    s,
                                    nothing,
                                    fold.accounted().get(s).through()))
                            .toList())
                    .map(true);
        });
    }

    /**
     * Reports new losses to their stripes' owners before they are archived, so that readers and the archive get the
     * same ends for each gap.
     */
    private Future<?> report(StreamFold fold, List<Loss> found) {
        return Future.all(
                found.stream().map(loss -> keepers.lost(fold.stream, loss)).toList());
    }

    /**
     * Archives the losses at the end of an adopted stream. Other losses are archived with the next event, but none may
     * come here. Does nothing while events are still unfolded. Returns false if nothing was written.
     */
    private boolean foldLossesAtEnd(StreamFold fold) {
        StreamSnapshot memory = fold.stream.snapshot();
        Position end = fold.archive.readableThrough();
        List<Loss> losses = memory.losses().all();
        if (losses.isEmpty() || memory.tail().isAfter(end) || fold.isRefolding()) {
            return false;
        }
        OrdinalSet accounted = fold.accounted().get(0).copy();
        // Only adopted streams have such losses, and they have one stripe. MAX_VALUE selects all of them.
        List<Loss> records = SliceCheck.unread(fold, losses, Long.MAX_VALUE, accounted);
        if (records.isEmpty()) {
            return false;
        }
        records.forEach(hole -> append(fold, hole));
        fold.archive.force();
        fold.archive.publish(end);
        fold.accountedFor(List.of(accounted));
        return true;
    }

    // ---- step 1 ----

    /**
     * The next slice: from memory if that has all unfolded events, and otherwise from Redis, up to where memory begins.
     * If Redis has nothing there, the slice comes from memory, and the check finds the hole.
     */
    private Future<List<Slice>> take(StreamFold fold) {
        StreamSnapshot memory = fold.stream.snapshot();
        return memory.covers(fold.archive.readableThrough())
                ? Future.succeededFuture(fromMemory(fold, memory))
                : fromRedis(fold, Position.min(memory.floor(), memory.sealedThrough()))
                        .map(live -> live.isEmpty() ? fromMemory(fold, memory) : live);
    }

    private static List<Slice> fromMemory(StreamFold fold, StreamSnapshot memory) {
        return cut(
                fold,
                memory.after(fold.archive.readableThrough(), Limits.SLICE_EVENTS_MAX, Limits.SLICE_BYTES_MAX),
                memory.sealedThrough());
    }

    private Future<List<Slice>> fromRedis(StreamFold fold, Position through) {
        return new LiveMerge(reader, fold.stream, fold.accounted(), fold.archive.readableThrough(), through)
                .read()
                .map(live -> cut(fold, live, through));
    }

    /**
     * Cuts the slice at {@code through}, and at the end of its roll file, because a slice never spans two files. While
     * refolding, the slice also ends at the W from before the files were lost.
     */
    private static List<Slice> cut(StreamFold fold, List<Slice> slices, Position through) {
        if (slices.isEmpty()) {
            return slices;
        }
        Position end = Position.min(through, fold.archive.sliceEnd(slices.get(0).first()));
        end = fold.isRefolding() ? Position.min(end, fold.refoldThrough()) : end;
        return Slice.through(slices, end);
    }

    // ---- step 2, when ordinals are missing ----

    /**
     * Reads the slice from Redis again, because ordinals are missing. Redis may have the events, or a later append that
     * marks their ordinals as void.
     */
    private Future<Boolean> reread(StreamFold fold, List<Slice> slices) {
        Position last = slices.get(slices.size() - 1).last();
        return fromRedis(fold, last).compose(again -> {
            // Use the slice from Redis only if it has more events, and no hole any more.
            boolean fuller =
                    Slice.count(again) > Slice.count(slices) && !new SliceCheck(fold, again, List.of()).hasLost();
            return lookAhead(fold, fuller ? again : slices);
        });
    }

    /**
     * Reads the entries after a slice, reports the holes that they reveal, and writes the slice. The later entries
     * matter because the ordinals of a refused append are marked as void by the next append.
     */
    private Future<Boolean> lookAhead(StreamFold fold, List<Slice> slices) {
        Position last = slices.get(slices.size() - 1).last();
        List<StripeSnapshot> memory = fold.stream.snapshot().stripes();
        List<Future<LiveLogPage>> pages = new ArrayList<>();
        for (int s = 0; s < memory.size(); s++) {
            pages.add(reader.range(fold.stream.stripe(s), last, Position.MAX, LOOK_AHEAD));
        }
        return Future.join(pages).compose(read -> {
            // Collect the ordinals that later events, in memory or in Redis, mark as void. aboveAll() returns each
            // event as a slice of its own, so from() is that event's index.
            List<OrdinalSet> refused = new ArrayList<>();
            for (int s = 0; s < memory.size(); s++) {
                OrdinalSet carried = new OrdinalSet();
                memory.get(s)
                        .aboveAll(last)
                        .forEach(event -> carried.addAll(event.chunk().voided(event.from())));
                pages.get(s).result().events().forEach(event -> carried.addAll(event.voided()));
                refused.add(carried);
            }
            // Check the slice with these void ordinals, and collect the losses that readers can't know of yet.
            SliceCheck check = new SliceCheck(fold, slices, refused);
            List<Loss> found = new ArrayList<>(check.lostWithFiles());
            for (int s = 0; s < memory.size(); s++) {
                if (memory.size() > 1 && !memory.get(s).hasWindow()) {
                    found.addAll(check.holesAhead(
                            s, memory.get(s), pages.get(s).result().events()));
                }
            }
            // Build the check again after the report. It then finds these losses in the keepers' lists, so that the
            // archive's records get the same ends as the gaps that readers see.
            return report(fold, found).compose(reported -> write(fold, slices, new SliceCheck(fold, slices, refused)));
        });
    }

    // ---- steps 3 to 6 ----

    private static void log(StreamFold fold, Loss loss) {
        LiveStream stream = fold.stream;
        StripeId stripe = stream.stripe(loss.stripe());
        OrdinalRange ordinals = loss.ordinals();
        if (loss.isUnread()) {
            LOG.warn(
                    "{}: {} entries behind {} were gone before they could be read",
                    stream.name(),
                    ordinals.isCounted() ? ordinals.count() : "an unknown number of",
                    stream.id().generation().idText(loss.from()));
        } else if (fold.isRefolding()) {
            LOG.error("stripe {}: events #{} are lost with files of the archive", stripe, ordinals);
        } else if (ordinals.count() == 1
                && ordinals.first() == stream.snapshot(loss.stripe()).losses().freeOrdinal()) {
            LOG.warn(
                    "stripe {}: the archive has a gap after {}, because events from before the start may be lost",
                    stripe,
                    loss.from());
        } else {
            LOG.error("stripe {}: events #{} are lost: neither memory nor Redis has them", stripe, ordinals);
        }
    }

    /** Steps 3 to 6: appends the slice with its records of missing ordinals, fsyncs, and publishes W. */
    private Future<Boolean> write(StreamFold fold, List<Slice> slices, SliceCheck check) {
        List<Slice> rest = slices;
        // The archive is in id order. So write the events up to each record's position, and then the record.
        for (Loss hole : check.missing()) {
            append(fold, rest, SliceCheck.recordedAfter(hole));
            rest = Slice.after(rest, SliceCheck.recordedAfter(hole));
            append(fold, hole);
        }
        append(fold, rest, check.last());
        fold.producers().appended(slices, clock.wallMs());
        return fold.force()
                .map(forced -> {
                    publish(fold, check.slices(), check.accounted());
                    copySeam(fold);
                    return true;
                })
                .andThen(ended -> fold.forced());
    }

    /**
     * Step 5: publishes the new W to readers and keepers.
     *
     * @param accounted the archive's ordinals with the slice, by stripe
     */
    void publish(StreamFold fold, List<Slice> slices, List<OrdinalSet> accounted) {
        Position last = slices.get(slices.size() - 1).last();
        fold.archive.publish(last);
        fold.producers().published();
        fold.folded(slices, accounted);
        for (int s = 0; s < fold.stream.stripes(); s++) {
            keepers.folded(fold.stream, s, last, accounted.get(s).through());
        }
    }

    private static void append(StreamFold fold, Loss hole) {
        boolean isLost = hole.kind() != Loss.Kind.VOID;
        if (isLost) {
            log(fold, hole);
        }
        fold.archive.appendMissing(hole.stripe(), hole.ordinals(), isLost, hole.from(), hole.through());
    }

    private static void append(StreamFold fold, List<Slice> slices, Position through) {
        List<Slice> part = Slice.through(slices, through);
        if (!part.isEmpty()) {
            // forArchive() replaces erased events with blanks, so that their payloads never reach the disk.
            fold.archive.append(fold.stream.erasure().forArchive(part));
        }
    }

    /**
     * Step 6: copies W, the seam between archive and live log, to Redis. Only one copy runs at a time, so that an older
     * value never overwrites a newer one. If W changes meanwhile, another copy follows.
     *
     * <p>The value is capped at the safe mark. A later server with an empty disk gets only the tier's events, and must
     * fold everything above that mark again.
     */
    void copySeam(StreamFold fold) {
        Position kept = beginCopy(fold);
        if (kept != null) {
            trimmer.copySeam(fold.stream.id(), kept).onComplete(copied -> copied(List.of(fold), copied));
        }
    }

    /** Step 6 for several streams, in one batch. */
    void copySeams(List<StreamFold> folds) {
        Map<StreamId, Position> seams = new LinkedHashMap<>();
        List<StreamFold> begun = new ArrayList<>(folds.size());
        for (StreamFold fold : folds) {
            Position kept = beginCopy(fold);
            if (kept != null) {
                seams.put(fold.stream.id(), kept);
                begun.add(fold);
            }
        }
        if (!begun.isEmpty()) {
            trimmer.copySeams(seams).onComplete(copied -> copied(begun, copied));
        }
    }

    /** The value to copy; null if no copy may begin now. */
    private @Nullable Position beginCopy(StreamFold fold) {
        Position kept = Position.min(fold.archive.watermark(), safe.of(fold.stream.id()));
        return kept.equals(Position.ZERO) || !fold.beginCopy() ? null : kept;
    }

    private void copied(List<StreamFold> folds, AsyncResult<Void> copied) {
        if (copied.failed()) {
            LOG.debug("the seam wasn't copied to Redis: {}", copied.cause().getMessage());
        }
        folds.forEach(fold -> fold.copied(() -> copySeam(fold)));
    }

    // ---- step 7 ----

    /** Trims the folded events that exceed the bounds of retention. */
    Future<Void> trim(StreamFold fold) {
        if (fold.state() == StreamFold.State.OUT_OF_TURN) {
            // A young stream shares its fsync with other streams, and has given up its turn while it waited. Trim only
            // within a turn, because the turns limit how many trims and their reads run at once. So queue the stream
            // again if a trim may be due.
            if (mayTrim(fold)) {
                fold.askForAnotherTurn();
            }
            return Future.succeededFuture();
        }
        TrimBounds.Bounds wanted = wanted(fold);
        // A limit such as "keep 1,000 events" is turned into a position with the TrimIndex. That index may lack events
        // that an earlier process has folded, so learn() first adds a page of them. If it returns true, there may be
        // more pages, and this method runs again after the trim.
        return loadLiveLog(fold).compose(known -> trims.learn(fold, wanted)).compose(mayIndexMore -> {
            Position below = trimBelow(fold, wanted);
            if (!fold.hasLiveBelow(below)) {
                return Future.succeededFuture();
            }
            throwUnlessVerified(fold);
            List<Future<Long>> removed = new ArrayList<>();
            for (int s = 0; s < fold.stream.stripes(); s++) {
                removed.add(trimmer.trim(fold.stream.stripe(s), below));
            }
            // No further trim follows, so the lane may fold another stream while Redis trims.
            if (!mayIndexMore) {
                fold.leaveLane();
            }
            return Future.join(removed).compose(all -> {
                fold.trimmed(below, removed.stream().mapToLong(Future::result).sum());
                return trims.inspectLiveLog(fold, below.previous())
                        .compose(seen -> mayIndexMore ? trim(fold) : Future.succeededFuture());
            });
        });
    }

    private TrimBounds.Bounds wanted(StreamFold fold) {
        TrimBounds.Bounds kept = bounds.of(fold.stream.settings(), clock.wallMs());
        // Entries with erased payloads must leave Redis too, even if retention would keep them.
        Position from = Position.max(kept.keepFrom(), fold.stream.sweepsBelow());
        return new TrimBounds.Bounds(
                kept.keepEvents(),
                kept.keepBytes(),
                holdsTooMuch(fold) ? Position.max(from, fold.archivedThrough().next()) : from);
    }

    private boolean holdsTooMuch(StreamFold fold) {
        return fold.spans().bytes() >= bounds.archivedBytesMax(fold.stream);
    }

    /**
     * True if a trim may be due, so that another turn is worthwhile. If the live log only exceeds its age limit, that
     * counts only for an urgent fold ({@link StreamFold#isUrgent}). Otherwise retention requests such trims later, in
     * batches.
     */
    boolean mayTrim(StreamFold fold) {
        TrimBounds.Bounds wanted = wanted(fold);
        // Line by line: the live log's start is unknown; there is a limit in bytes, which isn't checked here; the live
        // log has too many events; its first entry is too old; Redis has too many archived events.
        return !fold.knowsLiveLog()
                || wanted.keepBytes() < Long.MAX_VALUE
                || fold.stream.snapshot().lastOrdinal() - wanted.keepEvents() > fold.liveFloorOrdinal()
                || (fold.isUrgent() && fold.firstLive().isBefore(wanted.keepFrom()))
                || holdsTooMuch(fold);
    }

    /** Throws if the archive's files no longer hold all folded events. Nothing may be trimmed in that case. */
    void throwUnlessVerified(StreamFold fold) {
        Position before = fold.archivedThrough();
        if (!fold.archive.verify().equals(before)) {
            throw new ArchiveException(
                    ArchiveException.Kind.DAMAGED,
                    "files of the archive were lost: what they held is folded again first");
        }
    }

    /** The position below which entries are trimmed: the bound of retention, capped at W and at the safe mark. */
    Position trimBelow(StreamFold fold, TrimBounds.Bounds wanted) {
        Position kept = Position.min(fold.archive.readableThrough(), safe.of(fold.stream.id()));
        return Position.min(trims.retentionBound(fold, wanted), kept.next());
    }

    /** Number of events that exceed the live log's limit, but can't be trimmed because they aren't folded. */
    long overRetained(StreamFold fold) {
        TrimBounds.Bounds wanted = bounds.of(fold.stream.settings(), clock.wallMs());
        long last = fold.stream.snapshot().lastOrdinal();
        // The ordinals up to last - keepEvents should leave the live log. Count those that aren't archived.
        return Math.max(0, Math.min(last - wanted.keepEvents(), last) - fold.archivedOrdinal());
    }
}
