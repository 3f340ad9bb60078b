package dev.tidemark.group;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.Problem;
import dev.tidemark.group.journal.Change;
import dev.tidemark.group.journal.JournalCodec;
import dev.tidemark.group.journal.JournalRecord;
import dev.tidemark.read.World;
import dev.tidemark.runtime.MemoryUse;
import io.vertx.core.Future;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.IntStream;

/**
 * The groups of one stream on one thread, by a seed. Groups, journal, load and the stream's reads are the real ones.
 *
 * <p>Fault model: the process is killed with anything under way; a new owner takes over while the old one goes on, and only the expected end
 * keeps them apart; appends to the journal fail before or after they have stored any of their records; Redis is lost with the process, and
 * the journal goes back to its archive; records between snapshots are damaged; the stream's Redis or archive is away; retention and others
 * remove events; consumers hang, give up on a take, or repeat it; hours pass. With waiting jobs, days pass too, and the clock steps. An
 * operator may pause groups, and discard their pending events.
 */
final class GroupSimulation {

    private static final List<String> CONSUMERS = List.of("a", "b", "c");

    private static final List<Settle.Verb> VERBS = List.copyOf(EnumSet.complementOf(EnumSet.of(Settle.Verb.POSTPONE)));

    private static final long DAY_MS = 86_400_000;
    private static final List<Long> WAITS_MS = List.of(0L, 50L, 2_000L, 20_000L, 5_000_000L, 30 * DAY_MS);

    final List<String> trace = new ArrayList<>();
    private final Random random;
    private final World world = new World().stepped();
    private final StoredJournal journal = new StoredJournal();
    private final GroupHistory.Ticks ticks = new GroupHistory.Ticks();
    private final List<GroupHistory> groups = new ArrayList<>();
    private final List<GroupProcess> processes = new ArrayList<>();

    /** The calls that have no answer yet, with the note of their end. */
    private final List<Call> calls = new ArrayList<>();

    private record Call(String what, GroupProcess at, Future<?> answer, Runnable ended) {}

    private final boolean losesEvents;
    private final boolean losesRecords;

    /** The number of different keys; 0 if the groups have no {@code order_key}. */
    private final int keys;

    private final Map<Position, Object> keysById = new HashMap<>();
    private final KeyRule rule = new KeyRule(keysById::get);
    private final KeyWatch watch = new KeyWatch(rule);

    /** True if jobs have due times, delays and postponements. */
    private final boolean waits;

    private long latestWallMs;
    final DueWatch dueWatch = new DueWatch(() -> Math.max(latestWallMs, world.wallMs()));
    private Throwable broken;
    private long tickets;
    int deliveries;

    /** Null if nobody pauses or discards. */
    private Random operator;

    private final Set<GroupId> paused = new HashSet<>();
    int takesInPauses;
    int discarded;

    GroupSimulation(long seed, boolean withKeys, boolean waits) {
        this.waits = waits;
        journal.trace = trace::add;
        random = new Random(new SplittableRandom(seed).nextLong());
        losesEvents = random.nextInt(3) == 0;
        losesRecords = random.nextInt(3) == 0;
        keys = withKeys ? pick(List.of(1, 2, 3, 6, 30)) : 0;
        if (withKeys) {
            journal.watch = watch::see;
        }
        if (waits) {
            journal.watch = journal.watch.andThen(dueWatch::see);
        }
    }

    /** Lets an operator pause groups, and discard their pending events. The operator has draws of its own. */
    GroupSimulation withOperator(long seed) {
        operator = new Random(new SplittableRandom(~seed).nextLong());
        return this;
    }

    private GroupProcess owner() {
        return processes.get(processes.size() - 1);
    }

    private void start() {
        processes.add(new GroupProcess(world, journal, random));
    }

    private <T> T pick(List<T> all) {
        return all.get(random.nextInt(all.size()));
    }

    private void create(String name) {
        Map<String, Object> written = new HashMap<>();
        written.put("ack_wait", pick(List.of("200ms", "2s", "30s", "none")));
        written.put("max_deliveries", pick(List.of("1", "2", "4", "10", "none")));
        written.put("max_pending", pick(List.of(1, 5, 1_000, 1_000)));
        written.put("ordered", keys == 0 && random.nextInt(4) == 0);
        written.put("order_key", keys == 0 ? null : "@.key");
        written.put("filter", random.nextInt(3) == 0 ? "@.kind != 0" : null);
        if (waits) {
            addWaits(written);
        }
        GroupHistory group =
                new GroupHistory(new GroupId(world.name(), name), GroupSettings.DEFAULT.with(written), world, ticks);
        Start start = pick(
                List.of(Start.EARLIEST, Start.LATEST, Start.at(pick(world.all).id())));
        group.start = now(owner().groups.put(group.id, start, written, Groups.Existing.KEEP))
                .group()
                .position();
        groups.add(group);
        dueWatch.add(name, group.settings);
        trace.add(name + " " + group.settings + " after " + group.start);
    }

    private void addWaits(Map<String, Object> written) {
        if (keys == 0 && written.get("ordered").equals(false) && random.nextInt(3) > 0) {
            written.put("due_at", "@.at");
        } else if (random.nextInt(3) == 0) {
            written.put("delay", pick(List.of("50ms", "20s", "2h")));
        }
        if (keys > 0 && random.nextBoolean()) {
            written.put("max_waiting", pick(List.of(1, 5, 1_000)));
        }
    }

    /** The answer to a call while nothing fails. */
    private <T> T now(Future<T> call) {
        world.drain();
        for (int steps = 0; !call.isComplete(); steps++) {
            assertTrue(steps < 1_000, "a call gets no answer");
            world.elapse(50).drain();
        }
        if (call.failed()) {
            throw new AssertionError(call.cause().getMessage(), call.cause());
        }
        return call.result();
    }

    void run(int steps) {
        start();
        append();
        for (int i = 1 + random.nextInt(2); i > 0; i--) {
            create("g" + i);
        }
        for (int i = 0; i < steps; i++) {
            step();
            if (operator != null && operator.nextInt(25) == 0) {
                steer(groups.get(operator.nextInt(groups.size())));
            }
            if (random.nextInt(3) == 0) {
                world.drain();
            }
            check();
        }
        finish();
    }

    private void check() {
        assertEquals(List.of(), watch.findings);
        assertEquals(List.of(), dueWatch.findings);
        if (broken != null) {
            throw new AssertionError(broken.getMessage(), broken);
        }
    }

    private void step() {
        GroupHistory group = pick(groups);
        switch (random.nextInt(waits ? 30 : 24)) {
            case 0, 1, 2 -> append();
            case 3, 4, 5, 6, 7, 8 -> take(group, pick(CONSUMERS));
            case 9, 10, 11 -> settle(group, Settle.Verb.ACK);
            case 12 -> settle(group, pick(VERBS));
            case 13 -> claim(group);
            case 14, 15, 16 -> world.elapse(random.nextInt(pick(List.of(20, 20, 300, 3_000, 40_000))));
            case 17, 18 -> stream();
            case 19 -> process();
            case 20 -> journal();
            case 21 -> calm();
            case 22 -> rarely(group);
            case 24, 25, 26, 27 -> settle(group, Settle.Verb.POSTPONE);
            case 28 -> clock();
            case 29 -> probe(group);
            default -> IntStream.range(0, random.nextInt(12)).forEach(i -> world.step(random));
        }
    }

    private void clock() {
        latestWallMs = Math.max(latestWallMs, world.wallMs());
        if (random.nextInt(4) == 0) {
            world.elapse(8 * DAY_MS);
        } else {
            world.stepClock(pick(List.of(-60_000, -1_000, 1_000, 60_000)));
        }
        trace.add("the clock shows " + world.wallMs());
        noteIdsAhead();
    }

    private void noteIdsAhead() {
        if (waits && world.position(world.all.size()).ms() > world.wallMs() + 15_000) {
            world.all.forEach(event -> dueWatch.aheadAtMs.merge(event.id(), world.wallMs(), Math::min));
        }
    }

    // ---- the stream

    private void append() {
        if (world.redisAway) {
            return;
        }
        world.nextMs(1 + random.nextInt(2));
        if (waits && !world.all.isEmpty()) {
            world.nextMs(Math.max(
                    0, world.wallMs() - world.position(world.all.size()).ms()));
        }
        for (int i = 1 + random.nextInt(6); i > 0; i--) {
            int n = world.all.size() + 1;
            String key = keys == 0 ? "" : ",\"key\":" + random.nextInt(keys);
            long dueMs = waits && random.nextBoolean() ? world.wallMs() + pick(WAITS_MS) : 0;
            String at = dueMs > 0 ? ",\"at\":" + dueMs : waits && n % 11 == 0 ? ",\"at\":\"soon\"" : "";
            world.append(("{\"n\":" + n + ",\"kind\":" + n % 3 + key + at + "}").getBytes(StandardCharsets.UTF_8), 0);
            keysById.put(world.all.get(n - 1).id(), key);
            dueWatch.written.put(world.position(n), dueMs);
        }
        noteIdsAhead();
    }

    private void stream() {
        int kind = random.nextInt(losesEvents ? 9 : 6);
        trace.add("stream " + kind);
        switch (kind) {
            case 0, 1 -> world.foldAll().trimAll().releaseAll();
            case 2 ->
                world.seal().fold(random.nextInt(20)).trim(random.nextInt(20)).release(true);
            case 3 -> world.retire();
            case 4 -> world.redisAway(true);
            case 5 -> world.archiveAway = true;
            case 6, 7 -> world.foldAll().trimAll().releaseAll().prune(random.nextInt(15));
            default -> {
                if (world.redis.size() > 1) {
                    world.removeByOthers(pick(List.copyOf(
                            world.redis.headMap(world.redis.lastKey()).keySet())));
                }
            }
        }
    }

    private void calm() {
        world.redisAway(false);
        world.archiveAway = false;
        processes.forEach(process -> process.failsOneIn = 0);
    }

    // ---- processes and the journal

    private void process() {
        if (random.nextBoolean() && processes.size() < 3) {
            trace.add("take-over");
            start();
        } else {
            kill();
        }
        owner().delayMs = pick(List.of(0, 5, 100));
    }

    private void kill() {
        trace.add("kill");
        processes.forEach(process -> process.alive = false);
        processes.clear();
        calls.forEach(call -> call.ended.run());
        calls.clear();
        start();
    }

    private void journal() {
        int kind = random.nextInt(losesRecords ? 5 : 3);
        trace.add("journal " + kind);
        switch (kind) {
            case 0 -> owner().failsOneIn = 1 + random.nextInt(6);
            case 1, 2 -> journal.kept = journal.end;
            case 3 -> {
                kill();
                journal.loseRedis();
                dueWatch.isUndone = true;
                groups.forEach(group -> group.lost(journal.kept));
            }
            default -> damage();
        }
    }

    private void damage() {
        Position id = pick(journal.records.descendingKeySet().stream().limit(6).toList());
        JournalRecord record = JournalCodec.readOrNull(journal.records.get(id));
        if (record.part() == null && record.changes().stream().noneMatch(Change.Define.class::isInstance)) {
            journal.damage(id);
            dueWatch.isUndone = true;
            // Any later load may go back.
            groups.forEach(GroupHistory::moves);
            if (random.nextBoolean()) {
                kill();
            }
        }
    }

    // ---- the operator

    /** Ends all calls first, so that each later one lies wholly inside or outside the pause. */
    private void steer(GroupHistory group) {
        calm();
        kill();
        if (operator.nextInt(3) == 0) {
            discard(group);
        } else {
            pause(group, !paused.contains(group.id));
        }
    }

    private void pause(GroupHistory group, boolean pauses) {
        trace.add(group.id.name() + " paused=" + pauses);
        now(owner().groups.put(group.id, Start.EARLIEST, Map.of("paused", pauses), Groups.Existing.CHANGE));
        var unused = pauses ? paused.add(group.id) : paused.remove(group.id);
    }

    /** Makes the calls of {@code groups discard --pending}. The history then demands that these events never come again. */
    private void discard(GroupHistory group) {
        Groups at = owner().groups;
        PendingQuery all = new PendingQuery(false, Position.ZERO, Position.MAX, null, 0, 10_000, true);
        List<Position> ids = now(at.pending(group.id, all)).events().stream()
                .map(PendingPage.Event::id)
                .toList();
        trace.add(group.id.name() + " discards " + ids);
        Consumer<Position> acknowledged = group.discards(ids);
        discarded +=
                now(at.settle(group.id, Settle.of(Settle.Verb.ACK, "", ids))).count();
        acknowledged.accept(journal.end);
        assertEquals(0, now(at.show(group.id)).pending(), "events stay after a discard");
    }

    // ---- clients

    private <T> void call(String what, Function<Groups, Future<T>> call, Consumer<T> answered, Runnable ended) {
        GroupProcess at = random.nextInt(4) == 0 ? pick(processes) : owner();
        trace.add(what + " at " + processes.indexOf(at));
        Future<T> answer = call.apply(at.groups);
        Call open = new Call(what, at, answer, ended);
        calls.add(open);
        answer.onComplete(result -> {
            if (!at.alive) {
                return;
            }
            calls.remove(open);
            try {
                if (result.succeeded()) {
                    answered.accept(result.result());
                } else {
                    trace.add(what + " fails: " + result.cause().getMessage());
                    assertTrue(
                            result.cause() instanceof Problem problem
                                    && problem.kind().retryable(),
                            () -> what + " fails with " + result.cause());
                }
            } catch (AssertionError | RuntimeException wrong) {
                broken = broken == null ? wrong : broken;
            }
            ended.run();
        });
    }

    /** Takes some events out of a consumer's hands. The others stay there for as long as it hangs. */
    private List<Position> some(GroupHistory group, String consumer) {
        List<Position> hand = group.hands.computeIfAbsent(consumer, first -> new ArrayList<>());
        List<Position> part = hand.subList(0, random.nextBoolean() ? hand.size() : random.nextInt(hand.size() + 1));
        List<Position> ids = List.copyOf(part);
        part.clear();
        return ids;
    }

    private void take(GroupHistory group, String consumer) {
        Take take = new Take(
                consumer,
                pick(List.of(0, 1, 1, 3, 10, 50)),
                pick(List.of(1L, 400L, Long.MAX_VALUE, Long.MAX_VALUE)),
                pick(List.of(0L, 0L, 1L, 500L, 30_000L)),
                random.nextInt(3) == 0 ? some(group, consumer) : List.of(),
                pick(List.of(Take.Mode.PLAIN, Take.Mode.PLAIN, Take.Mode.AHEAD)),
                ++tickets);
        Consumer<Position> acknowledged = group.acknowledges(take.ack());
        int fate = random.nextInt(12);
        if (fate < 2) {
            // Nobody sees the answer. The client has left, or a node repeats the call.
            call("unseen " + take, at -> at.take(group.id, take), taken -> {}, group.shortens());
            IntStream.range(0, random.nextInt(20)).forEach(i -> world.step(random));
        }
        if (fate == 0) {
            call("withdraw", at -> at.withdraw(group.id, consumer, take.ticket()), done -> {}, group.shortens());
            return;
        }
        Consumer<Taken> check = group.takes(take);
        call(
                group.id.name() + " " + take,
                at -> at.take(group.id, take),
                taken -> {
                    trace.add(take.ticket() + " gets " + describe(taken));
                    deliveries += taken.deliveries().size();
                    if (paused.contains(group.id)) {
                        takesInPauses++;
                        assertEquals(List.of(), taken.deliveries(), "a paused group delivers");
                    }
                    check.accept(taken);
                    acknowledged.accept(journal.end);
                },
                () -> {});
    }

    private static String describe(Taken taken) {
        return taken.events().stream()
                        .map(slice -> slice.first() + "…" + slice.last())
                        .toList() + " " + taken.deliveries() + " " + taken.gaps();
    }

    private void settle(GroupHistory group, Settle.Verb verb) {
        String consumer = pick(CONSUMERS);
        List<Position> ids = verb == Settle.Verb.RETRY ? null : some(group, consumer);
        Long delayMs =
                verb == Settle.Verb.POSTPONE ? pick(WAITS_MS) : random.nextBoolean() ? null : pick(List.of(0L, 50L));
        Settle settle = new Settle(verb, consumer, ids, verb == Settle.Verb.RETRY && !waits ? null : delayMs, "");
        Consumer<Position> acknowledged = verb == Settle.Verb.ACK ? group.acknowledges(ids) : end -> {};
        if (verb == Settle.Verb.RETRY) {
            group.disorders();
        }
        call(
                group.id.name() + " " + settle,
                at -> at.settle(group.id, settle),
                settled -> acknowledged.accept(journal.end),
                verb == Settle.Verb.ACK || verb == Settle.Verb.EXTEND ? () -> {} : group.shortens());
    }

    private static Claim claim(Claim.Kind kind, String consumer, int max, long bytesMax) {
        return new Claim(kind, consumer, List.of(), Position.ZERO, max, bytesMax, 0, true, null, null, null);
    }

    private void claim(GroupHistory group) {
        Claim claim = claim(
                pick(List.of(Claim.Kind.ANY, Claim.Kind.OWN)),
                pick(CONSUMERS),
                1 + random.nextInt(8),
                pick(List.of(1L, Long.MAX_VALUE)));
        long sentTick = ++ticks.now;
        group.disorders();
        call(
                group.id.name() + " " + claim,
                at -> at.claim(group.id, claim),
                claimed -> {
                    assertTrue(
                            claimed.events().isEmpty() || claim.kind() == Claim.Kind.OWN || !paused.contains(group.id),
                            "a claim gets events in a pause");
                    group.receives(claim.consumer(), claimed.events(), sentTick);
                },
                group.shortens());
    }

    private void rarely(GroupHistory group) {
        switch (random.nextInt(6)) {
            case 0 -> {
                dueWatch.isUndone = true;
                Position to = pick(world.all).id();
                group.start = Position.max(group.start, to);
                // A move that has failed may be stored all the same, so its end is noted only with its answer.
                Runnable moved = group.moves();
                call("move to " + to, at -> at.move(group.id, Start.at(to)), info -> moved.run(), () -> {});
            }
            case 1, 2 -> world.elapse(3_600_001);
            case 3 -> {
                calm();
                kill();
                audit(group);
                if (keys > 0 && !waits && !paused.contains(group.id)) {
                    awaitFreeKey(group);
                }
            }
            default ->
                call(
                        "show",
                        at -> at.show(group.id),
                        info -> assertEquals(0, info.mismatches(), "the group's own account"),
                        () -> {});
        }
    }

    /** A take waits only while nothing may be delivered, as events come and are acknowledged. */
    private void awaitFreeKey(GroupHistory group) {
        Groups at = owner().groups;
        Take take = new Take("a", 3, Long.MAX_VALUE, 30_000, List.of(), Take.Mode.PLAIN, ++tickets);
        call("waiting " + take, same -> at.take(group.id, take), group.takes(take), () -> {});
        for (int round = 0; round < 5; round++) {
            world.drain();
            if (calls.isEmpty()) {
                return;
            }
            var pending = KeyRule.states(now(at.pending(
                    group.id, new PendingQuery(false, Position.ZERO, Position.MAX, null, 0, 100_000, true))));
            Position position = now(at.show(group.id)).position();
            assertEquals(List.of(), rule.free(pending, position), "a take waits beside free events");
            world.all.stream()
                    .filter(event -> event.id().isAfter(position) && group.matches(event) && !world.isGone(event))
                    .findFirst()
                    .ifPresent(next -> assertTrue(
                            pending.headMap(position, true).size() >= group.settings.pendingMax()
                                    || pending.subMap(position, false, next.id(), true)
                                            .containsValue(State.HELD),
                            "a take waits before " + next.id()));
            if (random.nextBoolean()) {
                append();
            } else {
                settle(group, Settle.Verb.ACK);
            }
        }
    }

    /** A group that has nothing to deliver is done or busy, or says why not. */
    private void probe(GroupHistory group) {
        calm();
        kill();
        Groups at = owner().groups;
        Take take = new Take("a", 1, Long.MAX_VALUE, 0, List.of(), Take.Mode.PLAIN, ++tickets);
        Consumer<Taken> check = group.takes(take);
        Taken taken = now(at.take(group.id, take));
        check.accept(taken);
        if (!taken.events().isEmpty() || !taken.gaps().isEmpty()) {
            return;
        }
        GroupInfo info = now(at.show(group.id));
        assertEquals(paused.contains(group.id), info.trouble().contains("is paused"), info::trouble);
        if (paused.contains(group.id)) {
            return;
        }
        var pending = KeyRule.states(now(
                at.pending(group.id, new PendingQuery(false, Position.ZERO, Position.MAX, null, 0, 100_000, true))));
        if (keys > 0) {
            assertEquals(List.of(), rule.free(pending, info.position()), "a take passes over free events");
        }
        if (pending.containsValue(State.HELD) || pending.containsValue(State.DELAYED)) {
            return;
        }
        assertTrue(
                info.scheduledCount() == 0 || info.scheduled().nextDueInMs() > 0, () -> "a job doesn't wake: " + info);
        boolean hasMore = world.all.stream()
                .anyMatch(event -> event.id().isAfter(info.position())
                        && group.matches(event)
                        && !world.isGone(event)
                        && event.id().ms() + group.settings.delayMs() <= world.wallMs());
        assertTrue(!hasMore || info.trouble().contains(", because "), () -> "waiting jobs block in silence: " + info);
    }

    // ---- the end

    private GroupInfo audit(GroupHistory group) {
        Groups at = owner().groups;
        // The lists agree unless an event dies between them.
        while (true) {
            GroupInfo before = now(at.show(group.id));
            Set<Position> kept = new HashSet<>();
            for (boolean dead : List.of(false, true)) {
                now(at.pending(group.id, new PendingQuery(dead, Position.ZERO, Position.MAX, null, 0, 100_000, true)))
                        .events()
                        .forEach(event -> kept.add(event.id()));
            }
            GroupInfo info = now(at.show(group.id));
            if (before.dead() == info.dead()) {
                group.checkAccounts(info, kept);
                return info;
            }
        }
    }

    /** Without faults, every call is answered, all events get done, and then nothing runs. */
    private void finish() {
        calm();
        for (int i = 0; i < 200 && !calls.isEmpty(); i++) {
            world.elapse(1_000).drain();
        }
        check();
        assertEquals(List.of(), calls.stream().map(Call::what).toList(), "calls without an answer");
        kill();
        groups.stream().filter(group -> paused.contains(group.id)).forEach(group -> pause(group, false));
        append();
        groups.forEach(this::audit);
        if (waits) {
            world.elapse(31 * DAY_MS);
        }
        groups.forEach(this::workOff);
        if (!waits) {
            groups.forEach(this::wake);
        }
        check();
        world.elapse(40_000).drain().elapse(40_000).drain();
        assertEquals(0, owner().timers, "an idle group has a timer");
        assertEquals(0, owner().memory.bytes(MemoryUse.PENDING), "events count as kept");
    }

    private void workOff(GroupHistory group) {
        Groups at = owner().groups;
        group.shortens();
        group.disorders();
        for (int round = 0; ; round++) {
            GroupInfo info = now(at.show(group.id));
            if (info.pending() + info.dead() + info.behind() == 0) {
                break;
            }
            assertTrue(round < 1_000, () -> "the group doesn't get done: " + info);
            now(at.settle(group.id, Settle.of(Settle.Verb.RETRY, "", null)));
            Take take = new Take("z", 100, Long.MAX_VALUE, 0, List.of(), Take.Mode.PLAIN, ++tickets);
            Consumer<Taken> check = group.takes(take);
            check.accept(now(at.take(group.id, take)));
            Claimed claimed = now(at.claim(group.id, claim(Claim.Kind.ANY, "z", 100, Long.MAX_VALUE)));
            group.receives("z", claimed.events(), ticks.now);
            List<Position> ids = List.copyOf(group.hands.remove("z"));
            Consumer<Position> acknowledged = group.acknowledges(ids);
            now(at.settle(group.id, Settle.of(Settle.Verb.ACK, "z", ids)));
            acknowledged.accept(journal.end);
        }
        assertEquals(world.all.get(world.all.size() - 1).id(), audit(group).position());
    }

    /** A waiting take gets a new event without any timer. */
    private void wake(GroupHistory group) {
        Groups at = owner().groups;
        now(at.move(group.id, Start.LATEST));
        Future<Taken> waiting = at.take(
                group.id,
                new Take("z", 9, 9_999, 30_000, List.of(), keys == 0 ? Take.Mode.NO_ACK : Take.Mode.PLAIN, ++tickets));
        world.drain();
        assertFalse(waiting.isComplete(), "a take doesn't wait");
        append();
        append();
        world.drain();
        assertTrue(waiting.succeeded() && !waiting.result().events().isEmpty(), "a waiting take isn't woken");
        if (keys > 0) {
            now(at.delete(group.id));
        }
    }
}
