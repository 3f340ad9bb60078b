package dev.tidemark.tier;

import dev.tidemark.support.Waiting;
import dev.tidemark.support.build.Program;
import dev.tidemark.support.build.TestJvms;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/**
 * S3Proxy in a process of its own, with the bucket {@code events} in a directory. Maven brings its libraries the first time, by
 * {@code src/test/s3proxy/pom.xml}.
 */
public final class S3Server implements AutoCloseable {
    /** The login, as programs that use the SDK of AWS look for it. */
    public static final Map<String, String> LOGIN = Map.of(
            "AWS_ACCESS_KEY_ID", "local", "AWS_SECRET_ACCESS_KEY", "secret", "AWS_EC2_METADATA_DISABLED", "true");

    private static final Path LIBRARIES = Path.of("target", "s3proxy").toAbsolutePath();

    private final Process process;
    private final int port;

    private final Path objects;

    private S3Server(Process process, int port, Path objects) {
        this.objects = objects;
        this.process = process;
        this.port = port;
    }

    /** Starts one that keeps its objects until the machine clears its temporary files. */
    public static S3Server start() throws IOException {
        try (var unused = TestJvms.lock("s3proxy")) {
            bringLibraries();
        }
        logIn();
        Path dir = Files.createTempDirectory("s3");
        Files.createDirectories(dir.resolve("objects").resolve("events"));
        int port = TestJvms.freePort();
        Path settings = Files.writeString(dir.resolve("settings"), """
                s3proxy.authorization=aws-v2-or-v4
                s3proxy.identity=local
                s3proxy.credential=secret
                s3proxy.endpoint=http://127.0.0.1:%d
                jclouds.provider=filesystem-nio2
                jclouds.filesystem.basedir=%s
                """.formatted(port, dir.resolve("objects")));
        Process process = new ProcessBuilder(
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "-Xmx256m",
                        TestJvms.FIRST_COMPILER,
                        "-Dlogback.configurationFile=src/test/s3proxy/logback.xml",
                        "-cp",
                        LIBRARIES + "/*",
                        "org.gaul.s3proxy.Main",
                        "--properties",
                        settings.toString())
                .redirectErrorStream(true)
                .redirectOutput(dir.resolve("log").toFile())
                .start();
        S3Server server = new S3Server(process, port, dir.resolve("objects"));
        Waiting.await("S3Proxy, whose log is in " + dir).until(server::answers);
        return server;
    }

    /** Gives this process the {@link #LOGIN}. */
    static void logIn() {
        System.setProperty("aws.accessKeyId", LOGIN.get("AWS_ACCESS_KEY_ID"));
        System.setProperty("aws.secretAccessKey", LOGIN.get("AWS_SECRET_ACCESS_KEY"));
        System.setProperty("aws.disableEc2Metadata", "true");
    }

    private static void bringLibraries() throws IOException {
        if (Files.isDirectory(LIBRARIES)) {
            return;
        }
        Process maven = new ProcessBuilder(
                        Program.MAVEN.path(),
                        "-B",
                        "-ntp",
                        "-f",
                        "src/test/s3proxy/pom.xml",
                        "dependency:copy-dependencies",
                        "-DoutputDirectory=" + LIBRARIES)
                .redirectErrorStream(true)
                .redirectOutput(Path.of("target", "s3proxy.log").toFile())
                .start();
        try {
            if (!maven.waitFor(5, TimeUnit.MINUTES) || maven.exitValue() != 0) {
                maven.destroy();
                throw Program.MAVEN.missing("can't bring S3Proxy: see target/s3proxy.log");
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException(e);
        }
    }

    private boolean answers() {
        if (!process.isAlive()) {
            throw new IllegalStateException("S3Proxy has ended");
        }
        try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), port)) {
            return socket.isConnected();
        } catch (IOException notYet) {
            return false;
        }
    }

    /** The directory with a file for each object. */
    public Path objects() {
        return objects;
    }

    /** Address of the store below a prefix. */
    public String url(String prefix) {
        return "s3://events/" + prefix + "?region=us-east-1&path_style=true&endpoint=http://127.0.0.1:" + port;
    }

    /** Ends the process; returns when it is gone. */
    @Override
    public void close() {
        process.destroy();
        try {
            if (!process.waitFor(20, TimeUnit.SECONDS)) {
                process.destroyForcibly();
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new UncheckedIOException(new IOException(e));
        }
    }
}
