package dev.tidemark.livelog.redis;

import io.vertx.core.AsyncResult;
import io.vertx.core.Handler;
import io.vertx.redis.client.Request;
import io.vertx.redis.client.Response;

/** Sends the commands of one connection, and matches the responses by their order. Runs on the connection's event loop. */
interface CommandSender {
    /**
     * Queues a command for the next write.
     *
     * @param then gets Redis's response or error; isn't called if the connection ends first
     * @return false if there is no memory for the command; nothing of it is sent then
     */
    boolean send(Request request, Handler<AsyncResult<Response>> then);

    /** Writes the queued commands, and ignores all further responses. */
    void close();
}
