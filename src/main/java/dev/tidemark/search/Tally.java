package dev.tidemark.search;

import dev.tidemark.event.filter.Key;
import dev.tidemark.event.filter.Measure;
import dev.tidemark.event.id.Problem;
import java.math.BigDecimal;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The {@link Stats} of each bucket of a count, and of each key in each bucket. One thread at a time. */
public final class Tally {
    public static final int KEYS_MAX = 1_000;
    public static final int GROUPS_MAX = 50_000;
    public static final int KEY_BYTES_MAX = 1_024;

    /** Most bytes of the keys of all groups, each of which the response repeats. */
    static final int ALL_KEY_BYTES_MAX = 4 << 20;

    /** Most heap of a group, with its part of the response but without its key. */
    private static final int GROUP_BYTES = 640;

    static final long HEAP_BYTES_MAX = (long) GROUPS_MAX * GROUP_BYTES
            + 3L * ALL_KEY_BYTES_MAX
            + (long) Integer.BYTES * KEYS_MAX * TimeCount.BUCKETS_MAX;

    /** One key in one bucket. The key is null for the events without one. */
    public record Group(@Nullable String key, Stats stats) {}

    /** One event's share of the count. The bucket is negative for an event that is only incomparable. */
    record Row(
            int bucket,
            @Nullable BigDecimal number,
            @Nullable Column column,
            boolean isIncomparable) {}

    /** One key, with its statistics in each bucket. */
    static final class Column {
        private final byte @Nullable [] key;
        private final @Nullable Stats[] buckets;

        private Column(byte @Nullable [] key, int buckets) {
            this.key = key;
            this.buckets = new Stats[buckets];
        }

        private int keyBytes() {
            return key == null ? 0 : key.length;
        }
    }

    private static final Row INCOMPARABLE = new Row(-1, null, null, true);

    private final Measure measure;
    private final Buckets buckets;
    private final List<Stats> totals;
    private final Map<Key, Column> columns = new HashMap<>();
    private final Column keyless;

    /** Stands for all keys beyond a limit. A worker can't refuse the count, because its page may be dropped. */
    private final Column surplus = new Column(null, 0);

    private final Column tooLong = new Column(null, 0);
    private int groups;
    private long keyBytes;
    private long incomparable;

    Tally(Measure measure, Buckets buckets) {
        this.measure = measure;
        this.buckets = buckets;
        totals = Stream.generate(Stats::new).limit(buckets.count()).toList();
        keyless = new Column(null, buckets.count());
    }

    /** See {@link Harvest.Reader}. */
    @Nullable
    Row read(long ms, long seq, String type, byte[] source, int from, int length) {
        if (!measure.examine(type, source, from, length)) {
            return measure.wasIncomparable() ? INCOMPARABLE : null;
        }
        return new Row(
                buckets.nearest(ms),
                measure.number(),
                measure.hasKey() ? column(measure.key()) : null,
                measure.wasIncomparable());
    }

    private Column column(@Nullable Key key) {
        Column known = key == null ? keyless : columns.get(key);
        if (known != null) {
            return known;
        }
        if (columns.size() == KEYS_MAX) {
            return surplus;
        }
        byte[] text = measure.keyText();
        return text.length > KEY_BYTES_MAX
                ? tooLong
                : columns.computeIfAbsent(Objects.requireNonNull(key), first -> new Column(text, totals.size()));
    }

    /** @throws Problem bad request, if there are too many keys or groups */
    void add(List<Row> rows) {
        measure.release();
        for (Row row : rows) {
            incomparable += row.isIncomparable ? 1 : 0;
            if (row.bucket >= 0) {
                totals.get(row.bucket).add(row.number);
            }
            if (row.column != null) {
                stats(row.column, row.bucket).add(row.number);
            }
        }
    }

    private Stats stats(Column column, int bucket) {
        if (column.equals(surplus) || column.equals(tooLong)) {
            throw Problem.badParameter(
                    Measure.BY,
                    column.equals(surplus)
                            ? "'by' has more than " + KEYS_MAX
                                    + " different keys in this range; add a filter, shorten the range, or count by another field"
                            : "'by' has a key of more than " + KEY_BYTES_MAX
                                    + " bytes; count by a shorter field, or leave such events out with a filter");
        }
        Stats stats = column.buckets[bucket];
        if (stats == null) {
            keyBytes += column.keyBytes();
            if (++groups > GROUPS_MAX || keyBytes > ALL_KEY_BYTES_MAX) {
                throw Problem.badParameter(
                        "buckets",
                        "the buckets have more than "
                                + (groups > GROUPS_MAX
                                        ? GROUPS_MAX + " groups"
                                        : (ALL_KEY_BYTES_MAX >> 20) + " MiB of keys")
                                + " together; ask for fewer buckets, or add a filter");
            }
            stats = new Stats();
            column.buckets[bucket] = stats;
        }
        return stats;
    }

    long heapBytes() {
        return (long) groups * GROUP_BYTES + 3 * keyBytes + (long) Integer.BYTES * columns.size() * totals.size();
    }

    public Stats of(int bucket) {
        return totals.get(bucket);
    }

    /** The groups of a bucket, in the order of their keys. The events without a key come last. */
    public List<Group> groups(int bucket) {
        return Stream.concat(
                        columns.values().stream()
                                .filter(column -> column.buckets[bucket] != null)
                                .sorted((one, other) -> Arrays.compareUnsigned(one.key, other.key)),
                        Stream.of(keyless))
                .flatMap(column -> Stream.ofNullable(column.buckets[bucket])
                        .map(stats -> new Group(
                                column.key == null ? null : new String(column.key, StandardCharsets.UTF_8), stats)))
                .toList();
    }

    /** Number of events with a value of another type than the filter or {@code value} needs. */
    public long incomparable() {
        return incomparable;
    }
}
