package dev.tidemark.adopt;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.adopt.AdoptionStatus.State;
import dev.tidemark.event.FakeClock;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.settings.Adoption;
import dev.tidemark.event.settings.Setting;
import dev.tidemark.event.settings.Units;
import dev.tidemark.fold.SimulatedLoop;
import dev.tidemark.keeper.FixedStream;
import dev.tidemark.livelog.SourceEntry;
import dev.tidemark.stream.LiveStream;
import dev.tidemark.stream.SafeMark;
import io.vertx.core.Promise;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class AdopterTest {
    private static final int EVENT_BYTES_MAX = 1 << 20;
    private static final Map<Setting, Long> NO_WINDOW = Map.of(
            Setting.LIVE_MAX_EVENTS, Units.NONE, Setting.LIVE_MAX_AGE, Units.NONE, Setting.LIVE_MAX_BYTES, Units.NONE);

    private final FakeClock clock = FakeClock.atStart();
    private final SimulatedLoop loop = new SimulatedLoop(clock);
    private final FakeSource source = new FakeSource(loop);
    private final FakeAdoptedWriter takeIn = new FakeAdoptedWriter();
    private final Adopter adopter =
            new Adopter(source, takeIn, takeIn, SafeMark.NOT_NEEDED, clock, loop, EVENT_BYTES_MAX);
    private long nextMs = 1_718_000_000_000L;

    @BeforeEach
    void start() {
        adopter.start();
    }

    private LiveStream adopt(String key, Map<Setting, Long> more) {
        Map<Setting, Long> settings = new HashMap<>(NO_WINDOW);
        settings.putAll(more);
        LiveStream stream = takeIn.create(key, settings);
        adopter.adopt(stream, new Adoption("shop", key));
        return stream;
    }

    private List<String> add(String key, int count, int bytes) {
        List<String> added = new ArrayList<>();
        ModelKey there = source.keys.computeIfAbsent(key, name -> new ModelKey(true));
        for (int i = 0; i < count; i++) {
            SourceEntry entry = there.add(new Position(nextMs++, 0), "x".repeat(bytes) + i);
            added.add(new String(entry.payload(), StandardCharsets.UTF_8));
        }
        source.touch(key);
        return added;
    }

    private void pass(long ms) {
        for (long left = ms; left > 0; left -= 10) {
            clock.advanceMs(10);
            loop.drain();
        }
    }

    @Test
    void takesInWhatIsThereAndThenEachChange() {
        List<String> expected = add("orders", 3_000, 10);
        source.keys.get("orders").trim(1_000);
        LiveStream orders = adopt("orders", Map.of());
        loop.drain();
        assertEquals(expected.subList(2_000, 3_000), takeIn.texts(orders));
        AdoptionStatus status = adopter.status(orders);
        assertEquals(State.LIVE, status.state());
        assertEquals(2_000, status.trimmedBefore());
        // Some full poll follows the last short one.
        pass(80_000);
        long reads = source.reads;
        pass(200_000);
        assertEquals(reads, source.reads, "a quiet key costs nothing");
        List<String> more = add("orders", 5, 10);
        loop.drain();
        assertEquals(more, takeIn.texts(orders).subList(1_000, 1_005));
        assertEquals(List.of(), takeIn.losses);
    }

    @Test
    void manyKeysArePolledWithoutWaitingForEachOtherAndABusyOneStarvesNobody() {
        add("busy", 50_000, 100);
        LiveStream busy = adopt("busy", Map.of());
        List<LiveStream> quiet = new ArrayList<>();
        for (int i = 0; i < 10_000; i++) {
            add("key" + i, 1, 1);
            quiet.add(adopt("key" + i, Map.of()));
        }
        loop.drain();
        quiet.forEach(stream -> assertEquals(1, takeIn.events(stream).size()));
        assertEquals(50_000, takeIn.events(busy).size());
        assertEquals(32, source.unansweredMax);
        assertTrue(source.reads < 10_100, "one poll a quiet key, but there were " + source.reads);
    }

    @Test
    void keysThatNobodyFollowsArePolledTogether() {
        List<LiveStream> streams = new ArrayList<>();
        for (int i = 0; i < 20; i++) {
            add("key" + i, 1, 1);
            LiveStream stream = adopt("key" + i, Map.of());
            ((FixedStream) stream).followed = i == 0;
            streams.add(stream);
        }
        pass(20);
        int reads = source.reads;
        for (int i = 0; i < 20; i++) {
            add("key" + i, 1, 1);
            loop.drain();
        }
        assertEquals(reads + 1, source.reads, "only the one with a follower is polled at once");
        assertEquals(2, takeIn.events(streams.get(0)).size());
        source.unansweredMax = 0;
        pass(10);
        assertEquals(19, source.unansweredMax);
        streams.forEach(stream -> assertEquals(2, takeIn.events(stream).size()));
    }

    @Test
    void fullPollsOfManyKeysAreSpread() {
        for (int i = 0; i < 2_000; i++) {
            add("key" + i, 1, 1);
            adopt("key" + i, Map.of());
        }
        loop.drain();
        for (int i = 0; i < 2_000; i++) {
            add("key" + i, 1, 1);
        }
        loop.drain();
        int before = source.reads;
        int most = 0;
        for (int ms = 0; ms < 80_000; ms += 100) {
            int reads = source.reads;
            pass(100);
            most = Math.max(most, source.reads - reads);
        }
        assertEquals(2_000, source.reads - before);
        assertTrue(most < 40, most + " in 100 ms");
    }

    @Test
    void pausesWhenTooMuchIsNotArchivedAndTellsExactlyWhatWasTrimmedMeanwhile() {
        LiveStream orders = adopt("orders", Map.of());
        add("orders", 100, 500_000);
        loop.drain();
        int taken = takeIn.events(orders).size();
        assertTrue(taken > 60 && taken < 75, taken + " were taken");
        assertEquals(State.PAUSED, adopter.status(orders).state());
        source.keys.get("orders").trim(10);
        source.touch("orders");
        loop.drain();
        assertEquals(taken, takeIn.events(orders).size());
        takeIn.fold(orders, adopter);
        loop.drain();
        assertEquals(taken + 10, takeIn.events(orders).size());
        assertEquals(List.of(90L - taken), takeIn.losses);
        assertEquals(90L - taken, adopter.status(orders).lost());
    }

    @Test
    void asksForFoldsSoonerThanProducersTrim() {
        add("orders", 100, 1);
        LiveStream orders = adopt("orders", Map.of());
        for (int i = 0; i < 60; i++) {
            pass(100);
            add("orders", 50, 1);
            source.keys.get("orders").trim(100);
            loop.drain();
            takeIn.fold(orders, adopter);
        }
        assertEquals(200, adopter.status(orders).marginMs(), 40);
        int asked = takeIn.foldsAsked;
        add("orders", 1, 1);
        pass(20);
        assertEquals(asked, takeIn.foldsAsked, "a fold was just now");
        pass(40);
        add("orders", 1, 1);
        pass(10);
        assertEquals(asked + 1, takeIn.foldsAsked);
    }

    @Test
    void keysThatExpireWhileTheyWaitForARuleAreCountedAndTold() {
        Adopter ruled = new Adopter(source, takeIn, takeIn, SafeMark.NOT_NEEDED, clock, loop, EVENT_BYTES_MAX);
        Promise<Void> disk = Promise.promise();
        KeyFinder.Listener slowly = (name, key) -> disk.future().map(ready -> {
            ruled.adopt(takeIn.create(key, NO_WINDOW), new Adoption(name, key));
            return true;
        });
        KeyFinder finder = new KeyFinder("shop", List.of(new KeyPattern("job*")), ruled::has, slowly, loop);
        ruled.findKeys(finder);
        ruled.start();
        for (int i = 0; i < 200; i++) {
            add("job" + i, 3, 1);
        }
        loop.drain();
        assertEquals(200, finder.waiting());

        source.keys.keySet().removeIf(key -> !key.equals("job199"));
        source.keys.get("job199").trim(1);
        disk.complete();
        loop.drain();
        assertEquals(0, finder.waiting());
        assertEquals(199, ruled.goneKeys());
        assertEquals(199, Collections.frequency(takeIn.losses, -1L));
        assertEquals(1, Collections.frequency(takeIn.losses, 2L), "a new key is counted from its first entry");
    }

    @Test
    void goesOnAfterFailures() {
        LiveStream orders = adopt("orders", Map.of());
        List<String> expected = new ArrayList<>(add("orders", 10, 1));
        loop.drain();
        source.breakDown();
        loop.drain();
        assertEquals(State.AWAY, adopter.status(orders).state());
        expected.addAll(add("orders", 10, 1));
        pass(10_000);
        source.down = false;
        takeIn.failures = 2;
        pass(10_000);
        assertEquals(expected, takeIn.texts(orders));
        assertEquals(State.LIVE, adopter.status(orders).state());
    }

    @Test
    void withoutNotificationsAnActiveKeyIsPolledOftenAndAQuietOneSeldom() {
        source.untracked = "a proxy is in front of Redis";
        LiveStream orders = adopt("orders", Map.of());
        add("orders", 1, 1);
        loop.drain();
        assertEquals(State.TIMED, adopter.status(orders).state());
        pass(60_000);
        int reads = source.reads;
        pass(60_000);
        assertEquals(12, source.reads - reads, 1);
        add("orders", 1, 1);
        for (int ms = 0; ms <= 5_000 && takeIn.events(orders).size() < 2; ms += 10) {
            pass(10);
        }
        assertEquals(2, takeIn.events(orders).size());
        add("orders", 1, 1);
        pass(100);
        assertEquals(3, takeIn.events(orders).size());
    }

    @Test
    void aKeyThatIsWrittenAnewGetsANewHistory() {
        LiveStream first = adopt("orders", Map.of());
        add("orders", 5, 1);
        loop.drain();
        source.keys.remove("orders");
        nextMs -= 1_000;
        List<String> anew = add("orders", 3, 1);
        loop.drain();
        assertEquals(5, takeIn.events(first).size());
        LiveStream second = takeIn.streams.get(1);
        assertEquals(anew, takeIn.texts(second));
        assertEquals(State.LIVE, adopter.status(second).state());
        source.keys.remove("orders");
        source.touch("orders");
        loop.drain();
        assertEquals(State.AWAY, adopter.status(second).state());
    }

    @Test
    void anEntryThatIsTooLargeIsALossThatHoldsTheTrim() {
        LiveStream orders = adopt("orders", Map.of(Setting.LIVE_MAX_EVENTS, 1L));
        add("orders", 3, 1);
        add("orders", 1, EVENT_BYTES_MAX);
        Position large = source.keys.get("orders").last;
        loop.drain();
        add("orders", 3, 1);
        loop.drain();
        assertEquals(6, takeIn.events(orders).size());
        assertEquals(List.of(1L), takeIn.losses);
        takeIn.fold(orders, adopter);
        loop.drain();
        assertEquals(large, source.keys.get("orders").entries.firstKey());
        var released = adopter.release(orders, large);
        loop.drain();
        assertTrue(released.result());
        assertEquals(1, source.keys.get("orders").entries.size());
    }

    @ParameterizedTest
    @ValueSource(strings = {"0 1 2", "1 0 2", "1 2 0", "2 1 0"})
    void theOldestLargeEntryThatIsNotReleasedHoldsTheTrim(String releases) {
        LiveStream orders = adopt("orders", Map.of(Setting.LIVE_MAX_EVENTS, 1L));
        add("orders", 2, 1);
        ModelKey key = source.keys.get("orders");
        List<Position> large = new ArrayList<>();
        for (int i = 0; i < 3; i++) {
            add("orders", 1, EVENT_BYTES_MAX);
            large.add(key.last);
            add("orders", 2, 1);
            loop.drain();
        }
        takeIn.fold(orders, adopter);
        loop.drain();
        List<Position> held = new ArrayList<>(large);

        for (String index : releases.split(" ", -1)) {
            assertEquals(held.get(0), key.entries.firstKey());
            assertEquals(held.get(0), adopter.status(orders).tooLarge());
            Position entry = large.get(Integer.parseInt(index));
            var released = adopter.release(orders, entry);
            loop.drain();
            assertTrue(released.result());
            held.remove(entry);
        }

        assertEquals(1, key.entries.size());
        assertEquals(Position.ZERO, adopter.status(orders).tooLarge());
    }

    @Test
    void aStreamWithoutAWindowLeavesRedisAsItIsAndOneWithAWindowLeavesNoGroupBehind() {
        LiveStream orders = adopt("orders", Map.of());
        LiveStream bounded = adopt("bounded", Map.of(Setting.LIVE_MAX_EVENTS, 10L));
        add("orders", 100, 1);
        add("bounded", 100, 1);
        loop.drain();
        takeIn.fold(orders, adopter);
        takeIn.fold(bounded, adopter);
        loop.drain();
        assertEquals(100, source.keys.get("orders").entries.size());
        assertEquals(10, source.keys.get("bounded").entries.size());
        assertTrue(source.keys.get("orders").groups.isEmpty());
        assertEquals(1, source.keys.get("bounded").groups.size());
        var left = adopter.leave(bounded);
        loop.drain();
        assertTrue(left.succeeded());
        assertTrue(source.keys.get("bounded").groups.isEmpty());
        assertFalse(adopter.has("bounded"));
    }

    @Test
    void aPollEndsWhenItsStreamLeaves() {
        add("orders", 1, 10);
        LiveStream orders = adopt("orders", Map.of());
        loop.drain();
        var polled = adopter.poll(orders);
        var left = adopter.leave(orders);
        pass(1_000);
        assertTrue(left.succeeded());
        assertEquals(false, polled.result());
    }
}
