package dev.tidemark.simulation;

import dev.tidemark.archive.StreamRecords;
import dev.tidemark.archive.data.Disk;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.simulation.ErasingClient.Habit;
import dev.tidemark.simulation.Remains.Mark;
import dev.tidemark.simulation.machine.Dice;
import dev.tidemark.simulation.machine.World;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/** The {@link ErasingClient}s of a run: a busy one, a quiet one, and often one for the collection of either. */
final class Erasers {
    /** Loses the servers' directories, and starts from a backup or the tier. */
    interface Recovery {
        void run() throws IOException;
    }

    final List<ErasingClient> all = new ArrayList<>();

    private final Dice dice;
    private final Model model;
    private final World world;
    private final Site site;

    Erasers(World world, Site site, Model model) {
        this.model = model;
        this.world = world;
        this.site = site;
        dice = world.dice("erasers");
        Plan plan = site.plan;
        StreamKind busy = plan.shards() >= 3 && !dice.oneIn(3)
                ? dice.oneOf(List.of(StreamKind.SPREAD, StreamKind.SPREAD_WINDOWED))
                : dice.oneOf(List.of(StreamKind.PLAIN, StreamKind.LARGE, StreamKind.STRIPED, StreamKind.WINDOWED));
        all.add(new ErasingClient(world, site, model, "oblivious-busy", busy, habitsOf(busy)));
        if (plan.young()) {
            Set<Habit> habits = habitsOf(StreamKind.QUIET);
            habits.add(Habit.QUIET);
            all.add(new ErasingClient(world, site, model, "oblivious-quiet", StreamKind.QUIET, habits));
        }
        if (dice.oneIn(2)) {
            all.add(dice.oneOf(all).ofCollection("recalled"));
        }
    }

    private Set<Habit> habitsOf(StreamKind kind) {
        Set<Habit> habits = EnumSet.noneOf(Habit.class);
        for (Habit habit : List.of(Habit.CONSUMES, Habit.AGES, Habit.EXPIRES, Habit.FINISHES)) {
            boolean fits = kind.arrivesInOrder() || habit == Habit.CONSUMES || habit == Habit.AGES;
            if (fits && dice.oneIn(habit == Habit.EXPIRES ? 2 : 3)) {
                habits.add(habit);
            }
        }
        return habits;
    }

    ErasingClient any() {
        return dice.oneOf(all);
    }

    /** The client of a stream, if there is one. */
    List<ErasingClient> of(StreamName stream) {
        return all.stream().filter(one -> one.name.equals(stream)).toList();
    }

    List<StreamName> names() {
        return all.stream().map(one -> one.name).toList();
    }

    /** Erases in some streams, so that the fault or job that follows meets an erasure that isn't swept. */
    void eraseSome() {
        all.stream().filter(one -> dice.oneIn(2)).forEach(ErasingClient::eraseAny);
    }

    /** The content of each {@code stream.json} of these streams on a single server, by its path in the directory. */
    private Map<Path, byte[]> records() throws IOException {
        Map<Path, byte[]> records = new TreeMap<>();
        Path directory = site.directoryOf(0);
        for (StreamName name : names()) {
            for (Path folder : Disk.entries(directory.resolve("archive").resolve(name.diskName()))) {
                Path file = folder.resolve(StreamRecords.FILE);
                if (Files.exists(file)) {
                    records.put(directory.relativize(file), Files.readAllBytes(file));
                }
            }
        }
        return records;
    }

    private void putBack(Map<Path, byte[]> older) throws IOException {
        world.note("older records are put back");
        site.stop(false);
        for (var record : older.entrySet()) {
            Path file = site.owner.machine.remains().resolve(record.getKey());
            if (Files.exists(file)) {
                Files.write(file, record.getValue());
            }
        }
        site.start();
    }

    /**
     * Erases once more while nothing fails, and checks the sweeps. An operator may put the records from before these
     * erasures back.
     */
    void settle() throws IOException {
        Map<Path, byte[]> older =
                site.plan.inCluster() || world.dice("older records").oneIn(3) ? Map.of() : records();
        for (ErasingClient one : all) {
            one.eraseLast();
        }
        if (!older.isEmpty()) {
            putBack(older);
        }
        for (ErasingClient one : all) {
            one.checkSettled();
        }
    }

    /** Checks that erasures outlast a recovery, whether they were swept before or not. Nothing may fail meanwhile. */
    void outlast(String what, Recovery recovery) throws IOException {
        Set<Mark> erased = model.payloads.erasedNow();
        // A sweep after the recovery could make up for payloads that have come back.
        boolean leavesUnswept = dice.oneIn(3);
        for (ErasingClient one : all) {
            erased.addAll(one.eraseForGood(leavesUnswept));
        }
        recovery.run();
        for (ErasingClient one : all) {
            one.checkRead();
        }
        model.payloads.awaitGone(erased, what);
    }

    void delete() {
        all.forEach(ErasingClient::delete);
    }
}
