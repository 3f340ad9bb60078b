package dev.tidemark.loadtest.compare.aged;

import dev.tidemark.loadtest.Throughput;
import dev.tidemark.loadtest.compare.aged.AgedReport.Age;
import dev.tidemark.loadtest.compare.aged.AgedReport.Row;
import dev.tidemark.loadtest.compare.measure.CompareOptions;
import dev.tidemark.loadtest.compare.measure.InTurns;
import dev.tidemark.loadtest.compare.measure.Meter;
import dev.tidemark.loadtest.compare.report.Side;
import dev.tidemark.loadtest.compare.streams.QuietStreams;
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

/**
 * The costs of a fleet of slow devices by its age. Each system and age has a data directory, on which servers start
 * in turns.
 *
 * <p>{@code --aged} measures {@code --devices} streams with 24 events a day at the two ages of {@code --days}:
 * <i>young</i> and <i>aged</i>. The <i>dense</i> fleet has the aged one's events in a tenth of the days. Each system
 * and fleet has its own data directory. Servers have default settings, and {@code --streams} quiet streams without
 * events: 1,000 of them turn on the shared queue. {@code --old} needs a build with that queue. The run needs Linux,
 * and about 1 GB of disk.
 *
 * <ul>
 *   <li><b>history</b>: Each device imports 24 events a request, with ids up to last midnight, and waits for their
 *       fold.
 *   <li><b>disk</b>: Allocated blocks by {@code du}, after a clean stop. The devices' folders are divided by all
 *       events, although the newest lie in the shared queue. {@code reported} is the sum of the devices' {@code
 *       archive_bytes}, which includes those newest events.
 *   <li><b>a turn</b>: The server starts after a clean stop. Each device gets a tail of 10 events, and then an
 *       append with {@code ack=archived}. Each step lasts until the server and its Redis use less than a tenth of a
 *       core. The heap is then measured after a full GC. The control is the aged fleet again.
 *   <li><b>tier</b>: A tenth of the devices, with a folder as the tier and {@code young_bytes: 64KiB}. {@code
 *       archive_max_age} is one day above the greater age, so nothing expires. Only the devices' objects count,
 *       without replaced segments.
 *   <li><b>NATS</b>: One stream with a subject for each device, and default settings. Its whole store counts as
 *       folders. Its tail is the subject's last message.
 * </ul>
 *
 * <p>In the last round, each device must have exactly its events; for NATS, their number. The method has these
 * limits:
 *
 * <ul>
 *   <li><b>Real devices fold each event by itself.</b> So they fill their share of the queue sooner, move to their
 *       folders more often, and may take more bytes for an event. They also have producers, and an hour of events in
 *       Redis.
 *   <li><b>A year passes in a minute.</b> Work that goes by the clock, such as the queue's compaction, runs less
 *       often than in a real year. Moves come some days late, so the number of daily files varies between runs. NATS
 *       gives all events today's time.
 *   <li><b>Files are in the page cache, and each JVM is new.</b> The JVM and the quiet streams take seconds of a
 *       start at any age. More {@code --devices} show the share of the age better.
 * </ul>
 */
public final class AgedRun {
    /** Filling isn't timed, and waits for fsyncs much of the time. */
    private static final int FILLED_AT_ONCE = 3;

    private final CompareOptions options;
    private final Map<Row, AgedStore> stores = new LinkedHashMap<>();
    private final Queue<Meter.Step> fills = new ConcurrentLinkedQueue<>();
    private final Map<Row, AgedStore.Footprint> footprints = new ConcurrentHashMap<>();
    private final Map<Row, AgedTier> tiers = new ConcurrentHashMap<>();

    public AgedRun(CompareOptions options) {
        this.options = options;
    }

    public String run() throws IOException, InterruptedException {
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
