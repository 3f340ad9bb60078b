package dev.tidemark.http.durable;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.tidemark.event.Limits;
import dev.tidemark.event.id.EventId;
import dev.tidemark.event.id.Position;
import dev.tidemark.keeper.stripe.Mint;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class AppendEndsTest {
    private final Mint mint = new Mint(3);
    private final AppendEnds ends = new AppendEnds(new Limits(100, 20_000, 100, 1 << 20));

    private boolean endsBeforeNext(long atMs, int bytes) {
        Position id = mint.next(EventId.EPOCH_MS + atMs);
        boolean before = ends.liesBefore(id.ms(), id.seq());
        ends.pass(id.ms(), id.seq(), bytes);
        return before;
    }

    private List<Integer> endsAmong(int events, long atMs, int bytes) {
        return IntStream.range(0, events)
                .filter(i -> endsBeforeNext(atMs, bytes))
                .boxed()
                .toList();
    }

    @Test
    void anAppendMayBorrowIdsFromLaterMilliseconds() {
        assertEquals(List.of(0), endsAmong(1, 0, 1));
        assertEquals(List.of(0), endsAmong(20_000, 1, 1));
    }

    @Test
    void aRunOfIdsIsCutWhenItIsLongerThanABodyAndLaterAmongPieces() {
        assertEquals(List.of(0, 400, 800), endsAmong(1_000, 0, 50));
        assertEquals(List.of(0, 400, 800), endsAmong(1_000, 9, 100));
    }
}
