package dev.tidemark.loadtest.compare;

import dev.tidemark.loadtest.Throughput;
import dev.tidemark.loadtest.compare.AgedReport.Age;
import dev.tidemark.loadtest.compare.AgedReport.Row;
import dev.tidemark.loadtest.system.NatsServer;
import dev.tidemark.loadtest.system.ProcessFigures;
import dev.tidemark.loadtest.system.Tidemark;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.stream.IntStream;

/** The costs of a fleet of slow devices by its age. Each system and age has a data directory, on which servers start in turns. */
final class AgedRun {
    /** Filling isn't timed, and waits for fsyncs much of the time. */
    private static final int FILLED_AT_ONCE = 3;

    private final CompareOptions options;
    private final Map<Row, AgedStore> stores = new LinkedHashMap<>();
    private final Queue<Meter.Step> fills = new ConcurrentLinkedQueue<>();
    private final Map<Row, AgedStore.Footprint> footprints = new ConcurrentHashMap<>();
    private final Map<Row, AgedTier> tiers = new ConcurrentHashMap<>();

    AgedRun(CompareOptions options) {
        this.options = options;
    }

    String run() throws IOException, InterruptedException {
        if (!ProcessFigures.areHere()) {
            throw new IOException("--aged needs Linux, for the CPU time of processes");
        }
        long nowMs = System.currentTimeMillis();
        CompareOptions.Aged size = options.aged();
        AgedFleet young = AgedFleet.of(options.payload(), size.devices(), options.streams(), size.youngDays(), nowMs);
        AgedFleet aged = AgedFleet.of(options.payload(), size.devices(), options.streams(), size.days(), nowMs);
        int maxAgeDays = aged.days() + 1;
        List<Row> ages = List.of(
                new Row(Side.TIDEMARK.title(), Age.YOUNG, young), new Row(Side.TIDEMARK.title(), Age.AGED, aged));
        for (Row row : ages) {
            addBuild(row, options.server(), maxAgeDays);
        }
        AgedFleet dense = aged.dense();
        add(new Row(Side.TIDEMARK.title(), Age.DENSE, dense), new AgedTidemark(dense, options.server()));
        stores.put(new Row(Side.TIDEMARK.title(), Age.CONTROL, aged), store(ages.get(1)));
        for (Row row : options.hasOld() ? ages : List.<Row>of()) {
            addBuild(row.of(Side.OLDER.title()), options.build(options.old()), maxAgeDays);
        }
        String nats = addNats(ages);
        fill();
        AgedReport report = new AgedReport(List.copyOf(stores.keySet()), footprints, tiers, turns());
        return report.text(maxAgeDays) + "\nEach device had all its events. " + nats + "\n";
    }

    private void add(Row row, AgedStore store) {
        stores.put(row, store);
        fills.add(announced(row.title(), () -> footprints.put(row, store.fill())));
    }

    private void addBuild(Row row, Tidemark.Start start, int maxAgeDays) throws IOException {
        add(row, new AgedTidemark(row.fleet(), start));
        fills.add(announced(
                row.title() + ", with a tier",
                () -> tiers.put(row, AgedTier.measure(row.fleet().tenth(), start, maxAgeDays))));
    }

    /** Gives a sentence for the report. */
    private String addNats(List<Row> ages) throws IOException, InterruptedException {
        String missing = options.peers().contains("nats") ? NatsServer.missing(false) : "not in --peers";
        if (!missing.isEmpty()) {
            System.out.println("left out: " + AgedReport.NATS + ": " + missing);
            return "NATS was left out: " + missing + ".";
        }
        for (Row row : ages) {
            add(row.of(AgedReport.NATS), new AgedNats(row.fleet(), options));
        }
        return "NATS is " + NatsServer.version() + ".";
    }

    private static Meter.Step announced(String title, Meter.Step fill) {
        return () -> System.out.printf(Locale.ROOT, "filled in %.0f s: %s%n", QuietStreams.seconds(fill), title);
    }

    private void fill() throws IOException, InterruptedException {
        Throughput.onThreads(IntStream.range(0, FILLED_AT_ONCE).boxed().toList(), thread -> {
            for (Meter.Step next = fills.poll(); next != null; next = fills.poll()) {
                try {
                    next.run();
                } catch (IOException e) {
                    fills.clear();
                    throw e;
                }
            }
        });
    }

    /** Each round has the opposite order of the one before. The last one checks the events, once for each directory. */
    private InTurns<Row, AgedStore.Costs> turns() throws IOException, InterruptedException {
        Map<Row, List<AgedStore.Costs>> all = new HashMap<>();
        List<Row> order = new ArrayList<>(stores.keySet());
        int rounds = options.rounds();
        for (int round = 1; round <= rounds; round++) {
            for (Row row : order) {
                AgedStore.Costs costs = store(row).turn(round == rounds && row.age() != Age.CONTROL);
                all.computeIfAbsent(row, first -> new ArrayList<>()).add(costs);
                System.out.printf(
                        Locale.ROOT, "round %d of %d, %s: %.2f CPU s%n", round, rounds, row.title(), costs.all());
            }
            Collections.reverse(order);
        }
        return new InTurns<>(all);
    }

    private AgedStore store(Row row) {
        return Objects.requireNonNull(stores.get(row));
    }
}
