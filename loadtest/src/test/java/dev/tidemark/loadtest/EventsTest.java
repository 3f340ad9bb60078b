package dev.tidemark.loadtest;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.IntStream;
import java.util.zip.DeflaterOutputStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;

/** The events of a load give a compressor nothing that real traffic wouldn't. */
class EventsTest {
    @TempDir
    Path folder;

    private Events of(List<String> lines) throws IOException {
        Path unused = Files.write(folder.resolve("quakes.ndjson"), lines);
        return Events.named("quakes", folder);
    }

    private static List<String> lines(int count) {
        return IntStream.range(0, count).mapToObj(i -> "{\"n\":" + i + "}").toList();
    }

    @Test
    void batchesDifferAndNoEventRecursEarly() throws IOException {
        for (int count : new int[] {1_000, 1_500, 1_707, 20_000}) {
            Events events = of(lines(count));
            for (int size : new int[] {1, 20, 100, 500, 1_000}) {
                String which = count + " events in batches of " + size;
                Ring<List<String>> batches = events.batches(size);
                assertEquals(batches.all().size(), Set.copyOf(batches.all()).size(), which);
                Map<String, Integer> seenAt = new HashMap<>();
                int place = 0;
                for (int i = 0; i < 2 * batches.all().size(); i++) {
                    List<String> batch = batches.next();
                    assertEquals(size, Set.copyOf(batch).size(), which);
                    for (String event : batch) {
                        Integer before = seenAt.put(event, ++place);
                        assertTrue(before == null || place - before > count - size, which);
                    }
                }
            }
        }
    }

    @Test
    void randomEventsHardlyCompress() throws IOException {
        byte[] batch = Events.named(Events.RANDOM, folder).lines(500).next();
        ByteArrayOutputStream compressed = new ByteArrayOutputStream();
        try (DeflaterOutputStream out = new DeflaterOutputStream(compressed)) {
            out.write(batch);
        }
        assertTrue(compressed.size() > 0.8 * batch.length, compressed.size() + " of " + batch.length);
    }

    @Test
    void aFileThatCannotServeIsNamedWithTheCause() {
        assertRefused("fetch.mjs", () -> Events.named("flights", folder));
        assertRefused("1 different events; at least 1000", () -> of(Collections.nCopies(2_000, "{\"n\":1}")));
        assertRefused("line 2 of", () -> of(List.of("{\"n\":1}", "[1]")));
    }

    private static void assertRefused(String cause, Executable reading) {
        String message = String.valueOf(assertThrows(IOException.class, reading).getMessage());
        assertTrue(message.contains(cause), message);
    }
}
