package dev.tidemark.cluster.nodes;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.tidemark.support.Waiting;
import dev.tidemark.support.build.Nightly;
import dev.tidemark.support.build.SkippedTests;
import dev.tidemark.support.build.TestJvms;
import dev.tidemark.support.client.Api;
import dev.tidemark.support.cluster.LocalCluster;
import java.net.InetAddress;
import java.net.NetworkInterface;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Nightly
class Ipv6IT {
    @TempDir
    Path dir;

    private static Api node(String name, String listenHost, LocalCluster cluster) {
        return cluster.with(Map.of(
                        "TIDEMARK_HTTP_HOST", "::1", "TIDEMARK_CLUSTER_LISTEN", listenHost + ":" + TestJvms.freePort()))
                .node(name)
                .api();
    }

    @Test
    void nodesForwardAndCallEachOther() throws Exception {
        if (NetworkInterface.getByInetAddress(InetAddress.getByName("::1")) == null) {
            throw SkippedTests.skip("this machine has no IPv6");
        }
        try (LocalCluster cluster = LocalCluster.of(dir, 1).deadAfter("1m")) {
            for (Api api : List.of(node("first", "::1", cluster), node("second", "[::1]", cluster))) {
                Waiting.await()
                        .until(() -> api.get("/health/settled").status() == 200
                                && api.get("/v1/cluster").json().getBoolean("complete"));
                assertEquals(201, api.append("s", List.of("1")).status());
                assertEquals(200, api.get("/v1/streams/s/tail").status());
            }
        }
    }
}
