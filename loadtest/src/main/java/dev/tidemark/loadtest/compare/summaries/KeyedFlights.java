package dev.tidemark.loadtest.compare.summaries;

import dev.tidemark.loadtest.Events;
import dev.tidemark.loadtest.Http;
import dev.tidemark.loadtest.compare.archive.ArchiveRun;
import dev.tidemark.loadtest.compare.measure.Destination;
import dev.tidemark.loadtest.driver.StreamedRead;
import dev.tidemark.loadtest.system.Tidemark;
import java.io.IOException;
import java.util.List;
import java.util.Locale;
import java.util.SplittableRandom;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** A stream of flights in the archive, each with a random {@code key}. */
record KeyedFlights(Tidemark server, String stream, Events flights, int count) {
    static final int KEYS = 30_000;
    static final String EVENT = "\"id\":\"EVT";

    /** The server keeps an index for each text of a path. So a path with more spaces after it is a cold one. */
    private static final AtomicInteger SPACES = new AtomicInteger();

    static int keyAt(int place) {
        return new SplittableRandom(place).nextInt(KEYS);
    }

    static String at(Events flights, int place) {
        return "{\"key\":" + keyAt(place) + "," + flights.at(place).substring(1);
    }

    static String coldKey() {
        return "newest_by=%40.key" + "%20".repeat(SPACES.incrementAndGet() % 1_000);
    }

    long keys() {
        return IntStream.range(0, count).map(KeyedFlights::keyAt).distinct().count();
    }

    void fill() throws IOException {
        System.out.printf(Locale.ROOT, "    appending %,d events%n", count);
        server.putStream(stream, Destination.SETTINGS);
        try (Http http = server.connect()) {
            for (int from = 0; from < count; from += Events.BATCH_MAX) {
                String lines = IntStream.range(from, Math.min(count, from + Events.BATCH_MAX))
                        .mapToObj(place -> at(flights, place))
                        .collect(Collectors.joining("\n"));
                Http.Answer unused = http.expect(
                        201, Http.request("POST", path("events"), "application/x-ndjson", Events.bytes(lines)));
            }
        }
        ArchiveRun.foldAll(server, stream, count);
    }

    String path(String route) {
        return "/v1/streams/" + stream + "/" + route;
    }

    byte[] request(String query) {
        return Http.request("GET", path("events?" + query), List.of("Accept: application/x-ndjson"), "", new byte[0]);
    }

    /** Milliseconds of a read that must deliver so many events. */
    double readMs(String query, long expected) throws IOException {
        StreamedRead.Whole read = new StreamedRead(server.port()).all(request(query), EVENT, flights.bytesMin());
        if (read.count() != expected) {
            throw new IOException(query + " gave " + read.count() + " events instead of " + expected);
        }
        return read.ns() / 1e6;
    }
}
