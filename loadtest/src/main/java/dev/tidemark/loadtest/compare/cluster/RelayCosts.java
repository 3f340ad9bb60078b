package dev.tidemark.loadtest.compare.cluster;

import dev.tidemark.loadtest.Events;
import dev.tidemark.loadtest.Ring;
import dev.tidemark.loadtest.compare.measure.CompareOptions;
import dev.tidemark.loadtest.compare.measure.Destination;
import dev.tidemark.loadtest.compare.measure.FanOut;
import dev.tidemark.loadtest.compare.measure.HttpConnections;
import dev.tidemark.loadtest.compare.measure.InTurns;
import dev.tidemark.loadtest.compare.report.Table;
import dev.tidemark.loadtest.compare.report.Unit;
import dev.tidemark.loadtest.driver.Subscribers;
import dev.tidemark.loadtest.system.CpuUse;
import dev.tidemark.loadtest.system.Deployment;
import java.io.IOException;
import java.util.List;
import java.util.function.ToDoubleFunction;

/**
 * CPU time of relays, from the differences between turns with the same appends: without subscribers, with one on each of the two nodes
 * that don't own the stream, and with many there.
 */
final class RelayCosts {
    private static final int RELAYS = 2;
    private static final int CONNECTIONS = 8;

    /** @param many subscribers on each relay, few enough for two cores */
    private record Load(String title, int requestsPerSecond, int batch, int many) {}

    private static final List<Load> LOADS = List.of(
            new Load("500 events/s, one a request", 500, 1, 31),
            new Load("10,000 events/s in batches of 100", 100, 100, 31));

    private final CompareOptions options;
    private final Deployment cluster;

    /** Belongs to the first node. */
    private final Destination stream;

    RelayCosts(CompareOptions options, Deployment cluster) throws IOException {
        this.options = options;
        this.cluster = cluster;
        int owner = cluster.ports().get(0);
        stream = new Destination(owner, cluster.createAt(owner, "relayed", Destination.SETTINGS), -1);
    }

    Table run() throws IOException, InterruptedException {
        Table table = new Table(
                "load",
                "the owner, without subscribers",
                "the owner, for each relay",
                "a relay with one subscriber",
                "each further subscriber");
        ToDoubleFunction<CpuUse> owner = use -> use.withoutCompilers(0);
        ToDoubleFunction<CpuUse> relays = use -> use.withoutCompilers(1) + use.withoutCompilers(2);
        for (Load load : LOADS) {
            CpuUse unused = turn(load, load.many, 2 * options.times().warmUpSeconds());
            InTurns<Integer, CpuUse> micros = InTurns.measure(
                    (options.rounds() + 1) / 2,
                    List.of(0, 1, load.many),
                    subscribers -> turn(load, subscribers, options.times().seconds()));
            double further = micros.median(load.many, relays) - micros.median(1, relays);
            table.row(
                    load.title,
                    Unit.MICROSECONDS.shown(micros.median(0, owner)),
                    Unit.MICROSECONDS.shown((micros.median(1, owner) - micros.median(0, owner)) / RELAYS),
                    Unit.MICROSECONDS.shown((micros.median(1, relays) - micros.median(0, relays)) / RELAYS),
                    Unit.MICROSECONDS.shown(further / RELAYS / (load.many - 1)));
        }
        return table;
    }

    /** CPU time for each appended event, until every subscriber has all events. */
    private CpuUse turn(Load load, int subscribers, int seconds) throws IOException, InterruptedException {
        Events payload = options.payload();
        Ring<byte[]> appends = stream.appends(payload, load.batch);
        Subscribers.Talk talk = FanOut.talk(stream.path("subscribe?after=latest"), payload);
        try (Subscribers first = Subscribers.open(cluster.ports().get(1), subscribers, talk);
                Subscribers second = Subscribers.open(cluster.ports().get(2), subscribers, talk);
                HttpConnections connections = HttpConnections.open(stream.port(), CONNECTIONS)) {
            long payloadsBefore = cluster.linkPayloads();
            CpuUse before = cluster.cpuSeconds();
            long events = load.batch
                    * ClusterAppends.send(connections.senders(201, appends), load.requestsPerSecond, seconds);
            first.awaitEach(events);
            second.awaitEach(events);
            CpuUse micros = cluster.cpuSeconds().microsSince(before, events);
            System.out.println("    " + load.title + ", " + subscribers + " subscribers a relay: " + events
                    + " events, " + (cluster.linkPayloads() - payloadsBefore) + " fetched by relays");
            return micros;
        }
    }
}
