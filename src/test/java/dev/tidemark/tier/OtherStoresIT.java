package dev.tidemark.tier;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.tidemark.support.Waiting;
import dev.tidemark.support.build.TestJvms;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;
import org.junit.jupiter.api.io.TempDir;

/**
 * The tier on a store that others wrote: {@code -Dtidemark.store=seaweedfs} with {@code weed} in the PATH, or {@code -Dtidemark.store=rclone}
 * with {@code rclone}. The test starts the store on loopback.
 */
@EnabledIfSystemProperty(named = "tidemark.store", matches = ".+")
class OtherStoresIT extends TierStoreContract {
    private static Process process;
    private static String endpoint;

    @TempDir
    static Path files;

    @BeforeAll
    static void start() throws IOException {
        S3Server.logIn();
        int port = TestJvms.freePort();
        endpoint = "http://127.0.0.1:" + port;
        Path objects = Files.createDirectory(files.resolve("objects"));
        String store = System.getProperty("tidemark.store");
        List<String> command = switch (store) {
            case "seaweedfs" -> seaweed(objects, port);
            case "rclone" -> List.of("rclone", "serve", "s3", "--addr=127.0.0.1:" + port, objects.toString());
            default ->
                throw new IllegalArgumentException(
                        "tidemark.store is '" + store + "'; allowed are seaweedfs and rclone");
        };
        Path log = Path.of("target", store + ".log");
        ProcessBuilder builder = new ProcessBuilder(command);
        builder.environment().putAll(S3Server.LOGIN);
        process = builder.directory(files.toFile())
                .redirectErrorStream(true)
                .redirectOutput(log.toFile())
                .start();
        Waiting.await(store + ", whose log is " + log)
                .pollInterval(Duration.ofMillis(500))
                .failFast(() -> !process.isAlive())
                .ignoreExceptions()
                .untilAsserted(OtherStoresIT::makeBucket);
    }

    private static List<String> seaweed(Path objects, int port) throws IOException {
        List<String> command = new ArrayList<>(List.of(
                "weed",
                "server",
                "-dir=" + objects,
                "-ip=127.0.0.1",
                "-ip.bind=127.0.0.1",
                "-master.telemetry=false",
                "-master.volumeSizeLimitMB=64",
                "-s3",
                "-s3.port=" + port,
                "-s3.port.grpc=" + TestJvms.freePort(),
                "-s3.port.iceberg=0"));
        for (String part : List.of("master", "volume", "filer")) {
            command.add("-" + part + ".port=" + TestJvms.freePort());
            command.add("-" + part + ".port.grpc=" + TestJvms.freePort());
        }
        return command;
    }

    /** The store of rclone checks no login. SeaweedFS refuses this request, and makes the bucket for the first object. */
    private static void makeBucket() throws IOException, InterruptedException {
        HttpRequest request = HttpRequest.newBuilder(URI.create(endpoint + "/events"))
                .version(HttpClient.Version.HTTP_1_1)
                .timeout(Waiting.DEADLINE)
                .PUT(HttpRequest.BodyPublishers.noBody())
                .build();
        var unused = HttpClient.newHttpClient().send(request, HttpResponse.BodyHandlers.discarding());
        assertEquals("", StoreProbe.of(open("ready"), "id", files).warning());
    }

    @AfterAll
    static void stop() throws InterruptedException {
        if (process != null) {
            var unused = process.destroyForcibly().waitFor();
        }
    }

    private static ObjectStore open(String prefix) {
        return StoreUrl.parse("s3://events/" + prefix + "?region=us-east-1&path_style=true&endpoint=" + endpoint)
                .open();
    }

    @Override
    ObjectStore create() {
        return open(String.valueOf(dir.getFileName()));
    }
}
