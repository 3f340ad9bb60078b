package dev.tidemark.simulation;

import dev.tidemark.archive.data.Disk;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.livelog.FakeLiveLog;
import dev.tidemark.livelog.LiveLogException;
import dev.tidemark.simulation.machine.World;
import java.io.IOException;
import java.util.List;

/**
 * The faults of a run.
 *
 * <ul>
 * <li>The owner is killed, also within a write or a start; stops in order; hands over; is replaced while it lives; stays down for hours.
 * <li>Its machine loses power, or its disk once the tier knows of the start. The newest entry of the shared queue is damaged, or its index lost.
 * <li>Redis is unreachable, slow or full; connections break, and their commands arrive late or never, also the ends of streams alone.
 * <li>Redis comes back empty or older, while the owner runs or is down. An older state is never from before the owner's machine was started.
 * <li>The tier fails all requests or some, or one kind of write. The disk is full, or forces fail. The clock jumps.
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
        switch (world.random.nextInt(13)) {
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
            case 9 ->
                redisFault(
                        "Redis responds late",
                        world.random.nextInt(1_000),
                        () -> world.redis.holdReplies(FakeLiveLog.Command.APPEND),
                        world.redis::deliver);
            case 10 ->
                redisFault(
                        "the writes of ends are lost",
                        world.random.nextInt(5_000),
                        () -> world.redisReports.losesEnds = true,
                        () -> world.redisReports.losesEnds = false);
            case 11 ->
                during(
                        "the tier refuses some writes",
                        world.random.nextInt(10_000),
                        () -> world.refusedWrites =
                                world.oneOf(List.of("put s/.*json", "put s/.*seg", "put s/!.*", "put deleted/.*")),
                        () -> world.refusedWrites = "");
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

    private void redisOutage(long ms) {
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

    private void damageQueue() throws IOException {
        if (plan.loss() == Plan.Loss.QUEUE_END && site.owner.machine.damageQueue("third", 0)) {
            world.note("an entry of the shared queue is damaged");
            model.damageYoungStreams();
        } else if (plan.loss() == Plan.Loss.NOTHING && !plan.inCluster() && world.oneIn(8)) {
            world.note("the index of the shared queue is lost");
            Disk.deleteTree(
                    site.owner.machine.remains().resolve("archive").resolve(StreamName.SHARED_INDEX.diskName()));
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

    private void loseMachine() throws IOException {
        world.note("the machine is lost");
        Disk.deleteTree(site.owner.machine.remains());
        world.redis.restore(new FakeLiveLog().image());
        model.lose(true);
    }

    private void startAgain() throws IOException {

        if (world.oneIn(6)) {
            world.note("hours pass");
            world.time.run(2 * HOUR_MS + world.random.nextInt((int) HOUR_MS));
        }
        damageQueue();
        world.trace(world.redis.packs.choose(world.random));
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
