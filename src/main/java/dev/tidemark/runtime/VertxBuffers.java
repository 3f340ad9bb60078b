package dev.tidemark.runtime;

import io.netty.buffer.ByteBuf;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.internal.buffer.BufferInternal;

/** Converts between the buffers of Vert.x and Netty without a copy. The public API of Vert.x would copy every body and response. */
public final class VertxBuffers {
    private VertxBuffers() {}

    /** A buffer that shares its memory with {@code bytes}. */
    public static Buffer wrap(ByteBuf bytes) {
        return BufferInternal.buffer(bytes);
    }

    /** A view of the buffer's memory. */
    public static ByteBuf view(Buffer buffer) {
        return ((BufferInternal) buffer).getByteBuf();
    }
}
