package dev.tidemark.read;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;

import dev.tidemark.event.id.Cursor;
import dev.tidemark.event.id.Position;
import dev.tidemark.runtime.ClientMemory;
import dev.tidemark.runtime.TimingWheel;
import java.lang.reflect.Proxy;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** The wrapper over an engine whose calls the test makes itself. */
class ParkingSubscriptionTest {
    @Test
    void aLiveEngineThatReadsAPageIsNotReportedAsBehindBecauseItWouldNeverCatchUp() {
        World world = new World();
        Recorder page = new Recorder();
        List<Subscriber> engines = new ArrayList<>();
        Cursor start = new Cursor(world.id.generation(), Position.ZERO);
        Subscription engine = (Subscription) Proxy.newProxyInstance(
                getClass().getClassLoader(),
                new Class<?>[] {Subscription.class},
                (proxy, method, with) -> method.getName().equals("cursor") ? start : null);
        Parking parking = new Parking(
                world.reads(),
                ManyStreamPorts.of(world, 1_000, more -> {}),
                ClientMemory.unlimited(),
                world,
                new TimingWheel(0));
        Subscription subscription = parking.subscribe(
                world.id.name(),
                new SubscribeRequest("earliest", -1, View.LIVE, false, SubscribeRequest.Slow.ARCHIVE),
                page,
                (request, to) -> {
                    engines.add(to);
                    return engine;
                });
        world.drain();
        Subscriber wrapper = engines.get(0);
        wrapper.hello(world.id, start, Seam.UNKNOWN);
        wrapper.caughtUp(start);
        subscription.pause();
        subscription.resume();

        assertNotNull(wrapper.requestRead());
        assertEquals(List.of("hello", "caughtUp"), page.said);
    }
}
