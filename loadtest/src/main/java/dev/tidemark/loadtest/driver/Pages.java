package dev.tidemark.loadtest.driver;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.SelectionKey;
import java.nio.channels.Selector;
import java.nio.channels.SocketChannel;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.LongConsumer;

/** The WebSockets of all {@link Page}s, on loopback. One thread, which reads only inside these methods. */
public final class Pages implements AutoCloseable {
    public static final int PER_ROOM = 2;
    private static final int CONNECTING_MAX = 128;
    private static final long STUCK_SECONDS_MAX = 60;
    private static final long SELECT_MS_MAX = 100;

    private final Selector selector = Selector.open();
    private final ByteBuffer read = ByteBuffer.allocate(16 << 10);
    private final List<Page> pages = new ArrayList<>();
    private LongConsumer arrivals = number -> {};
    private long delivered;
    private int subscribed;
    private boolean stopping;

    /** Runs on another thread, while the pages read. */
    public interface Work {
        void run() throws IOException, InterruptedException;
    }

    public Pages(RoomProtocol protocol, int rooms) throws IOException {
        for (int i = 0; i < PER_ROOM * rooms; i++) {
            pages.add(new Page(protocol, i % rooms, rooms));
        }
    }

    /** Reports the number of each delivered event from now on. */
    public void onArrival(LongConsumer arrivals) {
        this.arrivals = arrivals;
    }

    /** Subscribes all pages, each after its last event. */
    public void connect(int port) throws IOException {
        subscribed = 0;
        for (int i = 0; i < pages.size(); i++) {
            awaitSubscribed(i + 1 - CONNECTING_MAX);
            SocketChannel channel = SocketChannel.open(new InetSocketAddress(InetAddress.getLoopbackAddress(), port));
            Connection connection = new Connection(pages.get(i), channel);
            SelectionKey unused = channel.configureBlocking(false).register(selector, SelectionKey.OP_READ, connection);
            connection.send(connection.page.upgrade(port));
        }
        awaitSubscribed(pages.size());
    }

    private void awaitSubscribed(int count) throws IOException {
        readUntil(() -> subscribed >= count);
        if (subscribed < count) {
            throw new IOException(
                    "only " + subscribed + " pages have subscribed after a wait of " + STUCK_SECONDS_MAX + " s");
        }
    }

    /** Waits until each page has exactly its part of so many events. */
    public void await(long appended) throws IOException {
        readUntil(() -> delivered >= PER_ROOM * appended);
        for (Page page : pages) {
            page.check(appended);
        }
    }

    private void readUntil(BooleanSupplier done) throws IOException {
        long end = System.nanoTime() + TimeUnit.SECONDS.toNanos(STUCK_SECONDS_MAX);
        while (!done.getAsBoolean() && System.nanoTime() - end < 0) {
            read();
        }
    }

    /** Reads until the work has ended. A lost connection is a failure. */
    public void during(Work work) throws IOException, InterruptedException {
        FutureTask<Boolean> task = new FutureTask<>(() -> {
            work.run();
            return true;
        });
        Thread thread = new Thread(() -> {
            task.run();
            Selector unused = selector.wakeup();
        });
        thread.start();
        try {
            while (!task.isDone()) {
                read();
            }
            boolean unused = task.get();
        } catch (ExecutionException e) {
            throw new IOException(e.getMessage(), e);
        } finally {
            thread.interrupt();
            thread.join();
        }
    }

    /** Reads while the server is stopped, and leaves all pages disconnected. */
    public void duringStop(Work stop) throws IOException, InterruptedException {
        stopping = true;
        during(stop);
        disconnect();
        stopping = false;
    }

    private void read() throws IOException {
        try {
            int unused = selector.select(key -> ((Connection) key.attachment()).hear(), SELECT_MS_MAX);
        } catch (UncheckedIOException e) {
            throw new IOException(e.getMessage(), e);
        }
    }

    private void disconnect() throws IOException {
        for (SelectionKey key : selector.keys()) {
            key.channel().close();
        }
        int unused = selector.selectNow(); // releases the descriptors
    }

    @Override
    public void close() throws IOException {
        disconnect();
        selector.close();
    }

    private final class Connection implements Page.Listener {
        private final Page page;
        private final SocketChannel channel;

        Connection(Page page, SocketChannel channel) {
            this.page = page;
            this.channel = channel;
        }

        void hear() {
            try {
                int length = fill();
                if (length < 0) {
                    lost();
                } else {
                    page.read(read.array(), length, this);
                }
            } catch (IOException e) {
                throw new UncheckedIOException(e.getMessage(), e);
            }
        }

        private int fill() {
            try {
                return channel.read(read.clear());
            } catch (IOException reset) {
                return -1;
            }
        }

        private void lost() throws IOException {
            channel.close();
            if (!stopping) {
                throw page.failure("lost its connection");
            }
        }

        @Override
        public void arrived(long number) {
            delivered++;
            arrivals.accept(number);
        }

        @Override
        public void subscribed() {
            subscribed++;
        }

        /** A page sends so little that its socket always has room. */
        @Override
        public void send(byte[] frame) throws IOException {
            try {
                int unused = channel.write(ByteBuffer.wrap(frame));
            } catch (IOException reset) {
                lost();
            }
        }
    }
}
