package dev.tidemark.simulation;

import static dev.tidemark.simulation.Plan.Kind.CLUSTER;
import static dev.tidemark.simulation.ShardScene.play;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.StreamName;
import java.io.IOException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Redis loses everything while its owner lives on. Until the registry is back, a young stream with lost events looks like an idle one. */
class LostRegistryTest {
    private static final String SETTINGS = "archive.young_bytes=2KiB memory.idle_after=1m";

    /** Leaves "quiet" with a lost event, at an owner that has never opened it and has reserved ids since the loss. */
    private static Position loseAnEventOfAnUnopenedStream(ShardScene s) throws IOException {
        s.archive("idle", "first");
        s.awaitIdle("idle");
        s.archive("quiet", "first");
        Position lost = s.append("quiet", "lost");
        s.kill();
        // The reservation runs out, so that the next append renews it.
        s.world.time.run(20_000);
        s.start();
        s.run(300);
        s.emptyRedis();
        s.run(300);
        s.append("busy", "after");
        assertFalse(isRegistered(s, "quiet"));
        return lost;
    }

    private static boolean isRegistered(ShardScene s, String stream) {
        return s.world.redis.registry().containsKey(new StreamName(stream));
    }

    @Test
    void aKillBeforeTheRegistryIsBackHidesNoLoss() throws Exception {
        play(CLUSTER, SETTINGS, s -> {
            Position lost = loseAnEventOfAnUnopenedStream(s);
            s.killAndStart();
            s.assertLacks("quiet", lost, "first");
        });
    }

    @Test
    void aHandOverBringsTheRegistryBackSoThatIdleStreamsGetNoGap() throws Exception {
        play(CLUSTER, SETTINGS, s -> {
            Position lost = loseAnEventOfAnUnopenedStream(s);
            s.site.handOver(() -> {});
            s.assertLacks("quiet", lost, "first");
            s.assertWhole("idle", "first");
        });
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aLaterKillCausesNoFurtherGap(boolean isBusy) throws Exception {
        play(CLUSTER, SETTINGS, s -> {
            Position lost = loseAnEventOfAnUnopenedStream(s);
            s.run(15_000);
            assertTrue(isRegistered(s, "quiet"));
            if (isBusy) {
                s.append("busy", "later");
            }
            s.killAndStart();
            s.assertLacks("quiet", lost, "first");
            s.assertWhole("idle", "first");
        });
    }
}
