package dev.tidemark.tier;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.sun.net.httpserver.HttpsConfigurator;
import com.sun.net.httpserver.HttpsServer;
import dev.tidemark.support.SelfSigned;
import dev.tidemark.support.ServerProcess;
import dev.tidemark.support.Waiting;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyStore;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Buckets as companies run them: with an authority of their own, or with versions. */
class PrivateBucketIT {
    @TempDir
    Path dir;

    /** An empty bucket with the certificate of {@link SelfSigned}. */
    private HttpsServer emptyBucket() throws Exception {
        S3Server.logIn();
        SelfSigned.certificate(dir, "bucket");
        char[] password = "secret".toCharArray();
        KeyManagerFactory keys = KeyManagerFactory.getInstance(KeyManagerFactory.getDefaultAlgorithm());
        keys.init(KeyStore.getInstance(dir.resolve("bucket.p12").toFile(), password), password);
        SSLContext tls = SSLContext.getInstance("TLS");
        tls.init(keys.getKeyManagers(), null, null);
        HttpsServer server = HttpsServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        server.setHttpsConfigurator(new HttpsConfigurator(tls));
        server.createContext("/", exchange -> {
            byte[] page = "<ListBucketResult></ListBucketResult>".getBytes(StandardCharsets.US_ASCII);
            exchange.sendResponseHeaders(200, page.length);
            exchange.getResponseBody().write(page);
            exchange.close();
        });
        server.start();
        return server;
    }

    private static void assertFails(String url, String cause) {
        String message = assertThrows(
                        IOException.class, () -> StoreUrl.store(url).list(""))
                .getMessage();
        assertTrue(message.contains(cause), message);
    }

    @Test
    void theAuthoritiesOfTheUrlAreTrustedAndNoOthers() throws Exception {
        HttpsServer bucket = emptyBucket();
        try {
            String url = "s3://events?region=us-east-1&path_style=true&endpoint=https://127.0.0.1:"
                    + bucket.getAddress().getPort();
            Path other = Files.createDirectory(dir.resolve("other"));
            SelfSigned.certificate(other, "other");
            Path both = Files.writeString(
                    dir.resolve("both.pem"),
                    Files.readString(other.resolve("cert.pem")) + Files.readString(dir.resolve("cert.pem")));
            assertEquals(
                    List.of(),
                    StoreUrl.store(StoreUrl.below(url + "&ca=" + both, "shard")).list(""));

            assertFails(url, "PKIX");
            assertFails(url + "&ca=" + other.resolve("cert.pem"), "PKIX");
            assertFails(url.replace("127.0.0.1", "localhost") + "&ca=" + both, "localhost");
            for (Path wrong :
                    List.of(dir.resolve("absent"), dir.resolve("key.pem"), Files.createFile(dir.resolve("empty")))) {
                assertFails(url + "&ca=" + wrong, "ca=" + wrong + " must be a readable file with certificates in PEM");
            }
        } finally {
            bucket.stop(0);
        }
    }

    @Test
    void anAuthorityNeedsAFileAndTls() {
        for (String url : List.of("s3://b?ca=", "s3://b?endpoint=http://127.0.0.1:1&ca=ca.pem")) {
            String message = assertThrows(IllegalArgumentException.class, () -> StoreUrl.parse(url))
                    .getMessage();
            assertTrue(message.contains("has a ca without a file, or without https"), message);
        }
    }

    @Test
    void healthWarnsWhileTheBucketKeepsDeletedObjects() throws IOException {
        try (FakeBucket bucket = new FakeBucket()) {
            bucket.keepsVersions = true;
            Map<String, String> environment = new HashMap<>(S3Server.LOGIN);
            environment.putAll(Map.of("TIDEMARK_TIER_URL", bucket.url(), "AWS_EC2_METADATA_DISABLED", "true"));
            try (ServerProcess server = ServerProcess.startFresh(dir, environment)) {
                Waiting.await()
                        .until(() -> server.api().get("/health/ready").text().contains("keeps old versions"));
                assertEquals(200, server.api().get("/health/ready").status());
            }
            StoreUrl url = StoreUrl.parse(bucket.url());
            for (boolean versions : List.of(true, false)) {
                bucket.keepsVersions = versions;
                bucket.objects.put("erased", new byte[1]);
                url.open().delete("erased");
                assertEquals(versions, !url.warning().isEmpty());
            }
        }
    }
}
