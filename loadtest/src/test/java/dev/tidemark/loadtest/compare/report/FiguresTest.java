package dev.tidemark.loadtest.compare.report;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.loadtest.compare.systems.ComparisonText;
import dev.tidemark.loadtest.compare.systems.RatiosText;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Medians, and the tables that show them. */
class FiguresTest {
    private static final Figures.Key OWN = new Figures.Key(Measure.APPEND_BATCHES, Side.TIDEMARK, "always");
    private static final Figures.Key OTHER = new Figures.Key(Measure.APPEND_BATCHES, Side.REDIS_BENCHMARK, "always");

    private static Figures figures(List<Double> own, List<Double> other) {
        Figures figures = new Figures();
        own.forEach(value -> figures.add(OWN, "so", value));
        other.forEach(value -> figures.add(OTHER, "so", value));
        return figures;
    }

    @Test
    void theMedianIsOfTheSortedRounds() {
        assertEquals(2, Figures.median(List.of(9.0, 1.0, 2.0)).orElseThrow());
        assertEquals(3, Figures.median(List.of(9.0, 1.0, 2.0, 4.0)).orElseThrow());
        assertTrue(Figures.median(List.of()).isEmpty());
    }

    @Test
    void eachFigureStandsOnceWithItsSpread() {
        Figures figures = figures(List.of(60.0, 10.0, 50.0), List.of(100.0));
        figures.add(new Figures.Key(Measure.APPEND_SINGLE, Side.TIDEMARK, "always"), "so", 7);
        figures.add(new Figures.Key(Measure.TAIL_10_P99, Side.TIDEMARK, "always"), "so", 2);
        figures.add(new Figures.Key(Measure.TAIL_10_P50, Side.TIDEMARK, "always"), "so", 1);
        assertEquals("""
                | events/s | append, batches of 500 events | append, one event a request |
                |---|---|---|
                | Tidemark, always | 50 (10–60) | 7 (7–7) |
                | Redis, redis-benchmark, always | 100 (100–100) |  |

                | ms | Tidemark, always |
                |---|---|
                | tail at 500/s, n = 10, p50 | 1.000 (1.000–1.000) |
                | tail at 500/s, n = 10, p99 | 2.000 (2.000–2.000) |
                """, new ComparisonText(figures).tables());
    }

    @Test
    void theBestPeerIsTheFastestThatForcesWithTheSameEvents() {
        Figures figures = new Figures();
        Figures.Key own = new Figures.Key(Measure.APPEND_BATCHES, Side.TIDEMARK, "always", "quakes");
        figures.add(own, "so", 400);
        figures.add(own.of(Side.OLDER), "so", 100);
        figures.add(own.of(Side.OLDER_AGAIN), "so", 110);
        figures.add(own.of(Side.KAFKA), "so", 150);
        figures.add(own.of(Side.KAFKA_ZSTD), "so", 200);
        figures.add(new Figures.Key(Measure.APPEND_BATCHES, Side.KAFKA, "", "quakes"), "so", 900);
        figures.add(new Figures.Key(Measure.APPEND_BATCHES, Side.KAFKA, "always", "flights"), "so", 900);
        figures.add(new Figures.Key(Measure.APPEND_BATCHES, Side.DISK, "", "quakes"), "so", 800);

        assertEquals(
                "- Tidemark, always; append, batches of 500 events, quakes: 4.000 (4.00 to 4.00) times the older build; "
                        + "the control has 1.100 (1.10 to 1.10); 2.000 (2.00 to 2.00) times the best peer that forces (Kafka, zstd); "
                        + "0.500 (0.50 to 0.50) times the bare loop of forced writes.\n",
                new RatiosText(figures).lines());
    }
}
