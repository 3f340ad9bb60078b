package dev.tidemark.runtime;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.tidemark.event.FakeClock;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.runtime.RemovalLog.Kind;
import dev.tidemark.support.LogLines;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

class RemovalLogTest {
    @AutoClose
    private final LogLines log = new LogLines();

    private final FakeClock clock = new FakeClock(1_800_000_000_000L);
    private final RemovalLog removals = new RemovalLog(clock);

    private void pass(int seconds) {
        for (int i = 0; i < seconds; i++) {
            clock.advanceMs(1_000);
            removals.tick();
        }
    }

    @Test
    void aFleetGetsOneLineAMinute() {
        for (int second = 0; second < 100; second++) {
            for (int i = 0; i < 1_000; i++) {
                removals.add(Kind.EXPIRED, new StreamName("s" + second + "/" + i), 1);
            }
            pass(1);
        }
        removals.flush();
        assertEquals(
                List.of("2000 streams", "60000 streams", "38000 streams"),
                log.with("expiry has deleted").stream()
                        .map(line -> line.replaceAll(".*deleted |:.*", ""))
                        .toList());
    }

    @Test
    void theLargestLossIsNamedAmongAnyNumber() {
        for (int i = 0; i < 10_000; i++) {
            removals.add(Kind.ERASED, new StreamName(i == 7_000 ? "audit" : "s" + i), i == 7_000 ? 500 : 1);
        }
        pass(2);
        assertEquals(
                List.of(
                        "event_max_age has erased 10499 events of up to 10000 streams: 'audit' (500), 's0' (1), 's1' (1) and others"),
                log.with("erased"));
    }

    @Test
    void manyChangesShareALine() {
        for (int i = 0; i < 100; i++) {
            removals.changed(new StreamName("s" + i), "expire_after is 1h instead of none");
        }
        pass(2);
        assertEquals(20, log.with("instead of").size());
        log.assertHas("also changed in 80 streams");
    }
}
