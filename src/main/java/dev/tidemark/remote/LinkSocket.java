package dev.tidemark.remote;

import io.vertx.core.buffer.Buffer;
import java.util.function.Consumer;

/** The connection of a link, as bytes in both directions. Owned by one event loop, which also runs the handlers. */
public interface LinkSocket {
    /**
     * Begins to read.
     *
     * @param drained called when a full socket has room again
     * @param closed called once, whichever side ends the connection
     */
    void start(Consumer<Buffer> bytes, Runnable drained, Runnable closed);

    boolean isOpen();

    /** True if further writes should wait. */
    boolean isFull();

    /** A write that fails ends the connection. */
    void write(Buffer bytes);

    void pause();

    void resume();

    /** Ends the connection at once, and drops the output that still waits. */
    void cut();
}
