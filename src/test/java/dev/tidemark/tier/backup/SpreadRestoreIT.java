package dev.tidemark.tier.backup;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.archive.Archive;
import dev.tidemark.archive.ArchiveContract;
import dev.tidemark.archive.ArchiveFiles;
import dev.tidemark.archive.ArchivePage;
import dev.tidemark.archive.Sample;
import dev.tidemark.archive.StreamRecords;
import dev.tidemark.archive.data.Disk;
import dev.tidemark.archive.store.Pruning;
import dev.tidemark.archive.store.StreamArchive;
import dev.tidemark.archive.store.StreamArchiveIT;
import dev.tidemark.catalog.RecordText;
import dev.tidemark.catalog.StreamRecord;
import dev.tidemark.cluster.init.ClusterInit;
import dev.tidemark.cluster.init.ClusterRestore;
import dev.tidemark.event.Aged;
import dev.tidemark.event.Erasure;
import dev.tidemark.event.Event;
import dev.tidemark.event.EventExtras;
import dev.tidemark.event.Producer;
import dev.tidemark.event.StoredFormat;
import dev.tidemark.event.StoredRequest;
import dev.tidemark.event.id.Gap;
import dev.tidemark.event.id.OrdinalRange;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.event.settings.Membership;
import dev.tidemark.event.settings.Setting;
import dev.tidemark.spread.Spread;
import dev.tidemark.tier.ClusterTier;
import dev.tidemark.tier.DirectoryStore;
import dev.tidemark.tier.FormatMark;
import dev.tidemark.tier.MemoryStore;
import dev.tidemark.tier.SegmentPacker;
import dev.tidemark.tier.StreamObjects;
import dev.tidemark.tier.TierContents;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The archives of three members go into a backup, and come back as one stream with three stripes. */
class SpreadRestoreIT {
    private static final int MEMBERS = 3;
    private static final StreamId ID = StreamArchiveIT.RECORD.id();

    @TempDir
    Path dir;

    private final ArchiveFiles files = new ArchiveFiles();
    private final List<StreamArchive> members = new ArrayList<>();
    private final List<Event> events = new ArrayList<>();
    private final Map<Integer, Erasure> erasures = new HashMap<>();
    private final List<Restore.Restored> restored = new ArrayList<>();

    @AfterEach
    void close() {
        files.close();
    }

    private DirectoryStore store() {
        return new DirectoryStore(dir.resolve("backup"));
    }

    private StreamArchive member(int index) {
        while (members.size() <= index) {
            StreamRecord record = new StreamRecord(
                    ID,
                    Map.of(Setting.STRIPES, 1L, Setting.ROLL, "daily", Setting.SPREAD, (long) MEMBERS),
                    Sample.DAY,
                    false,
                    null,
                    0,
                    null,
                    new Membership(members.size(), Membership.State.LIVE));
            members.add(files.open(dir.resolve("shard-" + members.size()), Disk.REAL, record));
            members.get(members.size() - 1).open();
        }
        return members.get(index);
    }

    /** Gives a member an event at each of some milliseconds of one day. The number of the member stands in the ids. */
    private void fold(int index, Random random, long... times) {
        List<Event> some = new ArrayList<>();
        long ordinal = member(index).count().lastOrdinal(0);
        for (long ms : times) {
            Event any = Sample.random(Sample.at(ms, index), ++ordinal, random);
            // Random voided ordinals, and random ids of a request, don't fit the stream.
            EventExtras extras = any.extras();
            boolean fits = extras == null || (extras.voided().isEmpty() && extras.request() == null);
            some.add(fits ? any : Sample.event(any.id(), ordinal));
        }
        ArchiveContract.fold(member(index), some);
        events.addAll(some);
        events.sort(Comparator.comparing(Event::id));
    }

    private Position copy(int index, Backup part) throws IOException {
        part.record(ID, RecordText.file(member(index).record().with(erasures.getOrDefault(index, Erasure.NONE))));
        SegmentPacker packer = new SegmentPacker(member(index).copy(part.through(ID)));
        ByteArrayOutputStream segment = new ByteArrayOutputStream();
        for (byte[] piece = packer.next(); piece.length > 0; piece = packer.next()) {
            segment.writeBytes(piece);
        }
        long unused = part.add(ID, new ByteArrayInputStream(segment.toByteArray()), () -> {});
        return part.through(ID);
    }

    /** @param losses those at the end of member 1 */
    private void backUp(Position cut, Gap... losses) throws IOException {
        Backup backup = Backup.open(store(), hole -> {});
        backup.mark();
        backup.markMissingAsDeleted(Set.of(ID));
        backup.spreadRecord(ID, member(0).copy(Position.ZERO).record());
        List<BackupCut.Member> copied = new ArrayList<>();
        for (int i = 0; i < MEMBERS; i++) {
            copied.add(new BackupCut.Member(copy(i, backup.member(i)), i == 1 ? List.of(losses) : List.of()));
        }
        backup.cut(ID, new BackupCut(cut, copied));
    }

    private StreamArchive restore() throws IOException {
        Path root = dir.resolve("restored-" + restored.size());
        new Restore(store(), restored::add).run(root);
        StreamRecord record = Objects.requireNonNull(StreamRecords.read(Archive.folderOf(root, ID)));
        assertEquals(Map.of(Setting.STRIPES, (long) MEMBERS, Setting.ROLL, "daily"), record.settings());
        assertNull(record.membership());
        assertEquals(List.of(), Disk.entries(root.resolve("!members")));
        StreamArchive archive = files.open(root, Disk.REAL, record);
        archive.open();
        return archive;
    }

    private BackupCheck.Checked check() throws IOException {
        List<BackupCheck.Checked> checked = new ArrayList<>();
        assertEquals(1, new BackupCheck(store()).run(null, checked::add));
        return checked.get(0);
    }

    private List<Event> between(Position after, Position through) {
        return events.stream()
                .filter(event -> event.id().isAfter(after) && !event.id().isAfter(through))
                .toList();
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2, 3, 4})
    void theStreamHasAllEventsBetweenTheHighestPrunedOneAndTheCut(int seed) throws IOException {
        Random random = new Random(seed);
        for (int day = 0; day < 2; day++) {
            for (int i = 0; i < MEMBERS; i++) {
                long from = day * Sample.DAY_MS + 1;
                fold(i, random, from - 1);
                // As a fold does, so that the older file isn't needed.
                member(i).appendProducers(member(i).producers());
                fold(
                        i,
                        random,
                        random.longs(1 + random.nextInt(400), from, from + 1_000)
                                .distinct()
                                .sorted()
                                .toArray());
            }
        }
        Position begin = Position.ZERO;
        if (seed % 2 == 0) {
            StreamArchive pruned = member(random.nextInt(MEMBERS));
            assertEquals(1, Pruning.size(pruned, 1).oldest().size());
            begin = Pruning.size(pruned, 1).oldest().get(0).through();
            var unused = pruned.prune(begin.next(), Long.MAX_VALUE, 0, Position.MAX);
        }
        Position cut = Sample.at(Sample.DAY_MS + 200 + random.nextInt(800), 1);
        backUp(cut);

        StreamArchive archive = restore();
        ArchivePage page = archive.read(begin, Position.MAX, Integer.MAX_VALUE, Integer.MAX_VALUE);
        ArchiveContract.assertSame(between(begin, cut), page.events());
        assertEquals(List.of(), page.gaps());
        assertEquals(begin, archive.removed().stream().map(Gap::to).reduce(Position.ZERO, Position::max));
        assertEquals(page.events().count(), archive.events());
        for (int i = 0; i < page.events().count(); i++) {
            assertEquals(page.events().position(i).seq(), page.events().stripe(i));
        }
        for (int i = 0; i < MEMBERS; i++) {
            int stripe = i;
            List<Event> own = between(Position.ZERO, cut).stream()
                    .filter(event -> event.id().seq() == stripe)
                    .toList();
            assertEquals(own.size(), archive.count().of(stripe).total());
            List<StoredRequest> requests = own.stream()
                    .map(event -> StoredRequest.of(event.id(), event.entry(), event.extras()))
                    .filter(Objects::nonNull)
                    .toList();
            assertEquals(
                    StoredRequest.withoutOutdated(requests), archive.producers().getOrDefault(stripe, List.of()));
        }
        assertEquals(List.of(), restored.get(0).damage());
        assertEquals(List.of(), check().damage());
        assertEquals(archive.events(), check().events());
        assertEquals(StoredFormat.newest(), FormatMark.of(store()));
    }

    private void fillAll() {
        Random random = new Random(1);
        fold(0, random, 10, 20, 30, 40, 50, 60);
        fold(1, random, 15);
        fold(2, random, 5, 35, 55);
    }

    @Test
    void aReaderAmongTheEventsOfOtherMembersIsToldOfALoss() throws IOException {
        fillAll();
        Gap archived = new Gap(Sample.at(15, 1), Sample.at(33, 0), Gap.Reason.LOST);
        member(1).appendMissing(0, new OrdinalRange(2, 3), true, archived.from(), archived.to());
        ArchiveContract.fold(member(1), List.of(Sample.event(Sample.at(38, 1), 4)));
        Gap atEnd = new Gap(Sample.at(38, 1), Sample.at(52, 0), Gap.Reason.LOST);
        backUp(Sample.at(60, 0), atEnd);

        StreamArchive archive = restore();
        assertEquals(List.of(archived, atEnd), ArchiveContract.readAll(archive).gaps());
        assertEquals(
                List.of(archived, atEnd),
                archive.read(Sample.at(30, 0), Position.MAX, 99, 1 << 20).gaps());
        assertEquals(
                List.of(atEnd),
                archive.read(Sample.at(50, 0), Position.MAX, 99, 1 << 20).gaps());
    }

    @Test
    void aProducerWhoseEventsArePrunedIsKnownFromACheckpointAboveTheCut() throws IOException {
        Position id = Sample.at(1, 0);
        EventExtras extras = new EventExtras(new Producer("old", 0, 0), List.of());
        Event old = new Event(id, id, 1, Event.NO_TIME, false, "text/plain", extras, new byte[1]);
        ArchiveContract.fold(member(0), List.of(old));
        ArchiveContract.fold(member(0), Sample.run(Sample.DAY_MS, 2, 10));
        var unused = member(0).prune(id.next(), Long.MAX_VALUE, 0, Position.MAX);
        ArchiveContract.fold(member(0), Sample.run(Sample.DAY_MS + 10, 12, 1));
        backUp(Sample.at(Sample.DAY_MS + 5, 0));
        assertEquals(
                Map.of(0, List.of(Objects.requireNonNull(StoredRequest.of(id, id, extras)))),
                restore().producers());
    }

    @Test
    void anInterruptedRunLeavesTheCutOfTheRunBefore() throws IOException {
        fillAll();
        Position cut = Sample.at(60, 0);
        backUp(cut);
        fold(0, new Random(2), 80);
        fold(1, new Random(3), 70);
        var unused = copy(0, Backup.open(store(), hole -> {}).member(0));
        ArchiveContract.assertSame(
                between(Position.ZERO, cut), ArchiveContract.readAll(restore()).events());
        assertEquals(List.of(), check().damage());
        assertEquals(10, check().events());

        backUp(Sample.at(80, 0));
        ArchiveContract.assertSame(events, ArchiveContract.readAll(restore()).events());
    }

    /** Member 1 starts again without its event, gives that ordinal to another one, and prunes it before the next backup. */
    @Test
    void aHoleThatLeavesNoOrdinalMissingIsAGap() throws IOException {
        Random random = new Random(1);
        fold(1, random, 10);
        backUp(Sample.at(10, 1));
        StreamRecord record = member(1).record();
        members.set(1, files.open(dir.resolve("again"), Disk.REAL, record));
        fold(1, random, 20);
        fold(0, random, 30);
        fold(1, random, Sample.DAY_MS + 10);
        Position pruned = Sample.at(20, 1);
        var unused = member(1).prune(Sample.at(Sample.DAY_MS, 0), Long.MAX_VALUE, 0, Position.MAX);
        backUp(Sample.at(Sample.DAY_MS + 10, 1));

        ArchivePage page = restore().read(Position.ZERO, Position.MAX, 10, 1 << 20);
        assertEquals(3, page.events().count());
        assertEquals(List.of(new Gap(Sample.at(10, 1), pruned, Gap.Reason.LOST)), page.gaps());
        assertEquals(1, restored.get(0).lost());
    }

    @Test
    void aMissingMemberIsDamageAndAGap() throws IOException {
        fillAll();
        backUp(Sample.at(60, 0));
        Disk.deleteTree(dir.resolve("backup/member-2"));
        assertTrue(check().damage().get(0).startsWith("member 2 of quakes is missing"), check()::toString);
        ArchivePage page = ArchiveContract.readAll(restore());
        assertEquals(7, page.events().count());
        assertEquals(List.of(new Gap(Position.ZERO, Sample.at(55, 2), Gap.Reason.LOST)), page.gaps());
        assertFalse(restored.get(0).damage().isEmpty());
    }

    @Test
    void withoutACutOnlyTheEventsCountThatAllMembersHavePassed() throws IOException {
        fillAll();
        backUp(Sample.at(60, 0));
        Disk.deleteTree(dir.resolve("backup").resolve(StreamObjects.of(ID).folder() + "cut"));
        assertEquals(1, check().damage().size());
        ArchiveContract.assertSame(
                between(Position.ZERO, Sample.at(15, 1)),
                ArchiveContract.readAll(restore()).events());
    }

    @Test
    void oneMemberIsNotRestoredAsTheStream() throws IOException {
        fillAll();
        var unused = copy(0, Backup.open(store(), hole -> {}));
        assertEquals(0, check().member());
        IOException refused = assertThrows(IOException.class, this::restore);
        assertTrue(String.valueOf(refused.getMessage()).contains("only member 0 of its 3"), refused::toString);
    }

    @Test
    void aCutIsReadAsItWasWrittenAndAnyChangeIsNoticed() {
        Random random = new Random(9);
        List<BackupCut.Member> all = new ArrayList<>();
        for (int i = 0; i < 5; i++) {
            Position last = Sample.at(random.nextInt(1_000_000), random.nextInt(1_000));
            all.add(new BackupCut.Member(
                    last, random.nextBoolean() ? List.of() : List.of(new Gap(last, last.next(), Gap.Reason.LOST))));
        }
        BackupCut cut = new BackupCut(Sample.at(random.nextInt(1_000_000), 3), all);
        assertEquals(cut, BackupCut.parseOrNull(cut.text()));
        for (int i = 0; i < cut.text().length(); i++) {
            char[] changed = cut.text().toCharArray();
            changed[i] = (char) (changed[i] ^ 1);
            assertNull(BackupCut.parseOrNull(new String(changed)), "character " + i);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"0", "1", "2", "0 1 2"})
    void theErasuresOfEachMemberStay(String erasing) throws IOException {
        for (int i = 0; i < MEMBERS; i++) {
            fold(i, new Random(i), 1, 2, 3);
            if (erasing.contains("" + i)) {
                erasures.put(i, Erasure.NONE.with(Sample.at(2, i), Sample.DAY));
            }
        }
        backUp(Sample.at(3, MEMBERS));

        Erasure erasure = restore().record().erasure();

        assertEquals(
                erasures.keySet().stream().map(member -> Sample.at(2, member)).toList(),
                events.stream().map(Event::id).filter(erasure::covers).toList());
        assertFalse(erasure.isSwept());
    }

    private MemoryStore restoreCluster(boolean acceptsLoss) throws IOException {
        MemoryStore tier = new MemoryStore();
        var options = new ClusterInit.Options("backup", "new", MEMBERS, acceptsLoss, true);
        var unused = new ClusterRestore(store(), tier, options, dir, message -> {}).run();
        return tier;
    }

    /** The record that the owner of a member's shard finds at its start. */
    private static StreamRecord recordIn(MemoryStore tier, int member) throws IOException {
        String folder = ClusterTier.folder(Spread.shardOf(ID.name(), member, MEMBERS)) + "/";
        MemoryStore shard = new MemoryStore();
        tier.objects
                .subMap(folder, folder + Character.MAX_VALUE)
                .forEach((name, bytes) -> shard.objects.put(name.substring(folder.length()), bytes));
        TierContents.StoredStream stream = TierContents.of(shard).streams().get(0);
        assertTrue(stream.isRecordStored(), "the tier has another record than a restore would use");
        return stream.record();
    }

    /** One member has erased its first event on request, and its second one for its age. */
    @ParameterizedTest
    @ValueSource(ints = {0, 1, 2})
    void aClusterGetsBackTheAgedEventsOfAnyMember(int aged) throws IOException {
        for (int i = 0; i < MEMBERS; i++) {
            fold(i, new Random(i), 1, 2, 3);
        }
        erasures.put(
                aged,
                Erasure.NONE
                        .raised(Sample.at(1, aged), 1, Sample.at(2, aged), Sample.DAY)
                        .raised(Sample.at(2, aged), 2, Sample.at(3, aged), Sample.DAY, Aged.Cause.ARCHIVE_MAX_AGE));
        backUp(Sample.at(3, MEMBERS));

        MemoryStore tier = restoreCluster(false);

        for (int i = 0; i < MEMBERS; i++) {
            StreamRecord record = recordIn(tier, i);
            assertEquals(member(i).record().membership(), record.membership());
            assertEquals(
                    i == aged ? Sample.at(1, aged) : Position.ZERO,
                    record.erasure().through());
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1, 2})
    void aClusterGetsTheSpareCopyOfAnyMembersDamagedRecord(int damaged) throws IOException {
        fillAll();
        backUp(Sample.at(60, 0));
        Backup.open(store(), hole -> {}).member(damaged).storeList();
        Path folder = dir.resolve("backup/member-" + damaged)
                .resolve(StreamObjects.of(ID).folder());
        CopyScene.flip(CopyScene.files(folder, ".json").get(0), 10);

        assertThrows(ClusterInit.Refused.class, () -> restoreCluster(false));
        MemoryStore tier = restoreCluster(true);

        for (int i = 0; i < MEMBERS; i++) {
            assertEquals(member(i).record(), recordIn(tier, i));
        }
    }
}
