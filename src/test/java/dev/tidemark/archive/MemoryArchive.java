package dev.tidemark.archive;

import dev.tidemark.archive.check.ArchiveCheck;
import dev.tidemark.archive.format.Excerpt;
import dev.tidemark.archive.format.ExcerptCodec;
import dev.tidemark.archive.store.ForwardPage;
import dev.tidemark.archive.store.SliceExcerpts;
import dev.tidemark.event.Event;
import dev.tidemark.event.Limits;
import dev.tidemark.event.StoredRequest;
import dev.tidemark.event.chunk.ChunkBuilder;
import dev.tidemark.event.chunk.Slice;
import dev.tidemark.event.filter.Sieve;
import dev.tidemark.event.id.Gap;
import dev.tidemark.event.id.Generation;
import dev.tidemark.event.id.OrdinalRange;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.settings.StreamSettings;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * One stream's archive in memory, for tests of those who fold and read. Any thread may call anything.
 *
 * <p>After {@link #encode}, events are kept as the real archive's excerpts, and pages are made of these by the real code.
 *
 * <p>Fault model:
 *
 * <ul>
 *   <li>{@link #failAppends}: the next appends write half of their slice, then throw (with {@link ArchiveException.Kind#DISK_FULL}
 *       nothing is written).
 *   <li>{@link #failForces}: the next forces throw and what wasn't forced is gone, as the kernel does it.
 *   <li>{@link #failReads}: the next reads throw.
 *   <li>{@link #failRepairs}: after one of these, the next appends can't repair the archive, and throw before they write.
 *   <li>{@link #crash}: the process dies; of what wasn't forced, a prefix survives. The same object is the archive of the next
 *       process: it proves its own end.
 *   <li>{@link #away}: the disk is gone for a while.
 *   <li>{@link #lose}: the newest files go away.
 *   <li>{@link #damage}: events in a range can't be read any more.
 * </ul>
 */
public final class MemoryArchive implements BareAppender {
    private static final long HOUR_MS = 3_600_000;

    /**
     * An excerpt: an event or missing ordinals.
     *
     * @param fileMs where the time of its file begins
     * @param excerpt null unless the archive encodes; the events of a block have the same one
     */
    private record Item(
            long fileMs,
            @Nullable Event event,
            int stripe,
            @Nullable Missing missing,
            @Nullable Map<Integer, List<StoredRequest>> producers,
            @Nullable Excerpt excerpt) {}

    /** @param before the event before it */
    private record Missing(OrdinalRange ordinals, boolean lost, Position after, Position through, Position before) {
        boolean isAmongEvents() {
            return after.isBefore(before);
        }

        Position end() {
            return Position.max(through, before);
        }
    }

    private record Damage(Position after, Position through) {}

    private final Generation generation;
    private final LongSupplier wallMs;
    private long rollMs;
    private final List<Item> items = new ArrayList<>();
    private final List<Damage> damages = new ArrayList<>();
    private final List<String> calls = new ArrayList<>();
    private final List<Gap> lossesAmongEvents = new ArrayList<>();
    /** Ids of the events that went with pruned files, and the counts of these files. */
    private final Set<Position> pruned = new HashSet<>();

    private final Map<Integer, StripeCount> prunedCounts = new TreeMap<>();
    private Position prunedThrough = Position.ZERO;
    private boolean prunesNewest;
    private boolean encodes;
    private boolean writesBlocks;
    private int forced;
    private int published;
    private Position watermark = Position.ZERO;
    private Position readable = Position.ZERO;
    private boolean inDoubt;
    private boolean away;
    private boolean lost;
    /** Highest ordinals before files were lost. They stand until somebody looks at the archive. */
    private ArchiveCount countBefore = new ArchiveCount(Position.ZERO, Map.of(), 0);
    /** Highest ordinals that files had which were lost since the process started. */
    private final Map<Integer, Long> provenOrdinals = new TreeMap<>();

    private Faults appendFaults = Faults.NONE;
    private Faults forceFaults = Faults.NONE;
    private Faults readFaults = Faults.NONE;
    private Faults repairFaults = Faults.NONE;
    private int callsLeft;
    private boolean dead;

    private record Faults(int times, ArchiveException.Kind kind) {
        static final Faults NONE = new Faults(0, ArchiveException.Kind.IO);

        Faults next(String what) {
            if (times == 0) {
                return this;
            }
            throw new ArchiveException(kind, "injected: " + what + " failed");
        }

        Faults less() {
            return times == 0 ? this : new Faults(times - 1, kind);
        }
    }

    /** Rolls daily. */
    public MemoryArchive(Generation generation) {
        this(generation, StreamSettings.Roll.DAILY);
    }

    public MemoryArchive(Generation generation, StreamSettings.Roll roll) {
        this(generation, roll, () -> 0);
    }

    /** @param wallMs the time of folds, by which the files of an adopted stream go */
    public MemoryArchive(Generation generation, StreamSettings.Roll roll, LongSupplier wallMs) {
        this.generation = generation;
        this.wallMs = wallMs;
        rollMs = roll == StreamSettings.Roll.HOURLY ? HOUR_MS : 24 * HOUR_MS;
    }

    /** Start of the file that takes an event now. */
    private long fileFor(Position id) {
        long ms = generation.isAdopted() ? wallMs.getAsLong() : id.ms();
        return Math.max(ms / rollMs * rollMs, newestFileMs());
    }

    private long newestFileMs() {
        return items.isEmpty() ? 0 : items.get(items.size() - 1).fileMs;
    }

    /** The published part, as another machine gets it from the tier. */
    public synchronized MemoryArchive restored() {
        MemoryArchive copy = new MemoryArchive(generation, StreamSettings.Roll.HOURLY, wallMs);
        copy.rollMs = rollMs;
        copy.items.addAll(items.subList(0, published));
        copy.forced = published;
        copy.published = published;
        copy.pruned.addAll(pruned);
        copy.prunedCounts.putAll(prunedCounts);
        copy.prunedThrough = prunedThrough;
        copy.watermark = watermark;
        copy.readable = readable;
        return copy;
    }

    /** Keeps excerpts from now on, with blocks or without. The first call comes before the first append. */
    public synchronized void encode(boolean blocks) {
        encodes = true;
        writesBlocks = blocks;
    }

    /** The place at which the excerpt begins that has an item. A block is there as a whole, or not at all. */
    private static int startOf(List<Item> all, int place) {
        int start = place;
        while (isInsideBlock(all, start)) {
            start--;
        }
        return start;
    }

    private static boolean isInsideBlock(List<Item> all, int place) {
        return place > 0
                && place < all.size()
                && all.get(place).excerpt != null
                && all.get(place).excerpt == all.get(place - 1).excerpt;
    }

    /** Its files are as long as this from now on. */
    public synchronized void rollEvery(long ms) {
        rollMs = ms;
    }

    /** Prunes the newest file like any other, which nobody may. */
    public synchronized void pruneNewestToo() {
        prunesNewest = true;
    }

    /** Its disk is gone, or is there again: until then nothing can be proven, written or read. */
    public synchronized void away(boolean isAway) {
        away = isAway;
    }

    /**
     * The newest files go away, with the last events that were published. Those with the record of a loss stay.
     *
     * @param events so many at most
     * @param which it ends before the first event that this doesn't hold for
     */
    public synchronized void lose(int events, Predicate<Position> which) {
        int size = published;
        for (int left = events; size > 0; size--) {
            Event event = items.get(size - 1).event;
            if (event != null && (left-- == 0 || !which.test(event.id()))) {
                break;
            }
        }
        while (isInsideBlock(items, size)) {
            size++;
        }
        if (items.subList(size, published).stream().anyMatch(item -> item.missing != null && item.missing.lost)) {
            return;
        }
        if (size < published && !lost) {
            countBefore = count();
            lost = true;
        }
        if (size < published) {
            countBefore
                    .stripes()
                    .forEach((stripe, count) -> provenOrdinals.merge(stripe, count.lastOrdinal(), Math::max));
            cut(size);
            forced = size;
            published = size;
        }
    }

    /** Whether all up to W can be read. */
    public synchronized boolean isWhole() {
        return !away && !lost && readable.equals(watermark);
    }

    private void throwIfAway() {
        if (away) {
            throw new ArchiveException(ArchiveException.Kind.IO, "injected: the folder isn't there");
        }
    }

    public synchronized void failAppends(int times, ArchiveException.Kind kind) {
        appendFaults = new Faults(times, kind);
    }

    public synchronized void failForces(int times, ArchiveException.Kind kind) {
        forceFaults = new Faults(times, kind);
    }

    public synchronized void failReads(int times, ArchiveException.Kind kind) {
        readFaults = new Faults(times, kind);
    }

    public synchronized void failRepairs(int times, ArchiveException.Kind kind) {
        repairFaults = new Faults(times, kind);
    }

    /** The process is killed at the {@code calls}-th change from now on, before or in the middle of it; 0: it isn't. */
    public synchronized void killAt(int calls) {
        callsLeft = calls;
    }

    /** The process is dead: it changes nothing any more. */
    public synchronized void kill() {
        dead = true;
    }

    /** Whether it was killed, and hasn't been started again by {@link #crash}. */
    public synchronized boolean isDead() {
        return dead;
    }

    /** Ids of the events that are on disk, or were there until they were pruned. */
    public synchronized Set<Position> forcedIds() {
        Set<Position> ids = new HashSet<>(pruned);
        items.subList(0, forced).stream().filter(item -> item.event != null).forEach(item -> ids.add(idOf(item)));
        return ids;
    }

    private void live() {
        if (callsLeft > 0 && --callsLeft == 0) {
            dead = true;
        }
        if (dead) {
            throw new ArchiveException(ArchiveException.Kind.CLOSED, "the process is dead");
        }
    }

    /** The process dies; of what wasn't forced, the first {@code unforcedKept} excerpts are still there. */
    public synchronized void crash(int unforcedKept) {
        cut(startOf(items, Math.min(items.size(), forced + unforcedKept)));
        forced = items.size();
        published = items.size();
        watermark = lastEventId(items.size());
        readable = watermark;
        lost = false;
        provenOrdinals.clear();
        inDoubt = false;
        dead = false;
        callsLeft = 0;
        calls.clear();
    }

    /** Excerpts that a crash may take. */
    public synchronized int unforced() {
        return items.size() - forced;
    }

    /** Somebody takes the oldest archived event away. */
    public synchronized void removeOldest() {
        items.removeIf(item -> item.event != null && item.event.id().equals(earliest()));
        forced--;
        published--;
    }

    /** Makes what lies in {@code (after, through]} unreadable. */
    public synchronized void damage(Position after, Position through) {
        damages.add(new Damage(after, through));
    }

    /** What was called since the start or the last crash: {@code append 3}, {@code missing 4-5}, {@code force}, {@code publish 17-0}, {@code close}. */
    public synchronized List<String> calls() {
        return List.copyOf(calls);
    }

    @Override
    public synchronized long lastOrdinal(int stripe) {
        return count().lastOrdinal(stripe);
    }

    @Override
    public synchronized long verifiedOrdinal(int stripe) {
        return provenOrdinals.getOrDefault(stripe, 0L);
    }

    @Override
    public synchronized void append(List<Slice> slices) {
        live();
        repair();
        List<Item> events = itemsOf(slices);
        if (events.isEmpty()) {
            return;
        }
        try {
            refuseUnlessRising(events);
        } catch (ArchiveException e) {
            inDoubt = true;
            throw e;
        }
        calls.add("append " + events.size());
        try {
            appendFaults.next("append");
        } catch (ArchiveException e) {
            appendFaults = appendFaults.less();
            if (e.kind() != ArchiveException.Kind.DISK_FULL) {
                items.addAll(events.subList(0, startOf(events, events.size() / 2)));
            }
            inDoubt = true;
            throw e;
        }
        if (callsLeft == 1) {
            // killed in the middle of the slice
            items.addAll(events.subList(0, startOf(events, events.size() / 2)));
            live();
        }
        items.addAll(events);
    }

    /** The events as the archive has them after an append. */
    private List<Item> itemsOf(List<Slice> slices) {
        List<Item> events = new ArrayList<>();
        if (!encodes) {
            slices.forEach(slice -> add(events, slice, null));
            return events;
        }
        for (Excerpt excerpt : SliceExcerpts.of(slices, writesBlocks)) {
            ChunkBuilder read = new ChunkBuilder(generation, 0);
            excerpt.eachPart(part -> part.addTo(read));
            add(events, read.view().slice(), excerpt);
        }
        return events;
    }

    private void add(List<Item> events, Slice slice, @Nullable Excerpt excerpt) {
        for (int i = slice.from(); i < slice.to(); i++) {
            long fileMs = events.isEmpty() ? fileFor(slice.chunk().position(i)) : events.get(0).fileMs;
            events.add(new Item(fileMs, slice.chunk().event(i), slice.chunk().stripe(i), null, null, excerpt));
        }
    }

    private void refuseUnlessRising(List<Item> events) {
        Position last = lastEventId(items.size());
        Position first = idOf(events.get(0));
        Position end = sliceEnd(first);
        if (events.size() > Limits.SLICE_EVENTS_MAX) {
            throw new ArchiveException(
                    ArchiveException.Kind.SLICE_REFUSED, "a slice of " + events.size() + " events is too large");
        }
        for (Item item : events) {
            Position id = idOf(item);
            if (!id.isAfter(last)) {
                throw new ArchiveException(
                        ArchiveException.Kind.SLICE_REFUSED, "ids must rise: " + id + " after " + last);
            }
            if (id.isAfter(end)) {
                throw new ArchiveException(
                        ArchiveException.Kind.SLICE_REFUSED, id + " isn't in the same roll file as " + first);
            }
            last = id;
        }
    }

    private static Position idOf(Item item) {
        return item.event == null ? Position.ZERO : item.event.id();
    }

    @Override
    public synchronized Position verify() {
        live();
        throwIfAway();
        if (lost) {
            // What was written meanwhile went to files that are gone.
            cut(published);
            lost = false;
            inDoubt = false;
            readable = lastEventId(items.size());
        }
        repair();
        return readable;
    }

    private void repair() {
        throwIfAway();
        if (!inDoubt) {
            return;
        }
        if (lost) {
            throw new ArchiveException(ArchiveException.Kind.DAMAGED, "files were lost");
        }
        try {
            repairFaults.next("repair");
        } finally {
            repairFaults = repairFaults.less();
        }
        cut(published);
        forced = published;
        inDoubt = false;
    }

    private void cut(int size) {
        items.subList(size, items.size()).clear();
    }

    private Position lastEventId(int size) {
        for (int i = size - 1; i >= 0; i--) {
            Event event = items.get(i).event;
            if (event != null) {
                return event.id();
            }
        }
        return prunedThrough;
    }

    @Override
    public synchronized void appendMissing(
            int stripe, OrdinalRange ordinals, boolean lost, Position after, Position through) {
        live();
        repair();
        calls.add("missing " + ordinals);
        Missing missing = new Missing(ordinals, lost, after, through, lastEventId(items.size()));
        ExcerptCodec codec = new ExcerptCodec();
        codec.missing(stripe, ordinals, lost, after, through, missing.before);
        items.add(new Item(newestFileMs(), null, stripe, missing, null, encodes ? SliceExcerpts.read(codec) : null));
        if (lost && missing.isAmongEvents()) {
            lossesAmongEvents.add(new Gap(after, through, Gap.Reason.LOST));
        }
    }

    /** The bounds of all losses that were ever recorded behind events which lie within these bounds. */
    public synchronized List<Gap> lossesAmongEvents() {
        return List.copyOf(lossesAmongEvents);
    }

    @Override
    public synchronized void appendProducers(Map<Integer, List<StoredRequest>> requests) {
        live();
        repair();
        calls.add("producers " + requests.values().stream().mapToInt(List::size).sum());
        Map<Integer, List<StoredRequest>> copy = new TreeMap<>();
        requests.forEach((stripe, ofStripe) -> copy.put(stripe, List.copyOf(ofStripe)));
        items.add(new Item(newestFileMs(), null, 0, null, copy, null));
    }

    @Override
    public synchronized Map<Integer, List<StoredRequest>> producers() {
        Map<Integer, List<StoredRequest>> found = new TreeMap<>();
        for (Item item : items.subList(0, published)) {
            if (item.producers != null) {
                found.clear();
                item.producers.forEach((stripe, requests) -> found.put(stripe, new ArrayList<>(requests)));
            }
            StoredRequest request = item.event == null ? null : StoredRequest.of(item.event);
            if (request != null) {
                found.computeIfAbsent(item.stripe, stripe -> new ArrayList<>()).add(request);
            }
        }
        return found;
    }

    /** What lies behind the last event at or below {@code after}: what is missing before an event belongs to it. */
    private List<Item> above(Position after) {
        int start = 0;
        for (int i = 0; i < published; i++) {
            Event event = items.get(i).event;
            start = event != null && !event.id().isAfter(after) ? i + 1 : start;
        }
        return List.copyOf(items.subList(start, published));
    }

    @Override
    public synchronized Map<Integer, ArchivedOrdinals> ordinalsAbove(Position after) {
        throwIfLost();
        Map<Integer, ArchivedOrdinals.Builder> found = new TreeMap<>();
        for (Item item : above(after)) {
            ArchivedOrdinals.Builder stripe = found.computeIfAbsent(item.stripe, s -> new ArchivedOrdinals.Builder());
            if (item.event != null) {
                found.values().forEach(ArchivedOrdinals.Builder::eventFollows);
                stripe.event(item.event.ordinal(), item.event.entry());
            } else if (item.missing != null) {
                stripe.add(item.missing.ordinals());
                if (item.missing.lost()) {
                    stripe.lost(loss(item.missing));
                }
            }
        }
        Map<Integer, ArchivedOrdinals> done = new TreeMap<>();
        found.forEach((stripe, collected) -> done.put(stripe, collected.done()));
        return done;
    }

    @Override
    public synchronized Position entryOf(int stripe, long ordinal, Position after) {
        for (Item item : above(after)) {
            if (item.event != null && item.stripe == stripe && item.event.ordinal() == ordinal) {
                return item.event.entry();
            }
        }
        return Position.ZERO;
    }

    @Override
    public synchronized Position producersFrom() {
        Position last = Position.ZERO;
        Position from = Position.ZERO;
        for (Item item : items.subList(0, published)) {
            last = item.event == null ? last : item.event.id();
            boolean isFirst = from.equals(Position.ZERO) && item.event != null && StoredRequest.of(item.event) != null;
            from = item.producers != null || isFirst ? last : from;
        }
        return from;
    }

    @Override
    public synchronized long eventsThrough(Position event) {
        return items.subList(0, published).stream()
                .filter(item -> item.event != null && !item.event.id().isAfter(event))
                .count();
    }

    @Override
    public synchronized boolean hasProducers() {
        return !producers().isEmpty();
    }

    @Override
    public synchronized void force() {
        live();
        if (inDoubt) {
            throw new ArchiveException(
                    ArchiveException.Kind.IO, "the last append or force failed: nothing can be forced");
        }
        if (lost || away) {
            cut(forced);
            inDoubt = true;
            throw new ArchiveException(ArchiveException.Kind.IO, "injected: the file is another one");
        }
        if (forced == items.size()) {
            return;
        }
        calls.add("force");
        try {
            forceFaults.next("force");
        } catch (ArchiveException e) {
            forceFaults = forceFaults.less();
            cut(forced);
            inDoubt = true;
            throw e;
        }
        forced = items.size();
    }

    @Override
    public synchronized void publish(Position newWatermark) {
        live();
        if (newWatermark.isBefore(readable) || newWatermark.isAfter(lastEventId(forced))) {
            throw new IllegalArgumentException(
                    "W is " + readable + " and forced is " + lastEventId(forced) + ": it can't become " + newWatermark);
        }
        calls.add("publish " + newWatermark);
        readable = newWatermark;
        watermark = Position.max(watermark, readable);
        published = 0;
        while (published < forced && !idOf(items.get(published)).isAfter(newWatermark)) {
            published++;
        }
    }

    @Override
    public synchronized Position sliceEnd(Position first) {
        return generation.isAdopted() ? Position.MAX : Position.before((first.ms() / rollMs + 1) * rollMs);
    }

    @Override
    public synchronized void close() {
        calls.add("close");
    }

    @Override
    public synchronized Position watermark() {
        return watermark;
    }

    @Override
    public synchronized Position readableThrough() {
        return readable;
    }

    @Override
    public synchronized Position earliest() {
        return items.subList(0, published).stream()
                .filter(item -> item.event != null)
                .findFirst()
                .map(MemoryArchive::idOf)
                .orElse(Position.ZERO);
    }

    @Override
    public synchronized long events() {
        return items.subList(0, published).stream()
                .filter(item -> item.event != null)
                .count();
    }

    @Override
    public synchronized List<Gap> removed() {
        return prunedThrough.equals(Position.ZERO)
                ? List.of()
                : List.of(new Gap(Position.ZERO, prunedThrough, Gap.Reason.EXPIRED));
    }

    /** Removes file after file. A kill may come between any two. */
    @Override
    public synchronized Position prune(Position olderThan, long bytesMax, long keptMs, Position through) {
        Position end = verify();
        if (hasProducers()) {
            appendProducers(producers());
            force();
            publish(end);
        }
        int next = 0;
        while (true) {
            do {
                next = nextFile(next);
                if (next == published && (!prunesNewest || endsWithLoss(next) || events() == 0)) {
                    return Position.MAX;
                }
            } while (endsWithLoss(next));
            Position last = newestTime(next);
            boolean wanted = last.isBefore(olderThan) || bytes() > bytesMax;
            if (!wanted
                    || last.isAfter(through)
                    || (keptMs > 0 && last.ms() >= newestTime(published).ms() - keptMs)) {
                return last;
            }
            live();
            removeFirst(next);
            next = 0;
        }
    }

    /** Time of the newest of the first events, as a position. */
    private Position newestTime(int size) {
        return generation.isAdopted() ? Position.before(items.get(size - 1).fileMs + rollMs) : lastEventId(size);
    }

    /** Place of the first event that isn't in the same file as the first one from {@code start} on. */
    private int nextFile(int start) {
        Item first = null;
        for (int i = start; i < published; i++) {
            Item item = items.get(i);
            if (item.event != null && first != null && item.fileMs != first.fileMs) {
                return i;
            }
            first = item.event != null && first == null ? item : first;
        }
        return published;
    }

    private boolean endsWithLoss(int size) {
        for (int i = size - 1; i >= 0 && items.get(i).event == null; i--) {
            Missing missing = items.get(i).missing;
            if (missing != null && missing.lost) {
                return true;
            }
        }
        return false;
    }

    private void removeFirst(int size) {
        prunedThrough = lastEventId(size);
        for (Item item : items.subList(0, size)) {
            count(prunedCounts, item);
            if (item.event != null) {
                pruned.add(item.event.id());
            }
        }
        items.subList(0, size).clear();
        forced -= size;
        published -= size;
    }

    @Override
    public long newestFileBytes() {
        return 0;
    }

    @Override
    public synchronized long bytes() {
        return items.stream()
                .mapToLong(item -> item.event == null ? 64 : item.event.payload().length + 64L)
                .sum();
    }

    @Override
    public synchronized ArchiveCount count() {
        if (lost) {
            return countBefore;
        }
        Map<Integer, StripeCount> counts = new TreeMap<>(prunedCounts);
        items.subList(0, published).forEach(item -> count(counts, item));
        return new ArchiveCount(readable, counts, 0);
    }

    private static void count(Map<Integer, StripeCount> counts, Item item) {
        StripeCount before = counts.getOrDefault(item.stripe, StripeCount.NONE);
        if (item.event != null) {
            counts.put(item.stripe, before.events(1, item.event.ordinal()));
        } else if (item.missing != null) {
            counts.put(item.stripe, before.missing(item.missing.ordinals, item.missing.lost));
        }
    }

    @Override
    public void open() {}

    @Override
    public synchronized ArchivePage read(
            Position after, Position through, int eventsMax, int bytesMax, @Nullable Sieve sieve) {
        failRead();
        Position limit = Position.min(through, readable);
        if (encodes && damages.isEmpty()) {
            return readExcerpts(after, limit, eventsMax, bytesMax, sieve);
        }
        List<Event> events = new ArrayList<>();
        List<Gap> gaps = new ArrayList<>();
        Position seen = after;
        boolean hole = false;
        long bytes = 0;
        for (Item item : items.subList(0, published)) {
            if (item.missing != null) {
                Gap gap = lost(item.missing, after, limit);
                if (gap != null
                        && isFull(events, bytes, eventsMax, bytesMax)
                        && (item.missing.end().isAfter(seen) || gap.from().equals(gap.to()))) {
                    return page(events, gaps, true);
                } else if (gap != null) {
                    gaps.add(gap);
                }
                continue;
            }
            Event event = item.event;
            if (event == null || !event.id().isAfter(after)) {
                continue;
            }
            if (event.id().isAfter(limit)) {
                break;
            }
            if (isFull(events, bytes, eventsMax, bytesMax)) {
                return page(events, gaps, true);
            }
            if (isDamaged(event.id())) {
                hole = true;
                continue;
            }
            if (hole) {
                gaps.add(new Gap(seen, event.id().previous(), Gap.Reason.DAMAGED));
                hole = false;
            }
            events.add(event);
            bytes += ArchivePage.weight(event.type(), event.payload().length);
            seen = event.id();
        }
        if (hole) {
            gaps.add(new Gap(seen, limit, Gap.Reason.DAMAGED));
        }
        return page(events, gaps, false);
    }

    private ArchivePage readExcerpts(
            Position after, Position limit, int eventsMax, int bytesMax, @Nullable Sieve sieve) {
        ForwardPage page = new ForwardPage(
                new ChunkBuilder(generation, 0),
                after,
                limit,
                eventsMax,
                bytesMax,
                record -> loss(new Missing(
                        record.ordinals(), true, record.missingAfter(), record.missingThrough(), record.key())),
                sieve);
        for (int i = 0; i < published && !page.isDone(); i++) {
            Excerpt excerpt = items.get(i).excerpt;
            if (excerpt != null && !isInsideBlock(items, i)) {
                page.take(excerpt, false);
            }
        }
        return page.end(readable);
    }

    @Override
    public synchronized ArchivePage readReverse(
            Position before, Position from, int eventsMax, int bytesMax, @Nullable Sieve sieve) {
        failRead();
        Position end = Position.min(before, readable.next());
        long bytes = 0;
        int count = 0;
        for (int i = published - 1; i >= 0; i--) {
            Event event = items.get(i).event;
            if (event == null || !event.id().isBefore(end) || event.id().isBefore(from) || isDamaged(event.id())) {
                continue;
            }
            bytes += ArchivePage.weight(event.type(), event.payload().length);
            count++;
            if (count == eventsMax || bytes >= bytesMax) {
                Position first = event.id();
                ArchivePage page = read(first.previous(), end.previous(), Integer.MAX_VALUE, Integer.MAX_VALUE, sieve);
                ArchivePage rest = read(from.previous(), first.previous(), 1, 1);
                boolean more = rest.events().count() > 0 || !rest.gaps().isEmpty();
                return new ArchivePage(page.events(), page.gaps(), more && first.isAfter(from));
            }
        }
        return end.isAfter(from)
                ? read(from.previous(), end.previous(), Integer.MAX_VALUE, Integer.MAX_VALUE, sieve)
                : page(List.of(), List.of(), false);
    }

    private void throwIfLost() {
        if (lost) {
            throw new ArchiveException(ArchiveException.Kind.IO, "files were lost: what is left isn't known yet");
        }
    }

    private void failRead() {
        throwIfAway();
        throwIfLost();
        try {
            readFaults.next("read");
        } finally {
            readFaults = readFaults.less();
        }
    }

    private static boolean isFull(List<Event> events, long bytes, int eventsMax, int bytesMax) {
        return !events.isEmpty() && (events.size() >= eventsMax || bytes >= bytesMax);
    }

    private Gap loss(Missing missing) {
        return generation.isAdopted()
                ? Gap.lost(missing.after, missing.through, missing.ordinals)
                : new Gap(missing.after, missing.through, Gap.Reason.LOST);
    }

    private @Nullable Gap lost(Missing missing, Position after, Position limit) {
        Gap loss = loss(missing);
        if (!missing.lost) {
            return null;
        }
        if (!missing.isAmongEvents()) {
            return loss.within(after, limit).orElse(null);
        }
        return missing.end().isAfter(after) && !missing.end().isAfter(limit) ? loss : null;
    }

    private boolean isDamaged(Position id) {
        return damages.stream().anyMatch(damage -> id.isAfter(damage.after) && !id.isAfter(damage.through));
    }

    private ArchivePage page(List<Event> events, List<Gap> gaps, boolean more) {
        ChunkBuilder builder = new ChunkBuilder(generation, 0);
        Map<Event, Integer> stripes = new IdentityHashMap<>();
        items.stream().filter(item -> item.event != null).forEach(item -> stripes.put(item.event, item.stripe));
        events.forEach(event -> builder.add(stripes.getOrDefault(event, 0), event));
        return new ArchivePage(builder.view(), gaps, more);
    }

    @Override
    public ArchiveCheck check() {
        throw new UnsupportedOperationException("it has no files");
    }

    @Override
    public synchronized long lostBefore(Position after) {
        long lost = prunedCounts.values().stream().mapToLong(StripeCount::lost).sum();
        for (Item item : items.subList(0, published)) {
            if (item.event != null && item.event.id().isAfter(after)) {
                return lost;
            }
            lost += item.missing != null && item.missing.lost ? item.missing.ordinals.lostEvents() : 0;
        }
        return -1;
    }

    @Override
    public ArchiveCopy copy(Position after) {
        throw new UnsupportedOperationException("it has no files");
    }
}
