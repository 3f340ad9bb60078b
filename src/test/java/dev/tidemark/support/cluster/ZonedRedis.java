package dev.tidemark.support.cluster;

import dev.tidemark.archive.Trees;
import dev.tidemark.livelog.RedisProcess;
import dev.tidemark.support.Waiting;
import dev.tidemark.support.build.TestJvms;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** Redis in three zones, each with a server and a Sentinel. The first has the primary. Each gets one of the next nodes. */
public final class ZonedRedis implements ClusterRedis {
    public static final int ZONES = 3;

    private final Path dir;
    private final List<NodeNetwork.Place> places = new ArrayList<>();
    private final List<RedisProcess> servers = new ArrayList<>();
    private final List<RedisProcess> sentinels = new ArrayList<>();

    public ZonedRedis(Path dir, NodeNetwork network) throws IOException {
        this.dir = dir;
        for (int zone = 0; zone < ZONES; zone++) {
            places.add(network.reserve());
            servers.add(startServer(zone, TestJvms.freePort(), 0));
        }
        for (int zone = 0; zone < ZONES; zone++) {
            sentinels.add(startSentinel(zone));
        }
        awaitWhole();
    }

    private RedisProcess startServer(int zone, int port, int primary) throws IOException {
        NodeNetwork.Place place = places.get(zone);
        String configuration = "--port %d --bind %s --protected-mode no --appendonly yes --appendfsync always"
                .formatted(port, place.host());
        if (zone != primary) {
            configuration += " --replicaof " + places.get(primary).host() + " "
                    + servers.get(primary).port();
        }
        Path files = Files.createDirectories(dir.resolve("redis-" + zone));
        return RedisProcess.startAt(place.entry(), place.host(), port, files, configuration.split(" "));
    }

    private RedisProcess startSentinel(int zone) throws IOException {
        NodeNetwork.Place place = places.get(zone);
        Path files = Files.createDirectories(dir.resolve("sentinel-" + zone));
        int port = TestJvms.freePort();
        Path configuration = Files.write(
                files.resolve("sentinel.conf"),
                List.of(
                        "port " + port,
                        "bind " + place.host(),
                        "sentinel monitor main " + places.get(0).host() + " "
                                + servers.get(0).port() + " 2",
                        "sentinel down-after-milliseconds main 5000",
                        "sentinel failover-timeout main 15000"));
        return RedisProcess.startAt(place.entry(), place.host(), port, files, configuration.toString(), "--sentinel");
    }

    /** Waits until the primary has two replicas, and each Sentinel knows all others. */
    public void awaitWhole() {
        Waiting.await("Redis has two replicas")
                .until(() -> sentinels.stream()
                                .allMatch(one -> one.ask("INFO").toString().contains("slaves=2,sentinels=3"))
                        && servers.get(primary()).ask("INFO").toString().split("state=online").length == ZONES);
    }

    /** The zone of the primary, as the last zone's Sentinel sees it. */
    public int primary() {
        List<String> named = sentinels.get(ZONES - 1).ask("SENTINEL", "GET-MASTER-ADDR-BY-NAME", "main");
        return IntStream.range(0, ZONES)
                .filter(zone -> named.contains("" + servers.get(zone).port()))
                .findFirst()
                .orElseThrow();
    }

    public List<NodeNetwork.Place> places() {
        return List.copyOf(places);
    }

    public RedisProcess server(int zone) {
        return servers.get(zone);
    }

    public RedisProcess sentinel(int zone) {
        return sentinels.get(zone);
    }

    /** Host and port of a zone's Sentinel. */
    public String sentinelAddress(int zone) {
        return places.get(zone).host() + ":" + sentinels.get(zone).port();
    }

    /** Kills all servers, and starts them again, with their files or empty. */
    public void restart(boolean isEmpty) throws IOException {
        int primary = primary();
        servers.forEach(RedisProcess::kill);
        for (int i = 0; i < ZONES; i++) {
            int zone = (primary + i) % ZONES;
            if (isEmpty) {
                Trees.delete(servers.get(zone).directory());
            }
            servers.set(zone, startServer(zone, servers.get(zone).port(), primary));
        }
    }

    @Override
    public String url() {
        return IntStream.range(0, ZONES)
                .mapToObj(this::sentinelAddress)
                .collect(Collectors.joining(",", "redis+sentinel://", "/main"));
    }

    @Override
    public void killPrimary(String key) {
        awaitWhole();
        int old = primary();
        servers.get(old).kill();
        Waiting.await("a replica is promoted").until(() -> primary() != old);
    }

    @Override
    public void repair() throws IOException {
        for (int zone = 0; zone < ZONES; zone++) {
            if (ProcessHandle.of(servers.get(zone).pid()).isEmpty()) {
                servers.set(zone, startServer(zone, servers.get(zone).port(), primary()));
            }
        }
    }

    @Override
    public void close() {
        sentinels.forEach(RedisProcess::close);
        servers.forEach(RedisProcess::close);
    }
}
