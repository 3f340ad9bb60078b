package dev.tidemark.loadtest.compare.cluster;

import dev.tidemark.loadtest.compare.fleet.ManyRun;
import dev.tidemark.loadtest.compare.fleet.SmallStreams;
import dev.tidemark.loadtest.compare.measure.CompareOptions;
import dev.tidemark.loadtest.compare.report.Figures;
import dev.tidemark.loadtest.compare.report.Table;
import dev.tidemark.loadtest.compare.report.Unit;
import dev.tidemark.loadtest.system.Bucket;
import dev.tidemark.loadtest.system.Deployment;
import dev.tidemark.loadtest.system.RedisCluster;
import dev.tidemark.loadtest.system.Tidemark;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.ToDoubleFunction;

/** The pause after the kill of a node, in a cluster with few young streams and in one with {@code --streams}, with and without the tier. */
final class TakeOvers {
    private static final int FEW = 100;
    private static final int EVENTS = 20;

    /** Streams that clients use during a kill, at most. */
    private static final int PROBED_MAX = 24;

    private static final long WAIT_SECONDS_MAX = 300;
    private static final long POLL_MS = 200;

    /** The waits of all kills in one cluster. */
    record Kills(int streams, List<NodeKill.Waits> withTier, List<NodeKill.Waits> withoutTier) {}

    private interface Condition {
        boolean holds() throws IOException;
    }

    private final CompareOptions options;
    private final long startedNs = System.nanoTime();

    TakeOvers(CompareOptions options) {
        this.options = options;
    }

    String run() throws IOException, InterruptedException {
        try (RedisCluster redis =
                RedisCluster.start(options.server(), options.fsyncs().get(0), Deployment.SERVERS)) {
            Kills few = measure(redis, "few", FEW);
            Kills many = measure(redis, "many", Math.max(FEW, options.streams()));
            return "Three nodes with young streams of " + EVENTS + " events. Times are in seconds, and medians of "
                    + options.rounds() + " kills. All streams that were checked afterwards were whole.\n\n"
                    + table(few, many);
        }
    }

    private Kills measure(RedisCluster redis, String name, int count) throws IOException, InterruptedException {
        Kills kills = new Kills(count, new ArrayList<>(), new ArrayList<>());
        SmallStreams streams = new SmallStreams(options.payload(), count);
        try (Bucket tier = new Bucket(options.data());
                Deployment cluster = Deployment.cluster(start(tier), redis, name)) {
            // A stream that is made before its shard's queue is in use gets a folder.
            await("the shared queues aren't in the tier", () -> queues(tier) >= Deployment.SHARDS);
            progress(count, "the cluster is ready");
            streams.each(cluster.ports(), (client, stream) -> client.append(stream, EVENTS));
            progress(count, "all are written");
            for (int kill = 0; kill < 2 * options.rounds(); kill++) {
                // The oldest node goes, so each has its turn.
                int victim = cluster.ports().get(0);
                boolean tierAway = kill % 2 == 1;
                List<Integer> owned = ownedBy(victim, streams);
                await("not all streams are idle", () -> cluster.idleStreams() >= count);
                progress(count, "all are idle");
                NodeKill.Waits waits = new NodeKill(cluster, tier, streams, victim).run(owned, tierAway);
                (tierAway ? kills.withoutTier : kills.withTier).add(waits);
                progress(
                        count,
                        "tier " + (tierAway ? "away" : "there") + ", pause " + shown(waits.pause()) + ", read "
                                + shown(waits.read()));
                cluster.restart(victim);
                progress(count, "the node is back");
            }
            check(streams, cluster.ports().get(0));
            progress(count, "those that were read are whole");
            // An ordered stop would hand the shards round, and upload what nobody needs.
            cluster.ports().forEach(cluster::kill);
        }
        return kills;
    }

    private void progress(int count, String what) {
        System.out.printf(
                Locale.ROOT,
                "    after %3.0f s, %,d streams: %s%n",
                (System.nanoTime() - startedNs) / 1e9,
                count,
                what);
    }

    private Tidemark.Start start(Bucket tier) {
        return ManyRun.young(options, Map.of("TIDEMARK_MEMORY_IDLE_AFTER", "1s", "TIDEMARK_TIER_MAX_LAG", "1s"))
                .with(tier.environment());
    }

    private static long queues(Bucket tier) {
        return tier.names().stream()
                .filter(name -> name.matches(".*/s/[^/]*shared[^/]*/.*\\.json"))
                .map(name -> name.substring(0, name.indexOf("/s/")))
                .distinct()
                .count();
    }

    /** Some of a node's streams, from among the first ones. Asking wakes them. */
    private static List<Integer> ownedBy(int port, SmallStreams streams) throws IOException, InterruptedException {
        List<Integer> owned = new ArrayList<>();
        try (SmallStreams.Client client = streams.client(port)) {
            for (int stream = 0; stream < FEW && owned.size() < PROBED_MAX; stream++) {
                if (Deployment.ownerPort(client.readFirst(stream), port) == port) {
                    owned.add(stream);
                }
            }
        }
        return owned;
    }

    /** Reads all streams that were used during kills, and about a thousand others. */
    private static void check(SmallStreams streams, int port) throws IOException, InterruptedException {
        int step = Math.max(1, streams.count() / 1_000);
        streams.each(List.of(port), (client, stream) -> {
            if (stream < FEW || stream % step == 0) {
                client.check(stream);
            }
        });
    }

    private static void await(String otherwise, Condition condition) throws IOException, InterruptedException {
        long end = System.nanoTime() + TimeUnit.SECONDS.toNanos(WAIT_SECONDS_MAX);
        while (!condition.holds()) {
            if (System.nanoTime() - end > 0) {
                throw new IOException(otherwise + " after " + WAIT_SECONDS_MAX + " s");
            }
            Thread.sleep(POLL_MS);
        }
    }

    /** Each ratio is to the pause with few streams and the tier. */
    static Table table(Kills few, Kills many) {
        Table table = new Table(
                "streams",
                "tier",
                "pause",
                "ratio to the first row",
                "pause of busy streams",
                "pause of idle streams",
                "an idle stream's first event is read");
        double base = median(few.withTier, NodeKill.Waits::pause);
        for (boolean away : List.of(false, true)) {
            for (Kills kills : List.of(few, many)) {
                List<NodeKill.Waits> waits = away ? kills.withoutTier : kills.withTier;
                double pause = median(waits, NodeKill.Waits::pause);
                table.row(
                        Unit.EVENTS.number(kills.streams),
                        away ? "away" : "there",
                        shown(pause),
                        Double.isInfinite(pause) ? "" : String.format(Locale.ROOT, "%.2f", pause / base),
                        shown(median(waits, NodeKill.Waits::busy)),
                        shown(median(waits, NodeKill.Waits::idle)),
                        shown(median(waits, NodeKill.Waits::read)));
            }
        }
        return table;
    }

    private static double median(List<NodeKill.Waits> kills, ToDoubleFunction<NodeKill.Waits> figure) {
        return Figures.median(kills.stream().map(figure::applyAsDouble).toList())
                .orElseThrow();
    }

    private static String shown(double seconds) {
        return Double.isInfinite(seconds)
                ? "timed out after " + NodeKill.AWAY_SECONDS_MAX
                : Unit.SECONDS.number(seconds);
    }
}
