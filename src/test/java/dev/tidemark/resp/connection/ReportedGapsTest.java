package dev.tidemark.resp.connection;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import dev.tidemark.event.id.Gap;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.read.PositionRange;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ReportedGapsTest {
    private static final StreamName ORDERS = new StreamName("orders");

    private final ReportedGaps gaps = new ReportedGaps();

    private static Gap gap(int from, int to) {
        return new Gap(new Position(from, 0), new Position(to, 0), Gap.Reason.LOST);
    }

    private static PositionRange read(int after, int through, boolean descending) {
        return new PositionRange(new Position(after, 0), new Position(through, 0), 10, descending);
    }

    @ParameterizedTest
    @CsvSource({
        "false, 40, 50, true", "false, 20, 30, true", "false, 40, 51, false", "false, 60, 70, false",
        "true, 40, 50, true", "true, 60, 70, true", "true, 39, 50, false", "true, 20, 30, false"
    })
    void aRepeatedReadPassesTheGapsUpToTheReportedOne(boolean descending, int from, int to, boolean passes) {
        PositionRange read = read(10, 90, descending);
        gaps.add(ORDERS, read, gap(40, 50));
        assertEquals(passes, gaps.has(ORDERS, read, gap(from, to)));
    }

    @Test
    void anotherReadIsToldOfTheGapAgain() {
        gaps.add(ORDERS, read(10, 90, false), gap(40, 50));

        assertFalse(gaps.has(ORDERS, read(11, 90, false), gap(40, 50)));
        assertFalse(gaps.has(ORDERS, read(10, 90, true), gap(40, 50)));
        assertFalse(gaps.has(new StreamName("others"), read(10, 90, false), gap(40, 50)));
    }

    @Test
    void beyondAThousandStreamsTheOldestReportIsForgotten() {
        PositionRange read = read(10, 90, false);
        List<StreamName> streams = IntStream.rangeClosed(0, 1_000)
                .mapToObj(i -> new StreamName("s" + i))
                .toList();
        streams.subList(0, 1_000).forEach(stream -> gaps.add(stream, read, gap(40, 50)));

        gaps.add(streams.get(0), read, gap(40, 50));
        gaps.add(streams.get(1_000), read, gap(40, 50));

        assertEquals(
                List.of(streams.get(1)),
                streams.stream()
                        .filter(stream -> !gaps.has(stream, read, gap(40, 50)))
                        .toList());
    }
}
