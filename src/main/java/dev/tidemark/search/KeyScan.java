package dev.tidemark.search;

import dev.tidemark.event.filter.Key;
import dev.tidemark.event.filter.KeyPath;
import dev.tidemark.event.filter.Skipped;
import dev.tidemark.event.id.Gap;
import dev.tidemark.event.id.Position;
import dev.tidemark.read.ReadRequest;
import dev.tidemark.read.Reads;
import dev.tidemark.read.View;
import dev.tidemark.runtime.EventLoop;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Reads the keys of the next few megabytes of a range, for an index. Used once: on a reader's event loop, and then on a worker. */
final class KeyScan {
    private static final long STEP_BYTES = Search.SLICE_BYTES * Skipped.DISCOUNT / 2;

    /** The key of an event; null if it has none. */
    record Row(long ms, long seq, @Nullable Key key) implements Comparable<Row> {
        @Override
        public int compareTo(Row other) {
            return Position.compare(ms, seq, other.ms, other.seq);
        }
    }

    /** All events that were read, oldest first. */
    final List<Row> rows = new ArrayList<>();

    final List<Gap> damage = new ArrayList<>();
    final boolean descending;

    /** The other end of the part that was read: exclusive if the scan is descending, and otherwise inclusive. */
    Position reached;

    long bytes;

    /** The runs of events without a key. */
    Spans keyless = Spans.NONE;

    private final KeyRange range;
    private final Harvest<Row> harvest;

    private KeyScan(KeyRange range, boolean descending, Position goal) {
        this.range = range;
        this.descending = descending;
        reached = goal;
        KeyPath path = KeyPath.parse(range.path());
        harvest = new Harvest<>(
                (ms, seq, type, source, from, length) -> new Row(ms, seq, path.exactKey(type, source, from, length)));
    }

    /** Begins at one end of the positions above {@code after} and up to {@code through}. */
    static Future<KeyScan> of(KeyRange range, Position after, Position through, boolean descending, EventLoop loop) {
        KeyScan keys = new KeyScan(range, descending, descending ? after : through);
        ReadRequest request = ReadRequest.inOrder(descending, Long.MAX_VALUE, View.SEALED)
                .startingAfter(range.afterText(after))
                .endingBefore(range.above(through).toString());
        return range.reads().scan(range.name(), request, keys.harvest).compose(scan -> keys.read(scan, loop));
    }

    private Future<KeyScan> read(Reads.Scan scan, EventLoop loop) {
        return scan.next(Search.SLICE_EVENTS, Search.SLICE_BYTES).compose(page -> {
            if (!page.complete() || (page.end() && !page.bounded())) {
                return Future.failedFuture(KeyRange.unknown(range.name()));
            }
            rows.addAll(harvest.of(page));
            page.gaps().stream()
                    .filter(gap -> gap.reason() == Gap.Reason.DAMAGED)
                    .forEach(damage::add);
            bytes += page.searchedBytes();
            if (!page.end() && bytes < STEP_BYTES) {
                Promise<Void> turn = Promise.promise();
                loop.postSlice(turn::complete);
                return turn.future().compose(v -> read(scan, loop));
            }
            if (!page.end()) {
                Position at = page.cursor().position();
                reached = descending ? KeyRange.nameable(page.cursor().generation(), at.previous()) : at;
            }
            Collections.sort(rows);
            keyless = runsWithoutKey();
            return Future.succeededFuture(this);
        });
    }

    /** The rows that a table needs, in the order of the scan. Downwards, those are the newest rows of the keys that it lacks. */
    List<Row> rowsFor(KeyTable table) {
        if (!descending) {
            return rows.stream().filter(row -> row.key != null).toList();
        }
        List<Row> newest = new ArrayList<>();
        Set<Key> seen = new HashSet<>();
        for (int i = rows.size() - 1; i >= 0; i--) {
            Key key = rows.get(i).key;
            if (key != null && !table.has(key) && seen.add(key)) {
                newest.add(rows.get(i));
            }
        }
        return newest;
    }

    private Spans runsWithoutKey() {
        List<Spans.Span> runs = new ArrayList<>();
        Row first = null;
        for (int i = 0; i < rows.size(); i++) {
            Row row = rows.get(i);
            first = first == null && row.key == null ? row : first;
            if (first != null && (i + 1 == rows.size() || rows.get(i + 1).key != null)) {
                runs.add(new Spans.Span(new Position(first.ms, first.seq), new Position(row.ms, row.seq)));
                first = null;
            }
        }
        return new Spans(runs);
    }
}
