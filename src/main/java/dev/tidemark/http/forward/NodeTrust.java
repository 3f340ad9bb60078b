package dev.tidemark.http.forward;

import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.net.ClientOptionsBase;
import io.vertx.core.net.NetClient;
import io.vertx.core.net.NetClientOptions;
import io.vertx.core.net.OpenSSLEngineOptions;
import io.vertx.core.net.PemTrustOptions;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.cert.CertificateException;
import org.jspecify.annotations.Nullable;

/**
 * Decides which certificates of other nodes are accepted. A certificate must name the host of the node's {@code cluster.url}.
 *
 * @param ca the text of {@code cluster.ca}; null for the authorities that Java trusts
 */
public record NodeTrust(@Nullable Buffer ca) {
    private static final int HANDSHAKE_SECONDS = 3;

    /**
     * Reads {@code cluster.ca}. Blocking I/O.
     *
     * @throws IllegalStateException if the file has no certificate
     */
    public static NodeTrust read(Vertx vertx, @Nullable Path file) {
        if (file == null) {
            return new NodeTrust(null);
        }
        try {
            Buffer ca = Buffer.buffer(Files.readAllBytes(file));
            var unused = new PemTrustOptions().addCertValue(ca).loadKeyStore(vertx);
            return new NodeTrust(ca);
        } catch (Exception e) {
            throw new IllegalStateException(
                    "cluster.ca: " + file + " must have certificates in PEM form (" + e + ")", e);
        }
    }

    void apply(ClientOptionsBase client) {
        client.setSslHandshakeTimeout(HANDSHAKE_SECONDS);
        if (OpenSSLEngineOptions.isAvailable()) {
            client.setSslEngineOptions(new OpenSSLEngineOptions());
        }
        if (ca != null) {
            client.setTrustOptions(new PemTrustOptions().addCertValue(ca));
        }
    }

    /** Calls this node as the others do. Fails if they wouldn't accept its certificate; an address that isn't reached is no failure. */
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
                    String rejection = rejection(failure);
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
