package dev.tidemark.tier;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import dev.tidemark.archive.Archive;
import dev.tidemark.archive.ArchiveContract;
import dev.tidemark.archive.ArchiveException;
import dev.tidemark.archive.ArchiveFiles;
import dev.tidemark.archive.ArchivePage;
import dev.tidemark.archive.ArchiveReader;
import dev.tidemark.archive.Sample;
import dev.tidemark.archive.StreamRecords;
import dev.tidemark.archive.data.Disk;
import dev.tidemark.archive.store.StreamArchive;
import dev.tidemark.archive.store.StreamArchiveIT;
import dev.tidemark.catalog.RecordText;
import dev.tidemark.catalog.StreamRecord;
import dev.tidemark.event.Erasure;
import dev.tidemark.event.Event;
import dev.tidemark.event.EventExtras;
import dev.tidemark.event.FakeClock;
import dev.tidemark.event.Producer;
import dev.tidemark.event.StoredRequest;
import dev.tidemark.event.id.Gap;
import dev.tidemark.event.id.Generation;
import dev.tidemark.event.id.OrdinalRange;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.event.settings.Setting;
import dev.tidemark.event.settings.StreamSettings;
import dev.tidemark.keeper.append.ProducerHistory;
import dev.tidemark.support.build.Nightly;
import dev.tidemark.tier.backup.Backup;
import dev.tidemark.tier.backup.Restore;
import dev.tidemark.tier.owner.BareSources;
import dev.tidemark.tier.owner.Tier;
import dev.tidemark.tier.owner.TierUpload;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.Closeable;
import java.io.IOException;
import java.lang.reflect.Proxy;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.UUID;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Archives are copied to a tier that fails now and then, and read from there by a server that has only the newest events. */
@Tag("failure-17")
class TierIT {
    private static final int LAG_MS = 60_000;

    @TempDir
    Path dir;

    private final ArchiveFiles files = new ArchiveFiles();
    private final FakeClock clock = new FakeClock(Sample.DAY);
    private final Random random = new Random(11);
    private final List<TierUpload.Source> sources = new ArrayList<>();
    private StreamSettings settings = StreamSettings.DEFAULT;
    private long ordinal;
    private boolean losing = true;
    private final List<StreamId> moved = new ArrayList<>();

    @AfterEach
    void close() {
        files.close();
    }

    private FaultyStore store() {
        return new FaultyStore(new DirectoryStore(dir.resolve("tier")), random);
    }

    private Tier tier(ObjectStore store, String server) {
        return new Tier(
                store,
                new TierOwner(store, server, 0, dir),
                dir,
                1,
                new Tier.Pace(LAG_MS, 60, true),
                (BareSources) () -> sources,
                moved::add,
                clock);
    }

    private void serve(StreamArchive archive) {
        sources.clear();
        sources.add(new TierUpload.Source(
                archive.id(),
                settings,
                () -> archive,
                0,
                Position.ZERO,
                Position.ZERO,
                Position.MAX,
                Position.ZERO,
                TierUpload.Spare.NONE));
    }

    /** Folds some MB, and a loss before them. */
    @CanIgnoreReturnValue
    private List<Event> fold(StreamArchive archive, long atMs, int count) {
        OrdinalRange lost = new OrdinalRange(ordinal + 1, ordinal + 2);
        if (ordinal > 0 && losing) {
            archive.appendMissing(
                    0, lost, true, archive.watermark(), Sample.at(atMs, 0).previous());
            ordinal = lost.last();
        }
        List<Event> events = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            byte[] payload = new byte[random.nextInt(40_000)];
            random.nextBytes(payload);
            events.add(Sample.event(Sample.at(atMs + i, i % 3), ++ordinal, payload));
        }
        ArchiveContract.fold(archive, events);
        return events;
    }

    private void beat(Tier tier) {
        clock.advanceMs(LAG_MS + 1);
        tier.upload.runRound(false);
    }

    private List<String> objects() throws IOException {
        return new DirectoryStore(dir.resolve("tier"))
                .list("", "", 1_000).stream()
                        .map(ObjectStore.Stored::name)
                        .filter(name -> !FormatMark.isMark(name))
                        .toList();
    }

    private StreamArchive newest(String name) throws IOException {
        assertEquals(
                1,
                new Restore(new DirectoryStore(dir.resolve("tier")), one -> {
                            assertEquals(List.of(), one.damage());
                            assertEquals(0, one.lost());
                            assertEquals(1, one.events(), "no event is needed but the last");
                        })
                        .run(dir.resolve(name), record -> 0));
        StreamArchive archive = files.open(dir.resolve(name));
        archive.open();
        return archive;
    }

    /** Compares random reads, page by page, in both directions. */
    private void assertSameReads(ArchiveReader expected, ArchiveReader actual) {
        assertEquals(expected.earliest(), actual.earliest());
        assertEquals(expected.events(), actual.events());
        assertEquals(expected.removed(), actual.removed());
        List<Position> all = ArchiveContract.ids(ArchiveContract.readAll(expected));
        for (int i = 0; i < 15; i++) {
            Position after = i == 0 ? Position.ZERO : all.get(random.nextInt(all.size()));
            Position through = i % 3 == 0 ? Position.MAX : all.get(random.nextInt(all.size()));
            int events = 1 + random.nextInt(200);
            assertEquals(forward(expected, after, through, events), forward(actual, after, through, events));
            assertEquals(falling(expected, through, after, events), falling(actual, through, after, events));
        }
    }

    private static List<String> forward(ArchiveReader archive, Position after, Position through, int events) {
        List<String> found = new ArrayList<>();
        Position at = after;
        boolean more = true;
        while (more) {
            ArchivePage page = archive.read(at, through, events, 1 << 20);
            page.gaps().forEach(gap -> found.add(gap.toString()));
            for (int i = 0; i < page.events().count(); i++) {
                Event event = page.events().event(i);
                found.add(event.id() + " " + event.payload().length);
                at = event.id();
            }
            more = page.more();
        }
        found.sort(null);
        return found;
    }

    private static List<Position> falling(ArchiveReader archive, Position before, Position from, int events) {
        List<Position> found = new ArrayList<>();
        Position at = before;
        boolean more = true;
        while (more) {
            ArchivePage page = archive.readReverse(at, from, events, 1 << 20);
            found.addAll(0, ArchiveContract.ids(page));
            more = page.more();
            at = page.events().count() > 0 ? page.events().first() : at;
        }
        return found;
    }

    @Test
    void aServerThatStartsFromTheTierReadsEverythingThere() throws IOException {
        StreamArchive archive = files.open(dir.resolve("archive"));
        serve(archive);
        FaultyStore store = store();
        store.failing = 10;
        Tier tier = tier(store, "one");
        for (int part = 0; part < 6; part++) {
            fold(archive, part * Sample.DAY_MS / 2, 250);
            do {
                beat(tier);
            } while (!tier.metrics.isReached());
        }
        store.failing = 0;
        beat(tier);
        assertTrue(tier.metrics.failures() > 0);
        assertEquals(0, tier.metrics.lagMs());
        assertTrue(segments() > 1);

        StreamArchive newest = newest("new");
        assertNotEquals(archive.earliest(), newest.earliest());
        assertEquals(archive.count(), newest.count());
        serve(newest);
        FaultyStore read = store();
        Tier other = tier(read, "two");
        ArchiveReader tiered = other.over(newest, newest.id(), 1, () -> other.safe(newest.id()));
        assertThrows(ArchiveException.class, () -> tiered.read(Position.ZERO, Position.MAX, 1, 1), "not known yet");
        assertEquals(List.of(), tiered.removed());
        beat(other);
        assertSameReads(archive, tiered);
        read.failing = 100;
        clock.advanceMs(LAG_MS);
        beat(other);
        assertFalse(other.metrics.isReached());
        assertEquals(
                1,
                tiered.readReverse(Position.MAX, Position.ZERO, 1, 1).events().count(),
                "local events are read");

        read.failing = 0;
        beat(other);
        fold(newest, 4 * Sample.DAY_MS, 10);
        beat(other);
        beat(other);
        clock.advanceMs(10 * LAG_MS);
        beat(tier);
        assertTrue(tier.metrics.warning().contains("another server"), tier.metrics::warning);
        assertEquals(newest.count(), newest("third").count());
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 3})
    void aLossJustBeforeTheLastEventIsStillToldAfterARestore(int eventsBefore) throws IOException {
        StreamArchive archive = files.open(dir.resolve("archive"));
        archive.open();
        if (eventsBefore > 0) {
            fold(archive, 0, eventsBefore);
        }
        Position lostThrough = Sample.at(500, 0);
        archive.appendMissing(0, new OrdinalRange(ordinal + 1, ordinal + 2), true, archive.watermark(), lostThrough);
        ArchiveContract.fold(archive, Sample.run(1_000, ordinal + 3, 1));
        serve(archive);
        tier(store(), "one").upload.finish();

        StreamArchive newest = newest("new");
        serve(newest);
        Tier other = tier(store(), "two");
        beat(other);
        assertSameReads(archive, other.over(newest, newest.id(), 1, () -> other.safe(newest.id())));
        assertEquals(archive.count(), newest.count());
    }

    @ParameterizedTest
    @ValueSource(doubles = {0.25, 0.5, 1})
    void aDamagedNewestSegmentHidesNoOlderEvents(double place) throws IOException {
        StreamArchive archive = files.open(dir.resolve("archive"));
        serve(archive);
        Tier tier = tier(store(), "one");
        List<Event> good = fold(archive, 0, 20);
        tier.upload.finish();
        fold(archive, 1_000, 1);
        tier.upload.finish();
        Path last = dir.resolve("tier")
                .resolve(objects().stream()
                        .filter(name -> name.endsWith(".seg"))
                        .toList()
                        .get(1));
        byte[] bytes = Files.readAllBytes(last);
        bytes[(int) (place * (bytes.length - 1))] ^= 1;
        Files.write(last, bytes);

        assertEquals(
                1,
                new Restore(store(), one -> assertEquals(1, one.damage().size())).run(dir.resolve("new"), record -> 0));
        StreamArchive next = files.open(dir.resolve("new"));
        serve(next);
        Tier other = tier(store(), "two");
        beat(other);
        ArchiveReader tiered = other.over(next, next.id(), 1, () -> other.safe(next.id()));
        assertEquals(good.stream().map(Event::id).toList(), falling(tiered, Position.MAX, Position.ZERO, 7));
        if (next.count().lost() == 0) {
            assertEquals(next.watermark(), other.safe(next.id()), "Redis must keep what it has of that segment");
        }
        assertFalse(tiered.isRemote(Position.MAX, Position.ZERO));
        assertTrue(tiered.isRemote(next.earliest(), Position.ZERO));
    }

    @Test
    void settingsThatMissedTheTierAreStoredAfterTheNextStart() throws IOException {
        StreamArchive archive = files.open(dir.resolve("archive"));
        serve(archive);
        fold(archive, 0, 1);
        tier(store(), "one").upload.finish();
        StreamRecord changed =
                new StreamRecord(archive.id(), Map.of(Setting.ARCHIVE_MAX_AGE, 99 * Sample.DAY_MS), 1, false);
        new StreamRecords(dir.resolve("archive")).update(changed);

        Tier later = tier(store(), "one");
        beat(later);
        beat(later);
        new Restore(store(), one -> {}).run(dir.resolve("new"));
        assertEquals(changed, StreamRecords.read(Archive.folderOf(dir.resolve("new"), archive.id())));
    }

    @Test
    void oldEventsOfASlowStreamExpireAndDoNotComeBackWithTheNextOwner() throws IOException {
        losing = false;
        settings = settings.with(Map.of(Setting.ARCHIVE_MAX_AGE, 2 * Sample.DAY_MS));
        StreamArchive archive = files.open(dir.resolve("archive"));
        serve(archive);
        Tier tier = tier(store(), "one");
        clock.advanceMs(3 * Sample.DAY_MS);
        // The second segment replaces the first one, which stays for some minutes.
        for (long atMs : List.of(0L, 1_000L, 2 * Sample.DAY_MS, 3 * Sample.DAY_MS)) {
            fold(archive, atMs, 2);
            var unused = archive.prune(Sample.at(Sample.DAY_MS, 0), Long.MAX_VALUE, 0, tier.safe(archive.id()));
            tier.upload.finish();
        }

        settings = StreamSettings.DEFAULT;
        StreamArchive next = newest("new");
        serve(next);
        Tier other = tier(store(), "two");
        beat(other);
        beat(other);
        assertEquals(
                Sample.at(2 * Sample.DAY_MS, 0),
                other.over(next, next.id(), 1, () -> other.safe(next.id())).earliest());
        assertEquals(2, segments());
    }

    @Test
    void oldClaimsAreRemovedAndTheirServersStayFenced() throws IOException {
        Tier first = tier(store(), "first");
        beat(first);
        for (int i = 0; i < 3 * TierOwner.CLAIMS_KEPT; i++) {
            beat(tier(store(), "next" + i));
        }
        assertEquals(TierOwner.CLAIMS_KEPT + 1, objects().size());
        beat(first);
        assertTrue(first.metrics.warning().contains("another server"));
    }

    @Test
    void whenRetentionOvertakesTheUploadsTheOldSegmentsStayUntilThereIsANewOne() throws IOException {
        losing = false;
        StreamArchive archive = files.open(dir.resolve("archive"));
        serve(archive);
        FaultyStore store = store();
        Tier tier = tier(store, "one");
        fold(archive, 0, 3);
        tier.upload.finish();
        fold(archive, 1_000, 3);
        fold(archive, Sample.DAY_MS, 3);
        var unused = archive.prune(Sample.at(Sample.DAY_MS, 0), Long.MAX_VALUE, 0, Position.MAX);
        store.duringPut = () -> store.failing = 100;
        List<String> before = objects();
        tier.upload.finish();
        assertTrue(objects().containsAll(before));

        store.duringPut = () -> {};
        store.failing = 0;
        tier.upload.finish();
        assertSameReads(archive, tier.over(archive, archive.id(), 1, () -> tier.safe(archive.id())));
        assertEquals(archive.count(), newest("new").count());
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void slowDeletionsLeaveTurnsToUploads(boolean wholeStream) throws IOException {
        StreamArchive archive = files.open(dir.resolve("archive"));
        serve(archive);
        FaultyStore store = store();
        Tier tier = tier(store, "one");
        for (int i = 0; i < 10; i++) {
            fold(archive, i < 9 ? i * 1_000L : Sample.DAY_MS, 1);
            tier.upload.finish();
        }
        settings = settings.with(Map.of(Setting.ARCHIVE_MAX_AGE, Sample.DAY_MS));
        serve(newest("new"));
        if (wholeStream) {
            sources.clear();
        }
        clock.advanceMs(2 * Sample.DAY_MS);
        store.duringDelete = () -> clock.advanceMs(400);
        beat(tier);
        assertTrue(segments() > 5);
        tier.upload.finishDeleting();
        for (int i = 0; i < 10 && !wholeStream; i++) {
            beat(tier);
        }
        assertEquals(wholeStream ? 0 : 1, segments());
    }

    @Test
    void manyIdempotencyKeysMakeNoObjectForEachRequestAndAllThatCountComeBack() throws IOException {
        StreamArchive archive = files.open(dir.resolve("archive"));
        serve(archive);
        Tier tier = tier(store(), "one");
        for (int upload = 0; upload < 10; upload++) {
            ArchiveContract.fold(
                    archive,
                    Stream.generate(this::request)
                            .limit(upload == 0 ? 10_000 : 1)
                            .toList());
            tier.upload.uploadNow(sources.subList(0, 1));
        }
        clock.advanceMs(10 * LAG_MS);
        beat(tier);
        assertEquals(2, segments());
        ProducerHistory history = ProducerHistory.ofStripe(1);
        history.rememberAll(archive.producers().get(0));
        Set<StoredRequest> expected = new HashSet<>(history.all());
        archive.producers().get(0).stream().filter(StoredRequest::isKey).forEach(expected::add);
        assertEquals(expected, Set.copyOf(newest("new").producers().get(0)));
    }

    /** The next of five requests a second, in turns of a producer and with a key. */
    private Event request() {
        Position id = Sample.at(200 * ++ordinal, 0);
        Producer producer = ordinal % 2 == 0
                ? new Producer("p", 0, ordinal / 2)
                : Producer.idempotencyKey(new UUID(random.nextLong(), random.nextLong()).toString());
        return new Event(
                id, id, ordinal, Event.NO_TIME, false, "text/plain", new EventExtras(producer, List.of()), new byte[1]);
    }

    @Test
    void retentionKeepsWhatTheStartOfAStreamWithAWindowNeeds() throws IOException {
        settings = settings.with(Map.of(Setting.ARCHIVE_MAX_BYTES, 1L, Setting.ACCEPTANCE_WINDOW, 600_000L));
        StreamArchive archive = files.open(dir.resolve("archive"));
        serve(archive);
        Tier tier = tier(store(), "one");
        for (int i = 0; i < 6; i++) {
            fold(archive, Sample.DAY_MS + (i - 5) * 300_000L, 1);
            tier.upload.finish();
        }
        serve(newest("new"));
        beat(tier);
        assertEquals(3, segments());
    }

    @Test
    void theCutOfASpreadStreamRemovesNeitherLocalEventsNorTheNewestFile() throws IOException {
        StreamArchive archive = files.open(dir.resolve("archive"));
        sources.add(new TierUpload.Source(
                archive.id(),
                settings,
                () -> archive,
                0,
                Position.MAX,
                Position.ZERO,
                Position.MAX,
                Position.ZERO,
                TierUpload.Spare.NONE));
        Tier tier = tier(store(), "one");
        for (int i = -2; i < 3; i++) {
            fold(archive, Sample.DAY_MS + i * 60_000L, 1);
            tier.upload.finish();
        }
        beat(tier);
        assertEquals(5, segments());
        StreamArchive next = newest("new");
        sources.set(
                0,
                new TierUpload.Source(
                        archive.id(),
                        settings,
                        () -> next,
                        0,
                        Position.MAX,
                        Position.ZERO,
                        Position.MAX,
                        Position.ZERO,
                        TierUpload.Spare.NONE));
        beat(tier);
        assertEquals(3, segments());
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void theSegmentsOfAnAdoptedStreamGoByTheTimeOfTheirFold(boolean byAge) throws IOException {
        settings = settings.with(
                byAge ? Map.of(Setting.ARCHIVE_MAX_AGE, Sample.DAY_MS) : Map.of(Setting.ARCHIVE_MAX_BYTES, 1L));
        StreamId id = new StreamId(new StreamName("adopted"), Generation.adopted(random));
        StreamArchive archive =
                files.open(dir.resolve("archive"), Disk.REAL, new StreamRecord(id, Map.of(), Sample.DAY, false));
        serve(archive);
        Tier tier = tier(store(), "one");
        for (int i = 0; i < 6; i++) {
            files.wallMs.set(Sample.DAY + i / 3 * Sample.DAY_MS);
            fold(archive, i * 1_000L, 1);
            tier.upload.finish();
        }
        var unused = archive.prune(Position.ZERO, 1, 0, Position.MAX);
        beat(tier);
        // The last segment of a file counts for the next file, into which it may reach.
        assertEquals(byAge ? 6 : 4, segments());
        clock.advanceMs(9 * Sample.DAY_MS);
        beat(tier);
        assertEquals(4, segments());
    }

    private long segments() throws IOException {
        return objects().stream().filter(name -> name.endsWith(".seg")).count();
    }

    @Test
    void slowStreamsNeedFewObjectsAndNothingIsAskedWithoutNeed() throws IOException {
        StreamArchive archive = files.open(dir.resolve("archive"));
        serve(archive);
        FaultyStore store = store();
        Tier tier = tier(store, "one");
        for (int i = 0; i < 30; i++) {
            ArchiveContract.fold(archive, Sample.run(i * 1_000L, i * 10L + 1, 10));
            beat(tier);
        }
        int calls = store.calls;
        for (int i = 0; i < 100; i++) {
            clock.advanceMs(500);
            tier.upload.runRound(false);
        }
        assertTrue(store.calls - calls <= 1, "it only looks whether the tier is still its own");
        clock.advanceMs(600_000);
        beat(tier);
        assertEquals(
                List.of("contents", "owner", "s", "s"),
                objects().stream().map(name -> name.split("/")[0]).toList());
        sources.clear();
        beat(tier);
        assertEquals(1, objects().size(), "a deleted stream is gone");
    }

    @Test
    void aFullSegmentIsPackedOnceHoweverSmallItBecomes() throws IOException {
        StreamArchive archive = files.open(dir.resolve("archive"));
        List<Object> packedAfter = new ArrayList<>();
        ArchiveReader watched = (ArchiveReader) Proxy.newProxyInstance(
                getClass().getClassLoader(), new Class<?>[] {ArchiveReader.class}, (proxy, method, arguments) -> {
                    if (method.getName().equals("copy") && !arguments[0].equals(Position.ZERO)) {
                        packedAfter.add(arguments[0]);
                    }
                    return method.invoke(archive, arguments);
                });
        sources.add(new TierUpload.Source(
                archive.id(),
                settings,
                () -> watched,
                0,
                Position.ZERO,
                Position.ZERO,
                Position.MAX,
                Position.ZERO,
                TierUpload.Spare.NONE));
        for (int i = 1; i <= 140; i++) {
            ArchiveContract.fold(archive, List.of(Sample.event(Sample.at(i, 0), i, new byte[512 << 10])));
        }
        tier(store(), "one").upload.finish();
        assertEquals(3, segments());
        assertEquals(2, packedAfter.size(), "the second and the third segment");
    }

    @Test
    void retentionRemovesOldSegments() throws IOException {
        StreamArchive archive = files.open(dir.resolve("archive"));
        losing = false;
        settings = StreamSettings.DEFAULT.with(Map.of(Setting.ARCHIVE_MAX_AGE, 2 * Sample.DAY_MS));
        serve(archive);
        Tier tier = tier(store(), "one");
        for (int day = 0; day < 4; day++) {
            fold(archive, day * Sample.DAY_MS, 250);
            beat(tier);
            clock.advanceMs(Sample.DAY_MS);
        }
        beat(tier);
        StreamArchive newest = newest("new");
        serve(newest);
        Tier other = tier(store(), "two");
        beat(other);
        ArchiveReader tiered = other.over(newest, newest.id(), 1, () -> other.safe(newest.id()));
        assertEquals(Gap.Reason.EXPIRED, tiered.removed().get(0).reason());
        var unused = archive.prune(tiered.earliest(), Long.MAX_VALUE, 0, Position.MAX);
        assertSameReads(archive, tiered);
        List<Long> restored = new ArrayList<>();
        new Restore(new DirectoryStore(dir.resolve("tier")), one -> restored.add(one.lost())).run(dir.resolve("whole"));
        assertEquals(List.of(0L), restored);
    }

    @Test
    @Nightly
    void nobodyNoticesThatOldFilesHaveLeftTheDisk() throws IOException {
        losing = false;
        StreamArchive whole = files.open(dir.resolve("whole"));
        StreamArchive archive = files.open(dir.resolve("archive"));
        serve(archive);
        Tier tier = tier(store(), "one");
        for (int day = 0; day < 4; day++) {
            ArchiveContract.fold(whole, fold(archive, day * Sample.DAY_MS, 60));
            beat(tier);
            assertTrue(tier.safe(archive.id()).isBefore(archive.watermark()));
            beat(tier);
            assertEquals(archive.watermark(), tier.safe(archive.id()));
        }
        assertTrue(moved.size() >= 4);
        ArchiveReader tiered = tier.over(archive, archive.id(), 1, () -> tier.safe(archive.id()));
        for (int day = 1; day < 4; day++) {
            assertTrue(tier.readable(archive.id()).isAfter(Sample.at(day * Sample.DAY_MS, 0)));
            var unused = archive.prune(Sample.at(day * Sample.DAY_MS, 0), Long.MAX_VALUE, 0, Position.MAX);
            assertEquals(
                    4 - day,
                    ArchiveFiles.rollFiles(dir.resolve("archive"), StreamArchiveIT.RECORD)
                            .size());
            assertSameReads(whole, tiered);
        }
        assertEquals(whole.count(), backedUp(tiered).count());
        archive.close();

        StreamArchive again = files.open(dir.resolve("archive"));
        serve(again);
        FaultyStore store = store();
        store.failing = 100;
        Tier later = tier(store, "one");
        ArchiveReader reads = later.over(again, again.id(), 1, () -> later.safe(again.id()));
        beat(later);
        assertThrows(ArchiveException.class, () -> reads.read(Position.ZERO, Position.MAX, 1, 1));
        assertThrows(ArchiveException.class, () -> reads.copiedBlankedSegment(Position.ZERO, Erasure.NONE));
        assertEquals(whole.events(), reads.events());
        assertEquals(Position.ZERO, later.safe(again.id()), "nothing is trimmed before the tier was seen");
        store.failing = 0;
        beat(later);
        assertSameReads(whole, reads);

        Tier elsewhere = tier(new MemoryStore(), "one");
        beat(elsewhere);
        assertTrue(elsewhere.metrics.warning().contains("the tier is empty"), elsewhere.metrics::warning);
        ArchiveReader away = elsewhere.over(again, again.id(), 1, () -> elsewhere.safe(again.id()));
        assertThrows(ArchiveException.class, () -> away.read(Position.ZERO, Position.MAX, 1, 1));
    }

    /** The archive that a backup over the network gives. */
    private StreamArchive backedUp(ArchiveReader archive) throws IOException {
        DirectoryStore store = new DirectoryStore(dir.resolve("backup"));
        Backup backup = Backup.open(store, hole -> {});
        StreamId id = StreamArchiveIT.RECORD.id();
        backup.record(id, archive.copy(Position.ZERO).record());
        long bytes = 1;
        while (bytes > 0) {
            Supplier<byte[]> copied = archive.copiedBlankedSegment(backup.through(id), Erasure.NONE);
            Supplier<byte[]> pieces =
                    copied == null ? new SegmentPacker(archive.copy(backup.through(id)))::next : copied;
            ByteArrayOutputStream segment = new ByteArrayOutputStream();
            for (byte[] piece = pieces.get(); piece.length > 0; piece = pieces.get()) {
                segment.writeBytes(piece);
            }
            bytes = backup.add(id, new ByteArrayInputStream(segment.toByteArray()), () -> {});
        }
        new Restore(store, one -> assertEquals(0, one.lost())).run(dir.resolve("restored"));
        StreamArchive restored = files.open(dir.resolve("restored"));
        restored.open();
        return restored;
    }

    @Test
    void aSegmentThatSomebodyTookAwayIsCopiedAgain() throws IOException {
        losing = false;
        StreamArchive archive = files.open(dir.resolve("archive"));
        serve(archive);
        Tier tier = tier(store(), "one");
        for (int day = 0; day < 4; day++) {
            fold(archive, day * Sample.DAY_MS, 60);
            beat(tier);
        }
        List<String> segments =
                objects().stream().filter(name -> name.endsWith(".seg")).toList();
        Files.delete(dir.resolve("tier").resolve(segments.get(1)));
        Tier later = tier(store(), "one");
        beat(later);
        beat(later);
        assertEquals(archive.watermark(), later.safe(archive.id()));
        assertEquals(archive.count(), newest("new").count());
        new Restore(store(), one -> assertEquals(List.of(), one.damage())).run(dir.resolve("all"));
        assertEquals(
                archive.events(),
                ArchiveContract.readAll(files.open(dir.resolve("all"))).events().count());
    }

    @Test
    void aLossOfLocalFilesTakesNothingFromTheCopy() throws IOException {
        losing = false;
        StreamArchive archive = files.open(dir.resolve("archive"));
        serve(archive);
        Tier tier = tier(store(), "one");
        ArchiveContract.fold(archive, Sample.run(0, 1, 100));
        ArchiveContract.fold(archive, Sample.run(Sample.DAY_MS, 101, 100));
        beat(tier);
        beat(tier);
        Position before = archive.watermark();
        archive.close();
        Files.delete(ArchiveFiles.file(dir.resolve("archive"), 1));

        StreamArchive less = files.open(dir.resolve("archive"));
        serve(less);
        less.open();
        assertTrue(less.watermark().isBefore(before));
        less.appendMissing(0, new OrdinalRange(101, 200), true, less.watermark(), before);
        ArchiveContract.fold(less, Sample.run(2 * Sample.DAY_MS, 201, 100));
        Tier later = tier(store(), "one");
        beat(later);
        beat(later);
        clock.advanceMs(20 * LAG_MS);
        beat(later);
        assertEquals(less.watermark(), later.safe(less.id()));
        new Restore(store(), one -> assertEquals(List.of(), one.damage())).run(dir.resolve("all"));
        assertEquals(
                300,
                ArchiveContract.readAll(files.open(dir.resolve("all"))).events().count());
    }

    @Test
    void anOldOwnerChangesNothingAndItsSafeMarkStands() throws IOException {
        StreamArchive archive = files.open(dir.resolve("archive"));
        serve(archive);
        Tier old = tier(store(), "one");
        fold(archive, 0, 3);
        old.upload.finish();
        Position safe = old.safe(archive.id());
        tier(store(), "two").upload.finish();
        List<String> before = objects();

        fold(archive, 1_000, 3);
        old.upload.finish();
        assertEquals(safe, old.safe(archive.id()));
        sources.clear();
        old.upload.finish();
        assertEquals(before, objects());
    }

    @Test
    void aShardsServerThatWasPausedInItsStartTakesNothingFromItsSuccessor() throws IOException {
        TierOwner paused = new TierOwner(store(), "z", 9, dir);
        String seen = paused.listNewestClaim();
        TierOwner next = new TierOwner(store(), "a", 10, dir);
        next.claimAfter(next.listNewestClaim());
        paused.claimAfter(seen);
        assertThrows(IOException.class, () -> paused.begin(paused.listNewestClaim()));
        next.check();

        Files.move(dir.resolve("tier"), dir.resolve("unmounted"));
        assertThrows(IOException.class, next::check);
    }

    @Test
    void aSegmentThatArrivesAfterATakeOverDoesNoHarm() throws IOException {
        losing = false;
        StreamArchive archive = files.open(dir.resolve("archive"));
        serve(archive);
        FaultyStore slow = store();
        Tier old = tier(slow, "one");
        fold(archive, 0, 20);
        old.upload.finish();
        Position safe = old.safe(archive.id());
        StreamArchive taken = newest("taken");
        ArchiveContract.fold(taken, fold(archive, 1_000, 20));
        Path data = Files.createDirectory(dir.resolve("next"));
        Tier next = new Tier(
                store(),
                new TierOwner(store(), "two", 0, data),
                data,
                1,
                new Tier.Pace(LAG_MS, 60, true),
                (BareSources) () -> List.of(new TierUpload.Source(
                        taken.id(),
                        settings,
                        () -> taken,
                        0,
                        Position.ZERO,
                        Position.ZERO,
                        Position.MAX,
                        Position.ZERO,
                        TierUpload.Spare.NONE)),
                moved::add,
                clock);
        slow.duringPut = () -> next.upload.runRound(false);
        old.upload.finish();
        assertEquals(safe, old.safe(archive.id()), "the successor hasn't seen that segment");

        ArchiveContract.fold(taken, fold(archive, 2_000, 20));
        next.upload.finish();
        StreamArchive third = newest("third");
        serve(third);
        Tier last = tier(store(), "three");
        beat(last);
        assertSameReads(archive, last.over(third, third.id(), 1, () -> last.safe(third.id())));
    }

    private TierOwner claim(long shardEpoch) throws IOException {
        TierOwner owner = new TierOwner(store(), "server" + random.nextInt(1_000_000), shardEpoch, dir);
        owner.claimAfter(owner.listNewestClaim());
        return owner;
    }

    private Tier uploaded(TierOwner owner, StreamArchive archive) {
        serve(archive);
        Tier tier = new Tier(
                store(),
                owner,
                dir,
                1,
                new Tier.Pace(LAG_MS, 60, true),
                (BareSources) () -> sources,
                moved::add,
                clock);
        tier.upload.finish();
        return tier;
    }

    /** Takes the last segment out of the tier, as if it were still on its way. Closing lets the segment arrive. */
    private Closeable delaySegment() throws IOException {
        String name = objects().stream()
                .filter(one -> one.endsWith(".seg"))
                .max(String::compareTo)
                .orElseThrow();
        Path segment = dir.resolve("tier").resolve(name);
        Path delayed = Files.move(segment, dir.resolve("delayed"));
        return () -> Files.move(delayed, segment);
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aLongerSegmentOfAnEarlierOwnerCountsOnlyInAShard(boolean appointed) throws IOException {
        losing = false;
        StreamArchive longer = files.open(dir.resolve("longer"));
        StreamArchive shorter = files.open(dir.resolve("shorter"));
        ArchiveContract.fold(shorter, fold(longer, 0, 130));
        List<Event> more = fold(longer, 1_000, 20);
        fold(longer, 2_000, 20);
        uploaded(claim(appointed ? 1 : 0), longer);
        Closeable late = delaySegment();
        Tier second = uploaded(claim(appointed ? 2 : 0), shorter);
        ArchiveContract.fold(shorter, more);
        second.upload.finish();
        late.close();

        StreamArchive third = newest("third");
        Tier tier = uploaded(claim(appointed ? 3 : 0), third);
        assertSameReads(appointed ? longer : shorter, tier.over(third, third.id(), 1, () -> tier.safe(third.id())));
    }

    @Test
    void aSegmentThatArrivesAfterTheRestoreLeavesSAtW() throws IOException {
        losing = false;
        StreamArchive archive = files.open(dir.resolve("archive"));
        fold(archive, 0, 3);
        Tier old = uploaded(claim(1), archive);
        fold(archive, 1_000, 3);
        old.upload.finish();
        Closeable late = delaySegment();
        TierOwner next = claim(2);
        new Restore(store(), one -> {}).run(dir.resolve("next"), next.listForRestore(), record -> record, record -> 0);
        late.close();

        StreamArchive restored = files.open(dir.resolve("next"));
        Position safe = uploaded(next, restored).safe(restored.id());
        assertEquals(restored.watermark(), safe);
    }

    @Test
    void theNextOwnerListsAgainIfTheFormerOneRemovesAnObjectUnderIt() throws IOException {
        StreamArchive archive = files.open(dir.resolve("archive"));
        fold(archive, 0, 3);
        uploaded(claim(1), archive).upload.finish();
        WatchedStore copy = new WatchedStore();
        for (String name : objects()) {
            copy.memory.put(name, dir.resolve("tier").resolve(name));
        }
        TierOwner next = new TierOwner(copy, "next", 2, dir);
        Restore restore = new Restore(copy, one -> {});

        copy.fails = (kind, name) -> kind.equals("GET") && name.startsWith(StreamObjects.ROOT);
        assertThrows(IOException.class, () -> restore.run(dir.resolve("next"), next, record -> record, record -> 0));
        copy.fails = (kind, name) -> kind.equals("GET")
                && name.startsWith(StreamObjects.ROOT)
                && copy.memory.objects.keySet().removeIf(object -> object.startsWith(StreamObjects.ROOT));
        assertEquals(0, restore.run(dir.resolve("next"), next, record -> record, record -> 0));
    }

    @Test
    void theEventsOfAStreamThatABackupHasMarkedAsDeletedStay() throws IOException {
        StreamRecord deleted = StreamArchiveIT.RECORD.tombstone();
        for (long epoch : List.of(StreamObjects.EPOCH, 1L)) {
            Path record =
                    dir.resolve("tier").resolve(StreamObjects.of(deleted.id()).record(epoch, 1));
            Files.createDirectories(record.getParent());
            Files.writeString(record, RecordText.file(deleted));
            Restore restore = new Restore(store(), one -> {});
            assertEquals(0, restore.run(dir.resolve("new" + epoch), one -> 0));
            assertEquals(
                    epoch == StreamObjects.EPOCH ? 0 : 1, restore.tombstones().size());
        }
    }
}
