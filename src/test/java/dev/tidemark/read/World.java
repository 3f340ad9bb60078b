package dev.tidemark.read;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import dev.tidemark.archive.ArchiveException;
import dev.tidemark.archive.ArchivePage;
import dev.tidemark.archive.ArchiveReader;
import dev.tidemark.event.ContentType;
import dev.tidemark.event.Event;
import dev.tidemark.event.EventExtras;
import dev.tidemark.event.Finish;
import dev.tidemark.event.chunk.Chunk;
import dev.tidemark.event.chunk.ChunkBuilder;
import dev.tidemark.event.filter.Sieve;
import dev.tidemark.event.id.EventId;
import dev.tidemark.event.id.Gap;
import dev.tidemark.event.id.Generation;
import dev.tidemark.event.id.OrdinalRange;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.Problem;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.event.id.StripeId;
import dev.tidemark.event.settings.Setting;
import dev.tidemark.event.settings.StreamSettings;
import dev.tidemark.keeper.Snapshots;
import dev.tidemark.livelog.FakeEntry;
import dev.tidemark.livelog.LiveLogException;
import dev.tidemark.livelog.LiveLogPage;
import dev.tidemark.livelog.LiveLogReader;
import dev.tidemark.livelog.LiveLogState;
import dev.tidemark.livelog.NewEntries;
import dev.tidemark.livelog.PageCollector;
import dev.tidemark.read.merge.StreamSource;
import dev.tidemark.runtime.ClientMemory;
import dev.tidemark.runtime.Clock;
import dev.tidemark.runtime.EventLoop;
import dev.tidemark.runtime.Workers;
import dev.tidemark.stream.BareStream;
import dev.tidemark.stream.BareStreams;
import dev.tidemark.stream.FoldStatus;
import dev.tidemark.stream.FollowerClaims;
import dev.tidemark.stream.LiveStream;
import dev.tidemark.stream.Loss;
import dev.tidemark.stream.Losses;
import dev.tidemark.stream.StripeSnapshot;
import dev.tidemark.stream.StripeTails;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * One stream with its memory, live log and archive, and the queues between a reader and them, on one thread: a test does to it what
 * keeper, fold and trim do, and lets one thing happen at a time.
 *
 * <p>Fault model: Redis or archive away; entries removed by others; a retired stream; memory that releases unfolded chunks. Every
 * command to Redis is executed and answered in two steps, in order; worker tasks run in any order; loop tasks in theirs.
 */
public final class World implements BareStream, Workers, EventLoop, Clock, BareStreams {
    public static final long START_MS = EventId.EPOCH_MS + 1_000;

    public final StreamId id = new StreamId(new StreamName("flights"), new Generation(77));
    public final List<Event> all = new ArrayList<>();
    public final TreeMap<Position, Event> redis = new TreeMap<>();
    public final TreeMap<Position, Event> archived = new TreeMap<>();
    /** So what is pruned was meant to go. */
    private static final StreamSettings PRUNED =
            StreamSettings.DEFAULT.with(Map.of(Setting.ARCHIVE_MAX_AGE, 30L * 24 * 3_600_000));

    /** The pack of each event that is or was in one. */
    private final Map<Position, FakeEntry> packs = new HashMap<>();

    private final Set<Position> pruned = new HashSet<>();
    private final Set<Position> lost = new HashSet<>();
    public final FakeArchive archive = new FakeArchive();
    final FakeLiveLog liveLog = new FakeLiveLog();

    private final List<Chunk> sealed = new ArrayList<>();
    private ChunkBuilder active = new ChunkBuilder(id.generation(), 0);
    private Position floor = Position.ZERO;
    private Position sealedThrough = Position.ZERO;
    private Position frontierMin = Position.ZERO;
    private long lastOrdinal;
    private int refused;
    private Finish finish;
    private Losses losses = Losses.NONE;
    private StripeSnapshot snapshot = snap();
    private Position watermark = Position.ZERO;
    private long ms = START_MS;
    private long seq = -1;
    private long wallMs = START_MS;
    private long monotonicNs;

    /** The stream that readers find. A test may put one of its own here. */
    public LiveStream found = this;

    public StreamSettings settings = PRUNED;

    /** Adds a second stripe without events, so that followers get events in the order of arrival. */
    public boolean hasEmptyStripe;

    public boolean redisAway;
    public boolean archiveAway;
    boolean deleted;
    public int archiveReads;
    public int redisReads;
    private boolean stepped;

    private final List<Runnable> followers = new ArrayList<>();
    private final FollowerClaims claims = new FollowerClaims();
    private final Deque<Runnable> loopTasks = new ArrayDeque<>();
    private final Deque<Runnable> commands = new ArrayDeque<>();
    private final Deque<Runnable> replies = new ArrayDeque<>();
    private final List<Runnable> workerTasks = new ArrayList<>();
    private final TreeMap<Long, List<Runnable>> timers = new TreeMap<>();

    private final List<OrdinalRange> voided = new ArrayList<>();
    private final List<OrdinalRange> unwritten = new ArrayList<>();

    // ---- what keeper, fold and trim do

    /** An append is refused while others behind it are under way: its ordinals are written with the one after the next. */
    public void refuse(int count) {
        OrdinalRange range = new OrdinalRange(lastOrdinal + 1, lastOrdinal + count);
        voided.add(range);
        unwritten.add(range);
        refused += count;
    }

    @Override
    public List<OrdinalRange> voided(int stripe) {
        return List.copyOf(voided);
    }

    @CanIgnoreReturnValue
    public World append(int count) {
        for (int i = 0; i < count; i++) {
            append(("{\"n\":" + (lastOrdinal + 1) + "}").getBytes(StandardCharsets.UTF_8), 0);
        }
        return this;
    }

    /** @param voidedBefore ordinals that a refused append got before it */
    @CanIgnoreReturnValue
    public Event append(byte[] payload, int voidedBefore) {
        seq++;
        Position position = new Position(ms, seq);
        List<OrdinalRange> carried = new ArrayList<>();
        if (voidedBefore > 0 && refused == 0) {
            carried.add(new OrdinalRange(lastOrdinal + 1, lastOrdinal + voidedBefore));
        } else if (refused == 0) {
            carried.addAll(unwritten);
            unwritten.clear();
        }
        EventExtras extras = carried.isEmpty() ? null : new EventExtras(null, carried);
        lastOrdinal += (refused == 0 ? voidedBefore : refused) + 1;
        refused = 0;
        Event event =
                new Event(position, position, lastOrdinal, Event.NO_TIME, false, ContentType.JSON, extras, payload);
        appendAsItIs(event);
        return event;
    }

    public void finish(String reason) {
        Position id = new Position(ms, ++seq);
        finish = new Finish(id, reason);
        appendAsItIs(new Event(
                id, id, lastOrdinal + 1, Event.NO_TIME, false, Finish.STORED_TYPE, null, Finish.payload(reason)));
    }

    @Override
    public Finish finish() {
        return finish;
    }

    public void appendAsItIs(Event event) {
        lastOrdinal = event.ordinal();
        all.add(event);
        redis.put(event.id(), event);
        if (snapshot.isOpen()) {
            active.add(event);
            snapshot = snap();
        }
        notifyFollowers();
    }

    /** Makes packs of the newest events, which were appended just now and have no ordinal left out between them. */
    void pack(int count, int packBytes) {
        List<Event> batch = all.subList(all.size() - count, all.size());
        for (FakeEntry pack : FakeEntry.of(NewEntries.packed(0, batch, 0, packBytes))) {
            pack.events().forEach(event -> packs.put(event.id(), pack));
        }
    }

    /** The entry of Redis that has an event. */
    private FakeEntry entryOf(Position event) {
        FakeEntry pack = packs.get(event);
        return pack != null ? pack : FakeEntry.plain(redis.get(event), 0);
    }

    @CanIgnoreReturnValue
    public World nextMs(long more) {
        ms += more;
        seq = -1;
        return this;
    }

    @CanIgnoreReturnValue
    public World seal() {
        if (!active.isEmpty()) {
            sealed.add(active.seal());
            active = new ChunkBuilder(id.generation(), 0);
            sealedThrough = sealed.get(sealed.size() - 1).last();
            snapshot = snap();
        }
        return this;
    }

    /** Folds at most {@code count} sealed events; what is in neither memory nor Redis becomes a gap. */
    @CanIgnoreReturnValue
    public World fold(int count) {
        int left = count;
        boolean missing = false;
        for (Event event : all) {
            if (left > 0 && event.id().isAfter(watermark) && !event.id().isAfter(sealedThrough)) {
                left--;
                if (isHeld(event)) {
                    if (missing) {
                        archive.gaps.add(new Gap(watermark, EventId.lastBelow(event.id()), Gap.Reason.LOST));
                        missing = false;
                    }
                    archived.put(event.id(), event);
                    watermark = event.id();
                    voided.removeIf(range -> range.last() < event.ordinal());
                } else {
                    missing = true;
                    lost.add(event.id());
                }
            }
        }
        return this;
    }

    /** Whether nobody can give an event any more, or may: it is pruned, or neither memory nor Redis nor the archive has it. */
    public boolean isGone(Event event) {
        return pruned.contains(event.id())
                || lost.contains(event.id())
                || !(isHeld(event) || archived.containsKey(event.id()));
    }

    private boolean isHeld(Event event) {
        return redis.containsKey(event.id())
                || (snapshot.isOpen()
                        && !snapshot.before(event.id().next(), event.id(), 1, 1).isEmpty());
    }

    @CanIgnoreReturnValue
    public World foldAll() {
        return seal().fold(Integer.MAX_VALUE);
    }

    /** Trims at most {@code count} folded entries. */
    @CanIgnoreReturnValue
    public World trim(int count) {
        for (int i = 0;
                i < count && !redis.isEmpty() && !entryOf(redis.firstKey()).id().isAfter(watermark);
                i++) {
            remove(redis.firstKey());
        }
        return this;
    }

    @CanIgnoreReturnValue
    public World trimAll() {
        return trim(Integer.MAX_VALUE);
    }

    /** Releases the oldest sealed chunk from memory, if it is folded or {@code unfolded} may go too. */
    @CanIgnoreReturnValue
    public World release(boolean unfolded) {
        if (snapshot.isOpen() && !sealed.isEmpty()) {
            Position last = sealed.get(0).last();
            if (unfolded || !last.isAfter(watermark)) {
                sealed.remove(0);
                floor = last;
                snapshot = snap();
            }
        }
        return this;
    }

    /** Appends 100 events: 1 to 40 archived and trimmed, 41 to 60 archived and in Redis, 61 to 80 only in Redis, 81 to 100 in memory. */
    public void spread() {
        append(40)
                .foldAll()
                .trimAll()
                .append(20)
                .foldAll()
                .append(20)
                .seal()
                .releaseAll()
                .append(20);
    }

    @CanIgnoreReturnValue
    public World releaseAll() {
        while (!sealed.isEmpty()) {
            release(true);
        }
        return this;
    }

    /** Removes the oldest {@code count} events from the archive, but never the last one. */
    @CanIgnoreReturnValue
    public World prune(int count) {
        for (int i = 0; i < count && archived.size() > 1; i++) {
            pruned.add(archived.firstKey());
            archived.pollFirstEntry();
        }
        return this;
    }

    /** Memory forgets the stream; the next {@link #open} reads what Redis has above W. */
    @CanIgnoreReturnValue
    public World retire() {
        seal();
        sealed.clear();
        snapshot = StripeSnapshot.COLD;
        return this;
    }

    /** Somebody else removes an event's entry from Redis. */
    public void removeByOthers(Position event) {
        remove(event);
    }

    private void remove(Position event) {
        FakeEntry pack = packs.get(event);
        redis.remove(event);
        if (pack != null) {
            redis.subMap(pack.first(), true, pack.id(), true).clear();
        }
    }

    /** The start has found that events may be lost between two positions. */
    public void loseAtStart(Position from, Position through) {
        losses = Losses.of(new Loss(0, from, through, new OrdinalRange(1, Math.max(1, lastOrdinal)), Loss.Kind.HOLE));
        frontierAt(through);
    }

    public void delete() {
        deleted = true;
        notifyFollowers();
    }

    public void redisAway(boolean away) {
        redisAway = away;
        notifyFollowers();
    }

    void notifyFollowers() {
        List.copyOf(followers).forEach(Runnable::run);
    }

    private StripeSnapshot snap() {
        List<Chunk> chunks = new ArrayList<>(sealed);
        if (!active.isEmpty()) {
            chunks.add(active.view());
        }
        Position tail = all.isEmpty() ? Position.ZERO : all.get(all.size() - 1).id();
        tail = Position.max(tail, losses.through());
        return Snapshots.of(chunks, sealed.size(), floor, tail, frontier(tail), lastOrdinal, losses);
    }

    private Position frontier(Position tail) {
        return Position.max(tail, frontierMin);
    }

    /** Nothing will be added at or below it. */
    @CanIgnoreReturnValue
    public World frontierAt(Position frontier) {
        frontierMin = frontier;
        snapshot = snap();
        ms = frontier.ms() + 1;
        seq = -1;
        return this;
    }

    Position floor() {
        return floor;
    }

    public int followers() {
        return followers.size();
    }

    // ---- what happens between a reader and them

    /** From now on nothing completes within its call: {@link #step} makes it happen. */
    @CanIgnoreReturnValue
    public World stepped() {
        stepped = true;
        return this;
    }

    /** Lets one thing happen, if there is any. */
    @CanIgnoreReturnValue
    public boolean step(Random random) {
        return step(random, true);
    }

    /** Like {@link #step}, but no time passes. */
    public void stepWithoutTimers(Random random) {
        var unused = step(random, false);
    }

    /** Lets everything happen that can without a timer. */
    @CanIgnoreReturnValue
    public World drain() {
        Random order = new Random(1);
        for (int steps = 0; step(order, false); steps++) {
            if (steps > 1_000_000) {
                throw new AssertionError("the steps don't end, though no time passes");
            }
        }
        return this;
    }

    private boolean step(Random random, boolean timersToo) {
        List<Supplier<Runnable>> possible = new ArrayList<>();
        addIfAny(possible, loopTasks);
        addIfAny(possible, commands);
        addIfAny(possible, replies);
        if (!workerTasks.isEmpty()) {
            possible.add(() -> workerTasks.remove(random.nextInt(workerTasks.size())));
        }
        if (timersToo && !timers.isEmpty() && (possible.isEmpty() || random.nextInt(8) == 0)) {
            possible.add(this::nextTimer);
        }
        if (possible.isEmpty()) {
            return false;
        }
        possible.get(random.nextInt(possible.size())).get().run();
        return true;
    }

    private static void addIfAny(List<Supplier<Runnable>> possible, Deque<Runnable> tasks) {
        if (!tasks.isEmpty()) {
            possible.add(tasks::removeFirst);
        }
    }

    private Runnable nextTimer() {
        long at = timers.firstKey();
        elapse(Math.max(0, at - monotonicNs / 1_000_000));
        return () -> {};
    }

    /** Lets everything happen that can, but no time pass. */
    @CanIgnoreReturnValue
    public World settle() {
        Random order = new Random(1);
        while (!loopTasks.isEmpty() || !commands.isEmpty() || !replies.isEmpty() || !workerTasks.isEmpty()) {
            boolean stepped = step(order);
            assert stepped;
        }
        return this;
    }

    @CanIgnoreReturnValue
    public World elapse(long elapsedMs) {
        monotonicNs += elapsedMs * 1_000_000;
        wallMs += elapsedMs;
        while (!timers.isEmpty() && timers.firstKey() <= monotonicNs / 1_000_000) {
            Map.Entry<Long, List<Runnable>> due = timers.pollFirstEntry();
            loopTasks.addAll(due.getValue());
        }
        return this;
    }

    /** Sets the wall clock, while no time passes. */
    public void stepClock(long byMs) {
        wallMs += byMs;
    }

    @Override
    public void post(Runnable task) {
        loopTasks.add(task);
    }

    @Override
    public Runnable schedule(long delayMs, Runnable task) {
        List<Runnable> due = timers.computeIfAbsent(monotonicNs / 1_000_000 + delayMs, at -> new ArrayList<>());
        due.add(task);
        return () -> due.remove(task);
    }

    @Override
    public <T> Future<T> call(Callable<T> blocking) {
        Promise<T> promise = Promise.promise();
        Runnable task = () -> {
            Future<T> outcome = outcome(blocking);
            if (stepped) {
                replies.add(() -> outcome.onComplete(promise));
            } else {
                outcome.onComplete(promise);
            }
        };
        if (stepped) {
            workerTasks.add(task);
        } else {
            task.run();
        }
        return promise.future();
    }

    private static <T> Future<T> outcome(Callable<T> blocking) {
        try {
            return Future.succeededFuture(blocking.call());
        } catch (Exception e) {
            return Future.failedFuture(e);
        }
    }

    private <T> Future<T> command(Callable<T> executed) {
        redisReads++;
        Promise<T> promise = Promise.promise();
        Runnable command = () -> {
            Future<T> outcome = redisAway
                    ? Future.failedFuture(new LiveLogException(LiveLogException.Kind.NOT_SENT, "away"))
                    : outcome(executed);
            if (stepped) {
                replies.add(() -> outcome.onComplete(promise));
            } else {
                outcome.onComplete(promise);
            }
        };
        if (stepped) {
            commands.add(command);
        } else {
            command.run();
        }
        return promise.future();
    }

    @Override
    public long wallMs() {
        return wallMs;
    }

    @Override
    public long monotonicNs() {
        return monotonicNs;
    }

    // ---- the stream

    @Override
    public StreamId id() {
        return id;
    }

    @Override
    public StreamSettings settings() {
        return settings;
    }

    @Override
    public long createdMs() {
        return START_MS;
    }

    @Override
    public int stripes() {
        return hasEmptyStripe ? 2 : 1;
    }

    @Override
    public StripeSnapshot snapshot(int stripe) {
        return stripe == 0
                ? snapshot
                : Snapshots.of(List.of(), 0, Position.ZERO, Position.ZERO, snapshot.frontier(), 0);
    }

    @Override
    public Future<Void> open() {
        if (snapshot.isOpen()) {
            return Future.succeededFuture();
        }
        return command(() -> {
                    reopen();
                    return true;
                })
                .recover(failure -> Future.failedFuture(Problem.unavailable(Problem.Stored.NO, "the live log is away")
                        .causedBy(failure)))
                .mapEmpty();
    }

    private void reopen() {
        if (snapshot.isOpen()) {
            return;
        }
        floor = watermark;
        active = new ChunkBuilder(id.generation(), 0);
        // As a keeper does it: memory begins above the newest hole.
        for (Event event : all) {
            if (event.id().isAfter(watermark) && !redis.containsKey(event.id())) {
                floor = event.id();
            }
        }
        redis.tailMap(floor, false).values().forEach(active::add);
        snapshot = snap();
        notifyFollowers();
    }

    @Override
    public boolean liveLogReachable() {
        return !redisAway;
    }

    @Override
    public boolean isWatchable() {
        return true;
    }

    @Override
    public FollowerClaims claims() {
        return claims;
    }

    @Override
    public void wakeFollowers() {
        notifyFollowers();
    }

    @Override
    public boolean isDeleted() {
        return deleted;
    }

    @Override
    public Runnable follow(Runnable onAdvance) {
        followers.add(onAdvance);
        return () -> followers.remove(onAdvance);
    }

    // ---- the streams

    @Override
    public @Nullable LiveStream find(StreamName name) {
        return name.equals(id.name()) ? found : null;
    }

    @Override
    public List<LiveStream> list(List<String> prefixes, String after, int limit) {
        throw new UnsupportedOperationException();
    }

    @Override
    public Future<Created> put(StreamName name, Map<Setting, ?> changes) {
        throw new UnsupportedOperationException();
    }

    @Override
    public Future<LiveStream> findOrCreate(StreamName name) {
        throw new UnsupportedOperationException();
    }

    @Override
    public Future<String> delete(StreamName name) {
        throw new UnsupportedOperationException();
    }

    // ---- readers

    public StreamReads.Ports ports() {
        return ports(archive, null);
    }

    private StreamReads.Ports ports(ArchiveReader folded, StripeTails tails) {
        return new StreamReads.Ports(
                this,
                stream -> folded,
                liveLog,
                this,
                this,
                this,
                tails,
                1,
                () -> this,
                stream -> FoldStatus.NONE,
                stream -> 0,
                this);
    }

    public StreamReads reads() {
        return new StreamReads(ports(), ReadLimits.DEFAULT, ClientMemory.unlimited());
    }

    /** Reads with another archive in the place of this world's. */
    public StreamReads reads(ArchiveReader folded) {
        return new StreamReads(ports(folded, null), ReadLimits.DEFAULT, ClientMemory.unlimited());
    }

    StreamReads readsWith(StripeTails keepers) {
        return new StreamReads(ports(archive, keepers), ReadLimits.DEFAULT, ClientMemory.unlimited());
    }

    public StreamSource source() {
        return new StreamSource(this, archive, liveLog, this, this);
    }

    public Position position(int ordinal) {
        for (Event event : all) {
            if (event.ordinal() == ordinal) {
                return event.id();
            }
        }
        throw new AssertionError("no event has ordinal " + ordinal);
    }

    public String cursor(int ordinal) {
        return source().cursor(position(ordinal)).toString();
    }

    /** The archive: what was folded and not pruned. */
    public final class FakeArchive implements ArchiveReader {
        public final List<Gap> gaps = new ArrayList<>();
        /** True to tell a gap whole though the page ends within it, as with a loss among events. */
        public boolean tellsWhole;

        @Override
        public dev.tidemark.archive.check.ArchiveCheck check() {
            throw new UnsupportedOperationException("it has no files");
        }

        @Override
        public long lostBefore(Position after) {
            return -1;
        }

        @Override
        public dev.tidemark.archive.ArchiveCopy copy(Position after) {
            throw new UnsupportedOperationException("it has no files");
        }

        @Override
        public dev.tidemark.archive.ArchiveCount count() {
            long losses =
                    gaps.stream().filter(gap -> gap.reason() == Gap.Reason.LOST).count();
            return new dev.tidemark.archive.ArchiveCount(
                    watermark,
                    Map.of(0, new dev.tidemark.archive.StripeCount(lastOrdinal(0), 0, archived.size(), losses, 0)),
                    0);
        }

        @Override
        public Position watermark() {
            return watermark;
        }

        @Override
        public Position readableThrough() {
            return watermark;
        }

        @Override
        public long lastOrdinal(int stripe) {
            return all.stream()
                    .filter(event -> !event.id().isAfter(watermark))
                    .mapToLong(Event::ordinal)
                    .max()
                    .orElse(0);
        }

        @Override
        public Position earliest() {
            return archived.isEmpty() ? Position.ZERO : archived.firstKey();
        }

        @Override
        public long events() {
            return archived.size();
        }

        @Override
        public List<Gap> removed() {
            return pruned.stream()
                    .max(Position::compareTo)
                    .map(last -> List.of(new Gap(Position.ZERO, last, Gap.Reason.EXPIRED)))
                    .orElse(List.of());
        }

        @Override
        public long newestFileBytes() {
            return 0;
        }

        @Override
        public long bytes() {
            return archived.size() * 100L;
        }

        @Override
        public void open() {}

        @Override
        public ArchivePage read(Position after, Position through, int eventsMax, int bytesMax, @Nullable Sieve sieve) {
            Position end = Position.min(through, watermark);
            return page(
                    end.isAfter(after) ? archived.subMap(after, false, end, true) : new TreeMap<>(),
                    after,
                    end,
                    eventsMax,
                    bytesMax);
        }

        @Override
        public ArchivePage readReverse(
                Position before, Position from, int eventsMax, int bytesMax, @Nullable Sieve sieve) {
            Position end = Position.min(before, watermark.next());
            return page(
                    end.isAfter(from) ? archived.subMap(from, true, end, false).descendingMap() : new TreeMap<>(),
                    from.previous(),
                    end.previous(),
                    eventsMax,
                    bytesMax);
        }

        private ArchivePage page(
                NavigableMap<Position, Event> range, Position after, Position end, int eventsMax, int bytesMax) {
            archiveReads++;
            if (archiveAway) {
                throw new ArchiveException(ArchiveException.Kind.IO, "away");
            }
            TreeMap<Position, Event> events = new TreeMap<>();
            long bytes = 0;
            boolean more = false;
            for (Event event : range.values()) {
                more = events.size() == eventsMax || bytes >= bytesMax;
                if (more) {
                    break;
                }
                events.put(event.id(), event);
                bytes += event.payload().length + 100;
            }
            ChunkBuilder builder = new ChunkBuilder(id.generation(), 0);
            events.values().forEach(builder::add);
            boolean rising = range.comparator() == null;
            Position low = more && !rising ? events.firstKey().previous() : after;
            Position high = more && rising ? events.lastKey() : end;
            List<Gap> within = gaps.stream()
                    .filter(gap -> gap.to().isAfter(low) && gap.from().isBefore(high))
                    .map(gap -> tellsWhole
                            ? gap
                            : new Gap(Position.max(gap.from(), low), Position.min(gap.to(), high), gap.reason()))
                    .toList();
            return new ArchivePage(builder.view(), within, more);
        }
    }

    /** The live log: what was appended and neither trimmed nor removed by others. */
    final class FakeLiveLog implements LiveLogReader {
        @Override
        public Future<LiveLogPage> range(StripeId stripe, Position after, Position through, int count) {
            if (!packs.isEmpty()) {
                return new PageCollector(this::fetch, after, through, count, false, 1).run();
            }
            return command(() -> page(
                    through.isAfter(after) ? redis.subMap(after, false, through, true) : new TreeMap<>(),
                    after,
                    count));
        }

        @Override
        public Future<LiveLogPage> rangeReverse(StripeId stripe, Position before, Position from, int count) {
            if (!packs.isEmpty()) {
                return new PageCollector(this::fetch, before, from, count, true, 1).run();
            }
            return command(() -> page(
                    before.isAfter(from)
                            ? redis.subMap(from, true, before, false).descendingMap()
                            : new TreeMap<>(),
                    before,
                    count));
        }

        /** Each part of a page is a command, so anything may happen between two parts. */
        private Future<List<PageCollector.Entry>> fetch(Position start, Position end, int count, boolean reverse) {
            return command(() -> (reverse ? redis.descendingMap() : redis)
                    .subMap(start, true, end, true).keySet().stream()
                            .filter(event -> entryOf(event).id().equals(event))
                            .limit(count)
                            .map(event -> entryOf(event).read())
                            .toList());
        }

        private LiveLogPage page(NavigableMap<Position, Event> range, Position start, int count) {
            List<Event> events = range.values().stream().limit(count).toList();
            Position last =
                    events.isEmpty() ? start : events.get(events.size() - 1).id();
            return new LiveLogPage(events, 0, last, events.size() == count);
        }

        @Override
        public Future<LiveLogState> state(StripeId stripe) {
            return command(() -> {
                Position first = redis.isEmpty() ? Position.ZERO : redis.firstKey();
                Position last = redis.isEmpty() ? Position.ZERO : redis.lastKey();
                return new LiveLogState(true, redis.size(), first, last, last, 0);
            });
        }
    }
}
