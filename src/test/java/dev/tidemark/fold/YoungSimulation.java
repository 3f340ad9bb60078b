package dev.tidemark.fold;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.archive.ArchiveException;
import dev.tidemark.archive.MemoryArchive;
import dev.tidemark.archive.data.ReservationFile;
import dev.tidemark.catalog.StreamRecord;
import dev.tidemark.event.Event;
import dev.tidemark.event.FakeClock;
import dev.tidemark.event.Finish;
import dev.tidemark.event.NewEvent;
import dev.tidemark.event.Seeds;
import dev.tidemark.event.chunk.Slice;
import dev.tidemark.event.id.Gap;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.event.settings.Setting;
import dev.tidemark.event.settings.StreamRule;
import dev.tidemark.event.settings.StreamSettings;
import dev.tidemark.keeper.FakeAcknowledged;
import dev.tidemark.livelog.FakeLiveLog;
import dev.tidemark.read.ReadRequest;
import dev.tidemark.read.Reads;
import dev.tidemark.read.View;
import dev.tidemark.stream.LiveStream;
import io.vertx.core.Future;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;

/**
 * Young streams that are written, read, moved, deleted and left alone, on one thread, by a seed.
 *
 * <p>Fault model: the process is killed, also within a write of the queue, a move or a compaction; the machine stops; forces fail; Redis is
 * away, answers late, or loses connections; the index is lost; the tier is behind; the clock jumps. In every other seed data is lost too: Redis
 * loses everything, and entries of the queue are damaged, also together with their heads in the index.
 *
 * <p>In a cluster, each start is a take-over on an empty disk, and Redis may also come back older. Half of the owners that
 * can are interim ones. No disk is damaged there.
 */
final class YoungSimulation {
    /** Bugs, each with the words of the check that must find it. */
    enum Mutant {
        NONE(""),
        TRUSTS_A_HALF_WRITTEN_FOLDER("has a gap"),
        LEAVES_THE_ENTRY_OF_A_DELETED_FOLDER("came back"),
        WAKES_WITHOUT_A_POSITION("has a gap"),
        MISSES_THE_LOSS_OF_REDIS("is missing without a gap"),
        FORGETS_A_LOSS_WHILE_IDLE("is missing without a gap"),
        RESTS_BEFORE_THE_INDEX("is missing without a gap"),
        FORGETS_THE_TIMES_OF_IDLE_STREAMS("doesn't expire"),
        MISSES_AN_OUTAGE_WHILE_IDLE("finished early"),
        RESTS_BEFORE_THE_COPY("is missing without a gap", true),
        CHANGES_AN_IDLE_STREAM("has a gap", true),
        KEEPS_THE_RECORD_OF_THE_COPY("has lost a setting", true),
        PURGES_BEFORE_THE_COPY("came back", true),
        TRIMS_BEFORE_THE_END("needs the tier", true),
        RESTS_WITHOUT_AN_END("is gone", true),
        KEEPS_THE_END_OF_A_DELETED_STREAM("came back", true),
        FORGETS_THE_FINISH_OF_AN_END("goes on after its finish", true),
        TRUSTS_AN_OLDER_REDIS("came back", true);

        final String symptom;
        final boolean inCluster;

        Mutant(String symptom) {
            this(symptom, false);
        }

        Mutant(String symptom, boolean inCluster) {
            this.inCluster = inCluster;
            this.symptom = symptom;
        }
    }

    private static final boolean TRACES = Boolean.getBoolean("tidemark.trace");
    private static final long LIFETIME_MS = 6_000;
    private static final List<String> NAMES = List.of("a", "b", "c", "finishes", "expires-1", "expires-2");
    static final List<StreamRule> RULES = List.of(
            StreamRule.parse("prefix=expires;expire_after=6s"),
            StreamRule.parse("prefix=finishes;finish_after_idle=6s"));

    /** The acknowledged state of one incarnation. */
    private static final class Known {
        final Map<Position, String> acknowledged = new TreeMap<>();
        /** The clock's time when the last acknowledged append was sent. */
        long writtenMs;

        /** The last acknowledged value of a setting that only rises. */
        long setting;

        /** Null until a finish is acknowledged. */
        Position finish;

        boolean mayBeDeleted;
        boolean isDeleted;
    }

    final Random random;
    final Mutant mutant;
    final FakeClock clock = FakeClock.atStart();
    final SimulatedLoop loop = new SimulatedLoop(clock);
    final FakeLiveLog redis = new FakeLiveLog();
    final FakeAcknowledged acknowledged = new FakeAcknowledged();
    /** Null on a single server. */
    final YoungCluster cluster;

    YoungDisk disk;
    final long youngBytes;
    ReservationFile.Reservation reservation;
    boolean redisNamesQueue;
    boolean away;
    boolean tierIsBehind;
    /** True if the next owner hears that Redis has lost data. */
    boolean redisIsDoubted;

    int rests;
    int moves;

    private final boolean losesData;
    private final Map<StreamId, Known> known = new LinkedHashMap<>();
    private final Set<StreamName> deleting = new HashSet<>();
    private final List<String> wrong = new ArrayList<>();
    /** Streams that clients found some time ago, and still hold. */
    private final List<LiveStream> held = new ArrayList<>();

    YoungOwner process;
    int interims;
    private boolean hasLostData;
    private boolean hasLostRedis;
    /** True once an entry and its head are both lost. Nobody can know then what was created or deleted there. */
    private boolean hasLostRecords;

    /** True once the machine has stopped after Redis had lost its registry. A key may then stay until its stream is used. */
    private boolean mayKeepKeys;

    private boolean steppedBack;
    private boolean isEnding;
    private Runnable olderRedis = () -> {};
    private int settings = 3;
    private int payloads;
    private int unanswered;
    private long sinceTendedMs;

    YoungSimulation(long seed, Mutant mutant, boolean inCluster) {
        cluster = inCluster ? new YoungCluster(this) : null;
        this.mutant = mutant;
        random = Seeds.random(seed);
        disk = new YoungDisk(random);
        losesData = random.nextBoolean();
        youngBytes = pick(List.of(400, 1_200, 64_000));
        process = new YoungProcess(this);
    }

    private <T> T pick(List<T> all) {
        return all.get(random.nextInt(all.size()));
    }

    /** With {@code -Dtidemark.trace=true}, prints what happens. */
    void trace(Object what) {
        if (TRACES) {
            System.out.println(clock.wallMs() + " " + what);
        }
    }

    private Known known(StreamId stream) {
        return known.computeIfAbsent(stream, first -> new Known());
    }

    void buries(StreamRecord record) {
        Known stream = known(record.id());
        trace(record.id() + " is being deleted");
        stream.mayBeDeleted = true;
        boolean early = clock.wallMs() - stream.writtenMs < LIFETIME_MS;
        if (early && !deleting.contains(record.id().name()) && !hasLostData && !steppedBack) {
            wrong.add(record.id() + " expired early");
        }
    }

    void buried(StreamId stream) {
        known(stream).isDeleted = true;
    }

    void needsTier(StreamId stream) {
        if (!hasLostData) {
            wrong.add(stream + " needs the tier, though nothing was lost");
        }
    }

    // ---- steps

    void run(int steps) {
        switch (random.nextInt(12)) {
            case 0 -> missRedisWhileIdle();
            case 1 -> deleteAfterAMove();
            default -> {}
        }
        for (int i = 0; i < steps; i++) {
            step(new StreamName(pick(NAMES)));
            loop.run(random.nextInt(6));
            restartIfDead();
            assertEquals(List.of(), wrong);
        }
        checkAtEnd();
    }

    /** Redis is away while the only stream with a lifetime is idle. Its writer must get a whole lifetime afterwards. */
    private void missRedisWhileIdle() {
        StreamName name = new StreamName("finishes");
        append(process.streams.findOrCreate(name));
        isEnding = true;
        pass(LIFETIME_MS - 2_000);
        away = true;
        redis.away();
        pass(1_500);
        calm();
        pass(LIFETIME_MS - 1_500);
        Finish finish = process.streams.find(name).finish();
        assertFalse(finish != null && finish.reason().equals(Finish.IDLE), name + " has finished early");
        isEnding = false;
    }

    /** A stream that may have just moved is deleted while the tier lacks its folder. */
    private void deleteAfterAMove() {
        StreamName name = new StreamName("a");
        tierIsBehind = true;
        for (int i = 0; i < 8; i++) {
            append(process.streams.findOrCreate(name));
            pass(200);
            Optional.ofNullable(process.streams.find(name)).ifPresent(process::foldAll);
        }
        pass(400);
        delete(name);
        pass(600);
        restart(false);
        read(name, false);
    }

    private void step(StreamName name) {
        switch (random.nextInt(34)) {
            case 0, 1, 2, 3, 4, 5 -> append(process.streams.findOrCreate(name));
            case 6 -> {
                if (!held.isEmpty()) {
                    append(Future.succeededFuture(pick(held)));
                }
            }
            case 7, 8, 9, 10 -> read(name, false);
            case 11, 12 -> Optional.ofNullable(process.streams.find(name)).ifPresent(process::foldAll);
            case 13, 14, 15 -> pass(random.nextInt(200));
            case 16, 17, 18, 19 -> {
                // A writer comes just when a stream becomes idle.
                pass(YoungProcess.IDLE_MS + random.nextInt(1_500));
                append(process.streams.findOrCreate(name));
            }
            case 20 -> delete(name);
            case 21 -> restart(random.nextInt(3) == 0);
            case 22, 23 -> fault();
            case 24 -> loseData();
            case 25 -> Optional.ofNullable(process.streams.find(name)).ifPresent(held::add);
            case 26 -> {
                long ms = random.nextInt(4) == 0 ? random.nextInt(6_000) - (cluster == null ? 2_000 : 0) : 0;
                clock.stepMs(ms);
                steppedBack |= ms < 0;
            }
            case 27, 28 -> change(name);
            default -> calm();
        }
    }

    private void pass(long ms) {
        for (long left = ms; left > 0; left -= 50) {
            clock.advanceMs(Math.min(50, left));
            process.tick();
            loop.drain();
            sinceTendedMs += 50;
            if (sinceTendedMs >= 500 && random.nextInt(8) > 0) {
                sinceTendedMs = random.nextInt(4) == 0 && !isEnding ? -3_000 : 0;
                process.tend();
                if (cluster != null && process instanceof YoungProcess) {
                    cluster.upload(disk);
                }
            }
            restartIfDead();
        }
    }

    private void append(Future<LiveStream> found) {
        List<NewEvent> events = new ArrayList<>();
        for (int i = random.nextInt(4); i >= 0; i--) {
            events.add(NewEvent.json(("\"payload " + payloads++ + "\"").getBytes(StandardCharsets.UTF_8)));
        }
        if (random.nextInt(15) == 0) {
            events.add(Finish.event("done"));
        }
        YoungOwner at = process;
        long sentMs = clock.wallMs();
        unanswered++;
        found.compose(stream -> at.append(stream, events).onSuccess(appended -> {
                    if (at.alive && !disk.isDead()) {
                        trace(stream.id() + " has " + appended.ids());
                        Known to = known(stream.id());
                        Position last = appended.ids().get(events.size() - 1);
                        if (to.finish != null && last.isAfter(to.finish) && !hasLostData) {
                            wrong.add(stream.id() + " goes on after its finish");
                        }
                        to.finish = Finish.ends(events) ? last : to.finish;
                        to.writtenMs = Math.max(to.writtenMs, sentMs);
                        for (int i = 0; i < events.size(); i++) {
                            to.acknowledged.put(
                                    appended.ids().get(i),
                                    new String(events.get(i).payload(), StandardCharsets.UTF_8));
                        }
                    }
                }))
                .onComplete(answer -> unanswered -= at.alive ? 1 : 0);
    }

    private void change(StreamName name) {
        YoungOwner at = process;
        long value = ++settings;
        process.streams.put(name, Map.of(Setting.LIVE_MAX_EVENTS, value)).onSuccess(changed -> {
            if (at.alive && !disk.isDead()) {
                trace(changed.stream().id() + " has the setting " + value);
                known(changed.stream().id()).setting = value;
            }
        });
    }

    private void delete(StreamName name) {
        if (random.nextBoolean() && deleting.add(name)) {
            process.streams.delete(name).onComplete(answer -> deleting.remove(name));
        }
    }

    private void fault() {
        switch (random.nextInt(11)) {
            case 0 -> redis.holdReplies(FakeLiveLog.Command.APPEND, FakeLiveLog.Command.DELETE_STREAM);
            case 1 ->
                redis.executeThenUnknown(pick(List.of(
                        FakeLiveLog.Command.APPEND,
                        FakeLiveLog.Command.DELETE_STREAM,
                        FakeLiveLog.Command.CREATE_STREAM)));
            case 2 -> redis.dropConnections();
            case 3 -> {
                away = true;
                redis.away();
            }
            case 4, 5 -> pick(List.of(disk.entries, disk.index)).killAt(1 + random.nextInt(12));
            case 6 -> pick(List.of(disk.entries, disk.index)).failForces(1, ArchiveException.Kind.IO);
            case 7, 8 -> disk.killsMove = true;
            case 9 -> tierIsBehind = true;
            default -> {
                if (!hasLostData) {
                    kill(false);
                    disk.index = new MemoryArchive(YoungDisk.QUEUE, StreamSettings.Roll.HOURLY);
                    start();
                }
            }
        }
    }

    private void loseData() {
        if (!losesData) {
            return;
        }
        if (cluster != null) {
            setRedisBack();
            return;
        }
        List<Event> entries = disk.entries();
        int what = random.nextInt(5);
        if (what < 2 || entries.isEmpty()) {
            hasLostData = true;
            redis.restore(new FakeLiveLog().image());
            trace("Redis loses all");
            redisNamesQueue = false;
            hasLostRedis = true;
            if (random.nextBoolean()) {
                restart(random.nextBoolean());
            }
        } else if (what == 2) {
            // The entries that the index lacks look like a torn end.
            hasLostData = true;
            kill(false);
            long indexed = disk.index.readableThrough().ms();
            hasLostRecords |= disk.entries.readableThrough().ms() > indexed;
            disk.entries.lose(random.nextInt(4), entry -> true);
            disk.crash();
            trace("the queue ends at " + disk.entries.readableThrough() + ", the index at " + indexed);
            start();
        } else {
            hasLostData = true;
            Position entry = pick(entries).id();
            disk.entries.damage(entry.previous(), entry);
            boolean twice = random.nextInt(3) == 0;
            if (twice) {
                disk.index.damage(entry.previous(), entry);
            }
            trace("entry " + entry + " is damaged" + (twice ? ", and its head" : "") + "; indexed: "
                    + disk.index.readableThrough());
            hasLostRecords |= twice || disk.index.readableThrough().isBefore(entry);
        }
    }

    /** Notes what Redis has now, or lets it come back with that. A deletion then holds only if the tier has heard of it. */
    private void setRedisBack() {
        if (random.nextBoolean()) {
            olderRedis.run();
            return;
        }
        FakeLiveLog.Image image = (random.nextInt(4) == 0 ? new FakeLiveLog() : redis).image();
        Map<StreamId, StreamRecord> tombstones =
                new LinkedHashMap<>(image.keys().isEmpty() ? Map.of() : cluster.tombstonesInRedis);
        Map<String, String> ends = new TreeMap<>(image.keys().isEmpty() ? Map.of() : cluster.ends.texts);
        String voucher = image.keys().isEmpty() ? "" : cluster.ends.voucher;
        ReservationFile.Reservation reserved = reservation;
        olderRedis = () -> {
            kill(false);
            // Nothing could tell how far many quick take-overs have put the ids ahead of the clock.
            clock.advanceMs(Math.max(0, reservation.highMs() - clock.wallMs()));
            trace("Redis loses its newest part");
            redis.restore(image);
            cluster.tombstonesInRedis = new LinkedHashMap<>(tombstones);
            cluster.ends.texts = new TreeMap<>(ends);
            cluster.ends.voucher = voucher;
            cluster.ends.history++;
            reservation = reserved;
            hasLostData = true;
            redisIsDoubted = true;
            known.forEach((id, of) -> {
                of.isDeleted &= cluster.tombstonesInTier.contains(id);
                of.mayBeDeleted = true;
                of.setting = 0;
            });
            start();
        };
    }

    private void calm() {
        away = false;
        tierIsBehind = tierIsBehind && random.nextBoolean();
        redis.back();
        redis.accept();
        redis.deliver();
    }

    private void restartIfDead() {
        if (disk.isDead()) {
            restart(random.nextInt(3) == 0);
        }
    }

    private void restart(boolean machineStops) {
        kill(machineStops);
        start();
    }

    private void kill(boolean machineStops) {
        trace(machineStops ? "the machine stops" : "kill");
        process.alive = false;
        disk.entries.kill();
        disk.index.kill();
        redis.dropConnections();
        calm();
        loop.kill();
        disk.crash();
        acknowledged.restart(machineStops);
        mayKeepKeys |= machineStops && hasLostRedis;
        held.clear();
        deleting.clear();
        unanswered = 0;
    }

    private void start() {
        disk.killsMove = false;
        if (cluster != null && cluster.succeed() && !isEnding && random.nextBoolean()) {
            trace("an interim owner starts");
            interims++;
            acknowledged.beginAnew();
            process = new InterimProcess(this);
            return;
        }
        if (cluster != null) {
            moves += disk.moves;
            disk = cluster.restore();
            acknowledged.beginAnew();
        }
        process = new YoungProcess(this);
    }

    // ---- checks

    /** Reads a whole stream. Each acknowledged event must come, or lie in a gap, unless the read says that it isn't complete. */
    private Future<?> read(StreamName name, boolean mustEnd) {
        LiveStream stream = process.streams.find(name);
        known.forEach((id, of) -> {
            boolean isFound = stream != null && stream.id().equals(id);
            if (id.name().equals(name) && !hasLostRecords) {
                assertFalse(of.isDeleted && isFound && !stream.isDeleted(), () -> id + " came back");
                assertTrue(isFound || of.mayBeDeleted || of.acknowledged.isEmpty(), () -> id + " is gone");
                assertTrue(
                        !isFound || stream.settings().liveMaxEvents() >= of.setting, () -> id + " has lost a setting");
            }
        });
        if (stream == null || known(stream.id()).isDeleted) {
            return Future.succeededFuture();
        }
        Map<Position, String> missing = new TreeMap<>(known(stream.id()).acknowledged);
        YoungOwner at = process;
        // An interim owner can't give the archived events.
        Position after = at instanceof InterimProcess owner && random.nextInt(4) > 0
                ? owner.interim.archive(stream).watermark()
                : Position.ZERO;
        missing.keySet().removeIf(id -> !id.isAfter(after));
        String cursor =
                after.equals(Position.ZERO) ? null : stream.id().generation().idText(after);
        trace(stream.id() + " is read");
        return at.reads
                .scan(name, new ReadRequest(cursor, null, null, null, Long.MAX_VALUE, false, View.SEALED, true))
                .compose(scan -> readOn(stream.id(), scan, missing, new ArrayList<>()))
                .onComplete(read -> {
                    boolean whole = read.succeeded() && read.result();
                    if (at.alive && whole && !missing.isEmpty()) {
                        wrong.add(stream.id() + ": " + missing + " is missing without a gap");
                    } else if (mustEnd && !whole && !stream.isDeleted()) {
                        wrong.add(stream.id() + " can't be read: " + read.cause());
                    }
                });
    }

    /** Gives false if the read has ended early. */
    private Future<Boolean> readOn(
            StreamId stream, Reads.Scan scan, Map<Position, String> missing, List<Position> seen) {
        return scan.next(1 + random.nextInt(6), 1 << 20).compose(page -> {
            for (Gap gap : page.gaps()) {
                trace(stream + " has the gap " + gap);
                missing.keySet().removeIf(id -> id.isAfter(gap.from()) && !id.isAfter(gap.to()));
                if (!hasLostData) {
                    wrong.add(stream + " has a gap, though nothing was lost: " + gap);
                }
            }
            for (Slice slice : page.events()) {
                for (int i = slice.from(); i < slice.to(); i++) {
                    Position id = slice.chunk().position(i);
                    String sent = known(stream).acknowledged.get(id);
                    String payload = new String(slice.chunk().payload(i), StandardCharsets.UTF_8);
                    if ((sent != null && !sent.equals(payload))
                            || (!seen.isEmpty() && !id.isAfter(seen.get(seen.size() - 1)))) {
                        wrong.add(stream + " has a wrong event " + id);
                    }
                    seen.add(id);
                    missing.remove(id);
                }
            }
            return page.end()
                    ? Future.succeededFuture(
                            page.bounded() && (page.complete() || !page.gaps().isEmpty()))
                    : process.delay().compose(later -> readOn(stream, scan, missing, seen));
        });
    }

    private void checkAtEnd() {
        disk.killsMove = false;
        List.of(disk.entries, disk.index).forEach(archive -> {
            archive.killAt(0);
            archive.failForces(0, ArchiveException.Kind.IO);
        });
        calm();
        tierIsBehind = false;
        isEnding = true;
        pass(3_000);
        assertEquals(0, unanswered, "an append has no answer");
        if (process instanceof InterimProcess) {
            restart(false);
        }
        // A key stays for some minutes after a connection was lost with appends on their way.
        clock.advanceMs(700_000);
        pass(3 * YoungProcess.ERASE_MS);
        checkRest();
        for (String name : NAMES) {
            Future<?> read = read(new StreamName(name), true);
            pass(1_500);
            assertTrue(read.isComplete(), () -> "a read of " + name + " has no answer");
        }
        assertEquals(List.of(), wrong);
        moves += disk.moves;
    }

    private void checkRest() {
        List<LiveStream> all = process.streams.list(List.of(""), "", 100);
        for (LiveStream stream : all) {
            assertFalse(stream.name().value().startsWith("expires"), () -> stream.id() + " doesn't expire");
            // Damage may take the finish of an idle stream, which then waits for its next use.
            assertTrue(
                    !stream.name().value().equals("finishes") || hasLostData || stream.finish() != null,
                    () -> stream.id() + " doesn't finish");
            boolean isYoung = ((YoungProcess) process).queue.catalog().has(stream.id());
            assertEquals(isYoung, stream.isIdle(), () -> stream.id() + " isn't idle");
            assertFalse(
                    isYoung && !mayKeepKeys && redis.exists(stream.stripe(0)),
                    () -> stream.id() + " has a key while it is idle");
        }
        assertEquals(
                NAMES.stream()
                        .filter(name -> process.streams.find(new StreamName(name)) != null)
                        .toList(),
                all.stream().map(stream -> stream.name().value()).toList());
        if (!hasLostRecords) {
            Set<String> living =
                    all.stream().map(stream -> stream.name().value()).collect(Collectors.toSet());
            for (Event entry : disk.entries()) {
                String text = new String(entry.payload(), StandardCharsets.ISO_8859_1);
                known.forEach((id, of) -> assertFalse(
                        of.isDeleted
                                && (of.acknowledged.values().stream()
                                                .anyMatch(payload ->
                                                        payload.contains("payload") && text.contains(payload))
                                        || (!living.contains(id.name().value()) && text.contains("expires"))),
                        () -> id + " isn't erased from " + entry.id() + " of "
                                + disk.entries().stream().map(Event::id).toList()));
            }
        }
    }
}
