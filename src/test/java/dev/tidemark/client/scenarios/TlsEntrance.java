package dev.tidemark.client.scenarios;

import dev.tidemark.support.SelfSigned;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Path;
import java.security.KeyStore;
import java.util.List;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLServerSocket;

/** An entrance over TLS. Each client trusts the certificate through the settings of its runtime. */
final class TlsEntrance extends Entrance {
    private final Path folder;
    private final Path store;
    private final SSLContext tls = SSLContext.getInstance("TLS");

    TlsEntrance(Path folder) throws Exception {
        this.folder = folder;
        SelfSigned.certificate(folder, "proxy");
        store = folder.resolve("proxy.p12");
        KeyManagerFactory keys = KeyManagerFactory.getInstance("PKIX");
        keys.init(KeyStore.getInstance(store.toFile(), "secret".toCharArray()), "secret".toCharArray());
        tls.init(keys.getKeyManagers(), null, null);
    }

    /** The server's side of TLS on an accepted connection. */
    Socket secure(Socket plain) throws IOException {
        return tls.getSocketFactory().createSocket(plain, null, true);
    }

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
                "JDK_JAVA_OPTIONS=-Djavax.net.ssl.trustStorePassword=secret '-Djavax.net.ssl.trustStore=" + store
                        + "'");
    }
}
