package dev.tidemark.read;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.event.id.Cursor;
import dev.tidemark.event.settings.Setting;
import dev.tidemark.stream.LiveStream;
import dev.tidemark.stream.StripeTails;
import io.vertx.core.Future;
import java.lang.reflect.Proxy;
import java.util.HashMap;
import java.util.Map;
import java.util.function.Supplier;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** One wait for a stream that has three folded events. */
class ParkedWaitTest {

    private static final long FOLLOWER = 7;
    private static final long WAIT_MS = 20_000;

    private final World world = new World().append(3).foldAll();
    private boolean isInCharge = true;
    private final StreamReads reads = world.readsWith((StripeTails) Proxy.newProxyInstance(
            getClass().getClassLoader(), new Class<?>[] {StripeTails.class}, (proxy, method, with) -> isInCharge));

    /** Results that replace those of the stream's methods. */
    private final Map<String, Supplier<Object>> results = new HashMap<>();

    @BeforeEach
    void wrapTheStream() {
        world.found = (LiveStream) Proxy.newProxyInstance(
                getClass().getClassLoader(),
                new Class<?>[] {LiveStream.class},
                (proxy, method, with) -> results.containsKey(method.getName())
                        ? results.get(method.getName()).get()
                        : method.invoke(world, with));
    }

    private Future<Quiet> await(int afterEvent, long waitMs) {
        Cursor after = new Cursor(world.id.generation(), world.position(afterEvent));
        Future<Quiet> wait = reads.await(world.id.name(), after, waitMs, FOLLOWER);
        world.drain();
        return wait;
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void anEventFromBeforeTheWaitEndsItAtOnce(boolean isOpen) {
        if (!isOpen) {
            world.retire();
        }

        assertEquals(Quiet.NO, await(2, WAIT_MS).result());
        assertEquals(0, world.followers());
    }

    @ParameterizedTest
    @CsvSource({"event, true", "event, false", "deletion, true", "erasure, true", "time, true", "time, false"})
    void aWaitAtTheEndLastsUntilSomethingHappens(String what, boolean isOpen) {
        if (!isOpen) {
            world.retire();
        }
        Future<Quiet> wait = await(3, WAIT_MS);
        world.wakeFollowers();
        world.elapse(WAIT_MS - 1).drain();
        assertFalse(wait.isComplete());

        switch (what) {
            case "event" -> world.append(1);
            case "deletion" -> world.delete();
            case "erasure" -> {
                results.put("erasures", () -> 1L);
                world.wakeFollowers();
            }
            default -> world.elapse(1);
        }
        world.drain();

        assertEquals(
                what.equals("event") || what.equals("deletion"), wait.result().equals(Quiet.NO));
        assertEquals(0, world.followers());
    }

    @Test
    void aStreamThatCannotOpenWakesItsFollowers() {
        world.retire().redisAway(true);

        assertEquals(Quiet.NO, await(3, WAIT_MS).result());
    }

    @Test
    void theClaimOutlastsTheResponseByFiveSeconds() {
        assertTrue(await(2, WAIT_MS).isComplete());

        world.elapse(LiveFollowers.WAIT_MS_MAX - 1);
        assertFalse(world.claims().isEmpty(world.monotonicNs()));
        world.elapse(1);
        assertTrue(world.claims().isEmpty(world.monotonicNs()));
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1})
    void aRemovalGoesOnOnlyIfTheFollowerHasAllEvents(int newEvents) {
        var unused = await(3, WAIT_MS);
        long round = world.claims().beginRound();
        assertFalse(world.claims().haveReached(round, world.monotonicNs()));

        world.append(newEvents).wakeFollowers();
        world.drain();

        assertEquals(newEvents == 0, world.claims().haveReached(round, world.monotonicNs()));
    }

    @ParameterizedTest
    @CsvSource({"open, true, false", "closed, false, false", "idle, true, true", "confirmed, true, true"})
    void aQuestionWithoutAWaitOpensNothing(String state, boolean isKnown, boolean isIdle) {
        if (!state.equals("open")) {
            world.retire();
        }
        results.put("isIdle", () -> state.equals("idle"));
        results.put("isIdleAndWhole", () -> state.equals("idle"));
        results.put("wholeThrough", () -> state.equals("confirmed") ? world.position(3) : null);

        Quiet quiet = await(3, 0).result();

        assertEquals(isKnown, quiet.seam() != null);
        assertEquals(isIdle, quiet.isIdle());
        assertEquals(0, world.redisReads);
    }

    @Test
    void redisConfirmsTheEndOnlyForACursorAtTheWatermark() {
        world.retire();
        results.put("confirmEnd", () -> {
            results.put("wholeThrough", () -> world.position(3));
            return Future.succeededFuture();
        });

        assertEquals(Quiet.NO, await(2, 0).result());
        assertFalse(results.containsKey("wholeThrough"));
        assertNotNull(await(3, 0).result().seam());
    }

    @ParameterizedTest
    @ValueSource(strings = {"another owner", "a window", "an adopted key"})
    void nothingParksIfTheNextEventCouldPassUnseen(String reason) {
        switch (reason) {
            case "another owner" -> isInCharge = false;
            case "a window" -> world.settings = world.settings.with(Map.of(Setting.ACCEPTANCE_WINDOW, 1_000L));
            default -> results.put("isWatchable", () -> false);
        }

        assertEquals(Quiet.NO, await(3, WAIT_MS).result());
    }
}
