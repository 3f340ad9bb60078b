package dev.tidemark.tier.backup;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.archive.ArchiveContract;
import dev.tidemark.archive.ArchiveFiles;
import dev.tidemark.archive.Sample;
import dev.tidemark.archive.StreamRecords;
import dev.tidemark.archive.Trees;
import dev.tidemark.archive.store.StreamArchive;
import dev.tidemark.archive.store.StreamArchiveIT;
import dev.tidemark.catalog.RecordText;
import dev.tidemark.catalog.StreamRecord;
import dev.tidemark.event.Aged;
import dev.tidemark.event.Erasure;
import dev.tidemark.event.id.Generation;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.event.settings.Setting;
import dev.tidemark.event.settings.StreamSettings;
import dev.tidemark.event.settings.Units;
import dev.tidemark.support.Command;
import dev.tidemark.support.Seed;
import dev.tidemark.tier.ClusterTier;
import dev.tidemark.tier.ContentList;
import dev.tidemark.tier.DirectoryStore;
import dev.tidemark.tier.ObjectStore;
import dev.tidemark.tier.SentSegments;
import dev.tidemark.tier.StreamObjects;
import dev.tidemark.tier.TierListing;
import dev.tidemark.tier.TierOwner;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The record that a restore gives a stream. The backup has ten events for each of four days, in four segments. */
class RestoredRecordsIT {

    private static final StreamRecord RECORD = StreamArchiveIT.RECORD;

    @TempDir
    Path dir;

    private final ArchiveFiles files = new ArchiveFiles();
    private final List<Position> ids = new ArrayList<>();
    private final List<Restore.Restored> restored = new ArrayList<>();
    private DirectoryStore store;

    @BeforeEach
    void backUp() throws IOException {
        store = new DirectoryStore(dir.resolve("backup"));
        StreamArchive archive = files.open(dir.resolve("archive"));
        Backup backup = Backup.open(store, hole -> {});
        backup.beginList();
        backup.record(RECORD.id(), RecordText.file(RECORD));
        for (int day = 0; day < 4; day++) {
            var events = Sample.run(day * Sample.DAY_MS, day * 10 + 1, 10);
            ArchiveContract.fold(archive, events);
            ids.addAll(ArchiveContract.ids(events));
            assertTrue(
                    backup.add(archive.id(), SentSegments.sent(archive, backup.through(archive.id())), () -> {}) > 0);
        }
        backup.storeList();
    }

    @AfterEach
    void close() {
        files.close();
    }

    private void record(StreamRecord record) throws IOException {
        Backup backup = Backup.open(store, hole -> {});
        backup.beginList();
        backup.record(record.id(), RecordText.file(record));
        backup.storeList();
    }

    private Restore restore() {
        return new Restore(store, restored::add);
    }

    private List<Restore.BackedUpStream> streamsOf(Restore restore) throws IOException {
        return restore.streams(TierListing.of(store), UnaryOperator.identity(), record -> Long.MAX_VALUE);
    }

    private StreamRecord run(Restore restore) throws IOException {
        restore.run(dir.resolve("new"));
        return new StreamRecords(dir.resolve("new")).listReadOnly().streams().get(0);
    }

    private Path newest(Predicate<String> name) throws IOException {
        return dir.resolve("backup")
                .resolve(store.list("").stream()
                        .map(ObjectStore.Stored::name)
                        .filter(name)
                        .reduce((older, newer) -> newer)
                        .orElseThrow());
    }

    private static void spoil(Path file, String how) throws IOException {
        if (how.equals("missing")) {
            Files.delete(file);
        } else if (how.equals("damaged")) {
            ArchiveFiles.flip(file, Files.size(file) / 2);
        }
    }

    private Position idOrZero(int index) {
        return index >= 0 && index < ids.size() ? ids.get(index) : Position.ZERO;
    }

    /** A server's erasures, and the events that they must keep hidden. */
    private final class History {
        final BitSet requested = new BitSet();
        final BitSet tooOld = new BitSet();
        Erasure erasure = Erasure.NONE;

        void step(Random random) {
            int n = random.nextInt(ids.size());
            Position id = ids.get(n);
            switch (random.nextInt(6)) {
                case 0 -> {
                    erasure = raised(n, Aged.Cause.REQUEST).requestedThrough(id, Position.ZERO);
                    requested.set(0, n + 1);
                }
                case 1 -> {
                    erasure = erasure.with(id, Sample.DAY);
                    requested.set(n);
                }
                case 2 -> {
                    tooOld.set(0, id.isAfter(erasure.through()) ? n + 1 : 0);
                    erasure = raised(n, Aged.Cause.EVENT_MAX_AGE);
                }
                case 3 -> erasure = raised(n, Aged.Cause.ARCHIVE_MAX_AGE);
                // The server has pruned the events of the last two requests.
                case 4 -> {
                    erasure = erasure.requestedThrough(id, id);
                    requested.set(0, n + 1);
                }
                default -> {
                    erasure = erasure.requested(id);
                    requested.set(n);
                }
            }
        }

        private Erasure raised(int n, Aged.Cause cause) {
            return erasure.raised(ids.get(n), n + 1, idOrZero(n + 1), Sample.DAY, cause);
        }
    }

    @Test
    void aRestoreUndoesOnlyTheErasuresOfAgeLimits() throws IOException {
        Random random = new Random(Seed.value());
        for (int round = 0; round < 150; round++) {
            History history = new History();
            for (int steps = 1 + random.nextInt(4); steps > 0; steps--) {
                history.step(random);
            }
            record(RECORD.with(history.erasure));
            Restore restore = restore();
            BitSet hidden = history.requested;
            if (round % 2 == 0) {
                restore.dropAgeLimits(System.currentTimeMillis());
            } else {
                hidden.or(history.tooOld);
            }

            Restore.BackedUpStream stream = streamsOf(restore).get(0);

            Erasure shown = stream.record().erasure();
            String context = "round " + round + ": " + history.erasure + " became " + shown;
            for (int n = 0; n < ids.size(); n++) {
                assertEquals(hidden.get(n), shown.covers(ids.get(n)), "event " + n + ", " + context);
            }
            int below = ids.indexOf(shown.through()) + 1;
            assertEquals(below, shown.horizon().events(), context);
            assertEquals(
                    below == 0 ? Position.ZERO : idOrZero(below),
                    shown.horizon().next(),
                    context);
            assertEquals(Math.max(1, 4 - below / 10), stream.segments().parts().size(), context);
            assertEquals(shown.isEmpty(), shown.isSwept(), "the restored payloads must be swept, " + context);
        }
    }

    @ParameterizedTest
    @CsvSource({"false,false", "true,false", "false,true", "true,true"})
    void aLimitIsDroppedOrWarnedOf(boolean dropsAge, boolean dropsSize) throws IOException {
        long ageMs = 2 * Sample.DAY_MS;
        record(RECORD.withSettings(Map.of(
                Setting.ARCHIVE_MAX_AGE, ageMs, Setting.EVENT_MAX_AGE, 9 * ageMs, Setting.ARCHIVE_MAX_BYTES, 1L)));
        Restore restore = restore();
        if (dropsAge) {
            restore.dropAgeLimits(System.currentTimeMillis());
        }
        if (dropsSize) {
            restore.dropSizeLimits();
        }

        Map<Setting, ?> settings = run(restore).settings();

        assertEquals(dropsAge ? Units.NONE : ageMs, settings.get(Setting.ARCHIVE_MAX_AGE));
        assertEquals(!dropsAge, settings.containsKey(Setting.EVENT_MAX_AGE));
        assertEquals(dropsSize ? Units.NONE : 1L, settings.get(Setting.ARCHIVE_MAX_BYTES));
        String warnings = String.join(
                "\n",
                RestoredLimits.warnings(
                        dir.resolve("new"), StreamSettings.DEFAULT, ids.get(39).ms() + 1));
        assertEquals(!dropsAge, warnings.contains("(20 events). To keep them, restore with --no-age-limits"), warnings);
        assertEquals(
                !dropsSize, warnings.contains("(30 events). To keep them, restore with --no-size-limits"), warnings);
        assertEquals(dropsAge && dropsSize, warnings.isEmpty());
    }

    /** The older record, which has no erasure, is intact in each case. */
    @ParameterizedTest
    @CsvSource({
        "intact, intact, false, true",
        "damaged, intact, false, true",
        "missing, intact, false, true",
        "intact, damaged, false, true",
        "intact, missing, false, true",
        "damaged, damaged, false, false",
        "damaged, missing, false, false",
        "damaged, damaged, true, true"
    })
    void aSpoiledRecordIsReplacedByItsCopyAndNeverByAnOlderOne(
            String record, String list, boolean hasSpare, boolean isRestored) throws IOException {
        StreamRecord erased = RECORD.with(Erasure.NONE.with(ids.get(7), Sample.DAY));
        record(erased);
        spoil(newest(StreamObjects::isRecord), record);
        spoil(newest(name -> name.startsWith(ContentList.ROOT)), list);
        Restore restore = restore();
        restore.addSpareRecords(hasSpare ? List.of(erased) : List.of());

        List<Restore.BackedUpStream> streams = streamsOf(restore);

        assertEquals(
                isRestored ? List.of(erased) : List.of(),
                streams.stream().map(Restore.BackedUpStream::record).toList());
        streams.forEach(stream ->
                assertEquals(record.equals("intact"), stream.findings().isEmpty()));
        assertEquals(record.equals("intact"), restore.isStored().test(erased));
        assertEquals(!list.equals("intact"), restore.lacksList());
        assertEquals(
                (restore.lacksList() ? 1 : 0) + (isRestored ? 0 : 1),
                restore.findings().size());

        Path root = Files.createDirectory(dir.resolve("new"));
        restore.reserveUnusable(root, false);
        assertEquals(
                isRestored,
                !Files.exists(root.resolve(StreamObjects.of(RECORD.id()).diskFolder())));
    }

    @ParameterizedTest
    @CsvSource({"0, missing", "2, missing", "3, missing", "0, damaged", "2, damaged", "3, damaged"})
    void onlyASpoiledLastSegmentLeavesAStreamWithoutItsEnd(int day, String how) throws IOException {
        String name =
                streamsOf(restore()).get(0).segments().parts().get(day).object().name();
        spoil(newest(name::equals), how);
        Restore restore = restore();

        assertEquals(RECORD, run(restore));

        assertEquals(30, restored.get(0).events());
        assertTrue(restored.get(0).damage().get(0).contains(name), restored::toString);
        assertEquals(day == 3, restore.withoutEnd().contains(RECORD.id()));
        assertFalse(restore.lacksQueueEntries());
    }

    /** A second stream is intact in each case. */
    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            # segment | record | list | the command's last line | a message
            intact  | intact  | intact  | 2 streams restored                | the loss is accepted
            missing | intact  | intact  | 2 streams restored, 1 with damage | .seg is missing
            damaged | damaged | intact  | 2 streams restored, 1 with damage | a spare copy of the record is used
            intact  | intact  | damaged | 2 streams restored, 1 with damage | may be missing unnoticed
            intact  | intact  | missing | 2 streams restored, 1 with damage | --accept-loss removes no gap
            damaged | intact  | missing | 2 streams restored, 2 with damage | .seg is damaged
            intact  | damaged | damaged | 1 stream restored, 2 with damage  | is left out, because
            """)
    void theCommandFailsForAnyDamage(String segment, String record, String list, String summary, String message)
            throws IOException {
        Path ownRecord = newest(StreamObjects::isRecord);
        record(new StreamRecord(new StreamId(new StreamName("other"), new Generation(1)), Map.of(), Sample.DAY, false));
        spoil(newest(name -> name.endsWith(".seg")), segment);
        spoil(ownRecord, record);
        spoil(newest(name -> name.startsWith(ContentList.ROOT)), list);
        CopyScene scene = new CopyScene(dir);

        Command restore = scene.restore(scene.backup());

        assertTrue(restore.text().endsWith(summary + "\n"), restore::text);
        assertTrue(restore.err().contains(message), restore::err);
        assertEquals(summary.endsWith("restored") ? 0 : 1, restore.exit());
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void theCommandFailsIfTheLastRunHasMissedAWholeStream(boolean isWhole) throws IOException {
        StreamId missed = isWhole ? new StreamId(new StreamName("other"), new Generation(1)) : RECORD.id();
        UnfinishedRunFile.write(store, List.of(missed));
        CopyScene scene = new CopyScene(dir);

        Command restore = scene.restore(scene.backup());

        assertTrue(restore.text().endsWith(isWhole ? "restored, 1 left out\n" : "restored\n"), restore::text);
        assertTrue(restore.err().contains("was interrupted or incomplete"), restore::err);
        assertEquals(isWhole ? 1 : 0, restore.exit());
    }

    @Test
    void aFolderThatIsGoneAsAWholeIsMissed() throws IOException {
        for (ObjectStore.Stored object :
                store.list(StreamObjects.of(RECORD.id()).folder())) {
            store.delete(object.name());
        }
        List<BackupCheck.Checked> checked = new ArrayList<>();
        assertEquals(1, new BackupCheck(store).run(null, checked::add));
        assertTrue(checked.get(0).damage().stream().anyMatch(what -> what.contains("missing")), checked::toString);
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1, 2})
    void verifyChecksEachShardOfACluster(int damaged) throws IOException {
        Path tier = dir.resolve("tier");
        Files.writeString(Files.createDirectories(tier.resolve("cluster")).resolve("claim"), "{\"shards\":3}");
        for (int shard = 0; shard < 3; shard++) {
            Path folder = tier.resolve(ClusterTier.folder(shard));
            Trees.copy(dir.resolve("backup"), folder);
            new TierOwner(new DirectoryStore(folder), "node", 1, dir).claimAfter("");
        }
        CopyScene.verify(tier).succeeded();
        spoil(CopyScene.files(tier.resolve(ClusterTier.folder(damaged)), ".seg").get(0), "damaged");
        CopyScene.assertFails(CopyScene.verify(tier), "(shard " + damaged + ")");
    }
}
