package dev.tidemark.loadtest.compare.fleet;

import dev.tidemark.loadtest.Events;
import dev.tidemark.loadtest.Http;
import dev.tidemark.loadtest.Throughput;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicIntegerArray;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** Numbered streams whose events are known, so that each can be checked. Any thread, but one at a time for each stream. */
public final class SmallStreams {
    private static final int CONNECTIONS = 63;
    private static final long RETRY_MS = 20;
    private static final long RETRY_SECONDS_MAX = 120;

    /** Not the field {@code data}, because a quake has one too. */
    private static final Pattern EVENT_START = Pattern.compile("\\{\"id\":\"EVT");

    private final Events events;

    /** Number of acknowledged events of each stream. */
    private final AtomicIntegerArray lengths;

    public SmallStreams(Events events, int count) {
        this.events = events;
        lengths = new AtomicIntegerArray(count);
    }

    public int count() {
        return lengths.length();
    }

    /** Something done for a stream. */
    public interface Step {
        void run(Client client, int stream) throws IOException, InterruptedException;
    }

    /** Takes a step for each stream in their order, over many connections to these ports. */
    public void each(List<Integer> ports, Step step) throws IOException, InterruptedException {
        AtomicInteger next = new AtomicInteger();
        Throughput.onThreads(IntStream.range(0, CONNECTIONS).boxed().toList(), number -> {
            try (Client client = new Client(ports.get(number % ports.size()))) {
                for (int stream = next.getAndIncrement(); stream < count(); stream = next.getAndIncrement()) {
                    step.run(client, stream);
                }
            }
        });
    }

    public Client client(int port) throws IOException {
        return new Client(port);
    }

    /** The stream's first event that isn't acknowledged, from a producer. So a refused append is repeated, and stored once. */
    FleetLoad.Append next(int stream) {
        int number = lengths.get(stream);
        byte[] request = Http.request(
                "POST",
                ManyRun.path(stream) + "/events",
                List.of("Producer-Id: device-" + stream, "Producer-Epoch: 1", "Producer-Seq: " + number),
                "application/json",
                Events.bytes(event(stream, number)));
        return new FleetLoad.Append(stream, request, () -> lengths.accumulateAndGet(stream, number + 1, Math::max));
    }

    /** Number of acknowledged events of all streams. */
    long acknowledged() {
        return IntStream.range(0, count()).mapToLong(lengths::get).sum();
    }

    private String event(int stream, int number) {
        return events.at(31L * stream + number);
    }

    /** A connection that repeats a request while the server can't take it. One thread. */
    public final class Client implements AutoCloseable {
        private final int port;
        private Http http;

        private Client(int port) throws IOException {
            this.port = port;
            http = new Http(port);
        }

        /** Appends the stream's next events exactly once. */
        public void append(int stream, int count) throws IOException, InterruptedException {
            int from = lengths.get(stream);
            String lines = IntStream.range(from, from + count)
                    .mapToObj(number -> event(stream, number))
                    .collect(Collectors.joining("\n"));
            byte[] request = Http.request(
                    "POST",
                    ManyRun.path(stream) + "/events",
                    List.of("Idempotency-Key: from-" + from),
                    "application/x-ndjson",
                    Events.bytes(lines));
            Http.Answer unused = persist(request, answer -> true);
            lengths.set(stream, from + count);
        }

        /** Repeats an append until it is acknowledged. */
        void settle(FleetLoad.Append append) throws IOException, InterruptedException {
            Http.Answer unused = persist(append.request(), answer -> true);
            append.acknowledged().run();
        }

        /** Waits until a read gives the stream's first event. */
        public Http.Answer readFirst(int stream) throws IOException, InterruptedException {
            return persist(
                    Http.get(ManyRun.path(stream) + "/events?limit=1"),
                    answer -> answer.text().contains(event(stream, 0)));
        }

        /** @throws IOException unless the stream has exactly its acknowledged events, in order and without a gap */
        public void check(int stream) throws IOException, InterruptedException {
            String read = persist(
                            Http.get(ManyRun.path(stream) + "/events?limit=1000"),
                            answer -> answer.text().contains("\"complete\":true"))
                    .text();
            String[] parts = EVENT_START.split(read, -1);
            if (!read.contains("\"gaps\":[]")
                    || parts.length - 1 != lengths.get(stream)
                    || !IntStream.range(1, parts.length)
                            .allMatch(i -> parts[i].contains("\"data\":" + event(stream, i - 1)))) {
                throw new IOException(
                        ManyRun.path(stream) + " should have " + lengths.get(stream) + " events: " + read);
            }
        }

        private Http.Answer persist(byte[] request, Predicate<Http.Answer> good)
                throws IOException, InterruptedException {
            long end = System.nanoTime() + TimeUnit.SECONDS.toNanos(RETRY_SECONDS_MAX);
            String last = "";
            while (System.nanoTime() - end < 0) {
                Http.Answer answer;
                try {
                    answer = http.send(request);
                } catch (IOException lost) {
                    last = lost.toString();
                    http.close();
                    http = new Http(port);
                    continue;
                }
                boolean success = answer.status() / 100 == 2;
                if (success && good.test(answer)) {
                    return answer;
                }
                last = "status " + answer.status() + ": " + answer.text();
                if (!success && answer.status() != 503 && answer.status() != 429) {
                    throw new IOException(last);
                }
                Thread.sleep(RETRY_MS);
            }
            throw new IOException("no good answer within " + RETRY_SECONDS_MAX + " s; the last was " + last);
        }

        @Override
        public void close() throws IOException {
            http.close();
        }
    }
}
