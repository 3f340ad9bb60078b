package dev.tidemark.livelog.redis;

import dev.tidemark.runtime.HeapRoom;
import io.vertx.core.AsyncResult;
import io.vertx.core.Future;
import io.vertx.core.Handler;
import io.vertx.redis.client.RedisConnection;
import io.vertx.redis.client.Request;
import io.vertx.redis.client.Response;
import io.vertx.redis.client.ResponseType;
import java.lang.management.ManagementFactory;
import java.util.ArrayDeque;
import org.jspecify.annotations.Nullable;

/**
 * Sends each command through the Redis client's own {@code send}, which is where tracing agents make their spans. That
 * costs more than a {@link CommandPipeline}, so only a process with an agent does it.
 *
 * <p>The client drops the oldest waiting command at a push message. Its later responses then go to the wrong commands,
 * and the last one to the handler of messages. So only their order counts.
 */
final class TracedCommands implements CommandSender {
    /** True if this process was started with a Java agent, also through {@code JAVA_TOOL_OPTIONS}. */
    static final boolean ARE_WANTED = ManagementFactory.getRuntimeMXBean().getInputArguments().stream()
            .anyMatch(argument -> argument.startsWith("-javaagent:"));

    private final RedisConnection connection;
    private final Handler<Throwable> onFailure;
    private final ArrayDeque<Handler<AsyncResult<Response>>> waiting = new ArrayDeque<>();

    /** The parameters are those of a {@link CommandPipeline}. */
    TracedCommands(RedisConnection connection, @Nullable Handler<Response> pushes, Handler<Throwable> onFailure) {
        this.connection = connection;
        this.onFailure = onFailure;
        CommandPipeline.joinWrites(connection);
        connection.handler(message -> {
            if (pushes != null && message != null && message.type() == ResponseType.PUSH) {
                pushes.handle(message);
            } else {
                responded(
                        message instanceof Throwable error
                                ? Future.failedFuture(error)
                                : Future.succeededFuture(message));
            }
        });
    }

    @Override
    public boolean send(Request request, Handler<AsyncResult<Response>> then) {
        Future<Response> response;
        try {
            response = connection.send(request);
        } catch (OutOfMemoryError noRoom) {
            // The client encodes a command before it sends or queues anything.
            HeapRoom.throwUnlessLarge(noRoom, CommandPipeline.bytesMax(request));
            return false;
        }
        waiting.add(then);
        response.onComplete(this::responded);
        return true;
    }

    private void responded(AsyncResult<Response> response) {
        if (waiting.isEmpty()) {
            return;
        }
        if (response.failed() && !RedisErrors.isResponse(response.cause())) {
            onFailure.handle(response.cause());
        } else {
            waiting.remove().handle(response);
        }
    }

    @Override
    public void close() {
        waiting.clear();
    }
}
