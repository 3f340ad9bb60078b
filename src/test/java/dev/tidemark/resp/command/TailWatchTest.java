package dev.tidemark.resp.command;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.tidemark.event.FakeClock;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.fold.SimulatedLoop;
import java.lang.reflect.Proxy;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class TailWatchTest {

    private record Registration(Runnable advanced, Runnable ended) {}

    private final FakeClock clock = FakeClock.atStart();
    private final SimulatedLoop loop = new SimulatedLoop(clock);
    private final List<Registration> registered = new ArrayList<>();
    private final List<String> woken = new ArrayList<>();

    private final TailWatch watch = new TailWatch(
            (Keyspace) Proxy.newProxyInstance(
                    getClass().getClassLoader(), new Class<?>[] {Keyspace.class}, (proxy, method, with) -> {
                        Registration one = new Registration((Runnable) with[1], (Runnable) with[2]);
                        registered.add(one);
                        return (Runnable) () -> registered.remove(one);
                    }),
            loop);

    private Runnable read(String name) {
        return watch.follow(new StreamName("s"), () -> woken.add(name));
    }

    private void pass(long ms) {
        loop.drain();
        clock.advanceMs(ms);
        loop.drain();
    }

    @ParameterizedTest
    @ValueSource(strings = {"a", "b", "c"})
    void eventsWakeEachReadThatStillWaitsOnce(String leaving) {
        List<String> names = List.of("a", "b", "c");
        names.stream().map(this::read).toList().get(names.indexOf(leaving)).run();
        pass(5_000);

        for (int round = 0; round < 2; round++) {
            woken.clear();
            Stream.of(1, 2).forEach(event -> registered.get(0).advanced.run());
            pass(0);
            assertEquals(names.stream().filter(name -> !name.equals(leaving)).toList(), woken);
        }
        assertEquals(1, registered.size());
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aStreamStaysFollowedForASecondAfterItsLastRead(boolean readsAgain) {
        read("first").run();
        pass(999);
        assertEquals(1, registered.size());
        Runnable second = read("second");
        if (!readsAgain) {
            second.run();
        }

        pass(1);
        assertEquals(readsAgain ? 1 : 0, registered.size());
        second.run();
        pass(1_000);
        assertEquals(0, registered.size());
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aStreamThatEndsIsFollowedAgainWhileAReadWaits(boolean waits) {
        Runnable leave = read("a");
        Runnable ended = registered.get(0).ended;
        ended.run();
        ended.run();
        pass(TailWatch.ABSENT_MS - 1);
        assertEquals(0, registered.size());
        if (!waits) {
            leave.run();
        }

        pass(1);

        assertEquals(waits ? List.of("a") : List.of(), woken);
        assertEquals(woken.size(), registered.size());
    }
}
