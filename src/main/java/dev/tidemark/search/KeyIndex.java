package dev.tidemark.search;

import dev.tidemark.event.filter.Key;
import dev.tidemark.event.filter.KeyPath;
import dev.tidemark.event.filter.Skipped;
import dev.tidemark.event.id.Gap;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.runtime.EventLoop;
import dev.tidemark.runtime.Lease;
import io.vertx.core.AsyncResult;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The newest event of each key, for one path in a range of one stream. Holds no payload. Readers on any event loop share it.
 *
 * <p>An index begins empty at a reader's end. It grows downwards as far as a reader needs, and upwards to the end of a later
 * reader. It grows in steps, each taken by one reader while the others wait. So the work stops when the last reader leaves.
 */
final class KeyIndex {
    /** Heap of an index without keys. */
    private static final int BASE_BYTES = 1 << 10;

    final StreamName name;
    final KeyRange.Version version;
    final String path;
    final Lease room;
    private final KeyIndexes owner;

    // All other fields are guarded by the owner's lock. Only the reader that takes a step changes the table.
    KeyTable table;

    /** The index covers the positions above {@code from}, up to {@code through}. */
    Position from;

    Position through;

    /** The earliest end for which the table still has the replaced entries. */
    private Position earliestEnd;

    private Spans keyless = Spans.NONE;
    private List<Gap> damage = List.of();

    /** The readers that wait for the step under way; null if there is no step. */
    private @Nullable List<Consumer<AsyncResult<Skipped>>> waiting;

    /** The time until which a reader that needs more steps is expected back. */
    long wantedUntilNs;

    long usedNs;
    boolean isDropped;

    KeyIndex(KeyIndexes owner, KeyRange range, Lease room, long salt) {
        this.owner = owner;
        this.room = room;
        name = range.name();
        version = range.version();
        path = range.path();
        table = new KeyTable(0, salt);
        from = range.end();
        through = range.end();
        earliestEnd = range.end();
    }

    /** Frees the memory, although slow readers may still refer to this index. */
    void clear() {
        isDropped = true;
        table = new KeyTable(0, 0);
        keyless = Spans.NONE;
        room.release();
    }

    boolean isGrowing() {
        return waiting != null;
    }

    /**
     * True if this index can serve a range, perhaps after growing. It grows downwards only at its own end, because it adds
     * no replaced entries there.
     *
     * @param after the position above which the reader needs the index next
     */
    boolean fits(KeyRange range, Position after) {
        Position end = range.end();
        return range.name().equals(name)
                && range.version().equals(version)
                && range.path().equals(path)
                && !end.isBefore(earliestEnd)
                && !through.isBefore(range.after())
                && !(from.isAfter(after) && through.isAfter(end));
    }

    /** True if the index has all events above a position, up to an end. */
    boolean covers(Position after, Position end) {
        return !from.isAfter(after) && !through.isBefore(end);
    }

    /** The first events of a range that the index {@link #covers}. */
    KeyWindow rising(KeyRange range, KeyPath keys) {
        List<Position> newest = new ArrayList<>();
        Position last = range.end();
        for (int i = table.firstAfter(range.after()), end = table.firstAfter(last); i < end; i++) {
            if (table.isNewest(i, range.end())) {
                newest.add(table.position(i));
                if (newest.size() == KeyWindow.EVENTS_MAX) {
                    last = table.position(i);
                    break;
                }
            }
        }
        return new KeyWindow(range.after(), last, newest, keyless, damage, keys);
    }

    /** The last events of a range up to {@code last}, as far down as the index has them. */
    KeyWindow falling(KeyRange range, Position last, KeyPath keys) {
        List<Position> newest = new ArrayList<>();
        Position after = Position.max(from, range.after());
        for (int i = table.firstAfter(last) - 1, first = table.firstAfter(after); i >= first; i--) {
            if (table.isNewest(i, range.end())) {
                if (newest.size() == KeyWindow.EVENTS_MAX) {
                    after = table.position(i);
                    break;
                }
                newest.add(table.position(i));
            }
        }
        Collections.reverse(newest);
        return new KeyWindow(after, last, newest, keyless, damage, keys);
    }

    // ---- growth

    /**
     * Takes a step towards a range, or waits for the one under way. Call it with the owner's lock.
     *
     * @param after as for {@link #fits}
     * @return the events that the step has read
     */
    Future<Skipped> grow(KeyRange range, Position after, EventLoop loop) {
        Promise<Skipped> stepped = Promise.promise();
        if (waiting == null) {
            waiting = new ArrayList<>();
            boolean down = from.isAfter(after);
            Position low = down ? range.after() : through;
            Position high = down ? from : range.end();
            loop.post(() -> Future.succeededFuture()
                    .compose(v -> KeyScan.of(range, low, high, down, loop))
                    .compose(scan -> take(range, scan))
                    .onComplete(this::stepped));
        }
        waiting.add(result -> loop.post(() -> stepped.handle(result)));
        return stepped.future();
    }

    private void stepped(AsyncResult<Skipped> result) {
        synchronized (owner) {
            Objects.requireNonNull(waiting).forEach(reader -> reader.accept(result));
            waiting = null;
        }
    }

    private Future<Skipped> take(KeyRange range, KeyScan scan) {
        KeyTable known;
        synchronized (owner) {
            known = table;
        }
        return owner.workers
                .call(() -> scan.rowsFor(known))
                .compose(rows ->
                        roomFor(range, scan, rows.size()).compose(roomy -> owner.workers.call(() -> add(scan, rows))));
    }

    /** Copies the table if it has no room for more entries. The copy keeps the latest replaced entries, for readers that are under way. */
    private Future<?> roomFor(KeyRange range, KeyScan scan, int more) {
        KeyTable old;
        Position end;
        int capacity;
        synchronized (owner) {
            if (isDropped) {
                throw new KeyIndexes.Dropped();
            }
            old = table;
            if (old.size() + more <= old.capacity()) {
                var unused = owner.reserve(this, range, bytes(old.capacity(), scan), bytes(old.capacity(), scan));
                return Future.succeededFuture();
            }
            int recent = scan.descending ? 0 : old.keys() / 4;
            end = recent == 0 ? through : Position.max(earliestEnd, old.position(old.size() - 1 - recent));
            int needed = old.keys() + recent + more;
            int least = scan.descending ? needed : needed + old.keys() / 16;
            int wanted = scan.descending ? roundedUp(needed) : old.keys() + old.keys() / 2;
            long granted = owner.reserve(this, range, bytes(least, scan), bytes(wanted, scan));
            capacity = (int) ((granted - bytes(0, scan)) / KeyTable.ENTRY_BYTES);
        }
        return owner.workers.call(() -> old.copy(capacity, end)).map(copy -> {
            synchronized (owner) {
                table = isDropped ? table : copy;
                earliestEnd = end;
            }
            return copy;
        });
    }

    /** The next of 2, 3, 4, 6, 8, 12 and so on. So the size of a new index depends on its keys, and not on its steps. */
    private static int roundedUp(int entries) {
        int unit = Math.max(1, Integer.highestOneBit(entries) / 2);
        return (entries + unit - 1) / unit * unit;
    }

    private long bytes(int capacity, KeyScan scan) {
        int spans =
                Math.min(Spans.MAX, keyless.all().size() + scan.keyless.all().size());
        return BASE_BYTES + (long) capacity * KeyTable.ENTRY_BYTES + (long) spans * Spans.SPAN_BYTES;
    }

    private Skipped add(KeyScan scan, List<KeyScan.Row> rows) {
        synchronized (owner) {
            if (isDropped) {
                throw new KeyIndexes.Dropped();
            }
            for (KeyScan.Row row : rows) {
                Key key = Objects.requireNonNull(row.key());
                if (scan.descending) {
                    table.prepend(key.high(), key.low(), row.ms(), row.seq());
                } else {
                    table.append(key.high(), key.low(), row.ms(), row.seq());
                }
            }
            if (scan.descending) {
                from = scan.reached;
                earliestEnd = through;
                keyless = scan.keyless.and(keyless);
            } else {
                through = scan.reached;
                keyless = keyless.and(scan.keyless);
            }
            damage = Stream.concat(damage.stream(), scan.damage.stream()).toList();
            return new Skipped(scan.rows.size(), scan.bytes, 0);
        }
    }
}
