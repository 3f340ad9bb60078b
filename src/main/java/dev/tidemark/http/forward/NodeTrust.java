package dev.tidemark.http.forward;

import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.net.ClientOptionsBase;
import io.vertx.core.net.NetClient;
import io.vertx.core.net.NetClientOptions;
import io.vertx.core.net.PemTrustOptions;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Path;
import java.security.cert.CertificateException;
import org.jspecify.annotations.Nullable;

/**
 * Decides which certificates of other nodes are accepted. A certificate must name the host of the node's {@code cluster.url}.
 *
 * @param ca {@code cluster.ca}; null for the authorities that Java trusts
 */
public record NodeTrust(@Nullable Path ca) {
    private static final int HANDSHAKE_SECONDS = 3;

    void apply(ClientOptionsBase client) {
        client.setSslHandshakeTimeout(HANDSHAKE_SECONDS);
        if (ca != null) {
            client.setTrustOptions(new PemTrustOptions().addCertPath(ca.toString()));
        }
    }

    /**
     * Calls this node as the others will. Fails if they wouldn't accept its certificate, or if {@code cluster.ca} can't be used. An address that
     * isn't reached yet is no failure.
     */
    public Future<Void> check(Vertx vertx, URI url) {
        NetClientOptions options = new NetClientOptions()
                .setSsl(true)
                .setHostnameVerificationAlgorithm("HTTPS")
                .setConnectTimeout(HANDSHAKE_SECONDS * 1_000);
        apply(options);
        NetClient client = vertx.createNetClient(options);
        return client.connect(url.getPort(), url.getHost())
                .<Void>mapEmpty()
                .eventually(client::close)
                .recover(failure -> {
                    String rejection = failure instanceof IOException ? rejection(failure) : failure.getMessage();
                    return rejection == null
                            ? Future.succeededFuture()
                            : Future.failedFuture("cluster.url: other nodes can't trust " + url + " (" + rejection
                                    + "); http.tls.certificate must name that host, and be signed by cluster.ca");
                });
    }

    /** The reason why a certificate wasn't accepted; null if a connection failed for another reason. */
    static @Nullable String rejection(Throwable failure) {
        for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
            if (cause instanceof CertificateException) {
                return cause.getMessage();
            }
        }
        return null;
    }
}
