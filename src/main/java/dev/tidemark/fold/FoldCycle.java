package dev.tidemark.fold;

import dev.tidemark.archive.ArchiveException;
import dev.tidemark.event.Limits;
import dev.tidemark.event.chunk.Slice;
import dev.tidemark.event.id.Gap;
import dev.tidemark.event.id.OrdinalRange;
import dev.tidemark.event.id.OrdinalSet;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.StripeId;
import dev.tidemark.keeper.SealedChunks;
import dev.tidemark.livelog.LiveLogPage;
import dev.tidemark.livelog.LiveLogReader;
import dev.tidemark.livelog.LiveLogTrimmer;
import dev.tidemark.runtime.Clock;
import dev.tidemark.stream.LiveStream;
import dev.tidemark.stream.Loss;
import dev.tidemark.stream.SafeMark;
import dev.tidemark.stream.StreamSnapshot;
import dev.tidemark.stream.StripeSnapshot;
import io.vertx.core.Future;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Moves the sealed events of one stream from the live log to the archive, and then trims the live log. One cycle has these steps:
 *
 * <pre>
 *   0 prove   that the archive on disk is the one that was written
 *   1 take    the next sealed slice above what it holds, from memory, else from Redis
 *   2 check   ids rise, ordinals are gap-free or accounted for
 *   3 append  to the archive
 *   4 force   every file touched, and the directory for a new one
 *   5 publish W
 *   6 copy    W to Redis, best effort, and with {@code tier.required} never above S
 *   7 trim    what retention wants gone, never above W, and with {@code tier.required} never above S
 * </pre>
 *
 * An event is trimmed only after it is in the archive and forced to disk. So readers always find each event in at least one of the two
 * places.
 *
 * <p>Any error in steps 0 to 5 ends the cycle before anything is trimmed, and the cycle is tried again later. A kill at any step loses
 * nothing: at the next start the archive proves its own W, and the rest is folded again.
 *
 * <p>If ordinals are missing in step 2, Redis is searched a second time. Events that neither memory nor Redis has are recorded as lost, and
 * the fold goes on. Runs on one of the {@link FoldWorkers}, which the archive's calls block.
 */
class FoldCycle {
    private static final Logger LOG = LoggerFactory.getLogger(FoldCycle.class);
    private static final int LOOK_AHEAD = 500;

    private final SealedChunks keepers;
    private final LiveLogReader reader;
    private final LiveLogTrimmer trimmer;
    private final TrimBounds bounds;
    private final SafeMark safe;
    private final Clock clock;

    private final TrimWindow trims;

    private volatile boolean stopping;

    /** @param safe nothing above this mark is trimmed */
    FoldCycle(
            SealedChunks keepers,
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
        this.trims = new TrimWindow(reader);
    }

    /** Lets cycles under way end after their present slice. */
    void stop() {
        stopping = true;
    }

    /**
     * Folds the events that are sealed now, slice by slice, then trims; returns W. A failed trim is only noted, because the fold stands.
     */
    Future<Position> run(StreamFold fold) {
        if (!fold.stream.snapshot().isOpen()) {
            // Only the stream's memory tells what there is to fold.
            return Future.succeededFuture(fold.archive.watermark());
        }
        return Future.succeededFuture()
                .compose(begun -> {
                    fold.proven(proveBeforeFold(fold));
                    return know(fold);
                })
                .compose(known -> Mending.run(reader, fold))
                .compose(mended -> foldAll(fold, fold.stream.snapshot().sealedThrough()))
                .map(folded -> foldLossesAtEnd(fold))
                .compose(folded -> trim(fold).transform(trimmed -> {
                    fold.trimEnded(trimmed.cause());
                    return Future.succeededFuture(fold.archive.watermark());
                }));
    }

    /** Step 0. Returns the position up to which the archive on disk is the one that was written. */
    Position proveBeforeFold(StreamFold fold) {
        return fold.archive.proveBeforeFold();
    }

    /** The same before a trim. */
    Position prove(StreamFold fold) {
        return fold.archive.prove();
    }

    /**
     * Learns what the archive accounts for and where the live log begins, at the first use or after a loss of files. Only trims
     * need the live log, so memory is folded also if Redis doesn't answer.
     */
    private Future<Void> know(StreamFold fold) {
        if (fold.knowsArchive()) {
            return Future.succeededFuture();
        }
        fold.archiveHas(ArchivedStripes.accounted(fold.stream, fold.archive));
        TrimWindow.learnFromMemory(fold);
        return knowLiveLog(fold).otherwiseEmpty();
    }

    private Future<Void> knowLiveLog(StreamFold fold) {
        return fold.knowsLiveLog() ? Future.succeededFuture() : trims.lookAtLiveLog(fold, Position.ZERO);
    }

    private Future<Void> foldAll(StreamFold fold, Position target) {
        Position before = fold.archive.readableThrough();
        boolean done = before.compareTo(target) >= 0 && !fold.isRefolding();
        if (stopping || done || !fold.takeSliceOfTurn()) {
            return Future.succeededFuture();
        }
        return foldSlice(fold).compose(progressed -> {
            if (fold.fillsArchive()) {
                // The oldest files go before more is folded.
                fold.endTurn();
            }
            return progressed ? foldAll(fold, target) : Future.succeededFuture();
        });
    }

    /** Steps 1 to 6 for one slice; false if there was nothing to fold. */
    Future<Boolean> foldSlice(StreamFold fold) {
        return know(fold).compose(known -> take(fold)).compose(slices -> {
            if (slices.isEmpty()) {
                return fold.isRefolding() ? endSearch(fold) : Future.succeededFuture(false);
            }
            SliceCheck check = new SliceCheck(fold, slices, List.of());
            if (check.hasLost()) {
                return secondLook(fold, slices);
            }
            // A stripe whose events have left memory may have lost its next ones.
            boolean mayPassHole =
                    fold.stream.stripes() > 1 && !fold.stream.snapshot().covers(fold.archive.readableThrough());
            return mayPassHole ? lookAhead(fold, slices) : write(fold, slices, check);
        });
    }

    /** Ends the search for the events of lost files: memory and live log have no more. The rest is archived as lost, before anything newer. */
    Future<Boolean> endSearch(StreamFold fold) {
        Gap nothing = new Gap(fold.archive.readableThrough(), fold.refoldThrough(), Gap.Reason.LOST);
        List<Integer> stripes =
                IntStream.range(0, fold.stream.stripes()).boxed().toList();
        List<Loss> lost =
                stripes.stream().flatMap(s -> fold.notFound(s).stream()).toList();
        return report(fold, lost).compose(reported -> {
            lost.forEach(loss -> append(fold, loss));
            fold.archive.force();
            fold.archive.publish(nothing.from());
            fold.searched(lost);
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

    /** Reports new losses to their owners before they are archived, so that readers and archive get the same ends. */
    private Future<?> report(StreamFold fold, List<Loss> found) {
        return Future.all(
                found.stream().map(loss -> keepers.lost(fold.stream, loss)).toList());
    }

    /** Archives the losses of an adopted stream that no event follows, once all its events are archived. False if there are none. */
    private boolean foldLossesAtEnd(StreamFold fold) {
        StreamSnapshot memory = fold.stream.snapshot();
        Position end = fold.archive.readableThrough();
        List<Loss> losses = memory.losses().all();
        if (losses.isEmpty() || memory.tail().isAfter(end) || fold.isRefolding()) {
            return false;
        }
        OrdinalSet accounted = fold.accounted().get(0).copy();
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
     * Cuts the slice at the end of a roll file, because a slice never spans two files. While what lost files held is searched for, nothing
     * newer is taken.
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

    /** Searches Redis again: for the missing events, and for a later append that says that their ordinals were refused. */
    private Future<Boolean> secondLook(StreamFold fold, List<Slice> slices) {
        Position last = slices.get(slices.size() - 1).last();
        return fromRedis(fold, last).compose(again -> {
            boolean fuller =
                    Slice.count(again) > Slice.count(slices) && !new SliceCheck(fold, again, List.of()).hasLost();
            return lookAhead(fold, fuller ? again : slices);
        });
    }

    /** Reads the entries after a slice, reports the holes that they show, and writes the slice. Later events carry refused ordinals. */
    private Future<Boolean> lookAhead(StreamFold fold, List<Slice> slices) {
        Position last = slices.get(slices.size() - 1).last();
        List<StripeSnapshot> memory = fold.stream.snapshot().stripes();
        List<Future<LiveLogPage>> pages = new ArrayList<>();
        for (int s = 0; s < memory.size(); s++) {
            pages.add(reader.range(fold.stream.stripe(s), last, Position.MAX, LOOK_AHEAD));
        }
        return Future.join(pages).compose(read -> {
            List<OrdinalSet> refused = new ArrayList<>();
            for (int s = 0; s < memory.size(); s++) {
                OrdinalSet carried = new OrdinalSet();
                memory.get(s)
                        .aboveAll(last)
                        .forEach(event -> carried.addAll(event.chunk().voided(event.from())));
                pages.get(s).result().events().forEach(event -> carried.addAll(event.voided()));
                refused.add(carried);
            }
            SliceCheck check = new SliceCheck(fold, slices, refused);
            List<Loss> found = new ArrayList<>(check.lostWithFiles());
            for (int s = 0; s < memory.size(); s++) {
                if (memory.size() > 1 && !memory.get(s).hasWindow()) {
                    found.addAll(check.holesAhead(
                            s, memory.get(s), pages.get(s).result().events()));
                }
            }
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

    private Future<Boolean> write(StreamFold fold, List<Slice> slices, SliceCheck check) {
        List<Slice> rest = slices;
        for (Loss hole : check.missing()) {
            append(fold, rest, SliceCheck.recordedAfter(hole));
            rest = Slice.after(rest, SliceCheck.recordedAfter(hole));
            append(fold, hole);
        }
        append(fold, rest, check.last());
        fold.producers().appended(slices, clock.wallMs());
        return fold.force().map(forced -> publish(fold, slices, check)).andThen(ended -> fold.forced());
    }

    private boolean publish(StreamFold fold, List<Slice> slices, SliceCheck check) {
        fold.archive.publish(check.last());
        fold.producers().published();
        fold.folded(slices, check);
        for (int s = 0; s < fold.stream.stripes(); s++) {
            keepers.folded(fold.stream, s, check.last(), fold.accounted().get(s).through());
        }
        copySeam(fold);
        return true;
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
            fold.archive.append(fold.stream.erasure().forArchive(part));
        }
    }

    /**
     * Copies W to Redis. Only one copy is under way at a time, so that none overtakes a later one. The next copy has the W of its own time.
     * With a required tier the copy stays at S, because a successor with an empty disk has to fold everything above S again.
     */
    void copySeam(StreamFold fold) {
        Position kept = Position.min(fold.archive.watermark(), safe.of(fold.stream.id()));
        if (kept.equals(Position.ZERO) || !fold.beginCopy()) {
            return;
        }
        trimmer.copySeam(fold.stream.id(), kept).onComplete(copied -> {
            if (copied.failed()) {
                LOG.debug("the seam wasn't copied to Redis: {}", copied.cause().getMessage());
            }
            fold.copied(() -> copySeam(fold));
        });
    }

    // ---- step 7 ----

    /** Trims the folded events that retention wants gone. */
    Future<Void> trim(StreamFold fold) {
        TrimBounds.Bounds kept = bounds.of(fold.stream.settings(), clock.wallMs());
        TrimBounds.Bounds wanted = new TrimBounds.Bounds(
                kept.keepEvents(), kept.keepBytes(), Position.max(kept.keepFrom(), fold.stream.sweepsBelow()));
        if (fold.state() == StreamFold.State.OUT_OF_TURN) {
            // Trims and their reads are limited by the turns.
            if (mayTrim(fold, wanted)) {
                fold.askForAnotherTurn();
            }
            return Future.succeededFuture();
        }
        return knowLiveLog(fold).compose(known -> trims.learn(fold, wanted)).compose(learnt -> {
            Position below = trimBelow(fold, wanted);
            if (!fold.hasLiveBelow(below)) {
                return Future.succeededFuture();
            }
            throwUnlessProven(fold);
            List<Future<Long>> removed = new ArrayList<>();
            for (int s = 0; s < fold.stream.stripes(); s++) {
                removed.add(trimmer.trim(fold.stream.stripe(s), below));
            }
            if (!learnt) {
                fold.leaveLane();
            }
            return Future.join(removed).compose(all -> {
                fold.trimmed(below, removed.stream().mapToLong(Future::result).sum());
                return trims.lookAtLiveLog(fold, below.previous())
                        .compose(seen -> learnt ? trim(fold) : Future.succeededFuture());
            });
        });
    }

    /** False if the live log is within its bounds, or only too old and nobody waits: retention collects the trims by age. */
    private static boolean mayTrim(StreamFold fold, TrimBounds.Bounds wanted) {
        return !fold.knowsLiveLog()
                || wanted.keepBytes() < Long.MAX_VALUE
                || fold.stream.snapshot().lastOrdinal() - wanted.keepEvents() > fold.liveFloorOrdinal()
                || (fold.isUrgent() && fold.firstLive().isBefore(wanted.keepFrom()));
    }

    /** Throws unless the archive that holds the events is still there. Only then events may be trimmed. */
    void throwUnlessProven(StreamFold fold) {
        Position before = fold.archivedThrough();
        if (!prove(fold).equals(before)) {
            throw new ArchiveException(
                    ArchiveException.Kind.DAMAGED,
                    "files of the archive were lost: what they held is folded again first");
        }
    }

    /** The position below which entries are trimmed: the bound of retention, but never above W or S. */
    Position trimBelow(StreamFold fold, TrimBounds.Bounds wanted) {
        Position kept = Position.min(fold.archive.readableThrough(), safe.of(fold.stream.id()));
        return Position.min(retentionBound(fold, wanted), kept.next());
    }

    /** The position below which retention wants entries gone, without regard to W and S. */
    Position retentionBound(StreamFold fold, TrimBounds.Bounds wanted) {
        return trims.retentionBound(fold, wanted);
    }

    /** Number of events that retention wants gone but that aren't folded. */
    long overRetained(StreamFold fold) {
        TrimBounds.Bounds wanted = bounds.of(fold.stream.settings(), clock.wallMs());
        long last = fold.stream.snapshot().lastOrdinal();
        return Math.max(0, Math.min(last - wanted.keepEvents(), last) - fold.archivedOrdinal());
    }
}
