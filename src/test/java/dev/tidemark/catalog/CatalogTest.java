package dev.tidemark.catalog;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.event.FakeClock;
import dev.tidemark.event.id.Generation;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.Problem;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.event.settings.Adoption;
import dev.tidemark.event.settings.Setting;
import dev.tidemark.event.settings.StreamSettings;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.Test;

class CatalogTest {
    private static final long HOUR_MS = 3_600_000;
    private static final StreamName NAME = new StreamName("orders");
    private static final Adoption SHOP = new Adoption("shop", "orders");

    private final Store store = new Store();
    private final Catalog catalog = catalog(Map.of());

    /** Answers each write when the test says so. */
    private static final class Store implements RecordStore {
        final List<StreamRecord> written = new ArrayList<>();
        final Deque<Promise<Void>> open = new ArrayDeque<>();

        @Override
        public Future<Void> create(CatalogEntry stream) {
            return replace(stream.record());
        }

        @Override
        public Future<Void> replace(StreamRecord record) {
            written.add(record);
            open.add(Promise.promise());
            return open.getLast().future();
        }

        @Override
        public Future<Void> rename(StreamRecord from, CatalogEntry history, CatalogEntry next) {
            return replace(history.record());
        }

        @Override
        public Future<Void> markDeleted(StreamRecord record) {
            return replace(record.tombstone());
        }

        @Override
        public Future<Void> remove(StreamRecord record) {
            return Future.succeededFuture();
        }

        void answerAll() {
            while (!open.isEmpty()) {
                assertEquals(1, open.size(), "writes of one record overlap");
                open.remove().complete();
            }
        }
    }

    private Catalog catalog(Map<Setting, ?> defaults) {
        return new Catalog(
                store,
                StreamSettings.DEFAULT.with(defaults),
                List.of(),
                0,
                FakeClock.atStart(),
                new Random(1),
                Promise::promise);
    }

    private Future<Void> change(CatalogEntry stream, Map<Setting, ?> changes) {
        return catalog.change(stream, changes, stream.record().adoption(), settings -> Future.succeededFuture());
    }

    private Future<Void> ends(CatalogEntry stream, long lostThroughMs) {
        return catalog.revise(stream, record -> record.withKeyEnds(7, new Position(lostThroughMs, 0)));
    }

    @Test
    void aRecordHasTheChoicesAndTheSettingsThatNeverChange() {
        CatalogEntry stream = catalog(Map.of(Setting.ROLL, "hourly", Setting.TAIL_CAPACITY, 9L))
                .draft(NAME, Map.of(Setting.LATE, "refuse"), null);
        assertEquals(
                Map.of(Setting.LATE, "refuse", Setting.ROLL, "hourly", Setting.STRIPES, 1L),
                stream.record().settings());
        assertEquals(9, stream.settings().tailCapacity());
        assertTrue(stream.settings().refusesLate());
    }

    @Test
    void aChangeShowsOnlyOnceItIsStored() {
        CatalogEntry stream = catalog.draft(NAME, Map.of(), null);
        StreamRecord before = stream.record();
        Future<Void> failing = change(stream, Map.of(Setting.LATE, "refuse"));
        store.open.remove().fail("the disk is full");
        assertTrue(failing.failed());

        Future<Void> changing = change(stream, Map.of(Setting.LATE, "refuse"));
        assertEquals(before, stream.record());
        assertFalse(stream.settings().refusesLate());
        store.answerAll();
        assertTrue(changing.succeeded());
        assertEquals(1, stream.record().revision());
        assertTrue(stream.settings().refusesLate());
    }

    @Test
    void aRefusedChangeStoresNothing() {
        CatalogEntry managed = catalog.draft(NAME, Map.of(), null);
        assertThrows(Problem.class, () -> change(managed, Map.of(Setting.ROLL, "hourly")));
        assertThrows(Problem.class, () -> change(managed, Map.of(Setting.ARCHIVE_MAX_AGE, 1L)));
        assertThrows(Problem.class, () -> change(catalog.draft(NAME, Map.of(), SHOP), Map.of(Setting.LATE, "refuse")));
        assertEquals(List.of(), store.written);
    }

    @Test
    void changesOfDifferentAttributesAtOneTimeAreAllKept() {
        CatalogEntry stream = catalog.draft(NAME, Map.of(), SHOP);
        List<Future<Void>> all =
                List.of(ends(stream, 5), change(stream, Map.of(Setting.TAIL_CAPACITY, 9L)), ends(stream, 3));
        store.answerAll();
        assertTrue(Future.all(all).succeeded());
        assertEquals(
                List.of(1L, 2L),
                store.written.stream().map(StreamRecord::revision).toList());
        assertEquals(new Position(5, 0), store.written.get(1).lostThrough());
        assertEquals(9L, store.written.get(1).settings().get(Setting.TAIL_CAPACITY));
    }

    @Test
    void noRecordTakesThePlaceOfATombstone() {
        CatalogEntry stream = catalog.draft(NAME, Map.of(), SHOP);
        Future<Void> buried = catalog.markDeleted(stream);
        Future<Void> late = ends(stream, 5);
        store.answerAll();
        assertTrue(buried.succeeded());
        assertEquals(Problem.Kind.NOT_FOUND, ((Problem) late.cause()).kind());
        assertEquals(List.of(stream.record().tombstone()), store.written);
    }

    @Test
    void theEndsOfAKeyStayWithItsPastAndItsSourceWithItsName() {
        CatalogEntry stream = catalog.draft(NAME, Map.of(), SHOP);
        Future<Void> recorded = ends(stream, 5);
        Future<Catalog.Renewal> renewed = catalog.renew(stream, new StreamName("orders@1"), 99);
        Future<Void> late = ends(stream, 6);
        store.answerAll();
        assertTrue(recorded.succeeded() && late.failed());

        StreamRecord past = renewed.result().past().record();
        assertEquals(new StreamId(new StreamName("orders@1"), stream.id().generation()), past.id());
        assertEquals(new Position(5, 0), past.lostThrough());
        assertNull(past.adoption());
        StreamRecord next = renewed.result().next().record();
        assertNotEquals(stream.id(), next.id());
        assertEquals(
                new StreamRecord(new StreamId(NAME, next.id().generation()), past.settings(), 99, false, SHOP), next);
    }

    private StreamSettings found(Map<Setting, Long> defaults, Map<Setting, Long> chosen, int conflicts) {
        Catalog started = catalog(defaults);
        CatalogEntry entry =
                started.entryFor(new StreamRecord(new StreamId(NAME, new Generation(1)), chosen, 0, false));
        assertEquals(
                conflicts, started.conflicts().size(), () -> started.conflicts().toString());
        return entry.settings();
    }

    @Test
    void defaultsThatContradictWhatAStreamChoseDontHoldForItAndStopNothing() {
        Map<Setting, Long> shortLived = Map.of(Setting.LIVE_MAX_AGE, 60_000L);
        StreamSettings window = found(shortLived, Map.of(Setting.ACCEPTANCE_WINDOW, HOUR_MS), 1);
        assertEquals(HOUR_MS, window.acceptanceWindowMs());
        assertTrue(window.liveMaxAgeMs() >= HOUR_MS + window.chunkDurationMs());

        Map<Setting, Long> longWindow = Map.of(Setting.ACCEPTANCE_WINDOW, HOUR_MS / 2);
        StreamSettings young = found(longWindow, Map.of(Setting.LIVE_MAX_AGE, 10_000L), 1);
        assertEquals(10_000, young.liveMaxAgeMs());
        assertEquals(9_000, young.acceptanceWindowMs());

        StreamSettings archived = found(Map.of(), Map.of(Setting.ARCHIVE_MAX_AGE, HOUR_MS / 2), 1);
        assertEquals(HOUR_MS / 2, archived.archiveMaxAgeMs());
        assertEquals(HOUR_MS / 2, archived.liveMaxAgeMs());
    }

    @Test
    void settingsThatAgreeWithTheDefaultsHoldAsTheyAre() {
        StreamSettings settings = found(Map.of(), Map.of(Setting.LIVE_MAX_AGE, 10_000L), 0);
        assertEquals(StreamSettings.DEFAULT.with(Map.of(Setting.LIVE_MAX_AGE, 10_000L)), settings);
    }
}
