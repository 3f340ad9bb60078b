package dev.tidemark.http.forward;

import dev.tidemark.remote.LinkSocket;
import io.netty.channel.Channel;
import io.netty.channel.ChannelException;
import io.netty.channel.ChannelOption;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.net.NetSocket;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The connection of a link, after the upgrade from HTTP.
 *
 * @param channel lies below the socket, and can be closed without waiting for the other node
 */
record TcpLink(NetSocket socket, Channel channel) implements LinkSocket {
    private static final Logger LOG = LoggerFactory.getLogger(TcpLink.class);

    @Override
    public void start(Consumer<Buffer> bytes, Runnable drained, Runnable closed) {
        socket.exceptionHandler(this::broke);
        socket.drainHandler(room -> drained.run());
        socket.handler(bytes::accept);
        var unused = channel.closeFuture().addListener(ended -> closed.run());
    }

    private void broke(Throwable failure) {
        LOG.debug("a link broke", failure);
        cut();
    }

    @Override
    public boolean isOpen() {
        return channel.isActive();
    }

    @Override
    public boolean isFull() {
        return socket.writeQueueFull();
    }

    @Override
    public void write(Buffer bytes) {
        socket.write(bytes).onFailure(this::broke);
    }

    @Override
    public void pause() {
        socket.pause();
    }

    @Override
    public void resume() {
        socket.resume();
    }

    /** Closes the channel at once, because Vert.x would first wait until the other node has read everything. */
    @Override
    public void cut() {
        if (!channel.isOpen()) {
            return;
        }
        try {
            // Without this, the kernel would keep sending, and a call could arrive long after it was retried elsewhere.
            channel.config().setOption(ChannelOption.SO_LINGER, 0);
        } catch (ChannelException alreadyClosed) {
            LOG.debug("a link was closed already", alreadyClosed);
        }
        var unused = channel.pipeline().firstContext().close();
    }

    @Override
    public String toString() {
        return String.valueOf(socket.remoteAddress());
    }
}
