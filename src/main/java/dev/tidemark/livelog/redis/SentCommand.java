package dev.tidemark.livelog.redis;

import io.vertx.core.AsyncResult;
import io.vertx.core.Promise;
import io.vertx.redis.client.Request;
import io.vertx.redis.client.Response;
import org.jspecify.annotations.Nullable;

/** A command of a {@link RedisLink} whose caller still waits for the result. Used on the link's event loop. */
final class SentCommand {
    final Request request;
    final long bytes;
    final Promise<@Nullable Response> promise;
    final long sentNs;
    boolean resent;
    /** True for a write that too few replicas have, as far as is known. */
    boolean unreplicated;
    /** Redis's response; null until it arrives. */
    @Nullable
    AsyncResult<Response> response;

    SentCommand(Request request, long bytes, long sentNs, Promise<@Nullable Response> promise) {
        this.request = request;
        this.bytes = bytes;
        this.sentNs = sentNs;
        this.promise = promise;
    }

    /** The response, if the caller may get it now; otherwise null. */
    @Nullable
    AsyncResult<Response> outcome() {
        AsyncResult<Response> said = response;
        return said != null && (said.failed() || !unreplicated) ? said : null;
    }

    void complete(AsyncResult<Response> said) {
        promise.complete(said.result(), said.failed() ? RedisErrors.of(said.cause()) : null);
    }
}
