package dev.tidemark.loadtest.compare.cluster;

import dev.tidemark.loadtest.Events;
import dev.tidemark.loadtest.Http;
import dev.tidemark.loadtest.OpenLoop;
import dev.tidemark.loadtest.Ring;
import dev.tidemark.loadtest.compare.measure.CompareOptions;
import dev.tidemark.loadtest.compare.measure.Destination;
import dev.tidemark.loadtest.compare.measure.HttpConnections;
import dev.tidemark.loadtest.compare.measure.Job;
import dev.tidemark.loadtest.compare.report.Table;
import dev.tidemark.loadtest.compare.report.Unit;
import dev.tidemark.loadtest.system.Deployment;
import dev.tidemark.loadtest.system.RedisCluster;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.function.Function;
import org.HdrHistogram.ConcurrentHistogram;
import org.HdrHistogram.Histogram;

/** Measures a cluster: appends beside those of three single servers, forwarding, tails of spread streams, and relays. */
public final class ClusterRun {
    /** The default of {@code redis.prefix}, which decides the shards' slots. */
    private static final String NAME = "tidemark";

    private static final int DELAYED_PER_SECOND = 500;

    private static final String SETUP = """
            Three nodes on a Redis Cluster of three primaries, with `redis.replicas: 1` and a directory as a required tier.
            Figures are medians of turns, with the lowest and highest ratio in brackets.
            """;
    private static final String APPENDS = """
            ### Appends

            Open loop into 12 streams, or into one with `spread: 12`. The three single servers have the same stores and the same load.
            Batches come from 1,200 producers, and each of their turns ends with an upload. CPU time includes that of idling.
            """;
    private static final String FORWARDING = """
            ### Forwarding

            Ordinary streams, open loop, %d requests/s.
            """.formatted(DELAYED_PER_SECOND);
    private static final String TAILS = """
            ### Tails of a spread stream

            One thread calls the Java client without a pause. The newest events of each spread stream lie on all three nodes.
            The smaller `spread` is the least that covers them. Requests and payloads are counted for each tail.
            """;
    private static final String RELAYS = """
            ### Relays

            CPU time for each appended event, without compilers. These are differences between turns with 0, 1 and 31 WebSocket
            subscribers on each of the two nodes that don't own the stream.
            """;
    private static final String KILL = """
            ### Subscribers when the owner is killed

            Server-Sent Events of one ordinary stream, on new nodes. No subscriber reconnects.
            """;

    private final CompareOptions options;
    private final StringBuilder text = new StringBuilder();
    private final long startedNs = System.nanoTime();

    public ClusterRun(CompareOptions options) {
        this.options = options;
    }

    /** Gives the part of the results. */
    public String run(String head) throws IOException, InterruptedException {
        try (RedisCluster redis =
                RedisCluster.start(options.server(), options.fsyncs().get(0), Deployment.SERVERS)) {
            try (Deployment cluster = Deployment.cluster(options.server(), redis, NAME)) {
                if (List.copyOf(options.jobs()).equals(List.of(Job.TAIL))) {
                    add(TAILS, new ClusterTails(options, cluster).run().toString());
                    return head + "\n" + SETUP + text;
                }
                List<Destination> streams;
                try (Deployment singles = Deployment.singles(options.server(), redis)) {
                    ClusterAppends appends = new ClusterAppends(options, singles, cluster);
                    add(APPENDS, appends.run(shardsOfPrimaries(redis)));
                    streams = appends.ordinaryStreams();
                }
                add(TAILS, new ClusterTails(options, cluster).run().toString());
                add(FORWARDING, delays(cluster, streams).toString());
                add(RELAYS, new RelayCosts(options, cluster).run().toString());
            }
            try (Deployment cluster = Deployment.cluster(options.server(), redis, "killed")) {
                add(KILL, new OwnerKill(cluster, options.payload()).run());
            }
        }
        return head + "\n" + SETUP + text;
    }

    /** Prints a section at once, so that a later failure doesn't lose it. */
    private void add(String method, String figures) {
        text.append('\n').append(method).append('\n').append(figures);
        System.out.println("\nafter " + Unit.SECONDS.shown((System.nanoTime() - startedNs) / 1e9) + ":\n" + figures);
    }

    private static List<Integer> shardsOfPrimaries(RedisCluster redis) throws IOException {
        List<Integer> primaries = new ArrayList<>();
        for (int shard = 0; shard < Deployment.SHARDS; shard++) {
            primaries.add(redis.primaryOf(NAME + "." + shard));
        }
        return List.of(0, 1, 2).stream()
                .map(primary -> Collections.frequency(primaries, primary))
                .toList();
    }

    // ---- forwarding

    private Table delays(Deployment cluster, List<Destination> streams) throws IOException, InterruptedException {
        Table table = new Table("request", "to the owner, p50", "forwarded, p50", "longer");
        List<Destination> pairs = new ArrayList<>();
        streams.forEach(stream -> pairs.addAll(List.of(stream, stream.at(cluster.forwardingPort(stream.port())))));
        Events events = options.payload();
        delay(table, pairs, "append of one event", 201, stream -> stream.appends(events, 1));
        delay(table, pairs, "tail of 10", 200, stream -> new Ring<>(List.of(Http.get(stream.path("tail?n=10")))));
        return table;
    }

    /** @param pairs each stream at its owner, and then at another node; so the requests of both alternate */
    private void delay(
            Table table, List<Destination> pairs, String title, int status, Function<Destination, Ring<byte[]>> request)
            throws IOException, InterruptedException {
        List<Histogram> latencies = List.of(new ConcurrentHistogram(3), new ConcurrentHistogram(3));
        try (HttpConnections connections =
                HttpConnections.open(pairs.stream().map(Destination::port).toList())) {
            List<OpenLoop.Sender> senders = new ArrayList<>();
            for (int i = 0; i < pairs.size(); i++) {
                Http http = connections.all().get(i);
                Ring<byte[]> requests = request.apply(pairs.get(i));
                Histogram own = latencies.get(i % 2);
                senders.add(startNs -> {
                    Http.Answer unused = http.expect(status, requests.next());
                    own.recordValue(System.nanoTime() - startNs);
                });
            }
            Histogram unused = OpenLoop.run(
                    senders,
                    DELAYED_PER_SECOND,
                    options.rounds() * options.times().seconds());
        }
        double direct = latencies.get(0).getValueAtPercentile(50) / 1e6;
        double forwarded = latencies.get(1).getValueAtPercentile(50) / 1e6;
        table.row(
                title,
                Unit.MILLISECONDS.shown(direct),
                Unit.MILLISECONDS.shown(forwarded),
                Unit.MILLISECONDS.shown(forwarded - direct));
    }
}
