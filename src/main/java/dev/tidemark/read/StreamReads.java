package dev.tidemark.read;

import dev.tidemark.archive.ArchiveException;
import dev.tidemark.archive.ArchiveReader;
import dev.tidemark.event.Event;
import dev.tidemark.event.filter.Filter;
import dev.tidemark.event.filter.Selection;
import dev.tidemark.event.filter.Sieve;
import dev.tidemark.event.id.Cursor;
import dev.tidemark.event.id.Gap;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.Problem;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.livelog.LiveLogReader;
import dev.tidemark.read.audit.AuditRead;
import dev.tidemark.read.audit.Audits;
import dev.tidemark.read.audit.StreamVerification;
import dev.tidemark.read.follow.LocalSupply;
import dev.tidemark.read.follow.PendingSubscription;
import dev.tidemark.read.follow.StreamFeeds;
import dev.tidemark.read.follow.SubscriptionStart;
import dev.tidemark.read.merge.EventRead;
import dev.tidemark.read.merge.IdleTail;
import dev.tidemark.read.merge.LengthRead;
import dev.tidemark.read.merge.LiveTail;
import dev.tidemark.read.merge.MergedTail;
import dev.tidemark.read.merge.OverhangingLosses;
import dev.tidemark.read.merge.RangeRead;
import dev.tidemark.read.merge.ReadRange;
import dev.tidemark.read.merge.SeamRead;
import dev.tidemark.read.merge.StreamSource;
import dev.tidemark.read.merge.TailRead;
import dev.tidemark.runtime.ClientMemory;
import dev.tidemark.runtime.Clock;
import dev.tidemark.runtime.EventLoop;
import dev.tidemark.runtime.Lease;
import dev.tidemark.runtime.MemoryUse;
import dev.tidemark.runtime.Workers;
import dev.tidemark.stream.Collected;
import dev.tidemark.stream.FoldStatus;
import dev.tidemark.stream.LiveStream;
import dev.tidemark.stream.RenewalErrors;
import dev.tidemark.stream.StreamSnapshot;
import dev.tidemark.stream.Streams;
import dev.tidemark.stream.StripeTails;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.List;
import java.util.concurrent.Executors;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/**
 * Implements {@link Reads} for the streams of one shard. Most calls have the same three steps:
 *
 * <ol>
 *   <li>Find the stream by its name. The look-up may count as a <i>use</i>, which keeps the stream from becoming idle
 *       for a while ({@link #useAndRead}, {@link #readWithoutUse}).
 *   <li>Build a {@link StreamSource}, which is this one read's access to memory, live log and archive.
 *   <li>Pass the source to the class for this kind of read, such as {@link TailRead} or {@link RangeRead}.
 * </ol>
 *
 * <p>Two kinds of stream have special cases here. An idle stream has no keeper, and <i>opening</i> it wakes it, which
 * takes requests to Redis. So several methods read its archive alone if that has all events ({@link #endsInArchive}).
 * An adopted stream may lag: its Redis key has entries that this server hasn't read yet ({@link Ports#behind}). A read
 * that misses those is marked incomplete.
 *
 * <p>A {@link Seam} is a stream's status: the ends of its archive and live log, with counts and sizes.
 */
public final class StreamReads implements Reads, Audits.Port {
    /**
     * A range read of a lagging adopted stream checks at this interval if the stream has caught up, at most
     * {@link #CATCH_UP_POLLS} times.
     */
    private static final long CATCH_UP_POLL_MS = 20;

    private static final int CATCH_UP_POLLS = 100;

    /**
     * Maximum number of pages of entries that an audit counts in a stripe. The first limit is for a client's request,
     * the second for background audits.
     */
    private static final int AUDIT_PAGES_ASKED = 4_000;

    private static final int AUDIT_PAGES = 40;

    public final ReadMetrics metrics = new ReadMetrics();
    public final LiveFollowers followers;
    public final DeletedEnds deletedEnds;
    private final Ports ports;
    private final ReadLimits limits;
    private final ClientMemory memory;
    private final SeamRead seams;
    /** Reads the folded events of a short tail from Redis, where that is cheaper than the archive. */
    private final LiveTail liveTail;
    /** Tracks the running subscriptions, and delivers new events to the followers. */
    private final StreamFeeds feeds;

    private final OverhangingLosses.Indexes lossIndexes = new OverhangingLosses.Indexes();

    /**
     * The parts of the shard that reads use.
     *
     * @param streams the shard's streams
     * @param archives returns a stream's archive, cheaply; fails with NOT_FOUND if the stream was deleted. The
     *     archive's counts are up to date once a stripe of the stream has been opened, or once {@link
     *     ArchiveReader#open} has been called
     * @param liveLog reads Redis
     * @param workers run the reads of archives
     * @param farWorkers run the reads that may have to wait for another machine
     * @param searchWorkers run the reads of archives that have a filter. Such reads keep a core busy, so these workers
     *     are few
     * @param tails asks keepers for tails
     * @param tailTimeoutMs longest time that a keeper may take for a tail
     * @param loops the event loops of subscriptions
     * @param folds the status of a stream's folds, for seams; no I/O
     * @param behind number of entries of an adopted stream that Redis has and that weren't read yet; -1 if Redis is
     *     unreachable, and below -1 before the first poll
     * @param clock the clock of the process
     */
    public record Ports(
            Streams streams,
            Function<LiveStream, ArchiveReader> archives,
            LiveLogReader liveLog,
            Workers workers,
            Workers farWorkers,
            Workers searchWorkers,
            StripeTails tails,
            long tailTimeoutMs,
            EventLoop.Current loops,
            Function<LiveStream, FoldStatus> folds,
            ToLongFunction<LiveStream> behind,
            Clock clock) {}

    public StreamReads(Ports ports, ReadLimits limits, ClientMemory memory) {
        this.memory = memory;
        this.ports = ports;
        deletedEnds = new DeletedEnds(ports.streams());
        this.limits = limits;
        seams = new SeamRead(ports.folds(), ports.clock());
        liveTail = new LiveTail(ports.folds(), ports.loops());
        feeds = new StreamFeeds(ports.clock(), limits);
        followers = new LiveFollowers(ports.loops(), ports.clock());
    }

    @Override
    public Future<TailAnswer> tail(StreamName name, int n, View view, long bytesMax) {
        return collectTail(
                n, bytesMax, room -> useAndRead(name, source -> peek(counted(source, room), n, view, bytesMax)));
    }

    @Override
    public Future<TailAnswer> peek(StreamName name, int n, View view, long bytesMax) {
        return collectTail(
                n, bytesMax, room -> readWithoutUse(name, source -> peek(counted(source, room), n, view, bytesMax)));
    }

    /**
     * Runs the read of a tail with a memory lease, named {@code room} elsewhere in this class. The lease grows with the
     * read, at most to {@code n} events and one page from storage.
     */
    private Future<TailAnswer> collectTail(int n, long bytesMax, Function<Lease, Future<TailAnswer>> read) {
        long mostBytes = memory.eventsBytes(n, bytesMax) + memory.pageBytes(TailRead.PAGE_BYTES);
        return memory.collect(MemoryUse.TAILS, mostBytes, read);
    }

    /** Reads a tail. An idle stream stays idle if its archive is enough for that; otherwise the stream is opened. */
    private Future<TailAnswer> peek(StreamSource source, int n, View view, long bytesMax) {
        // Ask memory to keep the newest n events for a while, for the next read of this tail.
        source.stream().recordReadDepth(n);
        if (!endsInArchive(source.stream(), source.archive())) {
            return ordinaryTail(source, n, view, bytesMax);
        }
        return IdleTail.read(source, n, bytesMax)
                .compose(found ->
                        found.map(Future::succeededFuture).orElseGet(() -> ordinaryTail(source, n, view, bytesMax)));
    }

    /**
     * True if the archive has all events of a stream: the stream is idle, and no other owner can have appended to it.
     * No I/O. Any thread.
     */
    public boolean endsInArchive(LiveStream stream) {
        return endsInArchive(stream, ports.archives().apply(stream));
    }

    /**
     * Checks three conditions. The stream is idle, and opening it would find nothing beyond its archive ("whole"). This
     * node has the archive, which an interim owner doesn't ("here"). And this shard still owns its streams in Redis, so
     * any append would have come here ("in charge").
     */
    private boolean endsInArchive(LiveStream stream, ArchiveReader archive) {
        return stream.isIdleAndWhole() && archive.isHere() && ports.tails().isInCharge(stream, ports.tailTimeoutMs());
    }

    /** Reads a tail in the usual way, which opens the stream if necessary. */
    private Future<TailAnswer> ordinaryTail(StreamSource source, int n, View view, long bytesMax) {
        return tail(source, n, view, bytesMax).map(response -> upToDate(source.stream(), response));
    }

    /** Marks the tail as incomplete if there may be newer events than memory has. */
    private TailAnswer upToDate(LiveStream stream, TailAnswer response) {
        // The Redis key of an adopted stream may have entries that weren't read yet. A negative number means that their
        // count is unknown. The tail is then incomplete too, but reports no count.
        long behind = stream.id().generation().isAdopted() ? ports.behind().applyAsLong(stream) : 0;
        return behind == 0 && isUpToDate(stream) ? response : response.incomplete(Math.max(0, behind));
    }

    /**
     * False if there may be newer events than memory has, because the stream may have another owner or a keeper is
     * late.
     */
    private boolean isUpToDate(LiveStream stream) {
        return stream.isOurs() && stream.areKeepersAlive(ports.tailTimeoutMs());
    }

    private Future<TailAnswer> tail(StreamSource source, int n, View view, long bytesMax) {
        // With several stripes, MergedTail asks each keeper. A stream that isn't open goes to TailRead, which opens it.
        if (source.stream().stripes() == 1 || !source.snapshot().isOpen()) {
            Future<TailAnswer> read = TailRead.read(source, n, view, bytesMax);
            // A read that is already complete came from memory. Only a tail from storage is worth caching.
            return read.isComplete() ? read : read.onSuccess(response -> cacheTail(source.stream(), response));
        }
        EventLoop loop = ports.loops().loop();
        return new MergedTail(source, ports.tails(), loop, ports.tailTimeoutMs(), n, view).read(bytesMax);
    }

    /** Hands a tail from storage to the keeper, so that the next read finds these events in memory. */
    private void cacheTail(LiveStream stream, TailAnswer response) {
        if (stream.stripes() == 1 && response.complete() && !response.events().isEmpty()) {
            ports.tails().cacheTail(stream, response.events());
        }
    }

    @Override
    public Future<Scan> scan(StreamName name, ReadRequest request) {
        return scan(name, request, null, CATCH_UP_POLLS);
    }

    @Override
    public Future<Scan> scan(StreamName name, ReadRequest request, Selection selection) {
        // Events that the reader has got as provisional ones are removed after the archive, too late for a selection.
        Cursor after = request.after() == null ? null : Cursor.parseOrNull(request.after());
        return scan(name, request, after == null || after.floors().isEmpty() ? selection : null, CATCH_UP_POLLS);
    }

    /**
     * Starts a range read. An adopted stream first gets a moment to catch up with its Redis key, as it must after its
     * adoption. The read is incomplete if that time isn't enough.
     */
    private Future<Scan> scan(StreamName name, ReadRequest request, @Nullable Selection selection, int checksLeft) {
        return useAndRead(name, source -> {
            long behind = source.generation().isAdopted() ? ports.behind().applyAsLong(source.stream()) : 0;
            // Unread entries exist, or the key wasn't polled yet. -1 means that Redis is unreachable, where waiting
            // wouldn't help.
            boolean catchesUp = behind > 0 || behind < -1;
            if (catchesUp && checksLeft > 0) {
                Promise<Scan> later = Promise.promise();
                ports.loops()
                        .loop()
                        .schedule(
                                CATCH_UP_POLL_MS,
                                () -> scan(name, request, selection, checksLeft - 1)
                                        .onComplete(later));
                return later.future();
            }
            String filter = request.filter();
            StreamSource read = filter != null
                    ? filteredSource(source.stream(), Filter.parse(filter))
                    : selection != null ? thinnedSource(source.stream(), new Sieve(selection)) : source;
            if (catchesUp) {
                read.markCatchingUp();
            }
            return RangeRead.start(counted(read), request);
        });
    }

    @Override
    public Future<Scan> scan(StreamName name, PositionRange range) {
        return useAndRead(name, source -> RangeRead.start(counted(source), range));
    }

    @Override
    public Future<Glance> glance(StreamName name, Position after, boolean wasOpen) {
        return readWithoutUse(name, source -> {
            LiveStream stream = source.stream();
            // An idle stream has all its events in the archive, so the last statement reads only that. All other
            // streams need an ordinary read: open ones, and closed ones that aren't known to be idle. -1 means that the
            // last ordinal isn't reported.
            if (source.snapshot().isOpen() || !(wasOpen || stream.isIdle())) {
                return RangeRead.start(source, new PositionRange(after, Position.MAX, Long.MAX_VALUE, false))
                        .map(scan -> new Glance(scan, -1));
            }
            return Future.succeededFuture(new Glance(
                    RangeRead.ofArchive(source, after),
                    stream.settings().arrivesInOrder() ? source.archive().lastOrdinal(0) : -1));
        });
    }

    @Override
    public Future<List<Gap>> losses(StreamName name, Position after, Position through) {
        return useAndRead(
                name,
                source -> source.open()
                        .compose(opened -> source.loadArchive())
                        .compose(loaded -> OverhangingLosses.allBetween(source, after, through)));
    }

    @Override
    public Future<Long> length(StreamName name) {
        return useAndRead(name, LengthRead::read);
    }

    @Override
    public Future<Unread> unread(StreamName name, @Nullable String after, Position through, View view) {
        return readWithoutUse(name, source -> {
            Position from = after == null
                    ? Position.ZERO
                    : ReadRange.cursor("cursors", after, source.generation()).position();
            // If the archive has the whole range, count there, starting from zero (NONE). That leaves an idle stream
            // idle. Otherwise Unread.read opens the stream.
            return endsInArchive(source.stream())
                            && !Position.max(from, through).isAfter(source.watermark())
                    ? Unread.NONE.plusScan(RangeRead.ofArchive(source, from), through, after == null)
                    : Unread.read(this, name, after, through, view);
        });
    }

    @Override
    public Future<Quiet> await(StreamName name, @Nullable Cursor after, long waitMs, long follower) {
        return readWithoutUse(
                name,
                source -> new ParkedWait(
                                this, source.stream(), after, ports.loops().loop())
                        .run(waitMs, follower));
    }

    @Override
    public void release(StreamName name, long follower) {
        LiveStream stream = ports.streams().find(name);
        if (stream != null) {
            stream.claims().release(follower);
        }
    }

    /**
     * True if a subscription to the stream may <i>park</i>: stop reading, and keep only its cursor until the next
     * event. The stream must be idle or able to become idle, and each of its events must be final at once. This node
     * must have the archive, which an interim owner doesn't. And this shard must still own the stream, or it would miss
     * the next event.
     */
    boolean mayPark(LiveStream stream) {
        return !stream.isDeleted()
                && stream.settings().arrivesInOrder()
                && stream.isWatchable()
                && ports.archives().apply(stream).isHere()
                && ports.tails().isInCharge(stream, ports.tailTimeoutMs());
    }

    @Override
    public @Nullable Future<Collected> collected(StreamName name, long waitMs) {
        return ports.streams().collected(name, waitMs);
    }

    /**
     * Reads one page of a stream that the caller has already found, and reports all missing events of the range as
     * gaps. There is no look-up by name. So the call doesn't count as a use, and doesn't first delete a stream whose
     * lifetime is over. An idle stream is opened only if its archive may lack something.
     */
    public Future<ReadPage> pageOf(LiveStream stream, PositionRange range, long bytesMax) {
        StreamSource source = source(stream);
        int events = Math.toIntExact(range.limit());
        // A PositionRange from zero begins at the earliest event, and is silent about events that retention has
        // removed. This method must report those too, so such a read starts from a cursor at zero instead.
        ReadRequest fromZero = ReadRequest.oldest(events, View.SEALED)
                .startingAfter(source.cursor(Position.ZERO).toString());
        Supplier<Future<ReadPage>> opened = () -> (range.after().equals(Position.ZERO) && !range.descending()
                        ? RangeRead.start(source, fromZero)
                        : RangeRead.start(source, range))
                .compose(scan -> scan.next(events, bytesMax));
        if (range.descending() || !endsInArchive(stream)) {
            return opened.get();
        }
        // Try the archive alone, which leaves the stream idle. Fall back to opening the stream if the page is
        // incomplete or has a gap. Also fall back if the watermark has gone back meanwhile: loading the archive may
        // show that its newest files are lost.
        Position last = source.archive().watermark();
        return source.onWorker(Executors.callable(source.archive()::open))
                .compose(ready -> RangeRead.ofArchive(source, range.after()).next(events, bytesMax))
                .compose(page -> page.complete()
                                && page.gaps().isEmpty()
                                && !source.watermark().isBefore(last)
                        ? Future.succeededFuture(page)
                        : opened.get());
    }

    @Override
    public Future<Event> event(StreamName name, String id) {
        return useAndRead(name, source -> EventRead.read(counted(source), id(source, id)));
    }

    private static Position id(StreamSource source, String text) {
        Position id = source.generation().idOrNull(text);
        if (id == null) {
            throw Problem.badRequest("not an event id: '" + Problem.quote(text) + "'; allowed is "
                    + source.generation().idForm());
        }
        return id;
    }

    /**
     * Reads the seam. This doesn't count as a use, because a client that polls a list of streams would keep them all
     * awake.
     */
    @Override
    public Future<Seam> seam(StreamName name) {
        return readWithoutUse(name, source -> {
            if (source.snapshot().isOpen()) {
                return seams.read(source);
            }
            Future<?> known = source.stream().isIdleAndWhole() ? source.loadArchive() : source.open();
            return known.compose(ready -> seams.read(source));
        });
    }

    /** Opens a stream if possible, and returns its current positions. */
    public Future<StreamState> state(StreamName name) {
        return useAndRead(
                name,
                source -> source.open().map(opened -> {
                    // Read the seam before the snapshot. The snapshot's newest entry id is then at least as new as the
                    // seam, and covers every event up to the seam's frontier.
                    Seam seam = seams.of(source);
                    StreamSnapshot snapshot = source.snapshot();
                    return new StreamState(
                            seam,
                            snapshot.isOpen() ? snapshot.stripes().get(0).arrivedThrough() : seam.tail(),
                            source.prunedThrough(),
                            opened && isUpToDate(source.stream()),
                            source.stream().liveLogReachable());
                }));
    }

    @Override
    public Future<StreamAudit> audit(StreamName name) {
        // An unused stream may close while it is counted. One more opening suffices, because it then stays open for a
        // while.
        return useAndRead(
                name,
                source -> openForAudit(source)
                        .compose(opened -> audit(source, AUDIT_PAGES_ASKED)
                                .recover(failure -> source.snapshot().isOpen()
                                        ? Future.failedFuture(failure)
                                        : openForAudit(source).compose(again -> audit(source, AUDIT_PAGES_ASKED)))));
    }

    private static Future<StreamSource> openForAudit(StreamSource source) {
        return source.openLiveLog()
                .compose(opened -> opened
                        ? source.onWorker(() -> {
                            source.archive().open();
                            return source;
                        })
                        : Future.failedFuture(source.unreachable()));
    }

    @Override
    public Future<StreamAudit> audit(LiveStream stream) {
        return audit(source(stream), AUDIT_PAGES);
    }

    private Future<StreamAudit> audit(StreamSource source, int pagesMax) {
        return new AuditRead(source, ports.loops().loop(), ports.clock(), pagesMax).read();
    }

    @Override
    public Position watermark(LiveStream stream) {
        return ports.archives().apply(stream).watermark();
    }

    @Override
    public Future<Verification> verify(StreamName name) {
        return useAndRead(name, StreamVerification::start);
    }

    @Override
    public Future<StreamCopy> copy(StreamName name, Position after) {
        return readWithoutUse(name, source -> StreamCopy.begin(source, after, archivedEnd(source)));
    }

    /** The stream's last event if the archive is known to have it; otherwise null. */
    private @Nullable Position archivedEnd(StreamSource source) {
        LiveStream stream = source.stream();
        StreamSnapshot memory = stream.snapshot();
        Position watermark = source.archive().watermark();
        boolean isArchived = memory.isOpen()
                ? !memory.tail().isAfter(watermark)
                        && source.archive().isHere()
                        && stream.liveLogReachable()
                        && isUpToDate(stream)
                : endsInArchive(stream, source.archive());
        return isArchived ? watermark : null;
    }

    @Override
    public Subscription subscribe(StreamName name, SubscribeRequest request, Subscriber subscriber) {
        EventLoop loop = ports.loops().loop();
        Future<@Nullable LiveStream> found = ports.streams().use(name);
        Function<Subscriber, Subscription> begin = to -> subscribe(source(name, found.result()), request, to, loop);
        // Usually the stream is found at once. Otherwise the caller gets a placeholder, which starts the real
        // subscription when the look-up has ended.
        if (found.succeeded()) {
            try {
                return begin.apply(subscriber);
            } catch (Problem noStream) {
                // The subscriber must not be called before this method has returned. So the placeholder below tries
                // again in a later task, and reports the problem then.
            }
        }
        PendingSubscription pending = new PendingSubscription(subscriber);
        found.onComplete(decided -> loop.post(() -> pending.begin(begin)));
        return pending;
    }

    private Subscription subscribe(
            StreamSource source, SubscribeRequest request, Subscriber subscriber, EventLoop loop) {
        // Don't measure the time to the first events, because they may be appended long after the request.
        source.countIn(metrics, null);
        if (request.slow() != SubscribeRequest.Slow.ARCHIVE) {
            // This subscriber wants to skip events or be closed if it is slow, instead of reading from storage. It
            // counts as slow once its next event has left memory, so ask memory to keep as many events as allowed.
            source.stream().recordReadDepth(Integer.MAX_VALUE);
        }
        // The next subscriber probably asks for the same tail.
        source.stream().recordReadDepth(request.tail());
        LocalSupply supply = new LocalSupply(source, request, subscriber, seams, limits, feeds, loop);
        loop.post(supply::start);
        return supply.subscription();
    }

    /** Finds the starting point of a subscription that a relay runs, on this node or another. */
    public Future<FoundStart> start(StreamName name, SubscribeRequest request) {
        return useAndRead(
                name,
                source -> SubscriptionStart.find(source, request, limits)
                        .map(start -> new FoundStart(
                                source.stream(),
                                start.fromEarliest()
                                        ? source.cursor(source.prunedThrough())
                                        : start.readerPosition().cursor(source.generation()),
                                start.fromEarliest(),
                                start.gap(),
                                start.first(),
                                seams.of(source))));
    }

    /** Counts the events that were ever archived up to {@code event}, which must still exist. */
    public Future<Long> eventsThrough(LiveStream stream, Position event) {
        return source(stream).eventsThrough(event);
    }

    /** The position up to which events were removed on purpose, without I/O. Any thread. */
    public Position prunedThrough(LiveStream stream) {
        return source(stream).prunedThrough();
    }

    Future<?> loadArchive(LiveStream stream) {
        return source(stream).loadArchive();
    }

    /** Computes the seam from the values in memory, without I/O. Any thread. */
    public Seam knownSeam(LiveStream stream) {
        return seams.of(source(stream));
    }

    /** Age of the stream's oldest event that isn't folded; 0 if there is none. Without I/O. Any thread. */
    public long foldLagMs(LiveStream stream) {
        StreamSnapshot snapshot = stream.snapshot();
        boolean folded = !snapshot.isOpen() || !snapshot.tail().isAfter(watermark(stream));
        return folded ? 0 : knownSeam(stream).foldLagMs();
    }

    /** The current time on the clock that {@link #foldLagMs} uses, Unix milliseconds. */
    public long nowMs() {
        return ports.clock().wallMs();
    }

    /** Adds parked subscriptions to {@link #subscriptions()}. Any thread. */
    public void countParked(int more) {
        feeds.countParked(more);
    }

    /** Number of subscriptions under way. Any thread. */
    public long subscriptions() {
        return feeds.subscriptions();
    }

    /** Number of subscriptions that are reading history, since their start or because they fell behind. Any thread. */
    public long subscriptionsBehind() {
        return feeds.behind();
    }

    /** Closes every subscriber with the cursor to resume from, because the server stops. Any thread. */
    public void stop() {
        feeds.stop();
    }

    private <T> Future<T> useAndRead(StreamName name, Function<StreamSource, Future<T>> read) {
        return read(name, ports.streams().use(name), read);
    }

    private <T> Future<T> readWithoutUse(StreamName name, Function<StreamSource, Future<T>> read) {
        return read(name, ports.streams().lookUp(name), read);
    }

    private <T> Future<T> read(
            StreamName name, Future<@Nullable LiveStream> found, Function<StreamSource, Future<T>> read) {
        return found.succeeded()
                ? readOf(name, found.result(), read)
                : found.compose(stream -> readOf(name, stream, read));
    }

    private <T> Future<T> readOf(StreamName name, @Nullable LiveStream stream, Function<StreamSource, Future<T>> read) {
        Future<T> result;
        try {
            result = read.apply(source(name, stream));
        } catch (Problem refused) {
            result = Future.failedFuture(refused);
        }
        return result.succeeded()
                ? result
                : result.recover(failure -> Future.failedFuture(explained(name, stream, failure)));
    }

    private Throwable explained(StreamName name, @Nullable LiveStream stream, Throwable failure) {
        Throwable cause = stream != null && stream.adoption() != null && Problem.isNotFound(failure)
                ? RenewalErrors.retryOr(stream, failure)
                : failure;
        return cause instanceof Problem problem ? deletedEnds.addTo(problem, name) : cause;
    }

    /** Remembers the end of a stream that has just been deleted, and isn't closed yet. Ignores other streams. Any thread. */
    public void changed(LiveStream stream) {
        if (stream.isDeleted() && !stream.name().isJournal() && stream.membership() == null) {
            StreamSnapshot last = stream.snapshot();
            Position end = last.isOpen() ? last.tail() : closedEnd(stream);
            if (end != null) {
                List<Position> floors = !last.isOpen() || last.arrivesInOrder() ? List.of() : last.arrived();
                ports.streams()
                        .keepEndOfDeleted(stream.name(), new Cursor(stream.id().generation(), end, floors));
            }
        }
    }

    /** The last event of a stream that isn't open; null if that takes I/O. A stream closes only when it is archived. */
    private @Nullable Position closedEnd(LiveStream stream) {
        if (stream.wholeThrough() != null) {
            return stream.wholeThrough();
        }
        try {
            ArchiveReader archive = ports.archives().apply(stream);
            return archive.isLoaded() && stream.liveLogReachable() ? archive.watermark() : null;
        } catch (Problem | ArchiveException gone) {
            return null;
        }
    }

    /** Makes the source record metrics: the events that it reads, and the time to the first ones. */
    private StreamSource counted(StreamSource source) {
        source.countIn(metrics, ports.clock());
        return source;
    }

    /** Like {@link #counted(StreamSource)}, and the source also reserves the memory for its events in {@code room}. */
    private StreamSource counted(StreamSource source, Lease room) {
        source.collectIn(room);
        return counted(source);
    }

    /** Returns a source whose reads of the archive may leave out events that don't match the filter. */
    private StreamSource filteredSource(LiveStream stream, Filter filter) {
        if (filter.usesHeaders() && stream.settings().isCollection()) {
            throw Filter.headersOfCollection("filter");
        }
        return thinnedSource(stream, new Sieve(filter));
    }

    private StreamSource thinnedSource(LiveStream stream, Sieve sieve) {
        StreamSource source = source(stream, ports.searchWorkers());
        source.thinBy(sieve);
        return source;
    }

    private StreamSource source(StreamName name, @Nullable LiveStream found) {
        if (found == null || found.isDeleted()) {
            Problem absent = ports.streams().absent(name);
            throw deletedEnds.addTo(found == null ? absent : RenewalErrors.retryOr(found, absent), name);
        }
        try {
            return source(found);
        } catch (Problem noArchive) {
            throw RenewalErrors.retryOr(found, noArchive);
        }
    }

    private StreamSource source(LiveStream stream) {
        return source(stream, ports.workers());
    }

    private StreamSource source(LiveStream stream, Workers workers) {
        StreamSource source =
                new StreamSource(stream, ports.archives().apply(stream), ports.liveLog(), workers, ports.farWorkers());
        source.setBudget(memory);
        source.setDeletedEnds(deletedEnds);
        source.setCaches(ports.tails(), liveTail, lossIndexes);
        return source;
    }
}
