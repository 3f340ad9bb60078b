package dev.tidemark.simulation;

import static dev.tidemark.simulation.Plan.Kind.SERVER;
import static dev.tidemark.simulation.Plan.Kind.SERVER_WITH_TIER;
import static dev.tidemark.simulation.ShardScene.FOLDERS;
import static dev.tidemark.simulation.ShardScene.YOUNG;
import static dev.tidemark.simulation.ShardScene.play;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.event.id.Position;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/** After an append under a clock that was far ahead, only that stream's ids stay ahead. */
class IdsAheadScriptsTest {
    private static final long AHEAD_MS = 400 * 86_400_000L;
    private static final Map<String, Map<String, Object>> KINDS = Map.of(
            "plain", Map.of(),
            "striped", Map.of("stripes", 2),
            "windowed", Map.of("acceptance_window", "1s"));

    private static Stream<Arguments> withEachKind(String... cases) {
        return Stream.of(cases)
                .flatMap(one -> Stream.of("plain", "striped", "windowed")
                        .flatMap(kind -> Stream.of(FOLDERS, YOUNG).map(settings -> Arguments.of(one, kind, settings))));
    }

    static Stream<Arguments> ends() {
        return withEachKind("stop kill", "stop stop kill kill", "reboot kill", "kill stop kill", "kill kill kill");
    }

    static Stream<Arguments> copies() {
        return withEachKind("backup", "accepted", "tier");
    }

    private static void end(ShardScene s, String how) throws IOException {
        if (how.equals("kill")) {
            s.kill();
        } else {
            s.site.stop(how.equals("reboot"));
        }
    }

    /** Leaves the server running with the wrong clock. */
    private static Position appendAhead(ShardScene s, String kind) throws IOException {
        for (String stream : List.of("written", "untouched")) {
            s.create(stream, KINDS.get(kind));
            s.append(stream, "before");
        }
        s.run(3_000);
        s.stop();
        s.world.time.stepClock(AHEAD_MS);
        s.start();
        Position ahead = s.append("written", "ahead");
        s.run(3_000);
        return ahead;
    }

    private static void assertOnTime(ShardScene s, String stream) {
        long leadMs = s.append(stream, "now").ms() - s.world.time.wallMs();
        assertTrue(leadMs < 15_000, () -> stream + " is " + leadMs + " ms ahead");
    }

    @ParameterizedTest
    @MethodSource("ends")
    void restartsSpreadNoWrongTime(String ends, String kind, String settings) throws Exception {
        play(SERVER, settings, s -> {
            Position last = appendAhead(s, kind);
            long backMs = AHEAD_MS;
            for (String how : ends.split(" ")) {
                end(s, how);
                s.world.time.stepClock(-backMs);
                backMs = 0;
                s.start();
                assertEquals(List.of(), s.read("written").gaps());
            }
            s.create("new", KINDS.get(kind));
            assertOnTime(s, "new");
            assertOnTime(s, "untouched");
            assertTrue(s.append("written", "later").isAfter(last));
            s.run(3_000);
            s.assertWhole("untouched", "before", "now");
            assertEquals(List.of("before", "ahead", "later"), s.read("written").events());
        });
    }

    @Test
    void aTierWithIdsAheadIsNotTakenForANewerCopy() throws Exception {
        play(SERVER_WITH_TIER, FOLDERS, s -> {
            appendAhead(s, "plain");
            s.stop();
            s.world.time.stepClock(-AHEAD_MS);
            for (String how : List.of("stop", "kill", "stop")) {
                s.start();
                s.run(20_000);
                assertEquals("", s.figures().tier().warning());
                end(s, how);
            }
        });
    }

    @ParameterizedTest
    @MethodSource("copies")
    void aCopyContinuesEachStreamAfterItsOwnEnd(String copy, String kind, String settings) throws Exception {
        play(copy.equals("tier") ? SERVER_WITH_TIER : SERVER, settings, s -> {
            appendAhead(s, kind);
            s.fold("written");
            s.stop();
            s.world.time.stepClock(-AHEAD_MS);
            s.start();
            Backups backups = new Backups(s.world, s.site, s.model, s.writers);
            assertTrue(backups.runUnchecked());
            s.run(90_000);
            Position lost = s.append("written", "lost");
            if (copy.equals("tier")) {
                s.kill();
                s.startFromTier();
            } else {
                backups.restore(copy.equals("accepted"));
                s.start();
            }
            // A stream that is first opened after further starts is treated alike.
            s.stopAndStart();
            s.killAndStart();

            assertOnTime(s, "untouched");
            s.create("new", KINDS.get(kind));
            assertOnTime(s, "new");
            assertTrue(s.append("written", "later").isAfter(lost));
            s.run(3_000);
            s.killAndStart();
            if (copy.equals("accepted")) {
                s.assertWhole("written", "before", "ahead", "later");
            } else {
                s.assertLacks("written", lost, "before", "ahead", "later");
                assertEquals(1, s.read("written").gaps().size());
            }
            assertOnTime(s, "untouched");
        });
    }
}
