package dev.tidemark.loadtest.driver;

import dev.tidemark.loadtest.Redis;
import dev.tidemark.loadtest.Ring;
import java.io.EOFException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.SelectableChannel;
import java.nio.channels.SelectionKey;
import java.nio.channels.Selector;
import java.nio.channels.SocketChannel;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.IntFunction;
import java.util.function.Supplier;
import org.HdrHistogram.Histogram;

/**
 * Closed loop on one machine: every connection sends the next request as soon as its last is answered. One thread and one selector, so
 * that the driver costs about as little as {@code redis-benchmark}.
 */
public final class ClosedLoop {
    private static final long LATENCY_NS_MAX = TimeUnit.SECONDS.toNanos(60);
    private static final long SILENCE_NS_MAX = TimeUnit.SECONDS.toNanos(20);
    private static final long SELECT_MS_MAX = 100;
    private static final int READ_BYTES = 256 << 10;

    /**
     * What is sent. Connections that share it take its requests in turn.
     *
     * @param ring each is one request, or several that are sent as one
     * @param answers how many answers each gets
     * @param weight what each counts for in the rate, such as its number of events
     */
    public record Request(Ring<ByteBuffer> ring, int answers, int weight) {
        /** The same bytes each time. */
        public static Request of(byte[] bytes, int answers, int weight) {
            return inTurn(new Ring<>(List.of(bytes)), answers, weight);
        }

        /** Copies the requests off the heap once, so that a socket takes them without another copy. */
        public static Request inTurn(Ring<byte[]> requests, int answers, int weight) {
            ByteBuffer all = ByteBuffer.allocateDirect(
                    requests.all().stream().mapToInt(bytes -> bytes.length).sum());
            return new Request(
                    requests.map(bytes -> all.put(bytes).slice(all.position() - bytes.length, bytes.length)),
                    answers,
                    weight);
        }

        /** The next request, with a position of its own. */
        public ByteBuffer next() {
            return ring.next().duplicate();
        }
    }

    /**
     * What a connection says and hears.
     *
     * @param greeting sent once, before the first request; it gets no answers
     * @param answers of this connection alone
     * @param change what is written into the request before it is sent
     */
    public record Talk(ByteBuffer greeting, Request request, Answers answers, Change change) {
        /** Sends the requests unchanged. */
        public Talk(ByteBuffer greeting, Request request, Answers answers) {
            this(greeting, request, answers, bytes -> {});
        }

        /** Without a greeting. */
        public static Talk of(Request request, Answers answers) {
            return new Talk(ByteBuffer.allocate(0), request, answers);
        }
    }

    /** Changes a request before it is sent, in place. */
    public interface Change {
        /** @param bytes the whole request; its position may not be moved, but its limit may */
        void in(ByteBuffer bytes);
    }

    /**
     * What came of it.
     *
     * @param perSecond the requests' weights that were answered, a second
     * @param latenciesNs from the sending of each request to its last answer
     * @param total the weights of all answered requests, with those of the warm-up
     */
    public record Outcome(double perSecond, Histogram latenciesNs, long total) {}

    private final SocketAddress server;
    private final IntFunction<Talk> talks;
    private Histogram latenciesNs = new Histogram(LATENCY_NS_MAX, 3);
    private final ByteBuffer read = ByteBuffer.allocateDirect(READ_BYTES);
    private long countsFrom;
    private long end;
    private double answered;
    private long total;

    /** @param talks for the number of each connection, from 0 */
    public ClosedLoop(int port, IntFunction<Talk> talks) {
        this(new InetSocketAddress(InetAddress.getLoopbackAddress(), port), talks);
    }

    /** @param answers a reader of answers for each connection */
    public ClosedLoop(int port, Request request, Supplier<? extends Answers> answers) {
        this(port, number -> Talk.of(request, answers.get()));
    }

    /** @param server its port or Unix socket */
    public ClosedLoop(SocketAddress server, IntFunction<Talk> talks) {
        this.server = server;
        this.talks = talks;
    }

    /** Runs for the warm-up and then for the time that counts. */
    public Outcome run(int connections, double warmUpSeconds, double seconds) throws IOException {
        latenciesNs = new Histogram(LATENCY_NS_MAX, 3);
        answered = 0;
        total = 0;
        List<Connection> open = new ArrayList<>();
        try (Selector selector = Selector.open()) {
            for (int i = 0; i < connections; i++) {
                open.add(new Connection(selector, talks.apply(i)));
            }
            countsFrom = System.nanoTime() + (long) (warmUpSeconds * 1e9);
            end = countsFrom + (long) (seconds * 1e9);
            for (Connection connection : open) {
                connection.send(System.nanoTime());
            }
            loop(selector);
        } catch (UncheckedIOException e) {
            throw new IOException(e.getMessage(), e);
        } finally {
            for (Connection connection : open) {
                connection.channel.close();
            }
        }
        return new Outcome(answered / seconds, latenciesNs, total);
    }

    private void loop(Selector selector) throws IOException {
        long heard = System.nanoTime();
        for (long now = heard; now - end < 0; now = System.nanoTime()) {
            int ready = selector.select(ClosedLoop::ready, SELECT_MS_MAX);
            heard = ready > 0 ? now : heard;
            if (now - heard > SILENCE_NS_MAX) {
                throw new IOException("no answer for " + TimeUnit.NANOSECONDS.toSeconds(SILENCE_NS_MAX) + " s");
            }
        }
    }

    private static void ready(SelectionKey key) {
        try {
            ((Connection) key.attachment()).ready();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private final class Connection {
        private final SocketChannel channel;
        private final SelectionKey key;

        private final Request request;
        private final Answers in;
        private final Change change;
        private ByteBuffer toSend = ByteBuffer.allocate(0);
        private int missing;
        private long sentAt;

        Connection(Selector selector, Talk talk) throws IOException {
            request = talk.request();
            in = talk.answers();
            change = talk.change();
            channel = Redis.connect(server);
            greet(talk.greeting().duplicate());
            SelectableChannel unusedToo = channel.configureBlocking(false);
            key = channel.register(selector, SelectionKey.OP_READ, this);
        }

        private void greet(ByteBuffer greeting) throws IOException {
            while (greeting.hasRemaining()) {
                int unused = channel.write(greeting);
            }
        }

        void send(long now) throws IOException {
            sentAt = now;
            missing = request.answers();
            toSend = request.next();
            change.in(toSend);
            write();
        }

        private void write() throws IOException {
            int unused = channel.write(toSend);
            boolean all = !toSend.hasRemaining();

            int interest = all ? SelectionKey.OP_READ : SelectionKey.OP_READ | SelectionKey.OP_WRITE;
            if (key.interestOps() != interest) {
                SelectionKey unusedKey = key.interestOps(interest);
            }
        }

        void ready() throws IOException {
            if (key.isWritable()) {
                write();
            }
            if (!key.isReadable()) {
                return;
            }
            if (channel.read(read.clear()) < 0) {
                throw new EOFException("the server closed a connection");
            }
            missing -= in.completed(read.flip());
            if (missing == 0) {
                total += request.weight();
                long now = System.nanoTime();
                if (now - countsFrom >= 0 && now - end < 0) {
                    answered += request.weight();
                    latenciesNs.recordValue(Math.min(now - sentAt, LATENCY_NS_MAX));
                }
                send(now);
            } else if (missing < 0) {
                throw new IOException("more answers than requests");
            }
        }
    }
}
