package dev.tidemark.livelog.redis;

import dev.tidemark.runtime.VertxContexts;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.redis.client.Command;
import io.vertx.redis.client.ProtocolVersion;
import io.vertx.redis.client.Redis;
import io.vertx.redis.client.RedisConnection;
import io.vertx.redis.client.Request;
import java.util.concurrent.TimeUnit;

/** A connection that is logged in, with a Redis client of its own. Closing the client closes the connection. */
record DedicatedConnection(Redis client, RedisConnection connection) {
    /**
     * Connects to one server, within the connect timeout. Every failure is a {@link dev.tidemark.livelog.LiveLogException}.
     *
     * @param timeoutMs longest silence of Redis while a command awaits its response
     */
    static Future<DedicatedConnection> open(
            Context context, RedisSettings settings, long timeoutMs, ProtocolVersion protocol) {
        RedisAddress address = settings.address();
        Promise<Redis> made = VertxContexts.promise(context);
        address.forClient(context)
                .map(readable -> Redis.createClient(
                        context.owner(),
                        settings.withAddress(readable).clientOptions(timeoutMs).setPreferredProtocolVersion(protocol)))
                .onComplete(made);
        return made.future()
                .compose(client -> client.connect()
                        .compose(connection -> loggedIn(connection, address))
                        .map(connection -> new DedicatedConnection(client, connection)))
                .timeout(settings.connectMs(), TimeUnit.MILLISECONDS)
                .recover(failure -> {
                    made.future().onSuccess(Redis::close);
                    return VertxContexts.failed(context, RedisErrors.ofConnect(failure, address));
                });
    }

    /** Fails if Redis wants a password and we have none. The client ignores that refusal while it connects. */
    private static Future<RedisConnection> loggedIn(RedisConnection connection, RedisAddress address) {
        return address.password() != null
                ? Future.succeededFuture(connection)
                : connection
                        .send(Request.cmd(Command.PING))
                        .transform(response -> response.failed()
                                        && (!RedisErrors.isResponse(response.cause())
                                                || RedisErrors.asksForLogIn(response.cause()))
                                ? Future.failedFuture(response.cause())
                                : Future.succeededFuture(connection));
    }
}
