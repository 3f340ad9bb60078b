package dev.tidemark.read;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.event.id.Cursor;
import dev.tidemark.event.id.Gap;
import dev.tidemark.event.id.Position;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class WakerTest {

    @Test
    void theStartEventsAndAGapEachWakeTheReaders() {
        World world = new World();
        List<String> calls = new ArrayList<>();
        Waker waker = new Waker(() -> calls.add("advanced"), () -> calls.add("ended"));
        Cursor cursor = new Cursor(world.id.generation(), Position.ZERO);

        waker.hello(world.id, cursor, Seam.UNKNOWN);
        waker.caughtUp(cursor);
        waker.events(List.of());
        waker.gap(new Gap(Position.ZERO, Position.MAX, Gap.Reason.LOST), Position.MAX);
        waker.closed(ReadProblems.deleted(world.id.name()), cursor);

        assertEquals(List.of("advanced", "advanced", "advanced", "ended"), calls);
        assertTrue(waker.writable());
    }
}
