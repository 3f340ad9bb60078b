package dev.tidemark.retention;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.event.id.StreamName;
import dev.tidemark.event.settings.Setting;
import dev.tidemark.keeper.KeeperStream;
import dev.tidemark.support.Seed;
import io.vertx.core.Future;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The uses that let a lifetime begin anew, and the time at which they count. */
class LifeUsesTest {
    private static final long MINUTE_MS = 60_000;
    private static final long HOUR_MS = 60 * MINUTE_MS;

    private final LifeSimulation world = new LifeSimulation(Seed.value(), LifeSimulation.Mutant.NONE);

    @BeforeEach
    void start() {
        world.checksClock = true;
        world.restart();
    }

    private void put(String name, Map<Setting, ?> settings) {
        await(world.process.streams.put(new StreamName(name), settings));
    }

    private void await(Future<?> work) {
        world.pass(1_000);
        assertTrue(work.succeeded(), work::toString);
    }

    private KeeperStream find(String name) {
        return world.process.streams.find(new StreamName(name));
    }

    private void read(String name) {
        await(world.process.streams.renew(find(name)));
    }

    private List<String> living() {
        return world.records.keySet().stream().map(StreamName::value).toList();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aReadPutsOffTheExpiryButNotTheFinish(boolean restarts) {
        put(
                "answer",
                Map.of(
                        Setting.FINISH_AFTER_IDLE,
                        5_000L,
                        Setting.EXPIRE_AFTER,
                        4 * MINUTE_MS,
                        Setting.EXPIRE_FROM,
                        "use"));
        read("answer");
        if (restarts) {
            world.restart();
        }
        world.pass(20_000);
        assertNotNull(find("answer").finish());
        world.pass(4 * MINUTE_MS);
        assertEquals(List.of("answer"), living());
    }

    @ParameterizedTest
    @ValueSource(longs = {8 * HOUR_MS, 5 * MINUTE_MS})
    void usesAfterASleepCountAtTheNewTimeAlsoAfterARestart(long sleepMs) {
        Map<Setting, ?> settings = Map.of(Setting.EXPIRE_AFTER, 10 * MINUTE_MS, Setting.EXPIRE_FROM, "use");
        List.of("appended", "read", "unused").forEach(name -> put(name, settings));
        put("changed", Map.of());
        read("read");
        read("unused");
        world.clock.stepMs(sleepMs);
        world.append(new StreamName("appended"), false);
        read("read");
        put("changed", settings);
        put("created", settings);
        world.pass(75_000);
        world.restart();
        world.pass(8 * MINUTE_MS);
        assertEquals(List.of("appended", "changed", "created", "read"), living());
        world.pass(3 * MINUTE_MS);
        assertEquals(List.of(), living());
    }

    @Test
    void aJumpThatDoesntLastLengthensNoLife() {
        world.clock.stepMs(MINUTE_MS);
        put("created", Map.of(Setting.EXPIRE_AFTER, 2 * MINUTE_MS));
        world.clock.stepMs(-MINUTE_MS);
        world.pass(2 * MINUTE_MS + 5_000);
        assertEquals(List.of(), living());
    }
}
