package dev.tidemark.simulation;

import dev.tidemark.archive.Archive;
import dev.tidemark.archive.ArchiveFaults;
import dev.tidemark.cluster.LocalShards;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.keeper.IdReservation;
import dev.tidemark.keeper.KeeperStream;
import dev.tidemark.read.StreamAudit;
import dev.tidemark.read.View;
import dev.tidemark.runtime.ClientMemory;
import dev.tidemark.runtime.MemoryUse;
import dev.tidemark.shard.Shard;
import dev.tidemark.simulation.machine.Dice;
import dev.tidemark.simulation.machine.World;
import io.vertx.core.Future;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * Runs a real server, or real nodes, on real files and {@link SimulatedMachine}s. A seed draws a {@link Plan}, the clients' requests, the {@link Faults} and
 * the order of all tasks. The {@link Model} checks each response. In the end all faults heal, everything is read, and everything is deleted.
 * A single server that has lost nothing then gets a {@link SpoiledFile}. {@link Backups} are made all along, and some runs end with a restore.
 *
 * <p>{@link Races} let requests and faults overtake jobs, but only at their points, so no data race shows. The fake Redis runs no Lua. There are no ports, and no adopted streams.
 */
final class ShardSimulation implements BackupTraffic.Others {
    private static final int STEPS = 110;
    /** Time in which a calm shard ends lifetimes, and finishes deletions. */
    private static final long REST_MS = 28_000;

    private final World world;
    private final Plan plan;
    private final Site site;
    private final Model model;
    private final Faults faults;
    private final JoinedFaults joinedFaults;
    private final Writers writers;
    private final Readers readers;
    private final Consumers consumers;
    private final Sequences sequences;
    private final Operator operator;
    private final Backups backups;
    private final List<CollectionClient> collections;
    private final Erasers erasers;
    private final LimitedClient limited;
    private final Races races;
    private final UnevenMembers unevenMembers;
    private final BackupTraffic backupTraffic;
    private final Map<StreamId, Follower> followers = new HashMap<>();
    private final Map<StreamId, StateFollower> states = new HashMap<>();

    ShardSimulation(World world, Path work) {
        this.world = world;
        plan = Plan.draw(world);
        site = new Site(world, plan, work);
        model = new Model(world, plan, site);
        faults = new Faults(world, plan, site, model);
        writers = new Writers(world, site, model);
        readers = new Readers(world, site);
        joinedFaults = new JoinedFaults(world, site, faults, new Traffic(model, writers, readers), STEPS);
        consumers = new Consumers(world, site, model);
        sequences = new Sequences(world, site, model);
        operator = new Operator(world, site, model);
        backups = new Backups(world, site, model, writers);
        collections = plan.streams().stream()
                .map(kind -> kind.stream.value().substring(0, 1))
                .distinct()
                .limit(world.planDice.oneOf(List.of(0, 1, 3)))
                .map(prefix -> new CollectionClient(world, site, model, prefix))
                .toList();
        erasers = new Erasers(world, site, model);
        limited = new LimitedClient(world, site, model);
        races = new Races(world, site, faults, new Traffic(model, writers, readers), erasers);
        unevenMembers = new UnevenMembers(world, site, model, writers, readers);
        backupTraffic = new BackupTraffic(world, site, model, writers, races, erasers, backups, this);
    }

    /** @throws AssertionError if the shard breaks a promise */
    void run() throws IOException {
        world.trace(plan.toString());
        world.trace(world.redis.packs.choose(world.random));
        world.count(plan.defaultLags() ? "default lags" : "short lags");
        try {
            world.holds.oneJobIn = world.dice("pace").oneOf(List.of(0, 3, 10, 10));
            world.holds.mayBeLong = true;
            world.holds.onTrouble = site::trouble;
            world.addShards(plan.shards());
            world.prefixes.forEach(keys -> keys.replicas = plan.replicas());
            site.start();
            for (int i = 0; i < STEPS; i++) {
                joinedFaults.meet(i);
                step();
                if (!collections.isEmpty() && world.oneIn(6)) {
                    world.oneOf(collections).use();
                }
                if (world.oneIn(3)) {
                    erasers.any().use();
                }
                if (i == 0 || world.oneIn(10)) {
                    limited.use();
                }
                pause(world.random.nextInt(world.oneIn(3) ? 100 : 5));
                races.oneIn(STEPS / 4);
                pause(0);
                if (plan.young() && world.oneIn(STEPS / 2)) {
                    world.collectGarbage();
                }
                unevenMembers.oneIn(STEPS / 3);
                backupTraffic.oneIn(STEPS * 2 / 5);
            }
            for (History stream : streams()) {
                if (stream.kind != StreamKind.LARGE && world.oneIn(stream.kind == StreamKind.STRIPED ? 3 : 40)) {
                    site.owner.await("a flood", writers.flood(stream));
                }
            }
            pause(0);
            world.holds.mayBeLong = false;
            boolean endsIdle = world.oneIn(3);
            if (endsIdle) {
                // Lifetimes must end although no request wakes their streams.
                burst();
                pause(9_000);
            }
            faults.crash();
            if (!plan.erasesSoon()) {
                // The erasures that have waited through all faults are swept now.
                plan.settings().put("erase_within", "1m");
                site.killAll();
                site.start();
            }
            pause(0);
            if (!endsIdle) {
                streams().forEach(readers::read);
            }
            readEverything();
            limited.outgrow();
            // The backup's older segments then have the payloads of the last erasures.
            var unused = backups.run(false, BackupRequests.NOTHING);
            erasers.settle();
            backups.complete();
            collections.forEach(CollectionClient::end);
            if (plan.inCluster()) {
                operator.checkPlacement();
                operator.checkStreams(
                        streams(),
                        Stream.concat(erasers.names().stream(), Stream.of(LimitedClient.NAME))
                                .toArray(StreamName[]::new));
            }
            recover();
            var unusedKept = limited.checkKept();
            limited.delete();
            erasers.delete();
            // Restores them as deleted streams.
            backups.complete();
            Dice year = world.dice("a year ahead");
            if (year.oneIn(3)) {
                rest();
                new YearAhead(world, year, site).run(() -> streams().forEach(this::readWhole));
            }
            deleteEverything();
            if (!plan.inCluster() && plan.loss() == Plan.Loss.NOTHING) {
                world.holds.oneJobIn = 0;
                new SpoiledFile(new ScriptedClient(world, site), plan.hasTier()).run();
            }
        } finally {
            site.close();
        }
    }

    @Override
    public void pause(long ms) throws IOException {
        site.run(ms);
        plan.streams().forEach(model::look);
        followers.values().forEach(Follower::checkCaughtUp);
        model.age();
        collections.forEach(CollectionClient::look);
        erasers.all.forEach(ErasingClient::look);
        List<ArchiveFaults.Fault> damage = site.shards()
                .flatMap(shard -> shard.metrics().archive().faults().all().stream())
                .toList();
        world.check(
                damage.isEmpty() || plan.loss() == Plan.Loss.QUEUE_END,
                "an archive is damaged: %s",
                damage.stream().map(ArchiveFaults.Fault::stream).toList());
        if (site.shards().anyMatch(shard -> shard.metrics().idleStreams().getAsInt() > 0)) {
            world.count("steps with idle streams");
        }
        for (History stream : streams()) {
            if (site.find(stream.kind.stream) instanceof KeeperStream kept
                    && kept.isYoung()
                    && Files.exists(Archive.folderOf(site.data.resolve("archive"), stream.id))) {
                world.count(kept.isIdle() ? "steps with an idle folder" : "steps with a folder and a row");
            }
        }
    }

    @Override
    public void step() throws IOException {
        int dice = world.faultDice.nextInt(100);
        // The first stream is the spread one, if there is any.
        StreamKind kind = plan.shards() > 1 && world.oneIn(4) ? plan.streams().get(0) : world.oneOf(plan.streams());
        site.aimAt(site.shardOf(kind.stream, world.faultDice.nextInt(kind.members())));
        if (dice < 4 && plan.processes() > 1) {
            burst();
            erasers.eraseSome();
            faults.disturbNode();
        } else if (dice < 76) {
            request(kind);
        } else if (dice < 88) {
            pause(world.random.nextInt(
                    !world.oneIn(10) ? 5_000 : plan.defaultLags() && world.oneIn(4) ? 450_000 : 40_000));
        } else if (dice < 90) {
            faults.saveRedis();
            if (plan.loss() == Plan.Loss.NEWEST && world.oneIn(3)) {
                burst();
                faults.dieWithRedis(true);
            }
        } else if (dice < 96) {
            erasers.eraseSome();
            if (world.oneIn(3)) {
                burst();
                pause(world.oneIn(2) ? 0 : 4_000);
            }
            faults.disturb();
            if (world.faultDice.oneIn(4)) {
                faults.disturb();
            }
        } else {
            erasers.eraseSome();
            if (world.faultDice.oneIn(5)) {
                faults.disturb();
            }
            for (int left = world.oneIn(7) ? 4 : 1; left > 0 && site.isServed(); left--) {
                faults.replaceOwner(this::burst);
                checkInterim();
                if (left > 1) {
                    burst();
                    pause(100);
                }
            }
        }
    }

    @Override
    public void request(StreamKind kind) throws IOException {
        History stream = model.look(kind);
        int dice = world.random.nextInt(100);
        if (stream == null) {
            awaitOrCrash(writers.create(kind), "create", 12);
        } else if (dice < 4 || (stream.finish != null && dice < 25)) {
            if (world.oneIn(2)) {
                follower(stream).follow(20_000 + world.random.nextInt(2));
                world.time.run(300);
                writers.append(stream);
                world.time.run(world.random.nextInt(10));
            }
            awaitOrCrash(writers.delete(stream), plan.inCluster() ? "bury" : "delete", 4);
        } else if (dice < 25 && plan.inCluster() && isIdle(kind)) {
            awaitOrCrash(writers.change(stream), "register", 2);
        } else if (dice < 9) {
            awaitOrCrash(writers.change(stream), "register", 4);
        } else if (kind == StreamKind.QUIET && !world.oneIn(3)) {
            pause(1_000);
        } else if (dice < 12) {
            writers.repeat(stream);
        } else if (dice < 17) {
            writers.appendMany(streams());
        } else if (dice < 31 && kind == StreamKind.EXPIRING && dice % 2 == 0) {
            sequences.renew(stream);
        } else if (dice < 31 && dice >= 25 && kind.arrivesInOrder()) {
            appendStale(stream);
            sequences.append(stream, writers.newEvent(stream));
        } else if (dice < 37 && site.any() instanceof Owner.OfNode node) {
            var unused = writers.store(stream, node, world.oneIn(2));
        } else if (dice < 55) {
            writers.append(stream);
        } else if (dice < 58) {
            var unused = writers.fold(stream);
        } else if (dice < 68) {
            readers.read(stream);
        } else if (dice < 73) {
            readers.tail(stream);
            if (dice == 72) {
                readers.count(stream);
            }
        } else if (dice < 81) {
            follower(stream).goOn();
            if (dice < 76) {
                state(stream).follow(1 + world.random.nextInt(8_000));
            }
        } else {
            var unused = consumers.use(stream);
        }
    }

    private void appendStale(History stream) {
        if (sequences.has(stream)) {
            sequences.appendStale(stream, writers.newEvent(stream));
        }
    }

    private boolean isIdle(StreamKind kind) {
        return site.find(kind.stream).isIdle();
    }

    private StateFollower state(History stream) {
        return states.computeIfAbsent(stream.id, none -> new StateFollower(world, site, stream));
    }

    private Follower follower(History stream) {
        return followers.computeIfAbsent(stream.id, none -> new Follower(world, site, stream));
    }

    private List<History> streams() {
        return model.all().stream().filter(stream -> !stream.isGone).toList();
    }

    private void burst() {
        streams().forEach(writers::append);
        if (world.oneIn(4)) {
            writers.appendMany(streams());
        }
        world.time.run(world.random.nextInt(10));
    }

    /** @param command the request's write to Redis, at which a kill may aim */
    private void awaitOrCrash(Future<?> response, String command, int oneIn) throws IOException {
        if (world.oneIn(oneIn)) {
            if (world.oneIn(2)) {
                world.runUntil(command, 300);
            } else {
                world.time.run(world.random.nextInt(world.oneIn(2) ? 15 : 300));
            }
            faults.crash();
            checkInterim();
        } else {
            site.owner.await("a change of a stream", response);
        }
    }

    /** An interim owner needs no tier for groups and appends. */
    private void checkInterim() {
        if (site.isInterim()
                && faults.isRedisWell()
                && !faults.hasSilentNode()
                && !faults.hasPartition()
                && !faults.isTierJustBack()
                && !model.hasLostData()) {
            streams().stream()
                    .filter(stream -> stream.kind.members() == 1
                            && servesAsInterim(site.shard(site.shardOf(stream.kind.stream, 0))))
                    .forEach(consumers::list);
            streams().forEach(writers::repeat);
            streams().forEach(this::appendStale);
            burst();
        }
    }

    /** After a change of Redis, or with ids far ahead of the clock, an interim owner waits for the tier like any other. */
    private boolean servesAsInterim(Shard shard) {
        return shard.interim().isPresent()
                && !shard.metrics().live().liveLog().waitsForTier()
                && shard.metrics().ids().startMs() - world.time.wallMs() <= IdReservation.LEAD_MS_MAX;
    }

    // ---- the end

    /** Waits until the shard has been calm for a while. */
    private void rest() throws IOException {
        site.processes.forEach(process -> process.machine.killAfterWrites(Integer.MAX_VALUE));
        long endMs = world.time.elapsedMs() + 600_000;
        long sinceMs = world.time.elapsedMs()
                + Math.max(
                        0,
                        Math.max(
                                        world.time.latestWallMs(),
                                        site.shards()
                                                .mapToLong(shard ->
                                                        shard.metrics().ids().startMs())
                                                .max()
                                                .orElseThrow())
                                - world.time.wallMs());
        // After days without an owner, lifetimes wait for a minute.
        boolean doubts = site.shards()
                .anyMatch(shard -> !shard.metrics().retentionClock().warning().isEmpty());
        long restMs = REST_MS + (doubts ? 60_000 : 0);
        while (world.time.elapsedMs() < Math.max(sinceMs, site.calmSinceMs()) + restMs) {
            world.check(world.time.elapsedMs() < endMs, "the shard never gets its archives");
            pause(1_000);
        }
        site.awaitResponses();
    }

    /** Ends some runs with a restore, and some with a start from the tier. */
    private void recover() throws IOException {
        int way = world.faultDice.nextInt(3);
        if (way == 0 && !streams().isEmpty()) {
            erasers.outlast(
                    "a restore", () -> backups.restoreAfter(this::burst, plan.shards() == 3 ? 4 : plan.shards()));
            readEverything();
        } else if (way == 1 && plan.hasTier()) {
            // The tier has a new stream only after some seconds.
            pause(Model.RECORD_LAG_MS);
            erasers.outlast("a start from the tier", faults::startFromTier);
            rest();
        }
    }

    private void readEverything() throws IOException {
        rest();
        for (History stream : streams()) {
            world.check(stream.kind != StreamKind.EXPIRING, "%s doesn't expire", stream.id);
            readWhole(stream);
            world.check(stream.kind != StreamKind.FINISHING || stream.finish != null, "%s doesn't finish", stream.id);
            follower(stream).follow(60_000 + world.random.nextInt(2));
            state(stream).follow(20_000);
            // The ack_wait of held events begins anew when their group is loaded.
            consumers.list(stream);
            appendStale(stream);
            // Some readers learn of a loss only with the next event.
            site.owner.await("an append", writers.append(stream));
        }
        long lastChangeMs = world.time.latestWallMs();
        pause(8_000);
        for (History stream : streams()) {
            readWhole(stream);
            follower(stream).pass(Position.MAX);
            state(stream).checkEquals(follower(stream));
            stream.groups.values().stream()
                    .filter(group -> group.exists)
                    .forEach(group -> consumers.drain(stream, group, lastChangeMs));
            consumers.list(stream);
            var audit = audit(stream);
            if (audit.succeeded()
                    && audit.result().mismatches() > 0
                    && stream.kind.members() > 1
                    && model.hasLostData()) {
                // A loss is a mismatch until an event of the same member follows it into the archive.
                for (int member = 0; member < stream.kind.members(); member++) {
                    site.owner.await("an append", writers.appendTo(stream, member, 1));
                }
                site.owner.await("a fold", writers.fold(stream));
                audit = audit(stream);
            }
            world.check(
                    audit.succeeded() && (audit.result().mismatches() == 0 || model.silentLosses.mayHaveRivals(stream)),
                    "the audit of %s finds %s",
                    stream.id,
                    audit);
            for (History.Sent event : stream.events.values()) {
                world.check(
                        stream.mayLack(event.id) || event.batch.stream().allMatch(other -> other.id != null),
                        "%s has a part of the batch of %s",
                        stream.id,
                        event.id);
            }
        }
    }

    private Future<StreamAudit> audit(History stream) {
        return site.call("audit " + stream.id, backend -> backend.reads().audit(stream.kind.stream));
    }

    private void readWhole(History stream) {
        Future<Boolean> read = readers.read(stream, Position.ZERO, false, View.LIVE, false);
        world.check(site.owner.await("a read", read) && read.result(), "%s can't be read without a fault", stream.id);
    }

    private void checkFreed(ClientMemory memory) {
        world.check(memory.waiting() == 0 && memory.storageBytes() == 0, "readers still hold memory");
        for (MemoryUse use : MemoryUse.values()) {
            // Key indexes are a cache, which stays until its room is needed.
            world.check(memory.bytes(use) == 0 || use == MemoryUse.KEY_INDEXES, "memory for %s isn't freed", use);
        }
    }

    /** Deletes each stream right after its last append, which its follower must still get, also if it is parked. */
    private void deleteFollowed() throws IOException {
        streams().forEach(stream -> follower(stream).follow(60_000 + world.random.nextInt(2)));
        pause(6_000);
        for (History stream : streams()) {
            site.owner.await("an append", writers.append(stream));
            var unused = writers.delete(stream);
        }
    }

    private void deleteEverything() throws IOException {
        deleteFollowed();
        if (world.oneIn(2)) {
            world.time.run(world.random.nextInt(40));
            site.kill(false);
            site.start();
        }
        site.awaitResponses();
        pause(0);
        streams().forEach(writers::delete);
        rest();
        world.check(streams().isEmpty(), "a stream can't be deleted");
        List<String> left = new ArrayList<>();
        for (Owner process : site.processes) {
            checkFreed(process.machine.memory().clients);
        }
        for (int shard = 0; shard < plan.shards(); shard++) {
            site.aimAt(shard);
            Path data = plan.inCluster() ? site.data.resolve(LocalShards.folder(shard)) : site.data;
            try (Stream<Path> files = Files.walk(data)) {
                files.filter(Files::isRegularFile)
                        .forEach(file -> left.add(data.relativize(file).toString()));
            }
        }
        world.folders.values().stream()
                .flatMap(folder -> folder.keySet().stream())
                .filter(name -> name.endsWith(".seg") && !world.lateUploads.contains(name))
                .forEach(left::add);
        if (!model.hasLostData()) {
            world.prefixes.forEach(keys -> keys.image().keys().keySet().forEach(key -> left.add(key.toString())));
        }
        left.removeIf(name -> plan.streams().stream().noneMatch(kind -> name.contains(kind.stream.value())));
        world.check(left.isEmpty(), "deleted streams have left %s", left);
        if (plan.loss() != Plan.Loss.QUEUE_END && plan.loss() != Plan.Loss.NEWEST) {
            model.payloads.awaitGone(model.payloads.all(), "a deletion");
        }
    }
}
