package dev.tidemark.client.scenarios;

import dev.tidemark.support.SelfSigned;
import dev.tidemark.support.build.Nightly;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Path;
import java.security.KeyStore;
import java.util.List;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLServerSocket;

/** The clients' scenarios over TLS. Each client trusts the certificate through the settings of its runtime. */
@Nightly
class ScenariosOverTlsIT extends ClientScenariosIT {
    @Override
    Entrance entrance(Path folder) throws Exception {
        SelfSigned.certificate(folder, "proxy");
        Path store = folder.resolve("proxy.p12");
        KeyManagerFactory keys = KeyManagerFactory.getInstance("PKIX");
        keys.init(KeyStore.getInstance(store.toFile(), "secret".toCharArray()), "secret".toCharArray());
        SSLContext tls = SSLContext.getInstance("TLS");
        tls.init(keys.getKeyManagers(), null, null);
        return new Entrance() {
            @Override
            ServerSocket listen() throws IOException {
                SSLServerSocket listener = (SSLServerSocket)
                        tls.getServerSocketFactory().createServerSocket(0, 50, InetAddress.getLoopbackAddress());
                // AES-GCM is very slow without the optimizing compiler, which the tests' JVMs leave out.
                listener.setEnabledCipherSuites(new String[] {"TLS_CHACHA20_POLY1305_SHA256"});
                return listener;
            }

            @Override
            String urlOf(int port) {
                return "https://127.0.0.1:" + port;
            }

            @Override
            List<String> environment() {
                return List.of(
                        "NODE_EXTRA_CA_CERTS=" + folder.resolve("cert.pem"),
                        "SSL_CERT_FILE=" + folder.resolve("cert.pem"),
                        "JDK_JAVA_OPTIONS=-Djavax.net.ssl.trustStorePassword=secret '-Djavax.net.ssl.trustStore="
                                + store + "'");
            }
        };
    }
}
