package dev.tidemark.loadtest.compare.archive;

import dev.tidemark.loadtest.Http;
import dev.tidemark.loadtest.OpenLoop;
import dev.tidemark.loadtest.driver.StreamedRead;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.HdrHistogram.Histogram;

/** How long reads take that begin anywhere in a stream, until the first byte of what they give comes. */
final class RandomReads {
    private static final int READS = 300;
    private static final int WARM_UP_READS = 50;
    private static final Pattern EVENT = Pattern.compile("\"id\":\"(EVT[^\"]+)\".*?\"at\":(\\d+)");

    private final int port;
    private final String path;
    private final Random random;

    /** An event's id and its time, Unix ms. */
    private record Place(String id, long at) {}

    /**
     * @param path of the stream's events
     * @param seed a new one for each turn, so that no cache of the server has the places already
     */
    RandomReads(int port, String path, long seed) {
        this.port = port;
        this.path = path;
        random = new Random(seed);
    }

    /** A request for lines. */
    static byte[] ndjson(String path) {
        return ("GET " + path + " HTTP/1.1\r\nHost: localhost\r\nAccept: application/x-ndjson\r\n\r\n")
                .getBytes(StandardCharsets.US_ASCII);
    }

    /** Latencies in nanoseconds of reads from a time. */
    Histogram fromTimes() throws IOException {
        try (Http http = new Http(port)) {
            return latencies(times(http).stream()
                    .map(time -> ndjson(path + "?from=" + time))
                    .toList());
        }
    }

    /** Latencies in nanoseconds of reads after an id. */
    Histogram afterIds() throws IOException {
        List<byte[]> requests = new ArrayList<>();
        try (Http http = new Http(port)) {
            for (long time : times(http)) {
                requests.add(ndjson(
                        path + "?after=" + place(http, "?limit=1&from=" + time).id()));
            }
        }
        return latencies(requests);
    }

    private List<Long> times(Http http) throws IOException {
        long first = place(http, "?limit=1").at();
        long last = place(http, "?limit=1&order=desc").at();
        return random.longs(WARM_UP_READS + READS, first, Math.max(last, first + 1))
                .boxed()
                .toList();
    }

    private Place place(Http http, String query) throws IOException {
        String page = http.expect(200, Http.get(path + query)).text();
        Matcher matcher = EVENT.matcher(page);
        if (!matcher.find()) {
            throw new IOException("no event in " + page);
        }
        return new Place(matcher.group(1), Long.parseLong(matcher.group(2)));
    }

    private Histogram latencies(List<byte[]> requests) throws IOException {
        StreamedRead read = new StreamedRead(port);
        Histogram latencies = OpenLoop.histogram();
        for (int i = 0; i < requests.size(); i++) {
            long ns = read.firstByteNs(requests.get(i));
            if (i >= WARM_UP_READS) {
                latencies.recordValue(ns);
            }
        }
        return latencies;
    }
}
