package dev.tidemark.loadtest.compare.clients;

import dev.tidemark.loadtest.compare.measure.CompareOptions;
import dev.tidemark.loadtest.compare.measure.InTurns;
import dev.tidemark.loadtest.compare.measure.Times;
import dev.tidemark.loadtest.compare.report.Table;
import dev.tidemark.loadtest.compare.report.Unit;
import dev.tidemark.loadtest.system.DurableStreamsServer;
import dev.tidemark.loadtest.system.Tidemark;
import java.io.IOException;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.Map;

/**
 * The Durable Streams protocol: Tidemark beside the protocol's server for Node, and beside its own route.
 *
 * <p>{@code --protocol} sends the same requests to {@code /v1/stream/…} of Tidemark and of the protocol's server for
 * Node, which keeps its streams in files. Both fsync before they acknowledge. The control is Tidemark again.
 *
 * <ul>
 *   <li><b>single appends</b>: a closed loop with 50 connections; also to Tidemark's own route, and with three times
 *       the rounds.
 *   <li><b>catch-up reads</b>: one reader reads 20,000 events from the start until {@code Stream-Up-To-Date}, again
 *       and again.
 *   <li><b>1,000 SSE readers</b>: one writer appends batches of 10, at most 100 events ahead of the slowest reader.
 *       Each reader must get each event once.
 * </ul>
 */
public final class ProtocolRun {
    private static final String FACE = "Tidemark";

    private interface Load {
        double perSecond(Times times) throws IOException;
    }

    private final CompareOptions options;
    private final Table table = new Table("load", "events/s", "beside", "its events/s", "ratio");

    public ProtocolRun(CompareOptions options) {
        this.options = options;
    }

    public String run() throws IOException, InterruptedException {
        Path installed = options.build().resolve("durable-streams");
        String missing = DurableStreamsServer.missing(installed);
        if (!missing.isEmpty()) {
            throw new IOException(missing);
        }
        try (Tidemark tidemark = Tidemark.start(options.build(options.jar()));
                DurableStreamsServer node = DurableStreamsServer.start(installed, options.data())) {
            ProtocolLoads ours = new ProtocolLoads(tidemark.port(), options.payload());
            ProtocolLoads theirs = new ProtocolLoads(node.port(), options.payload());
            Load ownRoute = times -> ours.appends("/v1/streams/own/events", 201, times);
            // Their difference is smaller than the noise of a few turns.
            measure(
                    "single appends",
                    3 * options.rounds(),
                    ours::appends,
                    theirs::appends,
                    Map.of("Tidemark's own route", ownRoute));
            measure("catch-up reads", options.rounds(), ours::catchUps, theirs::catchUps, Map.of());
            measure("1,000 SSE readers", options.rounds(), ours::deliveries, theirs::deliveries, Map.of());
        }
        return "The server for Node is " + DurableStreamsServer.version(installed)
                + ". Figures are medians, with the lowest and highest ratio in brackets.\n\n" + table;
    }

    private void measure(String title, int rounds, Load face, Load node, Map<String, Load> others)
            throws IOException, InterruptedException {
        Map<String, Load> loads = new LinkedHashMap<>();
        loads.put(FACE, face);
        loads.putAll(others);
        loads.put("the server for Node", node);
        for (Load load : loads.values()) {
            // Node compiles sooner than a JVM.
            double unused = load.perSecond(
                    new Times(0, load.equals(node) ? 1 + options.jitSeconds() / 3 : options.jitSeconds()));
        }
        loads.put("the same again (control)", face);
        InTurns<String, Double> turns = InTurns.measure(
                rounds, loads.keySet(), side -> loads.getOrDefault(side, face).perSecond(options.times()));
        loads.keySet().stream()
                .skip(1)
                .forEach(side -> table.row(
                        title,
                        Unit.EVENTS.number(turns.median(FACE, rate -> rate)),
                        side,
                        Unit.EVENTS.number(turns.median(side, rate -> rate)),
                        turns.ratios(FACE, side, rate -> rate).shown()));
    }
}
