package dev.tidemark.loadtest.compare.cluster;

import dev.tidemark.loadtest.Events;
import dev.tidemark.loadtest.Http;
import dev.tidemark.loadtest.OpenLoop;
import dev.tidemark.loadtest.Ring;
import dev.tidemark.loadtest.compare.measure.Destination;
import dev.tidemark.loadtest.compare.measure.HttpConnections;
import dev.tidemark.loadtest.system.Deployment;
import java.io.IOException;
import java.util.Arrays;
import java.util.List;

/**
 * Producers of one stream that send batches in turn. The server chooses each one's member, and each sends to the owner that its last
 * answer named. One thread at a time.
 */
final class Producers {
    static final int COUNT = 100;
    static final int BATCH = 100;

    private final String name;
    private final String path;
    private final Ring<byte[]> bodies;
    private final int[] ports = new int[COUNT];
    private long sent;

    /** @param name start of the producers' ids */
    Producers(String name, Destination first, Events events) {
        bodies = events.lines(BATCH);
        this.name = name;
        path = first.path("events");
        Arrays.fill(ports, first.port());
    }

    /** @param connections one to each of {@code servers} */
    OpenLoop.Sender sender(List<Integer> servers, HttpConnections connections) {
        return startNs -> send(servers, connections);
    }

    private void send(List<Integer> servers, HttpConnections connections) throws IOException {
        int producer = (int) (sent % COUNT);
        List<String> headers =
                List.of("Producer-Id: " + name + "-" + producer, "Producer-Epoch: 0", "Producer-Seq: " + sent / COUNT);
        Http http = connections.all().get(servers.indexOf(ports[producer]));
        Http.Answer answer =
                http.expect(201, Http.request("POST", path, headers, "application/x-ndjson", bodies.next()));
        ports[producer] = Deployment.ownerPort(answer, ports[producer]);
        sent++;
    }
}
