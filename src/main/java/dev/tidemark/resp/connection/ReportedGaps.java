package dev.tidemark.resp.connection;

import dev.tidemark.event.id.Gap;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.read.PositionRange;
import java.util.LinkedHashMap;
import java.util.Map;

/** The gaps that one connection got an error for, so that a repeat of the read can pass them. Owned by the connection's event loop. */
public final class ReportedGaps {
    private static final int STREAMS_MAX = 1_000;

    /** The last reported gap of each stream and direction, oldest first. */
    private final Map<Key, Reported> last = new LinkedHashMap<>();

    private record Key(StreamName stream, boolean descending) {}

    private record Reported(Position start, Gap gap) {}

    /** The position at which a read begins. */
    public static Position start(PositionRange read) {
        return read.descending() ? read.through() : read.after();
    }

    public void add(StreamName stream, PositionRange read, Gap gap) {
        Key way = new Key(stream, read.descending());
        last.remove(way);
        last.put(way, new Reported(start(read), gap));
        if (last.size() > STREAMS_MAX) {
            last.remove(last.keySet().iterator().next());
        }
    }

    /** True if a read from the same position was refused for this gap. Gaps are reported in the order of their ends. */
    public boolean has(StreamName stream, PositionRange read, Gap gap) {
        Reported known = last.get(new Key(stream, read.descending()));
        return known != null
                && known.start.equals(start(read))
                && !(read.descending()
                        ? gap.from().isBefore(known.gap.from())
                        : gap.to().isAfter(known.gap.to()));
    }
}
