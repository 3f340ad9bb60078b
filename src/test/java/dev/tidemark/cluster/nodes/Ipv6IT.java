package dev.tidemark.cluster.nodes;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.tidemark.livelog.RedisProcess;
import dev.tidemark.server.Server;
import dev.tidemark.server.config.Configuration;
import dev.tidemark.server.config.ConfigurationLoader;
import dev.tidemark.support.Waiting;
import dev.tidemark.support.build.SkippedTests;
import dev.tidemark.support.build.TestJvms;
import dev.tidemark.support.client.Api;
import java.io.IOException;
import java.net.InetAddress;
import java.net.NetworkInterface;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class Ipv6IT {
    @TempDir
    Path dir;

    private Server node(String name, String listenHost, RedisProcess redis) throws IOException {
        Map<String, String> settings = new HashMap<>();
        settings.put("TIDEMARK_DATA", dir.resolve(name).toString());
        settings.put("TIDEMARK_HTTP_HOST", "::1");
        settings.put("TIDEMARK_HTTP_PORT", "0");
        settings.put("TIDEMARK_REDIS_URL", "redis://127.0.0.1:" + redis.port());
        settings.put("TIDEMARK_REDIS_ALLOW_VOLATILE", "true");
        settings.put(
                "TIDEMARK_TIER_URL",
                Files.createDirectories(dir.resolve("tier")).toUri().toString());
        settings.put("TIDEMARK_CLUSTER_NAME", "six");
        settings.put("TIDEMARK_CLUSTER_NODE", name);
        settings.put("TIDEMARK_CLUSTER_SHARDS", "1");
        settings.put("TIDEMARK_CLUSTER_DEAD_AFTER", "1m");
        settings.put("TIDEMARK_CLUSTER_SECRET", "0123456789abcdef0123456789abcdef");
        settings.put("TIDEMARK_CLUSTER_LISTEN", listenHost + ":" + TestJvms.freePort());
        return Server.start(ConfigurationLoader.load(null, settings, Map.of(), Configuration.Start.NORMAL));
    }

    @Test
    void nodesForwardAndCallEachOther() throws Exception {
        if (NetworkInterface.getByInetAddress(InetAddress.getByName("::1")) == null) {
            throw SkippedTests.skip("this machine has no IPv6");
        }
        List<Server> nodes = new ArrayList<>();
        try (RedisProcess redis = RedisProcess.start()) {
            try {
                nodes.add(node("first", "::1", redis));
                nodes.add(node("second", "[::1]", redis));
                for (Server node : nodes) {
                    Api api = new Api(node.url());
                    Waiting.await()
                            .until(() -> api.get("/health/settled").status() == 200
                                    && api.get("/v1/cluster").json().getBoolean("complete"));
                    assertEquals(201, api.append("s", List.of("1")).status());
                    assertEquals(200, api.get("/v1/streams/s/tail").status());
                }
            } finally {
                nodes.forEach(Server::stop);
            }
        }
    }
}
