package dev.tidemark.simulation;

import dev.tidemark.backend.Backend;
import dev.tidemark.event.id.Problem;
import dev.tidemark.simulation.machine.World;
import io.vertx.core.Future;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;

/** Keeps the shard running, as a service manager or a cluster's placement does, and leads clients to its present owner. */
final class Site {
    /** No owner follows another sooner. */
    private static final long RESTART_MS_MIN = 100;
    /** Time in which the shard gets over an outage. */
    private static final long RECOVERY_MS = 12_000;

    private final World world;
    private final Plan plan;
    private final Path work;
    private final List<Owner> processes = new ArrayList<>();
    /** The requests that the present owner must respond to. */
    private final Map<Future<?>, String> open = new LinkedHashMap<>();

    private int directories;
    private long troubledUntilMs;
    private long startedMs;
    private String claimAtStart = "";

    Owner owner;
    Path data;
    long epoch;
    /** An owner that falls silent before this time is doubted by the other nodes. */
    long doubtedUntilMs;
    /** False if a script chooses all faults. */
    boolean killsStarts = true;
    /** Told before each start. */
    Runnable onRestart = () -> {};

    Site(World world, Plan plan, Path work) {
        this.world = world;
        this.plan = plan;
        this.work = work;
    }

    // ---- clients

    /** Sends a request. Only a {@link Problem} may fail it, and only a fault may make the shard unavailable. */
    <T> Future<T> send(String what, Function<Backend, Future<T>> request) {
        world.trace("> " + what);
        long sentMs = world.time.elapsedMs();
        Future<T> response = owner.send(request);
        open.put(response, what);
        return response.andThen(done -> {
            open.remove(response);
            if (done.failed()) {
                refused(what, done.cause(), sentMs);
            }
        });
    }

    /** Checks the failure of a request, or of a part of one. */
    void refused(String what, Throwable failure, long sentMs) {
        if (!(failure instanceof Problem problem)) {
            world.fail(new AssertionError(what + " fails with " + failure, failure));
            return;
        }
        world.trace("< " + what + ": " + problem.kind());
        world.comment(problem.detail());
        world.count("refused: " + problem.kind());
        world.check(
                !Set.of(Problem.Kind.INTERNAL, Problem.Kind.DAMAGED, Problem.Kind.BAD_REQUEST)
                        .contains(problem.kind()),
                "%s fails: %s",
                what,
                problem.detail());
        world.check(
                problem.kind() != Problem.Kind.UNAVAILABLE || sentMs < calmSinceMs(),
                "%s fails without a fault: %s",
                what,
                problem.detail());
    }

    /** Sends a request and waits. The future isn't complete if the owner has died. */
    <T> Future<T> call(String what, Function<Backend, Future<T>> request) {
        Future<T> response = send(what, request);
        owner.await(what, response);
        return response;
    }

    void awaitResponses() {
        while (!open.isEmpty() && owner.machine.isAlive()) {
            var oldest = open.entrySet().iterator().next();
            owner.await(oldest.getValue(), oldest.getKey());
        }
    }

    // ---- calm and trouble

    /** Notes a fault that lasts so long from now. */
    void trouble(long ms) {
        troubledUntilMs = Math.max(troubledUntilMs, world.time.elapsedMs() + ms + RECOVERY_MS);
    }

    /** The time since when an owner with its archives serves undisturbed; may lie ahead. */
    long calmSinceMs() {
        return isServed() && !isInterim() ? Math.max(troubledUntilMs, startedMs) : Long.MAX_VALUE / 2;
    }

    boolean isServed() {
        return owner.machine.isAlive() && owner.backend() != null && startedMs <= world.time.elapsedMs();
    }

    boolean isInterim() {
        return !owner.shard().figures().interim().get().isEmpty();
    }

    /** True if the tier still has the mark of an earlier stop, because the owner has never reached it. Health warns of that. */
    boolean isUnknownToTier() {
        return claimAtStart.endsWith("stopped") && claimAtStart.equals(newestClaim());
    }

    private String newestClaim() {
        return String.valueOf(world.bucket.lowerKey("owner/a"));
    }

    // ---- owners

    /** Lets time pass, and replaces an owner that has died, is fenced, or has prepared its successor. */
    void run(long ms) throws IOException {
        long endMs = world.time.elapsedMs() + ms;
        do {
            world.time.run(Math.min(500, endMs - world.time.elapsedMs()));
            if (!owner.machine.isAlive()) {
                kill(plan.losesPower() && world.oneIn(2));
                start();
            } else if (owner instanceof Owner.OfNode node && (node.shards.isFenced(0) || node.shards.isReplaced(0))) {
                boolean inOrder = !node.shards.isFenced(0);
                world.note(inOrder ? "an interim owner is replaced" : "an owner is fenced");
                leave(node, inOrder);
                startOn(node);
            }
        } while (world.time.elapsedMs() < endMs);
    }

    void kill(boolean losesPower) throws IOException {
        world.note(losesPower ? "the machine stops" : "the process ends");
        owner.machine.end(losesPower);
        world.bootId += losesPower ? 1 : 0;
        world.redis.dropConnections();
        if (world.oneIn(2)) {
            world.redis.arriveLate();
        }
        world.redis.forgetLate();
    }

    /** @param machineToo true if the machine loses power afterwards */
    void stop(boolean machineToo) throws IOException {
        world.note("a stop in order");
        if (!plan.inCluster()) {
            // A server's ports finish their requests first.
            awaitResponses();
        }
        if (owner.await("the stop", owner.stop()) && plan.losesPower()) {
            owner.machine.hasStopped();
        }
        kill(machineToo);
    }

    /** Starts a new process. A single server gets the directory of the last one, if that is still there. */
    void start() throws IOException {
        world.time.run(RESTART_MS_MIN);
        startOn(newProcess());
    }

    /** Starts a single server that may refuse its directory. Gives the reason; empty if it serves. */
    String tryStart() throws IOException {
        world.time.run(RESTART_MS_MIN);
        Future<?> start = begin(newProcess(), false);
        if (owner.await("the start", start)) {
            started();
            return "";
        }
        world.note("a start is refused");
        kill(false);
        return start.cause().getMessage();
    }

    private Owner newProcess() throws IOException {
        data = work.resolve("data-" + directories++);
        if (!plan.inCluster() && owner != null && Files.exists(owner.machine.remains())) {
            Files.move(owner.machine.remains(), data);
        }
        Owner next = plan.inCluster() ? new Owner.OfNode(world, plan, data) : new Owner.OfServer(world, plan, data);
        processes.add(next);
        return next;
    }

    private void startOn(Owner first) throws IOException {
        boolean doubted = world.time.elapsedMs() < doubtedUntilMs;
        for (Owner next = first; !starts(next, doubted); next = newProcess()) {
            kill(false);
            world.time.run(Math.max(RESTART_MS_MIN, (troubledUntilMs - RECOVERY_MS - world.time.elapsedMs() + 1)));
        }
        started();
    }

    private void started() throws IOException {
        doubtedUntilMs = 0;
        claimAtStart = newestClaim();
        startedMs = world.time.elapsedMs();
        world.note("a start of " + (isInterim() ? "an interim owner" : plan.kind()));
        if (plan.losesPower()) {
            owner.machine.watchForces(owner.shard().figures().ids()::highMs);
        }
    }

    private Future<?> begin(Owner next, boolean doubted) {
        onRestart.run();
        owner = next;
        open.clear();
        startedMs = Long.MAX_VALUE;

        world.trace("epoch " + ++epoch);
        return next.start(epoch, doubted);
    }

    private boolean starts(Owner next, boolean doubted) {
        boolean isTroubled = world.time.elapsedMs() < troubledUntilMs;
        Future<?> start = begin(next, doubted);
        if (killsStarts && world.oneIn(25)) {
            world.time.run(world.random.nextInt(200));
            world.note("a kill during a start");
            return false;
        }
        next.await("the start", start);
        if (start.failed()) {
            world.comment("no start: " + start.cause());
            world.check(isTroubled, "the shard doesn't start: %s", start.cause());
        }
        return start.succeeded() && next.machine.isAlive();
    }

    private void leave(Owner.OfNode node, boolean inOrder) {
        node.await("leaving", node.begin(() -> node.shards.stop(0, inOrder)));
    }

    /** Moves the shard to a node that has prepared for it. */
    void handOver(Runnable traffic) throws IOException {
        world.note("a hand-over");
        Owner.OfNode from = (Owner.OfNode) owner;
        Owner.OfNode to = (Owner.OfNode) newProcess();
        from.await("the flush", from.begin(() -> from.shards.flush(0)));
        to.await("the preparation", to.begin(() -> to.shards.prepare(0, epoch + 1)));
        traffic.run();
        leave(from, true);
        startOn(to);
        from.machine.end(false);
    }

    /** Starts the shard on another node while its owner goes on, as one that was taken for dead. */
    void takeFromLiving() throws IOException {
        world.note("a take-over from a living owner");
        Owner.OfNode from = (Owner.OfNode) owner;
        start();
        world.time.run(world.random.nextInt(2_000));
        leave(from, false);
        from.machine.end(false);
    }

    void close() throws IOException {
        for (Owner process : processes) {
            process.machine.end(false);
        }
    }
}
