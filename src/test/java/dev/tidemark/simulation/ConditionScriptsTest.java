package dev.tidemark.simulation;

import static dev.tidemark.simulation.ShardScene.FOLDERS;
import static dev.tidemark.simulation.ShardScene.YOUNG;
import static dev.tidemark.simulation.ShardScene.play;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.event.id.EventId;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.Problem;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.read.View;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/** A conditional append passes no gap unseen, and a writer can always learn where to go on. */
class ConditionScriptsTest {
    static Stream<Arguments> shards() {
        return Stream.of(Plan.Kind.SERVER, Plan.Kind.CLUSTER)
                .flatMap(kind -> Stream.of(Arguments.of(kind, FOLDERS), Arguments.of(kind, YOUNG)));
    }

    @ParameterizedTest
    @MethodSource("shards")
    void aKillWithoutALossLeavesTheLastEventAsTheEnd(Plan.Kind kind, String settings) throws Exception {
        play(kind, settings, s -> {
            Position first = s.append("s", "first");
            s.killAndStart();
            assertEquals(first, endOfTail(s));
            s.appendAfter("s", first, "second");
            s.assertWhole("s", "first", "second");
        });
    }

    @ParameterizedTest
    @MethodSource("shards")
    void aRefusalNamesTheGapAtTheEndAndATailLeadsPastIt(Plan.Kind kind, String settings) throws Exception {
        play(kind, settings, s -> {
            s.archive("s", "first");
            Position first = endOfTail(s);
            Position lost = s.append("s", "lost");
            s.loseRedisWithTheOwner();
            assertRefusedAtAGap(s, first);
            s.run(20_000);
            s.fold("s");
            assertRefusedAtAGap(s, first);
            s.stopAndStart();
            assertRefusedAtAGap(s, first);

            Position end = endOfTail(s);
            s.appendAfter("s", end, "next");
            assertFalse(refusal(s, end).contains("gap"));
            s.assertLacks("s", lost, "first", "next");
        });
    }

    private static Position endOfTail(ShardScene s) {
        return s.call(backend -> backend.reads().tail(new StreamName("s"), 1, View.LIVE, 1 << 20))
                .cursor()
                .position();
    }

    private static void assertRefusedAtAGap(ShardScene s, Position lastEvent) {
        for (Position expected : List.of(lastEvent, Position.ZERO)) {
            String detail = refusal(s, expected);
            assertTrue(detail.contains(EventId.of(endOfTail(s)) + ", the end of a gap"), detail);
        }
    }

    private static String refusal(ShardScene s, Position expected) {
        Problem problem = assertThrows(Problem.class, () -> s.appendAfter("s", expected, "refused"));
        assertEquals(Problem.Kind.PRECONDITION_FAILED, problem.kind(), problem::detail);
        return problem.detail();
    }
}
