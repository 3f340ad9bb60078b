package dev.tidemark.simulation;

import dev.tidemark.archive.data.Disk;
import dev.tidemark.cluster.init.ClusterInit;
import dev.tidemark.cluster.init.ClusterRestore;
import dev.tidemark.event.id.Generation;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.event.settings.StreamSettings;
import dev.tidemark.server.OfflineRestore;
import dev.tidemark.simulation.machine.Dice;
import dev.tidemark.simulation.machine.World;
import dev.tidemark.tier.ObjectStore;
import dev.tidemark.tier.TierContents;
import dev.tidemark.tier.backup.BackupCheck;
import dev.tidemark.tier.backup.BackupJob;
import dev.tidemark.tier.backup.BackupSource;
import dev.tidemark.tier.backup.UndeletedView;
import dev.tidemark.tier.backup.UnfinishedRunFile;
import io.vertx.core.Future;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.function.Supplier;

/**
 * The operator who backs up again and again into one store, with the real {@link BackupJob}, while clients and faults go on. After each run
 * the store is checked: see {@link BackupPromises}. As the manual advises, a new store begins when the server's history has branched.
 */
final class Backups {
    private static final String NOTE = "unfinished-run.txt";
    private static final String BRANCHED = "history differs";
    private static final String DELETED = "deleted during this run";
    private static final String HOLE = "no longer has the events";

    private final World world;
    private final Site site;
    private final Model model;
    private final Writers writers;
    private final Dice dice;
    private final Dice fleets;

    private BackupStore store = new BackupStore();
    /** The streams for which a run into this store has reported a hole. */
    private final Set<String> holes = new TreeSet<>();
    /** The content of the store at its last restore. */
    private Map<StreamName, RestoredStream> restored = Map.of();

    /** {@link Model#losses} at that restore. */
    private long restoredAtLosses;

    /** The warnings of all runs, and the notes of restores. */
    final List<String> warnings = new ArrayList<>();

    /** A stream outside the model that a script deletes during runs. */
    String mayBeDeleted = "";

    /** Those of the newest run. */
    private BackupPromises promises;

    Backups(World world, Site site, Model model, Writers writers) {
        this.writers = writers;
        this.world = world;
        this.site = site;
        this.model = model;
        dice = world.dice("backups");
        fleets = world.dice("restored fleets");
    }

    /** Kills the next run. */
    void killAfterWrites(int writes) {
        store.writesLeft = writes;
    }

    /** See {@link BackupPromises#passed}. */
    void passed(History stream, List<Position> events) {
        promises.passed(stream, events);
    }

    /** Makes a backup while nothing fails. It must be complete, at the latest in a new store. */
    void complete() throws IOException {
        for (int runs = 1; !run(true, BackupRequests.NOTHING); runs++) {
            world.check(runs < 2, "no backup is complete without a fault");
        }
        if (holes.isEmpty() && !restored.isEmpty()) {
            BackupStore tier = tierOfCluster(store, site.plan.shards());
            promises.checkShards(shard -> tier.folder("shard-" + shard + "/"));
        }
    }

    /**
     * Runs the command once, and checks the store. True if the command succeeds.
     *
     * @param restores true if the check includes a restore, which takes longer than the backup. An interrupted run always gets one
     */
    boolean run(boolean restores, BackupRequests.Meanwhile meanwhile) throws IOException {
        site.run(0);
        world.note(store.objects.isEmpty() ? "first backups" : "later backups");
        long beganMs = world.time.elapsedMs();
        promises = new BackupPromises(world, site, model, store);
        BackupRequests requests = new BackupRequests(world, site, dice, meanwhile);
        List<String> notes = new ArrayList<>();
        BackupJob job = new BackupJob(requests, store, new Notes(notes, warnings));
        List<BackupSource.Listed> streams;
        try {
            streams = requests.streams();
        } catch (IOException | BackupSource.Unreachable noList) {
            store.writesLeft = Integer.MAX_VALUE;
            return false;
        }
        byte[] earlierNote = store.objects.get(NOTE);
        int warned = warnings.size();
        boolean hasEnded = false;
        try {
            job.run(streams);
            hasEnded = true;
        } catch (BackupSource.Unreachable | BackupStore.Killed e) {
            world.note("interrupted backups");
        } catch (IOException refused) {
            world.check(
                    refused.getMessage().contains("has none of the")
                            && streams.stream().noneMatch(stream -> isRestored(stream.id())),
                    "the backup can't be used: %s",
                    refused);
            beginAnew();
            return false;
        }
        // A run that is killed before its note has promised nothing.
        boolean hasNote = store.objects.get(NOTE) != earlierNote;
        store.writesLeft = Integer.MAX_VALUE;
        // A deletion is certain once its tombstone is stored, and ends a moment later.
        site.run(notes.stream().anyMatch(note -> note.contains(DELETED)) ? 100 : 0);
        notes.forEach(note -> checkNote(note, beganMs));
        warnings.subList(warned, warnings.size()).forEach(this::checkWarning);
        if (hasEnded || hasNote) {
            check(
                    hasEnded && job.failures() == 0,
                    restores
                            || !hasEnded
                            || notes.stream().anyMatch(note -> note.contains(HOLE) || note.contains(BRANCHED)));
        }
        if (notes.stream().anyMatch(note -> note.contains(BRANCHED))) {
            beginAnew();
        }
        return hasEnded && job.failures() == 0;
    }

    /** Runs the command on a server with damage that the model doesn't know. True if the command succeeds. */
    boolean runUnchecked() throws IOException {
        BackupRequests requests = new BackupRequests(world, site, dice, BackupRequests.NOTHING);
        BackupJob job = new BackupJob(requests, store, new Notes(warnings, warnings));
        job.run(requests.streams());
        return job.failures() == 0;
    }

    /** A stream or journal in the last restore; null if that lacks it. */
    RestoredStream restored(StreamName name) {
        return restored.get(name);
    }

    private boolean isRestored(StreamId id) {
        return restored.values().stream()
                .anyMatch(stream -> stream.record().id().equals(id));
    }

    private void beginAnew() {
        store = new BackupStore();
        holes.clear();
        restored = Map.of();
    }

    /** Only retention makes a hole, and only a fault keeps a stream from being copied. A deletion is no failure. */
    private void checkNote(String note, long beganMs) {
        world.comment(note);
        String name = note.replaceFirst("^member \\d+ of ", "").split(" ", 2)[0];
        boolean wasReplaced = model.all().stream()
                .anyMatch(stream -> note.contains(stream.kind.stream.value())
                        && (stream.mayBeGone || stream.kind == StreamKind.EXPIRING)
                        && (!stream.isGone || stream.changedMs >= beganMs));
        if (note.contains(DELETED)) {
            world.note("streams that a backup leaves out");
            world.check(
                    beganMs < site.calmSinceMs() || wasReplaced || name.equals(mayBeDeleted),
                    "without a cause, %s",
                    note);
        } else if (note.contains(HOLE)) {
            world.note("holes in backups");
            holes.add(name);
            world.check(
                    name.equals(StreamKind.AGING.stream.value()) || name.equals(LimitedClient.NAME.value()),
                    "without a cause, %s",
                    note);
        } else if (note.contains(BRANCHED)) {
            world.note("backups of a branched history");
            world.check(model.hasLostData(), "without a cause, %s", note);
        } else {
            world.note("streams that a backup leaves out");
            world.check(beganMs < site.calmSinceMs(), "without a fault, %s", note);
        }
    }

    /** A run names no stream for a gap that no fault has made. */
    private void checkWarning(String warning) {
        List<String> named = List.of(warning.split("[:,] "));
        for (History stream : model.all()) {
            String name = stream.kind.stream.value();
            world.check(
                    !(warning.contains("has a gap") && named.contains(name))
                            || stream.mayHaveGap
                            || holes.contains(name)
                            || model.losses() > 0,
                    "without a cause, %s",
                    warning);
        }
    }

    private void check(boolean hasSucceeded, boolean restores) throws IOException {
        String warning = UnfinishedRunFile.read(store)
                .map(UnfinishedRunFile.Unfinished::warning)
                .orElse("");
        world.check(!hasSucceeded || warning.isEmpty(), "after a complete backup there is a %s", warning);
        List<String> unrecorded = new BackupCheck(store).unrecorded();
        world.check(unrecorded.isEmpty(), "in the backup, %s", unrecorded);
        var claims = new BackupPromises.Claims(new TreeSet<>(List.of(warning.split("[:,;] "))), holes);
        promises.checkObjects(claims);
        if (restores || promises.owesMore) {
            Map<StreamName, RestoredStream> before = restored;
            boolean hasStream = TierContents.of(store).streams().stream()
                    .anyMatch(stream -> !stream.record().id().name().isHidden());
            OfflineRestore.Fleet fleet = fleet();
            restored = hasStream ? offline(() -> RestoredStream.allOf(store, scratch(), fleet)) : Map.of();
            world.count("backups that were restored and read");
            promises.checkRestored(restored, before, claims);
            for (RestoredStream stream : restored.values()) {
                checkErased(stream, stream);
                checkStaysErased(before.get(stream.record().id().name()), stream);
            }
            checkDeletedReturn(before.values());
            restoredAtLosses = model.losses();
        }
    }

    /** No restored file has a payload that a record lists as erased, although the backup's older segments do. */
    private void checkErased(RestoredStream listing, RestoredStream stream) {
        Set<Remains.Mark> erased = model.payloads.erasedIn(listing.record());
        if (!erased.isEmpty()) {
            world.count("searches of a restored directory");
            var left = stream.remains().placesOf(erased);
            world.check(
                    left.isEmpty(),
                    "the restore of %s brings back %.900s",
                    stream.record().id(),
                    left);
        }
    }

    /** Only a loss on the server undoes an erasure that a backup has had. */
    private void checkStaysErased(RestoredStream earlier, RestoredStream stream) {
        if (earlier != null && (!model.hasLostData() || restoredAtLosses == model.losses())) {
            checkErased(earlier, stream);
            world.check(
                    !earlier.record().id().equals(stream.record().id())
                            || model.payloads
                                    .erasedIn(stream.record())
                                    .containsAll(model.payloads.erasedIn(earlier.record())),
                    "the restored %s has forgotten erasures",
                    stream.record().id());
        }
    }

    /** A stream that was deleted since an earlier restore comes back on request, with the events that it had then. */
    private void checkDeletedReturn(Collection<RestoredStream> before) {
        List<RestoredStream> gone = before.stream()
                .filter(stream -> !stream.record().id().name().isHidden()
                        && !isRestored(stream.record().id()))
                .toList();
        if (gone.isEmpty()) {
            return;
        }
        List<String> wanted = gone.stream()
                .map(stream -> stream.record().id())
                .map(id -> id.name() + "@" + id.generation())
                .toList();
        Map<StreamName, RestoredStream> back = offline(() -> RestoredStream.allOf(withDeleted(wanted), scratch()));
        for (RestoredStream earlier : gone) {
            StreamId id = earlier.record().id();
            RestoredStream found = back.get(id.name());
            world.count("deleted streams that were restored");
            world.check(found != null && found.record().id().equals(id), "the deleted %s doesn't come back", id);
            promises.checkKeeps(earlier, found);
            checkErased(found, found);
            checkStaysErased(earlier, found);
        }
    }

    private ObjectStore withDeleted(List<String> wanted) throws IOException {
        return UndeletedView.of(store, wanted, world.time.latestWallMs(), warnings::add);
    }

    /** Waits for a command that needs no server. The simulation's own thread counts as an event loop, where no call may block. */
    static <T> T offline(Callable<T> command) {
        FutureTask<T> result = new FutureTask<>(command);
        new Thread(result, "restore").start();
        try {
            return result.get();
        } catch (ExecutionException | InterruptedException e) {
            throw new AssertionError("the restore fails: " + e.getCause(), e);
        }
    }

    /** Every second restore takes the streams for a fleet. */
    private OfflineRestore.Fleet fleet() {
        return fleets.oneIn(2) ? null : new OfflineRestore.Fleet(1, Generation.random(fleets), StreamSettings.DEFAULT);
    }

    private Path scratch() {
        return site.data.resolveSibling("restored");
    }

    record Notes(List<String> all, List<String> warnings) implements BackupJob.Listener {
        @Override
        public void copying(StreamName name, long bytes) {}

        @Override
        public void copied(StreamId stream, Position through, long bytes) {}

        @Override
        public void note(String text) {
            all.add(text);
        }

        @Override
        public void warn(String text) {
            warnings.add(text);
        }
    }

    // ---- restores

    /** Makes a last backup, and lets clients go on. Then loses the processes, their disks, Redis and the tier, and starts from the backup. */
    void restoreAfter(Runnable traffic, int shards) throws IOException {
        if (!holes.isEmpty()) {
            // A cluster refuses a backup with holes.
            beginAnew();
        }
        List<Supplier<Future<?>>> repeats = model.all().stream()
                .filter(stream -> !stream.isGone && !stream.kind.hasWindow())
                .map(writers::withKey)
                .toList();
        repeats.forEach(append -> site.owner.await("an append", append.get()));
        site.run(BackupPromises.STRIPES_FINAL_MS);
        complete();
        Map<History, Position> cuts = new LinkedHashMap<>();
        for (History stream : model.all()) {
            if (isRestored(stream.id)) {
                cuts.put(stream, restored.get(stream.kind.stream).last());
            }
        }
        List<String> groups = groups(cuts.keySet());
        traffic.run();
        site.awaitResponses();
        site.killAll();
        // Commands that are under way reach the old Redis.
        world.time.run(1_000);
        world.note(site.plan.inCluster() ? "restores of a cluster" : "restores of a server");
        world.emptyRedis();
        world.folders.values().forEach(Map::clear);
        if (site.plan.inCluster()) {
            restoreCluster(store, shards);
        } else {
            Path data = site.owner.machine.remains();
            OfflineRestore.Options options = new OfflineRestore.Options(false, false, false, fleet());
            var unused = offline(() -> {
                Disk.deleteTree(data);
                return OfflineRestore.run(store, data, options, stream -> {}, progress -> {})
                        .leftOut();
            });
        }
        model.restore(cuts);
        site.start();
        world.check(world.time.runUntil(() -> !site.isInterim(), 60_000), "the restored shards get no archives");
        List<String> now = groups(cuts.keySet());
        world.check(now.equals(groups), "the restore has changed the groups from %s to %s", groups, now);
        repeats.forEach(append -> site.owner.await("a repeated append", append.get()));
    }

    ObjectStore store() {
        return store;
    }

    /** The objects of the backup, for a script that damages them. */
    NavigableMap<String, byte[]> objects() {
        return store.objects;
    }

    /** Loses the processes, their disks, Redis and the tier, and restores the backup with options. The script starts the server. */
    void restore(boolean acceptsLoss, String... deleted) throws IOException {
        restore(new OfflineRestore.Options(acceptsLoss, false, false, null), deleted);
    }

    /** A cluster ignores the options. */
    void restore(OfflineRestore.Options options, String... deleted) throws IOException {
        site.killAll();
        world.time.run(1_000);
        world.emptyRedis();
        world.folders.values().forEach(Map::clear);
        ObjectStore backup = offline(() -> withDeleted(List.of(deleted)));
        if (site.plan.inCluster()) {
            restoreCluster(backup, site.plan.shards());
        } else {
            Path data = site.owner.machine.remains();
            var unused = offline(() -> {
                Disk.deleteTree(data);
                return OfflineRestore.run(backup, data, options, stream -> {}, warnings::add)
                        .leftOut();
            });
        }
    }

    /** Runs {@code tidemark cluster restore}, which also takes the backup of a single server. */
    private BackupStore tierOfCluster(ObjectStore backup, int shards) {
        BackupStore tier = new BackupStore();
        var options = new ClusterInit.Options("backup", "simulated", shards, false, true);
        var unused = offline(() -> new ClusterRestore(backup, tier, options, site.data.getParent(), text -> {}).run());
        return tier;
    }

    private void restoreCluster(ObjectStore backup, int shards) {
        BackupStore tier = tierOfCluster(backup, shards);
        world.addShards(shards);
        tier.objects.forEach((name, bytes) -> {
            int folder = name.startsWith("shard-") ? name.indexOf('/') + 1 : 0;
            world.folders.get(name.substring(0, folder)).put(name.substring(folder), bytes);
        });
        site.plan.settings().put("cluster.shards", Integer.toString(shards));
    }

    /** The groups of some streams, with the parts of their state that only consumers change. */
    private List<String> groups(Set<History> streams) {
        List<String> all = new ArrayList<>();
        for (History stream : streams) {
            var listed = site.call(
                    "list the groups of " + stream.id,
                    backend -> backend.groups().list(stream.kind.stream));
            world.check(listed.succeeded(), "the groups of %s can't be listed: %s", stream.id, listed.cause());
            listed.result()
                    .forEach(group -> all.add("%s %s: %d acknowledged, %d dead"
                            .formatted(
                                    group.id(), group.settings(), group.tally().acknowledged(), group.dead())));
        }
        return all;
    }
}
