package dev.tidemark.shard.interim;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.catalog.StreamRecord;
import dev.tidemark.event.id.Generation;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.Problem;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.keeper.FixedStream;
import dev.tidemark.livelog.FakeLiveLog;
import dev.tidemark.livelog.LiveLogContract;
import dev.tidemark.stream.LiveStream;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class InterimTest {
    @Test
    void aStreamWhoseKeyIsGoneWaitsForTheTier() {
        StreamId id = new StreamId(new StreamName("orders"), new Generation(1));
        LiveStream stream = new FixedStream(id, Map.of());
        FakeLiveLog redis = new FakeLiveLog();
        Interim interim =
                new Interim(new EndTable(Map.of(), List.of(new StreamRecord(id, Map.of(), 0, false))), redis, redis);
        assertTrue(redis.create(id, 1, "{}").succeeded());
        assertTrue(interim.recover(stream, 0).succeeded());

        redis.deleteByOthers(stream.stripe(0));

        assertEquals(
                Problem.Kind.UNAVAILABLE,
                assertThrows(Problem.class, () -> LiveLogContract.await(interim.recover(stream, 0)))
                        .kind());
    }

    @Test
    void aStreamWhoseFenceTellsOfANewLossWaitsForTheTier() {
        StreamRecord record =
                new StreamRecord(new StreamId(new StreamName("orders"), new Generation(1)), Map.of(), 0, false);
        LiveStream stream = new FixedStream(record.id(), Map.of());
        FakeLiveLog redis = new FakeLiveLog();
        assertTrue(redis.create(record.id(), 1, "{}").succeeded());
        redis.positionByOthers(stream.stripe(0), new Position(1_790_000_000_000L, 0));
        assertTrue(
                new Interim(new EndTable(Map.of(), List.of(record)), redis, redis)
                                .recover(stream, 0)
                                .cause()
                        instanceof Problem);
    }
}
