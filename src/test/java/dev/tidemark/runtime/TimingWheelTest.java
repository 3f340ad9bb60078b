package dev.tidemark.runtime;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class TimingWheelTest {
    private final TimingWheel wheel = new TimingWheel(0);
    private final List<Long> visitsMs = new ArrayList<>();
    private long nowMs;

    private TimingWheel.Alarm every(long waitNs) {
        return wheel.add(nowNs -> {
            visitsMs.add(nowMs);
            return waitNs;
        });
    }

    private void runUntil(long ms) {
        while (nowMs < ms) {
            nowMs += TimingWheel.TICK_MS;
            wheel.advance(nowMs * 1_000_000);
        }
    }

    @Test
    void visitsComeOnlyWhenDueOrRequested() {
        TimingWheel.Alarm alarm = every(15_000_000_000L);
        runUntil(31_000);
        alarm.wake();
        runUntil(46_000);
        alarm.cancel();
        alarm.wake();
        runUntil(90_000);
        assertEquals(List.of(100L, 15_100L, 30_100L, 31_100L), visitsMs);
    }

    @Test
    void aLongPauseCausesOneVisitAndACancelledAlarmLeavesItsSuccessorAlone() {
        TimingWheel.Alarm done = every(TimingWheel.DONE);
        runUntil(100);
        var unused = every(TimingWheel.IDLE);
        done.cancel();
        runUntil(200);
        nowMs = 600_000;
        runUntil(601_000);
        wheel.wakeAll();
        runUntil(602_000);
        assertEquals(List.of(100L, 200L, 600_100L, 601_100L), visitsMs);
    }
}
