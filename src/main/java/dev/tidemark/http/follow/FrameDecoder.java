package dev.tidemark.http.follow;

import dev.tidemark.edge.BackPressure;
import dev.tidemark.http.HttpOptions;
import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.TooLongFrameException;
import io.netty.handler.codec.http.websocketx.WebSocket13FrameDecoder;
import io.netty.handler.codec.http.websocketx.WebSocketDecoderConfig;
import java.util.List;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/** Decodes WebSocket frames, but only while the client reads what is sent to it. */
public final class FrameDecoder extends WebSocket13FrameDecoder {
    private final BackPressure backPressure;
    private BooleanSupplier hasRoom = () -> false;
    private @Nullable LongMessages skipped;
    private boolean isInFrame;
    /** True if a pong has come since the last ping. The usual pong only sets this flag, and isn't passed on. */
    boolean hasPong = true;

    public FrameDecoder(boolean compression, BackPressure backPressure) {
        super(WebSocketDecoderConfig.newBuilder()
                .expectMaskedFrames(true)
                .allowMaskMismatch(false)
                .allowExtensions(compression)
                .maxFramePayloadLength(HttpOptions.CLIENT_MESSAGE_BYTES_MAX)
                .closeOnProtocolViolation(false)
                .build());
        this.backPressure = backPressure;
    }

    /** From now on, skips messages that are too long, and also decodes while there is room for responses. */
    void tolerate(BooleanSupplier hasRoomForResponses) {
        hasRoom = hasRoomForResponses;
        skipped = new LongMessages(HttpOptions.CLIENT_MESSAGE_BYTES_MAX);
    }

    @Override
    protected void decode(ChannelHandlerContext context, ByteBuf in, List<Object> out) throws Exception {
        if (backPressure.admitsFrame(hasRoom.getAsBoolean(), in)
                && (skipped == null
                        || isInFrame
                        || skipped.passes(in, () -> context.fireExceptionCaught(new TooLongFrameException())))) {
            if (!isInFrame && WebSocketFrames.skipPong(in)) {
                hasPong = true;
                return;
            }
            super.decode(context, in, out);
            isInFrame = out.isEmpty();
        }
    }
}
