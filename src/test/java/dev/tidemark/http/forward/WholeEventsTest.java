package dev.tidemark.http.forward;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.event.FakeClock;
import dev.tidemark.runtime.ClientMemory;
import dev.tidemark.runtime.MemoryUse;
import io.vertx.core.buffer.Buffer;
import java.util.List;
import java.util.Random;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

class WholeEventsTest {
    private static final String CONTROL = "event: control\ndata:{}\nid:1\n\n";
    private static final String DATA = "event: data\ndata:event: control\ndata:\nid:1\n\n";
    private static final List<String> STEPS = List.of(CONTROL, DATA + CONTROL, ": keep-alive\n\n");

    @Test
    void theClientHasExactlyTheWholeStepsWhereverTheOwnerBreaksOff() {
        for (int seed = 0; seed < 500; seed++) {
            Random random = new Random(seed);
            String whole = random.ints(random.nextInt(6), 0, STEPS.size())
                    .mapToObj(STEPS::get)
                    .collect(Collectors.joining());
            String next = STEPS.get(random.nextInt(STEPS.size()));
            String sent = whole + next.substring(0, random.nextInt(next.length()));
            WholeEvents events = new WholeEvents(ClientMemory.unlimited().lease(MemoryUse.FORWARDS));
            Buffer got = Buffer.buffer();
            for (int at = 0; at < sent.length(); ) {
                int to = Math.min(sent.length(), at + random.nextInt(90));
                events.add(Buffer.buffer(sent.substring(at, to)), got::appendBuffer);
                at = to;
            }
            assertEquals(whole, got.toString(), "seed " + seed);
            assertTrue(events.mayEnd());
        }
    }

    @Test
    void aStepWithoutRoomPassesAndForbidsAnOrderlyEnd() {
        WholeEvents events =
                new WholeEvents(new ClientMemory(16, 1, () -> null, FakeClock.atStart()).lease(MemoryUse.FORWARDS));
        Buffer got = Buffer.buffer();
        events.add(Buffer.buffer(DATA), got::appendBuffer);
        assertFalse(events.mayEnd());
        events.add(Buffer.buffer(CONTROL), got::appendBuffer);
        assertTrue(events.mayEnd());
        assertEquals(DATA + CONTROL, got.toString());
    }
}
