package dev.tidemark.simulation;

import static dev.tidemark.simulation.Plan.Kind.CLUSTER;
import static dev.tidemark.simulation.ShardScene.play;
import static org.junit.jupiter.api.Assertions.assertEquals;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A hand-over fails, and its node warns, only if the tier lacks events that Redis has lost. */
class HandOverWarningTest {

    @ParameterizedTest
    @CsvSource({"finish,true", "event after a gap,true", "loss,false"})
    void onlyALossFailsAHandOverWithoutTheTier(String before, boolean isInOrder) throws Exception {
        play(CLUSTER, "", scene -> {
            History stream = scene.create(before.equals("finish") ? StreamKind.FINISHING : StreamKind.QUIET);
            if (before.equals("event after a gap")) {
                scene.site.kill(false);
                scene.emptyRedis();
                scene.site.start();
            }
            scene.append(stream);
            scene.world.failingRequestsPercent = 100;
            if (before.equals("loss")) {
                scene.emptyRedis();
            }
            scene.site.run(2 * StreamKind.FINISHES_MS);
            assertEquals(before.equals("finish"), scene.kept(stream).finish() != null);
            Owner.OfNode node = (Owner.OfNode) scene.site.owner;
            assertEquals(
                    isInOrder,
                    node.await(
                            "leaving", node.begin(() -> node.shard().handOver().release())));
        });
    }
}
