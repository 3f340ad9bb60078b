package dev.tidemark.read.merge;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.tidemark.archive.LossIndex;
import dev.tidemark.event.id.Generation;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.read.merge.OverhangingLosses.Indexes;
import java.util.Collections;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** The limits of {@link Indexes}. */
class LossIndexesTest {
    private final Indexes indexes = new Indexes();

    private static Indexes.Key key(int stream) {
        return new Indexes.Key(new StreamId(new StreamName("s" + stream), new Generation(1)), 0);
    }

    private void put(int stream, int pages) {
        LossIndex.Page page = new LossIndex.Page(Position.ZERO, Position.MAX, Position.ZERO, Position.MAX);
        indexes.put(key(stream), new LossIndex(Position.ZERO, Position.MAX, Collections.nCopies(pages, page), null));
    }

    private List<Integer> evictedBelow(int streams) {
        return IntStream.range(0, streams)
                .filter(stream -> indexes.get(key(stream)) == null)
                .boxed()
                .toList();
    }

    @Test
    void oneStreamTooManyEvictsTheLeastRecentlyRead() {
        IntStream.range(0, Indexes.STREAMS_MAX).forEach(stream -> put(stream, 1));
        put(0, 1);
        assertEquals(List.of(), evictedBelow(Indexes.STREAMS_MAX));
        put(Indexes.STREAMS_MAX, 1);
        assertEquals(List.of(1), evictedBelow(Indexes.STREAMS_MAX + 1));
    }

    @Test
    void aGrowingIndexEvictsOthersUntilAllPagesFit() {
        IntStream.range(0, 4).forEach(stream -> put(stream, Indexes.PAGES_MAX / 4));
        assertEquals(List.of(), evictedBelow(4));
        put(0, Indexes.PAGES_MAX / 2 + 1);
        assertEquals(List.of(1, 2), evictedBelow(4));
    }

    @Test
    void anIndexAboveTheLimitIsDroppedAndEvictsNoOther() {
        put(0, 1);
        put(1, 1);
        put(1, Indexes.PAGES_MAX + 1);
        assertEquals(List.of(1), evictedBelow(2));
    }
}
