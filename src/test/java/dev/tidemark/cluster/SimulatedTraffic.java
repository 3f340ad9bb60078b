package dev.tidemark.cluster;

import dev.tidemark.event.FakeClock;
import dev.tidemark.fold.SimulatedLoop;
import dev.tidemark.fold.TrimRule;
import dev.tidemark.tier.owner.SimulatedSegments.Upload;
import java.util.Random;

/**
 * Lets servers append, fold, upload and trim in a random order. An upload may fail, be stored without an answer, or arrive seconds late, when
 * its sender is fenced or dead.
 */
final class SimulatedTraffic {
    private final Random random;
    private final SimulatedRedis redis;
    private final SimulatedLoop network;
    private final TrimRule trims = new TrimRule();
    /** False while no clients come; servers only reconnect and look at the tier's owner then. */
    boolean flows;

    boolean tierAway;

    SimulatedTraffic(Random random, FakeClock clock, SimulatedRedis redis) {
        this.random = random;
        this.redis = redis;
        network = new SimulatedLoop(clock);
    }

    void tick(Iterable<SimulatedNode> nodes) {
        network.drain();
        for (SimulatedNode node : nodes) {
            node.tierAway = tierAway;
            if (!node.paused) {
                node.servers.values().forEach(server -> step(node, server));
            }
        }
    }

    private void step(SimulatedNode node, SimulatedServer server) {
        boolean reachesRedis = !node.cut && !redis.away;
        if (!server.open && reachesRedis && random.nextInt(4) == 0) {
            server.reconnect();
        }
        if (server.appends && !tierAway && random.nextInt(100) == 0) {
            server.tier.look();
        }
        if (!flows || !server.appends) {
            return;
        }
        int choice = random.nextInt(40);
        if (choice < 2) {
            server.foldOne();
        } else if (choice < 3) {
            server.fold();
        } else if (choice < 5) {
            upload(node, server);
        } else if (choice < 6 && reachesRedis) {
            server.trim(trims);
        } else if (choice < 12 && reachesRedis) {
            server.write();
        }
    }

    private void upload(SimulatedNode node, SimulatedServer server) {
        Upload upload = tierAway || server.uploading ? null : server.beginUpload();
        if (upload == null) {
            return;
        }
        boolean answered = random.nextInt(10) > 0;
        server.uploading = answered;
        network.schedule(1 + random.nextInt(random.nextInt(4) == 0 ? 5_000 : 100), () -> {
            boolean stored = !tierAway;
            if (stored) {
                upload.arrive().run();
                server.shard.checkKept();
            }
            node.loop.post(() -> {
                server.uploading &= !answered;
                if (answered && stored) {
                    server.answered(upload);
                }
            });
        });
    }

    /** Checks that the servers of a settled node bring everything into the tier. */
    void drain(SimulatedNode node) {
        for (SimulatedServer server : node.servers.values()) {
            server.drain(trims);
            server.shard.checkDrained();
        }
    }
}
