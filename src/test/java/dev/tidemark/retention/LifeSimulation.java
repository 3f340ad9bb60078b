package dev.tidemark.retention;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.archive.data.ReservationFile;
import dev.tidemark.catalog.RecordText;
import dev.tidemark.catalog.StreamRecord;
import dev.tidemark.event.ContentType;
import dev.tidemark.event.Event;
import dev.tidemark.event.FakeClock;
import dev.tidemark.event.Finish;
import dev.tidemark.event.NewEvent;
import dev.tidemark.event.id.EventId;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.Problem;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.event.id.StripeId;
import dev.tidemark.event.settings.Setting;
import dev.tidemark.event.settings.StreamRule;
import dev.tidemark.event.settings.StreamSettings;
import dev.tidemark.event.settings.Units;
import dev.tidemark.fold.SimulatedLoop;
import dev.tidemark.ingest.AppendRequest;
import dev.tidemark.ingest.ReadyEvents;
import dev.tidemark.keeper.KeeperStream;
import dev.tidemark.keeper.KeeperWorld;
import dev.tidemark.livelog.FakeLiveLog;
import dev.tidemark.livelog.FakeLiveLog.Command;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * Streams that finish and expire while they are written, on one thread, by a seed.
 *
 * <p>Fault model: the process is killed before or after any write; Redis is away, answers late, or loses the answer with its connection;
 * the clock steps back and ahead; lifetimes change; imports bring old ids. Nothing is folded.
 */
final class LifeSimulation {

    /** Bugs, each with the words of the check that must find it. */
    enum Mutant {
        NONE(""),
        EXPIRES_BESIDE_AN_APPEND("expired early"),
        FINISHES_WITHOUT_THE_EXPECTED_END("finished early"),
        IMPORTS_ARE_NOT_NOTED("expired early");

        final String symptom;

        Mutant(String symptom) {
            this.symptom = symptom;
        }
    }

    /** An append, with the lowest time that the clock has shown while it was under way. */
    private static final class Sent {
        long lowestMs;
        boolean answered;
        boolean acknowledged;
        boolean refused;
    }

    private record Buried(long atMs, long lifetimeMs) {}

    private static final List<String> NAMES = List.of("both", "expires", "idles", "imported", "plain");
    private static final List<StreamRule> RULES = Stream.of(
                    "prefix=both;finish_after_idle=1s;expire_after=2s",
                    "prefix=expires;expire_after=1s",
                    "prefix=idles;finish_after_idle=1s",
                    "prefix=imported;expire_after=2s")
            .map(StreamRule::parse)
            .toList();

    final Random random;
    final Mutant mutant;
    final FakeClock clock = FakeClock.atStart();
    final SimulatedLoop loop = new SimulatedLoop(clock);
    final FakeLiveLog redis = new FakeLiveLog();
    final Map<StreamName, String> records = new TreeMap<>();
    ReservationFile.Reservation reservation;
    boolean away;

    /** True if the next process doubts jumps of the clock, as a server does. */
    boolean checksClock;

    int ends;

    private final List<Sent> sent = new ArrayList<>();
    private final Map<StreamId, List<Long>> idleTimes = new LinkedHashMap<>();
    private final Map<StreamId, Buried> buried = new HashMap<>();
    private final List<String> wrong = new ArrayList<>();
    LifeProcess process;

    /** The id of a finish may then be lower than the time of its decision. */
    private boolean steppedBack;

    LifeSimulation(long seed, Mutant mutant) {
        this.mutant = mutant;
        random = new Random(new SplittableRandom(seed).nextLong());
        process = new LifeProcess(this, RULES);
    }

    // ---- what outlives a process

    static StreamRecord parse(String text) {
        try {
            return RecordText.parse(text);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    void store(StreamRecord record) {
        if (buried.containsKey(record.id())) {
            wrong.add(record.id() + " came back");
        }
        if (!idleTimes.containsKey(record.id())) {
            KeeperWorld.succeeded(redis.create(record.id(), 1, "{}").otherwiseEmpty());
        }
        records.put(record.id().name(), RecordText.file(record));
        idleTimes
                .computeIfAbsent(record.id(), first -> new ArrayList<>())
                .add(StreamSettings.DEFAULT.with(record.settings()).finishAfterIdleMs());
    }

    void bury(StreamRecord record, long decidedMs) {
        records.remove(record.id().name());
        buried.put(
                record.id(),
                new Buried(
                        decidedMs,
                        StreamSettings.DEFAULT.with(record.settings()).expireAfterMs()));
    }

    // ---- steps

    void run(int steps) {
        String busy = pick(NAMES);
        for (int i = 0; i < steps; i++) {
            busy = random.nextInt(20) == 0 ? pick(NAMES) : busy;
            step(new StreamName(busy));
            loop.run(random.nextInt(6));
        }
        calm();
        pass(5_000);
        // Ids may be ahead of the clock by all its steps back.
        clock.stepMs(200_000);
        pass(15_000);
        check();
    }

    private <T> T pick(List<T> all) {
        return all.get(random.nextInt(all.size()));
    }

    private void step(StreamName name) {
        switch (random.nextInt(24)) {
            case 0, 1, 2, 3, 4, 5, 6 -> append(name, false);
            case 7 -> append(name, random.nextInt(3) == 0);
            case 8, 9, 10 -> pass(random.nextInt(200));
            case 11, 12, 13, 14 -> {
                // A writer comes just when the time is over.
                pass(pick(List.of(1_000, 2_000)) - 100 + random.nextInt(300));
                append(name, false);
            }
            case 15 -> fault();
            case 16, 17, 18, 19 -> calm();
            case 20 -> restart();
            case 21 -> {
                long ms = random.nextInt(4) == 0 ? random.nextInt(6_000) - 2_000 : 0;
                clock.stepMs(ms);
                steppedBack |= ms < 0;
                sent.stream()
                        .filter(each -> !each.answered)
                        .forEach(each -> each.lowestMs = Math.min(each.lowestMs, clock.wallMs()));
            }
            case 22 -> change(name);
            default -> process.streams.look(name);
        }
    }

    void pass(long ms) {
        for (long left = ms; left > 0; left -= 25) {
            clock.advanceMs(Math.min(25, left));
            process.tick();
            loop.drain();
        }
    }

    void append(StreamName name, boolean finishes) {
        Sent append = new Sent();
        append.lowestMs = clock.wallMs();
        EventId old = name.value().equals("imported")
                ? EventId.of(new Position(EventId.EPOCH_MS + 1 + sent.size(), 0))
                : null;
        NewEvent data = new NewEvent(
                Integer.toString(sent.size()).getBytes(StandardCharsets.UTF_8), ContentType.JSON, Event.NO_TIME, old);
        sent.add(append);
        LifeProcess at = process;
        List<NewEvent> events = finishes && old == null ? List.of(data, Finish.event("done")) : List.of(data);
        at.ingest
                .store(new ReadyEvents(name, AppendRequest.WHOLE, events, "c", true, null))
                .onComplete(answer -> {
                    append.answered = at.alive;
                    append.acknowledged = at.alive && answer.succeeded();
                    append.refused = at.alive
                            && answer.cause() instanceof Problem problem
                            && problem.kind() == Problem.Kind.FINISHED;
                    if (answer.failed() && !(answer.cause() instanceof Problem)) {
                        wrong.add("an append fails with " + answer.cause());
                    }
                });
    }

    private void change(StreamName name) {
        if (process.streams.find(name) != null && random.nextInt(3) == 0) {
            process.streams.put(name, Map.of(Setting.EXPIRE_AFTER, pick(List.of(1_000L, 3_000L, Units.NONE))));
        }
    }

    private void fault() {
        switch (random.nextInt(5)) {
            case 0, 1 -> redis.holdReplies(Command.APPEND);
            case 2 -> redis.executeThenUnknown(Command.APPEND);
            case 3 -> redis.dropConnections();
            default -> {
                away = true;
                redis.away();
            }
        }
    }

    private void calm() {
        away = false;
        redis.back();
        redis.accept();
        redis.deliver();
    }

    void restart() {
        process.alive = false;
        redis.dropConnections();
        loop.kill();
        calm();
        sent.forEach(each -> each.answered = true);
        process = new LifeProcess(this, RULES);
    }

    // ---- checks

    private void check() {
        assertEquals(List.of(), wrong);
        assertTrue(sent.stream().allMatch(each -> each.answered), "an append has no answer");
        Set<Sent> stored = new HashSet<>();
        idleTimes.forEach((stream, idleMs) -> check(stream, idleMs.get(0), stored));
        sent.forEach(each -> assertEquals(
                each.acknowledged,
                each.acknowledged && stored.contains(each),
                "append " + sent.indexOf(each) + " is lost"));
        assertTrue(stored.stream().noneMatch(each -> each.refused), "a refused append is stored");
        for (KeeperStream stream : process.streams.view()) {
            assertEquals(Units.NONE, stream.settings().expireAfterMs(), () -> stream.id() + " doesn't expire");
            assertTrue(
                    stream.settings().finishAfterIdleMs() == Units.NONE || stream.finish() != null,
                    () -> stream.id() + " isn't finished");
        }
    }

    private void check(StreamId stream, long idleMs, Set<Sent> stored) {
        List<Event> events = redis.events(new StripeId(stream, 0));
        Buried end = buried.get(stream);
        ends += end == null ? 0 : 1;
        for (int i = 0; i < events.size(); i++) {
            Event event = events.get(i);
            Finish finish = Finish.of(event);
            if (finish != null) {
                ends++;
                assertEquals(events.size() - 1, i, () -> stream + " has an event behind its finish");
                assertTrue(
                        !finish.reason().equals(Finish.IDLE)
                                || i == 0
                                || event.id().ms() - events.get(i - 1).id().ms() >= idleMs
                                || steppedBack,
                        () -> stream + " was finished early");
                continue;
            }
            Sent append = sent.get(Integer.parseInt(new String(event.payload(), StandardCharsets.UTF_8)));
            assertTrue(stored.add(append), "an append is stored twice");
            assertFalse(
                    append.acknowledged && end != null && end.atMs - append.lowestMs < end.lifetimeMs,
                    () -> stream + " expired early: " + (end.atMs - append.lowestMs) + " ms after an append");
        }
    }
}
