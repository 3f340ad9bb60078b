package dev.tidemark.loadtest.compare.measure;

import dev.tidemark.loadtest.Http;
import dev.tidemark.loadtest.OpenLoop;
import dev.tidemark.loadtest.Ring;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;

/** Several connections, most often to one server; a part of them shares them with the whole. Each is for one thread at a time. */
public record HttpConnections(List<Http> all) implements AutoCloseable {
    public static HttpConnections open(int port, int count) throws IOException {
        return open(Collections.nCopies(count, port));
    }

    /** One connection to each port, in this order; a port may stand there more than once. */
    public static HttpConnections open(List<Integer> ports) throws IOException {
        HttpConnections connections = new HttpConnections(new ArrayList<>());
        try {
            for (int port : ports) {
                connections.all.add(new Http(port));
            }
            return connections;
        } catch (IOException e) {
            connections.close();
            throw e;
        }
    }

    public HttpConnections first(int count) {
        return new HttpConnections(all.subList(0, count));
    }

    /** A part of {@code count}, if the whole is cut into such parts. */
    public HttpConnections part(int number, int count) {
        return new HttpConnections(all.subList(number * count, (number + 1) * count));
    }

    public HttpConnections last(int count) {
        return new HttpConnections(all.subList(all.size() - count, all.size()));
    }

    /** One that sends the request over each connection and insists on the status. */
    public List<OpenLoop.Sender> senders(int status, byte[] request) {
        return senders(status, new Ring<>(List.of(request)));
    }

    /** The same with requests that the connections take in turn. */
    public List<OpenLoop.Sender> senders(int status, Ring<byte[]> requests) {
        List<OpenLoop.Sender> senders = new ArrayList<>();
        for (Http http : all) {
            senders.add(startNs -> {
                Http.Answer unused = http.expect(status, requests.next());
            });
        }
        return senders;
    }

    @Override
    public void close() throws IOException {
        for (Http http : all) {
            http.close();
        }
    }
}
