package dev.tidemark.loadtest.compare.measure;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.function.IntToDoubleFunction;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class FoldLagTest {
    private static FoldLag.Verdict verdict(int loadSeconds, IntToDoubleFunction lagAtSecond) {
        return new FoldLag(
                        IntStream.rangeClosed(0, 30)
                                .mapToDouble(lagAtSecond)
                                .boxed()
                                .toList(),
                        loadSeconds)
                .verdict();
    }

    @Test
    void aSawtoothIsSteadyWhereverItBegins() {
        for (int phase : IntStream.range(0, 10).toArray()) {
            assertEquals(FoldLag.Verdict.STEADY, verdict(50, second -> (second + phase) % 10));
        }
    }

    @Test
    void aRisingLagGrowsEvenBelowTheTarget() {
        assertEquals(FoldLag.Verdict.GROWS, verdict(50, second -> second * 0.2));
        assertEquals(FoldLag.Verdict.GROWS, verdict(50, second -> second % 10 + second * 0.2));
    }

    @Test
    void aStallThatIsMadeUpForIsSteady() {
        assertEquals(FoldLag.Verdict.STEADY, verdict(50, second -> second == 15 ? 16 : 10));
    }

    @Test
    void aLongLagNeedsALongLoad() {
        assertEquals(FoldLag.Verdict.TOO_FEW_FOLDS, verdict(50, second -> 39));
        assertEquals(FoldLag.Verdict.STEADY, verdict(117, second -> 39));
    }
}
