package dev.tidemark.relay;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import dev.tidemark.event.id.Cursor;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.read.ReadPage;
import dev.tidemark.read.Seam;
import dev.tidemark.read.SubscribeRequest;
import dev.tidemark.read.View;
import dev.tidemark.relay.RelaySimulation.Kind;
import dev.tidemark.remote.ShardReads;
import dev.tidemark.support.Seed;
import dev.tidemark.support.build.Slow;
import io.vertx.core.Future;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.UnaryOperator;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** The relay in random interleavings. A failure names its seed: {@code run(kind, seed, ...)} repeats it. */
@Slow
class RelaySimulationTest {
    private static final int SEEDS =
            Integer.getInteger("tidemark.relay.seeds", Integer.getInteger("tidemark.seeds", 30));

    @CanIgnoreReturnValue
    private static Map<String, Integer> run(Kind kind, long seed, UnaryOperator<Upstream> mutation) {
        RelaySimulation simulation = new RelaySimulation(seed, kind, mutation);
        try {
            simulation.run();
        } catch (AssertionError e) {
            throw new AssertionError(kind + ", seed " + seed + ": " + e.getMessage(), e);
        }
        return simulation.said;
    }

    @ParameterizedTest
    @EnumSource
    void everySubscriberGetsEachEventOnceOrAGapAndEveryCursorIsExact(Kind kind) {
        Map<String, Integer> said = new TreeMap<>();
        for (long seed : Seed.range(SEEDS).toArray()) {
            run(kind, seed, upstream -> upstream).forEach((what, times) -> said.merge(what, times, Integer::sum));
        }
        System.out.println(kind + ", " + SEEDS + " seeds: " + said);
        assertTrue(
                said.keySet().containsAll(List.of("events", "caughtUp", "fellBehind", "gap", "closed")),
                said::toString);
        assertEquals(kind == Kind.STRIPED || kind == Kind.WINDOWED, said.containsKey("sealed"));
    }

    /** In this seed, a subscription starts while its stream can't be opened, and the relay lacks the newest event. */
    @Test
    void aStartWithoutTheLiveLogDoesNotCatchUpEarly() {
        assertDoesNotThrow(() -> run(Kind.ROBBED, 27_010_200_731L, upstream -> upstream));
    }

    @Test
    void aFeedThatDropsGapsIsCaught() {
        assertCaught(
                Kind.PRUNED,
                "skips",
                page -> new ReadPage(page.events(), List.of(), page.cursor(), false, page.bounded(), page.complete()));
    }

    @Test
    void aCursorWithoutItsFloorsIsCaught() {
        assertCaught(Kind.WINDOWED, "repeats|again", page -> {
            Cursor bare = new Cursor(page.cursor().generation(), page.cursor().position());
            return new ReadPage(page.events(), page.gaps(), bare, false, page.bounded(), page.complete());
        });
    }

    @Test
    void aFeedThatEndsTooEarlyIsCaught() {
        assertCaught(
                Kind.STRIPED,
                "too early",
                page -> new ReadPage(page.events(), page.gaps(), page.cursor(), false, true, true));
    }

    private static void assertCaught(Kind kind, String by, UnaryOperator<ReadPage> mutation) {
        AssertionError caught = assertThrows(AssertionError.class, () -> {
            for (long seed = 0; seed < 100; seed++) {
                run(kind, seed, upstream -> new Mutant(upstream, mutation));
            }
        });
        assertTrue(Pattern.compile(by).matcher(caught.toString()).find(), caught::toString);
    }

    private record Mutant(Upstream real, UnaryOperator<ReadPage> mutation) implements Upstream {
        @Override
        public Future<ShardReads.Start> start(StreamName name, SubscribeRequest request) {
            return real.start(name, request);
        }

        @Override
        public Feed open(ShardReads.Start start, @Nullable Cursor after, View view) {
            Feed feed = real.open(start, after, view);
            return new Feed() {
                @Override
                public Future<ReadPage> next(int eventsMax, long bytesMax, long waitMs) {
                    return feed.next(eventsMax, bytesMax, waitMs).map(mutation);
                }

                @Override
                public Seam seam() {
                    return feed.seam();
                }

                @Override
                public boolean isReachable() {
                    return feed.isReachable();
                }

                @Override
                public void close() {
                    feed.close();
                }
            };
        }
    }
}
