package dev.tidemark.event;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.tidemark.catalog.RecordText;
import dev.tidemark.catalog.StreamRecord;
import dev.tidemark.event.id.Generation;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.support.Seed;
import java.io.IOException;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class AgedTest {
    private static Position at(int event) {
        return event == 0 ? Position.ZERO : new Position(1_000 + event, 0);
    }

    /** The erasures that a restore is left with if the backup has every payload. */
    private static Erasure restored(Erasure erasure) {
        Position last = erasure.aged().byEventAge();
        return last.equals(erasure.through()) ? erasure : erasure.lowered(last, 0, last.next());
    }

    @Test
    void aRestoreUndoesAgeLimitsAndNoRequest() throws IOException {
        Random random = new Random(Seed.value());
        StreamId id = new StreamId(new StreamName("s"), Generation.random(random));
        for (int round = 0; round < 500; round++) {
            Erasure erasure = Erasure.NONE;
            Set<Integer> requested = new HashSet<>();
            int byEventAge = 0;
            for (int step = 0; step < 8; step++) {
                int event = 1 + random.nextInt(40);
                Aged.Cause cause = Aged.Cause.values()[random.nextInt(3)];
                if (random.nextInt(3) == 0) {
                    erasure = erasure.with(at(event), step + 1);
                    requested.add(event);
                } else if (cause == Aged.Cause.REQUEST) {
                    erasure = erasure.raised(at(event), event, at(event + 1), step + 1)
                            .requestedThrough(at(event), Position.ZERO);
                    IntStream.rangeClosed(1, event).forEach(requested::add);
                } else if (at(event).isAfter(erasure.through())) {
                    erasure = erasure.raised(at(event), event, at(event + 1), step + 1, cause);
                    byEventAge = cause == Aged.Cause.EVENT_MAX_AGE ? event : byEventAge;
                }
                StreamRecord record = new StreamRecord(id, Map.of(), 1, false).with(erasure);
                assertEquals(record, RecordText.parse(RecordText.file(record)));
            }
            for (int event = 1; event <= 40; event++) {
                boolean isRequested = requested.contains(event);
                assertEquals(
                        isRequested || event <= byEventAge, restored(erasure).covers(at(event)));
                assertEquals(isRequested, restored(erasure.withoutEventAge()).covers(at(event)));
            }
        }
    }

    @Test
    void tooManySingleErasuresCountAsOneOfAllEarlierEvents() {
        Erasure erasure = Erasure.NONE.raised(at(9_000), 9_000, at(9_001), 1, Aged.Cause.ARCHIVE_MAX_AGE);
        for (int i = 1; i <= Aged.SINGLES_MAX + 1; i++) {
            erasure = erasure.with(at(2 * i), 2);
        }
        assertEquals(Aged.SINGLES_MAX, erasure.aged().singles().size());
        Erasure restored = restored(erasure);
        assertEquals(
                List.of(true, true, false, true),
                IntStream.rangeClosed(1, 4)
                        .mapToObj(event -> restored.covers(at(event)))
                        .toList());
    }
}
