package dev.tidemark.server.health;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class HeapPeaksTest {
    @ParameterizedTest
    @CsvSource({
        "3000 2000 700 700 700 700, --xx--",
        "900 1000 800 900 1000 700, ------",
        "100 140 10 0 0 0, ------",
        "60 200 60 60 60 60, --xx--",
        "3000 100 100 3000 100 100, -xx-xx"
    })
    void twoCollectionsFollowEachPeakAndNoneASteadyLoad(String pausesMs, String expected) {
        HeapPeaks peaks = new HeapPeaks();
        assertEquals(
                expected,
                Stream.of(pausesMs.split(" "))
                        .map(period -> peaks.isCollectionDue(Long.parseLong(period)) ? "x" : "-")
                        .collect(Collectors.joining()));
    }
}
