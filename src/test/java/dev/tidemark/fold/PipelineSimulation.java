package dev.tidemark.fold;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.archive.ArchiveException;
import dev.tidemark.event.ContentType;
import dev.tidemark.event.Event;
import dev.tidemark.event.NewEvent;
import dev.tidemark.event.Seeds;
import dev.tidemark.event.chunk.Slice;
import dev.tidemark.event.id.Gap;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.Problem;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.event.id.StripeId;
import dev.tidemark.event.settings.Setting;
import dev.tidemark.keeper.KeeperWorld;
import dev.tidemark.livelog.FakeEntry;
import dev.tidemark.livelog.FakeLiveLog;
import dev.tidemark.livelog.FakeLiveLog.Command;
import dev.tidemark.livelog.LiveLogException.Kind;
import dev.tidemark.livelog.LiveLogTrimmer;
import dev.tidemark.read.Reads;
import dev.tidemark.read.View;
import dev.tidemark.retention.Windows;
import dev.tidemark.stream.LiveStream;
import dev.tidemark.stream.StreamSnapshot;
import io.vertx.core.Future;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * The whole path of one stream of any kind on one thread, from append to subscriber, by a seed: writers, folds, trims, readers and
 * followers, while Redis, the archive, the clock and the process fail.
 *
 * <p>Fault model:
 * <ul>
 *   <li>Redis: every kind of error for every command; answers late or lost with their connection; commands of a closed connection that
 *       are executed later; away for a while; back with less than it had; others who add, remove, trim or delete. Not: what it had lost
 *       over a kill of the process ({@link OlderRedis}), and what readers were told is lost, comes back later; nor do others take the newest entry where a
 *       fence of the keeper stands behind it or is on its way.
 *   <li>Archive: appends, forces and repairs that fail, a full disk; pages that a failed force has lost; the process killed between any
 *       two of its calls, and in the middle of one, whereof any prefix survives (what recovery leaves of a subset of pages).
 *   <li>The archive's disk and files: {@link SimulatedDisk}. The oldest files may be pruned: {@link SimulatedPruning}.
 *   <li>The tier may be required, and lag: {@link SimulatedTier}.
 *   <li>Process: killed with anything under way, stopped in order, handed over, paused. Recovery and hand-over are the real ones.
 *   <li>Packs and blocks come and go with each process: {@link SimulatedPacking}.
 *   <li>Memory: short for a moment, so that events leave it, folded or not.
 *   <li>Clock: steps back and ahead; {@link ClockJumps far jumps} for a while.
 * </ul>
 *
 * <p>Checked at every step: ids given once and above what was final, W never back and never above the frontier, nothing trimmed that isn't
 * forced in the archive, every answer in order and without a hole that isn't announced; at the end: every acknowledged event given once to
 * every reader, unless Redis lost it from where only Redis had it, and then announced.
 */
final class PipelineSimulation implements Simulation {
    /** Those that decide most fail most. */
    private static final List<Command> COMMANDS = Stream.concat(
                    Stream.of(
                            Command.APPEND,
                            Command.APPEND,
                            Command.APPEND,
                            Command.APPEND,
                            Command.RANGE,
                            Command.RANGE),
                    Stream.of(Command.values()).filter(command -> command.ordinal() < Command.CREATE_STREAM.ordinal()))
            .toList();

    private static final List<Kind> REFUSALS = List.of(Kind.values());

    private final Random random;
    private final KeeperWorld world;
    private final FoldCycle cycle;
    private final SimulatedLoop loop;
    private final Ledger ledger = new Ledger();
    private final SimulatedReaders readers;
    private final ClockJumps clockJumps;
    private final SimulatedDisk disk;
    private final SimulatedPruning pruning;
    private final SimulatedTier tier;
    private final SimulatedPacking packing;
    private final List<SimulatedFollower> followers = new ArrayList<>();
    private final List<String> trace = new ArrayList<>();
    private final int stripes;
    private final long windowMs;
    private final boolean forgetful;
    private final OlderRedis olderRedis;
    private StreamFold fold;
    private Future<Position> folding = Future.succeededFuture(Position.ZERO);
    private Reads reads;
    private Position watermark = Position.ZERO;
    private Position watermarkAtStart = Position.ZERO;
    /** Number of losses with events within that earlier processes have archived. */
    private int archivedAtStart;

    private FakeLiveLog.Image image;
    private boolean redisDisturbed;
    private boolean memoryWasShort;
    /** Redis has come back as it once was: what nobody was told of may be there again. */
    private boolean restored;

    private int sent;
    /** A restart forgets which ordinals were refused if no later append has carried them: they look lost. */
    private boolean refused;

    PipelineSimulation(long seed) {
        random = Seeds.random(seed);
        boolean plain = random.nextBoolean();
        stripes = plain || random.nextBoolean() ? 1 : 1 + random.nextInt(4);
        windowMs = plain || stripes > 1 && random.nextInt(3) == 0
                ? 0
                : List.of(20L, 200L, 3_000L).get(random.nextInt(3));
        forgetful = random.nextInt(3) == 0;
        Map<Setting, Long> chosen = new EnumMap<>(Setting.class);
        chosen.put(Setting.STRIPES, (long) stripes);
        chosen.put(Setting.ACCEPTANCE_WINDOW, windowMs);
        chosen.put(Setting.LIVE_MAX_EVENTS, 1L + random.nextInt(60));
        chosen.put(Setting.CHUNK_MAX_EVENTS, 1L + random.nextInt(20));
        chosen.put(Setting.TAIL_CAPACITY, 1L + random.nextInt(50));
        world = new KeeperWorld(chosen);
        world.ask(ArchivedStripes::archived);
        loop = new SimulatedLoop(world.clock);
        tier = new SimulatedTier(seed, world, this::note);
        cycle = new FoldCycle(world, world.liveLog, checkedTrims(), new Windows(), tier, world.clock);
        fold = newFold();
        reads = newReads();
        readers = new SimulatedReaders(random, ledger, loop, world.liveStream(), reads);
        clockJumps = new ClockJumps(random, world, ledger, this::note);
        disk = new SimulatedDisk(random, world, ledger, this::note);
        pruning = new SimulatedPruning(seed, world, ledger, this::note);
        packing = new SimulatedPacking(seed, world, this::note);
        ledger.archivedAmongEvents(this::toldAsAWhole);
        world.open();
        image = world.liveLog.image();
        olderRedis = new OlderRedis(seed, world);
        note("stripes " + stripes + ", window " + windowMs + " ms, " + chosen + (forgetful ? ", Redis forgets" : ""));
    }

    KeeperWorld world() {
        return world;
    }

    @Override
    public List<String> trace() {
        return trace;
    }

    private void note(String what) {
        trace.add(SimulatedPacking.shortened(what));
    }

    private StreamFold newFold() {
        return new StreamFold(world.liveStream(), world.archive, new StreamFold.Lane() {});
    }

    private Reads newReads() {
        return SimulatedReads.of(name -> world.liveStream(), stream -> world.archive, world.liveLog, loop, world.clock);
    }

    @Override
    public void run(int steps) {
        for (int i = 0; i < steps; i++) {
            step();
            loop.drain();
            check();
        }
        settle();
    }

    private void step() {
        olderRedis.step();
        prune();
        tier.step();
        if (packing.oneIn(40)) {
            foreignInsidePack();
        } else if (packing.oneIn(60)) {
            fullRedis();
        }
        switch (random.nextInt(32)) {
            case 0, 1, 2, 3, 4, 5 -> append();
            case 6, 7, 8 -> pass(random.nextInt(random.nextInt(10) == 0 ? 4_000 : 60));
            case 9, 10, 11 -> fold();
            case 12 -> tail();
            case 13, 14 -> readers.range();
            case 15 -> readers.poll();
            case 16, 17 -> follow();
            case 18 -> redis();
            case 19 -> calm();
            case 20 -> restart();
            case 21 -> clock();
            case 22 -> archive();
            case 23 -> lateBytes();
            case 24 -> unanswered();
            case 25 -> disk();
            case 26 -> memory();
            case 27, 28, 29, 30 -> readers.readSlowly();
            default -> others();
        }
    }

    private void tail() {
        List<Slice> newest = readers.tail();
        if (stripes == 1 && !newest.isEmpty()) {
            world.remember(newest);
        }
    }

    // ---- writers

    private void append() {
        List<NewEvent> events = new ArrayList<>();
        List<String> names = new ArrayList<>();
        String padding = packing.padding();
        for (int i = 1 + random.nextInt(4) + packing.moreEvents(); i > 0; i--) {
            String name = ++sent + padding;
            names.add(name);
            events.add(new NewEvent(name.getBytes(StandardCharsets.UTF_8), ContentType.JSON, claimed(), null));
        }
        int stripe = random.nextInt(stripes);
        ledger.sent(names);
        note("append " + names + " to " + stripe);
        world.append(stripe, events, packing.request()).onComplete(answer -> {
            if (answer.succeeded()) {
                note("acked " + names + " " + answer.result().ids());
                ledger.watch(() -> ledger.stored(names, answer.result().ids()));
            } else if (answer.cause() instanceof Problem problem
                    && "no".equals(String.valueOf(problem.fields().get("stored")))) {
                note("not stored " + names + ": " + problem.getMessage());
                ledger.notStored(names);
                refused = true;
            }
        });
    }

    private long claimed() {
        long now = world.clock.wallMs();
        return switch (random.nextInt(6)) {
            case 0 -> Event.NO_TIME;
            case 1 -> now + random.nextInt(1_000);
            case 2 -> now - windowMs - random.nextInt(10_000);
            case 3 -> random.nextInt(5);
            default -> now - (long) (windowMs * random.nextDouble());
        };
    }

    private void check() {
        ledger.assertUnbroken();
        StreamSnapshot snapshot = world.liveStream().snapshot();
        if (snapshot.isOpen()) {
            ledger.finalThrough(snapshot.frontier());
        }
        Position now = world.archive.watermark();
        assertTrue(now.compareTo(watermark) >= 0, "W went back from " + watermark + " to " + now);
        watermark = now;
        assertTrue(now.compareTo(ledger.finalThrough()) <= 0, "W " + now + " is above the frontier");
    }

    // ---- fold and trim

    private void fold() {
        if (!folding.isComplete()
                || fold.isCopying()
                || !world.liveStream().snapshot().isOpen()) {
            return;
        }
        if (random.nextBoolean()) {
            world.seal();
        }
        boolean killed = random.nextInt(12) == 0;
        if (killed) {
            world.archive.killAt(1 + random.nextInt(8));
        }
        Position before = world.archive.watermark();
        folding = cycle.run(fold);
        note("fold: W " + before + " -> " + world.archive.watermark());
        world.archive.killAt(0);
        if (world.archive.isDead()) {
            kill();
        }
    }

    private void prune() {
        if (folding.isComplete() && !fold.isCopying()) {
            pruning.step(
                    ArchivedStripes.neededMs(world.liveStream()),
                    tier.of(world.liveStream().id()));
            if (world.archive.isDead()) {
                kill();
            }
        }
    }

    /** What is trimmed must be forced in the archive. */
    private LiveLogTrimmer checkedTrims() {
        return new LiveLogTrimmer() {
            @Override
            public Future<Long> trim(StripeId stripe, Position minId) {
                ledger.watch(() -> checkTrim(stripe, minId));
                note("trim " + stripe.index() + " below " + minId);
                return world.liveLog.trim(stripe, minId);
            }

            @Override
            public Future<Void> copySeam(StreamId stream, Position seam) {
                return world.liveLog.copySeam(stream, seam);
            }

            @Override
            public Future<Position> copiedSeam(StreamId stream) {
                return world.liveLog.copiedSeam(stream);
            }
        };
    }

    private void checkTrim(StripeId stripe, Position minId) {
        tier.checkTrim(minId);
        Set<Position> forced = world.archive.forcedIds();
        for (Event event : world.liveLog.events(stripe)) {
            // What was announced as lost may come back with an older Redis: it is below W and stays announced.
            boolean announced = ledger.lost().contains(KeeperWorld.text(event));
            // So may the first try of an append that was sent again when others had taken it out.
            boolean sentAgain = ledger.acked().contains(KeeperWorld.text(event))
                    && !ledger.idOf(KeeperWorld.text(event)).equals(event.id());
            // Nor was ever promised what nobody was told of, and what an older Redis had.
            boolean unpromised = restored && !ledger.acked().contains(KeeperWorld.text(event));
            assertTrue(
                    unpromised
                            || announced
                            || sentAgain
                            || !event.entry().isBefore(minId)
                            || forced.contains(event.id()),
                    () -> "a trim below " + minId + " takes " + event.id() + ", which isn't forced; W "
                            + world.archive.watermark());
        }
    }

    // ---- faults

    private void redis() {
        Command command = COMMANDS.get(random.nextInt(COMMANDS.size()));
        Kind kind = REFUSALS.get(random.nextInt(REFUSALS.size()));
        switch (random.nextInt(10)) {
            case 0, 1 -> {
                note("refuse " + command + " " + kind);
                refused |= command == Command.APPEND;
                world.liveLog.refuseNext(command, kind, 1 + random.nextInt(3));
            }
            case 2 -> {
                note("unknown " + command);
                world.liveLog.executeThenUnknown(command);
            }
            case 3, 4 -> {
                note("replies held of " + command);
                world.liveLog.holdReplies(command);
            }
            case 5 -> {
                note("bytes held of " + command);
                world.liveLog.holdBytes(command);
            }
            case 6, 7 -> {
                note("connections break");
                world.liveLog.dropConnections();
            }
            case 8 -> note(world.liveLog.arriveLate() + " late commands arrive");
            default -> {
                note("Redis is away");
                world.liveLog.away();
            }
        }
        redisDisturbed = true;
        readers.disturbed(true);
    }

    /** The bytes of an append are still on their way when its connection breaks; they arrive after the keeper has gone on. */
    private void lateBytes() {
        note("bytes come late");
        world.liveLog.holdBytes(Command.APPEND);
        append();
        world.liveLog.dropConnections();
        pass(400);
        if (random.nextBoolean()) {
            append();
        }
        note(world.liveLog.arriveLate() + " late commands arrive");
    }

    /** Others add an entry among the ids of a pack that is on its way. */
    private void foreignInsidePack() {
        if (forgetful || olderRedis.happens() || redisDisturbed) {
            return;
        }
        world.liveLog.holdBytes(Command.APPEND);
        append();
        for (int i = 0; i < stripes; i++) {
            if (world.liveLog.addForeignInsidePack(world.liveStream().stripe(i))) {
                note("others add an entry inside a pack of " + i);
                // A start that finds a foreign entry at the end can't tell whether events are missing.
                ledger.expectGaps();
            }
        }
        world.liveLog.arrive();
        pass(400);
    }

    /** Redis is full for one of some appends that are under way together. */
    private void fullRedis() {
        note("Redis is full for a moment");
        refused = true;
        world.liveLog.holdReplies(Command.APPEND);
        append();
        world.liveLog.refuseNext(Command.APPEND, Kind.OUT_OF_MEMORY, 1);
        append();
        append();
        world.liveLog.deliver();
    }

    /** An append is stored, its answer is lost, and the look for it fails at first. */
    private void unanswered() {
        note("answer lost, look fails");
        world.liveLog.holdReplies(Command.APPEND);
        append();
        world.liveLog.refuseNext(Command.RANGE, REFUSALS.get(random.nextInt(REFUSALS.size())), 1);
        world.liveLog.dropConnections();
        pass(400);
    }

    /** Redis is well again, and what was on its way arrives, or never does. */
    private void calm() {
        note("calm");
        switch (random.nextInt(3)) {
            case 0 -> world.liveLog.arriveLate();
            case 1 -> world.liveLog.forgetLate();
            default -> {}
        }
        world.liveLog.back();
        world.liveLog.accept();
        world.liveLog.arrive();
        world.liveLog.deliver();
        world.archive.failAppends(0, ArchiveException.Kind.IO);
        world.archive.failForces(0, ArchiveException.Kind.IO);
        world.archive.failRepairs(0, ArchiveException.Kind.IO);
        disk.calm();
        for (int i = 0; i < 3; i++) {
            loop.drain();
            pass(400);
        }
        redisDisturbed = !world.liveStream().snapshot().isOpen();
        readers.disturbed(redisDisturbed || disk.isDisturbed());
    }

    private void archive() {
        ArchiveException.Kind kind = random.nextBoolean() ? ArchiveException.Kind.IO : ArchiveException.Kind.DISK_FULL;
        note("archive fails, " + kind);
        switch (random.nextInt(3)) {
            case 0 -> world.archive.failAppends(1 + random.nextInt(2), kind);
            case 1 -> world.archive.failForces(1 + random.nextInt(2), kind);
            default -> {
                world.archive.failAppends(1, kind);
                world.archive.failRepairs(1 + random.nextInt(2), kind);
            }
        }
    }

    private void disk() {
        if (forgetful || olderRedis.happens()) {
            return;
        }
        disk.change(!redisDisturbed || !memoryWasShort);
        readers.disturbed(true);
        if (refused) {
            // Which ordinals were refused is forgotten once it is archived.
            ledger.expectGaps();
        }
    }

    /** Not where Redis forgets: what had left memory would be gone. */
    private void memory() {
        if (!forgetful) {
            note("memory is short");
            memoryWasShort = true;
            world.memoryIsShort();
        }
    }

    private void clock() {
        if (random.nextInt(3) == 0) {
            clockJumps.jump(this::anything);
        } else if (random.nextBoolean()) {
            clockJumps.step(
                    random.nextInt(10) == 0 ? random.nextInt(7_200_000) - 3_600_000 : random.nextInt(200) - 100);
        } else {
            note("paused");
            world.clock.advanceMs(random.nextInt(5_000));
            // Its beat is old until it goes on.
            readers.disturbed(true);
        }
    }

    /** What goes on anyway, for at most some seconds. */
    private void anything() {
        switch (random.nextInt(16)) {
            case 0, 1, 2 -> pass(random.nextInt(5_000));
            case 3, 4 -> fold();
            case 5 -> readers.range();
            case 6 -> restart();
            case 7 -> redis();
            default -> append();
        }
        loop.drain();
        check();
    }

    private void others() {
        if (!forgetful) {
            return;
        }
        StripeId stripe = world.liveStream().stripe(random.nextInt(stripes));
        List<FakeEntry> there = world.liveLog.entries(stripe);
        switch (random.nextInt(6)) {
            case 0 -> image = world.liveLog.image();
            case 1, 2 -> {
                note("Redis comes back with what it had");
                world.liveLog.restore(image);
                restored = true;
                world.redisRestarted();
                redisDisturbed = true;
                readers.disturbed(true);
            }
            case 3 -> {
                if (!there.isEmpty()) {
                    int taken = random.nextInt(there.size());
                    // A fence behind it, or on its way, hides that there was a newest one.
                    boolean hidden = redisDisturbed || world.liveLog.isFenced(stripe);
                    if (taken < there.size() - 1 || !hidden) {
                        Position entry = there.get(taken).id();
                        note("others remove " + entry);
                        world.liveLog.removeByOthers(stripe, entry);
                    }
                }
            }
            case 4 -> {
                if (!there.isEmpty()) {
                    Position entry = there.get(random.nextInt(there.size())).id();
                    note("others trim below " + entry);
                    world.liveLog.trimByOthers(stripe, entry);
                }
            }
            default -> {
                if (there.size() % 2 == 0) {
                    note("others delete the key");
                    world.liveLog.deleteByOthers(stripe);
                } else {
                    note("others put the key of another stream in its place");
                    world.liveLog.replaceByOthers(stripe);
                }
            }
        }
        ledger.expectGaps();
    }

    private void restart() {
        if (random.nextBoolean()) {
            if (!forgetful && random.nextInt(3) == 0) {
                clockJumps.killAhead(this::kill, this::append);
            } else {
                kill();
            }
            // Otherwise the next append nearly always comes before the next stop.
            if (forgetful || !world.liveStream().snapshot().endsWithLoss() || random.nextBoolean()) {
                return;
            }
        }
        calm();
        pass(1_500);
        boolean handsOver = !forgetful && !disk.isDisturbed() && random.nextBoolean();
        if (!handsOver) {
            foldAll();
        }
        noteLost();
        followers.forEach(SimulatedFollower::cut);
        note((handsOver ? "handed over" : "stopped") + ", tail "
                + world.liveStream().snapshot().tail());
        if (handsOver) {
            handOver();
        } else {
            world.stopAndRestart();
            if (!world.checkedClock().trouble().isEmpty()) {
                // To this process, the time of the stop looks like that of a clock that was ahead.
                ledger.finalOnlyThrough(world.archive.watermark());
            }
        }
        restarted();
    }

    /** The bytes of an append may be on their way. They arrive while the hand-over waits, or after it. */
    private void handOver() {
        if (random.nextBoolean()) {
            world.liveLog.holdBytes(Command.APPEND);
            append();
        }
        LiveStream before = world.liveStream();
        world.handOver(() -> {
            world.liveLog.arrive();
            world.liveLog.deliver();
        });
        if (before.snapshot().endsWithLoss()) {
            assertFalse(world.startedClean(), "a stream that ends with a loss is taken for one that stopped in order");
            // A Redis without the fence of this loss also lacks the new owner's claim. Claims are left to
            // TakeOverOrdersTest.
            olderRedis.copy();
        }
    }

    private void kill() {
        followers.forEach(SimulatedFollower::cut);
        int kept = random.nextInt(1 + world.archive.unforced());
        note("killed, of " + world.archive.unforced() + " unforced " + kept + " survive");
        if (disk.isDisturbed()) {
            // A start finds what is left.
            watermark = Position.ZERO;
        }
        world.archive.kill();
        world.killAndRestart(kept, () -> {
            String older = olderRedis.comesBack(ledger);
            restored |= !older.isEmpty();
            note(older);
            noteLost();
        });
        restarted();
    }

    private void restarted() {
        if (refused) {
            ledger.expectGaps();
        }
        folding = Future.succeededFuture(Position.ZERO);
        fold = newFold();
        tier.restarted();
        packing.started();
        reads = newReads();
        readers.restarted(world.liveStream(), reads);
        archivedAtStart = world.archive.lossesAmongEvents().size();
        watermarkAtStart = world.archive.watermark();
        calm();
        for (int i = 0; i < 20 && !world.liveStream().snapshot().isOpen(); i++) {
            world.tryOpen();
            calm();
        }
        assertTrue(world.liveStream().snapshot().isOpen(), "the stream opens again");
        note("tail " + world.liveStream().snapshot().tail());
        check();
    }

    /**
     * The archived losses with events within that readers may be told of as a whole: those of earlier processes, those that end in what
     * these have archived, and refused appends whose record went with a file.
     */
    private List<Gap> toldAsAWhole() {
        List<Gap> losses = stripes == 1 && windowMs == 0 ? List.of() : world.archive.lossesAmongEvents();
        return IntStream.range(0, losses.size())
                .filter(i -> i < archivedAtStart
                        || !losses.get(i).to().isAfter(watermarkAtStart)
                        || (refused && disk.hasLostOnlyRecords()))
                .mapToObj(losses::get)
                .toList();
    }

    /** With the process goes its memory: what is in neither Redis nor the archive now is lost. */
    private void noteLost() {
        if (!forgetful && !olderRedis.happens()) {
            return;
        }
        Set<Position> kept = new HashSet<>(world.archive.forcedIds());
        for (int i = 0; i < stripes; i++) {
            world.liveLog.events(world.liveStream().stripe(i)).forEach(event -> kept.add(event.id()));
        }
        for (String name : ledger.acked()) {
            if (!kept.contains(ledger.idOf(name)) && !ledger.lost().contains(name)) {
                note("lost: " + name + " " + ledger.idOf(name));
                ledger.lost(name);
                image = world.liveLog.image();
                olderRedis.copy();
            }
        }
    }

    private void pass(long ms) {
        world.pass(ms);
        loop.drain();
        if (ms > 0) {
            readers.disturbed(redisDisturbed || disk.isDisturbed());
        }
    }

    // ---- followers

    private void follow() {
        if (!world.liveStream().snapshot().isOpen()) {
            return;
        }
        switch (random.nextInt(4)) {
            case 0 -> {
                if (followers.size() < 4) {
                    View view = random.nextBoolean() ? View.LIVE : View.SEALED;
                    followers.add(new SimulatedFollower(
                            Integer.toString(followers.size()), view, random, ledger, this::note));
                }
                followers.forEach(
                        follower -> follower.connect(world.liveStream().name(), reads));
            }
            case 1 -> {
                if (!followers.isEmpty()) {
                    followers.get(random.nextInt(followers.size())).cut();
                }
            }
            default -> followers.forEach(SimulatedFollower::change);
        }
    }

    /** All is well again: everything that was acknowledged has become final and is folded, and every reader has it, once. */
    private void settle() {
        note("settle");
        calm();
        for (int i = 0; i < 20 && redisDisturbed; i++) {
            world.tryOpen();
            calm();
        }
        pass(windowMs + 3_000);
        foldAll();
        for (int i = 0; i < 10; i++) {
            followers.forEach(follower -> follower.connect(world.liveStream().name(), reads));
            followers.forEach(SimulatedFollower::open);
            pass(1_100);
        }
        StreamSnapshot snapshot = world.liveStream().snapshot();
        assertTrue(snapshot.frontier().compareTo(snapshot.tail()) >= 0, "everything has become final");
        for (SimulatedFollower follower : followers) {
            ledger.assertAnnounced(follower.given().keySet(), follower.gaps(), follower.toString());
        }
        readers.settle();
        ledger.assertUnbroken();
    }

    private void foldAll() {
        for (int i = 0; i < 10; i++) {
            loop.drain();
            world.seal();
            if (folding.isComplete() && !fold.isCopying()) {
                folding = cycle.run(fold);
            }
            pass(400);
        }
        if (redisDisturbed) {
            return;
        }
        assertTrue(folding.succeeded(), () -> "all is folded: " + folding);
        assertTrue(world.archive.watermark().compareTo(ledger.last()) >= 0, "W is the last event's id");
    }
}
