package dev.tidemark.client.scenarios;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.tidemark.support.LineProgram;
import dev.tidemark.support.Waiting;
import dev.tidemark.support.build.Nightly;
import dev.tidemark.support.build.Program;
import dev.tidemark.support.build.SkippedTests;
import dev.tidemark.support.build.TestJvms;
import java.io.File;
import java.io.IOException;
import java.net.HttpURLConnection;
import java.net.InetAddress;
import java.net.Socket;
import java.net.URI;
import java.net.URL;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A real nginx and a real Traefik are reloaded, restarted, and lack their route for a while, under the followers and workers of all clients. */
@Nightly
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class GatewaysIT {
    private static final String NGINX = """
            daemon off;
            pid HOME/pid;
            error_log stderr warn;
            worker_shutdown_timeout 100ms;
            events {}
            http {
              log_format short '$request_uri $status';
              access_log HOME/access short;
              client_body_temp_path HOME/body;
              proxy_temp_path HOME/proxy;
              fastcgi_temp_path HOME/fastcgi;
              uwsgi_temp_path HOME/uwsgi;
              scgi_temp_path HOME/scgi;
              map $http_upgrade $upgrading { default upgrade; '' ''; }
              server {
                listen 127.0.0.1:PORT;
                proxy_http_version 1.1;
                proxy_buffering off;
                proxy_set_header Host $http_host;
                proxy_set_header Upgrade $http_upgrade;
                proxy_set_header Connection $upgrading;
                location / { ROUTE; }
              }
            }
            """;
    private static final String TRAEFIK = """
            http:
              routers: { tidemark: { rule: "PathPrefix(`ROUTE`)", service: tidemark } }
              services: { tidemark: { loadBalancer: { servers: [{ url: "SERVER" }] } } }
            """;

    private final List<Driver> drivers = new ArrayList<>();

    private GuardedServer server;

    @BeforeAll
    void start(@TempDir Path folder) throws Exception {
        server = new GuardedServer(folder, null);
        drivers.addAll(Driver.start(
                server::url, Files.writeString(folder.resolve("token"), server.lastingToken), new Entrance() {
                    @Override
                    List<String> environment() {
                        return List.of("NODE_OPTIONS=--experimental-websocket --no-warnings");
                    }
                }));
    }

    @AfterAll
    void stop() {
        drivers.forEach(Driver::close);
        if (server != null) {
            server.close();
        }
    }

    @ParameterizedTest
    @CsvSource({"nginx, follow", "nginx, consume", "traefik, follow", "traefik, consume"})
    void noReaderEnds(String kind, String op, @TempDir Path home) throws Exception {
        List<String> streams = Stream.concat(drivers.stream().map(client -> client.name), Stream.of("command"))
                .map(name -> kind + "-" + op + "-" + name + "-events")
                .toList();
        try (Gateway gateway = new Gateway(kind, home)) {
            // Traefik listens before it has its routes.
            URL health = URI.create(gateway.url() + "/health/live").toURL();
            Waiting.await().until(() -> ((HttpURLConnection) health.openConnection()).getResponseCode() == 200);
            streams.forEach(stream -> server.post(stream, "/events", "application/json", "0"));
            for (int n = 0; n < drivers.size(); n++) {
                drivers.get(n)
                        .begin(op, streams.get(n), "url", gateway.url(), "after", "earliest", "group", "g", "max", 1);
            }
            try (LineProgram command = Command.start(
                    op.equals("follow") ? "tail" : op,
                    streams.get(drivers.size()),
                    op.equals("follow") ? "-f" : "g",
                    op.equals("follow") ? "-n10" : "--at-most-once",
                    "--output",
                    "data",
                    "--url",
                    gateway.url(),
                    "--token",
                    server.lastingToken)) {
                awaitEvent(command, 0);

                gateway.reload(true);
                append(streams, 1);
                awaitEvent(command, 1);

                gateway.restart();
                append(streams, 2);
                awaitEvent(command, 2);

                gateway.reload(false);
                gateway.restart();
                append(streams, 3);
                Waiting.await("a 404 for each reader")
                        .until(() -> streams.stream().allMatch(gateway::hasRefused));
                gateway.reload(true);
                awaitEvent(command, 3);

                streams.forEach(stream -> server.post(stream, "/events?finish=done"));
                command.awaitEnd();
                assertEquals(List.of("0", "1", "2", "3"), Command.output(command));
            }
            for (Driver client : drivers) {
                assertEquals(
                        IntStream.range(0, 4).boxed().toList(),
                        client.output().stream()
                                .map(event -> event.getInteger("data"))
                                .toList(),
                        client.name);
            }
        }
    }

    private void append(List<String> streams, int n) {
        streams.forEach(stream -> server.post(stream, "/events", "application/json", Integer.toString(n)));
    }

    private void awaitEvent(LineProgram command, int n) throws InterruptedException {
        for (Driver client : drivers) {
            var line = client.await(
                    one -> one.containsKey("error") || Integer.valueOf(n).equals(one.getValue("data")));
            assertEquals(n, line.getValue("data"), () -> client.name + ": " + line);
        }
        command.await("event " + n, program -> Command.output(program).size() > n);
    }

    private final class Gateway implements AutoCloseable {
        private final boolean isNginx;
        private final Path home;
        private final int port = TestJvms.freePort();
        private Process process;

        Gateway(String kind, Path home) throws Exception {
            isNginx = kind.equals("nginx");
            this.home = home;
            configure(true);
            launch();
        }

        String url() {
            return "http://127.0.0.1:" + port;
        }

        private void configure(boolean hasRoute) throws IOException {
            String text = isNginx
                    ? NGINX.replace("ROUTE", hasRoute ? "proxy_pass SERVER" : "return 404")
                    : TRAEFIK.replace("ROUTE", hasRoute ? "/" : "/other");
            text = text.replace("SERVER", server.url())
                    .replace("PORT", Integer.toString(port))
                    .replace("HOME", home.toString());
            Files.move(
                    Files.writeString(home.resolve("next"), text),
                    Files.createDirectories(home.resolve("conf")).resolve("gateway.yaml"),
                    StandardCopyOption.ATOMIC_MOVE);
        }

        private void launch() throws IOException {
            List<String> words = isNginx
                    ? List.of(Program.NGINX.path(), "-p", home.toString(), "-c", home + "/conf/gateway.yaml")
                    : List.of(
                            traefik(),
                            "--global.checkNewVersion=false",
                            "--global.sendAnonymousUsage=false",
                            "--entryPoints.web.address=127.0.0.1:" + port,
                            "--entryPoints.web.transport.lifeCycle.graceTimeOut=100ms",
                            "--providers.providersThrottleDuration=100ms",
                            "--providers.file.directory=" + home + "/conf",
                            "--accessLog.filePath=" + home + "/access");
            process = new ProcessBuilder(words)
                    .redirectErrorStream(true)
                    .redirectOutput(home.resolve("log").toFile())
                    .start();
            Waiting.await("the gateway").ignoreExceptions().until(() -> {
                new Socket(InetAddress.getLoopbackAddress(), port).close();
                return true;
            });
        }

        /** Both programs read their routes again at SIGHUP. */
        void reload(boolean hasRoute) throws Exception {
            configure(hasRoute);
            assertEquals(
                    0,
                    new ProcessBuilder("bash", "-c", "kill -HUP " + process.pid())
                            .start()
                            .waitFor());
        }

        void restart() throws IOException {
            close();
            launch();
        }

        boolean hasRefused(String stream) {
            try (Stream<String> lines = Files.lines(home.resolve("access"))) {
                return lines.anyMatch(line -> line.contains(stream) && line.contains(" 404"));
            } catch (IOException notYet) {
                return false;
            }
        }

        @Override
        public void close() {
            process.destroy();
            var unused = process.onExit().join();
        }
    }

    private static String traefik() {
        return Stream.of(System.getenv("PATH").split(File.pathSeparator))
                .map(folder -> Path.of(folder, "traefik"))
                .filter(Files::isExecutable)
                .findFirst()
                .orElseThrow(() -> SkippedTests.skip("traefik isn't installed (conda-forge's package: traefik)"))
                .toString();
    }
}
