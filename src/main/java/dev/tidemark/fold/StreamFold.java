package dev.tidemark.fold;

import dev.tidemark.archive.ArchiveAppender;
import dev.tidemark.event.chunk.Chunk;
import dev.tidemark.event.chunk.Slice;
import dev.tidemark.event.id.OrdinalSet;
import dev.tidemark.event.id.Position;
import dev.tidemark.stream.FoldStatus;
import dev.tidemark.stream.LiveStream;
import dev.tidemark.stream.Loss;
import dev.tidemark.stream.StripeSnapshot;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** The fold's knowledge of one stream. Everything but {@link #status} belongs to the fold/trim verticle. */
final class StreamFold {
    /** Number of events in a span. The live log is trimmed in steps of this size. */
    private static final int SPAN_EVENTS = 64;

    final LiveStream stream;
    final ArchiveAppender archive;
    TrimIndex spans = new TrimIndex();
    ProducerCheckpoints producers;

    /** True if the archive has been looked at since the start, or since it lost files. */
    boolean known;
    /** True once the live log was looked at, too. */
    boolean knowsLiveLog;
    /** End of the archive at the last look, or after the last slice. */
    Position archivedThrough = Position.ZERO;
    /** W before files of the archive were lost, while what they held is searched for; else {@link Position#ZERO}. */
    Position refoldThrough = Position.ZERO;
    /** True while a cycle is under way. */
    boolean running;
    /** True while the cycle only waits for its stream to open. The opening may need the lane, to store a loss. */
    boolean isOpening;

    /** Tells the lane that the cycle under way only waits for Redis from now on. */
    Runnable leaveLane = () -> {};

    /** Lets the cycle under way wait for a force outside the lane. The result completes on the lane. */
    Function<CompletableFuture<Void>, Future<Void>> awaitOutside = Future::fromCompletionStage;
    /** True if the cycle under way has given up its turn for a force. */
    boolean isOutOfTurn;
    /** The force that the cycle waits for; null if there is none. */
    private ArchiveAppender.@Nullable Force forcing;
    /** Tasks to run when the slice of that force is published, or has failed. */
    private List<Runnable> afterForce = new ArrayList<>();
    /** True while the stream waits for its turn. */
    boolean queued;
    /** The callers that wait for the cycle under way, and for the one after that. */
    final List<Promise<Position>> waiting = new ArrayList<>(1);

    final List<Promise<Position>> waitingForNext = new ArrayList<>();
    /** Tasks to run when the cycle under way has ended. */
    final List<Runnable> afterwards = new ArrayList<>();

    /** Two flags: a copy of the seam is on its way to Redis, and W has changed since. */
    boolean copying;

    boolean copyAgain;
    /** Tasks to run when Redis has answered the copy under way. */
    private List<Runnable> afterCopy = new ArrayList<>();

    /** Slices that the stream may still fold before others have their turn. */
    private int slicesLeft = Integer.MAX_VALUE;

    /** True if the last cycle ended only because its turn was over. There is more to fold then. */
    boolean turnOver;
    /** True if a caller other than retention waits for the fold. */
    boolean urgent;

    /** Archived ordinals by stripe; empty before they are known. */
    List<OrdinalSet> accounted = List.of();

    /** The newest archived event of each stripe. Begins with W at the start. */
    List<Position> lastArchived = List.of();

    /** Number of archived ordinals, of all stripes. */
    long archivedOrdinal;

    long liveFloorOrdinal;
    /** Oldest entry known to be in the live log; {@link Position#ZERO} if no folded entry is there. */
    Position firstLive = Position.ZERO;

    /** End of the archive at the last look, and its number of ordinals. */
    Position startWatermark = Position.ZERO;

    long startOrdinal;
    /** True if the spans reach back far enough before that end for a limit in bytes. */
    boolean bytesLearned;

    FoldStatus.@Nullable LiveLog liveLog;
    Position trimmedBelow = Position.ZERO;
    int failures;
    /** Reason why the last trim failed; empty if it didn't. */
    String trimTrouble = "";

    long foldedEvents;
    long trimmedEvents;

    /** Read by any thread. */
    private volatile FoldStatus status = FoldStatus.NONE;

    StreamFold(LiveStream stream, ArchiveAppender archive) {
        this.stream = stream;
        this.archive = archive;
        this.producers = new ProducerCheckpoints(archive, stream.stripes());
    }

    /**
     * Takes the position up to which the archive was proven. If the last slice didn't end there, everything known of archive and live log
     * is learnt anew.
     */
    void proven(Position through) {
        if (!known || !through.equals(archivedThrough)) {
            refoldThrough = through.isBefore(archive.watermark()) ? archive.watermark() : Position.ZERO;
        }
        if (known && !through.equals(archivedThrough)) {
            known = false;
            accounted = List.of();
            spans = new TrimIndex();
            bytesLearned = false;
            producers = new ProducerCheckpoints(archive, stream.stripes());
        }
        archivedThrough = through;
    }

    /** True if what lost files held is searched for: in memory and live log, up to {@link #refoldThrough}. */
    boolean isRefolding() {
        return !refoldThrough.equals(Position.ZERO);
    }

    /** The events of a stripe that this search hasn't found. Call this at its end. */
    List<Loss> notFound(int stripe) {
        StripeSnapshot memory = stream.snapshot(stripe);
        OrdinalSet there = accounted.get(stripe).copy();
        there.addAll(stream.voided(stripe));
        // In a stripe with an acceptance window, an earlier arrival may have a higher id.
        for (Slice slice : memory.aboveAll(archivedThrough)) {
            there.addAll(slice.chunk().voided(slice.from()));
            there.add(slice.chunk().ordinal(slice.from()));
        }
        // A reader that has the last event gets the gap, too. A free ordinal stands for the loss that the opening has
        // found.
        Position end = Position.max(refoldThrough, archive.readableThrough().next());
        Position withFree = Position.max(end, memory.losses().through());
        return there.missingThrough(archive.provenOrdinal(stripe)).stream()
                .map(range -> new Loss(
                        stripe,
                        startWatermark,
                        range.contains(memory.losses().freeOrdinal()) ? withFree : end,
                        range,
                        Loss.Kind.HOLE))
                .toList();
    }

    /** Notes that the search is over, and that the events which it hasn't found are archived as lost. */
    void searched(List<Loss> lost) {
        lost.forEach(loss -> accounted.get(loss.stripe()).add(loss.ordinals()));
        archivedOrdinal = countArchived();
        refoldThrough = Position.ZERO;
    }

    /** Takes the ordinals that the archive accounts for, by stripe. */
    void archiveHas(List<OrdinalSet> ordinals) {
        accounted = List.copyOf(ordinals);
        archivedOrdinal = countArchived();
        startOrdinal = archivedOrdinal;
        startWatermark = archive.readableThrough();
        lastArchived = new ArrayList<>(Collections.nCopies(stream.stripes(), startWatermark));
    }

    /** Takes the ordinals that the archive accounts for after a write, by stripe. */
    void accountedFor(List<OrdinalSet> ordinals) {
        accounted = ordinals;
        archivedOrdinal = countArchived();
    }

    private long countArchived() {
        return accounted.stream().mapToLong(OrdinalSet::count).sum();
    }

    /** Notes a slice that is forced and published. */
    void folded(List<Slice> slices, SliceCheck check) {
        accountedFor(check.accounted());
        archivedThrough = check.last();
        firstLive = firstLive.equals(Position.ZERO) ? slices.get(0).first() : firstLive;
        long left = Slice.count(slices);
        foldedEvents += left;
        long bytes = 0;
        for (Slice slice : slices) {
            Chunk chunk = slice.chunk();
            for (int i = slice.from(); i < slice.to(); i++) {
                left--;
                bytes += chunk.payloadLength(i);
                if (left % SPAN_EVENTS == 0 || i == chunk.count() - 1) {
                    spans.add(chunk.position(i), archivedOrdinal - left, bytes);
                    bytes = 0;
                }
            }
            noteLastArchived(slice);
        }
    }

    private void noteLastArchived(Slice slice) {
        Chunk chunk = slice.chunk();
        int left = lastArchived.size();
        for (int i = slice.to() - 1; i >= slice.from() && left > 0; i--) {
            Position last = lastArchived.get(chunk.stripe(i));
            if (Position.compare(chunk.ms(i), chunk.seq(i), last.ms(), last.seq()) > 0) {
                lastArchived.set(chunk.stripe(i), chunk.position(i));
                left--;
            }
        }
    }

    /** True if the spans cover all bytes that are folded and live, or as many as a limit in bytes needs. */
    boolean knowsBytes() {
        return bytesLearned || liveFloorOrdinal >= startOrdinal;
    }

    /** Begins a turn of at most this many slices. */
    void beginTurn(int slices) {
        slicesLeft = slices;
        isOutOfTurn = false;
        turnOver = false;
    }

    /** Takes one slice of this turn. False if none is left: other streams come first now. */
    boolean takeSliceOfTurn() {
        turnOver = slicesLeft-- <= 0;
        return !turnOver;
    }

    /** Ends the turn before its next slice. */
    void endTurn() {
        slicesLeft = 0;
    }

    /** True if the archive has more bytes than retention allows, and a file that can go. */
    boolean fillsArchive() {
        return archive.bytes() > Math.max(stream.settings().ownArchiveMaxBytes(), archive.newestFileBytes());
    }

    /** Forces the appended slice. If other streams share the force, the turn ends, and they are folded meanwhile. */
    Future<Void> force() {
        ArchiveAppender.Force force = archive.forceSoon();
        if (force.done().isDone() && !force.done().isCompletedExceptionally()) {
            return Future.succeededFuture();
        }
        forcing = force;
        if (urgent || !afterwards.isEmpty()) {
            hurry();
        }
        return awaitOutside.apply(force.done());
    }

    /** Lets a force that the cycle waits for begin now. */
    void hurry() {
        if (forcing != null) {
            forcing.hurry().run();
        }
    }

    /** Runs a task when the archive and the fold's knowledge of it agree, which they don't during a force. */
    void betweenSlices(Runnable task) {
        if (forcing == null) {
            task.run();
        } else {
            afterForce.add(task);
            hurry();
        }
    }

    /** Notes that the slice of a force is published, or has failed. */
    void forced() {
        forcing = null;
        if (!afterForce.isEmpty()) {
            List<Runnable> tasks = afterForce;
            afterForce = new ArrayList<>();
            tasks.forEach(Runnable::run);
        }
    }

    /** Runs {@code next} when nothing of the stream is under way any more. */
    void whenQuiet(Runnable next) {
        if (running) {
            afterwards.add(() -> whenQuiet(next));
            hurry();
        } else if (copying) {
            afterCopy.add(() -> whenQuiet(next));
        } else {
            next.run();
        }
    }

    void copied() {
        if (!afterCopy.isEmpty()) {
            List<Runnable> tasks = afterCopy;
            afterCopy = new ArrayList<>();
            tasks.forEach(Runnable::run);
        }
    }

    FoldStatus status() {
        return status;
    }

    void succeeded(long nowMs, long retryAtNs, long overRetained) {
        failures = 0;
        publish("ok", nowMs, trimTrouble.isEmpty() ? "" : "not trimmed: " + trimTrouble, 0, retryAtNs, overRetained);
    }

    void failed(long nowMs, String reason, long retryAtNs, long overRetained) {
        long since = status.isFailing() ? status.failingSinceMs() : nowMs;
        publish("failed", nowMs, reason, since, retryAtNs, overRetained);
    }

    private void publish(
            String outcome, long nowMs, String reason, long failingSinceMs, long retryAtNs, long overRetained) {
        status = new FoldStatus(
                archive.watermark(),
                firstLive,
                liveFloorOrdinal,
                liveLog,
                archivedOrdinal,
                outcome,
                nowMs,
                reason,
                failingSinceMs,
                retryAtNs,
                overRetained,
                knowsBytes() ? spans.bytes() : Long.MAX_VALUE);
    }
}
