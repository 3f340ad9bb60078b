package dev.tidemark.tier.backup;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;

import dev.tidemark.archive.Sample;
import dev.tidemark.catalog.StreamRecord;
import dev.tidemark.event.Event;
import dev.tidemark.event.chunk.Chunk;
import dev.tidemark.event.id.Generation;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.event.settings.Adoption;
import dev.tidemark.event.settings.Setting;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.Test;

/** A restore names a lifetime from the millisecond on in which a server would delete the stream. */
class RestoredLimitsTest {
    private static final long CREATED_MS = Sample.DAY;
    private static final long LIFETIME_MS = 1_000;
    private static final Map<Setting, Object> EXPIRING = Map.of(Setting.EXPIRE_AFTER, LIFETIME_MS);
    private static final StreamId PLAIN = new StreamId(new StreamName("s"), Sample.GENERATION);

    private static void assertOverFrom(
            long ms, Setting lifetime, StreamRecord record, List<Event> events, boolean isWhole) {
        Chunk last = Sample.chunk(events);
        assertNull(RestoredLimits.lifetimeOver(record, () -> last, isWhole, ms - 1));
        assertEquals(lifetime, RestoredLimits.lifetimeOver(record, () -> last, isWhole, ms));
    }

    @Test
    void aDateCountsWhateverFollowsTheBackup() {
        StreamRecord record = new StreamRecord(PLAIN, Map.of(Setting.EXPIRE_AT, CREATED_MS + 5), CREATED_MS, false);
        assertOverFrom(CREATED_MS + 5, Setting.EXPIRE_AT, record, List.of(), false);
    }

    @Test
    void aWholeStreamLivesFromItsLastEventOrItsCreation() {
        StreamRecord record = new StreamRecord(PLAIN, EXPIRING, CREATED_MS, false);
        assertOverFrom(CREATED_MS + LIFETIME_MS, Setting.EXPIRE_AFTER, record, List.of(), true);
        assertOverFrom(CREATED_MS + 12 + LIFETIME_MS, Setting.EXPIRE_AFTER, record, Sample.run(10, 1, 3), true);
        assertNull(
                RestoredLimits.lifetimeOver(record, () -> Sample.chunk(Sample.run(10, 1, 3)), false, 2 * CREATED_MS));
    }

    @Test
    void anAdoptedStreamEndsWithItsKey() {
        StreamId id = new StreamId(new StreamName("s"), Generation.adopted(new Random(1)));
        StreamRecord adopted =
                new StreamRecord(id, EXPIRING, CREATED_MS, false, new Adoption("source", "s"), 1, null, null);
        assertEquals(Long.MAX_VALUE, RestoredLimits.endedMs(adopted, () -> Sample.chunk(List.of()), true));
        StreamRecord gone = adopted.with(new StreamRecord.Life(CREATED_MS, CREATED_MS + 7));
        assertOverFrom(CREATED_MS + 7 + LIFETIME_MS, Setting.EXPIRE_AFTER, gone, List.of(), false);
        StreamRecord released = new StreamRecord(id, EXPIRING, CREATED_MS, false);
        assertEquals(CREATED_MS, RestoredLimits.endedMs(released, () -> Sample.chunk(List.of()), false));
    }
}
