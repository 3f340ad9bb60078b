package dev.tidemark.loadtest.driver;

import dev.tidemark.loadtest.Http;
import dev.tidemark.loadtest.Redis;
import java.io.EOFException;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.SelectionKey;
import java.nio.channels.Selector;
import java.nio.channels.SocketChannel;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;

/** Many readers of server-sent events, which count a marker in what they get. They read only while the caller waits. One thread. */
public final class EventSources implements AutoCloseable {
    private static final long SILENCE_MS_MAX = 20_000;

    private final Selector selector = Selector.open();
    private final List<HttpAnswers> readers = new ArrayList<>();
    private final ByteBuffer read = ByteBuffer.allocateDirect(256 << 10);

    public EventSources() throws IOException {}

    /**
     * Connects readers, and waits until each has the first bytes of its response's body.
     *
     * @param marker begins each event
     * @param hop so many bytes after a marker hold no other
     */
    public void open(int port, String path, int count, String marker, int hop) throws IOException {
        for (int i = 0; i < count; i++) {
            SocketChannel channel = Redis.connect(new InetSocketAddress(InetAddress.getLoopbackAddress(), port));
            int unused = channel.write(ByteBuffer.wrap(Http.get(path)));
            HttpAnswers reader = new HttpAnswers(200, marker, hop);
            readers.add(reader);
            SelectionKey unusedKey = channel.configureBlocking(false).register(selector, SelectionKey.OP_READ, reader);
        }
        await(reader -> reader.bodyBytes() > 0);
    }

    /** Reads until each reader has at least so many events. */
    public void awaitEach(long events) throws IOException {
        await(reader -> reader.counted() >= events);
    }

    /** The events of all readers together. */
    public long total() {
        return readers.stream().mapToLong(HttpAnswers::counted).sum();
    }

    private void await(Predicate<HttpAnswers> done) throws IOException {
        for (HttpAnswers reader : readers) {
            while (!done.test(reader)) {
                readReady();
            }
        }
    }

    private void readReady() throws IOException {
        if (selector.select(SILENCE_MS_MAX) == 0) {
            throw new IOException("no reader got anything for " + SILENCE_MS_MAX + " ms");
        }
        for (SelectionKey key : selector.selectedKeys()) {
            boolean ended = ((SocketChannel) key.channel()).read(read.clear()) < 0
                    || ((HttpAnswers) key.attachment()).completed(read.flip()) > 0;
            if (ended) {
                throw new EOFException("the server ended a reader's response");
            }
        }
        selector.selectedKeys().clear();
    }

    @Override
    public void close() throws IOException {
        for (SelectionKey key : selector.keys()) {
            key.channel().close();
        }
        selector.close();
    }
}
