package dev.tidemark.loadtest.compare.aged;

import dev.tidemark.loadtest.Events;
import dev.tidemark.loadtest.Http;
import dev.tidemark.loadtest.Throughput;
import dev.tidemark.loadtest.compare.streams.QuietStreams;
import dev.tidemark.loadtest.system.Tidemark;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.atomic.LongAdder;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** The requests of an {@link AgedFleet} to a running server. */
record AgedRequests(AgedFleet fleet, Tidemark server) {
    private static final int TAIL = 10;
    private static final int IMPORTERS_MAX = 64;
    private static final Pattern ARCHIVE_BYTES = Pattern.compile("\"archive_bytes\":(\\d+)");

    /** Time within which the server begins a move to a folder that is due. */
    private static final long MOVE_MS = 2_000;

    /** Creates the quiet streams, and waits until the server has begun the shared queue that they call for. */
    void createQuiet() throws IOException, InterruptedException {
        QuietStreams.each(server, fleet.quiet(), (http, stream) -> server.putStream(AgedFleet.quiet(stream), "{}"));
        server.awaitRest();
    }

    /** Imports the history. Each batch is archived before the device's next one, so that it gets a fold of its own. */
    void importHistory() throws IOException, InterruptedException {
        int importers = Math.min(IMPORTERS_MAX, fleet.devices());
        Throughput.onThreads(IntStream.range(0, importers).boxed().toList(), first -> {
            try (Http http = server.connect()) {
                for (int from = 0; from < fleet.eventsEach(); from += AgedFleet.EVENTS_A_DAY) {
                    for (int device = first; device < fleet.devices(); device += importers) {
                        stored(http.send(batch(device, from)));
                    }
                }
            }
        });
        Thread.sleep(MOVE_MS);
        server.awaitRest();
    }

    /** A busy server responds with 202 if the fold takes too long. That batch may share its fold with the next one. */
    private static void stored(Http.Answer response) throws IOException {
        if (response.status() != 201 && response.status() != 202) {
            throw new IOException("an import got status " + response.status() + ": " + response.text());
        }
    }

    private byte[] batch(int device, int from) {
        String envelopes = IntStream.range(from, from + AgedFleet.EVENTS_A_DAY)
                .mapToObj(index -> "{\"id\":\"" + AgedFleet.id(fleet.ms(index)) + "\",\"data\":"
                        + fleet.event(device, index) + "}\n")
                .collect(Collectors.joining());
        return Http.request(
                "POST",
                path(device) + "/events?ack=archived",
                "application/vnd.tidemark.events+ndjson",
                Events.bytes(envelopes));
    }

    /** @param count number of events that each device has by now */
    void tails(int count) throws IOException, InterruptedException {
        QuietStreams.each(server, fleet.devices(), (http, device) -> {
            String tail =
                    http.expect(200, Http.get(path(device) + "/tail?n=" + TAIL)).text();
            if (!IntStream.range(count - TAIL, count).allMatch(index -> tail.contains(fleet.event(device, index)))) {
                throw new IOException("the tail of " + AgedFleet.device(device) + " lacks an event: " + tail);
            }
        });
    }

    /** Appends the event at an index to each device, and waits for its fold. */
    void append(int index) throws IOException, InterruptedException {
        QuietStreams.each(server, fleet.devices(), (http, device) -> {
            byte[] event = Events.bytes(fleet.event(device, index));
            Http.Answer unused = http.expect(
                    201, Http.request("POST", path(device) + "/events?ack=archived", "application/json", event));
        });
    }

    /** Reads all devices, each of which must have exactly its first {@code count} events. */
    void check(int count) throws IOException, InterruptedException {
        List<String> accept = List.of("Accept: application/x-ndjson");
        QuietStreams.each(server, fleet.devices(), (http, device) -> {
            byte[] read = Http.request("GET", path(device) + "/events?control=false", accept, "", new byte[0]);
            check(fleet, device, count, http.expect(200, read).text().lines().toList());
        });
    }

    /** @param lines an event each, as a read returns them */
    static void check(AgedFleet fleet, int device, int count, List<String> lines) throws IOException {
        if (lines.size() != count) {
            throw new IOException(AgedFleet.device(device) + " has " + lines.size() + " events instead of " + count);
        }
        for (int index = 0; index < count; index++) {
            if (!lines.get(index).contains(fleet.event(device, index))) {
                throw new IOException("event " + index + " of " + AgedFleet.device(device) + " is " + lines.get(index));
            }
        }
    }

    /** The sum of all devices' {@code archive_bytes}. */
    long archiveBytes() throws IOException, InterruptedException {
        LongAdder bytes = new LongAdder();
        QuietStreams.each(server, fleet.devices(), (http, device) -> {
            String seam = http.expect(200, Http.get(path(device) + "/seam")).text();
            Matcher found = ARCHIVE_BYTES.matcher(seam);
            if (!found.find()) {
                throw new IOException("the seam has no archive_bytes: " + seam);
            }
            bytes.add(Long.parseLong(found.group(1)));
        });
        return bytes.sum();
    }

    private static String path(int device) {
        return "/v1/streams/" + AgedFleet.device(device);
    }
}
