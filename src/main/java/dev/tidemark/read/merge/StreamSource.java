package dev.tidemark.read.merge;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import dev.tidemark.archive.ArchiveException;
import dev.tidemark.archive.ArchivePage;
import dev.tidemark.archive.ArchiveReader;
import dev.tidemark.archive.LossIndex;
import dev.tidemark.event.Erasure;
import dev.tidemark.event.chunk.Slice;
import dev.tidemark.event.filter.Sieve;
import dev.tidemark.event.filter.Skipped;
import dev.tidemark.event.id.Cursor;
import dev.tidemark.event.id.EventId;
import dev.tidemark.event.id.Gap;
import dev.tidemark.event.id.Generation;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.Problem;
import dev.tidemark.livelog.LiveLogException;
import dev.tidemark.livelog.LiveLogPage;
import dev.tidemark.livelog.LiveLogReader;
import dev.tidemark.livelog.LiveLogState;
import dev.tidemark.livelog.PageCollector;
import dev.tidemark.read.DeletedEnds;
import dev.tidemark.read.ReadMetrics;
import dev.tidemark.read.ReadMetrics.Origin;
import dev.tidemark.read.ReadProblems;
import dev.tidemark.runtime.ClientMemory;
import dev.tidemark.runtime.Clock;
import dev.tidemark.runtime.Lease;
import dev.tidemark.runtime.ReadLane;
import dev.tidemark.runtime.Workers;
import dev.tidemark.stream.LiveStream;
import dev.tidemark.stream.Losses;
import dev.tidemark.stream.RenewalErrors;
import dev.tidemark.stream.StreamSnapshot;
import dev.tidemark.stream.StripeSnapshot;
import dev.tidemark.stream.StripeTails;
import io.vertx.core.Future;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * One read's access to the three sources of a stream: memory, live log and archive. The read classes of this package
 * decide which source to ask. This class makes the calls, on the right threads and within the limits of memory.
 *
 * <p>Each read gets a source of its own, which is set up before the read begins. All options may be left out:
 * {@link #countIn} for metrics, {@link #setBudget} and {@link #collectIn} for limits of memory, {@link #setCaches} for
 * shortcuts, and {@link #thinBy} for a filter. A read then usually calls {@link #open}, takes a {@link #snapshot} of
 * memory, and gets older events from {@link #archived} or {@link #live}.
 *
 * <p>Events can be missing in two ways, and readers get a gap for both:
 *
 * <ul>
 *   <li><i>Removed</i> events lay at the stream's start. Retention has pruned them, an erasure has put them below the
 *       horizon, or the archive's oldest files are lost. See {@link #removed(Position, Position)}.
 *   <li><i>Losses</i> may lie anywhere, for example where Redis lost entries before their fold. See
 *       {@link #gaps(Position, Position)}.
 * </ul>
 *
 * <p>A stream is <i>open</i> while its keepers have it in memory. The snapshot of a <i>closed</i> stream, such as an
 * idle one, shows nothing.
 *
 * <p>Failures of the archive come as {@link Problem}, and those of the live log as {@link LiveLogException}. So an
 * unreachable source never looks like an empty one.
 */
public final class StreamSource {
    private static final ClientMemory UNLIMITED = ClientMemory.unlimited();

    private final LiveStream stream;
    private final ArchiveReader archive;
    private final LiveLogReader liveLog;
    /** The threads for blocking reads of the archive on the local disk. */
    private final Workers workers;
    /** The threads for archive reads that wait for another machine, such as the tier. */
    private final Workers farWorkers;

    private @Nullable ReadMetrics metrics;
    private @Nullable DeletedEnds deletedEnds;

    /** The filter that reads of the archive apply; null if there is none. */
    private @Nullable Sieve sieve;

    // The shard's shortcuts for reads. All three are null without setCaches().
    private @Nullable StripeTails keepers;
    private @Nullable LiveTail liveTail;
    private OverhangingLosses.@Nullable Indexes indexes;
    /** See {@link #markCatchingUp}. */
    private boolean catchingUp;
    /** The server's limits on the heap that requests use. Each page from storage goes through one of its read lanes. */
    private ClientMemory memory = UNLIMITED;
    /** The memory lease of a read that collects events, such as a tail; null for a read that passes each page on. */
    private @Nullable Lease collected;

    /** The snapshot of an idle stream that can't be opened; see {@link #open}. */
    private @Nullable StreamSnapshot standIn;

    private Clock clock = Clock.system();
    /** Monotonic time of the request; 0 once the first events were read, or if the read isn't timed. */
    private long requestedNs;

    /** @param farWorkers run the archive reads that wait for another machine, such as the tier */
    public StreamSource(
            LiveStream stream, ArchiveReader archive, LiveLogReader liveLog, Workers workers, Workers farWorkers) {
        this.stream = stream;
        this.archive = archive;
        this.liveLog = liveLog;
        this.workers = workers;
        this.farWorkers = farWorkers;
    }

    /**
     * Makes this source record metrics of the events that the reader gets.
     *
     * @param timer measures the time from now to the first events; null to leave that time unmeasured
     */
    public void countIn(ReadMetrics readMetrics, @Nullable Clock timer) {
        metrics = readMetrics;
        if (timer != null) {
            clock = timer;
            requestedNs = timer.monotonicNs();
        }
    }

    public void setDeletedEnds(DeletedEnds ends) {
        deletedEnds = ends;
    }

    /** Adds what is known of a deleted stream of this name to a reader's error. */
    public Problem explained(Problem problem) {
        return deletedEnds == null ? problem : deletedEnds.addTo(problem, stream.name());
    }

    public void setBudget(ClientMemory budget) {
        memory = budget;
    }

    /**
     * Connects the shard's shortcuts for reads.
     *
     * @param tails the stream's keepers, which can put events that were read from storage back into memory
     * @param live reads short tails from the live log
     * @param shared the cache of the indexes that locate losses in archives
     */
    public void setCaches(StripeTails tails, LiveTail live, OverhangingLosses.Indexes shared) {
        indexes = shared;
        keepers = tails;
        liveTail = live;
    }

    OverhangingLosses.Indexes indexes() {
        return indexes == null ? new OverhangingLosses.Indexes() : indexes;
    }

    /** Passes events that were read from storage to the keeper, which may keep them in memory for the next read. */
    void cacheTail(List<Slice> events) {
        if (keepers != null) {
            keepers.cacheTail(stream, events);
        }
    }

    /** Tries to read the newest events at or below memory's floor from Redis. Empty if that shortcut doesn't apply. */
    Future<List<Slice>> liveTail(Position floor, int wanted) {
        return liveTail == null ? Future.succeededFuture(List.of()) : liveTail.below(this, floor, wanted);
    }

    /**
     * Returns a page's <i>depth</i>: the number of events from its first one to the stream's end. A page that begins at
     * ordinal 901 of 1,000 has the depth 100. The result is 0 for an empty page, and for a stream with several stripes.
     *
     * <p>If the depth is within the stream's {@code tail_capacity}, this also asks the stream to keep twice as many
     * events in memory. So memory still has enough events for a reader that falls further behind.
     */
    @CanIgnoreReturnValue
    long recordDepth(List<Slice> page) {
        if (page.isEmpty() || stream.stripes() > 1) {
            return 0;
        }
        Slice first = page.get(0);
        long depth = stream.snapshot(0).lastOrdinal() - first.chunk().ordinal(first.from()) + 1;
        if (depth > 0 && depth <= stream.settings().tailCapacity()) {
            stream.recordReadDepth(2 * (int) depth);
        }
        return depth;
    }

    /**
     * Records the depth of a page of a range read; see {@link #recordDepth}. Also caches the page in memory, if it
     * adjoins the events there and its depth is at most {@code keptDepth}.
     */
    void recordRangeDepth(List<Slice> page, int keptDepth) {
        long depth = recordDepth(page);
        if (depth > 0 && depth <= keptDepth) {
            StripeSnapshot held = stream.snapshot(0);
            Slice last = page.get(page.size() - 1);
            // The page adjoins memory if it begins at or below memory's floor, and reaches at least up to that floor.
            if (!page.get(0).first().isAfter(held.floor())
                    && last.chunk().ordinal(last.to() - 1) >= held.floorOrdinal()) {
                cacheTail(page);
            }
        }
    }

    public ClientMemory memory() {
        return memory;
    }

    /** Sets the lease from which the reader reserves memory for the events that it collects. */
    public void collectIn(Lease room) {
        collected = room;
    }

    /**
     * Grows the read's memory lease to {@code bytes} in total. If the heap has no room, this throws, and
     * {@link ClientMemory#collect} restarts the read. Does nothing for a read without a lease.
     */
    void reserve(long bytes) {
        if (collected != null) {
            collected.need(bytes);
        }
    }

    /** Lets the archive leave out events that don't pass. Only for a reader that makes one call at a time. */
    public void thinBy(Sieve by) {
        sieve = by;
    }

    /** Confirms that the reader gets the archive's last page. Returns the bytes that were left out of that page. */
    long keep(ArchivePage page) {
        return sieve == null || page.events().count() == 0
                ? 0
                : sieve.keepPage(page.events().count());
    }

    Skipped takeSkipped() {
        return sieve == null ? Skipped.NONE : sieve.takeSkipped();
    }

    /**
     * Records that this adopted stream's Redis key has entries that the server hasn't taken in yet. A read whose range
     * goes beyond the known events is then reported as incomplete.
     */
    public void markCatchingUp() {
        catchingUp = true;
    }

    boolean isCatchingUp() {
        return catchingUp;
    }

    /** Counts events that the reader gets from {@code origin} in the metrics. */
    void countRead(Origin origin, int events) {
        ReadMetrics counted = metrics;
        if (counted == null || events == 0) {
            return;
        }
        counted.countRead(origin, events);
        if (requestedNs != 0) {
            counted.first(origin, clock.monotonicNs() - requestedNs);
            requestedNs = 0;
        }
    }

    public LiveStream stream() {
        return stream;
    }

    public ArchiveReader archive() {
        return archive;
    }

    public StreamSnapshot snapshot() {
        // Check the end first: an opening publishes its snapshot before it withdraws that end.
        StreamSnapshot other = standIn;
        boolean holds = other != null && other.tail().equals(stream.wholeThrough());
        StreamSnapshot now = stream.snapshot();
        return other != null && holds && !now.isOpen() ? other : now;
    }

    /** True if the stream's keepers can reach Redis. */
    public boolean liveLogReachable() {
        return stream.liveLogReachable() || (stream.wholeThrough() != null && stream.standsInThrough() == null);
    }

    public Generation generation() {
        return stream.id().generation();
    }

    /**
     * The position up to which the archive can be read. That is usually the watermark W. If the archive's newest files
     * were lost, W doesn't go back, but this position does, until the fold has archived their events again.
     */
    public Position watermark() {
        return archive.readableThrough();
    }

    /**
     * Reads W again after a page of the live log. If a fold has passed the page's start meanwhile, a trim may have
     * removed some of its events, and the caller must read them from the archive.
     *
     * @param before W when the page was requested; the result is never below it
     */
    Position watermarkAgain(Position before) {
        return Position.max(before, archive.readableThrough());
    }

    /** True if the archive may lack acknowledged events. */
    boolean archiveHasLosses() {
        return archive.count().missing() > 0 || archive.count().lost() > 0;
    }

    /** Returns the known losses of acknowledged events, cut to the range between two positions. */
    public List<Gap> gaps(Position after, Position through) {
        return gaps(after, through, List.of());
    }

    /**
     * Combines the gaps of an archive page with the stream's own list of {@link Losses} between two positions. A loss
     * that both have is reported once. There are three cases:
     *
     * <ul>
     *   <li>An open stream has its list in the snapshot.
     *   <li>A closed stream has an empty list. With one stripe and no acceptance window, the archive's gaps are enough.
     *   <li>In any other closed stream, a loss may begin among the archived events and end above W. The archive records
     *       a loss only at its end, and so lacks this one. Such losses are taken from the stream's record, and cut at
     *       W.
     * </ul>
     *
     * @param archived the gaps that the archive has returned with the page
     */
    List<Gap> gaps(Position after, Position through, List<Gap> archived) {
        StreamSnapshot now = snapshot();
        return now.isOpen() || stream.settings().arrivesInOrder()
                ? now.losses().between(after, through, archived)
                : stream.recordedAbove(watermark()).between(after, Position.min(through, watermark()), archived);
    }

    public Cursor cursor(Position position) {
        return new Cursor(stream.id().generation(), position);
    }

    public boolean isDeleted() {
        return stream.isDeleted();
    }

    /** The error for a reader whose stream is gone: not found, or that of {@link RenewalErrors}. */
    public Problem deleted() {
        return RenewalErrors.retryOr(stream, ReadProblems.deleted(stream.name()));
    }

    public Problem unreachable() {
        return new Problem(
                Problem.Kind.UNAVAILABLE,
                "the live log of '" + stream.name()
                        + "' can't be reached; what is in memory and archive can still be read");
    }

    /**
     * Refuses to pass payloads on while the shard may have another owner, because that owner may have erased them.
     *
     * @throws Problem unavailable
     */
    public void requireLease() {
        if (!stream.isOurs()) {
            throw new Problem(
                    Problem.Kind.UNAVAILABLE,
                    "this server can't confirm with Redis that it still owns stream '" + stream.name()
                            + "'; try again");
        }
    }

    /** The event up to which all history is erased; {@link Position#ZERO} if there is none. */
    public Position horizon() {
        return stream.erasure().through();
    }

    /**
     * The oldest archived event above the horizon; {@link Position#ZERO} if there is none. Just after an erasure, the
     * result may be a position below that event.
     */
    public Position earliestArchived() {
        Erasure.Horizon erased = stream.erasure().horizon();
        Position stored = archive.earliest();
        // The archive's first event is right if there is no horizon (its stamp is 0), or if the erased events have
        // already left the archive.
        if (erased.stamp() == 0 || stored.isAfter(erased.last())) {
            return stored;
        }
        // The archive still begins with erased events. If it goes on above them, return the first event there. That
        // event is unknown for a moment after the erasure, and the first possible id stands in for it.
        return watermark().isAfter(erased.last())
                ? Position.max(erased.next(), EventId.firstAbove(erased.last()))
                : Position.ZERO;
    }

    /** Number of events that the archive still has above the horizon. */
    long archivedEvents() {
        long erased = stream.erasure().horizon().events();
        if (erased == 0) {
            return archive.events();
        }
        // The horizon counts erased events from the stream's very beginning, pruned ones included. So subtract them
        // from all events ever archived. With 100 ever archived and 30 erased, 70 remain. If retention has pruned 50,
        // the archive's own count of 50 is the lower one, and applies.
        // uncounted() is the number of events from files of an older format, which stored no counts.
        long ever = archive.count().stripes().values().stream()
                .mapToLong(stripe -> stripe.uncounted() + stripe.events())
                .sum();
        return Math.min(archive.events(), Math.max(0, ever - erased));
    }

    /**
     * Lists the removed ranges at the stream's start, in rising order. Pruned events and erased events up to the
     * horizon form one gap with the reason EXPIRED. Gaps for lost files may follow.
     */
    private List<Gap> removed() {
        List<Gap> files = archive.removed();
        Position horizon = horizon();
        if (horizon.equals(Position.ZERO)) {
            return files;
        }
        // Join the erased and the pruned part into one gap. Lost files are reported only as far as they lie above it.
        Position expired = files.stream()
                .filter(gap -> gap.reason() == Gap.Reason.EXPIRED)
                .map(Gap::to)
                .reduce(horizon, Position::max);
        return Stream.concat(
                        Stream.of(new Gap(Position.ZERO, expired, Gap.Reason.EXPIRED)),
                        files.stream().flatMap(gap -> gap.within(expired, Position.MAX).stream()))
                .toList();
    }

    /** Counts the events that were ever archived up to {@code event}, which must still exist. */
    public Future<Long> eventsThrough(Position event) {
        return on(archive.isRemote(event.previous()), () -> archive.eventsThrough(event));
    }

    /** Returns the ranges that are gone with the archive's oldest files or up to the horizon, cut to two positions. */
    List<Gap> removed(Position after, Position through) {
        List<Gap> within = new ArrayList<>(0);
        for (Gap gap : removed()) {
            gap.within(after, through).ifPresent(within::add);
        }
        return within;
    }

    /** The end of the last removed range at the stream's start; {@link Position#ZERO} if nothing is removed. */
    Position removedThrough() {
        List<Gap> removed = removed();
        return removed.isEmpty()
                ? Position.ZERO
                : removed.get(removed.size() - 1).to();
    }

    /**
     * The position up to which events were removed on purpose, by retention or up to the horizon; {@link Position#ZERO}
     * if none were. Unlike {@link #removedThrough}, this leaves out lost files.
     */
    public Position prunedThrough() {
        return removed().stream()
                .filter(gap -> gap.reason() == Gap.Reason.EXPIRED)
                .map(Gap::to)
                .findFirst()
                .orElse(Position.ZERO);
    }

    /** The error for a reader whose next events are gone. */
    public Problem gone(Gap.Reason reason) {
        return ReadProblems.gone(generation(), reason, SeamRead.earliest(this));
    }

    /**
     * Opens the stream, so that memory and archive are up to date. Returns false if the live log is unreachable, so
     * that only archived events can be read. Fails if the stream is gone, or if the archive can't be opened either.
     *
     * <p>An idle stream can't be opened while Redis is unreachable. If it has followers, and its archive has all
     * events, this source shows it as open all the same, with nothing in memory. So parking changes nothing for readers.
     *
     * <p>After true, the snapshot may still not be open, because an unused stream can close again at once. The caller
     * then retries.
     */
    public Future<Boolean> open() {
        if (snapshot().isOpen()) {
            return Future.succeededFuture(true);
        }
        if (mayStandIn()) {
            return loadArchive().compose(loaded -> standIn() ? Future.succeededFuture(true) : openLiveLog());
        }
        return openLiveLog().map(opened -> opened || (mayStandIn() && standIn()));
    }

    private boolean mayStandIn() {
        return stream.standsInThrough() != null && stream.settings().arrivesInOrder() && archive.isHere();
    }

    /** Takes the snapshot that an opening would publish, from the loaded archive. False if that lacks the stream's end. */
    private boolean standIn() {
        Position end = stream.wholeThrough();
        long ordinal = archive.lastOrdinal(0);
        if (end == null || !end.equals(watermark())) {
            return false;
        }
        standIn = new StreamSnapshot(List.of(StripeSnapshot.emptyAt(end, ordinal)));
        return true;
    }

    /** Like {@link #open}, for a read that needs the live log itself. */
    public Future<Boolean> openLiveLog() {
        if (stream.snapshot().isOpen()) {
            return Future.succeededFuture(true);
        }
        return stream.open().map(true).recover(failure -> {
            if (isDeleted() || Problem.isNotFound(failure)) {
                return Future.failedFuture(deleted());
            }
            return onWorker(() -> {
                archive.open();
                return false;
            });
        });
    }

    /** Loads the archive's counts and sizes, without waking an idle stream. Costs I/O only if a folder isn't loaded. */
    public Future<?> loadArchive() {
        return archive.isLoaded()
                ? Future.succeededFuture()
                : onWorker(() -> {
                    archive.open();
                    return true;
                });
    }

    /** Reads a page of the archive upwards, from {@code after} (exclusive) to {@code through} (inclusive). */
    Future<ArchivePage> archived(Position after, Position through, int eventsMax, long bytesMax) {
        return page(
                archive.isRemote(after),
                memory.eventsBytes(eventsMax, bytesMax),
                () -> archive.read(after, through, eventsMax, toInt(bytesMax), sieve));
    }

    /** Reads a page of the archive downwards, from {@code before} (exclusive) to {@code from} (inclusive). */
    Future<ArchivePage> archivedReverse(Position before, Position from, int eventsMax, long bytesMax) {
        return page(
                archive.isRemote(before, from),
                memory.eventsBytes(eventsMax, bytesMax),
                () -> archive.readReverse(before, from, eventsMax, toInt(bytesMax), sieve));
    }

    /** Runs work that reads one page of a {@link LossIndex} above a position. */
    <T> Future<T> onIndexPage(Position after, Callable<T> read) {
        return page(archive.isRemote(after), memory.eventsBytes(LossIndex.PAGE_EVENTS, LossIndex.PAGE_BYTES), read);
    }

    /**
     * Reads a page of the archive through a read lane, the queue that limits the memory of such reads. There is one
     * lane for the tier, one for the disk, and one for disk reads with a filter.
     *
     * @param far true if the read goes to the tier
     * @param bytes the memory that the page may need
     */
    private <T> Future<T> page(boolean far, long bytes, Callable<T> read) {
        if (far && farWorkers.onlyWaits()) {
            // This shard has an interim owner, which is still fetching the archives. Its far workers only hold the read
            // back for a while, and then fail it. The read needs no memory, so it skips the lane.
            return on(/* far= */ true, read);
        }
        if (sieve != null) {
            sieve.passErased(stream.erasure());
        }
        ReadLane lane = far ? memory.tier : sieve == null ? memory.disk : memory.search;
        return lane.read(
                bytes,
                () -> on(far, read),
                () -> new Problem(
                        Problem.Kind.UNAVAILABLE,
                        "the archive of '" + stream.name() + "' can't be read: object storage doesn't respond"));
    }

    private Future<LiveLogPage> livePage(int count, Supplier<Future<LiveLogPage>> read) {
        return memory.liveLog.read(
                memory.eventsBytes(count, PageCollector.PAGE_BYTES),
                read,
                () -> new LiveLogException(LiveLogException.Kind.NOT_SENT, "Redis doesn't respond to earlier reads"));
    }

    /** Reads up to {@code count} entries of a stripe's live log. The two positions are entry ids. */
    public Future<LiveLogPage> live(int stripe, Position after, Position through, int count) {
        return livePage(count, () -> liveLog.range(stream.stripe(stripe), after, through, count));
    }

    Future<LiveLogPage> liveReverse(int stripe, Position before, Position from, int count) {
        return livePage(count, () -> liveLog.rangeReverse(stream.stripe(stripe), before, from, count));
    }

    /**
     * The error for a reader of a stream with an acceptance window while lost archive files are folded again. The live
     * log can't stand in for those files, because its entries aren't in id order.
     */
    Problem refoldProblem() {
        return new Problem(
                Problem.Kind.UNAVAILABLE,
                "files of the archive of '" + stream.name() + "' were lost; what they held is folded again first");
    }

    /** The state of the live logs of all stripes. */
    Future<LiveLogState> liveState() {
        return liveLog.state(stream.id(), stream.stripes());
    }

    /** Runs blocking work on the archive. Failures of the archive become a {@link Problem}. */
    public <T> Future<T> onWorker(Callable<T> blocking) {
        return on(/* far= */ false, blocking);
    }

    private <T> Future<T> on(boolean far, Callable<T> blocking) {
        return (far ? farWorkers : workers).call(blocking).recover(failure -> Future.failedFuture(inArchive(failure)));
    }

    private Throwable inArchive(Throwable failure) {
        if (!(failure instanceof ArchiveException e)) {
            return failure instanceof IOException ? RenewalErrors.retryOr(stream, failure) : failure;
        }
        Problem problem = switch (e.kind()) {
            case CLOSED -> isDeleted() ? deleted() : unreadable(Problem.Kind.UNAVAILABLE, e);
            case DAMAGED -> unreadable(Problem.Kind.DAMAGED, e);
            default -> unreadable(Problem.Kind.UNAVAILABLE, e);
        };
        return RenewalErrors.retryOr(stream, problem);
    }

    private Problem unreadable(Problem.Kind kind, ArchiveException cause) {
        String why = cause.isAbsent() ? ": " + cause.getMessage() : "";
        return new Problem(kind, "the archive of '" + stream.name() + "' can't be read" + why).causedBy(cause);
    }

    private static int toInt(long bytes) {
        return (int) Math.max(1, Math.min(bytes, Integer.MAX_VALUE));
    }
}
