package dev.tidemark.tier;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/** A store in a bucket, in a real S3 server. */
class S3StoreIT extends TierStoreContract {
    private static S3Server server;
    private int prefixes;

    @BeforeAll
    static void start() throws IOException {
        server = S3Server.start();
    }

    @AfterAll
    static void stop() {
        if (server != null) {
            server.close();
        }
    }

    @Override
    ObjectStore create() {
        return StoreUrl.parse(server.url(dir.getFileName() + "/" + prefixes++)).open();
    }

    @Test
    void aListingGoesOnBehindAnEmptyPage() throws IOException {
        HttpServer fake = HttpServer.create(new InetSocketAddress("127.0.0.1", 0), 0);
        fake.createContext("/", exchange -> {
            String page = exchange.getRequestURI().getQuery().contains("continuation-token=next")
                    ? "<Contents><Key>a</Key><Size>1</Size></Contents>"
                    : "<IsTruncated>true</IsTruncated><NextContinuationToken>next</NextContinuationToken>";
            exchange.sendResponseHeaders(200, 0);
            exchange.getResponseBody()
                    .write(("<ListBucketResult>" + page + "</ListBucketResult>").getBytes(StandardCharsets.UTF_8));
            exchange.close();
        });
        fake.start();
        try {
            String url = "s3://events?region=us-east-1&path_style=true&endpoint=http://127.0.0.1:"
                    + fake.getAddress().getPort();
            assertEquals(
                    List.of(new ObjectStore.Stored("a", 1)),
                    StoreUrl.parse(url).open().list("", "", 10));
        } finally {
            fake.stop(0);
        }
    }

    @Test
    void aBucketThatIsMissingIsAnError() {
        ObjectStore store = StoreUrl.parse(server.url("").replace("s3://events", "s3://missing"))
                .open();
        assertThrows(IOException.class, () -> store.list("", "", 1));
    }
}
