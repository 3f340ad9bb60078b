package dev.tidemark.loadtest.compare;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.loadtest.compare.archive.SeamFigures;
import dev.tidemark.loadtest.compare.measure.Job;
import dev.tidemark.loadtest.compare.report.LineChart;
import dev.tidemark.loadtest.compare.server.FreshRun;
import java.io.IOException;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** What is read out of options and of what programs and servers say. */
class ReadingsTest {
    @Test
    void theResultsShowNoDirectoriesOfTheMachine() {
        assertEquals(
                "loadtest/compare --old old.jar --rounds 2",
                Compare.command("--old", "/some/where/old.jar", "--rounds", "2"));
    }

    @Test
    void theCommandInTheResultsCanBePastedIntoAShell() {
        assertEquals(
                "loadtest/compare --old-jvm '-Xmx1g -Xss1m' --jvm '' --old 'it'\\''s.jar'",
                Compare.command("--old-jvm", "-Xmx1g -Xss1m", "--jvm", "", "--old", "/some/it's.jar"));
    }

    @Test
    void aFreshServerIsJudgedByItsSlowestPeriodAfterTheFirst() {
        assertEquals(0.25, FreshRun.slowestShare(List.of(1.0, 40.0, 25.0, 90.0, 110.0)));
    }

    @Test
    void theSeamsNumbers() throws IOException {
        String seam = "{\"live_events\":1000,\"archived_events\": 61536,\"fold_lag_ms\":\"12\"}";
        assertEquals(new SeamFigures(1_000, 61_536, 12), SeamFigures.parse(seam));
        assertThrows(IOException.class, () -> SeamFigures.parse("{\"live_events\":1}"));
    }

    @Test
    void jobsByTheirWords() {
        assertEquals(Set.of(Job.TAIL, Job.APPEND_SINGLE), Job.parse("append-single, tail"));
        assertThrows(IllegalArgumentException.class, () -> Job.parse("tails"));
    }

    @Test
    void wrongOptionsAreNamed() {
        for (List<String> wrong : List.of(
                List.of("--round", "3"), List.of("--rounds"), List.of("--rounds", "0"), List.of("--fsync", "never"))) {
            IllegalArgumentException refused =
                    assertThrows(IllegalArgumentException.class, () -> CommandLine.parse(wrong.toArray(String[]::new)));
            assertFalse(String.valueOf(refused.getMessage()).isEmpty());
        }
    }

    @Test
    void aChartHasAPointForEachFigureAndItsAxesAreRound() {
        LineChart chart = new LineChart("a < b", "events", "ms", true);
        chart.add("p50", List.of(new LineChart.Point(10_000, 0.1), new LineChart.Point(10_000_000, 0.17)));
        String svg = chart.svg();
        assertTrue(svg.contains("a &lt; b"), svg);
        assertTrue(svg.contains(">10M</text>"), svg);
        assertTrue(svg.contains(">0.2</text>"), svg);
        assertTrue(svg.contains("points=\"80.0,155.0 605.0,74.5\""), svg);
    }

    @Test
    void numbersOnAxes() {
        assertEquals("0", LineChart.number(0));
        assertEquals("0.04", LineChart.number(0.04));
        assertEquals("100", LineChart.number(100));
        assertEquals("150k", LineChart.number(150_000));
        assertEquals("2.5M", LineChart.number(2_500_000));
    }
}
