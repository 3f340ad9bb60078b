package dev.tidemark.fold;

import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.adopt.Adopter;
import dev.tidemark.adopt.SimulatedSource;
import dev.tidemark.archive.ArchiveException;
import dev.tidemark.archive.MemoryArchive;
import dev.tidemark.event.FakeClock;
import dev.tidemark.event.Seeds;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.event.settings.Adoption;
import dev.tidemark.event.settings.Setting;
import dev.tidemark.event.settings.Units;
import dev.tidemark.keeper.AdoptedWorld;
import dev.tidemark.livelog.ManagedLiveLog;
import dev.tidemark.read.StreamReads;
import dev.tidemark.retention.Windows;
import dev.tidemark.stream.LiveStream;
import dev.tidemark.stream.SafeMark;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;

/**
 * The whole path of one adopted stream on one thread, from the producers' Redis to subscribers, by a seed: polls, folds, trims, readers and
 * followers, while everything around them fails.
 *
 * <p>Fault model:
 * <ul>
 *   <li>Producers and their Redis: {@link SimulatedSource}.
 *   <li>Archive: appends, forces and repairs that fail, a full disk.
 *   <li>Process: killed between any two steps, also before the first fold, and in the middle of a fold, whereof any prefix survives; paused.
 *   <li>Memory: short for a moment.
 * </ul>
 *
 * <p>Checked at every step: no event is given twice, ids rise, W never goes back and is never above the frontier, and our trims remove only
 * what is forced in the archive. At the end: every reader has every entry that was taken in, and was told of each loss. If Redis counts,
 * events and losses together are all entries that were written.
 */
final class AdoptionSimulation implements Simulation {
    private static final int EVENT_BYTES_MAX = 1 << 20;
    private static final Adoption ADOPTION = new Adoption("shop", SimulatedSource.KEY);

    private final Random random;
    private final FakeClock clock = FakeClock.atStart();
    private final SimulatedLoop loop = new SimulatedLoop(clock);
    private final List<String> trace = new ArrayList<>();
    private final SimulatedSource source;
    private final AdoptedWorld world;
    private final ManagedLiveLog liveLog;
    private final FoldCycle cycle;
    private final boolean killed;
    private final boolean hasWindow;
    /** True if a rule matches the key, so that Redis tells of each change. */
    private final boolean ruled;

    private final Map<StreamId, StreamFold> folds = new HashMap<>();
    /** All generations of the stream, the present one last. */
    private final List<SimulatedHistory> histories = new ArrayList<>();

    private StreamReads reads;
    private Adopter adopter;

    /** False until a rule has made the stream. */
    private boolean created;

    AdoptionSimulation(long seed) {
        random = Seeds.random(seed);
        killed = random.nextInt(3) > 0;
        ruled = (seed & 3) == 0;
        Map<Setting, Long> chosen = new EnumMap<>(Setting.class);
        hasWindow = random.nextBoolean();
        chosen.put(Setting.LIVE_MAX_EVENTS, hasWindow ? 1L + random.nextInt(60) : Units.NONE);
        chosen.put(Setting.LIVE_MAX_AGE, Units.NONE);
        chosen.put(Setting.LIVE_MAX_BYTES, Units.NONE);
        chosen.put(Setting.CHUNK_MAX_EVENTS, 1L + random.nextInt(20));
        chosen.put(Setting.TAIL_CAPACITY, 1L + random.nextInt(50));
        note(chosen + (killed ? ", killed at times" : ""));
        world = new AdoptedWorld(chosen, clock, loop, ArchivedStripes::archived);
        world.folds = this::foldAndCut;
        world.archiving = this::fold;
        world.onTaken = (stream, entries) -> of(stream).taken(entries);
        world.onLost = (stream, losses) -> of(stream).lost(losses);
        world.onNoted = stream -> of(stream).noted();
        source = new SimulatedSource(
                random,
                hasWindow,
                clock,
                loop,
                this::note,
                name -> newest().ledger.sent(List.of(name)));
        source.onLook(() -> newest().looked());
        source.onTrimmed(name -> newest().ledger.watch(() -> checkTrim(name)));
        liveLog = new ManagedLiveLog(world.liveLog, (id, watermark) -> archived(watermark));
        cycle = new FoldCycle(world, liveLog, liveLog, new Windows(), SafeMark.NOT_NEEDED, clock);
        reads = newReads();
        adopter = newAdopter();
        begin(world.stream());
        source.prepare();
        created = !ruled;
        adopt();
    }

    @Override
    public List<String> trace() {
        return trace;
    }

    private void note(String what) {
        trace.add(what);
    }

    private StreamReads newReads() {
        return SimulatedReads.of(world::find, stream -> world.archive(stream), liveLog, loop, clock);
    }

    private Adopter newAdopter() {
        StreamReads now = reads;
        Adopter made = new Adopter(
                source.connector(),
                world,
                (stream, id, payload) -> now.event(stream.name(), id.entryId())
                        .map(event -> Arrays.equals(event.payload(), payload))
                        .otherwise(false),
                SafeMark.NOT_NEEDED,
                clock,
                loop,
                EVENT_BYTES_MAX);
        if (ruled) {
            SimulatedSource.addRule(made, loop, this::createSlowly);
        }
        return made;
    }

    /** Makes the stream for the key that the rule has found. That takes a while if many keys wait. */
    private Future<Boolean> createSlowly() {
        Promise<Boolean> made = Promise.promise();
        loop.schedule(random.nextInt(3_000), () -> {
            if (!created && random.nextBoolean()) {
                source.expire();
            }
            note("the rule's stream is made");
            created = true;
            adopter.adopt(world.stream(), ADOPTION);
            made.complete(true);
        });
        return made.future();
    }

    /** Lets entries be trimmed up to here. */
    private void archived(Position watermark) {
        adopter.archived(world.stream(), watermark);
    }

    private void adopt() {
        adopter.start();
        if (created) {
            adopter.adopt(world.stream(), ADOPTION);
        }
    }

    // ---- generations

    private void begin(LiveStream stream) {
        histories.add(new SimulatedHistory(random, source, this::note, loop, stream, reads));
    }

    private SimulatedHistory newest() {
        return histories.get(histories.size() - 1);
    }

    private SimulatedHistory of(LiveStream stream) {
        if (!newest().generation.equals(world.stream().id().generation())) {
            SimulatedHistory past = newest();
            note("the key was written anew");
            past.restarted(world.find(past.generation), reads);
            begin(world.stream());
        }
        return histories.stream()
                .filter(history -> history.generation.equals(stream.id().generation()))
                .findFirst()
                .orElseThrow();
    }

    // ---- steps

    @Override
    public void run(int steps) {
        // Some histories end before the first fold.
        for (int i = random.nextInt(3) == 0 ? random.nextInt(steps / 4) : steps; i > 0; i--) {
            step();
            if (random.nextInt(4) == 0) {
                loop.run(random.nextInt(12));
            } else {
                loop.drain();
                of(world.stream()).quiet();
            }
            check();
        }
        settle();
    }

    private void step() {
        SimulatedHistory history = of(world.stream());
        switch (random.nextInt(24)) {
            case 0, 1, 2, 3, 4, 5 -> source.change();
            case 6, 7, 8 -> pass(random.nextInt(random.nextInt(10) == 0 ? 8_000 : 100));
            case 9, 10, 11 -> fold();
            case 12, 13, 14, 15 -> read(history.readers);
            case 16, 17 -> history.follow();
            case 18 -> source.disturb();
            case 19 -> calm();
            case 20 -> archiveFails(world.archive(world.stream()));
            case 21 -> world.memoryIsShort();
            case 22 -> clock.advanceMs(random.nextInt(random.nextInt(5) == 0 ? 70_000 : 2_000));
            default -> {
                if (killed) {
                    kill();
                }
            }
        }
    }

    private void read(SimulatedReaders readers) {
        // Readers are checked against what is there now, so nothing may come while they read.
        loop.drain();
        switch (random.nextInt(7)) {
            case 0 -> readers.tail();
            case 1 -> readers.poll();
            case 2, 3, 4 -> readers.readSlowly();
            default -> readers.range();
        }
    }

    private void check() {
        SimulatedHistory history = of(world.stream());
        history.check(world.archive(world.stream()));
    }

    private void pass(long ms) {
        for (long passed = 0; passed < ms; passed += 20) {
            clock.advanceMs(20);
            world.tick();
            loop.drain();
        }
    }

    private void calm() {
        note("calm");
        source.calm();
        MemoryArchive archive = world.archive(world.stream());
        archive.failAppends(0, ArchiveException.Kind.IO);
        archive.failForces(0, ArchiveException.Kind.IO);
        archive.failRepairs(0, ArchiveException.Kind.IO);
    }

    private void archiveFails(MemoryArchive archive) {
        ArchiveException.Kind kind = random.nextBoolean() ? ArchiveException.Kind.IO : ArchiveException.Kind.DISK_FULL;
        note("archive fails, " + kind);
        switch (random.nextInt(3)) {
            case 0 -> archive.failAppends(1 + random.nextInt(2), kind);
            case 1 -> archive.failForces(1 + random.nextInt(2), kind);
            default -> {
                archive.failAppends(1, kind);
                archive.failRepairs(1 + random.nextInt(2), kind);
            }
        }
    }

    // ---- fold and trim

    /** Folds all of a stream. */
    private Future<Position> fold(LiveStream stream) {
        if (!stream.snapshot().isOpen()) {
            return Future.succeededFuture(Position.ZERO);
        }
        Position before = world.archive(stream).watermark();
        StreamFold fold = folds.computeIfAbsent(
                stream.id(), id -> new StreamFold(stream, world.archive(stream), new StreamFold.Lane() {}));
        Future<Position> folded = world.seal(stream).compose(frontier -> cycle.run(fold));
        note("fold: W " + before + " -> " + world.archive(stream).watermark());
        return folded;
    }

    /** Before a generation ends. Its followers go on with its past. */
    private Future<Position> foldAndCut(LiveStream stream) {
        return fold(stream).onSuccess(folded -> of(stream).cut());
    }

    /** At times the process is killed in the middle. */
    private void fold() {
        LiveStream stream = world.stream();
        MemoryArchive archive = world.archive(stream);
        if (killed && random.nextInt(12) == 0) {
            archive.killAt(1 + random.nextInt(8));
        }
        Future<Position> unused = fold(stream);
        archive.killAt(0);
        if (archive.isDead()) {
            kill();
        }
    }

    private void checkTrim(String name) {
        Position id = newest().ledger.acked().contains(name) ? newest().ledger.idOf(name) : null;
        assertTrue(
                id != null && world.archive(world.stream()).forcedIds().contains(id),
                () -> "a trim takes " + name + ", which isn't forced in the archive");
    }

    // ---- kills

    private void kill() {
        note("killed");
        of(world.stream()).cut();
        loop.kill();
        source.killed();
        world.killAndRestart(unforced -> random.nextInt(1 + unforced));
        folds.clear();
        reads = newReads();
        for (SimulatedHistory history : histories) {
            LiveStream stream = world.find(history.generation);
            history.killed(world.archive(stream).watermark());
            if (hasWindow && !source.isGrouped()) {
                // The next process takes a key without our consumer group for another one if the anchor is gone.
                history.notCounted();
            }
            history.restarted(stream, reads);
        }
        adopter = newAdopter();
        adopt();
    }

    // ---- the end

    /** All is well again. Readers are told of each loss, before and after more entries come. */
    private void settle() {
        note("settle");
        calm();
        if (killed && random.nextBoolean()) {
            kill();
            for (int i = random.nextInt(4); i > 0; i--) {
                source.change();
            }
        }
        pass(15_000);
        if (created) {
            of(world.stream()).assertWhole(ruled && histories.size() == 1);
        }
        for (int i = 0; i < 3; i++) {
            // Within a minute, everything is asked of a key that was polled.
            pass(75_000);
            source.add(1);
            pass(6_000);
            Future<Position> folded = fold(world.stream());
            assertTrue(folded.succeeded(), () -> "all is folded: " + folded);
            pass(100);
            check();
        }
        newest().assertEnds(source.last());
        newest().assertWhole(false);
        for (SimulatedHistory history : histories) {
            history.connect();
        }
        pass(3_000);
        for (SimulatedHistory history : histories) {
            history.settle(world.archive(world.find(history.generation)).count().of(0));
        }
    }
}
