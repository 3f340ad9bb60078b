package dev.tidemark.http.exchange;

import dev.tidemark.http.HttpOptions;
import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.http.HttpMessage;
import io.netty.handler.codec.http.LastHttpContent;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.Http1ServerConfig;
import io.vertx.core.http.impl.http1.VertxHttpRequestDecoder;
import java.util.List;
import java.util.regex.Pattern;

/**
 * Decodes a request only when the previous one has its response, and the client is reading its responses. The body of a request that has begun doesn't wait for
 * that.
 *
 * <p>It extends Vert.x's internal decoder, because Vert.x needs the header objects that this decoder makes, and has no public way to hold requests back.
 */
public final class RequestDecoder extends VertxHttpRequestDecoder {
    /** Greatest size of a piece in which a body is passed on. */
    private static final int BODY_PIECE_BYTES = 64 << 10;

    private static final Pattern OTHER_VERSION = Pattern.compile("HTTP/(?!1\\.[01])\\d(\\.\\d)?");

    private final ClientConnection peer;
    private boolean inBody;

    public RequestDecoder(int headerBytesMax, ClientConnection peer) {
        super(new Http1ServerConfig()
                .setMaxInitialLineLength(HttpOptions.REQUEST_LINE_BYTES_MAX)
                .setMaxHeaderSize(headerBytesMax)
                .setMaxChunkSize(BODY_PIECE_BYTES));
        this.peer = peer;
    }

    @Override
    protected void decode(ChannelHandlerContext context, ByteBuf in, List<Object> out) throws Exception {
        if (inBody ? !peer.backPressure.admitsBody(in) : !peer.backPressure.admitsRequest(!peer.busy(), in)) {
            return;
        }
        if (!inBody && peer.ending()) {
            in.skipBytes(in.readableBytes());
            return;
        }
        super.decode(context, in, out);
        if (!out.isEmpty()) {
            inBody = !(out.get(out.size() - 1) instanceof LastHttpContent);
        }
    }

    /** Removes and returns the buffered bytes after the current request. */
    Buffer takeRest() {
        byte[] rest = new byte[actualReadableBytes()];
        internalBuffer().readBytes(rest);
        return Buffer.buffer(rest);
    }

    /** @throws UnsupportedOperationException naming another version than HTTP/1.0 and HTTP/1.1 */
    @Override
    protected HttpMessage createMessage(String[] initialLine) {
        String version = initialLine[2];
        if (!version.equals("HTTP/1.1") && OTHER_VERSION.matcher(version).matches()) {
            throw new UnsupportedOperationException(version);
        }
        return super.createMessage(initialLine);
    }
}
