package dev.tidemark.simulation;

import dev.tidemark.archive.data.Disk;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.livelog.FakeLiveLog;
import dev.tidemark.livelog.LiveLogException;
import dev.tidemark.server.config.ConfigurationKey;
import dev.tidemark.simulation.machine.Dice;
import dev.tidemark.simulation.machine.SimulatedMachine;
import dev.tidemark.simulation.machine.World;
import java.io.IOException;
import java.util.List;
import java.util.Objects;

/**
 * The faults of a run.
 *
 * <ul>
 * <li>The owner is killed, also within a write or a start; stops in order; hands over; is replaced while it lives; stays down for hours or days.
 * <li>Its machine loses power, or its disk once the tier knows of the start. The newest entry of the shared queue is damaged, or its index lost.
 * <li>Redis is unreachable, slow or full; connections break, and their commands arrive late or never, also the ends of streams alone.
 * <li>Redis comes back whole, empty or older, while the owner runs or is down. An older one admits that it doesn't sync always.
 *     The {@link JoinedFaults} have the other cases.
 * <li>The tier is slow, or fails all requests or some, or one kind of write. The disk is full, or forces fail. The clock jumps.
 * <li>A node is paused, drained, or cut off from the table or from other nodes. Links break. Segments arrive long after their uploads failed.
 * <li>Redis fails over to a replica that has everything, or to one that lags and that no append has waited for.
 * </ul>
 */
final class Faults {
    private static final long HOUR_MS = 3_600_000;
    private static final long UPLOAD_PAUSE_MS_MAX = 30_000;

    private final World world;
    private final Dice dice;
    private final Plan plan;
    private final Site site;
    private final Model model;
    private Runnable older;
    private long savedMs;
    private long redisTroubledUntilMs;
    private long tierBackMs = Long.MIN_VALUE;
    private long silentUntilMs;
    private long partitionedUntilMs;
    private long lastEndMs;
    private long tierFailsSinceMs;
    private long uploadsResumeMs;

    Faults(World world, Plan plan, Site site, Model model) {
        this.world = world;
        dice = world.faultDice;
        this.plan = plan;
        this.site = site;
        this.model = model;
        world.redisReports.fsync = plan.loss() == Plan.Loss.NEWEST ? "everysec" : "always";
    }

    /** Begins a fault that the owner lives through, or dies of later. */
    void disturb() {
        switch (dice.nextInt(plan.inCluster() ? 15 : 13)) {
            case 0, 1 -> redisOutage(dice.nextInt(5_000));
            case 2 -> breakConnections();
            case 3 ->
                redisFault(
                        "Redis is full",
                        dice.nextInt(5_000),
                        () -> {
                            world.redisReports.isFull = true;
                            world.prefixes.forEach(keys ->
                                    keys.refuse(LiveLogException.Kind.OUT_OF_MEMORY, FakeLiveLog.Command.APPEND));
                        },
                        () -> {
                            world.redisReports.isFull = false;
                            world.prefixes.forEach(FakeLiveLog::accept);
                        });
            case 4 -> {
                if (plan.hasTier() && dice.oneIn(3)) {
                    slowTier();
                } else {
                    tierOutage(dice.oneOf(List.of(20, 100)));
                }
            }
            case 5 ->
                during(
                        "the disk is full",
                        dice.nextInt(10_000),
                        () -> world.freeBytes = dice.oneOf(List.of(2L, 20L, 40L, 60L)) << 20,
                        () -> world.freeBytes = World.ROOMY_BYTES);
            case 6 ->
                during(
                        "forces fail",
                        dice.nextInt(5_000),
                        () -> world.failingForcesPercent = 40,
                        () -> world.failingForcesPercent = 0);
            case 7 -> stepClock();
            case 8 -> site.owner.machine.killAfterWrites(dice.nextInt(8));
            case 9 ->
                redisFault(
                        "Redis responds late",
                        dice.nextInt(1_000),
                        () -> world.prefixes.forEach(keys -> keys.holdReplies(FakeLiveLog.Command.APPEND)),
                        () -> world.prefixes.forEach(FakeLiveLog::deliver));
            case 10 ->
                redisFault(
                        "the writes of ends are lost",
                        dice.nextInt(5_000),
                        () -> world.redisReports.losesEnds = true,
                        () -> world.redisReports.losesEnds = false);
            case 11 ->
                tierFault(
                        "the tier refuses some writes",
                        dice.nextInt(10_000),
                        () -> world.refusedWrites =
                                dice.oneOf(List.of("put s/.*json", "put s/.*seg", "put s/!.*", "put deleted/.*")),
                        () -> world.refusedWrites = "");
            case 12 -> loseRedis();
            case 13 ->
                tierFault(
                        "uploads are late",
                        dice.nextInt(10_000),
                        () -> world.uploadsLateByMs = 1 + dice.nextInt(25_000),
                        () -> world.uploadsLateByMs = 0);
            default -> {
                saveRedis();
                world.time.run(dice.nextInt(1_000));
                loseRedis();
            }
        }
    }

    /** Begins a fault of one node among several. Clients go on meanwhile. */
    void disturbNode() {
        Owner node = dice.oneOf(site.processes);
        SimulatedMachine machine = node.machine;
        int ms = dice.nextInt(8_000);
        int fault = dice.nextInt(6);
        if (fault <= 2) {
            // The others may already have decided to take its shards.
            silentUntilMs = Math.max(silentUntilMs, world.time.elapsedMs() + ms + 2_000);
        } else if (fault == 3) {
            partitionedUntilMs = Math.max(partitionedUntilMs, world.time.elapsedMs() + ms + 2_000);
        }
        switch (fault) {
            case 0, 1 -> during("a node is paused", ms, machine::pause, machine::wake);
            case 2 ->
                during(
                        "a node is cut off from the table",
                        ms,
                        () -> machine.cutsFromTable++,
                        () -> machine.cutsFromTable--);
            case 3 ->
                during(
                        "a node is cut off from the others",
                        ms,
                        () -> world.links.isolate(machine),
                        () -> world.links.rejoin(machine));
            case 4 -> during("links break", ms % 10, () -> {}, () -> world.links.cut(machine));
            default -> {
                if (new Operator(world, site, model).drain(node, !dice.oneIn(3))) {
                    world.note("a drain");
                }
            }
        }
    }

    /** The uploader doubles its pause after each failure. So the pause grows as long as the faults that it has met in a row, up to a limit. */
    private void tierFault(String fault, long ms, Runnable begin, Runnable end) {
        long nowMs = world.time.elapsedMs();
        tierFailsSinceMs = nowMs > uploadsResumeMs ? nowMs : tierFailsSinceMs;
        long pauseMs = Math.min(UPLOAD_PAUSE_MS_MAX, nowMs + ms - tierFailsSinceMs + 1_000);
        uploadsResumeMs = Math.max(uploadsResumeMs, nowMs + ms + pauseMs);
        site.troubleUntil(uploadsResumeMs);
        during(fault, ms, begin, end);
    }

    private void during(String fault, long ms, Runnable begin, Runnable end) {
        world.note(fault);
        site.trouble(ms);
        lastEndMs = Math.max(lastEndMs, world.time.elapsedMs() + ms);
        begin.run();
        world.time.after(ms, () -> {
            world.trace("over: " + fault);
            end.run();
        });
    }

    /** Waits until the faults that have begun are over, and calls off the kills within writes. */
    void awaitEnd() throws IOException {
        site.processes.forEach(process -> process.machine.killAfterWrites(Integer.MAX_VALUE));
        site.run(Math.max(0, lastEndMs + 1 - world.time.elapsedMs()));
    }

    /** Changes the run of Redis, and loses nothing: Redis restarts with its files, or fails over to a replica that has everything. */
    static void changeRedis(World world, Site site) {
        world.redisReports.wasReplica = site.plan.hasReplica();
        world.note(site.plan.hasReplica() ? "Redis fails over to a current replica" : "Redis restarts with its files");
        world.saveRedis().run();
        site.trouble(0);
    }

    private void redisFault(String fault, long ms, Runnable begin, Runnable end) {
        if (isRedisWell()) {
            redisTroubledUntilMs = world.time.elapsedMs() + ms + 2_000;
            during(fault, ms, begin, end);
        }
    }

    /** cluster.md: a take-over from a silent node waits for object storage. */
    boolean hasSilentNode() {
        return world.time.elapsedMs() <= silentUntilMs;
    }

    /** True if a node may be unable to reach a shard's owner. */
    boolean hasPartition() {
        return world.time.elapsedMs() <= partitionedUntilMs;
    }

    /** An owner that has waited for the tier gets its lease back with its next beat. */
    boolean isTierJustBack() {
        return world.time.elapsedMs() <= tierBackMs + 2_000;
    }

    boolean isRedisWell() {
        return world.time.elapsedMs() > redisTroubledUntilMs;
    }

    private void redisOutage(long ms) {
        long nowMs = site.owner.machine.clock().wallMs();
        redisFault(
                "Redis is unreachable",
                ms,
                () -> {
                    world.prefixes.forEach(FakeLiveLog::away);
                    world.prefixes.forEach(FakeLiveLog::forgetLate);
                    // Writers get a whole finish_after_idle from the end of an outage, as far as the owner can notice
                    // it.
                    for (History stream : model.all()) {
                        if (ms > 1_500
                                && world.time.latestWallMs() < stream.activeMs + StreamKind.FINISHES_MS - 1_000) {
                            stream.writableMs = nowMs + ms - 1_000;
                        }
                    }
                },
                () -> world.prefixes.forEach(FakeLiveLog::back));
    }

    private void breakConnections() {
        redisFault(
                "connections break",
                dice.nextInt(150),
                () -> world.prefixes.forEach(FakeLiveLog::dropConnections),
                () -> world.prefixes.forEach(FakeLiveLog::arriveLate));
    }

    private void tierOutage(int percent) {
        if (plan.hasTier()) {
            tierFault(
                    "the tier fails",
                    2_000 + dice.nextInt(15_000),
                    () -> world.failingRequestsPercent = percent,
                    () -> {
                        world.failingRequestsPercent = 0;
                        tierBackMs = world.time.elapsedMs();
                    });
        }
    }

    private void slowTier() {
        tierFault(
                "the tier is slow",
                2_000 + dice.nextInt(15_000),
                () -> {
                    world.requestMs = dice.oneOf(List.of(100, 600));
                    world.hangsOnceMs = dice.oneIn(2) ? 2_000 : 0;
                },
                () -> {
                    world.requestMs = 0;
                    tierBackMs = world.time.elapsedMs() + 2_000;
                });
    }

    private void stepClock() {
        long ms = dice.nextInt(9_000);
        if (plan.clockGoesBack()) {
            world.note("the clock goes back");
            site.trouble(3 * ms);
            model.setClockBack(3 * ms);
            world.time.stepClock(-3 * ms);
        } else {
            world.note("the clock jumps ahead");
            // Running nodes doubt a long jump, and new ones don't. Their clocks would bound no loss.
            world.time.stepClock(dice.oneIn(3) && plan.processes() == 1 ? 2 * HOUR_MS : ms);
        }
    }

    /** Remembers the state with which Redis may come back. */
    void saveRedis() {
        if (plan.loss() == Plan.Loss.NEWEST) {
            world.trace("Redis saves");
            older = world.saveRedis();
            savedMs = world.time.elapsedMs();
        }
    }

    /** Changes Redis, which loses as much as the plan allows. */
    private void loseRedis() {
        if (plan.loss() == Plan.Loss.NOTHING || plan.loss() == Plan.Loss.QUEUE_END) {
            redisFault("Redis changes", 0, () -> changeRedis(world, site), () -> {});
            return;
        }
        // A Redis that is older than a cluster's tombstones brings deleted streams back.
        boolean isRecent = !plan.inCluster()
                || world.time.elapsedMs() - savedMs < site.owner.configuration.get(ConfigurationKey.ERASE_WITHIN);
        older = isRecent ? older : null;
        world.note(older == null ? "Redis loses everything" : "Redis comes back older");
        Objects.requireNonNullElse(older, world::emptyRedis).run();
        model.lose(false);
        site.trouble(0);
    }

    /** Ends the owner in some way, and starts the next one. */
    void replaceOwner(Runnable traffic) throws IOException {
        int way = plan.loss() == Plan.Loss.QUEUE_END && !dice.oneIn(4) ? 6 : dice.nextInt(8);
        if (plan.inCluster() && way < 2) {
            site.handOver(traffic);
        } else if (plan.inCluster() && way == 2) {
            site.takeFromLiving();
        } else if (way == 3 || way == 0) {
            site.stop(false);
            startAgain();
        } else if (plan.losesPower() && way < 5) {
            traffic.run();
            site.owner.machine.killAfterWrites(dice.nextInt(6));
            world.time.runUntil(() -> !site.owner.machine.isAlive(), 12_000);
            site.kill(true);
            startAgain();
        } else {
            if (way < 7) {
                traffic.run();
                world.runUntil(
                        plan.loss() == Plan.Loss.QUEUE_END
                                ? "rest"
                                : dice.oneOf(List.of("append", "trim", "trim", "rest", "put")),
                        12_000);
            }
            crash();
        }
    }

    void crash() throws IOException {
        site.kill(!plan.inCluster() && dice.oneIn(2));
        startAgain();
    }

    private void damageQueue() throws IOException {
        if (plan.loss() == Plan.Loss.QUEUE_END && site.owner.machine.damageQueue("third", 0)) {
            world.note("an entry of the shared queue is damaged");
            model.damageYoungStreams();
        } else if (plan.loss() == Plan.Loss.NOTHING && !plan.inCluster() && dice.oneIn(8)) {
            world.note("the index of the shared queue is lost");
            Disk.deleteTree(
                    site.owner.machine.remains().resolve("archive").resolve(StreamName.SHARED_INDEX.diskName()));
        }
    }

    /** Kills the owner and Redis. The next owners may die too, before a client has come. */
    void dieWithRedis(boolean losesPower) throws IOException {
        site.kill(losesPower && !plan.inCluster());
        loseRedis();
        site.start();
        for (int left = dice.nextInt(4); left > 0; left--) {
            site.kill(false);
            site.start();
        }
    }

    private void loseMachine() throws IOException {
        world.note("the machine is lost");
        Disk.deleteTree(site.owner.machine.remains());
        world.emptyRedis();
        model.lose(true);
    }

    /** Ends all processes while nothing fails, and starts with the tier alone. */
    void startFromTier() throws IOException {
        if (!plan.inCluster()) {
            site.stop(false);
            Disk.deleteTree(site.owner.machine.remains());
        }
        site.killAll();
        // Commands that are under way reach the old Redis.
        world.time.run(1_000);
        world.note("starts from the tier");
        world.emptyRedis();
        model.lose(true);
        site.start();
        world.check(world.time.runUntil(() -> !site.isInterim(), 60_000), "the shards get no archives");
    }

    private void startAgain() throws IOException {

        if (dice.oneIn(6)) {
            site.killAll();
            world.note("hours pass");
            long days = world.dice("days").oneOf(List.of(0, 1, 3));
            // Downtimes add up until an owner has run for a minute. After a week, lifetimes would wait for a whole day.
            long believedMs = site.shards()
                    .mapToLong(shard -> shard.metrics().retentionClock().believedMs())
                    .min()
                    .orElseThrow();
            days = world.time.wallMs() - believedMs > 48 * HOUR_MS ? 0 : days;
            world.time.run((24 * days + 2) * HOUR_MS + dice.nextInt((int) HOUR_MS));
        }
        damageQueue();
        world.trace(world.redis.packs.choose(dice));
        if (plan.kind() == Plan.Kind.SERVER_WITH_TIER
                && plan.loss() == Plan.Loss.EVERYTHING
                && dice.oneIn(5)
                && !site.isUnknownToTier()) {
            loseMachine();
        } else if (dice.oneIn(3)) {
            loseRedis();
        }
        if (dice.oneIn(plan.inCluster() ? 3 : 6)) {
            tierOutage(100);
        }
        site.start();
    }
}
