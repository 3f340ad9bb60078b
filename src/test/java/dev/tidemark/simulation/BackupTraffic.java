package dev.tidemark.simulation;

import dev.tidemark.event.id.StreamName;
import dev.tidemark.group.GroupId;
import dev.tidemark.group.Groups;
import dev.tidemark.group.Start;
import dev.tidemark.group.Take;
import dev.tidemark.simulation.machine.Dice;
import dev.tidemark.simulation.machine.Holds;
import dev.tidemark.simulation.machine.JobKind;
import dev.tidemark.simulation.machine.World;
import io.vertx.core.Future;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Supplier;

/** Starts backups at times, and aims the workload at them: requests for the stream that is being copied, faults, and files that leave. */
final class BackupTraffic {
    /** The rest of the simulation. */
    interface Others {
        /** Sends one request of a client. */
        void request(StreamKind kind) throws IOException;

        /** A request, a pause or a fault. */
        void step() throws IOException;

        /** Lets time pass until all shards are served, and brings the model up to date. */
        void pause(long ms) throws IOException;
    }

    private static final long HOUR_MS = 3_600_000;

    private final World world;
    private final Dice dice;
    private final Site site;
    private final Model model;
    private final Writers writers;
    private final Races races;
    private final Erasers erasers;
    private final Backups backups;
    private final Others others;

    BackupTraffic(
            World world,
            Site site,
            Model model,
            Writers writers,
            Races races,
            Erasers erasers,
            Backups backups,
            Others others) {
        this.erasers = erasers;
        this.world = world;
        dice = world.dice("traffic beside backups");
        this.site = site;
        this.model = model;
        this.writers = writers;
        this.races = races;
        this.backups = backups;
        this.others = others;
    }

    /** Makes a backup in one of so many calls. */
    void oneIn(int calls) throws IOException {
        if (!dice.oneIn(calls)) {
            return;
        }
        List<History> leaving = model.all().stream()
                .filter(stream -> !stream.isGone && filesMayLeave(stream.kind))
                .toList();
        if (!leaving.isEmpty() && dice.oneIn(2)) {
            var unused = backups.run(true, dice.oneIn(3) ? new SlowReader(leaving) : new Trapped(leaving));
        } else {
            if (dice.oneIn(2)) {
                // The files still have these payloads when the backup reads them.
                ErasingClient eraser = erasers.any();
                eraser.grow();
                eraser.erase();
                others.pause(500);
            }
            if (dice.oneIn(5)) {
                backups.killAfterWrites(dice.nextInt(12));
            }
            var unused = backups.run(dice.oneIn(4), new Busy());
        }
        others.pause(0);
    }

    private boolean filesMayLeave(StreamKind kind) {
        return kind == StreamKind.AGING
                || ("1h".equals(site.plan.settings().get("tier.local_max_age"))
                        && kind != StreamKind.EXPIRING
                        && kind != StreamKind.FINISHING);
    }

    /** Clients and faults go on between the requests, and during them. */
    private final class Busy implements BackupRequests.Meanwhile {
        private final int requestsOneIn = dice.oneOf(List.of(3, 10, 1_000));
        private final int stepsOneIn = dice.oneOf(List.of(30, 1_000));

        @Override
        public void beside(StreamName copied) throws IOException {
            for (StreamKind kind : site.plan.streams()) {
                if (kind.stream.equals(copied.owner()) && dice.oneIn(requestsOneIn)) {
                    world.count("requests during a backup");
                    others.pause(0);
                    History stream = model.look(kind);
                    if (stream != null && dice.oneIn(3)) {
                        writers.append(stream);
                    } else {
                        others.request(kind);
                    }
                }
            }
            if (!erasers.of(copied).isEmpty() && dice.oneIn(requestsOneIn)) {
                others.pause(0);
                erasers.of(copied).forEach(dice.oneIn(2) ? ErasingClient::erase : ErasingClient::appendAndFold);
            }
            if (dice.oneIn(stepsOneIn)) {
                others.pause(0);
                others.step();
            }
        }

        /** At times, holds a read while the stream grows and moves, or is changed, deleted or swept. */
        @Override
        public void aroundPiece(StreamName copied, int number, Supplier<Future<?>> read) throws IOException {
            if (!dice.oneIn(2 * requestsOneIn)) {
                var unused = read.get();
                return;
            }
            hold(read, dice.nextInt(8), () -> {
                for (History stream : List.copyOf(model.all())) {
                    if (stream.kind.stream.equals(copied) && !stream.isGone) {
                        overtake(stream);
                    }
                }
                erasers.of(copied).forEach(ErasingClient::eraseAny);
                world.time.run(dice.nextInt(dice.oneIn(3) ? 2_900 : 300));
            });
        }

        private void overtake(History stream) {
            int way = dice.nextInt(8);
            var unused =
                    way == 0 ? writers.delete(stream) : way == 1 ? writers.change(stream) : Future.succeededFuture();
            for (int left = way < 2 ? 0 : way; left > 0; left--) {
                appendAndFold(stream);
            }
        }

        /** At times, lets a group take a new event between the copies of a stream and of its journal. */
        @Override
        public void beforeFold(StreamName copied) {
            for (History stream : List.copyOf(model.all())) {
                if (copied.equals(stream.kind.stream.journal()) && !stream.isGone && site.isServed() && dice.oneIn(2)) {
                    site.owner.await("an append", writers.append(stream));
                    take(stream);
                }
            }
        }

        private void take(History stream) {
            GroupId group = new GroupId(stream.kind.stream, "overtaking");
            Take all = new Take("worker", 100, 1 << 20, 0, List.of(), Take.Mode.PLAIN, dice.nextLong() | 1);
            var take = site.call(
                    "take " + group,
                    backend -> backend.groups()
                            .put(group, Start.EARLIEST, Map.of("on_gap", "continue"), Groups.Existing.KEEP)
                            .compose(there -> backend.groups().take(group, all)));
            if (take.succeeded() && take.result().generation().equals(stream.id.generation())) {
                world.count("takes during a backup");
                backups.passed(stream, stream.see(take.result().events()));
            }
        }
    }

    /** Begins a read, and lets others overtake it if it has so many points. */
    private void hold(Supplier<Future<?>> read, int points, Runnable overtake) {
        Holds.Trap trap = world.holds.trap(JobKind.BACKUP, points);
        Future<?> piece = read.get();
        world.time.runUntil(() -> trap.hasCaught() || piece.isComplete(), 1_000);
        if (trap.hasCaught()) {
            world.note("races in backups");
            overtake.run();
        }
        trap.open();
    }

    private void appendAndFold(History stream) {
        writers.append(stream);
        world.time.run(50);
        var unused = writers.fold(stream);
    }

    // ---- files that leave

    /** Archives new events, and lets hours pass. Their files may leave the disk as soon as later events have begun new ones. */
    private void age(List<History> streams) throws IOException {
        for (History stream : streams) {
            for (int left = dice.oneOf(List.of(1, 5)); left > 0; left--) {
                site.owner.await("an append", writers.append(stream));
            }
            site.owner.await("a fold", writers.fold(stream));
        }
        if (site.plan.kind() == Plan.Kind.SERVER_WITH_TIER) {
            others.pause(site.plan.defaultLags() ? 70_000 : 8_000);
        }
        races.suspend(26 * HOUR_MS);
        others.pause(0);
    }

    /** Holds the first read of each stream at some point, while its oldest files leave. */
    private final class Trapped implements BackupRequests.Meanwhile {
        private final Map<StreamName, History> left = new TreeMap<>();

        Trapped(List<History> streams) throws IOException {
            streams.forEach(stream -> left.put(stream.kind.stream, stream));
            age(streams);
        }

        @Override
        public void aroundPiece(StreamName copied, int number, Supplier<Future<?>> read) {
            History stream = left.remove(copied);
            if (stream == null) {
                var unused = read.get();
                return;
            }
            hold(read, dice.nextInt(dice.oneIn(2) ? 3 : 8), () -> {
                appendAndFold(stream);
                world.time.run(2_900);
            });
        }
    }

    /** Waits for hours in the middle of one segment, as a copy of a large one does. */
    private final class SlowReader implements BackupRequests.Meanwhile {
        private final History aim;
        private boolean isDone;

        SlowReader(List<History> streams) {
            aim = dice.oneOf(streams);
            for (int left = 5; left > 0; left--) {
                site.owner.await("an append", writers.append(aim));
            }
        }

        @Override
        public void aroundPiece(StreamName copied, int number, Supplier<Future<?>> read) throws IOException {
            if (copied.equals(aim.kind.stream) && number > 0 && !isDone) {
                isDone = true;
                world.note("slow backups");
                age(List.of(aim));
                appendAndFold(aim);
                others.pause(4_000);
            }
            var unused = read.get();
        }
    }
}
