package dev.tidemark.group;

import dev.tidemark.event.ContentType;
import dev.tidemark.event.Event;
import dev.tidemark.event.chunk.ChunkBuilder;
import dev.tidemark.event.id.Cursor;
import dev.tidemark.event.id.Gap;
import dev.tidemark.event.id.Generation;
import dev.tidemark.event.id.Position;
import dev.tidemark.read.ReadPage;
import dev.tidemark.read.Reads;
import dev.tidemark.read.World;
import io.vertx.core.Future;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;

/** The events of a journal, which outlive each process. */
final class StoredJournal {

    private static final Generation GENERATION = new Generation(5);

    final TreeMap<Position, byte[]> records = new TreeMap<>();
    private final List<Gap> gaps = new ArrayList<>();
    boolean exists;
    Position end = Position.ZERO;

    /** The position up to which a loss of Redis takes nothing. */
    Position kept = Position.ZERO;

    /** Number of records that loads have read. */
    long read;

    Consumer<String> trace = line -> {};

    Consumer<byte[]> watch = record -> {};
    private long count;

    List<Position> add(List<byte[]> more) {
        List<Position> ids = new ArrayList<>();
        for (byte[] record : more) {
            end = new Position(World.START_MS + ++count, 0);
            records.put(end, record);
            ids.add(end);
            watch.accept(record);
            trace.accept("  " + end + " " + new String(record, java.nio.charset.StandardCharsets.UTF_8));
        }
        return ids;
    }

    void loseRedis() {
        records.tailMap(kept, false).clear();
        gaps.add(new Gap(kept, new Position(World.START_MS + ++count, 0), Gap.Reason.LOST));
        end = kept;
    }

    void damage(Position id) {
        remove(id, Gap.Reason.DAMAGED);
    }

    void remove(Position id, Gap.Reason reason) {
        records.remove(id);
        gaps.add(new Gap(id.previous(), id, reason));
    }

    void prune(Position through) {
        records.headMap(through, true).clear();
    }

    long bytes() {
        return records.values().stream().mapToLong(record -> record.length).sum();
    }

    /** Pages have a few records each. */
    Reads.Scan newestFirst() {
        Deque<Map.Entry<Position, byte[]>> left = new ArrayDeque<>(new TreeMap<>(records).entrySet());
        Position[] below = {Position.MAX};
        return (eventsMax, bytesMax) -> {
            Deque<Map.Entry<Position, byte[]>> page = new ArrayDeque<>();
            while (page.size() < 7 && !left.isEmpty()) {
                page.addFirst(left.removeLast());
            }
            read += page.size();
            ChunkBuilder chunk = new ChunkBuilder(GENERATION, 0);
            page.forEach(record -> chunk.add(new Event(
                    record.getKey(),
                    record.getKey(),
                    1,
                    Event.NO_TIME,
                    false,
                    ContentType.JSON,
                    null,
                    record.getValue())));
            Position top = below[0];
            Position bottom = left.isEmpty() ? Position.ZERO : page.element().getKey();
            below[0] = bottom;
            return Future.succeededFuture(new ReadPage(
                    page.isEmpty() ? List.of() : List.of(chunk.view().slice()),
                    gaps.stream()
                            .filter(gap -> gap.to().isAfter(bottom) && gap.to().isBefore(top))
                            .toList(),
                    new Cursor(GENERATION, bottom),
                    left.isEmpty(),
                    left.isEmpty(),
                    true));
        };
    }
}
