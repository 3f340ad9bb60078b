package dev.tidemark.server.health;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class HeapPeaksTest {
    @ParameterizedTest
    @CsvSource({
        "3000 2000 700 700 700 700, 100, ---xx-",
        "3000 2000 700 700 700 700, 300, ------",
        "120 400 110 120 380 120 120 120, 100, --------",
        "3000 100 2000 100 2000 100, 100, ------",
        "100 120 10 0 0 0, 100, ------",
        "3000 100 100 100 3000 100 100 100, 100, --xx--xx"
    })
    void twoCollectionsFollowEachPeakAndNoneASteadyLoad(String allocatedMiB, long keptMiB, String expected) {
        HeapPeaks peaks = new HeapPeaks();
        assertEquals(
                expected,
                Stream.of(allocatedMiB.split(" "))
                        .map(period -> peaks.isCollectionDue(Long.parseLong(period) << 20, 400L << 20, keptMiB << 20)
                                ? "x"
                                : "-")
                        .collect(Collectors.joining()));
    }
}
