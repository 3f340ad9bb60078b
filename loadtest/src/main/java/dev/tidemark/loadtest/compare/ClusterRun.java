package dev.tidemark.loadtest.compare;

import dev.tidemark.loadtest.Http;
import dev.tidemark.loadtest.OpenLoop;
import dev.tidemark.loadtest.Payloads;
import dev.tidemark.loadtest.Throughput;
import dev.tidemark.loadtest.system.Deployment;
import java.io.IOException;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.atomic.LongAdder;
import java.util.stream.IntStream;
import org.HdrHistogram.ConcurrentHistogram;
import org.HdrHistogram.Histogram;

/** Costs of a cluster beside a single server: CPU time for each event, and the delay of a request that a node forwards. */
final class ClusterRun {
    private static final int NODES = 3;
    private static final int STREAMS = 20;
    private static final int DELAYED_PER_SECOND = 500;
    /** Each load comes for so many times {@code --warm-up} before anything counts: until then the JVMs compile. */
    private static final int WARM_UPS = 30;

    /** Events that fill 32 MiB of an archive, after which a stream is uploaded. */
    private static final int UPLOAD_EVENTS = 110_000;

    private static final String METHOD = """
            Open loop over %d streams; medians of turns. CPU time is that of the JVMs, without Redis.
            All servers have `redis.replicas: 1`, and a directory as a required tier.
            A turn with batches lasts until each stream was uploaded once. Delays are measured at %d requests/s.
            """.formatted(STREAMS, DELAYED_PER_SECOND);

    /** The events of a second, and how many share a request. */
    private enum Load {
        BATCHES("30,000 events/s in batches of 100", 300, 100),
        SINGLE("1,000 events/s, one a request", 1_000, 1),
        MANY_SINGLE("3,000 events/s, one a request", 3_000, 1);

        private final String title;
        private final int requestsPerSecond;
        private final int batch;

        Load(String title, int requestsPerSecond, int batch) {
            this.title = title;
            this.requestsPerSecond = requestsPerSecond;
            this.batch = batch;
        }
    }

    /** The servers that get the load. */
    private enum Target {
        SINGLE("a single server"),
        APART("control: three single servers"),
        ANY_NODE("three nodes, a random one"),
        OWNER("three nodes, the owner");

        private final String title;

        Target(String title) {
            this.title = title;
        }
    }

    private final CompareOptions options;
    private final Map<Target, Deployment> deployments = new EnumMap<>(Target.class);

    ClusterRun(CompareOptions options) {
        this.options = options;
    }

    /** Gives the part of the results. */
    String run(String head) throws IOException, InterruptedException {
        String fsync = options.fsyncs().get(0);
        try (Deployment single = Deployment.replicated(options.server(), fsync, 1, false);
                Deployment apart = Deployment.replicated(options.server(), fsync, NODES, false);
                Deployment cluster = Deployment.replicated(options.server(), fsync, NODES, true)) {
            deployments.putAll(Map.of(
                    Target.SINGLE, single, Target.APART, apart, Target.ANY_NODE, cluster, Target.OWNER, cluster));
            for (Target target : beside(Target.ANY_NODE)) {
                create(target);
            }
            return head + "\n" + METHOD + "\n" + cpuTimes() + "\n" + delays(cluster);
        }
    }

    /**
     * Makes the streams, each with another length. Otherwise all would be uploaded in the same turn, and the median would leave that work out.
     */
    private void create(Target target) throws IOException {
        for (int stream = 0; stream < STREAMS; stream++) {
            try (Http http = new Http(ports(target, stream).get(0))) {
                byte[] batch = append(stream, Load.BATCHES.batch);
                for (int events = 0; events <= stream * UPLOAD_EVENTS / STREAMS; events += Load.BATCHES.batch) {
                    Http.Answer unused = http.expect(201, batch);
                }
            }
        }
    }

    /** A way to use the cluster, and the targets that it is compared with. */
    private static List<Target> beside(Target cluster) {
        return List.of(Target.SINGLE, Target.APART, cluster);
    }

    /** Gives a load to some targets at the same time. */
    private void warmUp(Load load, List<Target> targets) throws IOException, InterruptedException {
        System.out.println("    warm-up: " + load.title);
        Throughput.onThreads(targets, target -> {
            try (HttpConnections connections = connections(target)) {
                Histogram unused = OpenLoop.run(
                        senders(connections, load),
                        load.requestsPerSecond,
                        WARM_UPS * options.times().warmUpSeconds());
            }
        });
    }

    // ---- CPU time

    /** CPU time for each event. */
    private record Micros(double all, double withoutCompilers) {}

    private Table cpuTimes() throws IOException, InterruptedException {
        Table table = new Table("load", "sent to", "CPU time an event", "beside a single server", "without compilers");
        warmUp(Load.SINGLE, beside(Target.ANY_NODE));
        for (Target target : List.of(Target.SINGLE, Target.ANY_NODE)) {
            warmUp(Load.BATCHES, List.of(target));
        }
        rows(table, Load.BATCHES, List.of(Target.SINGLE, Target.ANY_NODE, Target.OWNER));
        warmUp(Load.SINGLE, beside(Target.OWNER));
        rows(table, Load.SINGLE, List.of(Target.values()));
        rows(table, Load.MANY_SINGLE, beside(Target.OWNER));
        return table;
    }

    private void rows(Table table, Load load, List<Target> targets) throws IOException, InterruptedException {
        // Uploads are a third of the work for batches, and come in bursts. So each turn has one of every stream.
        boolean batches = load == Load.BATCHES;
        int seconds = batches
                ? UPLOAD_EVENTS * STREAMS / (load.requestsPerSecond * load.batch)
                : options.times().seconds();
        int rounds = batches ? (options.rounds() + 1) / 2 : options.rounds();
        InTurns<Target, Micros> micros = InTurns.measure(rounds, targets, target -> cpuMicros(target, load, seconds));
        for (Target target : targets) {
            InTurns.Ratios ratios = micros.ratios(target, Target.SINGLE, Micros::all);
            table.row(
                    target == Target.SINGLE ? load.title : "",
                    target.title,
                    Unit.MICROSECONDS.shown(micros.median(target, Micros::all)),
                    target == Target.SINGLE ? "" : ratios.shown(),
                    target == Target.SINGLE
                            ? ""
                            : micros.ratios(target, Target.SINGLE, Micros::withoutCompilers)
                                    .shown());
        }
    }

    /** The CPU time of all the target's servers for each event. */
    private Micros cpuMicros(Target target, Load load, int seconds) throws IOException, InterruptedException {
        Deployment deployment = Objects.requireNonNull(deployments.get(target));
        try (HttpConnections connections = connections(target)) {
            LongAdder requests = new LongAdder();
            List<OpenLoop.Sender> senders = new ArrayList<>();
            for (OpenLoop.Sender sender : senders(connections, load)) {
                senders.add(startNs -> {
                    sender.send(startNs);
                    requests.increment();
                });
            }
            double before = deployment.cpuSeconds();
            double compiledBefore = deployment.compilerSeconds();
            Histogram latencies = OpenLoop.run(senders, load.requestsPerSecond, seconds);
            double events = (double) requests.sum() * load.batch;
            double micros = (deployment.cpuSeconds() - before) * 1e6 / events;
            double compiling = (deployment.compilerSeconds() - compiledBefore) * 1e6 / events;
            System.out.printf(
                    Locale.ROOT,
                    "    %-34s %-48s %.2f µs of CPU (compilers %.2f), p50 %.3f ms%n",
                    load.title,
                    target.title,
                    micros,
                    compiling,
                    latencies.getValueAtPercentile(50) / 1e6);
            return new Micros(micros, micros - compiling);
        }
    }

    /** For each stream, connections to all servers that its requests go to. */
    private HttpConnections connections(Target target) throws IOException {
        List<Integer> ports = new ArrayList<>();
        for (int stream = 0; stream < STREAMS; stream++) {
            ports.addAll(ports(target, stream));
        }
        return HttpConnections.open(ports);
    }

    private List<Integer> ports(Target target, int stream) throws IOException {
        Deployment deployment = Objects.requireNonNull(deployments.get(target));
        return switch (target) {
            case OWNER -> List.of(deployment.ownerPort(name(stream)));
            case APART -> List.of(deployment.ports().get(stream % NODES));
            case SINGLE, ANY_NODE -> deployment.ports();
        };
    }

    /** One sender for each stream. */
    private static List<OpenLoop.Sender> senders(HttpConnections connections, Load load) {
        return IntStream.range(0, STREAMS)
                .mapToObj(stream -> own(connections, stream).randomSender(201, append(stream, load.batch)))
                .toList();
    }

    private static String name(int stream) {
        return "cluster-" + stream;
    }

    private static byte[] append(int stream, int events) {
        return Http.request(
                "POST", "/v1/streams/" + name(stream) + "/events", "application/x-ndjson", Payloads.lines(events));
    }

    /** The connections of one stream. */
    private static HttpConnections own(HttpConnections all, int stream) {
        return all.part(stream, all.all().size() / STREAMS);
    }

    // ---- delay

    private Table delays(Deployment cluster) throws IOException, InterruptedException {
        Table table = new Table("request", "to the owner, p50", "forwarded, p50", "longer");
        delay(table, cluster, "append of one event", 201, stream -> append(stream, 1));
        delay(table, cluster, "tail of 10", 200, stream -> Http.get("/v1/streams/" + name(stream) + "/tail?n=10"));
        return table;
    }

    /** Makes the request for a stream. */
    private interface Request {
        byte[] of(int stream);
    }

    /** Each stream has a connection to its owner and one to another node. Their requests alternate. */
    private void delay(Table table, Deployment cluster, String title, int status, Request request)
            throws IOException, InterruptedException {
        List<Integer> ports = new ArrayList<>();
        for (int stream = 0; stream < STREAMS; stream++) {
            int owner = cluster.ownerPort(name(stream));
            ports.addAll(List.of(owner, cluster.forwardingPort(owner)));
        }
        List<Histogram> latencies = List.of(new ConcurrentHistogram(3), new ConcurrentHistogram(3));
        try (HttpConnections connections = HttpConnections.open(ports)) {
            List<OpenLoop.Sender> senders = new ArrayList<>();
            for (int stream = 0; stream < STREAMS; stream++) {
                for (OpenLoop.Sender sender : own(connections, stream).senders(status, request.of(stream))) {
                    Histogram own = latencies.get(senders.size() % 2);
                    senders.add(startNs -> {
                        sender.send(startNs);
                        own.recordValue(System.nanoTime() - startNs);
                    });
                }
            }
            Histogram unused = OpenLoop.run(
                    senders,
                    DELAYED_PER_SECOND,
                    options.rounds() * options.times().seconds());
        }
        double[] p50 = latencies.stream()
                .mapToDouble(each -> each.getValueAtPercentile(50) / 1e6)
                .toArray();
        double longer = p50[1] - p50[0];
        table.row(
                title,
                Unit.MILLISECONDS.shown(p50[0]),
                Unit.MILLISECONDS.shown(p50[1]),
                Unit.MILLISECONDS.shown(longer));
        System.out.printf(Locale.ROOT, "    %-34s p50 %.3f ms, forwarded %.3f ms%n", title, p50[0], p50[1]);
    }
}
