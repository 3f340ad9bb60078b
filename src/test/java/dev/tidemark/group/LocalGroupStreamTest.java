package dev.tidemark.group;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.tidemark.event.id.Cursor;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.Problem;
import dev.tidemark.event.settings.Membership;
import dev.tidemark.read.Reads;
import dev.tidemark.read.Subscriber;
import dev.tidemark.read.Subscription;
import dev.tidemark.read.World;
import dev.tidemark.runtime.EventLoop;
import dev.tidemark.stream.LiveStream;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import org.junit.jupiter.api.Test;

class LocalGroupStreamTest {
    private final World world = new World();
    private final List<String> calls = new ArrayList<>();
    private final List<Subscriber> subscribers = new ArrayList<>();
    private final Deque<Runnable> timers = new ArrayDeque<>();

    private static <T> T fake(Class<T> type, InvocationHandler handler) {
        return type.cast(Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, handler));
    }

    private LocalGroupStream spread() {
        LiveStream head = fake(
                LiveStream.class,
                (proxy, method, with) -> method.getName().equals("membership")
                        ? new Membership(0, Membership.State.LIVE)
                        : method.invoke(world, with));
        Reads reads = fake(Reads.class, (proxy, method, with) -> {
            subscribers.add((Subscriber) with[2]);
            return fake(Subscription.class, (subscription, called, none) -> {
                calls.add(called.getName());
                return null;
            });
        });
        EventLoop loop = fake(EventLoop.class, (proxy, method, with) -> {
            Runnable task = (Runnable) with[1];
            timers.add(task);
            return (Runnable) () -> timers.remove(task);
        });
        return new LocalGroupStream(head, reads, () -> loop);
    }

    private void breakSubscription() {
        subscribers
                .get(subscribers.size() - 1)
                .closed(
                        Problem.unavailable(Problem.Stored.NO, "a member is unreachable"),
                        new Cursor(world.id.generation(), Position.ZERO));
    }

    @Test
    void aSpreadStreamIsFollowedAgainAfterEachFault() {
        Runnable unfollow = spread().follow(() -> calls.add("advanced"));
        for (int faults = 1; faults <= 2; faults++) {
            breakSubscription();
            timers.remove().run();
            assertEquals(1 + faults, subscribers.size());
        }
        subscribers.get(2).events(List.of());
        unfollow.run();
        assertEquals(List.of("advanced", "advanced", "advanced", "close"), calls);
    }

    @Test
    void aFollowerThatLeavesDuringAFaultLeavesNoTimer() {
        Runnable unfollow = spread().follow(() -> {});
        breakSubscription();
        unfollow.run();
        assertEquals(0, timers.size());
    }
}
