package dev.tidemark.runtime;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.tidemark.cluster.Probe;
import dev.tidemark.support.ServerProcess;
import dev.tidemark.support.build.TestJvms;
import io.netty.channel.ConnectTimeoutException;
import io.vertx.core.Vertx;
import io.vertx.core.VertxOptions;
import java.io.IOException;
import java.net.ConnectException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The C library's texts of errors are recognized in other languages too. */
class SystemErrorsIT {
    @ParameterizedTest
    @CsvSource({"de, true", "fr, false"})
    void aClosedPortAndAFullDiskAreRecognized(String language, boolean isNative) throws Exception {
        ProcessBuilder java = new ProcessBuilder(
                ServerProcess.java(),
                TestJvms.FIRST_COMPILER,
                "-cp",
                System.getProperty("java.class.path"),
                SystemErrorsIT.class.getName(),
                Boolean.toString(isNative));
        java.environment().putAll(Map.of("LC_ALL", "C.UTF-8", "LANGUAGE", language));

        String output = new String(
                java.redirectErrorStream(true).start().getInputStream().readAllBytes(), StandardCharsets.UTF_8);

        assumeTrue(!output.contains("No space left"), "the C library has no translations");
        assertTrue(output.contains("refuses=true full=true"), output);
    }

    @Test
    void timeoutsAndOtherFailuresAreNoRefusals() {
        assertFalse(SystemErrors.isRefusedConnection(
                new ConnectTimeoutException("connection timed out: refused/10.0.0.1")));
        assertFalse(SystemErrors.isRefusedConnection(new ConnectException("Connection timed out: refused/10.0.0.1")));
        assertFalse(SystemErrors.isFullDisk(new IOException("Input/output error")));
    }

    public static void main(String[] isNative) throws Exception {
        Vertx vertx = Vertx.vertx(new VertxOptions().setPreferNativeTransport(Boolean.parseBoolean(isNative[0])));
        try (Socket closed = new Socket()) {
            closed.bind(new InetSocketAddress("127.0.0.1", 0));
            System.out.print("refuses="
                    + Probe.tcp(vertx)
                            .refuses("http://127.0.0.1:" + closed.getLocalPort())
                            .await());
            Files.write(Path.of("/dev/full"), new byte[1]);
        } catch (IOException full) {
            System.out.println(" full=" + SystemErrors.isFullDisk(full) + " " + full.getMessage());
        } finally {
            vertx.close().await();
        }
    }
}
