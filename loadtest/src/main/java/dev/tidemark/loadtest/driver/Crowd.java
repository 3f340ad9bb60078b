package dev.tidemark.loadtest.driver;

import dev.tidemark.loadtest.Http;
import dev.tidemark.loadtest.Numbered;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.SelectableChannel;
import java.nio.channels.SelectionKey;
import java.nio.channels.Selector;
import java.nio.channels.SocketChannel;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.LongUnaryOperator;
import java.util.function.Predicate;

/**
 * Subscribers over Server-Sent Events on loopback, of a stream whose events are numbered from 0. Each checks that it gets its numbers in
 * order, and no others. None reconnects. One thread, which reads only while it awaits something.
 */
public final class Crowd implements AutoCloseable {
    private static final long WAIT_SECONDS_MAX = 60;
    private static final long SELECT_MS_MAX = 100;

    private final Selector selector = Selector.open();
    private final ByteBuffer read = ByteBuffer.allocateDirect(64 << 10);
    private final List<Subscriber> subscribers = new ArrayList<>();

    public Crowd() throws IOException {}

    private static final class Subscriber {
        private final int port;
        private final SocketChannel channel;
        private final NumberedArrivals arrivals = new NumberedArrivals(Numbered.HEAD, Numbered.DIGITS, this::arrived);
        private final LongUnaryOperator wanted;
        private long next;
        private boolean greeted;
        private boolean inOrder = true;

        Subscriber(int port, SocketChannel channel, LongUnaryOperator wanted) {
            this.wanted = wanted;
            next = wanted.applyAsLong(0);
            this.port = port;
            this.channel = channel;
        }

        private void arrived(long number) {
            inOrder &= number == next;
            next = wanted.applyAsLong(number + 1);
        }
    }

    /** Adds subscribers that begin with the stream's first event. */
    public void subscribe(int port, String stream, int count) throws IOException {
        subscribe(port, stream, count, "", LongUnaryOperator.identity());
    }

    /**
     * Adds subscribers that want only some events.
     *
     * @param query further parameters, each behind {@code &}
     * @param wanted gives the first wanted number at or above a number
     */
    public void subscribe(int port, String stream, int count, String query, LongUnaryOperator wanted)
            throws IOException {
        String path = "/v1/streams/" + stream + "/events?after=earliest" + query;
        byte[] request = Http.request("GET", path, List.of("Accept: text/event-stream"), "", new byte[0]);
        for (int i = 0; i < count; i++) {
            SocketChannel channel = SocketChannel.open(new InetSocketAddress(InetAddress.getLoopbackAddress(), port));
            Subscriber subscriber = new Subscriber(port, channel, wanted);
            subscribers.add(subscriber);
            int unused = channel.write(ByteBuffer.wrap(request));
            SelectableChannel unusedToo = channel.configureBlocking(false);
            SelectionKey unusedKey = channel.register(selector, SelectionKey.OP_READ, subscriber);
        }
    }

    /** Reads until every connected subscriber has got the last of so many events, for a minute at most. */
    public void await(long events) throws IOException {
        readWhile(each -> each.next < events);
    }

    /** Reads until the server has answered every connected subscriber, for a minute at most. */
    public void awaitAnswers() throws IOException {
        readWhile(each -> !each.greeted);
    }

    private void readWhile(Predicate<Subscriber> waits) throws IOException {
        long end = System.nanoTime() + TimeUnit.SECONDS.toNanos(WAIT_SECONDS_MAX);
        do {
            int unused = selector.select(key -> hear((Subscriber) key.attachment()), SELECT_MS_MAX);
        } while (System.nanoTime() - end < 0
                && subscribers.stream().anyMatch(each -> each.channel.isOpen() && waits.test(each)));
    }

    private void hear(Subscriber subscriber) {
        try {
            if (subscriber.channel.read(read.clear()) >= 0) {
                subscriber.greeted |= read.position() > 0;
                subscriber.arrivals.in(read.flip());
                return;
            }
        } catch (IOException reset) {
            // Counts as disconnected, as the end of the connection does.
        }
        try {
            subscriber.channel.close();
        } catch (IOException closedAnyhow) {
            // The channel counts as closed also then.
        }
    }

    /** Counts the subscribers at a port whose connection has ended. */
    public long disconnected(int port) {
        return count(port, each -> !each.channel.isOpen());
    }

    /** Counts the subscribers at a port that have got exactly their part of so many events, each once and in order. */
    public long exact(int port, long events) {
        return count(port, each -> each.inOrder && each.next == each.wanted.applyAsLong(events));
    }

    private long count(int port, Predicate<Subscriber> wanted) {
        return subscribers.stream()
                .filter(each -> each.port == port && wanted.test(each))
                .count();
    }

    @Override
    public void close() throws IOException {
        for (Subscriber subscriber : subscribers) {
            subscriber.channel.close();
        }
        selector.close();
    }
}
