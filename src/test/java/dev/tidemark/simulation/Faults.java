package dev.tidemark.simulation;

import dev.tidemark.archive.data.Disk;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.StripeId;
import dev.tidemark.livelog.FakeLiveLog;
import dev.tidemark.livelog.LiveLogException;
import dev.tidemark.simulation.machine.World;
import dev.tidemark.tier.owner.Tier;
import java.io.IOException;
import java.nio.file.Files;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * The faults of a run.
 *
 * <ul>
 * <li>The owner is killed, also within a write or a start; stops in order; hands over; is replaced while it lives; stays down for hours.
 * <li>Its machine loses power, or its disk once the tier knows of the start. One of the newest entries of the shared queue is damaged.
 * <li>Redis is unreachable or full; connections break, and their commands arrive late or never, also the ends of streams alone.
 * <li>Redis comes back empty or older, while the owner runs or is down. An older state is never from before the owner's machine was started.
 * <li>Others remove records of groups from Redis while the owner is down.
 * <li>The tier fails all requests or some, or an empty one takes its place. The disk is full, or forces fail. The clock jumps.
 * </ul>
 */
final class Faults {
    private static final long HOUR_MS = 3_600_000;

    private final World world;
    private final Plan plan;
    private final Site site;
    private final Model model;
    private FakeLiveLog.Image older;
    private long savedBootId;
    private long redisTroubledUntilMs;

    Faults(World world, Plan plan, Site site, Model model) {
        this.world = world;
        this.plan = plan;
        this.site = site;
        this.model = model;
        world.redisReports.fsync = plan.loss() == Plan.Loss.NEWEST ? "everysec" : "always";
    }

    /** Begins a fault that the owner lives through, or dies of later. */
    void disturb() {
        switch (world.random.nextInt(10)) {
            case 0, 1 -> redisOutage(world.random.nextInt(5_000));
            case 2 -> breakConnections();
            case 3 ->
                redisFault(
                        "Redis is full",
                        world.random.nextInt(5_000),
                        () -> {
                            world.redisReports.isFull = true;
                            world.redis.refuse(LiveLogException.Kind.OUT_OF_MEMORY, FakeLiveLog.Command.APPEND);
                        },
                        () -> {
                            world.redisReports.isFull = false;
                            world.redis.accept();
                        });
            case 4 -> tierOutage(world.oneOf(List.of(20, 100)));
            case 5 ->
                during(
                        "the disk is full",
                        world.random.nextInt(10_000),
                        () -> world.freeBytes = world.oneOf(List.of(2L, 20L, 40L, 60L)) << 20,
                        () -> world.freeBytes = World.ROOMY_BYTES);
            case 6 ->
                during(
                        "forces fail",
                        world.random.nextInt(5_000),
                        () -> world.failingForcesPercent = 40,
                        () -> world.failingForcesPercent = 0);
            case 7 -> stepClock();
            case 8 -> site.owner.machine.killAfterWrites(world.random.nextInt(8));
            default -> loseRedis();
        }
    }

    private void during(String fault, long ms, Runnable begin, Runnable end) {
        world.note(fault);
        site.trouble(ms);
        begin.run();
        world.time.after(ms, () -> {
            world.trace("over: " + fault);
            end.run();
        });
    }

    private void redisFault(String fault, long ms, Runnable begin, Runnable end) {
        if (isRedisWell()) {
            redisTroubledUntilMs = world.time.elapsedMs() + ms + 2_000;
            during(fault, ms, begin, end);
        }
    }

    boolean isRedisWell() {
        return world.time.elapsedMs() > redisTroubledUntilMs;
    }

    void redisOutage(long ms) {
        long nowMs = site.owner.machine.clock().wallMs();
        redisFault(
                "Redis is unreachable",
                ms,
                () -> {
                    world.redis.away();
                    world.redis.forgetLate();
                    // Writers get a whole finish_after_idle from the end of an outage, as far as the owner can notice
                    // it.
                    for (History stream : model.all()) {
                        if (ms > 1_500
                                && world.time.latestWallMs() < stream.activeMs + StreamKind.FINISHES_MS - 1_000) {
                            stream.writableMs = nowMs + ms - 1_000;
                        }
                    }
                },
                world.redis::back);
    }

    private void breakConnections() {
        redisFault(
                "connections break", world.random.nextInt(150), world.redis::dropConnections, world.redis::arriveLate);
    }

    private void tierOutage(int percent) {
        if (plan.hasTier()) {
            during(
                    "the tier fails",
                    2_000 + world.random.nextInt(15_000),
                    () -> world.failingRequestsPercent = percent,
                    () -> world.failingRequestsPercent = 0);
        }
    }

    private void stepClock() {
        long ms = world.random.nextInt(9_000);
        if (plan.clockGoesBack()) {
            world.note("the clock goes back");
            site.trouble(3 * ms);
            model.setClockBack(3 * ms);
            world.time.stepClock(-3 * ms);
        } else {
            world.note("the clock jumps ahead");
            world.time.stepClock(world.oneIn(3) ? 2 * HOUR_MS : ms);
        }
    }

    /** Remembers the state with which Redis may come back. */
    void saveRedis() {
        if (plan.loss() == Plan.Loss.NEWEST) {
            world.trace("Redis saves");
            older = world.redis.image();
            savedBootId = world.bootId;
        }
    }

    private void loseRedis() {
        if (plan.loss() == Plan.Loss.NOTHING || plan.loss() == Plan.Loss.QUEUE_END) {
            return;
        }
        older = savedBootId == site.owner.machine.bootId() ? older : null;
        world.note(older == null ? "Redis loses everything" : "Redis comes back older");
        world.redis.restore(older == null ? new FakeLiveLog().image() : older);
        model.lose(false);
        site.trouble(0);
        // Other nodes see the heartbeats go back. They are gone too if Redis was emptied while no owner ran.
        if (older != null || site.isServed()) {
            site.doubtedUntilMs = Math.max(world.time.elapsedMs(), redisTroubledUntilMs) + 5_000;
        }
    }

    /** Ends the owner in some way, and starts the next one. */
    void replaceOwner(Runnable traffic) throws IOException {
        int way = plan.loss() == Plan.Loss.QUEUE_END && !world.oneIn(4) ? 6 : world.random.nextInt(8);
        if (plan.inCluster() && way < 2) {
            site.handOver(traffic);
        } else if (plan.inCluster() && way == 2) {
            site.takeFromLiving();
        } else if (way == 3 || way == 0) {
            site.stop(false);
            startAgain();
        } else if (plan.losesPower() && way < 5) {
            traffic.run();
            site.owner.machine.killAfterWrites(world.random.nextInt(6));
            world.time.runUntil(() -> !site.owner.machine.isAlive(), 12_000);
            site.kill(true);
            startAgain();
        } else {
            if (way < 7) {
                traffic.run();
                world.runUntil(
                        plan.loss() == Plan.Loss.QUEUE_END
                                ? "rest"
                                : world.oneOf(List.of("append", "trim", "trim", "rest", "put")),
                        12_000);
            }
            crash();
        }
    }

    void crash() throws IOException {
        site.kill(!plan.inCluster() && world.oneIn(2));
        startAgain();
    }

    /** Kills the owner just after a stream has left Redis, and damages the newest entry of the shared queue. */
    void dieAfterARest() throws IOException {
        world.runUntil("rest", 12_000);
        world.time.run(20);
        site.kill(false);
        damageQueue(0);
        site.start();
    }

    /** Kills a quiet owner, and damages an entry of the shared queue that others follow. */
    void dieWithDamage() throws IOException {
        site.run(2_000);
        site.kill(false);
        damageQueue(1 + world.random.nextInt(8));
        site.start();
    }

    /** Loses the ends that some work makes the owner write. Then kills the owner, and lets the next one start without the tier. */
    void dieWithoutEnds(Runnable work) throws IOException {
        world.note("the writes of ends are lost");
        site.trouble(3_000);
        world.redisReports.losesEnds = true;
        work.run();
        site.run(2_000);
        site.kill(false);
        world.redisReports.losesEnds = false;
        tierOutage(100);
        site.start();
    }

    /** @param newer number of events that follow the damaged one */
    private void damageQueue(int newer) throws IOException {
        if (plan.loss() == Plan.Loss.QUEUE_END && site.owner.machine.damageQueue("third", newer)) {
            world.note("an entry of the shared queue is damaged");
            model.damageYoungStreams();
        }
    }

    /** Kills the owner and Redis. The next owners may die too, before a client has come. */
    void dieWithRedis(boolean losesPower) throws IOException {
        site.kill(losesPower);
        loseRedis();
        site.start();
        for (int left = world.random.nextInt(4); left > 0; left--) {
            site.kill(false);
            site.start();
        }
    }

    /** Lets a server find a loss that no event follows, and stop in order. The next one must still know the loss, whatever Redis has. */
    void stopAfterALoss(Runnable reads) throws IOException {
        site.kill(true);
        loseRedis();
        site.start();
        reads.run();
        site.stop(true);
        loseRedis();
        site.start();
    }

    /** Loses Redis after a stop that couldn't fold. */
    void loseAfterAFailedStop() throws IOException {
        world.note("a stop on a full disk");
        site.trouble(0);
        world.freeBytes = 20L << 20;
        site.stop(true);
        world.freeBytes = World.ROOMY_BYTES;
        loseRedis();
        site.start();
    }

    /** Lets the machine stop, which may take the newest acknowledgements. Loses Redis after a stop that couldn't ask for those. */
    void loseAfterAStopWithoutRedis() throws IOException {
        site.kill(true);
        site.start();
        world.note("a stop without Redis");
        site.trouble(0);
        world.redis.away();
        site.stop(false);
        world.redis.back();
        loseRedis();
        site.start();
    }

    /** Kills the owner, and removes from each journal the record between two rounds of work. */
    void loseRecordsOfGroups(Runnable work) throws IOException {
        work.run();
        Map<StripeId, Position> records = new HashMap<>();
        for (StripeId key : world.redis.image().keys().keySet()) {
            if (key.stream().name().isJournal()) {
                world.redis.events(key).forEach(record -> records.put(key, record.entry()));
            }
        }
        work.run();
        site.kill(false);
        world.note("others remove records of groups");
        records.forEach(world.redis::removeByOthers);
        model.all().forEach(stream -> stream.groups.values().forEach(GroupHistory::doubt));
        site.start();
    }

    /** Lets the next server start with an empty tier, unless only the old one has some events. */
    void replaceTier() throws IOException {
        site.kill(false);
        if (!Files.exists(site.owner.machine.remains().resolve(Tier.NEEDED))) {
            world.note("a new tier");
            world.bucket.clear();
            model.loseTier();
        }
        site.start();
    }

    void dieWithMachine() throws IOException {
        site.kill(true);
        loseMachine();
        site.start();
    }

    private void loseMachine() throws IOException {
        world.note("the machine is lost");
        Disk.deleteTree(site.owner.machine.remains());
        world.redis.restore(new FakeLiveLog().image());
        model.lose(true);
    }

    private void startAgain() throws IOException {
        boolean wasDoubted = world.time.elapsedMs() < site.doubtedUntilMs;
        if (world.oneIn(6)) {
            world.note("hours pass");
            world.time.run(2 * HOUR_MS + world.random.nextInt((int) HOUR_MS));
        }
        damageQueue(0);
        if (wasDoubted) {
            site.doubtedUntilMs = Long.MAX_VALUE;
        }
        if (plan.kind() == Plan.Kind.SERVER_WITH_TIER
                && plan.loss() == Plan.Loss.EVERYTHING
                && world.oneIn(5)
                && !site.isUnknownToTier()) {
            loseMachine();
        } else if (world.oneIn(3)) {
            loseRedis();
        }
        if (world.oneIn(plan.inCluster() ? 3 : 6)) {
            tierOutage(100);
        }
        site.start();
    }
}
