package dev.tidemark.tier;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.tidemark.support.Command;
import dev.tidemark.support.ServerProcess;
import dev.tidemark.support.build.TestJvms;
import dev.tidemark.support.proxy.TcpProxy;
import java.io.IOException;
import java.net.Socket;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collections;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class InterruptedBackupIT {
    @TempDir
    Path dir;

    /** Verifies and restores in both ways, and gives the warnings. */
    private List<String> warnings(String backup, String round, int exit) throws IOException {
        Path config = Files.writeString(dir.resolve("node.yaml"), """
                cluster: {name: restored, shards: 2, secret: 0123456789abcdef0123456789abcdef}
                redis: {url: 'redis://127.0.0.1:%d'}
                tier: {url: '%s'}
                """.formatted(
                        TestJvms.freePort(),
                        Files.createDirectory(dir.resolve("tier-" + round)).toUri()));
        return Stream.of(
                        List.of("verify", "--backup", backup),
                        List.of("restore", backup, "--data", dir.resolve(round).toString()),
                        List.of("cluster", "restore", backup, "--config", config.toString()))
                .map(Command::run)
                .peek(command -> assertEquals(exit, command.exit(), command::err))
                .flatMap(command -> command.err().lines())
                .filter(line -> line.contains("interrupted"))
                .map(line -> line.substring(line.indexOf(';')))
                .toList();
    }

    @Test
    void allWhoReadItNameTheMissingStreamsUntilARunEnds() throws IOException {
        String backup = dir.resolve("backup").toString();
        try (ServerProcess server = ServerProcess.start(dir.resolve("data"));
                TcpProxy proxy = new Breaking(URI.create(server.url()).getPort())) {
            List.of("jobs", "orders")
                    .forEach(name -> assertEquals(
                            201, server.api().append(name, List.of("1")).status()));
            proxy.start();
            assertEquals(
                    3,
                    Command.against("http://127.0.0.1:" + proxy.port(), "backup", backup)
                            .exit());
            assertEquals(Collections.nCopies(3, "; missing streams: orders"), warnings(backup, "first", 1));
            Command.against(server.url(), "backup", backup).succeeded();
            assertEquals(List.of(), warnings(backup, "second", 0));
        }
    }

    /** Breaks each connection at its first request for {@code orders}. */
    private static final class Breaking extends TcpProxy {
        private final int target;

        Breaking(int target) throws IOException {
            this.target = target;
        }

        @Override
        protected int target() {
            return target;
        }

        @Override
        protected void serve(Socket client, Socket server) throws IOException {

            run(() -> server.getInputStream().transferTo(client.getOutputStream()));
            byte[] bytes = new byte[8_192];
            int length;
            while ((length = client.getInputStream().read(bytes)) > 0
                    && !new String(bytes, 0, length, UTF_8).contains("/orders")) {
                server.getOutputStream().write(bytes, 0, length);
            }
        }
    }
}
