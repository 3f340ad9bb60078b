package dev.tidemark.resp.protocol;

import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.ByteToMessageDecoder;
import java.util.List;

/** Decodes a connection's requests, and passes on each {@link Pipeline} when the connection is ready for it. */
public final class RequestDecoder extends ByteToMessageDecoder {
    private final RequestParser parser = new RequestParser();
    private final Receiver receiver;
    private boolean broken;

    /** The connection that gets the requests. */
    public interface Receiver {
        /** True if the next request may begin. If not, the bytes stay where they are. */
        boolean admits(ByteBuf in);

        /** True if the client may read, so that its requests may be large. */
        boolean isKnown();

        /** Greatest size of the client's {@code XADD}; at least {@link RequestParser#BYTES_MAX}. */
        int addBytesMax();

        /** Most requests of a pipeline; 1 if none are joined. */
        int joinedMax();

        /** Reports the size of a request that isn't complete yet. Throws an {@link ErrorReply} if there is no room for it. */
        void waits(long bytes);

        /** Reports that the channel has become writable, or unwritable. */
        void writabilityChanged();
    }

    public RequestDecoder(Receiver receiver) {
        this.receiver = receiver;
    }

    /** Emits a {@link Pipeline}, or an {@link ErrorReply} as the last message. */
    @Override
    protected void decode(ChannelHandlerContext context, ByteBuf in, List<Object> out) {
        // The remaining requests of a disconnected client are dropped.
        if (broken || !context.channel().isActive()) {
            in.skipBytes(in.readableBytes());
            return;
        }
        if (!receiver.admits(in)) {
            return;
        }
        try {
            Request request = parser.parse(in, receiver.isKnown(), receiver.addBytesMax());
            if (request != null) {
                out.add(Pipeline.take(request, in, receiver.joinedMax()));
            } else {
                receiver.waits(parser.bytes() + (long) in.readableBytes());
            }
        } catch (ErrorReply wrong) {
            broken = true;
            in.skipBytes(in.readableBytes());
            out.add(wrong);
        }
    }

    @Override
    public void channelWritabilityChanged(ChannelHandlerContext context) throws Exception {
        receiver.writabilityChanged();
        super.channelWritabilityChanged(context);
    }
}
