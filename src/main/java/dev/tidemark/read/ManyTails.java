package dev.tidemark.read;

import dev.tidemark.event.chunk.Slice;
import dev.tidemark.event.id.Problem;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.runtime.ClientMemory;
import dev.tidemark.runtime.EventLoop;
import dev.tidemark.runtime.Lease;
import dev.tidemark.runtime.MemoryUse;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;

/**
 * Reads the tails of many streams as one <i>page</i>. The page has one entry for each stream, in the order of the
 * names. It may end before the last name, and the remaining names are then left to the next page. Runs on the caller's
 * event loop.
 *
 * <ol>
 *   <li>Up to {@link #READS_MAX} <i>first reads</i> run in parallel. Each has a small limit of bytes, so that together
 *       they fit into a page.
 *   <li>Results arrive in any order. Each waits until the entries before it are in the page.
 *   <li>A tail that didn't fit the small limit gets a <i>second read</i> with the client's limit, but only when it is
 *       next in the page. So a page exceeds its size by at most one long tail.
 *   <li>The page ends when it has all names or is full, when its time is up, or when memory is short.
 * </ol>
 *
 * <p>Time is counted in the <i>ticks</i> of a timer.
 */
public final class ManyTails {
    /** Maximum number of events that a client may request of each stream. */
    public static final int N_MAX = 1_000;

    private static final long PAGE_BYTES = 4 << 20;
    private static final int READS_MAX = 32;
    /** Limit of bytes for the first read of a tail. */
    private static final long SHORT_BYTES = PAGE_BYTES / READS_MAX;

    /**
     * Interval of the timer. A read that outlasts a whole interval stops counting against {@link #READS_MAX}, so that
     * an unreachable shard holds up no other.
     */
    private static final long TICK_MS = 250;

    /** Timer ticks after which a page ends with the entries that it has: 5 seconds. */
    private static final int PAGE_TICKS = 20;

    /**
     * Age, in timer ticks, at which a read counts as failed when the page's time is up. A younger read is left to the
     * next page.
     */
    private static final int READ_TICKS = 10;

    /**
     * A request for a page of tails.
     *
     * @param names sorted, without duplicates
     * @param cursors the positions from which unread events are counted
     * @param n number of newest events of each stream
     * @param bytesMax as for {@link Reads#tail}
     * @param mayRead false for streams that the client has no right to; these are reported as not found
     * @param callsOtherNodes false on a single server, whose reads may be slow, but all end by themselves
     */
    public record Query(
            List<StreamName> names,
            Map<StreamName, String> cursors,
            int n,
            View view,
            long bytesMax,
            Predicate<StreamName> mayRead,
            boolean callsOtherNodes) {}

    private final Reads reads;
    private final Query query;
    private final ClientMemory memory;
    /** The memory that is reserved for the entries so far. */
    private final Lease held;

    private final EventLoop loop;
    private final Promise<List<TailEntry>> result = Promise.promise();

    /**
     * The entries so far, in the order of the names. So its size is the index of the next name that the page needs.
     * Each name from there up to {@link #begun} is in {@link #underWay} or in {@link #early}. A name that is in neither
     * had a tail that didn't fit {@link #SHORT_BYTES}, and waits for its second read.
     */
    private final List<TailEntry> page = new ArrayList<>();

    /** Finished entries that wait for an earlier one, by the index of their name. */
    private final Map<Integer, TailEntry> early = new HashMap<>();
    /** The timer tick at which each running read began, by the index of its name. */
    private final Map<Integer, Integer> underWay = new HashMap<>();

    /** Number of names whose first read has begun. */
    private int begun;

    private int ticks;

    /** Bytes of JSON in {@link #page}. {@link #allBytes} also counts the entries in {@link #early}. */
    private long pageBytes;

    private long allBytes;
    /** True while a call of {@link #step} is queued on the event loop. */
    private boolean isStepDue;

    private Runnable cancelTick = () -> {};

    public ManyTails(Reads reads, Query query, ClientMemory memory, EventLoop loop) {
        this.reads = reads;
        this.query = query;
        this.memory = memory;
        this.loop = loop;
        held = memory.lease(MemoryUse.TAILS);
    }

    /**
     * Returns the entries of the first names, at least one. The memory lease ends with the result, so the caller must
     * reserve memory for the entries that it keeps.
     */
    public Future<List<TailEntry>> read() {
        cancelTick = loop.schedule(TICK_MS, this::tick);
        stepSoon();
        return held.until(result.future());
    }

    private boolean isOver() {
        return result.future().isComplete();
    }

    private void tick() {
        if (!isOver()) {
            ticks++;
            cancelTick = loop.schedule(TICK_MS, this::tick);
            stepSoon();
        }
    }

    private void stepSoon() {
        if (!isStepDue) {
            isStepDue = true;
            loop.postSlice(this::step);
        }
    }

    /** Extends the page, and then either completes it or starts more reads. Runs after each result and each tick. */
    private void step() {
        isStepDue = false;
        if (isOver()) {
            return;
        }
        boolean hasSpare = memory.hasSpare();
        extendPage(hasSpare);
        // End the page early if it is full, if its time is up, or if memory is short and no running read is likely to
        // end soon.
        boolean isStuck = underWay.values().stream().noneMatch(this::isRecent);
        boolean isEnough = pageBytes >= PAGE_BYTES || ticks >= PAGE_TICKS || (!hasSpare && isStuck);
        if (page.size() == query.names.size() || (isEnough && !page.isEmpty())) {
            cancelTick.run();
            result.complete(List.copyOf(page));
            page.clear();
            early.clear();
            return;
        }
        // If the next name has neither a result nor a running read, found() has dropped the result of its first read.
        // Start its second read.
        if (page.size() < begun && !underWay.containsKey(page.size())) {
            peek(page.size(), query.bytesMax);
        }
        long free =
                READS_MAX - underWay.values().stream().filter(this::isRecent).count();
        // Start first reads while slots are free and the entries so far don't fill a page. If memory is short, start
        // only the very first read, because a page needs at least one entry.
        while (free-- > 0 && begun < query.names.size() && allBytes < PAGE_BYTES && (hasSpare || begun == 0)) {
            peek(begun++, Math.min(SHORT_BYTES, query.bytesMax));
        }
    }

    /** True if a read that began at this timer tick hasn't yet outlasted a whole interval. */
    private boolean isRecent(int beganAtTick) {
        return ticks - beganAtTick < 2;
    }

    /**
     * Moves finished entries to the page, in order. When the page's time is up, an overdue read becomes a failed entry.
     */
    private void extendPage(boolean hasSpare) {
        while (pageBytes < PAGE_BYTES) {
            int next = page.size();
            TailEntry entry = early.remove(next);
            if (entry == null) {
                // The next entry isn't ready. Keep waiting for it, unless the page's time is up and the read has run
                // for READ_TICKS. On a single server, or while memory is short, a read never counts as overdue.
                if (!query.callsOtherNodes
                        || !hasSpare
                        || ticks < PAGE_TICKS
                        || ticks - underWay.getOrDefault(next, ticks) < READ_TICKS) {
                    return;
                }
                StreamName name = query.names.get(next);
                entry = TailEntry.failed(
                        name,
                        new Problem(
                                Problem.Kind.UNAVAILABLE, "stream '" + name + "' can't be read in time; try again"));
            }
            page.add(entry);
            pageBytes += entry.jsonBytes();
        }
    }

    /** Starts a read of the tail of the name with this index. The read doesn't keep the stream awake. */
    private void peek(int number, long bytesMax) {
        StreamName name = query.names.get(number);
        underWay.put(number, ticks);
        Future.succeededFuture()
                .compose(now -> query.mayRead.test(name)
                        ? reads.peek(name, query.n, query.view, bytesMax)
                        : Future.failedFuture(Problem.noStream(name)))
                .onComplete(
                        tail -> found(number, tail, bytesMax),
                        failure -> ended(number, TailEntry.failed(name, failure)));
    }

    /** Handles a tail that was read with the limit {@code bytesMax}, and builds its entry. */
    private void found(int number, TailAnswer tail, long bytesMax) {
        // A first read has the small limit of bytes. If its tail is incomplete and too short, that limit may be the
        // cause. Drop the result: step() repeats the read with the full limit when the page needs this entry.
        boolean mayBeCut = bytesMax < query.bytesMax && !tail.complete() && Slice.count(tail.events()) < query.n;
        if (isOver() || mayBeCut) {
            underWay.remove(number);
            stepSoon();
            return;
        }
        StreamName name = query.names.get(number);
        // Room for the events, and for their copy in the response.
        held.hold(held.bytes() + 3 * Slice.jsonBytes(tail.events()));
        TailEntry.of(reads, tail, query, query.cursors.get(name))
                .onComplete(entry -> ended(number, entry), failure -> ended(number, TailEntry.failed(name, failure)));
    }

    private void ended(int number, TailEntry entry) {
        if (!isOver()) {
            underWay.remove(number);
            early.put(number, entry);
            allBytes += entry.jsonBytes();
            stepSoon();
        }
    }
}
