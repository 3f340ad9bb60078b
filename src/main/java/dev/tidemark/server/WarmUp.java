package dev.tidemark.server;

import dev.tidemark.catalog.StreamRecord;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.http.HttpClient;
import io.vertx.core.http.HttpClientOptions;
import io.vertx.core.http.HttpClientResponse;
import io.vertx.core.http.HttpMethod;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.util.List;

/**
 * Reads a few streams at the start, in the way that clients do. The first reads of a process load and compile much, and no client should
 * have to wait for that.
 */
final class WarmUp {
    private static final int STREAMS = 6;
    private static final long MS_MAX = 700;

    private WarmUp() {}

    /** Reads some of the streams from the server at that address. Completes soon, even if the reads fail. */
    static Future<Void> run(Vertx vertx, String host, int port, boolean tls, String token, List<StreamRecord> streams) {
        // The server calls its own port, so the certificate needs no check.
        HttpClient client = vertx.createHttpClient(
                new HttpClientOptions().setSsl(tls).setTrustAll(true).setVerifyHost(false));
        String self = host.equals("0.0.0.0") || host.equals("::") ? "localhost" : host;
        Future<?> read = Future.succeededFuture();
        List<StreamRecord> some = streams.stream()
                .filter(stream -> !stream.id().name().isJournal())
                .limit(STREAMS)
                .toList();
        for (StreamRecord stream : some) {
            String name = URLEncoder.encode(stream.id().name().value(), StandardCharsets.UTF_8)
                    .replace("+", "%20");
            read = read.transform(before -> client.request(HttpMethod.GET, port, self, "/v1/streams/" + name + "/tail")
                    .compose(request -> request.putHeader("Authorization", "Bearer " + token)
                            .send())
                    .compose(HttpClientResponse::body));
        }
        return Future.any(read, vertx.timer(MS_MAX)).eventually(client::close).mapEmpty();
    }
}
