package dev.tidemark.http.follow;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.access.AccessControl;
import dev.tidemark.edge.ConnectionMemory;
import dev.tidemark.edge.OtherOutput;
import dev.tidemark.event.FakeClock;
import dev.tidemark.event.id.Cursor;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.read.Seam;
import dev.tidemark.read.Subscription;
import dev.tidemark.read.World;
import dev.tidemark.runtime.ClientMemory;
import dev.tidemark.runtime.TimingWheel;
import io.vertx.core.Vertx;
import java.lang.reflect.Proxy;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.LongConsumer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class FollowSessionTest {
    private static final long BYTES_MAX = 1 << 20;

    private final Vertx vertx = Vertx.vertx();
    private final FakeClock clock = FakeClock.atStart();
    private final List<String> calls = new ArrayList<>();

    @AfterEach
    void close() {
        vertx.close().await();
    }

    /** Records each call but {@code writable}, which is true. */
    private <T> T recording(Class<T> type) {
        return type.cast(Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, (proxy, method, with) -> {
            if (method.getName().equals("writable")) {
                return true;
            }
            calls.add(method.getName());
            return null;
        }));
    }

    @Test
    void aFollowerThatLacksMemoryIsWokenOnceThereIsSome() {
        ConnectionMemory memory = new ConnectionMemory(BYTES_MAX, () -> BYTES_MAX, ClientMemory.unlimited(), clock);
        FollowSession session = new FollowSession(recording(FollowOutput.class), new FollowMetrics(), memory, clock);
        session.heartbeatMs = 15_000;
        session.mustStayPermitted(new AccessControl(null, null, vertx, clock).caller(null), new StreamName("s"));
        session.start(recording(Subscription.class));
        LongConsumer other = OtherOutput.in(memory);

        other.accept(BYTES_MAX);
        assertFalse(session.writable());
        assertEquals(TimingWheel.POLL_NS, session.visit(clock.monotonicNs()));
        assertEquals(List.of("wake"), calls);

        other.accept(0);
        assertTrue(session.visit(clock.monotonicNs()) > TimingWheel.POLL_NS);
        assertEquals(List.of("wake", "drained"), calls);
        assertTrue(session.writable());
    }

    /** A follower doesn't get the finish as an event if it has skipped that. */
    @ParameterizedTest
    @ValueSource(strings = {"caught_up", "heartbeat"})
    void aFollowerWhoseCursorHasPassedTheFinishEndsWithItsNextMessage(String message) {
        ConnectionMemory memory = new ConnectionMemory(BYTES_MAX, () -> BYTES_MAX, ClientMemory.unlimited(), clock);
        FollowSession session = new FollowSession(recording(FollowOutput.class), new FollowMetrics(), memory, clock);
        World stream = new World().append(1);
        stream.finish("done");
        Seam seam = stream.reads().seam(stream.id.name()).result();
        Cursor end = new Cursor(stream.id.generation(), stream.finish().id());
        session.heartbeatMs = 15_000;
        session.mustStayPermitted(new AccessControl(null, null, vertx, clock).caller(null), stream.id.name());
        session.start((Subscription) Proxy.newProxyInstance(
                getClass().getClassLoader(),
                new Class<?>[] {Subscription.class},
                (proxy, method, with) -> Map.of("cursor", end, "seam", seam, "liveLogReachable", true)
                        .get(method.getName())));
        session.hello(stream.id, new Cursor(stream.id.generation(), Position.ZERO), seam);
        assertFalse(session.isOver());

        if (message.equals("caught_up")) {
            session.caughtUp(end);
        } else {
            clock.advanceMs(session.heartbeatMs);
            var unused = session.visit(clock.monotonicNs());
        }

        assertTrue(session.isOver());
        assertEquals("finished", calls.get(calls.size() - 1));
    }
}
