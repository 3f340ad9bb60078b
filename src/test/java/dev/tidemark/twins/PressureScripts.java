package dev.tidemark.twins;

import dev.tidemark.edge.Nginx;
import dev.tidemark.support.Signals;
import dev.tidemark.support.Waiting;
import dev.tidemark.support.cluster.LocalCluster;
import dev.tidemark.support.cluster.NodeNetwork;
import dev.tidemark.support.cluster.ZonedRedis;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.function.Executable;

/** A server that runs short of connections, and a cluster whose Redis is slow. */
final class PressureScripts {
    private static final int CONNECTIONS = 300;
    private static final int PLACES = CONNECTIONS * 9 / 10;
    private static final int STALLS = 20;

    private PressureScripts() {}

    /** Pages take nine tenths of the connections. More arrive, also through the manual's load balancer, and then some leave. */
    static void fullHouse(Site site, Build oldest) throws Exception {
        site.start(
                1,
                Map.of(
                        "TIDEMARK_LIMITS_CONNECTIONS",
                        "" + CONNECTIONS,
                        "TIDEMARK_RESP_PORT",
                        "none",
                        "TIDEMARK_RESP_WRITE",
                        "false"));
        Site.Node node = site.nodes.get(0);
        Audience seated = new Audience(site, "seated");
        Room room = seated.room();
        for (int n = 0; n < PLACES; n++) {
            seated.join(room, Way.WEB_SOCKET, Start.NONE);
        }
        seated.await(Follower::hasJoined);

        Audience direct = new Audience(site, "newcomer");
        Audience balanced = new Audience(site, "newcomer through nginx");
        for (Way way : Way.values()) {
            if (way != Way.REDIS_READ) {
                Page page = direct.join(room, way, Start.EARLIEST, node, node.url());
                direct.await(Follower::hasTried);
                boolean isServed = page.wasServedAtOnce();
                site.noteAttempt("first try: " + way, isServed ? "served" : "refused", way.isWorker() && !isServed);
            }
        }
        for (Way way : List.of(Way.WEB_SOCKET, Way.EVENT_SOURCE, Way.SHARED_EVENT_STREAM, Way.DURABLE_EVENT_SOURCE)) {
            String url = site.closing(loadBalancer(site, oldest)).url().toString();
            balanced.join(room, way, Start.EARLIEST, node, url);
            balanced.await(Follower::hasTried);
            int status =
                    Response.of("POST", url + "/v1/streams/other/events", "1").status();
            site.noteAttempt("append through nginx after a newcomer by " + way, status, status != 201);
        }
        seated.deliver();

        List<Follower> leaving = seated.followers.subList(0, PLACES / 2);
        for (Follower page : leaving) {
            ((Page) page).close();
        }
        leaving.clear();
        RoomScripts.conclude(List.of(seated, direct, balanced));
    }

    /** As the oldest manual has it, because users keep their configuration. */
    private static Nginx loadBalancer(Site site, Build oldest) throws IOException {
        String block = dev.tidemark.manual.Page.of(oldest.folder() + "/docs/proxies.md").blocks("nginx").stream()
                .filter(one -> one.contains("upstream"))
                .findFirst()
                .orElseThrow();
        return new Nginx(
                site.folder,
                block.replaceAll(
                        "server [^\\s;{]+",
                        "server 127.0.0.1:" + site.nodes.get(0).port()));
    }

    /** One of two replicas stands still for about 0.8 s now and then, as with a slow disk, while eight writers append. */
    static void stallingReplica(Site site) throws IOException {
        NodeNetwork network = NodeNetwork.ofLoopback();
        ZonedRedis redis = new ZonedRedis(site.folder, network);
        site.start(site.closing(LocalCluster.inZones(site.folder, 2, network, redis)), 2, Map.of());
        Audience present =
                new Audience(site, "present").withPages(Way.SUBSCRIPTIONS).withPages(Way.SUBSCRIPTIONS);
        AtomicBoolean isOver = new AtomicBoolean();
        List<Executable> actors = new ArrayList<>();
        present.each(room -> actors.add(() -> {
            while (!isOver.get()) {
                int before = room.refusals();
                room.append(1);
                boolean isRefused = room.refusals() > before;
                site.noteAttempt("append", isRefused ? "refused" : "stored", isRefused);
                Waiting.ms(100);
            }
        }));
        actors.add(() -> {
            try {
                for (int n = 0; n < STALLS; n++) {
                    Waiting.ms(300 + site.random.nextInt(1_500));
                    Signals.send("STOP", redis.server(1).pid());
                    Waiting.ms(550 + site.random.nextInt(600));
                    Signals.send("CONT", redis.server(1).pid());
                }
            } finally {
                isOver.set(true);
            }
        });
        Site.together(actors);
        RoomScripts.conclude(List.of(present));
    }
}
