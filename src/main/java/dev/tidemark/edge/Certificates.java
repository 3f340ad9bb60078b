package dev.tidemark.edge;

import dev.tidemark.runtime.VertxNetwork;
import io.vertx.core.Vertx;
import io.vertx.core.http.ClientAuth;
import io.vertx.core.net.NetServerOptions;
import io.vertx.core.net.OpenSSLEngineOptions;
import io.vertx.core.net.PemKeyCertOptions;
import io.vertx.core.net.PemTrustOptions;
import io.vertx.core.net.ServerSSLOptions;
import java.nio.file.Path;
import java.security.KeyStore;
import java.security.PrivateKey;
import java.security.Signature;
import java.security.SignatureException;
import org.jspecify.annotations.Nullable;

/**
 * The files with which a server authenticates itself, all in PEM form.
 *
 * @param clientCa authority whose certificates clients must show; null if they need none
 */
public record Certificates(
        Path certificate, Path key, @Nullable Path clientCa) {
    /** Longest TLS handshake. Short, because a connection counts only after it. */
    private static final int HANDSHAKE_SECONDS = 3;

    /** Enables TLS on a server that has no other TLS options. */
    public void apply(NetServerOptions server) {
        ServerSSLOptions options = options();
        if (OpenSSLEngineOptions.isAvailable()) {
            server.setSslEngineOptions(new OpenSSLEngineOptions());
        }
        server.setSsl(true)
                .setKeyCertOptions(options.getKeyCertOptions())
                .setTrustOptions(options.getTrustOptions())
                .setClientAuth(options.getClientAuth())
                .setSslHandshakeTimeout(HANDSHAKE_SECONDS)
                .setUseAlpn(false);
    }

    /**
     * Makes sure that the key belongs to the certificate. TLS itself finds that out only in each handshake. Blocking
     * I/O.
     *
     * @throws IllegalStateException saying why the files can't be used
     */
    public void check(Vertx vertx) {
        try {
            KeyStore store = pair().loadKeyStore(vertx);
            String alias = store.aliases().nextElement();
            PrivateKey secret = (PrivateKey) store.getKey(alias, VertxNetwork.pemKeyPassword());
            Signature proof = Signature.getInstance(
                    switch (secret.getAlgorithm()) {
                        case "RSA" -> "SHA256withRSA";
                        case "EC" -> "SHA256withECDSA";
                        default -> secret.getAlgorithm();
                    });
            proof.initSign(secret);
            byte[] signed = proof.sign();
            proof.initVerify(store.getCertificate(alias).getPublicKey());
            if (!proof.verify(signed)) {
                throw new SignatureException("the key belongs to another certificate");
            }
        } catch (Exception e) {
            throw new IllegalStateException(
                    "http.tls: " + certificate + " and " + key + " can't be used: " + e.getMessage(), e);
        }
    }

    private PemKeyCertOptions pair() {
        return new PemKeyCertOptions().setCertPath(certificate.toString()).setKeyPath(key.toString());
    }

    /** Options that read the files as they are now. */
    public ServerSSLOptions options() {
        ServerSSLOptions options = new ServerSSLOptions();
        options.setSslHandshakeTimeout(HANDSHAKE_SECONDS);
        options.setKeyCertOptions(pair());
        if (clientCa != null) {
            options.setTrustOptions(new PemTrustOptions().addCertPath(clientCa.toString()));
            options.setClientAuth(ClientAuth.REQUIRED);
        }
        return options;
    }
}
