package dev.tidemark.simulation;

import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.support.Seed;
import java.util.Set;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The simulation's {@link ErasingClient} alone, so that each run meets it in each kind of stream. {@code -Dtidemark.seeds=N} runs more seeds. */
class ErasingSimulationTest {
    private static final int STEPS = 120;

    @ParameterizedTest
    @CsvSource({"SERVER, PLAIN", "SERVER, WINDOWED", "SERVER_WITH_TIER, STRIPED", "CLUSTER, WINDOWED"})
    void anErasureTakesOnlyItsEventsAndLeavesNothing(Plan.Kind kind, StreamKind stream) throws Exception {
        for (long seed : Seed.range(Seed.count(2)).toArray()) {
            System.out.println("-Dtidemark.seed=" + seed);
            ShardScene.play(Seeds.newWorld(seed), kind, "erase_within=1m fold_max_lag=1s", s -> {
                ErasingClient client = new ErasingClient(s.world, s.site, s.model, "oblivious", stream, Set.of());
                for (int step = 0; step < STEPS; step++) {
                    client.use();
                    s.run(s.world.random.nextInt(s.world.oneIn(3) ? 2_000 : 100));
                    if (s.world.oneIn(40)) {
                        s.killAndStart();
                    }
                }
                s.run(5_000);
                client.eraseLast();
                client.checkSettled();
                client.delete();
                assertTrue(s.world.counts.containsKey("erasures before a cursor"));
            });
        }
    }
}
