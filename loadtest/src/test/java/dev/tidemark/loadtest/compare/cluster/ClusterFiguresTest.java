package dev.tidemark.loadtest.compare.cluster;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.tidemark.loadtest.system.CpuUse;
import java.util.List;
import org.junit.jupiter.api.Test;

class ClusterFiguresTest {
    @Test
    void theSmallestSpreadOnAllNodesMayPassTheLastShard() {
        assertEquals(3, ClusterTails.fewestOnAllNodes(List.of(1, 2, 3, 1, 2, 3)));
        assertEquals(4, ClusterTails.fewestOnAllNodes(List.of(1, 1, 2, 2, 3, 3)));
        assertEquals(3, ClusterTails.fewestOnAllNodes(List.of(1, 2, 2, 2, 3, 3)));
    }

    @Test
    void costsAndSharesCountOnlyTheTimeOfATurn() {
        CpuUse before = new CpuUse(List.of(10.0, 50.0), List.of(5.0, 5.0), List.of(7.0, 1.0));
        CpuUse after = new CpuUse(List.of(13.0, 51.0), List.of(6.0, 5.0), List.of(8.0, 5.0));
        CpuUse micros = after.microsSince(before, 500_000);
        assertEquals(8, micros.allServers());
        assertEquals(6, micros.allServersWithoutCompilers());
        assertEquals(75, micros.serverPercent(0));
        assertEquals(80, micros.primaryPercent(1));
    }
}
