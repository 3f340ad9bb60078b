package dev.tidemark.livelog.redis;

import dev.tidemark.runtime.VertxBuffers;
import dev.tidemark.runtime.VertxContexts;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.flush.FlushConsolidationHandler;
import io.vertx.core.AsyncResult;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Handler;
import io.vertx.core.internal.net.NetSocketInternal;
import io.vertx.redis.client.RedisConnection;
import io.vertx.redis.client.Request;
import io.vertx.redis.client.Response;
import io.vertx.redis.client.ResponseType;
import io.vertx.redis.client.impl.CommandImpl;
import io.vertx.redis.client.impl.PooledRedisConnection;
import io.vertx.redis.client.impl.RedisConnectionInternal;
import io.vertx.redis.client.impl.RequestImpl;
import io.vertx.redis.client.impl.types.BulkType;
import io.vertx.redis.client.impl.types.SimpleStringType;
import java.lang.reflect.Field;
import java.util.ArrayDeque;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Writes the commands of one iteration of an event loop into one pooled buffer, and matches the responses by their order. The Redis client
 * connects, logs in and parses. Runs on the connection's event loop.
 *
 * <p>The client's own {@code send} grows an array and flushes for each command, and mistakes a push message for a response. Its {@code
 * batch} returns the responses of all commands or of none. The client doesn't show its socket, so that is taken from a private field.
 */
final class CommandPipeline implements CommandSender {
    static final Response OK = SimpleStringType.OK;

    private static final String SOCKET_FIELD = "netSocket";
    private static final int BUFFER_BYTES = 16 << 10;
    /** Most bytes around an argument: a mark, ten digits and two line ends. */
    private static final int FRAME_BYTES = 15;

    private static final int LINE_END = '\r' << 8 | '\n';

    private final NetSocketInternal socket;
    private final Handler<Throwable> onFailure;
    private final Runnable flush = this::flush;
    private final ArrayDeque<Handler<AsyncResult<Response>>> waiting = new ArrayDeque<>();
    private final ShortResponses shortResponses;
    private @Nullable ByteBuf unsent;

    /**
     * Takes over a connection without commands in flight. All further commands must pass through this object.
     *
     * @param pushes receives Redis's push messages; null if none are wanted
     * @param onFailure called if a write fails
     */
    CommandPipeline(
            Context context,
            RedisConnection connection,
            @Nullable Handler<Response> pushes,
            Handler<Throwable> onFailure) {
        this.socket = socketOf(connection);
        this.onFailure = onFailure;
        shortResponses = new ShortResponses(task -> VertxContexts.dispatch(context, task), this::respond, flush);
        // Commands that responses have caused leave before the loop's other tasks, so that Redis has work meanwhile.
        socket.readCompletionHandler(read -> flush());
        if (pushes == null) {
            ChannelHandlerContext channel = socket.channelHandlerContext();
            channel.pipeline().addBefore(channel.name(), null, shortResponses);
        }
        // The client passes on each message for which it has no command of its own.
        connection.handler(message -> {
            if (pushes != null && message != null && message.type() == ResponseType.PUSH) {
                pushes.handle(message);
            } else {
                respond(message);
            }
        });
    }

    private void respond(@Nullable Response response) {
        Handler<AsyncResult<Response>> next = waiting.poll();
        if (next != null) {
            if (waiting.isEmpty()) {
                shortResponses.allResponded();
            }
            next.handle(
                    response instanceof Throwable error
                            ? Future.failedFuture(error)
                            : Future.succeededFuture(response));
        }
    }

    /** The client's form of a bulk string, without a copy. */
    static Response bulk(byte[] text) {
        return BulkType.create(VertxBuffers.wrap(Unpooled.wrappedBuffer(text)), false);
    }

    private static NetSocketInternal socketOf(RedisConnection connection) {
        try {
            RedisConnectionInternal actual = ((PooledRedisConnection) connection).actual();
            Field field = actual.getClass().getDeclaredField(SOCKET_FIELD);
            field.setAccessible(true);
            return (NetSocketInternal) field.get(actual);
        } catch (ReflectiveOperationException e) {
            throw new LinkageError("this version of the Redis client has no field " + SOCKET_FIELD, e);
        }
    }

    /** Joins the writes of the client's own {@code send}, within one iteration of the event loop. */
    static void joinWrites(RedisConnection connection) {
        socketOf(connection)
                .channelHandlerContext()
                .pipeline()
                .addFirst(new FlushConsolidationHandler(
                        FlushConsolidationHandler.DEFAULT_EXPLICIT_FLUSH_AFTER_FLUSHES, true));
    }

    @Override
    public boolean send(Request request, Handler<AsyncResult<Response>> then) {
        ByteBuf out = roomFor(bytesMax(request));
        if (out != null) {
            waiting.add(then);
            encode(request, out);
        }
        return out != null;
    }

    static int bytesMax(Request request) {
        long bytes = (long) FRAME_BYTES + ((CommandImpl) request.command()).getBytes().length;
        List<byte[]> arguments = ((RequestImpl) request).getArgs();
        for (int i = 0; i < arguments.size(); i++) {
            bytes += FRAME_BYTES + arguments.get(i).length;
        }
        return Math.toIntExact(bytes);
    }

    /** Writes a command as an array of bulk strings. */
    static void encode(Request request, ByteBuf out) {
        List<byte[]> arguments = ((RequestImpl) request).getArgs();
        writeNumber(arguments.size() + 1, out.writeByte('*'));
        out.writeShort(LINE_END).writeBytes(((CommandImpl) request.command()).getBytes());
        for (int i = 0; i < arguments.size(); i++) {
            writeNumber(arguments.get(i).length, out.writeByte('$'));
            out.writeShort(LINE_END).writeBytes(arguments.get(i)).writeShort(LINE_END);
        }
    }

    private static void writeNumber(int number, ByteBuf out) {
        if (number >= 10) {
            writeNumber(number / 10, out);
        }
        out.writeByte('0' + number % 10);
    }

    private @Nullable ByteBuf roomFor(int bytes) {
        if (unsent != null && unsent.writableBytes() >= bytes) {
            return unsent;
        }
        ByteBuf next;
        try {
            next = socket.channelHandlerContext().alloc().directBuffer(Math.max(BUFFER_BYTES, bytes));
        } catch (OutOfMemoryError full) {
            return null;
        }
        if (unsent == null) {
            socket.channelHandlerContext().executor().execute(flush);
        } else {
            write(unsent);
        }
        unsent = next;
        return next;
    }

    private void write(ByteBuf commands) {
        var unused = socket.channelHandlerContext().write(commands).addListener(written -> {
            if (!written.isSuccess()) {
                // Not within the caller's send.
                socket.channelHandlerContext().executor().execute(() -> onFailure.handle(written.cause()));
            }
        });
    }

    private void flush() {
        ByteBuf commands = unsent;
        if (commands != null) {
            unsent = null;
            write(commands);
            socket.channelHandlerContext().flush();
        }
    }

    @Override
    public void close() {
        waiting.clear();
        flush();
    }
}
