package dev.tidemark.runtime;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.netty.util.concurrent.DefaultEventExecutorGroup;
import io.netty.util.concurrent.EventExecutorGroup;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class AlignedTimersTest {
    @Test
    void theLoopsOfAServerTickOneAfterAnother() {
        EventExecutorGroup loops = new DefaultEventExecutorGroup(4);
        List<Long> phasesMs = new ArrayList<>();
        loops.forEach(loop -> phasesMs.add(TimeUnit.NANOSECONDS.toMillis(AlignedTimers.phaseNs(loop))));
        var unused = loops.shutdownGracefully(0, 0, TimeUnit.SECONDS);

        assertEquals(List.of(0L, 25L, 50L, 75L), phasesMs);
    }
}
