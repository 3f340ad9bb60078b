package dev.tidemark.keeper;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.tidemark.catalog.CatalogEntry;
import dev.tidemark.catalog.StreamRecord;
import dev.tidemark.event.id.Generation;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.event.settings.StreamSettings;
import io.vertx.core.Future;
import java.util.Map;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

class StreamVisitsTest {
    private final AwakeStreams all = new AwakeStreams();
    private final StreamVisits visits = new StreamVisits(all.values(), 2);

    StreamVisitsTest() {
        for (String name : "a b c d e".split(" ")) {
            StreamRecord record =
                    new StreamRecord(new StreamId(new StreamName(name), new Generation(1)), Map.of(), 1, false);
            all.put(
                    name,
                    new KeeperStream(
                            new CatalogEntry(record, StreamSettings.DEFAULT),
                            true,
                            stream -> Future.succeededFuture(),
                            (entry, loss) -> Future.failedFuture("there are no records"),
                            stream -> {},
                            visits::changed));
        }
    }

    private String round() {
        return visits.next().stream().map(stream -> stream.name().value()).collect(Collectors.joining());
    }

    @Test
    void unchangedStreamsComeInTurn() {
        assertEquals("ab cd e ab", String.join(" ", round(), round(), round(), round()));
    }

    @Test
    void aChangedStreamComesOnceInTheNextRoundAlsoIfItHasLeft() {
        all.get("e").changes.storageChanged();
        all.get("e").changes.storageChanged();
        all.get("b").changes.storageChanged();
        all.remove("e");
        assertEquals("eba cd ab", String.join(" ", round(), round(), round()));
    }
}
