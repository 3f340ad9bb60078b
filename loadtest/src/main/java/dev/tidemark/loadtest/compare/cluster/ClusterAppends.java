package dev.tidemark.loadtest.compare.cluster;

import dev.tidemark.loadtest.Events;
import dev.tidemark.loadtest.Http;
import dev.tidemark.loadtest.OpenLoop;
import dev.tidemark.loadtest.Ring;
import dev.tidemark.loadtest.Throughput;
import dev.tidemark.loadtest.compare.measure.CompareOptions;
import dev.tidemark.loadtest.compare.measure.Destination;
import dev.tidemark.loadtest.compare.measure.HttpConnections;
import dev.tidemark.loadtest.compare.measure.InTurns;
import dev.tidemark.loadtest.compare.report.Table;
import dev.tidemark.loadtest.compare.report.Unit;
import dev.tidemark.loadtest.system.CpuUse;
import dev.tidemark.loadtest.system.Deployment;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import org.HdrHistogram.Histogram;

/** CPU time of appends in a cluster, beside that of three single servers with the same load. */
final class ClusterAppends {
    /** Streams of a target, or members of its one stream. */
    private static final int STREAMS = Deployment.SHARDS;

    /** Connections that send single appends to each of them. */
    private static final int CONNECTIONS = 4;

    private static final int BATCHES_PER_SECOND = 300;
    private static final int FEW_PER_SECOND = 1_000;
    private static final int MANY_PER_SECOND = 3_000;

    /** Single appends come for so many times {@code --warm-up} before anything counts: until then the JVMs compile. */
    private static final int WARM_UPS = 20;

    /** The same for batches, which each target gets alone. Every producer must have learnt its owner by then. */
    private static final int BATCH_WARM_UPS = 4;

    /** The servers that get a load, its streams there, and the single appends and the producers of each stream. */
    private record Target(
            String title,
            Deployment deployment,
            List<Destination> streams,
            List<Ring<byte[]>> appends,
            List<Producers> producers) {
        static Target of(String title, Deployment deployment, List<Destination> streams, Events events) {
            List<Producers> producers = IntStream.range(0, STREAMS)
                    .mapToObj(i -> new Producers("producer-" + i, streams.get(i), events))
                    .toList();
            List<Ring<byte[]>> appends =
                    streams.stream().map(stream -> stream.appends(events, 1)).toList();
            return new Target(title, deployment, streams, appends, producers);
        }

        Target named(String other) {
            return new Target(other, deployment, streams, appends, producers);
        }
    }

    private final CompareOptions options;
    private final Target singles;
    private final Target control;
    private final Target ordinary;
    private final Target spread;
    private final Target forwarded;

    private final Table costs = new Table(
            "load",
            "sent to",
            "servers, CPU time an event",
            "beside single servers",
            "without compilers",
            "primaries, CPU time an event");

    ClusterAppends(CompareOptions options, Deployment apart, Deployment cluster) throws IOException {
        this.options = options;
        Events events = options.payload();
        singles = Target.of("three single servers", apart, ordinaryStreams(apart), events);
        control = singles.named("control: the same again");
        ordinary = Target.of("ordinary streams, the owner", cluster, ordinaryStreams(cluster), events);
        List<Integer> owners = cluster.createSpread("spread", STREAMS);
        List<Destination> members = IntStream.range(0, STREAMS)
                .mapToObj(member -> new Destination(owners.get(member), "spread", member))
                .toList();
        spread = Target.of("a spread stream, the owner", cluster, members, events);
        forwarded = Target.of(
                "a spread stream, another node",
                cluster,
                members.stream()
                        .map(member -> member.at(cluster.forwardingPort(member.port())))
                        .toList(),
                events);
    }

    /** Makes equally many streams on each server. */
    private static List<Destination> ordinaryStreams(Deployment deployment) throws IOException {
        List<Destination> streams = new ArrayList<>();
        for (int i = 0; i < STREAMS; i++) {
            int port = deployment.ports().get(i % Deployment.SERVERS);
            streams.add(new Destination(port, deployment.createAt(port, "stream-" + i, Destination.SETTINGS), -1));
        }
        return streams;
    }

    /** The cluster's ordinary streams, at their owners. */
    List<Destination> ordinaryStreams() {
        return ordinary.streams;
    }

    /** @param shardsOfPrimaries number of shards that each Redis primary has */
    String run(List<Integer> shardsOfPrimaries) throws IOException, InterruptedException {
        int warmUp = options.times().warmUpSeconds();
        int seconds = options.times().seconds();
        int fewerRounds = (options.rounds() + 1) / 2;
        // Each deployment gets the same number of appends, so that neither is compiled further.
        Throughput.onThreads(List.of(singles, ordinary, spread, forwarded), target -> {
            int perSecond = target.equals(singles) ? MANY_PER_SECOND : FEW_PER_SECOND;
            CpuUse unused = singleAppends(target, perSecond, WARM_UPS * warmUp, true);
        });
        for (int perSecond : new int[] {MANY_PER_SECOND, FEW_PER_SECOND}) {
            boolean many = perSecond == MANY_PER_SECOND;
            List<Target> targets = List.of(singles, control, ordinary, spread, forwarded);
            rows(
                    String.format(Locale.ROOT, "%,d events/s, one a request", perSecond),
                    InTurns.measure(
                            many ? options.rounds() : fewerRounds,
                            many ? targets : targets.subList(0, 4),
                            target -> told(target, singleAppends(target, perSecond, seconds, false))));
        }
        for (Target target : List.of(singles, spread)) {
            CpuUse unused = batches(target, BATCH_WARM_UPS * warmUp);
        }
        InTurns<Target, CpuUse> batches = InTurns.measure(
                fewerRounds, List.of(singles, control, spread), target -> told(target, batches(target, seconds)));
        rows(
                String.format(
                        Locale.ROOT,
                        "%,d events/s in batches of %d",
                        BATCHES_PER_SECOND * Producers.BATCH,
                        Producers.BATCH),
                batches);
        return costs + "\n" + shares(batches, shardsOfPrimaries);
    }

    private void rows(String load, InTurns<Target, CpuUse> micros) {
        for (Target target : micros.figures().keySet()) {
            boolean first = target.equals(singles);
            costs.row(
                    first ? load : "",
                    target.title,
                    Unit.MICROSECONDS.shown(micros.median(target, CpuUse::allServers)),
                    first
                            ? ""
                            : micros.ratios(target, singles, CpuUse::allServers).shown(),
                    first
                            ? ""
                            : micros.ratios(target, singles, CpuUse::allServersWithoutCompilers)
                                    .shown(),
                    Unit.MICROSECONDS.shown(micros.median(target, CpuUse::allPrimaries)));
        }
    }

    private Table shares(InTurns<Target, CpuUse> batches, List<Integer> shardsOfPrimaries) {
        Table table = new Table("batches into the spread stream", "first", "second", "third");
        row(
                table,
                "share of the nodes' CPU time",
                i -> Unit.PERCENT.shown(batches.median(spread, use -> use.serverPercent(i))));
        row(
                table,
                "share of the primaries' CPU time",
                i -> Unit.PERCENT.shown(batches.median(spread, use -> use.primaryPercent(i))));
        row(table, "members on the primary", i -> String.valueOf(shardsOfPrimaries.get(i)));
        return table;
    }

    private static void row(Table table, String title, IntFunction<String> cell) {
        table.row(title, cell.apply(0), cell.apply(1), cell.apply(2));
    }

    // ---- turns

    /** @param cold true in the warm-up, where six JVMs that compile may answer an append with 503 */
    private static CpuUse singleAppends(Target target, int perSecond, int seconds, boolean cold)
            throws IOException, InterruptedException {
        List<Destination> lanes = IntStream.range(0, STREAMS * CONNECTIONS)
                .mapToObj(lane -> target.streams.get(lane % STREAMS))
                .toList();
        try (HttpConnections connections =
                HttpConnections.open(lanes.stream().map(Destination::port).toList())) {
            List<OpenLoop.Sender> senders = new ArrayList<>();
            for (int lane = 0; lane < lanes.size(); lane++) {
                Http http = connections.all().get(lane);
                Ring<byte[]> appends = target.appends.get(lane % STREAMS);
                senders.add(startNs -> {
                    Http.Answer answer = http.send(appends.next());
                    if (answer.status() != 201 && !(cold && answer.status() == 503)) {
                        throw new IOException(
                                target.title + ": an append got " + answer.status() + ": " + answer.text());
                    }
                });
            }
            CpuUse before = target.deployment.cpuSeconds();
            long events = send(senders, perSecond, seconds);
            return target.deployment.cpuSeconds().microsSince(before, events);
        }
    }

    private static CpuUse batches(Target target, int seconds) throws IOException, InterruptedException {
        List<Integer> servers = target.deployment.ports();
        List<Integer> ports =
                target.streams.stream().flatMap(stream -> servers.stream()).toList();
        try (HttpConnections connections = HttpConnections.open(ports)) {
            List<OpenLoop.Sender> senders = IntStream.range(0, STREAMS)
                    .mapToObj(i -> target.producers.get(i).sender(servers, connections.part(i, servers.size())))
                    .toList();
            CpuUse before = target.deployment.cpuSeconds();
            long events = send(senders, BATCHES_PER_SECOND, seconds) * Producers.BATCH;
            upload(target);
            return target.deployment.cpuSeconds().microsSince(before, events);
        }
    }

    /** Uploads are a third of the work for batches, and come in bursts. So each turn ends with the upload of its own events. */
    private static void upload(Target target) throws IOException {
        for (Destination stream : target.streams) {
            if (stream.member() <= 0) {
                try (Http http = new Http(stream.port())) {
                    Http.Answer unused = http.expect(200, Http.request("POST", stream.path("fold"), "", new byte[0]));
                }
            }
        }
    }

    /** Runs an open loop, and counts its requests. */
    static long send(List<OpenLoop.Sender> senders, int perSecond, int seconds)
            throws IOException, InterruptedException {
        LongAdder requests = new LongAdder();
        List<OpenLoop.Sender> counted = new ArrayList<>();
        for (OpenLoop.Sender sender : senders) {
            counted.add(startNs -> {
                sender.send(startNs);
                requests.increment();
            });
        }
        Histogram unused = OpenLoop.run(counted, perSecond, seconds);
        return requests.sum();
    }

    private static CpuUse told(Target target, CpuUse micros) {
        System.out.printf(
                Locale.ROOT,
                "    %-32s %.2f µs of CPU, %.2f without compilers, primaries %.2f%n",
                target.title,
                micros.allServers(),
                micros.allServersWithoutCompilers(),
                micros.allPrimaries());
        return micros;
    }
}
