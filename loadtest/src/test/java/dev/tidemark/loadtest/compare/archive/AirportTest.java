package dev.tidemark.loadtest.compare.archive;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import dev.tidemark.loadtest.Events;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The answers with which those of the server are compared. */
class AirportTest {
    @Test
    void flightsAreCountedAndFoundByTheirOrigin(@TempDir Path directory) throws IOException {
        List<String> lines = IntStream.range(0, 1_000)
                .mapToObj(n -> "{\"n\":" + n + ",\"origin\":\"" + (n % 300 == 0 ? "JFK" : "SFO")
                        + "\",\"destination\":\"JFK\"}")
                .toList();
        Path unused = Files.write(directory.resolve("flights.ndjson"), lines);
        Events flights = Events.named("flights", directory);
        Airport jfk = new Airport("JFK");

        assertEquals(
                List.of(0L, 2L, 10L),
                List.of(jfk.appended(flights, 0), jfk.appended(flights, 500), jfk.appended(flights, 2_500)));
        assertEquals(
                List.of(300L, 300L, 1_000L),
                List.of(jfk.next(flights, 1), jfk.next(flights, 300), jfk.next(flights, 901)));
        assertEquals(List.of(new Airport("SFO"), jfk), Airport.busiest(2, flights, 1_000));
        assertThrows(IOException.class, () -> Airport.busiest(3, flights, 1_000));
    }
}
