package dev.tidemark.loadtest.compare.streams;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.loadtest.Events;
import dev.tidemark.loadtest.compare.CommandLine;
import dev.tidemark.loadtest.compare.measure.CompareOptions;
import dev.tidemark.loadtest.compare.measure.FoldLag;
import dev.tidemark.loadtest.compare.measure.Watch;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class StreamsRunTest {
    private static CompareOptions parse(String line) {
        return CommandLine.parse(("--jar pom.xml " + line).split(" "));
    }

    @Test
    void streamsIsARunOnlyWithoutANumber() {
        assertEquals("streams", parse("--streams").part());
        assertEquals(30, parse("--streams --batches 10").sustainedSeconds());
        CompareOptions start = parse("--start --streams 7");
        assertEquals("start", start.part());
        assertEquals(7, start.streams());
        assertEquals(300, start.sustainedSeconds());
        assertThrows(IllegalArgumentException.class, () -> parse("--streams --batches 1001"));
    }

    private static List<String> sent(int count, int streams, boolean across, String... templates) {
        StreamRequests requests =
                new StreamRequests(Stream.of(templates).map(Events::bytes).toList(), streams, across);
        ByteBuffer buffer = ByteBuffer.allocate(100);
        return Stream.generate(() -> {
                    requests.next(12, buffer.clear());
                    return StandardCharsets.UTF_8.decode(buffer).toString();
                })
                .limit(count)
                .toList();
    }

    @Test
    void eachStreamGetsTheRequestsInTheirOrder() {
        assertEquals(
                List.of("a busy-00000", "b busy-00001 _INBOX.00012", "b busy-00000 _INBOX.00012", "a busy-00001"),
                sent(4, 2, false, "a busy-00000", "b busy-00000 _INBOX.00000"));
    }

    @Test
    void aRequestAcrossStreamsGoesOnWhereTheLastEnded() {
        assertEquals(
                List.of("busy-00000 busy-00001", "busy-00002 busy-00000"), sent(2, 3, true, "busy-00000 busy-00000"));
    }

    @Test
    void theTableMarksAGrowingLagAndAFailedTurn() throws InterruptedException {
        Map<String, StreamCell.Turn> sides = new LinkedHashMap<>();
        sides.put("broken", () -> {
            throw new IOException("on purpose");
        });
        sides.put("behind", () -> new Watch.Result(500, 1, 1, 1, 0, new FoldLag(List.of(10.0, 20.0, 30.0), 100), ""));
        sides.put("base", () -> new Watch.Result(2_000, 1, 1, 1, 0, null, ""));
        StreamCell cell = new StreamCell("cell", true);
        assertEquals(List.of("cell, broken"), cell.measure(sides, 1, "base"));
        String table = StreamCell.rates("", List.of(cell), "base").toString();
        assertTrue(table.endsWith("| cell | failed | 500 † (0.25) | 2,000 (1.00) |\n"), table);
    }
}
