package dev.tidemark.livelog.redis;

import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.vertx.redis.client.Response;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Parses the two responses that each append and each fold gets, an entry id and {@code OK}, because the Redis client's
 * parser copies their bytes three times. Anything else goes to that parser, and so does all that follows, until no
 * command waits any more. Only for a connection without push messages.
 */
final class ShortResponses extends ChannelInboundHandlerAdapter {
    private static final int OK = '+' << 24 | 'O' << 16 | 'K' << 8 | '\r';
    private static final int LINE_END = '\r' << 8 | '\n';

    /** Bytes of {@code +OK}, and of the line before a bulk string of 10 to 99 bytes. */
    private static final int LINE_BYTES = 5;

    private final Consumer<Runnable> context;
    private final Consumer<@Nullable Response> responses;
    private final Runnable afterRead;
    private boolean isParserIdle = true;

    /** @param context runs a task at once, on the connection's context */
    ShortResponses(Consumer<Runnable> context, Consumer<@Nullable Response> responses, Runnable afterRead) {
        this.context = context;
        this.responses = responses;
        this.afterRead = afterRead;
    }

    /** Records that all commands have their responses, so that the client's parser holds no bytes. */
    void allResponded() {
        isParserIdle = true;
    }

    @Override
    public void channelRead(ChannelHandlerContext here, Object message) {
        if (isParserIdle && message instanceof ByteBuf bytes) {
            context.accept(() -> {
                for (Response next = take(bytes); next != null; next = take(bytes)) {
                    responses.accept(next);
                }
            });
            if (!bytes.isReadable()) {
                bytes.release();
                return;
            }
        }
        isParserIdle = false;
        here.fireChannelRead(message);
    }

    @Override
    public void channelReadComplete(ChannelHandlerContext here) {
        afterRead.run();
        here.fireChannelReadComplete();
    }

    /** Takes a whole short response; null if the bytes begin with anything else. */
    private static @Nullable Response take(ByteBuf in) {
        int at = in.readerIndex();
        if (in.readableBytes() < LINE_BYTES || in.getShort(at + 3) != LINE_END) {
            return null;
        }
        if (in.getInt(at) == OK) {
            in.skipBytes(LINE_BYTES);
            return CommandPipeline.OK;
        }
        int tens = in.getByte(at + 1) - '0';
        int ones = in.getByte(at + 2) - '0';
        int length = 10 * tens + ones;
        if (in.getByte(at) != '$'
                || tens < 1
                || tens > 9
                || ones < 0
                || ones > 9
                || in.readableBytes() < LINE_BYTES + length + 2) {
            return null;
        }
        byte[] text = new byte[length];
        in.skipBytes(LINE_BYTES).readBytes(text).skipBytes(2);
        return CommandPipeline.bulk(text);
    }
}
