package dev.tidemark.simulation;

import dev.tidemark.livelog.FakeLiveLog;
import dev.tidemark.livelog.FakeTable;
import dev.tidemark.simulation.machine.Dice;
import dev.tidemark.simulation.machine.World;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;

/**
 * A node sleeps through the take-over of its shards. One successor or two acknowledge events and die, Redis may forget them, and the node
 * wakes with clients waiting. The tier may be unreachable during the take-overs, and when the node wakes.
 *
 * <p>An older Redis is from the beginning of the pause. One from within a term is the fault of {@link OlderRedis}.
 */
final class MissedTakeOver {
    /** Time in which the commands of a node have reached Redis. */
    private static final long ARRIVAL_MS = 400;

    /** Time in which a successor serves, unless it needs the tier. */
    private static final long TAKE_OVER_MS = 5_000;

    private static final long SERVED_MS_MAX = 60_000;

    private enum Change {
        NONE,
        SOUND,
        OLDER,
        EMPTY
    }

    private final World world;
    private final Dice dice;
    private final Site site;
    private final Model model;
    private final Traffic traffic;
    private final Owner old;
    private final List<Integer> shards;

    MissedTakeOver(World world, Dice dice, Site site, Traffic traffic) {
        this.world = world;
        this.dice = dice;
        this.site = site;
        this.traffic = traffic;
        model = traffic.model();
        old = site.owner;
        shards = IntStream.range(0, site.plan.shards())
                .filter(shard -> site.ownerOf(shard) == old)
                .boxed()
                .toList();
    }

    void run() throws IOException {
        world.note("a node sleeps through a take-over");
        Change change = dice.oneOf(
                site.plan.loss() == Plan.Loss.NOTHING
                        ? List.of(Change.NONE, Change.SOUND)
                        : List.of(Change.OLDER, Change.OLDER, Change.OLDER, Change.EMPTY));
        traffic.append();
        pass(dice.nextInt(300));
        old.machine.pause();
        pass(ARRIVAL_MS);
        long pausedMs = world.time.elapsedMs();
        Runnable older = copyRedis();
        List<Runnable> closings = shards.stream()
                .map(shard -> world.prefixes.get(shard).holdClosings())
                .toList();

        cutTier(!dice.oneIn(3));
        for (int left = dice.oneIn(3) ? 1 : 2; left > 0; left--) {
            succeed(left == 1);
        }
        switch (change) {
            case NONE -> {}
            case SOUND -> Faults.changeRedis(world, site);
            case OLDER -> forget(older);
            case EMPTY -> forget(world::emptyRedis);
        }
        if (site.plan.takesOverUnsafely() && (change == Change.OLDER || change == Change.EMPTY)) {
            wakeUnsafely(closings, pausedMs);
        } else {
            wake(closings);
        }
        site.start();
    }

    /** With {@code fsync always}, only the table and the node's shards go back, as if the others had another primary of a Redis Cluster. */
    private Runnable copyRedis() {
        if (site.plan.loss() == Plan.Loss.NEWEST) {
            return world.saveRedis();
        }
        List<FakeLiveLog.Image> images =
                world.prefixes.stream().map(FakeLiveLog::image).toList();
        return () -> {
            if (!shards.contains(0)) {
                world.redis.restore(FakeTable.withTableOf(world.redis.image(), images.get(0)));
            }
            shards.forEach(shard -> world.prefixes.get(shard).restore(images.get(shard)));
        };
    }

    /** Lets another node have the shards, and kills it. The last one may live on. */
    private void succeed(boolean isLast) throws IOException {
        if (site.processes.size() == 1) {
            site.add();
        }
        if (!awaitSuccessors(TAKE_OVER_MS) && (isLast ? !dice.oneIn(4) : dice.oneIn(4))) {
            cutTier(false);
            world.check(awaitSuccessors(SERVED_MS_MAX), "a silent node keeps its shard");
        }
        if (hasSuccessors()) {
            world.note("a successor of a sleeping node serves");
            traffic.append();
            pass(200 + dice.nextInt(600));
            if (dice.oneIn(4)) {
                traffic.fold();
                traffic.append();
                pass(dice.nextInt(1_500));
            }
        }
        boolean killsAll = isLast && dice.oneIn(2);
        if (killsAll || !isLast || !dice.oneIn(3)) {
            String named = FakeTable.ownerOf(world.redis, shards.get(0));
            for (Owner node : new ArrayList<>(site.processes)) {
                if (node != old && (killsAll || named.startsWith(node + "-"))) {
                    site.kill(node, false);
                }
            }
        }
        if (!isLast && dice.oneIn(4)) {
            cutTier(true);
        }
    }

    private boolean awaitSuccessors(long msMax) {
        site.trouble(msMax > TAKE_OVER_MS ? 0 : msMax);
        return world.time.runUntil(this::hasSuccessors, msMax);
    }

    private boolean hasSuccessors() {
        return shards.stream().allMatch(shard -> site.ownerOf(shard) != old && site.isServed(shard));
    }

    private void forget(Runnable change) {
        world.note("Redis forgets a take-over");
        change.run();
        model.lose(false);
    }

    /** The node may learn of its successor only with its next upload. A kill ends its term sooner, and with it the allowance. */
    private void wakeUnsafely(List<Runnable> closings, long pausedMs) throws IOException {
        Runnable endAllowance = model.silentLosses.unsafeTakeOver(shards, pausedMs);
        wake(closings);
        site.kill(old, false);
        model.lose(false);
        endAllowance.run();
    }

    /** The node may run some requests before it notices that its connections have ended, or reaches Redis again. */
    private void wake(List<Runnable> closings) {
        cutTier(dice.oneIn(2));
        if (dice.oneIn(2)) {
            List<FakeLiveLog> unreachable =
                    world.prefixes.stream().map(FakeLiveLog::fork).toList();
            unreachable.forEach(FakeLiveLog::away);
            old.machine.usePrimary(unreachable);
        }
        askOld();
        old.machine.wake();
        pass(dice.nextInt(200));
        old.machine.usePrimary(world.prefixes);
        closings.forEach(Runnable::run);
        pass(dice.nextInt(500));
        askOld();
        pass(2_500);
        askOld();
        pass(dice.nextInt(1_000));
        cutTier(false);
        pass(3_000);
    }

    private void askOld() {
        site.trouble(0);
        site.misledTo = old;
        traffic.read();
        traffic.append();
        site.misledTo = null;
    }

    private void cutTier(boolean isCut) {
        world.trace(isCut ? "the tier is unreachable" : "the tier is reachable");
        world.failingRequestsPercent = isCut ? 100 : 0;
    }

    private void pass(long ms) {
        site.trouble(ms);
        world.time.run(ms);
    }
}
