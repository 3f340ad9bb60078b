package dev.tidemark.http.follow;

import dev.tidemark.http.HttpOptions;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.handler.codec.DecoderException;
import io.netty.handler.codec.TooLongFrameException;
import io.netty.handler.codec.http.websocketx.BinaryWebSocketFrame;
import io.netty.handler.codec.http.websocketx.CorruptedWebSocketFrameException;
import io.netty.handler.codec.http.websocketx.TextWebSocketFrame;
import io.netty.handler.codec.http.websocketx.WebSocketCloseStatus;
import io.netty.util.ReferenceCountUtil;
import io.vertx.core.json.DecodeException;
import io.vertx.core.json.JsonObject;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Reads the messages that a client sends on its WebSocket. Passes known messages to the session, and reports anything else as an error on that socket only.
 * This handler comes before Vert.x's, which gets only pings, pongs and close frames. After a broken frame, Vert.x would close the connection with bytes unread,
 * and the client would never see the reason. Used on the connection's event loop.
 */
final class ClientMessages extends ChannelInboundHandlerAdapter {
    private static final int COMPLAINTS_MAX = 100;

    /** The session on the socket. Called outside any context of Vert.x. */
    interface Receiver {
        /** Acts on a message; false if its type is unknown. */
        boolean handleMessage(String type, Map<String, @Nullable Object> message);

        /** Describes the known messages, for an error's text. */
        String allowed();

        /** Reports that the client has broken the protocol, and that the socket is being closed. */
        void broken();

        /** Reports that more may be written. */
        void drained();

        /** True if a wrong message must not end the socket, because many subscriptions share it. */
        default boolean isShared() {
            return false;
        }
    }

    private final WebSocketOutput output;
    private final Receiver session;
    private int complaints;
    private boolean over;

    ClientMessages(WebSocketOutput output, Receiver session) {
        this.output = output;
        this.session = session;
    }

    @Override
    public void channelRead(ChannelHandlerContext context, Object message) {
        if (message instanceof TextWebSocketFrame text) {
            dispatch(text.text());
            ReferenceCountUtil.release(message);
        } else if (message instanceof BinaryWebSocketFrame) {
            refuse(WebSocketCloseStatus.INVALID_MESSAGE_TYPE, "binary messages aren't understood; send text");
            ReferenceCountUtil.release(message);
        } else {
            context.fireChannelRead(message);
        }
    }

    private void dispatch(String text) {
        if (over) {
            return;
        }
        Map<String, @Nullable Object> message = fields(text);
        if (!(message.get("type") instanceof String type && session.handleMessage(type, message))) {
            complain();
        }
    }

    /** The fields of a message; none if the text isn't a message. */
    private static Map<String, @Nullable Object> fields(String text) {
        try {
            return new JsonObject(text).getMap();
        } catch (DecodeException | ClassCastException e) {
            return Map.of();
        }
    }

    private void complain() {
        complaints++;
        if (!session.isShared() && (complaints > COMPLAINTS_MAX || !output.writable())) {
            end(WebSocketCloseStatus.POLICY_VIOLATION, "too many messages that aren't understood");
        } else {
            output.complain("message not understood; allowed are " + session.allowed());
        }
    }

    private void refuse(WebSocketCloseStatus status, String reason) {
        if (session.isShared()) {
            output.complain(reason);
        } else {
            end(status, reason);
        }
    }

    private void end(WebSocketCloseStatus status, String reason) {
        if (!over) {
            over = true;
            session.broken();
            output.complain(reason);
            output.close((short) status.code(), reason);
        }
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
        if (cause instanceof CorruptedWebSocketFrameException frame) {
            end(frame.closeStatus(), "the frame is malformed or too long: " + frame.getMessage());
        } else if (cause instanceof DecoderException) {
            int most = HttpOptions.CLIENT_MESSAGE_BYTES_MAX;
            String reason = "a message may have at most " + most + " bytes";
            // After a failed decompression, no later message can be read.
            if (cause instanceof TooLongFrameException) {
                refuse(WebSocketCloseStatus.MESSAGE_TOO_BIG, reason);
            } else {
                end(WebSocketCloseStatus.MESSAGE_TOO_BIG, reason);
            }
        } else {
            context.fireExceptionCaught(cause);
        }
    }

    @Override
    public void channelWritabilityChanged(ChannelHandlerContext context) {
        context.fireChannelWritabilityChanged();
        if (output.writable()) {
            session.drained();
        }
    }
}
