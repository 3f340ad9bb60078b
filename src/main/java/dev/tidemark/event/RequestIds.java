package dev.tidemark.event;

import dev.tidemark.event.id.EventId;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.Problem;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The ids of the events of one request, in the order in which they were sent. They are enough to send a retry the same response. Immutable.
 *
 * <p>Minted ids follow each other, so they are kept as runs. Claimed times may scatter them into more than {@link #RUNS_MAX} runs. Then only their number and
 * the first, last and highest id are kept, so that memory is bounded; see {@link #isWhole}.
 *
 * <pre>
 *   text of runs         EVT0KHTOWnGLuC,EVT0KHTOWnGLv0+4        one id; then one and the four after it
 *   text of scattered    ~5000,EVT…,EVT…,EVT…                   count; first, last, highest
 * </pre>
 */
public final class RequestIds {
    public static final int RUNS_MAX = 32;
    static final int TEXT_LENGTH_MAX = RUNS_MAX * (EventId.LENGTH + 8) + 8;

    private static final int[] ONE = {1};

    private final int count;
    private final long[] starts;
    private final int[] lengths;

    private RequestIds(int count, long[] starts, int[] lengths) {
        this.count = count;
        this.starts = starts;
        this.lengths = lengths;
    }

    /** The ids at these positions, at least one. */
    public static RequestIds of(List<Position> positions) {
        if (positions.size() == 1) {
            return new RequestIds(1, new long[] {EventId.of(positions.get(0)).number()}, ONE);
        }
        long[] starts = new long[RUNS_MAX];
        int[] lengths = new int[RUNS_MAX];
        int runs = 0;
        for (Position position : positions) {
            long number = EventId.of(position).number();
            if (runs > 0 && number == starts[runs - 1] + lengths[runs - 1]) {
                lengths[runs - 1]++;
            } else if (runs == RUNS_MAX) {
                return scattered(positions);
            } else {
                starts[runs] = number;
                lengths[runs++] = 1;
            }
        }
        return new RequestIds(positions.size(), Arrays.copyOf(starts, runs), Arrays.copyOf(lengths, runs));
    }

    private static RequestIds scattered(List<Position> positions) {
        Position highest = positions.stream().reduce(Position.ZERO, Position::max);
        long[] kept = List.of(positions.get(0), positions.get(positions.size() - 1), highest).stream()
                .mapToLong(position -> EventId.of(position).number())
                .toArray();
        return new RequestIds(positions.size(), kept, new int[0]);
    }

    /**
     * Restores ids from {@link #starts} and {@link #lengths}.
     *
     * @param count number of all ids
     * @throws IllegalArgumentException if these can't be the ids of a request
     */
    public static RequestIds restore(int count, long[] starts, int[] lengths) {
        boolean whole = lengths.length > 0;
        long sum = whole ? 0 : count;
        boolean possible = starts.length == (whole ? lengths.length : 3) && starts.length <= RUNS_MAX && count > 0;
        for (int i = 0; possible && i < starts.length; i++) {
            int length = whole ? lengths[i] : 1;
            possible = starts[i] >= 0 && length > 0 && starts[i] + length - 1 >= 0;
            sum += whole ? length : 0;
        }
        if (!possible || sum != count) {
            throw new IllegalArgumentException("not the ids of a request with " + count + " events: "
                    + Arrays.toString(starts) + ", " + Arrays.toString(lengths));
        }
        return new RequestIds(count, starts.clone(), lengths.clone());
    }

    /** Number of events. */
    public int count() {
        return count;
    }

    /** True if all ids are known. */
    public boolean isWhole() {
        return lengths.length > 0;
    }

    /** True if each id follows the one before. */
    public boolean isOneRun() {
        return lengths.length == 1;
    }

    /** The number of the first id. */
    public long firstNumber() {
        return starts[0];
    }

    /** Numbers of the first id of each run. If the ids are scattered: of the first, last and highest id. */
    public long[] starts() {
        return starts.clone();
    }

    /** Lengths of the runs; empty if the ids are scattered. */
    public int[] lengths() {
        return lengths.clone();
    }

    public Position first() {
        return position(starts[0]);
    }

    /** Position of the event that was sent last. */
    public Position last() {
        return position(isWhole() ? end(starts.length - 1) : starts[1]);
    }

    /** The highest position of all. */
    public Position highest() {
        long highest = 0;
        for (int i = 0; i < starts.length; i++) {
            highest = Math.max(highest, end(i));
        }
        return position(highest);
    }

    private long end(int run) {
        return isWhole() ? starts[run] + lengths[run] - 1 : starts[run];
    }

    /** All ids in the order of the events. If they are scattered, only the first and the last. */
    public List<Position> known() {
        if (!isWhole()) {
            return List.of(first(), last());
        }
        List<Position> all = new ArrayList<>(count);
        for (int run = 0; run < starts.length; run++) {
            for (long number = starts[run]; number <= end(run); number++) {
                all.add(position(number));
            }
        }
        return all;
    }

    private static Position position(long number) {
        return new EventId(number).position();
    }

    /** Parses ids; null if {@code text} isn't exactly what {@link #toString} returns. */
    public static @Nullable RequestIds parseOrNull(String text) {
        if (text.length() > TEXT_LENGTH_MAX) {
            return null;
        }
        boolean whole = !text.startsWith("~");
        String[] parts = text.split(",", -1);
        int runs = whole ? parts.length : parts.length - 1;
        long[] starts = new long[runs];
        int[] lengths = new int[whole ? runs : 0];
        try {
            int count = whole ? 0 : Integer.parseInt(parts[0].substring(1));
            for (int i = 0; i < runs; i++) {
                String[] run = parts[i + parts.length - runs].split("\\+", 2);
                starts[i] = EventId.parse(run[0]).number();
                if (whole) {
                    lengths[i] = run.length == 1 ? 1 : Math.addExact(1, Integer.parseInt(run[1]));
                    count = Math.addExact(count, lengths[i]);
                }
            }
            RequestIds ids = restore(count, starts, lengths);
            return ids.toString().equals(text) ? ids : null;
        } catch (IllegalArgumentException | ArithmeticException | Problem notIds) {
            return null;
        }
    }

    @Override
    public String toString() {
        StringBuilder text = new StringBuilder(isWhole() ? "" : "~" + count);
        for (int i = 0; i < starts.length; i++) {
            text.append(text.isEmpty() ? "" : ",").append(new EventId(starts[i]));
            if (isWhole() && lengths[i] > 1) {
                text.append('+').append(lengths[i] - 1);
            }
        }
        return text.toString();
    }

    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof RequestIds ids
                && count == ids.count
                && Arrays.equals(starts, ids.starts)
                && Arrays.equals(lengths, ids.lengths);
    }

    @Override
    public int hashCode() {
        return 31 * Arrays.hashCode(starts) + count;
    }
}
