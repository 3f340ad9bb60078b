package dev.tidemark.read;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.tidemark.event.chunk.ChunkBuilder;
import dev.tidemark.event.id.Position;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class SealedNoticesTest {

    private static Position at(long ms) {
        return new Position(ms, 0);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            # provisional up to | known frontier | frontiers      | notices
            1000                | 1000           | 1001 2000      | ''
            1100                | 1000           | 1000 1099 1100 1200 | 1100
            2000                | 1000           | 1249 1250 1499 1500 2000 3000 | 1250 1500 2000
            """)
    void aNoticeComesForEachStepAndForTheLastProvisionalEvent(
            long provisional, long known, String frontiers, String notices) {
        SealedNotices sealed = new SealedNotices();
        sealed.delivered(at(provisional));
        sealed.delivered(at(1));
        sealed.knows(at(known));
        sealed.knows(at(1));
        assertEquals(
                notices,
                Stream.of(frontiers.split(" "))
                        .filter(ms -> sealed.takeNoticeIfDue(at(Long.parseLong(ms))))
                        .collect(Collectors.joining(" ")));
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1, 2, 3})
    void theProvisionalEventIsFoundAnywhereInABatch(int provisional) {
        World world = new World().append(3);
        ChunkBuilder stored = new ChunkBuilder(world.id.generation(), 0);
        world.all.forEach(stored::add);
        ChunkBuilder batch = new ChunkBuilder(world.id.generation(), 0);
        for (int n = 1; n <= 3; n++) {
            batch.addForReader(stored.view(), n - 1, world.cursor(n).getBytes(US_ASCII), n == provisional);
        }

        assertEquals(
                provisional == 0 ? Position.ZERO : world.position(provisional),
                SealedNotices.highestProvisional(List.of(batch.seal().slice())));
    }
}
