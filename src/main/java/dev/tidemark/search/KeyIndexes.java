package dev.tidemark.search;

import dev.tidemark.event.filter.KeyPath;
import dev.tidemark.event.filter.Skipped;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.Problem;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.runtime.ClientMemory;
import dev.tidemark.runtime.Clock;
import dev.tidemark.runtime.EventLoop;
import dev.tidemark.runtime.MemoryUse;
import dev.tidemark.runtime.VertxLoops;
import dev.tidemark.runtime.Workers;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The {@link KeyIndex}es of a process, within their quota of the memory for clients. They are a cache: the least recently
 * used one goes first. An index that readers are still building stays, or they would never get done. Any event loop.
 */
public final class KeyIndexes {
    /** An unfinished index is kept this long for its reader's next page. */
    private static final long WANTED_NS = TimeUnit.SECONDS.toNanos(10);

    private static final long UNUSED_NS_MAX = TimeUnit.HOURS.toNanos(1);

    /** Most indexes of one stream, which are searched one by one. */
    private static final int OF_STREAM_MAX = 64;

    final Workers workers;
    private final ClientMemory memory;
    private final EventLoop.Current loops;
    private final Clock clock;

    // Guarded by this object.
    private final Map<StreamName, List<KeyIndex>> byStream = new HashMap<>();

    /** The least recently used one first. */
    private final Set<KeyIndex> all = new LinkedHashSet<>();

    /**
     * The result of asking for a window: the window, or else a step of the index towards it.
     *
     * @param step completes with the events that the step has read
     */
    record Found(KeyIndex index, @Nullable KeyWindow window, Future<Skipped> step) {}

    /** @param workers copy the tables that grow */
    public KeyIndexes(ClientMemory memory, Workers workers, EventLoop.Current loops, Clock clock) {
        this.memory = memory;
        this.workers = workers;
        this.loops = loops;
        this.clock = clock;
    }

    public static KeyIndexes of(Vertx vertx, ClientMemory memory, Clock clock) {
        return new KeyIndexes(memory, Workers.of(vertx), () -> VertxLoops.of(vertx.getOrCreateContext()), clock);
    }

    /** Drops the indexes from before a stream's last erasure, loss or creation, and all that were long unused. */
    synchronized void dropOutdated(StreamName name, KeyRange.Version current) {
        long nowNs = clock.monotonicNs();
        all.stream()
                .takeWhile(index -> nowNs - index.usedNs > UNUSED_NS_MAX)
                .toList()
                .forEach(this::drop);
        of(name).stream()
                .filter(index -> !index.version.equals(current))
                .toList()
                .forEach(this::drop);
    }

    private List<KeyIndex> of(StreamName name) {
        return byStream.getOrDefault(name, List.of());
    }

    /** Finds the first window of a range. */
    synchronized Found rising(KeyRange range, KeyPath path) {
        return find(range, range.after(), index -> index.rising(range, path));
    }

    /** Finds the window of a range that ends with {@code last}. */
    synchronized Found falling(KeyRange range, Position last, KeyPath path) {
        return find(range, Position.max(range.after(), last.previous()), index -> index.falling(range, last, path));
    }

    private Found find(KeyRange range, Position after, Function<KeyIndex, KeyWindow> window) {
        KeyIndex index = of(range.name()).stream()
                .filter(known -> known.fits(range, after))
                .max(Comparator.comparing((KeyIndex known) -> known.covers(after, range.end()))
                        .thenComparing(known -> known.from, Comparator.reverseOrder())
                        .thenComparing(known -> known.through))
                .orElseGet(() -> create(range));
        all.remove(index);
        all.add(index);
        index.usedNs = clock.monotonicNs();
        boolean covers = index.covers(after, range.end());
        index.wantedUntilNs = index.usedNs + (covers ? 0 : WANTED_NS);
        return covers
                ? new Found(index, window.apply(index), Future.succeededFuture(Skipped.NONE))
                : new Found(index, null, index.grow(range, after, loops.loop()));
    }

    private KeyIndex create(KeyRange range) {
        if (of(range.name()).size() >= OF_STREAM_MAX) {
            drop(of(range.name()).stream()
                    .filter(this::mayGo)
                    .min(Comparator.comparingLong(index -> index.usedNs))
                    .orElseThrow(() -> memory.refusal(MemoryUse.KEY_INDEXES)));
        }
        KeyIndex index = new KeyIndex(
                this,
                range,
                memory.lease(MemoryUse.KEY_INDEXES),
                ThreadLocalRandom.current().nextLong());
        byStream.computeIfAbsent(range.name(), first -> new ArrayList<>()).add(index);
        return index;
    }

    private boolean mayGo(KeyIndex index) {
        return !index.isGrowing() && clock.monotonicNs() - index.wantedUntilNs >= 0;
    }

    synchronized void drop(KeyIndex index) {
        if (all.remove(index)) {
            of(index.name).remove(index);
            byStream.remove(index.name, List.of());
            index.clear();
        }
    }

    /**
     * Sets the memory of an index that grows, and drops others to make room. Call it with this object's lock.
     *
     * @return the bytes that the index now has, between the two given numbers
     * @throws Problem bad request if the range has too many keys, and overloaded if other readers use the room. Throws {@link
     *     Dropped} if the reader should go on with another index
     */
    long reserve(KeyIndex index, KeyRange range, long leastBytes, long wantedBytes) {
        long quota = memory.quota(MemoryUse.KEY_INDEXES);
        if (leastBytes > quota && index.from.isBefore(range.after())) {
            // The keys before the range may be the surplus.
            drop(index);
            throw new Dropped();
        }
        if (leastBytes > quota) {
            int keys = index.table.keys();
            drop(index);
            throw tooManyKeys(range, keys, quota);
        }
        long bytes = Math.min(quota, Math.max(leastBytes, wantedBytes));
        while (!index.room.tryHold(bytes)) {
            KeyIndex oldest = all.stream().filter(this::mayGo).findFirst().orElse(index);
            drop(oldest);
            if (oldest.equals(index)) {
                throw memory.refusal(MemoryUse.KEY_INDEXES);
            }
        }
        index.room.hold(bytes);
        return bytes;
    }

    private static Problem tooManyKeys(KeyRange range, int keys, long quota) {
        return Problem.badParameter(
                        NewestBy.PARAMETER,
                        "the range has more than " + keys + " different keys at " + Problem.quote(range.path())
                                + ", and their index doesn't fit into " + (quota >> 20)
                                + " MiB; read a shorter range, or give the server a larger heap")
                .with("keys", keys);
    }

    /** The index was dropped during a step. */
    static final class Dropped extends RuntimeException {
        private static final long serialVersionUID = 1L;

        Dropped() {
            super("the key index was dropped", null, false, false);
        }
    }
}
