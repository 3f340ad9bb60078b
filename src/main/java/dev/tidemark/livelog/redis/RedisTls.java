package dev.tidemark.livelog.redis;

import io.netty.handler.ssl.DelegatingSslContext;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslProvider;
import io.vertx.core.net.JdkSSLEngineOptions;
import io.vertx.core.net.NetClientOptions;
import io.vertx.core.net.PemKeyCertOptions;
import io.vertx.core.net.PemTrustOptions;
import io.vertx.core.spi.tls.DefaultSslContextFactory;
import io.vertx.core.spi.tls.SslContextFactory;
import java.util.List;
import javax.net.ssl.SNIHostName;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLParameters;
import org.jspecify.annotations.Nullable;

/**
 * The TLS settings of a Redis URL. All files are in PEM form, and are read for each connection.
 *
 * @param ca authorities to trust; null for those of the JDK
 * @param certificate our own certificate; null to show none
 * @param key the private key of that certificate
 * @param name a host name that Redis's certificate may have in place of the host that is called; null for none
 */
public record RedisTls(
        @Nullable String ca,
        @Nullable String certificate,
        @Nullable String key,
        @Nullable String name) {
    static final RedisTls DEFAULT = new RedisTls(null, null, null, null);

    /** True if a text is a host name that a certificate can have, and no IP address. */
    static boolean isName(String text) {
        try {
            return !new SNIHostName(text).getAsciiName().matches("[0-9.]+");
        } catch (IllegalArgumentException e) {
            return false;
        }
    }

    /** The same with {@code host} as the name, unless there is one already or the host is no name. */
    RedisTls orNamed(String host) {
        return name == null && isName(host) ? new RedisTls(ca, certificate, key, host) : this;
    }

    void apply(NetClientOptions net) {
        net.setSsl(true).setHostnameVerificationAlgorithm("HTTPS");
        if (ca != null) {
            net.setTrustOptions(new PemTrustOptions().addCertPath(ca));
        }
        if (certificate != null) {
            net.setKeyCertOptions(
                    new PemKeyCertOptions().setCertPath(certificate).setKeyPath(key));
        }
        if (name != null) {
            net.setSslEngineOptions(new NamingEngine(name));
        }
    }

    /**
     * Sends a name in the handshake (SNI), for which the Redis client has no option. The JDK checks the certificate against that name
     * first, and against the host that is called if that fails.
     */
    private static final class NamingEngine extends JdkSSLEngineOptions {
        private final String name;

        NamingEngine(String name) {
            this.name = name;
        }

        @Override
        public JdkSSLEngineOptions copy() {
            return new NamingEngine(name);
        }

        @Override
        public SslContextFactory sslContextFactory() {
            return new DefaultSslContextFactory(SslProvider.JDK, false) {
                @Override
                public SslContext create() throws SSLException {
                    return naming(super.create());
                }
            };
        }

        private SslContext naming(SslContext plain) {
            return new DelegatingSslContext(plain) {
                @Override
                protected void initEngine(SSLEngine engine) {
                    SSLParameters parameters = engine.getSSLParameters();
                    parameters.setServerNames(List.of(new SNIHostName(name)));
                    engine.setSSLParameters(parameters);
                }
            };
        }
    }
}
