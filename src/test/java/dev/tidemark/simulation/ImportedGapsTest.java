package dev.tidemark.simulation;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.tidemark.event.id.EventId;
import dev.tidemark.event.id.Gap;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.ingest.ProducerHeaders;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/** The gaps that an import has stored keep their ends, whatever happens to the copy. */
class ImportedGapsTest {
    private static final Map<String, ShardScene.Script> AFTERWARDS =
            Map.of("kill", ShardScene::killAndStart, "rest and kill", s -> {
                s.run(40_000);
                s.killAndStart();
            });

    static Stream<Arguments> scenes() {
        return Stream.of(Plan.Kind.values())
                .flatMap(kind -> Stream.of(ShardScene.YOUNG, ShardScene.FOLDERS)
                        .flatMap(settings ->
                                AFTERWARDS.keySet().stream().sorted().map(step -> Arguments.of(kind, settings, step))));
    }

    @ParameterizedTest
    @MethodSource("scenes")
    void gapsAtTheStartInTheMiddleAndAtTheEndStay(Plan.Kind kind, String settings, String step) throws Exception {
        ShardScene.play(kind, settings, s -> {
            s.create("s", Map.of());
            long startMs = s.world.time.wallMs() + 5_000;
            s.run(6_000);
            List<Gap> gaps = new ArrayList<>();
            Position last = Position.ZERO;
            for (int i = 0; i < 4; i++) {
                Position from = last;
                Position to = new Position(startMs + 10 * i, 7);
                s.call(backend -> backend.ingest().importGap(new StreamName("s"), from, to));
                gaps.add(new Gap(from, to, Gap.Reason.LOST));
                if (i < 3) {
                    last = new Position(startMs + 10 * i + 5, 0);
                    String envelope = "{\"id\":\"%s\",\"data\":\"e%d\"}".formatted(EventId.of(last), i);
                    s.call(s.appending("s", "application/vnd.tidemark.events+ndjson", envelope, ProducerHeaders.NONE));
                }
            }
            check(s, gaps, "e0", "e1", "e2");
            AFTERWARDS.get(step).run(s);
            check(s, gaps, "e0", "e1", "e2");
            s.archive("s", "new");
            check(s, gaps, "e0", "e1", "e2", "new");
            s.stopAndStart();
            check(s, gaps, "e0", "e1", "e2", "new");
        });
    }

    private static void check(ShardScene s, List<Gap> gaps, String... events) {
        for (boolean descending : new boolean[] {false, true}) {
            ScriptedClient.Read read = s.read("s", descending);
            assertEquals(List.of(events), read.events());
            assertEquals(GapEnds.ranges(gaps), GapEnds.ranges(read.gaps()));
        }
        s.assertAuditAddsUp("s");
    }
}
