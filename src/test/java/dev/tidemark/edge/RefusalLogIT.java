package dev.tidemark.edge;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.support.ServerProcess;
import dev.tidemark.support.Waiting;
import dev.tidemark.support.build.Nightly;
import dev.tidemark.support.build.TestJvms;
import dev.tidemark.support.client.Api;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The refusals of all ports and routes are one episode in the log. */
@Nightly
class RefusalLogIT {
    @TempDir
    Path data;

    @Test
    void tooManyStreams() throws IOException {
        int port = TestJvms.freePort();
        Map<String, String> settings =
                Map.of("TIDEMARK_LIMITS_STREAMS", "1", "TIDEMARK_RESP_PORT", "" + port, "TIDEMARK_RESP_WRITE", "true");
        try (ServerProcess server = ServerProcess.start(data, settings);
                Socket redis = new Socket(InetAddress.getLoopbackAddress(), port)) {
            Api api = server.api();
            assertEquals(201, api.append("a", List.of("1")).status());
            assertEquals(429, api.append("b", List.of("1")).status());
            assertEquals(
                    429, api.send(api.many("", List.of(Api.envelope("c", 1)))).status());
            assertEquals(429, api.put("no-append", "{}").status());
            BufferedReader replies =
                    new BufferedReader(new InputStreamReader(redis.getInputStream(), StandardCharsets.UTF_8));
            redis.getOutputStream().write("XADD d * f v\r\n".getBytes(StandardCharsets.UTF_8));
            assertTrue(replies.readLine().contains("limits.streams"));
            redis.getOutputStream().write("XADD a * f v\r\n".getBytes(StandardCharsets.UTF_8));
            assertTrue(replies.readLine().startsWith("$"));

            Waiting.await().until(() -> lines(server).size() == 2);
            assertTrue(lines(server).get(0).contains("appends are refused (streams): there are 1 streams"));
            assertTrue(lines(server).get(1).contains("refusals have ended (streams): 3 in"), lines(server)::toString);
        }
    }

    private static List<String> lines(ServerProcess server) {
        return server.log().stream()
                .filter(line -> line.contains("RefusalLog:"))
                .toList();
    }
}
