package dev.tidemark.cli.append;

import dev.tidemark.cli.input.BlockInput;
import dev.tidemark.cli.input.TextInput;
import java.io.IOException;
import java.io.InputStream;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Buffers the output of the upstream program in a pipe, while the server is slow or unreachable. One thread fills the buffer, and one reads it as a stream.
 * When the buffer is full, reading stops: the pipe fills, and the upstream program waits.
 */
public final class InputBuffer extends BlockInput {
    /** Thrown to the reading thread after {@link #stop}, when all buffered bytes are read. */
    static final class Stopped extends IOException {
        private static final long serialVersionUID = 1L;
    }

    private static final int FIRST_BYTES = 64 << 10;
    /** A buffer that has no room for this long counts as full. With a busy server, room comes much sooner. */
    private static final long FULL_MS = 1_000;

    private final int bytesMax;
    private final Runnable onFull;

    // guarded by this; a ring: count bytes from the index from on
    private byte[] ring;
    private int from;
    private int count;
    private long lines;
    private boolean wasFull;
    private boolean ended;
    private boolean stopped;
    private @Nullable IOException failure;

    /**
     * @param bytesMax greatest number of bytes to hold
     * @param onFull called once, on the filling thread, when the buffer has been full for a second
     */
    InputBuffer(InputStream in, int bytesMax, Runnable onFull) {
        super(in);
        this.bytesMax = bytesMax;
        this.onFull = onFull;
        this.ring = new byte[Math.min(bytesMax, FIRST_BYTES)];
    }

    /** Starts filling the buffer, on a thread of its own. */
    InputBuffer start() {
        Thread filling = new Thread(this::fill, "input");
        filling.setDaemon(true);
        filling.start();
        return this;
    }

    private void fill() {
        byte[] part = new byte[FIRST_BYTES];
        IOException broken = null;
        try {
            for (int read = in.read(part); read >= 0; read = in.read(part)) {
                put(part, read);
            }
        } catch (IOException e) {
            broken = e;
        } catch (OutOfMemoryError e) {
            // A long line has filled the heap. Without a failure, the reading thread would wait for ever.
            broken = TextInput.exceedsHeap("a line", e);
        }
        synchronized (this) {
            ended = true;
            failure = broken;
            notifyAll();
        }
    }

    /** Puts the bytes into the ring, a piece at a time if there isn't room for all. */
    private void put(byte[] bytes, int length) {
        int at = 0;
        while (at < length) {
            int room = awaitRoom();
            synchronized (this) {
                int to = (from + count) % ring.length;
                int piece = Math.min(Math.min(room, length - at), ring.length - to);
                System.arraycopy(bytes, at, ring, to, piece);
                for (int i = at; i < at + piece; i++) {
                    lines += bytes[i] == '\n' ? 1 : 0;
                }
                count += piece;
                at += piece;
                notifyAll();
            }
        }
    }

    /** Waits until there is room; returns how much. */
    private synchronized int awaitRoom() {
        grow();
        long sinceNs = System.nanoTime();
        while (count == ring.length) {
            pause(FULL_MS);
            boolean isFull = count == ring.length && System.nanoTime() - sinceNs >= FULL_MS * 1_000_000;
            if (isFull && !wasFull) {
                wasFull = true;
                onFull.run();
            }
        }
        return ring.length - count;
    }

    private void grow() {
        if (count == ring.length && ring.length < bytesMax) {
            byte[] larger = new byte[(int) Math.min(bytesMax, ring.length * 2L)];
            System.arraycopy(ring, from, larger, 0, ring.length - from);
            System.arraycopy(ring, 0, larger, ring.length - from, from);
            ring = larger;
            from = 0;
        }
    }

    /** Waits for a change, at most this long; 0 waits without end. */
    @SuppressWarnings("WaitNotInLoop") // the callers loop
    private synchronized void pause(long ms) {
        try {
            wait(ms);
        } catch (InterruptedException e) {
            throw new IllegalStateException("nobody interrupts these threads", e);
        }
    }

    // ---- the reading thread's side

    @Override
    public synchronized int read(byte[] into, int at, int length) throws IOException {
        Objects.checkFromIndexSize(at, length, into.length);
        if (length == 0) {
            return 0;
        }
        while (count == 0 && !ended && !stopped) {
            pause(0);
        }
        if (count == 0) {
            if (failure != null) {
                throw failure;
            }
            if (ended) {
                return -1;
            }
            throw new Stopped();
        }
        int piece = Math.min(Math.min(length, count), ring.length - from);
        System.arraycopy(ring, from, into, at, piece);
        from = (from + piece) % ring.length;
        count -= piece;
        notifyAll();
        return piece;
    }

    @Override
    public synchronized int available() {
        return count;
    }

    /** Number of line ends that were buffered so far. */
    public synchronized long lines() {
        return lines;
    }

    /** Ends the stream after the buffered bytes, without waiting for the end of the input. Any thread. */
    public synchronized void stop() {
        stopped = true;
        notifyAll();
    }
}
