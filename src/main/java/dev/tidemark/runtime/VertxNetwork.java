package dev.tidemark.runtime;

import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.vertx.core.Future;
import io.vertx.core.Handler;
import io.vertx.core.Vertx;
import io.vertx.core.http.HttpConnection;
import io.vertx.core.http.WebSocketBase;
import io.vertx.core.http.impl.HttpServerConnection;
import io.vertx.core.http.impl.websocket.WebSocketImplBase;
import io.vertx.core.internal.VertxInternal;
import io.vertx.core.internal.http.WebSocketInternal;
import io.vertx.core.internal.net.NetSocketInternal;
import io.vertx.core.net.NetSocket;
import io.vertx.core.net.impl.ConnectionBase;
import io.vertx.core.net.impl.KeyStoreHelper;
import io.vertx.core.net.impl.VertxConnection;
import io.vertx.core.net.impl.VertxHandler;
import java.lang.reflect.Field;
import java.net.InetAddress;
import org.jspecify.annotations.Nullable;

/**
 * The parts of Vert.x's networking that its public API hides, above all the Netty channel of a connection. Back-pressure, our own decoders, socket options and
 * half-closed connections need that channel.
 */
public final class VertxNetwork {
    /** The first Java that warns when reflection changes a final field. */
    private static final int JAVA_WITH_STRICT_FINALS = 26;

    private static final @Nullable Field CONNECTION_FACTORY = connectionFactory();

    private VertxNetwork() {}

    private static @Nullable Field connectionFactory() {
        try {
            Field field = VertxHandler.class.getDeclaredField("connectionFactory");
            return Runtime.version().feature() < JAVA_WITH_STRICT_FINALS && field.trySetAccessible() ? field : null;
        } catch (NoSuchFieldException otherVertx) {
            return null;
        }
    }

    /** The place of Vert.x's handler in the pipeline of a connection that an HTTP server has accepted. */
    public static ChannelHandlerContext handlerContext(HttpConnection accepted) {
        return ((HttpServerConnection) accepted).channelHandlerContext();
    }

    /** The place of Vert.x's handler in the pipeline of a WebSocket. */
    public static ChannelHandlerContext handlerContext(WebSocketBase socket) {
        return ((WebSocketInternal) socket).channelHandlerContext();
    }

    /** The place of Vert.x's handler in the pipeline of a TCP socket. */
    public static ChannelHandlerContext handlerContext(NetSocket socket) {
        return ((NetSocketInternal) socket).channelHandlerContext();
    }

    /**
     * Releases the HTTP connection, request and response of a handshake. Vert.x keeps them as long as the socket, through a private factory that
     * it calls only once, and through a handler that would remove itself at the first frame.
     */
    public static void releaseHandshake(WebSocketBase socket) {
        ((WebSocketImplBase<?>) socket).headers(null);
        ChannelHandlerContext leftover = handlerContext(socket).pipeline().context("unsolicitedMessageHandler");
        if (leftover != null) {
            leftover.pipeline().remove(leftover.handler());
        }
        if (CONNECTION_FACTORY != null) {
            try {
                CONNECTION_FACTORY.set(handlerContext(socket).handler(), null);
            } catch (IllegalAccessException e) {
                throw new LinkageError(e.getMessage(), e);
            }
        }
    }

    /** The channel of an HTTP/1 connection. */
    public static Channel channel(HttpConnection connection) {
        return ((ConnectionBase) connection).channel();
    }

    /** Lets a paused HTTP/1 connection read again. The public API resumes only a request or a response. */
    public static void resume(HttpConnection connection) {
        ((VertxConnection) connection).doResume();
    }

    /** Receives the objects that a decoder in the socket's pipeline makes. The public handler receives only bytes. */
    public static void onMessage(NetSocket socket, Handler<Object> handler) {
        ((NetSocketInternal) socket).messageHandler(handler);
    }

    /** Resolves a host name without blocking, with the resolver that Vert.x's clients use. */
    public static Future<InetAddress> resolve(Vertx vertx, String host) {
        return ((VertxInternal) vertx).nameResolver().resolve(host);
    }

    /** The password of the keys in a key store that Vert.x has made from PEM files. */
    public static char[] pemKeyPassword() {
        return KeyStoreHelper.DUMMY_PASSWORD.toCharArray();
    }
}
