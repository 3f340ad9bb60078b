package dev.tidemark.loadtest.compare.crowd;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.tidemark.loadtest.compare.report.Report;
import dev.tidemark.loadtest.system.Jvm;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class CrowdFiguresTest {
    private static final long MS = 1_000_000;

    @Test
    void ratiosAreThoseOfMedians() {
        CrowdFigures figures = new CrowdFigures();
        List.of(30.0, 10.0, 90.0).forEach(ms -> figures.add("Tidemark", "load", "p99", ms));
        figures.add("Nchan", "load", "p99", 20);
        figures.add("Tidemark", "load", "pauses", 2);
        Report report = new Report(figures.table().toString());
        assertEquals(Optional.of("30 (10–90)"), report.cell("p99", "Tidemark"));
        assertEquals(Optional.of("1.5"), report.cell("p99", "Tidemark / Nchan"));
        assertEquals(Optional.empty(), report.cell("pauses", "Tidemark / Nchan"));
    }

    @Test
    void aDelayCountsFromWhenItsEventWasDue() {
        Delays delays = new Delays(100, 5_000 * MS, MS, 1);
        delays.arrived(110, 5_050 * MS);
        assertEquals(40, delays.ms(50), 0.1);
    }

    @Test
    void onlyPausesDuringTheLoadCount(@TempDir Path directory) throws IOException {
        Files.writeString(directory.resolve("gc.log"), """
                [4000000000ns] GC(0) Pause Young (Normal) (G1 Evacuation Pause) 40M->9M(740M) 5.000ms
                [5500000000ns] GC(1) Pause Young (Normal) (G1 Evacuation Pause) 120M->20M(740M) 12.500ms
                [5600000000ns] GC(2) Concurrent Mark Cycle 30.000ms
                [7000000000ns] GC(3) Pause Remark 21M->21M(740M) 2.000ms
                """);
        Delays delays = new Delays(0, 5_000 * MS, MS, 1);
        assertEquals(
                List.of(new Jvm.Pause(5_500 * MS, 12.5, 100L << 20, false)),
                new Jvm(0, directory).pauses().stream().filter(delays::overlaps).toList());
    }
}
