package dev.tidemark.loadtest.compare.aged;

import dev.tidemark.loadtest.compare.aged.AgedStore.Costs;
import dev.tidemark.loadtest.compare.aged.AgedStore.Footprint;
import dev.tidemark.loadtest.compare.measure.InTurns;
import dev.tidemark.loadtest.compare.report.Side;
import dev.tidemark.loadtest.compare.report.Table;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.function.ToDoubleFunction;
import java.util.stream.Stream;

/**
 * The report of an {@link AgedRun}.
 *
 * @param footprints of all rows but the control
 * @param tiers of the rows that were also filled with a tier, by a {@linkplain AgedFleet#tenth tenth} of their fleet
 */
record AgedReport(List<Row> rows, Map<Row, Footprint> footprints, Map<Row, AgedTier> tiers, InTurns<Row, Costs> costs) {
    static final String NATS = "NATS JetStream";

    private static final double MIB = 1 << 20;
    private static final double MS_PER_SECOND = 1e3;

    enum Age {
        YOUNG,
        AGED,
        /** The events of the aged fleet, in a tenth of its days. */
        DENSE,
        /** The aged fleet again. */
        CONTROL;

        String word() {
            return name().toLowerCase(Locale.ROOT);
        }
    }

    record Row(String system, Age age, AgedFleet fleet) {
        Row of(String otherSystem) {
            return new Row(otherSystem, age, fleet);
        }

        String title() {
            return system + ", " + age.word();
        }
    }

    String text(int maxAgeDays) {
        AgedFleet fleet = row(Side.TIDEMARK.title(), Age.AGED).fleet;
        return String.format(
                Locale.ROOT,
                """
                The fleet has %,d devices with %d events a day, and %,d quiet streams. The dense fleet has the events of the aged one \
                in a tenth of the days. The control is the aged fleet again.

                %s
                Times are CPU times without the JIT compilers, and medians of %d rounds.

                %s
                The aged fleet beside the dense one:

                %s
                With a tier, `archive_max_age: %dd` and %,d of the devices:

                %s""",
                fleet.devices(),
                AgedFleet.EVENTS_A_DAY,
                fleet.quiet(),
                disk(),
                Objects.requireNonNull(costs.figures().get(rows.get(0))).size(),
                times(),
                growth(),
                maxAgeDays,
                fleet.tenth().devices(),
                tier());
    }

    private Table disk() {
        Table table = table(
                "roll files for a device",
                "inodes for a device",
                "folders, B an event",
                "folders, MiB",
                "shared queue, MiB",
                "reported, MiB",
                "inodes in all");
        for (Row row : rows) {
            Footprint disk = footprints.get(row);
            if (disk != null) {
                add(
                        table,
                        row,
                        number(1, disk.rollFiles() / row.fleet.devices()),
                        number(1, disk.inodes() / row.fleet.devices()),
                        number(1, disk.bytes() / (double) row.fleet.events()),
                        number(1, disk.bytes() / MIB),
                        number(1, disk.queueBytes() / MIB),
                        number(1, disk.reportedBytes() / MIB),
                        number(0, disk.files()));
            }
        }
        return table;
    }

    private Table times() {
        Table table = table(
                "start, s",
                "first tail, ms",
                "first append, ms",
                "all, s",
                "all, of the young fleet",
                "JIT compilers, s",
                "heap, MiB");
        for (Row row : rows) {
            double msEach = MS_PER_SECOND / row.fleet.devices();
            add(
                    table,
                    row,
                    number(2, costs.median(row, Costs::start)),
                    number(2, costs.median(row, Costs::tails) * msEach),
                    number(2, costs.median(row, Costs::appends) * msEach),
                    number(2, costs.median(row, Costs::all)),
                    row.age == Age.YOUNG
                            ? ""
                            : costs.ratios(row, row(row.system, Age.YOUNG), Costs::all)
                                    .shown(),
                    number(2, costs.median(row, Costs::compilers)),
                    number(1, costs.median(row, Costs::heapBytes) / MIB));
        }
        return table;
    }

    private Table growth() {
        Row aged = row(Side.TIDEMARK.title(), Age.AGED);
        Row dense = row(aged.system, Age.DENSE);
        Table table = new Table("measure", "of the dense fleet", "the control, of the aged fleet");
        table.row("inodes of the devices", growth(aged, dense, Footprint::inodes), "");
        table.row("inodes of the archive", growth(aged, dense, Footprint::files), "");
        addGrowth(table, "heap", aged, dense, Costs::heapBytes);
        addGrowth(table, "CPU time of a start", aged, dense, Costs::start);
        addGrowth(table, "the same with tails and appends", aged, dense, Costs::all);
        return table;
    }

    private String growth(Row aged, Row dense, ToDoubleFunction<Footprint> count) {
        return number(
                3,
                count.applyAsDouble(Objects.requireNonNull(footprints.get(aged)))
                        / count.applyAsDouble(Objects.requireNonNull(footprints.get(dense))));
    }

    private void addGrowth(Table table, String title, Row aged, Row dense, ToDoubleFunction<Costs> cost) {
        table.row(
                title,
                costs.ratios(aged, dense, cost).shown(),
                costs.ratios(row(aged.system, Age.CONTROL), aged, cost).shown());
    }

    private Table tier() {
        Table table = table("local roll files for a device", "segments for a device", "objects for a device");
        for (Row row : rows) {
            AgedTier tier = tiers.get(row);
            if (tier != null) {
                double devices = row.fleet.tenth().devices();
                add(
                        table,
                        row,
                        number(1, tier.rollFiles() / devices),
                        number(1, (double) tier.segments() / devices),
                        number(1, (double) tier.objects() / devices));
            }
        }
        return table;
    }

    private Row row(String system, Age age) {
        return rows.stream()
                .filter(row -> row.system.equals(system) && row.age == age)
                .findFirst()
                .orElseThrow();
    }

    private static Table table(String... titles) {
        return new Table(Stream.concat(Stream.of("system", "fleet", "days"), Stream.of(titles))
                .toArray(String[]::new));
    }

    private static void add(Table table, Row row, String... cells) {
        table.row(Stream.concat(Stream.of(row.system, row.age.word(), number(0, row.fleet.days())), Stream.of(cells))
                .toArray(String[]::new));
    }

    /** Empty for {@link AgedStore#NONE}, and for a ratio to zero. */
    private static String number(int decimals, double value) {
        return Double.isFinite(value) ? String.format(Locale.ROOT, "%,." + decimals + "f", value) : "";
    }
}
