package dev.tidemark.simulation;

import dev.tidemark.archive.shared.QueueOptions;
import dev.tidemark.server.config.Configuration;
import dev.tidemark.server.config.ConfigurationLoader;
import dev.tidemark.shard.ShardOptions;
import dev.tidemark.simulation.machine.Dice;
import dev.tidemark.simulation.machine.World;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;

/**
 * The settings that a seed draws, and the faults that it may meet. Each seed leaves some things out, so that the others meet more often.
 *
 * @param smallMemory true if readers and keepers have little memory, and periodic jobs visit unchanged streams one by one
 * @param clockGoesBack true if the clock is also set back
 */
record Plan(
        Kind kind,
        Loss loss,
        boolean defaultLags,
        boolean young,
        boolean smallMemory,
        boolean clockGoesBack,
        boolean losesPower,
        Map<String, String> settings,
        List<StreamKind> streams) {
    static final List<String> FILE_BYTES = List.of("4MiB", "4MiB", "4KiB", "32KiB", "none");

    enum Kind {
        SERVER,
        SERVER_WITH_TIER,
        CLUSTER
    }

    /** The data that may be lost: all of Redis, its newest part, or the newest entry of the shared queue. */
    enum Loss {
        NOTHING,
        EVERYTHING,
        NEWEST,
        QUEUE_END
    }

    static Plan draw(World world) {
        Kind kind = world.planDice.oneOf(List.of(Kind.SERVER, Kind.SERVER_WITH_TIER, Kind.CLUSTER, Kind.CLUSTER));
        Loss loss = world.planDice.oneOf(
                List.of(Loss.NOTHING, Loss.NOTHING, Loss.EVERYTHING, Loss.EVERYTHING, Loss.NEWEST));
        loss = kind == Kind.SERVER && world.planDice.oneIn(4) ? Loss.QUEUE_END : loss;
        boolean defaultLags = loss == Loss.QUEUE_END || world.planDice.oneIn(3);
        boolean young = loss == Loss.QUEUE_END || !world.planDice.oneIn(4);
        boolean smallMemory = world.planDice.oneIn(3);

        Map<String, String> settings = new TreeMap<>();
        settings.put("redis.pack", world.planDice.oneIn(2) ? "on" : "off");
        settings.put("archive.young_bytes", !young ? "none" : world.planDice.oneIn(3) ? "auto" : "1KiB");
        settings.put("test.file_bytes", world.dice("long files").oneOf(FILE_BYTES));
        if (!world.planDice.oneIn(3)) {
            settings.put("streams.defaults.live_max_age", defaultLags ? "15s" : "2s");
        }
        settings.put("memory.max", smallMemory ? "1MiB" : "64MiB");
        if (!defaultLags) {
            settings.put("fold_max_lag", "1s");
            settings.put("tier.max_lag", "6s");
        }
        if (!defaultLags || !world.planDice.oneIn(3)) {
            settings.put("memory.idle_after", "1s");
        }
        // A Redis that is older than the tombstones brings deleted streams back.
        if (loss != Loss.NEWEST
                && loss != Loss.QUEUE_END
                && (!defaultLags || world.dice("erasures").oneIn(2))) {
            settings.put("erase_within", "1m");
        }
        if (kind != Kind.SERVER) {
            settings.put("tier.url", "file:///simulated");
            settings.put("tier.local_max_age", world.planDice.oneIn(2) ? "1h" : "none");
        }
        if (kind == Kind.SERVER_WITH_TIER) {
            settings.put("tier.required", Boolean.toString(world.planDice.oneIn(2)));
        }
        int shards = kind == Kind.CLUSTER ? world.planDice.oneOf(List.of(1, 3, 3, 4)) : 1;
        if (kind == Kind.CLUSTER) {
            settings.put("cluster.shards", Integer.toString(shards));
            Dice dice = world.dice("safety");
            if (loss != Loss.NEWEST && dice.oneIn(2)) {
                settings.put("redis.replicas", world.dice("replicas").oneOf(List.of("1", "auto", "auto")));
            }
            if (dice.oneIn(8)) {
                settings.put("cluster.unsafe_takeover", "true");
            }
        }

        List<StreamKind> streams = new ArrayList<>(List.of(StreamKind.values()));
        streams.removeIf(stream -> stream.members() > 1);
        Collections.shuffle(streams, world.planDice);
        if (shards > 1) {
            streams.add(0, world.planDice.oneIn(4) ? StreamKind.SPREAD_WINDOWED : StreamKind.SPREAD);
        }
        // Only the clock bounds the lost ids if their reservation is lost too.
        boolean clockGoesBack = world.planDice.oneIn(3) && (loss == Loss.NOTHING || kind == Kind.SERVER);
        return new Plan(
                kind,
                loss,
                defaultLags,
                young,
                smallMemory,
                clockGoesBack,
                kind != Kind.CLUSTER && !world.planDice.oneIn(3),
                settings,
                streams.subList(0, 3 + world.planDice.nextInt(4)));
    }

    boolean inCluster() {
        return kind == Kind.CLUSTER;
    }

    boolean hasReplica() {
        return settings.containsKey("redis.replicas");
    }

    /** The number of replicas of a healthy Redis. */
    int replicas() {
        return "auto".equals(settings.get("redis.replicas")) ? 2 : 1;
    }

    boolean takesOverUnsafely() {
        return "true".equals(settings.get("cluster.unsafe_takeover"));
    }

    int shards() {
        return inCluster() ? Integer.parseInt(settings.getOrDefault("cluster.shards", "1")) : 1;
    }

    /** Number of processes that are kept running. */
    int processes() {
        return Math.min(3, shards());
    }

    /** True if sweeps and compactions follow within seconds. Otherwise they come only after a pause of hours. */
    boolean erasesSoon() {
        return settings.containsKey("erase_within");
    }

    boolean hasTier() {
        return kind != Kind.SERVER;
    }

    /** The same options with a shared queue whose streams soon move, and whose files are soon compacted. */
    ShardOptions scaledDown(ShardOptions real) {
        QueueOptions young = real.young();
        return new ShardOptions(
                real.data(),
                real.limits(),
                real.streams(),
                real.redis(),
                real.packing(),
                smallMemory ? Math.min(real.archivedBytesMax(), 4 << 10) : real.archivedBytesMax(),
                new QueueOptions(
                        Math.min(young.bytesMax(), 2 << 10),
                        young.isAuto(),
                        young.eraseWithinMs(),
                        smallMemory ? 4 << 10 : young.fileBytes(),
                        young.isOurs()),
                real.fileBytes(),
                real.tier(),
                real.adoption(),
                real.keepers(),
                real.keeperLimits(),
                real.foldMaxLagMs(),
                real.tailTimeoutMs(),
                real.eraseWithinMs(),
                real.shards(),
                real.measured());
    }

    /** False for a cluster of an earlier release, whose tier has a claim but no format's mark. */
    boolean isNewCluster() {
        return streams.size() != 3;
    }

    /** Some runs change {@code archive.young_bytes} and {@code test.file_bytes} with each owner. */
    Configuration configuration(World world, Path data) {
        Map<String, String> all = new TreeMap<>(settings);
        if (streams.size() == 6 && loss != Loss.QUEUE_END) {
            all.put("archive.young_bytes", world.planDice.oneOf(List.of("none", "auto", "1KiB")));
            all.put("test.file_bytes", world.dice("long files").oneOf(FILE_BYTES));
        }
        all.putAll(Map.of(
                "data",
                data.toString(),
                "redis.url",
                all.getOrDefault("redis.url", "redis://127.0.0.1:1"),
                "redis.replicas",
                all.getOrDefault("redis.replicas", "0"),
                "keepers",
                "2",
                "streams.auto_create",
                all.getOrDefault("streams.auto_create", "false"),
                "limits.event_bytes",
                all.getOrDefault("limits.event_bytes", "32KiB")));
        if (inCluster()) {
            String node = data.getFileName().toString();
            all.putAll(Map.of(
                    "cluster.name",
                    "simulated",
                    "cluster.shards",
                    Integer.toString(shards()),
                    "cluster.secret",
                    all.getOrDefault("cluster.secret", "a-secret-that-only-the-simulation-knows"),
                    "cluster.node",
                    node,
                    "cluster.url",
                    "http://" + node + ":8441",
                    "tier.url",
                    "file:///cluster"));
        }
        var start = new Configuration.Start(false, Boolean.parseBoolean(all.remove("--take-prefix")));
        Map<String, String> environment = new TreeMap<>();
        all.forEach((key, value) ->
                environment.put("TIDEMARK_" + key.replace('.', '_').toUpperCase(Locale.ROOT), value));
        return ConfigurationLoader.load(null, environment, Map.of(), start);
    }
}
