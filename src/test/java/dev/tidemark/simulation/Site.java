package dev.tidemark.simulation;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import dev.tidemark.backend.Backend;
import dev.tidemark.cluster.LocalShards;
import dev.tidemark.event.id.Problem;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.livelog.FakeLiveLog;
import dev.tidemark.livelog.FakePrefix;
import dev.tidemark.livelog.FakeTable;
import dev.tidemark.livelog.redis.RedisAddress;
import dev.tidemark.server.config.ConfigurationKey;
import dev.tidemark.shard.Shard;
import dev.tidemark.simulation.machine.World;
import dev.tidemark.spread.Spread;
import dev.tidemark.stream.LiveStream;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.IntConsumer;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Keeps the processes running, as a service manager does, and leads clients to them. Nodes place the shards by themselves; this class only
 * watches where those are.
 */
final class Site {
    /** No owner follows another sooner. */
    private static final long RESTART_MS_MIN = 100;
    /** Time in which the shard gets over an outage. */
    private static final long RECOVERY_MS = 12_000;

    /** Time for which a request waits for a shard that moves. */
    private static final long HOLD_MS = 5_000;

    private static final long UNSERVED_MS_MAX = 120_000;

    private final World world;
    final Plan plan;
    private final Path work;

    /** The processes that haven't been cleared away. */
    final List<Owner> processes = new ArrayList<>();

    /** The last owner of each shard. */
    private final Map<Integer, Owner> owners = new TreeMap<>();

    /** The requests that must get a response. */
    private final Map<Future<?>, String> open = new LinkedHashMap<>();

    private int directories;
    private long troubledUntilMs;
    private long startedMs;
    private String claimAtStart = "";
    private int aim;

    /** The last owner of the shard that faults {@link #aimAt}. */
    Owner owner;

    Path data;

    /** The process that clients connect to; null if they take any. */
    Owner via;

    /** A node that gets all requests, as from clients that take it for the owner of each shard; null if there is none. */
    Owner misledTo;

    /** Number of processes that were cleared away. Each may have taken requests with it. */
    long kills;

    /** False if a script chooses all faults. */
    boolean killsStarts = true;

    /** Told of each shard that has started. */
    IntConsumer onRestart = shard -> {};

    Site(World world, Plan plan, Path work) {
        this.world = world;
        this.plan = plan;
        this.work = work;
        world.watcher = this::watch;
        if (plan.inCluster() && !plan.isNewCluster()) {
            String redis = RedisAddress.parse("redis://127.0.0.1:1") + " (prefix tidemark)";
            world.folders
                    .get("")
                    .put(
                            "cluster/older.json",
                            JsonObject.of("id", "older", "name", "simulated", "shards", plan.shards(), "redis", redis)
                                    .toBuffer()
                                    .getBytes());
        }
    }

    // ---- the places of the shards

    private void watch() {
        for (Owner process : processes) {
            for (int number = 0; number < world.prefixes.size() && process.machine.isAlive(); number++) {
                Shard shard = process.serving(number);
                if (shard != null
                        && (shard != process.shards.get(number) || isBack(process, number))
                        && hasClaim(shard)) {
                    process.shards.put(number, shard);
                    owners.put(number, process);
                    aimAt(aim);
                    claimAtStart = newestClaim();
                    startedMs = world.time.elapsedMs();
                    world.trace("shard " + number + " is on " + process);
                    world.note("a start of " + (shard.interim().isPresent() ? "an interim owner" : plan.kind()));
                    onRestart.accept(number);
                }
            }
        }
    }

    /** True if a process still has the server of a shard whose later owner has died. Redis may have forgotten that one. */
    private boolean isBack(Owner process, int shard) {
        return ownerOf(shard) != process && !ownerOf(shard).machine.isAlive();
    }

    private static boolean hasClaim(Shard shard) {
        return ((FakePrefix) shard.metrics().live().liveLog()).hasClaim();
    }

    void aimAt(int shard) {
        aim = shard;
        owner = owners.getOrDefault(shard, owner);
        data = owner.configuration.get(ConfigurationKey.DATA);
    }

    int shardOf(StreamName stream, int member) {
        return Spread.shardOf(stream, member, plan.shards());
    }

    Owner ownerOf(int shard) {
        return owners.get(shard);
    }

    /** The last server of a shard. */
    Shard shard(int number) {
        return ownerOf(number).shards.get(number);
    }

    /** The directory of a shard's last owner. */
    Path directoryOf(int shard) {
        Path ofProcess = ownerOf(shard).configuration.get(ConfigurationKey.DATA);
        return plan.inCluster() ? ofProcess.resolve(LocalShards.folder(shard)) : ofProcess;
    }

    Stream<Shard> shards() {
        return IntStream.range(0, plan.shards()).mapToObj(this::shard);
    }

    /** A stream or its head, as its last owner has it; null if there is none. */
    LiveStream find(StreamName stream) {
        return shard(shardOf(stream, 0)).streams().find(stream);
    }

    // ---- clients

    /** Sends a request to any process that runs. */
    <T> Future<T> send(String what, Function<Backend, Future<T>> request) {
        return plan.shards() == 1 ? send(0, what, request) : sendVia(any(), what, request);
    }

    Owner processOf(Backend backend) {
        return processes.stream()
                .filter(process -> process.backend() == backend)
                .findAny()
                .orElseThrow();
    }

    Owner any() {
        if (via != null || misledTo != null) {
            return via != null ? via : misledTo;
        }
        List<Owner> running = processes.stream()
                .filter(one -> one.machine.runs() && one.backend() != null)
                .toList();
        return running.isEmpty() ? owner : world.oneOf(running);
    }

    <T> Future<T> sendVia(Owner process, String what, Function<Backend, Future<T>> request) {
        return expect(what + " at " + process, deliver(process, request));
    }

    /** Sends a request that nodes forward to the owner of a stream. */
    <T> Future<T> send(StreamName stream, String what, Function<Backend, Future<T>> request) {
        return send(shardOf(stream, 0), what, request);
    }

    <T> Future<T> send(int shard, String what, Function<Backend, Future<T>> request) {
        Future<T> sent = misledTo == null ? forward(shard, request, HOLD_MS) : deliver(misledTo, request);
        Future<T> response = expect(what, sent);
        if (misledTo == null && !processes.contains(ownerOf(shard))) {
            // The last owner is dead, and no later kill may come to excuse this request.
            open.remove(sent);
        }
        return response;
    }

    private <T> Future<T> forward(int shard, Function<Backend, Future<T>> request, long holdMs) {
        Owner to = ownerOf(shard);
        if (holdMs <= 0
                || !plan.inCluster()
                || !to.machine.isAlive()
                || (to.serving(shard) != null && to.routesHere(shard))) {
            return deliver(to, request);
        }
        Promise<T> response = Promise.promise();
        world.time.after(20, () -> forward(shard, request, holdMs - 20).onComplete(response));
        return response.future();
    }

    /** A shard that has left may never respond. A node's HTTP then breaks the request off, and so does this. */
    private <T> Future<T> deliver(Owner to, Function<Backend, Future<T>> request) {
        Promise<T> response = Promise.promise();
        to.send(backend -> {
                    if (plan.inCluster()) {
                        Collection<Backend> served =
                                backend.spreading().served().values();
                        List<Backend> before = List.copyOf(served);
                        breakOffUnless(() -> served.containsAll(before), to, response);
                    }
                    return request.apply(backend);
                })
                .onComplete(response::tryComplete, response::tryFail);
        return response.future();
    }

    private void breakOffUnless(BooleanSupplier areHere, Owner at, Promise<?> response) {
        at.machine.vertx().setTimer(2 * HOLD_MS, timer -> {
            if (!areHere.getAsBoolean()) {
                response.tryFail(Problem.unavailable(Problem.Stored.UNKNOWN, "the shard has left"));
            } else if (!response.future().isComplete()) {
                breakOffUnless(areHere, at, response);
            }
        });
    }

    /** Only a {@link Problem} may fail a request, and only a fault may make a shard unavailable. */
    private <T> Future<T> expect(String what, Future<T> response) {
        world.trace("> " + what);
        long sentMs = world.time.elapsedMs();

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
                problem.kind() != Problem.Kind.UNAVAILABLE
                        || sentMs < calmSinceMs()
                        || problem.detail().contains("just being created or deleted"),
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
        while (!open.isEmpty() && owner.machine.isAlive() && !hasDead()) {
            var oldest = open.entrySet().iterator().next();
            owner.await(oldest.getValue(), oldest.getKey());
        }
    }

    // ---- calm and trouble

    /** Notes a fault that lasts so long from now. */
    void trouble(long ms) {
        troubleUntil(world.time.elapsedMs() + ms + RECOVERY_MS);
    }

    /** Notes the time at which the shard has got over a fault. */
    void troubleUntil(long elapsedMs) {
        troubledUntilMs = Math.max(troubledUntilMs, elapsedMs);
    }

    /** The time since when an owner with its archives serves undisturbed; may lie ahead. */
    long calmSinceMs() {
        return isServed() && !isInterim() ? Math.max(troubledUntilMs, startedMs) : Long.MAX_VALUE / 2;
    }

    /** True if a node may have sent a call twice since then, because a shard has moved or a link has broken. */
    boolean mayHaveRepeated(long sinceMs) {
        return hasNewOwner(sinceMs) || (plan.inCluster() && sinceMs <= world.links.brokenMs);
    }

    boolean hasNewOwner(long sinceMs) {
        return plan.inCluster() && sinceMs <= startedMs;
    }

    boolean isServed() {
        for (int shard = 0; shard < plan.shards(); shard++) {
            if (!isServed(shard)) {
                return false;
            }
        }
        return true;
    }

    boolean isServed(int shard) {
        Owner last = ownerOf(shard);
        return last != null
                && last.machine.isAlive()
                && last.serving(shard) == shard(shard)
                && last.routesHere(shard)
                && hasClaim(shard(shard));
    }

    /** True if a node hasn't noticed yet that another has its shard. */
    boolean hasOustedOwner() {
        return processes.stream()
                .anyMatch(process -> IntStream.range(0, plan.shards())
                        .anyMatch(shard -> process.serving(shard) != null && ownerOf(shard) != process));
    }

    boolean isInterim() {
        return shards().anyMatch(shard -> shard.interim().isPresent());
    }

    /** True if the tier still has the mark of an earlier stop, because the owner has never reached it. Health warns of that. */
    boolean isUnknownToTier() {
        return claimAtStart.endsWith("stopped") && claimAtStart.equals(newestClaim());
    }

    private String newestClaim() {
        return String.valueOf(world.bucket.lowerKey("owner/a"));
    }

    // ---- processes

    private boolean hasDead() {
        for (Owner process : processes) {
            if (!process.machine.isAlive()) {
                return true;
            }
        }
        return false;
    }

    /** Lets time pass, and replaces processes that die. Afterwards each shard is served. */
    void run(long ms) throws IOException {
        long endMs = world.time.elapsedMs() + ms;
        do {
            world.time.run(Math.min(500, endMs - world.time.elapsedMs()));
            if (hasDead() || processes.isEmpty()) {
                start();
            }
        } while (world.time.elapsedMs() < endMs);
        awaitServed();
    }

    /** Waits until a cluster has begun the copies of its reservations, which takes some seconds after its first start. */
    void awaitCopies() throws IOException {
        for (int left = 60; !hasCopies(); left--) {
            world.check(left > 0, "the reservations are never copied");
            run(1_000);
        }
    }

    private boolean hasCopies() {
        return IntStream.range(0, plan.shards())
                .allMatch(shard -> world.folders.get("shard-" + shard + "/").keySet().stream()
                        .anyMatch(name -> name.startsWith("owner/reserved_")));
    }

    void awaitServed() throws IOException {
        world.check(
                world.time.runUntil(() -> isServed() || hasDead(), UNSERVED_MS_MAX), "a shard stays without an owner");
        if (hasDead()) {
            start();
        }
    }

    void kill(boolean losesPower) throws IOException {
        kill(owner, losesPower);
    }

    void killAll() throws IOException {
        while (!processes.isEmpty()) {
            kill(processes.get(0), false);
        }
    }

    void kill(Owner process, boolean losesPower) throws IOException {
        world.note(losesPower ? "the machine stops" : "the process ends");
        process.machine.end(losesPower);
        processes.remove(process);
        kills++;
        open.clear();
        startedMs = world.time.elapsedMs();
        world.bootId += losesPower ? 1 : 0;
        for (int shard = 0; shard < plan.shards(); shard++) {
            FakeLiveLog keys = world.prefixes.get(shard);
            if (processes.isEmpty() || (ownerOf(shard) == process && hasClaim(shard(shard)))) {
                keys.dropConnections();
                if (world.faultDice.oneIn(2)) {
                    keys.arriveLate();
                }
                keys.forgetLate();
            }
        }
    }

    /** @param machineToo true if the machine loses power afterwards */
    void stop(boolean machineToo) throws IOException {
        stop(owner, machineToo);
    }

    void stop(Owner process, boolean machineToo) throws IOException {
        world.note("a stop in order");
        if (!plan.inCluster()) {
            // A server's ports finish their requests first.
            awaitResponses();
        }
        if (process.await("the stop", process.stop()) && plan.losesPower()) {
            process.machine.hasStopped();
        }
        kill(process, machineToo);
    }

    /** Starts the processes that are missing, and waits for the shards. A single server gets the directory of the last one, if that is still there. */
    void start() throws IOException {
        for (Owner process : List.copyOf(processes)) {
            if (!process.machine.isAlive()) {
                kill(process, plan.losesPower() && world.faultDice.oneIn(2));
            }
        }
        while (processes.size() < plan.processes()) {
            add();
        }
        awaitServed();
    }

    /** Starts one more process, and waits until it listens. Some are killed on the way. */
    @CanIgnoreReturnValue
    Owner add() throws IOException {
        while (true) {
            boolean isTroubled = world.time.elapsedMs() < troubledUntilMs;
            if (killsStarts && world.faultDice.oneIn(25)) {
                Owner victim = newProcess();
                var unused = victim.start();
                world.time.run(world.faultDice.nextInt(plan.inCluster() ? 900 : 200));
                world.note("a kill during a start");
                kill(victim, false);
            }
            String refusal = tryStart();
            if (refusal.isEmpty()) {
                return processes.get(processes.size() - 1);
            }
            world.check(isTroubled, "the process doesn't start: %s", refusal);
            world.time.run(Math.max(0, troubledUntilMs - RECOVERY_MS - world.time.elapsedMs()));
        }
    }

    /** Starts a process that may be refused. Gives the reason; empty if it listens. */
    String tryStart() throws IOException {
        Owner next = newProcess();
        Future<?> start = next.start();
        world.check(
                world.time.runUntil(() -> start.failed() || next.backend() != null, UNSERVED_MS_MAX),
                "the start never ends");
        if (start.failed()) {
            world.note("a start is refused");
            world.comment(start.cause().toString());
            kill(next, false);
            return String.valueOf(start.cause().getMessage());
        }
        if (plan.losesPower()) {
            next.machine.watchForces(next.shard().metrics().ids()::limitMs);
        }
        return "";
    }

    Owner newProcess() throws IOException {
        world.time.run(RESTART_MS_MIN);
        world.addShards(plan.shards());
        Path directory = work.resolve("data-" + directories++);
        if (!plan.inCluster() && owner != null && Files.exists(owner.machine.remains())) {
            Files.move(owner.machine.remains(), directory);
        }
        Owner next = plan.inCluster()
                ? new Owner.OfNode(world, plan, directory)
                : new Owner.OfServer(world, plan, directory);
        next.isInVain = this::hasDead;
        processes.add(next);
        if (!plan.inCluster() || owner == null) {
            owner = next;
            data = directory;
        }
        return next;
    }

    /** Replaces the owner's node by a new one, in order. The traffic comes while another node prepares for a shard. */
    void handOver(Runnable traffic) throws IOException {
        world.note("a hand-over");
        Owner from = owner;
        add();
        world.time.run(600);
        Future<?> left = from.stop();
        world.time.runUntil(
                () -> left.isComplete()
                        || FakeTable.lines(world.redis).values().stream().anyMatch(line -> line.contains(">")),
                HOLD_MS);
        traffic.run();
        from.await("the stop", left);
        kill(from, false);
        start();
    }

    /** Cuts the owner's heartbeats, so that another node takes the shard while the owner goes on. */
    void takeFromLiving() throws IOException {
        world.note("a take-over from a living owner");
        Owner from = owner;
        from.machine.cutsFromTable++;
        add();
        world.check(
                world.time.runUntil(() -> owner != from || hasDead(), UNSERVED_MS_MAX),
                "a silent node keeps its shard");
        world.time.run(world.faultDice.nextInt(2_000));
        kill(from, false);
        start();
    }

    void close() throws IOException {
        for (Owner process : processes) {
            process.machine.end(false);
        }
    }
}
