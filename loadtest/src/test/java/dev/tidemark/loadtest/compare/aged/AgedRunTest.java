package dev.tidemark.loadtest.compare.aged;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.loadtest.Events;
import dev.tidemark.loadtest.compare.Section;
import dev.tidemark.loadtest.compare.aged.AgedReport.Age;
import dev.tidemark.loadtest.compare.aged.AgedReport.Row;
import dev.tidemark.loadtest.compare.aged.AgedStore.Costs;
import dev.tidemark.loadtest.compare.aged.AgedStore.Footprint;
import dev.tidemark.loadtest.compare.measure.InTurns;
import dev.tidemark.loadtest.compare.report.Report;
import dev.tidemark.loadtest.compare.report.Side;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** The history, the checks and the report of {@code --aged}. */
class AgedRunTest {
    private static final long NOW_MS = Instant.parse("2026-03-01T15:00:00Z").toEpochMilli();

    private static AgedFleet fleet(int days) throws IOException {
        return AgedFleet.of(Events.named(Events.RANDOM, Path.of("")), 20, 1_000, days, NOW_MS);
    }

    @Test
    void aDeviceHasAnEventEachHourUntilLastMidnight() throws IOException {
        AgedFleet fleet = fleet(365);
        assertEquals(Instant.parse("2025-03-01T00:30:00Z"), Instant.ofEpochMilli(fleet.ms(0)));
        assertEquals(Instant.parse("2026-02-28T23:30:00Z"), Instant.ofEpochMilli(fleet.ms(fleet.eventsEach() - 1)));
    }

    @Test
    void theDenseFleetHasTheSameEventsInATenthOfTheDays() throws IOException {
        AgedFleet dense = fleet(100).dense();
        assertEquals(fleet(100).events(), dense.events());
        assertEquals(Instant.parse("2026-02-19T00:03:00Z"), Instant.ofEpochMilli(dense.ms(0)));
    }

    @Test
    void anIdHasTheServersForm() {
        assertEquals("EVT0TFZRAEOZcW", AgedFleet.id(1_798_475_094_830L));
    }

    @Test
    void aHistoryBeforeTheFirstIdIsRefused() {
        Exception refusal = assertThrows(IllegalArgumentException.class, () -> fleet(791));
        assertEquals("--days has 791; at most 790 are allowed, because ids begin in 2024", refusal.getMessage());
    }

    @Test
    void aMissingOrMisplacedEventFailsTheCheck() throws IOException {
        AgedFleet fleet = fleet(1);
        List<String> lines = IntStream.range(0, 3)
                .mapToObj(index -> "{\"data\":" + fleet.event(7, index) + "}")
                .toList();
        AgedRequests.check(fleet, 7, 3, lines);
        assertThrows(IOException.class, () -> AgedRequests.check(fleet, 7, 4, lines));
        assertThrows(
                IOException.class,
                () -> AgedRequests.check(fleet, 7, 3, List.of(lines.get(0), lines.get(2), lines.get(1))));
    }

    @Test
    void replacedSegmentsAndOtherStreamsAreNotCounted() {
        List<String> names = List.of(
                "s/device-00000/g/stream/0-1.json",
                "s/device-00000/g/log/2026-01-01/5-0_0-0_0.seg",
                "s/device-00000/g/log/2026-01-02/7-0_0-0_0.seg",
                "s/device-00000/g/log/2026-01-03/9-0_7-0_0.seg",
                "s/device-00001/h/log/2026-01-01/5-0_0-0_0.seg",
                "s/!1fshared!2fqueue/i/log/2026-01-01/5-0_0-0_0.seg",
                "owner/1-stopped");
        assertEquals(new AgedTier(2, 3, 4), AgedTier.of(2, names));
    }

    @Test
    void theSectionFindsAllItsFiguresInTheReport() throws IOException {
        List<Row> rows = new ArrayList<>();
        for (String system : List.of(Side.TIDEMARK.title(), Side.OLDER.title(), AgedReport.NATS)) {
            rows.add(new Row(system, Age.YOUNG, fleet(50)));
            rows.add(new Row(system, Age.AGED, fleet(100)));
        }
        rows.add(new Row(Side.TIDEMARK.title(), Age.DENSE, fleet(100).dense()));
        rows.add(new Row(Side.TIDEMARK.title(), Age.CONTROL, fleet(100)));
        Map<Row, Footprint> disk = new HashMap<>();
        Map<Row, AgedTier> tiers = new HashMap<>();
        Map<Row, List<Costs>> costs = new HashMap<>();
        for (Row row : rows) {
            int days = row.fleet().days();
            disk.put(row, new Footprint(20 * days, 30 * days, 4_800_000, 1, 1, 1));
            tiers.put(row, new AgedTier(2, 4, 6));
            costs.put(row, List.of(new Costs(days, 1, 1, 1, 1)));
        }
        String text = new AgedReport(rows, disk, tiers, new InTurns<>(costs)).text(101);
        Report report = new Report("```\nloadtest/compare --aged\n```\n" + text + "\nNATS is v2.\n");
        String page = Section.of("aged").orElseThrow().into("", "aged", report, "1.2.3", "");
        assertFalse(page.contains("not measured"), page);
        assertTrue(page.contains("| roll files for a device | 50.0 | 100.0 |"), page);
        assertTrue(page.contains("with 24 events a day takes 100.0 B"), page);
        assertTrue(page.contains("takes 1.962 times the CPU time of the young fleet, and 1.962 times"), page);
        assertTrue(page.contains("is 1.000 times that of a fleet with the same events in 10 days"), page);
    }
}
