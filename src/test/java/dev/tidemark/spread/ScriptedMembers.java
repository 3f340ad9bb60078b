package dev.tidemark.spread;

import dev.tidemark.event.FakeClock;
import dev.tidemark.event.id.EventId;
import dev.tidemark.event.id.Generation;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.fold.SimulatedLoop;
import dev.tidemark.read.Seam;
import dev.tidemark.read.StreamState;
import dev.tidemark.remote.Shards;
import dev.tidemark.runtime.ClientMemory;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.lang.reflect.Proxy;
import java.util.List;
import java.util.Random;

/** A spread stream of three members, whose answers a test gives. */
final class ScriptedMembers {
    static final int MEMBERS = 3;

    final FakeClock clock = FakeClock.atStart();
    final Spread spread;
    private final long startMs = clock.wallMs();
    private final SimulatedLoop loop = new SimulatedLoop(clock);

    interface Script {
        Future<?> answer(int member, String call, Object[] with);
    }

    ScriptedMembers(boolean windowed) {
        spread = new Spread(new StreamId(new StreamName("s"), Generation.random(new Random(1))), MEMBERS, windowed);
    }

    /** The stream as a caller sees it who gets these answers. */
    SpreadStream stream(Script script) {
        Shards shards = new Shards() {
            @Override
            public int count() {
                return MEMBERS;
            }

            @Override
            public <T> T at(int shard, Class<T> calls) {
                int member = Math.floorMod(shard - Shards.home(spread.name(), MEMBERS), MEMBERS);
                return calls.cast(Proxy.newProxyInstance(
                        calls.getClassLoader(),
                        new Class<?>[] {calls},
                        (proxy, method, with) -> script.answer(member, method.getName(), with)));
            }
        };
        return new SpreadStream(
                spread,
                new SpreadPorts(shards, () -> loop, Promise::promise, clock, 2_000, 1_000, ClientMemory.unlimited()),
                () -> {});
    }

    static Future<?> silence() {
        return Promise.promise().future();
    }

    /** An id of a member, so many milliseconds after the clock's start. */
    Position id(long ms, int member) {
        return new Position(startMs + ms, (long) member << EventId.SEQUENCE_BITS);
    }

    /** The state of a member whose frontier is its newest event. */
    StreamState state(Position tail, boolean current) {
        Position none = Position.ZERO;
        Seam seam = new Seam(
                none,
                none,
                none,
                tail,
                tail,
                0,
                0,
                0,
                0,
                0,
                0,
                0,
                Seam.UNKNOWN.lastFold(),
                0,
                List.of(),
                spread.generation(),
                List.of(),
                null,
                null);
        return new StreamState(seam, tail, none, current, true);
    }

    void pass(long ms) {
        loop.drain();
        for (long passed = 0; passed < ms; passed += 10) {
            clock.advanceMs(10);
            loop.drain();
        }
    }
}
